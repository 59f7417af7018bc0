"""An ordered geofence, as one robot keeps to it: from inside a wall, from outside a way back in.

It stands beside the scenario's own fence, which no order moves. A robot that is inside when it learns of a fence is
held there by the same rows that keep it off walls. One that is outside can't be put inside: rows would either hold it
where it is or keep it out. So for it there is no wall yet. It heads for the nearest place inside, past all that the
filter keeps it from, and the wall stands from the tick on in which it is there.

A multirotor below its altitude band is outside as well: it gets its power back where it fell, and takes off first.
"""

from __future__ import annotations

from typing import Final

import numpy as np
import shapely

from swarm_consensus.arrays import Array, Vector, spatial
from swarm_consensus.motion.safety.obstacles import FreeSpace
from swarm_consensus.robot.active_orders import Area
from swarm_consensus.robot.config import AgentConfig

DEEP: Final = 0.3  # m, farther inside than it must be: so far a robot that comes back aims
ANEW: Final = 5.0  # s, after which one that is still outside looks for a place again
_TOUCHING: Final = 1e-9  # m


class Geofence:
    """One robot's.

    Parameters
    ----------
    config
        Its orders: the scenario's fence, altitude band and walls.
    clearance
        Smallest distance of its reference to a fence, m.
    """

    def __init__(self, config: AgentConfig, clearance: float) -> None:
        self._config, self._clearance = config, clearance
        self._flies: bool = config.vehicle.dims == 3
        self.index = 0  # of the entry that ordered it; 0: there is none
        self.corners: Array = config.fence  # (m, 2) m, of what the robot keeps to
        self.band: tuple[float, float] = config.altitude  # m
        self.wall: FreeSpace | None = None  # stands once the robot is inside
        self.outside = False
        self._within = True  # the fence's corners, at whatever altitude
        self._free: shapely.Geometry = shapely.Polygon()  # where its reference may be
        self._aim: Array | None = None  # (2,) m
        self._looked = 0  # tick

    def order(self, area: Area | None) -> None:
        """Go by what was ordered from now on."""
        if area is None or area.index == self.index:
            return
        self.index = area.index
        self.corners = np.array(area.corners, dtype=float)
        low, high = self._config.altitude
        self.band = (max(low, area.altitude[0]), min(high, area.altitude[1])) if area.altitude else (low, high)
        self._free = shapely.Polygon(self.corners).buffer(-self._clearance)
        self.wall, self.outside, self._within, self._aim = None, True, False, None

    def look(self, reference: Vector, tail: Array | None = None) -> None:
        """Put up the wall if the reference, m, is inside, and with it its body's tail, (3,) m, if it has one."""
        if not self.outside and (not self._flies or reference[2] >= self.band[0]):
            return
        ends = [reference] if tail is None else [reference, spatial(tail)]
        if not self._within and all(self._free.distance(shapely.Point(end[:2])) <= _TOUCHING for end in ends):
            self.wall, self._within = FreeSpace((), self.corners), True
        self.outside = not self._within or not all(self._is_level(end[2]) for end in ends)

    def aim(self, reference: Array, tick: int) -> Array:
        """Return where to go to come inside, shape (3,), m."""
        if self._within:
            self._aim = reference[:2]
        elif self._aim is None or tick - self._looked >= ANEW * self._config.rate:
            self._aim, self._looked = self._nearest(reference[:2]), tick
        low, high = self._levels
        deep = min(DEEP, (high - low) / 2.0)  # it nears what it aims at ever more slowly, so aims beyond what it needs
        low, high = low + deep, high - deep
        return np.array([*self._aim, min(max(float(reference[2]), low), high)])

    def _nearest(self, place: Array) -> Array:
        """Return the nearest place inside that is clear of walls, well inside if there is any such, (2,) m."""
        walls = shapely.union_all([shapely.Polygon(wall.polygon) for wall in self._config.obstacles])
        closed = walls.buffer(self._clearance)
        for deep in (DEEP, 0.0):
            room = self._free.buffer(-deep).difference(closed)
            if not room.is_empty:
                return np.asarray(shapely.get_coordinates(shapely.shortest_line(room, shapely.Point(place)))[0])
        return place

    @property
    def _levels(self) -> tuple[float, float]:
        room = self._config.vehicle.headroom
        return self.band[0] + room, self.band[1] - room

    def level(self, altitude: float) -> float:
        """Return the altitude nearest to the given one at which a drone's reference may be, m."""
        low, high = self._levels
        return min(max(altitude, low), high)

    def _is_level(self, z: float) -> bool:
        low, high = self._levels
        return self._config.vehicle.dims == 2 or low - _TOUCHING <= z <= high + _TOUCHING

    @property
    def told(self) -> str:
        """Where the robot is: '' without an ordered fence, else ``inside`` or ``outside``."""
        return "" if not self.index else "outside" if self.outside else "inside"

    @property
    def errand(self) -> str:
        """What a robot outside does instead of what its behaviour says, for people; '' for one inside."""
        if not self.outside:
            return ""
        return "returns into the fence" if self.index else "takes off"
