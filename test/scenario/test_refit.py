"""Replacing the vehicle of a world: the world is scaled up for a larger vehicle and unchanged for a smaller one."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec
import pytest
from msgspec import inspect

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import DECLARED, Mission, Vehicle
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.models import model_of, speed_of_rest
from swarm_consensus.scenario.placement import separation
from swarm_consensus.scenario.reading.find import find_world, load
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.scenario.reading.refit import ENDS, KEPT, TIMES, grown, with_vehicle
from swarm_consensus.scenario.syntax.form import form_of

WORLDS = [path.stem for path in sorted(find_world("swap").parent.glob("*.yaml"))]
LARGE = {"multirotor": "copter_450", "rover": "outdoor_rover"}
# durations of messages, elections, votes and vehicle dynamics do not depend on the size of the world
STEADY = {
    *(
        "delay_s",
        "switch_s",  # like a law's gain
        "timeout_s",
        "release_s",
        "blocked_s",
        "unheard_s",
        "jitter_s",
        "interval_s",  # of a camera
        "max_age_s",
        "lost_after_s",
        "absent_after_s",
        "election_s",
        "heartbeat_s",
        "report_s",
        "replace_s",
    ),
    *("renew_s", "every_s", "quiet_s", "patience_s", "loan_s", "period_s", "lag_s", "silence_s"),
    *("jobs_within_s", "resumes_within_s", "dismissed_obeyed_s"),
    *("drift_s", "jump_every_s", "gap_s", "gap_every_s", "barrier_s", "wait_s"),
    *("boot_s", "wander_s", "land_after_s", "memory_s", "opens_s"),
}


def fields(kind: inspect.Type) -> Iterator[tuple[type, str]]:
    """Yield all fields of a type, recursively."""
    match kind:
        case inspect.StructType(cls=cls, fields=found):
            for field in found:
                yield cls, field.name
                yield from fields(field.type)
        case inspect.UnionType(types=types):
            for each in types:
                yield from fields(each)
        case inspect.ListType(item_type=each) | inspect.DictType(value_type=each):
            yield from fields(each)


@pytest.mark.slow
@pytest.mark.release_after(11)
@pytest.mark.parametrize("name", WORLDS)
def test_every_world_accepts_large_vehicles(name: str) -> None:
    scenario = load(find_world(name))
    for kind in {model_of(scenario, entry.vehicle).kind for entry in scenario.robots}:
        refit = with_vehicle(scenario, LARGE[kind])
        # separation of two copters: 1.72 m instead of 0.54; tracking error bound of an outdoor rover: 0.65 m instead of
        # 0.18; `sortie` and the surveys have copters, five worlds have larger vehicles, and only walls crowd `alone`
        sizes = {
            "sortie": 1.0,
            "survey": 1.0,
            "long_survey": 1.0,
            "pilot": 1.5,
            "search": 2.5,
            "alone": 2.5,
            "crowd": 3.0,
            "close_formation": 3.0,
            "dead_spot": 3.0,
            "playground": 3.0 if kind == "rover" else 2.5,
        }
        assert refit.size == sizes.get(name, 4.0)
        assert refit.scenario.duration_s >= scenario.duration_s
        assert check(refit.scenario) == []


def test_every_time_field_is_classified_as_scaled_or_fixed() -> None:
    times = {
        name
        for _, name in fields(inspect.type_info(form_of(dict.fromkeys(DECLARED, True))))
        if name.endswith(("_s", "_s2")) and "_m_" not in name
    }
    rates = {
        name for name in times if name.endswith(("_1_s", "_1_s2", "_w_s", "_bytes_s", "_mbit_s", "_rad_s", "per_s"))
    }
    assert times - rates == TIMES | ENDS.keys() | STEADY | {"times_s"}  # of a pedestrian, by a rule of its own


def test_lengths_scale_and_robot_properties_do_not() -> None:
    scenario = load(find_world("formation"))
    larger = grown(scenario, 2.0, 3.0, upwards=True)
    assert larger.bounds_m == [[-24, -16], [24, 16]]
    assert larger.altitude_m == (0.6, 6.0)
    assert larger.mission.slots_m[1] == [2, 2]
    assert larger.robots[0].spawn is not None
    assert (larger.robots[0].spawn.spacing_m, larger.robots[0].spawn.altitude_m) == (2.0, 2.4)
    assert larger.robots[0].sensors == scenario.robots[0].sensors
    assert (larger.duration_s, larger.expect.by_s) == (180, 165)
    assert (larger.radio.range_m, larger.radio.delay_s) == (18, 0.05)
    assert "position_std_m" in KEPT


def test_a_short_outage_stays_short_and_a_long_one_grows() -> None:
    # a robot is declared lost after 5 s, so scaling must not move an outage across that threshold
    assert [
        (each.from_s, each.until_s) for each in grown(load(find_world("outage")), 2, 2, upwards=True).radio.partitions
    ] == [(12, 15), (30, 33)]
    assert [
        (each.from_s, each.until_s)
        for each in grown(load(find_world("partition")), 2, 2, upwards=True).radio.partitions
    ] == [(30, 48), (68, 86)]


def test_vehicle_of_the_same_size_leaves_the_world_unchanged() -> None:
    scenario = load(find_world("swap"))
    refit = with_vehicle(scenario, "crazyflie")
    assert refit.size == 1.0
    assert refit.scenario.bounds_m == scenario.bounds_m
    assert [entry.vehicle for entry in refit.scenario.robots] == ["rover", "rover", "crazyflie", "crazyflie"]


def test_a_vehicle_of_the_world_file_can_be_named() -> None:
    scenario = load(find_world("swap"))
    mine = Vehicle(kind="rover", like="turtlebot", radius_m=0.5)
    refit = with_vehicle(msgspec.structs.replace(scenario, vehicles={"mine": mine}), "mine")
    new = model_of(refit.scenario, "mine")
    old = model_of(scenario, "rover")
    assert refit.size >= separation(new, new) / separation(old, old) / 1.05
    assert refit.scenario.vehicles == {"mine": mine}


def test_reduced_speed_keeps_its_ratio_to_the_maximum() -> None:
    scenario = load(find_world("alone"))
    slow = msgspec.structs.replace(scenario, robots=[msgspec.structs.replace(scenario.robots[0], speed_m_s=0.3)])
    assert with_vehicle(slow, "outdoor_rover").scenario.robots[0].speed_m_s == 0.5  # half of 1.0, as 0.3 is of 0.6


@pytest.mark.parametrize(
    ("world", "vehicle", "sentence"),
    [
        ("swap", "Copter450", "--vehicle is 'Copter450', must be .* did you mean 'copter_450'"),
        ("alone", "copter_450", "--vehicle is copter_450, a multirotor, but all robots of 'alone' are rovers"),
    ],
)
def test_unknown_or_inapplicable_vehicle_is_rejected(world: str, vehicle: str, sentence: str) -> None:
    with pytest.raises(InputError, match=sentence):
        with_vehicle(load(find_world(world)), vehicle)


def test_georeferenced_world_is_not_scaled() -> None:
    text = find_world("swap").read_text() + "\norigin: {latitude_deg: 52, longitude_deg: 4}\n"
    with pytest.raises(InputError, match="needs a world 4 times as large, but origin ties it to a real site"):
        with_vehicle(parse(text, "swap"), "copter_450")


def test_problem_that_scaling_cannot_fix_is_reported() -> None:
    text = find_world("swap").read_text() + "\nvehicles: {deaf: {kind: rover, silence_s: 4}}\n"
    with pytest.raises(InputError, match=r"--vehicle is deaf, but then control\.max_age_s is 1, must be at least 4"):
        with_vehicle(parse(text, "swap"), "deaf")


@pytest.mark.parametrize("vehicle", ["crazyflie", "copter_450", "outdoor_rover"])
def test_speed_of_rest_inverts_the_stopping_distance(vehicle: str) -> None:
    model = model_of(load(find_world("swap")), vehicle)
    assert model.stopping(speed_of_rest(model, 0.7)) == pytest.approx(0.7)


def test_times_grow_with_distance_over_speed() -> None:
    alone = load(find_world("alone"))  # 35 s, at 0.6 m/s
    assert with_vehicle(alone, "outdoor_rover").scenario.duration_s == 35 * 1.5  # 2.5 times the distance at 1 m/s
    explore = load(find_world("explore"))  # 16 times the area, with an unchanged sensing width
    assert with_vehicle(explore, "outdoor_rover").scenario.duration_s == 60 * 9.75


def test_a_flock_of_slower_robots_cruises_in_proportion() -> None:
    mission = Mission(behaviour="flocking", cruise_m_s=0.5)
    flock = msgspec.structs.replace(load(find_world("flock")), mission=mission)
    slow = Vehicle(kind="multirotor", like="multirotor", speed_m_s=0.4)
    fitted = with_vehicle(msgspec.structs.replace(flock, vehicles={"slow": slow}), "slow").scenario
    assert fitted.mission.cruise_m_s == pytest.approx(0.2)  # half of the limit, as before
