"""The interface to an *external controller*: a user's program, such as Nav2, that follows paths and docks a rover.

The robot states one `ControllerGoal` at a time, and gets a `ControllerReport` in each tick. The controller only
proposes: its commands pass the shield like any other. `rovers.delegation` decides when it drives.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum, auto
from typing import TYPE_CHECKING

from swarm_consensus.robot.messages import ControllerResult
from swarm_consensus.safety.reasons import Hold
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.robot.destination import Destination


class ControllerAction(Enum):
    FOLLOW = auto()
    DOCK = auto()
    UNDOCK = auto()


@dataclass(frozen=True, slots=True, eq=False)
class ControllerGoal:
    """What the controller is to do. A goal with another `number` replaces the last one."""

    number: int
    action: ControllerAction
    path: Array | None = None  # (k, 2) m, to follow: its corners, from the robot's position on
    place: Destination | None = None  # at which to dock, or from which to undock


class ControllerState:
    """What the parts of a robot know of its external controller. Only `Delegation` sets it, unless stated otherwise.

    Attributes
    ----------
    is_used
        The robot has an external controller.
    goal
        That of this tick; None if the controller is to stand by.
    speed_limit
        For the controller, m/s; 0 if it may drive at its own speed.
    unavailable
        Why the robot stops for lack of its controller, or None.
    error
        Why the last goal has failed; '' once the controller drives again.
    docked
        The place at which the controller has docked the robot, until that leaves.
    docking_error
        A failure to dock that is a fault of the station or of the robot. The trip takes it away.
    awaits_retry
        The robot waits for its next attempt at such a station.
    """

    def __init__(self) -> None:
        self.is_used = False
        self.goal: ControllerGoal | None = None
        self.speed_limit = 0.0
        self.unavailable: Hold | None = None
        self.error = ""
        self.docked: Destination | None = None
        self.docking_error: ControllerResult | None = None
        self.awaits_retry = False

    @property
    def follows_path(self) -> bool:
        return self.goal is not None and self.goal.action is ControllerAction.FOLLOW
