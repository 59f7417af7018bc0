"""Pictures of the report that show several values of the network or the motion together."""

from __future__ import annotations

from collections.abc import Iterator

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.diagram import Curve, Diagram, Period, Ribbon, SystemComponent
from swarm_consensus.evaluation.plots import BLUE, GREEN, GREY, ORANGE, RED, Series

_MOST_SPLITS = 3  # labelled; all are shaded


def connectivity(series: Series) -> Diagram:
    """Algebraic connectivity: true by radio, true by held links, and as robots tell it; shaded where there are parts.

    Those by range and sight are red, and grey those between which frames did not pass all the same. What robots
    estimate is of the held links, so the two lines over each other are of one graph.
    """
    time = series["time"]
    low, middle, high = spread(series["estimated"])
    parts: list[SystemComponent] = [
        Period(begin, end, RED, (f"{count} parts", f"C {share:.2f}") if number < _MOST_SPLITS else ())
        for number, (begin, end, count, share) in enumerate(splits(series))
    ]
    parts += [Period(begin, end, GREY, ("frames", f"in {count} parts")) for begin, end, count in unheard(series)]
    parts += [
        Ribbon(time, low, high, ORANGE, label="range over robots"),
        Curve(time, series["lambda2"], GREY, "dotted", label="radio graph, true"),
        Curve(time, series["lambda2_held"], BLUE, label="held links, true"),
        Curve(time, middle, ORANGE, "dashed", label="held links, robots' median"),
    ]
    return Diagram("time, s", "lambda2", parts, limits=(0.0, None))


def spread(estimated: Array) -> tuple[Array, Array, Array]:
    """Lowest, median and highest (t,) of the numbers that are there in each row of (t, n); NaN where none is."""
    ordered = np.sort(estimated, axis=1)  # NaN comes last
    count = np.isfinite(estimated).sum(axis=1)
    rows, last = np.arange(len(ordered)), np.maximum(count - 1, 0)
    middle = (ordered[rows, last // 2] + ordered[rows, (last + 1) // 2]) / 2.0
    return ordered[:, 0], middle, ordered[rows, last]


def splits(series: Series) -> Iterator[tuple[float, float, int, float]]:
    """Yield the times in which the living are no network: begin and end, s, parts, relative connectivity C."""
    time, parts = series["time"], series["parts"]
    for begin, end in _torn(parts):
        yield float(time[begin]), float(time[end]), int(parts[begin]), float(series["connectivity"][begin])


def unheard(series: Series) -> Iterator[tuple[float, float, int]]:
    """Yield the times in which frames do not pass between all of one network: begin and end, s, and parts."""
    time, heard = series["time"], series.get("heard_parts")  # runs of 0.1.0 have none
    if heard is None:
        return
    parts = np.where(series["parts"] > 1, 1, heard)
    for begin, end in _torn(parts):
        yield float(time[begin]), float(time[end]), int(parts[begin])


def _torn(parts: Array) -> Iterator[tuple[int, int]]:
    """Yield first row, and that after the last, of each time with one number of parts above 1."""
    turns = [0, *(np.flatnonzero(np.diff(parts)) + 1).tolist()]
    for begin, end in zip(turns, [*turns[1:], len(parts) - 1], strict=True):
        if parts[begin] > 1:
            yield begin, end


def links(series: Series) -> Diagram:
    """Links that both ends hold, and how many were formed and let go since the start."""
    time = series["time"]
    lines = [
        Curve(time, series["links"], BLUE, label="held by both ends"),
        Curve(time, np.cumsum(series["formed"]), GREEN, "dashed", label="formed so far"),
        Curve(time, np.cumsum(series["let_go"]), RED, "dotted", label="let go so far"),
    ]
    return Diagram("time, s", "links", lines, limits=(0.0, None), whole=True)


def order(series: Series) -> Diagram:
    """Mean pairwise cosine of the velocities of those who move, and the length of their mean heading."""
    lines = [
        Curve(series["time"], series["order"], BLUE, label="order: mean pairwise cosine"),
        Curve(series["time"], series["polarisation"], ORANGE, "dashed", label="polarisation"),
    ]
    return Diagram("time, s", "without unit", lines, limits=(-1.05, 1.05))
