"""Whether the robots of a valid world can carry out its mission, for ``swarm check`` and ``swarm run``.

Parsing does not ask this: a real radio may reach farther than the file says, and a stored run must still open.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import chain, islice
from typing import NamedTuple

import msgspec
import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.errors import InputError
from swarm_consensus.graph import components
from swarm_consensus.network.walls import cut_by_walls
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.quorum import is_majority
from swarm_consensus.scenario import Mission, Point, Robot, Scenario
from swarm_consensus.scenario.checks.arrivals import link_warnings
from swarm_consensus.scenario.checks.emulation import unemulated_warnings
from swarm_consensus.scenario.checks.fleet import map_warnings
from swarm_consensus.scenario.checks.laws import law_warnings
from swarm_consensus.scenario.checks.paths import (
    ObstacleIndex,
    free_regions,
    half_width,
    in_map_terms,
    is_reachable,
    start_of,
    start_regions,
)
from swarm_consensus.scenario.checks.vehicles import speed_warnings
from swarm_consensus.scenario.extensions import CheckRow, row_findings
from swarm_consensus.scenario.limits import PROBLEMS
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import blocking, cruise_altitude, distances, place
from swarm_consensus.scenario.roster import goal_named, group_of, is_located, is_worker, members, names_of, robot_names
from swarm_consensus.scenario.world import stop_of, top_of
from swarm_consensus.utilities.arrays import Array

_Links = NDArray[np.bool_]  # (n, n), which robots receive each other
_NAMED = 5  # robots that a sentence lists
_STEPS = 1.0  # s, bounds the travel of a robot that has a neighbour, before it misses the majority
_RULE = "a robot moves only in radio contact with a majority"
_NOTICED = 0.01  # m, by which a point must lack clearance
_TIE = 1e-6  # m
_LARGEST_FLEET = 128  # robots with tasks; their updates take half of what the log commits with the default budget


class Standstill(NamedTuple):
    """Why robots cannot start."""

    sentence: str
    certain: bool = False  # no robot gets beyond its first steps, whatever the seed
    injected: bool = False  # by a fault that the file asks for


def standstills(scenario: Scenario) -> Iterator[Standstill]:
    """Yield at most one reason why robots of a valid scenario lack a majority from the start.

    A robot moves only while it is in radio contact with a majority.
    """
    if scenario.control.separation == "scanner" or scenario.radio.access_points_m:  # see `CheckRow.DEAD_SPOTS`
        return
    anywhere = scenario.control.starts == "anywhere"
    if anywhere:  # only the founders that are on the site form the first quorum
        away = {notice.robot for notice in scenario.notices if notice.word == "away"}
        founders = [entry for entry in scenario.robots if not entry.added and entry.name not in away]
        scenario = msgspec.structs.replace(scenario, robots=founders, faults=[])
    names = robot_names(scenario)
    if len(names) <= 1 or not all(map(is_located, scenario.robots)):
        return
    likely = possible = np.ones((len(names), len(names)), dtype=bool)
    if anywhere or not scenario.control.redundancy:  # otherwise the start is connected
        likely, possible = _in_contact(scenario)
    wider = f"start them closer together or increase radio.range_m, which is {scenario.radio.range_m:g}"
    wider += ", and leave no wall between them" if blocking(scenario) else ""
    if not _majority(likely).any():
        certain, largest = not (anywhere or _majority(possible).any()), np.bincount(_groups(likely)).max()
        yield Standstill(
            f"robots: {'no robot can ever move' if certain else 'probably no robot can move'}: {_RULE}, and the "
            f"largest group in contact at the start has {largest} of the {len(names)} robots; {wider}",
            certain,
        )
        return
    for cause, repair, kept in _faults(scenario, names):
        possible = possible & kept
        if not anywhere and not _majority(possible).any():
            yield Standstill(f"{cause}, so no robot can ever move: {_RULE}; {repair}", certain=True, injected=True)
            return
    apart = [f"'{name}'" for name, joined in zip(names, _majority(likely), strict=True) if not joined]
    if apart:
        listed = ", ".join(apart[:_NAMED]) + (f" and {len(apart) - _NAMED} more" if len(apart) > _NAMED else "")
        yield Standstill(f"robots: {listed} cannot move until the others come into range: {_RULE}; {wider}")


def _groups(links: _Links) -> NDArray[np.intp]:
    return components((links & ~np.eye(len(links), dtype=bool)).astype(float))


def _majority(links: _Links) -> NDArray[np.bool_]:
    """Return the robots that are connected to more than half of all, or to half including the first robot."""
    part, bits = _groups(links), np.array([1 << robot for robot in range(len(links))], dtype=object)
    return np.array([is_majority(bits[part == own].sum(), bits[part != own].sum(), bits.sum()) for own in part])


def _in_contact(scenario: Scenario) -> tuple[_Links, _Links]:
    """Return the radio contacts of one drawn start, and those that are possible with any seed while nobody travels."""
    position = np.array([robot.position for robot in place(scenario, np.random.default_rng(0))])
    likely = distances(position) <= scenario.radio.range_m
    first, second = np.nonzero(np.triu(likely, 1))
    walls = [(wall.polygon, wall.height) for wall in blocking(scenario)]
    cut = cut_by_walls(position[first], position[second], walls, scenario.radio.attenuation)
    likely[first[cut], second[cut]] = likely[second[cut], first[cut]] = False
    entries = [entry for entry in scenario.robots for _ in names_of(entry)]
    models = [model_of(scenario, entry.vehicle) for entry in entries]
    # a rover that stops stays exactly where it is; a multirotor hovers, lands, and may be blown away
    blown = np.inf if scenario.gusts or scenario.sortie is not None else 0.0
    drift = np.array([0.0 if model.dims == 2 else model.reach + model.uncertainty + blown for model in models])
    starts = np.array([start_of(entry) for entry in entries])
    gaps = shapely.distance(starts[:, None], starts) - scenario.radio.range_m

    def possible(off: Array) -> _Links:
        exact = (off == 0.0) & [entry.spawn is None for entry in entries]
        return np.where(exact[:, None] & exact, likely, gaps <= off[:, None] + off)

    steps = np.array([_STEPS * model.speed + model.stopping(model.speed) for model in models])
    return likely, possible(drift + steps * (possible(drift).sum(axis=1) > 1))


def _faults(scenario: Scenario, names: list[str]) -> Iterator[tuple[str, str, _Links]]:
    """Yield the faults that last for the whole run: the cause, its repair, and the contacts that it leaves."""
    if scenario.radio.loss == 1.0:
        yield "radio.loss is 1", "reduce it", np.zeros((len(names), len(names)), dtype=bool)
    for index, partition in enumerate(scenario.radio.partitions):
        if partition.from_s == 0.0 and partition.until_s >= scenario.duration_s:
            sides = {
                name: side
                for side, group in enumerate(partition.groups)
                for label in group
                for name in members(label, names)
            }
            side = np.array([sides.get(name, -1) for name in names])
            yield f"radio.partitions[{index}] lasts for the whole run", "end it earlier", side[:, None] == side
    dead = {fault.robot for fault in scenario.power_faults if stop_of(fault) == 0.0 and fault.restart_s is None}
    if dead:
        alive = np.array([name not in dead for name in names])
        yield f"faults switch off {len(dead)} of {len(names)} robots at 0 s", "restart some", alive[:, None] & alive


def target_warnings(scenario: Scenario) -> Iterator[str]:
    """Warn once per vehicle of each point that no path leads to, or that is too near a wall."""
    targets = [_targets(scenario.mission, entry) for entry in scenario.robots]
    if not any(targets):
        return
    obstacles, fence = ObstacleIndex(scenario), shapely.Polygon(fence_corners(scenario.bounds_m)).exterior
    vehicles = {entry.vehicle for entry in scenario.robots}
    regions = {name: shapely.STRtree(free_regions(scenario, model_of(scenario, name))) for name in vehicles}
    halves = {name: half_width(scenario, model_of(scenario, name)) for name in vehicles}
    warned: set[tuple[str, str]] = set()
    for entry, mine, (divided, parts) in zip(scenario.robots, targets, start_regions(scenario), strict=True):
        needed, free = halves[entry.vehicle], regions[entry.vehicle]
        for path, target in mine.items():
            if (path, entry.vehicle) in warned or len(target) < 2:  # a problem that another check reports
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
            yield in_map_terms(scenario, f"{path} is {target}, {problem}")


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
    names = [name for name in names_of(entry) if is_worker(mission, name)]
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


def progress_warnings(scenario: Scenario, source: str, simulated: bool = False) -> list[str]:
    """Return warnings of robots that cannot start and of points that they cannot reach, each with the file's name.

    A world that waits for an ``arm`` order is right on hardware, so it gets a warning only if it is `simulated`.

    Raises
    ------
    InputError
        If no robot can ever move, unless that may be what the file is for.
    """
    stopped = [*standstills(scenario)]
    if stopped and stopped[0].certain and not _may_be_intended(scenario, stopped[0]):
        raise InputError([f"{source}: {stopped[0].sentence}"])
    if simulated and scenario.armed is False and not any(command.order == "arm" for command in scenario.commands):
        stopped.append(Standstill("armed is false and commands has no arm order: no robot moves until you arm it"))
    found = chain([each.sentence for each in stopped], link_warnings(scenario), target_warnings(scenario))
    found = chain(found, speed_warnings(scenario), row_findings(CheckRow.OPEN_SPACE, scenario))
    found = chain(found, row_findings(CheckRow.DEAD_SPOTS, scenario))
    found = chain(found, unemulated_warnings(scenario), law_warnings(scenario))
    warnings = [*islice(chain(map_warnings(scenario), _size_warnings(scenario), found), PROBLEMS + 1)]
    if len(warnings) > PROBLEMS:
        warnings[-1] = f"there are more warnings than the limit of {PROBLEMS} listed"
    return [f"{source}: {warning}" for warning in warnings]


def _size_warnings(scenario: Scenario) -> Iterator[str]:
    if scenario.mission.behaviour == "tasks" and (count := len(robot_names(scenario))) > _LARGEST_FLEET:
        yield (
            f"robots has {count} robots, and one log serves the tasks of at most {_LARGEST_FLEET} without delays; "
            "divide them into fleets, each with its own world file and area"
        )


def _may_be_intended(scenario: Scenario, standstill: Standstill) -> bool:
    """Return whether the world may test an injected fault, or a network of stationary robots."""
    if _expects_travel(scenario):
        return False
    computes = any((scenario.quantities, scenario.choices, scenario.decisions, scenario.systems, scenario.agreement))
    return standstill.injected or (computes and scenario.mission == Mission())


def _expects_travel(scenario: Scenario) -> bool:
    within = scenario.expect.arrived_within_m
    goals = [(entry, goal_named(scenario.mission, name)) for entry in scenario.robots for name in names_of(entry)]
    return bool(scenario.expect.visited_at_least) or (
        within is not None
        and any(goal and start_of(entry).distance(shapely.Point(goal[:2])) > within for entry, goal in goals)
    )
