"""Who may change the fleet from the console, and that a change never holds the console up."""

from __future__ import annotations

from pathlib import Path

import pytest

from swarm_consensus.errors import SwarmError
from swarm_consensus.ground_station.console.actions import ActionRequest
from swarm_consensus.ground_station.fleet.folders import GROUND, make
from swarm_consensus.ground_station.fleet.record import read_record
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.ros.station.console_node import FleetActions, fleet_of

WORLD = """\
file_version: 1
name: site
bounds_m: [[-20, -20], [20, 20]]
radio: {range_m: 30}
control: {starts: anywhere}
robots: [{name: a, vehicle: rover}, {name: b, vehicle: rover}]
operators: [{name: ada, role: administrator}, {name: bob, role: commander}]
security: {seal: identity}
agreement: {}
mission: {behaviour: rendezvous}
duration_s: 40
"""


@pytest.fixture
def fleet(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr("os.fsync", lambda _: None)
    (tmp_path / "site.yaml").write_text(WORLD)
    return make(str(tmp_path / "site.yaml"), tmp_path / "fleet", Starting()).folder


def test_changes_need_the_fleets_folder_its_key_and_an_administrator(fleet: Path) -> None:
    assert fleet_of(fleet / GROUND / "world.yaml") == fleet.resolve()
    assert [action.name for action in FleetActions(fleet, "ada").actions()] == ["add", "retire", "away"]
    with pytest.raises(SwarmError, match=r"must be ground-station/world\.yaml"):
        fleet_of(fleet / "a/world.yaml")
    for operator, role in (("bob", "commander"), ("eve", "none")):
        with pytest.raises(SwarmError, match=f"is {role}, must be administrator"):
            FleetActions(fleet, operator)
    (fleet / GROUND / "keys/fleet.key").unlink()
    with pytest.raises(SwarmError, match=r"fleet\.key"):
        FleetActions(fleet, "ada")


def test_closing_ends_a_delivery_and_records_no_unconfirmed_retirement(fleet: Path) -> None:
    changes, sent = FleetActions(fleet, "ada"), list[bytes]()

    def send(packet: bytes) -> None:
        sent.append(packet)
        changes.close()

    changes.send = send
    with pytest.raises(SwarmError, match="no robot is in range"):
        changes.actions()[1].run(ActionRequest("retire", ("a",)))
    record = read_record(fleet)
    assert record is not None
    assert (len(sent), record.retired) == (1, ())
