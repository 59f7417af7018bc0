"""S17: the speed limits of zones, for the fastest point of a body that overlaps one.

A command may exceed a limit if the vehicle would be below it again before it could reach the zone, even if its node
fails right after that command. The gate checks this, so it does not matter who drives. See docs/specification/zones.md.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final, NamedTuple

from swarm_consensus.safety.gate import ROUNDING_SHARE
from swarm_consensus.safety.rules.rovers.body.momentum import Momentum
from swarm_consensus.safety.rules.rovers.body.shape import HEADING_ERROR, NOISE
from swarm_consensus.safety.rules.rovers.body.speed_bound import SpeedBound
from swarm_consensus.safety.vehicle import RESERVE, VehicleModel
from swarm_consensus.utilities.arrays import Vector, norm

CRUISE: Final = 0.9  # share of a speed limit at which the setpoint moves
COMMAND: Final = 0.95  # and that a command may have; a corner overshoots while speed and yaw rate change together
_LEAST_SHARE: Final = 0.15  # of any way, that counts as leading to a zone; noise must not switch the limit on and off
_ANTICIPATED: Final = 0.3  # rad of a further turn, for which the setpoint allows


class NearLimit(NamedTuple):
    """A convex part of a zone."""

    speed: float  # m/s
    distance: float  # m from the body at its error bounds; not positive if they may overlap
    direction: float  # rad, counter-clockwise from east


class SpeedLimits:
    """In each tick, call `observe`, `follow_course`, and `note_command`.

    `speed` is the robot's limit elsewhere, m/s, and `period` is in s.
    Only a rover with a `momentum` knows in which directions it can travel before it stands.

    Attributes
    ----------
    reach
        The distance from a zone beyond which no command is limited, m.
    command_limit
        What `allowed` returns for the present course, m/s.
    pace
        The speed limit of the setpoint, m/s. It is below that of commands, so that the vehicle can catch up.
    """

    def __init__(self, vehicle: VehicleModel, speed: float, period: float, momentum: Momentum | None = None) -> None:
        self._vehicle = vehicle
        self._momentum = momentum
        self._heading: float | None = None  # rad
        self._hold = period + vehicle.silence  # s, for which a command lasts if the node fails
        self._bound = SpeedBound(vehicle, period, vehicle.lag)
        self._near: Sequence[NearLimit] = ()
        self._is_outdated = False  # those are of an earlier site
        self._fastest = vehicle.fastest_point(RESERVE * speed, vehicle.yaw_rate)  # m/s, of any command
        self.reach = self._hold * self._fastest + self._slowing(self._fastest, 0.0)
        self.command_limit = math.inf
        self.pace = math.inf

    def follow_site(self, is_first: bool) -> None:
        """Note that the zones have changed. If this rule `is_first`, it has missed commands, perhaps the fastest."""
        self._is_outdated = True
        if is_first:
            self._bound.note(self._fastest)

    def observe(self, near: Sequence[NearLimit]) -> None:
        """Begin a tick with the zones within `reach`."""
        self._bound.advance()
        self._near = near
        self._is_outdated = False
        self._heading = None

    def follow_course(self, heading: float | None) -> None:
        """Set the limits for a heading, rad, if that is known. The `momentum` must have this tick's measurement."""
        self._heading = heading
        forward, yaw_rate = (0.0, 0.0) if self._momentum is None else self._momentum.measured
        way = -1.0 if forward < -0.1 else 1.0
        self.command_limit = self.allowed(way, yaw_rate)
        self.pace = math.inf
        for near in self._near:
            steady = self._steady(self._room(near, way, yaw_rate, _ANTICIPATED), near.speed)
            self.pace = min(self.pace, CRUISE * max(near.speed, steady / COMMAND))

    @property
    def is_met(self) -> bool:
        """Whether the recent commands leave the vehicle below the limit of each zone that it may overlap or reach."""
        if self._is_outdated:
            return False
        speed = self._bound.speed
        return all(speed <= each.speed or self._slowing(speed, each.speed) <= each.distance for each in self._near)

    def let_through(self, linear: Vector, yaw_rate: float, share: float) -> float:
        """Return the share of a command, m/s and rad/s, that keeps all limits; at most `share`."""
        fastest = self._vehicle.fastest_point(norm(linear[0], linear[1], linear[2]), yaw_rate)
        allowed = self.allowed(linear[0], share * yaw_rate)
        if allowed == 0.0:  # a turn would steer a vehicle that is still braking
            return 0.0
        return allowed / fastest if share * fastest > allowed * (1.0 + ROUNDING_SHARE) else share

    def note_command(self, linear: Vector, yaw_rate: float, share: float) -> None:
        """Record the speed of the fastest point under this `share` of a command."""
        self._bound.note(share * self._vehicle.fastest_point(norm(linear[0], linear[1], linear[2]), yaw_rate))

    def allowed(self, forward: float, yaw_rate: float) -> float:
        """Return the speed that a command may give any point of the body, m/s. Only the sign of `forward` counts."""
        present, least = self._bound.speed if self._vehicle.trails else 0.0, math.inf
        for near in self._near:
            room = self._room(near, forward, yaw_rate)
            fastest = self._steady(room, near.speed)
            if present <= near.speed:
                least = min(least, max(fastest, COMMAND * near.speed))
            else:
                least = min(least, fastest, max(room - self._slowing(present, near.speed), 0.0) / self._hold)
        return least

    def _slowing(self, speed: float, limit: float) -> float:
        """Return the way in which the vehicle slows down from a speed to a limit once its command is zero, m."""
        vehicle = self._vehicle
        return vehicle.lag * speed + vehicle.stopping(speed) - vehicle.stopping(limit)

    def _steady(self, room: float, limit: float) -> float:
        """Return the speed, m/s, at which one more command and `_slowing` to a limit take this `room`, m."""
        if room <= 0.0:
            return 0.0
        length, time = room + self._vehicle.stopping(limit), self._hold + 2.0 * self._vehicle.lag
        return 2.0 * length / (time + math.sqrt(time * time + 2.0 * length / self._vehicle.braking))

    def _room(self, near: NearLimit, forward: float, yaw_rate: float, spare: float = 0.0) -> float:
        """Return a length of way, m, that cannot lead into a zone, even with a `spare` turn towards it, rad."""
        heading, vehicle, distance = self._heading, self._vehicle, near.distance
        if self._momentum is None or heading is None:
            return distance
        if vehicle.footprint is not None:  # A16 bounds the error of its measured pose, so it needs no tracking bound
            distance += max(vehicle.reach - NOISE - self._momentum.age * RESERVE * vehicle.speed, 0.0)
        if distance <= 0.0:
            return distance
        travel = self._momentum.travel(0.0, yaw_rate)
        course, opposite = (heading + math.pi, travel.forward) if forward < 0.0 else (heading, travel.backward)
        bearing = (near.direction - course) % math.tau
        angle = min(bearing - travel.left, math.tau - bearing - travel.right) - HEADING_ERROR - spare
        share = max(math.cos(max(angle, 0.0)), _LEAST_SHARE)
        return max(distance, (distance - opposite) / share)
