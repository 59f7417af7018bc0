"""Conservative polygon simplification, and conversion to the polygons that world files accept."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

import shapely

from swarm_consensus.scenario.vehicles import Origin

_ROUNDED = 0.001  # m, precision of the coordinates in a world file
_SPECK = 1e-6  # m²


class Outline(NamedTuple):
    """The geometry read from a map."""

    fence: shapely.Polygon  # m
    solid: shapely.Geometry  # m, obstacles; may extend beyond the geofence
    origin: Origin | None = None  # geographic position of the world origin
    notes: tuple[str, ...] = ()  # warnings for the user


def grown(area: shapely.Geometry, tolerance: float) -> shapely.Geometry:
    """Return a simplified superset of an area that extends at most `tolerance` m beyond it."""
    return area.buffer(0.5 * tolerance + _ROUNDED, join_style="mitre", mitre_limit=1.5).simplify(0.5 * tolerance)


def shrunk(area: shapely.Geometry, tolerance: float) -> shapely.Polygon:
    """Return a simplified subset of an area's largest part, inset by at most `tolerance` m."""
    inner = area.buffer(-0.5 * tolerance - _ROUNDED, join_style="mitre", mitre_limit=1.5)
    return max(shapely.get_parts(inner), key=shapely.area, default=shapely.Polygon()).simplify(0.5 * tolerance)


def without_holes(area: shapely.Geometry) -> Iterator[shapely.Polygon]:
    """Split an area into polygons without holes, as obstacles require."""
    for part in shapely.get_parts(area):
        if part.geom_type != "Polygon" or part.area < _SPECK:
            continue
        if not part.interiors:
            yield part
            continue
        west, south, east, north = part.buffer(1.0).bounds
        left, _, right, _ = part.interiors[0].bounds
        middle = 0.5 * (left + right)
        for side in (shapely.box(west, south, middle, north), shapely.box(middle, south, east, north)):
            yield from without_holes(part.intersection(side))
