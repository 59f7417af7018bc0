"""Vehicles with inertia in the kinematic world: stopping distances, command timeouts and gusts."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace

import numpy as np
import pytest

from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import ControlSection, Gust, Obstacle, Radio, Robot, Scenario, Sensors
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.utilities.arrays import Array

COPTER, CAR = presets()["copter_450"], presets()["outdoor_rover"]
RATE = 20  # control periods a second


def robot(model: VehicleModel, x: float = 0.0, y: float = 0.0, z: float = 20.0, name: str = "a") -> PlacedRobot:
    position = np.array([x, y, z if model.dims == 3 else model.height])
    return PlacedRobot(name, "any", model, position, 0.0, model.speed, Sensors())


def world(
    *robots: PlacedRobot, gusts: Sequence[Gust] = (), obstacles: Sequence[Obstacle] = (), rate: int = RATE
) -> KinematicWorld:
    scenario = Scenario(
        file_version=1,
        name="test",
        bounds_m=[[-500, -500], [500, 500]],
        radio=Radio(range_m=100.0),
        robots=[Robot(vehicle="copter_450", name="unused", position_m=[0, 0, 2])],
        control=ControlSection(rate_hz=rate),
        gusts=list(gusts),
        obstacles=list(obstacles),
        duration_s=10.0,
    )
    return KinematicWorld(scenario, robots)


def drive(here: KinematicWorld, commands: Sequence[Sequence[float]], seconds: float, rate: int = RATE) -> Array:
    """Hold commands and return the true positions after every physics step, (steps, n, 3) m."""
    return np.concatenate([here.step(np.array(commands, dtype=float)) for _ in range(round(seconds * rate))])


STILL = [0.0, 0.0, 0.0, 0.0]


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("rate", [5, 20])
@pytest.mark.parametrize("kind", [COPTER, CAR])
def test_stopping_distance_matches_the_vehicle_model(kind: VehicleModel, rate: int) -> None:
    rng = np.random.default_rng(rate)
    count = 100
    lags = np.where(rng.random(count) < 0.1, 0.0, rng.uniform(0.0, 0.8, count))
    brakings = np.where(rng.random(count) < 0.1, math.inf, rng.uniform(1.0, 8.0, count))
    models = [replace(kind, lag=lag, braking=braking) for lag, braking in zip(lags, brakings, strict=True)]
    models = [model if model.trails else replace(model, lag=0.1) for model in models]
    speeds = rng.uniform(0.05, 5.0, count)
    ways = rng.normal(size=(count, 3)) if kind.dims == 3 else np.tile([1.0, 0.0, 0.0], (count, 1))
    ways /= np.linalg.norm(ways, axis=1, keepdims=True)
    here = world(*(robot(model, y=4.0 * k, z=200.0, name=str(k)) for k, model in enumerate(models)), rate=rate)
    told = np.column_stack((speeds[:, None] * ways, np.zeros(count)))
    drive(here, told, 15.0, rate)
    start = here.truth().position
    path = drive(here, np.zeros((count, 4)), 15.0, rate) - start
    expected = [model.stopping(speed) for model, speed in zip(models, speeds, strict=True)]
    np.testing.assert_allclose(path[-1], np.array(expected)[:, None] * ways, rtol=1e-6, atol=1e-6)
    assert np.diff(np.einsum("snd,nd->sn", path, ways), axis=0).min() > -1e-9  # no vehicle reverses


def test_a_copter_stops_like_arducopter() -> None:
    # measured in guided flight with default parameters: from 0.5, 1, 2, 3 and 5 m/s, m
    speeds, measured = [0.5, 1.0, 2.0, 3.0, 5.0], [0.31, 0.70, 1.70, 3.06, 7.04]
    here = world(*(robot(COPTER, y=5.0 * k, name=str(k)) for k in range(5)))
    drive(here, [[speed, 0.0, 0.0, 0.0] for speed in speeds], 10.0)
    start = here.truth().position
    drive(here, [STILL] * 5, 10.0)
    np.testing.assert_allclose((here.truth().position - start)[:, 0], measured, rtol=0.03)


def test_a_copter_turns_round_like_arducopter() -> None:
    # measured after a reversed command at 1, 2 and 3 m/s: position lag, m, and time until it reverses, s
    speeds, measured, half = np.array([1.0, 2.0, 3.0]), [1.66, 4.71, 9.38], [0.74, 1.10, 1.50]
    here = world(*(robot(COPTER, y=5.0 * k, name=str(k)) for k in range(3)))
    drive(here, [[-speed, 0.0, 0.0, 0.0] for speed in speeds], 10.0)
    start = here.truth().position[:, 0]
    path = drive(here, [[speed, 0.0, 0.0, 0.0] for speed in speeds], 10.0)[..., 0]
    np.testing.assert_allclose(start + 10.0 * speeds - path[-1], measured, rtol=0.06)
    np.testing.assert_allclose(np.argmin(path, axis=0) / 240, half, atol=0.2)


def test_a_command_takes_effect_after_a_dead_time_and_then_gradually() -> None:
    here = world(robot(COPTER))
    path = drive(here, [[3.0, 0.0, 0.0, 0.0]], 10.0)[:, 0, 0]
    dead = int(0.5 * COPTER.lag * 240)
    assert (path[:dead] == 0.0).all()
    assert path[dead] > 0.0
    speed = np.diff(path[::12]) * 20
    assert 0.7 * COPTER.braking < np.diff(speed).max() * 20 < COPTER.braking


def test_a_rover_turns_as_its_steered_point_moves() -> None:
    here = world(robot(CAR))
    rate = 0.8
    drive(here, [[0.0, 0.0, 0.0, rate]], 10.0)
    start = heading_of(here.truth().orientation[0])
    drive(here, [STILL], 10.0)
    turned = (heading_of(here.truth().orientation[0]) - start) % (2 * math.pi)
    assert turned * CAR.lookahead == pytest.approx(CAR.stopping(rate * CAR.lookahead), rel=1e-6)
    np.testing.assert_allclose(here.truth().position[0, :2], 0.0, atol=1e-12)  # on the spot


def test_a_rover_with_inertia_drives_arcs() -> None:
    here = world(robot(CAR))
    path = drive(here, [[0.5, 0.0, 0.0, 0.5]], 20.0)[1200:, 0, :2]
    # v / w = 1 m: a circle whose diameter the path spans
    np.testing.assert_allclose(path.max(axis=0) - path.min(axis=0), 2.0, rtol=1e-4)


@pytest.mark.parametrize("model", [COPTER, CAR])
@pytest.mark.parametrize("silence", [0.0, 0.3, 1.33])
def test_a_vehicle_whose_node_dies_stops_after_its_command_timeout(model: VehicleModel, silence: float) -> None:
    model = replace(model, silence=silence)
    here = world(robot(model))
    drive(here, [[1.0, 0.0, 0.0, 0.0]], 8.0)
    start = here.truth().position[0]
    here.set_power(0, on=False)
    drive(here, [STILL], 8.0)
    rest = here.truth().position[0]
    np.testing.assert_allclose(rest - start, [silence + model.stopping(1.0), 0.0, 0.0], rtol=0.015)
    assert np.linalg.norm(here.truth().velocity[0]) < 1e-6
    here.set_power(0, on=True)
    drive(here, [STILL], 1.0)
    np.testing.assert_allclose(here.truth().position[0], rest, atol=1e-4)
    drive(here, [[-1.0, 0.0, 0.0, 0.0]], 3.0)
    assert here.truth().position[0, 0] < rest[0] - 1.0  # it follows commands again
    assert here.contacts == []


def test_commands_resume_at_once_before_the_timeout() -> None:
    here = world(robot(replace(COPTER, silence=3.0)))
    drive(here, [[1.0, 0.0, 0.0, 0.0]], 8.0)
    here.set_power(0, on=False)
    drive(here, [STILL], 1.0)
    here.set_power(0, on=True)
    start = here.truth().position[0, 0]
    drive(here, [STILL], 10.0)
    assert here.truth().position[0, 0] - start == pytest.approx(COPTER.stopping(1.0), rel=1e-6)


def test_an_autopilot_without_inertia_outlives_its_node_too() -> None:
    model = replace(presets()["multirotor"], silence=0.5)
    here = world(robot(model))
    drive(here, [[1.0, 0.0, 0.0, 0.0]], 3.0)
    start = here.truth().position[0]
    here.set_power(0, on=False)
    drive(here, [STILL], 5.0)
    # half a second at 1 m/s and the lag of 0.15 s, less a step's share
    np.testing.assert_allclose(here.truth().position[0] - start, [0.65, 0.0, 0.0], atol=0.01)


def test_contact_with_a_vehicle_whose_node_died_is_counted() -> None:
    here = world(robot(COPTER, name="dead"), robot(COPTER, x=5.0, name="late"))
    here.set_power(0, on=False)
    here.set_power(1, on=False)  # also when neither node lives: both still fly
    drive(here, [STILL, STILL], 1.0)
    assert here.contacts == []
    here.set_power(1, on=True)
    drive(here, [STILL, [-1.0, 0.0, 0.0, 0.0]], 6.0)
    assert [(contact.first, contact.second) for contact in here.contacts] == [("dead", "late")]


def test_a_vehicle_that_goes_on_into_a_wall_touches_it() -> None:
    wall = Obstacle(polygon_m=[[9.0, -5.0], [10.0, -5.0], [10.0, 5.0], [9.0, 5.0]], height_m=30.0)
    here = world(robot(replace(COPTER, silence=3.0)), obstacles=(wall,))
    drive(here, [[1.0, 0.0, 0.0, 0.0]], 8.0)
    assert here.contacts == []
    here.set_power(0, on=False)
    drive(here, [STILL], 5.0)
    assert [(contact.first, contact.second) for contact in here.contacts] == [("a", "obstacle_0")]


def test_a_multirotor_drifts_in_a_gust_and_returns() -> None:
    gust = Gust(from_s=1.0, until_s=2.0, push_m_s2=[0.0, 1.5])
    here = world(robot(COPTER), gusts=(gust,))
    path = drive(here, [STILL], 10.0)[:, 0]
    assert (path[: 240 - 1] == path[0]).all()
    strayed = path[:, 1].max()
    # with tau = 0.53 s and a place loop of gain 1 / 4 tau, both poles are at -1 / 2 tau: a push of one second gives
    # s = 4 tau^2 p (f(t) - f(t - 1 s)), f(t) = 1 - (1 + t / 2 tau) e^(-t / 2 tau), which is 0.564 m at the most
    assert strayed == pytest.approx(0.564, abs=0.002)
    assert path[:, 1].min() >= 0.0
    assert path[-1, 1] < 0.02
    np.testing.assert_array_equal(path[:, 2], 20.0)


def test_gusts_add_up_and_have_three_directions() -> None:
    one = Gust(from_s=0.0, until_s=1.0, push_m_s2=[1.0, 0.0, 0.5])
    single = drive(world(robot(COPTER), gusts=(one,)), [STILL], 2.0)[:, 0] - [0.0, 0.0, 20.0]
    double = drive(world(robot(COPTER), gusts=(one, one)), [STILL], 2.0)[:, 0] - [0.0, 0.0, 20.0]
    np.testing.assert_allclose(double, 2.0 * single, atol=1e-9)
    np.testing.assert_allclose(single[:, 2], 0.5 * single[:, 0], atol=1e-9)


def test_gusts_do_not_affect_rovers_or_vehicles_without_inertia() -> None:
    gust = Gust(from_s=0.0, until_s=2.0, push_m_s2=[3.0, 3.0])
    here = world(robot(CAR), robot(presets()["multirotor"], x=5.0, name="b"), gusts=(gust,))
    path = drive(here, [STILL, STILL], 3.0)
    assert (path == path[0]).all()


def test_a_vehicle_with_inertia_does_not_change_the_motion_of_others() -> None:
    plain = [robot(presets()["multirotor"], name="m"), robot(presets()["rover"], y=9.0, name="r")]
    heavy = [robot(COPTER, y=20.0, name="c"), robot(CAR, y=30.0, name="t")]
    alone, mixed = world(*plain), world(heavy[0], *plain, heavy[1])
    for tick in range(100):
        wave = [0.5, 0.3 * math.sin(0.1 * tick), 0.2 * math.cos(0.2 * tick), math.sin(0.3 * tick)]
        if tick == 60:
            alone.set_power(0, on=False)
            mixed.set_power(1, on=False)
        np.testing.assert_array_equal(drive(alone, [wave] * 2, 0.05), drive(mixed, [wave] * 4, 0.05)[:, 1:3])
    np.testing.assert_array_equal(alone.truth().velocity, mixed.truth().velocity[1:3])
    np.testing.assert_array_equal(alone.truth().orientation, mixed.truth().orientation[1:3])


def test_a_copter_whose_battery_is_empty_falls_though_its_autopilot_outlives_its_node() -> None:
    here = world(robot(COPTER), robot(COPTER, x=5.0, name="b"))
    here.set_power(0, False)
    here.run_dry(1)
    path = drive(here, [[0.0] * 4] * 2, 4.0)
    assert path[-1, 0, 2] == pytest.approx(20.0, abs=0.01)
    assert path[-1, 1, 2] == COPTER.height
