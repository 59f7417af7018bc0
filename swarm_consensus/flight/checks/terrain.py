"""Checks of ``terrain``: its grid, what cannot be combined with it, and the height of starts and goals above it."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence

from swarm_consensus.flight.site.terrain import is_overflown, relief_under
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.rules.flight.terrain import SPARE, HeightLimits
from swarm_consensus.safety.settings.terrain import Terrain
from swarm_consensus.scenario import Robot, Scenario, TerrainGrid
from swarm_consensus.scenario.ground import band_of, terrain_of
from swarm_consensus.scenario.limits import TERRAIN_POINTS
from swarm_consensus.scenario.models import model_of, models_of, pace_of
from swarm_consensus.scenario.partly import each_sure, path_of
from swarm_consensus.scenario.placement import cruise_altitude
from swarm_consensus.scenario.roster import names_of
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


def guess_problems(scenario: Scenario) -> Iterator[str]:
    """Report ground over which only simulated drones may fly."""
    if isinstance(scenario.terrain, TerrainGrid) and scenario.terrain.guessed:
        yield (
            "terrain.guessed is true: away from the plan's lanes the heights are a guess, and a drone could hit a "
            "hill; replace terrain by a GeoTIFF of the site, or correct the heights yourself and delete guessed"
        )


def site_problems(scenario: Scenario) -> Iterator[str]:
    if (terrain := terrain_of(scenario)) is not None:
        checks = _extent_problems, _vehicle_problems, _level_ground_problems, _obstacle_problems
        yield from each_sure(checks, scenario, terrain)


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


def _obstacle_problems(scenario: Scenario, terrain: Terrain) -> Iterator[str]:
    """Paths lead over any obstacle below the highest ceiling, so each of those must be below its own ceiling."""
    highest, models = band_of(scenario)[1], models_of(scenario)
    room = max([model.radius + model.reach + model.localisation[0] + model.headroom for model in models]) + SPARE
    for index, obstacle in enumerate(scenario.obstacles):
        if not is_overflown(obstacle) or obstacle.base_m is None:
            continue
        low, high = relief_under(terrain, obstacle)
        top, ceiling = top_of(obstacle), low + terrain.ceiling
        if top <= high:
            yield f"obstacles[{index}].base_m is {obstacle.base_m:g}, but the ground rises to {high:.1f} m; delete it"
        elif ceiling - room < top < highest:
            yield (
                f"obstacles[{index}] ends at z = {top:.1f} m, must end {room:.1f} m below the ceiling over its lowest "
                f"ground, {ceiling:.1f} m; set fly_over: false, or divide it where the ground slopes"
            )


def rule_of(scenario: Scenario, terrain: Terrain, entry: Robot) -> HeightLimits:
    """Return the constraint of an entry's drones."""
    model = model_of(scenario, entry.vehicle)
    return HeightLimits(terrain, model, pace_of(scenario, entry), 1.0 / scenario.control.rate_hz)


def lowest_altitude(scenario: Scenario, terrain: Terrain, entry: Robot, corners: Sequence[Sequence[float]]) -> float:
    """Return the lowest altitude for an entry's drones throughout the bounding box of some points, m."""
    xs, ys = ([each[axis] for each in corners] for axis in (0, 1))
    return rounded_up(rule_of(scenario, terrain, entry).limits(min(xs), min(ys), max(xs), max(ys))[0] + SPARE)


def _highest_altitude(scenario: Scenario, terrain: Terrain, entry: Robot, point: Sequence[float]) -> float:
    """Return the highest altitude for an entry's drones at a point, m."""
    return -rounded_up(-rule_of(scenario, terrain, entry).nearest(point[0], point[1], math.inf))


def rounded_up(altitude: float) -> float:
    """Round a least altitude, m, so that the value in a message passes the check."""
    return math.ceil(100.0 * (altitude - _ROUNDED)) / 100.0


def low_start_problems(scenario: Scenario, path: str, entry: Robot) -> Iterator[str]:
    if (terrain := terrain_of(scenario)) is None:
        return
    field, area = ("spawn.altitude_m", entry.spawn.polygon_m) if entry.spawn else ("position_m", [entry.position_m])
    altitude = cruise_altitude(scenario, entry)
    needed = lowest_altitude(scenario, terrain, entry, [*filter(None, area)])
    if altitude < needed:
        yield f"{path}.{field} gives a start altitude of {altitude:g} m, {_too_low(needed)}"


def goal_height_problems(scenario: Scenario, path: str, goal: Sequence[float]) -> Iterator[str]:
    """Report a goal that is too low or too high for the drones that its `path` names, or else for any."""
    if (terrain := terrain_of(scenario)) is None:
        return
    label = path_of(path)[2:3]
    entries = [entry for entry in scenario.robots if {*label} & {entry.group, *names_of(entry)}] or scenario.robots
    altitudes = [goal[2] if len(goal) == 3 else cruise_altitude(scenario, entry) for entry in entries]
    if why := height_objection(scenario, terrain, goal, list(zip(entries, altitudes, strict=True))):
        altitude = " at the start altitude" if len(goal) == 2 else ""
        yield f"{path} is {goal}{altitude}, {why}"


def height_objection(
    scenario: Scenario, terrain: Terrain, point: Sequence[float], flights: Sequence[tuple[Robot, float]]
) -> str:
    """Return why the drones of some entries cannot each be at an altitude above a point, m; or ''."""
    lowest = [lowest_altitude(scenario, terrain, entry, [point]) for entry, _ in flights]
    if any(altitude < least for (_, altitude), least in zip(flights, lowest, strict=True)):
        return _too_low(max(lowest))
    highest = [_highest_altitude(scenario, terrain, entry, point) for entry, _ in flights]
    if any(altitude > most for (_, altitude), most in zip(flights, highest, strict=True)):
        return f"which is above the ceiling; z must be at most {min(highest):g} there, or altitude_m must end higher"
    return ""


def _too_low(needed: float) -> str:
    return f"which is too near the ground; z must be at least {needed:g} there, measured from origin.altitude_m"
