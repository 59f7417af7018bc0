"""A lab's crazyflies.yaml gives a world from which a fleet starts."""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pytest

from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.fleet.folders import make
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.ground_station.fleet.together import launches
from swarm_consensus.ros.launching.steps import robot_settings
from swarm_consensus.scenario.placement import as_placed, place
from swarm_consensus.scenario.reading.crazyflie_files import imported_crazyflies
from swarm_consensus.scenario.reading.loading import parse

LAB = """\
fileversion: 3
robots:
  cf01: {enabled: true, uri: "radio://0/80/2M/E7E7E7E701", initial_position: [0, 0, 0], type: cf21}
  cf02: {enabled: false, type: retired}
  cf03: {enabled: true, uri: "radio://0/80/2M/E7E7E7E703", initial_position: [1.0, 0.0, 0.0], type: cf21}
  wand: {enabled: true, id: 9, initial_position: [0.0, 0.1, 0.0], type: tracked}
  cf10: {enabled: true, uri: "radio://0/80/2M/E7E7E7E710", initial_position: [0.0, -1.5, 0.0], type: cf21}
robot_types:
  cf21: {big_quad: false}
  tracked: {connection: none}
all:
  firmware_logging: {enabled: true, default_topics: {odom: {frequency: 20}, status: {frequency: 5}}}
  reference_frame: world
"""
NAMES = ["cf01", "cf03", "cf10"]


def saved(folder: Path, old: str = "", new: str = "") -> Path:
    (path := folder / "crazyflies.yaml").write_text(LAB.replace(old, new))
    return path


def test_enabled_crazyflies_become_robots_above_their_starts(tmp_path, capsys) -> None:
    assert main(["import", str(saved(tmp_path))]) == 0
    text, notes = capsys.readouterr()
    world = parse(text, "room.yaml")
    assert [each.name for each in world.robots] == ["drone_cf01", "drone_cf03", "drone_cf10"]
    assert [each.position_m for each in world.robots] == [[0, 0, 1], [1, 0, 1], [0, -1.5, 1]]
    assert [each.connection for each in as_placed(world, place(world, np.random.default_rng(0))).robots] == NAMES
    assert world.mission.behaviour == "wait"
    disabled, tracked, fence = notes.splitlines()
    assert disabled.endswith("left out as disabled: cf02")
    assert tracked.endswith("left out as only tracked: wand")
    assert "warning: bounds_m is a guess" in fence


def test_each_robot_of_the_fleet_starts_with_its_connection(tmp_path) -> None:
    (world := tmp_path / "room.yaml").write_text(imported_crazyflies(saved(tmp_path))[0])
    make(str(world), fleet := tmp_path / "fleet", Starting(("driver:=crazyflie",)))
    assert [each.arguments["connection"] for each in launches(fleet)] == NAMES
    assert robot_settings(str(fleet / "drone_cf10/world.yaml"), "drone_cf10", "", {})["connection"] == "cf10"


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("odom: {frequency: 20}, ", "", "cf01, cf03, cf10: the driver reads odom"),
        ("{big_quad: false}", "{firmware_logging: {enabled: false}}", "the driver needs firmware_logging"),
        ("big_quad: false", "big_quad: true", "big_quad is true"),
        ("cf03: {", "cf03: {reference_frame: odom, ", "cf03: reference_frame is"),
        ("[1.0, 0.0, 0.0]", "[1.0, 0.0, 0.8]", "cf03: initial_position is not on the floor"),
        ("[1.0, 0.0, 0.0]", "[0.3, 0.0, 0.0]", "'drone_cf01' and 'drone_cf03' are 0.30 m apart"),
    ],
)
def test_setting_that_prevents_a_flight_is_a_warning(tmp_path, old, new, words) -> None:
    assert words in imported_crazyflies(saved(tmp_path, old, new))[1][-1]


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("{enabled: true, uri", "{enabled: false, uri", "has 0 enabled Crazyflies"),
        ("{enabled: false, type: retired}", "", "robots.cf02.enabled is"),
        ("enabled: false, type", "enabled: true, type", "robots.cf02.type is .*retired.*must be one of robot_types"),
        ("[0, 0, 0]", "[0, .nan, 0]", "robots.cf01.initial_position is"),
        ("[0, 0, 0]", "[0, 0]", "robots.cf01.initial_position is"),
        ("cf03:", "cf-03:", "not a valid ROS namespace"),
        ("robots:", "drones:", "must have an entry for each Crazyflie"),
    ],
)
def test_invalid_file_is_refused(tmp_path, old, new, words) -> None:
    with pytest.raises(InputError, match=words):
        imported_crazyflies(saved(tmp_path, old, new))
