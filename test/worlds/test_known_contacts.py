"""Worlds that were built to end in a contact or a standstill. Each seed also shifts the times of the faults."""

from __future__ import annotations

import math
from random import Random

import numpy as np
import pytest

import swarm_consensus as sc
from swarm_consensus.safety.reasons import Reason

pytestmark = [pytest.mark.slow, pytest.mark.release_after(1), pytest.mark.parametrize("seed", range(20))]


def shifted(seed: int, time: float, most: float) -> float:
    """Return a time, s, which is exact for the first seed."""
    return round(time + bool(seed) * Random(seed).uniform(-most, most), 2)


def robots(vehicle: str, **places) -> list[dict]:
    return [{"name": name, "vehicle": vehicle, "position_m": place} for name, place in places.items()]


def outage(since: float, *names: str, until: float = 999) -> list[dict]:
    return [{"from_s": since, "until_s": until, "groups": [[name] for name in names]}]


def simulation(seed: int, **keys) -> sc.Simulation:
    world = {"file_version": 1, "name": "contact", "expect": {"contacts": 0, "inside_fence": True}}
    return sc.Simulation(world | keys, seed=seed)


def has_landed(state, drones) -> bool:
    return bool(state.positions[drones, 2].max() < 0.3)


def test_rovers_that_start_within_their_position_errors_stand_and_say_how_far_to_move_them(seed):
    gps = {"sensors": {"drift_std_m": 0.8}}
    restart = {"crash_s": 0, "restart_s": shifted(seed, 1, 0.5)}
    run = simulation(
        seed,
        bounds_m=[[-25, -15], [25, 15]],
        radio={"range_m": 80},
        control={"starts": "anywhere"},
        vehicles={"field": {"kind": "rover", "like": "jackal", "localisation_m": [2.5, 0]}},
        robots=[each | gps for each in robots("field", a=[-10, 0], b=[10, 0])],
        mission={"behaviour": "go_to", "goals_m": {"a": [15, 0], "b": [-15, 0]}},
        faults=[restart | {"robot": "a", "position_m": [-0.55, 0]}, restart | {"robot": "b", "position_m": [0.55, 0]}],
        duration_s=10,
    )
    assert run.run().held
    assert np.abs(run.state.positions[:, :2] - [[-0.55, 0], [0.55, 0]]).max() < 0.01
    assert {each.reason for each in run.state.status} <= {Reason.NO_CLEARANCE, Reason.MISPLACED}


@pytest.mark.release
def test_drone_that_is_steered_above_a_rover_lands_beside_it_when_all_radios_fail(seed):
    cut = shifted(seed, 26, 4)
    run = simulation(
        seed,
        bounds_m=[[-6, -8], [30, 8]],
        altitude_m=[1, 8],
        radio={"range_m": 60, "partitions": outage(cut, "a", "b", "d")},
        sortie={"boot_s": 1},
        control={"land_after_s": 8},
        robots=[*robots("jackal", a=[0, 0], b=[0, -4]), *robots("copter_450", d=[0, 4, 6])],
        mission={"behaviour": "wait"},
        duration_s=90,
    )
    state = run.state
    while not run.done and (state.time < cut or not has_landed(state, [2])):
        east = np.array([float(state.time > 20), 0.0, 0.0])
        state = run.step([east, [0, 0, 0], east + 0.6 * (state.positions[0] + [0, 0, 6] - state.positions[2])])
    assert has_landed(state, [2])
    assert run.verdict().metrics["contacts"] == 0


def test_drones_at_different_altitudes_land_apart_when_all_radios_fail(seed):
    cut = shifted(seed, 22.8, 3)
    run = simulation(
        seed,
        bounds_m=[[-30, -15], [30, 15]],
        altitude_m=[1.5, 12],
        radio={"range_m": 120, "partitions": outage(cut, "low", "high", "third")},
        sortie={},
        control={"land_after_s": 8},
        robots=robots("copter_450", low=[0, 0, 4], high=[-16, 0, 8], third=[0, -12, 4]),
        mission={"behaviour": "go_to", "goals_m": {"low": [0, 0], "high": [20, 0], "third": [0, -12]}},
        duration_s=100,
    )
    while not run.done and (run.state.time < cut or not has_landed(run.state, [0, 1, 2])):
        run.step()
    assert has_landed(run.state, [0, 1, 2])
    assert run.verdict().metrics["contacts"] == 0


@pytest.mark.release
def test_halted_rover_resumes_clear_of_a_lost_drone_that_has_landed(seed):
    order = {"operator": "ada", "heard_by": ["a", "b"]}
    run = simulation(
        seed,
        bounds_m=[[-15, -8], [15, 8]],
        altitude_m=[1, 8],
        radio={"range_m": 60, "partitions": outage(shifted(seed, 19.55, 2), "d")},
        sortie={"boot_s": 1},
        control={"land_after_s": 8},
        agreement={},
        security={"seal": "group"},
        operators=[{"name": "ada", "role": "administrator"}],
        commands=[order | {"at_s": 23, "order": "halt"}, order | {"at_s": 58, "order": "resume"}],
        robots=[*robots("jackal", a=[0, 0], b=[0, 6]), *robots("copter_450", d=[-12, 0, 5])],
        mission={"behaviour": "go_to", "goals_m": {"a": [0, 0], "b": [0, 6], "d": [13, 0, 5]}},
        duration_s=66,
    )
    assert run.run().held
    assert has_landed(run.state, [2])


@pytest.mark.release
def test_robots_wait_for_one_whose_last_position_a_restart_has_erased(seed):
    crash = shifted(seed, 14, 3)
    run = simulation(
        seed,
        bounds_m=[[-8, -4], [8, 4]],
        radio={"range_m": 30, "partitions": outage(1, "a", until=crash + 3)},
        robots=robots("jackal", a=[-6, 0], b=[5, 3], c=[6, -3]),
        mission={"behaviour": "go_to", "goals_m": {"a": [6, 0], "b": [0, 0], "c": [6, -3]}},
        faults=[{"robot": "b", "crash_s": crash}, {"robot": "c", "crash_s": crash + 1, "restart_s": crash + 2}],
        duration_s=35,
    )
    assert run.run().held
    assert run.state.status[0].text == "waiting for b: a restart has left its position in doubt; switch it on"


def test_robots_work_on_after_a_restart_beside_one_that_has_failed_earlier(seed):
    restart = shifted(seed, 11, 2)
    routes = {"a": [[-6, 0], [-6, -3]], "b": [[6, 3]], "c": [[-3, 0], [-3, -3]]}
    run = simulation(
        seed,
        bounds_m=[[-8, -4], [8, 4]],
        radio={"range_m": 30},
        control={"rate_hz": 10},
        robots=robots("jackal", a=[-6, -3], b=[6, 3], c=[-3, -3]),
        mission={"behaviour": "go_to", "routes_m": routes, "repeat": True},
        faults=[{"robot": "b", "crash_s": 2}, {"robot": "c", "crash_s": restart, "restart_s": restart + 6}],
        duration_s=restart + 24,
    )
    late = []
    while not run.done:
        if run.step().time > restart + 18:
            late.append(run.state.positions[[0, 2], 1])
    assert run.verdict().held
    assert np.ptp(late, axis=0).min() > 1.0


def test_running_rover_keeps_out_of_the_parking_area_to_which_another_is_carried(seed):
    down = shifted(seed, 8, 4)
    routes = {"a": [[6, 0], [-6, 0]], "b": [[-6, 3]], "c": [[6, -3]]}
    run = simulation(
        seed,
        bounds_m=[[-8, -4], [8, 4]],
        parking_m=[[[-1, -1], [1, -1], [1, 1], [-1, 1]]],
        radio={"range_m": 30},
        control={"starts": "anywhere"},
        robots=robots("jackal", a=[-6, 0], b=[-6, 3], c=[6, -3]),
        mission={"behaviour": "go_to", "routes_m": routes, "repeat": True},
        faults=[{"robot": "c", "shutdown_s": down, "removed_s": down + 5, "placed_s": down + 7, "position_m": [0, 0]}],
        duration_s=32,
    )
    assert run.run().held
    assert run.state.status[0].reason is Reason.NONE


def test_link_that_was_taut_before_an_outage_forms_again(seed):
    cut = shifted(seed, 12, 2)
    run = simulation(
        seed,
        bounds_m=[[-9, -4], [9, 4]],
        radio={"range_m": 6, "partitions": outage(cut, "a", until=cut + 8)},
        robots=robots("rover", a=[-1, 0], b=[1, 0]),
        mission={"behaviour": "wait"},
        duration_s=cut + 22,
    )
    while run.state.time < 10:
        run.step(run.state.positions * [1, 0, 0])
    assert math.dist(*run.state.positions) > 5.3
    assert run.run().held
    assert [each.held for each in run.state.status] == [("b",), ("a",)]


def test_robot_that_restarts_beside_a_failed_one_stands_until_that_is_switched_on(seed):
    crash = shifted(seed, 4, 1)
    run = simulation(
        seed,
        bounds_m=[[-8, -4], [8, 4]],
        radio={"range_m": 30},
        control={"rate_hz": 10},
        robots=robots("rover", a=[-3, 0], b=[0, 0], c=[6, 3], d=[6, -3]),
        mission={"behaviour": "go_to", "goals_m": {"a": [-0.9, 0], "b": [0, 0], "c": [6, 3], "d": [6, -3]}},
        faults=[
            {"robot": "b", "crash_s": crash, "restart_s": crash + 20},
            {"robot": "a", "crash_s": crash + 7, "restart_s": crash + 8},
        ],
        duration_s=crash + 28,
    )
    while run.state.time < crash + 19:
        run.step()
    assert run.state.status[0].reason is Reason.NO_CLEARANCE
    assert run.state.status[0].text.endswith("m away, or switch b on")
    assert run.run().held
    assert run.state.status[0].reason is Reason.ARRIVED


@pytest.mark.release
def test_all_radios_fail_while_three_drones_and_a_rover_cross(seed):
    cut = round(Random(seed).uniform(15, 27), 2)
    goals = {"a": [10, 0, 3], "b": [-5, -8.7, 6], "c": [-5, 8.7, 9], "r": [0, -5]}
    run = simulation(
        seed,
        bounds_m=[[-15, -15], [15, 15]],
        altitude_m=[1.5, 12],
        radio={"range_m": 80, "partitions": outage(cut, *goals)},
        sortie={},
        control={"land_after_s": 8},
        robots=[*robots("copter_450", a=[-10, 0, 3], b=[5, 8.7, 6], c=[5, -8.7, 9]), *robots("jackal", r=[0, 5])],
        mission={"behaviour": "go_to", "goals_m": goals},
        duration_s=120,
    )
    while not run.done and (run.state.time < cut or not has_landed(run.state, [0, 1, 2])):
        run.step()
    assert has_landed(run.state, [0, 1, 2])
    assert run.verdict().metrics["contacts"] == 0
