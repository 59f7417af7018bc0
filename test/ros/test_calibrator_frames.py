"""The calibrator measures the body, also if the odometry describes a sensor on it."""

from __future__ import annotations

from collections.abc import Iterator

import numpy as np
import pytest
from nav_msgs.msg import Odometry
from rclpy.serialization import serialize_message

from swarm_consensus.ros.robot.transforms import Pose
from swarm_consensus.ros.station.calibrator import Calibrator
from swarm_consensus.vehicles.calibration.flight import Ended
from swarm_consensus.vehicles.calibration.plan import Plan

BACKWARDS = Pose(np.array([0.3, 0.0, 0.0]), np.array([0.0, 0.0, 1.0, 0.0]))  # 0.3 m ahead of the centre


@pytest.fixture
def node(ros: int, request: pytest.FixtureRequest) -> Iterator[Calibrator]:
    plan = Plan("rover_1", "rover", 0.3, 20.0, 0.2, body_frame=getattr(request, "param", ""))
    node = Calibrator(plan, lambda: None, lambda _: None, 0.0)
    yield node
    node.destroy_node()


def hear(node: Calibrator) -> None:
    """Deliver the lidar's odometry while the body drives east at 0.2 m/s and turns at 1 rad/s, at the origin."""
    message = Odometry(child_frame_id="lidar")
    message.header.frame_id = "odom"
    pose, twist = message.pose.pose, message.twist.twist
    pose.position.x, pose.orientation.z, pose.orientation.w = 0.3, 1.0, 0.0
    twist.linear.x, twist.linear.y, twist.angular.z = -0.2, -0.3, 1.0
    node._on_odometry(serialize_message(message))


@pytest.mark.parametrize(("node", "body"), [("", "base_link"), ("axle", "axle")], indirect=["node"])
def test_a_sensors_odometry_is_moved_to_the_body(node: Calibrator, body: str) -> None:
    node._frames.listen().learn(body, "lidar", BACKWARDS)
    hear(node)
    odometry = node._reading.odometry
    assert [*odometry.position, *odometry.velocity] == pytest.approx([0.0, 0.0, 0.0, 0.2, 0.0, 0.0])


def test_a_sensor_on_an_unknown_body_is_refused_before_any_motion(node: Calibrator) -> None:
    node._frames.listen().learn("axle", "lidar", BACKWARDS)
    hear(node)
    node._watch()
    assert "it describes 'lidar', which may be a sensor" in node.fault
    assert "Set --body-frame to" in node.fault
    assert not node.begun


def test_a_failure_names_a_frame_that_was_only_assumed_to_be_the_body(node: Calibrator) -> None:
    node._frames.listen().unavailable = "no tf"
    hear(node)
    assert "odometry describes 'lidar': if that is a sensor" in node._explained(Ended(None, "it reverses")).reason
