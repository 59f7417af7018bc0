"""Estimate a world's ``terrain`` from the waypoints of surveys that follow it.

A plan gives the ground only below its flight path and at the home position. Between neighbouring lanes the estimate is
linear. Elsewhere it is a guess, which is never lower than the nearest known ground.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
import shapely

from swarm_consensus.scenario.maps.outlines import FieldOutline, Place, polygons_of
from swarm_consensus.scenario.maps.surveys import DEFAULTS
from swarm_consensus.utilities.arrays import Array

NOTE = (
    "terrain is estimated from the plan's waypoints and home position, so it is a guess away from the lanes, also on "
    "the way to them; 'swarm fleet make' needs a GeoTIFF of the site in its place"
)
_SIDE = 128  # most points along a side of the grid
_FINEST = 5.0  # m, of a cell; the elevation data of plans is coarser
_SAMPLES = 20_000  # most points that are added between the waypoints
_COVERED = 0.9  # least share of a survey that must be within a swath of its flight path


@dataclass(frozen=True, slots=True, eq=False)
class EstimatedGround:
    """Heights of the ground above the home position."""

    south_west: Place
    cell: float  # m
    heights: Array  # (rows from south to north, columns from west to east) m

    @property
    def section(self) -> dict[str, Any]:
        """The world's ``terrain``."""
        return {
            "south_west_m": list(self.south_west),
            "cell_m": self.cell,
            "guessed": True,
            "heights_m": self.heights.tolist(),
        }

    def highest(self, area: shapely.Polygon) -> float:
        """Return the greatest height of the cells that touch an area's bounding box, m."""
        cells = (np.reshape(area.bounds, (2, 2)) - self.south_west) / self.cell
        (west, south), (east, north) = np.floor(cells[0]).astype(int), np.ceil(cells[1]).astype(int)
        return float(self.heights[south : north + 1, west : east + 1].max())


def coverage_problems(fields: Sequence[FieldOutline]) -> Iterator[str]:
    """Report the surveys whose waypoints leave too much of their ground unknown."""
    for number, field in enumerate(fields, 1):
        if field.ground and (share := _surveyed(field).intersection(field.shape).area / field.shape.area) < _COVERED:
            heights = [z for _, _, z in field.ground]
            enough = math.ceil(field.settings["above_ground_m"] + max(*heights, 0.0))
            yield (
                f"survey {number} has terrain following, and its ground is {min(heights):+.1f} to {max(heights):+.1f} "
                f"m from the home position's elevation, but its waypoints cover only {share:.0%} of it, must be "
                f"{_COVERED:.0%}; in QGroundControl, save the plan again once its terrain has loaded, or give it an "
                f"altitude relative to launch of at least {enough} m"
            )


def _surveyed(field: FieldOutline) -> shapely.Geometry:
    """Return the area within one swath of a survey's flight path."""
    path = shapely.LineString([(x, y) for x, y, _ in (*field.ground, field.ground[-1])])
    swath = field.settings.get("swath_m", DEFAULTS["swath_m"])
    return path.simplify(0.05 * swath).buffer(swath, quad_segs=2)


def tight_fence(fields: Sequence[FieldOutline], starts: Sequence[Place], margin: float) -> shapely.Polygon:
    """Return the area within a margin, m, of the surveys and of the shortest ways to them from at least one start."""
    shapes = [field.shape for field in fields]
    ways = [shapely.shortest_line(shapely.Point(start), shape) for start in starts for shape in shapes]
    parts = shapely.buffer([*shapes, *ways], margin, cap_style="square", join_style="mitre", mitre_limit=1.5)
    return shapely.Polygon(polygons_of(shapely.union_all(parts))[0].exterior)


def estimated(fields: Sequence[FieldOutline], home: Place, fence: shapely.Polygon) -> EstimatedGround:
    """Return a grid that covers the geofence."""
    from scipy.interpolate import LinearNDInterpolator, NearestNDInterpolator  # noqa: PLC0415 - slow to load
    from scipy.spatial import QhullError  # noqa: PLC0415

    low, high = np.floor(fence.bounds[:2]) - 1.0, np.ceil(fence.bounds[2:]) + 1.0
    cell = max(float(math.ceil((high - low).max() / (_SIDE - 1))), _FINEST)
    columns, rows = np.ceil((high - low) / cell).astype(int) + 1
    x, y = np.meshgrid(low[0] + cell * np.arange(columns), low[1] + cell * np.arange(rows))
    known = np.vstack([[*home, 0.0], *_sampled([np.array(field.ground) for field in fields], 0.5 * cell)])
    nearest = NearestNDInterpolator(known[:, :2], known[:, 2])(x, y)
    try:
        linear = LinearNDInterpolator(known[:, :2], known[:, 2])(x, y)  # NaN outside the convex hull
    except QhullError:  # all points lie on one line
        linear = nearest
    lanes = shapely.union_all([_surveyed(field).intersection(field.shape) for field in fields])
    is_between_lanes = shapely.intersects_xy(lanes, x, y) & np.isfinite(linear)
    heights = np.where(is_between_lanes, linear, np.fmax(linear, nearest))
    return EstimatedGround((float(low[0]), float(low[1])), cell, np.ceil(np.round(10.0 * heights, 3)) / 10.0 + 0.0)


def _sampled(paths: Sequence[Array], step: float) -> Iterator[Array]:
    """Yield paths, each (k, 3) m, with further points about `step` m apart between their waypoints."""
    distances = [np.append(0.0, np.hypot(*np.diff(path[:, :2], axis=0).T).cumsum()) for path in paths]
    step = max(step, sum(along[-1] for along in distances) / _SAMPLES)
    for path, along in zip(paths, distances, strict=True):
        stations = np.union1d(along, np.arange(0.0, along[-1], step))
        yield np.column_stack([np.interp(stations, along, values) for values in path.T])
