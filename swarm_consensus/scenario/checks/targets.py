"""Warnings about goals and waypoints that a robot cannot reach."""

from __future__ import annotations

from collections.abc import Iterator

import shapely

from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Mission, Point, Robot, Scenario
from swarm_consensus.scenario.checks.paths import free_regions, is_reachable, start_regions
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.obstacle_index import ObstacleIndex
from swarm_consensus.scenario.placement import cruise_altitude, room
from swarm_consensus.scenario.roster import group_of, names_of
from swarm_consensus.scenario.world import top_of

_NOTICED = 0.01  # m, by which a point must lack clearance
_TIE = 1e-6  # m


def target_warnings(scenario: Scenario) -> Iterator[str]:
    """Warn once per vehicle of each point that no path leads to, or that is too near a wall."""
    targets = [_targets(scenario.mission, entry) for entry in scenario.robots]
    if not any(targets):
        return
    obstacles, fence = ObstacleIndex(scenario), shapely.Polygon(fence_corners(scenario.bounds_m)).exterior
    vehicles = {entry.vehicle for entry in scenario.robots}
    regions = {name: shapely.STRtree(free_regions(scenario, model_of(scenario, name))) for name in vehicles}
    warned: set[tuple[str, str]] = set()
    for entry, mine, (divided, parts) in zip(scenario.robots, targets, start_regions(scenario), strict=True):
        needed, free = room(model_of(scenario, entry.vehicle)), regions[entry.vehicle]
        for path, target in mine.items():
            if (path, entry.vehicle) in warned:
                continue
            point = shapely.Point(target[:2])
            # a robot heads for the nearest free point, so that point has to be in its own part of the free space
            if len(free.geometries) > 1 and not is_reachable(point, _off(free, point) + _TIE, divided, parts):
                who = f"part of the spawn area of '{entry.group}'" if divided else f"'{entry.name or entry.group}'"
                problem = (
                    f"unreachable for {who}: there is no path that is {2.0 * needed:.2f} m wide, as a {entry.vehicle} "
                    "needs; move the point or widen a passage"
                )
            elif path == "mission.goal_m" and scenario.mission.behaviour != "go_to":
                continue  # the swarm gathers around this goal, and no robot has to be on it
            else:
                gap, wall = min(
                    [(fence.distance(point), "the geofence"), *_walls(scenario, entry, obstacles, target, needed)]
                )
                if gap > needed - _NOTICED:
                    continue
                problem = (
                    f"{gap:.2f} m from {wall}, and a {entry.vehicle} needs {needed:.2f} m, so it goes to the nearest "
                    "free point instead; move the point away"
                )
            warned.add((path, entry.vehicle))
            yield f"{path} is {target}, {problem}"


def _off(free: shapely.STRtree, point: shapely.Point) -> float:
    """Return the distance from a point to the nearest part of the free space, m."""
    return float(free.query_nearest(point, return_distance=True)[1][0])


def _walls(
    scenario: Scenario, entry: Robot, obstacles: ObstacleIndex, target: Point, needed: float
) -> Iterator[tuple[float, str]]:
    """Yield the distance, m, and the path of each obstacle near a target that reaches up to the robot there."""
    altitude = 0.0
    if model_of(scenario, entry.vehicle).dims == 3:
        altitude = target[2] if len(target) == 3 else cruise_altitude(scenario, entry)
    for index, obstacle in obstacles.near(target[0], target[1], needed):
        if top_of(obstacle) + needed > altitude and obstacle.until_s is None:
            yield shapely.Polygon(obstacle.polygon_m).distance(shapely.Point(target[:2])), f"obstacles[{index}]"


def _targets(mission: Mission, entry: Robot) -> dict[str, Point]:
    """Return the points that the robots of an entry are sent to, by their paths in the file."""
    names = [name for name in names_of(entry) if name != mission.base]
    found = {f"mission.points_m[{index}]": point for index, point in enumerate(mission.points_m) if names}
    routes = {_label(mission.routes_m, name) for name in names}
    for label in sorted(filter(None, routes)):
        found |= {f"mission.routes_m.{label}[{index}]": point for index, point in enumerate(mission.routes_m[label])}
    for label in [_label(mission.goals_m, name) for name in names if not _label(mission.routes_m, name)]:
        if label:
            found[f"mission.goals_m.{label}"] = mission.goals_m[label]
        elif mission.goal_m is not None:
            found["mission.goal_m"] = mission.goal_m
    return found


def _label(given: dict[str, Point] | dict[str, list[Point]], name: str) -> str:
    """Return the key that applies to a robot: its name, its group, or '' for neither."""
    return next((label for label in (name, group_of(name)) if label in given), "")
