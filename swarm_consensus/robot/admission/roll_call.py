"""The start-up protocol: robots that never boot do not hold up the swarm, and no robot runs into them.

A robot that does not boot is at its start position, and the others avoid it there. That is safe only if it really is
there, however bad the radio: it may have been on for long, receiving all frames while none of its own arrive. So no
robot moves until the others have confirmed that they know of it:

- Each robot's frames list the robots that it knows of (its *view*), and the robots that reported exactly the same view.
- A robot is *out*, free to move, once all robots in its view except lost ones share that view and are a majority of the
  roster.

*Proof.* Let i and j be out. Each of their views was shared by a majority, so some robot z reported both. The view of z
only grows, so one view contains the other, and with it both i and j. Every robot in a view has reported that view, so i
and j know of each other. The argument uses no clock and no bound on packet loss or latency; as elsewhere, it assumes
that a lost robot has stopped. A restarted robot has forgotten its view. It reports no incomplete view until it learns
that others went out with one.
"""

from __future__ import annotations

from typing import Final

import msgspec
from msgspec import Raw

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.decoded_frame import DecodedMessage
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.safety.quorum import is_majority

TOPIC: Final = "here"
_AGAIN: Final = 20  # ticks between repetitions of an incomplete view, for robots that boot late
_ANSWERS: Final = 3  # ticks for which a robot that is out answers one that is not
_decoder: Final = msgspec.msgpack.Decoder(tuple[bytes, bytes, bool])


class _Attendance:
    """A decoded report: the sender's view, the robots that share it, and whether the sender is out."""

    def __init__(self, payload: Raw, count: int) -> None:
        self.count = count
        self.is_read = False
        self.view = b""
        self.shared = 0
        self.out = False
        try:
            view, shared, self.out = _decoder.decode(payload)
        except UNREADABLE:
            return
        everybody = (1 << count) - 1
        self.view = _bitmap(int.from_bytes(view, "little") & everybody, count)
        self.shared = int.from_bytes(shared, "little") & everybody
        self.is_read = True


class RollCall:
    """The protocol's state on one robot. Sets of robots are bitmaps."""

    def __init__(self, config: AgentConfig) -> None:
        count: int = len(config.roster)
        self._own: int = config.index
        self._count = count
        self._everybody = _bitmap((1 << count) - 1, count)
        self._wait: int = config.absent_after  # ticks to wait for robots that never sent a frame
        self._due: int | None = None  # tick at which that wait ends
        self._remembers = config.start is not None  # False after a restart, which loses the view
        self._heard = -1  # the other robots with a known state; -1 before the first update
        self._view = b""  # its view, including itself
        self._shared = 0  # the robots that share it
        self._knows_all = False  # the view is complete
        self._agrees = False  # it counts itself as sharing it
        self._others_left = False  # others went out with an incomplete view, so it need not wait either
        self._left_behind = False  # others went out without this robot
        self._answers_until = -1
        self.out = count == 1

    def hear(self, remark: DecodedMessage, tick: int) -> None:
        """Receive another robot's report; a malformed one is ignored."""
        report: _Attendance | None = remark.meaning  # decoded once for all receivers in this process
        if report is None or report.count != self._count:
            if remark.words is None:
                return
            report = remark.meaning = _Attendance(remark.words, self._count)
        if not report.is_read:
            return
        is_same = report.view == self._view
        if report.out and report.view != self._everybody:
            self._others_left = True
            self._remembers = True
        if not is_same and not report.view[self._own >> 3] >> (self._own & 7) & 1:
            self._left_behind = self._left_behind or (report.out and not self.out)
        if is_same and report.shared != self._shared:
            self._shared |= report.shared
        if not report.out or not is_same:
            self._answers_until = tick + _ANSWERS

    def observe(self, neighbours: Neighbours, tick: int) -> None:
        """Decide whether the robot is out. `neighbours` must be up to date."""
        if self._due is None:
            self._due = tick + self._wait
        if neighbours.census.heard_bits != self._heard:
            self._heard = neighbours.census.heard_bits
            self._view = _bitmap(self._heard | 1 << self._own, self._count)
            self._knows_all = self._view == self._everybody
            self._shared = 0
            self._agrees = False
        if not self._agrees and (self._remembers or self._knows_all):
            self._shared = self._shared | 1 << self._own
            self._agrees = True
        if self.out:
            return
        if self._left_behind:
            neighbours.links.drop_all()  # the initial links
            self._left_behind = False
        self.out = self._may_go(neighbours.census.lost_bits, tick)
        if self.out and not self._knows_all:
            neighbours.leave_out()

    def _may_go(self, dead: int, tick: int) -> bool:
        assert self._due is not None
        if not self._knows_all and tick < self._due and not self._others_left:
            return False
        everybody = (1 << self._count) - 1
        return not self._lacking & ~dead and is_majority(self._shared, everybody & ~self._shared, everybody)

    @property
    def _lacking(self) -> int:
        """Bitmap of the robots in the view that are not known to share it."""
        return (self._heard | 1 << self._own) & ~self._shared

    @property
    def unaware(self) -> int:
        """The first robot that is not known to share the view."""
        lacking = self._lacking
        return (lacking & -lacking).bit_length() - 1 if lacking else self._own

    def payload(self, tick: int) -> bytes | None:
        """Return the report for this tick's frame, or None if no robot needs it."""
        again = not self._knows_all and (tick + self._own) % _AGAIN == 0
        if self.out and tick >= self._answers_until and not again:
            return None
        return msgspec.msgpack.encode((self._view, _bitmap(self._shared, self._count), self.out))


def _bitmap(robots: int, count: int) -> bytes:
    return robots.to_bytes((count + 7) // 8, "little")
