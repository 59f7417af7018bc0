"""The deadman of a base that the launch file does not know."""

from __future__ import annotations

import subprocess
import sys
from contextlib import closing

import pytest

from swarm_consensus.ros.drivers.deadman import DeadmanNode
from swarm_consensus.ros.executor import EventLoop
from swarm_consensus.vehicles.bases import deadman_timeout


@pytest.mark.parametrize(
    ("silence", "period", "timeout"), [(0.5, 0.1, 0.4), (0.3, 0.05, 0.2), (2.0, 0.1, 0.4), (0.0, 0.1, 0.2), (1, 0.5, 1)]
)
def test_the_timeout_fits_the_vehicle_and_outlasts_a_period(silence: float, period: float, timeout: float) -> None:
    assert deadman_timeout(silence, period) == pytest.approx(timeout)


BASE = """
import os, sys, time, rclpy
from geometry_msgs.msg import Twist, Vector3
rclpy.init()
node, stopped = rclpy.create_node("robot"), rclpy.Future()
commands = node.create_publisher(Twist, "cmd_vel", 1)
node.create_subscription(Twist, "cmd_vel", lambda command: command.linear.x or stopped.set_result(None), 1)
node.create_timer(0.5, lambda: commands.publish(Twist(linear=Vector3(x=0.5))))
rclpy.spin_until_future_complete(node, stopped, timeout_sec=60)
os._exit(0 if stopped.done() else 1)
"""


@pytest.mark.slow
def test_it_follows_the_message_type_of_the_robot_node(ros: int) -> None:
    node = DeadmanNode(0.1, None)
    with closing(EventLoop(node)) as loop, subprocess.Popen([sys.executable, "-c", BASE]) as base:
        node.create_timer(0.05, lambda: base.poll() is None or loop.end())
        loop.run()
    node.destroy_node()
    assert base.returncode == 0
