"""Checks that the expected final positions are feasible: clear of walls, separated, and connected.

Only what no swarm could achieve is refused. A body is within `reach` of its setpoint, so a setpoint may be that much
farther from its goal.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import combinations

import numpy as np
import shapely

from swarm_consensus.graph import components
from swarm_consensus.network.walls import wall_ranges
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.tangents import pieces_of
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Point, Scenario
from swarm_consensus.scenario.checks.paths import POCKET, free_regions, half_width, start_of, turning_room
from swarm_consensus.scenario.checks.starts import nearest_parted
from swarm_consensus.scenario.checks.visits import visit_reach, visit_repair
from swarm_consensus.scenario.models import model_of, models_of
from swarm_consensus.scenario.placement import blocking, link_length, separation, start_gap
from swarm_consensus.scenario.roster import goal_named, is_worker, led_by, names_of, shapes_of
from swarm_consensus.utilities.arrays import Array, length

_TURN = np.linspace(0.0, 2.0 * math.pi, 720, endpoint=False)
_NORMALS = np.stack((np.cos(_TURN), np.sin(_TURN)), axis=1)
_HEXAGONAL = 2.0 / math.sqrt(3.0)  # highest density of points at unit distance
_ARRIVED = 0.3  # m, the tolerance of a world that states none
_UNLINKED = "move them closer together, increase radio.range_m, or set control.redundancy to 0"


@dataclass(frozen=True, slots=True)
class _End:
    """The expected final position of one robot."""

    name: str
    vehicle: str
    model: VehicleModel
    start: shapely.Geometry  # its start position or start area
    goal: tuple[float, float]  # m, in the plane
    slack: float  # m, allowed distance of its setpoint from the goal


def arrival_problems(scenario: Scenario) -> Iterator[str]:
    within = scenario.expect.arrived_within_m
    if within is None:
        return
    ends, complete = _ends(scenario, within)
    bound, base = f"expect.arrived_within_m is {within:g}", _base_end(scenario)
    for problem in (
        *_wall_problems(scenario, ends),
        *_separation_problems(ends),
        *_centroid_problems(scenario, within),
    ):
        yield f"{bound}, but {problem}"
    if complete and scenario.control.redundancy:
        for problem in _link_problems(scenario, [*base, *ends]):
            yield f"{bound}, but {problem}"


def link_warnings(scenario: Scenario) -> Iterator[str]:
    """Warn of goals that maintained links keep the robots from, where `arrival_problems` does not refuse them."""
    mission = scenario.mission
    if scenario.expect.arrived_within_m is None and scenario.control.redundancy and not mission.repeat:
        ends, complete = _ends(scenario, _ARRIVED)
        if complete and mission.behaviour == "go_to":
            for problem in _link_problems(scenario, [*_base_end(scenario), *ends]):
                yield f"mission: not all goals are reachable: {problem}"


def visit_notes(scenario: Scenario) -> Iterator[str]:
    """Say that goals beyond the links are not kept."""
    if scenario.control.redundancy and visit_reach(scenario):
        ends = [*_base_end(scenario), *_ends(scenario, _ARRIVED)[0]]
        if any(_link_problems(scenario, ends, may_leave=False)):
            yield (
                "a goal beyond the reach of the links is visited, not kept: its robot returns to the others within "
                f"control.apart_s, which is {scenario.control.apart_s:g}, and then leaves again"
            )


def slot_problems(scenario: Scenario) -> Iterator[str]:
    """Report a formation that is infeasible for every assignment of robots to slots."""
    if scenario.expect.formation_error_m is None or not scenario.mission.slots_m or _failed(scenario):
        return
    for path, slots in shapes_of(scenario.mission):
        yield from _shape_problems(scenario, path, slots, scenario.expect.formation_error_m)


def _shape_problems(scenario: Scenario, path: str, slots: Sequence[Point], error: float) -> Iterator[str]:
    points = [slot[:2] for slot in slots] + ([[0.0, 0.0]] if led_by(scenario.mission) else [])
    wide, free = np.ptp(points, axis=0), np.ptp(fence_corners(scenario.bounds_m), axis=0)
    if (wide > free + 2.0 * error).any():
        yield (
            f"expect.formation_error_m is {error:g}, but {path} spans {wide[0]:g} by {wide[1]:g} m and "
            f"bounds_m only {free[0]:g} by {free[1]:g} m; shrink the formation or enlarge the geofence"
        )
    if not scenario.control.redundancy or scenario.mission.base is not None:  # the base may link any two slots
        return
    kinds = models_of(scenario)
    max_link = max(link_length(scenario, one, other) for one in kinds for other in kinds)
    longest = max_link + 2.0 * (error + max(kind.reach for kind in kinds))
    gap = np.array([[math.dist(one, other) for other in points] for one in points])
    part = components((gap <= longest).astype(float) - np.eye(len(points)))
    if part.any():
        i, j = nearest_parted(part, gap)
        other = f"[{j}]" if j < len(slots) else "the leader"
        yield (
            f"expect.formation_error_m is {error:g}, but {path}[{i}] and {other} are {gap[i, j]:.2f} m apart "
            f"with no slot between them, and the longest link is {max_link:.2f} m; {_UNLINKED}"
        )


def _failed(scenario: Scenario) -> set[str]:
    """Return the robots that stop and do not restart."""
    retired = {notice.robot for notice in scenario.notices if notice.word == "retire"}
    return retired | {fault.robot for fault in scenario.power_faults if fault.restart_s is None}


def _ends(scenario: Scenario, within: float) -> tuple[list[_End], bool]:
    """Return the final positions of the robots that move and survive, and whether all of them have a goal.

    A base without an explicit position counts as a robot without a goal: it may link any two others.
    """
    failed, ends, complete, base = _failed(scenario), [], True, scenario.mission.base
    for entry in scenario.robots:
        start, model = start_of(entry), model_of(scenario, entry.vehicle)
        for name in names_of(entry):
            goal = goal_named(scenario.mission, name)
            if name in failed or (name == base and entry.position_m is not None):
                continue
            if goal is None:
                complete = False
                continue
            slack = within + model.reach
            ends.append(_End(name, entry.vehicle, model, start, (float(goal[0]), float(goal[1])), slack))
    return ends, complete


def _base_end(scenario: Scenario) -> list[_End]:
    """Return the base's position, if it survives and the file gives one."""
    base, found = scenario.mission.base, []
    for entry in scenario.robots:
        if entry.position_m is not None and base is not None and entry.name == base and base not in _failed(scenario):
            start, model = start_of(entry), model_of(scenario, entry.vehicle)
            x, y = shapely.get_coordinates(start)[0].tolist()
            found.append(_End(base, entry.vehicle, model, start, (x, y), model.reach))
    return found


def _wall_problems(scenario: Scenario, ends: Sequence[_End]) -> Iterator[str]:
    """Report goals that are too near a wall or the fence, or that no path leads to."""
    parts = {model: free_regions(scenario, model) for model in {end.model for end in ends}}
    halves = {model: half_width(scenario, model) for model in parts}
    rooms = {model: turning_room(scenario, model) for model in parts}
    fence, checked = shapely.Polygon(fence_corners(scenario.bounds_m)), set()
    for end in ends:
        if (end.vehicle, end.start, end.goal) in checked:
            continue
        checked.add((end.vehicle, end.start, end.goal))
        goal, needed = f"the goal of '{end.name}', [{end.goal[0]:g}, {end.goal[1]:g}]", rooms[end.model]
        near = [part for part in parts[end.model] if part.distance(shapely.Point(end.goal)) <= end.slack]
        apart = [part for part in parts[end.model] if part not in near]
        if not near:
            yield (
                f"{goal}, is too close to a wall or the geofence: a {end.vehicle} needs {needed:.2f} m of "
                "clearance; move the goal"
            )
            continue
        if not fence.intersects(end.start):
            continue  # the start is at fault, and is reported elsewhere
        bends = f", and {2 * needed:.2f} m in its bends" if halves[end.model] < needed else ""
        wide = f"no path that is {2 * halves[end.model]:.2f} m wide{bends}, as a {end.vehicle} needs"
        wide += "; move the goal or widen a passage"
        if all(part.distance(end.start) > end.model.reach + needed - start_gap(end.model) for part in near):
            yield f"{goal}, is unreachable: there is {wide}"
        elif any(part.intersection(end.start).area > POCKET * end.start.area for part in apart):
            yield f"{goal}, is unreachable from part of its spawn area: there is {wide}"


def _separation_problems(ends: Sequence[_End]) -> Iterator[str]:
    """Report rovers whose goals are too close together. Multirotors may stack."""
    rovers = [end for end in ends if end.model.dims == 2]
    for goal, count in Counter(end.goal for end in rovers).items():
        mine = [end for end in rovers if end.goal == goal]
        needed = min(separation(end.model, end.model) for end in mine) * _least_radius(count)
        if max(end.slack for end in mine) < needed:
            least = needed - max(end.model.reach for end in mine)
            yield (
                f"{count} rovers with the same goal, [{goal[0]:g}, {goal[1]:g}], need a radius of at least "
                f"{least:.2f} m around it; increase the tolerance"
            )
    for one, other in combinations(rovers, 2):
        gap, apart = math.dist(one.goal, other.goal), separation(one.model, other.model)
        if 0.0 < gap < apart - one.slack - other.slack:
            yield (
                f"the goals of '{one.name}' and '{other.name}' are {gap:.2f} m apart, and the minimum separation "
                f"is {apart:.2f} m; move the goals apart"
            )


def _centroid_problems(scenario: Scenario, within: float) -> Iterator[str]:
    """Report rovers without a goal that cannot all be that near their centroid."""
    models = {name: model_of(scenario, entry.vehicle) for entry in scenario.robots for name in names_of(entry)}
    failed, mission = _failed(scenario), scenario.mission
    rovers = [
        model
        for name, model in models.items()
        if model.dims == 2 and name not in failed and is_worker(mission, name) and goal_named(mission, name) is None
    ]
    if not rovers:
        return
    count, apart = len(rovers), min(separation(model, model) for model in rovers)
    least = apart * _least_radius(count) - max(model.reach for model in rovers)
    if within < least:
        yield (
            f"{count} rovers without a goal need a radius of at least {least:.2f} m around their centroid; "
            "increase the tolerance"
        )


def _least_radius(count: int) -> float:
    r"""Return a lower bound on the radius of a disc that holds `count` points at mutual distances of at least 1.

    A convex set of area A and perimeter P holds at most :math:`\frac{2}{\sqrt 3} A + \frac{P}{2} + 1` such points (N.
    Oler, "An inequality in the geometry of numbers", Acta Math. 105, 1961). Two points are at most a diameter apart.
    """
    area = math.pi * _HEXAGONAL
    by_oler = (math.sqrt(math.pi**2 + 4.0 * area * (count - 1)) - math.pi) / (2.0 * area)
    return max(by_oler, 0.5 if count > 1 else 0.0)


def _link_problems(scenario: Scenario, ends: Sequence[_End], *, may_leave: bool = True) -> Iterator[str]:
    """Report goals that cannot form a connected network, unless ``apart_s`` allows robots to visit them."""
    if len(ends) < 2:
        return
    gap = np.array([[math.dist(one.goal, other.goal) for other in ends] for one in ends])
    longest = np.array([[_longest(scenario, one, other) for other in ends] for one in ends])
    links = gap <= longest
    np.fill_diagonal(links, False)
    walls = list(pieces_of(blocking(scenario)).corners)
    lost = scenario.radio.range_m - max(wall_ranges(scenario.radio.attenuation), default=-math.inf)  # m, in one wall
    for i, j in np.argwhere(np.triu(links)).tolist() if walls else ():
        links[i, j] = links[j, i] = gap[i, j] <= longest[i, j] - lost or not _is_hidden(walls, ends[i], ends[j])
    if may_leave and (reach := visit_reach(scenario)):
        beyond = np.array([reach * (end.name != scenario.mission.base) for end in ends])
        links |= (gap <= longest + beyond + beyond[:, None]) & ~np.eye(len(ends), dtype=bool)
    part = components(links.astype(float))
    if not part.any():
        return
    i, j = nearest_parted(part, gap - longest)
    max_link = link_length(scenario, ends[i].model, ends[j].model)
    why = f"the longest link is {max_link:.2f} m" if gap[i, j] > longest[i, j] else "a wall blocks their line of sight"
    yield (
        f"'{ends[i].name}' and '{ends[j].name}' would end {gap[i, j]:.2f} m apart with no relay between them, and "
        f"{why}; {_UNLINKED}{visit_repair(scenario, gap[i, j])}"
    )


def _longest(scenario: Scenario, one: _End, other: _End) -> float:
    """Return the largest distance between two goals at which the robots can be linked, m."""
    return link_length(scenario, one.model, other.model) + one.slack + other.slack


def _is_hidden(walls: Sequence[Array], one: _End, other: _End) -> bool:
    """Return whether a convex wall separates two robots wherever they are near their goals. Two drones see over it.

    Line of sight is possible if and only if a half-plane without the wall reaches both regions: its normal n has n.g +
    slack >= n.w for both goals g and all corners w. The normals are sampled, with a margin for their spacing.
    """
    if one.model.dims == other.model.dims == 3:
        return False
    reached = np.minimum(*(_NORMALS @ end.goal + end.slack for end in (one, other)))
    for corners in walls:
        between = math.pi / len(_NORMALS) * max(length(corners - end.goal).max() for end in (one, other))
        if (reached - (_NORMALS @ corners.T).max(axis=1)).max() < -between:
            return True
    return False
