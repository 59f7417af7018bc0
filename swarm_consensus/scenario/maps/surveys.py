"""Turn the fields of a map into survey tasks, and into the sections of a world file in which drones fly them."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any

import shapely

from swarm_consensus.scenario.maps.drones import FASTEST, SPEED, Drones
from swarm_consensus.scenario.maps.outlines import FieldOutline, grown, polygons_of
from swarm_consensus.scenario.maps.plan_cameras import INTERVAL, spacing_of, without_repetition

DRONES = 3
OPERATOR = "pilot"
_ARMED_S = 6.0  # by which simulated drones are ready
START = 5.0  # m, altitude at which drones leave their pads and return, unless a plan gives one
DEFAULTS = {"swath_m": 12.0, "altitude_m": 20.0}
# A corner takes up to 10 bytes of a log entry. So many fit by default, and with the longest messages:
_FEW_CORNERS, MOST_CORNERS, _LONGEST_MESSAGE = 24, 70, 1000
_LONGER = ("camera", "speed_m_s", "width_m", "above_ground_m")  # keys that together take the bytes of three corners


def start_altitude(fields: Sequence[FieldOutline]) -> float:
    """Return the height of the flights from and to the pads, m. A plan's clears what its author knows to be there."""
    return max(filter(None, (_height(field.settings) for field in fields)), default=START)


def margin_for(fields: Sequence[FieldOutline]) -> int:
    """Return the distance between the fields and the geofence, m, in which drones have room to turn and take off."""
    drones = Drones.of(fields)
    swath = max((DEFAULTS | field.settings)["swath_m"] for field in fields)
    return math.ceil(max(drones.turn_room(swath), drones.pad_room + 0.5))


def survey_sections(
    fields: Sequence[FieldOutline], fence: shapely.Polygon, drones: Drones, relief: float | None, notes: list[str]
) -> dict[str, Any]:
    """Return the sections that replace those of a world for rovers, except ``robots`` and ``terrain``.

    `relief` is the height of the highest ground above the lowest, m, or None if the world has no terrain.
    """
    tasks, on_lanes, most, top = [], 0.0, 0, 0.0
    defaults = DEFAULTS if relief is None else {"swath_m": DEFAULTS["swath_m"]}
    for key, value in defaults.items():
        if any(key not in field.settings for field in fields):
            notes.append(f"the map gives no {key}, so it is {value:g}; change it under tasks")
    for number, field in enumerate(fields, 1):
        name, settings = f"survey_{number}", defaults | field.settings
        outline, shape, corners = _outline(field, name, notes)
        survey = without_repetition(settings, name, notes)
        survey.pop("speed_m_s", None)
        if (speed := _lane_speed(settings, survey, drones, name, notes)) < drones.speed:
            survey["speed_m_s"] = speed
        tasks.append({"name": name, "survey": outline | survey})
        on_lanes += (shape.area / settings["swath_m"] + shape.length) / speed + _turning(field, settings, drones)
        most = max(most, corners + 3 * any(key in survey for key in _LONGER))
        top = max(top, _height(settings))
    climb = top + (relief or 0.0)
    across = math.ceil(2.0 * shapely.minimum_bounding_radius(fence) + climb + 20.0)
    duration = math.ceil(1.5 * on_lanes / DRONES + 2.0 * across / drones.speed + 4.0 * climb / SPEED + 60.0 + _ARMED_S)
    notes.append(f"radio.range_m is {across} and sortie.flight_time_s is {2 * duration}, which suffice; enter your own")
    assumed = "level ground and exact positions" if relief is None else "exact positions"
    notes.append(f"the world assumes {assumed}: set the vehicle's localisation_m before flying")
    if drones.speed > SPEED:
        notes.append(f"the vehicle is a {drones.speed:g} m/s multirotor, for the plan's speed; enter its radius_m")
    if most > _FEW_CORNERS:
        notes.append(f"agreement.message_bytes is {_LONGEST_MESSAGE}, so that a survey with many corners fits")
    return {
        "altitude_m": [2.0, top + 20.0],
        "radio": {"range_m": across},
        "vehicles": {"drone": drones.vehicle},
        **drones.control,
        "mission": {"behaviour": "tasks"},
        "sortie": {"flight_time_s": 2 * duration},
        "agreement": {"message_bytes": _LONGEST_MESSAGE} if most > _FEW_CORNERS else {},
        "tasks": tasks,
        "expect": {"contacts": 0, "inside_fence": True, "tasks_done": len(tasks)},
        "duration_s": duration,
    }


def crew_sections(middle: Sequence[float], altitude: float, drones: Drones, notes: list[str]) -> dict[str, Any]:
    """Return the sections by which drones wait in a row of pads for an operator's order. Positions are in m."""
    (x, y), names = middle, [f"drone_{number + 1}" for number in range(DRONES)]
    west = x - 0.5 * (DRONES - 1) * drones.spacing
    pads = [[round(each, 2) + 0.0 for each in (west + number * drones.spacing, y)] for number in range(DRONES)]  # no -0
    notes.append(f"the drones stay on their pads until {OPERATOR} orders arm; set each position_m to your own pad")
    return {
        "robots": [
            {"name": name, "vehicle": "drone", "position_m": [*pad, altitude]}
            for name, pad in zip(names, pads, strict=True)
        ],
        "armed": False,
        "security": {"seal": "identity"},
        "operators": [{"name": OPERATOR, "role": "administrator"}],
        "commands": [{"at_s": _ARMED_S, "operator": OPERATOR, "order": "arm", "heard_by": names}],  # in a simulation
    }


def _height(settings: Mapping[str, Any]) -> float:
    """Return the height of a survey's lanes, m; 0 if it has none."""
    height: float = settings.get("above_ground_m", settings.get("altitude_m", 0.0))
    return height


def _outline(field: FieldOutline, name: str, notes: list[str]) -> tuple[dict[str, Any], shapely.Polygon, int]:
    """Return the keys of a survey's area, that area, and its number of corners."""
    if field.axis is not None:
        return {"axis_m": shapely.get_coordinates(field.axis).round(2).tolist()}, field.shape, len(field.axis.coords)
    shape, tolerance = field.shape.simplify(0.02), 0.05
    while shapely.get_num_coordinates(shape) > MOST_CORNERS:
        shape = polygons_of(grown(field.shape, tolerance := 2.0 * tolerance))[0]
    if tolerance > 0.05:
        notes.append(f"{name} has grown by up to {tolerance:g} m, so that its corners fit a log entry")
    outline, *holes = (shapely.get_coordinates(ring)[:-1].round(2).tolist() for ring in shapely.get_rings(shape))
    return {"polygon_m": outline, **({"holes_m": holes} if holes else {})}, shape, shapely.get_num_coordinates(shape)


def _lane_speed(
    settings: Mapping[str, Any], survey: Mapping[str, Any], drones: Drones, name: str, notes: list[str]
) -> float:
    """Return the plan's speed, m/s, or the highest that the drones and the camera of the task's `survey` allow."""
    planned: float = settings.get("speed_m_s", SPEED)
    speed, why = min(planned, drones.speed), "the highest speed for surveys" if drones.speed == FASTEST else ""
    if camera := survey.get("camera"):
        trigger = survey.get("trigger_m") or spacing_of(survey)["trigger_m"]
        interval = camera.get("interval_s", INTERVAL)
        if speed * interval > trigger:
            speed = max(math.floor(100.0 * trigger / interval) / 100.0, 0.05)
            why = f"because its camera needs {interval:g} s for a picture, and one is due every {trigger:.3g} m"
    if speed < planned and why:
        notes.append(f"{name} is flown at {speed:g} m/s instead of {planned:g}, {why}")
    return speed


def _turning(field: FieldOutline, settings: Mapping[str, Any], drones: Drones) -> float:
    """Return a bound on the time, s, that drones above `SPEED` lose by braking at the ends and bends of lanes."""
    if field.axis is None:
        lanes = 2.0 * shapely.minimum_bounding_radius(field.shape) / settings["swath_m"] + 1.0
    else:
        lanes = (settings["width_m"] / settings["swath_m"] + 1.0) * (len(field.axis.coords) - 1)
    return float(lanes * 3.0 * (drones.speed - SPEED) / drones.model.braking)
