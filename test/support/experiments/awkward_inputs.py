"""Sends generated JSON through the gateway and through each text topic. See ``bench/campaigns/inputs.py``.

Each function raises an `AssertionError` at the first wrong result, and returns how often each outcome has occurred.
"""

from __future__ import annotations

import json
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from random import Random
from typing import Any, get_args
from urllib.parse import quote

import msgspec

from experiments import awkward_json
from experiments.awkward_json import exactly, spoilt
from experiments.gateway import Depot, delivery, depot
from swarm_consensus.ground_station.console.server import ServerThread
from swarm_consensus.ground_station.gateway.server import GatewayServer
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.systems.shared_log.queries import RADIO_ROOM, LogQuestion, QueriedSection, pack_question
from swarm_consensus.systems.tasks.board.listing import rows, tasks_table
from swarm_consensus.systems.tasks.component import TasksComponent
from swarm_consensus.systems.tasks.model.task_data import as_written

TOKEN = "0123456789abcdef"
DOOR = {"name": "gate", "polygon_m": [[4.5, 0], [4.7, 0], [4.7, 2], [4.5, 2]], "door": True}
SURVEY = {"polygon_m": [[1, 1], [3, 1], [3, 3], [1, 3]], "swath_m": 1.0, "angle_rad": 0.0, "trigger_m": 0.5}
CALL = {"stops": [{"at_m": [2, 1], "stay_s": 0.1, "action": "scan"}], "priority": 1, "robots": ["bot_0"]}
TEXTS = {  # a valid message for each topic
    "task/submit": {"id": "7", "name": "spoilt", **CALL, "robots": ["bot_1"]},
    "task/cancel": {"id": "7", "name": "spoilt"},
    "task/redirect": {"id": "7", "name": "spoilt", "at_m": [3, 1]},
    "task/prioritise": {"id": "7", "name": "spoilt", "priority": 3},
    "task/suspend": {"id": "7", "name": "bot_1"},
    "task/reinstate": {"id": "7", "name": "bot_1"},
    "task/empty": {"id": "7", "name": "bot_1"},
    "task/action_result": {"key": "spoilt/1/0", "error": "", "fault": "", "loaded": True},
    "task/find": {"id": "7", "at_m": [2, 2]},
    "task/picture": {"number": 1, "latitude": 47.0, "longitude": 8.0},
    "door/action_result": {"key": "gate/1/open", "error": ""},
}


def _with_data(content: dict[str, Any], data: str) -> str:
    return f'{json.dumps(content)[:-1]}, "data": {data}}}'


def _assert_no_internal_error(loop: TickLoop) -> None:
    for errors in [agent.parts.systems.errors for agent in loop.agents]:
        assert not errors.text, errors.text


class _Gateway:
    """HTTP in front of a simulated depot, which advances while a request waits."""

    def __init__(self, stack: ExitStack, seed: int) -> None:
        self.swarm = stack.enter_context(closing(Depot(depot(zones=[DOOR]), seed)))
        served = GatewayServer(self.swarm.connect("wms"), TOKEN, lambda: 10.0 * self.swarm.engine.time)
        thread = ServerThread(served.app(), "127.0.0.1", 0)
        stack.callback(thread.stop)
        self._port = thread.start()
        self._caller = stack.enter_context(ThreadPoolExecutor(1))

    def _request(self, method: str, path: str, body: str | None) -> tuple[int, bytes]:
        with closing(HTTPConnection("127.0.0.1", self._port, timeout=120)) as connection:
            data = None if body is None else body.encode(errors="surrogatepass")
            connection.request(method, path, data, {"Authorization": f"Bearer {TOKEN}"})
            response = connection.getresponse()
            return response.status, response.read()

    def call(self, method: str, path: str, body: str | None = None) -> tuple[int, bytes]:
        """Repeat a request after 503, as the manual says."""
        for _ in range(5):
            future = self._caller.submit(self._request, method, path, body)
            while not wait([future], timeout=0.005).done:
                self.swarm.step()
            status, content = future.result()
            if status != 503:
                break
        assert status < 500, (method, path, body, content)
        return status, content

    def read(self, path: str) -> Any:
        status, content = self.call("GET", path)
        assert status == 200, (path, content)
        return exactly(content)

    def restart(self) -> None:
        _assert_no_internal_error(self.swarm.loop)
        for switch in (self.swarm.engine.switch_off, self.swarm.engine.switch_on):
            for robot in range(len(self.swarm.loop.agents)):
                switch(robot)
            self.swarm.wait(1.0)


def _quoted(rng: Random) -> str:
    """Return a name for a URL, whose bytes need not be UTF-8."""
    name = json.loads(f'"{rng.choice(awkward_json.PIECES)}"') if rng.random() < 0.8 else "\ud800"
    return quote(
        (name * rng.choice([1, 16, 64, 65])).encode(errors="surrogatepass") + rng.choice([b"", b"", b"\xff"]), ""
    )


def through_gateway(seed: int, count: int) -> Counter[str]:
    """Submit `count` orders with generated data, and as many that are spoilt elsewhere; read them all back."""
    rng, outcomes, accepted = Random(f"{seed} gateway"), Counter[str](), {}
    with ExitStack() as stack:
        gateway = _Gateway(stack, seed)
        for robot in range(3):  # the orders stay open
            assert gateway.call("POST", f"/robots/bot_{robot}/suspend")[0] == 200
        for number in range(count):
            data = awkward_json.mapping(rng)
            status, content = gateway.call("PUT", f"/tasks/o{number}", _with_data(delivery(f"o{number}"), data))
            outcomes[f"data: {status}"] += 1
            if status < 400:
                accepted[f"o{number}"] = exactly(data)
                assert exactly(content)["data"] == exactly(data)
            outcomes[f"other: {_spoilt_request(gateway, rng)}"] += 1
        _read_back(gateway, accepted, rng)
        gateway.restart()
        _read_back(gateway, accepted, rng)
        for name in accepted:
            assert exactly(gateway.call("DELETE", f"/tasks/{name}")[1])["state"] == "cancelled"
        gateway.swarm.wait(1.0)
        lines = gateway.call("GET", "/events?after=0&follow=false")[1].split(b"\n")
        events = [exactly(line[6:]) for line in lines if line.startswith(b"data: ")]
        for kind in ("submitted", "cancelled"):
            assert {e["task"]: e["data"] for e in events if e["kind"] == kind and e["task"] in accepted} == accepted
        for robot in range(3):  # the spoilt orders that were accepted now run
            assert gateway.call("POST", f"/robots/bot_{robot}/reinstate")[0] == 200
        gateway.swarm.wait(3.0)
        _assert_no_internal_error(gateway.swarm.loop)
    return outcomes


def _spoilt_request(gateway: _Gateway, rng: Random) -> int:
    name, other = _quoted(rng), _quoted(rng)
    requests = [
        ("PUT", f"/tasks/{name}", json.dumps(CALL)),
        *[("PUT", f"/tasks/x{rng.random()}", spoilt(rng, content)) for content in (CALL, CALL, {"survey": SURVEY})],
        (rng.choice(["GET", "DELETE"]), f"/tasks/{name}", None),
        ("POST", f"/robots/{rng.choice([name, 'bot_0'])}/empty?task={other}", None),
        ("POST", f"/zones/{rng.choice([name, 'gate'])}/free?tick={rng.choice(['1', other])}&robot={other}", None),
        ("GET", f"/events?follow=false&after={quote(awkward_json.number(rng))}", None),
    ]
    return gateway.call(*rng.choice(requests))[0]


def _read_back(gateway: _Gateway, accepted: dict[str, Any], rng: Random) -> None:
    """Read the data through the gateway, and put each kind of query to each robot."""
    assert {name: gateway.read(f"/tasks/{name}")["data"] for name in accepted} == accepted
    assert {each["name"]: each["data"] for each in gateway.read("/tasks") if each["name"] in accepted} == accepted
    assert [gateway.call("GET", path)[0] for path in ("/robots", "/zones", "/metrics")] == [200] * 3
    swarm = gateway.swarm
    for robot, agent in enumerate(swarm.loop.agents):
        board = agent.part(TasksComponent).board
        listed = exactly(msgspec.json.encode([as_written(row) for row in rows(board)]))
        assert all(row["data"] == accepted[row["name"]] for row in listed if row["name"] in accepted)
        tasks_table(board)
        for part in get_args(QueriedSection):
            swarm.step()  # a robot answers few queries at once
            place, name = rng.choice([0, 1, 2**53]), rng.choice([*board.named, ""])
            assert agent.answer(pack_question(LogQuestion(1, robot, part, place, name, RADIO_ROOM)), swarm.engine.time)


def through_topics(seed: int, count: int) -> Counter[str]:
    """Send `count` spoilt messages to each text topic, and as many tasks with generated data to ``task/submit``."""
    rng, outcomes = Random(f"{seed} topics"), Counter[str]()
    world = {key: each for key, each in depot(2, zones=[DOOR]).items() if key not in ("operators", "security")}
    options = Options(world, seed=seed, physics="kinematic")
    loop = TickLoop(make_engine(options, resolve(options)))
    heard: list[Any] = []

    def until(holds: Any) -> Any:
        for _ in range(600):
            if found := holds():
                return found
            loop.step()
            heard.extend(exactly(text) for texts in loop.agents[0].publications().values() for text in texts)
        raise AssertionError(f"timed out: {heard[-3:]}")

    def send(robot: int, topic: str, text: str) -> None:
        """ROS replaces bytes that are not UTF-8."""
        loop.agents[robot].subscriptions()[topic](text.encode(errors="replace").decode())

    with closing(loop.engine.world):
        assert set(loop.agents[0].subscriptions()) == set(TEXTS)
        for number in range(count):
            data, name = awkward_json.mapping(rng).encode(errors="replace").decode(), f"o{number}"
            heard.clear()
            send(0, "task/submit", _with_data({"id": name, "name": name, **CALL}, data))
            reply = until(lambda: next((each for each in heard if each.get("request") == "submit"), None))
            outcomes["data: accepted" if reply["accepted"] else "data: refused"] += 1
            if reply["accepted"]:
                action = until(lambda name=name: next((each for each in heard if each.get("task") == name), None))
                assert action["data"] == exactly(data)
            for topic, valid in TEXTS.items():
                send(1, topic, spoilt(rng, valid | ({"id": f"{number}"} if "id" in valid else {})))
                outcomes["other"] += 1
            loop.step()
            for text in [text for texts in loop.agents[1].publications().values() for text in texts]:
                exactly(text.encode())
        _assert_no_internal_error(loop)
    return outcomes
