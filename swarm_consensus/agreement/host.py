"""One member's end of a replicated log: its replica, its state machines and the clients that submit commands to them.

The host has no clock and no network. A robot (`LogNode`) and a stand-alone member (`LogParticipant`) each add their
own transport.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import TypeAlias

from numpy.random import Generator

from swarm_consensus.agreement.machines import Machines, pack, unpack
from swarm_consensus.agreement.named_replica import NamedReplica, adopt
from swarm_consensus.agreement.premises import Premises
from swarm_consensus.agreement.raft.messages import Message, Ready
from swarm_consensus.agreement.raft.named_node import NamedNode
from swarm_consensus.agreement.raft.roster import Roster
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.raft.state import State
from swarm_consensus.agreement.replica import LogStorage, Replica, ReplicaNews
from swarm_consensus.agreement.requests import Answer, Requests
from swarm_consensus.agreement.sessions import Machine, Outcome, Sessions
from swarm_consensus.utilities.receipts import Receipt

ROUND_TRIPS = 3  # after which a command is proposed again
REPLAYED = 4  # election timeouts; a longer time jump counts as this long, since all timers have expired by then
Submit: TypeAlias = Callable[[bytes], bool]  # queues a command; returns False if the queue is full


def retry_ticks(settings: Settings) -> int:
    """Return the interval at which a command without a result is proposed again."""
    return ROUND_TRIPS * 2 * max(settings.delay_ticks, 1)


class LogClient:
    """Submits one member's commands to one state machine. Override what you need."""

    submit: Submit  # set by `LogHost.attach`

    def begin(self, tick: int, jump: int = 0) -> None:
        """Start a tick. `jump` is the number of ticks since the last one if the clock jumped, else 0."""

    def act(self, leads: bool) -> None:
        """Submit the commands that are due in this tick."""

    def answered(self, command: bytes, result: bytes) -> None:
        """Receive the result of a submitted command; it is empty if the session expired before it was known."""

    def begin_anew(self) -> None:
        """Forget the tokens and indexes of the log, which was set aside and is empty again."""


class LogHost:
    """The log of member `own`. Call `start` once, then `begin` and `step` in each tick.

    `machines` are the state machines by name, each in its initial state and the same on all members. `alone_after` is
    as in `swarm_consensus.agreement.raft.node.Node`. With a `roster`, the log has an identity and stores its members by
    name, and the `premises`. Raises `StorageError` if the stored log is unreadable, or has other premises.
    """

    named_node = NamedNode
    named_replica: type[NamedReplica] = NamedReplica

    def __init__(
        self,
        own: int,
        settings: Settings,
        storage: LogStorage,
        machines: Mapping[str, Machine],
        alone_after: int = 0,
        roster: Roster | None = None,
        premises: Premises | None = None,
    ) -> None:
        self.clients: dict[str, LogClient] = {}  # by state machine, in the order in which they act
        self._own, self._settings, self._storage, self._alone_after = own, settings, storage, alone_after
        self._machines = Machines(machines, premises)
        self.roster, sessions = roster, Sessions(self._machines)
        self._initial = b"" if roster is None else sessions.snapshot()
        saved = storage.load()
        sessions.restore(saved.snapshot.state)  # fail now rather than in flight
        self._machines.check(self._machines.record.after_all(saved.entries))
        if roster is not None:
            self._machines.first = adopt(storage, own, roster).roster
            self._machines.show(roster.names)
        self._requests = Requests(own, again=retry_ticks(settings))
        self._replica: Replica | None = None
        self._begun = False
        self._tick = 0  # never decreases, even if the clock is set back
        self._elapsed = 0  # ticks by which the next step advances the replica

    def attach(self, machine: str, client: LogClient) -> None:
        """Add the client of a state machine, or replace it, between two ticks."""
        client.submit = lambda command: self._ask(pack(machine, command))
        self.clients[machine] = client

    def start(self, rng: Generator) -> None:
        """Start the replica from storage. `rng` must be seeded differently on each member and at each start."""
        parts = self._own, self._settings, self._storage, self._sessions(), rng
        if self.roster is None:
            self._replica = Replica(*parts, alone_after=self._alone_after)
        else:
            self._replica = self.named_replica(
                *parts, self._machines, self.roster, self._initial, self._alone_after, self.named_node
            )

    def begin(self, tick: int) -> None:
        """Advance to a tick."""
        passed = tick - self._tick if self._begun else 1
        most = REPLAYED * self._settings.election_ticks
        self._elapsed = min(self._elapsed + max(passed, 0), most)
        self._tick, self._begun = max(tick, self._tick), True
        for client in self.clients.values():
            client.begin(tick, passed if passed > most else 0)

    def step(self, received: Iterable[Message]) -> ReplicaNews:
        """Process the elapsed ticks, then the received messages, then this member's commands.

        Raises `StorageError` if storage fails; no message that depends on unpersisted state has then been returned.
        """
        replica = self._replica
        assert replica is not None
        for _ in range(self._elapsed):
            replica.node.tick()
        self._elapsed = 0
        self._deliver(replica, received)
        self._propose(replica)
        output = replica.pump(self._save)
        if output.anew:
            self._begin_anew()
        for answer in self._match(output.outcomes):
            machine, command = unpack(answer.data) or ("", b"")
            if machine in self.clients:
                self.clients[machine].answered(command, answer.answer if answer.known else b"")
        return output

    @property
    def leads(self) -> bool:
        """Whether this member is the leader."""
        return self._replica is not None and self._replica.node.lead is not None

    @property
    def _owes_repairs(self) -> bool:
        """Whether this member leads, and new commands must wait for followers that catch up."""
        lead = None if self._replica is None else self._replica.node.lead
        return lead is not None and lead.feed.owed > 0

    @property
    def trouble(self) -> str:
        """Why this log needs the user, with the repair: another log, or voters missing from the roster. Else ''."""
        return self._replica.node.trouble if isinstance(self._replica, NamedReplica) else ""

    @property
    def notice(self) -> str:
        """Says where this member has set a foreign log aside since its start, if it has."""
        return self._replica.notice if isinstance(self._replica, NamedReplica) else ""

    @property
    def state(self) -> State:
        """The replica's state; before `start`, the stored state."""
        if self._replica is None:
            return State(self._own, self._settings, self._storage.load())
        return self._replica.node.state

    def close(self) -> None:
        """Close the storage."""
        self._storage.close()

    # A subclass overrides these to suit its transport.

    def _sessions(self) -> Sessions:
        return Sessions(self._machines)

    def _begin_anew(self) -> None:
        """Forget the sessions and the clients' memory of a log that was set aside."""
        self._requests = Requests(self._own, again=retry_ticks(self._settings))
        for client in self.clients.values():
            client.begin_anew()

    def _ask(self, command: bytes) -> bool:
        return self._requests.ask(command)

    def _match(self, outcomes: list[Outcome]) -> list[Answer]:
        return self._requests.match(outcomes)

    def _save(self, ready: Ready) -> Receipt:
        return self._storage.save(ready)

    def _deliver(self, replica: Replica, received: Iterable[Message]) -> None:
        for message in received:
            replica.node.step(message)

    def _propose(self, replica: Replica) -> None:
        leads = self.leads
        for client in self.clients.values():
            client.act(leads)
        data = None if self._owes_repairs else self._requests.due(self._tick)
        entry = b"" if data is None else self._deduplicate(replica, data, self._own)
        if entry and not replica.node.propose(entry):
            self._requests.failed()

    def _deduplicate(self, replica: Replica, data: bytes, proposer: int) -> bytes:
        """Return what to append for a command; b'' for nothing."""
        return data
