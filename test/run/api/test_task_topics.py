"""The text topics of tasks, called as a robot's node calls them."""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Callable
from typing import Any

import pytest
from test_simulated_tasks import SEARCH, SIGNED, WORLD, states, visit

from swarm_consensus import Simulation, System
from swarm_consensus.robot.plugins.component import SystemComponent


class Wires:
    """Sends to the robot ``a``, and collects what all robots publish."""

    def __init__(self, world: dict[str, Any]) -> None:
        self.sim, self.heard = Simulation(world), defaultdict(list)
        self.agents = self.sim._loop.agents

    def send(self, request: str, content: Any, robot: int = 0) -> None:
        text = content if isinstance(content, str) else json.dumps(content)
        self.agents[robot].subscriptions()[f"task/{request}"](text)

    def until(self, holds: Callable[[], object]) -> None:
        while not holds():
            self.sim.step()
            for agent in self.agents:
                for topic, texts in agent.publications().items():
                    self.heard[topic.removeprefix("task/")] += map(json.loads, texts)

    def reply(self, request: str, content: Any) -> dict[str, Any]:
        self.send(request, content)
        self.until(lambda: self.heard["reply"])
        return self.heard["reply"].pop()


BAD = [
    ("submit", "", "must be one JSON object"),
    ("submit", "[1]", "must be one JSON object"),
    ("submit", '{"name": "\\ud800"}', "must be one JSON object"),
    ("submit", '{"stops": ' + "[" * 30_000, "must be one JSON object"),
    ("submit", '{"stops": ' + "[" * 900 + "]" * 900 + "}", "task.stops[0]"),
    ("submit", {"name": 7, "id": [None]}, "task.name"),
    ("submit", visit("x", 10**400), "must be"),
    ("submit", visit("x", 1e300), "task.stops[0].at_m"),
    ("submit", visit("x", stay_s=1e300), "task.stops[0].stay_s"),
    ("submit", visit("x\0"), "printable"),
    ("submit", {"name": "x", "search": SEARCH | {"target_m": [0, 0]}}, "only for a world file"),
    ("submit", {"name": "x", "survey": SEARCH | {"polygon_m": [[0, 0], [1, 1], [1, 0], [0, 1]]}}, "crosses itself"),
    ("submit", {"name": "x", "survey": SEARCH | {"polygon_m": [[], [], []]}}, "polygon_m[0]"),
    ("cancel", {"nam": "x"}, "did you mean 'name'"),
    ("cancel", {"name": "x" * 65}, "more than 64 characters"),
    ("action_result", {"key": 1}, "action_result.key"),
    ("find", {"at_m": [1]}, "find.at_m"),
    ("find", {}, "no open search"),
]


@pytest.mark.slow
def test_bad_messages_get_a_reply_with_the_reason() -> None:
    wires = Wires(WORLD)
    for request, content, why in BAD:
        reply = wires.reply(request, content)
        assert (reply["request"], reply["accepted"], why in reply["reason"]) == (request, False, True), reply


@pytest.mark.parametrize(("topic", "content"), [("submit", visit("x")), ("cancel", {"name": "x"})])
def test_unsigned_requests_are_refused_where_there_are_operators(topic: str, content: Any) -> None:
    assert "takes only signed orders" in Wires(SIGNED).reply(topic, content)["reason"]


@pytest.mark.slow
def test_a_request_is_answered_by_the_log_and_its_repetition_alike() -> None:
    wires, task = Wires(WORLD), visit("parcel", stay_s=99)
    wires.send("submit", task | {"id": "1"})
    accepted = {"request": "submit", "id": "1", "name": "parcel", "accepted": True, "reason": ""}
    assert wires.reply("submit", task | {"id": "1"}) == accepted
    assert "parcel" in states(wires.sim)
    assert wires.reply("submit", task | {"id": "1"}) == accepted
    assert wires.reply("submit", task | {"id": "same"})["state"] in ("waiting", "active")
    assert "open or recent task" in wires.reply("submit", task | {"id": "2", "priority": 1})["reason"]
    assert wires.reply("cancel", {"name": "parcel"})["accepted"]
    assert "no open task" in wires.reply("cancel", {"name": "parcel"})["reason"]
    assert wires.heard["reply"] == []


@pytest.mark.slow
def test_an_action_is_repeated_until_its_own_result_comes() -> None:
    wires = Wires(WORLD | {"tasks": [visit("parcel", action="ring") | {"robots": ["b"]}]})
    wires.sim._tasks._executor.callback = lambda _: None
    actions = wires.heard["action"]
    wires.until(lambda: actions)
    began = wires.sim.state.time
    wires.send("action_result", {"key": "parcel/1/1"}, 1)
    wires.until(lambda: wires.sim.state.time >= began + 2)
    request = {"key": "parcel/1/0", "action": "ring", "task": "parcel", "stop": 0, "robot": "b", "at_m": [1, 0]}
    assert (
        actions == [request | {"token": 1, "abort": False, "place": "", "data": {}}] * 5
    )  # the first, and two a second
    wires.send("action_result", {"key": "parcel/1/0", "error": "no bell"}, 1)
    wires.until(lambda: states(wires.sim) == {"parcel": "failed"})
    assert (len(actions), wires.sim.tasks()[0].reason) == (5, "'ring' has failed on b: no bell")


@pytest.mark.release
def test_a_search_triggers_the_camera_until_a_find() -> None:
    wires = Wires(WORLD | {"tasks": [{"name": "keys", "search": SEARCH | {"trigger_m": 0.5}}]})
    wires.until(lambda: len(wires.heard["trigger"]) >= 3)
    assert all(each["task"] == "keys" and -4 < each["x"] < -1 for each in wires.heard["trigger"])
    assert wires.reply("find", {"at_m": [-2, 1]})["accepted"]
    wires.until(lambda: states(wires.sim) == {"keys": "done"})
    assert (wires.sim.tasks()[0].robot, wires.sim.tasks()[0].place_m) == ("a", (-2, 1))


class Echo(System):
    def component(self, robot: Any) -> SystemComponent:
        numbers: list[int] = []

        class EchoComponent(SystemComponent):
            def subscriptions(self) -> Any:
                return {"number": lambda text: numbers.append(int(text))}

            def publications(self) -> Any:
                return {"numbers": numbers}

        return EchoComponent()


def test_the_text_topics_of_a_users_system_are_guarded() -> None:
    sim = Simulation(WORLD | {"systems": [{"use": f"{__name__}:Echo"}]})
    agent = sim._loop.agents[0]
    for text in ("7", "seven"):
        agent.subscriptions()["number"](text)
    assert agent.publications()["numbers"] == ["7"]
    assert any("ValueError" in sim.step().status[0].mode for _ in range(20))


@pytest.mark.slow
def test_an_unsigned_request_changes_the_priority_of_an_open_task() -> None:
    wires = Wires(WORLD)
    assert wires.reply("submit", {"name": "slow", "stops": [{"at_m": [0, 0], "stay_s": 500}], "due_s": 90})["accepted"]
    assert wires.reply("prioritise", {"name": "slow", "priority": 4})["accepted"]
    assert [(row.priority, row.due_s, 80 < row.left_s < 90) for row in wires.sim.tasks()] == [(4, 90, True)]
    assert "no open task" in wires.reply("prioritise", {"name": "other", "priority": 4})["reason"]
