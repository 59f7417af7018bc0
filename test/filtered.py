"""Places made from arrays, and what the limits on a robot's velocity let through, for tests of the laws of motion."""

from __future__ import annotations

import numpy as np

from swarm_consensus.arrays import spatial, vector
from swarm_consensus.motion.safety.constraints import Constraints
from swarm_consensus.motion.safety.span import RobotPlace, Span


def place(reference: np.ndarray, tail: np.ndarray | None = None) -> RobotPlace:
    """Put a robot at its reference (3,) m; a body with inertia has a tail (3,) m."""
    found = RobotPlace(*spatial(reference))
    if tail is not None:
        found.trail(*spatial(tail))
    return found


def measured(own: RobotPlace, other: RobotPlace) -> Span:
    """Return what is between two robots."""
    found = Span(own, other)
    found.measure()
    return found


def let_through(limits: Constraints, wish: np.ndarray) -> np.ndarray:
    """Return the velocity that a robot takes instead of a wish, both (d,) m/s."""
    if limits.blocked is not None:
        return np.zeros(len(wish))
    passed = limits.nearest(*spatial(wish))
    return vector(passed.x, passed.y, passed.z, len(wish))
