"""The node's client, against the stand-in for Nav2's servers."""

from __future__ import annotations

import math
import sys
from itertools import pairwise
from types import SimpleNamespace

import pytest
from experiments.nav2_site import SLOW, box
from nav2_runs import SiteRun
from nav2_stand_in import NAMESPACE, ClientAgent, Servers, nav2_msgs

from swarm_consensus.errors import SwarmError
from swarm_consensus.robot.controller import ControllerAction
from swarm_consensus.ros.nav2.goals import SPACING
from swarm_consensus.ros.nav2.server_watch import SILENCE_S, ServerWatch
from swarm_consensus.ros.robot.nav2_client import LOOK_S, nav2_messages
from swarm_consensus.safety.reasons import Reason

ACROSS = {"orders": 0, "mission": {"behaviour": "go_to", "goals_m": {"r0": [4, 2]}}}
NOTICED_S = SILENCE_S + 2.0 * LOOK_S


def install(monkeypatch, *more_ids):
    for name, module in nav2_msgs(*more_ids).items():
        monkeypatch.setitem(sys.modules, name, module)


@pytest.fixture(autouse=True)
def _jazzy(monkeypatch):
    install(monkeypatch)


def goals(run, action):
    return [goal for name, goal in run.agent.node.servers.requests if name == action and goal != "cancel"]


def under_way(**keys):
    run = SiteRun(ClientAgent, **ACROSS | keys)
    run.until(lambda: (run.status.speed or 0.0) > 0.3, 10.0)
    return run


@pytest.mark.slow
def test_a_delivery_docks_by_name_or_else_by_pose_and_survives_a_restart_of_nav2():
    run = SiteRun(ClientAgent)
    node = run.agent.node
    node.servers.docks["west_1"] = (-5.13, 1.8, math.pi)
    run.until(lambda: run.tasks().is_loaded and run.action is ControllerAction.FOLLOW)
    (goal,) = goals(run, "dock_robot")
    assert (goal.use_dock_id, goal.dock_id, goal.navigate_to_staging_pose) == (True, "west_1", False)
    assert len(goals(run, "undock_robot")) == 1

    node.servers = None
    run.until(lambda: run.status.reason is Reason.NO_CONTROLLER, NOTICED_S)
    assert run.status.text == "stopped: Nav2's controller_server does not answer: restart Nav2"
    run.wait(15.0)
    assert len(node.open_requests) <= 12  # one per service
    node.servers = Servers()
    run.until(lambda: run.tasks().done)
    by_name, by_pose = goals(run, "dock_robot")
    assert (by_name.use_dock_id, by_pose.use_dock_id, by_pose.dock_pose.header.frame_id) == (True, False, "map")
    assert not run.engine.world.contacts


@pytest.mark.parametrize("more_ids", [(), ("path_handler_id",)], ids=["jazzy", "lyrical"])
def test_the_first_path_is_dense_and_names_the_first_plugin_of_each_kind(more_ids, monkeypatch):
    install(monkeypatch, *more_ids)
    run = SiteRun(ClientAgent, **ACROSS)
    run.until(lambda: goals(run, "follow_path"), 10.0)
    (goal,) = goals(run, "follow_path")
    points = [(each.pose.position.x, each.pose.position.y) for each in goal.path.poses]
    assert (goal.controller_id, goal.goal_checker_id, goal.progress_checker_id) == (
        "FollowPath",
        "general_goal_checker",
        "",
    )
    assert getattr(goal, "path_handler_id", None) == ("handler" if more_ids else None)
    assert math.dist(points[0], run.position) < 0.1
    assert max(math.dist(*pair) for pair in pairwise(points)) <= SPACING + 1e-9
    assert min(math.dist(each, (0.0, 0.6)) for each in points) > 0.5  # the middle of the door, not its post


def test_goals_of_an_earlier_start_are_cancelled_first():
    run = under_way()
    first_goal = [goal != "cancel" for _, goal in run.agent.node.servers.requests].index(True)
    cancelled = {action for action, _ in run.agent.node.servers.requests[:first_goal]}
    assert cancelled == {"follow_path", "dock_robot", "undock_robot"}


@pytest.mark.parametrize("is_accepted", [True, False])
def test_a_stop_cancels_the_goal_even_before_its_acceptance(is_accepted):
    run = SiteRun(ClientAgent, **ACROSS)
    run.until(lambda: run.action, 10.0)
    run.wait(0.5 * is_accepted)
    if not is_accepted:
        run.agent.parts.intents.controller.goal = None
        run.agent.client.follow()
    run.agent.halt()
    run.wait(0.5)
    assert goals(run, "follow_path")
    assert not run.agent.node.servers.running


@pytest.mark.parametrize(
    ("change", "text"),
    [
        (lambda node: setattr(node, "is_listed", False), f"no server offers {NAMESPACE}/follow_path: start Nav2"),
        (lambda node: setattr(node.servers, "state", "inactive"), "Nav2's controller_server is inactive: activate it"),
        (
            lambda node: node.publishers.update({f"{NAMESPACE}/cmd_vel": "docking_server"}),
            f"{NAMESPACE}/docking_server publishes on {NAMESPACE}/cmd_vel, past the safety filter",
        ),
    ],
    ids=["missing", "inactive", "bypass"],
)
def test_the_robot_stops_with_the_reason_and_nav2_has_no_goal(change, text):
    run = under_way()
    change(run.agent.node)
    run.wait(NOTICED_S)
    assert run.status.text.startswith(f"stopped: {text}")
    assert run.status.speed < 0.05
    assert not run.agent.node.servers.running


@pytest.mark.slow
def test_a_zones_limit_is_published_and_then_lifted_once():
    run = under_way(zones=[{"name": "slow", "polygon_m": box(-1.5, -1.0, -0.5, 1.0), "speed_m_s": SLOW}])
    run.until(lambda: run.position[0] > -1.0)
    assert run.agent.node.servers.limit == SLOW
    run.until(lambda: run.position[0] > 2.0)
    *_, last_limit, lifted = run.agent.node.limits
    assert last_limit > lifted == 0.0  # a repetition would erase a limit of the user's own


def test_preflight_learns_of_a_conflicting_parameter():
    run = SiteRun(ClientAgent, **ACROSS)
    run.agent.node.servers.parameters["docking_server"]["controller.v_linear_max"] = 0.5
    run.until(lambda: run.action, 10.0)
    (problem,) = run.agent.client.problems()
    assert problem.startswith("Nav2's docking_server: controller.v_linear_max is 0.5, must be at most 0.285")


def test_parameters_without_a_value_do_not_hide_the_others(monkeypatch):
    """Lyrical's servers declare these two former names without a value."""
    servers = Servers()
    parameters = servers.parameters
    parameters["controller_server"] |= {"FollowPath.desired_linear_vel": None, "FollowPath.max_linear_vel": 9.0}
    parameters["docking_server"] |= {"dock_backwards": None, "controller.v_linear_max": 0.5}
    monkeypatch.setattr("nav2_stand_in.Servers", lambda: servers)
    run = SiteRun(ClientAgent, **ACROSS)
    run.until(lambda: run.action, 10.0)
    speed, docking = run.agent.client.problems()
    assert "FollowPath.max_linear_vel is 9" in speed
    assert "controller.v_linear_max is 0.5" in docking


def test_server_that_gives_no_values_is_reported():
    node = SiteRun(ClientAgent, **ACROSS).agent.node
    node.servers._get_parameters = lambda *_: SimpleNamespace(values=[])
    watch = ServerWatch(node, node.resolve_topic_name("controller_server"), 0.0)
    for step in range(4):
        watch.look(0.1 * step)
        for future, (name, request, _) in list(node.open_requests.items()):
            future.set_result(node.servers.answer(name, request))
        node.open_requests.clear()
    assert watch.trouble == "does not give the parameters that it lists: see its log"


def test_the_option_is_refused_without_nav2_msgs_or_with_an_old_one(monkeypatch):
    del sys.modules["nav2_msgs.action"].DockRobot
    with pytest.raises(SwarmError, match="has no DockRobot: install Nav2 of Jazzy or later"):
        nav2_messages()
    monkeypatch.setitem(sys.modules, "nav2_msgs.action", None)
    with pytest.raises(SwarmError, match=r"nav2_msgs cannot be imported .* install ros-\$ROS_DISTRO-nav2-msgs"):
        nav2_messages()
