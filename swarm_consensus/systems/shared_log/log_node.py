"""A robot's node of the replicated log: connects its Raft replica and state machines to the mesh.

A few robots vote. The others are learners, which receive all entries but count towards no quorum. Identical messages to
several robots are sent once, as a multicast. The robot's motion control never waits for the log.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from types import MappingProxyType
from typing import Protocol

import msgspec
import numpy as np
from msgspec import Raw

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.machines import Machines, Report, Reports, pack, pack_report, unpack
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.quorum import founding_quorum
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Config, Forward, Message
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.raft.state import State
from swarm_consensus.agreement.replica import LogStorage, Replica
from swarm_consensus.agreement.requests import Requests
from swarm_consensus.agreement.semaphore import Semaphores
from swarm_consensus.agreement.sessions import Command, Machine, Outcome, Sessions
from swarm_consensus.agreement.sessions import pack as pack_entry
from swarm_consensus.agreement.sessions import unpack as read_entry
from swarm_consensus.agreement.trigger import MissedRule, Times
from swarm_consensus.agreement.turns import LOCKS, LockClient
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.mesh import MeshSettings
from swarm_consensus.robot.devices import Devices
from swarm_consensus.robot.state import LogStatus
from swarm_consensus.systems.charging.docks import DockConfig
from swarm_consensus.systems.charging.permits import PERMITS, DockPermits
from swarm_consensus.systems.jobs.worker import JOBS, Condition, Jobs, Values, nothing
from swarm_consensus.systems.shared_log.replacement import VoterReplacement

BACKLOG = 64  # forwarded commands that are queued while the mesh is congested
ROUND_TRIPS = 3  # after which a command is proposed again
SESSION = 32  # maximum bytes that the session and sequence number add to a command
SLEPT = 4  # election timeouts; a longer time jump counts as this long, since all timers have expired by then
SET_S = 86_400  # s; a longer jump means that the clock was set, and after a shorter one missed jobs are caught up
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
    jobs: tuple[tuple[str, Times], ...] = ()  # scheduled jobs, with times in s from tick 0
    replace: int = 0  # ticks without a message after which a learner replaces a voter; 0: never
    permits: DockConfig | None = None  # None if there are no dock permits
    conditions: tuple[tuple[str, Condition], ...] = ()  # jobs triggered by a condition
    missed: tuple[tuple[str, MissedRule], ...] = ()  # by job: policy for missed occurrences
    locks: tuple[str, ...] = ()  # locks available to applications
    lock_lease: LeaseSettings = LeaseSettings()
    members: tuple[int, ...] | None = None  # voters and learners; None: the whole roster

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


class LogNode:
    """One robot's replica of the log.

    In each tick call `begin`, `take_in` for every message from the mesh, then `act`.

    Parameters
    ----------
    own, count
        Robot index and size of the roster.
    rate
        Ticks per second.
    mesh
        Transport; the caller steps it.
    storage
        None keeps the log in memory, so that a restart loses it.
    machines
        Additional state machines by name, each in its initial state.
    devices
        Authenticates the replies of job executors; if it is None, all are accepted.
    alone_after
        As in `swarm_consensus.agreement.raft.node.Node`, ticks.

    Raises
    ------
    StorageError
        If the stored log is unreadable or was written for other docks.
    """

    def __init__(
        self,
        own: int,
        count: int,
        orders: LogConfig,
        rate: int,
        mesh: Post,
        storage: LogStorage | None = None,
        machines: Mapping[str, Machine] = MappingProxyType({}),
        devices: Devices | None = None,
        alone_after: int = 0,
    ) -> None:
        self.mesh = mesh
        self._alone_after = alone_after
        self.faults = 0  # malformed or misattributed messages
        self.shed = 0  # forwarded commands dropped because the backlog was full
        self._own = own
        self._orders = orders
        self._rate = rate
        patience = orders.settings.election_ticks
        self._jobs = Jobs(own, orders.jobs, orders.conditions, rate, patience, devices, orders.missed)
        self.has_jobs = bool(orders.jobs or orders.conditions)
        self._succession = self._replacement(orders) if orders.replace else None
        behind: dict[str, Machine] = {"reports": Reports(), JOBS: self._jobs.triggers, **machines}
        self.permits: DockPermits | None = None
        semaphores = Semaphores({} if orders.permits is None else orders.permits.counts)
        if orders.permits is not None:
            behind[PERMITS] = semaphores
            self.permits = self._dealings(orders.permits, semaphores)
        self.locks: LockClient | None = None
        if orders.locks:
            behind[LOCKS] = named = Semaphores(dict.fromkeys(orders.locks, 1))
            self.locks = LockClient(own, orders.lock_lease, named, lambda data: self.ask(pack(LOCKS, data)))
        self._machines = Machines(self._fenced(behind))
        self._requests = Requests(own, again=ROUND_TRIPS * 2 * max(orders.settings.delay_ticks, 1))
        self._storage: LogStorage = MemoryStorage(orders.config(count)) if storage is None else storage
        Sessions(self._machines).restore(self._storage.load().snapshot.state)  # fail now rather than in flight
        if name := semaphores.shrunk:
            raise StorageError(
                f"the stored log has more permits for '{name}' than the dock has places; docks cannot change "
                "during a log: give all robots a new folder for it"
            )
        self._replica: Replica | None = None
        self.reads: list[int] = []  # tokens of the reads served in this tick
        self.outcomes: list[Outcome] = []  # of the commands applied in this tick
        self._read: int | None = None
        self._tick = 0
        self._missed = 0  # ticks by which to advance the replica
        self._heard: list[Message] = []
        self._commands: list[Message] = []  # backlog of forwarded commands

    # hooks for subclasses

    def _replacement(self, orders: LogConfig) -> VoterReplacement:
        """Return the policy that replaces voters."""
        return VoterReplacement(self._own, len(orders.voters), orders.replace)

    def _dealings(self, orders: DockConfig, semaphores: Semaphores) -> DockPermits:
        """Return this robot's permit client."""
        return DockPermits(self._own, orders, semaphores)

    def _fenced(self, machines: dict[str, Machine]) -> Mapping[str, Machine]:
        """Return the state machines, wrapped in any guards that commands must pass."""
        return machines

    # each tick

    def begin(self, tick: int) -> None:
        """Advance to a tick; the first call starts the replica from storage."""
        if self._replica is None:
            # election timeouts must differ between robots and between starts
            rng = np.random.default_rng([self._own, tick])
            settings, sessions, alone = self._orders.settings, Sessions(self._machines), self._alone_after
            self._replica = Replica(self._own, settings, self._storage, sessions, rng, alone_after=alone)
            self._tick = tick - 1
            self._jobs.start(tick)
            if self.locks is not None:
                self.locks.start(tick)
        # a clock that is set just after boot may jump by months, for which no job was due
        most = SLEPT * self._orders.settings.election_ticks
        if tick - self._tick > most:
            self._jobs.start(tick, was_set=tick - self._tick > SET_S * self._rate)
        self._missed = min(max(tick - self._tick, 0), most)
        self._tick = max(tick, self._tick)
        if self.permits is not None:
            self.permits.begin(tick)

    def hear_executor(self, packet: bytes) -> None:
        """Handle a packet from a job executor."""
        self._jobs.take_ruling(packet, self._tick // self._rate)

    def take_in(self, origin: int, payload: bytes) -> bool:
        """Queue a message from the mesh; an invalid one is counted in `faults`."""
        message = _read(payload)
        if message is None or message.sender != origin:
            self.faults += 1
        else:
            self._heard.append(msgspec.structs.replace(message, to=self._own))
        return True

    def ask(self, command: bytes, *, hurries: bool = False) -> bool:
        """Queue a command for proposal; return False if it is too long or the queue is full."""
        fits = len(command) + SESSION <= self._orders.settings.message_bytes
        return fits and self._requests.ask(command, hurries=hurries)

    def act(self, values: Values = nothing) -> None:
        """Step the replica: first the elapsed ticks, then received messages, then own proposals."""
        replica, received = self._replica, self._heard
        self.reads, self.outcomes, self._heard = [], [], []
        if replica is None or replica.stopped:
            return
        replica.node.state.crowded = self.mesh.lags
        for _ in range(self._missed):
            replica.node.tick()
        for message in self._admitted(received):
            if not isinstance(message, Forward):
                replica.node.step(message)
            elif fresh := self._unsaid(replica, message.data, message.sender):
                replica.node.step(msgspec.structs.replace(message, data=fresh))
        self._ask(replica, values)
        if self._succession is not None:
            self._succession.note_heard({message.sender for message in received}, self._tick)
            self._succession.act(replica.node, self._tick)
        if self._read is not None:
            replica.node.read(self._read)
        try:
            output = replica.pump()
        except StorageError:
            return  # `stopped` has the reason; the robot continues without the log
        self.reads, self.outcomes = output.reads, output.outcomes
        self._post(output.messages)
        for answer in self._requests.match(output.outcomes):
            if self.permits is not None:
                self.permits.answered(answer.data)
            found = unpack(answer.data)
            if self.locks is not None and found is not None and found[0] == LOCKS:
                self.locks.answered(found[1])

    def want(self, commands: Iterable[bytes], read: int | None) -> None:
        """Queue this tick's commands, and a read with a token that was never used before."""
        for command in commands:
            self.ask(command)
        self._read = read

    def _admitted(self, received: Iterable[Message]) -> list[Message]:
        """Return the messages to pass to the replica now.

        Forwarded commands wait while the mesh is congested and are then appended and sent as a batch, so a leader that
        is short of byte budget sends fewer, longer messages.
        """
        now: list[Message] = []
        for message in received:
            (self._commands if isinstance(message, Forward) else now).append(message)
        if len(self._commands) > BACKLOG:
            self.shed += len(self._commands) - BACKLOG  # their senders retry
            del self._commands[BACKLOG:]
        if not self.mesh.lags:
            now += self._commands
            self._commands = []
        return now

    def _ask(self, replica: Replica, values: Values) -> None:
        """Propose this robot's commands."""
        every = self._orders.report
        if every and (self._tick + self._own) % every == 0 and not self._requests:
            self._requests.ask(pack("reports", pack_report(Report(self._own, self._tick))))
        if self.has_jobs:
            for request in self._jobs.act(self._tick, replica.node.lead is not None, values):
                self._requests.ask(pack(JOBS, request))
        if self.permits is not None:
            for command in self.permits.due(replica.node.lead is not None):
                if not self._requests.ask(command):
                    self.permits.answered(command)  # the queue is full
        if self.locks is not None:
            self.locks.act(self._tick, replica.node.lead is not None)
        data = self._requests.due(self._tick)
        fresh = b"" if data is None else self._unsaid(replica, data, self._own)
        if fresh and not replica.node.propose(fresh):
            self._requests.failed()

    def _unsaid(self, replica: Replica, data: bytes, asker: int) -> bytes:
        """Return what the leader should append for a command; b'' if the log already has it.

        A client retries until it sees the result. On a slow network the duplicates would dominate the log and delay the
        very entries that answer them. Content that another robot has already proposed is stripped too.
        """
        lead, log = replica.node.lead, replica.node.state.log
        if lead is None:
            return data
        progress = lead.followers.get(asker)
        known = log.commit if progress is None else min(progress.match, log.commit)
        under_way = [entry.data for entry in log.between(max(known, log.base) + 1, log.last)]
        request = None if data in under_way else read_entry(data)
        if isinstance(request, Command):
            waiting = [entry.data for entry in log.between(log.applied + 1, log.last)]
            short = self._machines.shorten(request.data, waiting)
            data = pack_entry(msgspec.structs.replace(request, data=short))
        return b"" if data in under_way else data

    def take_lock(self, lock: str) -> int:
        """Request a lock without blocking, until it is released; return its fencing token if it is held, else 0."""
        assert self.locks is not None
        self.locks.wanted.add(lock)
        return self.locks.token(lock, self._tick)

    @property
    def state(self) -> State:
        """The replica's state; before the first tick, the stored state."""
        if self._replica is None:
            return State(self._own, self._orders.settings, self._storage.load())
        return self._replica.node.state

    def efforts(self, room: int) -> tuple[Raw, ...]:
        """Return this tick's messages to job executors, at most `room` bytes."""
        return self._jobs.efforts(room)

    def _post(self, messages: Iterable[Message]) -> None:
        """Send messages, merging those that differ only in their recipient."""
        to: dict[bytes, list[int]] = {}
        for message in messages:
            to.setdefault(_encoder.encode(msgspec.structs.replace(message, to=_NOBODY)), []).append(message.to)
        for payload, robots in to.items():
            self.mesh.send(robots, payload)

    def close(self) -> None:
        """Close the storage."""
        self._storage.close()

    def standing(self, names: Sequence[str]) -> LogStatus | None:
        """Return this robot's view of the log, with robot names; None before the first tick."""
        if self._replica is None:
            return None
        state, stopped = self._replica.node.state, self._replica.stopped
        return LogStatus(
            leader="" if state.leader is None else names[state.leader],
            term=state.term,
            commit=state.log.commit,
            index=self._machines.index,
            digest=self._machines.digest.hex(),
            stopped="" if stopped is None else str(stopped),
            waits=_waits(state),
        )


def _waits(state: State) -> str:
    """Return why this voter cannot vote yet, or why the log has not started, or ''."""
    config, own = state.members.current, state.own
    if own in config.voters and not state.knows(config.disks, state.log.last):
        return "its disk is new: it votes once the others have taken it in"
    if own in config.learners and config.disk_of(own):
        return "its disk is new: it votes once it has the log"
    if own in config.voters and state.disk and state.log.last == 0:
        count = len(config.voters)
        return (
            f"the log has not begun: that takes {founding_quorum(count)} of its {count} voters, or some time with fewer"
        )
    return ""


def _read(payload: bytes) -> Message | None:
    try:
        return _decoder.decode(payload)
    except UNREADABLE:
        return None
