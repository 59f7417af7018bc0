"""Reads the lines of a drawing as what is to be surveyed: walked boundaries as fields, and other lines as corridors."""

from __future__ import annotations

import math
from collections.abc import Sequence

import shapely

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.maps.features import Feature, Features
from swarm_consensus.scenario.maps.outlines import polygons_of

_OPEN = 0.05  # share of a walk's length by which its end may miss its start
_LOOPS = 0.02  # share of the enclosed area in loops, which a walk makes where it stands or overshoots its start


def is_plain_line(feature: Feature) -> bool:
    """Return whether a shape is a line that has no height, and is called neither a zone nor an obstacle."""
    return feature.role in ("wall", "edge") and feature.height is None and not feature.is_barrier


def make_corridors(features: Features, width: float) -> None:
    """Turn the plain lines of a map into the axes of corridors with a width, m, or raise `InputError`."""
    lines = [index for index, each in enumerate(features.shapes) if is_plain_line(each)]
    if not lines:
        raise InputError([f"--corridor {width:g}: {features.path} has no line that is not a zone or an obstacle"])
    for index in lines:
        line = features.shapes[index]
        axis = shapely.LineString(line.rings[0])
        if axis.is_closed or not axis.is_simple:
            where = f"the line from {list(line.rings[0][0])} crosses or touches itself"
            raise InputError([f"{features.path}: {where}, so it cannot be a corridor; divide it into several lines"])
        features.shapes[index] = line._replace(role="survey", settings={"width_m": width})


def walked_area(corners: Sequence[Sequence[float]]) -> shapely.Polygon | None:
    """Return the area within a line, m, that ends near its start; None if it does not, or encloses several areas."""
    if len(corners) < 4 or math.dist(corners[0], corners[-1]) > _OPEN * shapely.LineString(corners).length:
        return None
    enclosed = shapely.make_valid(shapely.Polygon(corners), method="structure", keep_collapsed=False)
    parts = polygons_of(enclosed)
    if not parts or parts[0].area < (1.0 - _LOOPS) * enclosed.area:
        return None
    return shapely.Polygon(parts[0].exterior)
