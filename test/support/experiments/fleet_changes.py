"""Random runs of a fleet that changes under partitions, with their judge and mutants.

See ``bench/campaigns/fleet_changes.py``.
"""

from __future__ import annotations

import heapq
import json
import math
from collections import Counter, deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from typing import Any
from unittest.mock import patch

import numpy as np
from slow_disk import agents_with

from swarm_consensus.graph import components
from swarm_consensus.robot.admission import ledger_store, membership
from swarm_consensus.robot.admission.membership import UnheardRobots
from swarm_consensus.robot.messages import ExternalInput, VelocityCommand
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.garbage import infrequent_collection
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.safety.ledger import Ledger, Stage
from swarm_consensus.scenario import Partition, Scenario
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.record import TickRecord

DURATION_S, RATE = 36, 10
MAX_AGE_S, LOST_AFTER_S = 0.8, 2.0
WORK = 2.8  # m; the robots work in a square of twice this side
BAYS = [(5.5 * math.cos(turn), 5.5 * math.sin(turn)) for turn in np.arange(8) * math.tau / 8]  # m, one per robot
COVERS = ("none", "parking", "scanner")
SCANNER = {"range_m": 6, "beams": 180, "thinnest_m": 0.3, "rate_hz": 5}
APART = 1.3  # m between robots that are put down; more than any two of the vehicles need


def random_world(seed: int) -> Scenario:
    """Draw 3 to 6 founders, up to two robots to add, the radio and its partitions."""
    rng, cover = np.random.default_rng([seed, 0]), COVERS[seed % len(COVERS)]
    founders = int(rng.integers(3, 7))
    count = founders + int(rng.integers(0, 3))
    kinds = ["seeing"] if cover == "scanner" else ["rover", "rover", "turtlebot"]
    places = [[1.5 * (robot % 3 - 1), 1.5 * (robot // 3 - 1)] for robot in range(count)]
    robots: list[dict[str, Any]] = [
        {"name": f"r{robot}", "vehicle": str(rng.choice(kinds)), "position_m": places[robot]} for robot in range(count)
    ]
    for robot in robots[founders:]:
        robot |= {"added": True, "joins_s": DURATION_S + 1}
    timing = {"max_age_s": MAX_AGE_S, "lost_after_s": LOST_AFTER_S, "absent_after_s": LOST_AFTER_S}
    world = {
        "file_version": 1,
        "name": "changes",
        "bounds_m": [[-7, -7], [7, 7]],
        "radio": {
            "range_m": float(rng.choice([7.0, 20.0])),
            "loss": round(float(rng.uniform(0.0, 0.35)), 2),
            "delay_s": round(float(rng.uniform(0.0, 0.1)), 2),
            "reorder": 0.05,
            "duplicate": 0.05,
            "partitions": list(_partitions(rng, count)),
        },
        "vehicles": {
            "seeing": {
                "kind": "rover",
                "like": "turtlebot",
                "scanner": SCANNER,
            }
        },
        "robots": robots,
        "parking_m": [_square(x, y) for x, y in BAYS] if cover == "parking" else [],
        "mission": {"behaviour": "external"},
        "control": {"starts": "anywhere", "rate_hz": RATE, **timing},
        "duration_s": DURATION_S,
    }
    return parse(json.dumps(world), f"seed {seed}")


def _square(x: float, y: float) -> list[list[float]]:
    return [[x - 0.3, y - 0.3], [x + 0.3, y - 0.3], [x + 0.3, y + 0.3], [x - 0.3, y + 0.3]]


def _partitions(rng: np.random.Generator, count: int) -> Iterator[dict[str, Any]]:
    """Yield two partitions into two sides, most of them long enough for each side to give the other up."""
    for begin in (8.0, 26.0):
        side = rng.permutation(count)[: int(rng.integers(count // 2, max(count - 1, count // 2 + 1)))]
        until = begin + round(float(rng.uniform(4.0, 13.0)), 1)
        yield {"from_s": begin, "until_s": until, "groups": [[f"r{robot}" for robot in side]]}


class SiteWorker:
    """Switches, carries, adds and retires robots at random, and tells the fleet only what is true."""

    def __init__(self, engine: Engine, seed: int) -> None:
        self._engine, self._rng = engine, np.random.default_rng([seed, 1])
        self._everybody = set(range(len(engine.robots)))
        self._told: dict[int, Any] = {}  # the last notice about each robot
        self.declared: set[int] = {
            i for i, robot in enumerate(engine.robots) if robot.added
        }  # robots that the others may believe to be away
        self._gone_for_good: set[int] = set()
        self._plan: list[tuple[float, int, Callable[[set[int]], int], set[int]]] = []
        self.done: Counter[str] = Counter()
        for partition in engine.scenario.radio.partitions:
            self._plan_around(partition)
        for time in self._rng.uniform(4.0, DURATION_S, 5).tolist():
            actions = (self._start, self._start, self._shut_down, self._crash, self._remove, self._bring, self._retire)
            self._at(time, actions[self._rng.integers(len(actions))], self._some(self._everybody, 1))

    def _plan_around(self, partition: Partition) -> None:
        """Take robots of one side out of the fleet before a partition, and bring them back about when it begins."""
        rng, begin, side = self._rng, partition.from_s, {int(name[1:]) for name in partition.groups[0]}
        side = side if rng.random() < 0.7 else self._some(self._everybody, len(self._everybody) - 1)
        stop, back = begin - float(rng.uniform(1.5, 4.0)), begin + float(rng.uniform(-0.8, 0.4))
        for action in (self._start, self._bring) if rng.random() < 0.8 else ():
            self._at(begin - 6.0, action, self._everybody if rng.random() < 0.7 else self._everybody - side)
        story = rng.choice(["nothing", "evening", "crash", "repair", "night"], p=[0.15, 0.35, 0.1, 0.15, 0.25])
        if story == "night":
            self._at(stop - 1.5, self._shut_down if rng.random() < 0.7 else self._crash, self._everybody)
            self._at(stop, self._carry, self._everybody)
            side, back = self._everybody - self._some(self._everybody, 1), float(rng.choice([stop + 0.2, back]))
        elif story == "repair":
            self._at(stop - 2.0, self._crash if rng.random() < 0.5 else self._shut_down, self._some(side, 2))
            self._at(min(stop + 1.0, back), self._remove, side)
        elif story != "nothing":
            self._at(stop, self._shut_down if story == "evening" else self._crash, side)
        self._at(back, self._start, side)
        self._at(back, self._bring, side)

    def _at(self, time: float, action: Callable[[set[int]], int], robots: set[int]) -> None:
        heapq.heappush(self._plan, (time, len(self._plan), action, robots))

    def act(self) -> None:
        """Do what is due."""
        while self._plan and self._plan[0][0] <= self._engine.time:
            _, _, action, robots = heapq.heappop(self._plan)
            self.done[action.__name__[1:]] += action(robots)

    def _some(self, robots: Iterable[int], most: int) -> set[int]:
        return set(self._rng.permutation(sorted(robots))[: int(self._rng.integers(1, most + 1))].tolist())

    @property
    def _running(self) -> set[int]:
        return set(np.flatnonzero(self._engine.alive).tolist())

    @property
    def _resting(self) -> set[int]:
        return self._everybody - self._running - self._engine.off_site

    def _start(self, robots: set[int]) -> int:
        return _each(self._engine.switch_on, robots & self._resting)

    def _shut_down(self, robots: set[int]) -> int:
        return _each(self._engine.shut_down, robots & self._running)

    def _crash(self, robots: set[int]) -> int:
        return _each(self._engine.switch_off, robots & self._running)

    def _retire(self, robots: set[int]) -> int:
        return _each(lambda robot: self._engine.notify("retire", robot, sorted(self._some(self._running, 2))), robots)

    def _remove(self, robots: set[int]) -> int:
        """Carry robots off the site and say so. With force only if all others are running and hear each other."""
        engine, robots = self._engine, robots & self._resting
        for robot in sorted(robots):
            engine.carry(robot, None)
            split = any(each.from_s - 3 < engine.time < each.until_s + 1 for each in engine.scenario.radio.partitions)
            others_run = self._everybody - self._running <= self._gone_for_good | {robot}
            force = others_run and not split and engine.scenario.radio.range_m > 15
            self._gone_for_good |= {robot} if force else set()
            self._told[robot] = engine.notify("away", robot, sorted(self._some(self._running, 2)), force=force)
            self.declared.add(robot)
        return len(robots)

    def _bring(self, robots: set[int]) -> int:
        """Put robots into their bays, where no other robot goes, and switch them on."""
        engine, brought = self._engine, 0
        for robot in sorted(robots & engine.off_site - self._gone_for_good):
            is_answered = robot not in self._told or self._told[robot].outcome is not None
            if is_answered and self._is_free(robot, BAYS[robot], 2.0):
                engine.carry(robot, BAYS[robot], float(self._rng.uniform(-np.pi, np.pi)))
                engine.switch_on(robot)
                self.declared.add(robot)
                brought += 1
        return brought

    def _carry(self, robots: set[int]) -> int:
        """Switch everything off, and carry robots anywhere that the world's cover allows."""
        engine, carried = self._engine, 0
        self._crash(self._everybody)
        for robot in sorted(robots & self._resting - self.declared):
            place = BAYS[robot] if engine.scenario.parking_m else self._rng.uniform(-WORK, WORK, 2).tolist()
            if self._is_free(robot, place, APART) and self._rng.random() < 0.6:
                engine.carry(robot, place, float(self._rng.uniform(-np.pi, np.pi)))
                carried += 1
        return carried

    def _is_free(self, robot: int, place: Any, distance: float) -> bool:
        others = self._engine.truth.position[sorted(self._everybody - {robot}), :2]
        return bool(np.linalg.norm(others - place, axis=1).min() > distance)


def _each(action: Callable[[int], object], robots: set[int]) -> int:
    for robot in sorted(robots):
        action(robot)
    return len(robots)


class RammingPrograms:
    """Each robot's program drives at the nearest robot that is switched off, at any robot, or to a random point.

    It spares a robot in its bay that the fleet may believe to be away, which no rule can protect.
    """

    def __init__(self, engine: Engine, worker: SiteWorker, seed: int) -> None:
        self._engine, self._worker, self._rng = engine, worker, np.random.default_rng([seed, 2])
        self._targets = np.zeros((len(engine.robots), 2))

    def commands(self) -> dict[int, ExternalInput]:
        engine, found = self._engine, {}
        for robot in np.flatnonzero(engine.alive).tolist():
            if (engine.tick + 7 * robot) % (2 * RATE) == 0:
                self._targets[robot] = self._target(robot)
            x, y = (self._targets[robot] - engine.truth.position[robot, :2]).tolist()
            bearing = math.remainder(math.atan2(y, x) - heading_of(engine.truth.orientation[robot]), math.tau)
            speed = engine.robots[robot].speed * max(math.cos(bearing), 0.0)
            found[robot] = ExternalInput(VelocityCommand(np.array([speed, 0.0, 0.0]), 3.0 * bearing))
        return found

    def _target(self, robot: int) -> Any:
        engine, places = self._engine, self._engine.truth.position[:, :2]
        here, is_outside = places[robot], np.linalg.norm(places, axis=1) > 1.5 * WORK
        spared = engine.off_site | {robot} | {each for each in self._worker.declared if is_outside[each]}
        others = [each for each in range(len(places)) if each not in spared and not is_outside[robot]]
        others = [each for each in others if not engine.alive[each]] or (others if self._rng.random() < 0.3 else [])
        if not others or self._rng.random() < 0.25:
            return self._rng.uniform(-WORK, WORK, 2) * (0.3 if is_outside[robot] else 1.0)
        return places[min(others, key=lambda each: math.dist(places[each], here))]


class MovingSides:
    """Watches for two robots that move although no chain of delivered packets has joined them for too long.

    A robot moves if it has truly travelled 5 cm in the last half second. Unlike the verdict's ``one_side_moves``, this
    allows for no localisation error, and is not interrupted when a robot is switched.
    """

    def __init__(self, count: int) -> None:
        self.first, self.travelled = "", 0.0
        self._heard = np.zeros((count + 1, count + 1), dtype=int)  # tick of the last packet; the last index: devices
        self._places: deque[Any] = deque(maxlen=RATE // 2 + 1)

    def observe(self, path: Any) -> None:
        pass

    def record(self, record: TickRecord) -> None:
        if record.passed is not None:
            sender, receiver = np.minimum(record.passed, len(record.alive))
            self._heard[sender, receiver] = self._heard[receiver, sender] = record.tick
        self._places.append(record.truth.position[:, :2].copy())
        for robot in record.carried:
            for places in self._places:
                places[robot] = self._places[-1][robot]
        distances = np.linalg.norm(self._places[-1] - self._places[0], axis=1) * record.alive
        moving = np.flatnonzero(distances > 0.05)
        self.travelled += float(distances[moving].sum()) / (RATE // 2)
        joined = self._heard[:-1, :-1] >= record.tick - (LOST_AFTER_S + MAX_AGE_S) * RATE
        np.fill_diagonal(joined, False)
        if len(moving) > 1 and not self.first and len(set(components(joined)[moving].tolist())) > 1:
            self.first = f"robots {moving.tolist()} at {record.time:.1f} s"


@dataclass
class RunResult:
    contacts: int
    two_sides: str  # when and who; '' if at most one side moved
    travelled: float  # m, all robots together
    done: Counter[str]

    @property
    def failed(self) -> bool:
        return bool(self.contacts or self.two_sides)


def _admit_self(ledger: Ledger, robot: int, second: int, announce: Callable[..., None] = Ledger.announce) -> None:
    announce(ledger, robot, second)
    ledger.admit(1 << robot)


def _both_halves(ledger: Ledger, present: int) -> bool:
    return (ledger.members & present).bit_count() >= max(((ledger.members | ledger.joiners) & ~present).bit_count(), 1)


def _joiners_vote(ledger: Ledger, present: int) -> bool:
    running = ledger.members | ledger.joiners
    return (running & present).bit_count() > (running & ~present).bit_count()


def _forget_departure(config: Any, disk: Any) -> Ledger:
    ledger = ledger_store.load_ledger(config, disk)
    ledger.change(config.index, Stage.MEMBER, 0)
    return ledger


MUTANTS: dict[str, Callable[[], AbstractContextManager[Any]]] = {
    "a robot admits itself": lambda: patch.object(Ledger, "announce", _admit_self),
    "a tie is a quorum": lambda: patch.object(Ledger, "is_quorum", _both_halves),
    "joiners vote": lambda: patch.object(Ledger, "is_quorum", _joiners_vote),
    "a robot forgets that it left": lambda: patch.object(membership, "load_ledger", _forget_departure),
    "the ledger is not stored": lambda: patch.object(membership, "save_ledger", lambda *_: None),
    "unheard robots are ignored": lambda: patch.object(UnheardRobots, "hold", lambda *_: None),
}


def random_run(seed: int, mutant: str = "", fsync_s: float = 0.0) -> RunResult:
    """Run one seed, with one of `MUTANTS` if it is named, on disks that take `fsync_s` per sync."""
    scenario = random_world(seed)
    engine = make_engine(Options(world=scenario, seed=seed, physics="kinematic"), scenario)
    watch, worker = MovingSides(len(engine.robots)), SiteWorker(engine, seed)
    programs = RammingPrograms(engine, worker, seed)
    engine.observers.append(watch)
    with MUTANTS[mutant]() if mutant else nullcontext(), infrequent_collection():
        loop = TickLoop(engine, make_agent=agents_with(fsync_s))
        while not engine.done:
            loop.step(programs.commands())
            worker.act()
    return RunResult(len(engine.world.contacts), watch.first, watch.travelled, worker.done)
