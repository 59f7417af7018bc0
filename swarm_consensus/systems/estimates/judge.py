"""Evaluator for quantities: the honest robots' spread and error, and whether they stay in their initial range.

A robot's estimate is the value in its own frame, before any alteration. A Byzantine robot is excluded for the quantity
that it falsifies. True values are computed from the robots' true positions.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.drawing import Plot, log_plot, time_axes, tooltip
from swarm_consensus.evaluation.judge import Expectation, Judge
from swarm_consensus.evaluation.plots import BLACK, BLUE, MOST_NAMED, PALETTE, Series, threshold
from swarm_consensus.evaluation.running import TIME_TOLERANCE, WorstValue
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.estimates.configuration import EXTREMES, inputs, sizes
from swarm_consensus.systems.estimates.schema import Quantity
from swarm_consensus.utilities.arrays import Array, length

if TYPE_CHECKING:
    from matplotlib.axes import Axes

AT_START = ("average", "resilient")  # algorithms that agree on the initial inputs; the others track them
_ROUND_OFF = 1e-9  # tolerance at the edge of the honest range
_FLOOR = 1e-16  # smallest spread on the logarithmic axis: the resolution of a float near 1


def pictures(scenario: Scenario, series: Series) -> Iterator[tuple[str, Plot]]:
    """Yield each caption and plot whose series the run folder has."""
    for quantity in scenario.quantities:
        if f"value_{quantity.name}" not in series:
            continue
        title = f"Quantity {quantity.name}, algorithm {quantity.law}"
        for component in range(series[f"value_{quantity.name}"].shape[2]):
            axis = f" {'xy'[component]}" if quantity.source == "position" else ""
            yield f"{title}{axis}: each robot's estimate", partial(_values, quantity, series, component)
        yield f"{title}: spread of the honest values", partial(_spread, scenario, quantity, series)


def _values(quantity: Quantity, series: Series, component: int, axes: Axes) -> None:
    """Draw one component of each robot's estimate, dashed for a Byzantine robot, and the mean of the true inputs."""
    time, names, values = series["time"], series["names"], series[f"value_{quantity.name}"][:, :, component]
    for index, (name, honest) in enumerate(zip(names, series[f"honest_{quantity.name}"], strict=True)):
        title, colour = f"{name}{'' if honest else ' (lies)'}", PALETTE[index % len(PALETTE)]
        label = title if len(names) <= MOST_NAMED else None
        axes.plot(time, values[:, index], "-" if honest else "--", color=colour, label=label, gid=tooltip(title))
    if quantity.law not in EXTREMES:
        mean = series[f"mean_{quantity.name}"][:, component]
        axes.plot(time, mean, ":", color=BLACK, linewidth=1.5, label="true mean")
    time_axes(axes, quantity.unit or "value", from_zero=False)


def _spread(scenario: Scenario, quantity: Quantity, series: Series, axes: Axes) -> None:
    most, least = (table.get(quantity.name) for table in (scenario.expect.agreed_within, scenario.expect.apart_by))
    spread = np.maximum(series[f"spread_{quantity.name}"], _FLOOR)
    log_plot(axes, series["time"], spread, BLUE, [most or 0.0, least or 0.0])
    if most is not None:
        threshold(axes, most, f"at most {most:g}")
    if least is not None:
        threshold(axes, least, f"at least {least:g}", ":")
    time_axes(axes, quantity.unit or "spread", from_zero=False)


@dataclass(slots=True)
class EstimateHistory:
    """The history of one quantity, per tick."""

    quantity: Quantity
    honest: NDArray[np.bool_]  # (n,) robots that do not falsify it
    value: Column  # (n, d) estimates, NaN for failed robots
    mean: Column  # (d,) mean true input of the running honest robots
    spread: Column = field(default_factory=Column)  # largest coordinate difference between honest estimates
    error: float = np.nan  # latest largest distance of an honest estimate from that mean
    # with their times, from `by_s` on:
    widest: WorstValue = field(default_factory=WorstValue)  # spread
    narrowest: WorstValue = field(default_factory=WorstValue)  # negative spread
    worst_error: WorstValue = field(default_factory=WorstValue)
    low: Array | None = None  # (d,) smallest honest estimate at a start or restart
    high: Array | None = None
    left: tuple[float, str] | None = None  # time, s, and robot of the first excursion from the range
    farthest: float = 0.0  # largest excursion


class EstimatesJudge(Judge):
    """Tracks all quantities of a run."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self._scenario = scenario
        self._robots = tuple(robots)
        self._sizes = sizes(scenario)
        self._digest = hashlib.sha256()
        self._by = np.inf if scenario.expect.by_s is None else scenario.expect.by_s - TIME_TOLERANCE
        self._before: Array = np.full((len(robots), sum(self._sizes)), np.nan)
        lies = {(lie.robot, lie.quantity) for lie in scenario.lies}
        self.courses = [
            EstimateHistory(
                each,
                np.array([(robot.name, each.name) not in lies for robot in robots], dtype=bool),
                Column(len(robots), size),
                Column(size),
            )
            for each, size in zip(scenario.quantities, self._sizes, strict=True)
        ]

    def look(self, record: TickRecord) -> None:
        reported = np.full(self._before.shape, np.nan)
        for row, old, values, alive in zip(reported, self._before, record.values, record.alive.tolist(), strict=True):
            if values is not None:
                row[:] = [number for value in values for number in value]
            elif alive:
                row[:] = old  # a robot that sent no frame keeps its last value
        self._digest.update(reported.tobytes())
        edges = np.cumsum([0, *self._sizes])
        for course, start, end in zip(self.courses, edges[:-1], edges[1:], strict=True):
            self._note(course, reported[:, start:end], np.isnan(self._before[:, start]), record)
        self._before = reported

    def _note(self, course: EstimateHistory, value: Array, new: NDArray[np.bool_], record: TickRecord) -> None:
        judged = course.honest & record.alive & np.isfinite(value).all(axis=1)
        living = course.honest & record.alive
        true = inputs(course.quantity, self._robots, record.truth.position)
        begun = course.mean and course.quantity.law in AT_START
        course.value.append(value)
        course.mean.append(
            course.mean.last if begun else true[living].mean(axis=0) if living.any() else true[0] * np.nan
        )
        among = value[judged]
        spread = float(np.ptp(among, axis=0).max()) if len(among) else np.nan
        course.spread.append(spread)
        course.error = float(length(among - course.mean.last).max()) if len(among) else np.nan
        for worst, each in ((course.widest, spread), (course.narrowest, -spread), (course.worst_error, course.error)):
            worst.add(each, record.time, counts=record.time >= self._by)
        self._box(course, value, judged, judged & new, record.time)

    def _box(
        self, course: EstimateHistory, value: Array, judged: NDArray[np.bool_], first: NDArray[np.bool_], time: float
    ) -> None:
        """Extend the honest range by the robots' first values, and record excursions from it."""
        if first.any():
            low, high = value[first].min(axis=0), value[first].max(axis=0)
            course.low = low if course.low is None else np.minimum(low, course.low)
            course.high = high if course.high is None else np.maximum(high, course.high)
        if course.low is None or course.high is None:
            return
        out = np.maximum(course.low - value, value - course.high).max(axis=1)
        out[~judged] = 0.0
        worst = int(out.argmax())
        if out[worst] > _ROUND_OFF:
            course.farthest = max(course.farthest, float(out[worst]))
            if course.left is None:
                course.left = (time, self._robots[worst].name)

    def findings(self) -> Iterator[Expectation]:
        expect = self._scenario.expect
        for course in self.courses:
            name, unit = course.quantity.name, f" {course.quantity.unit}".rstrip()
            for field_, table, worst in (
                ("agreed_within", expect.agreed_within, course.widest),
                ("mean_within", expect.mean_within, course.worst_error),
            ):
                if name in table:
                    yield self._compared(f"{field_} {name}", table[name], worst, unit, most=True)
            if name in expect.apart_by:
                yield self._compared(f"apart_by {name}", expect.apart_by[name], course.narrowest, unit, most=False)
            if name in expect.honest_range:
                detail = f"first at {course.left[0]:.2f} s, {course.left[1]}" if course.left else ""
                value = f"{course.farthest:.3g}{unit} outside" if course.left else "inside"
                bound = "inside the initial range of the honest values"
                yield Expectation(f"honest_range {name}", bound, value, course.left is None, detail)

    def _bound(self, expected: str) -> str:
        by = self._scenario.expect.by_s
        return expected + ("" if by is None else f" from {by:g} s on")

    def _compared(self, name: str, bound: float, worst: WorstValue, unit: str, *, most: bool) -> Expectation:
        """Check a value against an upper bound, or its negative against a lower one if `most` is False."""
        expected = self._bound(f"at {'most' if most else 'least'} {bound:g}{unit}")
        if np.isnan(worst.value):
            return Expectation(name, expected, "no robot reports a value", False, "")
        value = worst.value if most else -worst.value
        held = value <= bound if most else value >= bound
        detail = f"{'worst' if most else 'least'} at {worst.where:.2f} s"
        return Expectation(name, expected, f"{value:.3g}{unit}", held, detail)

    def metrics(self) -> dict[str, Any]:
        """Return the final spreads and errors, and a digest of all values for bit-exact comparison."""
        names = [course.quantity.name for course in self.courses]
        return {
            "spread_end": dict(zip(names, [_number(course.spread.last) for course in self.courses], strict=True)),
            "mean_error_end": dict(zip(names, [_number(course.error) for course in self.courses], strict=True)),
            "values_sha256": self._digest.hexdigest(),
        }

    def series(self) -> dict[str, Array | Column]:
        """Return, per quantity, value (t, n, d), spread (t,), mean (t, d) and honest (n,) for ``series.npz``."""
        found: dict[str, Array | Column] = {}
        for course in self.courses:
            name = course.quantity.name
            found |= {f"value_{name}": course.value, f"spread_{name}": course.spread, f"mean_{name}": course.mean}
            found[f"honest_{name}"] = course.honest.astype(float)
        return found


def _number(value: float | None) -> float | None:
    return None if value is None or np.isnan(value) else value
