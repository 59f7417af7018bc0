"""Four real nodes and two gateways in network namespaces, and a warehouse system that retries blindly."""

from __future__ import annotations

import json
import sys
import threading
from collections import Counter
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException
from itertools import cycle
from pathlib import Path
from random import Random

import pytest
from dds.lab import LabError
from experiments.links import DESK, LINKS, wired

EXECUTOR = Path(__file__).parents[2] / "examples" / "task_executor.py"
TOKEN = "0123456789abcdef"
PORTS = (8780, 8781)
AHEAD = 6  # orders that are open at a time


def order(number):
    y = 2.5 * (number % 4)
    stops = [{"at_m": [0, y], "action": "load"}, {"at_m": [0.5, y], "action": "unload"}]
    return {"stops": stops, "data": {"pallet": 10**21 + number} if number else {}}  # beyond MessagePack's integers


class Warehouse:
    """Submits and listens in two threads on the desk's network. After any failure, it tries the other gateway."""

    def __init__(self, lab, orders):
        self._lab, self._orders = lab, orders
        self.acknowledged, self.events, self.statuses = 0, [], Counter()
        self.is_over = threading.Event()
        self.threads = [threading.Thread(target=self._run, args=(each,)) for each in (self._submit, self._listen)]

    @property
    def ended(self):
        return [each["task"] for each in self.events if each["kind"] in ("done", "failed", "cancelled")]

    def _run(self, work):
        rng = Random(0)
        with self._lab.inside(DESK):
            for port in cycle(PORTS):
                if self.is_over.wait(0.2):
                    return
                with suppress(OSError, HTTPException), closing(connect(port)) as connection:
                    work(connection, rng)

    def _submit(self, connection, rng):
        is_due = self.acknowledged < min(len(self.ended) + AHEAD, self._orders)
        number = self.acknowledged if is_due else rng.randrange(self.acknowledged)
        status = request(connection, "PUT", f"/tasks/order_{number}", order(number)).status
        self.statuses[status if is_due else f"repeated {status}"] += 1
        self.acknowledged += is_due and status in (200, 201)

    def _listen(self, connection, _):
        after = self.events[-1]["number"] if self.events else 0
        stream = request(connection, "GET", f"/events?after={after}")
        while not self.is_over.is_set() and (line := stream.readline()).endswith(b"\n"):
            self.events += [json.loads(line[6:])] if line.startswith(b"data: ") else []


def connect(port):
    return HTTPConnection("127.0.0.1", port, timeout=20)


def request(connection, method, path, body=None):
    connection.request(method, path, body and json.dumps(body), {"Authorization": f"Bearer {TOKEN}"})
    return connection.getresponse()


def start_gateway(fleet, port):
    words = ["-m", "swarm_consensus.cli", "gateway", fleet.world, "--operator", "ada", "--port", str(port)]
    keys = str(Path(fleet.world).with_name("keys"))
    fleet.launch(DESK, f"desk_{port}", words, SWARM_GATEWAY_TOKEN=TOKEN, SWARM_KEYS=keys)


def kill(fleet, name):
    fleet.processes[name].kill()
    fleet.processes[name].wait()


def disturb(fleet, warehouse, orders):
    """Kill each gateway and each robot, one of which leads at the time, and split the radio twice."""

    def progress(share):
        fleet.until(lambda: len(warehouse.ended) >= share * orders, 300)

    for turn, name in enumerate(fleet.names):
        progress(0.05 + 0.15 * turn)
        kill(fleet, name)
        kill(fleet, f"desk_{PORTS[turn % 2]}")
        start_gateway(fleet, PORTS[turn % 2])
        fleet.start_node(name, (*fleet.arguments, "rejoin:=true"))
    for share, far in ((0.65, ["r0", "r1"]), (0.8, [DESK])):
        progress(share)
        refused = warehouse.statuses["repeated 503"] + warehouse.statuses[503]
        fleet.lab.plug(far, "two")
        fleet.until(lambda before=refused: warehouse.statuses["repeated 503"] + warehouse.statuses[503] > before)
        fleet.lab.plug(far, "one")
    progress(1.0)


@pytest.mark.release
@pytest.mark.parametrize(("link", "orders"), [("udp", 100), ("dds", 30)])
def test_each_acknowledged_order_runs_once_and_its_ending_is_seen(link, orders, tmp_path):
    keys = {"mission": {"behaviour": "tasks"}, "bounds_m": [[-5, -5], [8, 13]]}
    try:
        with wired(tmp_path, 4, LINKS[link], 10, **keys) as fleet:
            fleet.lab.isolate([DESK, "r3"])
            for name in fleet.names:
                fleet.start(name)
                reach = {"ROS_AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST"} if fleet.arguments else {}
                fleet.launch(name, f"executor_{name}", [str(EXECUTOR), name], PYTHONUNBUFFERED="1", **reach)
            for port in PORTS:
                start_gateway(fleet, port)
            warehouse = Warehouse(fleet.lab, orders)
            try:
                for thread in warehouse.threads:
                    thread.start()
                disturb(fleet, warehouse, orders)
            finally:
                warehouse.is_over.set()
                for thread in warehouse.threads:
                    thread.join()
                print(warehouse.statuses, warehouse.events[-5:], file=sys.stderr)
            with fleet.lab.inside(DESK), closing(connect(PORTS[0])) as connection:
                assert all(each["heard"] for each in json.load(request(connection, "GET", "/robots")))
                assert json.load(request(connection, "GET", "/tasks/never"))["error"] == "not_found"
            (tmp_path / "orders.csv").write_text("name;from;to\norder_0;0,0;0.5,0\norder_1;0,0;0.5,0\nnew;1,0;2,0\n")
            assert (
                fleet.swarm("task", "add", str(tmp_path / "orders.csv"), "--scenario", fleet.world, "--operator", "ada")
                == 1
            )
    except LabError as error:
        pytest.skip(f"no network namespaces: {error}")
    said = (tmp_path / f"{DESK}.log").read_text()
    assert ("order_0: submitted before, and done" in said, "other content" in said, "new: allowed" in said) == (
        True,
    ) * 3
    names = [f"order_{number}" for number in range(orders)]
    lines = [line.split() for log in tmp_path.glob("executor_*.log") for line in log.read_text().splitlines()]
    done = Counter((words[1], words[0]) for words in lines if words[0] in ("load", "unload") and words[1] != "new")
    assert done == {(name, action): 1 for name in names for action in ("load", "unload")}
    assert sorted(each["task"] for each in warehouse.events if each["kind"] == "done") == sorted(names)
    assert [each["number"] for each in warehouse.events] == list(range(1, len(warehouse.events) + 1))
    assert warehouse.statuses["repeated 200"] > orders
    assert warehouse.statuses.keys() <= {200, 201, 503, "repeated 200", "repeated 503"}
