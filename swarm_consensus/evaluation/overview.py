"""The series of a long run, reduced to a bounded size for the plots and the replay.

An array with a row per tick keeps one every ``stride`` ticks, and the last. Each two rows hold the minimum and the
maximum of the ticks that they stand for, in their order of occurrence, so no violation of a bound disappears.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack
from typing import Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.column import StoredArray
from swarm_consensus.evaluation.law import STAGES
from swarm_consensus.evaluation.law_plots import law_changes
from swarm_consensus.evaluation.series import SeriesFile

SAMPLES = 30_000  # rows times robots, within these limits on the rows:
FEWEST_ROWS, MOST_ROWS = 600, 6000
_MOST_TILES = 3000  # versions of map tiles, besides the last of each
_MOST_LINK_CHANGES = 20_000
_LINK_WINDOWS = 250  # times at which the links change if they do so more often
_EVENTS = (
    "picture_rows",
    "sent",
    "in_force",
    "territories",
    "task_changes",
    "carried",
    "pedestrian_contacts",
    "law_graph",
    "first_seen",
)  # kept whole, even if as long as the run

_Reduce = Callable[[NDArray[Any], int], NDArray[Any]]


def overview(stored: SeriesFile) -> dict[str, NDArray[Any]]:
    """Return the series of a short run as they are, and those of a long run reduced.

    The reduced series have two more arrays: ``stride``, the ticks per row, and ``off``, (k, 3), with the robot, begin
    and end in s of each period without power.
    """
    ticks, count = stored.shape("time")[0], stored.shape("names")[0]
    most_rows = min(max(SAMPLES // count, FEWEST_ROWS), MOST_ROWS)
    stride = math.ceil(ticks / most_rows)
    if stride <= 1:
        return dict(stored)
    found: dict[str, NDArray[Any]] = {"stride": np.array(stride)}
    if "map_tiles" in stored:
        found |= fewer_tiles(stored)
    if all(name in stored and stored.shape(name) == (ticks, count, 3) for name in STAGES):
        found |= _law_stages(stored, ticks, stride)
    for name in stored:
        if name in found:
            continue
        with stored.open(name) as array:
            if name == "held":
                many = array.shape[0] > _MOST_LINK_CHANGES
                found[name] = _net_changes(array, math.ceil(ticks / _LINK_WINDOWS) if many else 1)
            elif name == "heard_part":
                found[name] = _worst_partitions(array, 2 * stride)
            elif name == "contact":
                times = [piece[:: math.ceil(array.shape[0] / MOST_ROWS)] for piece in array.pieces()]
                found[name] = np.concatenate([np.zeros(0), *times])
            elif array.shape[:1] == (ticks,) and array.dtype.kind in "fiub" and name not in _EVENTS:
                found[name] = _reduced(array.pieces(2 * stride), ticks, stride, _REDUCERS.get(name, _extremes))
            else:
                found[name] = stored[name]
    with stored.open("goal") as goal:
        found["off"] = np.array(sorted(_off(goal)), dtype=float).reshape(-1, 3)
    found["off"][:, 1:] *= found["time"][-1] / (ticks - 1)
    return found


def _reduced(pieces: Iterable[NDArray[Any]], ticks: int, stride: int, reduce: _Reduce) -> NDArray[Any]:
    """Return rows for the ticks 0, stride, 2 stride, ... and the last tick, which is exact."""
    parts, left = [], ticks - 1
    for piece in pieces:
        body, left = piece[:left], left - len(piece)
        filler = np.zeros_like(body[-1:]) if reduce is _sums else body[-1:]
        if len(body):
            parts.append(reduce(np.concatenate([body, filler.repeat(-len(body) % (2 * stride), axis=0)]), stride))
    return np.concatenate([*parts, piece[-1:]])


def _samples(rows: NDArray[Any], stride: int) -> NDArray[Any]:
    return rows[::stride].copy()


def _sums(rows: NDArray[Any], stride: int) -> NDArray[Any]:
    return np.add.reduceat(rows, np.arange(0, len(rows), stride))


def _extremes(rows: NDArray[Any], stride: int) -> NDArray[Any]:
    """Return the minimum and maximum of each 2 * stride rows, the earlier one first; NaN only if all are NaN."""
    windows = rows.reshape(len(rows) // (2 * stride), 2 * stride, *rows.shape[1:])
    low, high = ((windows == each.reduce(windows, axis=1, keepdims=True)).argmax(axis=1) for each in (np.fmin, np.fmax))
    order = np.stack([np.minimum(low, high), np.maximum(low, high)], axis=1)
    return np.take_along_axis(windows, order, axis=1).reshape(2 * len(windows), *rows.shape[1:])


def _path(rows: NDArray[Any], stride: int) -> NDArray[Any]:
    """Return true horizontal positions, which extremes of x and y would not be, with the extremes of the altitude."""
    found = _samples(rows, stride)
    found[..., 2] = _extremes(rows[..., 2], stride)
    return found


def _law_stages(stored: SeriesFile, ticks: int, stride: int) -> dict[str, NDArray[Any]]:
    """Reduce the velocities of a law together: their own extremes would show differences that no tick had."""
    with ExitStack() as stack:
        stages = [stack.enter_context(stored.open(name)).pieces(2 * stride) for name in STAGES]
        pieces = (np.stack(each, axis=2) for each in zip(*stages, strict=True))
        rows = _reduced(pieces, ticks, stride, _most_changed)
    return {name: rows[:, :, stage] for stage, name in enumerate(STAGES)}


def _most_changed(rows: NDArray[Any], stride: int) -> NDArray[Any]:
    """Return each robot's ticks with the largest change by assistance and by the shield, of each 2 * stride rows."""
    windows = rows.reshape(len(rows) // (2 * stride), 2 * stride, *rows.shape[1:])
    largest = [np.nan_to_num(each, nan=-1.0).argmax(axis=1) for each in law_changes(*np.moveaxis(windows, 3, 0))]
    order = np.sort(np.stack(largest, axis=1), axis=1)[..., None, None]
    return np.take_along_axis(windows, order, axis=1).reshape(2 * len(windows), *rows.shape[1:])


_REDUCERS: dict[str, _Reduce] = {
    "time": _samples,
    "path": _path,
    "body_heading": _samples,
    "heading": _samples,
    "formed": _sums,
    "let_go": _sums,
}


def _off(goal: StoredArray) -> Iterator[tuple[int, int, int]]:
    """Yield the robot and the first and last tick of each period in which its distance to the goal is NaN."""
    since: dict[int, int] = {}
    tick, before = 0, np.zeros((1, goal.shape[1]), dtype=bool)
    for piece in goal.pieces():
        off = np.isnan(piece)
        for row, robot in np.argwhere(np.diff(off, axis=0, prepend=before)).tolist():
            if robot in since:
                yield robot, since.pop(robot), tick + row
            else:
                since[robot] = tick + row
        tick, before = tick + len(piece), off[-1:]
    yield from ((robot, begin, tick - 1) for robot, begin in since.items())


def _net_changes(held: StoredArray, window: int) -> NDArray[Any]:
    """Return the changes of links, without those that cancel within a window of ticks."""
    parts: list[NDArray[Any]] = []
    changes: dict[tuple[int, int], int] = {}
    current = 0

    def close() -> None:
        parts.append(np.array([(tick, *ends) for ends, tick in changes.items()], dtype=np.int64).reshape(-1, 3))
        changes.clear()

    if window == 1:
        return np.concatenate([np.zeros((0, 3), dtype=np.int64), *held.pieces()])
    for piece in held.pieces():
        for tick, first, second in piece.tolist():
            if tick // window != current:
                close()
                current = tick // window
            if changes.pop((first, second), None) is None:
                changes[first, second] = tick
    close()
    return np.concatenate(parts)


def _worst_partitions(changes: StoredArray, window: int) -> NDArray[Any]:
    """Return for each window of ticks the change with the most components, and the last change."""
    kept: dict[int, tuple[NDArray[Any], NDArray[Any]]] = {}
    for piece in changes.pieces():
        for row in piece:
            last = row.copy()
            worst, _ = kept.get(row[0] // window, (last, last))
            kept[row[0] // window] = last if last[1:].max() > worst[1:].max() else worst, last
    rows = [row for worst, last in kept.values() for row in ((last,) if worst is last else (worst, last))]
    return np.array(rows, dtype=np.int64).reshape(-1, changes.shape[1])


def fewer_tiles(stored: SeriesFile) -> dict[str, NDArray[Any]]:
    """Return evenly spaced versions of the discovered map's tiles, and the last version of each."""
    changes = stored["map_changes"]
    keep = np.arange(len(changes)) % max(1, math.ceil(len(changes) / _MOST_TILES)) == 0
    keep[::-1][np.unique(changes[::-1, 1:], axis=0, return_index=True)[1]] = True
    with stored.open("map_tiles") as tiles:
        parts, begin = [np.zeros((0, *tiles.shape[1:]), dtype=tiles.dtype)], 0
        for piece in tiles.pieces():
            parts.append(piece[keep[begin : begin + len(piece)]])
            begin += len(piece)
    return {"map_changes": changes[keep], "map_tiles": np.concatenate(parts)}
