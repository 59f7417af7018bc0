"""Read the mission of a QGroundControl plan: its surveys, and the items that drones cannot fly as planned."""

from __future__ import annotations

import math
from typing import Any, TypeGuard

import shapely

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.basics import LARGEST
from swarm_consensus.scenario.maps.features import Features
from swarm_consensus.scenario.maps.plan_cameras import camera_settings, spacing_of
from swarm_consensus.scenario.syntax.form import spell

LEVEL = 1.0  # m by which level ground may differ from the home position; half of the lowest altitude of a drone
_RELATIVE, _ABOVE_SEA, _ABOVE_TERRAIN, _TERRAIN_FRAME = 1, 2, 3, 4  # QGroundControl's altitude modes
_SEA_FRAME = 0  # MAV_FRAME_GLOBAL
_WAYPOINT = 16  # MAV_CMD_NAV_WAYPOINT
_PLACES = (_WAYPOINT, 17, 18, 19, 31, 82)  # also the four loiter commands, and the spline waypoint
_CHANGE_SPEED = 178  # MAV_CMD_DO_CHANGE_SPEED
_HORIZONTAL = (0, 1)  # its first parameter, for airspeed and ground speed
_KEEP, _RESET = (-1, 0), -2  # its second parameter, if that is not a speed
_CORRIDOR = "CorridorScan"
_LANDINGS = ("fwLandingPattern", "vtolLandingPattern")
_LOWEST, _HIGHEST = 0.05, 1000.0  # m, of a survey's lengths
_MAKE_RELATIVE = "in QGroundControl, give it an altitude relative to launch"


def add_mission(mission: dict[str, Any], into: Features) -> None:
    """Add the surveys and corridor scans of a mission, after the home position; else raise `InputError`."""
    items, waypoints = list(map(mapping, listed(mission.get("items")))), []
    speed = usual = ("mission.hoverSpeed", mission.get("hoverSpeed") or None)  # the field that sets it, and its value
    grounds = [_ground(mapping(item.get("TransectStyleComplexItem")), into) for item in items if _is_survey(item)]
    is_hilly = any(abs(height) > LEVEL for ground in grounds for _, height in ground)
    for index, item in enumerate(items):
        name, kind = f"mission.items[{index}]", item.get("complexItemType")
        if _is_survey(item):
            inner = map(mapping, listed(mapping(item.get("TransectStyleComplexItem")).get("Items")))
            changes = [change for each in inner if (change := _speed_set(each, f"a speed in {name}", usual))]
            if len({spell(value) for _, value in changes}) > 1:
                into.notes.append(f"{name} changes its speed on the way; its first speed applies throughout")
            _add_survey(item, name, _speed_settings(*(changes or [speed])[0], into), into, is_hilly=is_hilly)
            speed = (changes or [speed])[-1]
        elif kind in _LANDINGS:
            into.ignored["landing patterns; drones land where they took off"] += 1
        elif kind is not None:
            what = "a structure scan" if kind == "StructureScan" else f"a pattern of the type {spell(kind)}"
            into.unflyable.append(f"{name} is {what}, which is not supported; in QGroundControl, delete it")
        elif change := _speed_set(item, f"the speed of {name}", usual):
            speed = change
        else:
            into.ignored["mission items"] += 1
            if item.get("command") in _PLACES:
                waypoints.append(name)
    if waypoints and grounds:
        into.unflyable.append(
            f"{waypoints[0]} is a waypoint, but drones plan their own paths to a survey; delete the waypoints "
            f"({len(waypoints):,}), and draw an exclusion zone around anything that they avoid"
        )


def _is_survey(item: dict[str, Any]) -> bool:
    return item.get("complexItemType") in ("survey", _CORRIDOR) or item.get("type") == "survey"


def _speed_set(item: dict[str, Any], field: str, usual: tuple[str, Any]) -> tuple[str, Any] | None:
    """Return the field and the value of the speed that a mission item sets, or None if it sets none."""
    kind, value, *_ = [*listed(item.get("params")), item.get("param1"), item.get("param2")]
    if item.get("command") != _CHANGE_SPEED or kind not in _HORIZONTAL or value in _KEEP:
        return None
    return usual if value == _RESET else (field, value)


def _speed_settings(field: str, value: Any, into: Features) -> dict[str, Any]:
    if isinstance(value, (int, float)) and _LOWEST <= value <= _HIGHEST:
        return {"speed_m_s": round(value, 2)}
    problem = f"{field} is {spell(value)}, must be from {_LOWEST:g} to {_HIGHEST:g} m/s; set it in QGroundControl"
    if value is not None and problem not in into.unflyable:
        into.unflyable.append(problem)
    return {}


def _add_survey(item: dict[str, Any], name: str, speed: dict[str, Any], into: Features, *, is_hilly: bool) -> None:
    """Add a survey or a corridor scan. Versions 2 and 3 of a survey have ``grid`` instead of ``CameraCalc``."""
    style, grid = mapping(item.get("TransectStyleComplexItem")), mapping(item.get("grid"))
    camera, is_corridor = mapping(style.get("CameraCalc")), item.get("complexItemType") == _CORRIDOR
    subject = f"{name} is a {'corridor scan' if is_corridor else 'survey'}"
    ground: list[tuple[float, float, float]] = []
    altitude, optics = None, {}
    try:
        if is_hilly:
            altitude, ground = _above_ground(style, into)
        else:
            altitude = _above_home(style, grid, into)
        optics = camera_settings(camera, into.notes)
    except InputError as error:
        into.unflyable += [f"{subject} {problem}" for problem in error.problems]
    settings: dict[str, Any] = {}
    for key, word, value in (
        ("swath_m", "spacing", camera.get("AdjustedFootprintSide", grid.get("spacing"))),
        ("above_ground_m" if is_hilly else "altitude_m", "altitude", altitude),
        ("trigger_m", "trigger distance", camera.get("AdjustedFootprintFrontal", item.get("cameraTriggerDistance"))),
        ("angle_rad", "angle", None if is_corridor else item.get("angle", grid.get("angle"))),
    ):
        least = -_HIGHEST if key == "angle_rad" else _LOWEST
        if value is None or (value == 0 and least > 0.0):
            continue
        if not (isinstance(value, (int, float)) and least <= value <= _HIGHEST):
            raise InputError([f"{into.path}: a survey's {word} is {spell(value)}, must be from {least:g} to 1000"])
        settings[key] = round(math.radians(90.0 - value) % math.pi if least < 0.0 else value, 4)  # clockwise from north
    if optics and altitude:
        settings = {key: round(value, 4) for key, value in spacing_of(settings | optics).items()} | settings | optics
    into.ignored["cameras of surveys without an altitude"] += bool(optics and not altitude)
    into.ignored["cameras of surveys in the format of version 2 or 3"] += "camera" in item
    into.ignored["hovering for pictures"] += bool(style.get("HoverAndCapture") or item.get("hoverAndCapture"))
    if not is_corridor:
        into.add("survey", [listed(item.get("polygon"))])
    elif problem := _corridor_problem(item, into):
        into.unflyable.append(f"{subject} {problem}")
        return
    else:
        into.add("survey", [item["polyline"]], line=True)
        settings = {"width_m": item["CorridorWidth"], **settings}
    into.shapes[-1] = into.shapes[-1]._replace(settings=settings | speed, ground=ground)
    if not is_corridor and (style.get("Refly90Degrees") or item.get("refly90Degrees")):
        _add_second_pass(into)


def _add_second_pass(into: Features) -> None:
    """Repeat the last survey with its lanes at a right angle. A plan without an angle has them from north to south."""
    first = into.shapes[-1]
    angle = first.settings.get("angle_rad", round(0.5 * math.pi, 4))
    into.shapes[-1] = first._replace(settings={**first.settings, "angle_rad": angle})
    into.add("survey", [[list(corner) for corner in first.rings[0]]])
    across = round((angle + 0.5 * math.pi) % math.pi, 4)
    into.shapes[-1] = first._replace(settings={**first.settings, "angle_rad": across})


def _corridor_problem(item: dict[str, Any], features: Features) -> str:
    """Return the end of a sentence on why a corridor scan cannot be flown, or nothing."""
    width, points = item.get("CorridorWidth"), [features.degrees(each) for each in listed(item.get("polyline"))]
    if not (isinstance(width, (int, float)) and _LOWEST <= width <= _HIGHEST):
        return f"whose CorridorWidth is {spell(width)}, must be from {_LOWEST:g} to 1000 m; set it in QGroundControl"
    if len(set(points)) < 2:
        return f"whose polyline is {spell(item.get('polyline'))}, must have at least 2 different points; draw it again"
    if (axis := shapely.LineString(points)).is_closed or not axis.is_simple:
        return "whose polyline crosses or touches itself; in QGroundControl, divide it into several corridor scans"
    return ""


def _mode(style: dict[str, Any], grid: dict[str, Any]) -> Any:
    """Return the altitude mode of a survey."""
    camera = mapping(style.get("CameraCalc"))
    is_relative = camera.get("DistanceToSurfaceRelative", grid.get("relativeAltitude", True))
    mode = camera.get("DistanceMode", _RELATIVE if is_relative else _ABOVE_SEA)
    return _ABOVE_TERRAIN if style.get("FollowTerrain") else mode


def _ground(style: dict[str, Any], features: Features) -> list[tuple[list[Any], float]]:
    """Return the position of each waypoint, and the ground there in m above home; nothing if the plan does not say.

    Only the waypoints of a survey that follows the terrain tell it: they lie ``DistanceToSurface`` above it.
    """
    clearance = mapping(style.get("CameraCalc")).get("DistanceToSurface")
    home = features.home.altitude_m if features.home else 0.0  # 0 is also the value of a plan without an elevation
    if not home or _mode(style, {}) not in (_ABOVE_TERRAIN, _TERRAIN_FRAME) or not _is_altitude(clearance):
        return []
    waypoints = [item for item in map(mapping, listed(style.get("Items"))) if item.get("command") == _WAYPOINT]
    places = [listed(each.get("coordinate", each.get("params")))[-3:] for each in waypoints]
    if any(each.get("frame") != _SEA_FRAME for each in waypoints):
        return []
    if not all(place and _is_altitude(place[-1]) for place in places):
        return []
    return [(place[:-1], place[-1] - clearance - home) for place in places]


def _above_ground(style: dict[str, Any], features: Features) -> tuple[float, list[tuple[float, float, float]]]:
    """Return a survey's height above the terrain, m, and its ground; else raise `InputError` with a sentence's end."""
    if not (ground := _ground(style, features)):
        repair = "in QGroundControl, give all surveys an altitude that is calculated above terrain, or none"
        raise InputError([f"whose waypoints do not give the ground's elevation, which another survey needs; {repair}"])
    if not _LOWEST <= (clearance := style["CameraCalc"]["DistanceToSurface"]) <= _HIGHEST:
        raise InputError([f"whose DistanceToSurface is {clearance:g}, must be from {_LOWEST:g} to 1000 m; correct it"])
    if _is_altitude(tolerance := style.get("TerrainAdjustTolerance")) and tolerance > 0.0:
        note = f"between a survey's waypoints, the ground may be {tolerance:g} m higher (its TerrainAdjustTolerance)"
        features.notes.append(note)
    return clearance, [(*features.degrees(place), height) for place, height in ground]


def _above_home(style: dict[str, Any], grid: dict[str, Any], features: Features) -> Any:
    """Return a survey's altitude above the home position, m; else raise `InputError` with the end of a sentence."""
    given, mode = mapping(style.get("CameraCalc")).get("DistanceToSurface", grid.get("altitude")), _mode(style, grid)
    if mode == _RELATIVE:
        return given
    if mode not in (_ABOVE_SEA, _ABOVE_TERRAIN, _TERRAIN_FRAME) or not _is_altitude(given):
        raise InputError([f"with the DistanceMode {spell(mode)} and the altitude {spell(given)}; {_MAKE_RELATIVE}"])
    home = features.home.altitude_m if features.home else 0.0  # 0 is also the value of a plan without an elevation
    if mode != _ABOVE_SEA:
        altitude = given + _level_ground(style, features)
    elif not home:
        raise InputError([f"at {given:g} m above sea level, but plannedHomePosition has no altitude; {_MAKE_RELATIVE}"])
    else:
        altitude = given - home
    if not _LOWEST <= altitude <= _HIGHEST:
        where = f"at {home + altitude:g} m above sea level, must be up to {_HIGHEST:g} m above the home position"
        raise InputError([f"{where}, which is at {home:g} m; {_MAKE_RELATIVE}"])
    features.notes.append(
        f"a survey at {home + altitude:g} m above sea level is flown {altitude:g} m above the launch site, "
        f"which the plan puts at {home:g} m: check that elevation"
    )
    return altitude


def _level_ground(style: dict[str, Any], features: Features) -> float:
    """Return the highest ground, m above home, of a survey that follows level terrain; else raise `InputError`."""
    if ground := _ground(style, features):
        return max(0.0, *(height for _, height in ground))
    repair = (
        "in QGroundControl, save it with an altitude that is calculated above terrain, once that has loaded, "
        "or give it an altitude relative to launch that clears the highest ground"
    )
    raise InputError([f"with terrain following, but the plan does not give the ground's elevation; {repair}"])


def _is_altitude(value: Any) -> TypeGuard[float]:
    return isinstance(value, (int, float)) and abs(value) <= LARGEST


def mapping(value: Any) -> dict[str, Any]:
    """Return a JSON object, or an empty one in place of anything else."""
    return value if isinstance(value, dict) else {}


def listed(value: Any) -> list[Any]:
    """Return a JSON array, or an empty one in place of anything else."""
    return value if isinstance(value, list) else []
