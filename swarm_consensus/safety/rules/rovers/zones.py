"""The zones about one robot: their speed limits, and those that it may not enter.

A zone with a capacity is a wall until the robot may enter, and so is one that is closed. `speed_limits` limits the
commands near the others. See docs/specification/zones.md.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.safety.config import Zone
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.obstacles import Prism, decomposed
from swarm_consensus.safety.rules.rovers.body.momentum import Momentum
from swarm_consensus.safety.rules.rovers.speed_limits import NearLimit, SpeedLimits
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.safety.walls import WallPiece
from swarm_consensus.utilities.arrays import Vector

_MARGIN: Final = 0.02  # m, between a zone and a body at its error bounds
_TOUCHING: Final = 1e-6  # m


def zone_clearance(vehicle: VehicleModel) -> float:
    """Return the distance from a zone at which a robot's segment is certain to have its body outside, m."""
    return vehicle.radius + vehicle.reach + vehicle.uncertainty + _MARGIN


class ZoneMap:
    """One robot's zones, which it knows by their index. Call `observe` in each tick, and then `keep`.

    `speed` is the robot's limit elsewhere, m/s, `period` is in s, and `gain` is that of the constraints, 1/s.

    Attributes
    ----------
    permitted
        The zones with a capacity that the robot may enter: it has a lease, and their doors are open.
    closed
        The zones that it may not enter in any case.
    touched
        Those that its body may overlap.
    inside
        Those that its segment overlaps.
    speed_limits
        The rule for commands; None if no zone has a speed limit.
    """

    def __init__(
        self,
        zones: tuple[Zone, ...],
        vehicle: VehicleModel,
        speed: float,
        period: float,
        gain: float,
        momentum: Momentum | None = None,
    ) -> None:
        hold = period + vehicle.silence
        self.zones = zones
        self._map = decomposed([Prism(np.array(zone.corners), math.inf) for zone in zones], np.zeros((0, 2)))
        self.limits = [Limit("zone", name=f"zone {zone.name}") for zone in zones]
        self._pieces = [
            WallPiece([(x, y) for x, y in piece.exterior.coords[:-1]], math.inf, self.limits[source])
            for piece, source in zip(self._map.pieces, self._map.sources, strict=True)
        ]
        has_limits = any(zone.speed < math.inf for zone in zones)
        self.speed_limits = SpeedLimits(vehicle, speed, period, momentum) if has_limits else None
        self._gain = min(gain, 1.0 / hold)
        self._horizon = speed / self._gain
        self._stated = zone_clearance(vehicle)
        self._clearance = self._stated
        self._near: list[int] = []  # the pieces that can constrain the segment, measured from it
        self._doors: set[int] = set()  # that the body may overlap within the stated bounds
        self.permitted: frozenset[int] = frozenset()
        self.closed: frozenset[int] = frozenset()
        self.touched: set[int] = set()
        self.inside: set[int] = set()

    def observe(self, own: RobotPlace, position: Vector | None, error: float) -> None:
        """Measure from the segment `own` and the vehicle's `position`, m. `error` is beyond the stated bounds, m."""
        self._clearance = self._stated + error
        x, y, _ = position or (own.x, own.y, 0.0)
        if self.speed_limits is not None:
            self.speed_limits.observe(self._limits_about(x, y, self.speed_limits.reach))
        radius, sources = self._clearance + self._horizon, self._map.sources
        nearby = self._around(own.x, own.y, radius + math.hypot(own.x - own.u, own.y - own.v))
        self._near = [index for index in nearby if self._pieces[index].measure(own, False) < radius]
        distances = [(sources[index], self._pieces[index].distance) for index in self._near]
        self.touched = {zone for zone, distance in distances if distance < self._clearance - _TOUCHING}
        self.inside = {zone for zone, distance in distances if distance < _TOUCHING}
        reach = self._stated - _MARGIN
        self._doors = {zone for zone, distance in distances if distance < reach and self.zones[zone].door}

    def _around(self, x: float, y: float, radius: float) -> list[int]:
        return self._map.near((round(x), round(y), math.ceil(radius + 1.0)))

    def _limits_about(self, x: float, y: float, reach: float) -> list[NearLimit]:
        """Return the parts of zones with a speed limit that are within `reach` of the body at a position; m."""
        found, centre = [], RobotPlace(x, y, 0.0)
        for index in self._around(x, y, self._clearance + reach):
            piece, speed = self._pieces[index], self.zones[self._map.sources[index]].speed
            if speed < math.inf and (distance := piece.measure(centre, False) - self._clearance) < reach:
                found.append(NearLimit(speed, distance, math.atan2(-piece.offset[1], -piece.offset[0])))
        return found

    def is_barred(self, zone: int) -> bool:
        return zone in self.closed or (self.zones[zone].capacity > 0 and zone not in self.permitted)

    @property
    def must_stand(self) -> bool:
        """Whether the body may overlap a door that is not known to be open. It could then touch that even in a turn."""
        return not self._doors <= self.permitted

    def keep(self, into: Constraints, own: RobotPlace) -> None:
        """Keep the segment out of barred zones. One that is inside may move on, unless it `must_stand`."""
        for index in self._near:
            zone = self._map.sources[index]
            if zone not in self.inside and self.is_barred(zone):
                self._pieces[index].keep_clear(into, own, self._clearance, self._gain)
        for zone in sorted(self._doors - self.permitted):
            into.add_stop(self.limits[zone])
