"""The lanes of a corridor: lines beside its axis, flown back and forth. Each straight piece is one lane."""

from __future__ import annotations

import math
from itertools import pairwise

import numpy as np
import shapely

from swarm_consensus.systems.tasks.model.task import MITRE, SurveyArea
from swarm_consensus.utilities.arrays import Array

_SHORTEST = 0.1  # m, of a lane


def line_count(area: SurveyArea, spacing: float) -> int:
    """Return the number of lines that are at most `spacing` apart, m."""
    return max(math.ceil(area.width_cm / 100.0 / spacing - 1e-3), 1)


def axis_lanes(area: SurveyArea, spacing: float, free: shapely.Geometry) -> Array:
    """Return the start and the end of each lane within `free`, in the order of travel, (k, 2, 2) m."""
    axis, width, count = shapely.LineString(area.corners[0]), area.width_cm / 100.0, line_count(area, spacing)
    lanes: list[Array] = []
    for index in range(count):
        offset = width * ((index + 0.5) / count - 0.5)
        line = axis.offset_curve(offset, join_style="mitre", mitre_limit=MITRE) if abs(offset) > 1e-6 else axis
        corners = shapely.get_coordinates(line)[:: -1 if index % 2 else 1]
        for start, end in pairwise(corners):
            lanes += _within(start, end, free)
    return np.array(lanes, dtype=float).reshape(-1, 2, 2)


def _within(start: Array, end: Array, free: shapely.Geometry) -> list[Array]:
    """Return the pieces of a segment that are free, in order and in its direction."""
    segment = shapely.LineString([start, end])
    parts = [each for each in shapely.get_parts(segment.intersection(free)) if each.length >= _SHORTEST]
    spans = [sorted(segment.project(shapely.points(shapely.get_coordinates(each)[[0, -1]]))) for each in parts]
    return [start + np.outer(span, end - start) / segment.length for span in sorted(spans)]


def covered_share(area: SurveyArea, lanes: Array, free: shapely.Geometry) -> float:
    """Return the share of a corridor that lanes cover, apart from the obstacles that `free` surrounds."""
    outlines = shapely.union_all(shapely.polygons(shapely.get_exterior_ring(shapely.get_parts(free))))
    wanted = area.shape.difference(outlines.difference(free))
    covered = (
        shapely.union_all(shapely.buffer(shapely.linestrings(lanes), area.swath_cm / 200.0)) if len(lanes) else None
    )
    return 0.0 if covered is None or not wanted.area else float(wanted.intersection(covered).area / wanted.area)
