"""State machine of a squad's log: barrier marks, the adopted global state, and ownership checks.

Everything follows from the order of the log. A *mark* ends the entries that belong to a barrier. The squad reports a
Merkle root of its state at exactly that entry, which is the same on all of its robots. An *adoption* installs a global
state from its entry onwards, unless the squad already has a newer one.

When a squad acquires a dock, the queue is empty and its tokens exceed all earlier ones. An acquired job continues after
the last occurrence that its previous owner reported; the executor knows of any later ones.

Swarm-wide state, such as operator orders, is kept in state machines that all squads replicate. A request to change it
(`Wish`) waits in the squad's log until the squads have agreed on it. Every squad's log then has all changes in the same
order and with the same numbers. The changes of one barrier are applied together, at the entry that completes them.
"""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType
from typing import Protocol

import msgspec

from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.agreement.semaphore import Semaphores
from swarm_consensus.agreement.semaphore import read as read_permit
from swarm_consensus.agreement.sessions import Machine
from swarm_consensus.agreement.trigger import Triggers
from swarm_consensus.agreement.trigger import read as read_job
from swarm_consensus.errors import try_decode
from swarm_consensus.network.merkle import MerkleTree
from swarm_consensus.systems.squads.global_state import EPOCH, KEYS, GlobalChange, GlobalState, SquadConfig

SQUAD = "squad"  # name of the state machine
WISHES = 32  # maximum pending change requests


class Mark(msgspec.Struct, array_like=True, frozen=True, tag=0):
    """Assigns everything committed up to this entry to a barrier."""

    number: Count


class Adopt(msgspec.Struct, array_like=True, frozen=True, tag=1):
    """Installs a global state."""

    state: GlobalState


class Wish(msgspec.Struct, array_like=True, frozen=True, tag=2):
    """Requests a global change."""

    change: GlobalChange


class Changes(msgspec.Struct, array_like=True, frozen=True, tag=3):
    """Consecutive global changes that the squads have agreed on."""

    first: Count  # number of the first change
    changes: tuple[GlobalChange, ...]


class Summary(msgspec.Struct, array_like=True, frozen=True):
    """The squad's state at a mark."""

    number: Count = 0  # of the barrier
    index: Count = 0  # of the mark
    root: bytes = b""  # of the Merkle tree over the states of all machines
    tallies: tuple[Count, ...] = ()  # as in `GlobalState`; 0 for items of other squads
    changes: Count = 0  # global changes that the squad has applied


class CommonMachine(Machine, Protocol):
    """A state machine that all squads replicate. Commands commit at barriers; the change number acts as log index."""

    def subject(self, command: bytes) -> bytes:
        """Return a deduplication key: of several commands with the same key only the first is needed."""

    def hurries(self, command: bytes) -> bool:
        """Return whether a command goes ahead of those that wait to be proposed."""


_Request = Mark | Adopt | Wish | Changes
_encoder = msgspec.msgpack.Encoder()
_decoder: msgspec.msgpack.Decoder[_Request] = msgspec.msgpack.Decoder(_Request)
_Changes = tuple[dict[bytes, GlobalChange], list[GlobalChange], int, list[bytes]]
_State = tuple[Summary, int, GlobalState, _Changes]
_state_decoder: msgspec.msgpack.Decoder[_State] = msgspec.msgpack.Decoder(_State)


def pack(request: _Request) -> bytes:
    """Encode a request as a state machine command."""
    return _encoder.encode(request)


def read(data: bytes) -> _Request | None:
    """Decode a request; return None if it is malformed."""
    return try_decode(_decoder, data)


def describe_squad_command(data: bytes) -> str:
    """Describe a command; return '' if it is malformed."""
    request = read(data)
    if isinstance(request, Mark):
        return f"earlier entries belong to barrier {request.number}"
    if isinstance(request, Wish):
        return f"a global change is requested for {request.change.machine}"
    if isinstance(request, Changes):
        count, machines = len(request.changes), ", ".join(sorted({change.machine for change in request.changes}))
        which = f"change {request.first}" if count == 1 else f"changes {request.first} to {request.first + count - 1}"
        return f"{which}, which squads agreed on: {machines}"
    return "" if request is None else f"the squad adopts the global state of barrier {request.state.number}"


class SquadLedger:
    """One squad's marks and its current global state.

    Parameters
    ----------
    semaphores, triggers
        The squad's permits and jobs, in the same replica.
    machines
        All state machines that the Merkle root covers, by name.
    common
        Those that all squads replicate.
    """

    def __init__(
        self,
        squad: int,
        config: SquadConfig,
        semaphores: Semaphores | None,
        triggers: Triggers,
        machines: Mapping[str, Machine],
        common: Mapping[str, CommonMachine] = MappingProxyType({}),
    ) -> None:
        self.squad, self._config, self._common = squad, config, common
        self.wishes: dict[bytes, GlobalChange] = {}  # by key: requested changes that are not applied yet
        self.changes = 0  # number of applied changes
        self.coming: list[GlobalChange] = []  # the next changes, held until their barrier's set is complete
        self._keys: list[bytes] = []  # of the most recently applied changes
        self.state = config.first_state()
        self.summary = Summary()
        self._first = 0  # barrier of the first mark
        self._semaphores, self._triggers, self._machines = semaphores, triggers, machines
        self._place = {name: place for place, name in enumerate(config.things)}
        for dock in () if semaphores is None else config.docks:
            if semaphores is not None and self.owns(dock):
                semaphores.empty(dock, self.epoch(dock) * EPOCH)

    def owns(self, thing: str) -> bool:
        """Return whether the squad owns a dock or job."""
        return self.state.titles[self._place[thing]].squad == self.squad

    def epoch(self, thing: str) -> int:
        """Return the ownership epoch of a dock or job."""
        return self.state.titles[self._place[thing]].epoch

    def until(self, thing: str) -> int | None:
        """Return the tick from which this squad's robots must not use a dock; None if there is no limit yet.

        The initial ownership is unlimited until the squad may have reported at a barrier, since it cannot move before.
        """
        last = self.state.titles[self._place[thing]].last or self._first
        return self._config.until(last) if last else None

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a request; for a mark or adoption the result is the barrier number, or 0 if it is outdated."""
        request = read(command)
        if isinstance(request, Mark):
            if request.number <= self.summary.number:
                return _encoder.encode(0)
            self._first = self._first or request.number
            self.summary = Summary(request.number, index, self._root(), self._tallies(), self.changes)
            return _encoder.encode(request.number)
        if isinstance(request, Wish):
            return _encoder.encode(int(self._wish(request.change)))
        if isinstance(request, Changes):
            return _encoder.encode(self._take(request))
        if request is None or request.state.number <= self.state.number or not request.state.fits(self.state):
            return _encoder.encode(0)
        self._adopt(request.state)
        return _encoder.encode(request.state.number)

    def knows(self, key: bytes) -> bool:
        """Return whether a change is among the most recently applied ones."""
        return key in self._keys

    def _wish(self, change: GlobalChange) -> bool:
        known = self.knows(change.key) or change.key in self.wishes
        if known or len(self.wishes) >= WISHES or change.machine not in self._common:
            return False
        self.wishes[change.key] = change
        return True

    def _take(self, request: Changes) -> int:
        """Add agreed changes; return the number of applied changes."""
        for number, change in enumerate(request.changes, request.first):
            if self.changes + len(self.coming) + 1 == number <= self.state.changes:
                self.coming.append(change)
        if self.coming and self.changes + len(self.coming) == self.state.changes:
            for change in self.coming:
                self.changes += 1
                self.wishes.pop(change.key, None)
                if change.machine in self._common:
                    self._common[change.machine].apply(self.changes, change.data)
            self._keys, self.coming = [*self._keys, *(change.key for change in self.coming)][-KEYS:], []
        return self.changes

    def _root(self) -> bytes:
        states = [_encoder.encode((name, self._machines[name].snapshot())) for name in sorted(self._machines)]
        return MerkleTree(states).root()

    def _tallies(self) -> tuple[int, ...]:
        found = []
        for thing in self._place:
            place = None if self._semaphores is None else self._semaphores.places.get(thing)
            if not self.owns(thing):
                found.append(0)
            elif place is not None:
                found.append(len(place.grants) + len(place.waiting))
            else:
                found.append(self._triggers.jobs[thing].done)
        return tuple(found)

    def _adopt(self, state: GlobalState) -> None:
        for thing, place in self._place.items():
            before, title = self.state.titles[place], state.titles[place]
            if before.epoch == title.epoch:
                continue
            if self._semaphores is not None and thing in self._semaphores.places:
                self._semaphores.empty(thing, title.epoch * EPOCH)
            elif title.squad == self.squad:
                job = self._triggers.jobs[thing]
                job.done = max(job.done, state.tallies[place])
        self.state = state

    def snapshot(self) -> bytes:
        """Serialise the state."""
        changes = self.wishes, self.coming, self.changes, self._keys
        return _encoder.encode((self.summary, self._first, self.state, changes))

    def restore(self, state: bytes) -> None:
        """Load a snapshot."""
        self.summary, self._first, self.state, changes = _state_decoder.decode(state)
        self.wishes, self.coming, self.changes, self._keys = changes


class OwnPermits:
    """Guards the squad's permits: a request for another squad's dock has the result 0."""

    def __init__(self, inner: Semaphores, ledger: SquadLedger) -> None:
        self._inner, self._ledger = inner, ledger
        self.snapshot, self.restore = inner.snapshot, inner.restore

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a request if the squad owns its dock."""
        request = read_permit(command)
        if request is None or request.place not in self._inner.places or not self._ledger.owns(request.place):
            return self._inner.apply(index, b"")
        return self._inner.apply(index, command)


class OwnJobs:
    """Guards the squad's jobs: a request for another squad's job has the result 0. Tokens increase across owners."""

    def __init__(self, inner: Triggers, ledger: SquadLedger) -> None:
        self._inner, self._ledger = inner, ledger
        self.snapshot, self.restore = inner.snapshot, inner.restore

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a request if the squad owns its job."""
        request = read_job(command)
        if request is None or request.job not in self._inner.jobs or not self._ledger.owns(request.job):
            return self._inner.apply(index, b"")
        return self._inner.apply(index + self._ledger.epoch(request.job) * EPOCH, command)


class OwnedByAll:
    """Guards a state machine that all squads replicate: only global changes may modify it."""

    def __init__(self, inner: Machine) -> None:
        self.snapshot, self.restore = inner.snapshot, inner.restore

    def apply(self, index: int, command: bytes) -> bytes:
        """Ignore the command."""
        return b""
