"""The monitor measures a run on the ground truth, at every physics step.

It does not rely on the controllers' estimates. It takes from the robots only which links they maintain, since a link is
maintained by advertising it, and measures the length of each link itself.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from swarm_consensus.errors import SwarmError
from swarm_consensus.evaluation.appointed import judges_of
from swarm_consensus.evaluation.arrival import ArrivalRecord
from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.extensions import (
    EvaluationExtension,
    RadioModel,
    evaluation_extensions,
    extensions_shown,
)
from swarm_consensus.evaluation.fence import FenceWatch
from swarm_consensus.evaluation.fleet import LinkedGroups
from swarm_consensus.evaluation.formation import FormationJudge, FormationRecord, assigns_slots
from swarm_consensus.evaluation.frame_network import FrameNetwork
from swarm_consensus.evaluation.judge import Judge, SiteRulesJudge, TouchJudge, holds_territory
from swarm_consensus.evaluation.maintained_links import MaintainedLinks
from swarm_consensus.evaluation.motion_record import MotionRecord
from swarm_consensus.evaluation.partings import LINKS_S, Partings
from swarm_consensus.evaluation.radio_graph import RadioGraph, SightLines
from swarm_consensus.evaluation.running import TIME_TOLERANCE, Extreme, PairBound
from swarm_consensus.evaluation.stretch import Ends, Stretch, all_pairs, moments, near_pairs, stretch
from swarm_consensus.motion.metrics import relative_connectivity
from swarm_consensus.robot.messages import Status
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.safety.limits import Kind, kind_of_label
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import goal_of
from swarm_consensus.scenario.placement import PlacedRobot, blocking
from swarm_consensus.scenario.roster import base_of, is_worker
from swarm_consensus.scenario.systems import shipped_systems
from swarm_consensus.scenario.world import Obstacle
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array, length

KINDS: tuple[Kind, ...] = ("link", "sight", "near", "obstacle", "fence", "floor", "ceiling", "dock")  # of constraint
RARE_KINDS: tuple[Kind, ...] = ("scan", "unseen", "people", "teammates", "zone")  # with a series only if active
_MOST_EVENTS = 2000  # the verdict keeps fewer, but sorts them by time first
_BATCH = 40  # ticks per batch; in a longer batch robots move so far that few pairs can be ruled out


@dataclass(frozen=True, slots=True)
class Event:
    """An entry of the run's event list."""

    time: float  # s
    what: str


class Series:
    """Values per tick for the report, of `count` robots."""

    def __init__(self, count: int, has_rectangles: bool = False, has_slots: bool = False) -> None:
        self.time = Column()  # s
        self.path = Column(count, 3)  # m, true positions
        self.heading = Column(count) if has_rectangles else None  # rad
        self.lambda2 = Column()  # of the radio graph of the live robots
        self.lambda2_held = Column()  # of the graph of maintained links between live robots
        self.estimated = Column(count)  # each robot's estimate of it; NaN if unknown
        self.separation = Column()  # m, minimum over the preceding period
        self.link = Column()  # m, longest maintained link in the preceding period
        self.links = Column(dtype=np.int64)  # maintained by both ends
        self.formed = Column(dtype=np.int64)  # links new in this tick
        self.let_go = Column(dtype=np.int64)  # links pruned while both ends are alive
        self.parts = Column(dtype=np.int64)  # connected components of the radio graph
        self.connectivity = Column()  # relative, rank(L) / (n - 1), of the same graph
        self.goal = Column(count)  # m, distance to the goal; NaN for failed robots
        self.formation = Column() if has_slots else None  # m, largest distance of a live robot from its slot
        self.active = {kind: Column(dtype=np.int64) for kind in KINDS}  # robots with an active constraint of a kind
        self.held = Column(3, dtype=np.int64)  # per change: the tick, and the ends of a link that begins or ends then


@dataclass(slots=True)
class NetworkTotals:
    """Extremes and sums of the `Series` of the same names."""

    lambda2: float = math.inf
    lambda2_held: float = math.inf
    connectivity: float = 1.0
    parts: int = 0
    formed: int = 0
    let_go: int = 0


class Monitor:
    """An `Observer` of the engine that measures a run, with `substeps` physics steps per control period.

    Ticks are processed in batches, so call `settle` before reading any result.
    """

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], substeps: int) -> None:
        count, control, radio_range = len(robots), scenario.control, scenario.radio.range_m
        self._step = 1.0 / (control.rate_hz * substeps)
        self.scenario = scenario
        self.names = tuple(robot.name for robot in robots)
        self.series = Series(count, any(each.model.footprint for each in robots), bool(scenario.mission.slots_m))
        self.totals = NetworkTotals()
        within, by = scenario.expect.arrived_within_m, scenario.expect.by_s
        self.arrival = None if within is None else ArrivalRecord.start(count, within)
        self._deadline = math.inf if by is None else by - TIME_TOLERANCE  # s, from which robots must have arrived
        self.formation = None if scenario.expect.formation_error_m is None else FormationRecord(scenario)
        self.motion = MotionRecord(scenario.mission.spacing_m)
        self.events: list[Event] = []  # crashes, restarts, and robots marked as lost
        # between two live robots
        self.separation = PairBound(self.names, self._step, scenario.expect.min_separation_m, longer=False)
        self.link = PairBound(self.names, self._step, radio_range, longer=True)  # of maintained links
        self.hidden: Extreme | None = None  # first time a wall blocked a maintained link
        self.split: Extreme | None = None  # first partition of the radio graph that no agreement explains
        self.outside: Extreme | None = None  # first time a live robot left the geofence or the altitude band
        self.steps = 0  # physics steps seen
        self.connected_steps = 0
        self.alive: NDArray[np.bool_] = np.ones(count, dtype=bool)
        self.radio: Mapping[str, int] = {}
        self.path_length: Array = np.zeros(count)  # m
        self.last: Array = np.array([robot.position for robot in robots]).reshape(count, 3)
        self.status: tuple[Status | None, ...] = (None,) * count  # latest per robot
        self._robots = robots
        self._links = MaintainedLinks(count, memory=round(LINKS_S * control.rate_hz))
        self._has_partings = False  # whether an extension judges them
        self.partings = Partings()
        self.frames = FrameNetwork(self.names, round(control.max_age_s * control.rate_hz), self.add_event, self._parted)
        self.judges: tuple[Judge, ...] = (self.partings, self.frames, *self._appoint(robots))
        self._appoint_partings(evaluation_extensions(scenario))
        self._sight = SightLines([(it.polygon, it.height) for it in blocking(scenario)], scenario.radio.attenuation)
        self._graph = _radio_graph(scenario, count, self._sight)
        self._pairs = all_pairs(self._graph.living)
        self._goals, self._goalless = _goals(scenario, robots)
        self._base = base_of(scenario)
        self._moves: NDArray[np.bool_] = np.array([is_worker(scenario.mission, robot.name) for robot in robots])
        self._formation = FormationJudge(scenario, robots)
        self._fence = FenceWatch(scenario, robots)
        self._groups = LinkedGroups(scenario, self.names) if control.starts == "anywhere" else None
        self._leaving: frozenset[int] = frozenset()
        self._late = {index for index, robot in enumerate(robots) if robot.joins}  # late joiners that are still off
        self._lost_by: list[tuple[str, ...]] = [()] * count  # the robots that each robot has marked as lost
        self._queued: list[TickRecord | Array] = []  # unprocessed ticks, each followed by its path
        self._steps_each = substeps  # physics steps in each of those paths
        self._worst = (np.inf, 0.0)  # m, separation and link since the last tick

    def follow_site(self, world: Scenario, version: int, obstacles: list[Obstacle]) -> None:
        """Judge by another site from now on; see `SiteObserver`."""
        self.settle()
        self._fence.keep_to(world)
        self._follow_walls(replace(world, obstacles=obstacles))
        known = set(map(type, self.judges))
        self.judges = (*self.judges, *[each for each in self._site_judges(world) if type(each) not in known])
        for judge in self.judges:
            if isinstance(judge, SiteRulesJudge):
                judge.follow_site(world, version)
        self.add_event(self.steps * self._step, f"version {version} of the site is in force")

    def _follow_walls(self, world: Scenario) -> None:
        for judge in self.judges:
            if isinstance(judge, TouchJudge):
                judge.follow_walls(world)
        known = set(map(type, self.judges))
        for extension in evaluation_extensions(world):
            found = extension.judges(world, self._robots, self.add_event)
            self.judges += tuple(each for each in found if isinstance(each, TouchJudge) and type(each) not in known)

    def _site_judges(self, world: Scenario) -> list[SiteRulesJudge]:
        before = replace(world, zones=[])  # a judge that begins now has no rule from before
        found = [each for e in shipped_systems(world) for each in e.judges(before, self._robots, self.add_event)]
        return [each for each in found if isinstance(each, SiteRulesJudge)]

    def _appoint(self, robots: Sequence[PlacedRobot]) -> tuple[Judge, ...]:
        return judges_of(self.scenario, robots, self.add_event)

    def _appoint_partings(self, extensions: Sequence[EvaluationExtension]) -> None:
        """Replace `partings` by the evaluator of an extension, if one has it."""
        for extension in extensions:
            if judge := extension.partings(self.scenario, self._robots, self._links, self.add_event):
                judge.origin = self.partings.origin
                self.judges = tuple(judge if each is self.partings else each for each in self.judges)
                self.partings = judge
                self._has_partings = True

    def _parted(self) -> float:
        return self.partings.parted

    def record(self, record: TickRecord) -> None:
        """Queue one tick. A change in which robots are alive, leave or may land ends the batch, as does carrying."""
        if record.carried or record.leaving != self._leaving:
            self.settle()
            self._leaving, self.last = record.leaving, record.truth.position
        if record.may_land != self._fence.may_land:
            self.settle()
            self._fence.permit_landing(record.may_land)
        if record.tick == 0 and self.scenario.sortie is not None:
            self.last = record.truth.position
        if record.alive is not self.alive and not np.array_equal(record.alive, self.alive):
            self.settle()
            self._note_power(record)
            self._graph.keep(record.alive)
            self._pairs = all_pairs(self._graph.living)
        elif self.is_between_batches:
            self.settle()
        self.alive = record.alive
        self._queued.append(record)

    def observe(self, path: Array) -> None:
        """Queue the true positions after each physics step of a period, shape (s, n, 3), m.

        Raises
        ------
        SwarmError
            If a position is not finite, since nothing can be evaluated from then on.
        """
        if not math.isfinite(path.sum()):
            self.settle()
            self._refuse(path)
        if len(path) != self._steps_each:
            self.settle()
            self._steps_each = len(path)
        self._queued.append(path)

    def settle(self) -> None:
        """Process all queued ticks and paths."""
        queued, self._queued = self._queued, []
        records, paths = [], []
        held, holding, sent = [], [], []  # links per record, links per period, and operators' goals
        for each in queued:
            if isinstance(each, TickRecord):
                self._note_lost(each)
                self._links.look(each)
                if not self._has_partings and (shown := extensions_shown(each.status)):
                    self._appoint_partings(evaluation_extensions(self.scenario, also=shown))
                records.append(each)
                held.append((self._links.ends, self._links.formed, self._links.let_go))
                for judge in self.judges:
                    judge.look(each)
                sent.append(self.sent)
            else:
                paths.append(each)
                holding.append(self._links.ends)
                time = (self.steps + len(paths) * len(each)) * self._step
                for judge in self.judges:
                    judge.observe(each, time)
        if records:
            self._measure(records, held, sent)
        worst = self._check_steps(paths, holding) if paths else iter(())
        if self.split is None or self.split.time >= self.partings.since:
            self.split = self.partings.split
        for each in queued:
            if isinstance(each, TickRecord):
                self.series.separation.append(self._worst[0])
                self.series.link.append(self._worst[1])
                self._worst = np.inf, 0.0
            else:
                apart, link = next(worst)
                self._worst = min(self._worst[0], apart), max(self._worst[1], link)

    def catch_up(self) -> None:
        """Process all queued ticks, and whatever the evaluators sample only now and then."""
        self.settle()
        for judge in self.judges:
            judge.catch_up()

    @property
    def is_between_batches(self) -> bool:
        """Whether the next tick begins a new batch anyway, so that `settle` does not affect the rounding of results."""
        return len(self._queued) >= 2 * _BATCH

    def add_event(self, time: float, what: str) -> None:
        """Add a line to the run's event list, with its time in s."""
        if len(self.events) < _MOST_EVENTS:
            self.events.append(Event(time, what))

    @property
    def time(self) -> float:
        """Time of the last physics step, s."""
        return self.steps * self._step

    def _measure(
        self,
        records: Sequence[TickRecord],
        held: Sequence[tuple[Ends, int, int]],
        sent: Sequence[Mapping[int, tuple[float, float] | None]],
    ) -> None:
        """Compute the per-tick series for a batch in which the same robots are alive."""
        series, totals, living = self.series, self.totals, self._graph.living
        position = np.array([record.truth.position for record in records])
        seen = moments(position)
        lambda2, parts = self._graph.update(seen, near_pairs(self._pairs, seen, self.scenario.radio.range_m))
        if self._groups is not None:
            for record, (ends, _, _), count in zip(records, held, parts.tolist(), strict=True):
                self.split = self.split or self._groups.split(record, ends, count)
        times = [record.time for record in records]
        lambda2_held = self._links.connectivity([ends for ends, _, _ in held], living)
        connectivity = relative_connectivity(parts, len(living))
        formed, let_go = [each for _, each, _ in held], [each for _, _, each in held]
        distance = self._goal_distances(position, sent)
        series.time.extend(times)
        series.path.extend(position)
        if series.heading is not None:
            series.heading.extend([[heading_of(turn) for turn in record.truth.orientation] for record in records])
        series.lambda2.extend(lambda2.tolist())
        series.parts.extend(parts.tolist())
        series.connectivity.extend(connectivity.tolist())
        series.lambda2_held.extend(lambda2_held.tolist())
        series.estimated.extend(_estimates(records))
        series.links.extend([ends.shape[1] for ends, _, _ in held])
        series.formed.extend(formed)
        series.let_go.extend(let_go)
        series.goal.extend(distance)
        series.held.extend(self._links.changes)
        self._links.changes.clear()
        self._count_active(records)
        totals.lambda2 = min(totals.lambda2, float(lambda2.min()))
        totals.lambda2_held = min(totals.lambda2_held, float(lambda2_held.min()))
        totals.connectivity = min(totals.connectivity, float(connectivity.min()))
        totals.parts = max(totals.parts, int(parts.max()))
        totals.formed += sum(formed)
        totals.let_go += sum(let_go)
        if self.arrival is not None:
            self.arrival = self.arrival.after(np.array(times), distance, self._deadline)
        if series.formation is not None:
            series.formation.extend(self._formation_errors(position, times))
        self.motion.update(position[:, living], np.array([record.truth.velocity for record in records])[:, living])
        self.status, self.radio = records[-1].status, dict(records[-1].radio)

    def _formation_errors(self, position: Array, times: Sequence[float]) -> list[float]:
        """Return the series of the formation error for a batch, m, and update the record of its expectation."""
        if assigns_slots(self.scenario):
            errors = [self.formation_error(*each) for each in zip(position, times, strict=True)]
        else:
            errors = self._formation.errors_in_order(position, self.alive, times).tolist()
        if self.formation is not None:
            self.formation.add(times, errors)
        return errors

    def _count_active(self, records: Sequence[TickRecord]) -> None:
        active, counts = self.series.active, [_kinds(record) for record in records]
        for kind in RARE_KINDS:
            if kind not in active and any(kind in each for each in counts):
                active[kind] = Column(dtype=np.int64)
                active[kind].extend([0] * len(active["link"]))
        for kind, column in active.items():
            column.extend([each.get(kind, 0) for each in counts])

    def _check_steps(self, paths: Sequence[Array], holding: Sequence[Ends]) -> Iterator[tuple[float, float]]:
        """Check every physics step of a batch; return each period's smallest separation and longest link, m."""
        moves, travelled = stretch(self.last, paths)
        near = near_pairs(self._pairs, moves, self.scenario.radio.range_m)
        since = self.steps
        apart = self.separation.update(moves, *moves.closest(near), since)
        period = np.repeat(np.arange(len(paths)), [ends.shape[1] for ends in holding])
        held = np.concatenate(holding, axis=1)
        links = self.link.update(moves, period, held, since)
        self._check_sight(moves, period, held)
        whole, split = self._graph.watch(moves, near)
        self.connected_steps += whole
        if self.split is None and split is not None and self._groups is None:
            step, parts, cut_off = split
            self.split = Extreme(float(parts), self._at(step), tuple(self.names[i] for i in cut_off))
        self._check_fence(moves.path.reshape(-1, *self.last.shape))
        self.path_length += travelled
        self.last = moves.path[-1, -1]
        self.steps += len(paths) * self._steps_each
        return zip(apart, links, strict=True)

    @property
    def sent(self) -> Mapping[int, tuple[float, float] | None]:
        """The goals set by operators' orders; see `Judge.goals`."""
        return {robot: place for judge in self.judges for robot, place in judge.goals().items()}

    def goal_distance(self, position: Array) -> Array:
        """Return each robot's horizontal distance to its goal, shape (n,), m; NaN for robots that fail or leave.

        A robot without a goal is measured to the base, or else to the centroid of the live robots. The base is measured
        to its start. An operator's order replaces the goal, and a robot ordered to halt has arrived.
        """
        return np.asarray(self._goal_distances(position[None], [self.sent])[0])

    def _goal_distances(self, position: Array, sent: Sequence[Mapping[int, tuple[float, float] | None]]) -> Array:
        """Return `goal_distance` for several ticks, shape (t, n)."""
        goals = np.repeat(self._goals[None], len(position), axis=0)
        if self._goalless.any():
            goals[:, self._goalless] = self._middle(position)[:, None]
        for moment, orders in enumerate(sent):
            for robot, place in orders.items():
                goals[moment, robot] = position[moment, robot, :2] if place is None else place
        distance = length(position[..., :2] - goals)
        distance[:, ~self.alive] = distance[:, sorted(self._leaving)] = np.nan
        return distance

    def _middle(self, position: Array) -> Array:
        """Return the gathering point of the robots without a goal, shape (t, 2), m."""
        if self._base is not None:
            return np.asarray(position[:, self._base, :2])
        living = position[:, self.alive, :2]
        return np.asarray(living.mean(axis=1)) if living.size else np.zeros((len(position), 2))

    def formation_error(self, position: Array, time: float) -> float:
        """Return the largest distance of a live robot from its formation slot at a time in s, m; 0 without slots."""
        if not self.scenario.mission.slots_m:
            return 0.0
        if assigns_slots(self.scenario):
            return self._formation.error(position, self.alive & self._moves, time)
        return float(self._formation.errors_in_order(position[None], self.alive, [time])[0])

    def _at(self, step: int) -> float:
        """Return the time after a physics step of the current batch, s."""
        return (self.steps + step + 1) * self._step

    def _check_sight(self, moves: Stretch, period: NDArray[np.intp], held: Ends) -> None:
        """Record the first time that a wall blocks a maintained link; `period` has the period of each link."""
        if self.hidden is not None or not self._sight.walls:
            return
        pair, step = np.nonzero(self._sight.cut(moves, period, held))
        if len(pair):
            steps = period[pair] * self._steps_each + step
            first = int(steps.argmin())
            ends = tuple(self.names[robot] for robot in held[:, pair[first]].tolist())
            self.hidden = Extreme(0.0, self._at(int(steps[first])), ends)

    def _check_fence(self, path: Array) -> None:
        if self.outside is not None:
            return
        if found := self._fence.first_outside(path, self.alive):
            step, robots = found
            names = tuple(self.names[robot] for robot in robots)
            self.outside = Extreme(float(len(names)), self._at(step), names)

    def _refuse(self, path: Array) -> None:
        broken: NDArray[np.bool_] = np.asarray(~np.isfinite(path).all(axis=-1))
        step = int(broken.any(axis=1).argmax())
        names = ", ".join(self.names[i] for i in np.flatnonzero(broken[step]))
        raise SwarmError(f"the physics engine returned a non-finite position at {self._at(step):.3f} s for {names}")

    def _note_power(self, record: TickRecord) -> None:
        for index in np.flatnonzero(self.alive != record.alive).tolist():
            what = "restarts" if record.alive[index] else "has left" if index in record.leaving else "has failed"
            if index in self._late:  # off at the start, then on
                what = "joins" if record.alive[index] else "has not joined yet"
                if record.alive[index]:
                    self._late.remove(index)
            self.add_event(record.time, f"{self.names[index]} {what}")
            self._lost_by[index] = ()
            if record.alive[index]:
                self._fence.take_off(index)

    def _note_lost(self, record: TickRecord) -> None:
        """Record an event when a robot is first marked as lost by any other, and whether it is in fact alive."""
        for index, status in enumerate(record.status):
            if status is None or status.lost == self._lost_by[index] or holds_territory(status, index):
                continue
            before = {name for lost in self._lost_by for name in lost}
            self._lost_by[index] = status.lost
            for name in status.lost:
                if name not in before:
                    wrong = name in self.names and bool(record.alive[self.names.index(name)])
                    what = f"{self.names[index]} marks {name} as lost{', although it is alive' if wrong else ''}"
                    self.add_event(record.time, what)


def _radio_graph(scenario: Scenario, count: int, sight: SightLines) -> RadioModel:
    indirect = [extension.radio_graph(scenario, count) for extension in evaluation_extensions(scenario)]
    return next(filter(None, indirect), None) or RadioGraph(count, scenario.radio.range_m, sight)


def _goals(scenario: Scenario, robots: Sequence[PlacedRobot]) -> tuple[Array, NDArray[np.bool_]]:
    """Return the goals, (n, 2) m, and which robots have none, (n,). The goal of the base is its start."""
    mission = scenario.mission
    goals = [robot.position if robot.name == mission.base else goal_of(mission, robot) for robot in robots]
    known = np.array([np.zeros(2) if goal is None else goal[:2] for goal in goals]).reshape(-1, 2)
    return known, np.array([goal is None for goal in goals], dtype=bool)


def _estimates(records: Sequence[TickRecord]) -> Array:
    """Return each robot's reported algebraic connectivity, shape (t, n); NaN if unknown or not reported."""
    reported = [[status.lambda2 if status else None for status in record.status] for record in records]
    return np.array(reported, dtype=float)  # None becomes NaN


def _kinds(record: TickRecord) -> dict[str, int]:
    """Count the robots for each kind of active constraint."""
    counts: dict[str, int] = {}
    for status in record.status:
        for kind in {kind_of_label(text) for text in status.active} if status and status.active else ():
            counts[kind] = counts.get(kind, 0) + 1
    return counts
