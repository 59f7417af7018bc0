"""Who drives a robot: its command, its mission or an operator."""

from __future__ import annotations

import math

import numpy as np
import pytest
from user_program import drive, first, twist, world

from swarm_consensus.errors import InputError
from swarm_consensus.robot.messages import ExternalInput, Goal
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.systems import read_reports
from swarm_consensus.systems.external.component import ExternalControl
from swarm_consensus.systems.external.goals import GoalState
from swarm_consensus.systems.external.status import ExternalStatus

GO_TO = {"behaviour": "go_to", "goals_m": {"r_1": [10, 0], "r_2": [2, 8], "r_3": [2, -8]}}
OPERATORS = {"agreement": {}, "security": {"seal": "identity"}, "operators": [{"name": "ada", "role": "administrator"}]}


def order(at_s, name, **arguments):
    return {"at_s": at_s, "operator": "ada", "order": name, "heard_by": ["r_2"], **arguments}


@pytest.mark.slow
def test_robot_without_input_stands_and_says_so():
    _, (robot, *_) = drive(world(duration=3), first(lambda _: None))
    status = robot.statuses[-1]
    assert not robot.commands[10:].any()
    assert (status.reason, status.text) == (Reason.NO_INPUT, "waiting for input")
    assert read_reports(status.report_of(ExternalStatus).entries()) == (ExternalStatus("none"),)


@pytest.mark.slow
def test_command_is_kept_until_its_timeout_and_no_longer():
    scenario = world(duration=4, external={"timeout_s": 0.3})
    _, (robot, *_) = drive(scenario, first(lambda time: twist(0.2, 0.1) if time == 2 else None))
    assert np.flatnonzero(robot.commands[10:, 0]).tolist() == list(range(30, 36))


@pytest.mark.parametrize("number", [math.nan, math.inf, 1e300])
def test_command_with_a_bad_number_stops_the_robot_at_once(number):
    _, (robot, *_) = drive(world(duration=3), first(lambda time: twist(0.2, 0.0 if time < 2 else number)))
    assert robot.commands[39, 0] == 0.2
    assert not robot.commands[40:].any()


@pytest.mark.slow
def test_command_after_a_long_rest_is_not_delayed_by_an_announced_stop():
    _, robots = drive(world(duration=5), lambda _, time: twist(0.2) if time >= 4 else None)
    assert [robot.commands[80, 0] for robot in robots] == [0.2] * 3


@pytest.mark.slow
def test_inputs_are_off_unless_the_world_file_enables_them():
    scenario = world(duration=3, mission=GO_TO, external={"takeover": ["r_2"]})
    _, (robot, listed, _) = drive(scenario, lambda *_: twist(-0.2))
    assert robot.agent.part(ExternalControl) is None
    assert robot.poses[-1, 0] > 0.3
    assert listed.poses[-1, 0] < -0.3


@pytest.mark.slow
def test_external_robot_ignores_the_mission_of_the_others():
    _, (robot, other, _) = drive(world(duration=4, mission=GO_TO, external={"robots": ["r_1"]}), first(lambda _: None))
    assert not robot.commands[10:].any()
    assert other.poses[-1, 0] > 0.5


@pytest.mark.release
def test_joystick_takes_over_and_the_mission_resumes_after_a_stop():
    scenario = world(duration=11, mission=GO_TO, external={"takeover": ["r"], "release_s": 2})
    _, (robot, *_) = drive(scenario, first(lambda time: twist(-0.2) if 3 <= time < 5 else None))
    assert robot.commands[59, 0] > 0.25
    assert (robot.commands[70:109, 0] == -0.2).all()
    assert not robot.commands[109:148].any()
    assert robot.commands[-1, 0] > 0.25


@pytest.mark.release
@pytest.mark.parametrize("behaviour", ["rendezvous", "flocking", "coverage"])
def test_joystick_cannot_ram_a_robot_on_a_mission(behaviour):
    places = [(0, 0), (2, 0), (2, 2)]
    scenario = world("jackal", places, 8, mission={"behaviour": behaviour}, external={"takeover": ["r_1"]})
    verdict, (robot, *_) = drive(scenario, first(lambda _: twist(1.0)))
    assert verdict.held
    assert any("near r_2" in status.active for status in robot.statuses)


@pytest.mark.release
def test_link_holds_a_robot_that_is_driven_away():
    scenario = world("jackal", [(0, 0), (-2, 0), (-4, 0)], 14, radio={"range_m": 5, "loss": 0.3})
    verdict, (robot, *_) = drive(scenario, first(lambda _: twist(1.0)))
    assert verdict.held
    assert (robot.statuses[-1].reason, robot.statuses[-1].detail) == (Reason.BLOCKED, "link r_2")


@pytest.mark.release
def test_restarted_robot_stands_until_it_gets_a_new_command():
    scenario = world(duration=14, faults=[{"robot": "r_1", "crash_s": 2, "restart_s": 4}])
    verdict, (robot, *_) = drive(scenario, first(lambda time: twist(0.2) if time < 2 or time >= 13 else None))
    assert verdict.held
    assert robot.commands[39, 0] == robot.commands[-1, 0] == 0.2
    assert robot.statuses[-21].reason is Reason.NO_INPUT
    assert abs(robot.poses[-21, 0] - robot.poses[40, 0]) < 0.08  # the tracking error bound


@pytest.mark.slow
def test_local_halt_overrules_commands():
    def program(agent, time):
        if time == 2:
            agent.halt()
        return twist(0.2, 0.3)

    _, (robot, *_) = drive(world(duration=3), program)
    assert robot.commands[39].any()
    assert not robot.commands[40:].any()
    assert robot.statuses[-1].report_of(ExternalStatus).input == "overruled"


@pytest.mark.release
def test_operators_orders_come_first_until_one_hands_the_robot_back():
    commands = [
        order(4, "halt"),
        order(7, "resume"),
        order(10, "goto", goal_m=[-6, 0]),
        order(22, "behaviour", behaviour="external"),
    ]
    _, (robot, *_) = drive(world(duration=25, commands=commands, **OPERATORS), first(lambda _: twist(0.2)))
    passes = (robot.commands == robot.inputs).all(axis=1)
    assert [passes[20 * time] for time in (3, 6, 9, 12, 21, 24)] == [True, False, True, False, False, True]
    assert robot.poses[140, 0] - robot.poses[110, 0] < 0.05
    assert robot.poses[440, 0] < robot.poses[220, 0] - 1.0


@pytest.mark.release
def test_ordered_geofence_holds_a_robot_that_is_driven_at_it():
    commands = [order(3, "fence", polygon_m=[[-5, -10], [5, -10], [5, 10], [-5, 10]])]
    _, (robot, *_) = drive(world("jackal", duration=12, commands=commands, **OPERATORS), first(lambda _: twist(0.8)))
    assert 4.3 < robot.poses[:, 0].max() < 5 - 0.333


@pytest.mark.release
@pytest.mark.parametrize(("unsigned", "state"), [(False, GoalState.ABORTED), (True, GoalState.ACTIVE)])
def test_goals_need_the_world_files_consent_where_there_are_operators(unsigned, state):
    scenario = world(duration=2, external={"unsigned_goals": unsigned}, **OPERATORS)
    _, (robot, *_) = drive(scenario, first(lambda time: ExternalInput(goal=Goal(5, 0)) if time == 1 else None))
    progress = robot.agent.part(ExternalControl).progress
    assert progress.state is state
    assert ("signed order" in progress.reason) != unsigned
    assert robot.commands[10:].any() == unsigned


@pytest.mark.parametrize(
    ("keys", "problem"),
    [
        ({"mission": GO_TO, "external": {"robots": ["r_7"]}}, "external.robots has 'r_7', there is no such robot"),
        ({"mission": GO_TO, "external": {"timeout_s": 1}}, "external.robots is missing"),
        ({"mission": GO_TO | {"base": "r_3"}, "external": {"takeover": ["r_3"]}}, "which is mission.base"),
        ({"mission": GO_TO, "external": {"robots": ["r"], "takeover": ["r_1"]}}, "has no mission"),
        ({"external": {"takeover": ["r_1"]}}, "mission.behaviour is external for all robots"),
        ({"external": {"unsigned_goals": True}}, "there are no operators"),
        ({"external": {"timeout_s": 60}}, "external.timeout_s is 60"),
    ],
)
def test_contradictory_settings_are_refused(keys, problem):
    with pytest.raises(InputError, match=problem):
        world(**keys)
