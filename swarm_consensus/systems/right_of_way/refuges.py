"""Choose a passing place: the nearest position that is clear of the others' paths and reachable without their help."""

from __future__ import annotations

import math
from collections.abc import Sequence

import numpy as np
import shapely

from swarm_consensus.arrays import Array
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.systems.right_of_way.intents import Intent, Other, meant
from swarm_consensus.systems.right_of_way.lanes import Lanes

TRIED = 60  # candidates for which a path is planned
BESIDE = 1.0  # m; candidates this close to an unreachable one are skipped
NEARER = 1.5  # m of extra travel that is worth waiting 1 m closer to the lane's entry
BEFORE = 1.8  # m from the entry; waiting closer brings no benefit and would obstruct
SLACK = 0.95  # fraction of the separation distance at which a path may pass another robot
_SAME = 1e-6  # m


def way_of(other: Other, ways: ShortestPaths) -> shapely.LineString:
    """Return the part of another robot's path that must be kept clear."""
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
    """Return a passing place, (2,) m, for the robot at `here` with intent `mine`; None if there is none.

    `first` are the robots it yields to, and `rest` all others. `apart` is the separation distance, m. `present` is the
    previous choice, which is kept while it remains valid.
    """
    spots = lanes.places
    points, fits, roomy = shapely.points(spots), *np.ones((2, len(spots)), dtype=bool)
    ahead = None if mine.inside or mine.home else meant(mine.entry)  # it prefers to wait near the entry
    for other in first:
        if not other.says.home:
            fits &= shapely.distance(points, way_of(other, lanes.ways)) > apart
        elif other.lane is not None:  # that robot must leave the lane and get past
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
    """Return whether another robot will not yield to this one; of two robots at their goals neither does."""
    return other.says.pinned or (other.says.home and mine.home) or other.says.order < mine.order


def _leads(way: Array, here: Array, firm: Sequence[Other], apart: float) -> bool:
    """Return whether a path is clear of all robots that will not move."""
    line = shapely.LineString(way)
    return all(line.distance(shapely.Point(other.at)) > SLACK * min(apart, math.dist(here, other.at)) for other in firm)
