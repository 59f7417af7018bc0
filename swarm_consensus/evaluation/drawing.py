"""Renders the plots of the report as inline SVG, with matplotlib.

A plot is a function that draws on the axes that it is given. matplotlib is imported only when one is rendered, since
an on-board install does not have it. Margins are fixed: automatic layout would draw each plot twice.
"""

from __future__ import annotations

import io
import math
import re
import warnings
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, TypeAlias

import numpy as np

from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure

Plot: TypeAlias = "Callable[[Axes], object]"

_LEFT, _BELOW, _EDGE = 0.68, 0.42, 0.12  # inches: margins for the axis labels, and on the other two sides
LETTER, _ROW = 0.066, 0.17  # inches: typical width of a character, and height of a legend row
NARROW = 4.0  # inches: a figure of less width is one column of a paper
_LOG_RANGE = 1e-6  # relative to the largest value: a logarithmic axis clips smaller values, which are mostly round-off
_HOVER = "hover:"  # prefix of the SVG id of a line that has a tooltip
_STYLE: Any = {
    "svg.fonttype": "none",  # text stays text, in the reader's font
    "svg.hashsalt": "swarm_consensus",  # the same run gives the same bytes
    "figure.autolayout": False,
    "figure.constrained_layout.use": False,
    "font.size": 8.25,
    "font.sans-serif": ["DejaVu Sans"],
    "lines.linewidth": 1.0,
    "axes.axisbelow": True,
    "axes.edgecolor": "#7f7f7f",
    "axes.spines.top": False,
    "axes.spines.right": False,
    "axes.titley": 1.0,  # automatic placement would lay out all tick labels again
    "axes.xmargin": 0.0,
    "axes.grid": True,
    "grid.color": "#7f7f7f",
    "grid.alpha": 0.2,
    "xtick.bottom": False,
    "ytick.left": False,
    "xtick.major.size": 0.0,
    "ytick.major.size": 0.0,
}


@dataclass(frozen=True, slots=True)
class ReportFigure:
    """A plot of the report."""

    name: str  # of its file, without a suffix
    caption: str
    plot: Plot
    size: tuple[float, ...] = ()  # inches: width and height of one that fills a row of the report
    needs_width: bool = False  # it is unreadable in one column of a paper
    is_map: bool = False  # its axes have equal scales, so its width decides its height


@contextmanager
def plain_text() -> Iterator[None]:
    """Draw the text that is created in this context as it is written: users' names and units may contain ``$``."""
    import matplotlib as mpl  # noqa: PLC0415

    with mpl.rc_context({"text.parse_math": False, "text.usetex": False}), warnings.catch_warnings():
        warnings.filterwarnings("ignore", "Glyph .* missing from")  # a browser has its own fonts
        yield


@contextmanager
def figure_of(plot: Plot, width: float, height: float) -> Iterator[Figure]:
    """Draw a plot on a new figure, with its size in inches. Render it inside the context, where the style applies."""
    import matplotlib as mpl  # noqa: PLC0415
    from matplotlib.figure import Figure  # noqa: PLC0415
    from matplotlib.transforms import offset_copy  # noqa: PLC0415

    with mpl.rc_context(_STYLE), plain_text():
        figure = Figure(figsize=(width, height))
        figure.subplots_adjust(_LEFT / width, _BELOW / height, 1.0 - _EDGE / width, 1.0 - _EDGE / height)
        axes = figure.add_subplot()
        axes.locator_params(nbins=6, steps=[1, 2, 5, 10])
        plot(axes)
        _legend(figure, axes)
        axes.xaxis.set_label_coords(0.5, 0.0, offset_copy(axes.transAxes, figure, y=-0.22))
        axes.yaxis.set_label_coords(0.0, 0.5, offset_copy(axes.transAxes, figure, x=-0.5))
        yield figure


def svg(plot: Plot, width: float = 5.4, height: float = 2.8) -> str:
    """Return a plot as an ``<svg>`` element with a transparent background; width and height in inches."""
    from matplotlib.backends.backend_svg import FigureCanvasSVG  # noqa: PLC0415

    text = io.StringIO()
    with figure_of(plot, width, height) as figure:
        for background in (figure.patch, *(axes.patch for axes in figure.axes)):
            background.set_visible(False)
        canvas: Any = FigureCanvasSVG(figure)
        canvas.print_svg(text, metadata=dict.fromkeys(("Date", "Creator", "Format", "Type")))
        for axes in figure.axes:  # a figure is a reference cycle, and would keep its points until the next collection
            for line in axes.get_lines():
                line.set_data([], [])
                line.recache()
    image = text.getvalue()[text.getvalue().index("<svg") :]
    image = re.sub(rf"""<g id=(["']){_HOVER}(.*?)\1>""", r"<g><title>\2</title>", image)
    image = re.sub(r'<g id="[^"]*"', "<g", image)  # the plots of a page would repeat these ids
    return re.sub(r'<path d="[^"]*"', lambda path: re.sub(r"(?<=\.\d\d)\d+|\n", "", path[0]), image)


def _legend(figure: Figure, axes: Axes) -> None:
    """Put the legend above the axes, where it hides no data, and crop the figure to the height of a map."""
    handles, labels = axes.get_legend_handles_labels()
    width, height = figure.get_size_inches()
    top = _EDGE
    beside, below = (_LEFT, _BELOW) if axes.axison else (_EDGE, _EDGE)
    if labels:
        left = beside if width >= NARROW else _EDGE
        columns = _columns(labels, width - left)
        top += _ROW * math.ceil(len(labels) / columns)
        spacing: Any = {"borderaxespad": 0.0, "columnspacing": 1.0, "handletextpad": 0.5, "labelspacing": 0.4}
        corner = (left / width, 1.0)
        figure.legend(handles, labels, loc="upper left", bbox_to_anchor=corner, ncols=columns, frameon=False, **spacing)
    if axes.get_aspect() == 1.0:
        height = min(height, top + below + max(1.0, (width - beside - _EDGE) * axes.get_data_ratio()))
    elif width < NARROW:  # a long legend would leave no room for the data
        height += max(0.0, top - _EDGE - 2 * _ROW)
    figure.set_figheight(height)
    figure.subplots_adjust(None if axes.axison else _EDGE / width, below / height, top=1.0 - top / height)


def _columns(labels: Sequence[str], width: float) -> int:
    """Return the largest number of columns with which a legend fits into a width in inches, at least 1."""
    widths = [0.42 + LETTER * len(label) for label in labels]
    counts = range(len(labels), 1, -1)
    return next((count for count in counts if sum(map(max, np.array_split(widths, count))) <= width), 1)


def tooltip(text: str) -> str:
    """Return the `gid` that makes a line show a text under the mouse pointer."""
    return _HOVER + text


def place_labels(points: Array, sizes: Array, bounds: Array, marker: float) -> tuple[Array, Array]:
    """Put each label at the free position nearest to its point, or where it overlaps least.

    `points` and the labels' `sizes` have shape (n, 2), `bounds` are two corners of the picture, and `marker` is the
    radius to keep free around each point. Returns the labels' centres and the ends of their leader lines, (n, 2) each.
    """
    angle = np.linspace(0.0, 2.0 * np.pi, 24, endpoint=False)
    gaps = marker * np.repeat(np.arange(1.5, 30.0), len(angle))[:, None]
    directions = np.resize(np.column_stack([np.cos(angle), np.sin(angle)]), (len(gaps), 2))
    to_edge = directions / np.abs(directions).max(axis=1, keepdims=True)
    centres, halves = points, np.full(points.shape, marker)  # occupied boxes: the markers, then the labels
    ends = np.empty_like(points)
    for index, half in enumerate(sizes / 2.0):
        places = points[index] + gaps * directions + half * to_edge
        overlaps = (np.abs(places[:, None] - centres) < half + halves).all(axis=2).sum(axis=1)
        outside = ((places - half < bounds[0]) | (places + half > bounds[1])).any(axis=1)
        best = np.argmin(overlaps + len(centres) * outside)
        centres, halves = np.vstack([centres, places[best]]), np.vstack([halves, half])
        ends[index] = places[best] - half * to_edge[best]
    return centres[len(points) :], ends


def label_points(axes: Axes, names: Sequence[str], points: Array) -> None:
    """Name the points (n, 2) of a map and fix its limits. Text sizes are estimated, since measuring them is slow."""
    bounds = np.array([axes.get_xlim(), axes.get_ylim()]).T
    axes.set(xlim=bounds[:, 0], ylim=bounds[:, 1])
    size = np.divide(axes.bbox.size, axes.figure.dpi) - (0.0, _ROW)  # inches; the legend takes a row
    inch = float((np.ptp(bounds, axis=0) / size).max())  # in data units
    sizes = inch * np.array([(LETTER * len(name), 0.13) for name in names])
    centres, ends = place_labels(points, sizes, bounds, 0.055 * inch)
    for name, (x, y) in zip(names, centres, strict=True):
        axes.text(x, y, name, fontsize=7.5, ha="center", va="center", zorder=4)
    leaders = np.stack([points, ends, np.full(points.shape, np.nan)], axis=1).reshape(-1, 2)  # one line with gaps
    axes.plot(*leaders.T, color="#1a1a1a", linewidth=0.4, zorder=4)


def time_axes(axes: Axes, label: str, *, from_zero: bool = True, integer: bool = False) -> None:
    """Label a plot over time. Call it after drawing, since it fixes the limits; `integer` is for counts."""
    axes.set_xlabel("time, s")
    axes.set_ylabel(label)
    begin, end = axes.get_xlim()
    axes.set_xlim(begin, end + 0.005 * (end - begin))  # the last tick is just before the end: show the end's label
    if from_zero:
        high = axes.dataLim.y1
        axes.set_ylim(0.0, 1.05 * high if 0.0 < high < math.inf else 1.0)
    if integer:
        axes.locator_params(axis="y", integer=True)


def log_plot(axes: Axes, time: Any, values: Any, colour: str, bounds: Sequence[float]) -> None:
    """Plot positive values on a logarithmic axis that spans whole decades and includes the bounds."""
    bounds = [bound for bound in bounds if bound > 0.0]
    shown = [*values[np.isfinite(values)].tolist(), *bounds] or [1.0]
    low = max(min(shown), min([_LOG_RANGE * max(shown), *(0.1 * bound for bound in bounds)]))
    first = math.floor(math.log10(low))
    last = max(first + 1, math.ceil(math.log10(max(shown))))
    axes.set_yscale("log")
    axes.set_ylim(10.0**first / 1.1, 10.0**last * 1.1)
    axes.minorticks_off()
    decades = [10.0**power for power in range(last, first - 1, -math.ceil((last - first) / 6))]
    axes.set_yticks(decades, [f"{value:g}" for value in decades])  # the default labels are mathtext
    axes.plot(time, np.maximum(values, 10.0**first), color=colour)


def bars(axes: Axes, label: str, values: dict[str, float], colours: Sequence[str]) -> Any:
    """Draw a horizontal bar for each name, resize the figure to fit, and return the bars."""
    drawn = axes.barh(range(len(values)), [*values.values()], color=colours)
    rows_of(axes, [*values], 0.21)
    axes.set(xlabel=label, xmargin=0.15)
    return drawn


def rows_of(axes: Axes, names: Sequence[str], height: float, spare: int = 0) -> None:
    """Give each name a row of a height in inches, from the top. The figure fits them and `spare` rows of a legend."""
    figure: Any = axes.figure
    figure.set_figheight(_EDGE + _BELOW + spare * _ROW + height * max(1, len(names)))
    longest = max(map(len, names), default=0)
    figure.subplots_adjust(left=min(0.6, (0.2 + LETTER * longest) / figure.get_figwidth()))
    axes.set_yticks(range(len(names)), names)
    axes.set_ylim(max(1, len(names)) - 0.5, -0.5)
    axes.yaxis.grid(visible=False)
