"""Vehicles with a command timeout and a lidar keep their speed between walls that block the radio."""

from __future__ import annotations

import math

import pytest
from experiments.line_of_sight import corridor, crossing_time

from swarm_consensus.run.api.simulation import Simulation


@pytest.mark.release
@pytest.mark.parametrize("known", [False, True], ids=["unmapped", "mapped"])
def test_two_jackals_keep_four_fifths_of_their_speed(known: bool) -> None:
    assert 0.8 * crossing_time(corridor("block", known)) <= crossing_time(corridor("pass", known)) < math.inf


@pytest.mark.release
def test_a_jackal_that_crashes_at_full_speed_leaves_the_others_linked() -> None:
    world = corridor("block", False, count=3) | {"faults": [{"robot": "r2", "crash_s": 6.0}], "duration_s": 8}
    simulation = Simulation(world)
    assert simulation.run().held
    assert simulation.state.positions[2, 0] > 9.0  # it started at 7 m
