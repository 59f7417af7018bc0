"""One seed: a crew changes the batteries of the drones that come home, and arms them again until the survey ends."""

from __future__ import annotations

import math
from collections.abc import Sequence
from random import Random

import numpy as np
import shapely

from campaign.cases import Case
from campaign.findings import JAM, Finding
from campaign.judge import with_guarantees
from campaign.script import Script
from campaign.surveys.fields import draw_field, draw_windy_field
from swarm_consensus.errors import InputError
from swarm_consensus.robot.messages import LifeState, Status
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.component import TasksComponent
from swarm_consensus.systems.tasks.model.parts import OpenTask
from swarm_consensus.systems.tasks.model.task import EXTENT
from swarm_consensus.systems.tasks.surveys.evaluation.overlap import OverlapGrid
from swarm_consensus.systems.tasks.surveys.evaluation.simulated_cameras import TruePicture
from swarm_consensus.systems.tasks.surveys.kind import SURVEYS
from swarm_consensus.systems.tasks.surveys.planning.retakes import named_gaps
from swarm_consensus.utilities.arrays import Array

COVERED = 0.99
HOME = 4.0  # m from its pad
_ASIDE = 3.0 * HOME  # m, that a drone may move to find a free landing spot
_UNNOTICED_S = 7.0  # for which the others may not know that a drone is lost: lost_after_s, and their confirmation
_ROUNDED_S = 0.3  # three ticks, by which the others overestimate the travel of a lost drone
_PATIENCE_S = 15.0  # before the crew repeats an order
_ATTEMPTS, _REDRAWN = 20, 1_000_000  # a refused world is drawn again, with so much added to its seed
_ON_THE_GROUND = (LifeState.PREFLIGHT, LifeState.READY, LifeState.LANDED)


class Crew:
    """It unplugs a drone as soon as that has landed with a low battery, whatever the others do."""

    def __init__(self, loop: TickLoop, seed: int) -> None:
        self._loop = loop
        self._engine = loop.engine
        self._rng = Random(f"{seed} crew")
        self._due: dict[int, float] = {}  # by robot: when its new battery is in, s
        self._armed: dict[int, float] = {}  # when it was last ordered to arm, s

    def work(self, statuses: Sequence[Status | None], is_open: bool) -> None:
        engine, now = self._engine, self._engine.time
        for robot in [robot for robot, due in self._due.items() if due <= now]:
            del self._due[robot]
            engine.change_battery(robot)
            engine.switch_on(robot)
        for robot, status in enumerate(statuses):
            if status is None or status.state not in _ON_THE_GROUND or not is_open or not engine.alive[robot]:
                continue
            if status.reason is Reason.LOW_BATTERY:
                engine.switch_off(robot)
                self._due[robot] = now + self._rng.choice([5.0, 20.0, 70.0])
            elif status.state is LifeState.LANDED and now > self._armed.get(robot, 0.0) + _PATIENCE_S:
                self._armed[robot] = now
                self._loop.agents[robot].part(TasksComponent).obey("reinstate")
                self._loop.agents[robot].order("arm")


class Witness:
    """Observes the true pictures, and where the drones touch down."""

    def __init__(self, pads: Sequence[Array]) -> None:
        self.pictures: list[tuple[int, float, float, float]] = []  # robot, x, y and heading
        self.in_the_field: list[tuple[int, Array]] = []  # the drones that have just landed there, each with its pad
        self.last_seen: dict[int, Array] = {}  # by robot, where it was when its computer last ran
        self._pads = list(pads)  # where each last stood

    def record(self, record: TickRecord) -> None:
        truth = record.truth
        for robot in [each.robot for each in record.observed(TruePicture)]:
            self.pictures.append((robot, *truth.position[robot, :2].tolist(), heading_of(truth.orientation[robot])))
        for robot, autopilot in enumerate(record.autopilots):
            if record.alive[robot]:
                self.last_seen[robot] = truth.position[robot, :2].copy()
            if not autopilot.airborne:
                if math.dist(truth.position[robot, :2], self._pads[robot][:2]) > HOME:
                    self.in_the_field.append((robot, self._pads[robot]))
                self._pads[robot] = truth.position[robot].copy()

    def observe(self, path: Array) -> None:
        pass


class Isolation:
    """Times how long each drone has truly been without a majority, if a radio outage or a crash was the first cause."""

    def __init__(self, engine: Engine) -> None:
        self._engine = engine
        self._since: dict[int, float] = {}  # s
        self._overdue: dict[int, Array] = {}  # by robot that was without one for land_after_s: where it was, m
        self.unheard: dict[int, Array] = {}  # by robot whose radio has failed: where it was then, m

    def observe(self) -> None:
        engine, scenario = self._engine, self._engine.scenario
        outages = [each for each in scenario.radio.partitions if each.from_s <= engine.time < each.until_s]
        sides = np.array([any(robot.name in each.groups[0] for each in outages) for robot in engine.robots])
        is_unforeseen = outages or any(0.0 <= engine.time - each.crash_s < _UNNOTICED_S for each in scenario.faults)
        places = engine.truth.position[:, :2]
        self.unheard = {robot: self.unheard.get(robot, places[robot].copy()) for robot in np.flatnonzero(sides)}
        for robot, side in enumerate(sides):
            if 2 * np.count_nonzero(engine.alive & (sides == side)) > len(sides):
                self._since.pop(robot, None)
            elif is_unforeseen:
                self._since.setdefault(robot, engine.time)
            elif engine.time > self._since.get(robot, math.inf) + scenario.control.land_after_s:
                self._overdue[robot] = places[robot].copy()

    def has_stranded(self, robot: int) -> bool:
        """Return whether a drone is still where it was cut off for land_after_s. No way home from there is proved."""
        here = self._engine.truth.position[robot, :2]
        return robot in self._overdue and math.dist(self._overdue[robot], here) < _ASIDE


def survey_case(seed: int) -> Case:
    return Case(with_guarantees(draw_field(seed)), seed, script=SurveyDay)


def windy_case(seed: int) -> Case:
    """Return a case of `draw_windy_field` in which a battery reaches each lane."""
    for attempt in range(_ATTEMPTS):
        world = with_guarantees(draw_windy_field(seed + _REDRAWN * attempt))
        try:
            parse_values(world)
        except InputError as error:
            if "no battery reaches" not in str(error):
                raise
        else:
            return Case(world, seed, script=WindyDay)
    raise AssertionError(f"seed {seed} finds no field within reach")


class SurveyDay(Script):
    """Lasts until the survey has ended and all drones have landed. It checks the landings and the true pictures."""

    calm_s = math.inf  # the crew switches drones off until the end

    def __init__(self, engine: Engine, case: Case) -> None:
        super().__init__(engine, case)
        self._names = [robot.name for robot in engine.robots]
        self._crashes = {self._names.index(fault.robot): fault.crash_s for fault in engine.scenario.faults}
        self._witness = Witness([robot.position for robot in engine.robots])
        self._isolation = Isolation(engine)
        self._entries: dict[int, OpenTask] = {}  # by robot: the survey on its board, which keeps its gaps when it ends
        self._ending: list[Finding] | None = None  # what is wrong with the survey's ending; None until it has ended
        self._statuses: Sequence[Status | None] = ()
        self._unheard: dict[int, dict[int, Array]] = {}  # by robot: `Isolation.unheard` when it chose where to land
        engine.observers.append(self._witness)

    def begin(self, loop: TickLoop) -> None:
        self._loop = loop
        self._crew = Crew(loop, self.seed)

    def after_tick(self, statuses: Sequence[Status | None]) -> None:
        self._statuses = statuses
        if any(status and status.strays for status in statuses):
            self.findings.append(Finding("tracking_error", f"a drone exceeds its bound at {self.engine.time:.0f} s"))
        self._isolation.observe()
        for robot, status in enumerate(statuses):
            if status is not None and status.state is LifeState.RETURNING:
                self._unheard[robot] = self._isolation.unheard
        while self._witness.in_the_field:
            self._check_field_landing(*self._witness.in_the_field.pop())
        self._watch_boards()
        self._crew.work(statuses, self._ending is None)

    def is_over(self) -> bool:
        engine = self.engine
        is_flying = any(each.airborne and engine.alive[robot] for robot, each in enumerate(engine.autopilots))
        return self._ending is not None and not is_flying

    def remaining(self, pending: list[Finding]) -> list[Finding]:
        if self._ending or self.is_over():
            return self._ending
        return [Finding(JAM, "; ".join([status.text if status else "off" for status in self._statuses]))]

    def _check_field_landing(self, robot: int, pad: Array) -> None:
        engine, name = self.engine, self._names[robot]
        if not engine.alive[robot]:
            return
        lost = self._unheard.pop(robot, {})
        lost = lost | {other: self._witness.last_seen[other] for other in self._crashes if not engine.alive[other]}
        is_closed = any(_closes_pad(engine, other, seen, robot, pad) for other, seen in lost.items() if other != robot)
        if self._isolation.has_stranded(robot) and not _holds_territory(self._loop, robot):
            self.findings.append(Finding(JAM, f"{name} was cut off for land_after_s, and has landed"))
        elif not is_closed and not _is_pad_taken(engine, robot, pad):
            self.findings.append(Finding("field_landing", f"{name} at {engine.time:.0f} s"))

    def _watch_boards(self) -> None:
        for robot, agent in enumerate(self._loop.agents):
            board = agent.part(TasksComponent).board
            if board.open:
                (self._entries[robot],) = board.open.values()
            elif board.outcomes and self._ending is None:
                self._ending = _judged(self._entries[robot], self._witness, self.engine, self._crashes)


class WindyDay(SurveyDay):
    """Also checks that each drone lands with its reserve. `surpluses` are beyond that, after returns for charge."""

    def __init__(self, engine: Engine, case: Case) -> None:
        super().__init__(engine, case)
        self._flying: dict[int, bool] = {}  # by robot: whether it returns for its battery
        self._turned: dict[int, float] = {}  # by robot: when that return began, s
        self._shortages: list[Finding] = []
        self.surpluses: list[float] = []

    def after_tick(self, statuses: Sequence[Status | None]) -> None:
        engine, reserve = self.engine, self.engine.scenario.control.battery_reserve
        for robot, status in enumerate(statuses):
            if engine.autopilots[robot].airborne and status is not None:
                self._flying[robot] = self._flying.get(robot) or "low battery" in status.errand
            elif robot in self._flying and status is not None:
                self.surpluses += [status.charge - reserve] * self._flying.pop(robot)
                if status.charge < reserve - 1e-6:
                    what = f"{self._names[robot]} lands with {status.charge:.0%} at {engine.time:.0f} s"
                    self._note_shortage(robot, what)
            if not self._flying.get(robot):
                self._turned[robot] = engine.time
        super().after_tick(statuses)

    def _note_shortage(self, robot: int, what: str) -> None:
        """The reserve is meant for a fault during the return, so such a landing is only counted."""
        since, now, outages = (
            self._turned[robot] - _UNNOTICED_S,
            self.engine.time,
            self.engine.scenario.radio.partitions,
        )
        is_cut_off = any(each.from_s < now and each.until_s > since for each in outages)
        if is_cut_off or any(since < time < now for time in self._crashes.values()):
            self._shortages.append(Finding(JAM, f"{what}, after a fault during its return"))
        else:
            self.findings.append(Finding("below_reserve", what))

    def remaining(self, pending: list[Finding]) -> list[Finding]:
        return super().remaining(pending) + self._shortages


def _holds_territory(loop: TickLoop, robot: int) -> bool:
    return loop.agents[robot].parts.shield.filter.get(Territories).holds


def _is_pad_taken(engine: Engine, robot: int, pad: Array) -> bool:
    """Return whether another drone has had to land on or beside a robot's pad, and the robot has landed next to it."""
    model, distances = engine.robots[robot].model, np.linalg.norm(engine.truth.position[:, :2] - pad[:2], axis=1)
    apart = 2.0 * (model.radius + model.reach + model.localisation[0])
    return np.delete(distances, robot).min() < apart + 1.0 and distances[robot] < 2.0 * apart + HOME


def _closes_pad(engine: Engine, lost: int, last_seen: Array, robot: int, pad: Array) -> bool:
    """Return whether a robot's pad may be in the space that a lost drone closes, and it has landed at the near edge."""
    model, position = engine.robots[lost].model, engine.world.truth().position[:, :2]
    travel = model.speed * (2.0 * engine.scenario.control.max_age_s + model.silence + _ROUNDED_S)
    closed = 2.0 * (model.radius + model.reach + model.localisation[0]) + travel + HOME
    depth = closed - shapely.LineString([last_seen, position[lost]]).distance(shapely.Point(pad[:2]))
    return depth > 0.0 and math.dist(position[robot], pad[:2]) < depth + 2.0 * HOME


def _judged(entry: OpenTask, witness: Witness, engine: Engine, crashes: dict[int, float]) -> list[Finding]:
    """Judge an ending. Only a silent drone explains a gap, and the area outside the gaps must have the overlap."""
    scenario, now = engine.scenario, engine.time
    if entry.why:
        return [Finding(JAM, entry.why)]
    is_cut_off = any(each.from_s < now < each.until_s + _UNNOTICED_S for each in scenario.radio.partitions)
    if entry.gaps and not (crashes or is_cut_off):
        return [Finding("needless_gap", named_gaps(entry.gaps))]
    lost = {robot for robot, time in crashes.items() if engine.autopilots[robot].airborne and time < now - _UNNOTICED_S}
    grid, lanes = OverlapGrid(entry.task.area, scenario), TaskValidator(scenario).checks_of(SURVEYS).lanes(entry.task)
    grid.replace([(x, y, heading) for robot, x, y, heading in witness.pictures if robot not in lost])
    step = entry.task.area.trigger_cm / 100.0 * EXTENT / lanes.length
    for gap in entry.gaps:  # add the pictures that it stands for
        for progress in np.linspace(gap.start, gap.end - 1, math.ceil((gap.end - gap.start) / step) + 1):
            east, north = np.diff(lanes.ends[lanes.lane_at(progress)], axis=0)[0]
            grid.add(*lanes.point(progress), math.atan2(north, east))
    return [] if grid.share >= COVERED else [Finding("falsely_done", f"{grid.share:.1%} has the overlap")]
