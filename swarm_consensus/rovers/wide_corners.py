"""Moves a fast rover's waypoints away from the corners of walls.

A shortest path touches the clearance at each corner. There a rover may only creep (`safety.wall_margin`), and it cannot
turn as sharply as the path does. A wider turn is longer, and takes less time.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final

import numpy as np

from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.planning.extensions import Manoeuvres
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Array, length

if TYPE_CHECKING:
    from swarm_consensus.motion.planning.zone_costs import ZoneTraffic

_SHARE: Final = 0.7  # of its stopping distance, by which a rover keeps wider
_LEAST: Final = 0.2  # m, below which that is not worth it
_PROBE: Final = 0.1  # m to each side of a waypoint, at which the wall shows
_STEPS: Final = (1.0, 0.7, 0.45, 0.25)  # shares of the widest offset, in the order in which they are tried
_REACHED: Final = 0.3  # m
_WORTH: Final = 0.3  # m of cost, that a bend less is worth


def widest_offset(vehicle: VehicleModel, speed: float) -> float:
    """Return by how much a vehicle with a speed limit, m/s, keeps wider at corners, m; 0 if it does not."""
    offset = _SHARE * vehicle.stopping(speed)
    return offset if vehicle.on_axle and offset >= _LEAST else 0.0


class WideCorners(Manoeuvres):
    """One rover's waypoints on a map. They move by up to its `widest_offset`, and at most to the middle of a gap."""

    def __init__(self, config: AgentConfig, known: ShortestPaths, geofence: Geofence | None) -> None:
        super().__init__(config, known, geofence)
        self._offset = widest_offset(config.vehicle, config.roster[config.index].speed)  # m
        self._corner = (math.inf, math.inf)  # m, the last waypoint
        self._aim: Array | None = None  # (2,) m, that replaces it

    def aim(self, position: Array, corner: Array, goal: Array, is_among_lost: bool) -> Array:
        """Return where to head for instead of the next corner of a shortest path to a goal; all are (2,) m."""
        if not self._offset or is_among_lost:
            return corner
        waypoint = corner
        if self.known.zones is not None and math.dist(position, waypoint) < 2.0 * self._offset:
            waypoint = self._past_outline(position, waypoint, goal, self.known.zones)
        x, y = waypoint.tolist()
        if (x, y) != self._corner:
            self._corner = x, y
            self._aim = self._beside(position, waypoint)
        aim = self._aim
        if aim is None or math.dist(position, aim) < _REACHED:
            return waypoint
        return aim if self.known.is_free(self.known.nearest_free_point(position), aim) else waypoint

    def _past_outline(self, position: Array, waypoint: Array, goal: Array, zones: ZoneTraffic) -> Array:
        """A path also bends where it enters a slow zone. Leave that bend out if the straight way costs little more."""
        points = self.known.way(position, goal)
        beyond = int((length(points - position) > 2.0 * self._offset).argmax())
        if beyond < 2 or not self.known.is_free(self.known.nearest_free_point(position), points[beyond]):
            return waypoint
        along = zones.layout.costs(points[:beyond], points[1 : beyond + 1], zones.avoided).sum()
        direct = zones.layout.costs(position, points[beyond : beyond + 1], zones.avoided)[0]
        return np.asarray(points[beyond]) if direct < along + _WORTH else waypoint

    def _beside(self, position: Array, corner: Array) -> Array | None:
        paths = self.known
        x, y = (corner - position).tolist()
        left = np.array((-y, x)) / max(math.hypot(x, y), 1e-9)
        open_sides = [side for side in (left, -left) if paths.is_free(corner, corner + _PROBE * side)]
        if len(open_sides) != 1:  # a passage, or the outline of a zone
            return None
        for step in _STEPS:
            shift = step * self._offset * open_sides[0]
            if paths.is_free(corner, corner + 2.0 * shift) and self._has_same_zones(corner, corner + shift):
                return np.asarray(corner + shift)
        return None

    def _has_same_zones(self, corner: Array, aim: Array) -> bool:
        zones = self.known.zones
        if zones is None:
            return True
        before, after = [zones.layout.spot(*each.tolist(), zones.avoided) for each in (corner, aim)]
        return after.zones.keys() <= before.zones.keys()
