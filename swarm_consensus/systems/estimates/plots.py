"""The report's pictures of quantities: what each robot believes, and how far they are from each other."""

from __future__ import annotations

from collections.abc import Iterator

import numpy as np

from swarm_consensus.evaluation.diagram import Curve, Dash, Diagram, SystemComponent, Threshold
from swarm_consensus.evaluation.plots import BLACK, BLUE, MOST_NAMED, PALETTE, RED, Series
from swarm_consensus.scenario import Quantity, Scenario
from swarm_consensus.systems.estimates.configuration import EXTREMES

HEADING = "Quantities"
_FLOOR = 1e-16  # of the spread on its logarithmic axis: as near as two floats near 1 can be


def pictures(scenario: Scenario, series: Series) -> Iterator[tuple[str, Diagram]]:
    """Yield the caption and the diagram of each picture; none for a run folder that has no such series."""
    for quantity in scenario.quantities:
        if f"value_{quantity.name}" not in series:
            continue
        of = f"{quantity.name}, law {quantity.law}"
        for place in range(series[f"value_{quantity.name}"].shape[2]):
            axis = f" {'xy'[place]}" if quantity.source == "position" else ""
            yield f"Quantity {of}{axis}: what each robot believes", _values(quantity, series, place)
        yield f"Quantity {of}: spread of the honest values", _spread(scenario, quantity, series)


def _values(quantity: Quantity, series: Series, place: int) -> Diagram:
    """One coordinate of a line for each robot, dashed for one that lies; dotted the mean of the true inputs."""
    names, values = series["names"], series[f"value_{quantity.name}"][:, :, place]
    lines: list[SystemComponent] = []
    for index, (name, honest) in enumerate(zip(names, series[f"honest_{quantity.name}"], strict=True)):
        title, colour = f"{name}{'' if honest else ' (lies)'}", PALETTE[index % len(PALETTE)]
        label = title if len(names) <= MOST_NAMED else ""
        dash: Dash = "solid" if honest else "dashed"
        lines.append(Curve(series["time"], values[:, index], colour, dash, label=label, title=title))
    if quantity.law not in EXTREMES:
        mean = series[f"mean_{quantity.name}"][:, place]
        lines.append(Curve(series["time"], mean, BLACK, "dotted", 2.0, label="mean of the true inputs"))
    return Diagram("time, s", quantity.unit or "value", lines)


def _spread(scenario: Scenario, quantity: Quantity, series: Series) -> Diagram:
    spread = np.maximum(series[f"spread_{quantity.name}"], _FLOOR)
    parts: list[SystemComponent] = [Curve(series["time"], spread, BLUE)]
    most, least = (table.get(quantity.name) for table in (scenario.expect.agreed_within, scenario.expect.apart_by))
    if most is not None:
        parts.append(Threshold(most, RED, label=f"at most {most:g}"))
    if least is not None:
        parts.append(Threshold(least, RED, "dotted", f"at least {least:g}"))
    return Diagram("time, s", quantity.unit or "spread", parts, logarithmic=True)
