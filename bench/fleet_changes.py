"""Random runs in which robots start anywhere, shut down, crash, are carried, added and retired, under partitions.

A person acts about once a second, and keeps to assumption A11 of docs/guarantees.md. Ground truth decides whether
robots touch, and whether two sides of a partition move. Mutants of the membership rules must fail.
"""

from __future__ import annotations

import argparse
import json
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass, field
from typing import Any
from unittest.mock import patch

import numpy as np
from joblib import Parallel, delayed
from rich.console import Console
from rich.table import Table

from swarm_consensus.evaluation.fleet import SidesJudge
from swarm_consensus.robot import ledger_store, membership
from swarm_consensus.robot.ledger import Ledger, Stage
from swarm_consensus.robot.unheard import UnheardRobots
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop, infrequent_collection
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.record import TickRecord

DURATION_S, RATE = 50, 10
WORK = 3.2  # m; the robots patrol across a square of twice this side
BAYS = [(x, y) for x in (-6.6, -2.2, 2.2, 6.6) for y in (-6.6, 6.6)] + [(-6.6, 0.0), (6.6, 0.0)]  # m, one per robot
COVERS = ("none", "parking", "parking", "none", "parking", "none", "parking", "scanner")
APART = 1.7  # m between robots that are put down; more than any two of the vehicles need


def random_world(seed: int) -> Scenario:
    """Draw 3 to 8 founders, up to two robots to add, the radio and its partitions."""
    rng, cover = np.random.default_rng([seed, 0]), COVERS[seed % len(COVERS)]
    founders = int(rng.integers(3, 6 if cover == "scanner" else 9))
    count, kinds = (
        founders + int(rng.integers(0, 3)),
        ["seeing"] if cover == "scanner" else ["rover", "rover", "turtlebot"],
    )
    robots: list[dict[str, Any]] = [
        {
            "name": f"r{robot}",
            "vehicle": str(rng.choice(kinds)),
            "position_m": [2.0 * (robot % 3 - 1), 2.0 * (robot // 3 - 1)],
        }
        for robot in range(count)
    ]
    for robot in robots[founders:]:
        robot |= {"added": True, "joins_s": DURATION_S + 1}
    corners = [[-WORK, -WORK], [WORK, WORK], [-WORK, WORK], [WORK, -WORK]]
    world = {
        "file_version": 1,
        "name": "changes",
        "bounds_m": [[-8, -8], [8, 8]],
        "radio": {
            "range_m": float(rng.choice([9.0, 25.0])),
            "loss": round(float(rng.uniform(0.0, 0.35)), 2),
            "delay_s": round(float(rng.uniform(0.0, 0.1)), 2),
            "reorder": 0.05,
            "duplicate": 0.05,
            "partitions": list(_partitions(rng, count, 4.0 if cover == "parking" else 0.0)),
        },
        "vehicles": {"seeing": {"kind": "rover", "like": "turtlebot", "scanner": {"range_m": 6, "beams": 360}}},
        "robots": robots,
        "parking_m": [_square(x, y) for x, y in BAYS] if cover == "parking" else [],
        "mission": {"behaviour": "patrol", "points_m": corners},
        "control": {"starts": "anywhere", "rate_hz": RATE, "max_age_s": 0.8, "lost_after_s": 2.5, "absent_after_s": 3},
        "duration_s": DURATION_S,
    }
    return parse(json.dumps(world), f"seed {seed}")


def _square(x: float, y: float) -> list[list[float]]:
    return [[x - 0.3, y - 0.3], [x + 0.3, y - 0.3], [x + 0.3, y + 0.3], [x - 0.3, y + 0.3]]


def _partitions(rng: np.random.Generator, count: int, time: float) -> Iterator[dict[str, Any]]:
    """Yield partitions into two sides, which cover about half of the run."""
    while (time := time + round(float(rng.exponential(7.0)), 1)) < DURATION_S:
        side = rng.permutation(count)[: int(rng.integers(1, count // 2 + 1))]
        until = time + round(float(rng.uniform(1.0, 18.0)), 1)
        yield {"from_s": time, "until_s": until, "groups": [[f"r{robot}" for robot in side]]}
        time = until


class SiteWorker:
    """Switches, carries, adds and retires robots at random, and tells the fleet only what is true."""

    def __init__(self, engine: Engine, seed: int) -> None:
        self._engine, self._rng = engine, np.random.default_rng([seed, 1])
        self._has_parking = bool(engine.scenario.parking_m)
        self._everybody = set(range(len(engine.robots)))
        self._told: dict[int, Any] = {}  # the last notice about each robot
        self._declared: set[int] = set()  # robots that the others may believe to be away or parked
        self._gone_for_good: set[int] = set()
        self.done: Counter[str] = Counter()

    def act(self) -> None:
        """Do one thing, or nothing."""
        actions = (self._start, self._shut_down, self._crash, self._remove, self._bring, self._retire, self._night)
        if self._engine.time > 4.0 and self._rng.random() < 0.7 / RATE:
            action = actions[self._rng.choice(len(actions), p=(0.34, 0.2, 0.08, 0.14, 0.16, 0.03, 0.05))]
            self.done[action.__name__[1:]] += action()

    def _some(self, robots: set[int], most: int) -> list[int]:
        chosen = self._rng.permutation(sorted(robots))[: int(self._rng.integers(1, most + 1))]
        return [int(robot) for robot in chosen]

    @property
    def _running(self) -> set[int]:
        return set(np.flatnonzero(self._engine.alive).tolist())

    @property
    def _resting(self) -> set[int]:
        return self._everybody - self._running - self._engine.off_site

    def _start(self) -> int:
        robots = self._resting if self._rng.random() < 0.6 else self._some(self._resting, 4)
        for robot in sorted(robots):
            self._engine.switch_on(robot)
        return len(robots)

    def _shut_down(self) -> int:
        robots = self._some(self._running, max(len(self._running) - 2, 1))
        for robot in robots:
            self._engine.shut_down(robot)
        return len(robots)

    def _crash(self) -> int:
        robots = self._some(self._running, 3)
        for robot in robots:
            self._engine.switch_off(robot)
        return len(robots)

    def _remove(self) -> int:
        """Carry a robot off the site and say so. With force only if all others are running and hear each other."""
        engine = self._engine
        robots = self._some(self._resting or set(self._declared & engine.off_site), 1)
        for robot in robots:
            engine.carry(robot, None)
            others_run = self._everybody - self._running <= self._gone_for_good | {robot}
            whole = engine.scenario.radio.range_m > 20 and not self._is_split(engine.time - 1.0, engine.time + 3.0)
            force = others_run and whole and self._rng.random() < 0.5
            self._gone_for_good |= {robot} if force else set()
            self._told[robot] = engine.notify("away", robot, self._some(self._running, 2), force=force)
            self._declared.add(robot)
        return len(robots)

    def _bring(self) -> int:
        """Put robots into their bays, where no other robot goes, and switch them on."""
        engine = self._engine
        answered = {
            robot for robot in self._everybody if robot not in self._told or self._told[robot].outcome is not None
        }
        robots = self._some(answered & engine.off_site - self._gone_for_good, 3)
        for robot in robots:
            engine.carry(robot, BAYS[robot], float(self._rng.uniform(-np.pi, np.pi)))
            engine.switch_on(robot)
            self._declared.add(robot)
        return len(robots)

    def _retire(self) -> int:
        robots = self._some(self._running, 1)
        for robot in robots:
            self._engine.notify("retire", robot, self._some(self._running, 2))
        return len(robots)

    def _night(self) -> int:
        """Switch everything off, and carry the robots anywhere that the world's cover allows."""
        engine = self._engine
        for robot in self._running:
            engine.switch_off(robot)
        for robot in sorted(self._resting - self._declared):
            others = engine.truth.position[sorted(self._resting - {robot}), :2]
            place = np.array(BAYS[robot]) if self._has_parking else self._rng.uniform(-WORK, WORK, 2)
            is_free = not len(others) or np.linalg.norm(others - place, axis=1).min() > APART
            if is_free and self._rng.random() < 0.7:
                engine.carry(robot, place.tolist(), float(self._rng.uniform(-np.pi, np.pi)))
        return 1

    def _is_split(self, begin: float, end: float) -> bool:
        return any(each.from_s < end and begin < each.until_s for each in self._engine.scenario.radio.partitions)


@dataclass
class RunResult:
    contacts: int
    two_sides: str  # when and who; '' if at most one side moved
    travelled: float  # m, all robots together
    done: Counter[str] = field(default_factory=Counter)

    @property
    def failed(self) -> bool:
        return bool(self.contacts or self.two_sides)


class _Watch:
    """Feeds the judge of partitions, and measures how far the setpoints travel."""

    def __init__(self, engine: Engine) -> None:
        self.sides, self.travelled = SidesJudge(engine.scenario, engine.robots), 0.0

    def observe(self, path: np.ndarray) -> None:
        pass

    def record(self, record: TickRecord) -> None:
        self.sides.look(record)
        self.travelled += sum(float(np.linalg.norm(each.velocity)) for each in record.status if each) / RATE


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
    "the ledger is not stored": lambda: patch.object(membership, "save_ledger", lambda *_: ""),
    "unheard robots are ignored": lambda: patch.object(UnheardRobots, "hold", lambda *_: None),
}


def random_run(seed: int, mutant: str = "") -> RunResult:
    """Run one seed, with one of `MUTANTS` if it is named."""
    scenario = random_world(seed)
    engine = make_engine(Options(world=scenario, seed=seed, physics="kinematic"), scenario)
    watch, worker = _Watch(engine), SiteWorker(engine, seed)
    engine.observers.append(watch)
    with MUTANTS[mutant]() if mutant else nullcontext(), infrequent_collection():
        loop = TickLoop(engine)
        while not engine.done:
            loop.step()
            worker.act()
    return RunResult(len(engine.world.contacts), watch.sides.first, watch.travelled, worker.done)


def main() -> int:
    """Print the failed runs of the protocol and of each mutant. The exit status is 1 unless only mutants fail."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", nargs="?", type=int, default=2000, help="number of runs (2000)")
    parser.add_argument("--first", type=int, default=0, help="first seed (0)")
    parser.add_argument("--mutants", type=int, default=60, help="number of runs of each mutant (60)")
    parser.add_argument("--jobs", type=int, default=1, help="number of processes (1)")
    chosen = parser.parse_args()
    table, wrong = Table("mutant", "runs", "contact", "two sides", "m per run", "first seeds"), False
    for mutant, runs in (("", chosen.runs), *[(name, chosen.mutants) for name in MUTANTS]):
        seeds = range(chosen.first, chosen.first + runs)
        results = Parallel(chosen.jobs)(delayed(random_run)(seed, mutant) for seed in seeds)
        if not results:
            continue
        failed = [seed for seed, result in zip(seeds, results, strict=True) if result.failed]
        counts = (runs, sum(bool(each.contacts) for each in results), sum(bool(each.two_sides) for each in results))
        travelled = sum(each.travelled for each in results) / runs
        table.add_row(mutant or "none", *map(str, counts), f"{travelled:.0f}", ", ".join(map(str, failed[:8])))
        wrong = wrong or bool(failed) != bool(mutant)
        if not mutant:
            table.caption = ", ".join(
                f"{what} {count}" for what, count in sum((each.done for each in results), Counter()).items()
            )
    Console().print(table)
    return int(wrong)


if __name__ == "__main__":
    sys.exit(main())
