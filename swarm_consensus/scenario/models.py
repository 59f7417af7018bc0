"""From the name of a vehicle in a scenario to its data."""

from __future__ import annotations

import math
from dataclasses import replace
from functools import lru_cache

from swarm_consensus.robot.presets import CAUTIOUS, presets
from swarm_consensus.robot.vehicle import VehicleModel, pace
from swarm_consensus.scenario import Control, Robot, Scenario, Vehicle
from swarm_consensus.scenario.reading.partly import Unread

FIELDS = {  # of the world file, and of the model
    "radius_m": "radius",
    "speed_m_s": "speed",
    "tracking_m": "tracking",
    "lookahead_m": "lookahead",
    "yaw_rate_rad_s": "yaw_rate",
    "height_m": "height",
    "lag_s": "lag",
    "braking_m_s2": "braking",
    "silence_s": "silence",
    "localisation_m": "localisation",
}


def model_of(scenario: Scenario, vehicle: str) -> VehicleModel:
    """Return the data of a vehicle that the scenario describes, or else of the preset of that name.

    Raises
    ------
    Unread
        If there is neither, which `check` says in words.
    """
    described = scenario.vehicles.get(vehicle)
    known = presets()
    if described is None and vehicle in known:
        return known[vehicle]
    if described is None or not (described.like is None or described.like in known):
        raise Unread(vehicle)
    return _described(described)


@lru_cache(maxsize=256)
def _described(vehicle: Vehicle) -> VehicleModel:
    base = presets()[vehicle.like or CAUTIOUS[vehicle.kind]]
    given = {name: getattr(vehicle, field) for field, name in FIELDS.items() if getattr(vehicle, field) is not None}
    return replace(base, **given)


def models_of(scenario: Scenario) -> list[VehicleModel]:
    """Return the data of all vehicles that take part, each once, in the order of the file."""
    return list(dict.fromkeys(model_of(scenario, entry.vehicle) for entry in scenario.robots))


def pace_of(scenario: Scenario, entry: Robot) -> float:
    """Return the speed limit of a robot, or of those of a group, m/s."""
    model = model_of(scenario, entry.vehicle)
    return pace(model, min(entry.speed_m_s or model.speed, model.speed), scenario.control.rate_hz)


def fastest(scenario: Scenario) -> dict[str, float]:
    """Return the greatest speed of a robot of each vehicle that takes part, by its name in the scenario, m/s."""
    found: dict[str, float] = {}
    for entry in scenario.robots:
        speed = pace_of(scenario, entry)
        found[entry.vehicle] = max(found.get(entry.vehicle, 0.0), speed)
    return found


def ahead_at(model: VehicleModel, speed: float, control: Control) -> float:
    """Return how much room ahead a robot needs to go at a speed, m/s: what it uses up before it rests, m.

    It counts on its velocity for a tick, and for as long as the vehicle goes on as told when its node dies. Where the
    gain of the limits is lower than that asks for, it slows down sooner.
    """
    return max(1.0 / control.rate_hz + model.silence, 1.0 / control.gain_1_s) * speed + model.stopping(speed)


def speed_of_rest(model: VehicleModel, way: float) -> float:
    """Return the speed from which a vehicle with inertia rests after a way, m, the inverse of its `stopping`, m/s."""
    # the root of lag v + v^2 / 2a = way, in the form that bears a = inf
    return 2.0 * way / (model.lag + math.sqrt(model.lag * model.lag + 2.0 * way / model.braking))


def widest(scenario: Scenario) -> float:
    """Return the smallest distance that any two robots of a scenario keep, m."""
    return max(2.0 * (model.radius + model.reach + model.localisation[0]) for model in models_of(scenario))
