"""Whatever makes a command, the vehicle gets it only in time, within its bounds, and while it may be driven."""

from __future__ import annotations

import math

import pytest
from safety.lone_shield import EAST, LoneShield

from swarm_consensus.safety.reasons import ALONE, ActiveStop
from swarm_consensus.safety.shield import SetpointFollower
from swarm_consensus.safety.vehicle import RESERVE

SLOW = (0.1, 0.0, 0.0)


@pytest.fixture
def robot():
    robot = LoneShield()
    robot.run(3, EAST)
    return robot


def test_no_command_passes_before_the_first_step():
    assert LoneShield().shield.gate.share(SLOW, 0.0, 0) == 0.0


@pytest.mark.parametrize(("late", "share"), [(-1, 0.0), (0, 1.0), (1, 0.0)])
def test_command_passes_only_in_the_period_of_its_step(robot, late, share):
    assert robot.shield.gate.share(SLOW, 0.1, robot.tick + late) == share


@pytest.mark.parametrize(
    ("linear", "yaw_rate"),
    [((math.nan, 0.0, 0.0), 0.0), (SLOW, math.inf), ((0.1, 0.1, 0.0), 0.0), ((0.0, 0.0, 0.1), 0.0)],
)
def test_command_that_a_rover_cannot_execute_stops_it(robot, linear, yaw_rate):
    assert robot.shield.gate.share(linear, yaw_rate, robot.tick) == 0.0


def test_excessive_command_is_scaled_down_along_its_arc(robot):
    gate, fastest = robot.shield.gate, RESERVE * robot.config.roster[0].speed
    assert gate.share((-2.0 * fastest, 0.0, 0.0), 0.1, robot.tick) == pytest.approx(0.5)
    assert gate.share(SLOW, -4.0 * robot.config.vehicle.yaw_rate, robot.tick) == pytest.approx(0.25)


@pytest.mark.parametrize(("admitted", "idle", "share"), [(True, False, 1.0), (True, True, 0.0), (False, False, 0.0)])
def test_stopped_robot_may_track_its_setpoint_unless_it_must_stand(robot, admitted, idle, share):
    robot.shield.supervise(admitted, None)
    robot.shield.step(None, ActiveStop(ALONE, idle), SetpointFollower())
    assert robot.shield.gate.share(SLOW, 0.0, robot.tick) == share


def test_no_command_passes_without_the_base_case(robot):
    robot.shield.reset((0.0, 3.6, robot.shield.setpoint[2]), None, None)
    robot.run(1)
    assert robot.shield.gate.share(SLOW, 0.0, robot.tick) == 0.0
