"""Whole simulated runs with ``starts: anywhere``, judged by ground truth."""

from __future__ import annotations

import numpy as np
import pytest
from experiments.fleet_changes import MUTANTS, random_run
from small_world import small_world

from swarm_consensus.run.api.simulation import Simulation

pytestmark = pytest.mark.release
ANYWHERE = {"starts": "anywhere", "rate_hz": 10, "lost_after_s": 2, "absent_after_s": 2}


def test_random_changes_cause_no_contact_and_let_one_side_move():
    results = [random_run(seed) for seed in range(4)]
    assert not [result for result in results if result.failed]
    assert sum(result.travelled for result in results) > 8.0


def with_an_unheard_robot(vehicle):
    places = {"a": [-3, 0], "b": [-3, 1.5], "off": [0, 0.05]}
    return small_world(
        vehicles={"seeing": {"kind": "rover", "like": "turtlebot", "scanner": {"range_m": 6, "beams": 360}}},
        robots=[
            {"name": name, "vehicle": vehicle, "position_m": place, "joins_s": 99 * (name == "off")}
            for name, place in places.items()
        ],
        control=ANYWHERE,
        mission={"behaviour": "go_to", "goals_m": {"a": [2, 0], "b": [2, 1.5], "off": [0, 0.05]}},
        expect={"contacts": 0},
        duration_s=36,
    )


def test_the_mutant_that_ignores_unheard_robots_drives_into_one():
    with MUTANTS["unheard robots are ignored"]():
        assert Simulation(with_an_unheard_robot("turtlebot")).run().metrics["contacts"] > 0


@pytest.mark.parametrize("vehicle", ["seeing", "turtlebot"])
def test_only_rovers_with_a_scanner_pass_a_robot_that_nobody_has_heard(vehicle):
    sim = Simulation(with_an_unheard_robot(vehicle))
    assert sim.run().held, str(sim.verdict())
    ends = [2, 0] if vehicle == "seeing" else [-3, 0]
    assert sim.series()["path"][-1, 0, :2] == pytest.approx(ends, abs=0.3)


def test_a_drone_that_is_retired_in_flight_lands_and_the_others_fly_on():
    world = small_world(
        bounds_m=[[-20, -20], [20, 20]],
        radio={"range_m": 60},
        robots=[
            {"name": name, "vehicle": "copter_450", "position_m": [-10, 6 * i - 6, 4]} for i, name in enumerate("abc")
        ],
        altitude_m=[1.5, 10],
        control=ANYWHERE | {"margin_m": 0.4},
        sortie={"autopilot": "ardupilot"},
        notices=[{"at_s": 17, "robot": "a", "word": "retire"}],
        mission={"behaviour": "go_to", "goals_m": {"a": [15, -6], "b": [15, 0], "c": [15, 6]}},
        expect={"contacts": 0},
        duration_s=45,
    )
    sim = Simulation(world)
    assert sim.run().held, str(sim.verdict())
    path = sim.series()["path"]
    assert path[170, 0, 2] > 1.5
    assert path[-1, 0, 2] < 0.5
    assert np.allclose(path[-1, 1:], [[15, 0, 4], [15, 6, 4]], atol=1.0)
