"""Where robots can go at all."""

from __future__ import annotations

import shapely

from swarm_consensus.motion.planning.overflight import free_parts
from swarm_consensus.motion.safety.obstacles import fence_corners
from swarm_consensus.robot.vehicle import VehicleModel
from swarm_consensus.scenario import Robot, Scenario
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import prisms, room

POCKET = 1e-3  # of a spawn area: what is cut off there and smaller is a corner between obstacles, not a room


def free_ways(scenario: Scenario, model: VehicleModel) -> list[shapely.Polygon]:
    """Return where a vehicle can be, in parts between which no way leads; what can be flown over is no wall."""
    needed = room(model)
    ceiling = scenario.altitude_m[1] - model.headroom if model.dims == 3 else 0.0
    walls = [wall.polygon for wall in prisms(scenario) if wall.height + needed > ceiling]
    return free_parts(walls, fence_corners(scenario.bounds_m), needed)


def start_of(entry: Robot) -> shapely.Geometry:
    """Return where an entry's robots begin: a point, or the area in which they do."""
    return shapely.Polygon(entry.spawn.polygon_m) if entry.spawn else shapely.Point((entry.position_m or [0, 0])[:2])


def leads_to(place: shapely.Point, near: float, divided: bool, parts: list[shapely.Polygon]) -> bool:
    """Tell whether there is a way to a place from some parts; from all, if robots are drawn into any of them."""
    return bool(parts) and (all if divided else any)(part.distance(place) <= near for part in parts)


def ways_of_robots(scenario: Scenario) -> list[tuple[bool, list[shapely.Polygon]]]:
    """Return the parts in which each entry's robots begin, and whether walls divide the area from which they start."""
    models = [model_of(scenario, entry.vehicle) for entry in scenario.robots]
    free = {model: free_ways(scenario, model) for model in set(models)}
    found = []
    for entry, model in zip(scenario.robots, models, strict=True):
        start = start_of(entry)
        rooms = [part for part in free[model] if part.intersection(start).area > POCKET * start.area]
        near = [part for part in free[model] if part.distance(start) <= model.reach]
        found.append((len(rooms) > 1, rooms or near))
    return found
