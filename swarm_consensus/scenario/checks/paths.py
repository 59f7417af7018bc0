"""Geometry for checks: the parts of the free space that robots can reach, and a spatial index of the obstacles."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import lru_cache

import numpy as np
import shapely

from swarm_consensus.motion.planning.free_space import free_parts
from swarm_consensus.motion.planning.wall_distances import passage_width, planning_walls, turning_distance
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.rules import wall_clearance
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Obstacle, Robot, Scenario, Sensors
from swarm_consensus.scenario.configuration import peer_of
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.placement import PlacedRobot, hidden_wall_cause, prisms, solids, start_gap
from swarm_consensus.scenario.roster import is_located, names_of
from swarm_consensus.scenario.world import top_of

POCKET = 1e-3  # share of a spawn area; a smaller enclosed part is a corner between obstacles, not a room
_OBSTACLE = re.compile(r"obstacles\[(\d+)\](\.(?=known))?")


class SiteConfig(SafetyConfig):
    """What `motion.planning.wall_distances` reads of a configuration. It needs no start positions."""

    def __init__(self, scenario: Scenario, model: VehicleModel) -> None:
        models = [model_of(scenario, entry.vehicle) for entry in scenario.robots for _ in names_of(entry)]
        self.roster = tuple(peer_of(PlacedRobot("", "", each, np.zeros(3), 0.0, 0.0, Sensors())) for each in models)
        self.index, self.vehicle, self.redundancy = models.index(model), model, scenario.control.redundancy
        self.obstacles, self.walls = tuple(prisms(scenario)), tuple(solids(scenario, known_only=True))
        self.fence = fence_corners(scenario.bounds_m)
        self.walls_block = scenario.radio.walls == "block"
        self.walls_show = not hidden_wall_cause(scenario)
        self.blocking = self.walls if self.walls_block else ()


def half_width(scenario: Scenario, model: VehicleModel) -> float:
    """Return the distance that a vehicle keeps from solid walls, m. It may start nearer, at `start_gap`."""
    return 0.5 * passage_width(SiteConfig(scenario, model))


def turning_room(scenario: Scenario, model: VehicleModel) -> float:
    """Return the distance from solid walls at which a vehicle can turn, m: `half_width`, unless it is a rectangle."""
    return turning_distance(SiteConfig(scenario, model))


def free_regions(scenario: Scenario, model: VehicleModel) -> list[shapely.Polygon]:
    """Return the connected components of a vehicle's free space. Obstacles that it can fly over are ignored."""
    config = SiteConfig(scenario, model)
    needed = wall_clearance(config)
    ceiling = scenario.altitude_m[1] - model.headroom if model.dims == 3 else 0.0
    walls = [wall.polygon for wall in planning_walls(config) if wall.height + needed > ceiling]
    return free_parts(walls, fence_corners(scenario.bounds_m), needed)


def start_of(entry: Robot) -> shapely.Geometry:
    """Return the start point or the start area of an entry; an empty point if the file gives none."""
    if not is_located(entry):
        return shapely.Point()
    return shapely.Polygon(entry.spawn.polygon_m) if entry.spawn else shapely.Point((entry.position_m or [0, 0])[:2])


def beyond_links(scenario: Scenario, place: Sequence[float]) -> float:
    """Return by how much a point, m, is farther from the base than a chain of all robots reaches, m; else 0."""
    names = [name for entry in scenario.robots for name in names_of(entry)]
    starts = [start_of(entry) for entry in scenario.robots if scenario.mission.base in names_of(entry)]
    if not starts or starts[0].is_empty or not scenario.control.redundancy:
        return 0.0
    return max(float(starts[0].distance(shapely.Point(place[:2]))) - (len(names) - 1) * scenario.radio.range_m, 0.0)


def is_reachable(point: shapely.Point, near: float, divided: bool, parts: list[shapely.Polygon]) -> bool:
    """Return whether a point is reachable from any of the parts; from all of them if the start area is `divided`."""
    return bool(parts) and (all if divided else any)(part.distance(point) <= near for part in parts)


def start_regions(scenario: Scenario) -> list[tuple[bool, list[shapely.Polygon]]]:
    """Return for each entry whether walls divide its start area, and the components in which its robots start."""
    models = [model_of(scenario, entry.vehicle) for entry in scenario.robots]
    free = {model: free_regions(scenario, model) for model in set(models)}
    slack, found = {model: model.reach + turning_room(scenario, model) - start_gap(model) for model in free}, []
    for entry, model in zip(scenario.robots, models, strict=True):
        start = start_of(entry)
        if start.is_empty:
            found.append((False, free[model]))
            continue
        overlapping = [part for part in free[model] if part.intersection(start).area > POCKET * start.area]
        near = [part for part in free[model] if part.distance(start) <= slack[model]]
        if not near and start.geom_type == "Point" and _is_misplaced(scenario, start, start_gap(model)):
            near = sorted(free[model], key=lambda part: -part.area)[:1]  # where its start will probably be moved to
        found.append((len(overlapping) > 1, overlapping or near))
    return found


def _is_misplaced(scenario: Scenario, start: shapely.Point, gap: float) -> bool:
    inside = shapely.Polygon(fence_corners(scenario.bounds_m)).buffer(-gap).intersects(start)
    return not inside or bool(ObstacleIndex(scenario).near(start.x, start.y, gap))


def blocked(scenario: Scenario, place: Sequence[float], altitude: float) -> Iterator[str]:
    """Yield why no vehicle of any size can be at a point [x, y] and an altitude, m."""
    if not shapely.contains_xy(shapely.Polygon(fence_corners(scenario.bounds_m)), *place[:2]):
        yield in_map_terms(scenario, "outside the geofence; move it inside bounds_m")
    for index, obstacle in ObstacleIndex(scenario).near(place[0], place[1], 0.0):
        if obstacle.known and altitude <= top_of(obstacle):
            yield in_map_terms(scenario, f"inside obstacles[{index}]; move it into free space")


def in_map_terms(scenario: Scenario, sentence: str) -> str:
    """Name the map in place of its obstacles and bounds, which are not in the user's file."""
    for source in sure(lambda: filter(None, [scenario.included_map])):
        sentence = sentence.replace("inside bounds_m", f"into the free space of the map {source.file}")
        for found in _OBSTACLE.finditer(sentence):
            if int(found[1]) in range(*source.obstacles):
                sentence = sentence.replace(found[0], "map." if found[2] else f"an obstacle of the map {source.file}")
    return sentence


class ObstacleIndex:
    """The obstacles of a scenario, which may be partly read: those with an invalid polygon are left out.

    It spares checks from comparing every position with every obstacle.
    """

    def __init__(self, scenario: Scenario) -> None:
        self._obstacles = _Obstacles(next(sure(lambda: [scenario.obstacles]), ()))
        self._tree = _tree_of(self._obstacles)

    def near(self, x: float, y: float, distance: float) -> list[tuple[int, Obstacle]]:
        """Return the obstacles within a distance of a point, m, each with its index, in the order of the file."""
        found = self._tree.query(shapely.Point(x, y), predicate="dwithin", distance=distance)
        return [(index, self._obstacles[index]) for index in sorted(found.tolist())]

    def shapes_near(self, shape: shapely.Geometry, distance: float) -> list[shapely.Polygon]:
        """Return the polygons of the known obstacles within a distance of a shape, m."""
        found = self._tree.query(shape, predicate="dwithin", distance=distance).tolist()
        return [self._tree.geometries[index] for index in found if self._obstacles[index].known]


class _Obstacles(tuple[Obstacle, ...]):
    """A key for a cache. Obstacles contain lists, so they can be compared but not hashed."""

    __slots__ = ()

    def __hash__(self) -> int:
        return len(self)


@lru_cache(maxsize=1)
def _tree_of(obstacles: _Obstacles) -> shapely.STRtree:
    return shapely.STRtree([next(sure(_shape, obstacle), None) for obstacle in obstacles])


def _shape(obstacle: Obstacle) -> Iterator[shapely.Polygon]:
    yield shapely.Polygon(obstacle.polygon_m)
