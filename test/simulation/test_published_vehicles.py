"""The vehicles that follow their makers' values, and the air around multirotors."""

from __future__ import annotations

import math

import numpy as np
import pytest
from engines import BULLET, MUJOCO, build

import swarm_consensus as sc
from swarm_consensus.robot.presets import presets
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.physics.airflow import Airflow
from swarm_consensus.simulation.physics.airframe import CRAZYFLIE, GRAVITY
from swarm_consensus.simulation.physics.crazyflie import CrazyflieControl
from swarm_consensus.simulation.physics.rotors import Rotors

ENGINES = pytest.mark.parametrize("physics", [BULLET, MUJOCO])
STILL = [0.0, 0.0, 0.0, 0.0]
WEIGHT = 0.029 * GRAVITY  # N


def content(vehicle, *positions, **keys):
    return {
        "file_version": 1,
        "name": "test",
        "bounds_m": [[-20, -20], [20, 20]],
        "radio": {"range_m": 100},
        "robots": [{"name": f"r{k}", "vehicle": vehicle, "position_m": each} for k, each in enumerate(positions)],
        "duration_s": 10,
    } | keys


def world(physics, vehicle, *positions):
    scenario = parse_values(content(vehicle, *positions))
    return build(physics, scenario, place(scenario, np.random.default_rng(0)))


def drive(here, commands, seconds):
    return np.concatenate([here.step(np.array(commands, dtype=float)) for _ in range(round(seconds * 20))])


def at_rest(x, y, z):
    return [x, y, z, 0.0, 0.0, 0.0, 1.0, *[0.0] * 6]


def hover_force(*others, height=5.0, power=True):
    """Return the force on a Crazyflie at hover thrust beside its weight, N, with others at some offsets."""
    states = [at_rest(0.0, 0.0, height), *(at_rest(x, y, height + z) for x, y, z in others)]
    air, rotors = Airflow(list(range(len(states))), [CRAZYFLIE] * len(states)), Rotors(CRAZYFLIE)
    air.look_ahead(states, 0.05)
    air.act_on(0, rotors, states, [True] + [power] * len(others))
    return rotors.wrench(states[0], (WEIGHT / 4,) * 4)[0][2] - WEIGHT


def test_the_force_of_downwash_is_that_of_the_published_jet():
    # U = 4.16 m/s. At a depth of 0.35 m, or 3.8 spans, the jet has 4.37 m/s on its axis and 3.08 m/s at the rotors.
    # They lose 0.07 s/m of their thrust, and the drag at 4 x 1,571 rad/s is 0.0065 N s/m.
    assert hover_force((0, 0, 0.35)) == pytest.approx(-0.07 * 3.08 * WEIGHT - 0.0065 * 4.37, rel=0.02)


def test_there_is_no_downwash_beside_or_above_a_multirotor_or_below_one_without_power():
    for force in (hover_force((0.55, 0, 0.35)), hover_force((0, 0, -0.35)), hover_force((0, 0, 0.35), power=False)):
        assert abs(force) < 0.001 * WEIGHT


@pytest.mark.parametrize("height", [0.05, 0.1, 0.3])
def test_the_ground_effect_is_that_of_the_published_model(height):
    assert hover_force(height=height) == pytest.approx(11.37 * (0.02313 / (4 * height)) ** 2 * WEIGHT)


def test_thrust_lags_behind_its_command_and_ends_at_its_limit():
    control = CrazyflieControl(0.0, 1 / 240)
    control.command(0.0, 0.0, 9.0, 0.0)
    thrusts = [control.thrusts(at_rest(0.0, 0.0, 5.0))[0] for _ in range(240)]
    assert thrusts[23] == pytest.approx(0.12 - (0.12 - WEIGHT / 4) * math.exp(-11.53 * 0.1))
    assert thrusts[-1] == pytest.approx(0.12, rel=1e-4)


@ENGINES
def test_a_crazyflie_stops_as_its_velocity_loop_makes_it(physics):
    here = world(physics, "crazyflie", [0, 0, 2])
    drive(here, [[0.5, 0, 0, 0]], 2.0)
    start = here.truth()
    path = drive(here, [STILL], 2.0)
    # 25 degrees of tilt per m/s take 4.28 m/s from the speed for each metre that it travels; drag takes 0.2 more
    assert path[-1, 0, 0] - start.position[0, 0] == pytest.approx(start.velocity[0, 0] / 4.48, rel=0.1)
    assert path[:, 0, 0].max() - start.position[0, 0] < presets()["crazyflie"].stopping(0.5)


@ENGINES
def test_a_crazyflie_tilts_by_at_most_about_20_degrees(physics):
    here = world(physics, "crazyflie", [0, 0, 2])
    drive(here, [[9.0, 0, 0, 0]], 1.5)
    assert math.degrees(2 * math.asin(here.truth().orientation[0, 1])) == pytest.approx(20, abs=1.5)


@pytest.mark.slow
@ENGINES
@pytest.mark.parametrize("speed", [0.2, 0.5])
def test_a_crazyflie_sinks_when_another_passes_overhead(physics, speed):
    here = world(physics, "crazyflie", [0, 0, 2], [-1, 0, 2.35])
    path = drive(here, [STILL, [speed, 0, 0, 0]], 2.0 / speed)
    # The impulse of the jet is made up for by the vertical loop, with 6.3 N s/m per kg and an integral term.
    offsets = np.linspace(-0.4, 0.4, 81)
    impulse = -np.mean([hover_force((x, 0, 0.35)) for x in offsets]) * 0.8 / speed
    assert 0.4 < (2.0 - path[:, 0, 2].min()) / (impulse / (6.3 * 0.029)) < 1.1
    assert np.ptp(path[:, 1, 2]) < 0.01


def flown(physics, vehicle, starts, goals, **keys):
    mission = {"behaviour": "go_to", "goals_m": {f"r{k}": goal for k, goal in enumerate(goals)}}
    with sc.Simulation(content(vehicle, *starts, mission=mission, duration_s=6, **keys), physics=physics) as sim:
        verdict = sim.run()
        assert (verdict.metrics["contacts"], list(verdict.breaches)) == (0, [])
        return sim.series()["path"]


@pytest.mark.slow
@ENGINES
def test_the_shield_takes_a_crazyflie_around_another_instead_of_over_it(physics):
    path = flown(physics, "crazyflie", [[0, 0, 1.2], [-1, 0, 1.55]], [[0, 0, 1.2], [1, 0, 1.55]])
    assert path[-1, 1, 0] > 0.8
    assert np.linalg.norm(path[:, 0, :2] - path[:, 1, :2], axis=1).min() > 0.5  # where the jet has no force


@pytest.mark.slow
@pytest.mark.release_after(1)
@ENGINES
@pytest.mark.parametrize(
    ("vehicle", "gap"),
    [({"like": "crazyflie"}, 0.86), ({"like": "multirotor"}, 0.56), ({"like": "copter_450"}, 1.75)],
)
def test_downwash_breaks_no_bound_in_a_stack_of_three_at_its_least_spacing(physics, vehicle, gap):
    stack = [[0, 0, 1.5 + gap * level] for level in range(3)]
    keys = {"vehicles": {"v": {"kind": "multirotor"} | vehicle}, "control": {"stacked_flight": True}}
    path = flown(physics, "v", stack, stack, altitude_m=[0.4, 9], **keys)
    assert path[:, 0, 2].min() < 1.48  # it is in the jet


@pytest.mark.slow
@ENGINES
@pytest.mark.parametrize(("vehicle", "limit"), [("turtlebot", 0.9), ("jackal", 2.0), ("outdoor_rover", 1.0)])
def test_a_rover_stops_at_the_limit_of_its_drive_controller_and_within_its_model(physics, vehicle, limit):
    model, here = presets()[vehicle], world(physics, vehicle, [0, 0])
    drive(here, [[model.speed, 0, 0, 0]], 1.5)
    start = here.truth().position[0, 0]
    way = drive(here, [STILL], 1.5)[:, 0, 0].max() - start
    assert way == pytest.approx(model.speed**2 / (2 * limit), abs=0.005)
    assert way < model.stopping(model.speed)


@pytest.mark.slow
@ENGINES
@pytest.mark.parametrize("vehicle", ["rover", "table_top"])
def test_a_rover_that_stands_does_not_creep(physics, vehicle):
    here = world(physics, vehicle, [0, 0])
    drive(here, [[0.2, 0, 0, 0]], 1.0)
    drive(here, [STILL], 2.0)
    assert np.ptp(drive(here, [STILL], 10.0), axis=0).max() < 0.001
