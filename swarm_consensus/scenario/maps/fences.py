"""Read the geofence files of QGroundControl and Mission Planner, and QGroundControl's plans."""

from __future__ import annotations

import math
import re
from pathlib import Path
from typing import Annotated, Any

import msgspec
import shapely
from msgspec import Meta, inspect

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.basics import LARGEST
from swarm_consensus.scenario.map_limits import CORNERS, SHAPES, at_most
from swarm_consensus.scenario.maps.features import Features, Role
from swarm_consensus.scenario.maps.missions import add_mission, listed, mapping
from swarm_consensus.scenario.syntax.form import problems, spell
from swarm_consensus.scenario.vehicles import Origin
from swarm_consensus.utilities.geodesy import GeoPlace, from_origin

_NUMBER = r"[-+]?\d+(?:[.,]\d+)?"
POINT_LIST = re.compile(
    rf"\s*(?:#[^\r\n]*[\r\n]\s*)*{_NUMBER}[ \t,;]+{_NUMBER}\s"
)  # matches the start of .fen and .poly
# MAV_CMD_NAV_FENCE_*; their first parameter is the polygon's number of vertices, or the circle's radius.
_VERTICES: dict[float, Role] = {5001: "inclusion", 5002: "exclusion"}
_CIRCLES: dict[float, Role] = {5003: "inclusion", 5004: "exclusion"}
_RETURN_POINT = 5000
_FENCE_ITEMS = range(5000, 5100)  # the commands up to MAV_CMD_NAV_RALLY_POINT
_CEILING, _RADIUS, _FLOOR = 1, 2, 8  # bits of ArduPilot's FENCE_TYPE
_LIMITS = {  # parameters of ArduPilot and PX4, in m; 0 is no limit
    "FENCE_ALT_MAX": _CEILING,
    "FENCE_MAXALT": _CEILING,
    "GF_MAX_VER_DIST": _CEILING,
    "FENCE_RADIUS": _RADIUS,
    "GF_MAX_HOR_DIST": _RADIUS,
    "FENCE_ALT_MIN": _FLOOR,
    "FENCE_MINALT": _FLOOR,
}
_COLUMNS = 12  # of a waypoint file: index, current, frame, command, 4 parameters, latitude, longitude, altitude, go on
_LARGEST_RADIUS = 50_000.0  # m
_LISTED = 10  # problems of one file


class _Polygon(msgspec.Struct):
    polygon: list[Any]
    inclusion: bool


class _Disc(msgspec.Struct):
    center: list[Any]
    radius: Annotated[float, Meta(gt=0, le=_LARGEST_RADIUS)]


class _Circle(msgspec.Struct):
    circle: _Disc
    inclusion: bool


class _Fence(msgspec.Struct):
    polygons: list[_Polygon] = []
    circles: list[_Circle] = []
    polygon: list[Any] = []  # version 1 has one inclusion polygon


def read_plan(content: dict[str, Any], path: Path) -> Features:
    """Return the zones and surveys of a QGroundControl plan or fence file; else raise `InputError`."""
    features = Features(path)
    given = content if content["fileType"] == "GeoFence" else mapping(content.get("geoFence"))
    known = {key: given[key] for key in _Fence.__struct_fields__ if given.get(key)}
    at_most(len(listed(known.get("polygons")) + listed(known.get("circles"))), SHAPES, "shapes", path)
    found = [each for each in problems(known, inspect.type_info(_Fence), "geoFence") if "not a known key" not in each]
    if found:
        raise InputError(f"{path}: {problem}" for problem in found[:_LISTED])
    fence = msgspec.convert(known, _Fence)
    for each in [*fence.polygons, *([_Polygon(fence.polygon, True)] if fence.polygon else [])]:
        features.add("inclusion" if each.inclusion else "exclusion", [each.polygon])
    for disc in fence.circles:
        features.add("inclusion" if disc.inclusion else "exclusion", [[disc.circle.center]], disc.circle.radius)
    mission = mapping(content.get("mission"))
    home = mission.get("plannedHomePosition")
    features.home = _home(home.get("coordinate") if isinstance(home, dict) else home, features)
    add_mission(mission, features)
    if not features.shapes:
        empty = "geoFence is missing or empty; draw an inclusion fence or a survey, and save again"
        raise InputError(f"{path}: {problem}" for problem in [*features.unflyable[:_LISTED], empty])
    features.ignored["rally points"] += len(listed(mapping(content.get("rallyPoints")).get("points")))
    features.ignored["return points"] += bool(given.get("breachReturn"))
    _add_parameters(listed(given.get("parameters")), features)
    return features


def _add_parameters(parameters: list[Any], into: Features) -> None:
    """Add the limits of altitude and distance that a fence of version 1 has as parameters; else raise `InputError`."""
    values: dict[str, Any] = {str(each.get("name")): each.get("value") for each in map(mapping, parameters)}
    into.ignored["fence parameters that are not limits"] += len(values.keys() - {*_LIMITS, "FENCE_TYPE"})
    for name in filter(values.__contains__, (*_LIMITS, "FENCE_TYPE")):
        if not (isinstance(values[name], (int, float)) and abs(values[name]) <= LARGEST):
            raise InputError([f"{into.path}: {name} is {spell(values[name])}, must be a number within ±{LARGEST:,.0f}"])
    enabled = int(values.get("FENCE_TYPE", -1))
    for name, bit in _LIMITS.items():
        if (value := values.get(name, 0)) <= 0 or not enabled & bit:
            continue
        low, high = into.band
        if bit != _RADIUS:
            into.band = (low, min(high, value)) if bit == _CEILING else (max(low, value), high)
        elif into.home is not None:
            into.add("inclusion", [[[into.home.latitude_deg, into.home.longitude_deg]]], min(value, _LARGEST_RADIUS))
        elif _width(into) > value:  # otherwise the circle contains the geofence, wherever in it the home is
            found = f"{name} is {value:g} m around a home position that the file does not give"
            raise InputError([f"{into.path}: {found}; draw that circle as an inclusion zone, or set it to 0"])


def _width(features: Features) -> float:
    """Return an upper bound on the distance between two places within the inclusion zones, m."""
    widths = [math.inf]
    for zone in (each for each in features.shapes if each.role == "inclusion"):
        first = GeoPlace(*zone.rings[0][0], 0.0)
        corners = shapely.MultiPoint([from_origin(first, *corner) for corner in zone.rings[0]])
        widths.append(2.0 * (shapely.minimum_bounding_radius(corners) + zone.radius))
    return min(widths)


def read_points(text: str, path: Path) -> Features:
    """Return the inclusion polygon of a Mission Planner .fen or .poly file, or raise `InputError`.

    Each line has a latitude and a longitude, and the last repeats the first vertex. A .fen begins with a return point.
    """
    features = Features(path)
    points = [numbers[:2] for _, numbers in _rows(text, path, 2)]
    closed = len(points) > 1 and points[0] == points[-1]
    if not closed and (path.suffix.lower() == ".fen" or points[1:2] == points[-1:]):
        features.ignored["return points"] += 1
        points = points[1:]
    else:
        features.is_outline = path.suffix.lower() != ".fen"
    features.add("inclusion", [points])
    return features


def read_waypoints(text: str, path: Path) -> Features:
    """Return the zones of a fence in the format "QGC WPL 110", as Mission Planner saves it; else raise `InputError`."""
    features = Features(path)
    vertices: list[list[float]] = []
    begun = (0, 0.0, 0.0)  # line, command and number of vertices of the polygon that is being read
    for line, (index, _, _, command, size, _, _, _, *place) in _rows("#" + text.lstrip(), path, _COLUMNS - 1):
        if vertices and (command, size) != begun[1:]:
            break
        if command in _VERTICES:
            begun = begun if vertices else (line, command, size)
            vertices.append(place)
            if len(vertices) == size:
                features.add(_VERTICES[command], [vertices])
                vertices = []
        elif command in _CIRCLES:
            if not 0.0 < size <= _LARGEST_RADIUS:
                raise InputError([f"{path}: a radius is {size:g}, must be above 0, to 50,000 m (line {line})"])
            features.add(_CIRCLES[command], [[place]], size)
        elif command == _RETURN_POINT:
            features.ignored["return points"] += 1
        elif command in _FENCE_ITEMS:
            found = f"the fence command {command:g} is not supported"
            raise InputError([f"{path}: {found}; draw that zone as a polygon or a circle (line {line})"])
        elif index == 0:
            features.home = _home(place, features)
        else:
            features.ignored["items that are not fence polygons or circles"] += 1
    if vertices:
        raise InputError([f"{path}: a polygon has {len(vertices)} of its {begun[2]:g} vertices (line {begun[0]})"])
    if not features.shapes:
        raise InputError([f"{path}: has no fence items; in Mission Planner, select FENCE before you save the file"])
    return features


def _rows(text: str, path: Path, least: int) -> list[tuple[int, list[float]]]:
    """Return the line number and the numbers of each line that is not empty or a comment."""
    at_most(max(text.count("\n"), text.count("\r")), CORNERS, "lines", path)
    rows = []
    for line, row in enumerate(text.splitlines(), 1):
        cells = row.partition("#")[0].replace(";", " ").split(maxsplit=_COLUMNS)
        if len(cells) == 1:  # the comma separates; otherwise it is a decimal comma
            cells = cells[0].split(",", _COLUMNS)
        try:
            numbers = [float(cell.rstrip(",").replace(",", ".")) for cell in cells]
        except ValueError:
            numbers = []
        if cells and len(numbers) < least:
            raise InputError([f"{path}: a line is {spell(row)}, must be at least {least} numbers (line {line})"])
        if cells:
            rows.append((line, numbers))
    return rows


def _home(place: Any, features: Features) -> Origin | None:
    """Return a planned home position, or None if it is not set."""
    if not isinstance(place, list) or not any(place[:2]):
        return None
    latitude, longitude = features.degrees(place)
    altitude = place[2] if len(place) > 2 and place[2] is not None else 0.0
    given = {"latitude_deg": latitude, "longitude_deg": longitude, "altitude_m": altitude}
    found = [f"{features.path}: {problem}" for problem in problems(given, inspect.type_info(Origin), "home")]
    if found:
        raise InputError(found)
    return msgspec.convert(given, Origin)
