"""Checks that drones can fly a survey at its height over the world's terrain."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import islice

import numpy as np
import shapely
from msgspec.structs import replace

from swarm_consensus.flight.checks.terrain import rounded_up, rule_of
from swarm_consensus.flight.ground_avoidance import look_ahead
from swarm_consensus.robot.vehicle import barometer_error
from swarm_consensus.safety.rules.flight.terrain import SPARE
from swarm_consensus.safety.settings.terrain import Terrain
from swarm_consensus.scenario import Robot, Scenario
from swarm_consensus.scenario.checks.paths import start_of
from swarm_consensus.scenario.models import model_of, pace_of
from swarm_consensus.scenario.placement import cruise_altitude
from swarm_consensus.systems.tasks.model.task import SurveyArea
from swarm_consensus.systems.tasks.surveys.flight.heights import SLOWEST

_SAMPLES = 24  # points along each side of an area's bounding box


def height_problems(
    scenario: Scenario, terrain: Terrain, area: SurveyArea, entries: Sequence[Robot], path: str
) -> Iterator[str]:
    """Report the first reason why the drones of some entries cannot keep the height of a survey."""
    kinds = {
        (each.vehicle, pace_of(scenario, each), area.altitude_cm or cruise_altitude(scenario, each)): each
        for each in entries
    }
    return islice((each for entry in kinds.values() for each in _problems(scenario, terrain, area, entry, path)), 1)


def _problems(scenario: Scenario, terrain: Terrain, area: SurveyArea, entry: Robot, path: str) -> Iterator[str]:
    """The ground is only sampled, since the shield keeps a drone above whatever lies between the samples."""
    model, limit = model_of(scenario, entry.vehicle), pace_of(scenario, entry)
    rule = rule_of(scenario, terrain, entry)
    speed = min(area.speed_cm_s / 100.0 or limit, limit)
    ahead, points = look_ahead(model, speed), _samples(area.shape)
    ground = np.array([terrain.height(x, y) for x, y in points])
    near = look_ahead(model, min(speed, SLOWEST))  # a drone slows down for its ceiling
    floors = np.array([rule.limits(x - ahead, y - ahead, x + ahead, y + ahead)[0] for x, y in points])
    ceilings = np.array([rule.limits(x - near, y - near, x + near, y + near)[1] for x, y in points])
    base = ground if area.follows_terrain else np.zeros(1)
    low, high = rounded_up((floors - base).max() + SPARE), -rounded_up((base - ceilings).max() + SPARE)
    if model.trails:  # its reported error lowers the ceiling, and it can use half of the lanes' tolerance for that
        start = start_of(entry).centroid
        rise = abs(base + high - (0.0 if start.is_empty else terrain.height(start.x, start.y))).max()
        tolerance = replace(area, altitude_cm=round(100.0 * high)).height_tolerance
        high = -rounded_up(max(barometer_error(rise) - model.localisation[1] - 0.5 * tolerance, 0.0) - high)
    height = area.altitude_cm / 100.0 or cruise_altitude(scenario, entry)
    key = "above_ground_m" if area.follows_terrain else "altitude_m"
    given = (
        f"{path}.{key} is {height:g}" if area.altitude_cm else f"{path} is flown at a start altitude of {height:g} m"
    )
    if not area.follows_terrain and any(area.footprint_cm) and abs(ground).max() > area.height_tolerance:
        relief = f"the ground is at {ground.min():.1f} to {ground.max():.1f} m, which changes the pictures' overlap"
        yield f"{given}, but {relief}; give above_ground_m instead"
    elif (lack := 2.0 * SPARE + floors - ceilings).max() > 0.0:
        (x, y), least = points[int(lack.argmax())], rounded_up(terrain.ceiling + lack.max())
        yield (
            f"{path} has ground within about {ahead:.0f} m of [{x:.0f}, {y:.0f}] that is too steep for a "
            f"{entry.vehicle} at {speed:g} m/s to stay between floor and ceiling; lower speed_m_s, leave that part "
            f"out, or let altitude_m end at {least:g}"
        )
    elif height < low:
        repair = "raise it, or lower speed_m_s" if area.follows_terrain else "raise it, or give above_ground_m instead"
        yield f"{given}, must be at least {low:g} for a {entry.vehicle} at {speed:g} m/s on this terrain; {repair}"
    elif height > high:
        repair = "lower it" if area.follows_terrain else "lower it, give above_ground_m instead"
        yield f"{given}, must be at most {high:g} on this terrain; {repair}, or raise the end of the world's altitude_m"


def _samples(shape: shapely.Geometry) -> list[list[float]]:
    """Return points throughout an area and along its outline, m."""
    west, south, east, north = shape.bounds
    x, y = np.meshgrid(np.linspace(west, east, _SAMPLES), np.linspace(south, north, _SAMPLES))
    outline = shapely.line_interpolate_point(shape.boundary, np.linspace(0.0, 1.0, 4 * _SAMPLES), normalized=True)
    inside = np.stack((x, y), axis=-1)[shapely.intersects_xy(shape, x, y)]
    return [*inside.tolist(), *shapely.get_coordinates(outline).tolist()]
