"""No command asks a wheel for more than its motor accepts, and a simulated motor refuses one that does."""

from __future__ import annotations

import math
from dataclasses import replace

import numpy as np
import pytest
from user_program import drive, first, twist, world
from vehicles.burger_base import BurgerBase

from swarm_consensus.errors import InputError
from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.tracking.following import follow
from swarm_consensus.safety.gate import CommandGate
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.fingerprint import fingerprint_of
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

BURGER = presets()["turtlebot3"]
ALONE = ((0, 0),)


def placed(scenario):
    return place(scenario, np.random.default_rng(0))


def described(**keys):
    return world("own", ALONE, vehicles={"own": {"kind": "rover", **keys}})


def refusals(commands) -> int:
    base = BurgerBase()
    for forward, _, _, turn in commands:
        base.wheels(forward, turn)
    return base.refused


def test_stand_in_keeps_the_last_goal_of_the_wheel_that_is_too_fast():
    base = BurgerBase()
    assert base.wheels(0.1, 0.0) == pytest.approx([0.1, 0.1], abs=1e-3)
    assert base.wheels(0.15, 1.0) == pytest.approx([0.07, 0.1], abs=1e-3)  # 0.15 -+ 0.08 m/s
    assert base.refused == 1


def test_simulated_motor_keeps_its_last_goal_too():
    scenario = world("turtlebot3", ALONE)
    physics = KinematicWorld(scenario, placed(scenario))
    for forward, turn in [(0.1, 0.0)] + 40 * [(0.15, 1.0)]:
        physics.step(np.array([[forward, 0.0, 0.0, turn]]))
    truth = physics.truth()
    assert np.linalg.norm(truth.velocity[0]) == pytest.approx(0.085, abs=1e-3)  # the mean of 0.07 and 0.1 m/s


@pytest.mark.parametrize(("forward", "turn"), [(0.22, 0.0), (-0.2, 1.0), (0.1, -2.0), (0.0, 2.84)])
def test_gate_slows_a_command_down_to_the_wheel_limit(forward, turn):
    scenario = world("turtlebot3", ALONE)
    gate = CommandGate(agent_configs(scenario, placed(scenario))[0], [])
    gate.open(0)
    share = gate.share((forward, 0.0, 0.0), turn, 0)
    assert share * (abs(forward) + 0.08 * abs(turn)) == pytest.approx(0.209)


def test_tracking_command_keeps_its_arc():
    given = (0.0, np.array([0.03, 0.02, 0.0]), np.array([0.2, 0.1, 0.0]), 0.22, 0.55)
    free, limited = follow(replace(BURGER, wheel_speed=math.inf, track=0.0), *given), follow(BURGER, *given)
    assert BURGER.wheel_load(free.linear[0], free.yaw_rate) > 1.0
    assert BURGER.wheel_load(limited.linear[0], limited.yaw_rate) == pytest.approx(1.0)
    assert limited.yaw_rate / limited.linear[0] == pytest.approx(free.yaw_rate / free.linear[0])


def test_burger_accepts_every_command_on_the_way_to_a_goal_behind_it():
    scenario = world("turtlebot3", ALONE, 6, mission={"behaviour": "go_to", "goal_m": [-0.5, 0.3]})
    _, (log,) = drive(scenario, lambda *_: None)
    assert refusals(log.commands) == 0
    assert math.dist(log.poses[-1, :2], (-0.5, 0.3)) < 0.2


def test_users_command_is_slowed_down_on_its_arc():
    _, (log,) = drive(world("turtlebot3", ALONE, 3), first(lambda _: twist(0.2, 1.0)))
    assert refusals(log.commands) == 0
    assert log.commands[-1] == pytest.approx(0.209 / 0.28 * np.array([0.2, 0.0, 0.0, 1.0]))


def test_wheel_limit_leaves_the_fingerprint_of_stored_fleets():
    """The digest is that of release 0.6.0, whose preset had no wheel limit."""
    scenario = world("turtlebot3", ALONE)
    assert fingerprint_of(scenario, placed(scenario)).digest.hex() == "15f3d0c2593e4c93"


@pytest.mark.parametrize(
    ("keys", "limit"),
    [
        ({"speed_m_s": 0.2}, 0.209),
        ({"speed_m_s": 0.26}, math.inf),
        ({"speed_m_s": 0.26, "wheel_speed_m_s": 0.25}, 0.25),
    ],
)
def test_vehicle_that_is_faster_than_its_preset_does_not_inherit_the_limit(keys, limit):
    assert model_of(described(like="turtlebot3", **keys), "own").wheel_speed == limit


@pytest.mark.parametrize(
    ("keys", "words"),
    [
        ({"wheel_speed_m_s": 0.3}, "wheel_speed_m_s is given without track_m"),
        ({"track_m": 0.3}, "track_m is given without wheel_speed_m_s"),
        ({"wheel_speed_m_s": 0.3, "track_m": 3}, "track_m is 3, must be at most the body's diameter of 0.5 m"),
    ],
)
def test_incomplete_or_impossible_drive_is_refused(keys, words):
    with pytest.raises(InputError, match=words):
        described(like="turtlebot", **keys)
