"""The drawing of ``swarm check``. It shows the valid parts of an invalid world too (see `scenario.partly`)."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from itertools import cycle
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np
import shapely
from scipy.spatial import Delaunay

from swarm_consensus.evaluation import plots
from swarm_consensus.evaluation.drawing import figure_of, label_points
from swarm_consensus.motion.planning.free_space import free_space, walls_of
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.access_points import access_points_of, are_covered
from swarm_consensus.scenario.checks.paths import half_width
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.partly import Unread, sure
from swarm_consensus.scenario.surfaces import surfaces_of
from swarm_consensus.scenario.world import is_temporary, top_of
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.whole_file import naming

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_SAMPLES = 50_000  # most points along the walls
_NAMED_ZONES = 120
_SOLID = "#555555"
_CELLS = 80  # along each side of the site, for the radio coverage
_DETOUR = 3.0  # passage widths; two points that are nearer than this along a wall lie in a corner


def draw_site(scenario: Scenario, path: Path) -> None:
    """Save the site with its zones, starts, goals, stops, narrow passages and dead spots as a picture."""
    with figure_of(lambda axes: _site(axes, scenario), 10.0, 10.0) as figure:
        path.parent.mkdir(parents=True, exist_ok=True)
        with naming(path):
            figure.savefig(path, dpi=140)


def narrow_passages(walls: shapely.Geometry, fence: shapely.Polygon, width: float) -> Array:
    """Return lines across the gaps between walls that are narrower than `width`, m, as an array (k, 2, 2)."""
    floor = fence.difference(walls)
    rings = shapely.get_rings(shapely.get_parts(shapely.segmentize(floor, max(width / 8.0, floor.length / _SAMPLES))))
    points, ring = shapely.get_coordinates(rings, return_index=True)
    if not len(points):
        return np.empty((0, 2, 2))
    along = np.cumsum(np.linalg.norm(np.diff(points, axis=0, prepend=0.0), axis=1))
    triangles = Delaunay(points).simplices  # the shortest line across each gap is one of their sides
    i, j = np.unique(np.sort([triangles.ravel(), np.roll(triangles, 1, axis=1).ravel()], axis=0), axis=1)
    way = np.minimum(along[j] - along[i], shapely.length(rings)[ring[i]] - along[j] + along[i])
    lines = np.stack([points[i], points[j]], axis=1)[(ring[i] != ring[j]) | (way > _DETOUR * width)]
    narrow = np.linalg.norm(lines[:, 0] - lines[:, 1], axis=1) < width
    return np.asarray(lines[narrow & shapely.contains_xy(floor, *lines.mean(axis=1).T)])


def _site(axes: Axes, scenario: Scenario) -> None:
    layers = plots.geofence, plots.obstacles, _scene, plots.tasks, plots.places, plots.goals, _vehicles, _coverage
    for draw in layers:
        with suppress(Unread):
            draw(axes, scenario)
    zones = plots.zones(axes, scenario, _NAMED_ZONES)
    starts = [start for entry in sure(lambda: scenario.robots) for start in sure(_start, axes, entry)]
    axes.plot(*np.reshape([at for _, at in starts], (-1, 2)).T, "o", color=plots.BLUE, zorder=3, label="start")
    axes.margins(0.02)
    axes.locator_params(nbins=24)
    axes.set(xlabel="x, m", ylabel="y, m", aspect="equal", axisbelow=False)
    if labels := (starts if len(starts) <= plots.MOST_ON_MAP else []) + zones:
        label_points(axes, [name for name, _ in labels], np.array([at for _, at in labels]))


def _scene(axes: Axes, scenario: Scenario) -> None:
    """Draw the true geometry of a scene from above, within the outline that the robots have of it."""
    from matplotlib.collections import PolyCollection  # noqa: PLC0415 - slow to import

    surfaces = surfaces_of(scenario)
    if not surfaces or scenario.included_map is None:
        return
    triangles = np.concatenate([surface.triangles for surface in surfaces])
    mapped = triangles[triangles[..., 2].min(axis=1) < (scenario.included_map.clear_height_m or np.inf)]
    axes.add_collection(PolyCollection(list(mapped[..., :2]), color=_SOLID, linewidth=0.3, zorder=1.5), autolim=False)
    axes.fill([], [], color=_SOLID, label="true geometry")


def _coverage(axes: Axes, scenario: Scenario) -> None:
    """Draw the access points, and shade the places that reach none."""
    access_points = access_points_of(scenario)
    if access_points is None:
        return
    corners = fence_corners(scenario.bounds_m)
    xs, ys = np.linspace(corners.min(axis=0), corners.max(axis=0), _CELLS).T
    covered = np.array([are_covered(access_points, [[x, y] for x in xs]) for y in ys], dtype=float)
    axes.contourf(xs, ys, covered, levels=[-0.5, 0.5], colors=[plots.ORANGE], alpha=0.25, zorder=0)
    axes.fill([], [], color=plots.ORANGE, alpha=0.25, label="no radio coverage")
    axes.plot(*access_points.positions[:, :2].T, "^", color=plots.BLACK, zorder=3, label="access point")


def _start(axes: Axes, entry: Any) -> Iterator[tuple[str, list[float]]]:
    """Yield a robot's name and start, or draw a group's area and yield its centre."""
    if entry.spawn is not None:
        axes.fill(*np.array(entry.spawn.polygon_m).T, fc="none", ec=plots.BLUE)
        yield str(entry.group), np.mean(entry.spawn.polygon_m, axis=0).tolist()
    elif len(entry.position_m or ()) >= 2:
        yield str(entry.name), entry.position_m[:2]


def _vehicles(axes: Axes, scenario: Scenario) -> None:
    """Draw where each vehicle's centre may be, and the passages that are too narrow for it; the widest one first."""
    models = {entry.vehicle: model_of(scenario, entry.vehicle) for entry in scenario.robots}
    halves = sorted([(half_width(scenario, model), name) for name, model in models.items()], reverse=True)
    corners = fence_corners(scenario.bounds_m)
    colours = cycle([(plots.GREEN, plots.RED), (plots.BLUE, plots.BLACK), (plots.GREY, plots.ORANGE)])
    for (half, name), (free, narrow) in zip(halves, colours, strict=False):
        ceiling = scenario.altitude_m[1] - models[name].headroom - half if models[name].dims == 3 else 0.0
        solid = [each for each in scenario.obstacles if top_of(each) > ceiling and not is_temporary(each)]
        walls, fence = walls_of([np.array(each.polygon_m) for each in solid], corners), shapely.Polygon(corners)
        rims = shapely.get_rings(shapely.get_parts(free_space(walls, fence, half)))
        axes.plot(*_joined(map(shapely.get_coordinates, rims)), color=free, lw=0.6, label=f"limit for {name}'s centre")
        label = f"too narrow for {name} ({2.0 * half:.2f} m)"
        axes.plot(*_joined(narrow_passages(walls, fence, 2.0 * half)), color=narrow, label=label)


def _joined(lines: Any) -> Array:
    """Return x and y of one line with gaps."""
    return np.vstack([np.empty((0, 2)), *(part for line in lines for part in (line, [[np.nan, np.nan]]))]).T
