"""Plots of the report that combine several series of the network or the motion."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.drawing import time_axes
from swarm_consensus.evaluation.plots import BLUE, GREEN, GREY, ORANGE, RED, Series

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_MOST_SPLITS = 3  # partitions that get a label; all are shaded
_BAND_POINTS = 500  # matplotlib simplifies lines, but not filled areas


def connectivity(axes: Axes, series: Series) -> None:
    """Draw the algebraic connectivity of the radio graph and of the maintained links, with the robots' estimates.

    The robots estimate it for the maintained links. Partitions of the radio graph are shaded red. Periods in which
    that graph is connected but frames do not get through are shaded grey.
    """
    time = series["time"]
    periods = [
        (begin, end, RED, f"{count} parts\nC {share:.2f}" if number < _MOST_SPLITS else "")
        for number, (begin, end, count, share) in enumerate(splits(series))
    ]
    periods += [(begin, end, GREY, f"frames\nin {count} parts") for begin, end, count in unheard(series)]
    full_height = axes.get_xaxis_transform()
    for colour in dict.fromkeys(period[2] for period in periods):
        spans = [(begin, end - begin) for begin, end, each, _ in periods if each == colour]
        axes.broken_barh(spans, (0.0, 1.0), transform=full_height, facecolor=colour, alpha=0.12)
    for begin, _, _, text in periods:
        if text:
            axes.text(begin, 0.98, text, transform=full_height, fontsize=7.5, va="top")
    low, middle, high = spread(series["estimated"])
    bins = np.arange(0, len(time), -(-len(time) // _BAND_POINTS))
    band = np.fmin.reduceat(low, bins), np.fmax.reduceat(high, bins)
    axes.fill_between(time[bins], *band, color=ORANGE, alpha=0.3, linewidth=0, label="range of estimates")
    basis = "recorded" if "label" in series else "true"
    axes.plot(time, series["lambda2"], ":", color=GREY, label=f"radio graph, {basis}")
    axes.plot(time, series["lambda2_held"], color=BLUE, label=f"maintained links, {basis}")
    axes.plot(time, middle, "--", color=ORANGE, label="median estimate")
    time_axes(axes, "lambda2")


def spread(estimated: Array) -> tuple[Array, Array, Array]:
    """Return the minimum, median and maximum of each row of a (t, n) array, ignoring NaN; NaN for an empty row."""
    ordered = np.sort(estimated, axis=1)  # NaN sorts last
    count = np.isfinite(estimated).sum(axis=1)
    rows, last = np.arange(len(ordered)), np.maximum(count - 1, 0)
    middle = (ordered[rows, last // 2] + ordered[rows, (last + 1) // 2]) / 2.0
    return ordered[:, 0], middle, ordered[rows, last]


def splits(series: Series) -> Iterator[tuple[float, float, int, float]]:
    """Yield each partition of the radio graph: begin and end in s, components, and relative connectivity C."""
    time, parts = series["time"], series["parts"]
    for begin, end in _partitions(parts):
        yield float(time[begin]), float(time[end]), int(parts[begin]), float(series["connectivity"][begin])


def unheard(series: Series) -> Iterator[tuple[float, float, int]]:
    """Yield each period in which only frame loss partitions the network: begin and end in s, and components."""
    time, heard = series["time"], series.get("heard_parts")  # runs of 0.1.0 have none
    if heard is None:
        return
    parts = np.where(series["parts"] > 1, 1, heard)
    for begin, end in _partitions(parts):
        yield float(time[begin]), float(time[end]), int(parts[begin])


def _partitions(parts: Array) -> Iterator[tuple[int, int]]:
    """Yield the first row and the end row of each period with a constant number of components above 1."""
    changes = [0, *(np.flatnonzero(np.diff(parts)) + 1).tolist()]
    for begin, end in zip(changes, [*changes[1:], len(parts) - 1], strict=True):
        if parts[begin] > 1:
            yield begin, end


def links(axes: Axes, series: Series) -> None:
    """Draw the number of maintained links, and the running totals of links formed and pruned."""
    time = series["time"]
    axes.plot(time, series["links"], color=BLUE, label="maintained")
    axes.plot(time, np.cumsum(series["formed"]), "--", color=GREEN, label="formed, total")
    axes.plot(time, np.cumsum(series["let_go"]), ":", color=RED, label="pruned, total")
    time_axes(axes, "links", integer=True)


def order(axes: Axes, series: Series) -> None:
    """Draw the mean pairwise cosine of the moving robots' velocities, and the length of their mean heading."""
    axes.plot(series["time"], series["order"], color=BLUE, label="order: mean pairwise cosine")
    axes.plot(series["time"], series["polarisation"], "--", color=ORANGE, label="polarisation")
    axes.set_ylim(-1.05, 1.05)
    time_axes(axes, "dimensionless", from_zero=False)
