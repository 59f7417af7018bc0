"""Trajectories in the plane: positions at given times, joined by straight motion at constant speed."""

from __future__ import annotations

import math
from typing import Final, TypeAlias

Waypoint: TypeAlias = tuple[float, float, float]  # time, s; x and y, m
Trajectory: TypeAlias = list[Waypoint]

_REACHED: Final = 0.15  # m
_INSTANT: Final = 1e-6  # s


def timed(path: list[list[float]], now: float, speed: float, longest: float) -> Trajectory:
    """Return the trajectory along the first `longest` metres of a path, at full speed from the time `now`."""
    found = [(now, path[0][0], path[0][1])]
    for u, v in path[1:]:
        time, x, y = found[-1]
        length = math.hypot(u - x, v - y)
        if length > longest:
            found.append((time + longest / speed, x + (u - x) * longest / length, y + (v - y) * longest / length))
            break
        longest -= length
        found.append((time + length / speed, u, v))
    return found


def position_at(trajectory: Trajectory, time: float) -> tuple[float, float]:
    """Return the position at a time; before the start and after the end, that of the nearer end."""
    before, x, y = trajectory[0]
    for after, u, v in trajectory:
        if after > time:
            share = max(time - before, 0.0) / max(after - before, _INSTANT)
            return x + share * (u - x), y + share * (v - y)
        before, x, y = after, u, v
    return x, y


def resumed(trajectory: Trajectory, now: float, x: float, y: float, speed: float) -> Trajectory:
    """Return the rest of a trajectory for a robot at (x, y). No waypoint is reached earlier than planned."""
    first = 1
    while first < len(trajectory) - 1 and trajectory[first][0] <= now:
        (_, a, b), (_, c, d) = trajectory[first], trajectory[first + 1]
        if math.hypot(a - x, b - y) > _REACHED and (x - a) * (c - a) + (y - b) * (d - b) <= 0.0:
            break
        first += 1
    found = [(now, x, y)]
    for planned, u, v in trajectory[min(first, len(trajectory) - 1) :]:
        time, a, b = found[-1]
        found.append((max(planned, time + math.hypot(u - a, v - b) / speed), u, v))
    return found


def until_stop(trajectory: Trajectory, now: float, slowest: float) -> list[tuple[float, float]]:
    """Return the positions from `now` on, up to the first part that is slower than `slowest`, m/s; at least two."""
    found, before = [position_at(trajectory, now)], now
    for time, x, y in trajectory:
        if time > now:
            if math.hypot(x - found[-1][0], y - found[-1][1]) < slowest * (time - before):
                break
            found.append((x, y))
            before = time
    return found if len(found) > 1 else found * 2


def hastened(trajectory: Trajectory, speed: float) -> Trajectory:
    """Return a trajectory at full speed along the same path, whose stops end when they did."""
    found = [trajectory[0]]
    for planned, u, v in trajectory[1:]:
        time, x, y = found[-1]
        found.append((planned if x == u and y == v else time + math.hypot(u - x, v - y) / speed, u, v))
    return found


def delayed(trajectory: Trajectory, now: float, delay: float) -> Trajectory:
    """Return the rest of a trajectory from `now` on, with a stop of `delay` seconds at its start."""
    x, y = position_at(trajectory, now)
    return [(now, x, y), (now + delay, x, y), *[(time + delay, u, v) for time, u, v in trajectory if time > now]]


def simplified(trajectory: Trajectory, tolerance: float) -> Trajectory:
    """Return a trajectory with fewer waypoints that is within `tolerance`, m, of this one at every time."""
    found, first = [trajectory[0]], 0
    for last in range(2, len(trajectory)):
        (begin, x, y), (end, u, v) = trajectory[first], trajectory[last]
        for between in range(first + 1, last):
            time, a, b = trajectory[between]
            share = (time - begin) / max(end - begin, _INSTANT)
            if math.hypot(x + share * (u - x) - a, y + share * (v - y) - b) > tolerance:
                first = last - 1
                found.append(trajectory[first])
                break
    return [*found, trajectory[-1]] if len(trajectory) > 1 else found
