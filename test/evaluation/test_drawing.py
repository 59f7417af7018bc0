"""Plots as SVG: extremes and bounds are visible, users' text stays text, and degenerate series can be drawn."""

from __future__ import annotations

import re
from xml.etree import ElementTree

import numpy as np
import pytest

from swarm_consensus.evaluation import plots
from swarm_consensus.evaluation.drawing import bars, figure_of, log_plot, svg

pytestmark = pytest.mark.filterwarnings("error")


def test_a_one_tick_dip_survives_in_an_hour_of_ticks() -> None:
    values = np.full(72_000, 100.0)
    values[51_234] = 60.0
    series = {"time": np.arange(72_000) / 20, "names": np.array(["a"]), "goal": values[:, None]}
    line = re.search(r'<title>a</title>\s*<path d="([^"]*)"', svg(lambda axes: plots.goal_distance(axes, series)))
    assert line is not None
    heights = [float(y) for y in re.findall(r"[ML] \S+ (\S+)", line[1])]
    assert len(heights) < 20
    assert max(heights) - min(heights) > 50.0  # pt: 40 of 105 units, on axes about 150 pt high


@pytest.mark.parametrize("ticks", [1, 3])
@pytest.mark.parametrize("value", [0.0, 1e9, np.nan, np.inf])
def test_a_constant_or_missing_series_can_be_drawn(value: float, ticks: int) -> None:
    series = {"time": np.arange(float(ticks)), "cohesion": np.full(ticks, value)}
    assert "nan" not in svg(lambda axes: plots.over_time(axes, series, "cohesion", "m")).replace("dominant", "")


def test_a_bound_above_all_values_is_visible_and_labelled() -> None:
    series = {"time": np.arange(3.0), "link": np.ones(3)}
    with figure_of(lambda axes: plots.over_time(axes, series, "link", "m", [(8.0, "range")]), 5.0, 3.0) as figure:
        assert figure.axes[0].get_ylim() == (0.0, pytest.approx(8.4))
        assert [text.get_text() for text in figure.legends[0].get_texts()] == ["range, 8 m"]


def test_a_logarithmic_axis_clips_round_off_and_has_plain_labels() -> None:
    image = svg(lambda axes: log_plot(axes, np.arange(3.0), np.array([1.0, 1e-3, 1e-16]), plots.BLUE, []))
    assert ">1e-06<" in image
    assert ">1e-07<" not in image
    assert "$" not in image


def test_users_text_is_neither_markup_nor_mathtext() -> None:
    name = '<a>"$_$\N{CJK UNIFIED IDEOGRAPH-6E29}'
    series = {"time": np.arange(2.0), "names": np.array([name]), "goal": np.ones((2, 1))}
    lines = ElementTree.fromstring(svg(lambda axes: plots.goal_distance(axes, series)))
    assert [*lines.itertext()].count(name) == 2  # the legend and the tooltip
    assert name in ElementTree.fromstring(svg(lambda axes: bars(axes, "x", {name: 0.0}, [plots.BLUE]))).itertext()


def test_a_run_without_frames_has_an_empty_bar_chart() -> None:
    assert "of 0 sent" in svg(lambda axes: plots.frames(axes, {}))
