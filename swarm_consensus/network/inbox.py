"""The inbox: what a robot believes of what it hears. Everything else is dropped and counted by cause."""

from __future__ import annotations

from typing import Final

from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.frame import ROBOTS, FrameError
from swarm_consensus.network.frame_reader import said_in, said_once

CAUSES: Final = (
    "garbage",
    "truncated",
    "oversized",
    "version",
    "value",
    "own",
    "stranger",
    "replayed",
    "future",
    "stale",
    "forged",
)
_ALWAYS: Final = 2**60  # sequence: nothing that this robot, or one that there is not, seems to say is new


class Inbox:
    """One robot's filter for frames.

    A sender's sequence must grow from frame to frame. It begins at the tick at which the sender was switched on and
    grows by one a tick, so that a restarted robot, which forgot its number, is above it all the same.

    Parameters
    ----------
    own
        The robot's own roster index: on a shared medium it hears itself.
    roster_size
        Senders from this index on are strangers.
    future_ticks
        Frames whose position holds later than so many ticks from now are refused: a clock is off.
    oldest_ticks
        Frames whose position held longer ago are refused.
    """

    def __init__(self, own: int, roster_size: int, future_ticks: int, oldest_ticks: int) -> None:
        self.shares = False  # each frame is read once, together with other robots of this process
        self.counts = dict.fromkeys(CAUSES, 0)
        self.dropped = 0
        self._own = own
        self._size = roster_size
        self._future = future_ticks
        self._oldest = oldest_ticks
        self._last: vec[i64] = vec[i64]([-1] * roster_size + [_ALWAYS] * (ROBOTS - roster_size))  # by sender
        self._last[own] = _ALWAYS

    def take(self, data: bytes, tick: int, sender: int | None = None) -> DecodedFrame | None:
        """Return what is heard if it is worth believing.

        Parameters
        ----------
        data
            Bytes as they came from the radio: anything at all.
        tick
            The present tick.
        sender
            Who it is proven to be from: a frame that names another is refused. None: nothing is proven.
        """
        try:
            said = said_once(data) if self.shares else said_in(data)
        except FrameError as error:
            self._drop(error.reason)
            return None
        robot = said.sender
        proven, new = sender is None or sender == robot, said.sequence > self._last[robot]
        if proven and new and tick - self._oldest <= said.tick <= tick + self._future:
            self._last[robot] = said.sequence
            return said
        self._drop(self._objection(said, tick) if proven else "forged")
        return None

    def _objection(self, frame: DecodedFrame, tick: int) -> str:
        """Say why a frame is not believed."""
        if frame.sender == self._own:
            return "own"
        if frame.sender >= self._size:
            return "stranger"
        if frame.sequence <= self._last[frame.sender]:
            return "replayed"
        return "future" if frame.tick > tick else "stale"

    def _drop(self, cause: str) -> None:
        self.counts[cause] += 1
        self.dropped += 1
