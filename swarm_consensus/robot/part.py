"""What a system does on one robot: the only way in which the robot's tick knows of any system.

A world file names systems, `AgentConfig.systems` has them as this robot knows them, and each adds a part. A part
hears messages, acts once a tick, speaks within a budget of bytes, proposes a velocity, and gives reasons to stand
still. Nothing of it gets past the safety filter.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import TYPE_CHECKING, Any, TypeAlias

import msgspec
from msgspec import Raw

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.network.frame import Message
from swarm_consensus.network.kinds import PacketHandler
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.tick_context import TickContext

if TYPE_CHECKING:  # these know of parts
    from swarm_consensus.robot.config import AgentConfig
    from swarm_consensus.robot.disk import Disk
    from swarm_consensus.robot.geofence import Geofence
    from swarm_consensus.robot.identity import Secrets
    from swarm_consensus.robot.navigation import PathPlanner
    from swarm_consensus.robot.parts import Components
    from swarm_consensus.robot.safety import Closed

Switch: TypeAlias = Callable[[bool], tuple[bool, str]]  # on or off: whether it is so now, and words for people


class Priority(IntEnum):
    """Which messages find room in a frame; of equal ones those of the first system."""

    ALWAYS = 0  # with each beacon: so few bytes that they always fit
    TURNS = 1  # instead of what the behaviour says, in every second frame, if there is no room for both
    OFFERED = 2  # if there is room
    TASK = 3  # in what news of other robots and their links leave
    REST = 4  # in whatever is left


class Override(msgspec.Struct, frozen=True):
    """What a system would have the robot do instead of what its behaviour says."""

    wish: PreferredVelocity
    turn: int | None = None  # of those whom links hold up who has less goes first; None: it calls nobody, nor comes
    waits: bool = False  # it goes nowhere, and comes to whoever is held up
    hurries: bool = False  # it goes as fast as the robot can, also where the swarm agreed on less


class SystemComponent:
    """Does nothing so far: a part overrides what it does. A tick calls its methods in the order in which they stand."""

    priority = Priority.OFFERED  # of what it says
    binding = False  # its reasons to stand still hold also a robot that lands, or was carried off

    def complete(self) -> None:
        """Take up what other parts of this robot offer: all are there now."""

    def takers(self) -> Mapping[bytes, PacketHandler]:
        """Return who takes packets that are no frames, by their first bytes (`swarm_consensus.network.kinds`)."""
        return {}

    def begin(self, tick: int) -> None:
        """Go on to a tick."""

    def meet(self, sender: int) -> None:
        """Take note that a frame of a neighbour, a place in the roster, was heard."""

    def hear(self, sender: int, tick: int, message: Message) -> None:
        """Take in a message of a neighbour's frame of a tick; it may be for another part."""

    def act(self, position: Array | None) -> None:
        """Do what is due, wherever the robot is, (3,) m; None: not known so far."""

    def attend(self, context: TickContext) -> None:
        """Do what is due where the robot knows its place among the others."""

    def reason_to_hold(self) -> str | None:
        """Return why the robot must stand still, or None."""
        return None

    def prefer(self, situation: Situation) -> Override | None:
        """Return what to do instead of what the behaviour says, or None."""
        return None

    def aim(self) -> Array | None:
        """Return where what it prefers leads, (2,) m, or None."""
        return None

    def closed(self) -> Sequence[Closed]:
        """Return discs that the robot must not enter now."""
        return ()

    def say(self, room: int) -> tuple[Raw, ...]:
        """Return messages for this tick's frame, in so many bytes; they may be lost, and what matters is said again."""
        return ()

    def lacks(self) -> int:
        """Return how many bytes it needs that news of other robots should leave it in every second frame."""
        return 0

    # what others ask, at any time

    def value(self, name: str) -> Array | None:
        """Return what the robot believes of a quantity of that name, (d,), if this part knows."""
        return None

    def goal(self) -> Array | None:
        """Return where the swarm is to go, (2,) m, if this part knows."""
        return None

    def answer(self, question: bytes, now: float) -> bytes | None:
        """Answer a person who asks this robot alone, at a time in s of a steady clock; None: no answer."""
        return None

    def switches(self) -> Mapping[str, Switch]:
        """Return what programs beside the robot's node may switch on and off, by name."""
        return {}

    def status(self) -> Mapping[str, Any]:
        """Return fields of `swarm_consensus.robot.state.Status`."""
        return {}

    def refused(self) -> Mapping[str, int]:
        """Return how many packets it refused since the start, by cause."""
        return {}

    def close(self) -> None:
        """Let go of the disk, as the last thing."""


@dataclass(frozen=True, slots=True)
class RobotContext:
    """A robot as its parts see it while they are made."""

    config: AgentConfig
    mandate: ActiveOrders
    geofence: Geofence
    planner: PathPlanner
    situation: Callable[[TickContext], Situation]  # what laws see of a tick
    clearance: float  # m, at which it passes walls
    disk: Disk
    storage: Any  # the disk of its log; None: one in memory
    secrets: Secrets | None
    parts: Components  # those that are made so far
