"""The Crazyflie driver's node: its use of Crazyswarm2's topics and services (by stand-ins), and its input errors."""

from __future__ import annotations

import math
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

pytest.importorskip("rclpy", reason="rclpy is not installed: pip install '.[ros]'")

from crazyflie_vehicle import STEP, Crazyflie
from diagnostic_msgs.msg import DiagnosticArray, DiagnosticStatus, KeyValue
from nav_msgs.msg import Odometry
from ros.fakes import FakeNode
from scipy.spatial.transform import Rotation

from swarm_consensus.errors import SwarmError
from swarm_consensus.robot.messages import LifeState, VehicleState
from swarm_consensus.robot.presets import presets
from swarm_consensus.ros.conversions import vehicle_state_from_ros
from swarm_consensus.ros.drivers import crazyflie_node
from swarm_consensus.ros.drivers.crazyflie_node import CrazyflieNode, load_flight
from swarm_consensus.ros.drivers.crazyswarm import Crazyswarm, interfaces
from swarm_consensus.ros.environment import local_domain
from swarm_consensus.ros.executor import session
from swarm_consensus.ros.wire import first_text, read_numbers
from swarm_consensus.utilities.cdr import ODOMETRY, TWIST, pack_stamp, pack_texts, write_numbers
from swarm_consensus.vehicles.crazyflie.messages import (
    Ascend,
    CrazyflieMotion,
    CrazyflieState,
    HandBack,
    Land,
    SelectVelocityController,
    SetMotors,
    Supervisor,
    WorldVelocity,
)
from swarm_consensus.vehicles.crazyflie.pilot import CrazyfliePilot, CrazyflieTask

WORLD = """
file_version: 1
name: room
bounds_m: [[-3, -3], [3, 3]]
altitude_m: [0.5, 2.0]
radio: {range_m: 20}
robots:
  - {name: drone_1, vehicle: crazyflie, position_m: [0, 0, 1]}
  - {name: cf5, vehicle: crazyflie, position_m: [1, 0, 1]}
  - {name: small, vehicle: multirotor, position_m: [2, 0, 1]}
  - {name: rover_1, vehicle: rover, position_m: [0, 2]}
duration_s: 8
"""


class Client:
    def __init__(self, name: str, calls: list[tuple[str, Any]]) -> None:
        self._name, self._calls, self.pending, self.successful = name, calls, 0, True

    def call_async(self, request: Any) -> Any:
        self.pending += 1
        self._calls.append((self._name, request))
        done = SimpleNamespace(result=lambda: SimpleNamespace(results=[SimpleNamespace(successful=self.successful)]))
        return SimpleNamespace(add_done_callback=lambda heard: heard(done))

    def remove_pending_request(self, _: Any) -> None:
        self.pending -= 1


class Server(FakeNode):
    """A stand-in for a node that is connected to Crazyswarm2."""

    def __init__(self) -> None:
        super().__init__()
        self.calls: list[tuple[str, Any]] = []
        self.clients: list[Client] = []

    def create_client(self, _: type, name: str) -> Client:
        self.clients.append(Client(name, self.calls))
        return self.clients[-1]


class Link:
    """One Crazyflie's topics, and the messages received."""

    def __init__(self) -> None:
        def velocity() -> Any:
            return SimpleNamespace(vel=SimpleNamespace(x=0.0, y=0.0, z=0.0), yaw_rate=0.0)

        def call() -> Any:
            return SimpleNamespace(duration=SimpleNamespace(sec=0, nanosec=0))

        service = SimpleNamespace(Request=call)
        messages = SimpleNamespace(VelocityWorld=velocity, Status=object)
        services = SimpleNamespace(Takeoff=service, Land=service, NotifySetpointsStop=service, Arm=service)
        self.server, self.states, self.motions = Server(), list[CrazyflieState](), list[tuple[Any, ...]]()
        self.controllers = 0

        def controller() -> None:
            self.controllers += 1

        self.link = Crazyswarm(
            self.server,
            "cf231",
            (messages, services),
            self.states.append,
            lambda *told: self.motions.append(told),
            controller,
        )


def test_velocities_are_published_in_the_world_frame() -> None:
    link = Link()
    link.link.send(WorldVelocity(0.1, 0.2, 0.3))
    assert list(link.server.sent) == ["/cf231/cmd_velocity_world"]  # `cmd_vel_legacy` takes roll, pitch and thrust
    (told,) = link.server.sent["/cf231/cmd_velocity_world"]
    assert (told.vel.x, told.vel.y, told.vel.z, told.yaw_rate) == (0.1, 0.2, 0.3, 0.0)


def test_everything_else_is_a_service() -> None:
    link = Link()
    for request in (SetMotors(True), HandBack(), Ascend(1.0, 2.5), Land(0.02, 1.0), Land(0.02, 1.0)):
        link.link.send(request)
    names = [name.removeprefix("/cf231/") for name, _ in link.server.calls]
    assert names == ["arm", "notify_setpoints_stop", "takeoff", "land", "land"]
    calls = [call for _, call in link.server.calls]
    assert calls[0].arm
    assert (calls[2].height, calls[2].duration.sec, calls[2].duration.nanosec) == (1.0, 2, 500_000_000)
    assert all(client.pending <= 1 for client in link.server.clients)  # calls without an answer do not pile up


@pytest.mark.parametrize("successful", [True, False])
def test_the_controller_that_accepts_velocities_is_selected(successful: bool) -> None:
    link = Link()
    client = link.server.clients[-1]
    client.successful = successful
    link.link.send(SelectVelocityController())
    ((name, call),) = link.server.calls
    assert name == "/crazyflie_server/set_parameters"
    (told,) = call.parameters
    assert (told.name, told.value.integer_value) == ("cf231.params.stabilizer.controller", 1)
    assert link.controllers == successful


def test_unknown_status_bits_are_tolerated() -> None:
    link = Link()
    status = SimpleNamespace(supervisor_info=0xF700 | 2 | 16, pm_state=3, battery_voltage=3.4)
    link.server.hear("/cf231/status", status)
    assert link.states == [CrazyflieState(Supervisor.ARMED | Supervisor.FLYING, 3, 3.4)]


@pytest.mark.parametrize(
    ("bit", "flag"), [(0, Supervisor.CAN_ARM), (3, Supervisor.CAN_FLY), (11, Supervisor.DECK_FAULT)]
)
def test_supervisor_bits_are_those_of_the_firmware(bit: int, flag: Supervisor) -> None:
    """The numbers are those of `supervisor.info` in `supervisor.c`, firmware 2a18fc29."""
    link = Link()
    link.server.hear("/cf231/status", SimpleNamespace(supervisor_info=1 << bit, pm_state=0, battery_voltage=4.0))
    assert link.states[0].info == flag


GYRO = 0.02  # degrees per second, of noise; only the Python server passes the gyroscope on


def odometry(frame: str, child: str, gyro: float = 0.0) -> Odometry:
    """Return the odometry of a Crazyflie that faces north, with a velocity of 0.5 m/s along x."""
    told = Odometry()
    told.twist.twist.angular.y = gyro
    told.header.frame_id, told.child_frame_id, told.header.stamp.sec = frame, child, 7
    told.pose.pose.position.x, told.pose.pose.position.z = 1.0, 2.0
    told.pose.pose.orientation.z = told.pose.pose.orientation.w = math.sqrt(0.5)
    told.twist.twist.linear.x = 0.5
    return told


@pytest.mark.parametrize(
    ("sent", "ours", "velocity"),
    [
        (("cf231", ""), "map", [0.0, -0.5, 0.0]),  # in C++: the velocity is the world's, and east is right of north
        (("world", "cf231"), "world", [0.0, -0.5, 0.0]),  # the same from commit 25c50eb on
        (("world", "cf231", GYRO), "world", [0.5, 0.0, 0.0]),  # in Python: the velocity is the body's
        (("odom_cf231", "cf231", GYRO), "odom_cf231", [0.5, 0.0, 0.0]),  # the robot's node reports the lack of tf
    ],
)
def test_odometry_of_both_servers_becomes_ours(sent: tuple[Any, ...], ours: str, velocity: list[float]) -> None:
    link = Link()
    link.server.hear("/cf231/odom", odometry(*sent))
    motion, stamp, told = link.motions[0]
    assert isinstance(motion, CrazyflieMotion)
    assert (stamp, told) == (7_000_000_000, ours)
    assert motion.position.tolist() == [1.0, 0.0, 2.0]
    assert motion.velocity == pytest.approx(velocity)


@pytest.mark.parametrize(("child", "gyro"), [("cf231", GYRO), ("cf231", 0.0), ("", 0.0)], ids=["cflib", "cpp", "1.0.7"])
@pytest.mark.parametrize(("yaw", "pitch", "roll"), [(0.0, 0.3, 0.0), (2.5, -0.4, 0.2), (-1.0, 0.1, -0.5)])
def test_pitch_of_both_back_ends_is_positive_nose_down(
    child: str, gyro: float, yaw: float, pitch: float, roll: float
) -> None:
    """The signs are those of Crazyswarm2 71c633c: `_log_odom_data_callback` in Python, `on_logging_odom` in C++."""
    link, told = Link(), odometry("world", child, gyro)
    sign = -1.0 if gyro else 1.0
    turn = told.pose.pose.orientation
    turn.x, turn.y, turn.z, turn.w = Rotation.from_euler("ZYX", [yaw, sign * pitch, roll]).as_quat().tolist()
    link.server.hear("/cf231/odom", told)
    assert Rotation.from_quat(link.motions[0][0].orientation).as_euler("ZYX") == pytest.approx([yaw, pitch, roll])


def test_an_invalid_estimate_is_dropped() -> None:
    link = Link()
    told = odometry("cf231", "")
    told.pose.pose.position.y = math.nan
    link.server.hear("/cf231/odom", told)
    assert link.motions == []


@pytest.mark.dds
def test_the_node_carries_messages_both_ways(monkeypatch: pytest.MonkeyPatch) -> None:
    crazyflie, sent = Crazyflie(), dict[str, list[Any]]()
    monkeypatch.setattr(crazyflie_node, "Crazyswarm", lambda *_: SimpleNamespace(send=crazyflie.hear))
    monkeypatch.setattr(crazyflie_node, "SHUTDOWN_PAUSE_S", 0.0)
    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", "LOCALHOST")
    with local_domain(), session():
        pilot = CrazyfliePilot(CrazyflieTask(presets()["crazyflie"], 1.0, 1.0))
        crazyflie.heeds = True
        node = CrazyflieNode(pilot, "cf231", "drone_1", (None, None), lambda: crazyflie.time, namespace="drone_1")
        for topic in ("_odometry", "_battery", "_vehicle"):
            monkeypatch.setattr(node, topic, SimpleNamespace(publish=sent.setdefault(topic, []).append))
        order = DiagnosticArray(status=[DiagnosticStatus(values=[KeyValue(key="armed", value="armed")])])
        forward = write_numbers(pack_stamp(0) + pack_texts("drone_1/base_link"), (0.5, 0.0, 0.0, 0.0, 0.0, 0.0), TWIST)
        for _ in range(round(10.0 / STEP)):
            crazyflie.step()
            node._take_state(crazyflie.state())
            node._take_motion(crazyflie.motion(), 7, "map")
            pilot.take_controller()
            node._on_status(order)
            node._on_command(forward)
            node._look()
        asked = len(crazyflie.asked)
        node._on_command(write_numbers(pack_stamp(0) + pack_texts("map"), (0.5, 0.0, 0.0, 0.0, 0.0, 0.0), TWIST))
        assert len(crazyflie.asked) == asked  # it would fly somewhere else
        node.leave()
        node.destroy_node()
    assert crazyflie.velocity == pytest.approx([0.5, 0.0, 0.0], abs=0.01)
    assert crazyflie.asked[-1] == HandBack()
    assert isinstance(crazyflie.asked[-2], Land)
    obeys = sent["_vehicle"][-1]
    assert (obeys.level, obeys.message, obeys.hardware_id) == (DiagnosticStatus.OK, "", "Crazyflie cf231")
    assert {"armed": "true", "stage": "flying"}.items() <= {each.key: each.value for each in obeys.values}.items()
    assert vehicle_state_from_ros(obeys) == VehicleState(LifeState.IN_SWARM)
    stages = [each.value for status in sent["_vehicle"] for each in status.values if each.key == "stage"]
    assert list(dict.fromkeys(stages)) == ["ground", "rising", "flying"]
    stamp, numbers = read_numbers(sent["_odometry"][-1], ODOMETRY)
    assert (stamp, numbers[2], numbers[7]) == (7, pytest.approx(1.0, abs=0.15), pytest.approx(0.5, abs=0.01))
    assert first_text(sent["_odometry"][-1]) == "map"
    assert sent["_battery"][-1].voltage == pytest.approx(3.9)
    assert math.isnan(sent["_battery"][-1].percentage)


@pytest.fixture
def world(tmp_path: Path) -> Path:
    path = tmp_path / "room.yaml"
    path.write_text(WORLD)
    return path


def test_the_task_comes_from_the_world_file(world: Path) -> None:
    robot, task = load_flight({"scenario": str(world), "connection": "/cf231"}, "/drone_1")
    assert (robot, task.speed, task.model.silence) == ("drone_1", 1.0, 0.5)
    assert task.altitude == pytest.approx(0.7)  # the band's lower end and 0.2 m of tracking, not the start at 1 m


@pytest.mark.parametrize(
    ("given", "said"),
    [
        ({"connection": ""}, "parameter connection is missing: the Crazyflie's name in crazyflies.yaml, such as cf231"),
        ({"robot": "cf5", "connection": "cf5"}, "the robot and its Crazyflie are both named 'cf5'"),
        ({"robot": "small"}, "silence_s of small's vehicle 'multirotor' is 0, must be 0.5 or more"),
        ({"robot": "rover_1"}, "rover_1 is a rover, must be a multirotor"),
        ({"robot": "drone_2"}, "no robot is named 'drone_2'"),
    ],
)
def test_invalid_input_is_reported(world: Path, given: dict[str, Any], said: str) -> None:
    with pytest.raises(SwarmError, match=said):
        load_flight({"scenario": str(world), "robot": "drone_1", "connection": "cf231"} | given, "/")


def test_missing_crazyswarm2_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "crazyflie_interfaces", None)
    with pytest.raises(SwarmError, match="it comes with Crazyswarm2, so source the workspace"):
        interfaces()


@pytest.mark.slow
@pytest.mark.dds
def test_the_program_reports_an_error_and_exits_with_status_2(world: Path) -> None:
    parameters = {"scenario": world, "robot": "cf5", "connection": "cf5"}
    arguments = [word for name, value in parameters.items() for word in ("-p", f"{name}:={value}")]
    ended = subprocess.run(
        [sys.executable, "-m", "swarm_consensus.ros.drivers.crazyflie_node", "--ros-args", *arguments],
        capture_output=True,
        text=True,
        check=False,
        timeout=60,
    )
    assert ended.returncode == 2
    assert ended.stderr.startswith("the robot and its Crazyflie are both named 'cf5'")
    assert "Traceback" not in ended.stderr
