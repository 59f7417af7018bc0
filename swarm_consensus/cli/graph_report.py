"""``swarm graph``: tables and a plot of a graph's spectrum, averaging speed and Byzantine robustness."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import numpy as np
from numpy.typing import ArrayLike
from rich.console import Console
from rich.table import Table
from scipy.sparse.csgraph import shortest_path

from swarm_consensus.cli.graph_source import NamedGraph
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.drawing import plain_text
from swarm_consensus.evaluation.plots import BLUE, GREY, ORANGE, RED
from swarm_consensus.graph import Robustness, components, robustness
from swarm_consensus.graph.topology import checked
from swarm_consensus.graph.weights import Spectrum, spectral_report
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure

FORMATS = (".svg", ".png", ".pdf")
_NAMED = 40  # largest number of nodes that the plot labels
_ROUNDS = 200


def report(
    graph: NamedGraph, source: str, console: Console, *, tolerance: float = 1e-3, draw: Path | None = None
) -> None:
    """Print the report of a graph and, if `draw` names a file, plot it in the format of that file's suffix.

    `source` names the graph in messages. Averaging counts as converged when the fraction `tolerance`, in (0, 1), of the
    initial error remains. Raises `InputError` if the graph is disconnected, or if the plot cannot be written.
    """
    if draw is not None and draw.suffix.lower() not in FORMATS:
        raise InputError([f"--draw is '{draw}', must end in {', '.join(FORMATS)}"])
    parts = components(graph.adjacency)
    if parts.any():
        first, other = graph.names[0], graph.names[int((parts > 0).argmax())]
        problem = f"the graph has {parts.max() + 1} connected components; no path leads from {first} to {other}"
        if graph.position is None and np.count_nonzero(parts == parts[0]) <= 2 < len(parts):
            problem += "; if the first line is a title, remove it, and if it is a header, write source,target"
        raise InputError([f"{source}: {problem}"])
    result, robust = spectral_report(graph.adjacency, tolerance), robustness(graph.adjacency)
    console.print(properties_table(graph, result, robust))
    console.print(rates(result))
    if draw is not None:
        _write(graph, result, draw)
        console.print(f"Plot: {draw}", highlight=False, soft_wrap=True)


def properties_table(graph: NamedGraph, result: Spectrum, robust: Robustness) -> Table:
    """Return the size, spectrum and robustness of the graph, one property per row."""
    table = Table("graph", "", title=graph.title, show_header=False, title_justify="left")
    table.add_row("nodes, links", f"{result.nodes}, {result.links}")
    table.add_row("Laplacian eigenvalues", _ends(result.eigenvalues))
    table.add_row("algebraic connectivity", f"{result.connectivity:.6g}")
    table.add_row("condition number", f"{result.condition:.6g}")
    if result.best_link is None:
        table.add_row("best added link", "none: no single link raises the connectivity")
    else:
        ends = f"{graph.names[result.best_link.first]} - {graph.names[result.best_link.second]}"
        table.add_row("best added link", f"{ends}: connectivity {result.best_link.connectivity:.6g}")
    known = f"{robust.r}" if robust.r == robust.r_at_most else f"at least {robust.r}, at most {robust.r_at_most}"
    table.add_row("robustness r", known)
    if robust.weakest is not None:
        groups = " | ".join(_some([graph.names[node] for node in group]) for group in robust.weakest)
        table.add_row("weakest two groups", groups)
    proved = "" if robust.exact else " proved"
    table.add_row("Byzantine nodes tolerated, in total", f"{robust.liars}{proved}")
    table.add_row("Byzantine nodes tolerated, per neighbourhood", f"{robust.liars_per_neighbourhood}{proved}")
    return table


def rates(result: Spectrum) -> Table:
    """Return the convergence rate of averaging under each weight rule."""
    title = f"rounds to reduce the error to {result.tolerance:g}"
    table = Table("weights", title=title, title_justify="left")
    for heading in ("rho", "plain", "two-register", "Chebyshev"):
        table.add_column(heading, justify="right")
    for each in result.convergence:
        rounds = (each.plain, each.two_register, each.chebyshev)
        table.add_row(each.rule, f"{each.rho:.6f}", *("never" if k is None else str(k) for k in rounds))
    return table


def plot_graph(graph: NamedGraph, result: Spectrum) -> Figure:
    """Plot the graph, with the best link to add dashed, next to its Laplacian eigenvalues."""
    from matplotlib.figure import Figure  # noqa: PLC0415 - slow to import

    figure = Figure(figsize=(9.0, 4.5), layout="constrained")
    left, right = figure.subplots(1, 2, width_ratios=(2, 1))
    _draw_graph(left, graph, result)
    right.plot(np.arange(1, result.nodes + 1), result.eigenvalues, ".", color=BLUE)
    if result.nodes > 1:
        right.plot(2, result.connectivity, "o", color=ORANGE, label=f"connectivity {result.connectivity:.4g}")
        right.legend(fontsize=8, frameon=False)
    right.xaxis.get_major_locator().set_params(integer=True)
    right.set(xlabel="number", ylabel="Laplacian eigenvalue")
    right.spines[["top", "right"]].set_visible(False)
    right.grid(alpha=0.25)
    return figure


def _draw_graph(axes: Axes, graph: NamedGraph, result: Spectrum) -> None:
    from matplotlib.collections import LineCollection  # noqa: PLC0415

    xy = layout(graph.adjacency) if graph.position is None else graph.position
    first, second = np.nonzero(np.triu(graph.adjacency))
    axes.add_collection(LineCollection(list(np.stack([xy[first], xy[second]], axis=1)), colors=GREY, linewidths=0.8))
    if result.best_link is not None:
        x, y = xy[[result.best_link.first, result.best_link.second]].T
        axes.plot(x, y, "--", color=RED, linewidth=1.4, label="best added link")
        axes.legend(fontsize=8, frameon=False, loc="upper left")
    axes.plot(xy[:, 0], xy[:, 1], "o", color=BLUE, markersize=6)
    if result.nodes <= _NAMED:
        for name, spot in zip(graph.names, xy, strict=True):
            axes.annotate(name, spot, xytext=(4, 4), textcoords="offset points", fontsize=7)
    axes.set_aspect("equal")
    axes.margins(0.1)
    axes.set_title(graph.title, fontsize=9)
    if graph.position is None:
        axes.set_axis_off()
    else:
        axes.set(xlabel="x, m", ylabel="y, m")


def _write(graph: NamedGraph, result: Spectrum, path: Path) -> None:
    metadata = {"Date": None} if path.suffix.lower() == ".svg" else None
    try:
        with plain_text():
            plot_graph(graph, result).savefig(path, metadata=metadata, dpi=150)
    except OSError as error:
        raise InputError([f"--draw {path}: {(error.strerror or str(error)).lower()}"]) from None


def _ends(values: Array) -> str:
    """Format the values, eliding the middle of a long list."""
    shown = [f"{value:.4g}" for value in values]
    return ", ".join(shown if len(shown) <= 8 else [*shown[:4], "...", *shown[-2:]])


def _some(names: list[str]) -> str:
    return ", ".join(names if len(names) <= 8 else [*names[:7], f"and {len(names) - 7} more"])


def layout(adjacency: ArrayLike) -> Array:
    """Return 2-D positions, shape (n, 2), whose distances approximate the hop distances of a connected graph.

    Minimises the stress, sum (|x_i - x_j| - d_ij)^2 / d_ij^2, by majorisation from a circle. The result is
    deterministic.

    References
    ----------
    E. Gansner, Y. Koren and S. North, "Graph drawing by stress majorization", GD 2004.
    """
    matrix = checked(adjacency)
    count = len(matrix)
    if count < 2:
        return np.zeros((count, 2))
    hops = np.asarray(shortest_path(matrix > 0.0, unweighted=True))
    np.fill_diagonal(hops, 1.0)
    angle = 2.0 * np.pi * np.arange(count) / count
    position = hops.max() / 2.0 * np.stack([np.cos(angle), np.sin(angle)], axis=1)
    weight = 1.0 / hops**2
    np.fill_diagonal(weight, 0.0)
    inverse = np.linalg.pinv(np.diag(weight.sum(axis=1)) - weight)
    for _ in range(_ROUNDS):
        offset = position[:, None] - position[None]
        pull = weight * hops / np.maximum(np.sqrt((offset**2).sum(axis=-1)), 1e-9)
        np.fill_diagonal(pull, 0.0)
        position = inverse @ (np.diag(pull.sum(axis=1)) - pull) @ position
    return np.asarray(position)
