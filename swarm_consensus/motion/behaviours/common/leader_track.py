"""Where a leader is by now, from news of it that are late, and that robots pass on.

Beacons tell where robots are, but of one out of reach neither how old that is nor how it moves. Who keeps a place about
a leader that moves needs both, or it trails behind by what the leader went meanwhile.
"""

from __future__ import annotations

from typing import Annotated

import msgspec
import numpy as np
from msgspec import Meta

from swarm_consensus.arrays import Array

STANDS = 1.0  # s: a leader is taken to go on for so long after the last news of it, and to stand then
PASSED_ON = 4  # ticks, once in which a robot passes on what it knows; the leader tells all the time
_EARLY = 2  # ticks by which clocks may differ
_MM = 1000.0
_Millimetres = Annotated[int, Meta(ge=-(2**31), le=2**31)]
_Triple = Annotated[tuple[_Millimetres, ...], Meta(min_length=2, max_length=3)]


class LeaderNews(msgspec.Struct, array_like=True, frozen=True):
    """Where a leader was, and how it moved: two coordinates if it moves on the ground."""

    tick: int
    place: _Triple  # mm
    velocity: _Triple  # mm/s


class LeaderTrack:
    """What one robot knows of it.

    Parameters
    ----------
    period
        Duration of a tick, s.
    """

    def __init__(self, period: float) -> None:
        self._period = period
        self.news: LeaderNews | None = None  # the newest

    def note(self, tick: int, place: Array, velocity: Array) -> None:
        """Take what the leader knows of itself, (d,) m and m/s."""
        self.news = LeaderNews(tick, _whole(place), _whole(velocity))

    def hear(self, news: LeaderNews | None, tick: int) -> None:
        """Take what another robot told, if it is newer."""
        if news is None or len(news.place) != len(news.velocity) or news.tick > tick + _EARLY:
            return
        if self.news is None or news.tick > self.news.tick:
            self.news = news

    def at(self, tick: int) -> tuple[Array, Array] | None:
        """Return where the leader is at a tick, and how it moves, (d,) m and m/s; None: nobody heard of it."""
        if self.news is None:
            return None
        place, velocity = np.array(self.news.place) / _MM, np.array(self.news.velocity) / _MM
        age = (tick - self.news.tick) * self._period
        return (place + STANDS * velocity, 0.0 * velocity) if age > STANDS else (place + age * velocity, velocity)


def _whole(metres: Array) -> tuple[int, ...]:
    return tuple(np.rint(metres * _MM).astype(int).tolist())
