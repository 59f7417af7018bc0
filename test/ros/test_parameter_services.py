"""The parameter services: every node shows its values in force, and no request changes or ends a node."""

from __future__ import annotations

import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
import yaml
from fakes import orders
from rcl_interfaces.msg import Parameter as ParameterMessage
from rcl_interfaces.msg import ParameterType, ParameterValue
from rclpy.executors import SingleThreadedExecutor
from rclpy.node import Node
from rclpy.parameter import Parameter, parameter_value_to_python

from swarm_consensus.cli.program import main as swarm
from swarm_consensus.robot.agent import Agent
from swarm_consensus.ros import parameter_services
from swarm_consensus.ros.drivers.deadman import DeadmanNode
from swarm_consensus.ros.parameter_services import SERVICES, offer_parameters
from swarm_consensus.ros.parameters import OF_ROS, check_types
from swarm_consensus.ros.robot.robot_parameters import PARAMETERS, check_parameters
from swarm_consensus.ros.sim.simulated_robot import simulated_node

PATIENCE_S = 60.0  # of wall time, for what takes a second or two
WORLD = """
file_version: 1
name: site
bounds_m: [[-9, -9], [9, 9]]
radio: {range_m: 9}
robots:
  - {name: drone_1, vehicle: multirotor, position_m: [0, 0, 2]}
  - {name: rover_1, vehicle: rover, position_m: [3, 0]}
agreement: {voters: [drone_1]}
security: {seal: identity}
operators: [{name: ada, role: administrator}]
duration_s: 8
"""


class ParameterReader:
    """Calls the services of a node as ``ros2 param`` does, and spins that node if it is in this process."""

    def __init__(self) -> None:
        self.node = Node("reader", start_parameter_services=False, enable_rosout=False)
        self.executor = SingleThreadedExecutor()
        self.executor.add_node(self.node)

    def call(self, name: str, service: str, **request: Any) -> Any:
        client = self.node.create_client(SERVICES[service], f"{name}/{service}")
        deadline, asked = time.monotonic() + PATIENCE_S, []
        while not any(future.done() for future in asked):  # a reply is lost if discovery is incomplete
            assert time.monotonic() < deadline, f"{name}/{service} does not reply"
            if client.service_is_ready():
                asked.append(client.call_async(SERVICES[service].Request(**request)))
                self.executor.spin_until_future_complete(asked[-1], timeout_sec=1.0)
            else:
                self.executor.spin_once(timeout_sec=0.02)
        return next(future.result() for future in asked if future.done())

    def dump(self, name: str) -> dict[str, Any]:
        names = self.call(name, "list_parameters").result.names
        values = self.call(name, "get_parameters", names=names).values
        return dict(zip(names, map(parameter_value_to_python, values), strict=True))


@pytest.fixture
def reader(ros: int) -> Iterator[ParameterReader]:
    made = ParameterReader()
    yield made
    for node in made.executor.get_nodes():
        node.destroy_node()
    made.executor.shutdown()


@pytest.fixture
def deadman(reader: ParameterReader) -> Node:
    node = DeadmanNode(0.3, stamped=False)
    reader.executor.add_node(node)
    return node


@pytest.mark.usefixtures("deadman")
def test_values_types_and_descriptions_are_shown(reader: ParameterReader) -> None:
    shown = {"timeout": 0.3, "stamped": False, "use_sim_time": False, "start_type_description_service": True}
    assert reader.dump("/deadman") == shown
    assert reader.call("/deadman", "list_parameters", prefixes=["timeout"]).result.names == ["timeout"]
    types = reader.call("/deadman", "get_parameter_types", names=["timeout", "timout"]).types
    assert list(types) == [ParameterType.PARAMETER_DOUBLE, ParameterType.PARAMETER_NOT_SET]
    known, unknown = reader.call("/deadman", "describe_parameters", names=["timeout", "timout"]).descriptors
    assert (known.name, known.type, known.read_only) == ("timeout", ParameterType.PARAMETER_DOUBLE, True)
    assert "until the base is stopped" in known.description
    assert "did you mean 'timeout'" in unknown.description


def test_no_request_changes_a_parameter_or_the_clock(reader: ParameterReader, deadman: Node) -> None:
    before = reader.dump("/deadman")
    changes = [
        Parameter("use_sim_time", value=True).to_parameter_msg(),
        Parameter("timeout", value=9.0).to_parameter_msg(),
        ParameterMessage(name="stamped", value=ParameterValue(type=99)),  # rclpy's own service raises ValueError
    ]
    results = reader.call("/deadman", "set_parameters", parameters=changes).results
    assert [each.successful for each in results] == [False] * 3
    assert results[1].reason == "parameter timeout is read-only: restart the node with the new value"
    result = reader.call("/deadman", "set_parameters_atomically", parameters=changes).result
    assert not result.successful
    assert "use_sim_time is read-only" in result.reason
    assert reader.dump("/deadman") == before
    assert not deadman.get_clock().ros_time_is_active


def test_a_detected_value_is_read_at_each_request(reader: ParameterReader) -> None:
    node, detected = Node("driver", start_parameter_services=False), [0]
    offer_parameters(node, {"system": (int, "")}, {"system": lambda: detected[-1]})
    reader.executor.add_node(node)
    assert reader.dump("/driver")["system"] == 0
    detected.append(7)
    assert reader.dump("/driver")["system"] == 7


def test_simulated_robot_has_no_services_to_discover_until_a_client_waits(
    reader: ParameterReader, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(parameter_services, "LOOK_S", 0.01)
    robot = simulated_node(Agent(orders()), "lockstep")
    reader.executor.add_node(robot)
    for timer in robot.timers:
        timer.callback()
    assert not [service for service in robot.services if "parameter" in service.srv_name]
    assert reader.dump("/r0/robot")["pace"] == "lockstep"
    assert sum("parameter" in service.srv_name for service in robot.services) == len(SERVICES)


@contextmanager
def running(program: str, *arguments: str) -> Iterator[None]:
    command = [sys.executable, "-m", f"swarm_consensus.ros.{program}", "--ros-args", *arguments]
    with subprocess.Popen(command) as process:
        try:
            yield
        finally:
            process.kill()


def as_arguments(given: dict[str, Any]) -> list[str]:
    return [word for name, value in given.items() for word in ("-p", f"{name}:={value}")]


@pytest.fixture
def site(tmp_path: Path) -> str:
    (tmp_path / "site.yaml").write_text(WORLD)
    return str(tmp_path / "site.yaml")


@pytest.mark.slow
@pytest.mark.release
def test_robot_shows_its_defaults(
    reader: ParameterReader, site: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    keys = tmp_path / "keys"
    monkeypatch.setenv("SWARM_KEYS", str(keys))
    for name in ("drone_1", "rover_1", "ada"):
        assert swarm(["keys", "new", name]) == 0
    with running("robot.robot_node", *as_arguments({"scenario": site, "robot": "rover_1"})):
        shown = reader.dump("/rover_1/robot")
    assert set(shown) == {*PARAMETERS, *OF_ROS}
    assert (shown["seal"], shown["swarm"], shown["cmd_vel_frame"]) == ("identity", "site", "rover_1/base_link")
    assert (shown["keys"], shown["storage"], shown["stamped"]) == (str(keys), str(tmp_path / "facts"), False)
    own = {name: shown[name] for name in PARAMETERS}
    assert check_parameters(check_types(own, PARAMETERS), "/").robot == "rover_1"  # a dump is a valid parameter file


@pytest.mark.slow
def test_driver_starts_from_a_file_under_its_node_name(reader: ParameterReader, site: str, tmp_path: Path) -> None:
    pytest.importorskip("pymavlink")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as autopilot:
        autopilot.bind(("127.0.0.1", 0))
        given = {"scenario": site, "connection": f"udpout:127.0.0.1:{autopilot.getsockname()[1]}", "level": False}
        file = tmp_path / "dump.yaml"
        file.write_text(yaml.dump({"/drone_1/mavlink": {"ros__parameters": given}}))
        with running("drivers.mavlink_node", "-r", "__ns:=/drone_1", "--params-file", str(file)):
            shown = reader.dump("/drone_1/mavlink")
    assert shown.items() >= (given | {"robot": "drone_1", "system": 0, "configure": False}).items()


@pytest.mark.slow
@pytest.mark.release
def test_ground_station_shows_its_parameters(reader: ParameterReader, site: str) -> None:
    given = {"scenario": site, "operator": "ada", "seal": "simulated"}
    with running("station.ground_station", *as_arguments(given)):
        assert reader.dump("/ground_station").items() >= (given | {"swarm": "site", "robot": ""}).items()


@pytest.mark.slow
@pytest.mark.release
def test_world_shows_its_parameters(reader: ParameterReader, site: str, tmp_path: Path) -> None:
    given = {"world": site, "physics": "kinematic", "out": str(tmp_path / "run")}
    with running("sim.world_node", *as_arguments(given)):
        assert reader.dump("/world").items() >= (given | {"seed": 0, "pace": "realtime", "duration": 8.0}).items()
