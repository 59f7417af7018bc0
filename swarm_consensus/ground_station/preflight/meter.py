"""Odometry and radio statistics over a sliding window. The caller supplies all times, in s."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Collection, Sequence
from itertools import pairwise
from statistics import median

import msgspec

from swarm_consensus.ground_station.preflight.readiness import LinkStats, OdometryStats
from swarm_consensus.network.frame import FARTHEST, FrameError, decode
from swarm_consensus.network.seal import inside
from swarm_consensus.network.stagger import phase

WINDOW_S = 3.0  # length of the sliding window
MOST_SAMPLES = 4096  # in a window, which does not slide while the clock does not advance or is set back


class _Fix(msgspec.Struct, frozen=True, gc=False):
    arrived: float  # s
    stamp: float  # s; 0: not stamped
    place: tuple[float, float, float]


class OdometryMeter:
    """Measures the rate, age and jumps of odometry, for a vehicle with a maximum `speed` in m/s."""

    def __init__(self, speed: float) -> None:
        self._speed = speed
        self._fixes: deque[_Fix] = deque(maxlen=MOST_SAMPLES)

    def take(self, arrived: float, stamp: float, place: Sequence[float]) -> None:
        """Add a message. Both times are in s on the same clock, and the position is in m in the driver's frame."""
        x, y, z = place
        self._fixes.append(_Fix(arrived, stamp, (x, y, z)))

    def measured(self, now: float) -> OdometryStats | None:
        """Return the statistics of the window, or None if it holds fewer than two messages."""
        while self._fixes and self._fixes[0].arrived < now - WINDOW_S:
            self._fixes.popleft()
        fixes = list(self._fixes)
        if len(fixes) < 2:
            return None
        length = fixes[-1].arrived - fixes[0].arrived
        ages = [fix.arrived - fix.stamp for fix in fixes if fix.stamp > 0.0]
        steps = [
            math.dist(fix.place, before.place) - self._speed * max(_between(before, fix), 0.0)
            for before, fix in pairwise(fixes)
        ]
        return OdometryStats(
            rate=(len(fixes) - 1) / max(length, 1e-3),
            age=median(ages) if ages else None,
            jump=min(max([0.0, *steps]), FARTHEST),  # JSON has no infinity
        )


def _between(before: _Fix, fix: _Fix) -> float:
    """Return the time between two measurements, s."""
    return fix.stamp - before.stamp if before.stamp > 0.0 else fix.arrived - before.arrived


class RadioMeter:
    """Measures packet loss and latency per sender, from the sequence numbers and ticks of its frames.

    `own` is this robot's index, `names` the roster and `rate` the tick rate in Hz. If the senders are `staggered`,
    their delay within the tick counts towards a state's age, but not towards latency, which gives the clock offsets.
    """

    def __init__(self, own: int, names: Sequence[str], rate: int, staggered: bool = False) -> None:
        self._own, self._names, self._rate, self._staggered = own, names, rate, staggered
        # arrival, sequence, start of the sender's tick, latency
        self._received: list[deque[tuple[float, int, float, float]]] = [deque(maxlen=MOST_SAMPLES) for _ in names]

    def grow(self, names: Sequence[str]) -> None:
        """Adopt a roster that may have grown at its end."""
        self._received += [deque(maxlen=MOST_SAMPLES) for _ in names[len(self._names) :]]
        self._names = names

    def take(self, data: bytes, arrived: float) -> None:
        """Add a received packet with its Unix arrival time in s. Anything that is not a frame is ignored."""
        try:
            frame = decode(inside(data))
        except FrameError:
            return
        if frame.sender != self._own and frame.sender < len(self._names):
            sent = (frame.tick - 1) / self._rate  # a frame holds the sender's state at the end of the period
            delay = phase(frame.sender, frame.tick - 1) / self._rate if self._staggered else 0.0
            self._received[frame.sender].append((arrived, frame.sequence, sent, arrived - sent - delay))

    def measured(self, now: float, believed: Collection[int]) -> dict[str, LinkStats]:
        """Return the statistics of each robot received within the window that ends at Unix time `now`, in s.

        `believed` holds the indices of the robots whose state updates were accepted.
        """
        found = {}
        for robot, received in enumerate(self._received):
            while received and received[0][0] < now - WINDOW_S:
                received.popleft()
            if not received:
                continue
            arrivals, numbers, sent, latencies = zip(*received, strict=True)
            ages = [later - sent_at for later, sent_at in zip((*arrivals[1:], now), sent, strict=True)]
            distinct = len(set(numbers))
            found[self._names[robot]] = LinkStats(
                frames=distinct,
                lost=max(max(numbers) - min(numbers) + 1 - distinct, 0),
                late=round(min(latencies), 4),
                oldest=round(max(ages), 3),
                believed=robot in believed,
            )
        return found
