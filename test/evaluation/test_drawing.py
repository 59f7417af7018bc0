"""Pictures: nothing that matters is left out of a line, and ticks stand at round numbers."""

from __future__ import annotations

import re

import numpy as np
import pytest

from swarm_consensus.evaluation import plots
from swarm_consensus.evaluation.axis import axis_of, log_axis_of
from swarm_consensus.evaluation.diagram import Bars, Curve, Diagram, Threshold
from swarm_consensus.evaluation.thinning import thinned


def thin(line: np.ndarray) -> np.ndarray:
    """One line alone."""
    return thinned(line, np.array([len(line)]))[0]


def words(ticks: list[tuple[float, str]]) -> list[str]:
    return [text for _, text in ticks]


def distance(point: np.ndarray, line: np.ndarray) -> float:
    """Of a point from a line through others."""
    begin, way = line[:-1], np.diff(line, axis=0)
    share = np.clip(((point - begin) * way).sum(axis=1) / np.maximum((way**2).sum(axis=1), 1e-12), 0.0, 1.0)
    return float(np.linalg.norm(begin + share[:, None] * way - point, axis=1).min())


def test_the_only_tick_below_a_limit_is_drawn_in_an_hour_of_ticks() -> None:
    time = np.linspace(0.0, 450.0, 72_000)
    for noise in (0.0, 5.0):
        height = 100.0 + noise * np.sin(np.arange(72_000.0))
        height[51_234] = 60.0
        found = thin(np.stack([time, height], axis=1))
        assert found[:, 1].min() == 60.0
        assert len(found) < 4 * 450 + 5  # four for each pixel's column


def test_a_straight_line_is_two_points() -> None:
    line = np.linspace([0.0, 0.0], [450.0, 170.0], 1200)
    np.testing.assert_array_equal(thin(line), line[[0, -1]])


@pytest.mark.parametrize("count", [1, 2, 3])
def test_few_points_that_stick_out_all_stay(count: int) -> None:
    line = np.array([[0.0, 0.0], [1.0, 5.0], [2.0, 0.0]])[:count]
    np.testing.assert_array_equal(thin(line), line)


def test_lines_are_thinned_together_as_each_alone() -> None:
    rng = np.random.default_rng(0)
    lines = [
        np.stack([np.linspace(0.0, width, count), rng.normal(0.0, noise, count)], axis=1)
        for count, width, noise in [(1, 0.0, 1.0), (900, 40.0, 3.0), (2, 9.0, 0.0), (70, 400.0, 0.06), (3, 9.0, 5.0)]
    ]
    points, sizes = thinned(np.concatenate(lines), np.array([*map(len, lines)]))
    alone = [thin(line) for line in lines]
    assert sizes.tolist() == [*map(len, alone)]
    np.testing.assert_array_equal(points, np.concatenate(alone))


def test_what_is_left_out_of_a_path_is_less_than_half_a_pixel_away() -> None:
    turn = np.linspace(0.0, 12.0, 2000)
    spiral = (20.0 * turn * np.array([np.cos(turn), np.sin(turn)])).T
    found = thin(spiral)
    assert len(found) < 400
    assert max(distance(point, found) for point in spiral[::7]) < 0.5


def test_ticks_stand_at_round_numbers_with_room_between() -> None:
    axis = axis_of(0.0, 59.95, 0.0, 450.0)
    assert words(axis.ticks(58.0)) == ["0", "10", "20", "30", "40", "50"]
    assert words(axis_of(-0.05, 0.25, 100.0, 0.0).ticks(30.0)) == ["0.0", "0.1", "0.2"]
    assert words(axis_of(0.0, 2.0, 100.0, 0.0, whole=True).ticks(10.0)) == ["0", "1", "2"]
    assert words(axis_of(0.0, 130_215.0, 0.0, 300.0).ticks(100.0)) == ["0", "50,000", "100,000"]


@pytest.mark.parametrize("value", [0.0, 5.0, -1e-12, 1e9])
def test_a_line_that_is_level_has_an_axis(value: float) -> None:
    picture = plots.svg(Diagram("time, s", "m", [Curve(np.arange(3.0), np.full(3, value), plots.BLUE)]))
    assert "nan" not in picture


def test_a_logarithmic_axis_has_numbers_or_powers() -> None:
    assert words(log_axis_of(0.03, 7.0, 100.0, 0.0).ticks(30.0)) == ["0.01", "0.1", "1", "10"]
    # 17 powers in 100 px: each sixth is 30 px from the next
    assert words(log_axis_of(1e-16, 2.0, 100.0, 0.0).ticks(30.0)) == ["1e-12", "1e-6", "1"]
    assert words(log_axis_of(0.1, 0.9, 100.0, 0.0).ticks(20.0)) == ["0.1", "1", "0.2", "0.5"]


def test_a_limit_above_all_values_is_in_the_picture_and_named() -> None:
    lines = [Curve(np.arange(3.0), np.ones(3), plots.BLUE), Threshold(8.0, plots.RED, label="range, 8 m")]
    picture = plots.svg(Diagram("time, s", "m", lines, limits=(0.0, None)))
    assert ">range, 8 m</text>" in picture
    assert ">8</text>" in picture  # the tick


def test_names_are_escaped() -> None:
    picture = plots.svg(Bars("x < y", ["<a>"], [0.0], [plots.BLUE], numbers=True))
    assert "&lt;a&gt;" in picture
    assert not re.search("<a>|x < y", picture)


@pytest.mark.slow
def test_who_draws_with_matplotlib_is_shown() -> None:
    assert ">a line<" in plots.svg(lambda axes: axes.set_title("a line"))
