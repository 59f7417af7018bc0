"""The ground truth of surveys, on tracks whose coverage is known."""

from __future__ import annotations

import numpy as np
import pytest

from swarm_consensus.scenario import Obstacle, Radio, Scenario
from swarm_consensus.systems.tasks.model.task import SurveyArea
from swarm_consensus.systems.tasks.surveys.evaluation.coverage import CELLS, SurveyCoverage

# 100 x 40 m
FIELD = SurveyArea(((0, 0, 10_000, 0, 0, 4000, -10_000, 0),), swath_cm=1000, angle_urad=0, altitude_cm=2000)


def coverage(area: SurveyArea = FIELD, *obstacles: Obstacle) -> SurveyCoverage:
    return SurveyCoverage(
        area,
        Scenario(
            file_version=1,
            name="field",
            bounds_m=[],
            radio=Radio(1.0),
            robots=[],
            duration_s=1.0,
            obstacles=list(obstacles),
        ),
    )


def fly(truth: SurveyCoverage, y: float, z: float = 20.0, robot: int = 0, is_surveying: bool = True) -> None:
    for x in np.linspace(0.0, 100.0, 301):
        truth.add(robot, np.array([x, y, z]), is_surveying)
    truth.add(robot, np.array([100.0, y, z]), False)


def test_only_surveying_near_the_altitude_covers() -> None:
    truth = coverage()
    fly(truth, 5.0, is_surveying=False)
    fly(truth, 15.0, z=21.5)
    assert (truth.covered_share, truth.repeated_share, truth.altitude_error) == (0.0, 0.0, 1.5)
    fly(truth, 5.0, z=20.9)
    assert truth.covered_share == pytest.approx(0.25)
    counts, bounds = truth.picture()
    assert (counts[0].min(), counts[-1].max(), bounds) == (1, 0, (0, 0, 100, 40))


def test_side_overlap_is_no_repetition_but_a_second_pass_is() -> None:
    truth = coverage()
    for y in (5.0, 12.5, 20.0, 27.5, 35.0):
        fly(truth, y)
    assert (truth.covered_share, truth.repeated_share) == (1.0, 0.0)
    fly(truth, 20.0, robot=1)
    assert truth.repeated_share == pytest.approx(1 / 5)


def test_a_no_fly_zone_needs_no_coverage() -> None:
    truth = coverage(FIELD, Obstacle([[0, 20], [100, 20], [100, 40], [0, 40]], keep_out=True))
    fly(truth, 5.0)
    assert truth.covered_share == pytest.approx(0.5)
    assert np.unique(truth.picture()[0][-1]).tolist() == [255]


def test_the_grid_of_a_huge_area_is_bounded() -> None:
    side = 2_000_000  # cm
    counts, _ = coverage(SurveyArea(((0, 0, side, 0, 0, side, -side, 0),), 5000, 0)).picture()
    assert counts.size <= 1.01 * CELLS
