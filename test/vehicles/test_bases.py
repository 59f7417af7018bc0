"""The ground robots that the launch file supports by name: their parameter files, and a stand-in for each."""

from __future__ import annotations

import math
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml

pytest.importorskip("rclpy", reason="rclpy is not installed: pip install '.[ros]'")

import rclpy
from geometry_msgs.msg import Twist, TwistStamped
from nav_msgs.msg import Odometry
from rclpy.node import Node
from rclpy.qos import qos_profile_sensor_data, qos_profile_system_default
from ros.fakes import FakeClock

from swarm_consensus.robot.presets import presets
from swarm_consensus.ros.drivers.deadman import DeadmanNode
from swarm_consensus.ros.environment import local_domain, profile_variable
from swarm_consensus.ros.executor import session
from swarm_consensus.ros.parameters import check_types
from swarm_consensus.ros.robot.robot_parameters import PARAMETERS, check_parameters

CONFIG = Path(__file__).parents[2] / "config"
STEP = 0.05  # s
PATIENCE_S = 60.0  # wall-clock timeout of steps that take a few seconds
WORLD = """
file_version: 1
name: alone
bounds_m: [[-7, -5], [7, 5]]
radio: {{range_m: 14}}
robots: [{{name: rover_1, vehicle: {vehicle}, position_m: [-3, 0]}}]
control: {{redundancy: 0}}
armed: true
mission: {{behaviour: patrol, points_m: [[4, 0], [-4, 0]]}}
duration_s: 60
"""
PRINT_MAPPED_FILES = """
import sys
from swarm_consensus.ros.executor import EventLoop
from swarm_consensus.ros.{module} import run
EventLoop.run = lambda *_: print(open("/proc/self/maps").read())
run(sys.argv)
"""


@dataclass(frozen=True)
class Kind:
    """The properties of a base that docs/bases.md lists, taken from its source code."""

    vehicle: str
    timeout: float  # s, command timeout
    frame: str  # of its odometry
    odom: str = "odom"
    cmd_vel: str = "cmd_vel"
    sensor: bool = False  # whether its topics are best effort


KINDS = {
    "ros2_control": Kind(
        "outdoor_rover", 0.5, "rover_1/odom", "diff_drive_controller/odom", "diff_drive_controller/cmd_vel"
    ),
    "clearpath": Kind("outdoor_rover", 0.5, "odom", "platform/odom/filtered"),
    "turtlebot3": Kind("turtlebot", math.inf, "rover_1/odom"),
    "turtlebot4": Kind("turtlebot", 0.5, "odom", sensor=True),
}


class Base(Node):
    """A differential drive with its own odometry frame."""

    def __init__(self, kind: Kind) -> None:
        super().__init__("base", namespace="rover_1", start_parameter_services=False)
        self._kind, self._told, self._came = kind, TwistStamped().twist, -math.inf
        self.x, self.y, self.heading, self.speed = -3.0, 0.0, 0.0, 0.0
        quality = qos_profile_sensor_data if kind.sensor else qos_profile_system_default
        self._odometry = self.create_publisher(Odometry, kind.odom, quality)
        self.create_subscription(TwistStamped, kind.cmd_vel, self._on_command, quality)
        self.create_timer(STEP, self._step)

    def _on_command(self, message: TwistStamped) -> None:
        stamp = message.header.stamp
        age = self.get_clock().now().nanoseconds * 1e-9 - stamp.sec - stamp.nanosec * 1e-9
        if age < self._kind.timeout:
            self._told, self._came = message.twist, time.monotonic()

    def _step(self) -> None:
        obeys = time.monotonic() - self._came < self._kind.timeout
        self.speed, turn = (self._told.linear.x, self._told.angular.z) if obeys else (0.0, 0.0)
        self.heading += STEP * turn
        self.x += STEP * self.speed * math.cos(self.heading)
        self.y += STEP * self.speed * math.sin(self.heading)
        told = Odometry()
        told.header.stamp, told.header.frame_id = self.get_clock().now().to_msg(), self._kind.frame
        told.pose.pose.position.x, told.pose.pose.position.y = self.x, self.y
        told.pose.pose.orientation.z = math.sin(0.5 * self.heading)
        told.pose.pose.orientation.w = math.cos(0.5 * self.heading)
        told.twist.twist.linear.x, told.twist.twist.angular.z = self.speed, turn
        self._odometry.publish(told)

    def until(self, holds: Callable[[], bool]) -> None:
        """Step until a condition holds."""
        end = time.monotonic() + PATIENCE_S
        while not holds():
            assert time.monotonic() < end, f"it is at {self.x:.2f}, {self.y:.2f} m, {self.speed:.2f} m/s"
            rclpy.spin_once(self, timeout_sec=0.1)


@pytest.mark.parametrize("name", KINDS)
def test_its_file_has_parameters_of_our_node(name: str) -> None:
    (given,) = yaml.safe_load((CONFIG / f"{name}.yaml").read_text()).values()
    read = check_parameters(check_types(given["ros__parameters"], PARAMETERS) | {"scenario": "world.yaml"}, "/rover_1")
    assert read.stamped


@pytest.mark.parametrize("name", [name for name, kind in KINDS.items() if kind.timeout < math.inf])
def test_its_command_timeout_is_within_that_of_its_vehicle_model(name: str) -> None:
    assert KINDS[name].timeout <= presets()[KINDS[name].vehicle].silence


@pytest.mark.dds
@pytest.mark.parametrize("stamped", [True, False])
def test_the_deadman_stops_a_base_without_a_command_timeout(stamped: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", "LOCALHOST")
    clock, sent = FakeClock(), list[Any]()
    with local_domain(), session():
        node = DeadmanNode(0.4, stamped, clock, namespace="rover_1")
        monkeypatch.setattr(node, "_commands", SimpleNamespace(publish=sent.append))
        told = TwistStamped() if stamped else Twist()
        (told.twist if stamped else told).angular.z = 0.5
        node._on_command(told)
        clock.pass_s(0.39)
        node._look()
        assert sent == []
        clock.pass_s(0.02)
        node._look()
        node._look()
        assert len(sent) == 2  # until it is received
        node._on_command(sent[0])
        node._look()
        assert len(sent) == 2
        node.destroy_node()


def shared_memory_of(module, *arguments, profile=""):
    """Run a node alone. Return its mapped files of Fast DDS, and whether it warned of them."""
    command = [sys.executable, "-c", PRINT_MAPPED_FILES.format(module=module), "--ros-args", *arguments]
    with local_domain():
        variables = os.environ | {"ROS_AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST", profile_variable(): profile}
        ended = subprocess.run(command, env=variables, text=True, timeout=PATIENCE_S, capture_output=True, check=True)
    assert "libfast" in ended.stdout
    return re.findall(r"/dev/shm/fast\w+", ended.stdout), "receives by shared memory" in ended.stderr


def rover_arguments(folder):
    world = folder / "world.yaml"
    world.write_text(WORLD.format(vehicle="turtlebot"))
    given = {"scenario": world, "seal": "none", "storage": folder, "robot": "rover_1"}
    return [word for key, value in given.items() for word in ("-p", f"{key}:={value}")]


@pytest.mark.slow
@pytest.mark.dds
def test_the_deadman_uses_no_shared_memory_that_a_dead_node_could_have_locked():
    assert shared_memory_of("drivers.deadman") == ([], False)


@pytest.mark.slow
@pytest.mark.dds
def test_the_robot_node_has_no_shared_memory_port_on_which_a_base_could_block(tmp_path):
    files, warned = shared_memory_of("robot.robot_node", *rover_arguments(tmp_path))
    assert [name for name in files if "port" in name] == []
    assert not warned


@pytest.mark.release
@pytest.mark.dds
@pytest.mark.parametrize("module", ["drivers.deadman", "robot.robot_node"])
def test_a_node_warns_if_the_users_profile_leaves_it_a_shared_memory_port(module, tmp_path):
    profile = tmp_path / "mine.xml"
    profile.write_text('<profiles><participant profile_name="mine"><rtps/></participant></profiles>')
    arguments = rover_arguments(tmp_path) if module == "robot.robot_node" else []
    files, warned = shared_memory_of(module, *arguments, "-p", "on_board:=false", profile=str(profile))
    assert any("port" in name for name in files)
    assert warned


@pytest.mark.release
@pytest.mark.dds
@pytest.mark.parametrize("name", KINDS)
def test_our_node_drives_it(name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    kind, world = KINDS[name], tmp_path / "world.yaml"
    world.write_text(WORLD.format(vehicle=kind.vehicle))
    # Loopback without shared memory, which docs/bases.md requires of a base.
    monkeypatch.delenv("ROS_AUTOMATIC_DISCOVERY_RANGE", raising=False)
    given = {"scenario": world, "seal": "none", "storage": tmp_path, "world_frame": kind.frame}
    arguments = [word for key, value in given.items() for word in ("-p", f"{key}:={value}")]
    for parameters in ("rover", name):
        arguments += ["--params-file", str(CONFIG / f"{parameters}.yaml")]
    for ours, theirs in (("odom", kind.odom), ("cmd_vel", kind.cmd_vel)):
        arguments += ["-r", f"{ours}:={theirs}"]
    with local_domain(), session():
        base = Base(kind)
        robot = subprocess.Popen(
            [
                sys.executable,
                "-m",
                "swarm_consensus.ros.robot.robot_node",
                "--ros-args",
                "-r",
                "__ns:=/rover_1",
                *arguments,
            ]
        )
        deadman = None
        if kind.timeout == math.inf:
            deadman = subprocess.Popen(
                [sys.executable, "-m", "swarm_consensus.ros.drivers.deadman", "--ros-args", "-r", "__ns:=/rover_1"]
            )
        try:
            base.until(lambda: base.x > -2.5)
            robot.kill()
            base.until(lambda: base.speed == 0.0)
        finally:
            for process in (robot, deadman):
                if process is not None:
                    process.kill()
                    process.wait()
            base.destroy_node()
    assert abs(base.y) < 0.1
