"""Cascaded multirotor control at the physics rate: velocity -> attitude -> body rate -> motors.

The attitude loop is the geometric controller of Lee, Leok and McClamroch, "Geometric tracking control of a quadrotor
UAV on SE(3)", CDC 2010, with a separate rate loop as in a real autopilot. It uses the true state where a real autopilot
uses its estimate.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.simulation.physics.airframe import GRAVITY, Airframe
from swarm_consensus.simulation.physics.rotors import PerRotor, Rotors, Wrench, body_axes, body_rates
from swarm_consensus.utilities.arrays import Vector

_TILT: Final = 5.5  # m/s^2, maximum horizontal acceleration: a tilt of 29 degrees
_CLIMB: Final = 5.0  # m/s^2, maximum vertical acceleration
_VELOCITY_GAIN: Final = 7.0  # 1/s
_DRIFT_GAIN: Final = 3.0  # 1/s^2, integral gain: removes the steady-state error from drag and mass mismatch
_DRIFT_ERROR: Final = 0.2  # m/s, a larger error is a manoeuvre, not drift
_DRIFT_MOST: Final = 1.5  # m/s^2
_THRUST_GAIN: Final = 10.0  # 1/s, of the loop that makes up for lost thrust, which an accelerometer shows


class MultirotorControl:
    """The flight controller of one multirotor.

    It holds the initial `heading`, rad, unless a yaw rate is commanded. `step` is the time between calls of `wrench`,
    s.
    """

    def __init__(self, heading: float, step: float, frame: Airframe) -> None:
        self.rotors = Rotors(frame)
        self._mass: float = frame.mass
        self._side: float = frame.side
        self._torque: float = frame.torque
        self._max_thrust: float = frame.most_thrust
        self._inertia: Vector = frame.inertia
        self._attitude_gain: float = frame.attitude_gain
        self._rate_gain: float = frame.rate_gain
        self._step = step
        self._heading = heading
        self._turn = 0.0  # rad/s
        self._commanded: Vector = (0.0, 0.0, 0.0)  # m/s, world frame
        self._drift: Vector = (0.0, 0.0, 0.0)  # m/s^2
        self._made_up = 0.0  # N

    def command(self, forward: float, left: float, up: float, turn: float) -> None:
        """Set the command: velocities in the heading frame, m/s, and the yaw rate, rad/s."""
        cosine, sine = math.cos(self._heading), math.sin(self._heading)
        self._turn = turn
        self._commanded = (cosine * forward - sine * left, sine * forward + cosine * left, up)

    def wrench(self, state: list[float]) -> Wrench:
        """Return the world-frame force, N, and torque, N m, of rotors and drag; see `BodyEngine.states`."""
        return self.rotors.wrench(state, self.thrusts(state))

    def thrusts(self, state: list[float]) -> PerRotor:
        """Advance the cascade by one step, and return the thrust of each rotor, N."""
        (nx, ny, nz), (lx, ly, lz), (ux, uy, uz) = body_axes(state)
        ax, ay, az = self._acceleration(state[7], state[8], state[9])
        az += GRAVITY
        # desired axes: thrust along the desired acceleration, nose along the heading
        self._heading += self._step * self._turn
        cosine, sine = math.cos(self._heading), math.sin(self._heading)
        size = math.sqrt(ax * ax + ay * ay + az * az)
        tx, ty, tz = ax / size, ay / size, az / size
        sx, sy, sz = -tz * sine, tz * cosine, tx * sine - ty * cosine  # up x (cosine, sine, 0)
        size = math.sqrt(sx * sx + sy * sy + sz * sz)
        sx, sy, sz = sx / size, sy / size, sz / size
        fx, fy, fz = sy * tz - sz * ty, sz * tx - sx * tz, sx * ty - sy * tx
        # attitude loop, body frame: the vee of (T' B - B' T) / 2, with desired axes T and current axes B
        gain = -0.5 * self._attitude_gain
        p = gain * ((lx * tx + ly * ty + lz * tz) - (ux * sx + uy * sy + uz * sz))
        q = gain * ((ux * fx + uy * fy + uz * fz) - (nx * tx + ny * ty + nz * tz))
        r = gain * ((nx * sx + ny * sy + nz * sz) - (lx * fx + ly * fy + lz * fz)) + self._turn
        # rate loop, with the gyroscopic term w x I w
        wx, wy, wz = body_rates(state)
        ix, iy, iz = self._inertia
        mx = ix * self._rate_gain * (p - wx) + (iz - iy) * wy * wz
        my = iy * self._rate_gain * (q - wy) + (ix - iz) * wz * wx
        mz = iz * self._rate_gain * (r - wz) + (iy - ix) * wx * wy
        self._made_up += _THRUST_GAIN * self._step * (self.rotors.lost - self._made_up)
        lift = self._mass * (ax * ux + ay * uy + az * uz) + self._made_up
        roll, pitch, yaw = mx / self._side, my / self._side, mz / self._torque
        a = self._rotor(lift + roll - pitch - yaw)
        b = self._rotor(lift + roll + pitch + yaw)
        c = self._rotor(lift - roll + pitch - yaw)
        d = self._rotor(lift - roll - pitch + yaw)
        return a, b, c, d

    def _rotor(self, four: float) -> float:
        """Return a quarter of `four`, limited to the thrust range of a rotor, N."""
        return min(max(0.25 * four, 0.0), self._max_thrust)

    def _acceleration(self, x: float, y: float, z: float) -> Vector:
        """PI velocity loop: return the desired acceleration at the given velocity, within its limits, m/s^2."""
        tx, ty, tz = self._commanded
        x, y, z = tx - x, ty - y, tz - z
        gain = _DRIFT_GAIN * self._step
        dx, dy, dz = self._drift
        dx = within(dx + gain * within(x, _DRIFT_ERROR), _DRIFT_MOST)
        dy = within(dy + gain * within(y, _DRIFT_ERROR), _DRIFT_MOST)
        dz = within(dz + gain * within(z, _DRIFT_ERROR), _DRIFT_MOST)
        self._drift = (dx, dy, dz)
        return tilted(_VELOCITY_GAIN * x + dx, _VELOCITY_GAIN * y + dy, _VELOCITY_GAIN * z + dz, _TILT, _CLIMB)


def tilted(x: float, y: float, z: float, tilt: float, climb: float) -> Vector:
    """Limit an acceleration to `tilt` horizontally and `climb` vertically, m/s^2."""
    share = min(1.0, tilt / max(math.sqrt(x * x + y * y), 1e-9))
    return share * x, share * y, within(z, climb)


def within(value: float, most: float) -> float:
    """Clamp a value to [-most, most]."""
    return min(max(value, -most), most)
