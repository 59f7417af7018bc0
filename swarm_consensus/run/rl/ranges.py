"""Lidar ranges for a policy, from the robot's own scans. `policy.ObservationParts` documents their meaning."""

from __future__ import annotations

import math

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import Briefing
from swarm_consensus.run.rl.observation import RAY_RANGE

NO_SCANNER = "has no scanner; give its vehicle one, such as scanner: {like: rplidar_a1}, or set beams to 0"
_GAP = 0.05  # rad between two valid beams, beyond which the directions between them are unseen, as for the shield


def sector_ranges(briefing: Briefing, count: int, now: float) -> Array:
    """Return the range in each of `count` sectors, m, by the scans that are fresh at the time `now`, s."""
    scans = [] if briefing.map is None else briefing.map.scans.values()
    columns = [
        (each.angles(), np.minimum(each.ranges, min(each.range_max, RAY_RANGE)), np.full(len(each.ranges), each.step))
        for each in scans
        if abs(now - each.time) <= briefing.scanners[each.scanner].timeout
    ]
    beams = np.hstack([np.zeros((3, 0)), *columns])
    beams[0] = (beams[0] + math.pi / count) % math.tau  # sector 0 is centred on east
    beams = beams[:, ~np.isnan(beams[1])]
    if not beams.size:
        return np.zeros(count)
    angles, ranges, steps = beams[:, beams[0].argsort()]
    is_seen = np.diff(angles, append=angles[0] + math.tau) <= np.maximum(1.5 * steps, _GAP)
    free = np.where(is_seen, np.minimum(ranges, np.roll(ranges, -1)), 0.0)  # m, from each beam to the next
    edges = np.arange(count) * math.tau / count
    nearest: Array = free[angles.searchsorted(edges) - 1]
    np.minimum.at(nearest, edges.searchsorted(angles, "right") - 1, free)
    return nearest
