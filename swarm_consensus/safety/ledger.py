"""The membership ledger: which robots of the roster are on the site and count towards the quorum.

Each robot keeps a copy. Copies merge by taking the newest entry for each robot, so they converge in any order.
docs/specification/membership.md proves that two groups of robots with different copies never both have a quorum.
"""

from __future__ import annotations

from collections.abc import Sequence
from enum import IntEnum
from typing import Annotated, Final, TypeAlias

import msgspec
from msgspec import Meta
from msgspec.structs import replace

from swarm_consensus.safety.quorum import is_majority

_Second: TypeAlias = Annotated[int, Meta(ge=0, le=2**53)]
_Centimetres: TypeAlias = Annotated[int, Meta(ge=-(10**9), le=10**9)]
Place: TypeAlias = tuple[_Centimetres, _Centimetres, _Centimetres]


class Stage(IntEnum):
    """A robot's membership. Of two changes in the same second, the one with the higher value counts."""

    LEFT = 0  # shut down cleanly, and still on the site
    AWAY = 1  # off the site: an operator has said so, or it was added and has not started yet
    JOINING = 2  # running, but not yet acknowledged by a quorum
    MEMBER = 3


class Seat(msgspec.Struct, array_like=True, frozen=True, omit_defaults=True, gc=False):
    """One robot's entry. The defaults describe a founder that has never started."""

    since: _Second = 0  # of the last change of `stage`, on the swarm's clock; it orders the changes
    stage: Stage = Stage.MEMBER
    boot: _Second = 0  # when it last announced its start position
    seated: bool = True  # it has ever been a member
    place: Place | None = None  # its setpoint when it LEFT; None if it is elsewhere
    forced: bool = False  # an operator has removed it with ``force``
    retired: bool = False  # it never joins again
    pending: bool = False  # an operator has removed it, and no quorum has acknowledged that yet

    def merged(self, other: Seat) -> Seat:
        newest = max(self, other, key=lambda it: (it.since, it.stage, it.forced, not it.pending, it.place or ()))
        seated, retired = self.seated or other.seated, self.retired or other.retired
        return replace(newest, boot=max(self.boot, other.boot), seated=seated, retired=retired)


NEWCOMER: Final = Seat(stage=Stage.AWAY, seated=False)


class Ledger:
    """One robot's copy, by robot index. Sets of robots are bitmaps."""

    def __init__(self, seats: Sequence[Seat]) -> None:
        self.seats: list[Seat] = []
        self.revision = 0  # increases with every change
        self.members = 0
        self.joiners = 0
        self._pending = 0
        self._seated = 0
        self._retired = 0
        for robot, seat in enumerate(seats):
            self.put(robot, seat)

    def stage(self, robot: int) -> Stage:
        return self.seats[robot].stage

    def is_gone(self, robot: int) -> bool:
        """Return whether a robot has left or is away."""
        return self.seats[robot].stage < Stage.JOINING

    def is_retired(self, robot: int) -> bool:
        return self.seats[robot].retired

    def is_revoked(self, robot: int) -> bool:
        """Return whether a robot is retired and off the site, so that its key no longer counts."""
        return self.seats[robot].retired and self.seats[robot].stage is Stage.AWAY

    def is_forced(self, robot: int) -> bool:
        """Return whether an operator has removed a robot with ``force``, and it has not returned."""
        return self.seats[robot].forced

    def put(self, robot: int, seat: Seat) -> None:
        """Set a robot's entry; the next free index appends one."""
        if self.seats[robot : robot + 1] == [seat]:
            return
        self.seats[robot : robot + 1] = [seat]
        self.revision += 1
        others = ~(1 << robot)
        self.members = self.members & others | (seat.stage is Stage.MEMBER) << robot
        self.joiners = self.joiners & others | (seat.stage is Stage.JOINING) << robot
        self._pending = self._pending & others | seat.pending << robot
        self._retired = self._retired & others | seat.retired << robot
        stays_away = seat.forced or (seat.retired and seat.stage is Stage.AWAY)
        self._seated = self._seated & others | (seat.seated and not stays_away) << robot

    def merge(self, seats: Sequence[Seat]) -> None:
        """Take in a whole copy, whose roster may be shorter. Part of a copy could show a departure without its past."""
        for robot, seat in enumerate(seats):
            if seat != self.seats[robot]:
                self.put(robot, self.seats[robot].merged(seat))

    def change(self, robot: int, stage: Stage, second: int, place: Place | None = None) -> None:
        """Record a robot's own change. The entry is newer than the last even if the clock is not."""
        seat = self.seats[robot]
        since = max(second, seat.since + 1)
        self.put(robot, replace(seat, since=since, stage=stage, place=place, forced=False, pending=False))

    def remove(self, robot: int, stage: Stage, second: int, forced: bool = False) -> None:
        """Record an operator's word that a robot is parked (LEFT) or AWAY.

        A member's disk still says that it is one. Unless `forced`, it therefore counts until a quorum knows better.
        """
        counts = self.seats[robot].pending or not self.is_gone(robot)
        self.change(robot, stage, second)
        self.put(robot, replace(self.seats[robot], forced=forced, pending=counts and not forced))

    def announce(self, robot: int, second: int) -> None:
        """Record a robot's start, so that no earlier acknowledgement counts for it."""
        if self.is_gone(robot):
            self.change(robot, Stage.JOINING, second)
        self.put(robot, replace(self.seats[robot], boot=max(second, self.seats[robot].boot + 1)))

    def retire(self, robot: int) -> None:
        self.put(robot, replace(self.seats[robot], retired=True))

    def admit(self, robots: int) -> None:
        """Make members of the joiners among these robots, and complete removals. `may_admit` must hold for them."""
        admitted = robots & self.joiners & ~self._retired
        for robot, seat in enumerate(self.seats if admitted | self._pending else ()):
            if admitted >> robot & 1:
                self.put(robot, replace(seat, stage=Stage.MEMBER, seated=True))
            elif seat.pending:
                self.put(robot, replace(seat, pending=False))

    def is_quorum(self, present: int) -> bool:
        """Return whether the members among these robots outnumber the missing ones that may be members elsewhere."""
        counted = self.members | self.joiners | self._pending
        return is_majority(self.members & present, counted & ~present, counted)

    def may_admit(self, present: int) -> bool:
        """Return whether these robots are a quorum or, if all members have left, a majority of the former members."""
        if self.members:
            return self.is_quorum(present)
        votes, seated = self._seated & ~self._retired & present, self._seated
        return is_majority(votes, seated & ~votes, seated) and not (self.joiners | self._pending) & ~present

    def missing(self, present: int) -> int:
        """Return the robots that would count towards `may_admit` if they were present too."""
        return (self.members | self.joiners | self._pending | (0 if self.members else self._seated)) & ~present
