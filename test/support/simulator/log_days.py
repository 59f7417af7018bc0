"""Seeded simulation of the replicated log in a fleet whose robots leave, crash and return, with invariant checks.

Motion is not simulated. Ledgers spread directly between connected robots, and messages suffer loss and latency.
"""

from __future__ import annotations

import random
from collections.abc import Iterable

import msgspec

from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.machines import pack
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.raft.state import GENERATION
from swarm_consensus.agreement.storage import NUMBERED
from swarm_consensus.safety.ledger import Ledger, Seat, Stage
from swarm_consensus.systems.shared_log.fleet_log import FleetLog
from swarm_consensus.systems.shared_log.log_node import LogConfig

RATE = 10  # ticks per second
LEAVE = 4 * RATE  # ticks for which a robot runs after a request to shut down
NIGHT = 8 * 3600 * RATE
# a world's defaults
SETTINGS = Settings(election_ticks=15, heartbeat_ticks=4, delay_ticks=3, snapshot_entries=80, broadcasts=True)
GATE = "gate"  # a lock


class Diary:
    """A state machine that keeps all its commands."""

    def __init__(self) -> None:
        self.lines: list[bytes] = []

    def apply(self, index: int, command: bytes) -> bytes:
        self.lines.append(command)
        return b""

    def snapshot(self) -> bytes:
        return msgspec.msgpack.encode(self.lines)

    def restore(self, state: bytes) -> None:
        self.lines = msgspec.msgpack.decode(state)


class _Radio:
    lags = False

    def __init__(self, own: int, fleet: LogDays) -> None:
        self._own, self._fleet = own, fleet

    def send(self, to: Iterable[int], payload: bytes) -> int:
        fleet = self._fleet
        for robot in to:
            if fleet.passes(self._own, robot):
                fleet.post.setdefault(fleet.tick + fleet.dice.randint(1, 2), []).append((robot, self._own, payload))
        return 0


class LogDays:
    """All robots, stepped tick by tick. A violated invariant raises `AssertionError`."""

    def __init__(self, seed: int, count: int = 10, voters: int = 5, loss: float = 0.1) -> None:
        self.dice, self.count, self.loss = random.Random(seed), count, loss
        self.names = tuple(f"r{robot}" for robot in range(count))
        self.orders = LogConfig(tuple(range(voters)), SETTINGS, locks=(GATE,), lock_lease=LeaseSettings(50, 10, 20))
        self.tick = 1_800_000_000 * RATE
        self.disks = [MemoryStorage(self.orders.config(count), NUMBERED + robot) for robot in range(count)]
        self.ledgers = [Ledger([Seat()] * count) for _ in range(count)]
        self.group = [0] * count  # network partition of each robot
        self.running: dict[int, FleetLog] = {}
        self.diaries: dict[int, Diary] = {}
        self.leaving: dict[int, int] = {}  # tick of each request to shut down
        self.post: dict[int, list[tuple[int, int, bytes]]] = {}  # by arrival: recipient, sender and payload
        self.holders: dict[int, int] = {}  # by fencing token
        self._leaders: dict[int, int] = {}  # by term
        self._committed: dict[int, tuple[int, int]] = {}  # by generation: highest committed index, and its term
        self._highest: dict[int, int] = {}  # by generation: highest token in use
        self._applied: dict[tuple[int, int], list[bytes]] = {}  # by robot and generation, across restarts
        self._digests: dict[int, bytes] = {}  # by index
        self.generations = {0}
        self._before = [0] * count  # generation of each robot in the previous tick
        self._written = 0
        self.contends = False  # two robots take turns with the lock
        self.boot(*range(count))

    def boot(self, *robots: int, alone_after: int = 0) -> None:
        for robot in robots:
            self.diaries[robot], ledger = Diary(), self.ledgers[robot]
            more = _Radio(robot, self), self.disks[robot], {"diary": self.diaries[robot]}, alone_after
            self.running[robot] = FleetLog(ledger, robot, self.count, self.orders, RATE, *more, names=self.names)
            ledger.announce(robot, self.tick // RATE)

    def leave(self, *robots: int) -> None:
        """Shut robots down cleanly. As on a robot, the last member stays in the ledger."""
        for robot in robots:
            self.leaving.setdefault(robot, self.tick)
            if self.ledgers[robot].members != 1 << robot:
                self.ledgers[robot].change(robot, Stage.LEFT, self.tick // RATE)

    def crash(self, *robots: int) -> None:
        for robot in robots:
            del self.running[robot]
            self.leaving.pop(robot, None)

    def night(self) -> None:
        """Let the shutdowns finish, cut the power of the other robots, and wait for the morning."""
        while self.leaving:
            self.step()
        self.crash(*self.running)
        self.tick, self.post = self.tick + NIGHT, {}

    def force(self, *robots: int) -> None:
        """Give the operator's word to one running robot."""
        for robot in robots:
            self.ledgers[min(self.running)].remove(robot, Stage.AWAY, self.tick // RATE, forced=True)

    def passes(self, sender: int, to: int) -> bool:
        return to in self.running and self.group[sender] == self.group[to] and self.dice.random() >= self.loss

    def write(self, robot: int) -> bytes:
        """Propose a new line for the diary."""
        self._written += 1
        line = b"%d" % self._written
        self.running[robot].ask(pack("diary", line))
        return line

    def works(self, ticks: int = 200) -> bool:
        """Return whether a command of every running robot reaches all of them in time."""
        lines = {self.write(robot) for robot in self.running}
        for _ in range(ticks // 5):
            self.step(5)
            if all(lines.issubset(self.diaries[robot].lines) for robot in self.running):
                return True
        return False

    def voters(self, robot: int) -> set[int]:
        return set(self.running[robot].state.members.current.voters)

    def waits(self, robot: int) -> str:
        status = self.running[robot].standing(self.names)
        return "" if status is None else status.waits

    def step(self, ticks: int = 1) -> None:
        for _ in range(ticks):
            self.tick += 1
            self._gossip()
            for log in self.running.values():
                log.begin(self.tick)
            for robot, sender, payload in self.post.pop(self.tick, ()):
                if robot in self.running:
                    self.running[robot].take_in(sender, payload)
            for robot, log in self.running.items():
                log.act()
                self._check(robot, log)
                if self.contends and log.locks.token(GATE, self.tick):
                    log.locks.give_back(GATE)
                elif self.contends and robot in (min(self.running), max(self.running)):
                    log.take_lock(GATE)
            for robot, since in list(self.leaving.items()):
                if self.tick - since >= (RATE // 2 if self.running[robot].is_handed_over else LEAVE):
                    self.crash(robot)

    def _gossip(self) -> None:
        if self.tick % 2:
            return
        said = {tuple(self.ledgers[robot].seats): robot for robot in self.running}
        for robot in self.running:
            ledger = self.ledgers[robot]
            for sender in self.running if len(said) > 1 else ():
                if self.ledgers[sender].seats != ledger.seats and self.passes(sender, robot):
                    ledger.merge(self.ledgers[sender].seats)
            if robot in self.leaving:
                continue
            if ledger.is_gone(robot):
                ledger.announce(robot, self.tick // RATE)
            if ledger.joiners:
                present = sum(1 << other for other in self.running if self.group[other] == self.group[robot])
                if ledger.may_admit(present):
                    ledger.admit(present)

    def _check(self, robot: int, log: FleetLog) -> None:
        state, machines = log.state, log._machines
        entries, generation = state.log, state.log.last // GENERATION
        assert self._digests.setdefault(machines.index, machines.digest) == machines.digest, "two commands at an index"
        if generation not in self.generations:
            self.generations.add(generation)
            for other in self.running:
                kept = self._applied.get((other, self._before[robot]), [])
                is_heard = self.group[other] == self.group[robot] and not self.ledgers[robot].is_gone(other)
                if is_heard and self.running[other].state.log.last // GENERATION == self._before[robot]:
                    assert self.diaries[robot].lines[: len(kept)] == kept, "a surviving entry is lost"
        self._before[robot] = generation
        if len(self.diaries[robot].lines) > len(self._applied.get((robot, generation), ())):
            self._applied[robot, generation] = list(self.diaries[robot].lines)
        index, term = self._committed.get(generation, (0, 0))
        if log.leads:
            assert self._leaders.setdefault(state.term, robot) == robot, "two leaders in a term"
            assert state.term // GENERATION == generation, "an old log leads in a new generation"
            is_kept = index <= entries.base or entries.term_at(index) == term
            assert is_kept or state.term < term, "a committed entry is lost"
        if entries.commit > index:
            self._committed[generation] = entries.commit, entries.term_at(entries.commit)
        token = log.locks.token(GATE, self.tick)
        if token:
            assert self.holders.setdefault(token, robot) == robot, "two holders of a token"
            self._highest[generation] = max(token, self._highest.get(generation, 0))
            earlier = [highest for each, highest in self._highest.items() if each < generation]
            assert token == self._highest[generation] > max(earlier, default=0), "a token is too low"


def play(seed: int, days: int = 3) -> LogDays:
    """Run days of random faults, then check that the log works on a morning when all robots that still exist start."""
    dice = random.Random(f"days {seed}")
    loss = dice.choice((0.0, 0.1, 0.3))  # end to end; the mesh would repeat lost messages
    fleet = LogDays(seed, dice.randint(3, 7), dice.choice((1, 3, 3)), min(loss, 0.1))
    everybody = range(fleet.count)
    fleet.contends = True
    fleet.works()
    for _ in range(days):
        fleet.loss = loss
        for _ in range(12):
            _disturb(fleet, dice)
            fleet.step(dice.choice((1, 3, 8, 30)))
        fleet.group = [0] * fleet.count
        for robot in dice.sample(list(fleet.running), len(fleet.running)):
            if robot in fleet.running:
                fleet.leave(robot)
                fleet.step(dice.choice((0, 0, 2, 15)))
        fleet.night()
        fleet.loss = min(loss, 0.1)
        fleet.boot(*dice.sample(everybody, dice.randint(1, fleet.count)))
        if dice.random() < 0.6:  # the others are in repair, and may return at any time
            fleet.force(*[robot for robot in everybody if robot not in fleet.running])
            assert fleet.works(500), "no log after the operator's word"
            fleet.step(20)
    fleet.night()
    fleet.boot(*everybody)
    assert fleet.works(500), "no log in the morning"
    return fleet


def _disturb(fleet: LogDays, dice: random.Random) -> None:
    for robot in fleet.running:
        if dice.random() < 0.3:
            fleet.write(robot)
    off = [robot for robot in range(fleet.count) if robot not in fleet.running]
    some = dice.sample(list(fleet.running), dice.randint(0, len(fleet.running)))
    event = dice.choice(("leave", "leave", "crash", "boot", "boot", "boot", "split", "heal"))
    if event == "leave":
        fleet.leave(*some)
    elif event == "crash":
        fleet.crash(*some[:1])
    elif event == "boot":
        fleet.boot(*dice.sample(off, dice.randint(min(len(off), 1), len(off))))
    else:
        fleet.group = [dice.randrange(2) if event == "split" else 0 for _ in range(fleet.count)]
