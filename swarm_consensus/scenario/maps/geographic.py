"""Turn shapes in geographic coordinates into a site: decide which are the geofence, and which are obstacles."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import compress
from pathlib import Path
from typing import Any, NamedTuple

import msgspec
import numpy as np
import shapely
from msgspec import inspect

from swarm_consensus.errors import InputError
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario.basics import Point
from swarm_consensus.scenario.maps.corridors import corridor
from swarm_consensus.scenario.maps.features import Degrees, Feature, Features, Role
from swarm_consensus.scenario.maps.outlines import (
    Barrier,
    FieldOutline,
    Outline,
    Place,
    chosen,
    cut_off,
    grown,
    polygons_of,
    shrunk,
)
from swarm_consensus.scenario.maps.plan_terrain import coverage_problems, tight_fence
from swarm_consensus.scenario.maps.survey_lines import is_plain_line, walked_area
from swarm_consensus.scenario.maps.surveys import margin_for
from swarm_consensus.scenario.syntax.degrees import FARTHEST, InMetres
from swarm_consensus.scenario.syntax.form import problems, spell
from swarm_consensus.scenario.vehicles import Origin
from swarm_consensus.utilities.geodesy import GeoPlace, apart, from_origin

AROUND = 10.0  # m, between the shapes and the geofence, if the map has none
THICKNESS = 0.2  # m, of a wall that is drawn as a line
_LARGE = 0.01  # share of a field from which an obstacle in it is cut out of its survey
_ROUND = 16  # segments per quarter circle


class _Shape(NamedTuple):
    role: Role
    area: shapely.Geometry  # m; may be invalid
    height: float | None = None  # m
    planned: Feature | None = None  # the survey of a plan; the `area` of its corridor scan is only the axis


class _Marks(NamedTuple):
    """The points that are known to belong to the site, m."""

    inside: Place | None  # given by the user
    home: Place | None  # of a plan

    @property
    def start(self) -> Place | None:
        return self.inside or self.home


def geographic(
    features: Features,
    tolerance: float,
    origin: Origin | None,
    inside: Place | None,
    swath: float | None = None,
    bounds: Any = None,
    *,
    flies: bool = False,
) -> Outline:
    """Return the site of a vector map, or raise `InputError`.

    `inside` is a point of the site, in degrees or in m from the origin. The free area only shrinks.
    With a `swath`, m, the polygons that are not obstacles are fields to survey, unless the map has surveys of its own.
    `bounds` is the unvalidated ``bounds_m`` of a world that has its own geofence. The obstacles within it are kept too.
    If the world `flies` the surveys, a map without a geofence gets one that suits their speed and terrain.
    """
    path = features.path
    if not features.shapes:
        raise InputError([f"{path}: has no Polygon or LineString; points cannot form a geofence or an obstacle"])
    zero = _world_origin(features, origin, flies)
    is_in_degrees = not features.is_metric
    centre = GeoPlace(zero.latitude_deg, zero.longitude_deg, zero.altitude_m) if zero and is_in_degrees else None
    shapes = _local_shapes(features, centre, swath)
    marks = _marks(features, inside, centre, shapes)
    notes = [f"not imported: {what} ({count:,})" for what, count in features.ignored.items() if count] + features.notes
    shapes, fields = _with_surveys(list(_without_edges(shapes, notes)), centre, swath, path, notes)
    unflyable = [*features.unflyable, *coverage_problems(fields)]
    if swath:
        fields = [field._replace(settings=field.settings | {"swath_m": swath}) for field in fields]

    area, shapes = _site(shapes, fields if flies else [], marks, path, notes)
    parts = polygons_of(shrunk(area, tolerance))
    if not parts:
        message = "the geofence encloses no free space; if inclusion zones do not overlap, select one with --inside X Y"
        raise InputError([f"{path}: {message}"])
    if inside is not None and marks.inside is not None and not shapely.intersects_xy(area, *marks.inside):
        raise InputError([f"--inside {inside[0]:.9g} {inside[1]:.9g}: is outside the geofence of {path}"])
    fence, others = chosen(parts, marks.start)
    notes += cut_off(others, "are outside the geofence")

    reached = area if bounds is None else area.union(own_fence(bounds, zero))
    _refuse_unsized(features, centre, reached)
    barriers = list(_barriers(shapes, reached, tolerance, notes))
    if zero is not None and not zero.altitude_m:
        notes.append("origin.altitude_m is 0: set it to the ground elevation before flying")
    return Outline(fence, barriers, notes, marks.start, zero, fields, False, features.band, unflyable, marks.home)


def _world_origin(features: Features, given: Origin | None, flies: bool) -> Origin | None:
    """Return the given origin; for a map in degrees without one, the plan's home or else the middle of the map."""
    origin = given if features.is_metric else given or features.home or _middle(features.shapes)
    has_terrain = any(each.ground for each in features.shapes)
    if flies and has_terrain and origin is not None and features.home:  # the terrain's heights are above the home
        return msgspec.structs.replace(origin, altitude_m=features.home.altitude_m)
    return origin


def _local_shapes(features: Features, origin: GeoPlace | None, swath: float | None) -> list[_Shape]:
    """Return the shapes in m. With a `swath`, the outline of a file may be a field, and so may a closed line."""
    shapes = [
        _Shape(each.role, _local(each, origin, features.path), each.height, each if each.role == "survey" else None)
        for each in features.shapes
    ]
    if swath and features.is_outline:
        return [shape._replace(role="area") for shape in shapes]
    if swath and all(shape.role not in ("area", "survey") for shape in shapes):
        for index, each in enumerate(features.shapes):
            if is_plain_line(each) and (area := walked_area(_in_world(each.rings[0], origin))) is not None:
                shapes[index] = _Shape("area", area)
    return shapes


def _in_world(ring: Sequence[Degrees], origin: GeoPlace | None) -> list[tuple[float, float]]:
    return [from_origin(origin, *at) if origin else (at[1], at[0]) for at in ring]


def _marks(features: Features, inside: Place | None, origin: GeoPlace | None, shapes: Sequence[_Shape]) -> _Marks:
    if origin is None:
        return _Marks(inside, None)
    home = features.home
    return _Marks(
        inside=None if inside is None else _in_metres(inside, origin, shapes),
        home=None if home is None else from_origin(origin, home.latitude_deg, home.longitude_deg),
    )


def _with_surveys(
    shapes: Sequence[_Shape], origin: GeoPlace | None, swath: float | None, path: Path, notes: list[str]
) -> tuple[list[_Shape], list[FieldOutline]]:
    """Return the shapes, among which each survey has the area that it covers, and the fields of these surveys."""
    if swath and all(shape.role != "survey" for shape in shapes):
        shapes = _with_fields(shapes, swath, path, notes)
    fields = [_field(shape, origin, path, notes) for shape in shapes if shape.role == "survey"]
    if swath and not fields:
        what, repair = "polygon that is not a zone or a building", "close a boundary's line, or pass --corridor WIDTH"
        raise InputError([f"--swath {swath:g}: {path} has no survey, and no {what}; {repair}"])
    others = [shape for shape in shapes if shape.role != "survey"]
    return [*others, *(_Shape("survey", field.shape) for field in fields)], fields


def _site(
    shapes: Sequence[_Shape], flown: list[FieldOutline], marks: _Marks, path: Path, notes: list[str]
) -> tuple[shapely.Geometry, list[_Shape]]:
    """Return the area within the geofence, and the shapes that remain. `flown` are the surveys that it must suit.

    The geofence comes from the inclusion zones, else from the ground that a plan knows, else from the drawing.
    """
    margin = max(AROUND, margin_for(flown)) if flown else AROUND
    if zones := [_sound(shape.area, path) for shape in shapes if shape.role == "inclusion"]:
        return _included(zones, marks.inside, notes), [shape for shape in shapes if shape.role != "inclusion"]
    if marks.home and any(field.ground for field in flown):
        notes.append(f"the geofence is {margin:g} m around the surveys and the ways to them, near the known ground")
        return tight_fence(flown, [marks.home, marks.inside or marks.home], margin), list(shapes)
    return _drawn_site(shapes, marks.inside, marks.home, margin, path, notes)


def _field(shape: _Shape, origin: GeoPlace | None, path: Path, notes: list[str]) -> FieldOutline:
    """Return the area of a survey, with the settings and the ground that its plan gives."""
    if shape.planned is None:
        return FieldOutline(_sound(shape.area, path), {})
    settings = dict(shape.planned.settings)
    ground = [(*_in_world([(north, east)], origin)[0], z) for north, east, z in shape.planned.ground]
    if "width_m" in settings:
        return corridor(shape.area, settings, notes)._replace(ground=ground)
    return FieldOutline(_sound(shape.area, path), settings, ground=ground)


def _middle(features: Sequence[Feature]) -> Origin:
    """Return the mean of the corners of the inclusion zones, or else of all shapes, as an origin.

    Points and GML lines do not count: stored worlds have positions in metres from the origin without them.
    """
    drawn = [feature for feature in features if feature.role != "edge" and not feature.is_point]
    counted = [feature for feature in features if feature.role == "inclusion"] or drawn or features
    latitudes, longitudes = np.array([corner for feature in counted for corner in feature.rings[0]]).T
    east = (longitudes - longitudes[0] + 180.0) % 360.0 - 180.0  # a site may straddle the antimeridian
    longitude = (longitudes[0] + east.mean() + 180.0) % 360.0 - 180.0
    return Origin(latitude_deg=round(float(latitudes.mean()), 7), longitude_deg=round(float(longitude), 7))


def _local(feature: Feature, origin: GeoPlace | None, path: Path) -> shapely.Geometry:
    """Return a shape in m from the origin, if it has one. An inclusion circle is inscribed, others circumscribed."""
    places = [*feature.rings[0], *(each[:2] for each in feature.ground)]
    for corner in (extreme(places, key=key) for extreme in (min, max) for key in (None, lambda at: at[1])):
        if origin is not None and (away := apart(origin, GeoPlace(*corner, 0.0)) / 1000.0) > FARTHEST:
            where = f"{list(corner)}, {away:.0f} km from the origin [{origin.latitude}, {origin.longitude}]"
            message = f"must be within {FARTHEST:g} km; cut the map to your site, or correct --origin LAT LON"
            raise InputError([f"{path}: a corner is at {where}, {message}"])
    outer, *holes = (_in_world(ring, origin) for ring in feature.rings)
    if feature.radius:
        radius = feature.radius / (1.0 if feature.role == "inclusion" else math.cos(math.pi / (4 * _ROUND)))
        return shapely.Point(outer[0]).buffer(radius, quad_segs=_ROUND)
    if "width_m" in feature.settings:
        return shapely.LineString(outer)
    if feature.role in ("wall", "edge"):
        return shapely.LineString(outer).buffer(0.5 * THICKNESS, cap_style="square", join_style="mitre")
    return shapely.Polygon([*outer, outer[0]], [[*hole, hole[0]] for hole in holes])


def _in_metres(inside: Place, origin: GeoPlace, shapes: Sequence[_Shape]) -> Place:
    """Read a point as degrees, in either order, if it then lies on the map; otherwise it is in metres."""
    extent = shapely.box(*shapely.total_bounds([shape.area for shape in shapes])).buffer(10.0 * AROUND)
    for latitude, longitude in (inside[::-1], inside):
        near = abs(latitude) <= 90.0 and apart(origin, GeoPlace(latitude, longitude, 0.0)) <= 1000.0 * FARTHEST
        point = from_origin(origin, latitude, longitude)
        if near and abs(longitude) <= 180.0 and shapely.intersects_xy(extent, *point):
            return point
    return inside


def _sound(area: shapely.Geometry, path: Path) -> shapely.Geometry:
    """Return the polygon of a geofence, or raise `InputError` if its inside is ambiguous."""
    if not area.is_valid:
        raise InputError([f"{path}: a polygon crosses itself: {shapely.is_valid_reason(area)}, m from the origin"])
    return area


def own_fence(bounds: Any, origin: Origin | None) -> shapely.Geometry:
    """Return the area within a world's ``bounds_m``, m. It is empty if that is invalid, which other checks report."""
    corners = InMetres({"bounds_m": bounds, "origin": msgspec.to_builtins(origin)}).content["bounds_m"]
    is_valid = next(problems(corners, inspect.type_info(list[Point]), ""), None) is None
    if not is_valid or len(corners) < 2 or min(map(len, corners)) < 2:
        return shapely.Polygon()
    return shapely.make_valid(shapely.Polygon(fence_corners(corners)), method="structure")


def _without_edges(shapes: Sequence[_Shape], notes: list[str]) -> Iterator[_Shape]:
    """Yield the shapes without the lines that only repeat the outline of a polygon. Other such lines are walls."""
    polygons = shapely.STRtree([shape.area for shape in shapes if shape.role != "edge"])
    repeated = 0
    for shape in shapes:
        if shape.role != "edge":
            yield shape
            continue
        outlines = shapely.boundary(polygons.geometries[polygons.query(shape.area)])
        if shapely.union_all(shapely.buffer(outlines, THICKNESS)).covers(shape.area):
            repeated += 1
        else:
            yield shape._replace(role="wall")
    if repeated:
        notes.append(f"not imported: lines along the outlines of polygons ({repeated:,})")


def _refuse_unsized(features: Features, origin: GeoPlace | None, site: shapely.Geometry) -> None:
    """Raise `InputError` if an obstacle in or beside the site is only a point, since its size would be a guess."""
    shapely.prepare(site)
    near = [
        (at, label)
        for at, label in features.unsized
        if site.dwithin(shapely.Point(from_origin(origin, *at) if origin else at[::-1]), AROUND)
    ]
    if near:
        at, label = near[0]
        where = f"the point {spell(label)}" if label else "the point"
        found = f"{where} at {list(at if origin else at[::-1])} is an obstacle or a zone without a size"
        repair = f"give each such point ({len(near):,}) the property radius, in m, or draw it as a polygon"
        raise InputError([f"{features.path}: {found}; {repair}"])


def _with_fields(shapes: Sequence[_Shape], swath: float, path: Path, notes: list[str]) -> list[_Shape]:
    """Return the shapes with each polygon of unknown purpose as a survey or as an obstacle.

    A hole, a polygon within a larger one, and a polygon that is smaller than a square of one `swath` are obstacles.
    """
    drawn = [shape.area for shape in shapes if shape.role == "area"]
    if not drawn:
        return list(shapes)
    sizes, shells = shapely.area(drawn), shapely.polygons(shapely.get_exterior_ring(drawn))
    inner, outer = shapely.STRtree(shells).query(shapely.point_on_surface(drawn), predicate="intersects")
    is_obstacle = sizes < min(swath**2, sizes.max())
    is_obstacle[inner[shapely.area(shells)[inner] < shapely.area(shells)[outer]]] = True
    obstacles = list(compress(drawn, is_obstacle))
    tree, fields, holes = shapely.STRtree(obstacles), [], []
    for field in (_sound(each, path) for each in compress(drawn, ~is_obstacle)):
        holes += _holes(field)
        within = tree.geometries[tree.query(field, predicate="contains_properly")]
        large = shapely.make_valid([each for each in within if each.area >= _LARGE * field.area], method="structure")
        fields.append(polygons_of(field.difference(shapely.union_all(large)))[0] if len(large) else field)
    if count := len(holes) + len(obstacles):
        notes.append(f"holes of fields, polygons within fields and tiny polygons are obstacles ({count:,})")
    return [
        *(shape for shape in shapes if shape.role != "area"),
        *(_Shape("survey", field) for field in fields),
        *(_Shape("solid", area) for area in [*holes, *obstacles]),
    ]


def _holes(polygon: shapely.Geometry) -> list[shapely.Polygon]:
    return list(shapely.polygons(shapely.get_rings(polygon))[1:])


def _included(zones: Sequence[shapely.Geometry], point: Place | None, notes: list[str]) -> shapely.Geometry:
    """Return the intersection of the inclusion zones: PX4, and ArduPilot by default, require a vehicle to be in all."""
    area = shapely.intersection_all(zones)
    around = [] if point is None else [zone for zone in zones if shapely.intersects_xy(zone, *point)]
    if not area.area and around:
        left = f"not imported: inclusion zones that do not contain --inside ({len(zones) - len(around)})"
        notes.append(f"{left}; an autopilot that intersects all zones reports a breach everywhere")
        return shapely.intersection_all(around)
    if len(zones) > 1:
        notes.append(f"the geofence is the intersection of {len(zones)} inclusion zones, as in PX4 and ArduPilot")
    return area


def _drawn_site(
    shapes: Sequence[_Shape], point: Place | None, home: Place | None, margin: float, path: Path, notes: list[str]
) -> tuple[shapely.Geometry, list[_Shape]]:
    """Return the area of the site in a map without inclusion zones, and the shapes that are obstacles."""
    site, around = _likely_site(shapes), []
    if point is not None:
        around = [
            each for each in shapes if each.role in ("area", "building") and shapely.intersects_xy(each.area, *point)
        ]
        site = min(around, key=lambda shape: shape.area.area, default=None)
    if site is None:
        bounds = shapely.total_bounds(
            [*(each.area for each in shapes), *(shapely.Point(p) for p in (point, home) if p)]
        )
        message = f"no polygon encloses the others, so the geofence is a rectangle {margin:g} m around all shapes"
        if any(shape.role == "area" for shape in shapes):
            message += ", and all are obstacles; to make a polygon the site, pass a point in it with --inside X Y"
        notes.append(message)
        return shapely.box(*np.add(bounds, (-margin, -margin, margin, margin))), list(shapes)
    if len(around) > 1:
        notes.append(f"not imported: the outlines of larger polygons that contain --inside ({len(around) - 1})")
    shell = shapely.Polygon(_sound(site.area, path).exterior)
    holes = [hole for shape in around or [site] for hole in _holes(shape.area)]
    used = {id(shape) for shape in (site, *around)}
    return shell, [*(shape for shape in shapes if id(shape) not in used), *(_Shape("area", hole) for hole in holes)]


def _likely_site(shapes: Sequence[_Shape]) -> _Shape | None:
    """Return the largest polygon that may be a site, if it is the only polygon or dominates and contains others."""
    site = max((shape for shape in shapes if shape.role == "area"), key=lambda shape: shape.area.area, default=None)
    if site is None:
        return None
    others = [shape for shape in shapes if shape is not site]
    if all(shape.role in ("wall", "solid", "exclusion") for shape in others):
        return site
    areas = [shape.area for shape in others]
    x, y = shapely.get_coordinates(shapely.centroid(areas)).T
    held = shapely.contains_xy(site.area, x, y)
    # Larger than the shapes that it holds, as a field is and a building with its parts is not.
    return site if held.any() and site.area.area > shapely.area(areas)[held].sum() else None


def _barriers(
    shapes: Sequence[_Shape], site: shapely.Geometry, tolerance: float, notes: list[str]
) -> Iterator[Barrier]:
    """Yield the obstacles that touch the site, merged where they have the same height."""
    groups: defaultdict[tuple[float | None, bool], list[shapely.Geometry]] = defaultdict(list)
    shapely.prepare(site)
    outside = repaired = walls = 0
    for role, drawn, height, _ in (shape for shape in shapes if shape.role not in ("survey", "node")):
        area = drawn if drawn.is_valid else shapely.make_valid(drawn, method="structure")
        if not site.intersects(area):
            outside += 1
            continue
        repaired += area is not drawn
        walls += role == "wall"
        groups[height, role == "exclusion"] += list(shapely.get_parts(area))
    counts = {
        "not imported: shapes outside the geofence": outside,
        "polygons that cross themselves are filled": repaired,
        f"lines are walls {THICKNESS:g} m thick": walls,
    }
    notes += [f"{what} ({count:,})" for what, count in counts.items() if count]
    for (height, keep_out), areas in groups.items():
        yield Barrier(grown(shapely.GeometryCollection(areas), tolerance), height, keep_out)
