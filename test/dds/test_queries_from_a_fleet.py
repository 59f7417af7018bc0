"""Live commands in a fleet's ground-station folder, while no robot answers."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from swarm_consensus.cli import main
from swarm_consensus.ground_station.fleet.folders import make
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.ros.environment import local_domain

WORLD = """\
file_version: 1
name: site
bounds_m: [[0, 0], [9, 9]]
robots: [{name: bot, vehicle: turtlebot, position_m: [1, 1]}]
radio: {range_m: 40}
mission: {behaviour: tasks}
agreement: {}
duration_s: 30
"""
LIST = "task list bot --live world.yaml --wait 0.1"
pytestmark = pytest.mark.release


@pytest.fixture(autouse=True)
def _alone(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    for name in ("SWARM_KEYS", "ROS_STATIC_PEERS"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", "LOCALHOST")
    with local_domain():
        yield


def station(folder: Path, *arguments: str) -> Path:
    (folder / "site.yaml").write_text(WORLD)
    return make(str(folder / "site.yaml"), folder / "fleet", Starting(arguments)).folder / "ground-station"


@pytest.mark.parametrize("link", ["dds", "udp"])
def test_a_query_uses_the_folders_keys_and_link(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str], link: str
) -> None:
    monkeypatch.chdir(station(tmp_path, f"link:={link}", *["peers:=127.0.0.1"] * (link == "udp")))
    assert main(LIST.split()) == 2
    assert re.search("bot did not answer.* or on the radio", capfd.readouterr().err)


def test_a_request_without_a_signature_says_where_to_make_it(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "site.yaml").write_text(WORLD)
    assert main(["task", "cancel", "order", "--scenario", str(tmp_path / "site.yaml"), "--wait", "0.1"]) == 1
    assert "only from its own computer" in capfd.readouterr().err


def test_the_users_key_folder_takes_precedence(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(station(tmp_path))
    monkeypatch.setenv("SWARM_KEYS", str(tmp_path / "own"))
    assert main(LIST.split()) == 2
    assert str(tmp_path / "own") in capfd.readouterr().err
