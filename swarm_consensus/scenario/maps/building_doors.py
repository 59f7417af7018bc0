"""The space in which a door of Open-RMF moves, as its traffic editor draws it."""

from __future__ import annotations

import cmath
import math
from collections.abc import Sequence

import shapely

from swarm_consensus.scenario.maps.building_levels import BuildingLevel, parameter
from swarm_consensus.scenario.maps.entries import MapEntry
from swarm_consensus.scenario.maps.outlines import GRID, polygons_of

_HALF = 0.02  # m, half the thickness of a leaf, which is 0.03 m in Open-RMF's simulation
_STEP = math.radians(30.0)  # of a swing, per side of its polygon
_NARROWEST = 0.1  # m
_SILL = 0.2  # m on each side of a door, over which a map must have a passage


class MappedFloor:
    """The free cells of a map, on which a building lies with an `error`, m."""

    def __init__(self, areas: Sequence[shapely.Polygon], error: float) -> None:
        self.shape = shapely.MultiPolygon(areas)
        self.edge = self.shape.boundary
        self.error = error
        shapely.prepare([self.shape, self.edge])

    def has_passage(self, opening: shapely.LineString) -> bool:
        """Return whether free cells lead through a door. They do not if it was closed while the map was made."""
        sides = [opening.offset_curve(side * (_SILL + self.error)) for side in (1.0, -1.0)]
        parts = polygons_of(self.shape.intersection(shapely.MultiLineString(sides).convex_hull))
        return any(shapely.dwithin(part, sides, GRID).all() for part in parts)

    def to_jamb(self, hinge: complex) -> complex:
        """Return the step from a hinge that the error has put on free cells to the wall that holds it; else zero."""
        point = shapely.Point(hinge.real, hinge.imag)
        if not (self.shape.contains(point) and self.edge.dwithin(point, self.error)):
            return 0j
        return complex(*shapely.shortest_line(self.edge, point).coords[0]) - hinge


def is_fixed(door: MapEntry) -> bool:
    """Return whether a door has no drive. Open-RMF simulates it as a closed leaf that never moves."""
    return parameter(door[2], "plugin").text() == "none"


def door_shapes(
    door: MapEntry, level: BuildingLevel, walls: shapely.Geometry, floor: MappedFloor | None
) -> list[shapely.Polygon]:
    """Return a convex polygon around a door's motion, and then its open leaves, unless `walls` hide them; m.

    Where a mapped `floor` leads through the door, only the first polygon keeps robots from the closed leaves, so it
    grows by the floor's error.
    """
    start, end = (complex(*point) for point in level.ends(door))
    if abs(end - start) < _NARROWEST:
        door.refuse(f"must join two vertices that are at least {_NARROWEST:g} m apart")
    given = door[2]
    kind = parameter(given, "type").choice("hinged", "double_hinged", "sliding", "double_sliding")
    swing = math.radians(parameter(given, "motion_degrees").number(-360.0, 360.0, default=90.0))
    swing = -math.copysign(swing, parameter(given, "motion_direction").number(-1.0, 1.0, default=1.0))
    leaves = [(start, end - start, swing)]  # hinge, closed leaf from there, and angle counter-clockwise
    if kind.startswith("double"):
        left = 1.0 / (1.0 + parameter(given, "right_left_ratio").number(0.01, 100.0, default=1.0))
        leaves = [(start, (1.0 - left) * (end - start), swing), (end, left * (start - end), -swing)]
    elif kind == "hinged" and parameter(given, "motion_axis").choice("start", "end") == "end":
        leaves = [(end, start - end, swing)]
    swept, opened = [start, end], []
    for hinge, leaf, angle in leaves:
        tip = hinge - leaf
        if kind.endswith("hinged"):
            tip = hinge + leaf * cmath.rect(1.0, angle)
            sides = max(math.ceil(abs(angle) / _STEP), 1)
            reach = 1.0 / math.cos(0.5 * angle / sides)  # each side is a tangent of the arc
            swept += [tip, *(hinge + leaf * cmath.rect(reach, (side + 0.5) * angle / sides) for side in range(sides))]
        if not walls.covers(_around([hinge, tip])):
            swept.append(tip)
            step = 0j if floor is None else floor.to_jamb(hinge)
            opened.append(_around([hinge + step, tip + step]))
    error = floor.error if floor is not None and floor.has_passage(shapely.LineString(level.ends(door))) else 0.0
    return [_around(swept, _HALF + error), *opened]


def _around(points: Sequence[complex], margin: float = _HALF) -> shapely.Polygon:
    hull = shapely.MultiPoint([(point.real, point.imag) for point in points]).convex_hull
    return hull.buffer(margin, cap_style="square", join_style="mitre", mitre_limit=1.5).simplify(0.1 * _HALF)
