"""Finds the places that one-way lanes cut off, with the planner that the robots use."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cached_property

import numpy as np
import shapely

from swarm_consensus.motion.planning.circuit import Circuit
from swarm_consensus.motion.planning.path_planner import ShortestPaths, planner_for
from swarm_consensus.motion.planning.wall_distances import planning_walls
from swarm_consensus.motion.planning.zone_costs import ZoneTraffic, layout_of
from swarm_consensus.rovers.site.zones import zones_of
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.rules import wall_clearance
from swarm_consensus.safety.rules.rovers.zones import zone_clearance
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.paths import SiteConfig, start_of
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.roster import is_listed, names_of
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.utilities.arrays import Array


class LaneMap:
    """The paths of one vehicle, with and without the lanes."""

    def __init__(self, scenario: Scenario, model: VehicleModel) -> None:
        config = SiteConfig(scenario, model)
        walls = [wall.polygon for wall in planning_walls(config)]
        self._layout = layout_of(zones_of(scenario, model.speed), model.speed, zone_clearance(model))
        self._plain = planner_for(walls, fence_corners(scenario.bounds_m), wall_clearance(config))
        self.traffic = ZoneTraffic(self._layout)
        self._held: dict[tuple[float, ...], bool] = {}

    @cached_property
    def _directed(self) -> ShortestPaths:
        return self._plain.among_zones(self.traffic) if self._layout.zones else self._plain

    @cached_property
    def _circuit(self) -> Circuit:
        return Circuit(self._plain.free, self._layout)

    def _is_on_circuit(self, point: Sequence[float]) -> bool:
        if (key := tuple(point)) not in self._held:
            self._held[key] = self._circuit.holds(self._free(point))
        return self._held[key]

    def _free(self, point: Sequence[float]) -> Array:
        return self._plain.nearest_free_point(np.array(point[:2], dtype=float))

    def way(self, start: Sequence[float], goal: Sequence[float]) -> Array:
        """Return the corners of the path that a robot takes between two points, (k, 2) m."""
        return self._directed.way(self._free(start), self._free(goal))

    def leads(self, start: Sequence[float], goal: Sequence[float]) -> bool:
        is_proven = self._is_on_circuit(start) and self._is_on_circuit(goal)
        return is_proven or self._directed.leads(self._free(start), self._free(goal))

    def obstacle(self, start: Sequence[float], goal: Sequence[float]) -> str:
        """Return the end of a sentence on the lanes that close the way between two points; '' if none do."""
        if self.leads(start, goal) or not self._plain.leads(self._free(start), self._free(goal)):
            return ""
        way, layout = self._plain.way(self._free(start), self._free(goal)), self._layout
        names = ", ".join(map(spell, layout.opposed(way)[:3]))
        return f"every way runs against a one-way lane, the shortest against {names}; turn a lane, or open another way"


def lane_problems(scenario: Scenario) -> Iterator[str]:
    if all(zone.direction_rad is None for zone in scenario.zones):
        return
    found: dict[str, str] = {}
    for vehicle in dict.fromkeys([entry.vehicle for entry in scenario.robots]):
        if (model := model_of(scenario, vehicle)).dims == 3:
            continue
        lanes = LaneMap(scenario, model)
        entries = [entry for entry in scenario.robots if entry.vehicle == vehicle and not start_of(entry).is_empty]
        starts = shapely.get_coordinates([start_of(entry).point_on_surface() for entry in entries]).tolist()
        homes = starts + [place.at_m for place in scenario.places if place.parking]
        found |= _station_problems(scenario, lanes, homes or [place.at_m for place in scenario.places[:1]])
        for entry, start in zip(entries, starts, strict=True):
            found |= _goal_problems(scenario, lanes, names_of(entry), start)
    yield from (f"{subject} {problem}" for subject, problem in found.items())


def _station_problems(scenario: Scenario, lanes: LaneMap, homes: list[list[float]]) -> Iterator[tuple[str, str]]:
    """Robots visit places, docks and stops again and again, so each must lie on a round trip from a start or a bay."""
    stations = {
        tuple(stop.at_m): f"tasks[{index}].stops[{number}].at_m"
        for index, task in enumerate(scenario.tasks)
        for number, stop in enumerate(task.stops)
    }
    stations |= {tuple(e.position_m): f"docks[{i}] ({spell(e.name)})" for i, e in enumerate(scenario.docks)}
    stations |= {tuple(e.at_m): f"places[{i}] ({spell(e.name)})" for i, e in enumerate(scenario.places)}
    for point, subject in stations.items():
        others = [home for home in homes if tuple(home) != point]
        if not others or any(lanes.leads(point, home) and lanes.leads(home, point) for home in others):
            continue
        home = next((home for home in others if lanes.leads(home, point)), others[0])
        if why := lanes.obstacle(home, point):
            yield subject, f"cannot be reached: {why}"
        elif why := lanes.obstacle(point, home):
            yield subject, f"can be reached but not left: {why}"


def _goal_problems(
    scenario: Scenario, lanes: LaneMap, names: Sequence[str], start: list[float]
) -> Iterator[tuple[str, str]]:
    mission = scenario.mission
    routes = {("goals_m", label): [goal] for label, goal in mission.goals_m.items()}
    routes |= {("routes_m", label): way + way[: mission.repeat] for label, way in mission.routes_m.items()}
    own = {".".join(key): way for key, way in routes.items() if any(is_listed(name, [key[1]]) for name in names)}
    for key, way in (own or {"goal_m": [mission.goal_m] if mission.goal_m else []}).items():
        for before, goal in zip([start, *way], way, strict=False):
            if why := lanes.obstacle(before, goal):
                yield f"mission.{key}", f"has {goal}, which cannot be reached from {before}: {why}"
