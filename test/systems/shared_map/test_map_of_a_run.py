"""The discovered map of a simulated run: verdict, Nav2 files, replay and recording."""

from __future__ import annotations

import asyncio
from typing import Any

import numpy as np
import pytest
import shapely
import yaml
from rosbags.highlevel import AnyReader

import swarm_consensus as sc
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.discovered import final_map
from swarm_consensus.evaluation.replay import replay
from swarm_consensus.motion.mapping.grid import grid_of
from swarm_consensus.motion.mapping.tiles import FREE, OCCUPIED, TILE, UNKNOWN
from swarm_consensus.run.run_record import Run
from swarm_consensus.scenario.maps.occupancy import read_cells

PALLET = [[1.05, -1.45], [2.05, -1.45], [2.05, -0.45], [1.05, -0.45]]
WORLD: dict[str, Any] = {
    "file_version": 1,
    "name": "seen",
    "bounds_m": [[-3, -2], [3, 2]],
    "radio": {"range_m": 9, "loss": 0.3},
    "vehicles": {
        "seeing": {"kind": "rover", "like": "rover", "speed_m_s": 0.4, "scanner": {"range_m": 5, "rate_hz": 5}}
    },
    "obstacles": [
        {"polygon_m": PALLET, "known": False},
        {"polygon_m": [[-2, 1], [-1.5, 1], [-1.5, 1.5], [-2, 1.5]], "known": False, "until_s": 1},
    ],
    "pedestrians": [{"path_m": [[-2.5, -1.5], [-1.5, -1.5]], "times_s": [0.5, 1.5]}],
    "robots": [
        {"name": "a", "vehicle": "seeing", "position_m": [-0.5, -1]},
        {"name": "b", "vehicle": "seeing", "position_m": [2.5, 0.8]},
    ],
    "mission": {"behaviour": "go_to", "goals_m": {"a": [-0.5, -1], "b": [2.5, 0.8]}},
    "shared_map": {"budget_bytes_s": 600},
    "control": {"rate_hz": 10},
    "expect": {"map_known_share": 0.8, "map_wrong_share": 0.005},
    "duration_s": 5,
}


def held(run: Run) -> dict[str, bool]:
    return {each.name: each.held for each in run.verdict.expectations if each.name.startswith("map_")}


@pytest.fixture(scope="module")
def run(tmp_path_factory: pytest.TempPathFactory) -> Run:
    with sc.Simulation(WORLD, physics="kinematic") as simulation:
        simulation.run()
        return simulation.save(tmp_path_factory.mktemp("seen") / "run")


def test_a_large_map_is_coarsened_and_keeps_its_walls() -> None:
    tile = np.full((TILE, TILE), FREE, dtype=np.uint8)
    tile[31, 0] = OCCUPIED
    grid = grid_of({(-2, 1): tile, (7, 10): tile}, most=100 * 8 * 8)
    assert grid is not None
    assert (grid.cells.shape, grid.resolution, grid.origin) == ((80, 80), 0.4, pytest.approx((-6.4, 3.2)))
    assert grid.cells[6:9, 0].tolist() == [FREE, OCCUPIED, UNKNOWN]
    assert grid.occupancy()[6:9].tolist() == [0, 100, -1]


def test_expectations_about_the_map_need_a_scanner() -> None:
    with pytest.raises(InputError, match=r"expect\.map_known_share is given, but no robot has a scanner"):
        sc.Simulation(WORLD | {"vehicles": {"seeing": {"kind": "rover"}}}, physics="kinematic")


@pytest.mark.release
def test_the_map_is_right_and_within_the_budget(run: Run) -> None:
    metrics = run.verdict.metrics["shared_map"]
    assert held(run) == {"map_known_share": True, "map_wrong_share": True}
    assert 100 < metrics["bytes_s_mean"] <= metrics["bytes_s_most"] <= 600


def test_the_evaluator_finds_an_incomplete_map_and_an_obstacle_that_nobody_reported() -> None:
    late = {"polygon_m": [[-2, 0], [-1, 0], [-1, 1], [-2, 1]], "known": False, "from_s": 1.8}
    world = WORLD | {
        "obstacles": [late],
        "duration_s": 2,
        "expect": {"map_known_share": 0.99, "map_wrong_share": 0.005},
    }
    with sc.Simulation(world | {"robots": WORLD["robots"][:1], "mission": {}}, physics="kinematic") as simulation:
        failed = {each.name for each in simulation.run().expectations if not each.held}
    assert failed == {"map_known_share", "map_wrong_share"}


@pytest.mark.slow
def test_the_saved_map_can_be_imported(run: Run) -> None:
    path = run.folder / "map.yaml"
    cells = read_cells(yaml.safe_load(path.read_text()), path)
    floor, pallet = cells.areas[0], shapely.Polygon(PALLET)
    assert not cells.notes
    assert not floor.intersects(pallet)
    assert shapely.contains_xy(floor, [0.75, 1.5, -1.75], [-1.0, -0.15, 1.25]).all()  # the last has been cleared


@pytest.mark.slow
def test_the_recording_ends_with_the_saved_map(run: Run) -> None:
    with AnyReader([run.folder]) as reader:
        wanted = [each for each in reader.connections if each.topic in ("/swarm/discovered_map", "/swarm/moving")]
        found: dict[str, list[Any]] = {each.topic: [] for each in wanted}
        for connection, _, data in reader.messages(wanted):
            found[connection.topic].append(reader.deserialize(data, connection.msgtype))
    grid, last = final_map(run.series), found["/swarm/discovered_map"][-1]
    assert grid is not None
    np.testing.assert_array_equal(last.data, grid.occupancy())
    assert (last.info.width, last.info.height) == grid.cells.shape
    shown = [[bool(marker.points) for marker in found["/swarm/moving"][tick].markers] for tick in (0, 7, 12, 20)]
    assert shown == [[True, False], [True, True], [False, True], [False, False]]  # obstacle, pedestrian


@pytest.mark.slow
def test_the_report_replays_the_map_and_the_pedestrian(run: Run) -> None:
    pytest.importorskip("aiohttp")
    from ground_station.console.browser import CHROMIUM, Browser

    assert run.scenario is not None
    assert [wall["unmapped"] for wall in replay(run.scenario, run.verdict, run.series)["map"]["walls"]] == [
        [0.0, None],
        [0.0, 1.0],
    ]
    if CHROMIUM is None:
        pytest.skip("there is no Chromium")
    page = (run.folder / "report.html").read_text()
    assert "Discovered map" in page

    async def colours(*places: tuple[str, float, float, float]) -> list[Any]:
        async with Browser() as browser:
            await browser.open((run.folder / "report.html").as_uri())
            await browser.until("Boolean(window.player = document.getElementById('replay')?.player)")
            read = (
                "player.seek({1}), [...player.map.{0}.context.getImageData(...player.map.pixel({2}, {3}), 1, 1).data]"
            )
            return [await browser.value(read.format(*place)) for place in places]

    places = ("ground", 0, 0.5, -0.9), ("ground", 5, 0.5, -0.9), ("scene", 1, -2, -1.5)
    before, after, person = asyncio.run(colours(*places))
    assert (before[3], after[3], person) == (0, 70, [0xCC, 0x79, 0xA7, 255])
