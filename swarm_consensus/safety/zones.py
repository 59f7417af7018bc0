"""The shield's rules for zones: speed limits, and zones that a robot may not enter.

A speed limit holds for the fastest point of a body that overlaps the zone. It is enforced on the command, so it does
not matter who drives. A zone with a capacity is a wall until the robot may enter, and so is one that is closed. See
docs/specification/zones.md.
"""

from __future__ import annotations

import math
from bisect import bisect_right
from dataclasses import dataclass
from typing import Final

import numpy as np

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.obstacles import Prism, decomposed
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.vehicle import RESERVE, VehicleModel
from swarm_consensus.safety.walls import WallPiece
from swarm_consensus.utilities.arrays import Vector

CRUISE: Final = 0.9  # share of a speed limit at which the setpoint moves
COMMAND: Final = 0.95  # and that a command may have; a vehicle with lag approaches it without ever reaching it
_MARGIN: Final = 0.02  # m, between a zone and a body at its error bounds
_STEPS: Final = 64  # of a table of speeds
_REFINEMENTS: Final = 6
_TOUCHING: Final = 1e-6  # m


@dataclass(frozen=True, slots=True)
class Zone:
    """A zone of the world file, as it applies to one robot."""

    name: str
    corners: tuple[tuple[float, float], ...]  # m
    speed: float = math.inf  # m/s
    direction: float | None = None  # rad, counter-clockwise from east
    capacity: int = 0  # 0: unlimited
    door: bool = False


def zone_clearance(vehicle: VehicleModel) -> float:
    """Return the distance from a zone at which a robot's segment is certain to have its body outside, m."""
    return vehicle.radius + vehicle.reach + vehicle.uncertainty + _MARGIN


class SpeedEnvelope:
    """The fastest command at each distance from a zone, from which a vehicle still slows down to its `limit`, m/s.

    `top` is the fastest command anywhere, m/s, and `hold` the time for which the vehicle may keep one, s.
    """

    def __init__(self, vehicle: VehicleModel, limit: float, top: float, hold: float) -> None:
        least, cruise, lag = COMMAND * limit, CRUISE * limit, vehicle.lag
        self._commands = [least + max(top - least, 0.0) * step / _STEPS for step in range(_STEPS + 1)]
        speeds: list[float] = []  # m/s, from which each command brakes hard enough
        needed: list[float] = []  # m, in which the vehicle slows down from each of these
        for command in self._commands:
            speed = max(command + min(command - cruise, vehicle.braking * lag if lag else 0.0), limit)
            braking = (speed * speed - limit * limit) / (2.0 * vehicle.braking)
            decay = 2.0 * lag * (speed - limit + cruise * math.log((speed - cruise) / (limit - cruise)))
            speeds.append(speed)
            needed.append(braking + decay)
        self._distances: list[float] = []  # m, from which each command is allowed
        for distance in needed:
            fastest = top  # m/s, while it keeps that command; each bound on its distance gives a lower one
            for _ in range(_REFINEMENTS):
                fastest = min(speeds[bisect_right(needed, distance + fastest * (hold + lag), hi=_STEPS)], top)
            self._distances.append(distance + fastest * (hold + lag))
        self.reach = self._distances[-1]  # m, beyond which no command is too fast

    def command(self, distance: float) -> float:
        """Return the limit of the command, m/s, for a body at a distance from the zone, m."""
        if distance >= self.reach:
            return math.inf
        return self._commands[max(bisect_right(self._distances, distance) - 1, 0)]


class ZoneRule:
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
    command_limit
        The speed that no command may give any point of the body in this tick, m/s.
    """

    def __init__(
        self, zones: tuple[Zone, ...], vehicle: VehicleModel, speed: float, period: float, gain: float
    ) -> None:
        hold = period + vehicle.silence
        self._zones = zones
        self._map = decomposed([Prism(np.array(zone.corners), math.inf) for zone in zones], np.zeros((0, 2)))
        self.limits = [Limit("zone", name=f"zone {zone.name}") for zone in zones]
        self._pieces = [
            WallPiece([(x, y) for x, y in piece.exterior.coords[:-1]], math.inf, self.limits[source])
            for piece, source in zip(self._map.pieces, self._map.sources, strict=True)
        ]
        limits = {zone.speed for zone in zones} - {math.inf}
        top = vehicle.fastest_point(RESERVE * speed, vehicle.yaw_rate)
        self._envelopes = {limit: SpeedEnvelope(vehicle, limit, top, hold) for limit in limits}
        self._reach = max([envelope.reach for envelope in self._envelopes.values()], default=0.0)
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
        self.command_limit = math.inf

    def observe(self, own: RobotPlace, position: Vector | None, error: float) -> None:
        """Measure from the segment `own` and the vehicle's `position`, m. `error` is beyond the stated bounds, m."""
        self._clearance = self._stated + error
        x, y, _ = position or (own.x, own.y, 0.0)
        self.command_limit = self._limit_at(x, y) if self._envelopes else math.inf
        radius, sources = self._clearance + self._horizon, self._map.sources
        nearby = self._around(own.x, own.y, radius + math.hypot(own.x - own.u, own.y - own.v))
        self._near = [index for index in nearby if self._pieces[index].measure(own, False) < radius]
        distances = [(sources[index], self._pieces[index].distance) for index in self._near]
        self.touched = {zone for zone, distance in distances if distance < self._clearance - _TOUCHING}
        self.inside = {zone for zone, distance in distances if distance < _TOUCHING}
        reach = self._stated - _MARGIN
        self._doors = {zone for zone, distance in distances if distance < reach and self._zones[zone].door}

    def _around(self, x: float, y: float, radius: float) -> list[int]:
        return self._map.near((round(x), round(y), math.ceil(radius + 1.0)))

    def _limit_at(self, x: float, y: float) -> float:
        limit, centre = math.inf, RobotPlace(x, y, 0.0)
        for index in self._around(x, y, self._clearance + self._reach):
            speed = self._zones[self._map.sources[index]].speed
            if COMMAND * speed < limit:
                distance = self._pieces[index].measure(centre, False) - self._clearance
                limit = min(limit, self._envelopes[speed].command(distance))
        return limit

    @property
    def speed(self) -> float:
        """The speed limit of the setpoint, m/s. It is below that of commands, so that the vehicle can catch up."""
        return self.command_limit * CRUISE / COMMAND

    def is_barred(self, zone: int) -> bool:
        return zone in self.closed or (self._zones[zone].capacity > 0 and zone not in self.permitted)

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
