"""The energy reserve that a robot needs to reach a dock and to wait for the robots ahead of it."""

from __future__ import annotations

from math import ceil, inf

from swarm_consensus.motion.excursion import round_trip
from swarm_consensus.robot.config import BatteryModel
from swarm_consensus.systems.charging.docks import DockModel
from swarm_consensus.systems.charging.supply import AGAIN
from swarm_consensus.systems.zones.doors import SHUT_AFTER_S

DETOUR = 1.5  # assumed maximum ratio of path length to straight-line distance
SPARE = 0.06  # fraction of the capacity kept as a safety margin
AWAY = 0.3  # m outside a dock's edge to which a robot leaves
SLACK = 0.02  # m
HELD_S = 10.0  # for which a robot asks the linked robots to follow it to a dock, before it leaves them


def reserve(
    battery: BatteryModel,
    docks: tuple[DockModel, ...],
    robots: int,
    speed: float,
    way: float,
    frozen: float,
    blocked: int = 0,
    permits: float = inf,
) -> float:
    """Return the charge, J, at which a robot must request a permit so that its battery does not run empty.

    Parameters
    ----------
    robots
        Size of the swarm; all other robots may be ahead in the queue.
    speed
        Of the robot, m/s.
    way
        Straight-line distance to the farthest dock, m.
    frozen
        Longest time in which no robot moves or gets a permit, s.
    blocked
        Slots occupied by lost robots.
    permits
        Number of robots that may charge at once.
    """
    waiting = queue_s(battery, docks, robots, speed, min(_places(docks) - blocked, permits))
    going = DETOUR * way * (battery.motion + battery.idle / speed)
    return going + battery.idle * (waiting + frozen) + SPARE * battery.capacity


def with_jam(needed: float, battery: BatteryModel, speed: float, to_door: float | None) -> float:
    """Return a reserve, J, with the energy to drive to a door, `to_door` m away, find it jammed, and come back.

    That addition ends at `AGAIN`, so that a robot with a small battery still works between two visits.
    """
    if to_door is None:
        return needed
    in_vain = 2.0 * to_door * (battery.motion + battery.idle / speed) + SHUT_AFTER_S * battery.idle
    return max(needed, min(needed + in_vain, AGAIN * battery.capacity))


def leave_s(reach: float, stray: float, speed: float) -> float:
    """Return how long before its permit ends a robot starts to leave a dock, s: twice the travel time plus 1 s.

    `reach` is the dock's radius, m, `stray` the robot's tracking error bound, m, and `speed` its speed, m/s.
    """
    return 2.0 * (reach + stray + SLACK + AWAY) / speed + 1.0


def _places(docks: tuple[DockModel, ...]) -> int:
    return sum(len(dock.spots) for dock in docks)


def queue_s(battery: BatteryModel, docks: tuple[DockModel, ...], robots: int, speed: float, free: float) -> float:
    """Return the wait, s, of a robot behind all others when `free` robots, and at least one, charge at once."""
    power = min(*(dock.power for dock in docks), battery.charge) - battery.idle
    turn = battery.capacity / max(power, 1e-9) + 4.0 * max(dock.reach for dock in docks) / speed
    if corridor := max(dock.corridor for dock in docks):  # a territory has room for one robot, and it must come back
        trip = 3.0 * HELD_S + round_trip(DETOUR * corridor, speed)
        return ceil((robots - 1) / max(min(free, len(docks)), 1)) * (turn + trip) + 3.0 * HELD_S
    return ceil((robots - 1) / max(free, 1)) * turn
