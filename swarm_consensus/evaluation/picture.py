"""The report's map as a picture of its own, for notebooks."""

from __future__ import annotations

import io
from typing import TYPE_CHECKING

from swarm_consensus.evaluation.drawing import figure_of
from swarm_consensus.evaluation.plots import Series, ground_plan
from swarm_consensus.scenario import Scenario

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_SIZE = (6.4, 5.6)  # inches, at most
_DPI = 110


def plot(scenario: Scenario, series: Series, axes: Axes | None = None) -> Axes:
    """Draw the map on axes, or on those of a new pyplot figure. It reads ``names``, ``time``, ``path`` and ``goal``."""
    if axes is None:
        import matplotlib.pyplot as plt  # noqa: PLC0415 - selects a backend

        axes = plt.subplots(layout="constrained")[1]
    _draw(axes, scenario, series)
    axes.legend(loc="lower left", bbox_to_anchor=(0.0, 1.0), ncols=4, frameon=False, fontsize="small")
    return axes


def png(scenario: Scenario, series: Series) -> bytes:
    """Return the map as a PNG image, without touching the state of pyplot."""
    image = io.BytesIO()
    with figure_of(lambda axes: _draw(axes, scenario, series), *_SIZE) as figure:
        figure.savefig(image, format="png", dpi=_DPI, bbox_inches="tight")
    return image.getvalue()


def _draw(axes: Axes, scenario: Scenario, series: Series) -> None:
    ground_plan(axes, scenario, series)
    axes.plot([], [], " ", label=f"at {series['time'][-1]:.1f} s")
