"""Returning to the base after exploration."""

from __future__ import annotations

import numpy as np

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.utilities.arrays import Array, length

HOME = 2.5  # m, horizontal distance from the base that counts as returned
ROW = 0.4  # m per robot, added to HOME for a robot that is queued behind returned ones
BESIDE = 0.3  # m beyond the separation, within which a robot is queued behind another
STILL = 0.05  # m/s


def home(situation: Situation, base: int | None) -> Array | None:
    """Return the position of the base, (2,) m; None if it is unknown or the robot has returned."""
    row = np.flatnonzero(situation.others == base)
    if not len(row) or _is_back(situation, int(row[0])):
        return None
    return np.asarray(situation.position[:2] - situation.offset[row[0], :2])


def _is_back(situation: Situation, base: int) -> bool:
    """Return whether the robot is at the base, or queued behind a robot that has stopped nearer to it."""
    offset = situation.offset[:, :2]
    away = float(length(offset[base]))
    if away <= HOME or away > HOME + ROW * situation.count:
        return away <= HOME
    beside = situation.distance <= situation.separation + BESIDE
    nearer = length(offset - offset[base]) < away
    still = length(situation.other_velocity) < STILL
    return bool((beside & nearer & still).any())
