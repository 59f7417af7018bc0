"""Dead reckoning of a leader from delayed, relayed state updates.

Beacons give the position of a robot out of radio range, but neither its velocity nor the age of the data. Without both,
a follower would lag by the distance that the leader has travelled since.
"""

from __future__ import annotations

from typing import Annotated

import msgspec
import numpy as np
from msgspec import Meta

from swarm_consensus.arrays import Array

HORIZON_S = 1.0  # s, extrapolation horizon, after which the leader is assumed to have stopped
RELAY_TICKS = 4  # ticks between relays by a follower; the leader sends at every tick
_EARLY = 2  # ticks of tolerated clock skew
_MM = 1000.0
_Millimetres = Annotated[int, Meta(ge=-(2**31), le=2**31)]
_Triple = Annotated[tuple[_Millimetres, ...], Meta(min_length=2, max_length=3)]


class LeaderState(msgspec.Struct, array_like=True, frozen=True):
    """The leader's state at a tick, with two coordinates for a ground robot."""

    tick: int
    place: _Triple  # mm
    velocity: _Triple  # mm/s


class LeaderTrack:
    """One robot's estimate of the leader's state. `period` is the duration of a tick, s."""

    def __init__(self, period: float) -> None:
        self._period = period
        self.latest: LeaderState | None = None

    def note(self, tick: int, place: Array, velocity: Array) -> None:
        """Record the state of this robot as the leader, (d,) m and m/s."""
        self.latest = LeaderState(tick, _whole(place), _whole(velocity))

    def receive(self, update: LeaderState | None, tick: int) -> None:
        """Store a received update if it is valid and newer."""
        if update is None or len(update.place) != len(update.velocity) or update.tick > tick + _EARLY:
            return
        if self.latest is None or update.tick > self.latest.tick:
            self.latest = update

    def at(self, tick: int) -> tuple[Array, Array] | None:
        """Return the leader's position and velocity at a tick, (d,) m and m/s; None before the first update."""
        if self.latest is None:
            return None
        place, velocity = np.array(self.latest.place) / _MM, np.array(self.latest.velocity) / _MM
        age = (tick - self.latest.tick) * self._period
        return (place + HORIZON_S * velocity, 0.0 * velocity) if age > HORIZON_S else (place + age * velocity, velocity)


def _whole(metres: Array) -> tuple[int, ...]:
    return tuple(np.rint(metres * _MM).astype(int).tolist())
