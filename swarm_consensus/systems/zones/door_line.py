"""The queue in front of a door: a line on its axis, from which a robot drives straight through."""

from __future__ import annotations

import math
from collections.abc import Collection, Mapping, Sequence
from typing import Final

import numpy as np
import shapely

from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.motion.planning.zone_costs import ZoneLayout, capsule_of
from swarm_consensus.utilities.arrays import Array

_BRAKING: Final = 0.3  # m in front of where the shield would stop the first robot
_SPACING: Final = 1.1  # between two robots, as a multiple of the distance at which one can pass


class DoorLine:
    """One robot's view of the line on the side of a `door` from which its path comes to the `entrance`, (2,) m.

    The places are farther apart by the `swing` of a fast rover, m, or right of way would move it out of the line.

    Attributes
    ----------
    outward
        The direction of the line away from the door, (2,).
    """

    def __init__(self, layout: ZoneLayout, door: int, entrance: Array, swing: float = 0.0) -> None:
        x, y, u, v, depth = capsule_of(layout.polygons[door])
        self.door = door
        self._layout = layout
        self._swing = swing
        self._middle = np.array((0.5 * (x + u), 0.5 * (y + v)))
        self._across = np.array((u - x, v - y)) / math.hypot(u - x, v - y)
        normal = self._across[::-1] * (-1.0, 1.0)
        self.outward: Array = math.copysign(1.0, (entrance - self._middle) @ normal) * normal
        self._first = depth + layout.clearance + _BRAKING  # m from the middle
        self._here: set[int] = set()  # the rivals on this side
        self._oncoming: dict[int, bool] = {}  # by rival: it was on the other side when it joined the queue
        self._distances: dict[int, float] = {}  # by rival: m from the middle of the door
        self._has_deferred = False

    def observe(self, rivals: Mapping[int, Sequence[float]]) -> None:
        """Take the positions of the other robots that hold the door or wait for it, m."""
        self._here = {robot for robot, at in rivals.items() if (np.array(at) - self._middle) @ self.outward > 0.0}
        self._distances = {robot: math.dist(at, self._middle) for robot, at in rivals.items()}
        self._oncoming = {robot: self._oncoming.get(robot, robot not in self._here) for robot in rivals}

    def defers(self, ahead: Collection[int]) -> bool:
        """Return whether to queue anew, so that a robot can follow the oncoming ones `ahead` through the door.

        Following takes much less time than a change of direction. A robot defers only once, which bounds its wait.
        """
        oncoming = {robot for robot, comes in self._oncoming.items() if comes}
        if self._has_deferred or not ahead or not set(ahead) < oncoming:
            return False
        self._has_deferred = True
        return True

    def may_follow(self, ahead: Collection[int], here: Array) -> bool:
        """Return whether all robots `ahead` go the same way and are in front of `here`, m, so that none must pass."""
        own = math.dist(here, self._middle)
        is_behind = any(self._distances[robot] > own for robot in ahead if robot in self._here)
        return not (is_behind or any(self._oncoming[robot] for robot in ahead))

    def place(self, ahead: Collection[int], apart: float, gated: frozenset[int], guide: PathGuide) -> Array | None:
        """Return the place behind the robots `ahead`, (2,) m; None if it is in a `gated` zone, or no robot could pass.

        `apart` is the distance at which one can, m. An oncoming robot needs one place in the line to turn aside.
        """
        in_front = sum([robot in self._here and not self._oncoming[robot] for robot in ahead])
        way_out = any(self._oncoming[robot] for robot in ahead)
        place = self._middle + (self._first + (in_front + way_out) * (_SPACING * apart + self._swing)) * self.outward
        sides = [place + sign * _SPACING * apart * self._across for sign in (1.0, -1.0)]
        is_gated = shapely.contains_xy([self._layout.grown[zone] for zone in gated], *place).any()
        is_free = shapely.contains_xy(guide.free, np.array([place, *sides])).all()
        is_open = is_free and not is_gated and all(guide.sees(place, each) for each in (self._middle, *sides))
        return place if is_open else None
