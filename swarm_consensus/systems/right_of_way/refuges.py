"""Where a robot lets others past: the nearest place that is clear of their ways, and to which it gets by itself."""

from __future__ import annotations

import math
from collections.abc import Sequence

import numpy as np
import shapely

from swarm_consensus.arrays import Array
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.systems.right_of_way.intents import Intent, Other, meant
from swarm_consensus.systems.right_of_way.lanes import Lanes

TRIED = 60  # places to which ways are looked for
BESIDE = 1.0  # m: nearer than this to a place that is out of reach none is tried
NEARER = 1.5  # m it goes at most so as to be a metre nearer to where it wants to go on
BEFORE = 1.8  # m from there: no need to be nearer, where it would be in the way
SLACK = 0.95  # of the distance that two keep: a way past somebody may be a little tighter
_SAME = 1e-6  # m


def way_of(other: Other, ways: ShortestPaths) -> shapely.LineString:
    """Return the way of another robot, as far as it counts."""
    return shapely.LineString(ways.way(other.at, meant(other.says.aim)))


def refuge(
    lanes: Lanes,
    here: Array,
    mine: Intent,
    first: Sequence[Other],
    rest: Sequence[Other],
    apart: float,
    present: Array | None,
) -> Array | None:
    """Return a place, (2,) m, at which others get past; None: there is none.

    Parameters
    ----------
    lanes
        Of the map.
    here
        Where the robot is, (2,) m.
    mine
        What it says itself.
    first, rest
        For whom it makes way, and all others.
    apart
        How far apart any two robots stay, m.
    present
        The place that it chose before, which it keeps as long as that will do.
    """
    spots = lanes.places
    points, fits, roomy = shapely.points(spots), *np.ones((2, len(spots)), dtype=bool)
    ahead = None if mine.inside or mine.home else meant(mine.entry)  # where it wants to go on: it waits near that
    for other in first:
        if not other.says.home:
            fits &= shapely.distance(points, way_of(other, lanes.ways)) > apart
        elif other.lane is not None:  # it comes out there, and past
            out = lanes.parts[other.lane] if ahead is None else shapely.LineString(lanes.ways.way(other.at, ahead))
            away = shapely.distance(points, out)
            fits, roomy = fits & (away > apart), roomy & (away > 2.0 * apart)
    waiting = [other for other in rest if other.says.waits >= 0 or other.says.home]
    for other in waiting:
        at = other.at if other.says.waits < 0 else meant(other.says.aim)
        fits &= np.hypot(*(spots - at).T) > apart
    firm = [*first, *[other for other in waiting if _stays(other, mine)]]
    far = np.hypot(*(spots - here).T)
    if ahead is not None:
        far += NEARER * np.maximum(np.hypot(*(spots - ahead).T), BEFORE)
    if present is not None:
        far[np.hypot(*(spots - present).T) < _SAME] = -1.0
    for chosen in (fits & roomy, fits):
        left = spots[chosen][np.argsort(far[chosen], kind="stable")]
        for _ in range(TRIED):
            if not len(left):
                break
            if _leads(lanes.ways.way(here, left[0]), here, firm, apart):
                return np.asarray(left[0])
            left = left[np.hypot(*(left - left[0]).T) > BESIDE]
    return None


def _stays(other: Other, mine: Intent) -> bool:
    """Tell whether another robot does not move for this one: of two at home neither does."""
    return other.says.pinned or (other.says.home and mine.home) or other.says.order < mine.order


def _leads(way: Array, here: Array, firm: Sequence[Other], apart: float) -> bool:
    """Tell whether a way leads past all who won't move."""
    line = shapely.LineString(way)
    return all(line.distance(shapely.Point(other.at)) > SLACK * min(apart, math.dist(here, other.at)) for other in firm)
