"""The MAVLink driver's node: its topics and its input errors."""

from __future__ import annotations

import math
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
import yaml

pytest.importorskip("rclpy", reason="rclpy is not installed: pip install '.[ros]'")

from diagnostic_msgs.msg import DiagnosticArray, DiagnosticStatus, KeyValue
from mavlink_crew import HERE, MODEL, STEP, Vehicle

from swarm_consensus.cli import main
from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.drivers.mavlink_node import MavlinkNode, load_task
from swarm_consensus.ros.environment import local_domain
from swarm_consensus.ros.executor import session
from swarm_consensus.ros.wire import read_numbers
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.utilities.cdr import ODOMETRY, TWIST, pack_stamp, pack_texts, write_numbers
from swarm_consensus.vehicles.mavlink.fence import conflict
from swarm_consensus.vehicles.mavlink.link import Link
from swarm_consensus.vehicles.mavlink.pilot import RESTORED, FlightTask, Pilot

pytestmark = pytest.mark.dds
WORLD = """
file_version: 1
name: site
bounds_m: [[-9, -9], [9, 9]]
radio: {range_m: 9}
origin: {latitude_deg: 52.0, longitude_deg: 4.0, altitude_m: 7.0}
robots:
  - {name: drone_1, vehicle: multirotor, position_m: [0, 0, 2]}
  - {name: rover_1, vehicle: rover, position_m: [3, 0]}
duration_s: 8
"""


class Topics(MavlinkNode):
    """The node with a vehicle that the test steps; what it published is in lists."""

    def __init__(self, vehicle: Vehicle) -> None:
        pilot = Pilot(FlightTask(MODEL, 1.0, 2.0, HERE, configure=True))
        self.vehicle = vehicle
        super().__init__(pilot, cast("Link", vehicle), "drone_1", lambda: vehicle.time, namespace="drone_1")
        self.sent: dict[str, list[Any]] = {name: [] for name in ("_odometry", "_battery", "_vehicle")}
        for name, sent in self.sent.items():
            setattr(self, name, type("Notes", (), {"publish": staticmethod(sent.append)}))

    def command(self, forward: float, age: float = 0.0) -> None:
        stamp = self.get_clock().now().nanoseconds - round(age * 1e9)
        head = pack_stamp(stamp) + pack_texts("drone_1/base_link")
        self._on_command(write_numbers(head, (forward, 0.0, 0.0, 0.0, 0.0, 0.0), TWIST))

    def until(self, message: str) -> DiagnosticStatus:
        order = DiagnosticArray(status=[DiagnosticStatus(values=[KeyValue(key="armed", value="armed")])])
        for _ in range(round(20.0 / STEP)):
            self.vehicle.step()
            self._on_status(order)
            self.command(0.0)
            self._look()
            last: DiagnosticStatus = self.sent["_vehicle"][-1]
            if last.message == message:
                return last
        raise AssertionError(f"never said {message!r}")


@pytest.fixture
def node(monkeypatch: pytest.MonkeyPatch) -> Iterator[Topics]:
    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", "LOCALHOST")
    with local_domain(), session():
        made = Topics(Vehicle(SimulatedArduPilot))
        yield made
        made.destroy_node()


@pytest.mark.slow
def test_the_vehicles_state_is_ok_exactly_while_it_follows_commands(node: Topics) -> None:
    waiting = node.until("taking off")
    assert waiting.level == DiagnosticStatus.WARN
    flying = node.until("")
    assert flying.level == DiagnosticStatus.OK
    assert {each.key: each.value for each in flying.values} == {
        "armed": "true",
        "mode": "GUIDED",
        "landed": "in the air",
        "autopilot": "ArduPilot",
        "parameters": "",
        "state": "in_swarm",
        "fix": "good",
        "localisation_m": "0.5 0.3",  # 1.62 times the receiver's 0.3 m; 0.15 m and 7 % of the height
    }
    node.vehicle.firmware.select("LOITER")
    node.until("the pilot has control in LOITER")
    assert all((each.level == DiagnosticStatus.OK) == (each.message == "") for each in node.sent["_vehicle"])


@pytest.mark.slow
def test_the_state_comes_five_times_a_second(node: Topics) -> None:
    node.until("")
    node.sent["_vehicle"].clear()
    for _ in range(round(4.0 / STEP)):
        node.vehicle.step()
        node.command(0.0)
        node._look()
    assert len(node.sent["_vehicle"]) == pytest.approx(20, abs=2)


@pytest.mark.slow
def test_odometry_and_battery(node: Topics) -> None:
    node.vehicle.position[:2] = [3.0, 4.0]
    node.until("")
    stamp, numbers = read_numbers(node.sent["_odometry"][-1], ODOMETRY)
    assert numbers[:3] == pytest.approx(node.vehicle.position, abs=0.1)
    assert 0 <= node.get_clock().now().nanoseconds - stamp < 5e9
    assert node.sent["_battery"][-1].percentage == pytest.approx(node.vehicle.firmware.charge, abs=0.01)
    node.vehicle.firmware.disarm()
    node.vehicle.firmware.charge = -0.01  # sent as -1: unknown
    for _ in range(20):
        node.vehicle.step()
        node._look()
    assert math.isnan(node.sent["_battery"][-1].percentage)


@pytest.mark.slow
def test_a_stale_command_is_not_forwarded(node: Topics) -> None:
    node.until("")
    before = len(node.vehicle.requests)
    node.command(1.0, age=0.3)
    assert len(node.vehicle.requests) == before
    node.command(1.0, age=0.1)
    assert len(node.vehicle.requests) == before + 1


@pytest.fixture
def world(tmp_path: Path) -> Path:
    path = tmp_path / "site.yaml"
    path.write_text(WORLD)
    return path


def test_the_task_comes_from_the_world_file(world: Path) -> None:
    robot, task = load_task({"scenario": str(world), "connection": "tcp:127.0.0.1:5760"}, "/drone_1")
    assert (robot, task.altitude, task.origin) == ("drone_1", 0.52, HERE)  # resting height and 0.5 m
    assert task.extent == pytest.approx((9.0 * math.sqrt(2.0), 3.0))
    assert task.level
    assert not task.configure


@pytest.mark.slow
def test_configure_saves_before_it_writes_and_a_restored_backup_is_retired(node: Topics, world: Path) -> None:
    firmware, backup = node.vehicle.firmware, world.with_name("drone_1.param")
    node.backup = world / "below a file"
    with pytest.raises(SwarmError, match="cannot be written"):
        node.until("taking off")
    assert firmware.parameters == firmware.traits.parameters
    node.backup = backup
    node.until("arming")
    given = {"scenario": str(world), "connection": "tcp:127.0.0.1:5760", "restore": True, "backup": str(backup)}
    node._flight = node._pilot = Pilot(load_task(given, "/drone_1")[1])
    node.backup, node.restored = None, backup
    firmware.disarm()
    node.until(RESTORED)
    node.until(RESTORED)
    assert firmware.parameters == pytest.approx(firmware.traits.parameters)
    assert sorted(each.name for each in world.parent.glob("drone_1*")) == ["drone_1.param.restored"]


def test_world_imported_from_a_fence_fits_that_fence(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    corners = [(51.999, 3.999), (51.999, 4.001), (52.0, 4.0006), (52.001, 4.001), (52.001, 3.999)]
    items = [*((5001, 5, *corner) for corner in corners), (5004, 20, 52.0005, 3.9995)]
    rows = [f"{i}\t0\t0\t{c}\t{p}\t0\t0\t0\t{x}\t{y}\t0\t1" for i, (c, p, x, y) in enumerate(items)]
    fence, world = tmp_path / "fence.waypoints", tmp_path / "site.yaml"
    fence.write_text("\n".join(["QGC WPL 110", *rows]))
    site = yaml.safe_load(WORLD) | {"robots": [{"name": "a", "vehicle": "multirotor", "position_m": [0, 0, 2]}]}
    assert main(["import", str(fence)]) == 0
    imported = yaml.safe_load(capsys.readouterr().out)
    world.write_text(yaml.safe_dump(site | {key: imported[key] for key in ("origin", "bounds_m", "obstacles")}))
    task = load_task({"scenario": str(world), "connection": "tcp:127.0.0.1:5760"}, "/a")[1]
    assert task.origin is not None
    stored = [SimpleNamespace(command=c, param1=p, x=x * 1e7, y=y * 1e7) for c, p, x, y in items]
    assert conflict(stored, task.area, task.origin) == ""
    stored[-1].param1 += 2.0
    assert "forbids" in conflict(stored, task.area, task.origin)


@pytest.mark.parametrize(
    ("given", "said"),
    [
        ({"robot": "drone_2"}, "no robot is named 'drone_2'; did you mean 'drone_1'?"),
        ({"robot": "rover_1"}, "rover_1 is a rover, must be a multirotor"),
        ({"scenario": ""}, "parameter scenario is missing"),
        (
            {"connection": ""},
            "parameter connection is missing: how to reach the autopilot, such as udpin:0.0.0.0:14550",
        ),
        ({"restore": True, "configure": True}, "configure and restore are both true"),
        ({"restore": True, "backup": "/no/such.param"}, "backup /no/such.param cannot be read"),
        ({"restore": True, "backup": __file__}, "must be a parameter and its value"),
        ({"system": 300}, "parameter system is 300, must be from 1 to 255"),
    ],
)
def test_invalid_input_is_reported(world: Path, given: dict[str, Any], said: str) -> None:
    whole = {"scenario": str(world), "robot": "drone_1", "connection": "tcp:127.0.0.1:5760"} | given
    with pytest.raises(SwarmError, match=said.replace("?", r"\?")):
        load_task(whole, "/")


@pytest.mark.slow
def test_the_program_reports_an_error_and_exits_with_status_2(world: Path) -> None:
    parameters = {"scenario": world, "robot": "drone_1", "connection": "udpn:127.0.0.1:14550"}
    arguments = [word for name, value in parameters.items() for word in ("-p", f"{name}:={value}")]
    ended = subprocess.run(
        [sys.executable, "-m", "swarm_consensus.ros.drivers.mavlink_node", "--ros-args", *arguments],
        capture_output=True,
        text=True,
        check=False,
        timeout=60,
    )
    assert ended.returncode == 2
    assert ended.stderr.startswith("connection 'udpn:127.0.0.1:14550' is not valid: must be like udpin:")
    assert "Traceback" not in ended.stderr
