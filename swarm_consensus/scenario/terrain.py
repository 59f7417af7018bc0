"""The ground of a scenario, and the altitudes that follow from it."""

from __future__ import annotations

import math

import numpy as np
from msgspec.structs import replace

from swarm_consensus.robot.vehicle import takeoff_altitude
from swarm_consensus.safety.rules.flight.terrain import Terrain
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import models_of
from swarm_consensus.scenario.world import USUAL_HEIGHT, Obstacle, top_of
from swarm_consensus.utilities.arrays import Array

_ROUNDING = 1e-9  # m, so that a body that rests on the ground is not above its resting height


def terrain_of(scenario: Scenario) -> Terrain | None:
    """Return the ground of a validated scenario; None if it is level."""
    grid = scenario.terrain
    if grid is None:
        return None
    assert not isinstance(grid, str), "reading a world replaces the file by its grid"
    rows = tuple(map(tuple, grid.heights_m))
    return Terrain(*grid.south_west_m, grid.cell_m, rows, grid.error_m, *scenario.altitude_m)


def band_of(scenario: Scenario) -> tuple[float, float]:
    """Return all altitudes at which a drone may be somewhere, m: from the lowest floor to the highest ceiling."""
    terrain, (low, high) = terrain_of(scenario), scenario.altitude_m
    if terrain is None:
        return low, high
    return min(map(min, terrain.rows)) + low, max(map(max, terrain.rows)) + terrain.error + high


def wall_height(scenario: Scenario) -> float:
    """Return the height, m, that rigid bodies and drawings give an obstacle without one. No robot gets above it."""
    drones = [model for model in models_of(scenario) if model.dims == 3]
    return max([USUAL_HEIGHT, *(band_of(scenario)[1] + model.radius for model in drones)])


def is_overflown(obstacle: Obstacle) -> bool:
    """Return whether drones know an obstacle, and may fly over it."""
    return obstacle.known and math.isfinite(top_of(obstacle))


def relief_under(terrain: Terrain, obstacle: Obstacle) -> tuple[float, float]:
    """Return the lowest and the highest altitude of the grid in an obstacle's bounding box, m."""
    xs, ys = ([corner[axis] for corner in obstacle.polygon_m if corner[1:]] or [0.0] for axis in (0, 1))
    return terrain.relief(min(xs), min(ys), max(xs), max(ys))


def with_bases(scenario: Scenario, terrain: Terrain) -> Scenario:
    """Give the obstacles that drones may fly over their default ``base_m``: the highest ground under them."""

    def based(obstacle: Obstacle) -> Obstacle:
        if obstacle.base_m is not None or not is_overflown(obstacle):
            return obstacle
        return replace(obstacle, base_m=math.ceil(100.0 * (relief_under(terrain, obstacle)[1] + terrain.error)) / 100.0)

    return replace(scenario, obstacles=list(map(based, scenario.obstacles)))


def takeoff_height(scenario: Scenario, model: VehicleModel, start: float) -> float:
    """Return the height above its pad to which a drone's autopilot takes off; `start` is its start altitude; m."""
    return takeoff_altitude(model, scenario.altitude_m[0], start if scenario.terrain is None else math.inf)


def levelled(terrain: Terrain | None, positions: Array) -> Array:
    """Return positions, (..., 3) m, with their heights above the ground in place of their altitudes."""
    if terrain is None:
        return positions
    points = [(x, y, z - terrain.height(x, y) - _ROUNDING) for x, y, z in positions.reshape(-1, 3).tolist()]
    return np.array(points).reshape(positions.shape)
