"""Turn the fields of a map into survey tasks, and into the sections of a world file in which drones fly them."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any

import shapely

from swarm_consensus.scenario.maps.outlines import FieldOutline, grown, polygons_of

DRONES, VEHICLE, SPEED = 3, "copter_450", 3.0  # the preset's speed, m/s
SPACING = 4.0  # m, between drones on the ground
START = 5.0  # m, altitude at which drones leave their pads and return, unless a plan gives one
DEFAULTS = {"swath_m": 12.0, "altitude_m": 20.0}
# A corner takes up to 10 bytes of a log entry. So many fit by default, and with the longest messages:
_FEW_CORNERS, _MOST_CORNERS, _LONGEST_MESSAGE = 24, 70, 1000


def start_altitude(fields: Sequence[FieldOutline]) -> float:
    """Return the altitude of the flights from and to the pads, m. A plan's clears what its author knows to be there."""
    return max((field.settings["altitude_m"] for field in fields if "altitude_m" in field.settings), default=START)


def survey_sections(fields: Sequence[FieldOutline], fence: shapely.Polygon, notes: list[str]) -> dict[str, Any]:
    """Return the sections that replace those of a world for rovers, except ``robots``."""
    tasks, distance, most = [], 0.0, 0
    for key, value in DEFAULTS.items():
        if any(key not in field.settings for field in fields):
            notes.append(f"the map gives no {key}, so it is {value:g}; change it under tasks")
    for number, (drawn, settings) in enumerate(fields, 1):
        shape, tolerance = drawn.simplify(0.02), 0.05
        while shapely.get_num_coordinates(shape) > _MOST_CORNERS:
            shape = polygons_of(grown(drawn, tolerance := 2.0 * tolerance))[0]
        if tolerance > 0.05:
            notes.append(f"survey_{number} has grown by up to {tolerance:g} m, so that its corners fit a log entry")
        outline, *holes = (shapely.get_coordinates(ring)[:-1].round(2).tolist() for ring in shapely.get_rings(shape))
        survey = {"polygon_m": outline, **({"holes_m": holes} if holes else {}), **DEFAULTS, **settings}
        tasks.append({"name": f"survey_{number}", "survey": survey})
        distance += shape.area / (DEFAULTS | settings)["swath_m"] + shape.length
        most = max(most, int(shapely.get_num_coordinates(shape)))
    top = max((DEFAULTS | field.settings)["altitude_m"] for field in fields)
    across = math.ceil(2.0 * shapely.minimum_bounding_radius(fence) + top + 20.0)
    duration = math.ceil((1.5 * distance / DRONES + 2.0 * across + 4.0 * top) / SPEED + 60.0)
    notes.append(f"radio.range_m is {across} and sortie.flight_time_s is {2 * duration}, which suffice; enter your own")
    notes.append("the world assumes level ground and exact positions: set the vehicle's localisation_m before flying")
    if most > _FEW_CORNERS:
        notes.append(f"agreement.message_bytes is {_LONGEST_MESSAGE}, so that a survey with many corners fits")
    return {
        "altitude_m": [2.0, top + 20.0],
        "radio": {"range_m": across},
        "vehicles": {"drone": {"kind": "multirotor", "like": VEHICLE}},
        "mission": {"behaviour": "tasks"},
        "sortie": {"flight_time_s": 2 * duration},
        "agreement": {"message_bytes": _LONGEST_MESSAGE} if most > _FEW_CORNERS else {},
        "tasks": tasks,
        "expect": {"contacts": 0, "inside_fence": True, "tasks_done": len(tasks)},
        "duration_s": duration,
    }
