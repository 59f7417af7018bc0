"""The preflight probe, with manual clocks: its measurements, and that the robot waits until the checks pass."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from builtin_interfaces.msg import Time
from diagnostic_msgs.msg import DiagnosticStatus, KeyValue
from fakes import FakeClock, FakeNode, orders
from nav_msgs.msg import Odometry as OdometryMessage
from sensor_msgs.msg import BatteryState

from swarm_consensus.ground_station.preflight.readiness import decode
from swarm_consensus.robot.agent import Agent
from swarm_consensus.ros.robot import preflight_probe
from swarm_consensus.ros.robot.preflight_probe import BATTERY_WAIT_S, FIRST, MEASURED, PreflightProbe
from swarm_consensus.ros.robot.robot_parameters import RobotParameters
from swarm_consensus.ros.station.preflight import PreflightNode

TWIST, STAMPED = "geometry_msgs/msg/Twist", "geometry_msgs/msg/TwistStamped"


class Graphed(FakeNode):
    """A node that reports the peers of `cmd_vel`."""

    def __init__(self) -> None:
        super().__init__()
        self.others = False
        self.clock = Clock()
        self.batteries = 0  # publishers of `battery`
        self.takes: list[str] = []
        self.beside: list[str] = []  # nodes that both publish and subscribe to it

    def resolve_topic_name(self, topic: str) -> str:
        return f"/r0/{topic}"

    def count_publishers(self, topic: str) -> int:
        return self.batteries if topic == "/r0/battery" else 0

    def get_name(self) -> str:
        return "robot"

    def get_namespace(self) -> str:
        return "/r0"

    def get_publishers_info_by_topic(self, _: str) -> list[SimpleNamespace]:
        return [endpoint(name, STAMPED) for name in ("robot", *self.beside)]

    def get_subscriptions_info_by_topic(self, _: str) -> list[SimpleNamespace]:
        return [endpoint("base", kind) for kind in self.takes] + [endpoint(name, STAMPED) for name in self.beside]


def endpoint(name: str, kind: str) -> SimpleNamespace:
    return SimpleNamespace(node_name=name, node_namespace="/r0", topic_type=kind)


class Clock(FakeClock):
    def to_msg(self) -> Time:
        return Time(sec=self.nanoseconds // 10**9, nanosec=self.nanoseconds % 10**9)


@pytest.fixture(autouse=True)
def computer(monkeypatch: pytest.MonkeyPatch) -> None:
    """A fast, empty disk, a synchronised clock and a compiled package."""
    monkeypatch.setattr(preflight_probe, "compiled", SimpleNamespace(RUNS=True))
    monkeypatch.setattr(preflight_probe, "store_time", lambda _: 0.001)
    monkeypatch.setattr(preflight_probe, "synchronised", lambda: True)
    monkeypatch.setattr(preflight_probe, "free_bytes", lambda _: 1e10)


@pytest.fixture
def probe(tmp_path: Path) -> tuple[PreflightProbe, Graphed, Agent]:
    (tmp_path / "world.yaml").write_text("the world")
    node, agent = Graphed(), Agent(orders())
    node.clock.pass_s(1e9)
    told = RobotParameters(scenario=tmp_path / "world.yaml", robot="r0")
    return PreflightProbe(node, agent, told, steady=node.clock), node, agent  # type: ignore[arg-type]


def drive(node: Graphed, seconds: float) -> None:
    """Publish odometry at 10 Hz, and run the probe at 2 Hz."""
    for step in range(round(10 * seconds)):
        node.clock.pass_s(0.1)
        message = OdometryMessage()
        message.header.stamp = node.clock.to_msg()  # type: ignore[attr-defined]
        message.pose.pose.orientation.w = 1.0
        message.pose.pose.position.z = 1.0
        node.hear("odom", message)
        if step % 5 == 4:
            for look in node.timers:
                look()


def test_robot_waits_for_the_first_check_and_a_matching_command_type(probe: Any) -> None:
    _, node, agent = probe
    assert agent.unready == FIRST
    drive(node, 2.0)
    assert agent.unready == FIRST
    drive(node, 1.0)
    assert "cmd_vel has no subscriber" in agent.unready
    node.takes = [TWIST]
    drive(node, 1.0)
    assert "cmd_vel is a TwistStamped, but the driver expects a Twist" in agent.unready
    node.takes = [STAMPED]
    drive(node, 1.0)
    assert agent.unready == ""
    node.takes = []  # a driver failure in flight is detected through odometry
    drive(node, 1.0)
    assert agent.unready == ""


def test_after_the_start_it_measures_only_while_subscribed(probe: Any) -> None:
    _, node, _ = probe
    node.takes = [STAMPED]
    drive(node, 4.0)
    assert list(node.listeners) == ["battery"]
    assert node.sent["preflight"] == []
    node.others = True
    drive(node, 1.0)
    assert "odom" in node.listeners
    assert node.sent["preflight"] == []  # a report needs a full measurement window
    drive(node, 4.0)
    (status,) = node.sent["preflight"][-1].status
    values = {pair.key: pair.value for pair in status.values}
    told = decode(values[MEASURED])
    assert (status.level, status.message) == (DiagnosticStatus.OK, "ready")
    assert told is not None
    assert told.odometer is not None
    assert told.odometer.rate == pytest.approx(10.0)
    assert (told.robot, told.set_out, told.takers) == ("r0", True, (STAMPED,))
    assert {values[check] for check in ("keys", "odometry", "commands", "disk")} == {"ok"}


def test_autopilot_problems_are_forwarded(probe: Any) -> None:
    _, node, _ = probe
    node.others, node.takes = True, [STAMPED]
    drive(node, 1.0)
    wrong = "parameter GUID_TIMEOUT is 3, must be at most 0.2; parameter RTL_SPEED is 8, must be at most 3"
    node.hear(
        "vehicle",
        DiagnosticStatus(level=DiagnosticStatus.WARN, message=wrong, values=[KeyValue(key="parameters", value=wrong)]),
    )
    drive(node, 3.0)
    (status,) = node.sent["preflight"][-1].status
    values = {pair.key: pair.value for pair in status.values}
    assert status.level == DiagnosticStatus.ERROR
    assert "GUID_TIMEOUT" in values["vehicle"]
    assert "RTL_SPEED" in values["vehicle"]


def test_rejoining_robot_may_be_anywhere(tmp_path: Path) -> None:
    (tmp_path / "world.yaml").write_text("the world")
    node = Graphed()
    node.takes = [STAMPED]
    agent = Agent(orders())
    assert agent.config.start is None
    PreflightProbe(node, agent, RobotParameters(tmp_path / "world.yaml", "r0"), steady=node.clock)  # type: ignore[arg-type]
    drive(node, 1.0)
    assert agent.unready == ""


def checks(node: Graphed) -> dict[str, str]:
    """Return the newest result of each check."""
    return {pair.key: pair.value for pair in node.sent["preflight"][-1].status[0].values}


def test_a_node_that_runs_from_source_warns_with_the_cause_and_still_starts(
    probe: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    _, node, agent = probe
    build = "running from source; compilation failed: No module named 'mypyc'"
    monkeypatch.setattr(preflight_probe, "compiled", SimpleNamespace(RUNS=False, BUILD=build))
    node.others, node.takes = True, [STAMPED]
    drive(node, 4.0)
    assert build in checks(node)["tick"]
    assert node.sent["preflight"][-1].status[0].level == DiagnosticStatus.WARN
    assert agent.unready == ""


def test_deadman_is_neither_a_base_nor_a_competing_controller(probe: Any) -> None:
    _, node, agent = probe
    node.others, node.beside = True, ["deadman"]
    drive(node, 4.0)
    assert "cmd_vel has no subscriber" in agent.unready
    node.takes = [STAMPED]
    drive(node, 3.0)
    assert (agent.unready, checks(node)["commands"]) == ("", "ok")
    node.beside.append("teleop")
    drive(node, 3.0)
    assert checks(node)["commands"].startswith("/r0/teleop also commands the vehicle")


def test_a_robot_stops_while_another_node_publishes_its_commands(probe: Any) -> None:
    _, node, agent = probe
    node.others, node.takes, node.beside = False, [STAMPED], ["teleop"]
    for rivals in (["teleop"], [], ["teleop"], []):  # before its start, and after it
        node.beside = rivals
        drive(node, 4.0)
        assert agent.unready.startswith("/r0/teleop also commands the vehicle") if rivals else not agent.unready


def test_low_battery_that_reported_before_anybody_asked_fails_preflight(probe: Any) -> None:
    _, node, _ = probe
    node.takes, node.batteries = [STAMPED], 1
    drive(node, 9.0)
    node.hear("battery", BatteryState(percentage=0.08, present=True))
    node.others = True
    drive(node, 4.0)
    assert node.sent["preflight"][-1].status[0].level == DiagnosticStatus.ERROR
    assert checks(node)["battery"] == "battery is at 8%: charge it"


@pytest.mark.usefixtures("ros")
@pytest.mark.parametrize("reports", [True, False])
def test_preflight_waits_for_the_first_battery_message_but_not_for_ever(probe: Any, reports: bool) -> None:
    _, node, _ = probe
    ended: list[bool] = []
    station = PreflightNode(["r0"], 3600.0, lambda: ended.append(True))

    def ask(seconds: float) -> None:
        drive(node, seconds)
        station._on_report("r0", node.sent["preflight"][-1])
        station._look()

    node.others, node.takes, node.batteries = True, [STAMPED], 1
    ask(4.0)
    assert node.sent["preflight"][-1].status[0].level == DiagnosticStatus.ERROR
    assert "has not reported yet" in checks(node)["battery"]
    assert not ended
    if reports:
        node.hear("battery", BatteryState(percentage=0.9, present=True))
    ask(3.0 if reports else BATTERY_WAIT_S)
    assert checks(node)["battery"] == "ok"
    assert ended
    station.destroy_node()
