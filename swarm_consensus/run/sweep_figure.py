"""The figure of a sweep: one series over time for each setting, with the rate that the graph predicts."""

from __future__ import annotations

import math
import os
import textwrap
import warnings
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.evaluation.law_plots import predicted_decay
from swarm_consensus.evaluation.paper import COLUMN, FORMATS, save_figure
from swarm_consensus.evaluation.plots import BLACK, PALETTE
from swarm_consensus.run.own_results import may_replace, note_written
from swarm_consensus.run.settings import label
from swarm_consensus.run.sweep_metrics import Arrays
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.whole_file import replacing

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure

SCALES = ("log", "linear")
_DEFAULTS = ("disagreement", "formation_error", "cohesion")  # the first that all runs have is drawn
_LOGARITHMIC = ("disagreement", "formation_error")
_LABELS = {
    "disagreement": "disagreement (m)",
    "formation_error": "formation error (m)",
    "cohesion": "cohesion radius (m)",
    "goal": "mean distance to the goal (m)",
    "separation": "smallest separation (m)",
    "link": "longest maintained link (m)",
    "lambda2": "algebraic connectivity",
}
_MARKERS = "os^Dv"  # with the seven colours, each setting has a pair of its own
_MOST_CURVES = 20
_POINTS = 600  # per curve, at most
_DECADES = 6  # of a logarithmic axis, at most: smaller values are mostly round-off
_HEIGHT, _LEGEND_ROW = 2.3, 0.135  # inches
_LETTERS = 58  # in a row of the legend
_DASHED: Any = {"linewidth": 0.8, "dashes": (4, 3)}
_STYLE: Any = {
    "font.size": 8,
    "legend.fontsize": 7,
    "text.usetex": False,
    "axes.formatter.min_exponent": 4,  # 0.01 and 2, not powers of ten
    "axes.spines.top": False,
    "axes.spines.right": False,
    "axes.xmargin": 0.0,
}


@dataclass(frozen=True, slots=True)
class RunCurves:
    """What the figure needs of one run."""

    time: Array  # (k,) s
    values: dict[str, Array]  # (k,) each, by the name of the series
    rate: Array  # (4,) the series `disagreement_rate`; NaN without one


def curves_of(series: Arrays, name: str | None) -> RunCurves:
    """Thin out the series `name`, or else those of the defaults. Raises `InputError` if it cannot be drawn."""
    time = series["time"]
    known = [key for key, values in series.items() if _is_over_time(values, len(time))]
    if name is not None and name not in known:
        hint = nearest(name, known) or f"; choose from {', '.join(known)}"
        raise InputError([f"--plot-series {name}: the run has no such series with one number per tick or robot{hint}"])
    names = [each for each in _DEFAULTS if each in known] if name is None else [name]
    kept = np.unique(np.linspace(0, len(time) - 1, _POINTS).round().astype(int))
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", RuntimeWarning)  # a tick in which no robot has a value
        values = {each: np.nanmean(series[each][kept].reshape(len(kept), -1), axis=1) for each in names}
    return RunCurves(time[kept], values, series.get("disagreement_rate", np.full(4, np.nan)))


def _is_over_time(values: Array, ticks: int) -> bool:
    return values.dtype.kind in "biuf" and values.ndim in (1, 2) and len(values) == ticks


class SweepFigure:
    """Collects the curves of a sweep with the given settings, and draws them to `path`.

    `series` and `scale` are None for the defaults. Raises `InputError` if the figure could not be written.
    """

    def __init__(
        self, path: Path, settings: Sequence[Mapping[str, Any]], series: str | None, scale: str | None
    ) -> None:
        self._format = path.suffix.lower().removeprefix(".")
        if self._format not in FORMATS:
            raise InputError([f"--plot {path}: the file name must end in .pdf, .svg or .png"])
        if scale not in (None, *SCALES):
            raise InputError([f"--plot-scale is {scale!r}, must be log or linear"])
        if len(settings) > _MOST_CURVES:
            repair = "vary fewer values, or draw your own figure from --series"
            raise InputError([f"--plot shows at most {_MOST_CURVES} settings, not {len(settings)}; {repair}"])
        folder = next(each for each in path.absolute().parents if each.exists())
        if path.is_dir() or not folder.is_dir() or not os.access(folder, os.W_OK):
            raise InputError([f"--plot {path}: no file can be written there; name another one"])
        if path.exists() and not may_replace(path, None):
            raise InputError([f"--plot {path}: exists; name a new file, or delete it"])
        self.path = path
        self.series = series
        self._scale = scale
        self._labels = _short_labels(settings)
        self._runs: list[list[RunCurves]] = [[] for _ in settings]

    def add(self, number: int, curves: RunCurves) -> None:
        """Add a run of the setting with this index."""
        self._runs[number].append(curves)

    def save(self) -> None:
        """Write the file."""
        import matplotlib as mpl  # noqa: PLC0415 - slow to import

        self.path.parent.mkdir(parents=True, exist_ok=True)
        with mpl.rc_context(_STYLE), replacing(self.path) as partial:
            save_figure(self.draw(), partial, self._format)
        note_written(self.path)

    def draw(self) -> Figure:
        """Return the figure."""
        from matplotlib.figure import Figure  # noqa: PLC0415 - slow to import
        from matplotlib.lines import Line2D  # noqa: PLC0415

        everyone = [run for runs in self._runs for run in runs]
        name = self.series or next(each for each in _DEFAULTS if all(each in run.values for run in everyone))
        figure = Figure(layout="constrained")
        axes = figure.add_subplot()
        entries: list[tuple[Any, str]] = []
        predictions = []
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", RuntimeWarning)  # statistics of values that no seed has
            for number, runs in enumerate(self._runs):
                if not runs:
                    absent = ": ".join(filter(None, (self._labels[number], "no run finished")))
                    entries.append((Line2D([], [], linestyle="none"), textwrap.fill(absent, _LETTERS)))
                    continue
                line = _draw_setting(axes, number, runs, name)
                rates = np.array([run.rate if name == "disagreement" else np.full(4, np.nan) for run in runs])
                predicted, measured = np.nanmean(rates[:, :2], axis=0)
                entries.append((line, _with_rates(self._labels[number], predicted, measured)))
                if np.isfinite(predicted):
                    predictions.append((line, predicted, np.nan_to_num(np.nanmedian(rates[:, 2]))))
        _scale_axis(axes, self._scale or ("log" if name in _LOGARITHMIC else "linear"))
        for prediction in predictions:
            _draw_prediction(axes, *prediction)
        if predictions:
            entries.append((Line2D([], [], color=BLACK, **_DASHED), "decay at the predicted rate"))
        axes.set_xlim(left=0.0)
        axes.set_xlabel("time (s)")
        axes.set_ylabel(_LABELS.get(name, name), parse_math=False)
        axes.grid(color="0.9", linewidth=0.5)
        axes.set_axisbelow(True)
        counts = sorted({len(runs) for runs in self._runs if runs})
        seeds = f"{counts[0]} to {counts[-1]}" if len(counts) > 1 else str(sum(counts))
        _add_legend(figure, entries, f"median and range of {seeds} seeds" if sum(counts) > 1 else None)
        return figure


def _short_labels(settings: Sequence[Mapping[str, Any]]) -> list[str]:
    """Name each setting by the keys that vary, without their sections unless that is ambiguous."""
    varied = [key for key, first in settings[0].items() if any(each[key] != first for each in settings)]
    names = [key.rpartition(".")[2] for key in varied]
    if len(set(names)) < len(names):
        names = varied
    return [label({name: each[key] for name, key in zip(names, varied, strict=True)}) for each in settings]


def _with_rates(setting: str, predicted: float, measured: float) -> str:
    pairs = ("predicted", predicted), ("measured", measured)
    rates = ", ".join(f"{kind} {value:#.3g}/s" for kind, value in pairs if np.isfinite(value))
    text = ": ".join(filter(None, (setting, rates))) or "simulation"
    if len(text) <= _LETTERS:
        return text
    return "\n".join(filter(None, (*textwrap.wrap(setting, _LETTERS), rates)))


def _draw_setting(axes: Axes, number: int, runs: Sequence[RunCurves], name: str) -> Any:
    """Draw the median and the range over the seeds, and return the median's line."""
    time = runs[0].time
    values = np.array([run.values[name] for run in runs], dtype=float)
    values[np.isinf(values)] = np.nan
    colour = PALETTE[number % len(PALETTE)]
    axes.fill_between(time, np.nanmin(values, axis=0), np.nanmax(values, axis=0), color=colour, alpha=0.2, linewidth=0)
    marks: dict[str, Any] = {
        "marker": _MARKERS[number % len(_MARKERS)],
        "markersize": 3,
        "markevery": (0.03 * (number % len(_MARKERS)), 0.15),
    }
    return axes.plot(time, np.nanmedian(values, axis=0), color=colour, linewidth=1.3, **marks)[0]


def _draw_prediction(axes: Axes, line: Any, rate: float, start: float) -> None:
    """Draw a decay at a rate, 1/s, from the first value of a median's line after `start`, s, in a darker colour."""
    from matplotlib.colors import to_rgb  # noqa: PLC0415 - slow to import

    time, median = line.get_data()
    first = int(np.argmax((time >= start) & np.isfinite(median)))
    decay = predicted_decay(time, median, first, rate)[first:]
    axes.plot(time[first:], decay, color=0.5 * np.array(to_rgb(line.get_color())), **_DASHED)


def _scale_axis(axes: Axes, scale: str) -> None:
    """Fix the vertical axis to what is drawn so far. Without a positive value it is linear."""
    highest = axes.dataLim.y1
    if scale == "log" and 0.0 < highest < math.inf:
        axes.set_yscale("log")
        axes.set_ylim(max(axes.dataLim.minposy, highest / 10**_DECADES) / 1.5, 1.5 * highest)
    else:
        low, high = axes.get_ylim()
        axes.set_ylim(0.0 if axes.dataLim.y0 >= 0.0 else low, high)


def _add_legend(figure: Figure, entries: Sequence[tuple[Any, str]], title: str | None) -> None:
    """Put the legend below the axes, where it hides no data, and make room for it."""
    lines, texts = zip(*entries, strict=True)
    columns = 2 if 2 * max(map(len, texts)) + 10 <= _LETTERS else 1
    rows = math.ceil(sum(1 + text.count("\n") for text in texts) / columns) + bool(title)
    figure.set_size_inches(COLUMN, _HEIGHT + _LEGEND_ROW * rows)
    looks: dict[str, Any] = {"frameon": False, "labelspacing": 0.3, "title_fontsize": 7, "alignment": "left"}
    legend = figure.legend(lines, texts, loc="outside lower center", ncols=columns, title=title, **looks)
    for text in legend.get_texts():
        text.set_parse_math(False)  # a user's value may contain $
