"""Where a rover waits for a station: near its entrance, and out of the way of the rover that leaves."""

from __future__ import annotations

import math
from collections.abc import Collection
from typing import Final

import numpy as np
import shapely

from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.motion.planning.zone_costs import ZoneTraffic
from swarm_consensus.safety.settings.corridor import MOUTH, ApproachCorridor
from swarm_consensus.utilities.arrays import Array, length

ROOM: Final = 0.8  # m beyond their separation, at which a robot that stands does not slow down one that passes
_TURNING: Final = 0.3  # m of free space about a waiting place, which a doorway or a narrow passage lacks
_OFF_CORRIDOR: Final = 1.3  # m from the centre line of another, beyond which a robot does not count as its user
_RINGS: Final[Array] = np.arange(0.0, 6.0, 0.4)  # m beyond the least distance, of the candidates
_BEARINGS: Final[Array] = np.linspace(0.0, math.tau, 32, endpoint=False)
_TO_ENTRANCE: Final = 1.5  # weight of that distance, since the station is idle meanwhile
_EARLY: Final = 0.3  # weight of the way to the place, for a robot that would only stand meanwhile
_IN_THE_WAY: Final = 4.0  # m of cost per metre that the way out lacks
_HIDDEN: Final = 4.0  # m of cost for a place that does not see the entrance
_TRIED: Final = 20  # candidates, for a line of sight


def waiting_place(
    corridor: ApproachCorridor,
    here: Array,
    way_out: shapely.Geometry,
    rank: int,
    has_time: bool,
    apart: float,
    guide: PathGuide,
    zones: ZoneTraffic | None,
    others: Collection[ApproachCorridor] = (),
) -> Array:
    """Return the place for a robot at `here`, (2,) m, that has `rank` others ahead of it in the queue.

    `way_out` is where the robot in the station is expected to drive, and `apart` their separation, m.
    It `has_time` unless that one is leaving already. A robot that finds no place waits where it is.
    It keeps clear of the `others`, the site's corridors, since two robots could wait in each other's for ever.
    """
    entrance = np.array(corridor.point(-corridor.length))
    passing = apart + ROOM
    radii = passing + MOUTH + rank * (apart + 0.5 * ROOM) + _RINGS
    directions = np.column_stack((np.cos(_BEARINGS), np.sin(_BEARINGS)))
    places = entrance + (radii[:, None, None] * directions).reshape(-1, 2)
    places = places[_has_room(corridor, places, passing, guide, zones)]
    for other in others:
        if math.dist((other.x, other.y), entrance) < radii[-1] + other.length + _OFF_CORRIDOR:
            places = places[~shapely.dwithin(centre_line(other), shapely.points(places), _OFF_CORRIDOR)]
    lack = np.maximum(passing - shapely.distance(way_out, shapely.points(places)), 0.0)
    way_in = length(places - entrance) if zones is None else zones.layout.costs(places, entrance, frozenset(), math.inf)
    haste = _EARLY if has_time else 1.0
    costs = haste * length(places - here) + _TO_ENTRANCE * way_in + _IN_THE_WAY * lack
    best = here
    least = math.inf
    for index in costs.argsort(kind="stable")[:_TRIED].tolist():
        if costs[index] >= least:
            break
        cost = costs[index] + _cost_of_walls(guide, here, places[index], entrance)
        if cost < least:
            best = places[index]
            least = cost
    return best


def _cost_of_walls(guide: PathGuide, here: Array, place: Array, entrance: Array) -> float:
    """Return what walls add to the cost of a place, m. A robot must not drive round a rack in order to wait."""
    if guide.sees(here, place):
        return 0.0 if guide.sees(place, entrance) else _HIDDEN
    if not guide.sees(place, entrance):
        return math.inf
    return min(guide.distance(place, here) - math.dist(place, here), _HIDDEN)  # one search serves all places


def centre_line(corridor: ApproachCorridor) -> shapely.Geometry:
    """Return the segment from a corridor's entrance to its end."""
    return shapely.linestrings([corridor.point(-corridor.length), corridor.point(0.0)])


def _has_room(
    corridor: ApproachCorridor, places: Array, passing: float, guide: PathGuide, zones: ZoneTraffic | None
) -> Array:
    """Return which places, (k, 2) m, are neither beside the corridor, nor in a doorway or a zone with a capacity."""
    points = shapely.points(places)
    way_in = centre_line(corridor)
    is_good = shapely.contains_xy(guide.free, places) & ~shapely.dwithin(way_in, points, passing)
    near = shapely.clip_by_rect(guide.free.boundary, *(places.min(axis=0) - 1.0), *(places.max(axis=0) + 1.0))
    shapely.prepare(near)
    is_good &= ~shapely.dwithin(near, points, _TURNING)
    if zones is not None:
        for zone, area in zip(zones.layout.zones, zones.layout.grown, strict=True):
            if zone.capacity and not shapely.intersects(area, way_in):
                is_good &= ~shapely.dwithin(area, points, _TURNING)
    return np.asarray(is_good)
