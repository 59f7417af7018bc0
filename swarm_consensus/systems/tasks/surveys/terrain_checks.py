"""Checks that drones can fly a survey at its height over the world's terrain."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import islice

import numpy as np
import shapely

from swarm_consensus.robot.guidance.ground_avoidance import look_ahead
from swarm_consensus.safety.terrain import SPARE, GroundRule, Terrain
from swarm_consensus.scenario import Robot, Scenario
from swarm_consensus.scenario.checks.terrain import rounded_up
from swarm_consensus.scenario.models import model_of, pace_of
from swarm_consensus.scenario.placement import cruise_altitude
from swarm_consensus.scenario.terrain import band_of
from swarm_consensus.systems.tasks.model.task import SurveyArea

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
    rule = GroundRule(terrain, model, limit, 1.0 / scenario.control.rate_hz)
    speed = min(area.speed_cm_s / 100.0 or limit, limit)
    ahead, points = look_ahead(model, speed), _samples(area.shape)
    ground = np.array([terrain.height(x, y) for x, y in points])
    floors = np.array([rule.floor(x - ahead, y - ahead, x + ahead, y + ahead) for x, y in points]) + SPARE
    base = ground if area.follows_terrain else np.zeros(1)
    low, high = rounded_up((floors - base).max()), -rounded_up(base.max() + model.headroom - band_of(scenario)[1])
    height = area.altitude_cm / 100.0 or cruise_altitude(scenario, entry)
    key = "above_ground_m" if area.follows_terrain else "altitude_m"
    given = (
        f"{path}.{key} is {height:g}" if area.altitude_cm else f"{path} is flown at a start altitude of {height:g} m"
    )
    if not area.follows_terrain and any(area.footprint_cm) and abs(ground).max() > area.height_tolerance:
        relief = f"the ground is at {ground.min():.1f} to {ground.max():.1f} m, which changes the pictures' overlap"
        yield f"{given}, but {relief}; give above_ground_m instead"
    elif height < low:
        repair = "raise it, or lower speed_m_s" if area.follows_terrain else "raise it, or give above_ground_m instead"
        yield f"{given}, must be at least {low:g} for a {entry.vehicle} at {speed:g} m/s on this terrain; {repair}"
    elif height > high:
        yield f"{given}, must be at most {high:g} on this terrain; lower it, or raise the end of the world's altitude_m"


def _samples(shape: shapely.Geometry) -> list[list[float]]:
    """Return points throughout an area and along its outline, m."""
    west, south, east, north = shape.bounds
    x, y = np.meshgrid(np.linspace(west, east, _SAMPLES), np.linspace(south, north, _SAMPLES))
    outline = shapely.line_interpolate_point(shape.boundary, np.linspace(0.0, 1.0, 4 * _SAMPLES), normalized=True)
    inside = np.stack((x, y), axis=-1)[shapely.intersects_xy(shape, x, y)]
    return [*inside.tolist(), *shapely.get_coordinates(outline).tolist()]
