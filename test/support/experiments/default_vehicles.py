"""Runs of vehicles that state only their kind, radius and speed. Their simulated bodies have the assumed inertia."""

from __future__ import annotations

from typing import Any

import numpy as np

import swarm_consensus as sc
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.motion.planning.wall_distances import passage_width
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario.checks.paths import SiteConfig
from swarm_consensus.scenario.models import model_of

SPARE = 0.05  # m by which a door is wider than `swarm check` asks
Values = dict[str, Any]


def world(vehicle: Values, *starts: list[float], **sections: Any) -> Values:
    """Return an open site with a robot at each start, facing the origin."""
    up = [10.0] * (vehicle["kind"] == "multirotor")
    robots = [
        {"name": name, "vehicle": "mine", "position_m": [x, y, *up], "heading_rad": 3.14 * (x > 0.0)}
        for name, (x, y) in zip("abc", starts or [[0.0, 0.0]], strict=False)
    ]
    site = {"file_version": 1, "name": "site", "bounds_m": [[-400, -400], [400, 400]], "altitude_m": [8, 12]}
    control = {"radio": {"range_m": 200}, "control": {"margin_m": 0.5}, "duration_s": 60}
    return site | control | {"vehicles": {"mine": vehicle}, "robots": robots} | sections


def model(vehicle: Values, **sections: Any) -> VehicleModel:
    return model_of(parse_values(world(vehicle, **sections)), "mine")


def door_width(vehicle: Values) -> float:
    return passage_width(SiteConfig(parse_values(world(vehicle)), model(vehicle)))


def head_on(vehicle: Values) -> Verdict:
    """Two robots swap places. Their radio fails for 3 s while they approach each other."""
    mine = model(vehicle)
    half = 2.0 * (mine.radius + mine.reach) + 2.0 * mine.stopping(mine.speed) + 3.0 * mine.speed
    radio = {"range_m": 200, "loss": 0.1, "partitions": [{"from_s": 4, "until_s": 7, "groups": [["a"]]}]}
    return _trip(vehicle, {"a": [-half, 0.0], "b": [half, 0.0]}, 4.0 * half / mine.speed + 15.0, radio=radio)


def through_a_door(vehicle: Values) -> Verdict:
    """Two robots pass the narrowest accepted door, one behind the other, with a radio outage of 3 s."""
    width = door_width(vehicle) + SPARE
    way, side = 2.0 * width + model(vehicle).stopping(vehicle["speed_m_s"]), 3.0 * width
    walls = [
        {"polygon_m": [[-0.1, s * width / 2], [0.1, s * width / 2], [0.1, s * side], [-0.1, s * side]], "height_m": 20}
        for s in (-1, 1)
    ]
    radio = {"range_m": 200, "loss": 0.1, "partitions": [{"from_s": 5, "until_s": 8, "groups": [["a"]]}]}
    bounds = [[-way - side, -side], [way + side, side]]
    starts, time = {"a": [-way, width], "b": [-way, -width]}, 8.0 * way / vehicle["speed_m_s"] + 25.0
    return _trip(vehicle, starts, time, radio=radio, obstacles=walls, bounds_m=bounds)


def _trip(vehicle: Values, starts: dict[str, list[float]], time: float, **sections: Any) -> Verdict:
    mission = {"behaviour": "go_to", "goals_m": {name: [-x, y] for name, (x, y) in starts.items()}}
    expect = {"contacts": 0, "arrived_within_m": 0.5}
    given = world(vehicle, *starts.values(), mission=mission, expect=expect, duration_s=round(time), **sections)
    return sc.Simulation(given, physics="kinematic").run()


def swerving(vehicle: Values, duration: float = 60.0) -> Verdict:
    """One robot reverses, turns and stops at random times, always at full speed."""
    given = world(vehicle, duration_s=duration, altitude_m=[1, 100], expect={"contacts": 0})
    sim, rng = sc.Simulation(given, physics="kinematic"), np.random.default_rng(1)
    sim.reset()
    velocity, ticks = np.zeros((1, 3)), 0
    while not sim.done:
        if not ticks:
            ticks, angle = rng.choice([5, 20, 60, 140]), rng.uniform(0.0, 6.3)
            turned = vehicle["speed_m_s"] * np.array([[np.cos(angle), np.sin(angle), 0.0]])
            velocity = [-velocity, turned, turned, 0.0 * velocity][rng.integers(4)]
        sim.step(velocity)
        ticks -= 1
    return sim.verdict()


def faults(verdict: Verdict) -> list[str]:
    """Return the failed expectations and the broken assumptions, by ground truth."""
    return [each.name for each in verdict.expectations if not each.held] + [b.assumption for b in verdict.breaches]
