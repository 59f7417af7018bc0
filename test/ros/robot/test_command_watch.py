"""The frame in which MAVROS reads commands. Its stand-in follows setpoint_velocity.cpp of MAVROS 2."""

from __future__ import annotations

import time

import pytest
from geometry_msgs.msg import TwistStamped
from rclpy.executors import SingleThreadedExecutor
from rclpy.node import Node
from rclpy.qos import qos_profile_sensor_data

from swarm_consensus.ros.robot.command_watch import CommandWatch

TOPIC = "/mavros/setpoint_velocity/cmd_vel"


@pytest.mark.parametrize(
    ("frame", "in_world", "fault"),
    [
        ("LOCAL_NED", False, "is LOCAL_NED, must be BODY_NED"),  # the defaults of both
        ("BODY_NED", True, "is BODY_NED, must be LOCAL_NED"),
        ("BODY_NED", False, ""),
        ("LOCAL_NED", True, ""),
    ],
)
def test_mavros_must_read_commands_in_their_frame(ros: int, frame: str, in_world: bool, fault: str) -> None:
    robot, mavros, executor = Node("robot"), Node("setpoint_velocity", namespace="mavros"), SingleThreadedExecutor()
    watch = CommandWatch(robot, TOPIC, in_world)
    try:
        assert watch.frame_fault() == ""
        mavros.declare_parameter("mav_frame", frame)
        mavros.create_subscription(TwistStamped, "~/cmd_vel", print, qos_profile_sensor_data)
        assert "has not answered" in watch.frame_fault()
        for node in (robot, mavros):
            executor.add_node(node)
        end = time.monotonic() + 30.0
        while "has not answered" in (found := watch.frame_fault()) and time.monotonic() < end:
            executor.spin_once(0.01)
        assert fault in found if fault else not found
    finally:
        executor.shutdown()
        robot.destroy_node()
        mavros.destroy_node()
