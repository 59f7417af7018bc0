"""The plots of the report. Each function draws on matplotlib axes, from the series of a run folder."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import chain
from typing import TYPE_CHECKING, Any

import numpy as np

from swarm_consensus.evaluation.drawing import NARROW, bars, label_points, time_axes, tooltip
from swarm_consensus.evaluation.drawn_links import backbone, link_lengths_at
from swarm_consensus.evaluation.extensions import marks_of
from swarm_consensus.evaluation.fleet import site_paths
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.ground import terrain_of
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.placement import distances
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from matplotlib.axes import Axes

# Okabe and Ito's palette, which colour-blind readers can distinguish. page/report.css maps some for dark mode.
BLUE, ORANGE, GREEN, RED, GREY = "#0072B2", "#E69F00", "#009E73", "#D55E00", "#7f7f7f"
BLACK = "#1a1a1a"
PALETTE = (BLUE, ORANGE, GREEN, RED, "#CC79A7", "#56B4E9", BLACK)
MARKERS = {"multirotor": "o", "rover": "s"}  # so that colour is not the only cue
MOST_NAMED = 12  # robots in a legend
MOST_ON_MAP = 30  # robots that are labelled at the ends of their paths
_MOST_ON_NARROW_MAP = 6
_SMALLEST_FRAME = 2.0  # m, around the paths of a law
_FEW_LINKS = 40  # up to which all are drawn
Series = Mapping[str, Any]
_WALL, _DOCK, _CONTOUR = "#d9d9d9", "#d7efe6", "#b08d57"
_UNMAPPED: dict[str, Any] = {"fc": f"{RED}30", "ec": RED, "linewidth": 0.6}


def ground_plan(axes: Axes, scenario: Scenario, series: Series) -> None:
    """Draw the map with the paths, the goals, and the law's graph or else the final radio links."""
    geofence(axes, scenario)
    obstacles(axes, scenario)
    is_narrow = axes.figure.bbox.width < NARROW * axes.figure.dpi
    room = _MOST_ON_NARROW_MAP if is_narrow else MOST_ON_MAP
    labels = zones(axes, scenario, room)
    if scenario.pedestrians:
        routes = [point for each in scenario.pedestrians for point in (*each.path_m, (np.nan, np.nan))]
        axes.plot(*np.array(routes).T, color=PALETTE[4], linestyle=":", label="pedestrian")
    for index, corners in enumerate(scenario.parking_m):
        axes.fill(*np.array(corners).T, fc=f"{BLUE}18", ec=BLUE, linestyle=":", label=None if index else "parking")
    angle = np.linspace(0.0, 2.0 * np.pi, 48)
    for dock in scenario.docks:
        x, y = dock.position_m[0] + dock.reach_m * np.cos(angle), dock.position_m[1] + dock.reach_m * np.sin(angle)
        axes.fill(x, y, facecolor=_DOCK, edgecolor=GREEN, linestyle=":")
    if edges := law_edges(scenario, series):
        lines = segments(site_paths(series)[-1, :, :2], edges)
        axes.plot(*lines.T, color=GREY, linewidth=0.7, alpha=0.7, label="graph of the law")
    else:
        _links(axes, series["path"][-1, :, :2], final_links(scenario, series))
    tasks(axes, scenario)
    places(axes, scenario)
    _paths(axes, scenario, series, 0.6 if is_narrow else 1.0)
    goals(axes, scenario, [[x, y] for _, _, x, y in series.get("sent", ()) if np.isfinite(x)])
    axes.margins(0.03)
    if "law_velocity" in series:
        frame_motion(axes, scenario, series)
    axes.locator_params(nbins=6 if is_narrow else 10)
    axes.set(xlabel="x, m", ylabel="y, m", aspect="equal")
    if len(series["names"]) <= room:
        ends = site_paths(series)[-1, :, :2]
        on_site = ~np.isnan(ends[:, 0])
        labels = [*zip(series["names"][on_site].tolist(), ends[on_site].tolist(), strict=True), *labels]
    if labels:
        label_points(axes, [text for text, _ in labels], np.array([at for _, at in labels]))


def geofence(axes: Axes, scenario: Scenario) -> None:
    """Draw the geofence, and the contour lines of the terrain."""
    axes.fill(*fence_corners(scenario.bounds_m).T, facecolor="none", edgecolor=GREY, linestyle="--")
    if (terrain := terrain_of(scenario)) is not None and np.ptp(heights := np.array(terrain.rows)) > 0.0:
        y, x = terrain.cell * np.indices(heights.shape)
        lines = axes.contour(terrain.west + x, terrain.south + y, heights, colors=_CONTOUR, linewidths=0.4)
        axes.clabel(lines, fmt="%g m", fontsize=6)


def frame_motion(axes: Axes, scenario: Scenario, series: Series) -> None:
    """Limit the axes to the surroundings of the paths and the goals."""
    points = np.concatenate((site_paths(series)[..., :2].reshape(-1, 2), np.reshape(_goal_points(scenario), (-1, 2))))
    points = points[np.isfinite(points[:, 0])]
    if len(points):
        low, high = points.min(axis=0), points.max(axis=0)
        longest = max(float(np.max(high - low)), _SMALLEST_FRAME)
        half, middle = 0.5 * np.maximum(high - low, 0.3 * longest) + 0.1 * longest, 0.5 * (low + high)
        axes.set(xlim=(middle[0] - half[0], middle[0] + half[0]), ylim=(middle[1] - half[1], middle[1] + half[1]))


def _goal_points(scenario: Scenario) -> list[Sequence[float]]:
    mission = scenario.mission
    given = [mission.goal_m or [], *mission.goals_m.values(), *chain(*mission.routes_m.values()), *mission.points_m]
    return [point[:2] for point in given if len(point) >= 2]


def goals(axes: Axes, scenario: Scenario, ordered: Sequence[Sequence[float]] = ()) -> None:
    """Draw the mission's goals, waypoints and patrol points, and the `ordered` goals."""
    if points := [*_goal_points(scenario), *ordered]:
        axes.plot(*np.array(points).T, "*", color=RED, markersize=9, label="goal")


def obstacles(axes: Axes, scenario: Scenario) -> None:
    """Draw the walls, the unmapped obstacles and, hatched, the keep-out zones."""
    for obstacle in scenario.obstacles:
        face, hatch = ("none", "//") if obstacle.keep_out else (_WALL, None)
        looks = {"fc": face, "ec": GREY, "hatch": hatch} if obstacle.known else _UNMAPPED
        axes.fill(*np.array([corner[:2] for corner in obstacle.polygon_m]).T, **looks)
    if not all(obstacle.known for obstacle in scenario.obstacles):
        axes.fill([], [], **_UNMAPPED, label="unmapped obstacle")


def zones(axes: Axes, scenario: Scenario, room: int) -> list[tuple[str, list[float]]]:
    """Draw the zones, and return their labels with their points.

    The picture has `room` for so many names, or for a third as many with their rules. A tooltip always has both.
    """
    marks, kinds = marks_of(scenario), set()
    for mark in marks:
        looks: dict[str, Any] = {"fc": f"{mark.colour}26", "ec": mark.colour, "lw": 2.0 if mark.kind == "door" else 0.7}
        text = tooltip(f"{mark.name}: {mark.rules or 'no rules'}")
        axes.fill(*np.array(mark.corners).T, **looks, label=None if mark.kind in kinds else mark.kind, gid=text)
        kinds.add(mark.kind)
        if mark.arrow:
            axes.plot(*np.array(mark.arrow).T, color=mark.colour, linewidth=1.3)
    return [(mark.label if 3 * len(marks) <= room else mark.short, mark.at) for mark in marks if len(marks) <= room]


def tasks(axes: Axes, scenario: Scenario) -> None:
    """Draw the stops and the areas of the world file's tasks."""
    given = [at for task in scenario.tasks for at in sure(lambda task: (stop.at_m for stop in task.stops), task)]
    if stops := sorted({(at[0], at[1]) for at in given if len(at) >= 2}):
        axes.plot(*np.array(stops).T, "D", color=PALETTE[4], markersize=3.5, zorder=2.5, label="stop")
    areas = [area for task in scenario.tasks if (area := task.survey or task.search)]
    for index, ring in enumerate(ring for area in areas for ring in (area.polygon_m, *area.holes_m)):
        axes.fill(*np.array(ring).T, fc="none", ec=PALETTE[4], linewidth=1.5, label=None if index else "task area")


def places(axes: Axes, scenario: Scenario) -> None:
    """Draw the named places, each with an arrow along its approach."""
    for index, place in enumerate(scenario.places):
        at, length = np.array(place.at_m[:2]), place.approach_m or 0.4
        axes.plot(*at, "s", mfc="none", color=BLACK, markersize=6, zorder=2.5, label=None if index else "place")
        if place.heading_rad is not None:
            start = at - length * np.array((np.cos(place.heading_rad), np.sin(place.heading_rad)))
            arrow = {"arrowstyle": "->", "color": BLACK, "lw": 0.8}
            axes.annotate("", (at[0], at[1]), (start[0], start[1]), arrowprops=arrow)
        if len(scenario.places) <= MOST_ON_MAP:
            axes.annotate(place.name, (at[0], at[1]), (5, 5), textcoords="offset points", size=7)


def _failed(series: Series) -> Any:
    """Return which robots had no power at the last tick, shape (n,)."""
    return np.isnan(series["goal"][-1])


def final_links(scenario: Scenario, series: Series) -> list[tuple[int, int]]:
    """Return the pairs of live robots in radio range at the last tick, unless walls block the radio between them."""
    return _pairs(np.isfinite(link_lengths_at(scenario, series["path"][-1], ~_failed(series))))


def legible_links(points: Array, links: Sequence[tuple[int, int]]) -> list[tuple[int, int]]:
    """Return the links to draw between points, (n, 2) m: all if they are few, and else their `backbone`."""
    if len(links) <= _FEW_LINKS:
        return list(links)
    linked = np.zeros((len(points), len(points)), dtype=bool)
    linked[tuple(np.array(links).T)] = True
    return _pairs(backbone(np.where(linked | linked.T, distances(points), np.inf)))


def _pairs(linked: Any) -> list[tuple[int, int]]:
    return [(one, other) for one, other in np.argwhere(np.triu(linked)).tolist()]


def _links(axes: Axes, points: Array, links: Sequence[tuple[int, int]]) -> None:
    shown = legible_links(points, links)
    label = "radio link" if len(shown) == len(links) else f"{len(shown)} of {len(links):,} links"
    axes.plot(*segments(points, shown).T, color=GREY, linewidth=0.5, alpha=0.5, label=label)


def segments(points: Array, pairs: Sequence[tuple[int, int]]) -> Array:
    """Return the segments between some pairs of points, (n, d), as one line with gaps, (k, d)."""
    ends = points[np.array(pairs, dtype=int).reshape(-1, 2)]
    return np.concatenate((ends, np.full_like(ends[:, :1], np.nan)), axis=1).reshape(-1, points.shape[1])


def law_edges(scenario: Scenario, series: Series) -> list[tuple[int, int]]:
    """Return the pairs that a law has joined by ``mission.graph``; none if the world or the law has no graph."""
    count = len(series["names"])
    if scenario.mission.graph is None or np.shape(series.get("law_graph", ())) != (count, count):
        return []
    return _pairs(series["law_graph"] + series["law_graph"].T > 0.0)


def robot_colours(count: int) -> list[str]:
    """Return a colour for each robot: from the palette if that has enough, and else from a colour map."""
    if count <= len(PALETTE):
        return list(PALETTE[:count])
    from matplotlib import colormaps, colors  # noqa: PLC0415 - slow to import

    return [colors.to_hex(colormaps["turbo"](share)) for share in np.linspace(0.05, 0.95, count)]


def looks_of(scenario: Scenario) -> dict[str, tuple[str, str]]:
    """Return the colour and marker of each vehicle type in a scenario. The two built-in types have fixed colours."""
    names = sorted({robot.vehicle for robot in scenario.robots})
    colours = {"multirotor": BLUE, "rover": ORANGE}
    free = [colour for colour in PALETTE if colour not in (*(colours[name] for name in names if name in colours), RED)]
    others = [name for name in names if name not in colours]
    colours |= {name: free[index % len(free)] for index, name in enumerate(others)}
    return {name: (colours[name], MARKERS[model_of(scenario, name).kind]) for name in names}


def _paths(axes: Axes, scenario: Scenario, series: Series, scale: float) -> None:
    """Draw each path from a hollow marker to a filled one, or to a cross if the robot failed; `scale` sizes them.

    Under a motion law each robot has its colour, and else each kind of vehicle.
    """
    width = scale * (1.0 if len(series["names"]) <= MOST_ON_MAP else 0.5)  # many paths would hide the robots
    vehicle_of = {robot.name: robot.vehicle for robot in scenario.robots}
    names, failed = series["names"].tolist(), _failed(series)
    x, y, _ = np.moveaxis(site_paths(series), -1, 0)
    first = np.isfinite(x).argmax(axis=0)  # on the site
    looks, has_law = looks_of(scenario), "law_velocity" in series
    colours = np.array(robot_colours(len(names)) if has_law else [looks[vehicle_of[name]][0] for name in names])
    for index, name in enumerate(names):
        axes.plot(x[:, index], y[:, index], color=colours[index], alpha=0.65, lw=width, gid=tooltip(name))
    for vehicle, (colour, marker) in looks.items():
        own = np.array([vehicle_of[name] == vehicle for name in names])
        starts, alive = (first[own], np.flatnonzero(own)), own & ~failed
        shape: dict[str, Any] = {"marker": marker, "linewidths": scale, "zorder": 3}
        axes.scatter(x[starts], y[starts], (5 * scale) ** 2, "white", edgecolors=colours[own].tolist(), **shape)
        axes.scatter(x[-1, alive], y[-1, alive], (7 * scale) ** 2, colours[alive].tolist(), edgecolors="white", **shape)
        axes.plot([], [], marker, color=GREY if has_law else colour, mec="white", ms=7 * scale, label=vehicle)
    axes.plot([], [], "o", color=GREY, mfc="white", mew=scale, ms=6 * scale, label="start")
    if (failed & np.isfinite(x[-1])).any():
        label = "switched off" if scenario.control.starts == "anywhere" else "failed"
        label = "last known position" if "label" in series else label
        axes.plot(x[-1, failed], y[-1, failed], "X", color=BLACK, markersize=7 * scale, zorder=3, label=label)


def _style(index: int) -> dict[str, Any]:
    return {"color": PALETTE[index % len(PALETTE)], "linestyle": "-" if index < len(PALETTE) else "--"}


def per_robot(axes: Axes, series: Series, values: Array) -> None:
    """Draw one line per robot from values of shape (t, n). Each has a tooltip, and a legend entry if there are few."""
    names = series["names"].tolist()
    colours = robot_colours(len(names)) if "law_velocity" in series else []  # as their paths have them
    for index, name in enumerate(names):
        label = name if len(names) <= MOST_NAMED else None
        style = {"color": colours[index]} if colours else _style(index)
        axes.plot(series["time"], values[:, index], label=label, gid=tooltip(name), **style)


def threshold(axes: Axes, value: float, label: str, linestyle: str = "--") -> None:
    """Draw a bound across the plot."""
    axes.axhline(value, color=RED, linestyle=linestyle, label=label)


def over_time(axes: Axes, series: Series, key: str, label: str, bounds: Sequence[tuple[float, str]] = ()) -> None:
    """Draw one series with up to two bounds, each a distance in m and its name.

    The line has a gap where there is nothing to measure: no pair (infinite) or no maintained link (0 m).
    """
    values = np.asarray(series[key], dtype=float)
    axes.plot(series["time"], np.where(values == 0.0, np.nan, values) if key == "link" else values, color=BLUE)
    for (bound, name), linestyle in zip(bounds, ("--", ":"), strict=False):
        threshold(axes, bound, f"{name}, {bound:g} m", linestyle)
    time_axes(axes, label)


def separation(axes: Axes, series: Series, bounds: Sequence[tuple[float, str]]) -> None:
    """Draw the smallest distance between two live robots, and a cross for each contact with anything."""
    if len(times := series["contact"]):
        axes.plot(times, np.zeros(len(times)), "x", color=RED, clip_on=False, label="contact")
    over_time(axes, series, "separation", "separation, m", bounds)


def goal_distance(axes: Axes, series: Series) -> None:
    """Draw each robot's distance to its goal."""
    per_robot(axes, series, series["goal"])
    time_axes(axes, "distance to goal, m")


def altitudes(axes: Axes, series: Series, floor: float) -> None:
    """Draw each robot's true altitude and the lower end of the altitude band, m."""
    per_robot(axes, series, site_paths(series)[..., 2])
    threshold(axes, floor, f"lowest flight altitude, {floor:g} m")
    time_axes(axes, "altitude, m")


def frames(axes: Axes, counts: Mapping[str, int]) -> None:
    """Draw the number of frames that were delivered, and of those dropped for each cause."""
    shown = {cause.replace("_", " "): float(number) for cause, number in counts.items() if cause != "sent" and number}
    colours = [GREEN if cause == "delivered" else ORANGE for cause in shown]
    drawn = bars(axes, f"frames, of {counts.get('sent', 0):,} sent (counted per receiver)", shown, colours)
    axes.bar_label(drawn, fmt="{:,.0f}", padding=3)


def active_constraints(axes: Axes, series: Series) -> None:
    """Draw for how many robots each kind of constraint is active."""
    kinds = [key for key in series if key.startswith("active_") and series[key].any()]
    for index, kind in enumerate(kinds):
        axes.plot(series["time"], series[kind], label=kind.removeprefix("active_"), **_style(index))
    time_axes(axes, "robots", integer=True)
