"""Live commands in a fleet's ground-station folder, while no robot answers."""

from __future__ import annotations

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


@pytest.mark.parametrize(
    ("arguments", "cause"),
    [("", ""), ("link:=udp", "link:=udp"), ("on_board:=true", "on_board:=true"), ("link:=udp on_board:=false", "")],
)
def test_a_query_uses_the_folders_keys_and_says_if_the_topics_stay_on_board(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str], arguments: str, cause: str
) -> None:
    monkeypatch.chdir(station(tmp_path, *arguments.split()))
    assert main(LIST.split()) == 2
    error = capfd.readouterr().err
    assert "bot did not answer" in error
    assert (f"This fleet has {cause}" in error) == ("ROS_STATIC_PEERS" in error) == bool(cause)


def test_an_unsigned_request_says_so_too(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(station(tmp_path, "link:=udp"))
    assert main(["task", "cancel", "order", "--scenario", "world.yaml", "--wait", "0.1"]) == 1
    assert "This fleet has link:=udp" in capfd.readouterr().err


def test_the_users_key_folder_takes_precedence(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(station(tmp_path))
    monkeypatch.setenv("SWARM_KEYS", str(tmp_path / "own"))
    assert main(LIST.split()) == 2
    assert str(tmp_path / "own") in capfd.readouterr().err
