"""The ground of a scenario, and the altitudes that follow from it."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

import numpy as np

from swarm_consensus.robot.vehicle import takeoff_altitude
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.extensions import extensions_of
from swarm_consensus.scenario.models import model_of, models_of
from swarm_consensus.scenario.world import USUAL_HEIGHT
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.safety.settings.terrain import Terrain

ROVER_CLEAR_HEIGHT = 1.8  # m, below the lintel of a door: a mast or a load may stand above a rover's bounding sphere
_ROUNDING = 1e-9  # m, so that a body that rests on the ground is not above its resting height


def terrain_of(scenario: Scenario) -> Terrain | None:
    """Return the ground of a validated scenario; None if it is level."""
    if scenario.terrain is None:
        return None
    return next(filter(None, [extension.ground(scenario) for extension in extensions_of(scenario)]))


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


def highest_reach(scenario: Scenario, vehicle: str) -> float:
    """Return the height above a level floor that a vehicle's body can reach, m."""
    model, described = model_of(scenario, vehicle), scenario.vehicles.get(vehicle)
    if described is not None and described.body is not None:
        return described.body.top
    return round((scenario.altitude_m[1] if model.dims == 3 else model.height) + model.radius, 6)


def clear_height_for(scenario: Scenario) -> float:
    """Return the height up to which a fleet needs its map to show a scene, m."""
    reaches = [highest_reach(scenario, entry.vehicle) for entry in scenario.robots]
    return max([*reaches, *(ROVER_CLEAR_HEIGHT for model in models_of(scenario) if model.dims == 2)], default=0.0)


def takeoff_height(scenario: Scenario, model: VehicleModel, start: float) -> float:
    """Return the height above its pad to which a drone's autopilot takes off; `start` is its start altitude; m."""
    return takeoff_altitude(model, scenario.altitude_m[0], start if scenario.terrain is None else math.inf)


def levelled(terrain: Terrain | None, positions: Array) -> Array:
    """Return positions, (..., 3) m, with their heights above the ground in place of their altitudes."""
    if terrain is None:
        return positions
    points = [(x, y, z - terrain.height(x, y) - _ROUNDING) for x, y, z in positions.reshape(-1, 3).tolist()]
    return np.array(points).reshape(positions.shape)
