"""Turns a rover that has to wait towards where it will go, by a preferred velocity that hardly moves it."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.planning.lazy_situation import context_of
from swarm_consensus.robot.tracking.following import heading_of

_NUDGE: Final = 0.03  # m/s, enough for the tracking controller to turn towards
_FACING: Final = 0.2  # rad


def turning_to(situation: Situation, x: float, y: float) -> tuple[float, float]:
    """Return the velocity, m/s, that turns a rover in the direction of a vector; zero once it faces that."""
    odometry, angle = context_of(situation).odometry, math.atan2(y, x)
    if odometry is None or len(situation.position) == 3:
        return 0.0, 0.0
    speed = _NUDGE * (abs(math.remainder(angle - heading_of(odometry.orientation), math.tau)) > _FACING)
    return speed * math.cos(angle), speed * math.sin(angle)
