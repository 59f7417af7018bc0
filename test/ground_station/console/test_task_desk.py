"""What the ground station makes of tasks: alarms, the queue without a query, whom it asks, and what it refuses."""

from __future__ import annotations

import json
from contextlib import closing
from dataclasses import replace
from typing import Any

import msgspec
import numpy as np
import pytest
from ground_station.console.task_world import task_world

from swarm_consensus.ground_station.client.concerns import SETTLE_S
from swarm_consensus.ground_station.console.station import ConsoleStation
from swarm_consensus.ground_station.play.session import Session
from swarm_consensus.network.frame import Frame, encode, pack_ids
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.robot.messages import Status
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.systems.operators.roles import Ruling
from swarm_consensus.systems.operators.station import OperatorStation, listener
from swarm_consensus.systems.shared_log.queries import read_question
from swarm_consensus.systems.shared_log.status import LogStatus
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.model.parts import TaskOutcome
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.model.task import StoredTask, TaskStop

WORLD = msgspec.convert(task_world(), Scenario)
TASK = StoredTask("crate", (TaskStop(0, 0), TaskStop(100, 0)))
ZERO = 0.0, 0.0, 0.0
LED = LogStatus("a", 1, 1, 1, "")


class TaskRig:
    """Three robots without operators that report to a station, and never answer its queries."""

    def __init__(self) -> None:
        side = OperatorStation(PrivateKey(bytes(32)), b"", listener(WORLD, "abc", "none", None), None)
        self.tick = 0
        self.station = ConsoleStation(WORLD, place(WORLD, np.random.default_rng(0)), side, "", lambda: self.tick / 2)
        self.tasks, self.logs = dict.fromkeys("abc", TaskStatus("idle")), dict.fromkeys("abc", LED)
        self.asked: list[str] = []
        self.run(4.0)

    def run(self, seconds: float) -> None:
        for _ in range(round(2 * seconds)):
            self.tick += 1
            for robot, name in enumerate("abc"):
                held = pack_ids({0, 1, 2} - {robot})
                self.station.take_packet(encode(Frame(robot, self.tick, self.tick, ZERO, ZERO, held, False)))
                reports = self.logs[name], self.tasks[name]
                self.station.take_status(name, Status("moving", *np.zeros((3, 3)), (), (), (), 0, reports=reports))
            for packet, robot in self.station.outgoing():  # nothing is signed without an operator
                self.asked += ["abc"[robot]] * (read_question(packet).part == "tasks")

    def alarms(self) -> list[Any]:
        return list(self.station.lists()["alarms"])


def test_a_find_and_a_failure_are_each_one_alarm_until_they_are_acknowledged() -> None:
    rig = TaskRig()
    ended = (
        TaskOutcome(1, "hiker", "done", "b", (150, -200)),
        TaskOutcome(2, "x", "failed", why="no way"),
        TaskOutcome(3, "y", "done"),
    )
    rig.tasks = dict.fromkeys("abc", TaskStatus("idle", done=2, failed=1, outcomes=ended))
    rig.run(0.5)
    texts = ["task hiker: b reports a find at [1.5, -2]", "task x has failed: no way"]
    assert [alarm["text"] for alarm in rig.alarms()] == texts
    rig.run(60.0)
    assert [(alarm["text"], alarm["active"]) for alarm in rig.alarms()] == [(text, True) for text in texts]
    assert {row["level"] for row in rig.station.lists()["robots"]} == {"idle"}
    rig.station.acknowledge([alarm["id"] for alarm in rig.alarms()])
    rig.run(SETTLE_S + 0.5)
    assert rig.alarms() == []  # although the robots still report both


def test_without_a_reply_the_queue_has_what_the_statuses_contain_and_another_robot_is_asked() -> None:
    rig = TaskRig()
    assert rig.asked == []  # no page is open
    rig.tasks["c"] = TaskStatus("travelling", TASK, 4, 1, 2, done=1, outcomes=(TaskOutcome(3, "old", "done", "c"),))
    for _ in range(8):
        queue = rig.station.lists()["tasks"]
        rig.run(1.0)
    assert set(rig.asked) == set("abc")
    found = [(row.name, row.state, row.owners, row.share_done) for row in queue["rows"]]
    assert found == [("crate", "active", ("c",), 0.5), ("old", "done", (), 1.0)]
    assert "No robot has sent" in queue["problem"]
    assert rig.station.lists()["tasks"] is queue


@pytest.mark.parametrize(
    ("words", "to", "why"),
    [
        (["task", "[1]"], [], "must be a JSON object"),
        (["task", "{}"], [], "name"),
        (["task", '{"name": "new", "stops": [{"at_m": [0, 0]}]}'], ["d"], "task.robots"),
        (["task", '{"name": "crate", "stops": [{"at_m": [0, 0]}]}'], [], "an open or recent task"),
        (["task", '{"name": "x", "survey": {"polygon_m": [[0,0],[1,1],[1,0],[0,1]], "swath_m": 1}}'], [], "crosses"),
        (["halt"], [], "no section operators"),
    ],
)
def test_an_impossible_order_is_refused_with_its_reason(words: list[str], to: list[str], why: str) -> None:
    station, board = TaskRig().station, TaskBoard()
    board.add(1, TASK)
    station.tasks.board = board
    assert why in station.give(words, to)
    assert station.lists()["orders"] == []


def test_unsigned_orders_go_to_a_robot_that_knows_the_leader() -> None:
    rig = TaskRig()
    rig.logs["a"] = replace(LED, leader="")
    rig.run(0.5)
    assert rig.station.contact() == "b"


def test_the_history_has_the_figures_since_the_start_and_the_events() -> None:
    tasks = [{"name": "crate", "robots": ["c"], "stops": [{"at_m": [-2, 2], "stay_s": 2}]}]
    with closing(Session(Options(task_world() | {"tasks": tasks}, physics="kinematic"))) as session:
        session.advance(15.0)  # no page is open yet
        for _ in range(4):
            history = session.station.lists()["history"]
            session.advance(0.5)
    assert [each.kind for each in history["events"]] == ["done", "arrived", "assigned", "submitted"]
    lead = history["events"][0].time_s - history["events"][-1].time_s
    [slowest], robots = history["sheets"][1].rows, history["sheets"][2].rows
    assert (slowest[:2], float(slowest[2])) == (("crate", "done"), pytest.approx(lead, abs=1.5))
    assert [row[0] for row in robots if row[1] != "0%"] == ["c"]  # it alone has driven


def test_a_false_status_does_not_stop_the_station() -> None:
    rig, report = TaskRig(), TaskStatus("waiting", TASK, 99, open=-1, outcomes=(TaskOutcome(99, "crate", "done"),))
    rig.station.take_status("a", Status("moving", *np.full((3, 3), np.inf), (), (), (), 0, reports=(report,)))
    rig.tick += 1
    assert rig.station.outgoing() == []
    assert rig.station.tasks.history.for_page()["sheets"][1].rows[0][:2] == ("crate", "done")


def test_an_order_whose_ending_the_station_has_missed_does_not_stay_the_slowest() -> None:
    rig = TaskRig()
    rig.tasks = dict.fromkeys("ab", TaskStatus("idle", open=1)) | {"c": TaskStatus("travelling", TASK, 1, open=1)}
    rig.run(2.0)
    assert rig.station.lists()["history"]["sheets"][1].rows[0][:2] == ("crate", "open")
    rig.tasks = dict.fromkeys("abc", TaskStatus("idle", done=9))
    rig.run(2.0)
    assert rig.station.lists()["history"]["sheets"] == []


def test_unsigned_orders_wait_for_each_others_answers() -> None:
    station, content = TaskRig().station, {"name": "new", "stops": [{"at_m": [0, 0]}]}
    assert station.give(["task", json.dumps(content)], ["b"]) == station.give(["cancel", "gone"], []) == ""
    first: Any = station.unsigned()
    assert (first.action, json.loads(first.data), station.unsigned()) == ("task", content | {"robots": ["b"]}, None)
    second: Any = station.unsigned(Ruling(1, "", "submit", True, ""))
    assert (second.action, json.loads(second.data)) == ("cancel", {"name": "gone"})
    station.unsigned(Ruling(1, "", "cancel", False, "unknown"))
    shown = [(line["words"], line["state"], line["why"], line["silent"]) for line in station.lists()["orders"]]
    assert shown == [("cancel gone", "denied", "unknown", []), ("task new for b", "allowed", "", [])]
