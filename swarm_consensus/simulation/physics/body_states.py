"""State vectors of the robots in a rigid-body world, 13 numbers each; see `BodyEngine.states`."""

from __future__ import annotations

import math

from swarm_consensus.utilities.arrays import Vector


def from_free_joints(places: list[float], speeds: list[float], joints: list[tuple[int, int]]) -> list[list[float]]:
    """Return the states of free bodies from MuJoCo's ``qpos`` (`places`) and ``qvel`` (`speeds`).

    In ``qpos`` a free joint has a position and a quaternion (w, x, y, z). In ``qvel`` it has a world-frame velocity and
    a body-frame angular velocity. `joints` holds each body's offsets into the two vectors.
    """
    found: list[list[float]] = []
    for place, speed in joints:
        w, x, y, z = places[place + 3], places[place + 4], places[place + 5], places[place + 6]
        a, b, c = _rotated(x, y, z, w, (speeds[speed + 3], speeds[speed + 4], speeds[speed + 5]))
        state = [*places[place : place + 3], x, y, z, w, *speeds[speed : speed + 3]]
        state += [a, b, c]
        found.append(state)
    return found


def from_poses(
    before: list[list[float]],
    poses: list[tuple[tuple[float, ...], tuple[float, ...]]],
    centres: list[Vector],
    step: float,
) -> list[list[float]]:
    """Return the states after a physics step of `step` s, from the new positions and quaternions (x, y, z, w).

    The positions are those of the centres of mass, which are at `centres` in the bodies' frames, m.
    The engine integrates with the end-of-step velocities, so finite differences recover them without another query.
    """
    found: list[list[float]] = []
    for index, (place, turn) in enumerate(poses):
        old = before[index]
        px, py, pz, pw = -old[3], -old[4], -old[5], old[6]
        x, y, z, w = turn[0], turn[1], turn[2], turn[3]
        # the relative rotation, (a, b, c, d) = (x, y, z, w) (px, py, pz, pw)
        a, b = w * px + x * pw + y * pz - z * py, w * py + y * pw + z * px - x * pz
        c, d = w * pz + z * pw + x * py - y * px, w * pw - x * px - y * py - z * pz
        size = math.sqrt(a * a + b * b + c * c)
        rate = 2.0 * math.atan2(size, abs(d)) / (size * step) if size else 0.0
        rate = rate if d >= 0.0 else -rate  # a quaternion and its negative are the same orientation
        dx, dy, dz = _rotated(x, y, z, w, centres[index])
        east, north, up = place[0] - dx, place[1] - dy, place[2] - dz
        state = [east, north, up, x, y, z, w, (east - old[0]) / step, (north - old[1]) / step, (up - old[2]) / step]
        state += [rate * a, rate * b, rate * c]
        found.append(state)
    return found


def _rotated(x: float, y: float, z: float, w: float, vector: Vector) -> Vector:
    """Return a vector after the rotation by a quaternion."""
    a, b, c = vector
    p, q, r = 2.0 * (y * c - z * b), 2.0 * (z * a - x * c), 2.0 * (x * b - y * a)
    return a + w * p + y * r - z * q, b + w * q + z * p - x * r, c + w * r + x * q - y * p


def farthest(before: list[list[float]], after: list[list[float]]) -> float:
    """Return the largest displacement of any robot, m."""
    most = 0.0
    for index in range(len(after)):
        old, new = before[index], after[index]
        x, y, z = new[0] - old[0], new[1] - old[1], new[2] - old[2]
        most = max(most, x * x + y * y + z * z)
    return math.sqrt(most)


def lowest(states: list[list[float]], rows: list[int]) -> float:
    """Return the minimum altitude of the robots in `rows`, m."""
    least = math.inf
    for row in rows:
        least = min(least, states[row][2])
    return least


def highest(states: list[list[float]], rows: list[int]) -> float:
    """Return the maximum altitude of the robots in `rows`, m."""
    most = -math.inf
    for row in rows:
        most = max(most, states[row][2])
    return most
