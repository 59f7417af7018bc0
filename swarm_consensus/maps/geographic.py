"""Import maps in geographic coordinates: GeoJSON, and the geofence of a QGroundControl plan."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Annotated, Any, NamedTuple

import msgspec
import numpy as np
import shapely
from msgspec import Meta, inspect

from swarm_consensus.errors import InputError
from swarm_consensus.geodesy import GeoPlace, from_origin
from swarm_consensus.maps.outlines import Outline, grown, shrunk
from swarm_consensus.scenario.reading.form import problems, spell
from swarm_consensus.scenario.vehicles import Origin

_ROUND = 16  # segments per quarter circle
_HOLDERS = {"FeatureCollection": "features", "GeometryCollection": "geometries", "Feature": "geometry"}


class _Ring(NamedTuple):
    """A polygon ring or a circle in geographic coordinates."""

    corners: Sequence[Sequence[float]]  # latitude and longitude, degrees
    radius: float = 0.0  # m; non-zero for a circle, whose only corner is its centre


class _Polygon(msgspec.Struct):
    polygon: list[list[float]]
    inclusion: bool


class _Disc(msgspec.Struct):
    center: list[float]
    radius: Annotated[float, Meta(gt=0)]


class _Circle(msgspec.Struct):
    circle: _Disc
    inclusion: bool


class _Fence(msgspec.Struct):
    polygons: list[_Polygon] = []
    circles: list[_Circle] = []


def read_geojson(content: dict[str, Any], path: Path, tolerance: float, origin: Origin | None) -> Outline:
    """Return the largest polygon as the geofence, with its holes and all other polygons as obstacles.

    Raises `InputError` if there is no polygon, or the coordinates are not in degrees.
    """
    polygons = list(_polygons(content))
    if not polygons:
        raise InputError([f"{path}: has no Polygon; lines and points cannot form a geofence or an obstacle"])
    rings = [[_Ring([corner[1::-1] for corner in ring]) for ring in polygon] for polygon in polygons]
    zero = origin or _middle([corner for outer, *_ in rings for corner in outer.corners], path)
    shapes = [shapely.Polygon(_local(outer, zero, path)) for outer, *_ in rings]
    largest = max(range(len(shapes)), key=lambda number: shapes[number].area)
    solid = [shape for number, shape in enumerate(shapes) if number != largest]
    solid += [shapely.Polygon(_local(hole, zero, path)) for hole in rings[largest][1:]]
    return _site(shapes[largest], solid, zero, tolerance, path)


def read_fence(content: dict[str, Any], path: Path, tolerance: float, origin: Origin | None) -> Outline:
    """Return the inclusion zone of a plan as the geofence, and its exclusion zones as obstacles.

    Raises `InputError` unless the plan has exactly one inclusion zone.
    """
    given = content.get("geoFence")
    known = {key: given[key] for key in ("polygons", "circles") if key in given} if isinstance(given, dict) else {}
    found = list(_fence_problems(known, path))
    if found:
        raise InputError(found)
    fence = msgspec.convert(known, _Fence)
    rings = [(each.inclusion, _Ring(each.polygon)) for each in fence.polygons]
    rings += [(each.inclusion, _Ring([each.circle.center], each.circle.radius)) for each in fence.circles]
    inner = [ring for inclusion, ring in rings if inclusion]
    if len(inner) != 1:
        raise InputError([f"{path}: geoFence has {len(inner)} inclusion zones, must have 1"])
    home = content.get("mission", {}).get("plannedHomePosition") if isinstance(content.get("mission"), dict) else None
    zero = origin or _home(home) or _middle(inner[0].corners, path)
    outside = [shapely.Polygon(_local(ring, zero, path, around=True)) for inclusion, ring in rings if not inclusion]
    return _site(shapely.Polygon(_local(inner[0], zero, path)), outside, zero, tolerance, path)


def _polygons(node: Any) -> Iterator[Any]:
    """Yield the rings of each polygon in a GeoJSON object, at any nesting depth."""
    kind = node.get("type") if isinstance(node, dict) else None
    inner = node.get(_HOLDERS[kind]) if kind in _HOLDERS else None
    for each in inner if isinstance(inner, list) else [inner]:
        yield from _polygons(each) if each is not None else ()
    if kind in ("Polygon", "MultiPolygon") and node.get("coordinates"):
        yield from [node["coordinates"]] if kind == "Polygon" else node["coordinates"]


def _fence_problems(known: dict[str, Any], path: Path) -> Iterator[str]:
    """Yield the validation errors of a geofence. Unknown keys are ignored."""
    if not any(known.values()):
        yield f"{path}: geoFence is missing or empty; draw an inclusion fence, and save the plan again"
        return
    for problem in problems(known, inspect.type_info(_Fence), "geoFence"):
        if "is not a known key" not in problem:
            yield f"{path}: {problem}"


def _home(place: Any) -> Origin | None:
    """Return the planned home position, or None if the plan has none."""
    if not isinstance(place, list) or len(place) < 2 or not any(place[:2]):
        return None
    altitude = float(place[2]) if len(place) > 2 and place[2] is not None else 0.0
    return Origin(latitude_deg=float(place[0]), longitude_deg=float(place[1]), altitude_m=altitude)


def _middle(corners: Sequence[Sequence[float]], path: Path) -> Origin:
    """Return the mean of the corners as an origin."""
    latitude, longitude = np.mean([_degrees(corner, path) for corner in corners], axis=0).round(7).tolist()
    return Origin(latitude_deg=latitude, longitude_deg=longitude)


def _degrees(corner: Any, path: Path) -> tuple[float, float]:
    """Return latitude and longitude of a corner, or raise `InputError` if they are invalid."""
    try:
        latitude, longitude = map(float, corner[:2])
        if abs(latitude) <= 90.0 and abs(longitude) <= 180.0:
            return latitude, longitude
    except (TypeError, ValueError):
        pass
    words = "must be latitude and longitude in degrees (WGS 84); export the map in EPSG:4326"
    raise InputError([f"{path}: a corner is {spell(corner)}, {words}"])


def _local(ring: _Ring, zero: Origin, path: Path, around: bool = False) -> list[tuple[float, float]]:
    """Return a ring's corners in m from the origin. A circle is inscribed, or circumscribed if `around` is true."""
    origin = GeoPlace(zero.latitude_deg, zero.longitude_deg, zero.altitude_m)
    corners = [from_origin(origin, *_degrees(corner, path)) for corner in ring.corners]
    if ring.radius:
        radius = ring.radius / (math.cos(math.pi / (4 * _ROUND)) if around else 1.0)
        return list(shapely.Point(corners[0]).buffer(radius, quad_segs=_ROUND).exterior.coords)
    if len(corners) < 3:
        raise InputError([f"{path}: a polygon has {len(corners)} corners, must have at least 3"])
    return corners


def _site(
    fence: shapely.Polygon, solid: Sequence[shapely.Polygon], origin: Origin, tolerance: float, path: Path
) -> Outline:
    """Simplify geofence and obstacles conservatively: the free area only shrinks."""
    for shape in (fence, *solid):
        if not shape.is_valid:
            raise InputError([f"{path}: a polygon crosses itself: {shapely.is_valid_reason(shape)}, m from the origin"])
    inner = shrunk(fence, tolerance)
    if inner.is_empty:
        raise InputError([f"{path}: the geofence encloses no free space"])
    walls = grown(shapely.union_all(solid), tolerance) if solid else shapely.Polygon()
    parts = [part for part in shapely.get_parts(walls) if part.intersects(inner)]
    ground = () if origin.altitude_m else ("origin.altitude_m is 0: set it to the ground elevation before flying",)
    return Outline(inner, shapely.union_all(parts), origin, ground)
