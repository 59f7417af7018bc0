"""Cascaded multirotor control at the physics rate: velocity -> attitude -> body rate -> motors.

The attitude loop is the geometric controller of Lee, Leok and McClamroch, "Geometric tracking control of a quadrotor
UAV on SE(3)", CDC 2010, with a separate rate loop as in a real autopilot. It uses the true state where a real autopilot
uses its estimate.
"""

from __future__ import annotations

import math
from typing import Final, TypeAlias

from swarm_consensus.simulation.physics.airframe import GRAVITY, Airframe
from swarm_consensus.utilities.arrays import Vector

_TILT: Final = 5.5  # m/s^2, maximum horizontal acceleration: a tilt of 29 degrees
_CLIMB: Final = 5.0  # m/s^2, maximum vertical acceleration
_VELOCITY_GAIN: Final = 7.0  # 1/s
_DRIFT_GAIN: Final = 3.0  # 1/s^2, integral gain: removes the steady-state error from drag and mass mismatch
_DRIFT_ERROR: Final = 0.2  # m/s, a larger error is a manoeuvre, not drift
_DRIFT_MOST: Final = 1.5  # m/s^2

Wrench: TypeAlias = tuple[Vector, Vector]  # force, N, and torque, N m, on a body, world frame


class MultirotorControl:
    """The flight controller of one multirotor.

    It holds the initial `heading`, rad, unless a yaw rate is commanded. `step` is the time between calls of `wrench`,
    s.
    """

    def __init__(self, heading: float, step: float, frame: Airframe) -> None:
        self._mass: float = frame.mass
        self._side: float = frame.arm / math.sqrt(2.0)  # m, from each rotor to the body's axes
        self._torque: float = frame.torque
        self._thrust: float = frame.thrust
        self._max_thrust: float = frame.most_thrust
        self._inertia: Vector = frame.inertia
        self._drag: Vector = frame.drag
        self._attitude_gain: float = frame.attitude_gain
        self._rate_gain: float = frame.rate_gain
        self._step = step
        self._heading = heading
        self._turn = 0.0  # rad/s
        self._commanded: Vector = (0.0, 0.0, 0.0)  # m/s, world frame
        self._drift: Vector = (0.0, 0.0, 0.0)  # m/s^2

    def command(self, forward: float, left: float, up: float, turn: float) -> None:
        """Set the command: velocities in the heading frame, m/s, and the yaw rate, rad/s."""
        cosine, sine = math.cos(self._heading), math.sin(self._heading)
        self._turn = turn
        self._commanded = (cosine * forward - sine * left, sine * forward + cosine * left, up)

    def reset(self, heading: float) -> None:
        """Reset the integrator and the heading after a crash."""
        self._drift = (0.0, 0.0, 0.0)
        self._heading = heading

    def wrench(self, state: list[float]) -> Wrench:
        """Return the world-frame force, N, and torque, N m, of rotors and drag; see `BodyEngine.states`."""
        x, y, z, w = state[3], state[4], state[5], state[6]
        vx, vy, vz = state[7], state[8], state[9]
        # body axes (nose, left, up) in the world frame
        nx, ny, nz = 1.0 - 2.0 * (y * y + z * z), 2.0 * (x * y + w * z), 2.0 * (x * z - w * y)
        lx, ly, lz = 2.0 * (x * y - w * z), 1.0 - 2.0 * (x * x + z * z), 2.0 * (y * z + w * x)
        ux, uy, uz = 2.0 * (x * z + w * y), 2.0 * (y * z - w * x), 1.0 - 2.0 * (x * x + y * y)
        ax, ay, az = self._acceleration(vx, vy, vz)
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
        wx, wy, wz = state[10], state[11], state[12]
        wx, wy, wz = nx * wx + ny * wy + nz * wz, lx * wx + ly * wy + lz * wz, ux * wx + uy * wy + uz * wz
        ix, iy, iz = self._inertia
        mx = ix * self._rate_gain * (p - wx) + (iz - iy) * wy * wz
        my = iy * self._rate_gain * (q - wy) + (ix - iz) * wz * wx
        mz = iz * self._rate_gain * (r - wz) + (iy - ix) * wx * wy
        # X layout with alternating spin directions: front left, back left, back right, front right
        lift = self._mass * (ax * ux + ay * uy + az * uz)
        roll, pitch, yaw = mx / self._side, my / self._side, mz / self._torque
        a = self._rotor(lift + roll - pitch - yaw)
        b = self._rotor(lift + roll + pitch + yaw)
        c = self._rotor(lift - roll + pitch - yaw)
        d = self._rotor(lift - roll - pitch + yaw)
        mx, my, mz = self._side * (a + b - c - d), self._side * (b + c - a - d), self._torque * (b + d - a - c)
        # drag is proportional to the sum of the rotor speeds, rad/s
        speeds = math.sqrt(a / self._thrust) + math.sqrt(b / self._thrust)
        speeds += math.sqrt(c / self._thrust) + math.sqrt(d / self._thrust)
        dx, dy, dz = self._drag
        gx = -dx * speeds * (nx * vx + ny * vy + nz * vz)
        gy = -dy * speeds * (lx * vx + ly * vy + lz * vz)
        gz = -dz * speeds * (ux * vx + uy * vy + uz * vz) + (a + b + c + d)
        force = (nx * gx + lx * gy + ux * gz, ny * gx + ly * gy + uy * gz, nz * gx + lz * gy + uz * gz)
        torque = (nx * mx + lx * my + ux * mz, ny * mx + ly * my + uy * mz, nz * mx + lz * my + uz * mz)
        return force, torque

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
