"""The values that a motion law logs: their series, and their plots."""

from __future__ import annotations

import math
from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING

import numpy as np

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.drawing import ReportFigure, time_axes
from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.evaluation.plots import Series, per_robot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from matplotlib.axes import Axes

LOG = "log/"  # the names of the series begin with this
_MOST_SERIES = 64  # of all robots' laws together
_MOST_PLOTS = 4  # of the components of one value


class LoggedValueJudge(Judge):
    """Records `Control.log` of `count` robots. A value is NaN in the ticks in which a robot has not logged it."""

    def __init__(self, count: int) -> None:
        self._count = count
        self._ticks = 0
        self._columns: dict[str, Column] = {}
        self._shapes: dict[str, tuple[int, ...]] = {}
        self._left_out = ""  # why the first value was not recorded

    def look(self, record: TickRecord) -> None:
        rows = {name: self._absent(name) for name in self._columns}
        for robot, status in enumerate(record.status):
            for name, (shape, numbers) in () if status is None or status.law is None else status.law.log.items():
                if name not in rows and len(rows) < _MOST_SERIES:
                    self._begin(name, shape)
                    rows[name] = self._absent(name)
                if self._shapes.get(name) == shape and len(numbers) == math.prod(shape):
                    rows[name][robot] = np.array(numbers, dtype=float).reshape(shape)
                elif not self._left_out:
                    self._left_out = self._why_left_out(name, shape)
        for name, row in rows.items():
            self._columns[name].append(row)
        self._ticks += 1

    def _begin(self, name: str, shape: tuple[int, ...]) -> None:
        self._shapes[name] = shape
        self._columns[name] = Column(self._count, *shape)
        self._columns[name].extend([self._absent(name)] * self._ticks)

    def _absent(self, name: str) -> Array:
        return np.full((self._count, *self._shapes[name]), np.nan)

    def _why_left_out(self, name: str, shape: tuple[int, ...]) -> str:
        if name not in self._shapes:
            return f"{LOG}{name} is not recorded: the robots log more than {_MOST_SERIES} names; use the same on all"
        return f"{LOG}{name} has the shape {self._shapes[name]}, and lacks the robots that logged it as {shape}"

    def series(self) -> dict[str, Column]:
        return {f"{LOG}{name}": column for name, column in self._columns.items()}

    def notes(self) -> list[str]:
        return [self._left_out] if self._left_out else []


def log_figures(series: Series) -> Iterator[ReportFigure]:
    """Yield a figure with a line per robot for each logged number, and for the first few of an array."""
    for name in series:
        if name.startswith(LOG) and series[name].shape[:2] == (len(series["time"]), len(series["names"])):
            shown = name.removeprefix(LOG)
            for index in [*np.ndindex(series[name].shape[2:])][:_MOST_PLOTS]:
                label = f"{shown}[{', '.join(map(str, index))}]" if index else shown
                file = "-".join(("log", shown, *map(str, index)))
                yield ReportFigure(file, f"Logged: {label}", partial(_plot, series, name, index, label))


def _plot(series: Series, name: str, index: tuple[int, ...], label: str, axes: Axes) -> None:
    values = series[name][(..., *index)]
    per_robot(axes, series, np.where(np.abs(values) < 1e300, values, np.nan))
    time_axes(axes, label, from_zero=False)
