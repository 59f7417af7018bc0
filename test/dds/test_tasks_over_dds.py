"""Tasks on real nodes: the command line, the example executor, a restart of all nodes, and the replay of it all."""

from __future__ import annotations

import json
import math
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from experiments.flight_recorder import Yard, world, yard
from std_msgs.msg import String

from swarm_consensus.cli import main
from swarm_consensus.flight_record.events import TextReceived
from swarm_consensus.flight_record.reader import read_sessions
from swarm_consensus.systems.tasks.deliveries.judge import WITHIN

EXECUTOR = Path(__file__).parents[2] / "examples" / "task_executor.py"
TASKS = """
- {name: parcel, robots: [rover_0], stops: [{at_m: [-6.8, -3], action: load}, {at_m: [-6.1, -3], action: unload}]}
- {name: spare, robots: [rover_1], stops: [{at_m: [-7, -1], stay_s: 999}], data: {pallet: 9400111222333444555666}}
"""


def swarm(site: Yard, words: str, status: int = 0) -> str:
    """Run ``swarm task`` at the ground station, and return its output."""
    desk, output = site.folder / "fleet" / "ground-station", site.folder / "desk.log"
    command = [sys.executable, "-m", "swarm_consensus.cli", "task", *words.split(), "--keys", "keys", "--wait", "100"]
    with output.open("w") as file, subprocess.Popen(command, cwd=desk, stdout=file) as process:
        try:
            site.until(lambda: process.poll() is not None)
        finally:
            process.kill()
    assert process.returncode == status, output.read_text()
    return output.read_text()


def rulings(output: str) -> list[str]:
    """Return the log's ruling on each request that the fleet's administrator has signed."""
    return re.findall(r"^admin: (.*), entry \d+ of the log", output, re.MULTILINE)


def described(count: int, **keys: object) -> dict[str, object]:
    found = world(count, scanner=False, mission={"behaviour": "tasks"}, **keys)
    found["control"]["rate_hz"] = 10
    return found


@pytest.fixture(autouse=True)
def _on_this_computer(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", "LOCALHOST")


@pytest.mark.slow
@pytest.mark.release
def test_a_delivery_survives_a_restart_of_all_nodes_and_replays(
    tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "tasks.yaml").write_text(TASKS)
    with yard(described(2), tmp_path) as site:
        for name in site.names:
            site.start(name)
        actions, replies = [], []  # the body's place at each request for an action, and the replies
        site.node.create_subscription(
            String, "/rover_0/task/action", lambda _: actions.append(site.places["rover_0"]), 10
        )
        site.node.create_subscription(String, "/rover_0/task/reply", replies.append, 10)
        garbage = site.node.create_publisher(String, "/rover_0/task/submit", 10)
        site.until(lambda: garbage.publish(b"\0\1\0\0\3\0\0\0\xff{\0\0") or replies)  # not UTF-8
        assert "must be one JSON object" in json.loads(replies[0].data)["reason"]
        said = swarm(site, f"add {tmp_path}/tasks.yaml --scenario world.yaml")
        assert rulings(said) == ["task parcel: allowed", "task spare: allowed"]
        site.until(lambda: len(actions) >= 2)  # nobody answers yet
        site.stop(*site.names, number=signal.SIGKILL)

        for name in site.names:
            site.start(name, "rejoin:=true")
        with (tmp_path / "executor.log").open("w") as log:
            site.processes["executor"] = subprocess.Popen([sys.executable, EXECUTOR, "rover_0"], stdout=log)
        site.until(lambda: '"done":1' in site.statuses["rover_1"].get("tasks", ""))
        said = swarm(site, "cancel spare parcel --scenario world.yaml", 1)
        assert rulings(said) == ["cancel spare: allowed"]
        assert "task 'parcel' is done, so it cannot be cancelled" in said
        rows = json.loads(swarm(site, "list rover_1 --live world.yaml --json"))
        site.stop(*site.names)
    assert [(row["name"], row["state"]) for row in rows] == [("spare", "cancelled"), ("parcel", "done")]
    assert (tmp_path / "executor.log").read_text() == "load parcel at [-6.8, -3.0]\nunload parcel at [-6.1, -3.0]\n"
    assert abs(actions[-1] - complex(-6.1, -3)) < WITHIN  # it started 0.9 m from there

    (_, second), _ = read_sessions(site.records("rover_0"))
    assert {event.topic for event in second.events() if isinstance(event, TextReceived)} == {"task/action_result"}
    capfd.readouterr()
    assert main(["replay", str(tmp_path)]) == 0
    assert capfd.readouterr().out.count("are identical") == 4


SLOW_EXECUTOR = """
import json, sys, rclpy
from pathlib import Path
from std_msgs.msg import String

def on_action(message):  # an action ends when the test creates a file with the robot's name
    request, gate = json.loads(message.data), Path(sys.argv[1], "go_" + json.loads(message.data)["robot"])
    print(message.data, flush=True)
    if gate.exists():
        replies[request["robot"]].publish(String(data=json.dumps({"key": request["key"], "error": gate.read_text()})))

rclpy.init()
node = rclpy.create_node("executors")
replies = {name: node.create_publisher(String, f"/{name}/task/action_result", 10) for name in sys.argv[2:]}
for name in replies:
    node.create_subscription(String, f"/{name}/task/action", on_action, 10)
rclpy.spin(node)
"""


@pytest.mark.release
def test_three_nodes_dock_are_cancelled_in_mid_action_and_restart_with_a_load(tmp_path: Path) -> None:
    rows = {"rover_0": -3, "rover_1": -1, "rover_2": 1}  # m; each has a conveyor 5 cm from its station
    pose = {"heading_rad": 0, "within_m": 0.03, "within_rad": 0.03, "approach_m": 0.5}
    places = [{"name": f"belt_{name}", "at_m": [-5.8, y], **pose} for name, y in rows.items()]
    belts = [{"polygon_m": [[-5.5, y - 0.4], [-5, y - 0.4], [-5, y + 0.4], [-5.5, y + 0.4]]} for y in rows.values()]
    stops = {
        n: [{"place": f"belt_{n}", "action": "pick"}, {"at_m": [-8, y], "action": "drop"}] for n, y in rows.items()
    }
    tasks = [
        {"name": f"for_{name}", "robots": [name], "stops": stops[name], "data": {"y": rows[name]}} for name in rows
    ]
    tasks.append({"name": "next", "robots": ["rover_1"], "stops": stops["rover_1"], "priority": -1})
    log = tmp_path / "executor.log"

    def requests(robot: str) -> list[dict]:
        return [each for each in map(json.loads, log.read_text().split("\n")[:-1]) if each["robot"] == robot]

    def reported(robot: str) -> dict:
        return json.loads(site.statuses[robot].get("tasks", "{}"))

    with yard(described(3, places=places, obstacles=belts, tasks=tasks), tmp_path) as site, log.open("w") as output:
        command = [sys.executable, "-c", SLOW_EXECUTOR, tmp_path, *site.names]
        site.processes["executor"] = subprocess.Popen(command, stdout=output)
        for name in site.names:
            site.start(name)
        site.until(lambda: all(map(requests, site.names)))
        docked = dict(site.places)
        for name, y in rows.items():
            assert abs(docked[name] - complex(-5.8, y)) < 0.03
            assert abs(math.remainder(site.headings[name], math.tau)) < 0.03
            assert (requests(name)[0]["place"], requests(name)[0]["data"]) == (f"belt_{name}", {"y": y})

        swarm(site, "cancel for_rover_0 for_rover_1 --scenario world.yaml")
        site.until(lambda: all(sum(each["abort"] for each in requests(name)) > 4 for name in ("rover_0", "rover_1")))
        assert site.places == docked
        for name, error in {"rover_0": "aborted", "rover_1": "", "rover_2": ""}.items():  # too late for rover_1
            (tmp_path / "gate").write_text(error)
            (tmp_path / "gate").rename(tmp_path / f"go_{name}")
        site.moves(*site.names)
        site.stop(*site.names, number=signal.SIGKILL)

        for name in site.names:
            site.start(name, "rejoin:=true")
        site.until(lambda: reported("rover_2").get("done") == 1 and reported("rover_1").get("alarm"))
        assert [reported(name)["load"] for name in site.names] == ["", "for_rover_1", ""]
        assert {each["task"] for each in requests("rover_1")} == {"for_rover_1"}
        assert rulings(swarm(site, "empty rover_1")) == ["empty: allowed"]
        site.until(lambda: reported("rover_1").get("task"))
        assert rulings(swarm(site, "redirect next belt_rover_1")) == ["redirect next: allowed"]
        site.until(lambda: reported("rover_1").get("done") == 2)
    assert [key.partition("/")[0] for key in {each["key"] for each in requests("rover_2")}] == ["for_rover_2"] * 2
    assert requests("rover_1")[-1]["place"] == "belt_rover_1"


@pytest.mark.release
def test_signed_tasks_are_sent_one_by_one(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "tasks.yaml").write_text(TASKS.replace("rover_1", "rover_0"))
    filed = [{"name": "parcel", "stops": [{"at_m": [-7, -3], "stay_s": 999}]}]
    with yard(described(1, operators=[{"name": "ada", "role": "administrator"}], tasks=filed), tmp_path) as site:
        site.start("rover_0")
        site.until(lambda: site.statuses["rover_0"].get("task") == "parcel")
        signed = "--operator ada --scenario world.yaml"
        denied, allowed = swarm(site, f"add {tmp_path}/tasks.yaml {signed}", 1).splitlines()
        assert swarm(site, f"prioritise parcel -4 {signed}").startswith("ada: prioritise parcel: allowed, entry")
        cancelled, again, unknown = swarm(site, f"cancel spare spare other {signed}", 1).splitlines()
        assert re.match(r"ada: suspend: allowed, entry \d+", swarm(site, f"suspend rover_0 {signed}"))
    assert denied.startswith("task parcel: task 'parcel' exists with other content")
    assert allowed.startswith("ada: task spare: allowed, entry")
    assert cancelled.startswith("ada: cancel spare: allowed, entry")
    assert (again, unknown) == ("cancel spare: ordered before", "cancel other: the swarm knows no task named 'other'")

    home = tmp_path / "fleet" / "rover_0"
    assert main(["task", "list", str(home)]) == 2
    assert "name the keys with --keys" in capfd.readouterr().err
    assert main(["task", "list", str(home), "--keys", str(home / "keys"), "--json"]) == 0
    assert [(row["name"], row["priority"]) for row in json.loads(capfd.readouterr().out)] == [
        ("parcel", -4),
        ("spare", 0),
    ]
