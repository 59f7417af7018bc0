r"""The last known positions of the other robots, and how far each may have moved since.

The setpoint of robot j moves at most at its speed limit V_j. Let T be the tick period and s the tick of j's newest
state. Throughout tick k, j is then within the uncertainty radius

.. math:: \rho = V_j \, T \, \max(1, k + 1 - s)

of that position. This robot's command timeout is added to the time, and a stop that j has announced makes rho 0. A
state that was rounded for the radio adds its `rounding`. A clock error of e seconds adds V_j e, which
`control.margin_m` must cover.

Each attribute is an array by robot index, because a tick reads all robots and contiguous memory is faster. The robot's
own entry holds a distant position, so that it produces no constraint.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

import numpy as np
from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.network.frame import ROBOTS
from swarm_consensus.safety.config import Peer, SafetyConfig
from swarm_consensus.safety.cylinder import Gap
from swarm_consensus.safety.span import RobotPlace, Span
from swarm_consensus.utilities.arrays import Array

ROWS: Final[int] = ROBOTS  # of a table by robot index, so that a robot can join without a reallocation
NEVER: Final = -1  # tick of the newest state, if there is none
FOR_EVER: Final = 2**60  # ticks
_FAR: Final = 1e6  # m, position of a robot without a state, so that it constrains nothing


class KnownPlaces:
    """Columns by robot index. Each has `ROWS` rows, of which the first `count` are in use."""

    def __init__(self, config: SafetyConfig) -> None:
        peers, own = config.roster, config.index
        self.count: i64 = 0
        self._silent: i64 = math.ceil(peers[own].silence * config.rate)  # ticks of this robot's command timeout
        self.trails: vec[bool] = vec[bool]([False] * ROWS)  # whether each body has inertia
        self.trailing = False  # whether any has
        self.lands: vec[bool] = vec[bool]([False] * ROWS)  # whether it or this robot can land by itself
        self._is_lander: bool = peers[own].lands
        self.here = RobotPlace(0.0, 0.0, 0.0)
        self.here.trails = peers[own].trails
        self.ticks: vec[i64] = vec[i64]([NEVER] * ROWS)  # tick of each state
        self.ticks[own] = FOR_EVER  # no relayed state of this robot is newer
        self.stays: vec[i64] = vec[i64]([0] * ROWS)  # tick until which each has announced a stop
        # upper bound on the ticks for which each moved after its state; finite if it is known to have stopped
        self.travel_ticks: vec[i64] = vec[i64]([FOR_EVER] * ROWS)
        self.max_travel: vec[float] = vec[float]([math.inf] * ROWS)  # m, upper bound on that motion
        self.steps: vec[float] = vec[float]([0.0] * ROWS)  # m, longest step per tick
        self.x: vec[float] = vec[float]([_FAR] * ROWS)  # m, setpoints
        self.y: vec[float] = vec[float]([_FAR] * ROWS)
        self.z: vec[float] = vec[float]([_FAR] * ROWS)
        self.u = self.x  # m, tails; equal to the setpoints without inertia
        self.v = self.y
        self.w = self.z
        self.rounding: vec[float] = vec[float]([0.0] * ROWS)  # m, bound on the error of each state as it was sent
        self.rho: vec[float] = vec[float]([0.0] * ROWS)  # m, position uncertainty during this tick
        self.rho_running: vec[float] = vec[float]([0.0] * ROWS)  # m, the same without the command timeout
        self.distance: vec[float] = vec[float]([0.0] * ROWS)  # m, between the setpoints
        self.gap = self.distance  # m, least between the segments; in the plane, if `lands`
        self.far = self.distance  # m, greatest between them
        self._span = Span(self.here, RobotPlace(_FAR, _FAR, _FAR))
        for peer in peers:
            self.add(peer, config.period)
        for robot in (own, *config.computers):
            self.steps[robot] = 0.0

    def add(self, peer: Peer, period: float) -> None:
        """Use the next row for a robot, which has no state yet."""
        self.trails[self.count], self.steps[self.count] = peer.trails, peer.speed * period
        self.lands[self.count] = peer.lands or self._is_lander
        self.count += 1
        if peer.trails and not self.trailing:  # tails and gaps have been the columns of setpoints and distances so far
            self.trailing = True
            self.u = vec[float](list(self.x))
            self.v = vec[float](list(self.y))
            self.w = vec[float](list(self.z))
            self.gap = vec[float]([_FAR] * ROWS)
            self.far = vec[float]([_FAR] * ROWS)

    def used(self, column: vec[float]) -> Array:
        """Return the rows of a column that are in use, (n,)."""
        return np.array(column[: self.count])

    def forget(self, robot: i64) -> None:
        """Remove a robot's state."""
        self.ticks[robot], self.stays[robot], self.max_travel[robot] = NEVER, 0, math.inf
        self.put(robot, _FAR, _FAR, _FAR)
        self.trail(robot, _FAR, _FAR, _FAR)

    def put(self, robot: i64, x: float, y: float, z: float) -> None:
        """Set a robot's setpoint, and its tail too if it has no inertia."""
        self.x[robot], self.y[robot], self.z[robot] = x, y, z
        if self.trailing and not self.trails[robot]:
            self.u[robot], self.v[robot], self.w[robot] = x, y, z

    def trail(self, robot: i64, u: float, v: float, w: float) -> None:
        """Set the tail of a robot with inertia."""
        self.u[robot], self.v[robot], self.w[robot] = u, v, w

    def measure(self, tick: i64) -> None:
        """Compute the distance to each robot, and its position uncertainty during this tick."""
        here, silent = self.here, self._silent
        ticks, stays, travel_ticks, steps = self.ticks, self.stays, self.travel_ticks, self.steps
        x, y, z, rho, distance = self.x, self.y, self.z, self.rho, self.distance
        robot: i64 = 0
        while robot < self.count:
            age: i64 = 1 + max(tick - ticks[robot], 0)
            running: i64 = 0 if stays[robot] > tick else age  # an announced stop is binding
            self.rho_running[robot] = steps[robot] * float(running) + self.rounding[robot]
            # if this node dies now, its vehicle continues for the command timeout while the others move too
            age = 0 if stays[robot] > tick + silent else min(age + silent, travel_ticks[robot])
            rho[robot] = steps[robot] * float(age) + self.rounding[robot]
            dx, dy, dz = here.x - x[robot], here.y - y[robot], here.z - z[robot]
            distance[robot] = math.sqrt(dx * dx + dy * dy + dz * dz)
            robot += 1
        if self.trailing:
            robot = 0
            while robot < self.count:
                span = self.span(robot)
                self.gap[robot], self.far[robot] = span.gap, span.far
                if self.lands[robot]:
                    self.gap[robot] = Gap(here, span.other, 0.0, 0.0, False).across
                robot += 1

    def span(self, robot: i64) -> Span:
        """Return the geometry between this robot and another one. It is valid until the next call."""
        span = self._span
        other = span.other
        other.x, other.y, other.z = self.x[robot], self.y[robot], self.z[robot]
        other.u, other.v, other.w = self.u[robot], self.v[robot], self.w[robot]
        other.trails = self.trails[robot]
        span.measure()
        return span

    def points(self, robots: Sequence[int]) -> Array:
        """Return the last known setpoints, (k, 3) m."""
        return _rows([(self.x[robot], self.y[robot], self.z[robot]) for robot in robots])

    def tails(self) -> Array:
        """Return the tails of all robots, (n, 3) m."""
        return _rows([(self.u[robot], self.v[robot], self.w[robot]) for robot in range(self.count)])


def _rows(points: list[tuple[float, float, float]]) -> Array:
    return np.array([number for point in points for number in point]).reshape(-1, 3)
