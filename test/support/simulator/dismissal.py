"""Seeded simulation of revoking an operator's role under faults, while the operator keeps commanding every robot.

The property: once the revocation is committed, no robot obeys the operator later than the documented bound. The robots
run the real replicated log. They crash, are suspended and are partitioned; clocks drift up to their bound; messages are
lost, delayed and duplicated. In the worst case simulated here, every robot receives an order in every tick.
"""

from __future__ import annotations

from dataclasses import dataclass

from simulator.checks import Violation
from simulator.dice import Dice
from simulator.network import TICK, Clock, Network, Weather
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Config, Message
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.replica import Replica
from swarm_consensus.agreement.sessions import Command, Open, Sessions, pack
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.robot.identity import Freshness, Person
from swarm_consensus.systems.operators.authority import FreshnessGate
from swarm_consensus.systems.operators.roles import Revoke, Roles, ruling_of, sign

END = 260  # ticks
HEALED = 180  # tick at which the network recovers
DRIFT = 0.1
SETTINGS = Settings(clock_drift=DRIFT, snapshot_entries=4)
FRESH = Freshness(fresh_ticks=16, ask_ticks=3, delay_ticks=6, clock_drift=DRIFT)
ALICE, BOB = PrivateKey(b"a" * 32), PrivateKey(b"b" * 32)  # administrator, operator
SWARM = b"simulated"
REVOCATION = sign(ALICE, 1, Revoke(BOB.public.raw), SWARM)


def founders() -> dict[bytes, Person]:
    """Return the initial role assignments."""
    return {
        ALICE.public.raw: Person("alice", "administrator", 0, 0),
        BOB.public.raw: Person("bob", "operator", 0, 0),
    }


@dataclass(frozen=True, slots=True)
class Components:
    """The implementation under test. Mutation tests substitute a faulty component."""

    gate: type[FreshnessGate] = FreshnessGate
    counts_sleep: bool = True  # whether a robot accounts for the time it was suspended before it obeys
    reads: bool = True  # whether it confirms freshness with a log read, instead of trusting its local state


class Robot:
    """A robot with its log replica, role registry and freshness gate."""

    def __init__(self, number: int, config: Config, run: Run) -> None:
        self.number, self._run = number, run
        self.storage = MemoryStorage(config)
        self.obeyed = 0  # orders obeyed before the revocation was committed
        self.last_obeyed: int | None = None  # simulated time
        self.denied = ""  # reason for the last rejection
        self.now = 0
        self.up = False
        self._asleep_until = self._missed = 0
        self._heard: list[Message] = []
        drift = run.dice.pick((-1.0, 1.0, 2 * run.dice.share() - 1)) * DRIFT
        self.tick_length = round(TICK * (1 + drift))
        self.start()
        run.clock.after(run.dice.between(1, self.tick_length), self._tick)

    def start(self) -> None:
        """Start from disk, with a new freshness gate."""
        self.roles = Roles(founders(), SWARM)
        self.gate = self._run.parts.gate(FRESH, self.roles)
        self.replica = Replica(self.number, SETTINGS, self.storage, Sessions(self.roles), self._run.dice.rng)
        self.up = True

    def crash(self) -> None:
        """Lose all state except the disk."""
        self.storage.crash()
        self.up = False
        self._asleep_until = self._missed = 0
        self._heard.clear()

    def sleep(self, moments: int) -> None:
        """Suspend the robot for a span of simulated time."""
        self._asleep_until = self._run.clock.now + moments
        self._run.clock.after(moments, self._wake)

    @property
    def is_awake(self) -> bool:
        return self.up and self._run.clock.now >= self._asleep_until

    def _wake(self) -> None:
        if not self.is_awake:
            return
        if self._run.parts.counts_sleep:
            self.now += self._missed
        for _ in range(self._missed):  # the log's own timekeeping is not under test here
            self.replica.node.tick()
        self._missed = 0
        heard, self._heard = self._heard, []
        for message in heard:
            self.hear(message)

    def _tick(self) -> None:
        self._run.clock.after(self.tick_length, self._tick)
        if not self.up:
            return
        if not self.is_awake:
            self._missed += 1
            return
        self.now += 1
        self.replica.node.tick()
        if self.gate.read_due(self.now):
            token = self._run.clock.fresh()
            self.gate.asked(token, self.now)
            if self._run.parts.reads:
                self.replica.node.read(token)
            else:
                self.gate.served(token)
        self.pump()
        self.command()
        # Send another order just before the next tick, which is the worst case.
        self._run.clock.after(self.tick_length - 2, self.command)

    def command(self) -> None:
        """Receive an order from the operator."""
        if not self.is_awake:
            return
        self.denied = self.gate.judge(BOB.public.raw, "goto", self.now)
        if not self.denied:
            self.last_obeyed = self._run.clock.now
            self.obeyed += self._run.committed is None
            self._run.check(self)
        known = BOB.public.raw in self.roles.people
        if known and self.gate.judge(BOB.public.raw, "halt", self.now):
            raise Violation("halt: a robot that knows the operator did not obey")

    def hear(self, message: Message) -> None:
        """Receive a log message, or queue it while suspended."""
        if not self.up:
            return
        if not self.is_awake:
            self._heard.append(message)
            return
        self.replica.node.step(message)
        self.pump()

    def pump(self) -> None:
        """Persist, send messages, apply entries and serve reads."""
        news = self.replica.pump()
        for message in news.messages:
            self._run.network.send(message)
        for outcome in news.outcomes:
            self._run.see(outcome.verdict, outcome.session, outcome.answer)
        for token in news.reads:
            self.gate.served(token)


class Run:
    """One revocation, fully determined by the seed."""

    def __init__(self, seed: int, parts: Components | None = None) -> None:
        self.parts = parts or Components()
        self.dice = dice = Dice(seed)
        self.clock = Clock()
        self.network = Network(self.clock, dice, lambda message: self.robots[message.to].hear(message))
        self.committed: int | None = None  # time at which the revocation was first known to be committed
        self.session = 0
        self.latest = 0  # time from the commit to the last obeyed order
        count = dice.pick((3, 5, 5))
        self.when = dice.between(60, 140)  # tick at which the revocation is proposed
        self.robots = [Robot(number, members(range(count)), self) for number in range(count)]

    def see(self, verdict: str, session: int, answer: bytes) -> None:
        """Record the outcome of an entry that a robot applied."""
        if verdict == "opened":
            self.session = session
        elif verdict == "done" and self.committed is None and ruling_of(answer).allowed:
            self.committed = self.clock.now

    def check(self, robot: Robot) -> None:
        """Raise `Violation` if the robot has just obeyed later than the bound allows."""
        if self.committed is None:
            return
        late = self.clock.now - self.committed
        self.latest = max(self.latest, late)
        if late > FRESH.bound_ticks * TICK:
            raise Violation(
                f"revocation: robot {robot.number} obeyed {late / TICK:.2f} ticks after the commit, "
                f"the bound is {FRESH.bound_ticks:.2f}"
            )

    def run(self) -> Run:
        """Run to completion; raise `Violation` if a property does not hold."""
        for tick in range(END):
            if tick == 30:
                self._spoil()
            if 30 < tick < HEALED:
                self._disturb()
            elif tick == HEALED:
                self._heal()
            if tick >= 5 and tick % 4 == 0 and not self.session:
                self._propose(pack(Open(1)))
            if tick >= self.when and tick % 4 == 0 and self.committed is None and self.session:
                self._propose(pack(Command(self.session, 1, REVOCATION)))
            self.clock.run((tick + 1) * TICK)
        if self.committed is None:
            raise Violation("progress: the revocation never committed")
        for robot in self.robots:
            if "has no role" not in robot.denied:
                raise Violation(f"progress: after healing robot {robot.number} says '{robot.denied}'")
        return self

    def _propose(self, data: bytes) -> None:
        robot = self.dice.pick(self.robots)
        if robot.is_awake:
            robot.replica.node.propose(data)
            robot.pump()

    def _spoil(self) -> None:
        dice = self.dice
        self.network.weather = Weather(
            loss=dice.pick((0.0, 0.1, 0.3)), duplicate=0.1, delay=TICK * dice.between(1, 6), straggler=0.05
        )

    def _disturb(self) -> None:
        dice, robot = self.dice, self.dice.pick(self.robots)
        if dice.chance(0.05):
            some = [each.number for each in self.robots if dice.chance(0.4)]
            self.network.cut.clear()
            self.network.split(some, [each.number for each in self.robots if each.number not in some])
        elif dice.chance(0.03):
            self.network.cut.clear()
        if dice.chance(0.02) and robot.up:
            robot.crash()
        elif dice.chance(0.2) and not robot.up:
            robot.start()
        if dice.chance(0.03) and robot.is_awake:
            robot.sleep(dice.between(TICK, 40 * TICK))

    def _heal(self) -> None:
        self.network.heal()
        for robot in self.robots:
            if not robot.up:
                robot.start()


def run(seed: int, parts: Components | None = None) -> Run:
    """Run one seed. A `Violation` includes the seed in its message."""
    one = Run(seed, parts)
    try:
        return one.run()
    except Violation as violation:
        raise Violation(f"{violation} (seed {seed}, {len(one.robots)} robots)") from None


def split_run(seed: int = 0) -> Run:
    """Run a reduced `dismissed` world: two of five robots are partitioned before the revocation and rejoin later."""
    one = Run(seed)
    while len(one.robots) != 5:
        seed += 1
        one = Run(seed)
    one.when = 60
    for tick in range(END):
        if tick == 55:
            one.network.split([3, 4], [0, 1, 2])
        if tick == HEALED:
            one.network.heal()
        if tick >= 5 and tick % 4 == 0 and not one.session:
            one._propose(pack(Open(1)))
        if tick >= one.when and tick % 4 == 0 and one.committed is None:
            one._propose(pack(Command(one.session, 1, REVOCATION)))
        one.clock.run((tick + 1) * TICK)
    return one


def late_answer(parts: Components) -> None:
    """Script a delayed read: it starts at tick 10 and is served at 25; the revocation commits elsewhere at 11.

    Raises `Violation` if the robot obeys beyond the bound.
    """
    gate = parts.gate(FRESH, Roles(founders(), SWARM))
    for now in range(10, 100):
        if gate.read_due(now):
            gate.asked(now, now)
        if now == 25:
            gate.served(10)
        if not gate.judge(BOB.public.raw, "goto", now) and now > 11 + FRESH.bound_ticks:
            raise Violation(f"revocation: obeyed {now - 11} ticks after the commit")
