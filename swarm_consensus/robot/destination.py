"""Where a trip ends, and how exactly."""

from __future__ import annotations

import math
from dataclasses import dataclass

from swarm_consensus.safety.settings.corridor import ApproachCorridor
from swarm_consensus.utilities.arrays import Array


@dataclass(frozen=True, slots=True, eq=False)
class Destination:
    position: Array  # (3,) m
    heading: float | None = None  # rad, counter-clockwise from east; None: any
    within: float = math.inf  # m, a tolerance that is tighter than that of every trip
    within_angle: float = 0.05  # rad
    slack: float = math.inf  # m, within which a free point stands in for a position where the robot cannot be
    corridor: ApproachCorridor | None = None  # along which a rover approaches and leaves
    name: str = ""  # of a place in the world file
    is_parking: bool = False  # an idle robot may wait there
    is_controlled: bool = False  # a robot that has a docking controller lets that drive along the corridor

    @property
    def has_pose(self) -> bool:
        """Whether it takes more than being near the position."""
        return self.heading is not None or math.isfinite(self.within)
