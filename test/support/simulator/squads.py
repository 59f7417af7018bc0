"""Seeded simulation of squads under clock offsets, packet loss, partitions and crashes, with invariant checks.

Motion is not simulated. Each robot occasionally requests a dock and uses it while its lease is valid by its own clock.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, field

import msgspec
import numpy as np

from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.machines import pack
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.schedule import Every
from swarm_consensus.agreement.storage import NUMBERED
from swarm_consensus.agreement.trigger import Executor, JobRuling, pack_ruling
from swarm_consensus.network.frame import Note
from swarm_consensus.network.mesh_parts import UNKNOWN
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.systems.charging.docks import DockConfig
from swarm_consensus.systems.jobs.worker import JobConfig, read_effort
from swarm_consensus.systems.squads.global_state import TERM, GlobalState, SquadConfig, SquadLogConfig
from swarm_consensus.systems.squads.logs import log_config
from swarm_consensus.systems.squads.member import SquadMember
from swarm_consensus.systems.squads.messages import MARK, ROOT, WORDS


@dataclass(frozen=True)
class Pace:
    """Durations in ticks. A coarse pace is cheaper to simulate; a fine pace has more interleavings."""

    rate: int = 10  # ticks per second, for job schedules
    settings: Settings = Settings(election_ticks=20, heartbeat_ticks=4, delay_ticks=2, snapshot_entries=60)
    lease: LeaseSettings = LeaseSettings(lease_ticks=50, renew_ticks=8, delay_ticks=15)
    alone: int = 150  # wait before a majority starts a log without the others
    drift: int = 3  # maximum clock offset
    latest: int = 3  # maximum latency
    replace: int = 60  # timeout after which an unresponsive voter is replaced
    barrier: int = 100
    wait: int = 40
    uses: tuple[int, int] = (50, 200)  # range of durations of a dock request


FINE = Pace()
COARSE = Pace(
    rate=2,
    settings=Settings(election_ticks=8, heartbeat_ticks=1, delay_ticks=1, snapshot_entries=40),
    lease=LeaseSettings(lease_ticks=16, renew_ticks=3, delay_ticks=4),
    alone=40,
    drift=1,
    latest=1,
    replace=20,
    barrier=30,
    wait=10,
    uses=(15, 60),
)
NOTICES = "notices"  # a state machine shared by all squads
HURRIED = b"halt"  # prefix of urgent changes, which are proposed first
_notes = msgspec.msgpack.Decoder(Note)


def squad_config(
    squads: int = 3, size: int = 5, docks: int = 3, jobs: int = 2, barrier: int = 0, pace: Pace = FINE
) -> SquadConfig:
    """Return a configuration of equal squads, each with two delegates, or one if it has at most four robots."""
    groups = tuple([tuple(range(n * size, (n + 1) * size)) for n in range(squads)])
    queues = tuple([(f"dock_{n}", ((n, 0),)) for n in range(docks)])
    log = SquadLogConfig(
        voters=(),
        settings=pace.settings,
        replace=pace.replace,
        permits=DockConfig((), queues, pace.lease),
        jobs=JobConfig(tuple([(f"job_{n}", Every(5)) for n in range(jobs)])),
    )
    delegates = frozenset([robot for group in groups for robot in group[: 2 if size > 4 else 1]])
    owners = tuple([n % squads for n in (*range(docks), *range(jobs))])
    return SquadConfig(groups, delegates, log, barrier or pace.barrier, pace.wait, owners)


class Notices:
    """A state machine shared by all squads. It checks that every robot applies the same sequence of changes."""

    def __init__(self, robot: int, cluster: SquadCluster) -> None:
        self.last, self._robot, self._cluster = 0, robot, cluster

    def apply(self, index: int, command: bytes) -> bytes:
        if index != self.last + 1 or self._cluster.found.changes_of_all.setdefault(index, command) != command:
            self._cluster.blame(f"{self._robot} has {command!r} as change {index}, after {self.last}")
        self.last = index
        return b""

    def subject(self, command: bytes) -> bytes:
        return command

    def hurries(self, command: bytes) -> bool:
        return command.startswith(HURRIED)

    def snapshot(self) -> bytes:
        return self.last.to_bytes(4, "big")

    def restore(self, state: bytes) -> None:
        self.last = int.from_bytes(state, "big")


class Antenna:
    """A stand-in for a robot's mesh."""

    lags = False

    kin: Callable[[int], Collection[int]]

    def __init__(self, own: int, cluster: SquadCluster) -> None:
        self._own, self._cluster = own, cluster

    def send(self, to: Iterable[int], payload: bytes, among: bool = False) -> int:
        self._cluster.carry(self._own, to, payload)
        return 0

    def distance(self, robot: int) -> int:
        """Return the hop count: 1 to a reachable robot at the same site, 2 to one at another site."""
        spot = self._cluster.spot
        return 2 - (spot[self._own] == spot[robot]) if self._cluster.joined(self._own, robot) else UNKNOWN


@dataclass
class Findings:
    """Invariant violations and progress counters."""

    broken: list[str] = field(default_factory=list)
    turns: int = 0  # dock leases used
    effects: int = 0  # job executions
    changes: int = 0  # moves between squads
    abroad: int = 0  # leases on another squad's dock
    states: dict[int, GlobalState] = field(default_factory=dict)  # by barrier
    changes_of_all: dict[int, bytes] = field(default_factory=dict)  # global changes, by number


class SquadCluster:
    """All robots, stepped tick by tick.

    `kind` substitutes a mutant member class. `pace` must be the one that `config` was built with.
    """

    def __init__(
        self, config: SquadConfig, seed: int, kind: type[SquadMember] = SquadMember, pace: Pace = FINE
    ) -> None:
        self.config, self.rng, self.kind, self.pace = config, np.random.default_rng(seed), kind, pace
        self.count = sum(map(len, config.squads))
        self.tick, self.loss = 1000, 0.0
        self.group = [0] * self.count  # network partition of each robot
        self.spot = [0] * self.count  # site of each robot; robots at one site are neighbours
        self.dead: set[int] = set()
        self.ahead = self.rng.integers(0, pace.drift + 1, self.count).tolist()
        self.disks = [
            MemoryStorage(log_config(config, self._squad(robot)).config(0), NUMBERED + robot)
            for robot in range(self.count)
        ]
        self.files = [MemoryDisk() for _ in range(self.count)]
        self.found = Findings()
        self.robots = [self.start(robot) for robot in range(self.count)]
        self._post: list[tuple[int, int, int, bytes]] = []  # arrival tick, recipient, sender, payload
        self.wants: dict[int, tuple[str, int]] = {}  # robot -> requested dock, and the tick at which the request ends
        self._turns: dict[tuple[int, str], int] = {}  # (robot, dock) -> fencing token of the lease
        self._tokens: dict[str, int] = {}  # dock -> highest token used
        self._executor = Executor()
        self._told = [(0, -1)] * self.count  # each robot's last reported barrier and squad
        self._digests: dict[tuple[int, int], bytes] = {}  # by squad and index
        self._spoke: dict[int, set[int]] = {}  # robot -> squad logs that it sent messages for in this tick
        self.said = 0  # bytes sent
        self.eager = 0.003  # probability per tick that a robot requests a dock
        self.docks = config.docks  # the docks that robots may request

    def _squad(self, robot: int) -> int:
        return next(n for n, squad in enumerate(self.config.squads) if robot in squad)

    def start(self, robot: int, *, again: bool = False) -> SquadMember:
        air, alone = Antenna(robot, self), 0 if again else self.pace.alone
        disks, notices = (self.disks[robot], self.files[robot]), Notices(robot, self)
        return self.kind(
            robot, self.config, self.pace.rate, air, *disks, alone_after=alone, machines={NOTICES: notices}
        )

    def ask(self, robot: int, change: bytes) -> None:
        """Make a robot request a global change."""
        self.robots[robot].log.ask(pack(NOTICES, change))

    def joined(self, one: int, other: int) -> bool:
        """Return whether two robots can communicate."""
        return self.group[one] == self.group[other] and not self.dead & {one, other}

    def carry(self, sender: int, to: Iterable[int], payload: bytes) -> None:
        """Send a message, subject to partitions, packet loss and latency."""
        if payload[:1] == MARK and payload[1] not in (ROOT, WORDS):
            self._spoke.setdefault(sender, set()).add(payload[1])
        self.said += len(payload)
        for robot in to:
            lost = robot == sender or not self.joined(sender, robot) or (self.loss and self.rng.random() < self.loss)
            if not lost:
                late = 1 if self.pace.latest == 1 else int(self.rng.integers(1, self.pace.latest + 1))
                self._post.append((self.tick + late, robot, sender, payload))

    def step(self, ticks: int = 1, each: Callable[[], None] = lambda: None) -> Findings:
        """Advance the simulation, checking the invariants after every tick."""
        for _ in range(ticks):
            self.tick += 1
            self._spoke = {}
            due: dict[int, list[tuple[int, bytes]]] = {}
            for when, robot, sender, payload in self._post:
                if when <= self.tick:
                    due.setdefault(robot, []).append((sender, payload))
            self._post = [message for message in self._post if message[0] > self.tick]
            for number, robot in enumerate(self.robots):
                if number in self.dead:
                    continue
                robot.begin(self.tick + self.ahead[number])
                for sender, payload in due.get(number, ()):
                    robot.take_in(sender, payload)
                self._want(number, robot)
                robot.act()
                self._work(robot)
            self._look()
            each()
        return self.found

    def crash(self, robot: int) -> None:
        self.dead.add(robot)

    def restart(self, robot: int) -> None:
        """Restart a robot from its disk."""
        self.dead.discard(robot)
        self.robots[robot] = self.start(robot, again=True)
        self._told[robot] = (0, -1)  # the robot replays its log

    # Robot behaviour

    def _want(self, number: int, robot: SquadMember) -> None:
        permits = robot.permits
        assert permits is not None
        dock, until = self.wants.get(number, ("", 0))
        if dock and self.tick >= until:
            self.wants.pop(number)
            dock = ""
        if not dock and self.rng.random() < self.eager:
            dock = str(self.rng.choice(self.docks))
            self.wants[number] = (dock, self.tick + int(self.rng.integers(*self.pace.uses)))
        permits.wanted = frozenset({dock} - {""})

    def _work(self, robot: SquadMember) -> None:
        """Deliver a robot's job attempts to the executor, which no partition affects, and return its rulings."""
        for said in robot.log.jobs.worker.efforts(1000):
            effort = read_effort(_notes.decode(said))
            if effort is None or self.rng.random() < self.loss:
                continue
            attempt = effort.attempt
            verdict = self._executor.admits(attempt, effort.job)
            self.found.effects += verdict == "go"
            ruling = JobRuling(effort.job, attempt.robot, attempt.token, verdict, attempt.number)
            robot.log.jobs.hear_executor(pack_ruling(ruling))

    # Invariants

    def _look(self) -> None:
        using: dict[str, list[int]] = {}
        for number, robot in enumerate(self.robots):
            if number in self.dead:
                continue
            self._look_at(number, robot)
            permits = robot.permits
            assert permits is not None
            for dock in self.config.docks:
                grant = permits.grant(dock)
                if grant is None or permits.left(dock) <= 0:
                    self._turns.pop((number, dock), None)
                    continue
                using.setdefault(dock, []).append(number)
                if self._turns.get((number, dock)) != grant.token:
                    self._turns[number, dock] = grant.token
                    self.found.turns += 1
                    self.found.abroad += not robot.log.ledger.owns(dock)
                    if grant.token < self._tokens.get(dock, 0):
                        self.blame(f"{number} uses {dock} by an old token")
                    self._tokens[dock] = max(grant.token, self._tokens.get(dock, 0))
        for dock, robots in using.items():
            if len(robots) > 1:
                self.blame(f"{robots} use {dock}")

    def _look_at(self, number: int, robot: SquadMember) -> None:
        """Check a robot's squad membership, voting rights, global state and log digest."""
        spoke, state = self._spoke.get(number, set()), robot.state
        told, squad = self._told[number]
        if len(spoke) > 1 or spoke - {squad, robot.log.squad}:
            self.blame(f"{number}, of squad {robot.log.squad}, takes part in {sorted(spoke)}")
        if number in self.config.delegates and number in robot.log.voters:
            self.blame(f"{number} votes in squad {robot.log.squad} and in the root log")
        if squad != robot.log.squad:
            self.found.changes += squad >= 0
        elif state.number < told:
            self.blame(f"{number} goes back from state {told} to {state.number}")
        self._told[number] = (state.number, robot.log.squad)
        if state.number and robot.log.squad not in state.present:
            self.blame(f"{number} goes by state {state.number}, at which its squad {robot.log.squad} was not")
        if self.found.states.setdefault(state.number, state) != state:
            self.blame(f"two states {state.number}")
        before = sorted(number for number in self.found.states if number < state.number)[-TERM:]
        lately = {each for number in before for each in self.found.states[number].present}
        if state.number and 2 * len(state.present) <= len(lately):
            self.blame(f"state {state.number} with squads {state.present} of {sorted(lately)}")
        machines = robot.log._machines
        if self._digests.setdefault((robot.log.squad, machines.index), machines.digest) != machines.digest:
            self.blame(f"squad {robot.log.squad} has two logs at {machines.index}")

    def blame(self, what: str) -> None:
        """Record an invariant violation. One that lasts is recorded once, so that it hides no other."""
        if len(self.found.broken) < 20 and not any(each.endswith(f": {what}") for each in self.found.broken):
            self.found.broken.append(f"{self.tick}: {what}")


def play(
    seed: int, kind: type[SquadMember] = SquadMember, pace: Pace = FINE, barriers: int = 24, most: int = 6
) -> SquadCluster:
    """Run a cluster under packet loss, partitions and crashes, then equally long without partitions or new crashes.

    Most squads keep a quorum; one squad in three may lose it. `barriers` is the duration in barrier periods, and `most`
    the maximum squad size. See `SquadCluster` for the other parameters.
    """
    rng = np.random.default_rng([seed, 1])
    squads, size = int(rng.integers(3, most)), int(rng.integers(4, most + 1))
    cluster = SquadCluster(squad_config(squads, size, pace=pace), seed, kind, pace)
    cluster.loss = float(rng.choice([0.0, 0.02, 0.1]))
    cluster.spot = [cluster._squad(robot) for robot in range(cluster.count)]
    often = FINE.barrier / pace.barrier  # keeps the number of faults per barrier period constant
    cluster.eager *= often
    cluster.step(2 * pace.barrier)

    def trouble() -> None:
        if rng.random() < 0.01 * often:  # partition whole squads or individual robots
            whole = rng.random() < 0.7
            side = rng.integers(0, 2, len(cluster.config.squads) if whole else cluster.count)
            cluster.group = [int(side[cluster._squad(r) if whole else r]) for r in range(cluster.count)]
        elif rng.random() < 0.02 * often:
            cluster.group = [0] * cluster.count
        if rng.random() < 0.01 * often:  # a robot moves to another site
            cluster.spot[int(rng.integers(cluster.count))] = int(rng.integers(len(cluster.config.squads)))
        if rng.random() < 0.01 * often:
            robot = int(rng.integers(cluster.count))
            if robot in cluster.dead:
                cluster.restart(robot)
            elif len(cluster.dead) < cluster.count // 4:
                cluster.crash(robot)
        if rng.random() < 0.02 * often:
            robot, word = int(rng.integers(cluster.count)), HURRIED if rng.random() < 0.2 else b"go"
            if robot not in cluster.dead:
                cluster.ask(robot, b"%s %d" % (word, cluster.tick))

    cluster.step(barriers // 2 * pace.barrier, trouble)
    cluster.group = [0] * cluster.count
    for robot in sorted(cluster.dead) if rng.random() < 0.5 else ():
        cluster.restart(robot)
    cluster.step(barriers // 2 * pace.barrier)
    return cluster
