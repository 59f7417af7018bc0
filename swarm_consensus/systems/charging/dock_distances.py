"""The ways from a robot to all docks, with a fixed number of path searches in each tick but the first."""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import NamedTuple

from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.utilities.arrays import Array

PER_TICK = 2  # paths that are measured again


class DockWay(NamedTuple):
    cost: float  # m that the robot covers in the same time at full speed; infinite without a path
    to_door: float | None = None  # m along the path to its last door, if it has one
    is_closed: bool = False  # a closed zone, or a door that stays shut, lies on every path


def way_among_zones(planner: PathPlanner, place: Array, dock: Array) -> DockWay:
    """Return the way that the robot would drive, at the costs that bids use too."""
    traffic, way = planner.zones, planner.way(place, dock)
    assert traffic is not None
    return DockWay(traffic.cost(way), traffic.to_last_door(way), traffic.is_closed(way))


class DockDistances:
    """`measure` returns the way between two points, and `docks` has the centres, (k, 2) m.

    Call `update` in each tick. It measures in one of `every` calls.
    """

    def __init__(self, measure: Callable[[Array, Array], DockWay], docks: Array, every: int = 1) -> None:
        self._measure = measure
        self._docks = docks
        self._every = every
        self._calls = 0
        self._next = 0  # the dock to measure next
        self._travel = 0.0  # m
        self._measured = [0.0] * len(docks)  # m, `_travel` at that time
        self._place: Array | None = None
        self.ways = [DockWay(math.inf)] * len(docks)

    def update(self, place: Array) -> None:
        due = len(self._docks) if self._place is None else PER_TICK * (self._calls % self._every == 0)
        self._calls += 1
        self._travel += 0.0 if self._place is None else math.dist(self._place, place)
        self._place = place.copy()
        for _ in range(min(due, len(self._docks))):
            self.ways[self._next] = self._measure(place, self._docks[self._next])
            self._measured[self._next] = self._travel
            self._next = (self._next + 1) % len(self._docks)

    def longest(self) -> float:
        """Return the cost of the longest open way, m; 0 without any. An older one counts with the travel since then."""
        ways = zip(self.ways, self._measured, strict=True)
        costs = [way.cost - then + self._travel for way, then in ways if not way.is_closed]
        return max(filter(math.isfinite, costs), default=0.0)

    def farthest_door(self) -> float | None:
        """Return how far the robot may drive before it finds a door jammed, m; None if no open way has a door."""
        return max([way.to_door for way in self.ways if way.to_door is not None and not way.is_closed], default=None)
