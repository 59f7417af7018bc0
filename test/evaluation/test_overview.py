"""The reduced series of a long run are small, and keep what a reader must not miss."""

from __future__ import annotations

import pickle
import tracemalloc
from pathlib import Path

import numpy as np
import pytest

from swarm_consensus.evaluation.fleet import site_paths
from swarm_consensus.evaluation.law import STAGES
from swarm_consensus.evaluation.law_plots import law_changes
from swarm_consensus.evaluation.overview import MOST_ROWS, overview
from swarm_consensus.evaluation.running import RunningMean, WorstValue
from swarm_consensus.evaluation.series import SeriesFile, save_series

RATE = 20


def reduced(folder: Path, ticks: int, **arrays: np.ndarray) -> dict[str, np.ndarray]:
    base = {"names": np.array(["a", "b"]), "time": np.arange(ticks) / RATE, "goal": np.ones((ticks, 2))}
    save_series(folder, base | arrays)
    return overview(SeriesFile(folder))


def test_a_short_run_is_not_reduced(tmp_path: Path) -> None:
    assert reduced(tmp_path, MOST_ROWS).keys() == {"names", "time", "goal"}


@pytest.mark.parametrize("ticks", [MOST_ROWS + 1, MOST_ROWS + 2, 72_000, 72_001, 72_013])
def test_a_violation_of_one_tick_stays_visible_at_its_time(tmp_path: Path, ticks: int) -> None:
    rng = np.random.default_rng(ticks)
    path, separation, formed = rng.random((ticks, 2, 3)), 1.0 + rng.random(ticks), rng.integers(2, size=ticks)
    separation[3001:3004], path[4321, 1, 2] = (0.2, np.nan, 9.0), -5.0
    found = reduced(tmp_path, ticks, path=path, separation=separation, formed=formed)
    stride, time = int(found["stride"]), found["time"]
    assert len(time) == len(found["path"]) == len(found["separation"]) == len(found["formed"]) <= MOST_ROWS + 1
    assert (found["separation"].min(), found["separation"].max(), found["path"][:, 1, 2].min()) == (0.2, 9.0, -5.0)
    assert abs(time[found["separation"].argmin()] * RATE - 3001) < 2 * stride
    assert found["formed"].sum() == formed.sum()
    np.testing.assert_array_equal(found["path"][..., :2], path[np.rint(time * RATE).astype(int), :, :2])
    np.testing.assert_array_equal(found["path"][-1], path[-1])


def test_a_change_to_a_law_in_one_tick_stays_visible_and_none_is_invented(tmp_path: Path) -> None:
    ticks = 20_011
    law = np.random.default_rng(0).normal(size=(ticks, 2, 3))
    law[:50] = np.nan
    assisted = law.copy()
    assisted[3001, 0, 0] += 0.01
    filtered = assisted.copy()
    filtered[3002, 0, 1] -= 0.02
    found = reduced(tmp_path, ticks, law_velocity=law, law_assisted=assisted, law_filtered=filtered)
    for change, size in zip(law_changes(*(found[name] for name in STAGES)), (0.01, 0.02), strict=True):
        (row, robot), *others = np.argwhere(change > 0.0)
        assert (robot, others, len(change)) == (0, [], len(found["time"]))
        assert change[row, robot] == pytest.approx(size)
        assert abs(found["time"][row] * RATE - 3001) < 2 * found["stride"]


def test_short_outages_partitions_and_absences_are_kept(tmp_path: Path) -> None:
    goal = np.ones((72_000, 2))
    goal[101:103, 0] = goal[30_000:, 1] = np.nan
    parts = np.array([[0, 0, 0], [50, 0, 1], [51, 0, 0], [52, 0, -1], [53, 0, 0]])
    carried, path = np.array([[36_000, 1, 1]]), np.zeros((72_000, 2, 3))
    found = reduced(tmp_path, 72_000, goal=goal, heard_part=parts, carried=carried, path=path)
    np.testing.assert_allclose(found["off"], [[0, 5.05, 5.15], [1, 1500.0, 3599.95]])
    assert found["heard_part"].tolist() == [[0, 0, 0], [50, 0, 1], [53, 0, 0]]
    assert found["time"][np.isnan(site_paths(found)[:, 1, 0])][0] == 1800.0


def test_many_changes_are_thinned_out_and_end_in_the_same_state(tmp_path: Path) -> None:
    ticks = np.arange(30_001)
    held = np.column_stack([ticks, 0 * ticks, 1 + ticks % 2])  # an odd number of changes only of the link (0, 1)
    changes = np.column_stack([ticks, ticks % 7, 0 * ticks])
    tiles = (ticks % 251).astype(np.uint8).reshape(-1, 1, 1)
    found = reduced(tmp_path, len(ticks), held=held, map_changes=changes, map_tiles=tiles, contact=ticks / RATE)
    assert max(len(found[name]) for name in ("held", "map_tiles", "contact")) <= MOST_ROWS
    assert (np.bincount(found["held"][:, 2], minlength=3) % 2).tolist() == [0, 1, 0]
    np.testing.assert_array_equal(found["map_changes"][-7:], changes[-7:])
    np.testing.assert_array_equal(found["map_tiles"], tiles[found["map_changes"][:, 0]])


@pytest.mark.release
def test_a_long_series_is_read_in_pieces(tmp_path: Path) -> None:
    path = np.zeros((500_000, 2, 3))
    reduced(tmp_path, len(path), path=path)
    tracemalloc.start()
    overview(SeriesFile(tmp_path))
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert peak < path.nbytes / 4


def test_the_series_of_a_result_outlive_their_file_and_can_be_copied(tmp_path: Path) -> None:
    reduced(tmp_path, 3)
    series = SeriesFile(tmp_path)
    reduced(tmp_path, 5)
    assert pickle.loads(pickle.dumps(series))["time"].tolist() == [0.0, 0.05, 0.1]


def test_the_worst_value_is_the_first_that_counts_or_else_the_latest() -> None:
    worst, seen = WorstValue(), []
    given = [(9, False), (1, False), (0, True), (2, True), (2, True), (7, False), (np.nan, True), (8, True)]
    for row, (value, counts) in enumerate(given):
        worst.add(value, row, counts=counts)
        seen.append(worst.where)
    assert seen == [0, 1, 2, 3, 3, 3, 6, 6]


def test_a_running_mean_does_not_depend_on_the_batches() -> None:
    values = np.random.default_rng(0).random(20_000)
    values[::7] = np.nan
    means = RunningMean(), RunningMean()
    for mean, batches in zip(means, (1, 333), strict=True):
        for batch in np.array_split(values, batches):
            mean.add(batch)
    assert means[0].value == means[1].value == pytest.approx(np.nanmean(values), rel=1e-14)
