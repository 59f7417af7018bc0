"""The user's plan, and the robot's place on it."""

from __future__ import annotations

import numpy as np

from swarm_consensus.arrays import Array


class UserPlan:
    """A path, (k, 2) m, with finite numbers and k > 0."""

    def __init__(self, path: Array) -> None:
        self._path = path
        self._next = 0

    def rest(self, position: Array) -> Array:
        """Return the rest of the path, (k, 2) m, from the robot's `position`, (d,) m."""
        self._next += int(np.argmin(np.linalg.norm(self._path[self._next :] - position[:2], axis=1)))
        return np.vstack((position[:2], self._path[self._next :]))
