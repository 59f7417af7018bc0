"""Pedestrians' tracks, and who is at fault in a contact."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pytest
from open_site import parsed, site

from swarm_consensus import Simulation
from swarm_consensus.evaluation.pedestrians import PedestrianJudge
from swarm_consensus.scenario import Pedestrian
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.pedestrians import Crowd

TOUCH = 0.333 + 0.2  # m between the centres of a Jackal and a person
STANDS = {"path_m": [[2, 0]]}


def test_pedestrians_wait_walk_turn_and_replay() -> None:
    path = [[0, 0], [2, 0], [2, 0], [2, 2]]
    crowd = Crowd(
        [
            Pedestrian(path_m=[[5, 5]], repeat=True),
            Pedestrian(path_m=path, speed_m_s=2, from_s=1),
            Pedestrian(path_m=path, speed_m_s=2, from_s=1, repeat=True),
            Pedestrian(path_m=path, times_s=[1, 3, 3.25, 4.25]),
        ]
    )
    gone = [math.nan] * 2
    expected = [
        [[5, 5], [0, 0], [0, 0], gone],
        [[5, 5], [2, 1], [2, 1], [1.5, 0]],
        [[5, 5], [2, 2], [1.5, 0], [2, 2]],
        [[5, 5], [2, 2], [1, 0], gone],
    ]
    np.testing.assert_allclose(crowd.at([0, 2.5, 4.25, 5.5]), expected, atol=1e-12)
    np.testing.assert_allclose(crowd.at(2.5), expected[1], atol=1e-12)


def judged(velocity: tuple[float, ...], *pedestrians: dict[str, Any], z: float = 0.125, **more: Any) -> PedestrianJudge:
    """Move a Jackal's body from the origin at a constant velocity for 4 s."""
    scenario = parsed(site({}, pedestrians=list(pedestrians), **more))
    judge = PedestrianJudge(scenario, place(scenario, np.random.default_rng(0)), lambda *_: None)
    path = (0.0, 0.0, z) + np.arange(961)[:, None, None] / 240 * np.array(velocity)
    for tick in range(80):
        judge._start = path[12 * tick]
        judge.observe(path[12 * tick + 1 : 12 * tick + 13], (tick + 1) / 20)
    return judge


def test_driving_through_a_person_is_one_contact_with_its_time_and_speed() -> None:
    judge = judged((0.8, 0, 0), {"path_m": [[2, TOUCH + 0.01]]}, STANDS)
    assert judge.touches == [(pytest.approx((2 - TOUCH) / 0.8, abs=1 / 240), 0, 1, pytest.approx(0.8), True)]
    (finding,) = judge.findings()
    assert (finding.held, finding.detail) == (False, "a touches pedestrian_1 at 0.80 m/s at 1.84 s")
    assert next(judged((0.8, 0, 0), STANDS, expect={"pedestrian_contacts": 1}).findings()).held


@pytest.mark.parametrize(
    ("speed", "start", "people", "at_fault"),
    [
        (0.0, 2, None, False),
        (0.2, 2, None, True),
        (0.5, -2, None, False),  # the person runs into its back
        (0.29, 2, {}, False),
        (0.31, 2, {}, True),
        (0.31, -2, {}, True),
    ],
)
def test_fault_depends_on_the_robots_motion(speed: float, start: float, people: Any, at_fault: bool) -> None:
    judge = judged((speed, 0, 0), {"path_m": [[start, 0], [-3 * start, 0]], "speed_m_s": 1.5}, people=people)
    assert [touch.at_fault for touch in judge.touches] == [at_fault]
    assert next(judge.findings()).held != at_fault


def test_a_contact_between_two_ticks_counts() -> None:
    grazes = {"path_m": [[-0.5, TOUCH - 0.01], [0.5, TOUCH - 0.01]], "times_s": [1.0, 1.05]}
    assert [touch.time for touch in judged((0, 0, 0), grazes).touches] == [pytest.approx(1.02, abs=0.003)]
    brief = {"path_m": [[0, 0.4], [0, 0.41]], "times_s": [1.01, 1.03]}
    assert [touch.time for touch in judged((0, 0, 0), brief).touches] == [pytest.approx(1.0125)]


def test_a_drone_passes_over_a_person_but_may_not_descend_on_one() -> None:
    assert not judged((1, 0, 0), STANDS, z=1.8 + 0.34).touches
    assert [touch.at_fault for touch in judged((0, 0, -0.3), {"path_m": [[0, 0]]}, z=3).touches] == [True]


@pytest.mark.slow
def test_a_blind_robot_that_drives_into_a_person_fails_without_any_expectation() -> None:
    with Simulation(site(pedestrians=[STANDS], expect={}, duration_s=3)) as simulation:
        verdict, rows = simulation.run(), simulation.series()["pedestrian_contacts"]
    assert not verdict.held
    assert verdict.metrics["pedestrian_contact_speed_m_s"] == rows[0, 3] == pytest.approx(1.0, abs=0.1)
    assert [event.time for event in verdict.events if "pedestrian_0" in event.what] == [rows[0, 0]]


@pytest.mark.slow
def test_a_robot_that_holds_its_position_is_not_at_fault() -> None:
    walkers = [{"path_m": [[x, y], [-x, -y]], "repeat": True} for x, y in ((1, 0), (0, 0.8), (-0.7, 0.6))]
    world = site(pedestrians=walkers, mission={"behaviour": "go_to", "goal_m": [0, 0]}, duration_s=8)
    with Simulation(world) as simulation:
        verdict = simulation.run()
    assert verdict.held
    assert verdict.metrics["pedestrian_contacts"] > 12
