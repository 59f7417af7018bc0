"""The verdict checks what is assumed of bodies, and ties each breach to its robot and its time."""

from __future__ import annotations

import json

import numpy as np
import pytest
from campaign.draft import rectangle
from experiments.rectangles import BLIND

from swarm_consensus import Simulation
from swarm_consensus.evaluation.assumptions import AssumptionJudge
from swarm_consensus.evaluation.breaches import Breach, BreachLog
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.record import TickRecord

WORLD = {
    "file_version": 1,
    "name": "assumed",
    "bounds_m": [[-9, -9], [9, 9]],
    "radio": {"range_m": 40},
    "vehicles": {"amr": BLIND},
    "robots": [{"name": "a", "vehicle": "amr", "position_m": [0, 0]}],
    "mission": {"behaviour": "go_to", "goal_m": [5, 2]},
    "duration_s": 4,
}


def broken(**keys):
    with Simulation(WORLD | keys) as simulation:
        simulation.run()
        return [each.assumption for each in simulation.verdict().breaches]


def found_in(world, positions, velocities, **fields):
    """Return the assumptions that one tick without commands breaks."""
    scenario, count = parse(json.dumps(world), "world"), len(positions)
    level = np.tile([0.0, 0.0, 0.0, 1.0], (count, 1))
    truth = Truth(np.array(positions, float), level, np.array(velocities, float), np.zeros((count, 3)))
    record = TickRecord(
        0, 0.0, truth, (), np.zeros((count, 4)), np.ones(count, bool), (), (None,) * count, {}, **fields
    )
    judge = AssumptionJudge(scenario, place(scenario, np.random.default_rng(0)), lambda *_: None)
    judge.look(record)
    return [each.assumption for each in judge.breaches()]


def test_a_rectangle_that_follows_its_model_breaks_nothing():
    assert broken() == []


def test_a_wrong_heading_of_a_rectangle_breaks_a16():
    assert broken(robots=[WORLD["robots"][0] | {"sensors": {"frame_rotation_rad": 0.03}}]) == ["A16"]


@pytest.mark.parametrize(("vehicle", "expected"), [("amr", "A16"), ("jackal", "A17")])
def test_a_vehicle_that_moves_without_a_command_breaks_its_response(vehicle, expected):
    zones = [{"name": "slow", "polygon_m": rectangle(3, 0, 1, 1), "speed_m_s": 0.3}]
    world = WORLD | {"zones": zones, "robots": [WORLD["robots"][0] | {"vehicle": vehicle}]}
    assert found_in(world, [[0, 0, 0.1]], [[0.4, 0, 0]]) == [expected]


@pytest.mark.parametrize(("x", "expected"), [(0.2, ["A14"]), (2.0, [])])
def test_a_landing_above_a_robot_breaks_a14(x, expected):
    drone = {"name": "b", "vehicle": "copter_450", "position_m": [5, 5, 3]}
    world = WORLD | {"robots": [*WORLD["robots"], drone], "altitude_m": [1, 9]}
    assert found_in(world, [[0, 0, 0.1], [x, 0, 2]], [[0, 0, 0], [0, 0, -0.5]], may_land=frozenset([1])) == expected


def test_a_robot_that_is_put_down_in_a_door_breaks_a18():
    door = {"zones": [{"name": "gate", "polygon_m": rectangle(3, 0, 0.1, 1), "door": True}], "agreement": {}}
    assert found_in(WORLD | door, [[3, 0, 0.1]], [[0, 0, 0]], carried=frozenset([0])) == ["A18"]


def test_ranges_that_are_noisier_than_their_bound_break_a8():
    assert broken(vehicles={"amr": BLIND | {"scanner": {"noise_std_m": 0.02}}}, duration_s=0.5) == ["A8"]


def test_a_breach_concerns_only_its_own_bodies_while_it_lasts():
    log, drift, hidden = BreachLog(), Breach(5.0, "A6", "a", "", 1.0, 0.5), Breach(2.0, "A7", "b", "", 0.0, 0.1)
    log.note(drift)
    log.note(hidden, lasts=True, other="obstacle_1")
    assert log.concerning(("a", "b"), 6.0) == [drift]
    assert log.concerning(("a", "b"), 4.0) == log.concerning(("a", "b"), 9.0) == log.concerning(("b", "c"), 6.0) == []
    assert log.concerning(("b", "obstacle_1"), 99.0) == [hidden]
