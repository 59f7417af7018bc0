"""Checks of ``terrain``: its grid, what cannot be combined with it, and the height of starts and goals above it."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence

from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.terrain import SPARE, GroundRule, Terrain
from swarm_consensus.scenario import Robot, Scenario, TerrainGrid
from swarm_consensus.scenario.limits import TERRAIN_POINTS
from swarm_consensus.scenario.models import model_of, pace_of
from swarm_consensus.scenario.partly import each_sure, path_of
from swarm_consensus.scenario.placement import cruise_altitude
from swarm_consensus.scenario.roster import names_of
from swarm_consensus.scenario.terrain import terrain_of
from swarm_consensus.scenario.world import top_of

_ROUNDED = 1e-6  # m


def grid_problems(scenario: Scenario) -> Iterator[str]:
    grid = scenario.terrain
    if not isinstance(grid, TerrainGrid):
        return
    rows, within = grid.heights_m, f"must have 2 to {TERRAIN_POINTS}"
    if not 2 <= len(rows) <= TERRAIN_POINTS:
        yield f"terrain.heights_m has {len(rows)} rows, {within}; change cell_m, or give a GeoTIFF"
    elif not 2 <= len(rows[0]) <= TERRAIN_POINTS:
        yield f"terrain.heights_m[0] has {len(rows[0])} values, {within}; change cell_m, or give a GeoTIFF"
    elif odd := [index for index, row in enumerate(rows) if len(row) != len(rows[0])]:
        yield f"terrain.heights_m[{odd[0]}] has {len(rows[odd[0]])} values, must have {len(rows[0])} like the first row"


def site_problems(scenario: Scenario) -> Iterator[str]:
    if (terrain := terrain_of(scenario)) is not None:
        yield from each_sure((_extent_problems, _vehicle_problems, _level_ground_problems), scenario, terrain)


def _extent_problems(scenario: Scenario, terrain: Terrain) -> Iterator[str]:
    corners = fence_corners(scenario.bounds_m)
    (west, south), (east, north) = corners.min(axis=0).tolist(), corners.max(axis=0).tolist()
    x = terrain.west + terrain.cell * (len(terrain.rows[0]) - 1)
    y = terrain.south + terrain.cell * (len(terrain.rows) - 1)
    if max(terrain.west - west, terrain.south - south, east - x, north - y) > _ROUNDED:
        yield (
            f"terrain reaches from [{terrain.west:g}, {terrain.south:g}] to [{x:g}, {y:g}], must cover the geofence "
            f"from [{west:g}, {south:g}] to [{east:g}, {north:g}]; extend it, or shrink bounds_m"
        )


def _vehicle_problems(scenario: Scenario, _: Terrain) -> Iterator[str]:
    low, high = scenario.altitude_m
    for name in sorted({entry.vehicle for entry in scenario.robots}):
        model = model_of(scenario, name)
        if model.dims == 2:
            yield f"terrain is given, but {name!r} is a rover, which needs level ground; remove terrain or the rovers"
        elif high < (least := low + 2.0 * (model.headroom + SPARE)) - _ROUNDED:
            yield f"altitude_m ends at {high:g}, must be at least {least:g} for a {name} to pass the highest ground"


def _level_ground_problems(scenario: Scenario, _: Terrain) -> Iterator[str]:
    if scenario.pedestrians:
        yield "terrain is given, but simulated pedestrians need level ground; remove terrain or pedestrians"
    low = [index for index, each in enumerate(scenario.obstacles) if each.known and math.isfinite(top_of(each))]
    if low:
        yield (
            f"terrain is given, but drones may fly over obstacles[{low[0]}]"
            f"{f' and {len(low) - 1} more' * (len(low) > 1)}, which needs level ground; set fly_over: false"
        )


def lowest_altitude(scenario: Scenario, terrain: Terrain, entry: Robot, corners: Sequence[Sequence[float]]) -> float:
    """Return the lowest altitude for an entry's drones throughout the bounding box of some points, m."""
    model, (xs, ys) = model_of(scenario, entry.vehicle), ([each[axis] for each in corners] for axis in (0, 1))
    rule = GroundRule(terrain, model, pace_of(scenario, entry), 1.0 / scenario.control.rate_hz)
    return rounded_up(rule.floor(min(xs), min(ys), max(xs), max(ys)) + SPARE)


def rounded_up(altitude: float) -> float:
    """Round a least altitude, m, so that the value in a message passes the check."""
    return math.ceil(100.0 * (altitude - _ROUNDED)) / 100.0


def low_start_problems(scenario: Scenario, path: str, entry: Robot) -> Iterator[str]:
    if (terrain := terrain_of(scenario)) is None:
        return
    field, area = ("spawn.altitude_m", entry.spawn.polygon_m) if entry.spawn else ("position_m", [entry.position_m])
    altitude, needed = (
        cruise_altitude(scenario, entry),
        lowest_altitude(scenario, terrain, entry, [*filter(None, area)]),
    )
    if altitude < needed:
        yield f"{path}.{field} gives a start altitude of {altitude:g} m, {too_low(needed)}"


def low_goal_problems(scenario: Scenario, path: str, goal: Sequence[float]) -> Iterator[str]:
    """Report a goal that is too near the ground for the drones that its `path` names, or else for any."""
    if (terrain := terrain_of(scenario)) is None:
        return
    label = path_of(path)[2:3]
    entries = [entry for entry in scenario.robots if {*label} & {entry.group, *names_of(entry)}] or scenario.robots
    needed = [lowest_altitude(scenario, terrain, entry, [goal]) for entry in entries]
    altitudes = [goal[2] if len(goal) == 3 else cruise_altitude(scenario, entry) for entry in entries]
    if any(altitude < least for altitude, least in zip(altitudes, needed, strict=True)):
        yield f"{path} is {goal}{' at the start altitude' * (len(goal) == 2)}, {too_low(max(needed))}"


def too_low(needed: float) -> str:
    return f"which is too near the ground; z must be at least {needed:g} there, measured from origin.altitude_m"
