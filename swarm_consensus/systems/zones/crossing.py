"""Which zones a path leads through next, and where a robot waits for them."""

from __future__ import annotations

import math
from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from typing import Final

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.motion.planning.zone_costs import ZoneLayout
from swarm_consensus.utilities.arrays import Array, length

_STEP: Final = 0.25  # m between the points at which a path is examined
_POINTS: Final = 1000  # of those, at most
_GRAZE: Final = 0.03  # m by which a path may come too near to a zone, since the safety filter slides the robot past
_GAP: Final = 0.25  # m between a zone and a wall, beyond both clearances, that a robot needs to pass without a lease
_TRIED: Final = 60  # candidates for a waiting place
_GRID: Final = np.indices((21, 21)).reshape(2, -1).T / 10.0 - 1.0
# The weights of a waiting place's faults, per metre.
_FAR_FROM_ROBOT, _FAR_FROM_ENTRANCE, _NEAR_ZONE, _NEAR_OTHER, _ON_WAY_OUT, _UNCOVERED = 0.2, 0.4, 5.0, 3.0, 1.5, 5.0


@dataclass(frozen=True, slots=True)
class Crossing:
    """The zones that a path passes without room to wait in between. A robot acquires them all before it enters one."""

    distances: dict[int, float] = field(default_factory=dict)  # by zone, m along the path
    points: Array = field(default_factory=lambda: np.zeros((0, 2)))  # (k, 2) m, from its entrance to behind its exit
    later: frozenset[int] = frozenset()  # the zones on the rest of the path

    @property
    def distance(self) -> float:
        """The length of the path to its entrance, m."""
        return min(self.distances.values(), default=math.inf)


def next_crossing(
    layout: ZoneLayout, gated: Collection[int], way: Array, free: shapely.Geometry, room: float, kept: Collection[int]
) -> Crossing:
    """Return the first crossing of the `gated` zones by a path, (k, 2) m, in the space that is `free` of walls.

    Waiting between two takes `room`, m; twice that before one that is `kept`, so that the result does not flicker.
    """
    ends = np.append(0.0, length(np.diff(way, axis=0)).cumsum())
    line = shapely.linestrings(way) if ends[-1] else shapely.points(way[0])
    near = [zone for zone in gated if layout.grown[zone].dwithin(line, _GAP)]
    if not near:
        return Crossing()
    along = np.append(np.arange(0.0, ends[-1], _STEP), ends[-1])[:_POINTS]
    points = np.column_stack([np.interp(along, ends, coordinate) for coordinate in way.T])
    apart = shapely.distance(np.array([layout.polygons[zone] for zone in near])[:, None], shapely.points(points))
    # a robot that is beside a zone needs no permission to move away
    enters = apart <= np.maximum(np.minimum(apart[:, :1], layout.clearance) - _GRAZE, 0.0)
    for row, zone in enumerate(near):
        if layout.zones[zone].capacity:
            gap = _GAP * (1.0 + 0.5 * (zone in kept))
            enters[row] |= (along > _STEP) & _are_squeezed(layout, zone, points, apart[row], gap, free)
    used = np.flatnonzero(enters.any(axis=0))
    if not len(used):
        return Crossing()
    is_kept = enters[[zone in kept for zone in near]].any(axis=0)[used[1:]]
    last = used[np.append(np.diff(used) * _STEP > room * (1.0 + is_kept), True).argmax()]
    firsts = {zone: row.argmax() for zone, row in zip(near, enters, strict=True) if row[: last + 1].any()}
    distances = {zone: float(along[first]) for zone, first in firsts.items()}
    return Crossing(distances, points[used[0] : last + 2], frozenset(near) - set(distances))


def _are_squeezed(
    layout: ZoneLayout, zone: int, points: Array, apart: Array, gap: float, free: shapely.Geometry
) -> NDArray[np.bool_]:
    """Return which points, `apart` from a zone, m, have less than a `gap`, m, between its clearance and a wall."""
    wide = layout.clearance + gap
    found = (apart > layout.clearance - _GRAZE) & (apart < wide)
    nearest = shapely.get_coordinates(shapely.shortest_line(layout.polygons[zone], shapely.points(points[found])))[::2]
    aside = nearest + (points[found] - nearest) * (wide / apart[found])[:, None]
    found[found.copy()] = ~shapely.dwithin(free, shapely.points(aside), _GRAZE)
    return found


def place_to_wait(
    layout: ZoneLayout,
    gated: frozenset[int],
    here: Array,
    entrance: Array,
    others: Array,
    apart: float,
    guide: PathGuide,
    is_next: bool,
    uncovered: Callable[[Array], Array] | None = None,
) -> Array:
    """Return a place in sight of `here` that leaves the exits of the `gated` zones free, (2,) m.

    It is near the `entrance`, (2,) m, and beside the way out. `others` are the positions of robots, (k, 2) m, and
    `apart` is the distance at which one can pass, m. A corridor may have no such place; right of way then clears it.
    The nearest places are left to the robot that `is_next`. `uncovered` returns how far places are from radio contact.
    """
    places = here + 4.0 * apart * _GRID
    places = np.vstack((here, places[shapely.contains_xy(guide.free, *places.T)]))
    zones = shapely.GeometryCollection([layout.polygons[zone] for zone in sorted(gated)])
    outward = entrance - shapely.get_coordinates(shapely.shortest_line(zones, shapely.points(entrance)))[0]
    outward /= max(float(length(outward)), 1e-9)
    aside = np.abs((places - entrance) @ (-outward[1], outward[0]))
    kept = layout.clearance + apart * (1.1 if is_next else 2.0)
    faults = (
        _FAR_FROM_ROBOT * layout.costs(here, places, gated)
        + _FAR_FROM_ENTRANCE * length(places - entrance)
        + _NEAR_ZONE * (kept - shapely.distance(zones, shapely.points(places))).clip(0.0)
        + _NEAR_OTHER * (1.3 * apart - length(places[:, None] - others)).clip(0.0).sum(axis=1)
        + _ON_WAY_OUT * (1.2 * apart - aside).clip(0.0)
        + _UNCOVERED * (0.0 if uncovered is None else uncovered(places))
    )
    best = faults.argsort(kind="stable")[:_TRIED]
    return next((places[index] for index in best if not index or guide.sees(here, places[index])), here)
