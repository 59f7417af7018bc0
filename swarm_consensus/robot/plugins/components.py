"""Dispatches each hook of `SystemComponent` to all components of one robot, and contains their exceptions.

The hooks that supply the shield's constraints are not guarded: a failure there ends the node, which stops the vehicle.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from typing import Any, Final, TypeVar, cast

import numpy as np
from msgspec import Raw

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.network.frame import Message
from swarm_consensus.network.kinds import Demultiplexer
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.failures import INTERNAL_ERROR, InternalErrors, described
from swarm_consensus.robot.intents import Intent, MotionSource, Source, row_of
from swarm_consensus.robot.plugins.component import Priority, Subscriber, Switch, SystemComponent
from swarm_consensus.robot.plugins.hook_source import HookSource, overrides
from swarm_consensus.robot.plugins.site_follower import SiteFollower
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Closed, Limit
from swarm_consensus.utilities.arrays import Array, Vector
from swarm_consensus.utilities.plugins import PluginError

_Kind = TypeVar("_Kind")
_EVERY_TICK: Final = (
    "begin",
    "act",
    "observe",
    "reason_to_hold",
    "adjust",
    "closed",
    "constraints",
    "status",
    "refused",
)


class SystemSource:
    """A system's source of motion. One that fails to state its intent has none, and stops the robot."""

    def __init__(self, inner: MotionSource, errors: InternalErrors) -> None:
        self.source: Source = inner.source
        self._inner = inner
        self._errors = errors

    def intent(self) -> Intent | None:
        try:
            return self._inner.intent()
        except Exception as error:
            self._errors.stop(error)
            return None


def _source_of(part: Any) -> MotionSource | None:
    if hasattr(part, "intent"):
        return cast(MotionSource, part)
    return HookSource(part) if overrides(part, "prefer") or overrides(part, "goal") else None


class Components:
    """The components, in the order of their systems. Where one answer is needed, the first that is not None counts."""

    def __init__(self) -> None:
        self._all: list[SystemComponent] = []
        self._made: dict[object, SystemComponent | None] = {}  # by the factory of each system
        self.errors: InternalErrors = InternalErrors()
        self.sources: list[SystemSource] = []  # of motion, in the order of their table
        # the hooks that run several times per tick, and the components that fill those of every tick
        self._greeters: list[Callable[[int], None]] = []
        self._listeners: list[Callable[[int, int, Message], None]] = []
        self._with: dict[str, list[SystemComponent]] = {hook: [] for hook in _EVERY_TICK}
        self.take_commands = False
        self._kinds: Demultiplexer | None = None  # None: no component handles packets other than frames

    def make(self, systems: Iterable[Equipment], robot: object) -> None:
        """Create the components, and collect their sources of motion; `robot` is the `RobotContext`."""
        for system in systems:
            part = self._made[system.part] = system.part(system.orders, robot)
            if part is not None:
                self._all.append(part)
        for part in self._all:
            part.complete()
        self._collect_hooks()
        found = [source for part in self._all if (source := _source_of(part)) is not None]
        self.sources = [SystemSource(source, self.errors) for source in sorted(found, key=row_of)]
        self.take_commands = any(part.takes_commands for part in self._all)
        self._collect_handlers()

    def follow_site(self, systems: Sequence[Equipment], robot: object, is_new_map: bool) -> None:
        """Tell the components of a new site, and add those of its `systems` that the robot has not needed so far."""
        settings = {system.part: system.orders for system in systems}
        for factory, follower in self._made.items():
            if isinstance(follower, SiteFollower):
                follower.follow_site(settings.get(cast(Any, factory)), robot, is_new_map)
        place = 0
        for system in systems:
            if system.part not in self._made:
                added = self._made[system.part] = system.part(system.orders, robot)
                self._all.insert(place, added)
                added.complete()
            if (part := self._made[system.part]) is not None:
                place = self._all.index(part) + 1
        self._collect_hooks()
        self._collect_handlers()

    def _collect_handlers(self) -> None:
        handlers = {kind: taker for part in self._all for kind, taker in part.packet_handlers().items()}
        guarded = {kind: partial(self._handle, f"a packet of type {kind!r}", taker) for kind, taker in handlers.items()}
        self._kinds = Demultiplexer(guarded) if guarded else None

    def _handle(self, what: str, handler: Callable[[Any], None], data: object) -> None:
        try:
            handler(data)
        except Exception as error:
            self.errors.drop(what, error)

    def _collect_hooks(self) -> None:
        self._greeters = self._overridden("meet")
        self._listeners = self._overridden("hear")
        self._with = {hook: [part for part in self._all if overrides(part, hook)] for hook in _EVERY_TICK}

    def _overridden(self, name: str) -> list[Any]:
        return [getattr(part, name) for part in self._all if overrides(part, name)]

    def add(self, part: SystemComponent) -> None:
        """Add a shared component, ahead of the one that is being created."""
        self._all.append(part)
        self._collect_hooks()

    def find(self, kind: type[_Kind]) -> _Kind | None:
        """Return the component of a shipped system by its type, or None."""
        for part in self._all:
            if isinstance(part, kind):
                return part
        return None

    def begin(self, tick: int, packets: Sequence[bytes]) -> Sequence[bytes]:
        """Start a tick, dispatch the packets that are not frames, and return the frames."""
        for part in self._with["begin"]:
            try:
                part.begin(tick)
            except Exception as error:
                self.errors.stop(error)
        return packets if self._kinds is None else self._kinds.hand_over(packets)

    def meet(self, sender: int) -> None:
        for meet in self._greeters:
            meet(sender)

    def hear(self, sender: int, tick: int, message: Message) -> None:
        for hear in self._listeners:
            try:
                hear(sender, tick, message)
            except Exception as error:
                self.errors.drop("a message in a frame", error)

    def act(self, position: Vector | None) -> None:
        for part in self._with["act"]:
            try:
                part.act(None if position is None else np.array(position))
            except Exception as error:
                self.errors.stop(error)

    def observe(self, context: TickContext) -> None:
        for part in self._with["observe"]:
            try:
                part.observe(context)
            except Exception as error:
                self.errors.stop(error)

    def observe_fleet(self, context: TickContext) -> None:
        for part in self._all:
            try:
                part.observe_fleet(context)
            except Exception as error:
                self.errors.stop(error)

    def reason_to_hold(self, binding: bool) -> str | None:
        """Return the first reason to stop among the binding components, or among the others."""
        return _first([part.reason_to_hold() for part in self._with["reason_to_hold"] if part.binding == binding])

    def intents(self) -> list[Intent]:
        """Return what the systems want now, in the order of the table."""
        return [intent for source in self.sources if (intent := source.intent()) is not None]

    def adjust(self, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        """Raises `PluginError` if a component fails, which stops the robot in this tick."""
        try:
            for part in self._with["adjust"]:
                preferred = part.adjust(situation, preferred)
        except Exception as error:
            raise self.stopped(error) from error
        return preferred

    def stopped(self, error: Exception) -> PluginError:
        """Return why a failure stops the robot. A user's system fails only for this tick, and has described that."""
        if isinstance(error, PluginError):
            return PluginError(str(error))
        self.errors.stop(error)
        return PluginError(self.errors.text)

    def closed(self) -> list[Closed]:
        return [disc for part in self._with["closed"] for disc in part.closed()]

    def add_constraints(self, into: Constraints) -> None:
        for part in self._with["constraints"]:
            for each in part.constraints():
                x, y = float(each.direction[0]), float(each.direction[1])
                size, label = math.hypot(x, y), Limit("system", name=f"system {each.source}")
                into.add(x / size, y / size, 0.0, 0.0, float(each.bound), label)

    def say(self, priority: Priority, room: int, later_first: bool = False) -> list[tuple[Raw, ...]]:
        """Return the messages of each component with this priority. The caller checks that they fit."""
        found: list[tuple[Raw, ...]] = []
        if not self._all:
            return found
        for part in reversed(self._all) if later_first else self._all:
            if part.priority == priority:
                messages = self._said(part, room)
                room -= sum(map(len, messages))
                found.append(messages)
        return found

    def _said(self, part: SystemComponent, room: int) -> tuple[Raw, ...]:
        try:
            return part.say(room)
        except Exception as error:
            self.errors.stop(error)
            return ()

    def reserved_bytes(self) -> int:
        return sum([part.reserved_bytes() for part in self._all]) if self._all else 0

    def value(self, name: str) -> Array | None:
        return _first([part.value(name) for part in self._all])

    def agreed_goal(self) -> Array | None:
        return _first([intent.agreed_goal for intent in self.intents()]) if self.sources else None

    @property
    def answers(self) -> bool:
        """Whether any component answers queries."""
        return bool(self._overridden("answer"))

    def answer(self, question: bytes, now: float) -> bytes | None:
        try:
            return _first([part.answer(question, now) for part in self._all])
        except Exception as error:
            self.errors.drop("a query", error)
            return None

    def switches(self) -> dict[str, Switch]:
        switches = {name: switch for part in self._all for name, switch in part.switches().items()}
        return {name: partial(self._switch, name, switch) for name, switch in switches.items()}

    def _switch(self, name: str, switch: Switch, on: object) -> tuple[bool, str]:
        try:
            return switch(bool(on))
        except Exception as error:
            self.errors.drop(f"a call of the service {name}", error)
            return False, described(error)

    def subscriptions(self) -> dict[str, Subscriber]:
        handlers = {name: handler for part in self._all for name, handler in part.subscriptions().items()}
        return {name: partial(self._handle, f"a message on {name}", handler) for name, handler in handlers.items()}

    def publications(self) -> dict[str, Sequence[str]]:
        found: dict[str, Sequence[str]] = {}
        for part in self._all:
            try:
                found.update(part.publications())
            except Exception as error:
                self.errors.drop("its own messages on topics", error)
        return found

    def status(self) -> dict[str, Any]:
        """Return fields of `Status`. Values that several components report for one field are concatenated."""
        found: dict[str, Any] = {}
        for part in self._with["status"]:
            for name, reported in self._status_of(part).items():
                if name not in found:
                    found[name] = reported
                else:
                    found[name] = (
                        {**found[name], **reported} if isinstance(reported, Mapping) else found[name] + reported
                    )
        return found

    def _status_of(self, part: SystemComponent) -> Mapping[str, Any]:
        try:
            return part.status()
        except Exception as error:
            self.errors.drop("a part of its status", error)
            return {}

    def refused(self) -> dict[str, int]:
        found: dict[str, int] = {INTERNAL_ERROR: self.errors.dropped} if self.errors.dropped else {}
        for part in self._with["refused"]:
            for cause, count in part.refused().items():
                found[cause] = found.get(cause, 0) + count
        return found

    def grow(self) -> None:
        for part in self._all:
            part.grow()

    def leave(self) -> bool:
        return all([part.leave() for part in self._all])  # noqa: C419 - every component is called

    def close(self) -> None:
        for part in self._all:
            part.close()


def _first(answers: list[_Kind | None]) -> _Kind | None:
    for answer in answers:
        if answer is not None:
            return answer
    return None
