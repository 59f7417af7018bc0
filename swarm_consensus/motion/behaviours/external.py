"""External: the robot moves only as the user's program tells it to (`systems.external`)."""

from __future__ import annotations

import numpy as np

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour


@behaviour("external")
class Stationary:
    """Stay in place, even if other robots ask this one to make way."""

    yields = False

    def __init__(self, briefing: Briefing) -> None:
        self._rest = PreferredVelocity(np.zeros(briefing.dims), arrived=True)

    def __call__(self, situation: Situation) -> PreferredVelocity:
        return self._rest
