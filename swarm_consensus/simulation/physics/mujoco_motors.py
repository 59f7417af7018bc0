"""Torque-limited wheel speed control in MuJoCo."""

from __future__ import annotations

from typing import Final

_SHARE: Final = 0.05  # integral gain per step


class WheelMotors:
    """Adds an integral term to MuJoCo's proportional actuators, which have a steady-state error under load.

    `gains` are the actuator gains, N m s. `joints` are the indices of the wheels in the joint velocity vector.
    """

    def __init__(self, gains: list[float], joints: list[int]) -> None:
        self._gains = gains
        self._joints = joints
        self._commanded = [0.0] * len(gains)  # rad/s
        self._integral = [0.0] * len(gains)  # rad/s, the integral
        self._torques = [0.0] * len(gains)  # N m, maximum

    def drive(self, wheel: int, speed: float, torque: float) -> bool:
        """Set a wheel's speed, rad/s, and torque limit, N m, and return whether the limit changed."""
        self._commanded[wheel] = speed
        changes = torque != self._torques[wheel]
        self._torques[wheel] = torque
        return changes

    def turn(self, speeds: list[float]) -> list[float]:
        """Return each actuator's input for one physics step, rad/s, given all joint velocities."""
        found: list[float] = []
        for wheel, commanded in enumerate(self._commanded):
            error = commanded - speeds[self._joints[wheel]]
            most = self._torques[wheel] / self._gains[wheel]
            integral = self._integral[wheel]
            if abs(error) < most:  # anti-windup: do not integrate while saturated
                integral += _SHARE * error
            integral = min(max(integral, -most), most)
            self._integral[wheel] = integral
            found.append(commanded + integral)
        return found
