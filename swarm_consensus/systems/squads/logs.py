"""The two kinds of log with squads: each squad's own, and the delegates' root log. Both are `LogNode` instances.

A robot is permanently either a delegate or a possible squad voter, so no robot ever votes in both kinds. Each robot
ensures by itself that it belongs to one squad's log at a time (`member`).
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from hashlib import blake2b
from types import MappingProxyType

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.machines import JOBS, PERMITS, pack, unpack
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.quorum import has_majority
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Config, Ready, Saved
from swarm_consensus.agreement.replica import LogStorage
from swarm_consensus.agreement.semaphore import Semaphores
from swarm_consensus.agreement.sessions import Command, Machine, Open, Outcome
from swarm_consensus.agreement.sessions import pack as pack_request
from swarm_consensus.agreement.trigger import Triggers
from swarm_consensus.errors import try_decode
from swarm_consensus.robot.devices import Devices
from swarm_consensus.robot.disk import Disk
from swarm_consensus.systems.charging.permits import check_stored
from swarm_consensus.systems.jobs.worker import JobClient
from swarm_consensus.systems.shared_log.log_node import SESSION, LogConfig, LogNode, Post
from swarm_consensus.systems.shared_log.replacement import VoterReplacement, next_config
from swarm_consensus.systems.squads.barriers import BARRIERS, Barriers
from swarm_consensus.systems.squads.global_state import GlobalChange, SquadConfig
from swarm_consensus.systems.squads.ledger import (
    SQUAD,
    CommonMachine,
    OwnedByAll,
    OwnJobs,
    OwnPermits,
    SquadLedger,
    Wish,
)
from swarm_consensus.systems.squads.ledger import pack as pack_entry
from swarm_consensus.systems.squads.permits import SquadPermits
from swarm_consensus.utilities.receipts import Receipt

VOTERS = 5  # per squad; with fewer non-delegates, the largest possible odd number
GUESTS = 2**40  # ticks added to the nonce of the guest session, to keep it unique
KEY = 8  # bytes of a change's deduplication key
AROUND = 48  # maximum overhead of a global change, bytes
SMALL = 64  # entries between snapshots of a `SmallLog`, whose file is rewritten at every write
QUEUE = 64  # maximum queued requests from robots of other squads
SUM = 16  # bytes of the checksum that precedes the data
_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(Saved)


def small(log: LogConfig) -> LogConfig:
    """Adapt a log's configuration to storage in a `SmallLog`."""
    return replace(log, settings=replace(log.settings, snapshot_entries=SMALL))


def log_config(config: SquadConfig, squad: int) -> LogConfig:
    """Return the initial configuration of a squad's log."""
    able = [robot for robot in config.squads[squad] if robot not in config.delegates]
    most = min(VOTERS, len(able))
    return replace(config.log, voters=tuple(able[: most - (most % 2 == 0)]), members=config.squads[squad])


def root_config(config: SquadConfig) -> LogConfig:
    """Return the configuration of the root log: each squad's first delegate founds it, and timeouts are longer."""
    first = tuple([next(robot for robot in squad if robot in config.delegates) for squad in config.squads])
    everybody = tuple(sorted(config.delegates))
    usual, times = config.log.settings, config.farther
    settings = replace(
        usual,
        election_ticks=usual.election_ticks * times,
        heartbeat_ticks=usual.heartbeat_ticks * times,
        delay_ticks=usual.delay_ticks * times,
    )
    return small(LogConfig(first, settings, config.log.mesh, replace=config.log.replace * times, members=everybody))


def root_voters(squads: Sequence[Sequence[int]]) -> set[int]:
    """Return the voters of the root log, given each squad's delegates in order of preference.

    All delegates vote, so that any minority of them may fail at once. If a minority of the squads would then hold half
    of the votes, each squad gets one vote instead, because whole squads are partitioned more often.
    """
    counts = sorted(map(len, squads), reverse=True)
    is_even = 2 * sum(counts[: (len(counts) - 1) // 2]) < sum(counts)
    return {robot for squad in squads for robot in (squad if is_even else squad[:1])}


class _SquadMembership(VoterReplacement):
    """Keeps a squad log's members equal to the squad in the global state; delegates are never promoted."""

    def __init__(self, own: int, config: LogConfig, log: SquadLog) -> None:
        super().__init__(own, len(config.voters), config.replace)
        self._log = log

    def _next(self, config: Config, heard: set[int], fit: set[int]) -> Config | None:
        ledger, voters, learners = self._log.ledger, set(config.voters), set(config.learners)
        mine = {*ledger.state.members(ledger.squad), self._own}
        left = sorted(voters - mine)
        if left and len(voters) > 1 and has_majority(voters - {left[0]}, {self._own, *heard}):
            return members(sorted(voters - {left[0]}), sorted(learners))
        if learners != mine - voters:
            return members(sorted(voters), sorted(mine - voters))
        return next_config(config, self._own, heard, fit - self._log.delegates, self._wanted, patient=self._patient)


class SquadLog(LogNode):
    """One robot's replica of its squad's log.

    `permits` is the robot's permit client, which outlives a change of squads, or None without docks. `machines` are the
    state machines that all squads replicate, each in its initial state. `devices` authenticates the replies of job
    executors. The other arguments are as for `LogNode`.
    """

    ledger: SquadLedger

    def __init__(
        self,
        own: int,
        squad: int,
        config: SquadConfig,
        own_log: LogConfig,
        rate: int,
        post: Post,
        storage: LogStorage,
        permits: SquadPermits | None,
        machines: Mapping[str, CommonMachine] = MappingProxyType({}),
        devices: Devices | None = None,
        alone_after: int = 0,
    ) -> None:
        self._common = machines
        self.squad, self.delegates = squad, config.delegates
        self._squads = config
        self.jobs = JobClient(own, config.log.jobs, rate, own_log.settings.election_ticks, devices)
        self._semaphores = None if config.log.permits is None else Semaphores(config.log.permits.counts)
        self._guests: list[bytes] = []
        self._session = self._nonce = self._number = self._asked = 0
        count = sum(map(len, config.squads))
        super().__init__(own, count, own_log, rate, post, storage, machines, alone_after)
        self.jobs.worker.is_ours = self.ledger.owns
        self.attach(JOBS, self.jobs)
        if permits is not None and self._semaphores is not None:
            check_stored(self._semaphores)
            permits.settle(self._semaphores, self.ledger)
            self.attach(PERMITS, permits)

    def _replacement(self, config: LogConfig) -> VoterReplacement:
        return _SquadMembership(self._own, config, self)

    def _fenced(self, machines: Mapping[str, Machine]) -> Mapping[str, Machine]:
        semaphores, triggers, common = self._semaphores, self.jobs.worker.triggers, self._common
        machines = {**machines, JOBS: triggers, **({} if semaphores is None else {PERMITS: semaphores})}
        self.ledger = ledger = SquadLedger(self.squad, self._squads, semaphores, triggers, machines, common)
        fenced = {**machines, SQUAD: ledger, JOBS: OwnJobs(triggers, ledger)}
        fenced |= {name: OwnedByAll(machine) for name, machine in common.items()}
        if semaphores is not None:
            fenced[PERMITS] = OwnPermits(semaphores, ledger)
        return fenced

    @property
    def voters(self) -> Collection[int]:
        """The voters, as far as this robot knows."""
        return self.state.members.current.voters

    def ask(self, command: bytes, *, hurries: bool = False) -> bool:
        """Queue a command. One for a shared state machine becomes a change request, which commits at a barrier."""
        name, data = unpack(command) or ("", b"")
        machine = self._common.get(name)
        if machine is None:
            return super().ask(command, hurries=hurries)
        key = blake2b(name.encode() + machine.subject(data), digest_size=KEY).digest()
        return self.request_change(GlobalChange(name, data, key, machine.hurries(data)))

    def request_change(self, change: GlobalChange) -> bool:
        """Request a global change."""
        command = pack(SQUAD, pack_entry(Wish(change)))
        return change.key in self.ledger.wishes or super().ask(command, hurries=change.hurries)

    def bring(self, command: bytes) -> None:
        """Queue a request from a robot of another squad. It may be dropped; the sender retries."""
        fits = len(command) + SESSION <= self._config.settings.message_bytes
        if fits and command not in self._guests and len(self._guests) < QUEUE:
            self._guests.append(command)

    def serve(self) -> None:
        """As leader, propose all queued guest requests at once, in a separate session."""
        replica = self._replica
        for outcome in self.outcomes:
            self._note(outcome)
        if replica is None or not self.leads or replica.stopped:
            self._guests, self._session, self._nonce = [], 0, 0
        elif self._session:
            for command in self._guests:
                self._number += 1
                replica.node.propose(pack_request(Command(self._session, self._number, command)))
            self._guests = []
        elif self._guests and (not self._nonce or self._tick - self._asked > self._config.settings.election_ticks):
            self._nonce, self._asked = (self._tick + GUESTS) * 256 + self._own, self._tick
            replica.node.propose(pack_request(Open(self._nonce)))

    def _note(self, outcome: Outcome) -> None:
        if outcome.verdict == "opened" and outcome.number == self._nonce:
            self._session, self._number = outcome.session, 0
        elif outcome.verdict == "expired" and outcome.session == self._session:
            self._session = self._nonce = 0


class _RootMembership(VoterReplacement):
    """Gives the root log's votes to the delegates that respond; see `root_voters`."""

    def __init__(self, own: int, config: SquadConfig, silence: int) -> None:
        super().__init__(own, len(config.squads), silence)
        self._squads = [config.delegates.intersection(squad) for squad in config.squads]

    def _next(self, config: Config, heard: set[int], fit: set[int]) -> Config | None:
        voters = set(config.voters)
        able = {self._own, *fit, *(voters if self._patient else voters & heard)}
        ranked = sorted(able | voters, key=lambda robot: (robot != self._own, robot not in voters, robot))
        squads = [[robot for robot in ranked if robot in squad] for squad in self._squads]
        # a squad without a responsive delegate keeps one vote
        target = root_voters([[robot for robot in squad if robot in able] or squad[:1] for squad in squads])
        return next_config(config, self._own, heard, fit & target, len(target), voters - target, patient=True)


class RootLog(LogNode):
    """One delegate's replica of the root log; the arguments are as for `SquadLog`."""

    def __init__(
        self, own: int, config: SquadConfig, rate: int, post: Post, storage: LogStorage, alone_after: int = 0
    ) -> None:
        self.barriers, self._squads = Barriers(config), config
        machines: dict[str, Machine] = {BARRIERS: self.barriers, JOBS: Triggers(())}  # every stored log has jobs
        count = sum(map(len, config.squads))
        super().__init__(own, count, root_config(config), rate, post, storage, machines, alone_after=alone_after)

    def _replacement(self, config: LogConfig) -> VoterReplacement:
        return _RootMembership(self._own, self._squads, config.replace)


class SmallLog(MemoryStorage):
    """A log with the initial members `config`, stored in the file `name`.

    It suits little traffic: the file is replaced as a whole at each write.

    A new file gets a number before the log starts (`begin`), so that the other members can detect lost storage.

    Raises
    ------
    StorageError
        If the file exists and is corrupt.
    """

    def __init__(self, files: Disk, name: str, config: Config) -> None:
        super().__init__(config)
        self._files, self._name = files, name
        self._last: Receipt = None
        data = files.load(name)
        if data is None:
            return
        saved = try_decode(_decoder, data[SUM:]) if data[:SUM] == _sum(data[SUM:]) else None
        if saved is None:
            raise StorageError(f"{name} was altered or damaged; delete it, and the other robots will readmit this one")
        self._restore(saved)

    def begin(self, number: int) -> None:
        """Give a new file a number that no earlier file of this robot had."""
        if not self._disk:
            self._disk = number
            self._write()

    def save(self, ready: Ready) -> Receipt:
        if ready.is_persistent:
            self._persist(ready)
            self._write()
        return self._last

    def _write(self) -> None:
        data = _encoder.encode(self.load())
        self._last = self._files.save(self._name, _sum(data) + data)


def _sum(data: bytes) -> bytes:
    return blake2b(data, digest_size=SUM).digest()
