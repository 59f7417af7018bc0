"""Follows the recipes of docs/how-to/lab.md with the real ``ros2 launch``, against the stand-ins of `lab_vehicles`."""

from __future__ import annotations

import re
import shutil
import sys
from importlib.util import find_spec
from pathlib import Path

import numpy as np
import pytest
import yaml
from dds.lab_site import LabSite, lab_site
from dds.machines import DESK, ROOT
from scipy.spatial.distance import pdist

from swarm_consensus.robot.presets import presets
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.checks.progress import progress_warnings
from swarm_consensus.scenario.reading.find import load

PAGE = (ROOT / "docs" / "how-to" / "lab.md").read_text(encoding="utf-8")
EXAMPLES = ROOT / "examples" / "lab"
WORLDS = ("five_crazyflies.yaml", "turtlebots.yaml")
ORDER = "cd fleet/ground-station; swarm command {} --operator ada --scenario world.yaml --keys keys"
BRINGUP = f"""
from launch import LaunchDescription
from launch.actions import ExecuteProcess
from launch.substitutions import LaunchConfiguration
def generate_launch_description():
    driver = ["{sys.executable}", "{ROOT}/test/dds/lab_vehicles.py", "driver", LaunchConfiguration("namespace")]
    return LaunchDescription([ExecuteProcess(cmd=driver, output="screen")])
"""
needs_ros2 = pytest.mark.skipif(shutil.which("ros2") is None, reason="ros2 is not on the path")


def command(start: str) -> str:
    (line,) = re.findall(rf"^{re.escape(start)}.*$", PAGE, re.MULTILINE)
    return str(line)


def starts(world: str) -> dict[str, list[float]]:
    return {each["name"]: each["position_m"][:2] for each in yaml.safe_load((EXAMPLES / world).read_text())["robots"]}


def check_and_arm(site: LabSite) -> str:
    before = site.positions()[0]
    said = site.until_passes(f"{command('cd fleet')}; {command('swarm preflight')}", "preflight")
    assert "radio.emulate is true" in said
    assert "other code" not in said
    assert np.array_equal(site.positions()[-1], before)
    assert site.do(DESK, f"{command('cd fleet')}; {command('swarm command arm')}", "arm") == 0, site.told()
    return said


@pytest.mark.slow
@pytest.mark.parametrize("world", WORLDS)
def test_a_world_is_valid_without_warnings(world: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(EXAMPLES)
    assert [*progress_warnings(load(EXAMPLES / world), world)] == []


@pytest.mark.release
@pytest.mark.parametrize("world", WORLDS)
def test_a_world_holds_in_a_simulation(world: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(EXAMPLES)
    verdict = judged_run(load(EXAMPLES / world), 0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]
    assert max(verdict.metrics["path_length_m"].values()) > 1.0


@needs_ros2
@pytest.mark.release
@pytest.mark.skipif(find_spec("crazyflie_interfaces") is None, reason="Crazyswarm2's interfaces are not installed")
def test_five_crazyflies_start_with_one_command_follow_the_informed_one_and_land(tmp_path: Path) -> None:
    with lab_site(tmp_path) as site:
        shutil.copytree(EXAMPLES, tmp_path / DESK, dirs_exist_ok=True)
        crazyflies = yaml.safe_load((EXAMPLES / "crazyswarm2.yaml").read_text())["robots"]
        site.start_vehicles("crazyflies", {name: each["initial_position"][:2] for name, each in crazyflies.items()})
        assert site.do(DESK, command("swarm fleet make five"), "make") == 0, site.told()
        site.start(DESK, f"exec {command('ros2 launch swarm_consensus fleet')}", "fleet")
        check_and_arm(site)
        goal = load(EXAMPLES / WORLDS[0]).mission.goal_m
        site.until(lambda: np.linalg.norm(site.positions()[-1, :, :2] - goal, axis=1).max() < 1.8)  # as it expects
        assert site.positions()[-1, :, 2].min() > 0.5
        site.stop("fleet")  # Ctrl-C in flight
        site.until(lambda: site.positions()[-1, :, 2].max() < 0.03)
        assert (
            len(re.findall(r"crazyflie_node-\d+\]: process has finished cleanly", site.log("fleet").read_text())) == 5
        )
        assert site.processes["vehicles"].poll() is None, site.told()
        assert site.least_distance() > 2.0 * presets()["crazyflie"].radius


@needs_ros2
@pytest.mark.release
def test_turtlebots_gather_by_motion_capture_and_one_that_is_hidden_stops(tmp_path: Path) -> None:
    robots = starts(WORLDS[1])
    with lab_site(tmp_path, list(robots)) as site:
        shutil.copytree(EXAMPLES, tmp_path / DESK, dirs_exist_ok=True)
        site.start_vehicles("turtlebots", robots)
        assert site.do(DESK, command("swarm fleet make turtlebots"), "make") == 0, site.told()
        for robot in robots:
            assert site.do(DESK, command("rsync").replace("rover_1", robot), "copy") == 0, site.told()
            (tmp_path / robot / "robot.launch.py").write_text(BRINGUP)
            bringup = command("ros2 launch swarm_consensus on_board.launch.py package:=turtlebot3")
            bringup = bringup.replace("package:=turtlebot3_bringup", "").replace("rover_1", robot)
            site.start(robot, f"exec {bringup}", f"{robot}_base")
            site.start(robot, f"exec {command('sh mission')}", robot)
        assert "4 of 6 directed links up" in check_and_arm(site)  # the outer two are 3.2 m apart
        site.until(lambda: site.positions()[-1, 0, 0] > robots["rover_1"][0] + 0.1)
        (tmp_path / DESK / "hidden").write_text("rover_1")
        hidden = len(site.positions())
        site.until(lambda: len(site.positions()) > hidden + 30)
        # It drives blindly for 0.5 s at up to 0.22 m/s, and then brakes for less than another 0.5 s.
        assert np.linalg.norm(site.positions()[hidden + 30, 0] - site.positions()[hidden, 0]) < 0.22
        (tmp_path / DESK / "hidden").unlink()
        site.until(lambda: np.abs(pdist(site.positions()[-1]) - 0.8).max() < 0.15)  # the law's triangle
        assert site.least_distance() > 2.0 * presets()["turtlebot3"].radius
        assert site.do(DESK, "ROS_STATIC_PEERS=10.77.0.2 ros2 topic list --no-daemon --spin-time 5", "topics") == 0
        assert "cmd_vel" not in site.log("topics").read_text()
        assert site.do(DESK, ORDER.format("halt"), "halt") == 0, site.told()
