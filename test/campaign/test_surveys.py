"""Missed pictures, battery changes, lost drones and terrain cause no contact, no false ending and no field landing."""

from __future__ import annotations

import pytest
from campaign.findings import failures
from campaign.runs import run
from campaign.surveys.search import survey_case, windy_case
from two_halls import until

from swarm_consensus import Simulation
from swarm_consensus.robot.messages import LifeState

# Each has shown a fault of its own.
REPAIRED = (57, 102, 220, 257, 269, 417, 523, 1160, 2023, 2055, 2069, 2073, 2117, 2177, 2223, 2247)


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("seed", [*range(30), *REPAIRED])
def test_surveys_come_home_with_their_pictures(seed: int) -> None:
    assert not failures(run(survey_case(seed)))


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize(
    "seed", [*range(5), 5000, 5001, 5005, 6005, 7100, 7205, 7226, 8048, 8212, 8273, 8742, 8907, 9151, 9704]
)
def test_drones_land_with_their_reserve_in_wind_and_with_aged_batteries(seed: int) -> None:
    assert not failures(run(windy_case(seed)))


@pytest.mark.slow
@pytest.mark.release
def test_a_landing_drone_that_gives_way_to_a_lost_neighbour_lands_beside_its_region() -> None:
    case = windy_case(9410)
    sim = Simulation(case.world, seed=case.seed, physics="kinematic")
    until(sim, lambda state: state.time > 30 and "giving way" in state.status[1].errand)
    until(sim, lambda state: state.positions[1, 2] < 0.5)
    assert sim.state.status[1].charge >= 0.2


@pytest.mark.slow
@pytest.mark.release
def test_a_drone_that_a_lost_neighbour_keeps_below_the_floor_lands_again() -> None:
    """The neighbour fails while both climb from a slope. Waiting for the battery would leave too little to land."""
    case = windy_case(5008)
    sim = Simulation(case.world, seed=case.seed, physics="kinematic")
    until(sim, lambda state: state.time > 30 and "cannot climb" in state.status[1].errand)
    until(sim, lambda state: state.status[1].state is not LifeState.LANDING and state.positions[1, 2] < 12.0)
    assert sim.state.time < 120.0
