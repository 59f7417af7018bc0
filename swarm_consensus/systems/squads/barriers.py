"""State machine of the root log: collects the squads' reports at each barrier and derives the global state.

One delegate per squad votes in the root log. Each squad reports what it committed up to its mark. The barrier closes
when all squads have reported, or at its deadline if a majority have; the rest are absent. Only then does a new global
state take effect:

- a present squad keeps its docks and jobs for another term;
- those of an absent squad whose term has expired go to the squad that owns the fewest;
- if a squad has two more docks than another, one ownership is not renewed and moves when its term ends;
- a robot that has lost contact with its squad moves to the squad it requested, unless its own squad is present;
- a robot with no neighbour from its squad moves too, one robot at a time, if the squad can spare it;
- the global changes proposed so far are applied in the order of the root log.

Changes are kept until all squads have them. A squad that misses more than `KEPT` changes is excluded from all later
barriers, so its robots move to other squads.

A squad that is absent from more than `TERM` consecutive states does not count towards the majority of squads. That is
safe, since every step here still needs a majority of the delegates.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence

import msgspec

from swarm_consensus.agreement.quorum import has_majority
from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.errors import try_decode
from swarm_consensus.network.merkle import MerkleTree
from swarm_consensus.systems.squads.global_state import KEYS, LEAST, TERM, GlobalChange, GlobalState, SquadConfig, Title
from swarm_consensus.systems.squads.ledger import Summary

BARRIERS = "barriers"  # name of the state machine
PENDING = 128  # changes that may wait for the next barrier
KEPT = 128  # applied changes that are kept for absent squads


class SquadReport(msgspec.Struct, array_like=True, frozen=True, tag=0):
    """A squad's report for a barrier."""

    squad: Member
    summary: Summary


class Plea(msgspec.Struct, array_like=True, frozen=True, tag=1):
    """A request to change squads, from a robot that has lost contact with its squad or is separated from it."""

    robot: Member
    squad: Member
    apart: bool = False  # separated, but still in contact


class Close(msgspec.Struct, array_like=True, frozen=True, tag=2):
    """Closes a barrier: all squads have reported, or the deadline has passed."""

    number: Count


class Propose(msgspec.Struct, array_like=True, frozen=True, tag=3):
    """Proposes a global change."""

    change: GlobalChange


_Request = SquadReport | Plea | Close | Propose
_encoder = msgspec.msgpack.Encoder()
_decoder: msgspec.msgpack.Decoder[_Request] = msgspec.msgpack.Decoder(_Request)
_Squads = dict[int, int]
_Changes = tuple[_Squads, list[GlobalChange], int, list[bytes]]
_State = tuple[GlobalState, int, dict[int, SquadReport], dict[int, Plea], _Squads, _Changes]
_state_decoder: msgspec.msgpack.Decoder[_State] = msgspec.msgpack.Decoder(_State)


def pack(request: _Request) -> bytes:
    """Encode a request as a state machine command."""
    return _encoder.encode(request)


class Barriers:
    """The global state, and the reports and requests collected for the next one."""

    def __init__(self, config: SquadConfig) -> None:
        self.state, self._docks, self._delegates = config.first_state(), len(config.docks), config.delegates
        self.open = 0  # number of the barrier that is collecting reports
        self.reports: dict[int, SquadReport] = {}  # for that barrier, by squad
        self.pleas: dict[int, Plea] = {}  # by robot
        self._missed = dict.fromkeys(range(len(config.squads)), 0)  # by squad: consecutive absences
        self.changes: list[GlobalChange] = []  # recent changes, including pending ones
        self.base = 0  # number of the last discarded change
        self._have = dict.fromkeys(range(len(config.squads)), 0)  # by squad: applied changes that it has reported
        self._keys: list[bytes] = []  # of the recent changes

    @property
    def counting(self) -> set[int]:
        """The squads of which a majority must report."""
        return {squad for squad, missed in self._missed.items() if missed <= TERM}

    @property
    def pending(self) -> list[GlobalChange]:
        """The changes that are not applied yet."""
        return self.changes[self.state.changes - self.base :]

    def after(self, first: int, last: int) -> list[GlobalChange]:
        """Return the changes numbered `first` + 1 to `last`; none if the first of them has been discarded."""
        return self.changes[first - self.base : max(last - self.base, 0)] if first >= self.base else []

    def knows(self, change: GlobalChange) -> bool:
        """Return whether a change has already been proposed."""
        return change.key in self._keys

    @property
    def is_complete(self) -> bool:
        """Whether all squads that count have reported."""
        return self.open > self.state.number and self.counting <= self.reports.keys()

    @property
    def may_close(self) -> bool:
        """Whether a majority of the squads have reported."""
        return self.open > self.state.number and has_majority(self.counting, self.reports)

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a request; the result is 1 if it changed the state, else 0."""
        request = try_decode(_decoder, command)
        if request is None:
            return _encoder.encode(0)
        if isinstance(request, SquadReport):
            return _encoder.encode(int(self._take(request)))
        if isinstance(request, Plea):
            known = request.robot < len(self.state.squads) and request.squad in self._missed
            self.pleas.update({request.robot: request} if known else {})
            return _encoder.encode(int(known))
        if isinstance(request, Propose):
            return _encoder.encode(int(self._add(request.change)))
        if request.number != self.open or not self.may_close:
            return _encoder.encode(0)
        self.state = self._next()
        self._forget_changes()
        return _encoder.encode(1)

    def _take(self, report: SquadReport) -> bool:
        number = report.summary.number
        fits = report.squad in self._missed and len(report.summary.tallies) == len(self.state.titles)
        if not fits or report.summary.changes < self.base or number < self.open or number <= self.state.number:
            return False
        if number > self.open:
            self.open, self.reports = number, {}
        if report.squad in self.reports:
            return False
        self.reports[report.squad] = report
        return True

    def _add(self, change: GlobalChange) -> bool:
        if self.knows(change) or len(self.pending) >= PENDING:
            return False
        self.changes.append(change)
        self._keys = [*self._keys, change.key][-KEYS:]
        return True

    def _forget_changes(self) -> None:
        """Discard changes that all squads have, and keep at most `KEPT` for absent squads."""
        self._have |= {squad: report.summary.changes for squad, report in self.reports.items()}
        past = max(min(self._have.values()), self.state.changes - KEPT) - self.base
        if past > 0:
            self.changes, self.base = self.changes[past:], self.base + past

    def _next(self) -> GlobalState:
        """Compute the next global state."""
        before, number, here = self.state, self.open, tuple(sorted(self.reports))
        squads = self._moved(here)
        self._missed = {squad: 0 if squad in here else missed + 1 for squad, missed in self._missed.items()}
        titles, epoch = self._titles(here)
        reported = [self.reports[title.squad].summary.tallies if title.squad in here else () for title in before.titles]
        tallies = [each[n] if each else before.tallies[n] for n, each in enumerate(reported)]
        additions = (*(self.reports[squad] for squad in here), *self.pending)
        leaves = [before.root, *map(_encoder.encode, additions)]
        root, changes = MerkleTree(leaves).root(), self.base + len(self.changes)
        return GlobalState(number, epoch, squads, titles, tuple(tallies), here, root, changes)

    def _moved(self, here: Collection[int]) -> bytes:
        """Return each robot's new squad. A present squad loses at most one robot per barrier."""
        squads, left = bytearray(self.state.squads), set[int]()
        for robot, plea in sorted(self.pleas.items()):
            old, new = squads[robot], plea.squad
            able = sum(squad == old and each not in self._delegates for each, squad in enumerate(squads))
            spares = old not in left and able > LEAST - 1 and squads.count(new) < 2 * squads.count(old)
            if new in here and (old in here and spares if plea.apart else old not in here):
                squads[robot] = new
                left.add(old)
        self.pleas = {}
        return bytes(squads)

    def _titles(self, here: Collection[int]) -> tuple[tuple[Title, ...], int]:
        """Return the new ownerships and the newest epoch."""
        epoch, number, found = self.state.epoch, self.open, list(self.state.titles)
        leaving = self._leaving(here)
        for place, title in enumerate(found):
            if title.squad in here and place != leaving:
                found[place] = Title(title.squad, title.epoch, number)
            elif title.last and number > title.last + TERM:
                epoch += 1
                found[place] = Title(min(here, key=lambda squad: self._holdings(squad, found, place)), epoch, number)
        return tuple(found), epoch

    def _leaving(self, here: Collection[int]) -> int:
        """Return the dock whose ownership is not renewed because its squad has two more than another, or -1.

        The choice is stable until the dock has moved, since its last renewal stays the oldest.
        """
        titles = self.state.titles[: self._docks]
        owned = Counter(title.squad for title in titles)
        rich = max(here, key=lambda squad: owned[squad])
        if not titles or owned[rich] < min([owned[squad] for squad in here]) + 2:
            return -1
        return min([place for place, each in enumerate(titles) if each.squad == rich], key=lambda n: titles[n].last)

    def _holdings(self, squad: int, titles: Sequence[Title], place: int) -> tuple[int, int, int]:
        """Return a sort key: how many items of this kind (dock or job) a squad owns, its total, and its number."""
        alike = titles[: self._docks] if place < self._docks else titles[self._docks :]
        return sum(each.squad == squad for each in alike), sum(each.squad == squad for each in titles), squad

    def snapshot(self) -> bytes:
        """Serialise the state."""
        changes = self._have, self.changes, self.base, self._keys
        return _encoder.encode((self.state, self.open, self.reports, self.pleas, self._missed, changes))

    def restore(self, state: bytes) -> None:
        """Load a snapshot."""
        self.state, self.open, self.reports, self.pleas, self._missed, changes = _state_decoder.decode(state)
        self._have, self.changes, self.base, self._keys = changes
