"""The launch files with the real launch and launch_ros: the nodes that they start, and one complete run."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

launch = pytest.importorskip("launch.launch_description", reason="launch and launch_ros are not installed")
pytest.importorskip("launch_ros", reason="launch and launch_ros are not installed")
index = pytest.importorskip("ament_index_python", reason="launch and launch_ros are not installed")

from launch import LaunchContext  # noqa: E402
from launch.launch_description_sources import get_launch_description_from_python_launch_file  # noqa: E402
from launch_ros.actions import Node  # noqa: E402
from processes import processes_that_name  # noqa: E402

ROOT = Path(__file__).parents[2]
SWARM, ROBOT = ROOT / "launch/swarm.launch.py", ROOT / "launch/robot.launch.py"
SWAP = ROOT / "worlds/swap.yaml"
# a separate domain, limited to this machine
LOCAL = {"ROS_AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST", "ROS_DOMAIN_ID": "48"}
DRIVER = """
import sys
from launch import LaunchService
from launch.actions import IncludeLaunchDescription
from launch import LaunchDescription
from launch.launch_description_sources import PythonLaunchDescriptionSource
file, *arguments = sys.argv[1:]
pairs = [argument.split(":=", 1) for argument in arguments]
service = LaunchService(argv=arguments)
service.include_launch_description(LaunchDescription([
    IncludeLaunchDescription(PythonLaunchDescriptionSource(file), launch_arguments=pairs)]))
sys.exit(service.run())
"""
needs_the_package = pytest.mark.skipif(
    not os.environ.get("AMENT_PREFIX_PATH") or "swarm_consensus" not in index.get_packages_with_prefixes(),
    reason="the package is not installed with its data files: pip install . and set AMENT_PREFIX_PATH",
)


def nodes(file: Path, **arguments: str) -> list[Node]:
    """The nodes that a launch file starts."""
    context = LaunchContext()
    context.launch_configurations.update(arguments)
    waiting: list[Any] = list(get_launch_description_from_python_launch_file(str(file)).entities)
    found = []
    while waiting:
        entity = waiting.pop(0)
        if isinstance(entity, Node):
            entity._perform_substitutions(context)
            found.append(entity)
        else:
            waiting += entity.visit(context) or []
    return found


def test_swarm_launch_starts_a_world_and_one_namespaced_node_per_robot() -> None:
    world, *robots = nodes(SWARM, world=str(SWAP))
    assert world.node_executable == "world_node"
    assert {robot.node_executable for robot in robots} == {"robot_node"}
    names = ["rover_west", "rover_east", "drone_south", "drone_north"]
    assert [robot.expanded_node_namespace for robot in robots] == [f"/{name}" for name in names]


def test_robots_argument_sets_the_count() -> None:
    assert len(nodes(SWARM, world=str(ROOT / "worlds/rendezvous.yaml"), robots="5")) == 1 + 5


def test_robot_launch_remaps_radio_and_vehicle_topics() -> None:
    robot, _ = nodes(ROBOT, scenario=str(SWAP), robot="rover_west", odom="/gps/odom")
    assert robot.expanded_node_namespace == "/rover_west"
    assert set(robot.expanded_remapping_rules) == {("odom", "/gps/odom"), ("tx", "/swarm/air"), ("rx", "/swarm/air")}


def test_robot_launch_passes_the_options_of_nav2_on() -> None:
    robot, _ = nodes(ROBOT, scenario=str(SWAP), robot="rover_west", navigation="nav2", nav2_namespace="/")
    given = "".join(Path(file).read_text() for file, _ in robot._Node__expanded_parameter_arguments)
    assert "navigation: nav2" in given
    assert "nav2_namespace: /" in given


def test_the_other_nodes_get_the_reach_of_the_robot_node(tmp_path: Path) -> None:
    (mine := tmp_path / "mine.yaml").write_text("/rover_west/robot: {ros__parameters: {on_board: false}}")
    for given, stays in (({}, "true"), ({"on_board": "false"}, "false"), ({"params_file": str(mine)}, "false")):
        _, deadman = nodes(ROBOT, scenario=str(SWAP), robot="rover_west", **given)
        assert f"on_board: {stays}" in Path(deadman._Node__expanded_parameter_arguments[-1][0]).read_text()


def test_launch_argument_overrides_params_file(tmp_path: Path) -> None:
    (tmp_path / "mine.yaml").write_text("/**:\n  ros__parameters: {seal: group, keys: /etc/swarm/keys}\n")
    given = {"scenario": str(SWAP), "robot": "rover_west", "params_file": str(tmp_path / "mine.yaml")}
    for arguments, said in ((given, []), (given | {"seal": "none"}, ["seal: none"])):
        robot, _ = nodes(ROBOT, **arguments)
        last = Path(robot._Node__expanded_parameter_arguments[-1][0]).read_text()
        assert [line.strip() for line in last.splitlines() if re.match(r"\s*(seal|keys):", line)] == said


def test_the_command_type_that_warnings_recommend_reaches_the_node() -> None:
    robot, _ = nodes(ROBOT, scenario=str(SWAP), robot="rover_west", stamped="true")
    assert "stamped: true" in Path(robot._Node__expanded_parameter_arguments[-1][0]).read_text()


@pytest.mark.parametrize(
    ("file", "arguments", "sentence"),
    [
        (SWARM, {"world": "rendezvos"}, "did you mean 'rendezvous'"),
        (SWARM, {"world": "alone", "seed": "x"}, "seed:=x: not a whole number"),
        (SWARM, {"world": "alone", "pace": "fats"}, "fats"),
        (ROBOT, {"scenario": str(SWAP), "robot": "rover_wst"}, "did you mean 'rover_west'"),
        (ROBOT, {"scenario": str(SWAP), "robot": "rover_west", "params_file": "/no"}, "params_file /no: no such file"),
    ],
)
def test_invalid_argument_gives_a_clear_error(file: Path, arguments: dict[str, str], sentence: str) -> None:
    with pytest.raises(Exception, match=sentence):
        nodes(file, **arguments)


@needs_the_package
@pytest.mark.parametrize(("duration", "status"), [("35", 0), ("1", 1)])  # nobody arrives within a second
def test_a_launch_in_lockstep_ends_with_its_verdict(tmp_path: Path, duration: str, status: int) -> None:
    with launched(tmp_path, "pace:=fast", f"duration:={duration}") as running:
        said, _ = running.communicate(timeout=120)
    assert running.returncode == status, said
    assert json.loads((tmp_path / "run/verdict.json").read_text())["held"] == (status == 0)
    assert whole(tmp_path / "run"), said
    assert processes_that_name(str(tmp_path)) == []


@needs_the_package
def test_interrupted_launch_leaves_a_complete_run_folder_and_no_process(tmp_path: Path) -> None:
    with launched(tmp_path, "pace:=fast", "duration:=3600") as running:
        assert running.stdout is not None
        begun = any("of 3600 s" in line for line in running.stdout)
        os.killpg(running.pid, signal.SIGINT)  # as a terminal does
        said, _ = running.communicate(timeout=120)
    assert begun, said
    assert running.returncode == 0, said
    verdict = json.loads((tmp_path / "run/verdict.json").read_text())
    assert not verdict["complete"]
    assert 0.0 < verdict["metrics"]["simulated_s"] < 3600.0
    assert whole(tmp_path / "run"), said
    assert processes_that_name(str(tmp_path)) == []


BESIDE = """
import sys
from launch import LaunchDescription, LaunchService
from launch.actions import ExecuteProcess, IncludeLaunchDescription, RegisterEventHandler
from launch.event_handlers import OnProcessExit
from launch.launch_description_sources import PythonLaunchDescriptionSource
file, pipe, *arguments = sys.argv[1:]
pairs = [argument.split(":=") for argument in arguments]
driver = ExecuteProcess(cmd=[sys.executable, "-c", f"open('{pipe}').read(); print('driver lives')"], output="screen")
later = ExecuteProcess(cmd=["true"])  # begins when the node has ended, unless all is ended with it
def tell(event, context):
    if event.action is later:
        open(pipe, "w").close()  # waits until the driver listens
    return None if event.action in (driver, later) else [later]
service = LaunchService()
service.include_launch_description(LaunchDescription([
    driver, RegisterEventHandler(OnProcessExit(on_exit=tell)),
    IncludeLaunchDescription(PythonLaunchDescriptionSource(file), launch_arguments=pairs)]))
sys.exit(service.run())
"""


@needs_the_package
def test_failed_robot_node_leaves_the_driver_running_and_sets_the_exit_status(
    tmp_path: Path,
) -> None:
    os.mkfifo(tmp_path / "pipe")
    arguments = [str(ROBOT), str(tmp_path / "pipe"), f"scenario:={SWAP}", "robot:=rover_west", f"keys:={tmp_path}/none"]
    environment = os.environ | LOCAL | {"ROS_LOG_DIR": str(tmp_path / "log")}
    ended = subprocess.run(
        [sys.executable, "-c", BESIDE, *arguments], env=environment, capture_output=True, text=True, check=False
    )
    assert "] driver lives" in ended.stdout
    assert ended.returncode == 1


# Stands in for both nodes. They meet at a named pipe; then one fails, and the other waits for SIGTERM.
NODE = """#!{python}
import signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
fails = sys.argv[0].endswith("{fails}")
open("{pipe}", "w" if fails else "r").close()
if fails:
    sys.exit(3)
print("terminated" if signal.sigtimedwait([signal.SIGTERM], 30) else "left behind")
"""


@pytest.mark.parametrize("fails", ["robot_node", "deadman"])
def test_launch_with_a_deadman_ends_with_status_1_when_either_node_fails(tmp_path: Path, fails: str) -> None:
    os.mkfifo(tmp_path / "pipe")
    for name in ("share/ament_index/resource_index/packages", "lib/swarm_consensus"):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "share/ament_index/resource_index/packages/swarm_consensus").touch()
    for name in ("robot_node", "deadman"):
        executable = tmp_path / "lib/swarm_consensus" / name
        executable.write_text(NODE.format(python=sys.executable, fails=fails, pipe=tmp_path / "pipe"))
        executable.chmod(0o700)
    environment = os.environ | LOCAL | {"ROS_LOG_DIR": str(tmp_path / "log"), "AMENT_PREFIX_PATH": str(tmp_path)}
    command = [sys.executable, "-c", DRIVER, str(ROBOT), f"scenario:={SWAP}", "robot:=rover_west", "base:=turtlebot3"]
    ended = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=120, check=False)
    assert "] terminated" in ended.stdout
    assert f"{fails} of rover_west ended with exit status 3" in ended.stdout + ended.stderr
    assert ended.returncode == 1


def launched(folder: Path, *arguments: str) -> subprocess.Popen[str]:
    """The world `alone`, launched for real into ``folder/run``."""
    return subprocess.Popen(
        [
            sys.executable,
            "-c",
            DRIVER,
            str(SWARM),
            "world:=alone",
            "physics:=kinematic",
            f"out:={folder / 'run'}",
            *arguments,
        ],
        env=os.environ | LOCAL | {"ROS_LOG_DIR": str(folder / "log"), "TMPDIR": str(folder)},
        start_new_session=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )


def whole(folder: Path) -> bool:
    """Return whether a run folder has all of a run's files."""
    wanted = {"report.html", "recording.mcap", "metadata.yaml", "world.yaml", "log.txt"}
    return wanted <= {path.name for path in folder.iterdir()}
