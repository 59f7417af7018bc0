"""Builds a colcon workspace as docs/ros.md does, and runs its programs and launch files with no environment active.

As on a ROS distribution, colcon and the launch files run in the system's Python, which lacks the dependencies. The
workspace's environment borrows them, and ROS, from the Python of the tests. `test_deployment` has the real `ros2`.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import sysconfig
from collections.abc import Callable
from pathlib import Path

import pytest

from swarm_consensus.utilities.installed import workspace_environment

pytestmark = pytest.mark.dds

PYTHON, COLCON = "/usr/bin/python3", "/usr/bin/colcon"
STORED = Path(__file__).parents[1] / "ground_station/fleet/stored/version_1/rover_1"
LAUNCHER = Path(__file__).with_name("stand_in_ros2.py")
OTHERS = ("world_node", "ground_station", "mavlink_node", "crazyflie_node")
SMALL = 'COMPILED = ("motion/planning/budget.py",)\n'  # all modules would take 100 s


@pytest.fixture(scope="module")
def workspace(tmp_path_factory: pytest.TempPathFactory, copied: Callable[[Path], None]) -> Path:
    """A workspace in which the system's `colcon build` has run."""
    pytest.importorskip("rclpy", reason="rclpy is not installed")
    if not Path(COLCON).exists():
        give_up = pytest.fail if os.environ.get("SWARM_CI") == "1" else pytest.skip
        give_up(f"{COLCON} is missing: apt-get install colcon python3-colcon-ros")
    workspace = tmp_path_factory.mktemp("home") / "ws"
    source = workspace / "src/swarm_consensus"
    copied(source)
    (source / "setup.py").write_text((source / "setup.py").read_text().replace("\nBUILD = ", f"\n{SMALL}BUILD = "))
    subprocess.run([PYTHON, "-m", "venv", "--without-pip", workspace / "venv"], check=True)
    packages = Path(sysconfig.get_path("purelib", vars={"base": workspace / "venv"}))
    if not packages.exists():
        pytest.skip(f"{PYTHON} has another version than the Python of the tests")
    packages.rmdir()
    packages.symlink_to(sysconfig.get_path("purelib"))
    built = shell(workspace, f"touch venv/COLCON_IGNORE && PYTHONDONTWRITEBYTECODE=1 {COLCON} build")
    assert built.returncode == 0, built.stderr
    (workspace / "bin").mkdir()
    for name, text in (("ros2", f'exec {PYTHON} -S {LAUNCHER} "$@"'), ("gz", "")):
        (workspace / "bin" / name).write_text(f"#!/bin/sh\n{text}\n")
        (workspace / "bin" / name).chmod(0o755)
    return workspace


def shell(workspace: Path, command: str) -> subprocess.CompletedProcess[str]:
    """Run a command as a service would: with the system's programs, and none of the tests' variables."""
    variables = {"HOME": str(workspace.parent), "PATH": f"{workspace}/bin:/usr/bin:/bin"}
    variables |= {"ROS_AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST", "LD_LIBRARY_PATH": f"{sys.prefix}/lib"}
    return subprocess.run(
        ["sh", "-c", command], cwd=workspace, env=variables, capture_output=True, text=True, timeout=600, check=False
    )


def entered(workspace: Path, command: str) -> subprocess.CompletedProcess[str]:
    return shell(workspace, f". install/setup.sh && {command}")


def nodes(done: subprocess.CompletedProcess[str]) -> list[list[str]]:
    """Return the executable and the namespace of each node that the stand-in for `ros2` would have started."""
    assert done.returncode == 0, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()]


def test_a_workspace_prefers_its_own_environment_to_the_active_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("ws/install/COLCON_IGNORE", "ws/venv/pyvenv.cfg", "other/pyvenv.cfg"):
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).touch()
    module = tmp_path / "ws/install/lib/module.py"
    monkeypatch.setenv("VIRTUAL_ENV", str(tmp_path / "other"))
    assert workspace_environment(module) == tmp_path / "ws/venv"
    assert workspace_environment(tmp_path / "elsewhere/module.py") is None
    (tmp_path / "ws/venv/pyvenv.cfg").unlink()
    assert workspace_environment(module) == tmp_path / "other"
    monkeypatch.delenv("VIRTUAL_ENV")
    assert workspace_environment(module) is None


@pytest.mark.slow
def test_is_a_ros_package(workspace: Path) -> None:
    index = entered(workspace, 'ls "$AMENT_PREFIX_PATH/share/ament_index/resource_index/packages"')
    assert index.stdout == "swarm_consensus\n"


@pytest.mark.slow
def test_the_command_runs_the_build_that_colcon_compiled(workspace: Path) -> None:
    version = entered(workspace, "swarm --version")
    assert "(compiled, default build)" in version.stdout, version.stderr
    where = entered(workspace, "venv/bin/python -c 'import swarm_consensus.motion.planning.budget as m; print(m)'")
    assert f"{workspace}/install/" in where.stdout, where.stderr
    assert ".so'" in where.stdout


@pytest.mark.slow
@pytest.mark.parametrize("node", ["robot_node", *(pytest.param(each, marks=pytest.mark.release) for each in OTHERS)])
def test_nodes_start_from_the_workspace_and_report_what_is_missing(workspace: Path, node: str) -> None:
    started = entered(workspace, f"install/swarm_consensus/lib/swarm_consensus/{node}")
    assert started.returncode == 2, started.stderr
    assert "parameter" in started.stderr
    assert "missing" in started.stderr
    assert "Traceback" not in started.stderr


@pytest.mark.slow
def test_the_start_script_of_an_earlier_release_launches_its_robot(workspace: Path) -> None:
    assert nodes(shell(workspace, f"sh {STORED}/start")) == [["robot_node", "rover_1"], ["deadman", "rover_1"]]


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    ("arguments", "executables"),
    [
        ("swarm.launch.py world:=rendezvous robots:=2", ["world_node", "robot_node", "robot_node"]),
        (f"gazebo.launch.py world:={STORED}/world.yaml", ["gazebo_bridge"]),
        (f"ground_station.launch.py scenario:={STORED}/world.yaml operator:=ada", ["ground_station"]),
        ("view.launch.py", ["rviz2"]),
    ],
    ids=["swarm", "gazebo", "ground_station", "view"],
)
def test_launch_files_need_no_dependency(workspace: Path, arguments: str, executables: list[str]) -> None:
    assert [name for name, _ in nodes(entered(workspace, f"ros2 launch swarm_consensus {arguments}"))] == executables


@pytest.mark.slow
def test_a_launch_file_reports_a_wrong_input(workspace: Path) -> None:
    done = entered(
        workspace, f"ros2 launch swarm_consensus robot.launch.py scenario:={STORED}/world.yaml robot:=rove_1"
    )
    assert done.stderr.endswith("no robot is named 'rove_1'; did you mean 'rover_1'?\n")


@pytest.mark.slow
def test_without_an_environment_the_missing_packages_are_named(workspace: Path) -> None:
    (workspace / "venv").rename(workspace / "hidden")
    try:
        done = entered(workspace, "swarm --version")
    finally:
        (workspace / "hidden").rename(workspace / "venv")
    assert done.returncode == 2
    assert f"not found by {PYTHON}: pip install" in done.stderr
