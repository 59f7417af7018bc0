"""The choice of the link: on a node, in a fleet's launch arguments, and at its ground station."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.fleet.record import GROUND, WORLD, Record, station_link, write_record
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.network.link_settings import BROADCAST, MULTICAST, LinkSettings, read_link
from swarm_consensus.ros.environment import AIR, RADIO, on_board_variables, profile_variable, radio_variables

RANGE = "ROS_AUTOMATIC_DISCOVERY_RANGE"


def test_the_default_link_is_dds() -> None:
    assert read_link({}) == read_link({"link": "", "peers": None}) == LinkSettings("dds", on_board=False)
    assert read_link({"link": "udp"}).on_board
    assert not read_link({"link": "udp", "on_board": False}).on_board


def test_each_destination_gets_one_datagram() -> None:
    assert read_link({"link": "udp"}).destinations == (MULTICAST,)
    assert read_link({"link": "udp", "peers": "broadcast, 10.0.0.2,10.0.0.2"}).destinations == (BROADCAST, "10.0.0.2")


@pytest.mark.parametrize(
    ("given", "sentence"),
    [
        ({"link": "udb"}, "link is 'udb', must be dds or udp"),
        ({"peers": "10.0.0.2"}, "peers is '10.0.0.2', but applies only if link is udp"),
        ({"link": "dds", "interface": "wlan0"}, "interface is 'wlan0', but applies only"),
        ({"link": "udp", "peers": "rover_2"}, "peers has 'rover_2'.*host names are not resolved"),
        ({"link": "udp", "peers": "10.0.0.2,"}, "peers has ''"),
        ({"link": "udp", "peers": "brodcast"}, "did you mean 'broadcast'"),
        ({"link": "udp", "peers": ",".join(f"10.0.{k}.{m}" for k in (0, 1) for m in range(200))}, "at most 256"),
    ],
)
def test_invalid_link_is_refused(given: dict[str, Any], sentence: str) -> None:
    with pytest.raises(InputError, match=sentence):
        read_link(given)


def test_fleet_make_refuses_an_invalid_link(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["fleet", "make", "alone", "link:=tcp", "--out", str(tmp_path / "fleet")]) == 2
    assert "link is 'tcp', must be dds or udp" in capsys.readouterr().err


def test_station_uses_the_link_of_its_fleet_unless_told_otherwise(tmp_path: Path) -> None:
    (tmp_path / GROUND).mkdir()
    write_record(tmp_path, Record(2, "", Starting(("link:=udp", "peers:=broadcast", "interface:=wlan0"))))
    world = tmp_path / GROUND / WORLD
    assert station_link(world, {}) == LinkSettings("udp", "broadcast")
    assert station_link(world, {"interface": "eth0"}) == LinkSettings("udp", "broadcast", "eth0")
    assert station_link(world, {"link": "dds"}) == station_link(tmp_path / WORLD, {}) == LinkSettings()


@pytest.mark.parametrize(("usual", "radio"), [("SUBNET", "SUBNET"), ("LOCALHOST", "SUBNET"), ("OFF", "OFF")])
def test_the_radios_process_reaches_the_subnet(usual: str, radio: str) -> None:
    assert radio_variables(on_board_variables({RANGE: usual}))[RANGE] == radio


def test_radio_process_discovers_by_multicast_unless_the_user_has_a_profile() -> None:
    name = profile_variable()
    assert radio_variables({name: str(AIR)})[name] == str(RADIO)
    assert radio_variables({name: "/mine.xml"})[name] == "/mine.xml"
