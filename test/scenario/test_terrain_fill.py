"""Undeclared fill in an elevation model is found, also after resampling, and ordinary ground is not taken for it."""

import numpy as np
import pytest
from scipy import ndimage

from swarm_consensus.scenario.reading.terrain_fill import DROP, SEA, fill_problems

SIDE = 60
ROWS, COLUMNS = np.indices((SIDE, SIDE))
INSIDE = (abs(ROWS - 30) <= 12) & (abs(COLUMNS - 30) <= 12)
GAPS = {"edge": np.s_[:, 38:], "void": np.s_[28:32, 28:32], "seam": np.s_[:, 30], "pixel": np.s_[30, 30]}


def ground(elevation):
    return elevation + 0.1 * np.sin(0.3 * ROWS + 0.2 * COLUMNS)


def problems(heights, pixel, tags=None, holes=ROWS < 0):
    return list(fill_problems(heights, holes, INSIDE, pixel, tags or {}, lambda _: "[0, 0]"))


@pytest.mark.parametrize("gap", GAPS)
@pytest.mark.parametrize("pixel", [1.0, 30.0])
def test_fill_is_refused_or_lowers_the_ground_by_little(gap, pixel):
    for elevation, fill in ((4, 0), (8, -1), (45, 0), (400, 0), (20, -99)):
        for shift in (0.0, 0.3, 0.5):
            heights = ground(elevation)
            heights[GAPS[gap]] = fill
            heights = ndimage.shift(heights, shift, order=1, mode="nearest")
            assert problems(heights, pixel) or heights[INSIDE].min() > elevation - 2.1  # 2 m is plausible anywhere


def test_level_fill_is_refused_however_low_the_ground_is():
    (problem,) = problems(np.where(COLUMNS < 38, ground(0.5), 0.0), 30.0)
    assert f"--tag {SEA}=yes" in problem


def test_the_smeared_edge_of_a_declared_hole_is_refused():
    heights = ground(200.0) - 15.0 * (COLUMNS >= 42)
    assert problems(heights, 30.0, holes=COLUMNS > 42)
    assert not problems(heights, 30.0)


def test_a_confirmed_sea_does_not_excuse_a_step_down_to_it():
    beach = np.maximum(0.5 * (38 - COLUMNS), 0.0)
    assert not problems(beach, 30.0, {SEA: "yes"})
    assert problems(np.where(COLUMNS < 38, ground(20.0), 0.0), 30.0, {SEA: "yes"})


def test_a_confirmed_quarry_does_not_excuse_a_deeper_one():
    quarry = ground(300.0) - 20.0 * (np.hypot(ROWS - 30, COLUMNS - 30) < 6)
    assert [len(problems(quarry, 5.0, {DROP: depth})) for depth in ("0", "15", "21")] == [1, 1, 0]
    assert "must be a number" in problems(quarry, 5.0, {DROP: "nan"})[0]


@pytest.mark.parametrize(
    ("heights", "pixel"),
    [
        (ground(300.0) + 25.0 * ((ROWS % 12 < 8) & (COLUMNS % 12 < 8)), 2.0),
        (ground(300.0) + 30.0 * (COLUMNS > 30), 1.0),
        (ground(900.0) + 12.0 * abs(COLUMNS - 30), 30.0),
        (ground(-4.0), 5.0),
        (np.full((SIDE, SIDE), 372.0), 30.0),
        (np.where(COLUMNS < 50, ground(45.0), 0.0), 30.0),
    ],
    ids=["buildings", "cliff", "valley", "polder", "lake", "distant fill"],
)
def test_ordinary_ground_needs_no_confirmation(heights, pixel):
    assert not problems(heights, pixel)
