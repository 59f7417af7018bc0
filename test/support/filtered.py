"""Builds robot positions from arrays and applies the safety filter, for tests of motion constraints."""

from __future__ import annotations

import numpy as np

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.span import RobotPlace, Span
from swarm_consensus.safety.trail import pursue
from swarm_consensus.utilities.arrays import spatial, vector


def place(reference: np.ndarray, tail: np.ndarray | None = None) -> RobotPlace:
    """Place a robot at its setpoint, (3,) m. A vehicle with inertia also has a tail, (3,) m."""
    found = RobotPlace(*spatial(reference))
    if tail is not None:
        found.trail(*spatial(tail))
    return found


def measured(own: RobotPlace, other: RobotPlace) -> Span:
    found = Span(own, other)
    found.measure()
    return found


def let_through(limits: Constraints, preferred: np.ndarray) -> np.ndarray:
    """Return the safety filter's output for a preferred velocity, both (d,) m/s."""
    if limits.blocked is not None:
        return np.zeros(len(preferred))
    passed = limits.nearest(*spatial(preferred))
    return vector(passed.x, passed.y, passed.z, len(preferred))


def pursued(tail, setpoint, lag, braking, period):
    """Return `pursue` for arrays."""
    return np.array(pursue(spatial(tail), spatial(setpoint), lag, braking, period))
