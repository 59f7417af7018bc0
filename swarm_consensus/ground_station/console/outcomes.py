"""What a robot does about an order that it has accepted, judged by its status alone."""

from __future__ import annotations

import math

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


def outcome(order: Obeyed, status: Status) -> str:
    """Return `OBEYED` if an order has had its effect, `UNDER_WAY` while the robot works on it, and else ''."""
    state, is_free = status.state, not status.is_stopped and status.reason is not Reason.NO_INPUT
    is_ready = status.vehicle is not None and status.vehicle.state is LifeState.READY
    is_starting = state in (LifeState.ARMED, LifeState.TAKING_OFF) or (is_ready and status.armed == "armed")
    rises = is_starting and (is_free or status.reason is Reason.VEHICLE)
    works = rises or (is_free and state is LifeState.IN_SWARM and not status.errand)
    match order.action:
        case "halt":
            is_done, is_active = is_halted(status), False
        case "land" | "home" | "disarm":
            is_there = order.action != "home" or math.dist(status.reference[:2], status.home or (math.inf, 0)) < AT_HOME
            is_done = _is_down(status) and is_there and (order.action != "disarm" or status.armed == "disarmed")
            sinks = is_free or status.reason in (Reason.ORDERED_DOWN, Reason.DISARMED, Reason.VEHICLE)
            is_active = sinks and state in (LifeState.RETURNING, LifeState.LANDING)
        case "arm":
            is_done, is_active = state is LifeState.IN_SWARM and status.armed == "armed", rises
        case "fence":
            is_within = inside([(x, y) for x, y in order.points], *status.reference[:2])
            is_below = is_within and state is not LifeState.IN_SWARM  # a drone below the band reports "outside"
            is_done, is_active = is_below or (status.orders is not None and status.orders.fence == "inside"), is_free
        case "goto" | "route":
            is_done, is_active = status.reason is Reason.ARRIVED, works
        case "altitude":
            is_level = order.altitude is not None and abs((status.altitude or math.inf) - order.altitude[0]) < LEVEL
            is_done, is_active = is_level, works
        case "suspend" | "reinstate" | "empty":
            is_done, is_active = True, False
        case _:  # resume, behaviour and formation
            is_done, is_active = state is LifeState.IN_SWARM and not status.is_stopped, rises
    return OBEYED if is_done else UNDER_WAY if is_active else ""
