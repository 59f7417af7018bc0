"""A replica that survives edits of the roster, migrates logs without names, and sets a foreign log aside."""

from __future__ import annotations

from collections.abc import Callable

from numpy.random import Generator

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.machines import Machines
from swarm_consensus.agreement.raft.identity import UNKNOWN, identity_text
from swarm_consensus.agreement.raft.membership import Members
from swarm_consensus.agreement.raft.messages import Ready, Saved, Snapshot
from swarm_consensus.agreement.raft.named_node import NamedNode
from swarm_consensus.agreement.raft.roster import Roster
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.replica import LogStorage, Replica, ReplicaNews
from swarm_consensus.agreement.sessions import Sessions
from swarm_consensus.utilities.receipts import Receipt


def adopt(storage: LogStorage, own: int, roster: Roster) -> Saved:
    """Give names to a stored log that has none, in one atomic write, and return the log.

    Raises
    ------
    StorageError
        If a log without names was evidently written with another roster. It is then unchanged.
    """
    saved = storage.load()
    if not (saved.entries or saved.snapshot.index):  # nothing depends on the roster yet
        if saved.snapshot.config != roster.founders:
            storage.save(Ready(None, Snapshot(0, 0, roster.founders), True, 1, (), [], [], []))
        elif saved.roster == roster.names:
            return saved
    elif saved.roster:
        return saved
    else:
        _check_unchanged(saved, own, roster.names)
    storage.label(saved.identity, roster.names)
    return storage.load()


def _check_unchanged(saved: Saved, own: int, names: tuple[str, ...]) -> None:
    config = Members(saved.snapshot, saved.entries).current
    count = len(config.voters) + len(config.learners)
    index = next((member for member, disk in config.disks if disk and disk == saved.disk), own)
    if not config.names and (count, index) != (len(names), own):
        found = f"{count} members" if index == own else f"{names[own]} as member {index + 1} of {count}"
        raise StorageError(
            f"the log of {names[own]} is from a version that stored no names, and has {found}, but the roster has "
            f"{names[own]} as member {own + 1} of {len(names)}; start all members once with the old roster, and then "
            "change it"
        )


class NamedReplica(Replica):
    """A `Replica` with a `NamedNode`, which `pump` may replace.

    `storage` has passed `adopt`. `sessions` wraps `machines`, and `initial` is its snapshot before any entry.
    """

    node: NamedNode

    def __init__(
        self,
        own: int,
        settings: Settings,
        storage: LogStorage,
        sessions: Sessions,
        rng: Generator,
        machines: Machines,
        roster: Roster,
        initial: bytes,
        alone_after: int = 0,
        node: type[NamedNode] = NamedNode,
    ) -> None:
        self._machines = machines
        self._roster = roster
        self._rng = rng
        self._kind = node
        self._initial = initial
        self._saved_identity = storage.load().identity
        self.notice = ""  # says where a foreign log was set aside
        super().__init__(own, settings, storage, sessions, rng, self._start, alone_after)
        machines.show(roster.names)

    def _start(
        self, own: int, settings: Settings, saved: Saved, rng: Generator, alone_after: int, expected: int = UNKNOWN
    ) -> NamedNode:
        machines, roster = self._machines, self._roster
        machines.first = saved.roster
        opening = lambda pending: machines.opening(roster.names, pending, settings.message_bytes)  # noqa: E731
        return self._kind(own, settings, saved, rng, alone_after, roster, opening, expected)

    def pump(self, save: Callable[[Ready], Receipt] | None = None) -> ReplicaNews:
        news = super().pump(save)
        state = self.node.state
        try:
            if self.node.yields_to:
                self._set_aside()
                news = ReplicaNews([], [], [], anew=True)
            elif not self._saved_identity and (identity := state.fixed or state.members.at(state.log.commit).log):
                self._storage.label(identity, self._machines.first)
                self._saved_identity = identity
                state.fixed = identity
        except StorageError as error:
            self.stopped = error
            raise
        self._machines.show(self._roster.names)
        return news

    def _set_aside(self) -> None:
        state, other = self.node.state, self.node.yields_to
        ours = identity_text(state.identity) or "0.1.0"
        where = self._storage.set_aside(f"aside-{ours}", self._roster.founders)
        self._sessions.restore(self._initial)
        self._forget_writes()
        saved = adopt(self._storage, state.own, self._roster)
        self._saved_identity = 0
        self.node = self._start(state.own, state.settings, saved, self._rng, 0, other)
        self.notice = (
            f"most members have log {identity_text(other) or 'of 0.1.0'}, so this member has joined it and set its own "
            f"log aside as {where}"
        )
