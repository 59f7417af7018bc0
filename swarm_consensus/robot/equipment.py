"""A system as one robot is told of it before it starts."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:  # they read what a robot is told
    from swarm_consensus.robot.part import RobotContext, SystemComponent


@dataclass(frozen=True, slots=True)
class Equipment:
    """Its orders, and what makes its part on the robot from them."""

    part: Callable[[Any, RobotContext], SystemComponent | None]
    orders: Any  # none of the robot's business
    readings: int = 0  # numbers that its sensors put into each stimulus
    keeps_files: bool = True  # whether its part has files on the robot's disk, which then outlives a crash
    founders: Any = None  # with whom a log begins for which the robot needs a disk; None: it needs none
