"""The paths of drones that change their altitude: from the side, and in perspective."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING, Any

import numpy as np

from swarm_consensus.evaluation.drawing import ReportFigure, tooltip
from swarm_consensus.evaluation.fleet import site_paths
from swarm_consensus.evaluation.plots import GREY, MOST_NAMED, Series, law_edges, robot_colours, segments
from swarm_consensus.scenario import Scenario
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_LEVEL = 0.5  # m, range of the altitudes up to which a view from above shows all
_THINNEST = 0.25  # share of the longest side of the box around the paths, which each side has at least


def space_figures(scenario: Scenario, series: Series) -> Iterator[ReportFigure]:
    """Yield the views of a law's run, unless all robots stay at one altitude."""
    altitudes = site_paths(series)[..., 2]
    altitudes = altitudes[np.isfinite(altitudes)]
    if "law_velocity" not in series or not len(altitudes):
        return
    if np.ptp(altitudes) > _LEVEL or scenario.mission.dimensions == 3:
        yield ReportFigure("paths-side", "Paths from the south", partial(_from_south, scenario, series), is_map=True)
        yield ReportFigure("paths-3d", "Paths in space", partial(_in_space, scenario, series), (5.4, 4.2), is_map=True)


def _from_south(scenario: Scenario, series: Series, axes: Axes) -> None:
    paths = site_paths(series)[..., ::2]
    _draw(axes, scenario, series, paths)
    across, up = _limits(paths)
    axes.set(xlabel="x, m", ylabel="z, m", xlim=across, ylim=up, aspect="equal")


def _in_space(scenario: Scenario, series: Series, axes: Axes) -> None:
    axes.set_axis_off()
    space: Any = axes.inset_axes((0.0, 0.0, 1.0, 1.0), projection="3d")
    space.patch.set_visible(False)
    paths = site_paths(series)
    _draw(space, scenario, series, paths)
    east, north, up = limits = _limits(paths)
    space.set(xlabel="x, m", ylabel="y, m", zlabel="z, m", xlim=east, ylim=north, zlim=up)
    space.set_box_aspect([high - low for low, high in limits], zoom=0.85)
    space.locator_params(nbins=4)
    for axis in (space.xaxis, space.yaxis, space.zaxis):
        axis.set_pane_color((0.5, 0.5, 0.5, 0.12))
    space.grid(False)


def _draw(axes: Any, scenario: Scenario, series: Series, paths: Array) -> None:
    """Draw paths, (t, n, d) m, each from a hollow marker to a filled one, with the law's graph between their ends."""
    names = series["names"].tolist()
    if edges := law_edges(scenario, series):
        axes.plot(*segments(paths[-1], edges).T, color=GREY, linewidth=0.5, alpha=0.6, label="graph of the law")
    for row, (name, colour) in enumerate(zip(names, robot_colours(len(names)), strict=True)):
        path = paths[np.isfinite(paths[:, row, 0]), row]
        axes.plot(*path.T, color=colour, alpha=0.8, gid=tooltip(name), label=name if len(names) <= MOST_NAMED else None)
        axes.plot(*path[:1].T, "o", color=colour, mfc="white", ms=4)
        axes.plot(*path[-1:].T, "o", color=colour, ms=5)


def _limits(paths: Array) -> list[tuple[float, float]]:
    low, high = np.nanmin(paths, axis=(0, 1)), np.nanmax(paths, axis=(0, 1))
    half = 0.55 * np.maximum(high - low, max(_THINNEST * float(np.max(high - low)), _LEVEL))
    middle = 0.5 * (low + high)
    return list(zip((middle - half).tolist(), (middle + half).tolist(), strict=True))
