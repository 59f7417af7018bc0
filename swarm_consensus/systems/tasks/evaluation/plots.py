"""The report's plots of tasks: a timeline per robot, lead times, waits, and the coverage of each survey and search."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from itertools import count, takewhile
from typing import TYPE_CHECKING, Any, get_args

import numpy as np

from swarm_consensus.evaluation.drawing import LETTER, rows_of, tooltip
from swarm_consensus.evaluation.plots import (
    BLUE,
    GREY,
    ORANGE,
    PALETTE,
    RED,
    Series,
    geofence,
    obstacles,
    places,
    zones,
)
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.tasks.model.status import Activity
from swarm_consensus.systems.tasks.surveys.evaluation.coverage import OUTSIDE
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_COLOURS = (*PALETTE[:6], GREY)  # of tasks in turn; the last is for a robot without a task
# The legend's text: the activities, the bar's share of its row's height, and its opacity. Idle robots have no bar.
_SHADES = {
    "travelling": (("travelling",), 0.8, 0.25),
    "at a stop, or surveying": (("staying", "acting", "surveying"), 0.8, 0.7),
    "charging": (("charging",), 0.4, 1.0),
    "waiting or paused": (("waiting", "paused"), 0.12, 1.0),
}
_MOST_SHAPES = 5000  # more bars become an image, which bounds the size of the report
_MOST_OUTLINES = 1500  # bars with an outline and a tooltip; more would be too narrow to point at
_COVERAGE = {"missed": RED, "covered once": "#9fd0ee", "twice or more": BLUE}  # by the number of passes


def pictures(scenario: Scenario, series: Series) -> tuple[str, Sequence[Any]]:
    """Return the heading, and each plot whose series the run folder has, with its caption."""
    found: list[Any] = []
    if len(series.get("task_spans", ())):
        found.append(("Timeline of each robot", partial(_timeline, series), 10.8, 2.8))
    if len(series.get("task_leads", ())):
        found.append(("Lead times", partial(_leads, series)))
    if len(series.get("task_waits", ())) and "coverage_0" not in series and "overlap_0" not in series:
        found.append(("Where robots waited with a task", partial(_waits, scenario, series)))
    for index in takewhile(lambda index: f"coverage_{index}" in series, count()):
        found.append((f"Coverage of {series[f'coverage_{index}_name']}", partial(_coverage, scenario, series, index)))
    for index in takewhile(lambda index: f"overlap_{index}" in series, count()):
        found.append((f"Pictures of {series[f'overlap_{index}_name']}", partial(_overlap, scenario, series, index)))
    return "Tasks", found


def _timeline(series: Series, axes: Axes) -> None:
    """Draw a row for each robot. A bar's colour shows the task, and its shade and height the activity."""
    spans, names = np.asarray(series["task_spans"]), series["task_names"].tolist()
    spans = spans[np.lexsort((spans[:, 3], spans[:, 0]))]
    robot, task, activity, begin, end = spans.T
    colours = np.where(task < 0, len(_COLOURS) - 1, task % (len(_COLOURS) - 1)).astype(int)
    rows_of(axes, series["names"].tolist(), 0.28 if len(series["names"]) <= 20 else 0.16, spare=1)
    for label, (activities, height, alpha) in _SHADES.items():
        shaded = np.isin(activity, [get_args(Activity).index(each) for each in activities])
        looks: dict[str, Any] = {"alpha": alpha, "linewidth": 0.0, "rasterized": len(spans) > _MOST_SHAPES}
        for colour in np.unique(colours[shaded]):
            _bars(axes, spans[shaded & (colours == colour)], height, color=_COLOURS[colour], **looks)
        if shaded.any():
            axes.plot([], [], color=GREY, alpha=alpha, linewidth=10.0 * height, solid_capstyle="butt", label=label)
    duration = max(float(series["time"][-1]), end.max())
    axes.set(xlabel="time, s", xlim=(0.0, 1.005 * duration))
    first = np.flatnonzero(np.r_[True, (np.diff(robot) != 0) | (np.diff(task) != 0) | (begin[1:] > end[:-1] + 1e-6)])
    held = np.column_stack([spans[first, :4], np.maximum.reduceat(end, first), colours[first]])[task[first] >= 0]
    letter = LETTER * duration * axes.figure.dpi / axes.bbox.width  # s
    for bar in held if len(held) <= _MOST_OUTLINES else ():
        name, colour = names[int(bar[1])], _COLOURS[int(bar[5])]
        hover = tooltip(f"{name}: {bar[3]:.0f} to {bar[4]:.0f} s")
        _bars(axes, bar[None], 0.8, facecolor=f"{colour}01", edgecolor=colour, linewidth=0.5, gid=hover)
        if letter * (len(name) + 1) < bar[4] - bar[3]:
            axes.text(bar[3] + 0.5 * letter, bar[0], name, fontsize=7.5, va="center_baseline")


def _bars(axes: Axes, spans: Array, height: float, **looks: Any) -> None:
    """Draw spans as one shape with gaps. `Axes.fill` would take seconds to find its limits."""
    from matplotlib.patches import Polygon  # noqa: PLC0415

    x, y = spans[:, [3, 4, 4, 3, 3, 3]], spans[:, :1] + 0.5 * height * np.array([-1.0, -1.0, 1.0, 1.0, -1.0, np.nan])
    axes.add_artist(Polygon(np.column_stack([x.ravel(), y.ravel()])[:-1], closed=False, **looks))


def _leads(series: Series, axes: Axes) -> None:
    axes.hist(series["task_leads"], bins=20, range=(0.0, 1.02 * max(series["task_leads"].max(), 1.0)), color=BLUE)
    axes.locator_params(axis="y", integer=True)
    axes.set(xlabel="from submission until done, s", ylabel="orders")


def _waits(scenario: Scenario, series: Series, axes: Axes) -> None:
    """Draw a disc for each cell, whose area is the time."""
    x, y, seconds = np.asarray(series["task_waits"]).T
    geofence(axes, scenario)
    obstacles(axes, scenario)
    zones(axes, scenario, 0)
    places(axes, scenario)
    axes.scatter(x, y, 200.0 * seconds / seconds.max(), RED, alpha=0.5, linewidths=0.0, zorder=3)
    axes.scatter([], [], 200.0, RED, alpha=0.5, linewidths=0.0, label=f"{seconds.max():.1f} s")
    axes.set(xlabel="x, m", ylabel="y, m", aspect="equal")


def _coverage(scenario: Scenario, series: Series, index: int, axes: Axes) -> None:
    """Draw how often each cell of a survey's area was covered, with the obstacles, the no-fly zones and the finds."""
    passes, (west, south, east, north) = series[f"coverage_{index}"], series[f"coverage_{index}_bounds"]
    kinds = np.where(passes == OUTSIDE, len(_COVERAGE), np.minimum(passes, len(_COVERAGE) - 1))
    opaque = [list(bytes.fromhex(f"{colour[1:]}ff")) for colour in _COVERAGE.values()]
    image = np.array([*opaque, [0, 0, 0, 0]], dtype=np.uint8)[kinds]
    axes.imshow(image, origin="lower", extent=(west, east, south, north), interpolation="none")
    cells = np.bincount(kinds[passes != OUTSIDE], minlength=len(_COVERAGE))
    for (label, colour), share in zip(_COVERAGE.items(), cells / (cells.sum() or 1), strict=True):
        axes.fill([], [], color=colour, label=f"{label}, {100.0 * share:.1f} %")
    obstacles(axes, scenario)
    if any(each.keep_out for each in scenario.obstacles):
        axes.fill([], [], fc="none", ec=GREY, hatch="////", label="no-fly zone")
    margin = 0.04 * max(east - west, north - south)
    low, high = np.array([west, south]) - margin, np.array([east, north]) + margin
    finds = np.reshape(series.get("task_finds", ()), (-1, 2))
    if len(finds := finds[((finds >= low) & (finds <= high)).all(axis=1)]):
        axes.plot(*finds.T, "*", color=ORANGE, markeredgecolor="black", markersize=13, label="find")
    axes.set(xlabel="x, m", ylabel="y, m", aspect="equal", xlim=(low[0], high[0]), ylim=(low[1], high[1]))
    axes.figure.set_figheight(5.4)  # type: ignore[union-attr]


def _overlap(scenario: Scenario, series: Series, index: int, axes: Axes) -> None:
    """Draw how many pictures show each point of a survey's area, and where each was taken."""
    from matplotlib import colormaps  # noqa: PLC0415

    counts, (west, south, east, north) = series[f"overlap_{index}"], series[f"overlap_{index}_bounds"]
    shown, shades = np.ma.masked_equal(counts, OUTSIDE), colormaps["Blues"].with_extremes(under=RED)
    looks: dict[str, Any] = {"origin": "lower", "interpolation": "none", "vmin": 0.5, "vmax": max(int(shown.max()), 2)}
    image = axes.imshow(shown, shades, extent=(west, east, south, north), **looks)
    axes.figure.colorbar(image, ax=axes, label="pictures of a point", shrink=0.7)
    axes.fill([], [], color=RED, label=f"too little overlap, {100.0 * (shown == 0).mean():.1f} %")
    rows = np.asarray(series["picture_rows"]).reshape(-1, 8)
    rows = rows[rows[:, 0] == series["picture_tasks"].tolist().index(str(series[f"overlap_{index}_name"]))]
    axes.plot(
        rows[:, 4], rows[:, 5], ".", color=ORANGE, markersize=3, label="picture", rasterized=len(rows) > _MOST_SHAPES
    )
    obstacles(axes, scenario)
    margin = 0.04 * max(east - west, north - south)
    axes.set(xlabel="x, m", ylabel="y, m", aspect="equal")
    axes.set(xlim=(west - margin, east + margin), ylim=(south - margin, north + margin))
    axes.figure.set_figheight(5.4)  # type: ignore[union-attr]
