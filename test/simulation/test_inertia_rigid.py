"""Vehicles that state their inertia, in the rigid-body worlds, match their vehicle models."""

from __future__ import annotations

import itertools
import math
from collections.abc import Sequence
from dataclasses import replace

import numpy as np
import pytest
from engines import BULLET, MUJOCO, build

from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.run.options import Physics
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Gust, Radio, Robot, Scenario, Sensors
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.airframe import DEFAULT, GRAVITY, airframe_of, hull_of
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.physics.rigid import PHYSICS_HZ
from swarm_consensus.simulation.physics.rover import Build, build_of
from swarm_consensus.simulation.physics.world import World
from swarm_consensus.utilities.arrays import Array

ENGINES = pytest.mark.parametrize("physics", [BULLET, MUJOCO])

# With another lag than its preset's, a vehicle has no published hardware, and responds as it states.
CRAZYFLIE, COPTER = replace(presets()["crazyflie"], lag=0.31), presets()["copter_450"]
TURTLEBOT, CAR = (replace(presets()[name], lag=0.21) for name in ("turtlebot", "outdoor_rover"))
STILL = [0.0, 0.0, 0.0, 0.0]


def robot(model: VehicleModel, x: float = 0.0, y: float = 0.0, z: float = 20.0, name: str = "a") -> PlacedRobot:
    position = np.array([x, y, z if model.dims == 3 else model.height])
    return PlacedRobot(name, "any", model, position, 0.0, model.speed, Sensors())


def given(gusts: Sequence[Gust] = ()) -> Scenario:
    return Scenario(
        file_version=1,
        name="test",
        bounds_m=[[-50, -50], [50, 50]],
        radio=Radio(range_m=100.0),
        robots=[Robot(vehicle="copter_450", name="unused", position_m=[0, 0, 2])],
        gusts=list(gusts),
        duration_s=10.0,
    )


def drive(here: World, commands: Sequence[Sequence[float]], seconds: float) -> Array:
    """Hold commands and return the true positions after every physics step, (steps, n, 3) m."""
    return np.concatenate([here.step(np.array(commands, dtype=float)) for _ in range(round(seconds * 20))])


@pytest.mark.release
@ENGINES
def test_multirotor_stopping_distance_matches_the_model(physics: Physics) -> None:
    # a copter of 0.7 m takes 0.16 s to tilt: it swings out if half its lag is much less than that
    kinds = [
        replace(kind, lag=lag + 0.2 * (kind is COPTER), braking=braking)
        for kind, lag, braking in itertools.product((CRAZYFLIE, COPTER), (0.15, 0.5), (2.0, 5.0))
    ]
    models = [CRAZYFLIE, COPTER, *kinds]
    here = build(physics, given(), [robot(model, y=3.0 * k, name=str(k)) for k, model in enumerate(models)])
    for told in ([1.0, 0.0, 0.0, 0.0], [2.5, 0.0, 0.0, 0.0], [0.6, 0.0, 0.8, 0.0]):
        drive(here, [told] * len(models), 5.0)
        start = here.truth().position
        path = drive(here, [STILL] * len(models), 6.0)
        speed = math.hypot(*told[:3])
        expected = np.array([model.stopping(speed) for model in models])
        way = np.linalg.norm(path - start, axis=2)
        np.testing.assert_allclose(way[-1], expected, rtol=0.02, atol=0.003)
        assert (way.max(axis=0) < expected + 0.05).all()


@pytest.mark.slow
@ENGINES
def test_rover_stopping_distance_matches_the_model(physics: Physics) -> None:
    models = [TURTLEBOT, CAR]
    here = build(physics, given(), [robot(model, y=3.0 * k, name=str(k)) for k, model in enumerate(models)])
    for speed in (0.3, 1.0):
        drive(here, [[speed, 0.0, 0.0, 0.0]] * 2, 4.0)
        start = here.truth().position
        drive(here, [STILL] * 2, 4.0)
        way = (here.truth().position - start)[:, 0]
        np.testing.assert_allclose(way, [model.stopping(speed) for model in models], atol=0.01)
    np.testing.assert_allclose(here.truth().position[:, 2], [TURTLEBOT.height, CAR.height], atol=0.002)
    assert here.contacts == []


@ENGINES
def test_a_crazyflie_has_the_parameters_of_its_firmware(physics: Physics) -> None:
    frame = airframe_of(CRAZYFLIE)
    assert (frame.mass, frame.arm, frame.torque) == pytest.approx((0.029, 0.046, 0.005964552), rel=1e-12)
    engine = build(physics, given(), [robot(CRAZYFLIE)])._engine
    push, turn = (0.01, 0.02, 0.03), (1e-5, 2e-5, 3e-5)
    engine.push([0], [(push, turn)])
    engine.advance()
    # from rest: m dv = (F - m g) dt, and I dw = M dt
    velocity, spin = np.split(np.array(engine.states[0][7:]), 2)
    np.testing.assert_allclose((velocity * PHYSICS_HZ + [0.0, 0.0, GRAVITY]) * 0.029, push, rtol=1e-6)
    np.testing.assert_allclose(spin * PHYSICS_HZ * [16.57e-6, 16.66e-6, 29.26e-6], turn, rtol=1e-3)


def test_the_default_vehicles_keep_their_bodies() -> None:
    assert airframe_of(VEHICLES["multirotor"]) is DEFAULT
    assert build_of(VEHICLES["rover"]) == Build()


@pytest.mark.parametrize("radius", [0.03, 0.075, 0.36, 1.5])
def test_bodies_of_any_size_fit_into_their_bounding_spheres(radius: float) -> None:
    for height in (0.0, 0.3 * radius, radius):
        across, tall = hull_of(replace(COPTER, radius=radius, height=height))
        assert math.hypot(across, 0.5 * tall) <= radius * (1.0 + 1e-12)
        assert airframe_of(replace(COPTER, radius=radius)).arm < across
    for model in (TURTLEBOT, CAR):
        build = build_of(model)
        side = 0.5 * (build.track + build.wheel_width)
        assert math.hypot(*build.chassis) <= model.radius
        assert math.hypot(side, build.wheel_drop + build.wheel_radius) <= model.radius


@ENGINES
def test_it_hovers_and_turns_on_the_spot(physics: Physics) -> None:
    here = build(physics, given(), [robot(CRAZYFLIE), robot(COPTER, y=3.0, name="b")])
    path = drive(here, [[0.0, 0.0, 0.0, 1.0]] * 2, 3.0)
    np.testing.assert_allclose(path, np.broadcast_to(path[0], path.shape), atol=0.02)
    np.testing.assert_allclose(here.truth().angular_velocity, [[0.0, 0.0, 1.0]] * 2, atol=0.01)


@pytest.mark.slow
@ENGINES
def test_gusts_move_it_as_in_the_kinematic_world(physics: Physics) -> None:
    robots = [robot(CRAZYFLIE), robot(COPTER, y=3.0, name="b"), robot(VEHICLES["multirotor"], y=6.0, name="c")]
    scenario = given([Gust(from_s=0.5, until_s=1.5, push_m_s2=[1.5, 0.0])])
    worlds = (build(physics, scenario, robots), KinematicWorld(scenario, robots))
    forces, formula = (drive(here, [STILL] * 3, 8.0) for here in worlds)
    assert (formula.max(axis=0)[:2, 0] > 0.25).all()  # they drift,
    assert (np.abs(forces[-1, :2, 0]) < 0.05).all()  # and return
    np.testing.assert_allclose(forces, formula, atol=0.07)


@pytest.mark.slow
@ENGINES
def test_a_vehicle_outlives_its_node_and_its_contacts_count(physics: Physics) -> None:
    model = replace(COPTER, silence=0.5)
    here = build(physics, given(), [robot(model), robot(CRAZYFLIE, x=6.5, name="b"), robot(CAR, y=9.0, name="r")])
    drive(here, [[1.0, 0.0, 0.0, 0.0], STILL, [1.0, 0.0, 0.0, 0.0]], 4.0)
    start = here.truth().position
    for index in range(3):
        here.set_power(index, on=False)
    drive(here, [STILL] * 3, 4.0)
    rest = here.truth().position
    ways = [0.5 + model.stopping(1.0), 0.0, CAR.silence + CAR.stopping(1.0)]
    np.testing.assert_allclose((rest - start)[:, 0], ways, atol=0.03)
    np.testing.assert_allclose(rest[:2, 2], 20.0, atol=0.01)
    here.set_power(1, on=True)
    drive(here, [STILL] * 3, 1.0)
    np.testing.assert_allclose(here.truth().position, rest, atol=0.01)
    assert here.contacts == []
    drive(here, [STILL, [-1.0, 0.0, 0.0, 0.0], STILL], 2.5)
    assert {(contact.first, contact.second) for contact in here.contacts} == {("a", "b")}
