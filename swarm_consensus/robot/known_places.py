r"""Where one robot knows the others to be, and how far each may be from there.

Between two ticks a reference moves at most its speed bound, so that a robot of which there is news of tick s is within

.. math:: \rho = V_j \, T \, \max(1, k + 1 - s)

of its place then, at any time of the period that begins with tick k. A clock that is off by e seconds adds V_j e, which
belongs into the margin.

Each number has a column of its own, with a row for each place in the roster: a tick looks at all of them, and so reads
little memory. The robot itself has a row far away, where it binds nothing.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

import numpy as np
from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.arrays import Array
from swarm_consensus.motion.safety.span import RobotPlace, Span
from swarm_consensus.robot.config import AgentConfig

NEVER: Final = -1  # tick of the last news, where there were none
FOR_EVER: Final = 2**60  # ticks
_FAR: Final = 1e6  # m, where a robot that was never heard of is put, so that it binds nothing


class KnownPlaces:
    """The columns.

    Parameters
    ----------
    config
        The robot's orders.
    """

    def __init__(self, config: AgentConfig) -> None:
        peers, own = config.roster, config.index
        count = len(peers)
        self._count: i64 = count
        self._silent: i64 = math.ceil(peers[own].silence * config.rate)  # ticks for which this robot goes on by itself
        self.trails: vec[bool] = vec[bool]([peer.trails for peer in peers])  # whose bodies have inertia
        self.trailing = any(peer.trails for peer in peers)
        self.here = RobotPlace(0.0, 0.0, 0.0)  # of this robot
        self.here.trails = peers[own].trails
        self.ticks: vec[i64] = vec[i64]([NEVER] * count)  # at which its place held
        self.ticks[own] = FOR_EVER  # of itself no news is newer
        self.stays: vec[i64] = vec[i64]([0] * count)  # tick until which it said that it stays where it is
        self.walks: vec[i64] = vec[i64]([FOR_EVER] * count)  # ticks for which it moved on at most after that news
        self._steps: vec[float] = vec[float]([peer.speed * config.period for peer in peers])  # m, the most in a tick
        self._steps[own] = 0.0
        self.x: vec[float] = vec[float]([_FAR] * count)  # m, its reference
        self.y: vec[float] = vec[float]([_FAR] * count)
        self.z: vec[float] = vec[float]([_FAR] * count)
        self.u, self.v, self.w = self.x, self.y, self.z  # m, the tail of its body: the same without inertia
        self.rho: vec[float] = vec[float]([0.0] * count)  # m, how far it may be from there during the present period
        self.distance: vec[float] = vec[float]([0.0] * count)  # m, between the references
        self.gap = self.far = self.distance  # m, between the nearest points of both bodies, and the farthest
        if self.trailing:
            self.u = vec[float]([_FAR] * count)
            self.v = vec[float]([_FAR] * count)
            self.w = vec[float]([_FAR] * count)
            self.gap = vec[float]([0.0] * count)
            self.far = vec[float]([0.0] * count)
        self._span = Span(self.here, RobotPlace(_FAR, _FAR, _FAR))

    def put(self, robot: i64, x: float, y: float, z: float) -> None:
        """Put a reference elsewhere, and with it the tail of a body without inertia."""
        self.x[robot], self.y[robot], self.z[robot] = x, y, z
        if self.trailing and not self.trails[robot]:
            self.u[robot], self.v[robot], self.w[robot] = x, y, z

    def trail(self, robot: i64, u: float, v: float, w: float) -> None:
        """Put the tail of a body with inertia elsewhere."""
        self.u[robot], self.v[robot], self.w[robot] = u, v, w

    def measure(self, tick: i64) -> None:
        """Find how far off all are, and may be from where they were known, in the period that begins with a tick."""
        here, silent = self.here, self._silent
        ticks, stays, walks, steps = self.ticks, self.stays, self.walks, self._steps
        x, y, z, rho, distance = self.x, self.y, self.z, self.rho, self.distance
        robot: i64 = 0
        while robot < self._count:
            # so long this robot goes on by itself if its node dies in this tick, while the others go on as well
            age: i64 = silent + 1
            if ticks[robot] < tick:
                age += tick - ticks[robot]
            if stays[robot] > tick + silent:  # who said that it stays where it is does
                age = 0
            age = min(age, walks[robot])
            rho[robot] = steps[robot] * float(age)
            dx, dy, dz = here.x - x[robot], here.y - y[robot], here.z - z[robot]
            distance[robot] = math.sqrt(dx * dx + dy * dy + dz * dz)
            robot += 1
        if self.trailing:
            robot = 0
            while robot < self._count:
                span = self.span(robot)
                self.gap[robot], self.far[robot] = span.gap, span.far
                robot += 1

    def span(self, robot: i64) -> Span:
        """Return what is between this robot and another one; it holds until the next is asked for."""
        span = self._span
        other = span.other
        other.x, other.y, other.z = self.x[robot], self.y[robot], self.z[robot]
        other.u, other.v, other.w = self.u[robot], self.v[robot], self.w[robot]
        other.trails = self.trails[robot]
        span.measure()
        return span

    def points(self, robots: Sequence[int]) -> Array:
        """Return where references were last known, shape (k, 3), m."""
        return _rows([(self.x[robot], self.y[robot], self.z[robot]) for robot in robots])

    def tails(self) -> Array:
        """Return where the bodies of all trail, (n, 3) m; of those without inertia their references."""
        return _rows([(self.u[robot], self.v[robot], self.w[robot]) for robot in range(self._count)])


class View:
    """The others as they may be during one period; rows are roster indexes, the own row is far away."""

    def __init__(self, places: KnownPlaces) -> None:
        self._places = places

    @property
    def rho(self) -> Array:
        """How far each other may be from there, shape (n,), m."""
        return np.array(self._places.rho)


def _rows(points: list[tuple[float, float, float]]) -> Array:
    """Return points as an array (k, 3)."""
    return np.array([number for point in points for number in point]).reshape(-1, 3)
