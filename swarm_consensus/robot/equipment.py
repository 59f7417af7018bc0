"""A system's entry in one robot's configuration."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True, slots=True)
class Equipment:
    """The factory of a system's component, and its settings."""

    part: Callable[[Any, Any], Any]  # (orders, RobotContext) -> SystemComponent or None
    orders: Any  # settings; only the factory reads them
    readings: int = 0  # numbers that its sensors add to each tick input
    keeps_files: bool = True  # its component stores files that must survive a crash
    may_part: bool = True  # its component may order the robot home, or read its territories
    founders: Any = None  # initial membership of its replicated log; None: it needs no log storage
