"""The static map of a scenario, for the live console and for replays."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from importlib import resources
from typing import Any

import numpy as np

from swarm_consensus.geodesy import GeoPlace, from_origin
from swarm_consensus.motion.safety.obstacles import fence_corners
from swarm_consensus.robot.shapes import DrawnShape, ground
from swarm_consensus.scenario import Origin, Scenario
from swarm_consensus.scenario.configuration import goal_of
from swarm_consensus.scenario.placement import PlacedRobot

# files that draw the map, and their media types
PAGE = {"map.css": "text/css", "map.js": "text/javascript", "player.js": "text/javascript"}
_STEP_DEG = 1e-3  # degrees: about 100 m, the typical extent of a swarm


def page_file(name: str) -> str:
    """Return the text of a file in ``page/``."""
    return resources.files(__package__).joinpath("page", name).read_text(encoding="utf-8")


def map_of(scenario: Scenario, robots: Sequence[PlacedRobot]) -> Mapping[str, Any]:
    """Return the geofence, walls, docks, goals and robots, in m, and the geodetic origin if the scenario has one."""
    mission = scenario.mission
    goals = [*(goal_of(mission, robot) for robot in robots), *mission.points_m]
    return {
        "name": scenario.name,
        "fence": fence_corners(scenario.bounds_m).tolist(),
        "walls": [
            {"corners": [list(c[:2]) for c in each.polygon_m], "zone": each.keep_out} for each in scenario.obstacles
        ],
        "docks": [
            {"name": each.name, "at": list(each.position_m[:2]), "reach": each.reach_m} for each in scenario.docks
        ],
        "goals": sorted({(round(float(goal[0]), 3), round(float(goal[1]), 3)) for goal in goals if goal is not None}),
        "robots": [
            {"name": robot.name, "flies": robot.model.dims == 3, "radius": robot.model.radius} for robot in robots
        ],
        "orders": bool(scenario.operators),
        "origin": None if scenario.origin is None else _geodetic(scenario.origin),
    }


def ground_of(scenario: Scenario) -> list[DrawnShape]:
    """Return the geofence, walls and docks for RViz and Foxglove."""
    walls = [
        (np.array([corner[:2] for corner in each.polygon_m]), 0.01 if each.keep_out else each.height_m)  # zones: flat
        for each in scenario.obstacles
    ]
    docks = [(each.position_m, each.reach_m) for each in scenario.docks]
    return list(ground(fence_corners(scenario.bounds_m), walls, docks))


def _geodetic(origin: Origin) -> Mapping[str, Sequence[float]]:
    """Return the latitude and longitude of the world's origin, and the metres per degree of each at that point."""
    latitude, longitude = origin.latitude_deg, origin.longitude_deg
    place = GeoPlace(latitude, longitude, origin.altitude_m)
    _, north = from_origin(place, latitude + _STEP_DEG, longitude)
    east, _ = from_origin(place, latitude, longitude + _STEP_DEG)
    return {"at": [latitude, longitude], "degree": [north / _STEP_DEG, east / _STEP_DEG]}
