"""Times a trajectory for a robot that slows down in zones and passages, so that others know when it has passed."""

from __future__ import annotations

import math
from itertools import pairwise
from typing import Final

import numpy as np

from swarm_consensus.motion.planning.zone_costs import ZoneLayout
from swarm_consensus.systems.right_of_way.trajectory import Trajectory, simplified

_PIECE: Final = 0.5  # m, into which a segment is cut that is slow in part
_TOLERANCE: Final = 0.02  # m


def slowed(trajectory: Trajectory, speed: float, layout: ZoneLayout) -> Trajectory:
    """Return a trajectory at a `speed`, m/s, with the delays on its path. A stop absorbs those before it."""
    points = np.array(trajectory)[:, 1:]
    if len(points) < 2 or not (delays := layout.delays(points, speed)).any():
        return trajectory
    found = [trajectory[0]]
    for (start, (planned, *end)), delay in zip(pairwise(trajectory), delays.tolist(), strict=True):
        if list(start[1:]) == end:
            found.append((max(planned, found[-1][0]), end[0], end[1]))
            continue
        distance = math.dist(start[1:], end)
        count = round(distance / _PIECE) if delay else 1
        if count <= 1:
            found.append((found[-1][0] + distance / speed + delay, end[0], end[1]))
            continue
        pieces = np.linspace(start[1:], end, count + 1)
        times = found[-1][0] + (distance / count / speed + layout.delays(pieces, speed)).cumsum()
        found += [(time, x, y) for time, (x, y) in zip(times.tolist(), pieces[1:].tolist(), strict=True)]
    return simplified(found, _TOLERANCE)
