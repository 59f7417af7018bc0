"""What a world offers to tasks of any kind: its robots, where they can go, and its places."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property

import shapely
from msgspec.structs import replace

from swarm_consensus.motion.planning.free_space import free_space, walls_of
from swarm_consensus.motion.planning.wall_distances import planning_walls
from swarm_consensus.network.access_points import AccessPoints
from swarm_consensus.safety.obstacles import Prism, blocking_walls, fence_corners
from swarm_consensus.safety.rules import wall_clearance
from swarm_consensus.safety.settings.terrain import Terrain
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.access_points import access_points_of, are_covered, radios_at
from swarm_consensus.scenario.checks.paths import SiteConfig, start_regions
from swarm_consensus.scenario.ground import band_of, terrain_of
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import cruise_altitude
from swarm_consensus.scenario.roster import is_external, is_worker, names_of, robot_names
from swarm_consensus.systems.tasks.model.schema import StopSpec
from swarm_consensus.systems.tasks.model.task import StoredTask, TaskStop, stop_of
from swarm_consensus.utilities.geodesy import GeoPlace


@dataclass(frozen=True, slots=True, eq=False)
class Mobility:
    """Where the robots of one model and start can go."""

    model: VehicleModel
    altitude: float  # m, unless a task names one; 0 for a rover
    regions: tuple[shapely.Polygon, ...]  # connected parts of the free space, in one of which each robot is


def _lowest_near(terrain: Terrain, wall: Prism, distance: float) -> float:
    """Return the altitude of the lowest ground within a distance of a wall's bounding box, m."""
    return terrain.relief(*(wall.polygon.min(axis=0) - distance), *(wall.polygon.max(axis=0) + distance))[0]


class TaskSite:
    """`largest` is the size of the largest encoded task that a log entry has room for, bytes."""

    def __init__(self, scenario: Scenario, largest: int) -> None:
        self.scenario = scenario
        self.largest = largest
        self.names = robot_names(scenario)
        origin = scenario.origin
        self.origin = None if origin is None else GeoPlace(origin.latitude_deg, origin.longitude_deg, origin.altitude_m)
        self.terrain = terrain_of(scenario)
        self._band = band_of(scenario)
        self._spaces: dict[tuple[VehicleModel, bool, int], shapely.Geometry] = {}
        self._stops = {each.name: stop_of(StopSpec(each.at_m)) for each in scenario.places}

    @cached_property
    def workers(self) -> dict[str, Mobility]:
        """The robots that take tasks, by name."""
        scenario, found = self.scenario, dict[str, Mobility]()
        kinds: dict[object, Mobility] = {}  # so that a task is checked once for all robots that are alike
        for entry, (_, regions) in zip(scenario.robots, start_regions(scenario), strict=True):
            model = model_of(scenario, entry.vehicle)
            key = model, cruise_altitude(scenario, entry) if model.dims == 3 else 0.0, tuple(regions)
            mobility = kinds.setdefault(key, Mobility(*key))
            names = [name for name in names_of(entry) if is_worker(scenario.mission, name)]
            found |= {name: mobility for name in names if not is_external(scenario, name)}
        return found

    @cached_property
    def radios(self) -> AccessPoints | None:
        """The access points, or else the base; None unless robots work in dead spots that the world file shows."""
        scenario = self.scenario
        if scenario.control.separation != "scanner":
            return None
        base = [each.position_m for each in scenario.robots if each.name == scenario.mission.base and each.position_m]
        return access_points_of(scenario) or (radios_at(scenario, base) if base else None)

    @cached_property
    def unheard_places(self) -> frozenset[str]:
        """The names of the places that lie in such dead spots."""
        places = self.scenario.places
        if self.radios is None or not places:
            return frozenset()
        is_covered = are_covered(self.radios, [each.at_m for each in places])
        return frozenset([each.name for each, covered in zip(places, is_covered, strict=True) if not covered])

    def moved(self, stop: TaskStop) -> TaskStop:
        """Return a stop at the coordinates that its place has now."""
        now = self._stops.get(stop.name)
        return stop if now is None else replace(stop, x=now.x, y=now.y, z=now.z)

    def located(self, task: StoredTask) -> StoredTask:
        return replace(task, stops=tuple(map(self.moved, task.stops))) if self._stops else task

    def space(self, mobility: Mobility, altitude: float, follows_terrain: bool = False) -> shapely.Geometry:
        """Return where a robot's centre may be at an altitude, m, or at that height above the terrain."""
        config, fence = SiteConfig(self.scenario, mobility.model), fence_corners(self.scenario.bounds_m)
        clearance = wall_clearance(config)
        mapped, terrain = planning_walls(config), self.terrain if follows_terrain else None
        if terrain is not None:
            mapped = tuple(Prism(each.polygon, each.height - _lowest_near(terrain, each, clearance)) for each in mapped)
        walls = blocking_walls(mapped, altitude, clearance)
        key = mobility.model, terrain is None, len(walls)
        if key not in self._spaces:
            solid = walls_of([wall.polygon for wall in walls], fence)
            self._spaces[key] = free_space(solid, shapely.Polygon(fence), clearance)
        return self._spaces[key]

    def altitude_objection(self, mobility: Mobility, altitude: float) -> str:
        """Return why a drone cannot fly at an altitude, m, or ''."""
        (low, high), headroom = self._band, mobility.model.headroom
        if low + headroom <= altitude <= high - headroom:
            return ""
        return f"must be between {low + headroom:.2f} and {high - headroom:.2f} m; change it or the world's altitude_m"
