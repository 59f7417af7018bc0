"""The user's velocities, plans and goals on a robot's node, over real DDS."""

from __future__ import annotations

import math
import struct
import time
from collections.abc import Iterator
from typing import Any

import numpy as np
import pytest
from diagnostic_msgs.msg import DiagnosticArray
from external_rig import IN_THE_BLOCK, RATE, Rig, pose_at
from fakes import orders
from geometry_msgs.msg import PoseStamped, Twist, TwistStamped
from hypothesis import given, settings
from hypothesis import strategies as st
from nav_msgs.msg import Path
from rclpy.node import Node
from rclpy.qos import qos_profile_sensor_data
from rclpy.serialization import serialize_message

from swarm_consensus.errors import SwarmError
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import STOP, Goal
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.ros.qos import LOCKSTEP
from swarm_consensus.ros.robot.external_inputs import MOST_POSES, PlanInput, path_from_ros
from swarm_consensus.ros.robot.frames import FrameNames, RobotFrames
from swarm_consensus.ros.robot.goal_input import REPLACED, goal_from_ros
from swarm_consensus.ros.robot.robot_node import RobotNode
from swarm_consensus.ros.robot.transforms import Pose
from swarm_consensus.ros.robot.velocity_input import VelocityInput
from swarm_consensus.systems.external.goals import GoalState

NOW_S = 100


@pytest.fixture
def rig(ros: int) -> Iterator[Rig]:
    made = Rig()
    yield made
    made.close()


@pytest.fixture
def node(ros: int) -> Iterator[Node]:
    made = Node("robot", namespace="r0", enable_rosout=False, start_parameter_services=False)
    yield made
    made.destroy_node()


def twist(forward: float, turn: float = 0.0, kind: type = TwistStamped, frame: str = "", stamp: float = 0.0) -> Any:
    message = TwistStamped()
    message.header.frame_id = frame
    message.header.stamp.sec, message.header.stamp.nanosec = divmod(round(stamp * 1e9), 10**9)
    message.twist.linear.x, message.twist.angular.z = forward, turn
    return message if kind is TwistStamped else message.twist


def path(points: list[tuple[float, float]], frame: str = "map", inner: str = "") -> Path:
    message = Path(poses=[pose_at(x, y, frame=inner) for x, y in points])
    message.header.frame_id = frame
    return message


def frames(world: str = "") -> RobotFrames:
    """The frame ``odom`` has its origin at (10, 0) and is turned by a quarter turn."""
    turned = Pose(np.array([10.0, 0.0, 0.0]), np.array([0.0, 0.0, math.sqrt(0.5), math.sqrt(0.5)]))
    names = FrameNames("r0", world, command="chassis")
    return RobotFrames(lambda: 0.0, lambda transforms: transforms.learn("map", "odom", turned), names)


def send_velocity(rig: Rig, publisher: Any, message: Any) -> None:
    """Publish until the node holds the message: best effort may lose it while the two sides are being matched."""
    velocity = rig.robot._external._velocity
    rig.until(lambda: velocity._message == message or publisher.publish(message))


def test_a_robot_without_external_inputs_does_not_subscribe_to_them(ros: int) -> None:
    robot = RobotNode(Agent(orders()), "clock", namespace="r0", enable_rosout=False)
    topics = {subscription.topic_name for subscription in robot.subscriptions}
    robot.destroy_node()
    assert "/r0/odom" in topics
    assert not topics & {"/r0/cmd_vel_in", "/r0/plan", "/r0/goal_pose"}


@pytest.mark.slow
def test_either_type_and_reliability_passes_with_the_next_tick_and_silence_stops(rig: Rig) -> None:
    for kind, quality, command in (
        (Twist, 1, (0.1, 0.2)),
        (TwistStamped, qos_profile_sensor_data, (-0.1, 0.0)),
        (Twist, qos_profile_sensor_data, (0.0, -0.3)),
    ):
        publisher = rig.publisher(kind, "cmd_vel_in", quality)
        send_velocity(rig, publisher, twist(*command, kind))
        assert rig.step() == pytest.approx(command, rel=0.01, abs=1e-9)
        assert rig.step(RATE) == pytest.approx((0.0, 0.0), abs=1e-3)  # twice the default timeout
        rig.user.destroy_publisher(publisher)


@pytest.mark.parametrize(
    ("message", "linear", "words"),
    [
        (twist(1.0), (1, 0, 0), ""),
        (twist(1.0, frame="base_footprint", stamp=NOW_S - 0.4), (1, 0, 0), ""),
        (twist(1.0, frame="/r0/base_link", stamp=NOW_S + 0.4), (1, 0, 0), ""),
        (twist(1.0, frame="chassis"), (1, 0, 0), ""),
        (twist(1.0, frame="teleop_twist_joy"), (1, 0, 0), ""),
        (twist(1.0, frame="map"), (0, -1, 0), ""),  # east is to the right of a robot that faces north
        (twist(1.0, stamp=NOW_S - 0.6), None, "0.6 s behind"),
        (twist(1.0, stamp=NOW_S + 7), None, "7.0 s ahead of"),
        (twist(1.0, frame="r1/base_link"), (0, 0, 0), "cmd_vel_frame:=r1/base_link"),
        (twist(1.0, math.nan), (0, 0, 0), "must be finite"),
        (twist(-1e300, kind=Twist), (0, 0, 0), "must be finite"),
    ],
)
def test_stamps_frames_and_numbers_of_a_velocity(node: Node, message: Any, linear: Any, words: str) -> None:
    velocity = VelocityInput(node, frames())
    velocity._on_message(message)
    command = velocity.take(NOW_S * 10**9, math.pi / 2)
    assert command is None if linear is None else command.linear == pytest.approx(linear)
    assert words in velocity.fault
    assert bool(words) == bool(velocity.fault)
    assert not words or command is None or command is STOP
    assert velocity.take(NOW_S * 10**9, 0.0) is None


def test_commands_in_map_are_transformed_if_another_frame_is_the_world(node: Node) -> None:
    velocity = VelocityInput(node, frames("odom"))
    velocity._on_message(twist(1.0, frame="map"))
    assert velocity.take(NOW_S * 10**9, 0.0).linear == pytest.approx((0.0, -1.0, 0.0))
    goal = goal_from_ros(pose_at(10.0, 2.0), frames("odom"))
    assert (goal.x, goal.y) == pytest.approx((2.0, 0.0))


def test_a_command_that_tf_puts_out_of_range_is_refused(node: Node) -> None:
    plan = PlanInput(node, frames())
    plan._on_plan(serialize_message(path([(0.0, -1e7)], "odom")))
    assert len(plan.take()) == 0
    assert "tf puts it" in plan.fault
    assert "tf puts it" in goal_from_ros(pose_at(0.0, -1e7, frame="odom"), frames())


def test_a_stamp_of_the_system_clock_is_recent_in_simulated_time(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    velocity = VelocityInput(node, frames())
    monkeypatch.setattr(time, "time", lambda: 1.7e9)
    velocity._on_message(twist(1.0, stamp=1.7e9 - 0.1))
    assert velocity.take(NOW_S * 10**9, 0.0) is not None


def test_a_velocity_from_before_a_clock_stall_is_not_followed_afterwards(rig: Rig) -> None:
    send_velocity(rig, rig.publisher(Twist, "cmd_vel_in"), twist(0.1, kind=Twist))
    rig.robot._watch()
    rig.robot._watch()  # the second call finds that no tick has run
    assert rig.step() == (0.0, 0.0)


def test_a_remap_that_feeds_the_output_back_is_refused(ros: int) -> None:
    looped = Node("robot", namespace="r0", cli_args=["--ros-args", "-r", "cmd_vel_in:=cmd_vel"])
    with pytest.raises(SwarmError, match="both /r0/cmd_vel"):
        VelocityInput(looped, frames())
    looped.destroy_node()


def test_publishers_that_bypass_the_filter_or_have_the_other_type_are_logged(rig: Rig) -> None:
    warned = rig.robot._external._velocity._warned
    rig.publisher(Twist, "cmd_vel_in")
    assert not warned
    rig.user.create_publisher(TwistStamped, "cmd_vel", 1)
    rig.robot.create_publisher(Twist, "cmd_vel_in", 1)
    rig.until(lambda: warned)
    assert warned == {"/r0/user publishes on /r0/cmd_vel and bypasses the safety filter: remap it to /r0/cmd_vel_in"}
    rig.user.destroy_publisher(next(each for each in rig.user.publishers if each.topic_name == "/r0/cmd_vel_in"))
    # An executor that has just handled a QoS event keeps the publisher, and so its type, until it spins again.
    rig.until(lambda: all(each.node_name != "user" for each in rig.user.get_publishers_info_by_topic("cmd_vel_in")))
    rig.user.create_publisher(TwistStamped, "cmd_vel_in", 1)
    rig.until(lambda: any(text.startswith("ignores geometry_msgs/msg/TwistStamped") for text in warned))


@settings(max_examples=30)
@given(
    st.lists(st.tuples(st.floats(-1e3, 1e3), st.floats(-1e3, 1e3)), max_size=4),
    st.text("abc", max_size=9),
    st.text("abc", max_size=9),
)
def test_a_path_reads_as_rclpy_wrote_it(points: list[tuple[float, float]], frame: str, inner: str) -> None:
    found, rows = path_from_ros(serialize_message(path(points, frame, inner)))
    assert (found, rows.tolist()) == (frame, [[x, y, 0.0] for x, y in points])


def test_a_truncated_path_is_refused() -> None:
    data = serialize_message(path([(1.0, 2.0), (3.0, 4.0)]))
    unread = 4 * 8  # the last orientation
    assert all(isinstance(path_from_ros(data[:size]), str) for size in range(len(data) - unread - 8))


@pytest.mark.parametrize(
    ("data", "points", "words"),
    [
        (serialize_message(path([(1.0, 0.0), (1.0, 2.0)], "odom")), [[10, 1], [8, 1]], ""),
        (serialize_message(path([], "anywhere")), [], ""),
        (serialize_message(path([(1.0, 0.0)], "camera")), [], "tf has no transform for 'camera'"),
        (serialize_message(path([(1.0, 0.0), (math.nan, 0.0)])), [], "pose 1 is at [nan, 0.0, 0.0]"),
        (b"\0\0\0\0" + struct.pack(">8xI4sI", 4, b"map", MOST_POSES + 1), [], "it has 10001 poses"),
    ],
    ids=["transformed", "empty", "unknown frame", "not finite", "too long"],
)
def test_a_plan_is_in_the_world_frame_or_withdraws_the_last(node: Node, data: bytes, points: Any, words: str) -> None:
    plan = PlanInput(node, frames())
    plan._on_plan(data)
    np.testing.assert_allclose(plan.take(), np.reshape(points, (-1, 2)), atol=1e-9)
    assert words in plan.fault
    assert bool(words) == bool(plan.fault)
    assert plan.take() is None


def test_a_plan_becomes_the_route_of_the_commanded_robot(rig: Rig) -> None:
    rig.publisher(Path, "plan").publish(path([(0.0, 0.0), (1.0, 0.0), (1.0, -2.0)]))
    rig.until(lambda: rig.robot._external._plan._data)
    send_velocity(rig, rig.publisher(Twist, "cmd_vel_in"), twist(0.1, kind=Twist))
    rig.step()
    assert rig.control.intent().path()[-2:].tolist() == [[1.0, 0.0], [1.0, -2.0]]


def test_the_frame_altitude_and_heading_of_a_goal() -> None:
    moved = goal_from_ros(pose_at(1.0, 2.0, 0.5, "odom"), frames())
    assert (moved.x, moved.y, moved.altitude, moved.heading) == pytest.approx((8.0, 1.0, None, 0.5 + math.pi / 2))
    message = pose_at(1.0, 2.0)
    message.pose.position.z, message.pose.orientation.w = 1.5, 0.0
    assert goal_from_ros(message, frames()) == Goal(1.0, 2.0, 1.5, None)
    message.pose.orientation.z = message.pose.orientation.w = 1.0
    assert goal_from_ros(message, frames()).heading == pytest.approx(math.pi / 2)
    assert "must be finite" in goal_from_ros(pose_at(math.inf, 0.0), frames())
    assert "no transform for 'camera'" in goal_from_ros(pose_at(0.0, 0.0, frame="camera"), frames())


@pytest.mark.slow
def test_a_goal_pose_is_reached_and_a_refused_one_shows_in_the_status(rig: Rig) -> None:
    shown: dict[str, str] = {}

    def read(message: DiagnosticArray) -> None:
        shown.update({pair.key: pair.value for pair in message.status[0].values})

    rig.user.create_subscription(DiagnosticArray, "status", read, LOCKSTEP.report)
    publisher = rig.publisher(PoseStamped, "goal_pose")
    publisher.publish(pose_at(1.0, 0.5, 2.0))
    rig.drive(lambda: shown.get("input_goal") == "active")
    publisher.publish(pose_at(*IN_THE_BLOCK))
    rig.drive(lambda: shown["input_goal"] == "succeeded" and shown["input_refused"])
    assert shown["input_refused"].startswith("goal: the goal [4, 4] is inside an obstacle")
    assert math.dist(rig.sensed.position[:2], (1.0, 0.5)) <= 0.25
    assert heading_of(rig.sensed.orientation) == pytest.approx(2.0, abs=0.08)  # 0.05 rad, and odometry noise


class Follower:
    """A `GoalClient` that records its calls."""

    def __init__(self) -> None:
        self.remaining: list[float] = []
        self.ends: list[tuple[GoalState, str]] = []

    def advance(self, remaining: float) -> None:
        self.remaining.append(remaining)

    def end(self, state: GoalState, reason: str) -> None:
        self.ends.append((state, reason))


@pytest.mark.slow
def test_each_sender_of_a_goal_is_told_one_outcome(rig: Rig) -> None:
    goals = rig.robot._external._goals
    replaced, never_started, cancelled, reached = (Follower() for _ in range(4))
    goals.begin(Goal(5.0, 0.0), replaced)
    rig.step(5)
    goals.begin(Goal(0.0, 5.0), never_started)
    goals.begin(Goal(-5.0, 0.0), cancelled)
    rig.step(5)
    goals.end(GoalState.CANCELED)
    assert rig.step(RATE) == pytest.approx((0.0, 0.0), abs=1e-3)
    goals.begin(Goal(1.5, 0.0), reached)
    rig.drive(lambda: reached.ends)
    rig.step(2)
    assert replaced.ends == never_started.ends == [(GoalState.ABORTED, REPLACED)]
    assert (cancelled.ends, reached.ends) == ([(GoalState.CANCELED, "")], [(GoalState.SUCCEEDED, "")])
    assert (len(replaced.remaining), len(never_started.remaining)) == (5, 0)
    assert reached.remaining[0] > 1.0 > reached.remaining[-1]


def test_goals_are_left_to_another_server_of_the_action(rig: Rig) -> None:
    goals, follower = rig.robot._external._goals, Follower()
    goals.begin(Goal(5.0, 0.0), follower)
    rig.step(5)
    rival = Node("bt_navigator", namespace="r0", context=rig.context)
    rig.until(lambda: follower.ends)
    assert follower.ends == [(GoalState.ABORTED, "/r0/bt_navigator has taken over this robot's goals")]
    goals._on_goal(pose_at(2.0, 0.0))
    assert rig.step(RATE) == pytest.approx((0.0, 0.0), abs=1e-3)
    rival.destroy_node()
    rig.until(lambda: not goals.navigator)
    goals._on_goal(pose_at(2.0, 0.0))
    assert rig.step(5)[0] > 0.01


def test_with_the_parameter_goals_off_a_goal_pose_is_ignored(ros: int) -> None:
    rig = Rig(goals=False)
    rig.robot._external._goals._on_goal(pose_at(2.0, 0.0))
    rig.step(2)
    rig.close()
    assert rig.control.progress is None
