"""Real nodes, started from fleet folders, keep records that replay exactly."""

from __future__ import annotations

import json
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import pytest
from experiments.flight_recorder import Yard, world, yard
from leaked_keys import leaks
from support.zoned_world import zone

from swarm_consensus.cli import main
from swarm_consensus.flight_record import events
from swarm_consensus.flight_record.reader import FlightSession, read_sessions

pytest.importorskip("rclpy")
from geometry_msgs.msg import PoseStamped, Twist
from std_msgs.msg import String
from std_srvs.srv import SetBool, Trigger


def call(site: Yard, service: str, kind: Any = Trigger, **fields: Any) -> None:
    client = site.node.create_client(kind, service)
    site.until(client.service_is_ready)
    site.until(client.call_async(kind.Request(**fields)).done)


def order(site: Yard, *words: str) -> None:
    command = [sys.executable, "-m", "swarm_consensus.cli", "command", *words, "--operator", "ada", "--wait", "100"]
    desk = site.folder / "fleet" / "ground-station"
    with subprocess.Popen([*command, "--scenario", desk / "world.yaml", "--keys", desk / "keys"]) as process:
        site.until(lambda: process.poll() is not None)
    assert process.returncode == 0


def leaked_keys(sessions: list[FlightSession], keys: list[Path], scratch: Path) -> list[Any]:
    """Search the decompressed sessions for the private keys."""
    seeds = [bytes.fromhex(path.read_text().partition("seed: ")[2].split()[0]) for path in keys]
    scratch.mkdir()
    (scratch / "all").write_bytes(b"".join(events.encode((each.header, [*each.events()])) for each in sessions))
    return leaks(scratch, seeds)


@pytest.mark.release
def test_a_day_of_real_nodes_replays_bit_for_bit(
    tmp_path: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", "LOCALHOST")
    external = {"robots": ["rover_0"], "unsigned_goals": True}
    described = world(2, scanner=True, external=external, agreement={"locks": ["lift"]})
    described["operators"] = [{"name": "ada", "role": "administrator"}]
    described["control"]["rate_hz"] = 10
    (tmp_path / "late").touch()  # a file in place of rover_1's folder, like a disk that is mounted late
    with yard(described, tmp_path) as site:
        site.start("rover_0")
        site.start("rover_1", f"record_folder:={tmp_path}/late")
        site.moves("rover_1")
        site.until(lambda: "Not a directory" in site.statuses["rover_1"]["recorder"])
        (tmp_path / "late").unlink()
        site.until(lambda: site.statuses["rover_1"]["recorder"] == "recording")

        goals, goal = site.node.create_publisher(PoseStamped, "/rover_0/goal_pose", 1), PoseStamped()
        goal.header.frame_id, goal.pose.position.x, goal.pose.position.y = "map", 0.0, -5.0
        site.until(lambda: goals.publish(goal) or site.statuses["rover_0"].get("input") == "goal")
        twists, twist = site.node.create_publisher(Twist, "/rover_0/cmd_vel_in", 1), Twist()
        twist.linear.x = 0.1
        site.until(lambda: twists.publish(twist) or site.statuses["rover_0"]["input"] == "command")
        call(site, "/rover_0/lock/lift", SetBool, data=True)
        call(site, "/rover_1/halt")
        site.until(lambda: site.statuses["rover_1"]["reason"] == "halted")

        killed = time.time()
        site.stop("rover_1", number=signal.SIGKILL)
        site.start("rover_1", f"record_folder:={tmp_path}/late", "rejoin:=true")
        site.until(lambda: site.statuses["rover_1"].get("reason") == "halted")  # from its disk
        order(site, "resume")
        site.moves("rover_1")
        site.stop(*site.names)
        assert [process.returncode for process in site.processes.values()] == [0, 0]

    assert (tmp_path / "rover_1.log").read_text().count("the flight recorder cannot write") == 1
    (whole, cut, again), _ = read_sessions(site.records("rover_0"), tmp_path / "late")
    assert {events.Switched, events.GoalChecked, events.MapRead, events.Ordered} <= {
        type(event) for event in whole.events()
    }
    assert any(tick.input.scans for tick in again.ticks())
    assert killed - [*cut.ticks()][-1].input.tick / 10 < 2.0
    keys = [tmp_path / "fleet" / name / "keys" / f"{name}.key" for name in site.names]
    assert leaked_keys([whole, cut, again], keys, tmp_path / "plain") == []

    for path in keys:
        path.unlink()
    before = {path: path.stat().st_mtime_ns for path in tmp_path.rglob("*")}
    capfd.readouterr()
    assert main(["replay", str(tmp_path)]) == 0
    said = capfd.readouterr().out
    assert said.count("are identical") == 3
    assert said.count("no shutdown") == 1
    assert "differ" not in said
    assert "cannot be replayed" not in said
    assert before == {path: path.stat().st_mtime_ns for path in tmp_path.rglob("*")}


@pytest.mark.release
def test_a_real_node_passes_a_door_and_learns_of_a_closure(
    tmp_path: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", "LOCALHOST")
    described = world(1, scanner=False, zones=[zone("gate", -6.2, -8, -6.1, 8, door=True)])
    described["operators"] = [{"name": "ada", "role": "administrator"}]
    described["control"]["rate_hz"] = 10
    requests = []
    with yard(described, tmp_path) as site:
        results = site.node.create_publisher(String, "/rover_0/door/action_result", 10)

        def answer(message: String) -> None:
            requests.append(json.loads(message.data))
            results.publish(String(data=json.dumps({"key": requests[-1]["key"]})))

        site.node.create_subscription(String, "/rover_0/door/action", answer, 10)
        site.start("rover_0")
        site.until(lambda: site.places["rover_0"].real > -6.0 and requests[-1]["action"] == "close")
        for action, closed in (("close", "gate"), ("reopen", "")):
            order(site, action, "gate")
            site.until(lambda closed=closed: site.statuses["rover_0"]["zones_closed"] == closed)
        site.stop("rover_0")
    assert requests[0].keys() == {"key", "robot", "door", "action", "token"}
    assert main(["replay", str(tmp_path)]) == 0
    assert "are identical" in capfd.readouterr().out
    assert main(["report", str(site.records("rover_0")), "--out", str(tmp_path / "sortie")]) == 0
    assert any("gate: door" in page.read_text() for page in (tmp_path / "sortie").rglob("report.html"))
