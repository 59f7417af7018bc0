"""The report shows the whole run folder in one page and escapes users' text."""

from __future__ import annotations

import re
import shutil
from collections.abc import Callable
from itertools import combinations
from pathlib import Path

import msgspec
import numpy as np
import pytest

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation import plots
from swarm_consensus.evaluation.drawing import svg
from swarm_consensus.evaluation.report import connectivity, summary, write_report
from swarm_consensus.evaluation.series import SeriesFile
from swarm_consensus.evaluation.verdict import from_json, to_json
from swarm_consensus.run.options import Options
from swarm_consensus.runner import run
from swarm_consensus.scenario import Fault, Obstacle, Radio, Robot, Scenario
from swarm_consensus.scenario.reading.find import load

WORLD = """
file_version: 1
name: trio
description: Three <b>bold</b> rovers & a wall.
bounds_m: [[-6, -4], [6, 4]]
obstacles: [{polygon_m: [[1.9, -0.5], [2.1, -0.5], [2.1, 0.5], [1.9, 0.5]], height_m: 1}]
radio: {range_m: 5, walls: block, loss: 0.2}
robots:
  - {name: a, vehicle: rover, position_m: [-1, 0]}
  - {name: b, vehicle: rover, position_m: [1, 0]}
  - {name: c, vehicle: rover, position_m: [0, 2]}
mission: {behaviour: go_to, goal_m: [0, -2], goals_m: {a: [-3, 0]}}
faults: [{robot: c, crash_s: 1}]
expect: {contacts: 0}
duration_s: 2
"""


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    place = tmp_path_factory.mktemp("report")
    (place / "trio.yaml").write_text(WORLD)
    return run(Options(world=place / "trio.yaml", out=place / "run")).folder


def three(at: list[list[float]], **radio: object) -> tuple[Scenario, dict[str, np.ndarray]]:
    """Return three robots at rest, the last one dead."""
    scenario = Scenario(
        file_version=1,
        name="three",
        bounds_m=[[-9.0, -9.0], [9.0, 9.0]],
        radio=Radio(range_m=5.0, **radio),  # type: ignore[arg-type]
        obstacles=[Obstacle(polygon_m=[[0.9, -0.5], [1.1, -0.5], [1.1, 0.5], [0.9, 0.5]], height_m=1.0)],
        robots=[Robot(vehicle="rover", name=name, position_m=place[:2]) for name, place in zip("abc", at, strict=True)],
        duration_s=1.0,
    )
    series = {"path": np.array([at]), "goal": np.array([[0.0, 0.0, np.nan]]), "names": np.array(list("abc"))}
    return scenario, series


@pytest.mark.release
def test_a_world_that_flocks_has_the_plots_of_flocking(tmp_path: Path) -> None:
    world = tmp_path / "trio.yaml"
    world.write_text(re.sub("mission: .*", "mission: {behaviour: flocking, goal_m: [0, -2]}", WORLD))
    page = (run(Options(world=world, out=tmp_path / "run")).folder / "report.html").read_text()
    labels = re.findall(r'role="img" aria-label="([^"]+)"', page)
    assert {"Order and polarisation", "Cohesion radius", "Velocity mismatch"} <= set(labels)


def test_report_of_an_empty_folder_is_refused_and_names_the_missing_verdict(tmp_path: Path) -> None:
    with pytest.raises(InputError) as refusal:
        write_report(tmp_path)
    assert list(refusal.value.problems) == [f"{tmp_path}: no run folder, verdict.json is missing"]


@pytest.mark.release
def test_the_page_shows_expectations_events_and_plots_and_escapes_users_text(folder: Path) -> None:
    page = (folder / "report.html").read_text()
    assert "Three &lt;b&gt;bold&lt;/b&gt; rovers &amp; a wall." in page
    assert "c has failed" in page
    assert re.search(r"contacts<td>at most 0<td>0<td class=\"held\">held", page)
    labels = re.findall(r'role="img" aria-label="([^"]+)"', page)
    assert labels[0] == "Paths"
    assert labels[1:] == [
        "Smallest separation",
        "Longest maintained link",
        "Algebraic connectivity, true and estimated",
        "Links maintained, formed and pruned",
        "Frames",
        "Distance to the goal",
        "Active constraints",
    ]  # only a world that flocks has the plots of flocking
    for name in ("lambda2_held_min", "relative_connectivity_min", "order_mean", "cohesion_radius_end_m"):
        assert f"<td>{name}<td>" in page
    assert "<td>deviation_energy_end<td>none" in page  # no spacing is asked for


@pytest.mark.slow
def test_what_robots_estimate_is_drawn_beside_the_truth(folder: Path) -> None:
    series = dict(SeriesFile(folder))
    alive = ~np.isnan(series["goal"][-1])
    assert series["lambda2_held"][-1] == 2.0  # c died at 1 s: a link of two is left
    assert series["lambda2_held"][0] == pytest.approx(3.0)  # three in a ring
    # claims need a tick to be heard, and c is presumed dead after 5 s only
    assert np.isnan(series["estimated"][0]).all()
    np.testing.assert_allclose(series["estimated"][-1, alive], 3.0)
    assert np.isnan(series["estimated"][-1, ~alive]).all()
    picture = svg(lambda axes: connectivity(axes, series))
    for label in ("radio graph, true", "maintained links, true", "median estimate", "range of estimates"):
        assert f">{label}<" in picture


@pytest.mark.release
def test_the_page_is_made_from_the_folder_alone_and_equal_to_the_byte(folder: Path) -> None:
    before = (folder / "report.html").read_bytes()
    assert write_report(folder).read_bytes() == before


@pytest.mark.release
def test_a_failed_or_interrupted_run_is_labelled(folder: Path) -> None:
    kept = (folder / "verdict.json").read_bytes()
    verdict = from_json(kept)
    try:
        content = to_json(verdict).replace(b'"complete": true', b'"complete": false')
        (folder / "verdict.json").write_bytes(content)
        assert "ended early" in write_report(folder).read_text()
        failed = to_json(verdict).replace(b'"held": true', b'"held": false')
        (folder / "verdict.json").write_bytes(failed)
        page = write_report(folder).read_text()
        assert "Not every expectation held" in page
        assert "FAILED" in page
    finally:
        (folder / "verdict.json").write_bytes(kept)
        write_report(folder)


@pytest.mark.parametrize(
    ("damage", "words"),
    [
        (lambda data: data[:-30], "series.npz is damaged"),
        (lambda data: b"", "series.npz is damaged"),
        (lambda data: b"no archive at all", "series.npz is damaged"),
        (lambda data: data.replace(b"format.npy", b"farmot.npy"), "has format 0, must be 2"),
    ],
)
def test_a_file_that_is_damaged_or_of_another_version_is_a_sentence(
    folder: Path, tmp_path: Path, damage: Callable[[bytes], bytes], words: str
) -> None:
    copy = shutil.copytree(folder, tmp_path / "copy")
    (copy / "series.npz").write_bytes(damage((folder / "series.npz").read_bytes()))
    with pytest.raises(InputError, match=words):
        write_report(copy)


def test_links_are_drawn_between_the_living_in_reach_only() -> None:
    # a and b are 2 m apart; c, within reach of both, is dead
    scenario, series = three([[0.0, 0.0, 0.06], [2.0, 0.0, 0.06], [0.0, 2.0, 0.06]])
    assert plots.final_links(scenario, series) == [(0, 1)]
    scenario, series = three([[0.0, 0.0, 0.06], [5.1, 0.0, 0.06], [0.0, 2.0, 0.06]])
    assert plots.final_links(scenario, series) == []


def test_of_many_links_only_those_without_a_short_detour_are_drawn() -> None:
    # two rows of ten robots, each fully linked, and one long link between their far ends
    points = np.array([(x, y) for y in (0.0, 3.0) for x in range(10)])
    rows = [*combinations(range(10), 2), *combinations(range(10, 20), 2)]
    neighbours = [(one, other) for one, other in rows if other == one + 1]
    assert plots.legible_links(points, [*rows, (0, 19)]) == sorted([*neighbours, (0, 19)])
    assert plots.legible_links(points, rows[:20]) == rows[:20]


def test_no_link_is_drawn_through_a_wall_that_blocks_the_radio() -> None:
    scenario, series = three([[0.0, 0.0, 0.06], [2.0, 0.0, 0.06], [0.0, 2.0, 0.06]], walls="block")
    assert plots.final_links(scenario, series) == []
    scenario, series = three([[0.0, 0.0, 1.5], [2.0, 0.0, 1.5], [0.0, 2.0, 0.06]], walls="block")
    assert plots.final_links(scenario, series) == [(0, 1)]  # above its top


@pytest.mark.slow
def test_only_failed_robots_are_marked(folder: Path) -> None:
    scenario, series = load(folder / "world.yaml"), dict(SeriesFile(folder))
    picture = svg(lambda axes: plots.ground_plan(axes, scenario, series))
    assert ">failed<" in picture
    alive = series | {"goal": np.nan_to_num(series["goal"])}
    assert ">failed<" not in svg(lambda axes: plots.ground_plan(axes, scenario, alive))


def test_a_summary_counts_kinds_and_names_the_radio_and_the_faults() -> None:
    scenario, _ = three([[0.0, 0.0, 0.0], [2.0, 0.0, 0.0], [0.0, 2.0, 0.0]], loss=0.25, walls="block")
    assert summary(scenario) == (
        "3 rovers; radio range 5 m, 25% loss, 0 ms delay; walls block the radio; mission rendezvous; 1 s."
    )
    many = [Fault(robot=name, crash_s=0.5) for name in "abca"]
    text = summary(msgspec.structs.replace(scenario, faults=many))
    assert text.endswith("a crashes at 0.5 s; b crashes at 0.5 s; c crashes at 0.5 s; 1 more crash.")


MANY = """
file_version: 1
name: many
bounds_m: [[-6, -4], [6, 4]]
radio: {range_m: 15}
robots: [{group: r, vehicle: rover, count: 13, spawn: {polygon_m: [[-5, -3], [5, -3], [5, 3], [-5, 3]], spacing_m: 1}}]
battery: {capacity_j: 500}
quantities: [{name: highest, law: maximum, source: values, values: {r: 1}}]
choices: [{name: charge, kind: power, limit_w: 50}]
duration_s: 0.3
"""


@pytest.mark.release
@pytest.mark.filterwarnings("error")
def test_more_robots_than_a_legend_holds_are_drawn_without_a_warning(tmp_path: Path) -> None:
    (tmp_path / "many.yaml").write_text(MANY)
    assert run(Options(world=tmp_path / "many.yaml", out=tmp_path / "run")).verdict.complete
