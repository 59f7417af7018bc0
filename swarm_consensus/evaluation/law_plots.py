"""The plots of a motion law: what changed its velocity, the graph that it ran on, and how fast the robots agreed."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.drawing import ReportFigure, log_plot, time_axes, tooltip
from swarm_consensus.evaluation.law import STAGES
from swarm_consensus.evaluation.law_causes import CAUSE
from swarm_consensus.evaluation.law_logs import log_figures
from swarm_consensus.evaluation.plots import BLACK, BLUE, GREY, MOST_NAMED, MOST_ON_MAP, ORANGE, RED, Series
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.graphs import graph_nodes, schedule_of
from swarm_consensus.utilities.arrays import Array, length

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_UNCHANGED = 1e-3  # m/s
_LEVEL = 0.05  # m that altitudes add to the disagreement, from which that gets a curve of its own
_CLIMBS = 0.05  # m/s, from which the vertical velocity gets a plot
_SHADES = (  # of an edge: least share of the time, opacity and label
    (0.0, 0.2, "under 30 % of the time"),
    (0.3, 0.5, "30 to 90 % of the time"),
    (0.9, 1.0, "over 90 % of the time"),
)
_FEW_DECADES = 200.0  # ratio of the ends of a logarithmic axis up to which it has ticks within decades
_ARROW = 0.07  # unit of an arrow's head, if one graph fills the figure; the nodes are on the unit circle
_MIDDLE = 0.1  # x up to which a node is at the top or the bottom of that circle
_CAUSE_BINS = 200
_PITCH = 3.0  # between the centres of two graphs of a switching one


def law_figures(scenario: Scenario, series: Series) -> Iterator[ReportFigure]:
    """Yield each figure whose arrays the run has. A user's evaluator may have other arrays of the same names."""
    ticks, count = len(series["time"]), len(series["names"])

    def has(name: str, *shape: int) -> bool:
        return name in series and series[name].shape == shape

    yield from log_figures(series)
    if has("disagreement", ticks) and has("disagreement_rate", 4):
        where = (
            "in space" if scenario.mission.dimensions == 3 or "disagreement_horizontal" in series else "in the plane"
        )
        caption = f"Disagreement: distance from the centroid {where}"
        yield ReportFigure("disagreement", caption, partial(disagreement, series))
    if all(has(name, ticks, count, 3) for name in STAGES) and np.isfinite(series["law_velocity"]).any():
        yield from _velocity_figures(series)
    if causes := [name for name in series if name.startswith(CAUSE) and has(name, ticks, count)]:
        yield ReportFigure("law-causes", "Causes of those changes", partial(_causes, series, causes))
    if has("law_graph", count, count):
        yield from _graph_figures(scenario, series)


def disagreement(series: Series, axes: Axes) -> None:
    """Draw the disagreement on a logarithmic axis, where an exponential decay is a straight line.

    The predicted line passes through the curve at the start of the window in which the rate was measured.
    """
    time = series["time"]
    values = np.where(series["disagreement"] > 0.0, series["disagreement"], np.nan)
    horizontal = series.get("disagreement_horizontal")
    if horizontal is not None and not (series["disagreement"] - horizontal > _LEVEL).any():
        horizontal = None
    predicted, measured, begin, end = series["disagreement_rate"].tolist()
    log_plot(axes, time, values, BLUE, ())
    if horizontal is not None:
        axes.lines[-1].set(label="in space", color=ORANGE)
        values = np.where(horizontal > 0.0, horizontal, np.nan)
        log_plot(axes, time, values, BLUE, [float(np.nanmax(series["disagreement"]))])
    label = f"measured: {measured:.3g} 1/s" if math.isfinite(measured) else "no rate measured"
    axes.lines[-1].set_label(label if horizontal is None else f"in the plane, {label}")
    low, high = axes.get_ylim()
    if high < _FEW_DECADES * low:
        ticks = np.outer(axes.get_yticks(), (1.0, 2.0, 5.0)).ravel()
        axes.set_yticks(ticks[ticks < high], [f"{tick:g}" for tick in ticks[ticks < high]])
    known = np.flatnonzero(np.isfinite(values))
    if math.isfinite(predicted) and len(known):
        anchor = known[np.abs(time[known] - np.nan_to_num(begin)).argmin()]
        line = predicted_decay(time, values, anchor, predicted)
        axes.plot(time, line, "--", color=RED, label=f"predicted: {predicted:.3g} 1/s")
    if end > begin:
        axes.axvspan(begin, end, color=GREY, alpha=0.12, linewidth=0, label="window of the fit")
    time_axes(axes, "RMS disagreement, m", from_zero=False)


def predicted_decay(time: Array, values: Array, anchor: int, rate: float) -> Array:
    """Return the exponential decay at a `rate`, 1/s, that passes through the value with the index `anchor`."""
    exponent = np.clip(-rate * (time - time[anchor]), -50.0, 50.0)  # far beyond the axis
    return np.asarray(values[anchor] * np.exp(exponent))


def law_changes(law: Array, assisted: Array, filtered: Array) -> tuple[Array, Array]:
    """Return by how much assistance and the shield changed velocities of shape (..., 3), m/s."""
    return length(assisted - law), length(filtered - assisted)


def _velocity_figures(series: Series) -> Iterator[ReportFigure]:
    yield ReportFigure(
        "law-changes", "Changes to the law: the largest among the robots", partial(_largest_changes, series)
    )
    by_assistance, by_shield = law_changes(*(series[name] for name in STAGES))
    total = np.nan_to_num(by_assistance + by_shield).sum(axis=0)
    is_driven = np.isfinite(by_assistance).any(axis=0)
    robot = int(np.where(is_driven, total, -1.0).argmax())
    which = ", the robot that was changed most" if total[robot] > _UNCHANGED else ""
    climbs = any((np.abs(series[name][:, robot, 2]) > _CLIMBS).any() for name in STAGES)
    for axis, letter in enumerate("xyz" if climbs else "xy"):
        caption = f"Velocity in {letter} of {series['names'][robot]}{which}"
        yield ReportFigure(f"law-velocity-{letter}", caption, partial(_velocity, series, robot, axis))


def _largest_changes(series: Series, axes: Axes) -> None:
    time = series["time"]
    speed = np.fmax.reduce(length(series["law_velocity"]), axis=1)
    axes.plot(time, speed, color=GREY, alpha=0.5, label="speed of the law")
    by_assistance, by_shield = law_changes(*(series[name] for name in STAGES))
    for change, colour, cause in ((by_assistance, ORANGE, "assistance"), (by_shield, BLUE, "the shield")):
        largest = np.fmax.reduce(change, axis=1)
        label = f"change by {cause}" if (largest > _UNCHANGED).any() else f"no change by {cause}"
        axes.plot(time, largest, color=colour, label=label, clip_on=False)
    time_axes(axes, "m/s")


def _causes(series: Series, names: Sequence[str], axes: Axes) -> None:
    """Draw a row for each cause, which is the darker at a time, the more robots it concerns."""
    time = series["time"]
    bins = np.arange(0, len(time), math.ceil(len(time) / _CAUSE_BINS))
    widths = np.diff(time[bins], append=time[-1])
    for row, name in enumerate(names):
        shares = np.maximum.reduceat(series[name].mean(axis=1), bins)
        colours = [(BLUE, 0.3 + 0.7 * share) for share in shares[shares > 0.0].tolist()]
        spans = np.column_stack((time[bins], widths))[shares > 0.0].tolist()
        axes.broken_barh(spans, (row + 0.45, 0.45), facecolors=colours, linewidth=0)
        axes.text(0.005, row + 0.4, name.removeprefix(CAUSE), transform=axes.get_yaxis_transform(), va="bottom")
    axes.set(xlabel="time, s", xlim=(0.0, max(time[-1], 1e-3)), ylim=(max(len(names), 4), 0.0), yticks=[])


def _velocity(series: Series, robot: int, axis: int, axes: Axes) -> None:
    """Draw each stage thinner than the one before, so that equal curves all stay visible."""
    law, assisted, filtered = (series[name][:, robot, axis] for name in STAGES)
    axes.plot(series["time"], law, color=GREY, linewidth=4.0, alpha=0.45, label="law")
    axes.plot(series["time"], assisted, color=ORANGE, linewidth=1.8, label="assisted")
    axes.plot(series["time"], filtered, color=BLUE, linewidth=0.8, label="filtered")
    time_axes(axes, f"{series['names'][robot]}: velocity in {'xyz'[axis]}, m/s", from_zero=False)


def _graph_figures(scenario: Scenario, series: Series) -> Iterator[ReportFigure]:
    names, shares = series["names"].tolist(), series["law_graph"]
    schedule = schedule_of(scenario)
    if schedule is None:
        caption = "Graph of the law: the robots that heard each other directly"
        heard = partial(used_graph, names, np.maximum(shares, shares.T), None)
        yield ReportFigure("graph", caption, heard, is_map=True)
        return
    nodes, graphs = graph_nodes(scenario), schedule.adjacencies()
    rows = [names.index(name) for name in nodes]
    used = partial(used_graph, nodes, shares[np.ix_(rows, rows)], graphs.sum(axis=0) > 0.0)
    yield ReportFigure("graph", "Graph of the law, as it was used", used, is_map=True)
    if len(graphs) > 1:
        dwell = schedule.dwell / scenario.control.rate_hz
        caption = f"The graphs that take turns, each for {dwell:g} s"
        yield ReportFigure("graph-switching", caption, partial(_switching, nodes, graphs, dwell), is_map=True)


def used_graph(names: Sequence[str], shares: Array, given: NDArray[np.bool_] | None, axes: Axes) -> None:
    """Draw the share of the time for which each robot (row) listened to each other one, (n, n).

    `given` marks the edges of the world file, (n, n). One that is given both ways counts with its larger share.
    """
    points = _circle(len(names))
    if given is not None:
        shares = np.where(given.T, np.maximum(shares, shares.T), shares) * given
        _edges(
            axes, points, np.logical_and(given, shares == 0.0), color=RED, linestyle=":", label="given, but never heard"
        )
    shade = np.digitize(shares, [least for least, _, _ in _SHADES], right=True) - 1
    for index, (_, alpha, label) in reversed(list(enumerate(_SHADES))):
        _edges(axes, points, shade == index, color=BLUE, alpha=alpha, label=label)
    _nodes(axes, names, points)
    is_crowded = MOST_NAMED < len(names) <= MOST_ON_MAP
    top = 1.9 if is_crowded else 1.3
    axes.set(xlim=(-2.0, 2.0), ylim=(-top, top))
    for name, (x, y) in zip(names, points.tolist(), strict=True) if len(names) <= MOST_ON_MAP else ():
        _name(axes, name, x, y, is_radial=is_crowded)


def _name(axes: Axes, name: str, x: float, y: float, *, is_radial: bool) -> None:
    """Write a name outside the unit circle, at a point on it."""
    side = "left" if x > 0.0 else "right"
    if is_radial:
        angle = math.degrees(math.atan2(y, x)) + (0.0 if x > 0.0 else 180.0)
        axes.text(1.08 * x, 1.08 * y, name, size=6, ha=side, va="center", rotation=angle, rotation_mode="anchor")
    else:
        axes.text(1.15 * x, 1.15 * y, name, size=7.5, ha="center" if abs(x) < _MIDDLE else side, va="center")


def _switching(names: Sequence[str], graphs: Array, dwell: float, axes: Axes) -> None:
    """Draw graphs, (g, n, n), side by side. The robots have the same places as in `used_graph`."""
    columns = max(min(len(graphs), 3), math.ceil(math.sqrt(len(graphs))))
    for index, graph in enumerate(graphs):
        row, column = divmod(index, columns)
        x, y = _PITCH * column, -_PITCH * row
        points = _circle(len(names)) + np.array((x, y))
        _edges(axes, points, graph > 0.0, _ARROW * columns / 2, color=BLUE)
        _nodes(axes, names, points)
        axes.text(x, y - 1.2, f"{index * dwell:g} to {(index + 1) * dwell:g} s", size=7.5, ha="center", va="top")
    axes.set(xlim=(-1.3, _PITCH * (columns - 1) + 1.3), ylim=(y - 1.6, 1.2))


def _circle(count: int) -> Array:
    """Return points on the unit circle, (n, 2), clockwise from the top."""
    angle = 2.0 * np.pi * np.arange(count) / count
    return np.column_stack([np.sin(angle), np.cos(angle)])


def _nodes(axes: Axes, names: Sequence[str], points: Array) -> None:
    size = 5.0 if len(names) <= MOST_ON_MAP else 2.5
    for name, point in zip(names, points, strict=True):
        axes.plot(*point, "o", color=BLACK, markersize=size, zorder=3, gid=tooltip(name))
    axes.set_aspect("equal")
    axes.set_axis_off()


def _edges(axes: Axes, points: Array, listens: NDArray[np.bool_], head: float = _ARROW, **looks: Any) -> None:
    """Draw a line where two robots listen to each other, and else an arrow to the one that listens."""
    listener, sender = np.nonzero(np.triu(listens & listens.T) | (listens & ~listens.T))
    if not len(listener):
        return
    width = float(np.clip(8.0 / math.sqrt(len(listener)), 0.2, 1.2))
    gaps = np.full((len(listener), 2), np.nan)
    lines = np.stack([points[sender], points[listener], gaps], axis=1).reshape(-1, 2)
    is_directed = ~listens[sender, listener]
    heads = _heads(points[sender[is_directed]], points[listener[is_directed]], head)
    axes.plot(*np.concatenate([lines, heads]).T, linewidth=width, **looks)


def _heads(starts: Array, ends: Array, unit: float) -> Array:
    """Return the heads of arrows between points, (k, 2) each, as one line with gaps. They end a `unit` early."""
    along = ends - starts
    distance = length(along)[:, None]
    along *= np.minimum(unit, 0.25 * distance) / distance
    across = 0.7 * along[:, ::-1] * (1.0, -1.0)
    tips, backs = ends - along, ends - 2.6 * along
    return np.stack([backs + across, tips, backs - across, np.full(tips.shape, np.nan)], axis=1).reshape(-1, 2)
