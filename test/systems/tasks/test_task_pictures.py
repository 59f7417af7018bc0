"""The report's timeline and coverage pictures show the series faithfully, and users' names as text."""

from __future__ import annotations

from functools import partial
from typing import Any, get_args
from xml.etree import ElementTree

import msgspec
import numpy as np
import pytest
from small_world import small_world

from swarm_consensus.evaluation.drawing import figure_of, svg
from swarm_consensus.evaluation.plots import ground_plan
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.tasks.evaluation.plots import pictures
from swarm_consensus.systems.tasks.model.status import Activity

pytestmark = pytest.mark.slow

NAME = '<b>$\\x$ & "it\'s"</b>'  # as mathematics, it would raise an error
ZONE = {"polygon_m": [[2, 2], [3, 2], [3, 3]], "keep_out": True}
SCENARIO = msgspec.convert(small_world(obstacles=[ZONE]), Scenario)


def series_of(names: list[str], *spans: tuple[int, int, str, float, float]) -> dict[str, Any]:
    table = [(robot, task, get_args(Activity).index(activity), *times) for robot, task, activity, *times in spans]
    robots = {"names": np.array(["rover", "drone"]), "time": np.array([0.0, 100.0])}
    return robots | {"task_names": np.array(names, dtype=str), "task_spans": np.reshape(table, (-1, 5)).astype(float)}


def texts(image: str, tag: str) -> list[str]:
    return [each.text or "" for each in ElementTree.fromstring(image).iter(f"{{http://www.w3.org/2000/svg}}{tag}")]


def test_a_run_without_tasks_has_no_pictures() -> None:
    assert list(pictures(SCENARIO, {})[1]) == list(pictures(SCENARIO, series_of([]))[1]) == []


def test_each_period_with_a_task_is_one_named_bar() -> None:
    series = series_of(
        [NAME, "next"],
        (1, 0, "travelling", 60, 100),  # the drone takes over
        (0, 0, "acting", 30, 50),
        (0, 0, "travelling", 0, 30),
        (0, 1, "travelling", 50, 51),
        (0, -1, "charging", 51, 80),
        (0, 1, "travelling", 80, 100),
        (1, -1, "idle", 0, 60),
    )
    [(_, plot, *size)] = pictures(SCENARIO, series)[1]
    image = svg(plot, *size)
    periods = [f"{NAME}: 0 to 50 s", "next: 50 to 51 s", "next: 80 to 100 s", f"{NAME}: 60 to 100 s"]
    assert texts(image, "title") == periods
    shown = texts(image, "text")
    assert (shown.count(NAME), shown.count("next")) == (2, 1)  # a bar of 1 s has no room for its name
    assert "charging" in shown
    assert "waiting or paused" not in shown
    with figure_of(plot, *size) as figure:
        [dark] = [each.get_xy() for each in figure.axes[0].patches if each.get_alpha() == 0.7]
    assert [*dark.min(axis=0), *dark.max(axis=0)] == pytest.approx([30, -0.4, 50, 0.4])


def test_the_timeline_of_a_long_day_stays_small() -> None:
    count = 20_000  # as shapes of about 60 bytes each, more than 1 MB
    spans = [(task % 2, task, "travelling", task, task + 1.5) for task in range(count)]
    [(_, plot, *size)] = pictures(SCENARIO, series_of(list(map(str, range(count))), *spans))[1]
    assert len(svg(plot, *size)) < 200_000


def test_coverage_shows_each_cell_in_its_place_and_only_the_finds_of_its_area() -> None:
    passes = np.array([[0, 1, 1], [2, 7, 255]], dtype=np.uint8)
    series = {"coverage_0": passes, "coverage_0_bounds": np.array([0, 0, 6, 4]), "coverage_0_name": np.array(NAME)}
    [(caption, plot)] = pictures(SCENARIO, series | {"task_finds": np.array([[1.0, 3.0], [50.0, 3.0]])})[1]
    assert caption == f"Coverage of {NAME}"
    with figure_of(plot, 5.4, 2.8) as figure:
        [axes] = figure.axes
        handles, labels = axes.get_legend_handles_labels()
    assert labels == ["missed, 20.0 %", "covered once, 40.0 %", "twice or more, 40.0 %", "no-fly zone", "find"]
    missed, once, twice = ([round(255 * each) for each in handle.get_facecolor()] for handle in handles[:3])
    [image] = axes.images
    assert (image.origin, list(image.get_extent())) == ("lower", [0, 6, 0, 4])
    assert image.get_array().tolist() == [[missed, once, once], [twice, twice, [0, 0, 0, 0]]]
    assert handles[-1].get_xydata().tolist() == [[1.0, 3.0]]


def test_the_map_shows_the_stops_and_areas_of_the_world_file() -> None:
    tasks = [
        {"name": "one", "stops": [{"at_m": [1, 2]}, {"at_m": [3, 4, 1]}]},
        {"name": "two", "search": {"polygon_m": [[0, 0], [4, 0], [4, 4]], "swath_m": 1}},
    ]
    scenario = msgspec.convert(small_world(tasks=tasks), Scenario)
    series = series_of([]) | {"path": np.zeros((2, 2, 3)), "goal": np.zeros((2, 2))}
    with figure_of(partial(ground_plan, scenario=scenario, series=series), 5.4, 2.8) as figure:
        drawn = {label: handle for handle, label in zip(*figure.axes[0].get_legend_handles_labels(), strict=True)}
    assert drawn["stop"].get_xydata().tolist() == [[1, 2], [3, 4]]
    assert drawn["task area"].get_xy()[:3].tolist() == [[0, 0], [4, 0], [4, 4]]
