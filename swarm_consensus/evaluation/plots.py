"""The pictures of the report, drawn from what lies in a run folder."""

from __future__ import annotations

import io
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, TypeAlias

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.diagram import (
    Bars,
    Curve,
    Dash,
    Diagram,
    MapLabel,
    Patch,
    Symbol,
    Symbols,
    SystemComponent,
    Threshold,
)
from swarm_consensus.evaluation.drawing import bars_svg, diagram_svg
from swarm_consensus.motion.safety.obstacles import fence_corners
from swarm_consensus.network.walls import cut_by_walls
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import blocking, distances

if TYPE_CHECKING:
    from matplotlib.axes import Axes

# Okabe and Ito's palette: told apart also by the colour blind
BLUE, ORANGE, GREEN, RED, GREY = "#0072B2", "#E69F00", "#009E73", "#D55E00", "#7f7f7f"
BLACK = "#1a1a1a"
PALETTE = (BLUE, ORANGE, GREEN, RED, "#CC79A7", "#56B4E9", BLACK)
MARKERS: Mapping[str, Symbol] = {"multirotor": "circle", "rover": "square"}  # no meaning by colour alone
MOST_NAMED = 12  # robots in a legend
MOST_ON_MAP = 30  # robots whose names stand at the ends of their paths
Series = Mapping[str, Any]
Picture: TypeAlias = "Diagram | Bars | Callable[[Axes], None]"
"""A diagram, bars, or a function that draws on axes of matplotlib."""

_WALL, _DOCK = "#d9d9d9", "#d7efe6"
_BOUNDS: tuple[Dash, ...] = ("dashed", "dotted")
_INCH = 100.0  # px
# text stays text, in the reader's font; the salt makes two drawings of one run equal to the byte
_SVG: Any = {"svg.fonttype": "none", "svg.hashsalt": "swarm_consensus", "text.parse_math": False}  # units may have $


def svg(picture: Picture, width: float = 5.2, height: float = 2.7) -> str:
    """Return a picture as SVG; width and height in inches."""
    if isinstance(picture, Diagram):
        return diagram_svg(picture, _INCH * width, _INCH * height)
    if isinstance(picture, Bars):
        return bars_svg(picture, _INCH * width)
    return _by_matplotlib(picture, width, height)


def _by_matplotlib(draw: Callable[[Axes], None], width: float, height: float) -> str:
    import matplotlib as mpl  # noqa: PLC0415 - takes longer to load than all other pictures to draw
    from matplotlib.figure import Figure  # noqa: PLC0415

    text = io.StringIO()
    with mpl.rc_context(_SVG):
        figure = Figure(figsize=(width, height), layout="constrained")
        axes = figure.add_subplot()
        axes.spines[["top", "right"]].set_visible(False)
        axes.grid(alpha=0.25)
        draw(axes)
        figure.savefig(text, format="svg", metadata={"Date": None})
    return text.getvalue()[text.getvalue().index("<svg") :]


def ground_plan(scenario: Scenario, series: Series) -> Diagram:
    """Paths over the map: starts hollow, ends filled, the dead crossed out, goals as stars, radio links at the end."""
    mission = scenario.mission
    goals = [*mission.goals_m.values(), *([mission.goal_m] if mission.goal_m else [])]
    goals += [place for route in mission.routes_m.values() for place in route]
    goals += [[x, y] for _, _, x, y in series.get("sent", ()) if np.isfinite(x)]
    parts: list[SystemComponent] = [Patch(fence_corners(scenario.bounds_m), GREY, dash="dashed")]
    parts += [Patch(np.array([c[:2] for c in each.polygon_m]), GREY, _WALL) for each in scenario.obstacles]
    parts += [Patch(_circle(dock.position_m, dock.reach_m), GREEN, _DOCK, "dotted") for dock in scenario.docks]
    parts.append(_links(scenario, series))
    parts += _paths(scenario, series)
    if goals:
        x, y = np.array([goal[:2] for goal in goals]).T
        parts.append(Symbols(x, y, "star", RED, 6.0, label="goal"))
    return Diagram("x, m", "y, m", parts, plan=True)


def _dead(series: Series) -> Any:
    """Who had no power at the last tick, (n,)."""
    return np.isnan(series["goal"][-1])


def final_links(scenario: Scenario, series: Series) -> list[tuple[int, int]]:
    """Pairs of living robots in reach of each other at the last tick, in sight where walls block the radio."""
    position: Array = series["path"][-1]
    alive = ~_dead(series)
    linked = np.triu((distances(position) <= scenario.radio.range_m) & alive & alive[:, None], 1)
    first, second = np.nonzero(linked)
    walls = [(wall.polygon, wall.height) for wall in blocking(scenario)]
    seen = ~cut_by_walls(position[first], position[second], walls)
    return list(zip(first[seen].tolist(), second[seen].tolist(), strict=True))


def looks_of(scenario: Scenario) -> dict[str, tuple[str, Symbol]]:
    """Return colour and marker of each vehicle that takes part; the two that need no description keep theirs."""
    names = sorted({robot.vehicle for robot in scenario.robots})
    colours = {"multirotor": BLUE, "rover": ORANGE}
    left = [colour for colour in PALETTE if colour not in (*(colours[name] for name in names if name in colours), RED)]
    others = [name for name in names if name not in colours]
    colours |= {name: left[place % len(left)] for place, name in enumerate(others)}
    return {name: (colours[name], MARKERS[model_of(scenario, name).kind]) for name in names}


def _links(scenario: Scenario, series: Series) -> Curve:
    """Radio links at the end, as one line with gaps."""
    ends = series["path"][-1][np.array(final_links(scenario, series), dtype=int).reshape(-1, 2)]
    x, y = (np.column_stack([ends[..., axis], np.full(len(ends), np.nan)]).ravel() for axis in (0, 1))
    return Curve(x, y, GREY, width=0.7, opacity=0.5, label="radio link")


def _paths(scenario: Scenario, series: Series) -> Iterator[SystemComponent]:
    kinds = {robot.name: robot.vehicle for robot in scenario.robots}
    dead, looks = _dead(series), looks_of(scenario)
    robots = [looks[kinds[str(name)]] for name in series["names"]]
    x, y = series["path"][..., 0], series["path"][..., 1]
    for index, (name, (colour, _)) in enumerate(zip(series["names"], robots, strict=True)):
        yield Curve(x[:, index], y[:, index], colour, opacity=0.65, title=str(name))
    for look in dict.fromkeys(robots):
        alike = np.array([each == look for each in robots])
        yield Symbols(x[0, alike], y[0, alike], look[1], look[0], 3.5, hollow=True)
        alive = alike & ~dead
        yield Symbols(x[-1, alive], y[-1, alive], look[1], look[0], 4.5)
    if len(robots) <= MOST_ON_MAP:
        for east, north, name in zip(x[-1].tolist(), y[-1].tolist(), series["names"].tolist(), strict=True):
            yield MapLabel(east, north, name)
    for vehicle, (colour, marker) in looks.items():
        yield Symbols((), (), marker, colour, label=vehicle)
    yield Symbols((), (), "circle", GREY, hollow=True, label="start")
    if dead.any():
        yield Symbols(x[-1, dead], y[-1, dead], "cross", BLACK, 5.0, label="dead")


def _circle(centre: Sequence[float], radius: float) -> Array:
    turn = np.linspace(0.0, 2.0 * np.pi, 48, endpoint=False)
    return np.array(centre[:2]) + radius * np.stack([np.cos(turn), np.sin(turn)], axis=1)


def of_each_robot(series: Series, values: Array) -> list[SystemComponent]:
    """Return a line for each robot of values (t, n), named in the legend if there are few, else under the pointer."""
    named = len(series["names"]) <= MOST_NAMED
    return [
        Curve(
            series["time"],
            values[:, index],
            PALETTE[index % len(PALETTE)],
            "solid" if index < len(PALETTE) else "dashed",
            label=str(name) if named else "",
            title=str(name),
        )
        for index, name in enumerate(series["names"])
    ]


def over_time(series: Series, key: str, label: str, bounds: Sequence[tuple[float, str]] = ()) -> Diagram:
    """One value over time, with the bounds it must keep, each a value and what it is.

    Where there is nothing to measure (no pair: infinite; no held link: 0 m) there is no line.
    """
    values = np.asarray(series[key], dtype=float)
    values = np.where(values == 0.0, np.nan, values) if key == "link" else values
    kept: list[SystemComponent] = [
        Threshold(bound, RED, dash, f"{what}, {bound:g} m")
        for (bound, what), dash in zip(bounds, _BOUNDS, strict=False)
    ]
    return Diagram("time, s", label, [Curve(series["time"], values, BLUE), *kept], limits=(0.0, None))


def separation(series: Series, bounds: Sequence[tuple[float, str]]) -> Diagram:
    """Smallest distance of two living robots, with a cross for each contact, also with what is no robot."""
    diagram, times = over_time(series, "separation", "m", bounds), series["contact"]
    if not len(times):
        return diagram
    return replace(diagram, parts=[*diagram.parts, Symbols(times, np.zeros(len(times)), "x", RED, label="contact")])


def goal_distance(series: Series) -> Diagram:
    """Distance to the goal, a line for each robot."""
    return Diagram("time, s", "distance to goal, m", of_each_robot(series, series["goal"]), limits=(0.0, None))


def altitudes(series: Series, floor: float) -> Diagram:
    """True altitude, a line for each robot, with the lower end of the altitude band, m."""
    band = Threshold(floor, RED, "dashed", f"lowest flight altitude, {floor:g} m")
    return Diagram("time, s", "altitude, m", [*of_each_robot(series, series["path"][..., 2]), band], limits=(0.0, None))


def frames(counts: Mapping[str, int]) -> Bars:
    """Frames by what became of them."""
    shown = {cause: number for cause, number in counts.items() if cause != "sent" and number}
    return Bars(
        f"frames, of {counts.get('sent', 0):,} sent to one robot each",
        [cause.replace("_", " ") for cause in shown],
        [*shown.values()],
        [GREEN if cause == "delivered" else ORANGE for cause in shown],
        numbers=True,
    )


def held_back(series: Series) -> Diagram:
    """How many robots each kind of limit holds back."""
    kinds = [key for key in series if key.startswith("active_") and series[key].any()]
    lines = [
        Curve(
            series["time"],
            series[kind],
            PALETTE[index % len(PALETTE)],
            "solid" if index < len(PALETTE) else "dashed",
            label=kind.removeprefix("active_"),
        )
        for index, kind in enumerate(kinds)
    ]
    return Diagram("time, s", "robots held back", lines, limits=(0.0, None), whole=True)
