"""Four real nodes and a gateway deliver while a station moves and the map changes. One node is off meanwhile."""

from __future__ import annotations

import json
import math
from contextlib import closing, suppress
from http.client import HTTPException

import numpy as np
import pytest
from dds.lab import LabError
from dds.test_gateways_on_robots import EXECUTOR, PORTS, connect, kill, request, start_gateway
from experiments.links import DESK, LINKS, wired, world
from PIL import Image

PILLAR = (2.2, 7.5)  # m, its centre, on the straight way of r3 to the moved station
MOVED = [4.5, 7.5]
STOPS = [{"place": "shelf", "action": "load"}, {"place": "belt", "action": "unload"}]


def write_map(folder, has_pillar):
    """Write a hall from [-4, -4] to [8, 12]."""
    pixels = np.zeros((160, 120), np.uint8)
    pixels[2:-2, 2:-2] = 254
    pixels[42:48, 59:65] = 0 if has_pillar else 254
    Image.fromarray(pixels).save(folder / "hall.pgm")
    (folder / "hall.yaml").write_text("image: hall.pgm\nresolution: 0.1\norigin: [-4, -4, 0]\n")


def keys(belt):
    places = [{"name": "shelf", "at_m": [3, 0]}, {"name": "belt", "at_m": belt}]
    area = {"map": "hall.yaml", "bounds_m": [[-4, -4], [8, 12]]}
    return area | {"mission": {"behaviour": "tasks"}, "places": places}


def ask(fleet, method, path, body=None):
    """Return the gateway's answer; an empty one if it has none or reports an error."""
    with fleet.lab.inside(DESK), closing(connect(PORTS[0])) as connection, suppress(OSError, HTTPException):
        answer = request(connection, method, path, body)
        return json.load(answer) if answer.status < 300 else {}
    return {}


def deliver(fleet, name, robot, stops):
    fleet.until(lambda: ask(fleet, "PUT", f"/tasks/{name}", {"stops": stops, "robots": [robot]}))


def track(fleet, robot):
    return [[*map(float, line.split()[1:3])] for line in (fleet.folder / f"{robot}.track").read_text().split("\n")[:-1]]


@pytest.mark.release
def test_the_fleet_delivers_through_an_update_and_a_robot_that_was_off_catches_up(tmp_path):
    write_map(tmp_path, has_pillar=False)
    try:
        with wired(tmp_path, 4, LINKS["udp"], 10, **keys([5, 2.5])) as fleet:
            for name in fleet.names:
                fleet.start(name)
                fleet.launch(name, f"executor_{name}", [str(EXECUTOR), name], ROS_AUTOMATIC_DISCOVERY_RANGE="LOCALHOST")
            start_gateway(fleet, PORTS[0])
            fleet.until(lambda: set(ask(fleet, "GET", "/site").get("robots", {}).values()) == {1})
            deliver(fleet, "during", "r0", STOPS)
            kill(fleet, "r3")
            folder = (tmp_path / "fleet/r3/world.yaml").read_bytes()

            write_map(tmp_path, has_pillar=True)
            (tmp_path / "site.yaml").write_text(json.dumps(world(4, 10) | keys(MOVED)))
            words = [str(tmp_path / "site.yaml"), "--fleet", str(tmp_path / "fleet")]
            status = fleet.swarm("fleet", "update", *words, "--drawing", str(tmp_path / "changes.png"))
            told = (tmp_path / f"{DESK}.log").read_text()
            assert status == 0, told
            assert all(each in told for each in ("place belt: moved by", "walls: 0.", "r3: not confirmed")), told
            fleet.until(lambda: ask(fleet, "GET", "/tasks/during").get("state") == "done")
            assert min(math.dist(each, MOVED) for each in track(fleet, "r0")) < 0.5
            assert [each["at_m"] for each in ask(fleet, "GET", "/places") if each["name"] == "belt"] == [MOVED]

            (tmp_path / "fleet/r3/world.yaml").write_bytes(folder)  # nobody has copied the new one
            fleet.start_node("r3", (*fleet.arguments, "rejoin:=true"))
            fleet.until(lambda: set(ask(fleet, "GET", "/site").get("robots", {}).values()) == {2})
            deliver(fleet, "after", "r3", [{"place": "belt", "action": "scan"}])
            fleet.until(lambda: ask(fleet, "GET", "/tasks/after").get("state") == "done")
            assert min(math.dist(each, MOVED) for each in track(fleet, "r3")) < 0.5
            assert min(math.dist(each, PILLAR) for each in track(fleet, "r3")) > 0.3 + 0.33
            assert "Traceback" not in "".join(log.read_text() for log in tmp_path.glob("[rd]*.log"))
    except LabError as error:
        pytest.skip(f"no network namespaces: {error}")
