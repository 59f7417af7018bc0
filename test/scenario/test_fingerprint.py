"""The fingerprint changes with the settings that safety rests on, names them, and changes with nothing else."""

from __future__ import annotations

import copy
from pathlib import Path
from typing import Any

import msgspec
import numpy as np
import pytest

from swarm_consensus import scenario as schema
from swarm_consensus.robot.fingerprint import Fingerprint, code_of
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.fingerprint import BY_KEY, SCANNER_UNCOMPARED, fingerprint_of
from swarm_consensus.scenario.placement import as_placed, place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.systems.charging.schema import Claims, Dock
from swarm_consensus.systems.choices.schema import Choice
from swarm_consensus.systems.decisions.schema import DecisionSpec
from swarm_consensus.systems.estimates.schema import Quantity
from swarm_consensus.systems.operators.schema import Operator
from swarm_consensus.systems.shared_log.schema import Agreement, Job, Permits, When
from swarm_consensus.systems.squads.schema import Squads

COUNTED: dict[type, str] = {
    Scenario: "bounds_m radio robots altitude_m origin obstacles parking_m places people vehicles armed quantities "
    "choices agreement squads decisions operators docks claims control map terrain zones",
    schema.ZoneSpec: "name polygon_m speed_m_s speed_share direction_rad capacity door",
    schema.TerrainGrid: "south_west_m cell_m heights_m error_m",
    schema.ControlSection: "starts rate_hz max_age_s lost_after_s absent_after_s margin_m redundancy gain_1_s "
    "battery_reserve land_after_s drift_m_s apart_s stacked_flight separation unheard_s",
    schema.Radio: "range_m walls wall_loss_db",
    schema.Origin: "latitude_deg longitude_deg altitude_m",
    schema.People: "walking_speed_m_s contact_speed_m_s",
    schema.Obstacle: "polygon_m height_m base_m fly_over keep_out",
    Agreement: "voters election_s heartbeat_s delay_s clock_drift message_bytes jobs replace_s permits locks computers",
    Job: "name every_s schedule when missed expires_s",
    When: "quantity above quiet_s",
    Permits: "per count lease_s renew_s delay_s",
    Claims: "lease_s renew_s delay_s clock_drift",
    Squads: "size barrier_s wait_s",
    Dock: "name position_m reach_m places place",
    schema.NamedPlace: "name at_m heading_rad within_m within_rad approach_m controller parking backwards",
    Operator: "name role",
    DecisionSpec: "name about members liars patience_s",
    Quantity: "name source law liars among proportional_1_s integral_1_s2 leak_1_s",
    Choice: "name kind fairness limits_m_s bump_m ridge every_m limit_w charger_m reach_m saturation_1_w "
    "ramp_w_s loan_s",
    ScannerModel: "range field_of_view beams rate min_range position heading mask error thinnest wide_beams timeout "
    "memory",
}
# `fingerprint_of` reads these of a placed robot; the others are for the simulation and the robot's driver
OF_A_ROBOT = "vehicle name position_m group count spawn heading_rad speed_m_s added", "sensors joins_s connection"
WALL, PILLAR = [[2, 2], [4, 2], [4, 3], [2, 3]], [[-4, 4], [-3, 4], [-3, 5]]
WORLD: dict[str, Any] = {
    "file_version": 1,
    "name": "yard",
    "bounds_m": [[-9, -9], [9, 9]],
    "radio": {"range_m": 12},
    "vehicles": {"cart": {"kind": "rover", "like": "rover", "radius_m": 0.3, "scanner": {}}},
    "robots": [
        {"name": "rover_1", "vehicle": "rover", "position_m": [0, 0]},
        {"name": "rover_2", "vehicle": "cart", "position_m": [0, -2]},
        {"name": "drone", "vehicle": "multirotor", "position_m": [-2, 0, 1]},
    ],
    "obstacles": [{"polygon_m": WALL, "height_m": 3}, {"polygon_m": PILLAR, "height_m": 3}],
    "duration_s": 10,
}
ANYWHERE = {"control.starts": "anywhere"}
NEW = {"name": "new", "vehicle": "turtlebot", "position_m": [5, -5]}


def printed(changes: dict[str, Any]) -> Fingerprint:
    """Return the fingerprint of `WORLD` with values set by dotted path. The index after a list's end appends."""
    world = copy.deepcopy(WORLD)
    for path, value in changes.items():
        *steps, last = [int(step) if step.isdecimal() else step for step in path.split(".")]
        section: Any = world
        for step in steps:
            section = section[step] if isinstance(step, int) else section.setdefault(step, {})
        section[slice(last, last + 1) if isinstance(last, int) else last] = [value] if isinstance(last, int) else value
    scenario = msgspec.convert(world, Scenario)
    return fingerprint_of(scenario, place(scenario, np.random.default_rng(0)))


@pytest.mark.parametrize("kind", COUNTED)
def test_every_key_is_classified(kind):
    keys = getattr(kind, "__struct_fields__", None) or kind.__dataclass_fields__
    listed = [*COUNTED[kind].split(), *getattr(kind, "uncompared", SCANNER_UNCOMPARED).split()]
    assert sorted(keys) == sorted(listed), "list a new key in COUNTED, or in `uncompared` if robots may differ in it"


@pytest.mark.parametrize("kind", [schema.Origin, schema.People, Agreement, Claims, Squads])
def test_a_robot_without_a_section_knows_the_names_of_its_keys(kind):
    assert BY_KEY[kind.__name__.lower()] == COUNTED[kind]


def test_every_key_of_a_robot_is_classified():
    assert sorted(schema.Robot.__struct_fields__) == sorted(" ".join(OF_A_ROBOT).split()), "see `fingerprint_of`"


def test_sections_have_distinct_codes():
    names = printed({}).names
    assert len({code_of(name) for name in names}) == len(names)


def test_fingerprint_is_that_of_earlier_versions_also_with_the_defaults_written_out():
    """If this fails, robots of this version stop beside those of the last one, although their files are the same."""
    control = {"starts": "file", "rate_hz": 20, "max_age_s": 1, "lost_after_s": 5, "absent_after_s": 10}
    control |= {"margin_m": 0.1, "redundancy": 1, "gain_1_s": 3, "battery_reserve": 0.2, "land_after_s": 60}
    written = {"control": control | {"drift_m_s": 5}, "altitude_m": [0.3, 3], "radio.walls": "pass", "armed": True}
    written |= {"vehicles.cart.scanner": [{"range_m": 12, "timeout_s": 0.5}], "docks": []}
    written |= {"robots.0.speed_m_s": 0.6, "robots.0.heading_rad": -0.0, "vehicles.cart.tracking_m": 0.08}
    assert printed({}).digest.hex() == printed(written).digest.hex() == "deec82a8a7e373f3"


@pytest.mark.parametrize(
    "changes",
    [
        {"name": "other", "description": "text", "duration_s": 99, "expect.contacts": 0, "security": {}},
        {"radio.loss": 0.3, "radio.delay_s": 0.2, "robots.0.sensors": {"jump_m": 1}, "robots.1.joins_s": 4},
        {"faults": [{"robot": "drone", "crash_s": 3}], "obstacles.2": {"polygon_m": PILLAR, "known": False}},
        {"mission": {"behaviour": "go_to", "goal_m": [1, 1]}},
        {"vehicles.cart.scanner": {"noise_std_m": 0.02, "no_return": "zero"}, "vehicles.unused": {"kind": "rover"}},
        {"obstacles": [{"polygon_m": PILLAR[::-1], "height_m": 3}, {"polygon_m": WALL[1:] + WALL[:1], "height_m": 3}]},
        {"bounds_m": [[9, 9], [9, -9], [-9, -9], [-9, 9]]},
        {"vehicles.renamed": WORLD["vehicles"]["cart"], "robots.1.vehicle": "renamed"},
    ],
)
def test_changes_that_do_not_count(changes):
    assert printed(changes) == printed({})


def test_starts_and_added_robots_do_not_count_with_starts_anywhere():
    added = {"vehicles.big": {"kind": "rover", "radius_m": 1}, "robots.3": NEW | {"vehicle": "big", "added": True}}
    assert printed(ANYWHERE | added | {"robots.0.position_m": [6, 6], "robots.0.heading_rad": 1}) == printed(ANYWHERE)


@pytest.mark.parametrize(
    ("changes", "named"),
    [
        ({"control.max_age_s": 0.9}, ["control.max_age_s"]),
        ({"control.rate_hz": 10, "radio.range_m": 13}, ["radio.range_m", "control.rate_hz"]),
        ({"vehicles.cart.radius_m": 0.301}, ["vehicle of rover_2"]),
        ({"vehicles.cart.scanner": None}, ["vehicle of rover_2"]),
        ({"robots.0.speed_m_s": 0.5}, ["vehicle of rover_1"]),
        ({"robots.0.speed_m_s": 0.5, "robots.2.speed_m_s": 0.5}, ["vehicles of several robots"]),
        ({"robots.2.position_m": [-2, 0, 2]}, ["start of drone"]),
        ({"obstacles.1.keep_out": True}, ["obstacles"]),
        ({"obstacles.1.known": False}, ["obstacles"]),
        ({"bounds_m": [[-9, -9], [9, 10]], "altitude_m": [0.3, 4]}, ["bounds_m", "altitude_m"]),
        ({"parking_m": [PILLAR]}, ["parking_m"]),
        ({"robots.3": NEW}, ["robots"]),
        ({"robots": WORLD["robots"][::-1]}, ["robots"]),
        ({"people": {}}, ["people"]),
        ({"agreement.permits.lease_s": 9}, ["agreement", "agreement.permits"]),
        ({"docks": [{"name": "dock", "position_m": [5, 5]}]}, ["docks"]),
    ],
)
def test_a_difference_is_named_by_both_sides(changes, named):
    usual, other = printed({}), printed(changes)
    assert usual.digest != other.digest
    assert usual.differences(other.sections) == other.differences(usual.sections) == named


def test_a_setting_of_a_later_version_is_a_difference_only_if_it_is_set():
    settings = {"robots": ["a"], "armed": None}
    assert Fingerprint.of(settings | {"later": None}).digest == Fingerprint.of(settings).digest
    later = Fingerprint.of(settings | {"later": 1})
    assert Fingerprint.of(settings).differences(later.sections) == ["a setting of a later version"]


def test_the_one_robot_of_256_that_differs_is_found():
    names, vehicles = [f"r{index}" for index in range(256)], [1] * 256
    usual = Fingerprint.of({"robots": names, "vehicle": vehicles})
    for index in (0, 1, 100, 255):
        other = Fingerprint.of({"robots": names, "vehicle": [*vehicles[:index], 2, *vehicles[index + 1 :]]})
        assert usual.differences(other.sections) == [f"vehicle of r{index}"]


@pytest.mark.parametrize("world", ["docks", "sortie", "pallet", "power"])
def test_a_placed_copy_has_the_fingerprint_of_its_world(world):
    scenario = load(Path(__file__).parents[2] / "worlds" / f"{world}.yaml")
    robots = place(scenario, np.random.default_rng(0))
    again = parse(dump(as_placed(scenario, robots)), world)
    assert fingerprint_of(again, place(again, np.random.default_rng(1))) == fingerprint_of(scenario, robots)
