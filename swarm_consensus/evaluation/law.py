"""What became of a motion law: its own, assisted and filtered velocities, its graph, and its rate of convergence."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from itertools import chain
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.convergence import Decay, DecayMeter
from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.graph.rates import laplacians, predicted_rate
from swarm_consensus.graph.schedule import adjacency_of
from swarm_consensus.motion.behaviours import SHIPPED
from swarm_consensus.robot.messages import LawStep
from swarm_consensus.robot.tracking.following import followed_point, heading_of
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import slots_of
from swarm_consensus.scenario.graphs import gain_of, is_consensus, schedule_of
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array, length

STAGES = ("law_velocity", "law_assisted", "law_filtered")  # series: before assistance, after it, and after the shield
_ABSENT = (math.nan,) * 9
_UNCHANGED = 0.1  # share of a command by which the setpoint's velocity may differ from it in a measurement of the rate
_SLOW = 1e-3  # m/s, difference that is too small to count
_NOISE = 0.03  # m; a smaller disagreement shows the noise of the odometry more than the law
_UNSATURATED = 0.999  # share of the speed limit, below which a law has not clipped its own command
_LINEAR = 0.99  # share of a law's squared velocities that -k L x must explain, for a fitted gain
_FASTER = 1.1  # factor on the predicted rate, from which the note explains a measured one
_EARLY = ", which holds only once the faster modes have vanished"
_FALLEN = 0.9  # share of its first value, below which the disagreement has fallen
_APART = 0.2  # m, RMS, from which the drones' altitudes differ
_STEADY = 0.02  # share of the ticks by which an edge may differ from being always or never present


class _Turn(NamedTuple):
    """When sidestepping first turned a user's law."""

    robot: str
    time: float  # s


class LawJudge(Judge):
    """Records the `LawStep` of each robot. It adds nothing to a run in which no law has driven a robot."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        count, mission = len(robots), scenario.mission
        self._scenario = scenario
        self._names = [robot.name for robot in robots]
        self._ahead = [(row, robot.model) for row, robot in enumerate(robots) if robot.model.offset]
        self._schedule = schedule_of(scenario)
        has_offsets = mission.behaviour not in SHIPPED and len(mission.slots_m) == count
        self._offsets = slots_of(mission.slots_m) if has_offsets else np.zeros((count, 3))
        self._axes = mission.dimensions or 2  # in which the rate is measured
        self._flies = np.array([robot.model.dims == 3 for robot in robots])
        self._ticks = 0
        self._velocities: list[Column] = []  # one for each of `STAGES`
        self._graph = _UsedGraph(count)
        self._disagreement: Column | None = None
        self._horizontal: Column | None = None  # the same without altitudes, if the world file leaves that open
        self._first = math.nan  # m, the first disagreement in the law's dimensions
        self._last = math.nan
        self._vertical = 0.0  # m, the last RMS distance of the drones from their mean altitude
        self._meter = DecayMeter()
        self._gain = gain_of(scenario)  # 1/s, as the world file states it
        self._fit = _GainFit()
        self._speeds = _UNSATURATED * np.array([robot.speed for robot in robots])  # m/s
        self._has_failure = False  # a robot was off, so that the graph was not the file's
        self._first_turn: _Turn | None = None
        self._turned_ticks = 0
        self._widest_turn = 0.0  # rad

    def look(self, record: TickRecord) -> None:
        steps = [None if status is None else status.law for status in record.status]
        if self._velocities or any(steps):
            self._add(record, steps)
        self._ticks += 1

    def _add(self, record: TickRecord, steps: Sequence[LawStep | None]) -> None:
        count = len(steps)
        rows = [_ABSENT if step is None else step.velocity + step.assisted + step.filtered for step in steps]
        velocities = np.fromiter(chain.from_iterable(rows), float, 9 * count).reshape(count, 3, 3).swapaxes(0, 1)
        self._velocities = self._velocities or [self._column(count, 3, dtype=np.float32) for _ in STAGES]
        for stage, column in enumerate(self._velocities):
            column.append(velocities[stage])
        if self._disagreement is None and any(step.neighbours for step in steps if step is not None):
            self._disagreement = self._column()
            if self._scenario.mission.dimensions is None and self._flies.sum() > 1:
                self._horizontal = self._column()
        if self._disagreement is not None:
            self._graph.add(steps)
            if is_consensus(self._scenario) and any(step.is_users for step in steps if step is not None):
                self._gain = None  # a policy has replaced the law whose gain that is
            self._note_turns(record.time, steps)
            self._measure(record, velocities, self._disagreement)

    def _column(self, *shape: int, dtype: type = float) -> Column:
        """Return a column that has NaN for the ticks so far."""
        column = Column(*shape, dtype=dtype)
        column.extend([np.full(shape, np.nan)] * self._ticks)
        return column

    def _note_turns(self, time: float, steps: Sequence[LawStep | None]) -> None:
        angles = [abs(step.turned) if step is not None and step.is_users else 0.0 for step in steps]
        if widest := max(angles):
            self._first_turn = self._first_turn or _Turn(self._names[angles.index(widest)], time)
            self._turned_ticks += 1
            self._widest_turn = max(self._widest_turn, widest)

    def _measure(self, record: TickRecord, velocities: Array, column: Column) -> None:
        self._has_failure = self._has_failure or not record.alive.all()
        states = (self._followed_points(record.truth) - self._offsets)[record.alive]
        count = len(states) or math.nan
        horizontal = math.sqrt(_scatter(states[:, :2]) / count)
        self._vertical = math.sqrt(_scatter(states[self._flies[record.alive], 2]) / count)
        spatial = math.hypot(horizontal, self._vertical)
        disagreement = self._last = spatial if self._axes == 3 else horizontal
        self._first = disagreement if math.isnan(self._first) else self._first
        own, _, filtered = velocities[:, record.alive]
        is_unchanged = bool((length(filtered - own) <= _UNCHANGED * length(own) + _SLOW).all())
        column.append(disagreement if self._horizontal is None else spatial)
        if self._horizontal is not None:
            self._horizontal.append(horizontal)
        self._meter.add(record.time, disagreement, is_unchanged and disagreement > _NOISE)
        if is_unchanged and not self._has_failure and (length(own) < self._speeds).all():
            setpoints = np.array([status.reference for status in record.status if status is not None])
            pulls = -laplacians(self._weights(record.tick) * self._graph.edges) @ (setpoints - self._offsets)
            self._fit.add(own[:, : self._axes], pulls[:, : self._axes])

    def _weights(self, tick: int) -> Array | float:
        """Return the weights of the graph that is in force at a tick, (n, n), or 1 if it has none."""
        schedule = self._schedule
        if schedule is None or not schedule.weights or schedule.count != len(self._names):
            return 1.0
        matrix = schedule.weights[tick // schedule.dwell % len(schedule.weights)]
        return np.array(matrix) if matrix else 1.0

    def _followed_points(self, truth: Truth) -> Array:
        """Return the true positions of the points that the law moves, (n, 3) m: ahead of the axle for some rovers."""
        points = truth.position.copy()
        for row, model in self._ahead:
            points[row] = followed_point(model, points[row], heading_of(truth.orientation[row]))
        return points

    def _predicted(self) -> float:
        """Return the rate, 1/s, that the graph's Laplacian predicts; NaN if it says nothing about this run."""
        schedule, scenario, gain = self._schedule, self._scenario, self._gain or self._fit.gain
        if gain is None or self._has_failure or scenario.mission.goal_m is not None:
            return math.nan
        if schedule is not None and schedule.count == len(self._names):
            rate = predicted_rate(schedule.adjacencies(), gain, schedule.dwell / scenario.control.rate_hz)
        else:
            shares = self._graph.shares()
            is_steady = bool((np.abs(shares - shares.round()) <= _STEADY).all())
            rate = predicted_rate(shares.round()[None], gain) if is_steady else math.nan
        return rate if rate > 0.0 else math.nan

    def _decay(self) -> Decay:
        schedule = self._schedule
        is_switching = schedule is not None and len(schedule.graphs) > 1
        cycle = schedule.dwell * len(schedule.graphs) if schedule is not None and is_switching else 0
        return self._meter.decay(cycle / self._scenario.control.rate_hz)

    def series(self) -> dict[str, NDArray[Any] | Column]:
        found: dict[str, NDArray[Any] | Column] = dict(zip(STAGES, self._velocities, strict=False))
        if self._disagreement is not None:
            found["law_graph"] = self._graph.shares()
            found["disagreement"] = self._disagreement
            if self._horizontal is not None:
                found["disagreement_horizontal"] = self._horizontal
            found["disagreement_rate"] = np.array([self._predicted(), *self._decay()])
        return found

    def metrics(self) -> dict[str, float]:
        if self._disagreement is None:
            return {}
        rates = {"predicted_rate_1_s": self._predicted(), "measured_rate_1_s": self._decay().rate}
        found = {name: rate for name, rate in rates.items() if math.isfinite(rate)}
        shown = 3 if self._horizontal is not None else self._axes
        return found | {"disagreement_dimensions": shown} | ({"rate_dimensions": self._axes} if found else {})

    def notes(self) -> Iterator[str]:
        if self._first_turn is not None:
            duration = self._turned_ticks / self._scenario.control.rate_hz
            yield (
                f"sidestepping has turned your law's command for {duration:.1f} s, "
                f"by up to {math.degrees(self._widest_turn):.0f} degrees, first on {self._first_turn.robot} at "
                f"{self._first_turn.time:.2f} s; to run the law as it is, set mission.assist to false"
            )
        if self._horizontal is not None and is_consensus(self._scenario) and self._vertical > _APART:
            yield (
                f"consensus has acted in the plane, and the drones end {self._vertical:.2f} m RMS apart in altitude, "
                "which the series disagreement includes; set mission.dimensions to 3 to gather them, or to 2"
            )
        if self._disagreement is not None and math.isfinite(predicted := self._predicted()):
            yield self._on_rate(predicted)

    def _on_rate(self, predicted: float) -> str:
        is_partial = self._axes == 2 and self._vertical > _APART
        subject = "the horizontal disagreement" if is_partial else "the disagreement"
        gain = (
            f"a gain of {self._gain:g}"
            if self._gain
            else f"the gain that fits the law's commands, {self._fit.gain:.3g}"
        )
        prediction = f"the graph's Laplacian predicts {predicted:.3g} 1/s for {gain} 1/s"
        decay = self._decay()
        if math.isfinite(decay.rate):
            early = _EARLY if decay.rate > _FASTER * predicted else ""
            window = f"from {decay.start:.1f} to {decay.end:.1f} s"
            return f"{subject} fell at {decay.rate:.3g} 1/s {window}; {prediction}{early}"
        if self._last < _FALLEN * self._first:
            return (
                f"{prediction}; {subject} fell from {self._first:.3g} to {self._last:.3g} m, but no rate could be "
                "measured: the law's commands were seldom followed unchanged"
            )
        return f"{prediction}, but {subject} did not fall"


def _scatter(points: Array) -> float:
    """Return the sum of the squared distances of points, (n,) or (n, d) m, from their mean."""
    deviations = (points - points.sum(axis=0) / max(len(points), 1)).ravel()
    return float(deviations @ deviations)


class _GainFit:
    """Fits k in u = -k L x by least squares, for a user's law whose gain the world file does not state."""

    def __init__(self) -> None:
        self._products = np.zeros((2, 2))  # sums of the products of u and -L x

    def add(self, commands: Array, pulls: Array) -> None:
        """Add the values of u, m/s, and of -L x, m, in one tick; shape (n, d) each."""
        both = np.array((commands.ravel(), pulls.ravel()))
        self._products += both @ both.T

    @property
    def gain(self) -> float | None:
        """The gain, 1/s; None if the law is of another form."""
        (commands, mixed), (_, pulls) = self._products.tolist()
        return mixed / pulls if mixed > 0.0 and mixed * mixed >= _LINEAR * commands * pulls else None


class _UsedGraph:
    """Counts the ticks in which each of `count` robots listens to each other one."""

    def __init__(self, count: int) -> None:
        self._counts = np.zeros((count, count))  # without the `_pending` ticks
        self._driven = np.zeros(count)  # ticks in which each robot's law has run
        self._latest = [""] * count  # `LawStep.neighbours`
        self.edges = np.zeros((count, count))  # the same as a matrix
        self._pending = 0  # ticks for which that has been the same

    def add(self, steps: Sequence[LawStep | None]) -> None:
        graph = ["" if step is None else step.neighbours for step in steps]
        if graph != self._latest:
            self._counts, self._driven = self._totals()
            self._latest = graph
            known = (1 << len(graph)) - 1  # a flight record may name robots that were added after its world file
            self.edges = adjacency_of([int(bitmap or "0", 16) & known for bitmap in graph])
            self._pending = 0
        self._pending += 1

    def _totals(self) -> tuple[Array, Array]:
        is_driven = np.array([bool(bitmap) for bitmap in self._latest])
        return self._counts + self._pending * self.edges, self._driven + self._pending * is_driven

    def shares(self) -> Array:
        """Return the share of its law's ticks in which each robot (row) has listened to each other one, (n, n)."""
        counts, driven = self._totals()
        return np.asarray(counts / np.maximum(driven, 1.0)[:, None])
