"""The mission time: robots agree on the tick at which their laws begin.

A robot that becomes ready proposes the tick by which that news will have reached all others. The robots flood who is
ready, and the first and the last proposal. Whoever knows all to be ready takes the last, so all compute the same tick.
If some robot is still not ready after `PATIENCE_S`, the others begin without it.

No protocol can make this certain on a lossy radio. A robot that learns the tick late begins late, at the right time.
If robots have chosen different ticks, the earliest wins, so the mission time never runs backwards.
"""

from __future__ import annotations

from msgspec import Raw, Struct, msgpack

from swarm_consensus.errors import try_decode
from swarm_consensus.network.frame import Bitmap, Count

PATIENCE_S = 10  # from the first proposal
LONGEST_LEAD_S = 2  # of a proposal
_REPEATS = 4  # ticks of a lead, for frames that are lost


class _Readiness(Struct, array_like=True, frozen=True):
    robots: Bitmap
    first: Count  # tick
    last: Count


_decoder = msgpack.Decoder(Count | _Readiness)


class MissionStart:
    """One robot's part. In each tick, call `hear`, `propose` if it is ready, `update` and `message`.

    Attributes
    ----------
    start
        The tick at which the mission begins; None until it is chosen.
    """

    def __init__(self, index: int, rate: int) -> None:
        self._own, self._rate = 1 << index, rate
        self.start: int | None = None
        self._ready = 0  # bitmap
        self._first = self._last = 0  # proposals
        self._tells_until = 0  # tick up to which every frame has the start

    def hear(self, payload: Raw, tick: int) -> None:
        """Merge another robot's message."""
        message = try_decode(_decoder, payload)
        if message is None or message == self.start:
            return
        self._tells_until = tick + self._rate
        farthest = tick + (LONGEST_LEAD_S + 1) * self._rate
        if isinstance(message, _Readiness):
            if message.last <= farthest:
                self._add(int.from_bytes(message.robots, "little"), message.first, message.last)
        elif message <= farthest:
            self.start = message if self.start is None else min(self.start, message)

    def propose(self, tick: int, latency: int | None) -> None:
        """Become ready, once. News needs `latency` ticks to the farthest robot; None if there is no other."""
        if not self._ready & self._own:
            proposal = tick + (1 if latency is None else min(latency + _REPEATS, LONGEST_LEAD_S * self._rate))
            self._add(self._own, proposal, proposal)

    def update(self, tick: int, expected: int) -> None:
        """Choose the start if that is due. `expected` is the bitmap of the robots to wait for."""
        if self.start is not None or not self._ready:
            return
        latest = self._first + PATIENCE_S * self._rate
        if not expected & ~self._ready:
            self.start = min(self._last, latest)
        elif tick + 1 >= latest:
            self.start = latest
        self._tells_until = tick + (LONGEST_LEAD_S + 1) * self._rate

    def message(self, tick: int) -> bytes | None:
        """Return this tick's payload. Once the start has spread, only one frame per second has it."""
        if self.start is None:
            robots = self._ready.to_bytes((self._ready.bit_length() + 7) // 8, "little")
            return msgpack.encode(_Readiness(robots, self._first, self._last))
        return msgpack.encode(self.start) if tick <= self._tells_until or tick % self._rate == 0 else None

    def _add(self, robots: int, first: int, last: int) -> None:
        if robots:
            self._first = min(self._first, first) if self._ready else first
            self._last = max(self._last, last)
            self._ready |= robots
