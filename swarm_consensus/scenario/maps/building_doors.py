"""The space in which a door of Open-RMF moves, as its traffic editor draws it."""

from __future__ import annotations

import cmath
import math
from collections.abc import Sequence

import shapely

from swarm_consensus.scenario.maps.building_levels import BuildingLevel, parameter
from swarm_consensus.scenario.maps.entries import MapEntry

_HALF = 0.02  # m, half the thickness of a leaf, which is 0.03 m in Open-RMF's simulation
_STEP = math.radians(30.0)  # of a swing, per side of its polygon
_NARROWEST = 0.1  # m


def door_shapes(door: MapEntry, level: BuildingLevel, walls: shapely.Geometry) -> list[shapely.Polygon]:
    """Return a convex polygon around a door's motion, and then its open leaves, unless `walls` hide them; m."""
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
        if not walls.covers(shape := _around([hinge, tip])):
            swept.append(tip)
            opened.append(shape)
    return [_around(swept), *opened]


def _around(points: Sequence[complex]) -> shapely.Polygon:
    hull = shapely.MultiPoint([(point.real, point.imag) for point in points]).convex_hull
    return hull.buffer(_HALF, cap_style="square", join_style="mitre", mitre_limit=1.5).simplify(0.1 * _HALF)
