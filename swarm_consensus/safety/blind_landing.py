"""The only motion without a motion lease outside a territory: the landing of a drone that is cut off.

The other robots assume that it stays in a region about its last state (`travel`), and may descend there. It therefore
does not climb, and moves sideways only by the travel that the region has to spare.
"""

from __future__ import annotations

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import TOLERANCE, FilterResult
from swarm_consensus.utilities.arrays import norm


class BlindLanding:
    """`spare` is the distance that the drone may still move sideways, m. Set it when the drone is cut off."""

    def __init__(self, config: SafetyConfig) -> None:
        self._period: float = config.period
        self._ahead: float = config.period + config.roster[config.index].silence  # s, for which a command may last
        self.spare = 0.0

    def share(self, result: FilterResult, share: float, keeps_column: bool) -> float:
        """Reduce the share of a filtered velocity to what the rule allows, and charge it to the spare travel."""
        across = norm(result.x, result.y, 0.0)
        if result.z > TOLERANCE or (across > TOLERANCE and keeps_column):
            return 0.0
        if across > TOLERANCE:
            share = min(share, self.spare / (across * self._ahead))
            self.spare = max(self.spare - share * across * self._period, 0.0)
        return share
