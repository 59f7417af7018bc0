"""The report's pictures of choices: what each robot holds, how far it is from the best, and what agreeing costs it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING

import numpy as np

from swarm_consensus.evaluation.diagram import Bars, Curve, Diagram, SystemComponent, Threshold
from swarm_consensus.evaluation.plots import BLACK, BLUE, RED, Picture, Series, of_each_robot
from swarm_consensus.scenario import Choice, Scenario

if TYPE_CHECKING:
    from matplotlib.axes import Axes

HEADING = "Choices"
_FLOOR = 1e-12  # of the error on its logarithmic axis
_FLAT = 1e-9  # relative: a field that differs by less is the same everywhere


def pictures(scenario: Scenario, series: Series) -> Iterator[tuple[str, Picture]]:
    """Yield the caption and the drawing of each picture; none for a run folder that has no such series."""
    for choice in scenario.choices:
        name = choice.name
        if f"choice_{name}" not in series:
            continue
        if choice.kind == "policy":
            yield f"Choice {name}: what each robot holds", _held(choice, series)
            yield f"Choice {name}: what agreeing costs each robot at the end", _losses(choice, series)
        elif choice.kind == "power":
            yield f"Choice {name}: power drawn by each robot", _held(choice, series)
            yield f"Choice {name}: power drawn by all", _total(choice, series)
        else:
            yield f"Choice {name}: the true field", _field(choice, series, "true")
            yield f"Choice {name}: the robots' map at the end", _field(choice, series, "map")
        yield f"Choice {name}: largest distance from the central optimum", _error(scenario, choice, series)


def _held(choice: Choice, series: Series) -> Diagram:
    """A line for each robot; dotted the best, where it is one for all."""
    held = series[f"choice_{choice.name}"].reshape(len(series["time"]), len(series["names"]))
    lines = of_each_robot(series, held)
    if choice.kind == "policy":
        best = series[f"best_{choice.name}"][:, 0]
        lines.append(Curve(series["time"], best, BLACK, "dotted", 2.0, label="best for all together"))
    return Diagram("time, s", choice.unit or "value", lines)


def _losses(choice: Choice, series: Series) -> Bars:
    names = [
        f"{name}, alone {speed:.2f}"
        for name, speed in zip(series["names"], series[f"alone_{choice.name}"], strict=True)
    ]
    losses = series[f"loss_{choice.name}"].tolist()
    return Bars("cost of a metre, less that at its own best", names, losses, [BLUE] * len(names))


def _total(choice: Choice, series: Series) -> Diagram:
    total = Curve(series["time"], series[f"total_{choice.name}"], BLUE)
    limit = choice.limit_w or 0.0
    return Diagram("time, s", "W", [total, Threshold(limit, RED, label=f"limit {limit:g} W")], limits=(0.0, None))


def _field(choice: Choice, series: Series, which: str) -> Callable[[Axes], None]:
    """Lines of equal height; both pictures share their levels."""

    def draw(axes: Axes) -> None:
        places, field = series[f"places_{choice.name}"], series[f"{which}_{choice.name}"]
        true = series[f"true_{choice.name}"]
        low, high = float(true.min()), float(true.max())
        if high - low <= _FLAT * max(abs(low), abs(high)):
            high = low + 1.0  # levels must differ
        levels = np.linspace(low, high, 12)
        drawn = axes.contourf(places[..., 0], places[..., 1], field, levels=levels, cmap="viridis", extend="both")
        axes.figure.colorbar(drawn, ax=axes, label=choice.unit or "value")
        axes.plot(*series["path"][-1, :, :2].T, ".", color=RED, markersize=4)
        axes.set(xlabel="x, m", ylabel="y, m", aspect="equal")

    return draw


def _error(scenario: Scenario, choice: Choice, series: Series) -> Diagram:
    parts: list[SystemComponent] = [
        Curve(series["time"], np.maximum(series[f"choice_error_{choice.name}"], _FLOOR), BLUE)
    ]
    bound = scenario.expect.chosen_within.get(choice.name)
    if bound is not None:
        parts.append(Threshold(bound, RED, label=f"at most {bound:g}"))
    return Diagram("time, s", choice.unit or "error", parts, logarithmic=True)
