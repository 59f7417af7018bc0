"""Checks of the start: bodies and setpoints are inside the free space, separated and connected."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import islice

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.errors import InputError
from swarm_consensus.graph import components, cut_nodes
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Obstacle, Robot, Scenario
from swarm_consensus.scenario.checks.paths import ObstacleIndex, blocked
from swarm_consensus.scenario.extensions import CheckRow, row_findings
from swarm_consensus.scenario.ground import band_of
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.placement import (
    PlacedRobot,
    crowding_problems,
    distances,
    is_at_start,
    link_lengths,
    place,
    separation,
    sight_room,
    stand,
    start_gap,
    start_links,
)
from swarm_consensus.scenario.systems import link_problems
from swarm_consensus.scenario.world import is_present, top_of
from swarm_consensus.utilities.arrays import Array

_TOLERANCE = 1e-9  # m, rounding tolerance: a start exactly at a bound is valid
_LISTED = 20  # overlapping pairs that are listed; the rest are counted


def start_problems(scenario: Scenario) -> Iterator[str]:
    """Report problems of the start, as far as the shapes and the robots are valid.

    Groups are drawn so that they satisfy all conditions, or not at all. One draw with a fixed seed shows whether their
    areas are large enough. A run with another seed may still fail to draw a start, and then reports that.
    """
    singles: list[PlacedRobot] = []
    misplaced: list[str] = []
    whole, obstacles = True, ObstacleIndex(scenario)
    for index, entry in enumerate(scenario.robots):
        path = f"robots[{index}]"
        if not any(sure(_has_position, entry)):
            whole = False  # the key with the position may be misspelt
            continue
        misplaced += sure(_altitude_problems, scenario, path, entry)
        if not any(sure(lambda entry: [model_of(scenario, entry.vehicle)], entry)):
            misplaced += sure(_buried_problems, scenario, path, entry)
        for robot in sure(_placed, scenario, entry):
            singles.append(robot)
            misplaced += sure(_fence_problems, scenario, path, robot)
            x, y = robot.position[:2].tolist()
            for number, obstacle in obstacles.near(x, y, start_gap(robot.model) + robot.model.lookahead):
                misplaced += sure(_obstacle_problems, path, robot, number, obstacle)
    yield from misplaced
    yield from _overlap_problems([robot for robot in singles if is_at_start(robot)])
    crowded = [each for entry in scenario.robots for each in sure(_crowding_problems, scenario, entry, singles)]
    yield from crowded
    if crowded or not whole:
        return
    if len(singles) == len(scenario.robots):
        if scenario.control.starts == "file":  # otherwise links form as the robots meet
            yield from _split_problems(scenario, singles)
        return
    try:
        place(scenario, np.random.default_rng(0))
    except InputError as error:
        yield from error.problems


def _has_position(entry: Robot) -> Iterator[bool]:
    yield entry.position_m is not None if entry.group is None else None not in (entry.count, entry.spawn)


def _placed(scenario: Scenario, entry: Robot) -> list[PlacedRobot]:
    return [stand(scenario, entry)] if entry.group is None else []


def _buried_problems(scenario: Scenario, path: str, entry: Robot) -> Iterator[str]:
    """Report a start that is wrong for every vehicle."""
    if len(at := entry.position_m or []) >= 2:
        yield from (f"{path}.position_m is {at}, {why}" for why in islice(blocked(scenario, at, [*at, 0.0][2]), 1))


def _crowding_problems(scenario: Scenario, entry: Robot, singles: Sequence[PlacedRobot]) -> Iterator[str]:
    if entry.group is not None and any(_has_position(entry)):
        yield from crowding_problems(scenario, entry, singles)


def _altitude_problems(scenario: Scenario, path: str, entry: Robot) -> Iterator[str]:
    model = model_of(scenario, entry.vehicle)
    if model.dims == 2:
        return
    if problem := next(row_findings(CheckRow.START_HEIGHT, scenario, path, entry), ""):
        yield problem
        return
    reach, band = model.headroom, band_of(scenario)
    low, high = band[0] + reach, band[1] - reach
    if entry.spawn is not None:
        field, altitude = "spawn.altitude_m", entry.spawn.altitude_m
    else:
        field, altitude = "position_m", (entry.position_m or [0.0, 0.0, 0.0])[2]
    if not low - _TOLERANCE <= altitude <= high + _TOLERANCE:
        yield (
            f"{path}.{field} gives a start altitude of {altitude:g} m, must be between {low:g} and {high:g} m "
            "(altitude_m minus the tracking error bound)"
        )


def _fence_problems(scenario: Scenario, path: str, robot: PlacedRobot) -> Iterator[str]:
    fence = shapely.Polygon(fence_corners(scenario.bounds_m))
    spots = (robot.position, robot.reference)
    needed = start_gap(robot.model)
    if not fence.contains(shapely.Point(robot.position[:2])):
        yield f"{path}: '{robot.name}' starts outside the geofence; move its position_m inside bounds_m"
        return
    distance = min(float(fence.exterior.distance(shapely.Point(spot[:2]))) for spot in spots)
    if distance < needed - _TOLERANCE:
        yield f"{path}: '{robot.name}' is {distance:.2f} m from the geofence, must be at least {needed:.2f} m"


def _obstacle_problems(path: str, robot: PlacedRobot, number: int, obstacle: Obstacle) -> Iterator[str]:
    """Check the distance in space, so that a drone may start above an obstacle."""
    if not is_present(obstacle, robot.joins):
        return
    shape, needed = shapely.Polygon(obstacle.polygon_m), start_gap(robot.model)
    distance = min(_distance(shape, top_of(obstacle), spot) for spot in (robot.position, robot.reference))
    if distance == 0:
        yield f"{path}: '{robot.name}' starts inside obstacles[{number}]; move its position_m into free space"
    elif distance < needed - _TOLERANCE:
        yield f"{path}: '{robot.name}' is {distance:.2f} m from obstacles[{number}], must be at least {needed:.2f} m"


def _distance(shape: shapely.Polygon, height: float, spot: Array) -> float:
    aside = float(shape.distance(shapely.Point(spot[:2])))
    return float(np.hypot(aside, max(0.0, spot[2] - height)))


def _overlap_problems(robots: Sequence[PlacedRobot]) -> Iterator[str]:
    if len(robots) < 2:
        return
    bodies = distances(np.array([robot.position for robot in robots]))
    apart = np.minimum(bodies, distances(np.array([robot.reference for robot in robots])))
    size = np.array([separation(robot.model, robot.model) / 2 for robot in robots])
    near = np.argwhere(np.triu(apart < size[:, None] + size[None] - _TOLERANCE, k=1))
    for i, j in near[:_LISTED].tolist():
        first, second = robots[i], robots[j]
        pair = f"robots: '{first.name}' and '{second.name}'"
        touching = first.model.radius + second.model.radius
        least = separation(first.model, second.model)
        if bodies[i, j] < touching:
            yield (
                f"{pair} overlap: they are {bodies[i, j]:.2f} m apart and touch below {touching:.2f} m; start them "
                f"at least {least:.2f} m apart"
            )
        else:
            yield f"{pair} are {apart[i, j]:.2f} m apart{_remark(bodies, apart, i, j)}, must be at least {least:.2f} m"
    if len(near) > _LISTED:
        yield f"robots: {len(near) - _LISTED} more pairs are too close"


def _split_problems(scenario: Scenario, robots: Sequence[PlacedRobot]) -> Iterator[str]:
    links = start_links(scenario, robots).astype(float)
    part = components(links)
    if not part.any() or not scenario.control.redundancy:
        if scenario.control.redundancy > 1:
            for node in cut_nodes(links):
                yield (
                    "robots: control.redundancy is 2, so the network must survive the failure of any one "
                    f"robot, but it is disconnected at the start without '{robots[node].name}'; move the "
                    "robots closer together, or set control.redundancy to 1"
                )
        yield from link_problems(scenario, links > 0.0)
        return
    position = distances(np.array([robot.position for robot in robots]))
    apart = np.maximum(position, distances(np.array([robot.reference for robot in robots])))
    excess = apart - link_lengths(scenario, robots)
    i, j = nearest_parted(part, excess)
    longest = float(link_lengths(scenario, robots)[i, j])
    why = (
        f"{apart[i, j]:.2f} m apart{_remark(position, apart, i, j)}, but the longest link is {longest:.2f} m "
        "(radio.range_m - control.margin_m - tracking error); move them closer together or increase "
        "radio.range_m"
        if excess[i, j] > 0
        else (
            f"in range, but a wall is within {sight_room(robots[i].model, robots[j].model):.2f} m of their line of "
            "sight and blocks the radio; move one of them"
        )
    )
    yield (
        f"robots: the network is disconnected at the start ({int(part.max()) + 1} components); "
        f"'{robots[i].name}' and '{robots[j].name}', the pair closest to a link, are {why}"
    )


def nearest_parted(part: NDArray[np.intp], excess: Array) -> tuple[int, int]:
    """Return the two nodes of different components that are nearest to forming a link.

    `part` is each node's component, (n,). `excess` is each pair's distance beyond its longest link, (n, n) m.
    """
    i, j = np.unravel_index(np.argmin(np.where(part[:, None] != part[None], excess, np.inf)), excess.shape)
    return int(i), int(j)


def _remark(bodies: Array, measured: Array, i: int, j: int) -> str:
    """Return a remark if a distance is not the one between the positions in the file."""
    return "" if bodies[i, j] == measured[i, j] else " (measured between their lookahead points)"
