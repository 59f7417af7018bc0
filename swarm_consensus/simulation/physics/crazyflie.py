"""A Crazyflie 2.x that follows velocities with its firmware's PID cascade: velocity -> attitude -> body rate -> motors.

The gains and limits are the firmware's defaults, in its units: m/s, degrees, and motor commands of 0 to 65,535.
docs/physics.md names the sources. All loops run at the physics rate and on the true state.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.simulation.physics.airframe import CRAZYFLIE, GRAVITY
from swarm_consensus.simulation.physics.multirotor import MultirotorControl, within
from swarm_consensus.simulation.physics.rotors import PerRotor, body_axes, body_rates

_DEGREES: Final = 180.0 / math.pi
_FULL: Final = 65535.0  # motor command for the most thrust
_MOST_THRUST: Final = 0.12  # N, of one rotor
_LEAST_THRUST: Final = 0.0128  # N; for less, the motor is switched off
_THRUST_RATE: Final = 11.53  # 1/s, at which a rotor's thrust approaches its command
_MOST_TILT: Final = 20.0  # degrees, of roll and of pitch
_BASE: Final = 36000.0  # motor command without a vertical velocity error
_LEAST: Final = 20000.0  # of the common motor command
_PER_CLIMB: Final = 1000.0  # motor command per unit of the vertical loop's output
_MOST_TURNING: Final = 32767.0  # of a rate loop's output


class Pid:
    """A PID loop whose derivative acts on the measurement. `limit` bounds the integral of the error."""

    def __init__(self, gains: tuple[float, float, float], limit: float, step: float) -> None:
        self.integral = 0.0
        self._proportional, self._integrating, self._damping = gains
        self._limit = limit
        self._step = step

    def output(self, error: float, change: float = 0.0) -> float:
        """Advance one step. `change` is that of the measurement since the last one."""
        self.integral = within(self.integral + self._step * error, self._limit)
        return self._proportional * error + self._integrating * self.integral - self._damping * change / self._step

    def hold(self, output: float) -> None:
        """Set the integral that gives an output without an error."""
        self.integral = output / self._integrating


class CrazyflieControl(MultirotorControl):
    """The firmware and the motors of a Crazyflie. It starts trimmed for hover."""

    def __init__(self, heading: float, step: float) -> None:
        super().__init__(heading, step, CRAZYFLIE)
        self._forward = Pid((25.0, 1.0, 0.0), math.inf, step)
        self._left = Pid((25.0, 1.0, 0.0), math.inf, step)
        self._up = Pid((25.0, 15.0, 0.0), math.inf, step)
        self._roll = Pid((6.0, 3.0, 0.0), 20.0, step)
        self._pitch = Pid((6.0, 3.0, 0.0), 20.0, step)
        self._yaw = Pid((6.0, 1.0, 0.35), 360.0, step)
        self._roll_rate = Pid((250.0, 500.0, 2.5), 33.3, step)
        self._pitch_rate = Pid((250.0, 500.0, 2.5), 33.3, step)
        self._yaw_rate = Pid((120.0, 16.7, 0.0), 166.7, step)
        self._yaw_setpoint = heading  # rad; `_heading` is the measured one, with which the driver turns commands
        self._rates: tuple[float, float] = (0.0, 0.0)  # degrees/s, of roll and pitch in the last step
        hover = 0.25 * self._mass * GRAVITY
        self._thrusts: PerRotor = (hover, hover, hover, hover)  # N
        self._up.hold((_FULL * hover / _MOST_THRUST - _BASE) / _PER_CLIMB)
        self._approach = 1.0 - math.exp(-_THRUST_RATE * step)

    def thrusts(self, state: list[float]) -> PerRotor:
        """Advance the cascade and the motors by one step."""
        (nx, ny, nz), (_, _, lz), (_, _, uz) = body_axes(state)
        roll, pitch, yaw = math.atan2(lz, uz), -math.asin(within(nz, 1.0)), math.atan2(ny, nx)
        turned = _wrapped(yaw - self._heading)
        self._heading = yaw
        self._yaw_setpoint += self._step * self._turn
        wanted_roll, wanted_pitch, common = self._velocity_loops(state, yaw)
        p = self._roll.output(wanted_roll - _DEGREES * roll)
        q = self._pitch.output(wanted_pitch - _DEGREES * pitch)
        r = self._yaw.output(_DEGREES * _wrapped(self._yaw_setpoint - yaw), _DEGREES * turned)
        wx, wy, wz = body_rates(state)
        wx, wy, wz = _DEGREES * wx, _DEGREES * wy, _DEGREES * wz
        rolling = 0.5 * within(self._roll_rate.output(p - wx, wx - self._rates[0]), _MOST_TURNING)
        pitching = 0.5 * within(self._pitch_rate.output(q - wy, wy - self._rates[1]), _MOST_TURNING)
        yawing = within(self._yaw_rate.output(r - wz), _MOST_TURNING)
        self._rates = (wx, wy)
        return self._motors(common, rolling, pitching, yawing)

    def _velocity_loops(self, state: list[float], yaw: float) -> tuple[float, float, float]:
        """Return the wanted roll and pitch, degrees, and the common motor command."""
        tx, ty, tz = self._commanded
        x, y = tx - state[7], ty - state[8]
        cosine, sine = math.cos(yaw), math.sin(yaw)
        pitch = within(self._forward.output(cosine * x + sine * y), _MOST_TILT)
        roll = -within(self._left.output(cosine * y - sine * x), _MOST_TILT)
        common = _BASE + _PER_CLIMB * self._up.output(tz - state[9])
        return roll, pitch, min(max(common, _LEAST), _FULL)

    def _motors(self, common: float, roll: float, pitch: float, yaw: float) -> PerRotor:
        """Mix the motor commands, and return the thrusts that lag behind them, N."""
        a, b = common + roll - pitch - yaw, common + roll + pitch + yaw
        c, d = common - roll + pitch - yaw, common - roll - pitch + yaw
        excess = max(a, b, c, d, _FULL) - _FULL  # attitude comes before altitude
        old = self._thrusts
        self._thrusts = (
            self._lagged(old[0], a - excess),
            self._lagged(old[1], b - excess),
            self._lagged(old[2], c - excess),
            self._lagged(old[3], d - excess),
        )
        return self._thrusts

    def _lagged(self, thrust: float, command: float) -> float:
        wanted = _MOST_THRUST * command / _FULL
        return thrust + self._approach * ((wanted if wanted >= _LEAST_THRUST else 0.0) - thrust)


def _wrapped(angle: float) -> float:
    return (angle + math.pi) % math.tau - math.pi
