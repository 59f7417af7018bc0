"""The Gazebo tutorial, with the real Gazebo, launch and DDS, in a network namespace that has only loopback.

The test runs this file as a program inside the namespace.
"""

from __future__ import annotations

import math
import os
import re
import signal
import subprocess
import sys
from collections.abc import Callable
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import pytest

from swarm_consensus.run.gazebo import transport
from swarm_consensus.scenario.reading.find import load

ROOT = Path(__file__).parents[2]
ALONE = ["unshare", "-n", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
BOUND_S = 240.0  # of wall time, for a drive of half a minute
NODES = {"robot_node": "robot", "deadman": "drivers", "gazebo_bridge": "sim"}
LAUNCH = """
import sys
from launch import LaunchDescription, LaunchService
from launch.actions import IncludeLaunchDescription
service = LaunchService()
pairs = [each.split(":=") for each in sys.argv[2:]]
service.include_launch_description(LaunchDescription([IncludeLaunchDescription(sys.argv[1], launch_arguments=pairs)]))
sys.exit(service.run())
"""


@pytest.mark.release
@pytest.mark.dds
@pytest.mark.skipif(not os.environ.get(transport.VARIABLE), reason=f"{transport.VARIABLE} names no Gazebo installation")
@pytest.mark.skipif(find_spec("launch_ros") is None, reason="launch and launch_ros are not installed")
def test_the_tutorials_rovers_pass_the_door_despite_a_pause(tmp_path: Path) -> None:
    if subprocess.run([*ALONE, "true"], check=False).returncode:
        pytest.skip("no network namespace can be made (unshare -n)")
    page = (ROOT / "docs/tutorials/gazebo.md").read_text(encoding="utf-8")
    (tmp_path / "door.yaml").write_text(re.findall(r"```yaml\n(.*?)```", page, re.DOTALL)[0], encoding="utf-8")
    for name in ("share/ament_index/resource_index/packages", "lib/swarm_consensus"):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "share/ament_index/resource_index/packages/swarm_consensus").touch()
    for node, package in NODES.items():
        executable = tmp_path / "lib/swarm_consensus" / node
        executable.write_text(f'#!/bin/sh\nexec "{sys.executable}" -m swarm_consensus.ros.{package}.{node} "$@"\n')
        executable.chmod(0o700)
    own = {"AMENT_PREFIX_PATH": str(tmp_path), "HOME": str(tmp_path), "GZ_IP": "127.0.0.1"}
    environment = os.environ | own | {"ROS_AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST", "ROS_DOMAIN_ID": "49"}
    command = [*ALONE, sys.executable, __file__]
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "waiting: simulated time (/clock) is not advancing" in done.stdout
    assert not re.search(r"odometry stale|no command from the robot node|Traceback", done.stdout.partition("pause")[2])


def set_pause(paused: bool) -> None:
    print("pause" if paused else "resume", flush=True)
    service = ["service", "-s", "/world/swarm/control", "--timeout", "60000", "--req", f"pause: {str(paused).lower()}"]
    types = ["--reqtype", "gz.msgs.WorldControl", "--reptype", "gz.msgs.Boolean"]
    subprocess.run(
        [transport.prefix() / "bin/gz", *service, *types], env=os.environ | transport.environment(), check=True
    )


def follow_the_tutorial() -> None:
    """Pause while the robots drive, resume, and wait until Gazebo's true poses are at the goals."""
    from nav_msgs.msg import Odometry
    from rclpy.experimental import EventsExecutor
    from rclpy.node import Node
    from rclpy.task import Future

    from swarm_consensus.errors import SwarmError
    from swarm_consensus.ros.executor import session
    from swarm_consensus.ros.station.preflight import listen

    goals = load("door.yaml").mission.goals_m or {}

    def wait_until(condition: Callable[[str, tuple[float, float]], bool]) -> None:
        met, done = dict.fromkeys(goals, False), Future()

        def take(robot: str, message: Any) -> None:
            met[robot] = condition(robot, (message.pose.pose.position.x, message.pose.pose.position.y))
            if all(met.values()):
                done.set_result(True)

        with session():
            node, executor = Node("judge"), EventsExecutor()
            for robot in goals:
                node.create_subscription(Odometry, f"/{robot}/odom", lambda it, robot=robot: take(robot, it), 1)
            executor.add_node(node)
            executor.spin_until_future_complete(done, timeout_sec=BOUND_S)
            executor.shutdown()
        assert done.done(), met

    wait_until(lambda _, at: at[0] > -1.4)
    assert set(listen(list(goals), 60.0, sim_time=True)[0]) == set(goals)
    set_pause(True)
    with pytest.raises(SwarmError, match="not advancing"):
        listen(list(goals), 6.0, sim_time=True)  # longer than `control.lost_after_s`
    set_pause(False)
    wait_until(lambda robot, at: math.dist(at, goals[robot]) < 0.25)  # the look-ahead of 0.1 m, and tracking


if __name__ == "__main__":
    file = str(ROOT / "launch/gazebo.launch.py")
    launch = [sys.executable, "-c", LAUNCH, file, "world:=door.yaml", "gui:=false", "out:=door"]
    with subprocess.Popen(launch, start_new_session=True) as running:
        try:
            follow_the_tutorial()
        finally:
            os.killpg(running.pid, signal.SIGINT)  # as a terminal does
    sys.exit(running.returncode)
