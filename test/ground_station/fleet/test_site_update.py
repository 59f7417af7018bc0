"""``swarm fleet update`` against a simulated fleet, and the stations that follow it."""

from __future__ import annotations

import json
from contextlib import closing

import pytest
from experiments.gateway import Depot, delivery, depot
from PIL import Image

from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.client.swarm_client import SwarmClient
from swarm_consensus.ground_station.fleet.changes import read_fleet
from swarm_consensus.ground_station.fleet.site_difference import differences, draw_difference
from swarm_consensus.ground_station.fleet.site_update import FleetUpdate
from swarm_consensus.network import key_files
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.options import Options
from swarm_consensus.scenario.identities import simulated_key
from swarm_consensus.systems.operators import public as operators

KEYED = {"security": {"seal": "identity"}}
MOVED = {"name": "belt_0", "at_m": [4.5, 1]}
SLOW = {"name": "slow", "polygon_m": [[3, 4], [5, 4], [5, 6], [3, 6]], "speed_m_s": 0.3}
WALL = {"polygon_m": [[5, 2], [6, 2], [6, 3], [5, 3]]}


def changed():
    world = depot(**KEYED)
    places = [MOVED if each["name"] == "belt_0" else each for each in world["places"] if each["name"] != "belt_2"]
    return world | {"places": places, "zones": [SLOW], "obstacles": [WALL]}


def station(swarm):
    """Connect a client that has the first world file."""
    first = resolve(Options(depot(**KEYED)))
    swarm.clients.append(SwarmClient(first, operators.desk(first, "ada", (), "simulated"), lambda: swarm.engine.time))
    return swarm.clients[-1]


@pytest.fixture
def desk(tmp_path, monkeypatch):
    """Return a function that begins the command for a world. It signs with the keys of the simulation."""
    (tmp_path / "old.yaml").write_text(json.dumps(depot(**KEYED)))
    assert main(["fleet", "make", str(tmp_path / "old.yaml"), "--out", str(tmp_path / "fleet")]) == 0
    monkeypatch.setattr(key_files, "private_key", lambda _, name: simulated_key(b"depot", "operator", name))

    def update(world, lines, operator=""):
        (tmp_path / "new.yaml").write_text(json.dumps(world))
        return FleetUpdate(tmp_path / "fleet", str(tmp_path / "new.yaml"), operator, lines.append)

    return update


@pytest.fixture
def swarm():
    with closing(Depot(depot(**KEYED))) as running:
        yield running


def test_the_command_shows_the_changes_and_the_gateway_follows(desk, swarm, tmp_path, monkeypatch):
    gateway, lines = station(swarm), []
    gateway.follow_site()
    swarm.submit(gateway, delivery("late", stops=[{"place": "shelf_0", "stay_s": 30}, {"place": "belt_0"}]))
    assert swarm.result(desk(changed(), lines).begin(station(swarm)))
    assert lines[:6] == [
        "Changes against version 1 of the site:",
        "  place belt_2: removed",
        "  place belt_0: moved by 2.20 m to [4.5, 1.0]",
        "  zone slow: added",
        "  walls: 1.00 m^2 added, between [5.0, 2.0] and [6.0, 3.0]",
        "  task late: will follow belt_0",
    ]
    assert "version 2 is in force" in lines
    assert [zone.name for zone in read_fleet(tmp_path / "fleet")[1].zones] == ["slow"]

    swarm.until(lambda: gateway.site_versions().version == 2 and gateway.site.is_current)
    assert [each.at_m for each in gateway.places if each.name == "belt_0"] == [[4.5, 1]]
    with pytest.raises(InputError, match="belt_2"):
        gateway.validator.parse_live(delivery("gone", 2))
    assert swarm.submit(gateway, {"name": "new", "stops": [{"at_m": [4, 5], "action": "scan"}]}).is_new
    assert swarm.result(gateway.close_zone("slow")).allowed

    assert swarm.result(desk(changed(), lines).begin(station(swarm)))
    assert lines[-1] == "The fleet has this site already, as version 2"
    monkeypatch.undo()
    assert main(["fleet", "check", str(tmp_path / "fleet")]) == 0


def test_a_dry_run_changes_nothing(desk, swarm, tmp_path):
    client, lines = station(swarm), []
    assert swarm.result(desk(changed(), lines).begin(client, is_dry=True))
    swarm.wait(2)
    assert (lines[1], client.site_versions().coming, client.site_versions().version) == (
        "  place belt_2: removed",
        None,
        1,
    )
    assert read_fleet(tmp_path / "fleet")[1].zones == []


def test_the_command_names_a_robot_that_is_off(desk, swarm):
    swarm.wait(3)
    swarm.engine.switch_off(2)
    update, client = desk(changed(), lines := []), station(swarm)
    request = update.begin(client)
    swarm.until(lambda: "version 2: waiting for bot_2 to store it" in lines)
    assert "bot_2 is not heard" in update.failure(client, 1)
    assert swarm.result(request)
    assert lines[-2].startswith("bot_2: not confirmed")


def test_a_gateway_with_another_file_takes_the_site_of_robots_that_were_never_updated():
    with closing(Depot(changed())) as swarm:
        gateway = station(swarm)
        gateway.follow_site()
        swarm.until(lambda: [zone.name for zone in gateway.zones()] == ["slow"], 10)


@pytest.mark.parametrize(
    ("keys", "operator", "why"),
    [
        ({"radio": {"range_m": 20, "loss": 0.1}}, "", "new.yaml: the update is refused: .* radio.range_m"),
        ({}, "wms", "the role of wms is operator"),
        ({}, "adda", "--operator is 'adda'"),
    ],
)
def test_the_files_alone_refuse_an_update(desk, keys, operator, why):
    with pytest.raises(InputError, match=why):
        desk(changed() | keys, [], operator)


def test_the_drawing_shows_what_is_closed_and_opened(tmp_path):
    old, new = [resolve(Options(each)) for each in (depot(**KEYED), changed())]
    colours = []
    for worlds in ((old, new), (new, old)):
        draw_difference(*worlds, tmp_path / "changes.png")
        with Image.open(tmp_path / "changes.png") as image:
            common = sorted(image.convert("RGB").getcolors(2**24), reverse=True)[1:4]
        colours.append([colour for _, colour in common])
    assert any(red > green + 40 for red, green, _ in colours[0])
    assert any(green > red + 40 for red, green, _ in colours[1])
    assert list(differences(new, new)) == []
