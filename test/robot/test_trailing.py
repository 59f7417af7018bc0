"""Vehicles with inertia or a command timeout: tracking error and altitude limits."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

import numpy as np
import pytest

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import TickInput
from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.tracking.odometry_checks import carried_off
from swarm_consensus.safety.config import Peer
from swarm_consensus.scenario import Radio, Robot, Scenario, Sensors
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.sensors import OdometrySensor

Orders = Callable[..., AgentConfig]


@pytest.mark.parametrize(("tracking", "stands"), [(0.5, True), (1.5, False)])
def test_tracking_error_within_the_vehicle_bound_does_not_stop_the_robot(
    orders: Orders, tracking: float, stands: bool
) -> None:
    config = orders(vehicle=replace(presets()["copter_450"], tracking=tracking))
    assert bool(carried_off(1.2, config)) is stands


def altitudes(orders: Orders, height: float, ignorant: bool) -> np.ndarray:
    """Return the altitudes, (steps,) m, of a copter that is sent far outside its band of 2 to 18 m."""
    copter = presets()["copter_450"]
    scenario = Scenario(
        file_version=1,
        name="shaft",
        bounds_m=[[-50, -50], [50, 50]],
        radio=Radio(range_m=100.0),
        robots=[Robot(vehicle="copter_450", name="r0", position_m=[0, 0, 10])],
        duration_s=20.0,
    )
    start = PlacedRobot("r0", "any", copter, np.array([0.0, 0.0, 10.0]), 0.0, copter.speed, Sensors())
    here = KinematicWorld(scenario, [start])
    seen = replace(copter, lag=0.0, braking=np.inf, silence=0.0) if ignorant else copter
    peer = Peer("r0", seen.radius, seen.reach, seen.speed, trails=not ignorant, silence=seen.silence)
    goal = np.array([0.0, 0.0, height])
    robot = Agent(orders(count=1, vehicle=seen, roster=(peer,), altitude=(2.0, 18.0), goal=goal))
    sensors, found = OdometrySensor([start], np.random.default_rng(0)), []
    for tick in range(400):
        command = robot.tick(TickInput(tick, sensors.measure(here.truth(), tick)[0], ())).command
        found.append(here.step(np.array([[*command.linear, command.yaw_rate]]))[:, 0, 2])
    return np.concatenate(found)


@pytest.mark.slow
@pytest.mark.parametrize("height", [-50.0, 50.0])
def test_vehicle_with_inertia_stays_within_the_altitude_band(orders: Orders, height: float) -> None:
    flown, careless = altitudes(orders, height, ignorant=False), altitudes(orders, height, ignorant=True)
    assert 2.0 <= flown.min() <= flown.max() <= 18.0
    assert abs(flown[-1] - 10.0) > 6.0  # it did move towards the goal
    assert careless.min() < 2.0 or careless.max() > 18.0
