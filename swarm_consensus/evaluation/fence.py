"""Finds robots outside the geofence or the altitude band, or in an area that is closed at every altitude."""

from __future__ import annotations

import math
from collections.abc import Sequence

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.ground import band_of, levelled, terrain_of
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.world import top_of
from swarm_consensus.simulation.physics.ground import TakeOff
from swarm_consensus.utilities.arrays import Array


class FenceWatch:
    """Checks true positions. A drone that lands or takes off may be below the altitude band."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self.may_land: frozenset[int] = frozenset()
        self._robots = robots
        self._terrain = terrain_of(scenario)
        self._take_off = TakeOff(len(robots), scenario.altitude_m[0])
        self._starts_high = np.ones(len(robots), dtype=bool)  # above its ceiling over the ground ever since its start
        self.keep_to(scenario)

    def keep_to(self, scenario: Scenario) -> None:
        """Check against the site of a world from here on."""
        self._fence = shapely.Polygon(fence_corners(scenario.bounds_m))
        self._is_box = len(scenario.bounds_m) == 2
        flies = any(robot.model.dims == 3 for robot in self._robots)  # a rover in a wall is a contact
        listed = [each for each in scenario.obstacles if flies or each.keep_out or not each.fly_over]
        closed = [each.polygon_m for each in listed if each.known and math.isinf(top_of(each))]
        self._closed = shapely.union_all([shapely.Polygon(corners) for corners in closed])  # at every altitude
        shapely.prepare([self._fence, self._closed])
        self._low, self._high = _bounds(self._fence, scenario, self._robots)

    def take_off(self, robot: int) -> None:
        """Allow a drone to climb from the ground into the altitude band."""
        self._take_off.begin(robot)

    def permit_landing(self, robots: frozenset[int]) -> None:
        """Set the drones that may land. Those that lose the permission are taking off."""
        for robot in self.may_land - robots:
            self.take_off(robot)
        self.may_land = robots

    def first_outside(self, path: Array, alive: NDArray[np.bool_]) -> tuple[int, list[int]] | None:
        """Return the first step of a path, (s, n, 3) m, after which live robots are outside, and these robots."""
        above = levelled(self._terrain, path)
        within = (above >= self._low) & (path <= self._high)
        within[..., 2] |= self._take_off.rising(above[..., 2])
        for robot in self.may_land:
            within[:, robot, 2] = path[:, robot, 2] <= self._high[robot, 2]
        if self._terrain is not None:
            is_high = above[..., 2] > self._terrain.ceiling
            starts_high = np.logical_and.accumulate(is_high) & self._starts_high
            self._starts_high = starts_high[-1]
            within[..., 2] &= starts_high | ~is_high
        if self._is_box and within.all() and self._closed.is_empty:
            return None
        out = alive & ~within.all(axis=-1)
        if not self._is_box:
            out |= alive & ~shapely.intersects_xy(self._fence, path[..., 0], path[..., 1])
        if not self._closed.is_empty:
            out |= alive & shapely.intersects_xy(self._closed, path[..., 0], path[..., 1])
        if not out.any():
            return None
        step = int(out.any(axis=1).argmax())
        return step, np.flatnonzero(out[step]).tolist()


def _bounds(fence: shapely.Polygon, scenario: Scenario, robots: Sequence[PlacedRobot]) -> tuple[Array, Array]:
    """Return each robot's lower and upper bounds, (n, 3) m: the geofence's box and, if it flies, the altitude band."""
    west, south, east, north = shapely.bounds(fence)
    floor, ceiling = scenario.altitude_m[0], band_of(scenario)[1]  # the floor is measured from the ground
    flies = np.array([robot.model.dims == 3 for robot in robots], dtype=bool)
    low, high = np.full((len(robots), 3), -np.inf), np.full((len(robots), 3), np.inf)
    low[:, :2], high[:, :2] = (west, south), (east, north)
    low[flies, 2], high[flies, 2] = floor, ceiling
    return low, high
