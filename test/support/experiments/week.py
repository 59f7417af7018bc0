"""Simulated days of a fleet with jobs, docks, orders and real disks.

See ``bench/campaigns/week.py``.
"""

from __future__ import annotations

import gc
import math
import sys
import tempfile
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import BuiltinFunctionType, FunctionType, ModuleType
from typing import Any

import numpy as np
from slow_disk import agents_with

from swarm_consensus.agreement.folder_disk import FolderDisk, open_disk
from swarm_consensus.agreement.storage import Storage
from swarm_consensus.evaluation.appointed import judges_of
from swarm_consensus.robot.admission.membership import LEAVE_S
from swarm_consensus.robot.admission.notices import NoticeOutcome, WordKind
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario.disks import Disks, wipe_folder
from swarm_consensus.scenario.identities import open_secrets
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.charging.device import DockView
from swarm_consensus.systems.jobs.device import Effect
from swarm_consensus.systems.operators.component import OperatorConfig
from swarm_consensus.systems.operators.device import StationReply
from swarm_consensus.systems.shared_log.log_node import LogConfig

ROBOTS, RATE_HZ, DAY_S = 10, 10, 86_400
NOON_S, EVENING_S, NIGHT_SHIFT_S = 40, 85, 25  # from each day's start, and the time for which two robots work on
SPREAD_S = 6  # within which the robots are switched on: less than `absent_after_s`
PATIENCE_S = 20  # for a notice to be answered, and for a retired robot to leave
ORDERS = ((20, "halt"), (24, "resume"), (62, "halt"), (65, "resume"), (-12, "halt"), (-9, "resume"))  # < 0: night shift
CLOSING_S = EVENING_S + 20 + NIGHT_SHIFT_S  # when the last two shut down
SNAPSHOT_ENTRIES, JOURNAL_SPAN, JOURNAL_KEPT = 32, 4, 2
AGAIN_S = 30  # by when every robot knows that a job is done, so that another attempt means that it runs twice
MEMORY_KB, DISK_KB = 1000, 100  # bounds per robot; the disk's is that of a robot that is off
RUNNING_KB = 4400  # while it runs, SQLite adds a write-ahead log, which it reuses after 1,000 pages of 4 KiB
CHARGING_S = 5  # about one visit to a dock
DOCKS = ((-2.4, 0.0), (2.4, 0.0))
DOCK_REACH = 1.4  # m


def world_of(days: int, robots: int) -> dict[str, Any]:
    """Return the world file. The founders are drawn from the seed; each day has one robot to add."""
    site = [[-7, -5], [7, -5], [7, 5], [-7, 5]]
    founders = {"group": "rover", "vehicle": "rover", "count": robots, "spawn": {"polygon_m": site, "spacing_m": 1.5}}
    added = {"vehicle": "rover", "position_m": [0, 5], "added": True, "joins_s": 1e6}
    return {
        "file_version": 1,
        "name": "week",
        "bounds_m": [[-8, -6], [8, 6]],
        "radio": {"range_m": 21, "loss": 0.1, "delay_s": 0.05},
        "control": {"starts": "anywhere", "rate_hz": RATE_HZ},
        "robots": [founders, *(added | {"name": f"rover_{robots + 1 + day}"} for day in range(days))],
        "mission": {
            "behaviour": "patrol",
            "points_m": [[x, y] for x in (-6, 0, 6) for y in (-4, 0, 4) if x or y],
        },
        "agreement": {
            "permits": {},
            "jobs": [
                {"name": "report", "every_s": 10, "missed": "latest"},
                {"name": "backup", "schedule": "0 12 * * *", "missed": "each"},  # due while all robots are off
            ],
        },
        "battery": {
            "capacity_j": 600,
            "idle_w": 0.5,
            "motion_j_m": 4,
            "start": {f"rover_{1 + robot}": 0.3 + 0.6 * robot / robots for robot in range(robots)},
        },
        "docks": [
            {"name": name, "position_m": place, "reach_m": DOCK_REACH, "places": 2, "power_w": 30}
            for name, place in zip(("west", "east"), DOCKS, strict=True)
        ],
        "security": {"seal": "identity"},
        "operators": [{"name": "ada", "role": "administrator"}],
        "commands": [
            {"at_s": day * DAY_S + at % CLOSING_S, "operator": "ada", "order": order, "heard_by": ["rover"]}
            for day in range(days)
            for at, order in ORDERS
        ],
        "expect": {"one_side_moves": True, "one_log": True, "over_places": 0, "stale_charges": 0, "run_dry": 0},
        "duration_s": days * DAY_S,
    }


class FolderDisks(Disks):
    """Each robot's log, files and replay marks in a folder, as its node keeps them."""

    def __init__(self, folder: Path, names: list[str]) -> None:
        super().__init__()
        self._folder, self._names = folder, names
        self.rolled_over = False  # a robot was seen with a snapshot of its log and a closed segment of its journal
        self._open: dict[int, Storage] = {}

    def making(self, make_agent: Callable[..., Agent]) -> Callable[[AgentConfig], Agent]:
        def make(config: AgentConfig) -> Agent:
            robot, name = config.index, self._names[config.index]
            assert config.founders is not None
            assert config.trust is not None
            self.close(robot)
            self._open[robot] = open_disk(self._folder, name, config.founders, self._number(robot))
            secrets = open_secrets(self._folder, name, config.trust)
            config = replace(config, systems=tuple(map(_with_small_limits, config.systems)))
            return make_agent(config, self._open[robot], secrets, FolderDisk(self._folder / name))

        return make

    def close(self, robot: int) -> None:
        if robot in self._open:
            storage, segments = self._open.pop(robot), [*self._folder.glob(f"{self._names[robot]}/journal-*")]
            self.rolled_over |= bool(storage.load().snapshot.index and segments)
            storage.close()

    def wipe(self, robot: int) -> None:
        super().wipe(robot)
        self.close(robot)
        wipe_folder(self._folder, self._names[robot])

    def size(self, robot: int) -> int:
        """Return the bytes in a robot's files."""
        name = self._names[robot]
        return sum(path.stat().st_size for path in (*self._folder.glob(f"{name}.*"), *self._folder.glob(f"{name}/*")))


def _with_small_limits(equipment: Equipment) -> Equipment:
    settings = equipment.orders
    if isinstance(settings, OperatorConfig):
        settings = replace(settings, span=JOURNAL_SPAN, kept=JOURNAL_KEPT)
    elif isinstance(settings, LogConfig):
        settings = replace(settings, settings=replace(settings.settings, snapshot_entries=SNAPSHOT_ENTRIES))
    return replace(equipment, orders=settings)


def memory_of(agent: Agent) -> int:
    """Return the bytes of all objects that an agent refers to, other than code."""
    seen, waiting, total = {id(agent)}, [agent], 0
    while waiting:
        total += sys.getsizeof(each := waiting.pop())
        for other in gc.get_referents(each):
            if id(other) not in seen and not isinstance(other, type | ModuleType | FunctionType | BuiltinFunctionType):
                seen.add(id(other))
                waiting.append(other)
    return total


@dataclass(slots=True)
class Day:
    """What happened on one day."""

    travelled: list[float]  # m, by robot index
    worked: list[int] = field(default_factory=list)  # the robots that ran until the evening
    jobs: int = 0
    night_jobs: int = 0  # of these, while two robots were left
    retries: int = 0  # attempts by a second robot at a job that had taken effect
    orders: set[int] = field(default_factory=set)  # that the log has allowed
    charging: float = 0.0  # s, of all robots together
    memory: int = 0  # bytes, of the largest robot
    disk: int = 0  # bytes, at night
    running: int = 0  # bytes on the disk of a running robot


class Week:
    """Drives and observes the days. `problems` lists what went wrong."""

    def __init__(self, days: int, seed: int, robots: int, folder: Path, fsync_s: float = 0.0) -> None:
        options = Options(world_of(days, robots), seed=seed, physics="kinematic")
        self.engine = engine = make_engine(options, resolve(options))
        self.days: list[Day] = []
        self.problems: list[str] = []
        self._names = [robot.name for robot in engine.robots]
        self._disks = FolderDisks(folder, self._names)
        self._loop = TickLoop(engine, make_agent=agents_with(fsync_s), disks=self._disks)
        self._rng = np.random.default_rng([seed, 1])
        self._judges = judges_of(engine.scenario, engine.robots, lambda *_: None)
        self._done: dict[tuple[str, int], tuple[float, set[int]]] = {}  # by occurrence: its effect's time, and tokens
        self._fleet = list(range(robots))
        self._in_repair: int | None = None
        engine.observers.append(self)

    def run(self, days: int) -> None:
        """Live through the days, and judge them."""
        for robot in self._fleet:
            self.engine.switch_off(robot)
        for number in range(days):
            self.days.append(Day([0.0] * len(self._names)))
            self._morning(number * DAY_S)
            self._noon(number * DAY_S, newcomer=len(self._fleet) + number)
            self._evening(number * DAY_S)
            self._night()
            self.problems += [f"day {number + 1}: {each}" for each in self._day_problems(self.days[-1])]
        findings = [each for judge in self._judges for each in judge.findings()]
        self.problems += [f"{each.name} is {each.value}: {each.detail}" for each in findings if not each.held]
        self.problems += [f"{each.first} touches {each.second}" for each in self.engine.world.contacts]
        missed = [day + 1 for day in range(days - 1) if ("backup", day * DAY_S + DAY_S // 2) not in self._done]
        self.problems += [f"the backup of day {day} never ran" for day in missed]
        if sum(day.charging for day in self.days) < CHARGING_S * days:  # on one day, no robot may need to
            self.problems.append(f"the robots charged for less than {CHARGING_S} s a day on average")
        if not self._disks.rolled_over:
            self.problems.append("no robot's log and journal rolled over")
        for robot in range(len(self._names)):
            self._disks.close(robot)

    def _morning(self, start: int) -> None:
        self.engine.tick = start * RATE_HZ
        for delay, robot in sorted(
            zip(self._rng.uniform(0, SPREAD_S, len(self._fleet)).tolist(), self._fleet, strict=True)
        ):
            self._until(start + delay)
            self.engine.switch_on(robot, new_computer=robot == self._in_repair)

    def _noon(self, start: int, newcomer: int) -> None:
        self._until(start + NOON_S)
        retired = self._fleet.pop(self._rng.integers(len(self._fleet)))
        self._notify("retire", retired)
        if not self._wait(lambda: not self.engine.alive[retired]):
            self._report(f"{self._names[retired]} is retired, but does not leave")
            self.engine.switch_off(retired)
        self._remove(retired)
        self._put_down(newcomer, clear=2.5)
        self.engine.switch_on(newcomer)
        self._fleet.append(newcomer)

    def _evening(self, start: int) -> None:
        day = self.days[-1]
        self._until(start + EVENING_S)
        self._measure()
        day.worked, order = [*self._fleet], self._rng.permutation(self._fleet).tolist()
        for robot in order[2:]:
            self.engine.shut_down(robot)
            self._until(self.engine.time + self._rng.uniform(0.0, 2.0))
        self._until(self.engine.time + LEAVE_S)
        self._in_repair, before = order[-1], day.jobs
        self._remove(order[-1])
        self._until(start + CLOSING_S)
        self._measure()
        day.night_jobs = day.jobs - before
        for robot in order[:2]:
            self.engine.shut_down(robot)
            self._until(self.engine.time + self._rng.uniform(0.0, 2.0))
        self._wait(lambda: not self.engine.alive.any())

    def _night(self) -> None:
        for robot in self._fleet:
            self._disks.close(robot)
            self.days[-1].disk = max(self.days[-1].disk, self._disks.size(robot))
            if robot == self._in_repair or self._rng.random() < 0.5:
                self._put_down(robot, clear=1.2)

    def _remove(self, robot: int) -> None:
        self.engine.carry(robot, None)
        self._notify("away", robot)

    def _put_down(self, robot: int, clear: float) -> None:
        """Carry a robot to a random place that is on no dock, and `clear` m from all other robots."""
        while True:
            place = self._rng.uniform((-7.0, -5.0), (7.0, 5.0))
            apart = np.linalg.norm(self.engine.truth.position[:, :2] - place, axis=1).min()
            if apart > clear and all(math.dist(place, dock) > DOCK_REACH + 0.5 for dock in DOCKS):
                self.engine.carry(robot, place, self._rng.uniform(-math.pi, math.pi))
                return
            clear -= 0.001

    def _notify(self, word: WordKind, robot: int) -> None:
        sent = self.engine.notify(word, robot)
        self._wait(lambda: sent.outcome is not None)
        if sent.outcome is not NoticeOutcome.DONE:
            self._report(f"the notice '{word}' about {self._names[robot]} got {sent.outcome!r}")

    def _until(self, time: float) -> None:
        while self.engine.time < time:
            self._loop.step()

    def _wait(self, is_over: Callable[[], bool]) -> bool:
        deadline = self.engine.time + PATIENCE_S
        while not is_over() and self.engine.time < deadline:
            self._loop.step()
        return is_over()

    def _measure(self) -> None:
        day = self.days[-1]
        for robot in np.flatnonzero(self.engine.alive).tolist():
            day.memory = max(day.memory, memory_of(self._loop.agents[robot]))
            day.running = max(day.running, self._disks.size(robot))

    def _report(self, what: str) -> None:
        self.problems.append(f"day {len(self.days)}, {self.engine.time % DAY_S:.1f} s: {what}")

    def _day_problems(self, day: Day) -> Iterator[str]:
        yield from (f"{self._names[robot]} did not move" for robot in day.worked if day.travelled[robot] < 1.0)
        if day.jobs == day.night_jobs or not day.night_jobs:
            yield f"{day.jobs} jobs ran, {day.night_jobs} of them with two robots left"
        if len(day.orders) < len(ORDERS):
            yield f"{len(day.orders)} of {len(ORDERS)} orders were carried out"
        for what, size, most in (
            ("memory", day.memory, MEMORY_KB),
            ("disk", day.disk, DISK_KB),
            ("disk while running", day.running, RUNNING_KB),
        ):
            if size > 1000 * most:
                yield f"a robot needs {size / 1000:.0f} kB of {what}, more than {most} kB"

    def record(self, record: TickRecord) -> None:
        day = self.days[-1]
        for judge in self._judges:
            judge.look(record)
        for effect in record.observed(Effect):
            self._note(effect, record.time)
        day.orders |= {reply.command for reply in record.observed(StationReply) if reply.ruling.allowed}
        day.charging += sum(len(view.who) for view in record.observed(DockView)) / RATE_HZ
        speeds = np.linalg.norm(record.truth.velocity, axis=1)
        day.travelled = (day.travelled + speeds / RATE_HZ).tolist()

    def observe(self, path: Any) -> None:
        """The physics counts the contacts."""

    def _note(self, effect: Effect, time: float) -> None:
        """The executor refuses a repetition, so a late second attempt is what running twice looks like."""
        first, tokens = self._done.get((effect.job, effect.number), (None, set()))
        if first is None and effect.verdict == "go":
            self._done[effect.job, effect.number] = time, {effect.token}
            self.days[-1].jobs += 1
        elif first is not None and (effect.verdict == "go" or effect.token not in tokens):
            tokens.add(effect.token)
            self.days[-1].retries += 1
            if effect.verdict == "go" or time - first > AGAIN_S:
                self._report(f"{self._names[effect.robot]} runs {effect.job} {effect.number} again")


def live(days: int, seed: int, robots: int = ROBOTS, fsync_s: float = 0.0) -> Week:
    """Return a finished run."""
    with tempfile.TemporaryDirectory() as folder:
        week = Week(days, seed, robots, Path(folder), fsync_s)
        week.run(days)
    return week
