"""The forces of a quadrotor's rotors and of drag."""

from __future__ import annotations

import math
from typing import TypeAlias

from swarm_consensus.simulation.physics.airframe import Airframe
from swarm_consensus.utilities.arrays import Vector

Wrench: TypeAlias = tuple[Vector, Vector]  # force, N, and torque, N m, on a body, world frame
PerRotor: TypeAlias = tuple[float, float, float, float]  # front left, back left, back right, front right


class Rotors:
    """Four rotors in X layout with alternating spin directions, and the air around them."""

    def __init__(self, frame: Airframe) -> None:
        self.efficiency: PerRotor = (1.0, 1.0, 1.0, 1.0)  # thrust as a share of that in still, open air
        self.downwash = 0.0  # m/s, downwards, of the air at the body's centre
        self.lost = 0.0  # N, by which the air has reduced the last wrench along the body's upward axis
        self._side: float = frame.side
        self._torque: float = frame.torque
        self._thrust: float = frame.thrust
        self._drag: Vector = frame.drag

    def wrench(self, state: list[float], thrusts: PerRotor) -> Wrench:
        """Return the wrench for the thrusts, N, that the rotors would give in still air; see `BodyEngine.states`."""
        (nx, ny, nz), (lx, ly, lz), (ux, uy, uz) = body_axes(state)
        vx, vy, vz = state[7], state[8], state[9] + self.downwash
        a, b, c, d = thrusts
        mz = self._torque * (b + d - a - c)
        # drag is proportional to the sum of the rotor speeds, rad/s
        speeds = math.sqrt(a / self._thrust) + math.sqrt(b / self._thrust)
        speeds += math.sqrt(c / self._thrust) + math.sqrt(d / self._thrust)
        ea, eb, ec, ed = self.efficiency
        dx, dy, dz = self._drag
        self.lost = (1.0 - ea) * a + (1.0 - eb) * b + (1.0 - ec) * c + (1.0 - ed) * d + dz * speeds * uz * self.downwash
        a, b, c, d = ea * a, eb * b, ec * c, ed * d
        mx, my = self._side * (a + b - c - d), self._side * (b + c - a - d)
        gx = -dx * speeds * (nx * vx + ny * vy + nz * vz)
        gy = -dy * speeds * (lx * vx + ly * vy + lz * vz)
        gz = -dz * speeds * (ux * vx + uy * vy + uz * vz) + (a + b + c + d)
        force = (nx * gx + lx * gy + ux * gz, ny * gx + ly * gy + uy * gz, nz * gx + lz * gy + uz * gz)
        torque = (nx * mx + lx * my + ux * mz, ny * mx + ly * my + uy * mz, nz * mx + lz * my + uz * mz)
        return force, torque


def body_axes(state: list[float]) -> tuple[Vector, Vector, Vector]:
    """Return a body's forward, left and upward axis in the world frame; see `BodyEngine.states`."""
    x, y, z, w = state[3], state[4], state[5], state[6]
    nose = 1.0 - 2.0 * (y * y + z * z), 2.0 * (x * y + w * z), 2.0 * (x * z - w * y)
    left = 2.0 * (x * y - w * z), 1.0 - 2.0 * (x * x + z * z), 2.0 * (y * z + w * x)
    up = 2.0 * (x * z + w * y), 2.0 * (y * z - w * x), 1.0 - 2.0 * (x * x + y * y)
    return nose, left, up


def body_rates(state: list[float]) -> Vector:
    """Return a body's angular velocity about its own axes, rad/s."""
    (nx, ny, nz), (lx, ly, lz), (ux, uy, uz) = body_axes(state)
    x, y, z = state[10], state[11], state[12]
    return nx * x + ny * y + nz * z, lx * x + ly * y + lz * z, ux * x + uy * y + uz * z
