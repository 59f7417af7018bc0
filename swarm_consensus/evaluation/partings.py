"""What a verdict must know of robots that leave radio range by agreement."""

from __future__ import annotations

import math

from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.evaluation.running import Extreme

LINKS_S = 2.0  # how long before a status shows an agreement its links are read; over ROS, statuses lag behind frames


class Partings(Judge):
    """Takes over the check of connectivity from the first agreement on. This base class stands for a run without one.

    Attributes
    ----------
    since
        The time of the first agreement, s.
    split
        The first partition that no agreement explains.
    late
        The first robot that was overdue, or out of contact for longer than ``apart_s``; '' if none was.
    parted
        The last tick at which the radio graph was not connected.
    origin
        The robots' tick at the first record.
    """

    def __init__(self) -> None:
        self.since = math.inf
        self.split: Extreme | None = None
        self.late = ""
        self.parted = -math.inf
        self.origin = 0
