"""A run as a matplotlib animation, which a notebook plays."""

from __future__ import annotations

import math

import numpy as np
from matplotlib.animation import FuncAnimation
from matplotlib.backends.backend_agg import FigureCanvasAgg
from matplotlib.figure import Figure

from swarm_consensus.evaluation import plots
from swarm_consensus.evaluation.drawing import plain_text
from swarm_consensus.evaluation.fleet import site_paths
from swarm_consensus.evaluation.plots import GREY, Series
from swarm_consensus.scenario import Scenario

MOST_FRAMES = 80
_FRAME_MS = 100
_TRAIL_FRAMES = 15
_SIZE, _DPI = (6.4, 4.8), 80  # inches


class RunAnimation(FuncAnimation):
    """The robots from above, with their recent paths. Use ``save("run.gif")`` for a file."""

    def __init__(self, scenario: Scenario, series: Series) -> None:
        self._time, self._paths = series["time"], site_paths(series)[..., :2]
        self._stride = max(math.ceil(len(self._time) / MOST_FRAMES), 1)
        self._edges = plots.law_edges(scenario, series)
        figure = Figure(_SIZE, _DPI)
        FigureCanvasAgg(figure)
        axes = self._axes = figure.add_subplot()
        with plain_text():
            plots.geofence(axes, scenario)
            plots.obstacles(axes, scenario)
            plots.goals(axes, scenario)
        plots.frame_motion(axes, scenario, series)
        axes.set(xlabel="x, m", ylabel="y, m", aspect="equal")
        colours = plots.robot_colours(self._paths.shape[1])
        (self._graph,) = axes.plot([], [], color=GREY, linewidth=0.6)
        self._trails = [axes.plot([], [], color=colour, alpha=0.6)[0] for colour in colours]
        self._robots = axes.scatter(self._paths[0, :, 0], self._paths[0, :, 1], c=colours, edgecolors="white", zorder=3)
        rows = [*range(0, len(self._time) - 1, self._stride), len(self._time) - 1]
        super().__init__(figure, self._show, rows, interval=_FRAME_MS)

    def _show(self, row: int) -> None:
        recent = self._paths[max(row - _TRAIL_FRAMES * self._stride, 0) : row + 1]
        for robot, trail in enumerate(self._trails):
            trail.set_data(*recent[:, robot].T)
        self._graph.set_data(*plots.segments(recent[-1], self._edges).T)
        self._robots.set_offsets(np.ma.masked_invalid(recent[-1]))
        self._axes.set_title(f"{self._time[row]:.1f} s")

    def _repr_html_(self) -> str:
        return self.to_jshtml(default_mode="once")
