"""The keys ``radio.access_points_m`` and ``control.separation``."""

import json

import numpy as np
import pytest
from scanning_fleet import JACKAL, scanning
from two_halls import box

from swarm_consensus import InputError, Simulation
from swarm_consensus.network.channel import Channel
from swarm_consensus.scenario.checks.progress import progress_warnings
from swarm_consensus.scenario.fingerprint import fingerprint_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.radio import channel_model

STARTS, BY_RADIO = [[-8, 0], [-6, 0]], {"separation": "radio"}
ENDS = {"range_m": 3, "access_points_m": [[-8, 0], [8, 0]], "walls": "block"}
DELIVERY = {
    "mission": {"behaviour": "tasks"},
    "agreement": {},
    "tasks": [{"name": "far", "stops": [{"at_m": [-8, 2]}, {"at_m": [2, 0]}]}],
}


def parsed(world):
    return parse(json.dumps(world), "site.yaml")


def with_second(vehicle, **robot):
    world = scanning(STARTS, vehicles={"cart": JACKAL, "other": vehicle}, mission={"behaviour": "wait"})
    world["robots"][1] |= {"vehicle": "other", **robot}
    return world


def test_frames_pass_between_covered_robots_at_any_distance_and_between_no_others():
    starts = [[-8, 1], [8, 1], [0, 0], [1.5, 0], [8, -2]]  # the last is behind a wall
    scenario = parsed(scanning(starts, radio=ENDS, obstacles=[{"polygon_m": box(7, -1.1, 9, -0.9)}]))
    robots, alive = place(scenario, np.random.default_rng(0)), np.ones(5, dtype=bool)
    channel = Channel(channel_model(scenario, robots), np.random.default_rng(0))
    channel.send(0.0, [b"0", b"1", b"2", b"3", b"4"], np.array([each.position for each in robots]), alive)
    assert channel.deliver(0.1, alive) == [[b"1"], [b"0"], [], [], []]


@pytest.mark.parametrize(("second", "is_connected"), [([8, 0], True), ([-4.5, 0], False)])
def test_robots_keep_no_links_and_the_verdict_counts_the_wire(second, is_connected):
    world = scanning([[-6, 0], second], control=BY_RADIO, radio=ENDS, expect={"connected": True}, duration_s=0.5)
    sim = Simulation(world)
    assert sim.run().held == is_connected
    assert not any(status.held for status in sim.state.status)


@pytest.mark.parametrize(
    ("world", "problem"),
    [
        (with_second({"kind": "multirotor", "like": "crazyflie"}, position_m=[-6, 0, 1]), "'other', a drone"),
        (with_second(JACKAL | {"scanner": None}), "'other', which has no scanner"),
        (with_second(JACKAL | {"scanner": {"like": "hokuyo_ust"}}), "must cover a full turn together"),
        (with_second(JACKAL | {"scanner": {"like": "velodyne_vlp16"}}), "is blind up to 0.90 m"),
        (with_second(JACKAL | {"radius_m": 0.6, "height_m": 0.5}), "mount all scanners at one height_m"),
        (scanning(STARTS, control={"apart_s": 60}, agreement={}), "use control.unheard_s"),
        (scanning(STARTS, control={"redundancy": 2}), "robots keep no links"),
        (scanning(STARTS, radio=ENDS | {"access_points_m": [[0, 0]] * 65}), "has 65 points, must have at most 64"),
        (scanning(STARTS, radio=ENDS | {"access_points_m": [[0]]}), r"radio.access_points_m\[0\]"),
    ],
)
def test_a_fleet_that_cannot_keep_apart_is_refused(world, problem):
    with pytest.raises(InputError, match=problem):
        parsed(world)


def test_two_scanners_may_cover_the_turn_together():
    scanners = [
        {"like": "hokuyo_ust", "position_m": [0.2, 0]},
        {"like": "hokuyo_ust", "position_m": [-0.2, 0], "heading_rad": 3.14},
    ]
    assert parsed(with_second(JACKAL | {"scanner": scanners})).control.redundancy == 0


def test_robots_compare_the_key():
    scenarios = [parsed(scanning(STARTS, control=control)) for control in ({}, BY_RADIO | {"redundancy": 0})]
    one, other = [fingerprint_of(each, place(each, np.random.default_rng(0))) for each in scenarios]
    assert one.differences(other.sections) == ["control.separation"]


@pytest.mark.parametrize(
    ("control", "radio", "warning"),
    [
        (BY_RADIO, {"range_m": 5}, "can hold deliveries back; give radio.access_points_m"),
        (BY_RADIO, {"range_m": 40}, ""),
        (BY_RADIO, ENDS, "tasks[0].stops[1] is at [2, 0], out of reach of radio.access_points_m"),
        ({}, ENDS, ""),
    ],
)
def test_check_names_the_key_where_the_radio_holds_work_back(control, radio, warning):
    warnings = progress_warnings(parsed(scanning(STARTS, control=control, radio=radio, **DELIVERY)), "site.yaml")
    assert [warning in each for each in warnings] == [True] * bool(warning)
