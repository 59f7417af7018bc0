"""Evaluator for choices: each robot's distance from the centralised optimum, and the resulting behaviour.

The optimum is computed independently of the robots' algorithm, from all cost functions or all measurements. A robot's
choice is the one in its own frame; speeds and fields are ground truth.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING, Any, TypeAlias

import numpy as np
from numpy.typing import NDArray
from scipy.optimize import brentq, minimize_scalar

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.drawing import Plot, bars, log_plot, time_axes
from swarm_consensus.evaluation.judge import Expectation, Judge
from swarm_consensus.evaluation.plots import BLACK, BLUE, RED, Series, per_robot, threshold
from swarm_consensus.evaluation.running import TIME_TOLERANCE, WorstValue
from swarm_consensus.optimization.cruise import Cruise
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.choices.choices import Chart, Surveyor
from swarm_consensus.systems.choices.configuration import choices_of, cruise_of, interest_of
from swarm_consensus.systems.choices.power import Power
from swarm_consensus.systems.choices.schema import Choice
from swarm_consensus.systems.estimates.configuration import strength
from swarm_consensus.utilities.arrays import Array, length

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_ROUND_OFF = 1e-12  # relative tolerance for a sum at its limit
SAMPLES = 24  # grid points along the longer side of a map
_FLOOR = 1e-12  # smallest error on the logarithmic axis
_FLAT = 1e-9  # a field with a smaller relative range counts as constant


def pictures(scenario: Scenario, series: Series) -> Iterator[tuple[str, Plot]]:
    """Yield each caption and plot whose series the run folder has."""
    for choice in scenario.choices:
        name = choice.name
        if f"choice_{name}" not in series:
            continue
        if choice.kind == "policy":
            yield f"Choice {name}: each robot's value", partial(_values, choice, series)
            yield f"Choice {name}: final cost of agreeing, per robot", partial(_losses, choice, series)
        elif choice.kind == "power":
            yield f"Choice {name}: power drawn by each robot", partial(_values, choice, series)
            yield f"Choice {name}: total power", partial(_total, choice, series)
        else:
            yield f"Choice {name}: the true field", partial(_field, choice, series, "true")
            yield f"Choice {name}: the robots' final map", partial(_field, choice, series, "map")
        yield f"Choice {name}: largest distance from the central optimum", partial(_error, scenario, choice, series)


def _values(choice: Choice, series: Series, axes: Axes) -> None:
    per_robot(axes, series, series[f"choice_{choice.name}"].reshape(len(series["time"]), len(series["names"])))
    if choice.kind == "policy":
        best = series[f"best_{choice.name}"][:, 0]
        axes.plot(series["time"], best, ":", color=BLACK, linewidth=1.5, label="optimum")
    time_axes(axes, choice.unit or "value", from_zero=False)


def _losses(choice: Choice, series: Series, axes: Axes) -> None:
    rows = zip(series["names"], series[f"alone_{choice.name}"], series[f"loss_{choice.name}"], strict=True)
    losses = {f"{name}, alone {speed:.2f}": loss for name, speed, loss in rows}
    bars(axes, "cost per metre above the robot's own optimum", losses, [BLUE])


def _total(choice: Choice, series: Series, axes: Axes) -> None:
    limit = choice.limit_w or 0.0
    axes.plot(series["time"], series[f"total_{choice.name}"], color=BLUE)
    threshold(axes, limit, f"limit {limit:g} W")
    time_axes(axes, "W")


def _field(choice: Choice, series: Series, which: str, axes: Axes) -> None:
    """Draw filled contours. The true field and the map use the same levels."""
    grid, field, true = (series[f"{key}_{choice.name}"] for key in ("places", which, "true"))
    low, high = float(true.min()), float(true.max())
    if high - low <= _FLAT * max(abs(low), abs(high)):
        high = low + 1.0  # contour levels must differ
    levels = np.linspace(low, high, 12)
    drawn = axes.contourf(grid[..., 0], grid[..., 1], field, levels=levels, cmap="viridis", extend="both")
    axes.figure.colorbar(drawn, ax=axes, label=choice.unit or "value")
    axes.plot(*series["path"][-1, :, :2].T, ".", color=RED, markersize=4)
    axes.set(xlabel="x, m", ylabel="y, m", aspect="equal")


def _error(scenario: Scenario, choice: Choice, series: Series, axes: Axes) -> None:
    bound = scenario.expect.chosen_within.get(choice.name)
    log_plot(axes, series["time"], np.maximum(series[f"choice_error_{choice.name}"], _FLOOR), BLUE, [bound or 0.0])
    if bound is not None:
        threshold(axes, bound, f"at most {bound:g}")
    time_axes(axes, choice.unit or "error", from_zero=False)


@dataclass(slots=True)
class ChoiceTrack:
    """The history of one choice, per tick."""

    name: str
    value: Column  # (n, k) robots' values, NaN if failed
    best: Column  # (k,) centralised optimum for the running robots
    error: Column = field(default_factory=Column)  # largest distance of a running robot's value from it
    worst: WorstValue = field(default_factory=WorstValue)  # error and its time, among the ticks that are evaluated


class PolicyJudge:
    """Evaluates a common speed against a scalar search that minimises the total or the largest regret."""

    def __init__(self, choice: Choice, robots: Sequence[PlacedRobot]) -> None:
        self.choice = choice
        self.cruises: list[Cruise] = [cruise_of(choice, robot.name, robot.speed) for robot in robots]
        self._weights = [interest_of(choice, robot.name).weight for robot in robots]
        self._best: dict[bytes, float] = {}  # by mask of running robots
        self.track = ChoiceTrack(choice.name, Column(len(robots), 1), Column(1))

    def best(self, alive: NDArray[np.bool_]) -> float:
        """Return the optimal speed for the running robots, m/s."""
        key = alive.tobytes()
        if key not in self._best:
            self._best[key] = self._search(np.flatnonzero(alive).tolist())
        return self._best[key]

    def _search(self, living: Sequence[int]) -> float:
        if not living:
            return np.nan
        low = max(self.cruises[i].low for i in living)
        high = min(self.cruises[i].high for i in living)

        def cost(speed: float) -> float:
            losses = [self._weights[i] * self.loss(i, speed) for i in living]
            return max(losses) if self.choice.fairness == "max-min" else sum(losses)

        found = minimize_scalar(cost, bounds=(low, high), method="bounded", options={"xatol": 1e-10})
        return min((low, float(found.x), high), key=cost)

    def loss(self, robot: int, speed: float) -> float:
        """Return a robot's regret: its cost at a speed minus the cost at its own optimum."""
        cruise = self.cruises[robot]
        price, energy = cruise.hurry, cruise.energy
        return price / speed + energy * speed**2 - price / cruise.best - energy * cruise.best**2

    def look(self, record: TickRecord, reported: Sequence[tuple[float, ...]]) -> None:
        """Record one tick."""
        value = np.array([each[0] if each else np.nan for each in reported])
        best = self.best(record.alive)
        self.track.value.append(value[:, None])
        self.track.best.append(np.array([best]))
        self.track.error.append(float(np.max(abs(value - best)[record.alive], initial=0.0)))

    def series(self) -> dict[str, Array]:
        """Return each robot's own optimum and regret, for the report."""
        last = self.track.best.last[0] if self.track.best else np.nan
        count = len(self.cruises)
        return {
            f"alone_{self.choice.name}": np.array([cruise.best for cruise in self.cruises]),
            f"loss_{self.choice.name}": np.array([self.loss(i, last) for i in range(count)]),
        }


class MapJudge:
    """Evaluates a map against a least-squares fit to the readings of all running robots.

    `bounds` are the west, south, east and north limits of the geofence, m, and `count` is the number of robots.
    """

    def __init__(self, choice: Choice, config: Chart, bounds: Array, count: int) -> None:
        self.choice = choice
        self._config = config
        self._surveyors: list[Surveyor | None] = [None] * count
        sides = bounds[2:] - bounds[:2]
        numbers = np.maximum(np.round(SAMPLES * sides / sides.max()), 2).astype(int)
        lines = [np.linspace(bounds[k], bounds[k + 2], numbers[k]) for k in (0, 1)]
        self.places = np.stack(np.meshgrid(*lines, indexing="xy"), axis=-1)  # (ny, nx, 2) m
        flat = self.places.reshape(-1, 2)
        self._features = config.basis.features(flat)
        assert choice.field is not None
        self.true = strength(choice.field, np.c_[flat, np.zeros(len(flat))])
        self._central = np.zeros(config.basis.size)
        self._last: Array = np.zeros((count, len(self._central)))
        self.track = ChoiceTrack(choice.name, Column(count, 2), Column(2))

    def look(self, record: TickRecord, reported: Sequence[tuple[float, ...]]) -> None:
        """Record one tick."""
        if self._measure(record):
            self._central = self._solve()
        size = len(self._central)
        value = np.array([each if len(each) == size else (np.nan,) * size for each in reported])
        off = self._features @ (value - self._central).T
        self._last = value
        peaks = [self.places.reshape(-1, 2)[(self._features @ row).argmax()] for row in value]
        self.track.value.append(np.array(peaks))
        self.track.best.append(self.places.reshape(-1, 2)[(self._features @ self._central).argmax()])
        self.track.error.append(float(np.max(abs(off[:, record.alive]), initial=0.0)))

    def _measure(self, record: TickRecord) -> bool:
        """Sample as the robots do; return whether any robot has measured or failed."""
        new = False
        for i, alive in enumerate(record.alive):
            if not alive:
                new |= self._surveyors[i] is not None
                self._surveyors[i] = None
                continue
            surveyor = self._surveyors[i]
            if surveyor is None:
                surveyor = self._surveyors[i] = Surveyor(self._config)
            new |= surveyor.measure(record.odometry[i], record.readings[i])
        return new

    def _solve(self) -> Array:
        terms = [each.survey.term() for each in self._surveyors if each is not None]
        if not terms:
            return self._central
        matrix, vector = sum(term.hessian for term in terms), sum(term.linear for term in terms)
        return np.asarray(np.linalg.solve(matrix, -vector))

    def error_to_truth(self, alive: NDArray[np.bool_]) -> float:
        """Return the largest RMS error of a running robot's map against the true field."""
        off = self._features @ self._last[alive].T - self.true[:, None]
        return float(np.sqrt((off * off).mean(axis=0)).max()) if alive.any() else np.nan

    def series(self) -> dict[str, Array]:
        """Return the grid, the true field and the final map, for the report."""
        known = np.isfinite(self._last).all(axis=1)
        drawn = self._features @ self._last[known].mean(axis=0) if known.any() else self.true * np.nan
        shape = self.places.shape[:2]
        return {
            f"places_{self.choice.name}": self.places,
            f"true_{self.choice.name}": self.true.reshape(shape),
            f"map_{self.choice.name}": drawn.reshape(shape),
        }


class PowerJudge:
    """Evaluates a power allocation against the market-clearing price, at which demand equals the charger's limit."""

    def __init__(self, choice: Choice, config: Sequence[Power]) -> None:
        self.choice = choice
        self._config = tuple(config)
        self.track = ChoiceTrack(choice.name, Column(len(config)), Column(len(config)))
        self.total = Column()  # W
        self.peak = 0.0  # W
        self.over: tuple[float, float] | None = None  # time of the first overload, s, and the peak, W

    def look(self, record: TickRecord, reported: Sequence[tuple[float, ...]]) -> None:
        """Record one tick; the power is constant over its physics steps."""
        assert record.drawn is not None, "a world with a charger gives power"
        total, limit = float(record.drawn.sum()), self.choice.limit_w or 0.0
        self.total.append(total)
        self.peak = max(self.peak, total)
        if total > limit * (1.0 + _ROUND_OFF):
            self.over = (record.time, total) if self.over is None else (self.over[0], max(self.over[1], total))
        best = self._best(record)
        self.track.value.append(np.where(record.alive, record.drawn, np.nan))
        self.track.best.append(best)
        self.track.error.append(float(np.max(abs(record.drawn - best)[record.alive], initial=0.0)))

    def _best(self, record: TickRecord) -> Array:
        """Return the optimal draws, (n,) W. The shares of failed robots are not redistributed."""
        charge = np.ones(len(self._config)) if record.charge is None else record.charge
        terms = [
            order.term(odometry, float(left)) if alive else None
            for order, odometry, left, alive in zip(self._config, record.odometry, charge, record.alive, strict=True)
        ]
        limit = sum(term.share for term in terms if term is not None)

        def drawn(price: float) -> Array:
            return np.array([0.0 if term is None else term.drawn_at(price) for term in terms])

        if drawn(0.0).sum() <= limit:
            return drawn(0.0)
        highest = max(term.worth for term in terms if term is not None)
        price = brentq(lambda each: drawn(each).sum() - limit, 0.0, highest, xtol=1e-13)
        return drawn(float(price))

    def series(self) -> dict[str, Column]:
        """Return the total power per tick, W, for the report."""
        return {f"total_{self.choice.name}": self.total}


AnyChoice: TypeAlias = PolicyJudge | MapJudge | PowerJudge


class TopSpeeds:
    """Each robot's top speed over 1 s, outside tasks, minus the optimal common speed at the time."""

    def __init__(self, count: int, rate: int) -> None:
        self._path: deque[Array] = deque(maxlen=rate + 1)
        self._since_task = np.full(count, np.inf)  # ticks; a robot does a task at its own speed
        self._has_counted = False
        self.over: Array | None = None  # (n,) m/s; -inf: on a task throughout. The latest until a tick `counts`.

    def look(self, record: TickRecord, best: float, *, counts: bool) -> None:
        """Take a tick, with its optimal speed in m/s."""
        path = self._path
        path.append(record.truth.position)
        on_task = [status is not None and bool(status.errand) for status in record.status]
        self._since_task = np.where(on_task, 0.0, self._since_task + 1.0)
        if counts and not self._has_counted:
            self._has_counted, self.over = True, None
        if len(path) == path.maxlen and counts == self._has_counted:
            over = np.where(self._since_task < len(path), -np.inf, length(path[-1] - path[0]) - best)
            self.over = np.maximum(self.over, over) if counts and self.over is not None else over


class ChoiceJudge(Judge):
    """Tracks all choices of a run."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self._scenario = scenario
        self._names = [robot.name for robot in robots]
        self._alive: NDArray[np.bool_] = np.zeros(0, dtype=bool)
        self._since = 0.0  # s, of the start, or the last crash or restart
        self._speeds = TopSpeeds(len(robots), scenario.control.rate_hz)
        self._reported: list[tuple[tuple[float, ...], ...] | None] = [None] * len(
            robots
        )  # latest of each running robot
        config = [choices_of(scenario, robot, len(robots)) for robot in robots]
        corners = np.array([corner[:2] for corner in scenario.bounds_m])
        bounds = np.concatenate((corners.min(axis=0), corners.max(axis=0)))
        self.judges: list[AnyChoice] = []
        for choice, each in zip(scenario.choices, zip(*config, strict=True), strict=True):
            if choice.kind == "policy":
                self.judges.append(PolicyJudge(choice, robots))
            elif isinstance(each[0], Chart):
                self.judges.append(MapJudge(choice, each[0], bounds, len(robots)))
            else:
                self.judges.append(PowerJudge(choice, [order for order in each if isinstance(order, Power)]))

    def look(self, record: TickRecord) -> None:
        if len(self._alive) and not np.array_equal(record.alive, self._alive):
            self._since = record.time
        self._alive, expect = record.alive, self._scenario.expect
        late = expect.chosen_after_s is not None and record.time >= self._since + expect.chosen_after_s - TIME_TOLERANCE
        self._reported = [
            (old if each is None else each) if alive else None
            for each, old, alive in zip(record.choices, self._reported, record.alive.tolist(), strict=True)
        ]
        for place, judge in enumerate(self.judges):
            reported = [() if each is None or place >= len(each) else each[place] for each in self._reported]
            judge.look(record, reported)
            judge.track.worst.add(judge.track.error.last, record.time, counts=late)
            if expect.flown_within_m_s is not None and judge.choice.name == self._scenario.mission.agreed_speed:
                self._speeds.look(record, judge.track.best.last[0], counts=late)

    def findings(self) -> Iterator[Expectation]:
        expect = self._scenario.expect
        for judge in self.judges:
            name, unit = judge.choice.name, f" {judge.choice.unit}".rstrip()
            if name in expect.chosen_within:
                yield self._chosen(judge, expect.chosen_within[name], unit)
            if expect.overloaded is not None and isinstance(judge, PowerJudge):
                yield self._overloaded(judge, expect.overloaded)
            if name in expect.mapped_within and isinstance(judge, MapJudge):
                bound, error = expect.mapped_within[name], judge.error_to_truth(self._alive)
                expected = f"at most {bound:g}{unit} from the true field, root mean square"
                yield Expectation(f"mapped_within {name}", expected, f"{error:.3g}{unit}", error <= bound, "")
            if expect.flown_within_m_s is not None and name == self._scenario.mission.agreed_speed:
                yield self._flown(expect.flown_within_m_s)

    def _chosen(self, judge: AnyChoice, bound: float, unit: str) -> Expectation:
        name, wait = f"chosen_within {judge.choice.name}", self._scenario.expect.chosen_after_s
        expected = f"at most {bound:g}{unit} from the central optimum"
        expected += "" if wait is None else f", from {wait:g} s after the start and after each change"
        worst = judge.track.worst
        if np.isnan(worst.value):
            return Expectation(name, expected, "a robot reports no value", False, "")
        return Expectation(name, expected, f"{worst.value:.2g}{unit}", worst.value <= bound, f"at {worst.where:.2f} s")

    def _overloaded(self, judge: PowerJudge, wanted: bool) -> Expectation:
        limit, over = judge.choice.limit_w or 0.0, judge.over
        bound = f"more than {limit:g} W at some physics step" if wanted else f"never more than {limit:g} W"
        value = f"{judge.peak:.3f} W"
        detail = "" if over is None else f"first at {over[0]:.2f} s"
        return Expectation("overloaded", bound, value, (over is not None) == wanted, detail)

    def _flown(self, bound: float) -> Expectation:
        """Compare each running robot's top speed over 1 s, outside tasks, with the optimal common speed at the time."""
        name, expected = "flown_within_m_s", f"top speed at most {bound:g} m/s from the optimal common speed"
        alive = self._alive
        if self._speeds.over is None or not alive.any():
            return Expectation(name, expected, "nobody flew", False, "")
        over = self._speeds.over[alive]
        over[np.isinf(over)] = 0.0  # on a task throughout
        worst = int(abs(over).argmax())
        who = np.array(self._names)[alive][worst]
        return Expectation(name, expected, f"{over[worst]:+.3f} m/s", bool(abs(over[worst]) <= bound), str(who))

    def metrics(self) -> dict[str, Any]:
        """Return the final errors and each robot's regret."""
        found: dict[str, Any] = {
            "choice_error_end": {
                judge.choice.name: judge.track.error.last for judge in self.judges if judge.track.error
            }
        }
        for judge in self.judges:
            if isinstance(judge, PolicyJudge):
                losses = judge.series()[f"loss_{judge.choice.name}"].tolist()
                found[f"cost_of_agreeing_{judge.choice.name}"] = dict(zip(self._names, losses, strict=True))
        return found

    def series(self) -> dict[str, Array | Column]:
        """Return, per choice, choice (t, n, k), best (t, k), choice_error (t,) and its plot data for ``series.npz``."""
        found: dict[str, Array | Column] = {}
        for judge in self.judges:
            name = judge.choice.name
            found[f"choice_{name}"] = judge.track.value
            found[f"best_{name}"] = judge.track.best
            found[f"choice_error_{name}"] = judge.track.error
            found |= judge.series()
        return found
