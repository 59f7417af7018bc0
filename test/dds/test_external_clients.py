"""External clients of a simulated swarm: with ROS's default settings, and with our profile among many robots."""

from __future__ import annotations

import os
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack

import pytest

from swarm_consensus.ros.environment import (
    LOCAL_VISITOR,
    VISITOR,
    client_environment,
    local_domain,
    middleware,
    profile_variable,
)

PATIENCE_S = 30.0  # of wall time, for what takes a second or two
ROBOT = """
import rclpy
from std_srvs.srv import Trigger
rclpy.init()
node = rclpy.create_node("robot", namespace="/rover_1")
def halt(_, answer):
    answer.success = True
    return answer
node.create_service(Trigger, "halt", halt)
print("ready", flush=True)
rclpy.spin(node)
"""
CALLER = f"""
import rclpy
from std_srvs.srv import Trigger
rclpy.init()
node = rclpy.create_node("caller")
client = node.create_client(Trigger, "/rover_1/halt")
assert client.wait_for_service(timeout_sec={PATIENCE_S}), "no such service"
future = client.call_async(Trigger.Request())
rclpy.spin_until_future_complete(node, future, timeout_sec={PATIENCE_S})
print(future.result().success)
"""
JOYSTICK = """
import rclpy
from geometry_msgs.msg import Twist
rclpy.init(signal_handler_options=rclpy.SignalHandlerOptions.NO)
node = rclpy.create_node("joystick")
commands = node.create_publisher(Twist, "/rover_1/cmd_vel_in", 1)
node.create_timer(0.1, lambda: commands.publish(Twist()))
rclpy.spin(node)
"""
DRIVEN = f"""
import rclpy
from geometry_msgs.msg import Twist
rclpy.init()
node, heard = rclpy.create_node("robot"), rclpy.Future()
node.create_subscription(Twist, "/rover_1/cmd_vel_in", heard.set_result, 1)
rclpy.spin_until_future_complete(node, heard, timeout_sec={PATIENCE_S})
print(heard.done())
"""


@pytest.fixture
def robot() -> Iterator[int]:
    """Start a node as `swarm run` does, and yield its domain."""
    with local_domain() as domain:
        process = subprocess.Popen([sys.executable, "-c", ROBOT], stdout=subprocess.PIPE, text=True)
        try:
            assert process.stdout is not None
            assert process.stdout.readline() == "ready\n"
            yield domain
        finally:
            process.kill()
            process.communicate()


def places(domain: int, count: int) -> ExitStack:
    """Occupy the ports of further participants, as if more robots were running."""
    taken = ExitStack()
    for number in range(1, count + 1):
        for port in (7410 + 250 * domain + 2 * number, 7411 + 250 * domain + 2 * number):
            taken.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM)).bind(("", port))
    return taken


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.skipif("fastrtps" not in middleware(), reason="the profiles are for Fast DDS")
@pytest.mark.parametrize(
    ("reach", "profile", "robots"),
    [("SUBNET", "", 0), ("SUBNET", str(VISITOR), 60), ("LOCALHOST", str(LOCAL_VISITOR), 60)],
    ids=["as it is", "among many", "among many, from this machine only"],
)
def test_any_client_can_halt_a_robot(robot: int, reach: str, profile: str, robots: int) -> None:
    environment = {name: value for name, value in os.environ.items() if name != profile_variable()}
    environment |= {"ROS_DOMAIN_ID": str(robot), "ROS_AUTOMATIC_DISCOVERY_RANGE": reach}
    environment |= {profile_variable(): profile} if profile else {}
    with places(robot, robots):
        called = subprocess.run(
            [sys.executable, "-c", CALLER], env=environment, capture_output=True, text=True, check=False
        )
    assert called.stdout == "True\n", called.stderr


@pytest.mark.slow
def test_our_client_finds_a_robot_among_many_with_any_dds(robot: int) -> None:
    environment = {
        name: value for name, value in os.environ.items() if name not in (profile_variable(), "CYCLONEDDS_URI")
    }
    environment["ROS_AUTOMATIC_DISCOVERY_RANGE"] = "LOCALHOST"
    with places(robot, 60), client_environment(environment):
        called = subprocess.run(
            [sys.executable, "-c", CALLER], env=environment, capture_output=True, text=True, check=False
        )
    assert called.stdout == "True\n", called.stderr


@pytest.mark.release
def test_publisher_with_default_settings_reaches_a_robot_that_takes_inputs() -> None:
    with local_domain(inputs=True) as domain:
        environment = {name: value for name, value in os.environ.items() if name != profile_variable()}
        environment |= {"ROS_DOMAIN_ID": str(domain), "ROS_AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST"}
        with subprocess.Popen([sys.executable, "-c", JOYSTICK], env=environment) as joystick:
            try:
                heard = subprocess.run([sys.executable, "-c", DRIVEN], capture_output=True, text=True, check=False)
            finally:
                joystick.terminate()
    assert heard.stdout == "True\n", heard.stderr
