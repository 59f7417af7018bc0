"""Checks of the site: ``bounds_m``, ``altitude_m``, ``obstacles``, ``pedestrians`` and ``people``."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from itertools import pairwise

import shapely

from swarm_consensus.scenario import Obstacle, Pedestrian, Point, Robot, Scenario
from swarm_consensus.scenario.checks.fields import point_problems, until_problems
from swarm_consensus.scenario.extensions import CheckRow, row_findings
from swarm_consensus.scenario.ground import highest_reach, terrain_of
from swarm_consensus.scenario.models import model_of, models_of
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.placement import hidden_wall_cause
from swarm_consensus.scenario.roster import names_of
from swarm_consensus.scenario.world import is_temporary

_WALK = ("speed_m_s", "from_s", "repeat")  # fields that `times_s` replaces


def shape_problems(scenario: Scenario) -> Iterator[str]:
    """Report problems of the fence, the obstacles, the spawn and parking areas, and the altitude band."""
    yield from sure(fence_problems, scenario)
    for index, obstacle in enumerate(sure(lambda: scenario.obstacles)):
        yield from sure(_outline_problems, f"obstacles[{index}]", obstacle)
    for index, robot in enumerate(sure(lambda: scenario.robots)):
        yield from sure(_spawn_problems, f"robots[{index}]", robot)
    for index, corners in enumerate(sure(lambda: scenario.parking_m)):
        yield from polygon_problems(f"parking_m[{index}]", corners)
    yield from sure(_altitude_problems, scenario)


def fence_problems(scenario: Scenario) -> Iterator[str]:
    if len(scenario.bounds_m) == 2:
        yield from _corner_problems("bounds_m", scenario.bounds_m)
    else:
        yield from polygon_problems("bounds_m", scenario.bounds_m, " (or 2 opposite corners of a rectangle)")


def _outline_problems(path: str, obstacle: Obstacle) -> Iterator[str]:
    return polygon_problems(f"{path}.polygon_m", obstacle.polygon_m)


def _spawn_problems(path: str, robot: Robot) -> Iterator[str]:
    if robot.spawn is not None:
        yield from polygon_problems(f"{path}.spawn.polygon_m", robot.spawn.polygon_m)


def _corner_problems(path: str, corners: Sequence[Point]) -> Iterator[str]:
    if any(len(corner) != 2 for corner in corners):
        yield f"{path} has a corner that is not [x, y]"
        return
    (west, south), (east, north) = corners
    if not (west < east and south < north):
        yield f"{path} has the corners {corners[0]} and {corners[1]}, the first must be south-west of the second"


def polygon_problems(path: str, corners: Sequence[Point], otherwise: str = "") -> Iterator[str]:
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


def base_problems(scenario: Scenario) -> Iterator[str]:
    """Report an obstacle with a base on level ground."""
    if terrain_of(scenario) is not None:
        return
    if based := [index for index, each in enumerate(scenario.obstacles) if each.base_m is not None]:
        yield f"obstacles[{based[0]}].base_m is given, but terrain is not; delete it, and add it to height_m"


def scene_problems(scenario: Scenario) -> Iterator[str]:
    """Report a scene with terrain, and a vehicle that can reach the shapes that the map of a scene leaves out."""
    included = scenario.included_map
    if included is not None and included.surfaces and scenario.terrain is not None:
        yield f"terrain is given, but the map {included.file} is a scene, whose floor is level; remove one of them"
    if included is None or included.clear_height_m is None:
        return
    for name in dict.fromkeys(entry.vehicle for entry in scenario.robots):
        if (reach := highest_reach(scenario, name)) > included.clear_height_m:
            lower = ", or lower altitude_m" if model_of(scenario, name).dims == 3 else ""
            repair = f"must be at least {reach:g}, the height that a {name} can reach; raise it{lower}"
            yield f"map.clear_height_m is {included.clear_height_m:g}, {repair}"


def unmapped_problems(scenario: Scenario) -> Iterator[str]:
    for index, obstacle in enumerate(sure(lambda: scenario.obstacles)):
        yield from sure(_obstacle_problems, f"obstacles[{index}]", obstacle)
    for index, pedestrian in enumerate(sure(lambda: scenario.pedestrians)):
        yield from sure(_pedestrian_problems, f"pedestrians[{index}]", pedestrian)
    for index, entry in enumerate(sure(lambda: scenario.robots)):
        yield from sure(_outage_problems, scenario, f"robots[{index}].sensors.scan_outages", entry)
    for find in (_people_problems, _sight_problems, _expect_problems):
        yield from sure(find, scenario)


def _obstacle_problems(path: str, obstacle: Obstacle) -> Iterator[str]:
    if obstacle.known and is_temporary(obstacle):
        field = "from_s" if obstacle.from_s else "until_s"
        yield f"{path}.{field} is given, but the robots' map does not change; add known: false"
    if not obstacle.known and obstacle.keep_out:
        yield f"{path}.known is false, but no scanner can sense a keep_out zone; remove one of the two"
    yield from until_problems(path, obstacle)


def _pedestrian_problems(path: str, pedestrian: Pedestrian) -> Iterator[str]:
    points, times = pedestrian.path_m, pedestrian.times_s
    if not points:
        yield f"{path}.path_m is empty, must have at least one point [x, y]"
    for index in [index for index, point in enumerate(points) if len(point) != 2][:1]:
        yield from point_problems(f"{path}.path_m[{index}]", points[index])
    if not times:
        return
    if len(times) != len(points):
        yield f"{path}.times_s has {len(times)} times, must have one for each of the {len(points)} points of path_m"
    for index in [index for index in range(1, len(times)) if times[index] <= times[index - 1]][:1]:
        yield f"{path}.times_s[{index}] is {times[index]:g}, must be after the time before it, {times[index - 1]:g}"
    for field in _WALK:
        if getattr(pedestrian, field) != getattr(Pedestrian(path_m=[]), field):
            yield f"{path}.{field} is given, but times_s sets the pace; remove one of the two"


def _outage_problems(scenario: Scenario, path: str, entry: Robot) -> Iterator[str]:
    for index, outage in enumerate(entry.sensors.scan_outages):
        yield from until_problems(f"{path}[{index}]", outage)
        count = len(model_of(scenario, entry.vehicle).scanners)
        if not count:
            yield f"{path}[{index}] is given, but a {entry.vehicle} has no scanner; remove it"
        elif outage.scanner is not None and outage.scanner >= count:
            yield f"{path}[{index}].scanner is {outage.scanner}, must be below {count}: the first scanner is 0"


def _people_problems(scenario: Scenario) -> Iterator[str]:
    if scenario.people is not None and not any(model.scanners for model in models_of(scenario)):
        yield "people is given, but no robot has a scanner to see them; give a vehicle a scanner, or remove people"


def _sight_problems(scenario: Scenario) -> Iterator[str]:
    """Report unknown walls that could cut a maintained link, because a robot cannot keep its line of sight."""
    count = sum(len(names_of(entry)) for entry in scenario.robots)
    if scenario.radio.walls != "block" or not scenario.control.redundancy or count < 2:
        return
    walls = [index for index, each in enumerate(scenario.obstacles) if not (each.known or is_temporary(each))]
    models = {entry.name or entry.group: model_of(scenario, entry.vehicle) for entry in scenario.robots}
    blind = [name for name, model in models.items() if not model.scanners]
    without = "" if scenario.radio.wall_loss_db is None else " (without radio.wall_loss_db, which implies block)"
    other_repairs = f"or set known to true, radio.walls to pass{without} or control.redundancy to 0"
    if walls and blind:
        yield (
            f"obstacles[{walls[0]}].known is false and radio.walls is block, but '{blind[0]}' has no scanner, so its "
            f"links cannot be kept clear of that obstacle; give it one, {other_repairs}"
        )
    elif walls and (cause := hidden_wall_cause(scenario, known_only=False)):
        yield (
            f"obstacles[{walls[0]}].known is false and radio.walls is block, but a drone's scans may not show the "
            f"walls that its links cross, because {cause}; change that, {other_repairs}"
        )


def _expect_problems(scenario: Scenario) -> Iterator[str]:
    if scenario.expect.pedestrian_contacts is not None and not scenario.pedestrians:
        yield "expect.pedestrian_contacts is given, but there are no pedestrians; add some, or remove it"


def unmapped_notes(scenario: Scenario) -> list[str]:
    """Return why the robots of a valid world may hit what is not on their map."""
    return [*_blind_robot_notes(scenario), *row_findings(CheckRow.SCANNER_NOTES, scenario)]


def blind_vehicles(scenario: Scenario) -> list[str]:
    """Return the names of the vehicles in use that have no scanner."""
    return sorted({entry.vehicle for entry in scenario.robots if not model_of(scenario, entry.vehicle).scanners})


def _blind_robot_notes(scenario: Scenario) -> Iterator[str]:
    hazards = []
    if any(not each.known for each in scenario.obstacles):
        hazards.append("unknown obstacles")
    if scenario.pedestrians or scenario.people:
        hazards.append("people")
    if hazards and (blind := blind_vehicles(scenario)):
        yield f"robots without a scanner ({', '.join(blind)}) do not avoid {' or '.join(hazards)}"


def top_speed(pedestrian: Pedestrian) -> float:
    """Return the speed of a pedestrian's fastest leg, m/s."""
    if not pedestrian.times_s:
        return pedestrian.speed_m_s if len(pedestrian.path_m) > 1 else 0.0
    legs = zip(pairwise(pedestrian.path_m), pairwise(pedestrian.times_s), strict=True)
    return max((math.dist(*ends) / (after - before) for ends, (before, after) in legs), default=0.0)
