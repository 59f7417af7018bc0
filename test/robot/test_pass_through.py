"""Commands pass unchanged while no constraint is active, and never pass where they would break one."""

from __future__ import annotations

import math

import numpy as np
import pytest
from experiments import hostile_commands
from hypothesis import given, settings
from hypothesis import strategies as st
from user_program import drive, first, twist, world

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, TickInput, VelocityCommand
from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.tracking.following import Traits, VehiclePose, rest_point_of
from swarm_consensus.robot.tracking.pass_through import PassThrough
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place

VEHICLES = ("rover", "turtlebot", "jackal", "multirotor", "copter_450")
WALL = {"obstacles": [{"polygon_m": [[2, -6], [3, -6], [3, 6], [2, 6]], "height_m": 10}]}
ANGLE, UNIT = st.floats(-math.pi, math.pi), st.floats(-1, 1)
CONFIGS = {}


def config_of(vehicle):
    if vehicle not in CONFIGS:
        scenario = world(vehicle)
        CONFIGS[vehicle] = agent_configs(scenario, place(scenario, np.random.default_rng(0)))[0]
    return CONFIGS[vehicle]


def filter_at_rest(config, heading, constraints, wanted, ticks):
    """Return what passes in the last of several ticks for a vehicle that stands at its setpoint."""
    turn = np.array([0, 0, math.sin(heading / 2), math.cos(heading / 2)])
    pose, traits = VehiclePose(Odometry(0, np.zeros(3), turn, np.zeros(3), np.zeros(3))), Traits(config.vehicle)
    through, rests = PassThrough(config, traits), rest_point_of(traits, pose)
    for tick in range(ticks):
        through.begin(tick, pose, rests, rests, config.vehicle.speed, None)
        passed = through.filtered(wanted, constraints)
    return passed


def largest_excess(config, heading, constraints, command):
    """Return by how much a command breaks a constraint while the vehicle keeps it, m/s."""
    forward, left, up = command.linear
    left += config.vehicle.offset * command.yaw_rate
    angles = heading + command.yaw_rate * np.linspace(0, config.period + config.vehicle.silence, 50)
    x, y = forward * np.cos(angles) - left * np.sin(angles), forward * np.sin(angles) + left * np.cos(angles)
    return max([(row.x * x + row.y * y + row.z * up).max() - row.bound for row in constraints.rows], default=0.0)


@pytest.mark.release
@settings(deadline=None, max_examples=300)
@given(
    vehicle=st.sampled_from(VEHICLES),
    heading=ANGLE,
    rows=st.lists(st.tuples(ANGLE, st.sampled_from([0.0, 0.0, 0.5]), st.floats(0, 1)), max_size=4),
    wanted=st.tuples(UNIT, UNIT, UNIT, UNIT),
    ticks=st.sampled_from([1, 25]),  # after 20, a blocked rover leaves its arc
)
def test_what_passes_keeps_every_constraint_until_the_command_timeout(vehicle, heading, rows, wanted, ticks):
    config = config_of(vehicle)
    model = config.vehicle
    constraints = Constraints(model.dims, model.speed)
    for angle, slope, share in rows:
        bound = 0.0 if slope else share * model.speed
        constraints.add(math.cos(angle), math.sin(angle), 0.0, slope, bound, Limit("fence"))
    command = VelocityCommand(2 * model.speed * np.array(wanted[:3]), 2 * model.yaw_rate * wanted[3])
    passed = filter_at_rest(config, heading, constraints, command, ticks)
    if passed is None:  # the tracking controller takes over
        assert model.dims == 3
        assert constraints.rows
        return
    assert largest_excess(config, heading, constraints, passed.command) <= 1e-8
    assert np.linalg.norm(passed.command.linear) <= model.speed + 1e-9
    assert abs(passed.command.yaw_rate) <= model.yaw_rate + 1e-9
    assert np.linalg.norm(passed.velocity) <= model.speed + 1e-9
    assert all(np.dot((row.x, row.y, row.z), passed.velocity) <= row.bound + 1e-8 for row in constraints.rows)


def test_arc_into_a_wall_is_slowed_although_the_heading_is_parallel_to_it():
    config, constraints = config_of("jackal"), Constraints(2, 1.0)
    constraints.add(0.0, 1.0, 0.0, 0.0, 0.2, Limit("fence"))
    wanted = VelocityCommand(np.array([0.8, 0.0, 0.0]), 1.5)
    assert largest_excess(config, 0.0, constraints, wanted) > 0.3
    command = filter_at_rest(config, 0.0, constraints, wanted, 1).command
    assert 0.2 < command.linear[0] < 0.3  # 0.2 / sin(1.5 rad/s * 0.55 s) = 0.27
    assert command.yaw_rate / command.linear[0] == pytest.approx(1.5 / 0.8)


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("vehicle", VEHICLES)
def test_unconstrained_command_is_the_output_of_the_same_tick(vehicle):
    model = presets()[vehicle]
    speed, rate, side = 0.7 * model.speed, 0.5 * min(model.yaw_rate, 2.0), 0.3 * model.speed * (model.dims == 3)
    steps = [(0, 0), (speed, 0), (-speed, 0), (0, rate), (0, -rate), (speed, rate, side, -side), (-speed, rate), (0, 0)]
    _, (robot, *_) = drive(world(vehicle, duration=12), first(lambda time: twist(*steps[int(time / 1.5)])))
    np.testing.assert_array_equal(robot.commands[10:], robot.inputs[10:])
    assert not any(status.active for status in robot.statuses[10:])


@pytest.mark.slow
def test_excess_speed_is_cut_along_the_arc_and_reported():
    _, (robot, *_) = drive(world(duration=4), first(lambda _: twist(0.9, 0.6)))
    forward, _, _, turn = robot.commands[40:].T
    assert 0.28 < np.median(forward) <= forward.max() <= 0.3
    np.testing.assert_allclose(turn / forward, 0.6 / 0.9)
    assert all("speed" in status.active for status in robot.statuses[40:])


@pytest.mark.slow
def test_step_to_the_speed_limit_is_corrected_once_and_never_upwards():
    _, (robot, *_) = drive(world("jackal", duration=9), first(lambda time: twist(float(time > 1))))
    assert robot.commands[25:, 0].max() == 1.0
    assert any("tracking" in status.active for status in robot.statuses[25:100])
    assert (robot.commands[100:, 0] == 1.0).all()


@pytest.mark.parametrize("then", [0.0, -1.0])
def test_stop_or_reversal_during_a_correction_is_obeyed_at_once(then):
    _, (robot, *_) = drive(world("jackal", duration=3), first(lambda time: twist(then if time > 2.2 else time > 1)))
    assert "tracking" in robot.statuses[44].active
    assert (robot.commands[45:52, 0] == then).all()


@pytest.mark.parametrize(("speed", "fault"), [(-165.0, "165.0 m/s, must be at most 2.0"), (math.nan, "not finite")])
def test_implausible_twist_at_the_start_does_not_displace_the_setpoint(speed, fault):
    agent = Agent(config_of("jackal"))
    for tick, forward in enumerate([speed, 0.0]):
        odometry = Odometry(tick, np.array([0, 0, 0.125]), np.eye(4)[3], np.array([forward, 0, 0]), np.zeros(3))
        status = agent.tick(TickInput(tick, odometry, (), external=twist(0.5))).status
        assert (fault in status.mode) == (tick == 0)
    np.testing.assert_allclose(status.reference[:2], 0.0)


@pytest.mark.slow
def test_sudden_reversals_at_full_speed_are_not_taken_for_a_stall():
    _, (robot, *_) = drive(world("jackal", duration=8), first(lambda time: twist((-1) ** int(time / 2))))
    assert all(status.reason is not Reason.BLOCKED for status in robot.statuses)


@pytest.mark.slow
@pytest.mark.parametrize("sign", [1, -1])
def test_rover_slows_along_its_arc_before_a_wall(sign):
    wall = {"obstacles": [{"polygon_m": [[sign * x, y] for x, y in WALL["obstacles"][0]["polygon_m"]], "height_m": 1}]}
    verdict, (robot, *_) = drive(world(duration=10, **wall), first(lambda _: twist(sign * 0.25, 0.02)))
    speeds, turns = sign * robot.commands[:, 0], robot.commands[:, 3]
    slowed = (speeds < 0.24) & (speeds > 0.07) & (np.arange(len(speeds)) > 20)
    assert slowed.sum() > 5
    np.testing.assert_allclose(turns[slowed] / speeds[slowed], 0.02 / 0.25)
    assert verdict.held
    assert speeds[-1] < 0.01
    assert 1.55 < sign * robot.poses[-1, 0] < 1.75  # the wall less a radius of 0.25 m, and at most 0.2 m more
    assert "obstacle 1" in robot.statuses[-1].active


@pytest.mark.slow
@pytest.mark.parametrize("vehicle", ["turtlebot", "rover"])
def test_rover_at_a_wall_turns_on_the_spot_and_backs_out(vehicle):
    def program(time):
        return twist(0.25) if time < 10 else twist(0, 0.5) if time < 11 else twist(-0.25)

    _, (robot, *_) = drive(world(vehicle, duration=13, **WALL), first(program))
    assert robot.poses[220, 3] - robot.poses[200, 3] > 0.25
    assert robot.poses[-1, 0] < robot.poses[220, 0] - 0.3


@pytest.mark.release
@pytest.mark.parametrize("vehicle", ["turtlebot", "rover", "crazyflie"])
def test_robot_that_meets_a_wall_at_a_slant_continues_along_it(vehicle):
    scenario = world(vehicle, places=[(1, -3), (-5, 8), (-5, -8)], duration=16, **WALL)
    verdict, (robot, *_) = drive(scenario, first(lambda time: twist(0, 0.5) if time < 2 else twist(0.25)))
    assert verdict.held
    assert robot.poses[-1, 1] - robot.poses[-100, 1] > 0.8  # of 1.25 m that were commanded


@pytest.mark.release
@pytest.mark.parametrize("seed", range(4))
def test_hostile_commands_cause_no_contact_and_lose_no_link(seed):
    assert hostile_commands.hostile_run(seed).held
    assert not hostile_commands.hostile_run(seed, hostile_commands.Unfiltered).held
