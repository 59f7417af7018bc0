"""The tracking controller of a differential drive whose setpoint is at its axle.

The vehicle is a unicycle: it moves along its heading, in either direction, and turns on the spot. Its setpoint may move
sideways only as fast as the vehicle can turn after it. Beyond that the setpoint is slowed down, which keeps every
constraint, while the vehicle turns towards the filtered velocity.

Vectors are in the heading frame: forward, and to the left.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.safety.vehicle import VehicleModel

_STILL: Final = 0.01  # m/s, speed below which the direction of a velocity is not worth a turn
_LEAST: Final = 0.001  # m/s, the same for a setpoint that has to wait for the turn
_WAITS: Final = 0.5  # share of the bound by which such a setpoint is beside the vehicle
# Share of the bound up to which a lateral error stays at rest. Localisers correct their estimate in turns, so a vehicle
# that turned for every error would keep causing new ones.
_TOLERATED: Final = 0.9
_PURSUIT: Final = 2.0  # least distance over which a lateral error is corrected, in tracking error bounds
_ASIDE: Final = 0.25  # lateral speed of the setpoint, as a share of the tracking error bound times the heading gain
_ASIDE_SENSING: Final = 0.5  # the same with a scanner, whose paths bend more often; it stays below `LEASH`


class DifferentialDrive:
    def __init__(self, model: VehicleModel) -> None:
        self._gain: float = model.gain
        self._aside: float = _ASIDE_SENSING if model.scanners else _ASIDE
        self._yaw_rate: float = model.yaw_rate
        self._yaw_braking: float = model.braking / model.radius  # rad/s^2, if the rim brakes as the vehicle does

    def admitted(self, gap: float, velocity: float, bound: float, period: float) -> float:
        """Return the share of the setpoint's velocity that the vehicle can turn after.

        `gap`, m, from the stopping point to the setpoint, and `velocity`, m/s, are lateral components. `bound` is the
        tracking error bound, m. A step towards the vehicle is not limited.
        """
        closing = max(-gap if velocity > 0.0 else gap, 0.0)
        most = self._aside * bound * self._gain + closing / period
        return most / abs(velocity) if abs(velocity) > most else 1.0

    def turn(
        self, gap: tuple[float, float], velocity: tuple[float, float], bound: float, gain: float, ahead: float
    ) -> float:
        """Return the yaw rate, rad/s, for the filtered `velocity`, m/s, before it is slowed down.

        `gap` leads from the stopping point to the setpoint, m. `bound` is the tracking error bound, m, and `gain` that
        of the position error, 1/s. `ahead` is the time for which the vehicle may keep the command, s; its heading error
        does not grow meanwhile.
        """
        forward, left = velocity
        speed = math.sqrt(forward * forward + left * left)
        if speed >= _STILL or (abs(left) >= _LEAST and gap[1] * left > _WAITS * bound * abs(left)):
            angle = math.atan2(left + gap[1] * min(gain, speed / (_PURSUIT * bound)), forward)
        elif abs(gap[1]) > _TOLERATED * bound:  # face the setpoint with the nearer end
            angle = math.atan2(gap[1] if gap[0] >= 0.0 else -gap[1], abs(gap[0]))
        else:
            return 0.0
        size = abs(angle)
        rate = min(min(self._gain, 2.0 / max(ahead, 1e-3)) * size, self._yaw_rate)
        if rate * rate > self._yaw_braking * size:  # half of the braking suffices to stop at the heading
            rate = math.sqrt(self._yaw_braking * size)
        return math.copysign(rate, angle)
