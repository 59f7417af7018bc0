"""All parts of one robot, as its tick asks them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, TypeVar

from msgspec import Raw

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.network.frame import Message
from swarm_consensus.network.kinds import Demultiplexer
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.part import Override, Priority, Switch, SystemComponent
from swarm_consensus.robot.safety import Closed, VelocityConstraint
from swarm_consensus.robot.tick_context import TickContext

_Kind = TypeVar("_Kind")


class Components:
    """In the order of their systems; none where a mission needs none."""

    def __init__(self) -> None:
        self._all: list[SystemComponent] = []
        self._kinds: Demultiplexer | None = None  # None: they take no packets beside frames

    def make(self, systems: Iterable[Equipment], robot: object) -> None:
        """Make the parts of some systems."""
        for system in systems:
            part = system.part(system.orders, robot)
            if part is not None:
                self._all.append(part)
        for part in self._all:
            part.complete()
        takers = {kind: taker for part in self._all for kind, taker in part.takers().items()}
        self._kinds = Demultiplexer(takers) if takers else None

    def add(self, part: SystemComponent) -> None:
        """Add one that others share, before theirs."""
        self._all.append(part)

    def find(self, kind: type[_Kind]) -> _Kind | None:
        """Return the part of a kind, if the robot has one."""
        for part in self._all:
            if isinstance(part, kind):
                return part
        return None

    # what it hears

    def begin(self, tick: int, packets: Sequence[bytes]) -> Sequence[bytes]:
        """Go on to a tick, hand over packets that are no frames, and return the others."""
        for part in self._all:
            part.begin(tick)
        return packets if self._kinds is None else self._kinds.hand_over(packets)

    def meet(self, sender: int) -> None:
        """Take note that a frame of a neighbour was heard."""
        for part in self._all:
            part.meet(sender)

    def hear(self, sender: int, tick: int, message: Message) -> None:
        """Take in a message of a neighbour's frame of a tick."""
        for part in self._all:
            part.hear(sender, tick, message)

    # what it does

    def act(self, position: Array | None) -> None:
        """Let each do what is due wherever the robot is, (3,) m."""
        for part in self._all:
            part.act(position)

    def attend(self, context: TickContext) -> None:
        """Let each do what is due at its place among the others."""
        for part in self._all:
            part.attend(context)

    def reason_to_hold(self, binding: bool) -> str | None:
        """Return the first reason to stand still of those parts whose reasons are binding, or of the others."""
        if not self._all:
            return None
        return _first([part.reason_to_hold() for part in self._all if part.binding == binding])

    def prefer(self, situation: Situation) -> Override | None:
        """Return the first errand that one has."""
        for part in self._all:
            errand = part.prefer(situation)
            if errand is not None:
                return errand
        return None

    def aim(self) -> Array | None:
        """Return where the errand leads that one has, (2,) m, or None."""
        return _first([part.aim() for part in self._all])

    def closed(self) -> list[Closed]:
        """Return all discs that the robot must not enter now."""
        return [disc for part in self._all for disc in part.closed()]

    def constraints(self) -> list[VelocityConstraint]:
        return [each for part in self._all for each in part.constraints()]

    # what it says

    def say(self, priority: Priority, room: int, later_first: bool = False) -> list[tuple[Raw, ...]]:
        """Return what each says with a priority; whoever asks takes care that what it takes of that fits."""
        found: list[tuple[Raw, ...]] = []
        if not self._all:
            return found
        for part in reversed(self._all) if later_first else self._all:
            if part.priority == priority:
                said = part.say(room)
                room -= sum(map(len, said))
                found.append(said)
        return found

    def lacks(self) -> int:
        """Return how many bytes news of other robots should leave free in every second frame."""
        return sum([part.lacks() for part in self._all]) if self._all else 0

    # what it knows

    def value(self, name: str) -> Array | None:
        """Return what the robot believes of a quantity, (d,); None: nothing."""
        return _first([part.value(name) for part in self._all])

    def goal(self) -> Array | None:
        """Return where the swarm decided to go, (2,) m; None: nowhere."""
        return _first([part.goal() for part in self._all])

    @property
    def answers(self) -> bool:
        """Whether there is anybody who answers."""
        return any(getattr(part.answer, "__func__", None) is not SystemComponent.answer for part in self._all)

    def answer(self, question: bytes, now: float) -> bytes | None:
        """Answer a person who asks this robot alone; None: no answer."""
        return _first([part.answer(question, now) for part in self._all])

    def switches(self) -> dict[str, Switch]:
        """Return what programs may switch, by name."""
        return {name: switch for part in self._all for name, switch in part.switches().items()}

    def status(self) -> dict[str, Any]:
        """Return fields of a status; what several tell stands one after the other."""
        found: dict[str, Any] = {}
        for part in self._all:
            for name, told in part.status().items():
                if name not in found:
                    found[name] = told
                else:
                    found[name] = {**found[name], **told} if isinstance(told, Mapping) else found[name] + told
        return found

    def refused(self) -> dict[str, int]:
        """Return how many packets were refused since the start, by cause."""
        found: dict[str, int] = {}
        for part in self._all:
            for cause, count in part.refused().items():
                found[cause] = found.get(cause, 0) + count
        return found

    def close(self) -> None:
        """Let go of the disk."""
        for part in self._all:
            part.close()


def _first(answers: list[_Kind | None]) -> _Kind | None:
    for answer in answers:
        if answer is not None:
            return answer
    return None
