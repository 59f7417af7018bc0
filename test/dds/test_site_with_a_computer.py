"""Three real nodes with lidars and tf, and a computer as the voter, deliver through a door and a dead spot.

Each machine is a network namespace, and starts from its fleet folder. A rover that leaves the coverage of the access
point is taken off the switch. The orders come from a gateway on the computer.
"""

from __future__ import annotations

import json
import math
import os
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection, HTTPException
from itertools import combinations
from pathlib import Path
from typing import Any

import pytest
import shapely
from dds.door_floor import ACCESS_POINT, COVERAGE, RADIUS, STARTS, Floor, world
from dds.lab import SIDES, Lab, LabError
from dds.machines import DESK, ON_BOARD, Site
from nav2 import import_nav2

OFFICE = "office"
TOKEN = "0123456789abcdef"
PATIENCE_S = 420.0  # for all deliveries, which take 80 s in the simulator
ORDERS = {f"order_{n}": ([9.0, y], [-1.5, y]) for n, y in enumerate((0.0, 2.5, -2.5))}  # m, beyond the coverage
ROVER = Path(__file__).with_name("lidar_rover.py")


class TwoRooms:
    """The machines, and what the ground truth has shown so far."""

    def __init__(self, site: Site) -> None:
        self.site = site
        self.floor = Floor(site.folder / "floor")
        self.unplugged: set[str] = set()
        self.outages: Counter[str] = Counter()
        self.closest = math.inf  # m, between two bodies, or a body and a wall or the shut door

    def deploy(self) -> None:
        site, here = self.site, "ROS_AUTOMATIC_DISCOVERY_RANGE=LOCALHOST"
        (site.folder / DESK / "site.yaml").write_text(json.dumps(world()))
        copies = [f"rsync -a fleet/{name}/ robot@{name}:mission" for name in (*STARTS, OFFICE)]
        copies.append(f"rsync -a fleet/task-gateway/ robot@{OFFICE}:station")
        assert site.do(DESK, " && ".join(["swarm fleet make site.yaml link:=udp", *copies]), "make") == 0, site.told()
        finds_tf = f'export PYTHONPATH="$PYTHONPATH:{os.environ.get("PYTHONPATH", "")}"'
        for row, name in enumerate(STARTS):
            (site.folder / name / "mission" / "local").write_text(finds_tf)
            rover = f"{sys.executable} {ROVER} {name} {row} {site.folder / 'floor'}"
            site.start(name, f"{finds_tf} {here} && exec {ON_BOARD} {rover}", f"rover_{name}")
        for name in (OFFICE, *STARTS):
            site.start(name, "exec sh mission/start", name)
        site.start(OFFICE, f"export SWARM_GATEWAY_TOKEN={TOKEN} && exec sh station/gateway", "gateway")
        self.until(lambda: sum(each["heard"] for each in self.ask("GET", "/robots") or ()) > len(STARTS))
        assert site.do(DESK, "swarm command arm --wait 60", "arm") == 0, site.told()

    def watch(self) -> None:
        """Measure the distances, and plug in exactly the rovers that are in coverage."""
        places = {name: self.floor.place(row) for row, name in enumerate(STARTS)}
        solids = shapely.MultiPolygon([shapely.Polygon(each) for each in self.floor.solids()])
        gaps = [abs(one - other) - 2.0 * RADIUS for one, other in combinations(places.values(), 2)]
        gaps += [solids.distance(shapely.Point(at.real, at.imag)) - RADIUS for at in places.values()]
        self.closest = min(self.closest, *gaps)
        outside = {name for name, at in places.items() if abs(at - ACCESS_POINT) > COVERAGE}
        self.site.lab.plug(self.unplugged - outside, SIDES[0])
        for name in outside - self.unplugged:
            self.site.lab.unplug(name)
            self.outages[name] += 1
        self.unplugged = outside

    def until(self, holds: Callable[[], object]) -> None:
        """Watch the floor until a condition holds, which is tested once per second."""
        end = time.monotonic() + PATIENCE_S
        while not holds():
            assert time.monotonic() < end, f"{self.ask('GET', '/robots')}\n{self.site.told()}"
            for _ in range(20):
                self.watch()
                time.sleep(0.05)

    def ask(self, method: str, path: str, body: Any = None) -> Any:
        """Return the gateway's answer; None if it has none or reports an error."""
        with self.site.lab.inside(OFFICE), closing(HTTPConnection("127.0.0.1", 8780, timeout=5)) as connection:
            with suppress(OSError, HTTPException):
                connection.request(method, path, body and json.dumps(body), {"Authorization": f"Bearer {TOKEN}"})
                answer = connection.getresponse()
                return json.load(answer) if answer.status < 300 else None
            return None

    def actions(self) -> list[list[str]]:
        """Return what the executors have done: the action, the task, and the true x and y."""
        lines = [line.split() for name in STARTS for line in self.site.log(f"rover_{name}").read_text().splitlines()]
        return [words for words in lines if words[:1] in (["load"], ["unload"])]


@pytest.fixture
def rooms(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[TwoRooms]:
    import_nav2("tf2_msgs.msg", monkeypatch)
    with ExitStack() as stack:
        try:
            lab = stack.enter_context(closing(Lab([DESK, OFFICE, *STARTS])))
        except LabError as error:
            pytest.skip(f"no network namespaces here: {error}")
        yield TwoRooms(stack.enter_context(closing(Site(lab, tmp_path, [OFFICE, *STARTS]))))


@pytest.mark.release
def test_rovers_deliver_through_a_door_and_a_dead_spot(rooms: TwoRooms) -> None:
    rooms.deploy()
    for robot, (name, (source, target)) in zip(STARTS, ORDERS.items(), strict=True):
        order = {"robots": [robot], "stops": [{"at_m": source, "action": "load"}, {"at_m": target, "action": "unload"}]}
        rooms.until(lambda name=name, order=order: rooms.ask("PUT", f"/tasks/{name}", order))
    rooms.until(lambda: len(rooms.actions()) >= 2 * len(ORDERS))
    rooms.until(lambda: all((rooms.ask("GET", f"/tasks/{name}") or {}).get("state") == "done" for name in ORDERS))

    done = Counter((task, action) for action, task, *_ in rooms.actions())
    assert done == {(name, action): 1 for name in ORDERS for action in ("load", "unload")}
    for action, task, x, y in rooms.actions():
        assert math.dist((float(x), float(y)), ORDERS[task][action == "unload"]) < 0.5
    assert rooms.outages.keys() == STARTS.keys()
    assert rooms.closest > 0.0
    assert {each["name"] for each in rooms.ask("GET", "/robots") if each["heard"]} == {*STARTS, OFFICE}
    rooms.site.do(DESK, "cd fleet/ground-station && swarm preflight world.yaml --keys keys", "preflight")
    assert f"{OFFICE} reports: running as a computer" in rooms.site.log("preflight").read_text()
    assert rooms.site.stop(OFFICE) in (0, 130)
    assert "has left the swarm" in rooms.site.log(OFFICE).read_text()
    assert "Traceback" not in "".join(rooms.site.log(name).read_text() for name in (OFFICE, "gateway", *STARTS))
