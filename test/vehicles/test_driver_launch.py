"""``robot.launch.py`` with a driver or a known base, with the real launch and launch_ros."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.fleet.folders import make
from swarm_consensus.ground_station.fleet.starter import Starting

pytest.importorskip("launch", reason="launch and launch_ros are not installed")
pytest.importorskip("launch_ros", reason="launch and launch_ros are not installed")

from launch import LaunchContext
from launch.launch_description_sources import get_launch_description_from_python_launch_file
from launch_ros.actions import Node

ROOT = Path(__file__).parents[2]
GIVEN = {"scenario": str(ROOT / "worlds/swap.yaml"), "robot": "drone_north"}


def launched(**arguments: str) -> dict[str, Any]:
    """Return the nodes by their executables."""
    context = LaunchContext()
    context.launch_configurations.update(GIVEN | arguments)
    description = get_launch_description_from_python_launch_file(str(ROOT / "launch/robot.launch.py"))
    waiting, found = list(description.entities), {}
    while waiting:
        entity = waiting.pop(0)
        if isinstance(entity, Node):
            entity._perform_substitutions(context)
            found[entity.node_executable] = entity
        else:
            waiting += entity.visit(context) or []
    return found


def test_any_vehicle_without_a_driver_of_ours_gets_the_deadman() -> None:
    assert set(launched()) == set(launched(robot="rover_west")) == {"robot_node", "deadman"}
    assert set(launched(driver="crazyflie", connection="cf1")) == {"robot_node", "crazyflie_node"}


def test_connection_defaults_to_that_of_the_world(tmp_path: Path) -> None:
    text = (ROOT / "examples/lab/five_crazyflies.yaml").read_text()
    (world := tmp_path / "world.yaml").write_text(text.replace("name: drone_2,", "name: drone_2, connection: cf03,"))
    for given, used in (("", "cf03"), ("cf7", "cf7")):
        driver = launched(scenario=str(world), robot="drone_2", driver="crazyflie", connection=given)["crazyflie_node"]
        assert f"connection: {used}" in Path(driver._Node__expanded_parameter_arguments[-1][0]).read_text()


def test_a_driver_gets_its_parameters_and_shares_the_robots_topics() -> None:
    nodes = launched(driver="mavlink", connection="udpin:127.0.0.1:14550", configure="true", odom="/gps/odom")
    driver = nodes["mavlink_node"]
    assert driver.expanded_node_namespace == "/drone_north"
    assert ("odom", "/gps/odom") in driver.expanded_remapping_rules
    told = Path(driver._Node__expanded_parameter_arguments[-1][0]).read_text()
    assert "connection: udpin:127.0.0.1:14550" in told
    assert "configure: true" in told
    assert "system: 0" in told


def test_parameter_file_overrides_the_battery_scale_of_the_mavlink_driver(tmp_path: Path) -> None:
    (own := tmp_path / "own.yaml").write_text("/**: {ros__parameters: {battery_full: 100.0}}")
    robot = launched(driver="mavlink", connection="udpin:127.0.0.1:14550", params_file=str(own))["robot_node"]
    files = [yaml.safe_load(Path(name).read_text()) for name, _ in robot._Node__expanded_parameter_arguments]
    scales = [node["ros__parameters"].get("battery_full") for file in files for node in file.values()]
    assert list(filter(None, scales)) == [1.0, 100.0]  # the last one applies


def test_motion_capture_replaces_the_odometry_of_the_base() -> None:
    nodes = launched(base="ros2_control", mocap="/vrpn_mocap/a/pose")
    assert ("pose", "/vrpn_mocap/a/pose") in nodes["mocap_node"].expanded_remapping_rules
    assert all(("odom", "mocap/odom") in node.expanded_remapping_rules for node in nodes.values())
    for other in ({"odom": "/odom"}, {"driver": "crazyflie", "connection": "cf1"}):
        with pytest.raises(InputError, match="both supply the odometry"):
            launched(mocap="/vrpn_mocap/a/pose", **other)


@pytest.mark.slow
def test_a_fleets_robots_keep_their_arguments_and_variables_apart(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setenv("ROS_DOMAIN_ID", "3")
    how = Starting(("driver:=crazyflie", "connection:=cf{number}"), domain=7)
    make(str(ROOT / "examples/lab/five_crazyflies.yaml"), tmp_path, how)
    (tmp_path / "drone_2/local").write_text("export LAB_SIDE=far; set -- battery:=power")
    context = LaunchContext()
    context.launch_configurations.update(fleet=str(tmp_path), robots="drone_2,drone_4")
    waiting = list(get_launch_description_from_python_launch_file(str(ROOT / "launch/fleet.launch.py")).entities)
    found = []
    while waiting:
        entity = waiting.pop(0)
        if not isinstance(entity, Node):
            waiting[:0] = entity.visit(context) or []
        elif entity.node_executable == "crazyflie_node":
            entity._perform_substitutions(context)
            variables, topics = context.environment, dict(entity.expanded_remapping_rules)
            told = yaml.safe_load(Path(entity._Node__expanded_parameter_arguments[-1][0]).read_text())
            connection = next(iter(told.values()))["ros__parameters"]["connection"]
            found.append((connection, variables["ROS_DOMAIN_ID"], variables.get("LAB_SIDE"), topics.get("battery")))
    assert found == [("cf2", "7", "far", "power"), ("cf4", "7", None, None)]


def test_a_crazyflie_driver_gets_its_name() -> None:
    driver = launched(driver="crazyflie", connection="cf231")["crazyflie_node"]
    told = Path(driver._Node__expanded_parameter_arguments[-1][0]).read_text()
    assert "connection: cf231" in told
    assert "system" not in told


@pytest.mark.parametrize(
    ("base", "topics"),
    [
        ("ros2_control", {"odom": "diff_drive_controller/odom", "cmd_vel": "diff_drive_controller/cmd_vel"}),
        (
            "clearpath",
            {"odom": "platform/odom/filtered", "battery": "power", "/tf": "tf", "/tf_static": "tf_static"}
            | {"scan": "sensors/lidar2d_0/scan"},
        ),
        ("turtlebot3", {"battery": "battery_state"}),
        ("turtlebot4", {"battery": "battery_state", "/tf": "tf", "/tf_static": "tf_static"}),
    ],
)
def test_a_known_base_brings_its_topics_and_parameters(base: str, topics: dict[str, str]) -> None:
    given = {"battery": "power"} if base == "clearpath" else {}  # explicit arguments take precedence
    nodes = launched(base=base, **given)
    node = nodes["robot_node"]
    assert nodes["deadman"].expanded_remapping_rules == node.expanded_remapping_rules
    air = {"tx": "/swarm/air", "rx": "/swarm/air"}
    assert dict(node.expanded_remapping_rules) == topics | air
    assert str(ROOT / f"config/{base}.yaml") in {str(path) for path, _ in node._Node__expanded_parameter_arguments}


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        ({"driver": "mavlink"}, "connection is missing: driver:=mavlink needs one, such as udpin:"),
        ({"driver": "crazyflie"}, "connection is missing: driver:=crazyflie needs one, such as cf231"),
        ({"driver": "crazyflie", "connection": "cf231", "system": "3"}, "system:=3 applies only to driver:=mavlink"),
        ({"driver": "mavlnk"}, "mavlnk"),
        ({"base": "turtlebot"}, "turtlebot"),
        ({"driver": "mavlink", "connection": "tcp:127.0.0.1:5760", "system": "one"}, "system:=one: not a whole number"),
    ],
)
def test_invalid_launch_arguments_are_reported(arguments: dict[str, str], said: str) -> None:
    with pytest.raises(Exception, match=said):
        launched(**arguments)


def test_the_flight_recorder_gets_its_arguments_with_their_types() -> None:
    node = launched(record="false", record_folder="2024", record_mb="50")["robot_node"]
    told = yaml.full_load(Path(node._Node__expanded_parameter_arguments[-1][0]).read_text())
    given = next(iter(told.values()))["ros__parameters"]
    assert (given["record"], given["record_folder"], given["record_mb"]) == (False, "2024", 50)
    with pytest.raises(InputError, match="record_mb:=2G"):
        launched(record_mb="2G")
