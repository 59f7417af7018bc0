"""With redundancy 2, a stretched swarm stays connected when any one robot fails. Tested on complete robots."""

from __future__ import annotations

import math

import pytest

from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import ControlSection, Expect, Fault, Mission, Radio, Robot, Scenario
from swarm_consensus.scenario.checks import check

COUNT = 7
AROUND = [2.0 * math.pi * k / (COUNT - 1) for k in range(COUNT - 1)]


def spread(redundancy: int, victim: int) -> Scenario:
    """Return rovers with goals 8 m apart and a radio range of 4 m; one fails when the links are fully stretched."""
    places = [[0.0, 0.0], *([1.2 * math.cos(angle), 1.2 * math.sin(angle)] for angle in AROUND)]
    goals = [[0.5, 0.3], *([8.0 * math.cos(angle), 8.0 * math.sin(angle)] for angle in AROUND)]
    scenario = Scenario(
        file_version=1,
        name="spread",
        bounds_m=[[-10.0, -10.0], [10.0, 10.0]],
        radio=Radio(range_m=4.0, loss=0.1, delay_s=0.05),
        robots=[Robot(vehicle="rover", name=f"r{k}", position_m=place) for k, place in enumerate(places)],
        control=ControlSection(redundancy=redundancy),  # type: ignore[arg-type]
        mission=Mission(behaviour="go_to", goals_m={f"r{k}": goal for k, goal in enumerate(goals)}),
        faults=[Fault(robot=f"r{victim}", crash_s=11.0)],
        expect=Expect(connected=True, links_kept=True, contacts=0),
        duration_s=13.0,
    )
    assert check(scenario) == []
    return scenario


@pytest.mark.release
@pytest.mark.parametrize("victim", [0, 3])
def test_maintained_links_stay_connected_when_one_robot_fails(victim: int) -> None:
    verdict = judged_run(spread(2, victim), 0)
    assert verdict.held, [e for e in verdict.expectations if not e.held]
    assert verdict.metrics["lambda2_held_min"] > 0.1


@pytest.mark.release
def test_with_redundancy_1_one_failure_disconnects_the_swarm() -> None:
    assert judged_run(spread(1, 0), 0).metrics["lambda2_held_min"] == 0.0
