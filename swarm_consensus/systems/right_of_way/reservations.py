"""The space that other robots occupy over time, as one robot must respect it."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.systems.right_of_way.roadmap import Roadmap
from swarm_consensus.systems.right_of_way.trajectory import Trajectory, position_at

NOBODY: Final = -1
HEAD_START: Final = 1.5  # s that a robot gets to leave the path of another, which cannot pass through it anyway
_CROWDED: Final = 2.5  # s for which a robot that is already near is only kept at its present distance
_SLACK: Final = 0.03  # m, so that keeping the present distance is possible
_BUCKET: Final = 2.0  # m, cell size of the spatial index
_SPAN: Final = 2**26  # buckets along one axis
_SAMPLE: Final = 0.25  # m between the positions at which a trajectory is checked
_OFFSET: Final = 0.35  # share of the distance by which a robot must be off another's path to deflect it sideways
_STILL: Final = 1e-6  # (m/s)^2


class Sweep:
    """A disc that moves from (x, y) at the velocity (u, v) between two times."""

    def __init__(
        self, robot: int, radius: float, begin: float, end: float, x: float, y: float, u: float, v: float
    ) -> None:
        self.robot, self.radius, self.begin, self.end = robot, radius, begin, end
        self.x, self.y, self.u, self.v = x, y, u, v

    def covers(self, x: float, y: float, radius: float) -> tuple[float, float]:
        """Return from when to when its centre is within `radius` of a position; an empty interval if never."""
        x, y = x - self.x, y - self.y
        speed2, outside = self.u * self.u + self.v * self.v, x * x + y * y - radius * radius
        if speed2 < _STILL:
            return (self.begin, self.end) if outside < 0.0 else (1.0, 0.0)
        middle = (x * self.u + y * self.v) / speed2
        half2 = middle * middle - outside / speed2
        if half2 <= 0.0:
            return 1.0, 0.0
        half = math.sqrt(half2)
        return self.begin + max(middle - half, 0.0), min(self.begin + middle + half, self.end)


class Disc:
    """A robot that stays where it is. `toll` is the cost of asking it to move, s per metre; infinite if it cannot."""

    def __init__(self, robot: int, x: float, y: float, radius: float, toll: float) -> None:
        self.robot, self.x, self.y, self.radius, self.toll = robot, x, y, radius, toll

    def meets(self, x: float, y: float, u: float, v: float) -> bool:
        """Return whether the segment from (x, y) to (u, v) enters the disc."""
        u, v, x, y = u - x, v - y, self.x - x, self.y - y
        share = min(max((x * u + y * v) / max(u * u + v * v, _STILL), 0.0), 1.0)
        x, y = x - share * u, y - share * v
        return x * x + y * y < self.radius * self.radius


class Reservations:
    """The reservations that a robot at (x, y) respects from the time `now` on. Lengths are in m, times in s."""

    def __init__(self, now: float, x: float, y: float) -> None:
        self.now, self.x, self.y = now, x, y
        self._sweeps: dict[int, list[Sweep]] = {}  # by bucket
        self._discs: list[Disc] = []
        self.crossing: list[int] = []  # the robots whose trajectories lead over (x, y)
        # If set, a moving robot does not reserve the edge of its path where this map leaves it space to swerve.
        self.elastic: Roadmap | None = None

    def add_disc(self, robot: int, x: float, y: float, radius: float, toll: float) -> None:
        """Reserve a disc for good. A robot that is inside it may keep its present distance."""
        radius = min(radius, math.hypot(x - self.x, y - self.y) - _SLACK)
        if radius > 0.0:  # from its centre, as on a dock, every way leads out
            self._discs.append(Disc(robot, x, y, radius, toll))

    def add_trajectory(
        self, robot: int, trajectory: Trajectory, stays: bool, radius: float, stands: bool = False
    ) -> None:
        """Reserve `radius` around a trajectory; if the robot `stays`, around its end for good.

        A robot that is already nearer than that is only kept at its present distance for a while, unless it `stands`
        although it wants to come closer: then this robot is what blocks it.
        """
        sweeps = _sweeps(robot, trajectory, stays, radius, self.now)
        if not sweeps:
            return
        first = sweeps[0]
        near = min(radius, math.hypot(first.x - self.x, first.y - self.y) - _SLACK)
        x, y = position_at(trajectory, self.now + HEAD_START / 3.0)
        if near < radius and not (stands and math.hypot(x - self.x, y - self.y) < near + _SLACK - 1e-3):
            sweeps = _narrowed(sweeps, near, self.now + _CROWDED)
        arrives = math.inf
        for sweep in sweeps:
            begin, end = sweep.covers(self.x, self.y, sweep.radius)
            if begin <= end:
                arrives = begin
                self.crossing.append(robot)
                break
        delay = self.now + HEAD_START - arrives
        if delay > 0.0:
            for sweep in sweeps:
                sweep.begin, sweep.end = sweep.begin + delay, sweep.end + delay
            sweeps.append(Sweep(robot, near, self.now, self.now + delay, first.x, first.y, 0.0, 0.0))
        for sweep in sweeps:
            self._index(sweep)

    def add_path(self, robot: int, trajectory: Trajectory, stays: bool, radius: float) -> None:
        """Reserve a trajectory as `add_trajectory` does, but without allowances for this robot's position."""
        for sweep in _sweeps(robot, trajectory, stays, radius, self.now):
            self._index(sweep)

    def _index(self, sweep: Sweep) -> None:
        """Enter a sweep into the buckets that it touches, column by column."""
        duration = 0.0 if sweep.end == math.inf else sweep.end - sweep.begin
        x, y, u, v, radius = sweep.x, sweep.y, sweep.u * duration, sweep.v * duration, sweep.radius
        for column in range(_bucket(min(x, x + u) - radius), _bucket(max(x, x + u) + radius) + 1):
            low, high = 0.0, 1.0
            if abs(u) > _STILL:
                low, high = (column * _BUCKET - radius - x) / u, ((column + 1) * _BUCKET + radius - x) / u
            low, high = y + v * min(max(low, 0.0), 1.0), y + v * min(max(high, 0.0), 1.0)
            for row in range(_bucket(min(low, high) - radius), _bucket(max(low, high) + radius) + 1):
                found = self._sweeps.get(column * _SPAN + row)
                if found is None:
                    self._sweeps[column * _SPAN + row] = [sweep]
                else:
                    found.append(sweep)

    def safe_intervals(self, x: float, y: float, buffer: float) -> list[tuple[float, float]]:
        """Return the intervals in which a position is free, in order, `buffer` seconds clear of every reservation."""
        taken: list[tuple[float, float]] = []
        for sweep in self._sweeps.get(_bucket(x) * _SPAN + _bucket(y)) or []:
            begin, end = sweep.covers(x, y, sweep.radius)
            if begin <= end and not self._swerves(sweep, x, y, begin, end):
                taken.append((begin - buffer, end + buffer))
        taken.sort()
        found, free = [], self.now
        for begin, end in taken:
            if begin > free:
                found.append((free, begin))
            free = max(free, end)
        if free < math.inf:
            found.append((free, math.inf))
        return found

    def discs_near(self, x: float, y: float, radius: float) -> list[Disc]:
        """Return the discs that are within `radius` of a position."""
        found = []
        for disc in self._discs:
            u, v, far = disc.x - x, disc.y - y, disc.radius + radius
            if u * u + v * v < far * far:
                found.append(disc)
        return found

    def first_conflict(self, trajectory: Trajectory, stays: bool, tolerance: float) -> int:
        """Return the first robot whose trajectory this one comes too near by more than `tolerance`, or `NOBODY`."""
        before, x, y = trajectory[0]
        for after, u, v in trajectory[1:]:
            steps = 1 + int(math.hypot(u - x, v - y) / _SAMPLE)
            pause = (after - before) / steps
            for step in range(1, steps + 1):
                share, time = step / steps, before + step * pause
                robot = self.occupant(x + share * (u - x), y + share * (v - y), time - pause, time, tolerance)
                if robot != NOBODY:
                    return robot
            before, x, y = after, u, v
        return self.occupant(x, y, before, math.inf, tolerance) if stays else NOBODY

    def occupant(self, x: float, y: float, since: float, until: float, tolerance: float) -> int:
        """Return a robot whose trajectory covers a position between two times, or `NOBODY`."""
        for sweep in self._sweeps.get(_bucket(x) * _SPAN + _bucket(y)) or []:
            if sweep.begin <= until and sweep.end >= since:
                begin, end = sweep.covers(x, y, sweep.radius - tolerance)
                if max(begin, since) <= min(end, until) and not self._swerves(sweep, x, y, begin, end):
                    return sweep.robot
        return NOBODY

    def is_taken(self, x: float, y: float) -> bool:
        """Return whether a trajectory ends at a position for good."""
        safe = self.safe_intervals(x, y, 0.0)
        return not safe or safe[-1][1] < math.inf

    def first_disc(self, trajectory: Trajectory) -> Disc | None:
        """Return the first disc that a trajectory enters, or None."""
        _, x, y = trajectory[0]
        for _, u, v in trajectory[1:]:
            for disc in self._discs:
                if disc.meets(x, y, u, v):
                    return disc
            x, y = u, v
        return None

    def _swerves(self, sweep: Sweep, x: float, y: float, begin: float, end: float) -> bool:
        """Return whether the safety filter of a moving robot can deflect it around a robot at (x, y)."""
        roadmap = self.elastic
        if roadmap is None or sweep.u * sweep.u + sweep.v * sweep.v < _STILL:
            return False
        for step in range(5):
            time = begin - sweep.begin + 0.25 * step * (end - begin)
            u, v = sweep.x + time * sweep.u - x, sweep.y + time * sweep.v - y
            share = math.sqrt(u * u + v * v) / sweep.radius
            if share < _OFFSET or not roadmap.is_free(x + 0.9 * u / share, y + 0.9 * v / share):
                return False
        return True


def _bucket(coordinate: float) -> int:
    return math.floor(coordinate / _BUCKET)


def _sweeps(robot: int, trajectory: Trajectory, stays: bool, radius: float, now: float) -> list[Sweep]:
    """Return the parts of a trajectory from `now` on."""
    found = []
    before, x, y = trajectory[0]
    for after, a, b in trajectory:
        if after > max(before, now):
            u, v, past = (a - x) / (after - before), (b - y) / (after - before), max(now - before, 0.0)
            found.append(Sweep(robot, radius, before + past, after, x + past * u, y + past * v, u, v))
        before, x, y = after, a, b
    if stays:
        found.append(Sweep(robot, radius, max(before, now), math.inf, x, y, 0.0, 0.0))
    return found


def _narrowed(sweeps: list[Sweep], radius: float, until: float) -> list[Sweep]:
    """Return the sweeps with a smaller radius up to a time, and for as long as the robot waits where it is."""
    found, first = [], sweeps[0]
    for sweep in sweeps:
        still = sweep.u * sweep.u + sweep.v * sweep.v < _SLACK * _SLACK
        if sweep.end <= until or (still and math.hypot(sweep.x - first.x, sweep.y - first.y) < _SAMPLE):
            sweep.radius = radius
        elif sweep.begin < until:
            found.append(Sweep(sweep.robot, radius, sweep.begin, until, sweep.x, sweep.y, sweep.u, sweep.v))
            past = until - sweep.begin
            sweep.begin, sweep.x, sweep.y = until, sweep.x + past * sweep.u, sweep.y + past * sweep.v
        found.append(sweep)
    return found
