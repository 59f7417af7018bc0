"""Who may set out: robots that were never heard of hold nobody up, and nobody runs into them.

A robot that does not boot stands where the scenario has it, and the others go round it there. That is safe only if it
is surely there, however bad the radio is: it may have been switched on long ago, hear all, and be heard by nobody. So
no robot goes farther than a few steps from its start before the others told it that they know of it:

- Each tells in its frames whom it has heard of (its *view*), and who else told the very same view.
- A robot is *out* once all that it knows, but for the dead, share its view, and are a majority of the roster.

*Why nobody is elsewhere than others believe.* Let i and j be out. The views with which they went out were each shared
by a majority, so some robot z told both. What z knows only grows, so one view holds the other, and with it both i and
j. Who is in a view told it, so each had heard of the other. No time enters, nor any bound on loss or delay; that who
is presumed dead stands still is assumed as elsewhere. A robot that comes back after a crash has forgotten whom it
knew, and tells no view that lacks anybody before it hears of others that went out with one.

Robots of version 0.1 report no view. The evidence that such a robot knows of another one is that it relays that robot's
position. Silence is no evidence: a robot whose frames are refused hears everybody, and nobody objects to it.

All hear of all in the first ticks of a usual start, and are out long before they come to the end of their leash.
"""

from __future__ import annotations

from typing import Final

import msgspec
from msgspec import Raw

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.decoded_frame import DecodedFrame, DecodedMessage
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.neighbours import Neighbours, bits_of

TOPIC: Final = "here"  # of the notes
_AGAIN: Final = 20  # ticks after which one that went out without somebody says so once more, for late-comers
_ANSWERS: Final = 3  # ticks for which who is out answers one that is not
_decoder: Final = msgspec.msgpack.Decoder(tuple[bytes, bytes, bool])


class _Attendance:
    """What a robot said of a roster of so many: whom it has heard of, who tells the same, and whether it is out."""

    def __init__(self, words: Raw, count: int) -> None:
        self.count = count
        self.is_read = False
        self.view, self.shared, self.out = b"", 0, False
        try:
            view, shared, self.out = _decoder.decode(words)
        except UNREADABLE:
            return
        everybody = (1 << count) - 1
        self.view = _bitmap(int.from_bytes(view, "little") & everybody, count)
        self.shared = int.from_bytes(shared, "little") & everybody
        self.is_read = True


class RollCall:
    """What one robot knows of who knows whom.

    Parameters
    ----------
    config
        Its orders.
    """

    def __init__(self, config: AgentConfig) -> None:
        count: int = len(config.roster)
        self._own: int = config.index
        self._count = count
        self._everybody = _bitmap((1 << count) - 1, count)
        self._wait: int = config.absent_after  # ticks, for those that were never heard of
        self._due: int | None = None  # tick at which that is over
        self._patience: int = config.lost_after  # ticks without an objection; robots of older versions tell no view
        self._remembers = config.start is not None  # whom it heard of, since it was first switched on
        self._heard = -1  # the others that it has heard of, a bit each; -1: it has not looked
        self._view, self._shared = b"", 0  # whom it has heard of, itself included, and who tells the same: a bit each
        self._knows_all = self._agrees = False  # whether it has heard of all, and is among who tells the same
        self._objected = 0  # last tick at which it did not know all, or somebody said not to know it
        self._others_left = False  # without somebody, so that it need not wait for them either
        self._left_behind = False  # by others, at the start
        self._answers_until = -1
        self._began = 0  # first tick
        self._met: dict[int, int] = {}  # tick of the last frame received directly from each robot
        self._relayers = 0  # robots that have relayed this robot's position, a bit each
        self.out = count == 1

    def meet(self, said: DecodedFrame, tick: int) -> None:
        """Note the sender of a frame, and whether the frame proves that it receives this robot's position."""
        self._met[said.sender] = tick
        for seen in said.sighted:
            if seen.robot == self._own and self._due is not None and seen.tick > self._began:
                self._relayers |= 1 << int(said.sender)

    def hear(self, remark: DecodedMessage, tick: int) -> None:
        """Take in what another robot says; what is no view changes nothing."""
        told: _Attendance | None = remark.meaning  # others who hear the same one share it
        if told is None or told.count != self._count:
            if remark.words is None:
                return
            told = remark.meaning = _Attendance(remark.words, self._count)
        if not told.is_read:
            return
        is_same = told.view == self._view
        if told.out and told.view != self._everybody:
            self._others_left = self._remembers = True
        if not is_same and not told.view[self._own >> 3] >> (self._own & 7) & 1:
            self._objected = tick
            self._left_behind = self._left_behind or (told.out and not self.out)
        if is_same and told.shared != self._shared:
            self._shared |= told.shared
        if not told.out or not is_same:
            self._answers_until = tick + _ANSWERS

    def attend(self, neighbours: Neighbours, tick: int) -> None:
        """Find out whether the robot may go, without those that were never heard of; neighbours are up to date."""
        if self._due is None:
            self._began, self._due = tick, tick + self._wait
        if neighbours.heard_bits != self._heard:
            self._heard = neighbours.heard_bits
            self._view = _bitmap(self._heard | 1 << self._own, self._count)
            self._knows_all = self._view == self._everybody
            self._shared, self._agrees, self._objected = 0, False, tick
        if not self._agrees and (self._remembers or self._knows_all):
            self._shared, self._agrees = self._shared | 1 << self._own, True
        if self.out:
            return
        if not self._knows_all or not neighbours.quorate(tick):  # without a majority nobody's silence says anything
            self._objected = tick
        if self._left_behind:
            neighbours.join_late()
            self._left_behind = False
        self.out = self._may_go(neighbours.lost_bits, tick)
        if self.out and not self._knows_all:
            neighbours.leave_out()

    def _may_go(self, dead: int, tick: int) -> bool:
        assert self._due is not None
        if self._knows_all and tick - self._objected >= self._patience:
            near = bits_of([robot for robot, last in self._met.items() if tick - last < self._patience])
            if near and not near & ~(self._relayers | self._shared):
                return True
        if not self._knows_all and tick < self._due and not self._others_left:
            return False
        return not self._lacking & ~dead and self._is_majority(self._shared)

    def _is_majority(self, robots: int) -> bool:
        """Tell whether these are more than half; half of them are if the roster's first robot is among them."""
        return 2 * robots.bit_count() + (robots & 1) > self._count

    @property
    def _lacking(self) -> int:
        """Who is not known to have heard of all that this robot has, a bit each."""
        return (self._heard | 1 << self._own) & ~self._shared

    @property
    def unaware(self) -> int:
        """The first that is not known to have heard of this robot."""
        lacking = self._lacking
        return (lacking & -lacking).bit_length() - 1 if lacking else self._own

    def is_ignored(self, tick: int) -> bool:
        """Tell whether the robot has heard others for a long time, and none of them has shown that it hears it."""
        return bool(self._met) and not self._relayers and tick - self._began >= self._patience

    def words(self, tick: int) -> bytes | None:
        """Return what to say in this tick's frame; None: nothing, since everybody knows."""
        again = not self._knows_all and (tick + self._own) % _AGAIN == 0
        if self.out and tick >= self._answers_until and not again:
            return None
        return msgspec.msgpack.encode((self._view, _bitmap(self._shared, self._count), self.out))


def _bitmap(robots: int, count: int) -> bytes:
    """Return robots that are a bit each as bytes."""
    return robots.to_bytes((count + 7) // 8, "little")
