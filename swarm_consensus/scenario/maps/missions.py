"""Read the mission of a QGroundControl plan: its surveys, and the items that drones cannot fly as planned."""

from __future__ import annotations

import math
from typing import Any, TypeGuard

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.basics import LARGEST
from swarm_consensus.scenario.maps.features import Features
from swarm_consensus.scenario.syntax.form import spell

LEVEL = 1.0  # m by which level ground may differ from the home position; half of the lowest altitude of a drone
_RELATIVE, _ABOVE_SEA, _ABOVE_TERRAIN, _TERRAIN_FRAME = 1, 2, 3, 4  # QGroundControl's altitude modes
_SEA_FRAME = 0  # MAV_FRAME_GLOBAL
_WAYPOINT = 16  # MAV_CMD_NAV_WAYPOINT
_PLACES = (_WAYPOINT, 17, 18, 19, 31, 82)  # also the four loiter commands, and the spline waypoint
_SCANS = {"CorridorScan": "corridor scan", "StructureScan": "structure scan"}
_LOWEST, _HIGHEST = 0.05, 1000.0  # m, of a survey's lengths
_MAKE_RELATIVE = "in QGroundControl, give it an altitude relative to launch"


def add_mission(items: list[Any], into: Features) -> None:
    """Add the surveys among the items of a mission, after the home position; else raise `InputError`."""
    waypoints, has_surveys = [], False
    for index, item in enumerate(map(mapping, items)):
        name, kind = f"mission.items[{index}]", str(item.get("complexItemType", item.get("type")))
        if "survey" in (kind, item.get("type")):
            _add_survey(item, name, into)
            has_surveys = True
        elif kind in _SCANS:
            repair = "replace it by a survey, or delete it" if kind == "CorridorScan" else "delete it"
            into.unflyable.append(f"{name} is a {_SCANS[kind]}, which is not supported; in QGroundControl, {repair}")
        else:
            into.ignored["mission items"] += 1
            waypoints += [name] * (item.get("command") in _PLACES)
    if waypoints and has_surveys:
        into.unflyable.append(
            f"{waypoints[0]} is a waypoint, but drones plan their own paths to a survey; delete the waypoints "
            f"({len(waypoints):,}), and draw an exclusion zone around anything that they avoid"
        )


def _add_survey(item: dict[str, Any], name: str, into: Features) -> None:
    """Add a survey item. Versions 2 and 3 keep its settings in ``grid``, and later ones in ``CameraCalc``."""
    style, grid = mapping(item.get("TransectStyleComplexItem")), mapping(item.get("grid"))
    camera, settings = mapping(style.get("CameraCalc")), {}
    try:
        altitude = _above_home(style, grid, into)
    except InputError as error:
        into.unflyable += [f"{name} is a survey {problem}" for problem in error.problems]
        altitude = None
    for key, word, value in (
        ("swath_m", "spacing", camera.get("AdjustedFootprintSide", grid.get("spacing"))),
        ("altitude_m", "altitude", altitude),
        ("trigger_m", "trigger distance", camera.get("AdjustedFootprintFrontal", item.get("cameraTriggerDistance"))),
        ("angle_rad", "angle", item.get("angle", grid.get("angle"))),
    ):
        least = -_HIGHEST if key == "angle_rad" else _LOWEST
        if value is None or (value == 0 and least > 0.0):
            continue
        if not (isinstance(value, (int, float)) and least <= value <= _HIGHEST):
            raise InputError([f"{into.path}: a survey's {word} is {spell(value)}, must be from {least:g} to 1000"])
        settings[key] = round(math.radians(90.0 - value) % math.pi if least < 0.0 else value, 4)  # clockwise from north
    into.ignored["second passes at 90 degrees"] += bool(style.get("Refly90Degrees") or item.get("refly90Degrees"))
    into.ignored["hovering for pictures"] += bool(style.get("HoverAndCapture") or item.get("hoverAndCapture"))
    into.add("survey", [listed(item.get("polygon"))])
    into.shapes[-1] = into.shapes[-1]._replace(settings=settings)


def _above_home(style: dict[str, Any], grid: dict[str, Any], features: Features) -> Any:
    """Return a survey's altitude above the home position, m; else raise `InputError` with the end of a sentence."""
    camera = mapping(style.get("CameraCalc"))
    given = camera.get("DistanceToSurface", grid.get("altitude"))
    is_relative = camera.get("DistanceToSurfaceRelative", grid.get("relativeAltitude", True))
    mode = camera.get("DistanceMode", _RELATIVE if is_relative else _ABOVE_SEA)
    mode = _ABOVE_TERRAIN if style.get("FollowTerrain") else mode
    if mode == _RELATIVE:
        return given
    if mode not in (_ABOVE_SEA, _ABOVE_TERRAIN, _TERRAIN_FRAME) or not _is_altitude(given):
        raise InputError([f"with the DistanceMode {spell(mode)} and the altitude {spell(given)}; {_MAKE_RELATIVE}"])
    home = features.home.altitude_m if features.home else 0.0  # 0 is also the value of a plan without an elevation
    if mode != _ABOVE_SEA:
        altitude = _on_level_ground(listed(style.get("Items")), given, home)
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


def _on_level_ground(items: list[Any], clearance: float, home: float) -> float:
    """Return the altitude above home, m, of a survey that follows level terrain; else raise `InputError`.

    Only the waypoints tell the terrain: they lie `clearance` above it. `home` is above sea level, m.
    """
    waypoints = [item for item in map(mapping, items) if item.get("command") == _WAYPOINT]
    altitudes = [
        [None, *listed(each.get("coordinate", each.get("params")))][-1] if each.get("frame") == _SEA_FRAME else None
        for each in waypoints
    ]
    ground: list[float] = [altitude - clearance - home for altitude in filter(_is_altitude, altitudes)]
    if not home or not ground or len(ground) < len(waypoints):
        found = "the plan does not give the ground's elevation"
        enough = "that clears the highest ground"
    elif max(map(abs, ground)) > LEVEL:
        found = f"its ground is {min(ground):+.1f} to {max(ground):+.1f} m from the home position's elevation"
        enough = f"of at least {math.ceil(clearance + max(*ground, 0.0))} m"
    else:
        return clearance + max(*ground, 0.0)
    repair = f"{_MAKE_RELATIVE} {enough}. Drones still assume level ground when they take off, give way or land"
    raise InputError([f"with terrain following, which is not supported, and {found}; {repair}"])


def _is_altitude(value: Any) -> TypeGuard[float]:
    return isinstance(value, (int, float)) and abs(value) <= LARGEST


def mapping(value: Any) -> dict[str, Any]:
    """Return a JSON object, or an empty one in place of anything else."""
    return value if isinstance(value, dict) else {}


def listed(value: Any) -> list[Any]:
    """Return a JSON array, or an empty one in place of anything else."""
    return value if isinstance(value, list) else []
