"""A robot's node of the replicated log: connects its Raft replica and state machines to the mesh.

A few robots vote. The others are learners, which receive all entries but count towards no quorum. Identical messages to
several robots are sent once, as a multicast. The robot's motion control never waits for the log.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from types import MappingProxyType
from typing import Protocol

import msgspec
import numpy as np

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.host import LogClient, LogHost, retry_ticks
from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.lease_client import LockClient
from swarm_consensus.agreement.machines import LOCKS, REPORTS, Report, Reports, pack, pack_report
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.premises import PremiseError, Premises
from swarm_consensus.agreement.quorum import founding_quorum
from swarm_consensus.agreement.raft.identity import UNKNOWN, NamedState, identity_text
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Config, Forward, Message
from swarm_consensus.agreement.raft.roster import Roster
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.raft.state import State
from swarm_consensus.agreement.replica import LogStorage, Replica
from swarm_consensus.agreement.requests import Answer
from swarm_consensus.agreement.semaphore import Semaphores
from swarm_consensus.agreement.sessions import Command, Machine, Outcome
from swarm_consensus.agreement.sessions import pack as pack_entry
from swarm_consensus.agreement.sessions import unpack as read_entry
from swarm_consensus.agreement.skipping import SkippingReplica
from swarm_consensus.errors import try_decode
from swarm_consensus.network.mesh_settings import MeshSettings
from swarm_consensus.robot.failures import described
from swarm_consensus.systems.shared_log.read_barrier import Currency, ReadBarrier
from swarm_consensus.systems.shared_log.reordering import ReorderBuffer
from swarm_consensus.systems.shared_log.replacement import VoterReplacement
from swarm_consensus.systems.shared_log.status import LogStatus

BACKLOG = 128  # forwarded commands that are queued while the mesh is congested
OVERLOAD = "the log is the bottleneck: commands queue for the leader's radio; raise agreement.budget_bytes_s"
OVERLOAD_S = 15  # for which they must have queued; the start of a large fleet takes less
UNSERVED = 4  # confirmed reads that wait for missing entries, from which a robot asks only once per election timeout
SESSION = 32  # maximum bytes that the session and sequence number add to a command
_BATCH = 2  # messages that the commands of one tick may fill; a longer queue would delay acknowledgements
_CALM_S = 2  # without a queue, that end an overload
_NOBODY = 0  # placeholder address in a multicast message
_encoder = msgspec.msgpack.Encoder()
_decoder: msgspec.msgpack.Decoder[Message] = msgspec.msgpack.Decoder(Message)


@dataclass(frozen=True, slots=True)
class LogConfig:
    """Configuration of the replicated log; identical on all robots."""

    voters: tuple[int, ...]  # robot indexes; all other members are learners
    settings: Settings = Settings()
    mesh: MeshSettings = MeshSettings()
    report: int = 0  # ticks between a robot's reports to the log; 0: none
    replace: int = 0  # ticks without a message after which a learner replaces a voter; 0: never
    locks: tuple[str, ...] = ()  # locks available to applications
    lock_lease: LeaseSettings = LeaseSettings()
    members: tuple[int, ...] | None = None  # voters and learners; None: the whole roster
    computers: tuple[int, ...] = ()  # voters that get their votes back when they return

    def config(self, count: int) -> Config:
        """Return the initial voters and learners for a roster of `count` robots."""
        everybody = range(count) if self.members is None else self.members
        return members(self.voters, [robot for robot in everybody if robot not in self.voters])


class Post(Protocol):
    """Transport to the other members, such as a `Mesh`."""

    @property
    def lags(self) -> bool:
        """Whether more is queued than the byte budget can carry."""
        ...

    def send(self, to: Iterable[int], payload: bytes) -> int | None:
        """Send a message, which may be lost."""
        ...


class LogNode(LogHost):
    """One robot's replica of the log. In each tick call `begin`, `take_in` for every message from the mesh, then `act`.

    `count` is the size of the roster, and the caller steps `mesh`. If `storage` is None the log is kept in memory, so
    that a restart loses it. With the roster's `names`, the log has an identity and survives
    edits of the roster. The node adds the state machines for reports and locks to `machines`. The other arguments
    and the errors are as for `LogHost`.
    """

    named_replica = SkippingReplica

    def __init__(
        self,
        own: int,
        count: int,
        config: LogConfig,
        rate: int,
        mesh: Post,
        storage: LogStorage | None = None,
        machines: Mapping[str, Machine] = MappingProxyType({}),
        alone_after: int = 0,
        names: Sequence[str] = (),
        premises: Premises | None = None,
    ) -> None:
        locks = Semaphores(dict.fromkeys(config.locks, 1))
        machines = {REPORTS: Reports(), **machines, **({LOCKS: locks} if config.locks else {})}
        storage = MemoryStorage(config.config(count)) if storage is None else storage
        roster = Roster(names, config.config(count)) if names else None
        super().__init__(own, config.settings, storage, self._fenced(machines), alone_after, roster, premises)
        self.mesh = mesh
        self._config = config
        self._rate = rate
        self.faults = 0  # malformed or misattributed messages
        self.unidentified = 0  # messages that name no log, as those of 0.1.0 and 0.2.0
        self.shed = 0  # forwarded commands dropped because the backlog was full
        self.reads: list[int] = []  # tokens of the reads served in this tick
        self.outcomes: list[Outcome] = []  # of the commands applied in this tick
        self.anew = False  # the log was set aside in this tick
        self.locks = LockClient(own, config.lock_lease, locks)
        if config.locks:
            self.attach(LOCKS, self.locks)
            self.locks.submit = lambda command: self.ask(pack(LOCKS, command))  # refuses one that is too long
        self._succession = self._replacement(config) if config.replace else None
        if roster is not None:
            roster.elects = self._succession is None
        self._read: int | None = None
        self._barrier = ReadBarrier(config.settings.heartbeat_ticks)
        self._next_read = 0  # tick at which a robot that is behind asks again
        self._received: list[Message] = []
        self._commands: list[Forward] = []  # backlog of forwarded commands
        self._queued_at = 0  # last tick in which this member, as the leader, had a queue
        self._calm_at = 0  # and the last in which it had had none for a while
        self._reordering = ReorderBuffer(2 * config.mesh.gap)

    def attach(self, machine: str, client: LogClient) -> None:
        """Add the client of a state machine. The locks of applications yield to it in the request queue."""
        super().attach(machine, client)
        if LOCKS in self.clients:
            self.clients[LOCKS] = self.clients.pop(LOCKS)

    # hooks for subclasses

    def _replacement(self, config: LogConfig) -> VoterReplacement:
        """Return the policy that replaces voters."""
        return VoterReplacement(self._own, len(config.voters), config.replace, config.computers)

    def _fenced(self, machines: Mapping[str, Machine]) -> Mapping[str, Machine]:
        """Return the state machines, wrapped in any guards that commands must pass."""
        return machines

    # each tick

    def begin(self, tick: int) -> None:
        """Advance to a tick; the first call starts the replica from storage."""
        if self._replica is None:
            self.start(np.random.default_rng([self._own, tick]))
        super().begin(tick)

    def take_in(self, origin: int, payload: bytes) -> bool:
        """Queue a message from the mesh; an invalid one is counted in `faults` or `unidentified`."""
        message = try_decode(_decoder, payload)
        if message is None or message.sender != origin:
            self.faults += 1
        elif message.log == UNKNOWN and self.roster is not None:
            self.unidentified += 1
        else:
            self._received.append(msgspec.structs.replace(message, to=self._own))
        return True

    def ask(self, command: bytes, *, hurries: bool = False) -> bool:
        """Queue a command for proposal; return False if it is too long or the queue is full."""
        fits = len(command) + SESSION <= self._config.settings.message_bytes
        return fits and self._requests.ask(command, hurries=hurries)

    def act(self) -> None:
        """Step the replica, and send its messages. While its disk is far behind, it pauses and messages are lost.

        After an error that is neither its disk's nor that of an entry which may yet be skipped, it stops for good and
        passes the error on: the state machines may differ from those of other replicas, and no snapshot must replace
        the stored entries.
        """
        replica, received = self._replica, self._received
        self.reads = []
        self.outcomes = []
        self.anew = False
        if replica is not None and not replica.stopped and not replica.is_congested():
            replica.node.state.crowded = self.mesh.lags
            try:
                output = self.step(received)
                self.reads = output.reads
                self.outcomes = output.outcomes
                self.anew = output.anew
                self._post(output.messages)
            except StorageError as error:
                replica.stopped = error
            except Exception as error:
                replica.stopped = StorageError(f"at or after entry {self._machines.index}: {described(error)}")
                raise
        if self.reads:
            self._barrier.note_served(self.reads)
        self._received = []
        if self.leads and (self._commands or self.state.crowded):
            self._queued_at = self._tick
        elif self._tick - self._queued_at > _CALM_S * self._rate:
            self._calm_at = self._tick

    @property
    def stopped(self) -> str:
        """Why the replica has stopped until the next restart, or ''."""
        return "" if self._replica is None or self._replica.stopped is None else str(self._replica.stopped)

    @property
    def has_other_premises(self) -> bool:
        """Whether the replica has stopped because the log that it has received does not suit the robot's folder."""
        return self._replica is not None and isinstance(self._replica.stopped, PremiseError)

    @property
    def failed(self) -> int:
        """The index of the entry that this replica cannot apply and has not skipped, or 0."""
        return self._replica.failed if isinstance(self._replica, SkippingReplica) else 0

    @property
    def entry_error(self) -> Exception | None:
        """The exception of the last entry that has failed, or None."""
        return self._replica.error if isinstance(self._replica, SkippingReplica) else None

    def last_skipped(self, machine: str) -> int:
        """Return the index of the last entry for a state machine that the log has skipped, or 0."""
        return self._machines.skipped.get(machine, 0)

    @property
    def recent_leader(self) -> int | None:
        """The leader, if this replica is running and has heard it within an election timeout."""
        replica = self._replica
        if replica is None or replica.stopped or self.failed or replica.is_congested():
            return None
        return replica.node.state.leader if replica.node.trusts_leader() else None

    def want(self, commands: Iterable[bytes], read: int | None) -> None:
        """Queue this tick's commands, and a read with a token that was never used before."""
        for command in commands:
            self.ask(command)
        self._read = read

    def confirm(self, since: int) -> Currency:
        """Answer a station that asks whether this replica is current; see `ReadBarrier.answer`."""
        return self._barrier.answer(since, self._tick)

    def _admitted(self, received: Iterable[Message]) -> list[Message]:
        """Return the messages to pass to the replica now.

        Forwarded commands wait while the mesh is congested and are then appended and sent as a batch, so a leader that
        is short of byte budget sends fewer, longer messages.
        """
        now: list[Message] = []
        for message in received:
            if not isinstance(message, Forward):
                now.append(message)
            elif message not in self._commands:
                self._commands.append(message)
        if len(self._commands) > BACKLOG:
            self.shed += len(self._commands) - BACKLOG  # their senders retry
            del self._commands[BACKLOG:]
        if not self._commands or self.mesh.lags or self._owes_repairs:
            return now
        room = _BATCH * self._config.settings.message_bytes
        while self._commands and room > 0:
            room -= len(self._commands[0].data)
            now.append(self._commands.pop(0))
        return now

    def _deliver(self, replica: Replica, received: Iterable[Message]) -> None:
        for message in self._reordering.ordered(self._admitted(received), replica.node.state, self._tick):
            if not isinstance(message, Forward):
                replica.node.step(message)
            elif fresh := self._deduplicate(replica, message.data, message.sender):
                replica.node.step(msgspec.structs.replace(message, data=fresh))

    def _propose(self, replica: Replica) -> None:
        """Propose this robot's report and commands, then any change of voters, then its read."""
        if isinstance(replica, SkippingReplica) and replica.failed:
            replica.testify(retry_ticks(self._settings))
            return
        every = self._config.report
        if every and (self._tick + self._own) % every == 0 and not self._requests:
            self._requests.ask(pack(REPORTS, pack_report(Report(self._own, self._tick))))
        super()._propose(replica)
        if self._succession is not None:
            self._succession.note_heard({message.sender for message in self._received}, self._tick)
            self._succession.act(replica.node, self._tick)
        # The replies to several robots that are catching up would take all of the leader's radio, and starve them.
        is_behind = len(replica.node.state.reads) >= UNSERVED
        read = self._tick if self._barrier.request(self._tick) and self._read is None else self._read
        if read is not None and not (is_behind and self._tick < self._next_read):
            replica.node.read(read)
            self._next_read = self._tick + self._config.settings.election_ticks

    def _match(self, outcomes: list[Outcome]) -> list[Answer]:
        """Also drop orders that another robot has committed first, which would delay this robot's own commands."""
        answers = super()._match(outcomes)
        if answers:
            self._requests.thin(lambda command: self._machines.shorten(command, ()) != command)
        return answers

    def _deduplicate(self, replica: Replica, data: bytes, proposer: int) -> bytes:
        """Return what the leader should append for a command; b'' if the log already has it.

        A client retries until it sees the result. On a slow network the duplicates would dominate the log and delay the
        very entries that answer them. Content that another robot has already proposed is stripped too.
        """
        lead, log = replica.node.lead, replica.node.state.log
        if lead is None:
            return data
        progress = lead.followers.get(proposer)
        known = log.commit if progress is None else min(progress.match, log.commit)
        in_flight = [entry.data for entry in log.between(max(known, log.base) + 1, log.last)]
        request = None if data in in_flight else read_entry(data)
        if isinstance(request, Command):
            waiting = [entry.data for entry in log.between(log.applied + 1, log.last)]
            short = self._machines.shorten(request.data, waiting)
            data = pack_entry(msgspec.structs.replace(request, data=short))
        return b"" if data in in_flight else data

    def take_lock(self, lock: str) -> int:
        """Request a lock without blocking, until it is released; return its fencing token if it is held, else 0."""
        self.locks.wanted.add(lock)
        return self.locks.token(lock, self._tick)

    def _post(self, messages: Iterable[Message]) -> None:
        """Send messages, merging those that differ only in their recipient."""
        to: dict[bytes, list[int]] = {}
        for message in messages:
            to.setdefault(_encoder.encode(msgspec.structs.replace(message, to=_NOBODY)), []).append(message.to)
        for payload, robots in to.items():
            self.mesh.send(robots, payload)

    def standing(self, names: Sequence[str]) -> LogStatus | None:
        """Return this robot's view of the log, with robot names; None before the first tick."""
        if self._replica is None:
            return None
        state = self._replica.node.state
        return _shared_status(
            leader="" if state.leader is None else names[state.leader],
            term=state.term,
            commit=state.log.commit,
            index=self._machines.index,
            digest=self._machines.digest.hex(),
            stopped=self.stopped,
            waits=_waits(state),
            identity=identity_text(state.identity) if isinstance(state, NamedState) else "",
            notice=self.notice,
            trouble=self.trouble or OVERLOAD * (self._queued_at - self._calm_at > OVERLOAD_S * self._rate),
        )


_shared_status = lru_cache(maxsize=64)(LogStatus)  # it rarely changes, and a frozen dataclass is slow to build


def _waits(state: State) -> str:
    """Return why this voter cannot vote yet, or why the log has not started, or ''."""
    config, own = state.members.current, state.own
    if own in config.voters and not state.knows(config.disks, state.log.last):
        return "its disk is new: it votes once the other voters have readmitted it"
    if own in config.learners and config.disk_of(own):
        return "its disk is new: it votes once it has caught up with the log"
    if own in config.voters and state.disk and state.log.last == 0:
        count = len(config.voters)
        return (
            f"the log has not begun: it needs {founding_quorum(count)} of its {count} voters, or fewer after a timeout"
            " if they have not restarted; start the missing ones"
        )
    return ""
