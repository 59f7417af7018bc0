"""The interface between a robot's tick and its systems, shipped or the user's own.

Each system of a world file adds one `SystemComponent` to each robot. A component receives messages, updates once per
tick, sends messages within a byte budget, and may override the preferred velocity, constrain the velocity or stop the
robot. The safety filter runs after all of this, so a component cannot break a guarantee.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import Any, TypeAlias

from msgspec import Raw

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.network.frame import Message
from swarm_consensus.network.kinds import PacketHandler
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.limits import Closed
from swarm_consensus.utilities.arrays import Array

__all__ = ["Closed", "Override", "Priority", "Subscriber", "Switch", "SystemComponent", "VelocityConstraint"]

Switch: TypeAlias = Callable[[bool], tuple[bool, str]]  # a std_srvs/SetBool service: returns success and a message
Subscriber: TypeAlias = Callable[[str], None]  # receives the text of a std_msgs/String


class Priority(IntEnum):
    """Order in which messages get space in a frame. Among equals, the earlier system goes first."""

    ALWAYS = 0  # with every beacon; so small that they always fit
    TURNS = 1  # alternate with the behaviour's message if both do not fit
    OFFERED = 2  # sent if they fit
    TASK = 3  # in the space that relayed states and link advertisements leave
    REST = 4  # in whatever is left


# Not in a compiled module, which would refuse numpy arrays and numpy numbers.
@dataclass(frozen=True, slots=True)
class VelocityConstraint:
    """Bounds the setpoint's speed along a horizontal direction: ``direction . v <= bound * |direction|``.

    The bound cannot be negative, so stopping always satisfies it and the safety filter stays feasible. To keep a
    distance d from something, point at it and use ``gain * max(distance - d, 0)``: a control barrier function.
    """

    direction: tuple[float, float]  # east, north
    bound: float  # m/s
    source: str = ""  # the system's name in the status


class SystemComponent:
    """The part of a system that runs on one robot. Override what you need; a tick calls the methods in this order."""

    priority = Priority.OFFERED  # of its messages
    binding = False  # its reason to hold takes precedence over a tracking error; shipped systems only
    takes_commands = False  # a command may come at any time, so the robot announces stops only near other robots

    def complete(self) -> None:
        """Finish the set-up. All components of the robot exist now; the first tick has not run."""

    def packet_handlers(self) -> Mapping[bytes, PacketHandler]:
        """Return handlers for packets other than frames, by their first two bytes (`network.kinds`)."""
        return {}

    def begin(self, tick: int) -> None:
        """Start a tick."""

    def meet(self, sender: int) -> None:
        """Note that a frame arrived from the neighbour with this robot index."""

    def hear(self, sender: int, tick: int, message: Message) -> None:
        """Receive one message of a neighbour's frame. Every component gets every message."""

    def act(self, position: Array | None) -> None:
        """Update, whether or not the robot is localised. `position` is the setpoint, (3,) m, or None."""

    def observe(self, context: TickContext) -> None:
        """Update with the state of the neighbours. Called only once the robot has passed its start check."""

    def observe_fleet(self, context: TickContext) -> None:
        """Replace `observe` on a computer, where only the tick and the neighbours are valid. Shipped systems only."""

    def reason_to_hold(self) -> str | None:
        """Return why the robot must stop, or None."""
        return None

    def prefer(self, situation: Situation) -> Override | None:
        """Return a preferred velocity that replaces the behaviour's, or None."""
        return None

    def adjust(self, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        """Return the preferred velocity, changed if need be. Shipped systems only; not called for a docked robot."""
        return preferred

    def aim(self) -> Array | None:
        """Return the target of that override, (2,) m, or None. In traffic, the trip ranks like one to a dock."""
        return None

    def route(self) -> Array | None:
        """Return the rest of the path of that override, (k, 2) m, or only its end; None if it follows none."""
        return None

    def closed(self) -> Sequence[Closed]:
        """Return discs that the robot must stay out of in this tick."""
        return ()

    def constraints(self) -> Sequence[VelocityConstraint]:
        """Return further constraints for the safety filter in this tick."""
        return ()

    def say(self, room: int) -> tuple[Raw, ...]:
        """Return messages for this tick's frame, at most `room` bytes. They may be lost: repeat what matters."""
        return ()

    def reserved_bytes(self) -> int:
        """Return how many bytes relayed states should leave free for this component in every second frame."""
        return 0

    # Queries, at any time

    def value(self, name: str) -> Array | None:
        """Return this robot's estimate of a named quantity, (d,), or None."""
        return None

    def goal(self) -> Array | None:
        """Return a goal that the swarm has decided on, (2,) m, or None."""
        return None

    def answer(self, question: bytes, now: float) -> bytes | None:
        """Answer a query that was sent to this robot alone, or return None. `now` is monotonic time in s."""
        return None

    def switches(self) -> Mapping[str, Switch]:
        """Return the on/off services that the robot's node offers for this component, by name."""
        return {}

    def subscriptions(self) -> Mapping[str, Subscriber]:
        """Return handlers for text topics in the robot's namespace, by name. They are called between two ticks."""
        return {}

    def publications(self) -> Mapping[str, Sequence[str]]:
        """Return this tick's texts for topics in the robot's namespace. Name every topic in every tick."""
        return {}

    def status(self) -> Mapping[str, Any]:
        """Return status values. Those of a user's system are numbers or text, and appear in ``Status.systems``."""
        return {}

    def refused(self) -> Mapping[str, int]:
        """Return the number of packets refused since the start, by cause."""
        return {}

    def grow(self) -> None:
        """Note that a robot was appended to ``config.roster``. Existing robot indices stay as they are."""

    def leave(self) -> bool:
        """Hand over duties before a clean shutdown; return whether that is done. Called in each tick until the end."""
        return True

    def close(self) -> None:
        """Release storage at shutdown."""
