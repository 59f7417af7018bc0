"""Spreads explorers that leave radio contact freely, and brings them together again.

Robots with the same map would take the same turn at every fork. Each therefore prefers its own side of the site. No
frontier is closed to any of them, so a robot whose teammates have failed or are stuck explores as a single one does.
"""

from __future__ import annotations

import math

import numpy as np

from swarm_consensus.motion.behaviour import Briefing, Situation
from swarm_consensus.motion.mapping.tiles import Points
from swarm_consensus.utilities.arrays import Array

_OFF_CENTRE = 0.6  # share of the way from the middle of the geofence to its edge
_PULL = 0.8  # m of path that a robot accepts for a target that is 1 m nearer to its side
_BACK = 1.0  # m from its start, within which it has returned


class Roaming:
    """Construct it where the robot begins to explore."""

    def __init__(self, briefing: Briefing, situation: Situation) -> None:
        low, high = briefing.fence.min(axis=0), briefing.fence.max(axis=0)
        angle = math.tau * (briefing.index + 0.5) / situation.count
        self._side = complex(*0.5 * (low + high + _OFF_CENTRE * (high - low) * (math.cos(angle), math.sin(angle))))
        self._start = situation.position[:2].copy()

    def penalties(self, targets: Points) -> Array:
        """Return what each target costs in addition to its path, m."""
        return np.asarray(_PULL * np.abs(targets - self._side))

    def way_back(self, situation: Situation) -> Array | None:
        """Return the start, (2,) m, where the robots merge their maps in the end; None once the robot is there."""
        return None if math.dist(self._start, situation.position[:2]) < _BACK else self._start
