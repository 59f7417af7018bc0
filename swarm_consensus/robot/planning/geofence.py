"""The geofence in force on one robot: a wall from inside, a goal from outside.

An ordered geofence adds to the world file's fence, which no order changes. A robot inside is kept there by the same
constraints that keep it off walls. A robot is outside after an order, or after a pilot or a failsafe has moved it. It
then heads for the nearest point inside, through the safety filter.

A multirotor above or below its altitude band also counts as outside: one that restarts where it came down takes off.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
import shapely

from swarm_consensus.robot.active_orders import Area
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.safety.obstacles import Enclosure, FreeSpace
from swarm_consensus.utilities.arrays import Array, Vector

if TYPE_CHECKING:
    from swarm_consensus.safety.rules.flight.terrain import HeightLimits
    from swarm_consensus.safety.settings.terrain import Terrain

DEEP: Final = 0.3  # m, how far beyond the boundary a returning robot aims
ANEW: Final = 5.0  # s after which a robot that is still outside picks a new target
_TOUCHING: Final = 1e-9  # m


class Geofence:
    """`clearance` is the minimum distance between the setpoint and a fence, m."""

    def __init__(self, config: AgentConfig, clearance: float) -> None:
        self._config = config
        self._clearance = clearance
        self._flies: bool = config.vehicle.dims == 3
        self.index = 0  # log index of the order; 0: no geofence was ordered
        self.corners: Array = config.fence  # (m, 2) m, the fence in force
        self.band: tuple[float, float] = config.altitude  # m
        self.wall: FreeSpace | None = None  # set once the robot is inside
        self.outside = False
        self.within = True  # inside the polygon, at any altitude
        self.enclosure = Enclosure(config.fence)
        self._free: shapely.Geometry = shapely.Polygon()  # where the setpoint may be
        self._aim: Array | None = None  # (2,) m
        self._looked = 0  # tick at which the target was picked
        self._terrain: Terrain | None = config.terrain
        self.height_limits: HeightLimits | None = None

    def limit_heights(self, ground: HeightLimits | None) -> None:
        """Take the shield's constraint for uneven ground, so that `level_at` agrees with it."""
        self.height_limits = ground

    def follow_site(self) -> None:
        if not self.index:
            self.corners = self._config.fence
            self.enclosure = Enclosure(self.corners)
            if not self.within:
                self._note_outside()

    def order(self, area: Area | None) -> bool:
        """Switch to an ordered geofence, and return whether that is a new one."""
        if area is None or area.index == self.index:
            return False
        self.index = area.index
        self.corners = np.array(area.corners, dtype=float)
        self.corners.flags.writeable = False  # systems can read it
        low, high = self._config.altitude
        self.band = (max(low, area.altitude[0]), min(high, area.altitude[1])) if area.altitude else (low, high)
        self.wall = None
        self.enclosure = Enclosure(self.corners)
        self._note_outside()
        return True

    def _note_outside(self) -> None:
        self._free = shapely.Polygon(self.corners).buffer(-self._clearance)
        self.outside = True
        self.within = False
        self._aim = None

    def look(self, setpoint: Vector, tail: Vector | None = None) -> None:
        """Update whether the setpoint and the tail, m, are both inside. An ordered geofence applies once they are."""
        u, v, _ = setpoint if tail is None else tail
        if self.within and not self.enclosure.holds(setpoint[0], setpoint[1], u, v):
            self._note_outside()
        if not self.outside and (not self._flies or self.band[0] <= setpoint[2] <= self.band[1] + _TOUCHING):
            return
        ends = [setpoint] if tail is None else [setpoint, tail]
        if not self.within and all(self._free.distance(shapely.Point(end[:2])) <= _TOUCHING for end in ends):
            self.wall = FreeSpace((), self.corners) if self.index else None
            self.within = True
        self.outside = not self.within or not all(self._is_level(end[2]) for end in ends)

    def aim(self, setpoint: Array, tick: int) -> Array:
        """Return the target for getting inside, (3,) m."""
        if self.within:
            self._aim = setpoint[:2]
        elif self._aim is None or tick - self._looked >= ANEW * self._config.rate:
            self._aim = self._nearest(setpoint[:2])
            self._looked = tick
        low, high = self._levels
        deep = min(DEEP, (high - low) / 2.0)  # the approach is asymptotic, so aim beyond the boundary
        low, high = low + deep, high - deep
        return np.array([*self._aim, min(max(float(setpoint[2]), low), high)])

    def _nearest(self, place: Array) -> Array:
        """Return the nearest point inside that is clear of walls, well inside if possible, (2,) m."""
        walls = shapely.union_all([shapely.Polygon(wall.polygon) for wall in self._config.obstacles])
        closed = walls.buffer(self._clearance)
        for deep in (DEEP, 0.0):
            area = self._free.buffer(-deep).difference(closed)
            if not area.is_empty:
                return np.asarray(shapely.get_coordinates(shapely.shortest_line(area, shapely.Point(place)))[0])
        return place

    @property
    def _levels(self) -> tuple[float, float]:
        headroom = self._config.vehicle.headroom
        return self.band[0] + headroom, self.band[1] - headroom

    def level(self, altitude: float) -> float:
        """Return the nearest altitude at which a drone's setpoint may be, m."""
        low, high = self._levels
        return min(max(altitude, low), high)

    def level_at(self, x: float, y: float, altitude: float) -> float:
        """Return `level` at a point, where uneven ground may require more or less, m."""
        return self.level(self.above_ground(x, y, altitude))

    def above_ground(self, x: float, y: float, altitude: float) -> float:
        """Raise or lower an altitude at a point as far as uneven ground requires, m."""
        return altitude if self.height_limits is None else self.height_limits.nearest(x, y, altitude)

    def ground(self, x: float, y: float) -> float:
        """Return the altitude of the ground at a point, m."""
        return 0.0 if self._terrain is None else self._terrain.height(x, y)

    def bottom(self, x: float, y: float) -> float:
        """Return the lower end of the altitude band at a point, m."""
        terrain = self._terrain
        return self.band[0] if terrain is None else max(self.band[0], terrain.height(x, y) + terrain.clearance)

    def _is_level(self, z: float) -> bool:
        low, high = self._levels
        return self._config.vehicle.dims == 2 or low - _TOUCHING <= z <= high + _TOUCHING

    @property
    def told(self) -> str:
        """``inside`` or ``outside``; '' without an ordered geofence."""
        return "" if not self.index else "outside" if self.outside else "inside"

    @property
    def errand(self) -> str:
        """Status text of a robot outside; '' for one inside."""
        if not self.outside:
            return ""
        return "returning to the geofence" if self.index or not self.within else "taking off"
