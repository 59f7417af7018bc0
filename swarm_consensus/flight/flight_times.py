"""How long a drone needs for the legs of a sortie. The decision to return and ``swarm check`` both use this model."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.flight.landing import LANDING_PATIENCE_S
from swarm_consensus.robot.vehicle import CLIMB, SINK, SINKING
from swarm_consensus.safety.ground import ground_at
from swarm_consensus.safety.settings.terrain import Terrain
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Vector

_MARGIN: Final = 1.05  # factor on the duration of a return, for which a drone keeps charge
_DELAY_SHARE: Final = 0.75  # of that duration, for which other drones may also be in its way
_LONGEST_DELAY_S: Final = 25.0
_CRUISE: Final = 0.9  # share of its speed that a drone keeps on a long way
_COLUMN: Final = 0.5  # m/s, at which an autopilot lands
_HANDOVER_S: Final = 5.0  # between the swarm and the autopilot, at either end of a flight
_STEPS: Final = 32  # in which the ground along a way is sampled


def with_allowance(homeward: float) -> float:
    """Return the time for which a drone keeps charge, given that of an undisturbed return; s."""
    return _MARGIN * homeward + min(_DELAY_SHARE * homeward, _LONGEST_DELAY_S)


class FlightTimes:
    """`speed` is the drone's speed limit, m/s, and `column` the height from which its autopilot lands, m."""

    def __init__(self, vehicle: VehicleModel, speed: float, column: float, terrain: Terrain | None) -> None:
        self.speed = speed
        self._vehicle = vehicle
        self._column = column
        self._terrain = terrain

    def over_slope(self, length: float, rise: float, speed: float) -> float:
        """Return the time for a length in the plane with a rise, m, at up to a speed, m/s; s."""
        return max(math.hypot(length, rise) / speed, rise / CLIMB, -rise / SINK)

    def outward(self, pad: Vector, place: Vector, length: float, speed: float) -> float:
        """Return the time from the take-off to a place, s, at a speed, m/s.

        `pad` has the start altitude, and the way a `length`; m.
        """
        climb = pad[2] - ground_at(self._terrain, pad[0], pad[1])
        way, altitude = self._way(pad, place, length, speed, place[2])
        rest = self.over_slope(0.0, place[2] - altitude, self.speed)
        return _HANDOVER_S + self.over_slope(0.0, climb, self.speed) + way + rest

    def homeward(self, here: Vector, pad: Vector, length: float, speed: float, present: float = 0.0) -> float:
        """Return the time from a place to the touchdown, s. The arguments are as for `outward`.

        The drone may be flying away from its pad at its `present` speed, m/s. It brakes, and flies that distance back.
        """
        turn = self._vehicle.stopping(present) * (2.0 / present + 1.0 / speed) if present > 0.0 else 0.0
        way, altitude = self._way(here, pad, length, speed, max(here[2], pad[2]))
        altitude -= SINK * min(max(altitude - pad[2], 0.0) / CLIMB, length / self.speed)  # on the way
        descent = max(altitude - ground_at(self._terrain, pad[0], pad[1]) - self._column, 0.0)
        return turn + way + descent / min(SINKING * self.speed, SINK) + _HANDOVER_S + self._column / _COLUMN

    def cut_off(self, here: Vector, pad: Vector) -> float:
        """Return the time to the touchdown of a drone that loses its quorum above its pad, s. It may still climb."""
        altitude = min(here[2] + self._vehicle.stopping(CLIMB), pad[2])
        return LANDING_PATIENCE_S + _HANDOVER_S + (altitude - ground_at(self._terrain, pad[0], pad[1])) / _COLUMN

    def _way(self, start: Vector, end: Vector, length: float, speed: float, wanted: float) -> tuple[float, float]:
        """Return the time, s, and the last altitude, m, of a way that approaches a `wanted` altitude."""
        (x, y, z), terrain, step, speed = start, self._terrain, length / _STEPS, _CRUISE * speed
        time: float = self._vehicle.stopping(speed) / speed if length > 0.0 else 0.0
        for index in range(1, _STEPS + 1):
            reach = step / speed  # s, in which it can change its altitude without delay
            altitude = min(max(wanted, z - SINK * reach), z + CLIMB * reach)
            if terrain is not None:
                ground = terrain.height(x + (end[0] - x) * index / _STEPS, y + (end[1] - y) * index / _STEPS)
                altitude = min(max(altitude, ground + terrain.clearance), ground + terrain.ceiling)
            time, z = time + self.over_slope(step, altitude - z, speed), altitude
        return time, z
