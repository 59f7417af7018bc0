"""The deadman of a base that the launch file does not know."""

from __future__ import annotations

import subprocess
import sys
from contextlib import closing
from types import SimpleNamespace

import pytest
from geometry_msgs.msg import Twist

from swarm_consensus.ros.drivers.deadman import STAMPED, DeadmanNode
from swarm_consensus.ros.executor import EventLoop
from swarm_consensus.vehicles.bases import deadman_timeout


@pytest.mark.parametrize(
    ("silence", "period", "timeout"), [(0.5, 0.1, 0.4), (0.3, 0.05, 0.2), (2.0, 0.1, 0.4), (0.0, 0.1, 0.2), (1, 0.5, 1)]
)
def test_the_timeout_fits_the_vehicle_and_outlasts_a_period(silence: float, period: float, timeout: float) -> None:
    assert deadman_timeout(silence, period) == pytest.approx(timeout)


# A base that takes a Twist, and still follows the last command of a robot node that has left no publisher.
BASE = """
import os, rclpy
from geometry_msgs.msg import Twist
rclpy.init()
node, stopped = rclpy.create_node("base"), rclpy.Future()
node.create_subscription(Twist, "cmd_vel", lambda command: command.linear.x or stopped.set_result(None), 1)
rclpy.spin_until_future_complete(node, stopped, timeout_sec=30)
os._exit(0 if stopped.done() else 1)
"""


@pytest.mark.slow
def test_it_stops_a_base_whose_robot_node_died_before_the_deadman_had_their_message_type(ros: int) -> None:
    node = DeadmanNode(0.1, None)
    with closing(EventLoop(node)) as loop, subprocess.Popen([sys.executable, "-c", BASE]) as base:
        node.create_timer(0.05, lambda: base.poll() is None or loop.end())
        loop.run()
    node.destroy_node()
    assert base.returncode == 0


def test_with_subscribers_of_both_types_it_follows_the_robot_node(ros: int, monkeypatch: pytest.MonkeyPatch) -> None:
    stamped, plain = (SimpleNamespace(node_name="other", topic_type=name) for name in sorted(STAMPED, reverse=True))
    node = DeadmanNode(0.1, None)
    monkeypatch.setattr(node, "get_subscriptions_info_by_topic", lambda _: [stamped, plain])
    monkeypatch.setattr(node, "get_publishers_info_by_topic", lambda _: [plain])
    node._follow_base()
    node._follow_base()
    assert node._commands.msg_type is Twist
    node.destroy_node()
