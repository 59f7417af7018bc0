"""The static map of a scenario, for the live console and for replays."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from importlib import resources
from typing import TYPE_CHECKING, Any

import numpy as np

from swarm_consensus.evaluation.extensions import ZoneMark, marks_of
from swarm_consensus.robot.shapes import LINE, DrawnShape, ground, pedestrians, unmapped
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Obstacle, Origin, Scenario
from swarm_consensus.scenario.configuration import goal_of
from swarm_consensus.scenario.ground import band_of, wall_height
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.world import is_present, is_temporary, roof_of
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.geodesy import GeoPlace, from_origin

if TYPE_CHECKING:
    from swarm_consensus.simulation.pedestrians import Crowd

# A report joins these into one script, so their top-level names must differ.
MODULES = ("frame.js", "pen.js", "backgrounds.js", "scene.js", "labels.js", "presses.js", "map.js", "player.js")
# files that draw the map, and their media types
PAGE = dict.fromkeys(("leaflet.css", "map.css"), "text/css") | dict.fromkeys(
    ("leaflet.js", *MODULES), "text/javascript"
)
DISCOVERED, MOVING = "/swarm/discovered_map", "/swarm/moving"  # topics of a simulation
_ZONE_TEXT = 0.25  # m, height of the letters
_STEP_DEG = 1e-3  # degrees: about 100 m, the typical extent of a swarm


def page_file(name: str) -> str:
    """Return the text of a file in ``page/``."""
    return resources.files(__package__).joinpath("page", name).read_text(encoding="utf-8")


def map_of(scenario: Scenario, robots: Sequence[PlacedRobot]) -> Mapping[str, Any]:
    """Return the geofence, walls, zones, parking areas, places, docks, goals and robots, in m, and any origin."""
    mission = scenario.mission
    goals = [*(goal_of(mission, robot) for robot in robots), *mission.points_m]
    return {
        "name": scenario.name,
        "fence": fence_corners(scenario.bounds_m).tolist(),
        "walls": [
            {"corners": _corners(each).tolist(), "zone": each.keep_out}
            | ({} if each.known else {"unmapped": [each.from_s, each.until_s]})
            for each in scenario.obstacles
        ],
        "altitude": list(band_of(scenario)),
        **({"zones": [mark._asdict() for mark in marks_of(scenario)]} if scenario.zones else {}),
        "parking": scenario.parking_m,
        "places": [{"name": each.name, "at": each.at_m[:2], "heading": each.heading_rad} for each in scenario.places],
        "docks": [
            {"name": each.name, "at": list(each.position_m[:2]), "reach": each.reach_m} for each in scenario.docks
        ],
        "goals": sorted({(round(float(goal[0]), 3), round(float(goal[1]), 3)) for goal in goals if goal is not None}),
        "robots": [
            {"name": robot.name, "flies": robot.model.dims == 3, "radius": robot.model.radius}
            | ({} if robot.model.footprint is None else {"footprint": list(robot.model.footprint)})
            for robot in robots
        ],
        "orders": bool(scenario.operators),
        "origin": None if scenario.origin is None else _geodetic(scenario.origin),
    }


def ground_of(scenario: Scenario) -> list[DrawnShape]:
    """Return the geofence, walls, docks and zones for RViz and Foxglove."""
    known, highest = [each for each in scenario.obstacles if each.known], wall_height(scenario)
    walls = [(_corners(each), 0.01 if each.keep_out else _roof(each, highest)) for each in known]  # zones are flat
    others = [
        unmapped(number, _corners(each), _roof(each, highest))
        for number, each in enumerate(scenario.obstacles)
        if not each.known and not is_temporary(each)
    ]
    docks = [(each.position_m, each.reach_m) for each in scenario.docks]
    zones = [shape for number, mark in enumerate(marks_of(scenario)) for shape in _zone_shapes(number, mark)]
    return [*ground(fence_corners(scenario.bounds_m), walls, docks), *others, *zones]


def _roof(obstacle: Obstacle, highest: float) -> float:
    return highest if obstacle.height_m is None else roof_of(obstacle)


def _zone_shapes(number: int, mark: ZoneMark) -> Iterator[DrawnShape]:
    red, green, blue = [byte / 255 for byte in bytes.fromhex(mark.colour[1:])]
    space, colour = f"ground/zone_{number}", (red, green, blue, 1.0)
    for part, line in (("", [*mark.corners, mark.corners[0]]), ("_direction", mark.arrow)):
        if line:
            yield DrawnShape(space + part, "strip", colour, (2 * LINE,) * 3, points=[(x, y, LINE) for x, y in line])
    yield DrawnShape(f"{space}_name", "text", colour, (_ZONE_TEXT,) * 3, (*mark.at, _ZONE_TEXT), text=mark.label)


class MovingScenery:
    """The pedestrians of a simulated world and the obstacles that come and go; false if it has none."""

    def __init__(self, scenario: Scenario) -> None:
        self._obstacles = [(number, each) for number, each in enumerate(scenario.obstacles) if is_temporary(each)]
        self._highest = wall_height(scenario)  # m
        self.crowd: Crowd | None = None
        if scenario.pedestrians:
            from swarm_consensus.simulation import pedestrians as walking  # noqa: PLC0415 - few worlds have any

            self.crowd = walking.Crowd(scenario.pedestrians)

    def __bool__(self) -> bool:
        return bool(self._obstacles) or self.crowd is not None

    def at(self, time: float) -> list[DrawnShape]:
        """Return the shapes for RViz and Foxglove at a time, s."""
        found = [
            unmapped(n, _corners(each), _roof(each, self._highest), present=is_present(each, time))
            for n, each in self._obstacles
        ]
        if self.crowd is not None:
            found.append(pedestrians(self.crowd.at(time), float(self.crowd.radius.mean())))
        return found


def _corners(obstacle: Obstacle) -> Array:
    return np.array([corner[:2] for corner in obstacle.polygon_m])


def _geodetic(origin: Origin) -> Mapping[str, Any]:
    """Return the latitude, longitude and altitude of the world's origin, and the metres per degree at that point."""
    latitude, longitude = origin.latitude_deg, origin.longitude_deg
    place = GeoPlace(latitude, longitude, origin.altitude_m)
    _, north = from_origin(place, latitude + _STEP_DEG, longitude)
    east, _ = from_origin(place, latitude, longitude + _STEP_DEG)
    return {"at": [latitude, longitude], "altitude": place.altitude, "degree": [north / _STEP_DEG, east / _STEP_DEG]}
