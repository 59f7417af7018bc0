"""``swarm check`` reports whatever can be judged in one pass, and draws the site also when it fails."""

from __future__ import annotations

import sys
from pathlib import Path

import numpy as np
import pytest
import shapely
from PIL import Image

from swarm_consensus.cli import main
from swarm_consensus.evaluation.plots import BLUE, PALETTE, RED
from swarm_consensus.evaluation.site_plan import narrow_passages
from swarm_consensus.scenario.reading.loading import examine

# b starts inside the pillar. The gap at the end of the wall is 0.3 m wide.
WORLD = """
file_version: 1
name: hall
bounds_m: [[0, 0], [20, 10]]
obstacles:
  - {polygon_m: [[5, 2], [7, 2], [7, 4], [5, 4]], fly_over: false}
  - {polygon_m: [[15, 0], [15.3, 0], [15.3, 9.7], [15, 9.7]], height_m: 2}
vehicles: {bot: {kind: rover, like: turtlebot, scanner: {like: lds_01}}}
robots:
  - {name: b, vehicle: bot, position_m: [6, 3]}
radio: {range_m: 30}
duration_s: 9
"""
TASKS = """
mission: {behaviour: tasks}
agreement: {}
tasks:
  - {name: fine, stops: [{at_m: [3, 4]}]}
  - {name: bad, stops: [{at_m: [6, 3]}, {at_m: [30, 3]}, {at_m: [3, 4]}, {at_m: [18, 4]}]}
"""
PLACES = ["robots[0]", *(f"tasks[1].stops[{number}]" for number in (0, 1, 3))]


def fields(text: str) -> list[str]:
    return [problem.split()[1].rstrip(":").removesuffix(".at_m") for problem in examine(text, "hall")[1]]


def test_a_start_in_a_wall_neither_hides_bad_stops_nor_spoils_good_ones() -> None:
    assert fields(WORLD + TASKS) == PLACES


@pytest.mark.parametrize("key", ["bounds_m", "obstacles", "height_m", "vehicles", "scanner", "position_m", "tasks"])
def test_a_misspelt_key_hides_nothing(key: str) -> None:
    assert set(PLACES) < set(fields((WORLD + TASKS).replace(f"{key}:", f"{key}x:")))


def test_an_invalid_vehicle_hides_only_what_depends_on_its_size() -> None:
    found = fields((WORLD + TASKS).replace("turtlebot", "tortoise"))
    assert found == ["vehicles.bot.like", "robots[0].position_m", *PLACES[1:3]]


def test_only_gaps_narrower_than_the_vehicle_are_marked() -> None:
    # a thin wall with doors of 0.7 and 0.9 m; neither its corners nor its thickness make a passage
    walls = shapely.union_all([shapely.box(5, low, 5.05, high) for low, high in ((0, 2), (2.7, 6), (6.9, 10))])
    for width, doors in ((0.6, set()), (0.8, {2}), (1.0, {2, 6})):
        lines = narrow_passages(walls, shapely.box(0, 0, 10, 10), width)
        assert {int(y) for y in lines.mean(axis=1)[:, 1]} == doors
        assert np.allclose(lines[..., 0], 5, atol=0.06)


@pytest.fixture
def hall(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    Path("hall.yaml").write_text(WORLD + TASKS)
    return Path("hall.yaml")


@pytest.mark.slow
def test_a_failed_check_draws_the_site(hall: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["check", str(hall)]) == 2
    assert capsys.readouterr().out == "hall.yaml: the site is drawn in runs/hall-site.png\n"
    pixels = np.asarray(Image.open("runs/hall-site.png").convert("RGB"))[40:]  # below the legend
    start, stops, gap = (
        np.nonzero((pixels == list(bytes.fromhex(colour[1:]))).all(axis=2))[1] for colour in (BLUE, PALETTE[4], RED)
    )
    scale = (stops.max() - stops.min()) / 27  # pixels per m: the stops span x = 3 to 30
    assert (np.array([start.mean(), gap.mean()]) - stops.min()) / scale + 3 == pytest.approx([6, 15.15], abs=0.3)


def test_a_failed_check_warns_of_an_unreachable_goal_and_needs_no_matplotlib(
    hall: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "matplotlib", None)
    hall.write_text(WORLD + "mission: {behaviour: go_to, goal_m: [18, 4]}\n")
    assert main(["check", str(hall)]) == 2
    out, err = capsys.readouterr()
    assert "starts inside obstacles[0]" in err
    assert "mission.goal_m is [18.0, 4.0], unreachable" in err
    assert "matplotlib is not installed" in out


def test_several_worlds_are_not_drawn(hall: Path) -> None:
    assert main(["check", str(hall), str(hall)]) == main(["check", str(hall), "swap", "--draw", "a.png"]) == 2
    assert list(Path().iterdir()) == [hall]
