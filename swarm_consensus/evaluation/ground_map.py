"""The map of a scenario as pages draw it, live and of a run: what does not change while a mission lasts."""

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

PAGE = {"map.css": "text/css", "map.js": "text/javascript", "player.js": "text/javascript"}  # files that draw it
_PART = 1e-3  # of a degree: about a hundred metres, as far as a swarm goes


def page_file(name: str) -> str:
    """Return the text of one of the files that draw a map."""
    return resources.files(__package__).joinpath("page", name).read_text(encoding="utf-8")


def map_of(scenario: Scenario, robots: Sequence[PlacedRobot]) -> Mapping[str, Any]:
    """Return fence, walls, docks, goals and robots, in m, and where on earth that is, if the scenario says so."""
    mission = scenario.mission
    goals = [*(goal_of(mission, robot) for robot in robots), *mission.points_m]
    return {
        "name": scenario.name,
        "fence": fence_corners(scenario.bounds_m).tolist(),
        "walls": [{"corners": [list(c[:2]) for c in each.polygon_m]} for each in scenario.obstacles],
        "docks": [
            {"name": each.name, "at": list(each.position_m[:2]), "reach": each.reach_m} for each in scenario.docks
        ],
        "goals": sorted({(round(float(goal[0]), 3), round(float(goal[1]), 3)) for goal in goals if goal is not None}),
        "robots": [
            {"name": robot.name, "flies": robot.model.dims == 3, "radius": robot.model.radius} for robot in robots
        ],
        "orders": bool(scenario.operators),
        "origin": None if scenario.origin is None else _on_earth(scenario.origin),
    }


def ground_of(scenario: Scenario) -> list[DrawnShape]:
    """Return fence, walls and docks for RViz and Foxglove."""
    walls = [(np.array([corner[:2] for corner in each.polygon_m]), each.height_m) for each in scenario.obstacles]
    docks = [(each.position_m, each.reach_m) for each in scenario.docks]
    return list(ground(fence_corners(scenario.bounds_m), walls, docks))


def _on_earth(origin: Origin) -> Mapping[str, Sequence[float]]:
    """Return latitude and longitude of the world's zero, and how many metres a degree of each has there."""
    latitude, longitude = origin.latitude_deg, origin.longitude_deg
    place = GeoPlace(latitude, longitude, origin.altitude_m)
    _, north = from_origin(place, latitude + _PART, longitude)
    east, _ = from_origin(place, latitude, longitude + _PART)
    return {"at": [latitude, longitude], "degree": [north / _PART, east / _PART]}
