r"""The limit on unacknowledged travel, which leaves the neighbours of a lost robot a way out.

A robot that falls silent travels a distance u from its last received state before it stops. The bound of the motion
lease on u is often larger than the distance D to a neighbour, which could then never move again. Each pair therefore
keeps the invariant

.. math:: u \le \max(\beta D, D - S), \qquad \beta < 1.

The moving robot keeps it with `Odometer.speed_limit`. It counts from the newest tick that the neighbour or a quorum has
granted, since the neighbour has at least that state once a quorum reports the robot silent. The neighbour keeps it with
the separation constraint: a certificate implies u <= D - S, and the fallback does not shrink D. The neighbour is thus
outside the region in which the lost robot has stopped (`farthest_travel`), and the fallback lets it back away.

A certificate by an announced plane (`planes`) implies neither, so the announcing robot takes the least D that its
neighbour can reach while the plane lasts.

If either robot can land by itself, the first D is the horizontal distance, or S if that is more.

A fast robot also keeps u within `SafetyConfig.linked_travel` for each of its links, with `Odometer.linked_limit`.
"""

from __future__ import annotations

import math
from typing import Final

from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.known_places import FOR_EVER, NEVER, KnownPlaces
from swarm_consensus.safety.lease import Lease

_BETA: Final = 0.866  # cos 30 deg: the fallback then allows 30 deg to either side
_ROUNDING: Final = 1e-9  # m, so that a robot at the edge of the region has a certificate


def farthest_travel(way_out: float, slack: float) -> float:
    """Return the bound on u, m. `way_out` is D in the directions in which this robot can retreat, and `slack` D - S."""
    return max(_BETA * way_out, slack - _ROUNDING)


class Odometer:
    """The recent steps of one robot's segment, as far back as its lease reaches."""

    def __init__(self, config: SafetyConfig) -> None:
        me = config.roster[config.index]
        self._own: i64 = config.index
        self._window: i64 = config.lost_after + 2
        self._stride: float = me.speed * config.period  # m, longest step
        self._ahead: float = config.period + me.silence  # s, for which the vehicle may keep one command
        self._longest: float = me.speed * self._ahead  # m, on one command
        self._linked: i64 = config.linked_travel(config.index)  # ticks
        self._shortest: float = float(self._linked) * self._stride  # m, the least travel that the others assume
        self.is_fast: bool = self._linked < 2 * config.max_age  # otherwise the lease alone keeps it within that
        self._ticks = vec[i64]([NEVER for _ in range(self._window)])  # of the steps, as a ring
        self._lengths = vec[float]([0.0 for _ in range(self._window)])  # m
        self._newest: i64 = 0  # its index
        self._announced = 0.0  # ticks for which its planes still last
        self._by_quorum: i64 = 0  # a tick that a quorum has granted
        # m, to the states of stationary robots: by tick, robot and tick of the state, in a ring by tick
        self._gaps: list[dict[tuple[int, int, int], float]] = [{} for _ in range(self._window)]

    def add(self, tick: i64, length: float) -> None:
        self._newest = self._newest + 1 if self._newest + 1 < self._window else 0
        self._ticks[self._newest], self._lengths[self._newest] = tick, length

    def note_placement(self) -> None:
        """Forget the measured distances, since the steps do not include the way to the new place."""
        for gaps in self._gaps:
            gaps.clear()

    def _since(self, tick: i64) -> float:
        total = 0.0
        for back in range(self._window):  # a negative index counts from the end
            if self._ticks[self._newest - back] < tick:
                break
            total += self._lengths[self._newest - back]
        return total

    def spare(self, tick: i64, lease: Lease, contact: vec[float]) -> float:
        """Return how much farther a robot that was just cut off may ever travel, m. D is never less than S."""
        most, oldest = self._shortest, tick
        for robot in range(len(lease.granted)):
            if robot != self._own:
                most, oldest = min(most, _BETA * contact[robot]), min(oldest, lease.granted[robot])
        return max(most - self._since(oldest), 0.0)

    def speed_limit(
        self, tick: i64, places: KnownPlaces, lease: Lease, contact: vec[float], planes_end: i64 = 0
    ) -> float:
        """Return the speed that keeps the invariant with every robot, m/s.

        `contact` is the least S by robot index, m, and `planes_end` the tick at which the last announced plane ends.
        """
        allowed, is_followed = math.inf, False
        self._announced = float(max(planes_end - tick, 0))
        self._by_quorum = max(self._by_quorum, tick - self._window)
        gaps = self._gaps[tick % self._window]
        gaps.clear()
        robot: i64 = 0
        while robot < len(lease.granted):
            if places.travel_ticks[robot] != FOR_EVER and places.ticks[robot] != NEVER:
                gaps[tick, robot, places.ticks[robot]] = places.gap[robot]
            granted = max(lease.granted[robot], self._by_quorum)
            near, least = places.gap[robot] - self._approach(places, robot), contact[robot]
            most = self._stride * float(tick - granted)
            if robot != self._own and most + self._longest > _BETA * max(near - most, least):
                left = self._left(granted, places, robot, least)
                if left < self._longest and not is_followed:  # few ticks need the grant of a quorum
                    self._follow_quorum(tick, lease)
                    left, is_followed = self._left(max(granted, self._by_quorum), places, robot, least), True
                allowed = min(allowed, left)
            robot += 1
        return max(allowed, 0.0) / self._ahead

    def linked_limit(self, tick: i64, lease: Lease, links: tuple[int, ...]) -> float:
        """Return the speed that keeps u within the bound for the robots of some links, m/s."""
        granted = tick
        for robot in links:
            granted = min(granted, lease.granted[robot])
        if tick - granted <= self._linked:
            return math.inf
        self._by_quorum = max(self._by_quorum, tick - self._window)
        self._follow_quorum(tick, lease)
        return max(self._shortest + self._longest - self._since(max(granted, self._by_quorum)), 0.0) / self._ahead

    def _left(self, granted: i64, places: KnownPlaces, robot: i64, least: float) -> float:
        """Return the travel that is left, m, from a lower bound on D at the granted tick.

        That bound is the present D less u, and at least S. For a stationary robot it is the D measured at that tick:
        only a quorum grants for it, seconds late, so the estimate would slow every approach to a crawl.
        """
        travel, gaps = self._since(granted), self._gaps[granted % self._window]
        gap = places.gap[robot] - travel
        if gaps:
            gap = gaps.get((granted, robot, places.ticks[robot]), gap)
        return _BETA * max(gap - self._approach(places, robot), least) - travel

    def _approach(self, places: KnownPlaces, robot: i64) -> float:
        """Return how far a robot may be from its last state, m, now or while it can rely on this robot's planes."""
        return places.rho[robot] + places.steps[robot] * self._announced

    def _follow_quorum(self, tick: i64, lease: Lease) -> None:
        """Find the newest tick that a quorum has granted, by bisection."""
        refused: i64 = tick + 1
        while self._by_quorum + 1 < refused:
            middle = (self._by_quorum + refused) // 2
            if lease.is_granted(middle):
                self._by_quorum = middle
            else:
                refused = middle
