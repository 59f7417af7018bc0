"""The on-board install, without matplotlib, rosbags and pillow. CI builds its venv and sets SWARM_ROBOT_VENV."""

from __future__ import annotations

import configparser
import os
import re
import shlex
import signal
import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from packaging.requirements import Requirement

ROOT = Path(__file__).parents[1]
LEFT_OUT = ("matplotlib", "rosbags", "backports.zstd", "pillow", "trimesh", "pycollada")
VENV = os.environ.get("SWARM_ROBOT_VENV")
WORLD = """
file_version: 1
name: on_board
bounds_m: [[-5, -5], [5, 5]]
radio: {range_m: 6}
robots: [{name: rover_1, vehicle: rover, position_m: [0, 0]}]
mission: {behaviour: go_to, goal_m: [3, 0]}
duration_s: 2
"""
# Stands in for a base: publishes odometry until the node commands a motion.
BASE = """
import rclpy
from geometry_msgs.msg import TwistStamped
from nav_msgs.msg import Odometry
rclpy.init()
node, speeds = rclpy.create_node("base", namespace="rover_1"), [0.0]
node.create_subscription(TwistStamped, "cmd_vel", lambda message: speeds.append(message.twist.linear.x), 10)
publisher, odometry = node.create_publisher(Odometry, "odom", 10), Odometry()
odometry.header.frame_id = "map"
def publish():
    odometry.header.stamp = node.get_clock().now().to_msg()
    publisher.publish(odometry)
node.create_timer(0.02, publish)
while max(speeds) <= 0.0:
    rclpy.spin_once(node)
"""
Start = Callable[..., subprocess.Popen[str]]


@pytest.fixture
def start(tmp_path: Path) -> Iterator[Start]:
    """Start programs of the on-board venv in an empty folder, with DDS restricted to this machine."""
    if VENV is None:
        pytest.skip("SWARM_ROBOT_VENV is not set")
    (tmp_path / "world.yaml").write_text(WORLD)
    environment = {"HOME": str(tmp_path), "PATH": os.defpath, "COLUMNS": "200"}
    environment |= {
        "ROS_DOMAIN_ID": "87",
        "ROS_AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST",
        "SWARM_SIM_SUBSCRIBERS": "base",
    }
    with ExitStack() as stack:

        def started(program: str, *arguments: str) -> subprocess.Popen[str]:
            command = [Path(VENV, program), *arguments]
            process = subprocess.Popen(
                command, cwd=tmp_path, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
            )
            stack.enter_context(process)
            stack.callback(process.kill)
            return process

        yield started


def finished(process: subprocess.Popen[str], status: int = 0) -> str:
    """Wait for a process, assert its exit status, and return its output."""
    output = process.communicate(timeout=60)[0]
    assert process.returncode == status, output
    assert "Traceback" not in output
    return output


def test_requirements_file_follows_setup_cfg() -> None:
    setup = configparser.ConfigParser()
    setup.read(ROOT / "setup.cfg")
    full = setup["options"]["install_requires"].strip().splitlines()
    lines = (ROOT / "requirements-robot.txt").read_text(encoding="utf-8").splitlines()
    on_board = [line for line in lines if not line.startswith("#")]
    assert on_board == [line for line in full if not line.startswith(LEFT_OUT)]
    assert len(full) - len(on_board) == len(LEFT_OUT)


def test_the_manual_installs_the_other_dependencies_on_the_same_python_versions() -> None:
    setup = configparser.ConfigParser()
    setup.read(ROOT / "setup.cfg")
    left_out = [
        Requirement(line) for line in setup["options"]["install_requires"].splitlines() if line.startswith(LEFT_OUT)
    ]
    (command,) = re.findall(r"pip install ('matplotlib.*)", (ROOT / "docs/ros.md").read_text(encoding="utf-8"))
    documented = map(Requirement, shlex.split(command))
    assert {each.name: each.marker for each in documented} == {each.name: each.marker for each in left_out}


def test_venv_has_the_compiled_package_without_the_optional_dependencies(start: Start) -> None:
    finished(start("bin/python", "-c", "from swarm_consensus.compiled import RUNS; assert RUNS"))
    assert not re.search("|".join(LEFT_OUT), finished(start("bin/pip", "freeze")))


def test_check_accepts_every_shipped_world(start: Start) -> None:
    finished(start("bin/swarm", "check", *(path.stem for path in (ROOT / "worlds").glob("*.yaml"))))


def test_node_drives_its_base_and_answers_preflight(start: Start) -> None:
    parameters = ("-r", "__ns:=/rover_1", "-p", "scenario:=world.yaml", "-p", "seal:=simulated", "-p", "stamped:=true")
    air = ("-r", "tx:=/swarm/air", "-r", "rx:=/swarm/air")
    node = start("lib/swarm_consensus/robot_node", "--ros-args", *parameters, *air)
    finished(start("bin/python", "-c", BASE))
    report = finished(start("bin/swarm", "preflight", "world.yaml"), status=1)  # the base has exited
    assert "odom" in report, report
    node.send_signal(signal.SIGINT)
    assert "Traceback" not in node.communicate(timeout=30)[0]


@pytest.mark.parametrize("command", ["run world.yaml --transport memory", "graph swap --draw graph.png"])
def test_command_with_a_missing_dependency_names_the_repair(start: Start, command: str) -> None:
    assert "pip install matplotlib rosbags pillow" in finished(start("bin/swarm", *command.split()), status=2)
