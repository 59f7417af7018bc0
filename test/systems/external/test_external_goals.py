"""Goals for one robot."""

from __future__ import annotations

import math

import numpy as np
import pytest
from user_program import drive, first, twist, world

from swarm_consensus.robot.messages import ExternalInput, Goal
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.external.component import ExternalControl
from swarm_consensus.systems.external.goals import GoalState
from swarm_consensus.systems.external.status import ExternalStatus


def box(x, y, u, v, height=10):
    return {"polygon_m": [[x, y], [u, y], [u, v], [x, v]], "height_m": height}


PILLAR = box(1, -0.5, 2, 1)
CELL = [box(5, 2, 9, 2.2), box(5, 5.8, 9, 6), box(5, 2.2, 5.2, 5.8), box(8.8, 2.2, 9, 5.8)]


def sending(inputs, scenario):
    """Give the first robot the inputs, by time in s; return its `Drive` and its progress at the end."""
    verdict, (robot, *_) = drive(scenario, first(inputs.get))
    assert verdict.held
    return robot, robot.agent.part(ExternalControl).progress


@pytest.mark.release
@pytest.mark.parametrize(
    ("vehicle", "duration"), [("rover", 15), ("turtlebot", 24), ("jackal", 16), ("crazyflie", 12), ("copter_450", 16)]
)
def test_robot_goes_round_an_obstacle_and_turns_to_the_heading(vehicle, duration):
    goal = Goal(3.5, 0, 4, heading=-2.0)
    robot, progress = sending({1: ExternalInput(goal=goal)}, world(vehicle, duration=duration, obstacles=[PILLAR]))
    x, y, z, heading = robot.poses[-1]
    assert (progress.goal, progress.state) == (goal, GoalState.SUCCEEDED)
    assert math.hypot(x - 3.5, y) < 0.1
    assert robot.agent.config.vehicle.dims == 2 or abs(z - 4) < 0.1
    assert abs(heading + 2.0) < 0.1
    assert robot.statuses[-1].reason is Reason.ARRIVED
    arrived = next(k for k, status in enumerate(robot.statuses) if status.reason is Reason.ARRIVED)
    assert robot.statuses[arrived].report_of(ExternalStatus).goal == "succeeded"


@pytest.mark.release
def test_goal_just_inside_the_clearance_of_a_wall_is_reached_within_the_tolerance():
    robot, progress = sending({1: ExternalInput(goal=Goal(0.8, 0))}, world(duration=9, obstacles=[PILLAR]))
    assert progress.state is GoalState.SUCCEEDED
    assert abs(robot.poses[-1, 0] - 0.8) < 0.25


@pytest.fixture(scope="module")
def control():
    robot, _ = sending({}, world(duration=1, obstacles=[PILLAR, *CELL]))
    return robot.agent.part(ExternalControl)


@pytest.mark.parametrize(
    ("goal", "reason"),
    [
        (Goal(math.nan, 0), "the goal is not finite"),
        (Goal(0, 1, heading=math.inf), "the goal is not finite"),
        (Goal(13, 0), "the goal [13, 0] is outside the geofence"),
        (Goal(1e300, 0), "outside the geofence"),
        (Goal(1.5, 0.2), "the goal [1.5, 0.2] is inside an obstacle"),
        (Goal(7, 4), "no path to the goal [7, 4] keeps 0.35 m from all obstacles"),
    ],
)
def test_unreachable_goal_is_refused_with_the_reason(control, goal, reason):
    assert reason in control.refusal(goal)
    assert control.refusal(Goal(4, 0)) == ""


@pytest.mark.release
def test_drone_flies_over_a_low_wall_but_not_out_of_its_altitude_band():
    low = [wall | {"height_m": 4} for wall in CELL]
    robot, progress = sending({1: ExternalInput(goal=Goal(7, 4))}, world("multirotor", duration=18, obstacles=low))
    assert progress.state is GoalState.SUCCEEDED
    assert "must be between 0.70 and 7.80 m" in robot.agent.part(ExternalControl).refusal(Goal(0, 0, 20))


@pytest.mark.slow
def test_cancel_stops_the_robot():
    robot, progress = sending({1: ExternalInput(goal=Goal(5, 0)), 3: ExternalInput(cancel=True)}, world(duration=5))
    assert progress.state is GoalState.CANCELED
    assert 4.0 < progress.remaining < 5.0
    assert robot.commands[59].any()
    assert not robot.commands[60:].any()


@pytest.mark.release
def test_command_interrupts_a_goal_which_then_continues():
    robot, progress = sending({1: ExternalInput(goal=Goal(1.5, 0)), 3: twist(-0.1)}, world(duration=14))
    assert robot.commands[65, 0] == -0.1
    assert progress.state is GoalState.SUCCEEDED


@pytest.mark.release
def test_goal_beyond_the_reach_of_a_link_is_aborted_with_the_reason():
    scenario = world("jackal", [(0, 0), (-2, 0), (-4, 0)], 22, radio={"range_m": 5}, external={"blocked_s": 5})
    robot, progress = sending({1: ExternalInput(goal=Goal(10, 0))}, scenario)
    assert (progress.state, progress.reason) == (GoalState.ABORTED, "no progress: blocked by link r_2")
    assert robot.statuses[-1].reason is Reason.NO_INPUT


@pytest.mark.release
def test_goal_behind_a_robot_that_stays_in_the_only_door_is_aborted():
    walls = [box(2, -12, 2.2, -0.6), box(2, 0.6, 2.2, 12)]
    scenario = world("rover", [(0, 0), (2.1, 0), (-3, 0)], 40, obstacles=walls, external={"blocked_s": 5})
    _, progress = sending({1: ExternalInput(goal=Goal(5, 0))}, scenario)
    assert (progress.state, progress.reason) == (GoalState.ABORTED, "no progress: blocked by r_2")


@pytest.mark.release
def test_goal_on_which_another_robot_stands_is_aborted():
    scenario = world("rover", [(0, 0), (2, 0.5)], 28, external={"blocked_s": 5})
    _, progress = sending({1: ExternalInput(goal=Goal(2, 0.5))}, scenario)
    assert (progress.state, progress.reason) == (GoalState.ABORTED, "no progress: blocked by r_2")


@pytest.mark.slow
def test_halt_aborts_a_goal_so_that_resuming_does_not_start_the_robot():
    def program(agent, time):
        if time in (2, 3):
            agent.order("halt" if time == 2 else "resume")
        return ExternalInput(goal=Goal(5, 0)) if time == 1 and agent.config.index == 0 else None

    _, (robot, *_) = drive(world(duration=5), program)
    assert "halted" in robot.agent.part(ExternalControl).progress.reason
    assert not np.any(robot.commands[60:])


@pytest.mark.release
def test_robots_with_goals_trade_places():
    goals = {0: Goal(3, 0), 1: Goal(0, 0)}

    def program(agent, time):
        return ExternalInput(goal=goals.get(agent.config.index)) if time == 1 else None

    verdict, robots = drive(world("jackal", [(0, 0), (3, 0), (0, 5)], 20), program)
    assert verdict.held
    assert [robot.agent.part(ExternalControl).progress.state for robot in robots[:2]] == [GoalState.SUCCEEDED] * 2
