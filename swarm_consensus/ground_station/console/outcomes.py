"""What a robot does about an order that it has accepted, judged by its status alone."""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import NamedTuple

from swarm_consensus.robot.messages import LifeState, Obeyed, Status
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.operators.public import inside

OBEYED, UNDER_WAY = "obeyed", "under_way"
AT_HOME, LEVEL = 1.0, 0.3  # m, within which a robot is at its home, and at an ordered altitude
_GROUND = (LifeState.PREFLIGHT, LifeState.READY)  # as a driver reports it


def is_halted(status: Status) -> bool:
    """Return whether a halt holds a robot. It does not while a pilot or the autopilot moves the vehicle."""
    is_ours = status.vehicle is None or status.vehicle.state in (*_GROUND, LifeState.IN_SWARM)
    has_halt = status.orders is not None and any(each.action == "halt" for each in status.orders.obeyed)
    stands = status.is_stopped and status.reason not in (Reason.VEHICLE, Reason.DISARMED)  # `disarm` may lower it
    holds = status.reason is Reason.HALTED or (has_halt and (stands or _is_down(status)))
    return holds and is_ours and status.state is not LifeState.FAILSAFE


def _is_down(status: Status) -> bool:
    """Return whether a robot has ended a descent. A multirotor without a driver ends it in the air."""
    hovers = status.state is LifeState.LANDING and not status.velocity.any()
    rests = hovers and (status.armed == "disarmed" or not status.is_stopped)
    is_parked = status.state in (LifeState.READY, LifeState.LANDED)
    return is_parked or (rests if status.vehicle is None else status.vehicle.state in _GROUND)


def _is_free(status: Status) -> bool:
    """Return whether nothing stops a robot, and it does not wait for a user's program."""
    return not status.is_stopped and status.reason is not Reason.NO_INPUT


def _rises(status: Status) -> bool:
    is_ready = status.vehicle is not None and status.vehicle.state is LifeState.READY
    is_starting = status.state in (LifeState.ARMED, LifeState.TAKING_OFF) or (is_ready and status.armed == "armed")
    return is_starting and (_is_free(status) or status.reason is Reason.VEHICLE)


def _sinks(status: Status) -> bool:
    may_sink = _is_free(status) or status.reason in (Reason.ORDERED_DOWN, Reason.DISARMED, Reason.VEHICLE)
    return may_sink and status.state in (LifeState.RETURNING, LifeState.LANDING)


def _travels(status: Status) -> bool:
    """Return whether a robot takes off, or is free to follow an order and on no errand of its own."""
    return _rises(status) or (_is_free(status) and status.state is LifeState.IN_SWARM and not status.errand)


def _is_at_home(status: Status) -> bool:
    return _is_down(status) and math.dist(status.reference[:2], status.home or (math.inf, 0)) < AT_HOME


def _is_fenced_in(order: Obeyed, status: Status) -> bool:
    is_within = inside([(x, y) for x, y in order.points], *status.reference[:2])
    is_below = is_within and status.state is not LifeState.IN_SWARM  # a drone below the band reports "outside"
    return is_below or (status.orders is not None and status.orders.fence == "inside")


def _is_level(order: Obeyed, status: Status) -> bool:
    return order.altitude is not None and abs((status.altitude or math.inf) - order.altitude[0]) < LEVEL


class _Evidence(NamedTuple):
    """How a status shows that an order has had its effect, and that the robot is working on it."""

    is_done: Callable[[Obeyed, Status], bool]
    is_under_way: Callable[[Status], bool] = lambda _: False


_AT_ONCE = _Evidence(lambda _, status: True)
_ARRIVAL = _Evidence(lambda _, status: status.reason is Reason.ARRIVED, _travels)
_MOVING = _Evidence(lambda _, status: status.state is LifeState.IN_SWARM and not status.is_stopped, _rises)
_EVIDENCE = {
    "halt": _Evidence(lambda _, status: is_halted(status)),
    "land": _Evidence(lambda _, status: _is_down(status), _sinks),
    "home": _Evidence(lambda _, status: _is_at_home(status), _sinks),
    "disarm": _Evidence(lambda _, status: _is_down(status) and status.armed == "disarmed", _sinks),
    "arm": _Evidence(lambda _, status: status.state is LifeState.IN_SWARM and status.armed == "armed", _rises),
    "fence": _Evidence(_is_fenced_in, _is_free),
    "goto": _ARRIVAL,
    "route": _ARRIVAL,
    "altitude": _Evidence(_is_level, _travels),
    "suspend": _AT_ONCE,
    "reinstate": _AT_ONCE,
    "empty": _AT_ONCE,
}  # `resume`, `behaviour` and `formation` only need the robot to move


def outcome(order: Obeyed, status: Status) -> str:
    """Return `OBEYED` if an order has had its effect, `UNDER_WAY` while the robot works on it, and else ''."""
    evidence = _EVIDENCE.get(order.action, _MOVING)
    if evidence.is_done(order, status):
        return OBEYED
    return UNDER_WAY if evidence.is_under_way(status) else ""
