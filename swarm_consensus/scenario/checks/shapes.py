"""Checks of polygons, the altitude band, and the positions of goals."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import cache

import shapely

from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Obstacle, Point, Robot, Scenario
from swarm_consensus.scenario.checks.paths import ObstacleIndex
from swarm_consensus.scenario.models import model_of, models_of
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.roster import led_by, shapes_of
from swarm_consensus.scenario.world import top_of


def shape_problems(scenario: Scenario) -> Iterator[str]:
    """Report problems of the fence, the obstacles, the spawn and parking areas, and the altitude band."""
    yield from sure(_fence_problems, scenario)
    for index, obstacle in enumerate(sure(lambda: scenario.obstacles)):
        yield from sure(_obstacle_problems, f"obstacles[{index}]", obstacle)
    for index, robot in enumerate(sure(lambda: scenario.robots)):
        yield from sure(_spawn_problems, f"robots[{index}]", robot)
    for index, corners in enumerate(sure(lambda: scenario.parking_m)):
        yield from _polygon_problems(f"parking_m[{index}]", corners)
    yield from sure(_altitude_problems, scenario)


def _fence_problems(scenario: Scenario) -> Iterator[str]:
    if len(scenario.bounds_m) == 2:
        yield from _corner_problems("bounds_m", scenario.bounds_m)
    else:
        yield from _polygon_problems("bounds_m", scenario.bounds_m, " (or 2 opposite corners of a rectangle)")


def _obstacle_problems(path: str, obstacle: Obstacle) -> Iterator[str]:
    yield from _polygon_problems(f"{path}.polygon_m", obstacle.polygon_m)


def _spawn_problems(path: str, robot: Robot) -> Iterator[str]:
    if robot.spawn is not None:
        yield from _polygon_problems(f"{path}.spawn.polygon_m", robot.spawn.polygon_m)


def _corner_problems(path: str, corners: Sequence[Point]) -> Iterator[str]:
    if any(len(corner) != 2 for corner in corners):
        yield f"{path} has a corner that is not [x, y]"
        return
    (west, south), (east, north) = corners
    if not (west < east and south < north):
        yield f"{path} has the corners {corners[0]} and {corners[1]}, the first must be south-west of the second"


def _polygon_problems(path: str, corners: Sequence[Point], otherwise: str = "") -> Iterator[str]:
    if any(len(corner) != 2 for corner in corners):
        yield f"{path} has a corner that is not [x, y]"
        return
    if len(corners) < 3:
        yield f"{path} has {len(corners)} corners, must have at least 3{otherwise}"
        return
    shape = shapely.Polygon(corners)
    if shape.convex_hull.area <= 0:
        yield f"{path} has no area: its corners lie on one line"
    elif not shape.is_valid:
        yield f"{path} must not cross or touch itself: {shapely.is_valid_reason(shape)}"


def _altitude_problems(scenario: Scenario) -> Iterator[str]:
    low, high = scenario.altitude_m
    if not low < high:
        yield f"altitude_m is [{low:g}, {high:g}], the first must be below the second"
        return
    # check the default multirotor even in a world of rovers, since orders may change the band
    names = sorted({entry.vehicle for entry in scenario.robots if model_of(scenario, entry.vehicle).dims == 3})
    for name in names or ["multirotor"]:
        model = model_of(scenario, name)
        if round(high - low, 9) < 2 * model.headroom:
            least = f"must span at least {2 * model.headroom:g} m"
            why = f"a {name} may be up to {model.headroom:g} m above or below its setpoint"
            yield f"altitude_m spans {high - low:g} m, {least}: {why}"
        if low < model.radius:
            yield f"altitude_m begins at {low:g}, must be at least {model.radius:g}, the radius of a {name}"


def goal_problems(scenario: Scenario) -> Iterator[str]:
    """Report goals outside the free space."""
    mission = scenario.mission
    goals = {f"mission.goals_m.{name}": goal for name, goal in mission.goals_m.items()}
    if mission.goal_m is not None:
        goals["mission.goal_m"] = mission.goal_m
        # with a leader, only the last shape reaches the goal
        for path, slots in shapes_of(mission)[-1 if led_by(mission) else 0 :]:
            for index, slot in enumerate(slots):
                goals[f"mission.goal_m + {path.removeprefix('mission.')}[{index}]"] = _sum(mission.goal_m, slot)
    goals |= {f"mission.points_m[{index}]": point for index, point in enumerate(mission.points_m)}
    goals |= {
        f"mission.routes_m.{name}[{index}]": place
        for name, route in mission.routes_m.items()
        for index, place in enumerate(route)
    }
    if goals:
        obstacles = ObstacleIndex(scenario)
        fence = cache(lambda: shapely.Polygon(fence_corners(scenario.bounds_m)))  # bounds_m may be invalid
        for path, goal in goals.items():
            yield from sure(_goal_problems, scenario, fence, obstacles, path, goal)


def _sum(goal: Point, slot: Point) -> Point:
    """Return a slot's position. If the goal has no altitude, the slot's is relative to the robot's start."""
    return [a + b for a, b in zip(goal, [*slot, 0.0], strict=False)]


def _goal_problems(
    scenario: Scenario, fence: Callable[[], shapely.Polygon], obstacles: ObstacleIndex, path: str, goal: Point
) -> Iterator[str]:
    if len(goal) not in (2, 3):
        yield f"{path} has {len(goal)} numbers, must be [x, y] or [x, y, z]"
        return
    point = shapely.Point(goal[:2])
    if not shapely.contains_xy(fence(), goal[0], goal[1]):
        yield f"{path} is {goal}, outside the geofence; move it inside bounds_m"
    for index, obstacle in obstacles.near(goal[0], goal[1], 0.0):
        above = len(goal) == 3 and goal[2] > top_of(obstacle)
        if obstacle.known and not above and shapely.Polygon(obstacle.polygon_m).contains(point):
            yield f"{path} is {goal}, inside obstacles[{index}]; move it into free space"
    low, high = scenario.altitude_m
    grounded = len(goal) == 3 and not goal[2] and all(model.dims == 2 for model in models_of(scenario))
    if len(goal) == 3 and not (grounded or low <= goal[2] <= high):
        yield f"{path} is {goal}, outside altitude_m [{low:g}, {high:g}]; change its altitude"
