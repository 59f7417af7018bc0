"""The room that a robot needs between solid walls, as the checks of a world see it."""

from __future__ import annotations

from swarm_consensus.safety.clearances import wall_clearance
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.obstacles import Prism


class WallRoom:
    """That of a round robot without a scanner, which needs its wall clearance and nothing more."""

    def __init__(self, config: SafetyConfig) -> None:
        self.config = config

    def scan_margin(self) -> float:
        """Return how much more clearance it keeps from walls that it senses, m."""
        return 0.0

    def passage_width(self) -> float:
        """Return the least distance between two walls that it passes, m."""
        return 2.0 * wall_clearance(self.config)

    def turning(self) -> float:
        """Return the distance from walls at which it can turn, m."""
        return wall_clearance(self.config)

    def planning_walls(self) -> tuple[Prism, ...]:
        """Return the obstacles from which its paths keep the wall clearance."""
        return tuple(self.config.obstacles)

    def remark(self) -> str:
        """Return the end of the sentence in which ``swarm check`` states the `passage_width`."""
        return ""
