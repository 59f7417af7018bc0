"""One seed: a crew changes the batteries of the drones that come home, and arms them again until the survey ends."""

from __future__ import annotations

import math
from collections.abc import Sequence
from random import Random
from typing import Any

import numpy as np
import shapely

from campaign.cases import Case
from campaign.judge import JAM, Finding
from campaign.surveys.fields import draw_field
from swarm_consensus.robot.messages import LifeState, Status
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop, infrequent_collection
from swarm_consensus.run.options import Options
from swarm_consensus.safety.reasons import Reason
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
_UNNOTICED_S = 7.0  # for which the others may not know that a drone is lost: lost_after_s, and their confirmation
_ROUNDED_S = 0.3  # three ticks, by which the others overestimate the travel of a lost drone
_PATIENCE_S = 15.0  # before the crew repeats an order
_ON_THE_GROUND = (LifeState.PREFLIGHT, LifeState.READY, LifeState.LANDED)


class Crew:
    """It unplugs a drone as soon as that has landed with a low battery, whatever the others do."""

    def __init__(self, loop: TickLoop, seed: int) -> None:
        self._loop, self._engine, self._rng = loop, loop.engine, Random(f"{seed} crew")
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
                self._armed[robot], tasks = now, self._loop.agents[robot].part(TasksComponent)
                tasks.obey("reinstate")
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
    """Times how long each drone has truly been without a majority, if a radio outage was the first cause."""

    def __init__(self, engine: Engine) -> None:
        self._engine = engine
        self._since: dict[int, float] = {}  # s
        self.overdue: set[int] = set()  # for land_after_s: without a territory, no way home is proved

    def observe(self) -> None:
        engine, scenario = self._engine, self._engine.scenario
        outages = [each for each in scenario.radio.partitions if each.from_s <= engine.time < each.until_s]
        sides = np.array([any(robot.name in each.groups[0] for each in outages) for robot in engine.robots])
        for robot, side in enumerate(sides):
            if 2 * np.count_nonzero(engine.alive & (sides == side)) > len(sides):
                self._since.pop(robot, None)
            elif outages:
                self._since.setdefault(robot, engine.time)
            elif engine.time > self._since.get(robot, math.inf) + scenario.control.land_after_s:
                self.overdue.add(robot)


def run(seed: int) -> list[Finding]:
    return fly(draw_field(seed), seed)


def fly(world: dict[str, Any], seed: int = 0) -> list[Finding]:
    """Return the first violation, or else a jam if the survey has not ended. A ground hit is a contact."""
    scenario = Case(world, seed).scenario
    engine = make_engine(Options(scenario, seed=seed), scenario)
    loop, witness = TickLoop(engine), Witness([robot.position for robot in engine.robots])
    engine.observers.append(witness)
    crew, names = Crew(loop, seed), [robot.name for robot in engine.robots]
    crashes = {names.index(fault.robot): fault.crash_s for fault in scenario.faults}
    entries: dict[int, OpenTask] = {}  # by robot: the survey on its board, which keeps its gaps when it ends
    findings, isolation = None, Isolation(engine)
    with infrequent_collection():
        while not engine.done:
            statuses = [output and output.status for output in loop.step()]
            if engine.world.contacts:
                return [Finding("contact", str(engine.world.contacts[0]))]
            if any(status and status.strays for status in statuses):
                return [Finding("tracking_error", f"a drone exceeds its bound at {engine.time:.0f} s")]
            isolation.observe()
            while witness.in_the_field:
                robot, pad = witness.in_the_field.pop()
                if engine.alive[robot] and robot in isolation.overdue and not _holds_territory(loop, robot):
                    return [Finding(JAM, f"{names[robot]} was cut off for land_after_s, and has landed")]
                is_closed = any(_closes_pad(engine, witness, other, robot, pad) for other in crashes)
                if engine.alive[robot] and not is_closed and not _is_pad_taken(engine, robot, pad):
                    return [Finding("field_landing", f"{names[robot]} at {engine.time:.0f} s")]
            for robot, agent in enumerate(loop.agents):
                board = agent.part(TasksComponent).board
                if board.open:
                    (entries[robot],) = board.open.values()
                elif board.outcomes and findings is None:
                    findings = _judged(entries[robot], witness, engine, crashes)
            is_flying = any(each.airborne and engine.alive[robot] for robot, each in enumerate(engine.autopilots))
            if findings is not None and not is_flying:
                return findings
            crew.work(statuses, findings is None)
    return findings or [Finding(JAM, "; ".join([status.text if status else "off" for status in statuses]))]


def _holds_territory(loop: TickLoop, robot: int) -> bool:
    return loop.agents[robot].parts.shield.territories.holds


def _is_pad_taken(engine: Engine, robot: int, pad: Array) -> bool:
    """Return whether another drone has had to land on or beside a robot's pad, and the robot has landed next to it."""
    model, distances = engine.robots[robot].model, np.linalg.norm(engine.truth.position[:, :2] - pad[:2], axis=1)
    apart = 2.0 * (model.radius + model.reach + model.localisation[0])
    return np.delete(distances, robot).min() < apart + 1.0 and distances[robot] < 2.0 * apart + HOME


def _closes_pad(engine: Engine, witness: Witness, lost: int, robot: int, pad: Array) -> bool:
    """Return whether a robot's pad may be in the space that a lost drone closes, and it has landed at the near edge."""
    model, position = engine.robots[lost].model, engine.world.truth().position[:, :2]
    travel = model.speed * (2.0 * engine.scenario.control.max_age_s + model.silence + _ROUNDED_S)
    closed = 2.0 * (model.radius + model.reach + model.localisation[0]) + travel + HOME
    depth = closed - shapely.LineString([witness.last_seen[lost], position[lost]]).distance(shapely.Point(pad[:2]))
    return not engine.alive[lost] and depth > 0.0 and math.dist(position[robot], pad[:2]) < depth + 2.0 * HOME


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
