"""The difference between the sites of two worlds, as text and as a drawing."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

import msgspec
import numpy as np
import shapely

from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.tasks.public import TaskState
from swarm_consensus.utilities.whole_file import naming

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_NAMED = {"places": "place", "zones": "zone", "docks": "dock"}
_POINTS = ("at_m", "position_m")
_SLIVER = 1e-4  # m^2
_INCHES = 9.0  # of the drawing's longer side


def differences(old: Scenario, new: Scenario) -> Iterator[str]:
    """Yield one line for each change."""
    for key, kind in _NAMED.items():
        before, after = [{each.name: each for each in getattr(world, key)} for world in (old, new)]
        yield from [f"{kind} {name}: added" for name in after if name not in before]
        yield from [f"{kind} {name}: removed" for name in before if name not in after]
        for name in [name for name in after if name in before and after[name] != before[name]]:
            yield f"{kind} {name}: {', '.join(_changes(before[name], after[name]))}"
    for (kind, was), will in zip(_areas(old).items(), _areas(new).values(), strict=True):
        for verb, part in (("added", will.difference(was)), ("removed", was.difference(will))):
            if part.area > _SLIVER:
                west, south, east, north = part.bounds
                where = f"between [{west:.1f}, {south:.1f}] and [{east:.1f}, {north:.1f}]"
                yield f"{kind}: {part.area:.2f} m^2 {verb}, {where}"


def _changes(before: Any, after: Any) -> Iterator[str]:
    old, new = msgspec.structs.asdict(before), msgspec.structs.asdict(after)
    for key in [key for key in new if new[key] != old[key]]:
        if key in _POINTS and old[key] and new[key]:
            yield f"moved by {math.dist(old[key][:2], new[key][:2]):.2f} m to {_spelt(new[key])}"
        elif key == "polygon_m":
            yield "another outline"
        else:
            yield f"{key} from {_spelt(old[key])} to {_spelt(new[key])}"


def _spelt(value: object) -> str:
    return msgspec.json.format(msgspec.json.encode(value), indent=0).decode()


def _areas(world: Scenario) -> dict[str, shapely.Geometry]:
    known = [each for each in world.obstacles if each.known]
    return {
        "walls": _union([each.polygon_m for each in known if not each.keep_out]),
        "keep-out areas": _union([each.polygon_m for each in known if each.keep_out]),
        "parking areas": _union(world.parking_m),
        "area within the geofence": shapely.Polygon(fence_corners(world.bounds_m)),
    }


def _union(polygons: Iterable[Sequence[Sequence[float]]]) -> shapely.Geometry:
    return shapely.union_all([shapely.Polygon([corner[:2] for corner in each]) for each in polygons])


def consequences(old: Scenario, new: Scenario, tasks: Iterable[TaskState]) -> Iterator[str]:
    """Yield one line for each open task that has yet to serve a place that changes."""
    before, after = [{each.name: each for each in world.places} for world in (old, new)]
    for task in [each for each in tasks if each.state in ("waiting", "active", "stranded")]:
        names = [stop.place for stop in task.stops[task.stops_served :] if stop.place in before]
        if gone := [name for name in names if name not in after]:
            yield f"task {task.name}: will fail, because {gone[0]} is removed"
        elif moved := [name for name in names if after[name] != before[name]]:
            yield f"task {task.name}: will follow {', '.join(dict.fromkeys(moved))}"


def draw_difference(old: Scenario, new: Scenario, path: Path) -> None:
    """Draw the `new` site into an image file, with what it closes, opens and moves."""
    from swarm_consensus.evaluation.drawing import figure_of  # noqa: PLC0415 - needs matplotlib

    extent = np.ptp(np.vstack([fence_corners(each.bounds_m) for each in (old, new)]), axis=0)
    width, height = np.maximum(_INCHES * extent / extent.max(), 0.4 * _INCHES).tolist()
    with figure_of(lambda axes: _plot(axes, old, new), width, height + 0.5) as figure, naming(path):
        figure.savefig(path, dpi=150)


def _plot(axes: Axes, old: Scenario, new: Scenario) -> None:
    from shapely.plotting import patch_from_polygon  # noqa: PLC0415

    from swarm_consensus.evaluation import plots  # noqa: PLC0415
    from swarm_consensus.evaluation.drawing import label_points  # noqa: PLC0415

    plots.geofence(axes, new)
    plots.obstacles(axes, new)
    labels = plots.zones(axes, new, plots.MOST_ON_MAP)
    plots.places(axes, new)
    was, will = _floor(old), _floor(new)
    parts = {"closed": (was.difference(will), plots.RED), "opened": (will.difference(was), plots.GREEN)}
    for label, (part, colour) in parts.items():
        if part.area > _SLIVER:
            shape = shapely.MultiPolygon([each for each in shapely.get_parts(part) if each.area > 0.0])
            axes.add_patch(patch_from_polygon(shape, fc=f"{colour}90", ec=colour, label=label))
    outlines = [[*each.polygon_m, each.polygon_m[0], (np.nan, np.nan)] for each in old.zones if each not in new.zones]
    if outlines:
        axes.plot(*np.vstack(outlines).T, ":", color=plots.BLACK, linewidth=1.0, label="zone before")
    before, after = _points(old), _points(new)
    moved = {name: at for name, at in before.items() if after.get(name) != at}
    if moved:
        axes.plot(*np.array([*moved.values()]).T, "x", color=plots.RED, label="place or dock before")
    for name in moved.keys() & after.keys():
        axes.annotate("", after[name], moved[name], arrowprops={"arrowstyle": "->", "color": plots.RED, "lw": 1.0})
    if new.docks:
        axes.plot(*np.array([e.position_m[:2] for e in new.docks]).T, "o", mfc="none", color=plots.GREEN, label="dock")
    axes.margins(0.03)
    axes.set(xlabel="x, m", ylabel="y, m", aspect="equal")
    if labels:
        label_points(axes, [text for text, _ in labels], np.array([at for _, at in labels]))


def _floor(world: Scenario) -> shapely.Geometry:
    closed = _union([each.polygon_m for each in world.obstacles if each.known])
    return shapely.Polygon(fence_corners(world.bounds_m)).difference(closed)


def _points(world: Scenario) -> dict[str, tuple[float, float]]:
    docks = {f"dock {each.name}": (each.position_m[0], each.position_m[1]) for each in world.docks}
    return docks | {each.name: (each.at_m[0], each.at_m[1]) for each in world.places}
