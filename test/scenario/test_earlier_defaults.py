"""What release 0.6.0 has stored keeps the defaults of that release, and nothing else gets them."""

import json
import zlib
from dataclasses import replace as replaced
from pathlib import Path

import pytest
from msgspec.structs import replace

from swarm_consensus.errors import InputError
from swarm_consensus.flight.checks.stacking import is_stacked
from swarm_consensus.robot.presets import presets
from swarm_consensus.scenario.fingerprint import fingerprint_of
from swarm_consensus.scenario.placement import placed_roster
from swarm_consensus.scenario.reading.find import folder_version, load
from swarm_consensus.scenario.reading.loading import dump, dump_for_run, parse
from swarm_consensus.systems.jobs.configuration import job_config_of
from swarm_consensus.systems.site_updates.content import pack_site, read_site, site_of

WORLD = """\
file_version: 1
name: site
bounds_m: [[-40, -30], [40, 30]]
altitude_m: [1.5, 15]
radio: {range_m: 120}
obstacles: [{polygon_m: [[10, 10], [15, 10], [15, 15]]}]
robots:
  - {name: a, vehicle: copter_450, position_m: [-6, 0, 8]}
  - {name: b, vehicle: copter_450, position_m: [6, 0, 4]}
agreement: {jobs: [{name: water, every_s: 60}]}
duration_s: 50
"""
STACKED = WORLD + "mission: {behaviour: go_to, goals_m: {a: [0, 0, 8], b: [0, 0, 4]}}\n"
# as release 0.6.0 computes and packs them
FINGERPRINT = "6d70822e80920416"
SITE = (
    b'{"version":1,"bounds_m":[[-40,-30],[40,30]],"obstacles":[{"polygon_m":[[10,10],[15,10],[15,15]]}],'
    b'"parking_m":[],"places":[],"zones":[],"docks":[]}'
)


def stored(folder: Path, text: str, files: dict[str, str]) -> Path:
    for name, content in (files | {"world.yaml": text}).items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(content)
    return folder / "world.yaml"


def fleet(version: int) -> dict[str, str]:
    return {"keys/a.pub": "", "start": "", "fleet.json": json.dumps({"version": version})}


def runs_only_the_latest(scenario) -> bool:
    return job_config_of(scenario).missed[0][1].latest


def test_fleet_folder_keeps_its_meaning_and_fingerprint_and_says_what_would_be_safer(tmp_path, caplog):
    scenario = load(stored(tmp_path, STACKED, fleet(3)), moves=True)
    assert (scenario.armed, scenario.obstacles[0].height_m, is_stacked(scenario)) == (True, 3, True)
    assert not runs_only_the_latest(scenario)
    assert fingerprint_of(scenario, placed_roster(scenario)).digest.hex() == FINGERPRINT
    assert all(words in caplog.text for words in ("stacked flight on", "obstacles[0]", "occurrences of water"))
    assert parse(dump(scenario), "a new folder") == scenario


@pytest.mark.parametrize(("version", "bound"), [(3, 0.2), (4, 0.35)])
def test_crazyflies_in_stacked_flight_allow_for_downwash_except_in_an_earlier_folder(tmp_path, caplog, version, bound):
    world = WORLD.replace("copter_450", "crazyflie") + "control: {stacked_flight: true}\n"
    scenario = load(stored(tmp_path, world, fleet(version)), moves=True)
    assert {robot.model for robot in placed_roster(scenario)} == {replaced(presets()["crazyflie"], tracking=bound)}
    assert ("downwash" in caplog.text) == (version == 3)


def test_new_folder_has_the_safe_defaults(tmp_path, caplog):
    scenario = load(stored(tmp_path, WORLD, fleet(4)), moves=True)
    assert (scenario.armed, scenario.obstacles[0].height_m, is_stacked(scenario)) == (None, None, False)
    assert runs_only_the_latest(scenario)
    assert not caplog.text


def test_obstacle_without_a_height_that_an_update_writes_into_an_earlier_folder_gets_none(tmp_path):
    updated = replace(load(stored(tmp_path, WORLD, fleet(3))), obstacles=parse(WORLD, "new").obstacles)
    assert load(stored(tmp_path, dump(updated), fleet(3))) == updated


def test_earlier_run_keeps_its_meaning_but_arms_no_real_robot(tmp_path):
    scenario = load(stored(tmp_path, STACKED, {"verdict.json": ""}))
    assert (scenario.armed, scenario.obstacles[0].height_m, is_stacked(scenario)) == (None, 3, True)


def test_new_run_is_not_migrated(tmp_path):
    scenario = parse(WORLD, "new")
    assert load(stored(tmp_path, dump_for_run(scenario), {"verdict.json": ""})) == scenario


def test_earlier_site_keeps_its_height_and_its_bytes():
    site = read_site(zlib.compress(SITE))
    assert site == site_of(parse(WORLD, "stored", version=3))
    assert zlib.decompress(pack_site(site)) == SITE


@pytest.mark.parametrize(
    ("files", "version"),
    [
        ({"keys/a.pub": ""}, None),  # a user's own folder
        ({"keys/a.pub": "", "start": ""}, 1),
        ({"keys/fleet.pub": "", "start": ""}, None),  # a later format that has lost its fleet.json
    ],
)
def test_only_a_folder_of_the_first_format_has_version_1(tmp_path, files, version):
    path = stored(tmp_path, WORLD + "vehicles: {own: {kind: rover, radius_m: 0.3, speed_m_s: 0.5}}\n", files)
    assert load(path).vehicles["own"].like == ("outdoor_rover" if version else None)
    assert folder_version(path) == version
    assert load(path).armed is (True if version else None)


@pytest.mark.parametrize("text", ["", '{"version": 4', '{"version": 0}', '{"version": "4"}'])
def test_damaged_record_is_refused(tmp_path, text):
    with pytest.raises(InputError, match=r"fleet.json: is damaged .* restore it"):
        load(stored(tmp_path, WORLD, fleet(4) | {"fleet.json": text}))
