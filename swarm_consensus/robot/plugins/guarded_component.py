"""Runs a user's system on a robot: an exception or an invalid return value stops that robot and nothing else."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from operator import methodcaller
from typing import Any

import msgspec
import numpy as np
from msgspec import Raw

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.motion.behaviours.loading import checked, topic_of
from swarm_consensus.network.decoded_frame import RESERVED
from swarm_consensus.network.frame import LinkClaims, Message, Note, Sightings, Trails, message_in, packed
from swarm_consensus.robot.planning.lazy_situation import whole
from swarm_consensus.robot.plugins.component import Override, SystemComponent, VelocityConstraint
from swarm_consensus.robot.plugins.read_only import ReadOnly, context_for_user
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.plugins.user_object import UserObject
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.limits import Closed, Limit
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.plugins import USER_FAULTS, PluginError, encodable, where

MESSAGE_BYTES = 200  # that a `RobotPart` may send per frame, as MessagePack


class PartAdapter(SystemComponent):
    """Implements the component interface with a `RobotPart`, the short form for users."""

    def __init__(self, name: str, part: Any, robot: RobotContext) -> None:
        self._name = name
        self._part = part
        self._situation = robot.situation
        self._topic = topic_of(f"{name}.system")

    def grow(self) -> None:
        self._part.grow()

    def hear(self, sender: int, tick: int, message: Message) -> None:
        if isinstance(message, Note) and message.topic == self._topic:
            payloads = []
            with suppress(*UNREADABLE):
                payloads.append(msgspec.msgpack.decode(message.words))
            for payload in payloads:
                self._part.hear(sender, payload)

    def observe(self, context: TickContext) -> None:
        self._part.act(whole(self._situation(context)))

    def reason_to_hold(self) -> Any:
        return self._part.reason_to_hold()

    def prefer(self, situation: Situation) -> Override | None:
        preferred = self._part.prefer(situation)
        return None if preferred is None else Override(preferred)

    def say(self, room: int) -> tuple[Raw, ...]:
        payload = self._part.say()
        if payload is None:
            return ()
        data = msgspec.msgpack.encode(payload)
        if len(data) > MESSAGE_BYTES:
            raise PluginError(f"system {self._name} sends {len(data)} bytes, must be at most {MESSAGE_BYTES}")
        return (packed(Note(self._topic, Raw(data))),)

    def status(self) -> Any:
        return self._part.status()


def _point(value: Any) -> Array | None:
    if value is None:
        return None
    point = np.array(value, dtype=float)
    if point.shape != (2,) or not np.isfinite(point).all():
        raise ValueError(f"a point must be two finite numbers, got {value!r}")
    return point


def _path(value: Any) -> Array | None:
    if value is None:
        return None
    path = np.array(value, dtype=float, ndmin=2)
    if path.ndim != 2 or path.shape[1] != 2 or not len(path) or not np.isfinite(path).all():
        raise ValueError(f"a route must be one or more points of two finite numbers, got {value!r}")
    return path


def _messages(messages: Iterable[Raw]) -> tuple[Raw, ...]:
    found = tuple([Raw(bytes(each)) for each in messages])
    for each in found:
        msgspec.msgpack.decode(each)  # one malformed message would make the whole frame unreadable
        message = message_in(each)
        if isinstance(message, Sightings | Trails | LinkClaims) or getattr(message, "topic", "") in RESERVED:
            raise ValueError(f"the guarantees rest on this message, so only the robot may send it: {message!r:.60}")
    return found


def _text(value: Any) -> str:
    return encodable(str(value))


def _ignore(_: Any) -> None:
    return None


# Converts what a hook returns to exactly its declared type; the compiled tick accepts nothing else.
_CONVERSIONS: dict[str, Callable[[Any], Any]] = {
    "complete": _ignore,
    "begin": _ignore,
    "meet": _ignore,
    "hear": _ignore,
    "act": _ignore,
    "grow": _ignore,
    "leave": bool,
    "close": _ignore,
    "aim": _point,
    "goal": _point,
    "route": _path,
    "say": _messages,
    "reserved_bytes": int,
    "value": lambda value: None if value is None else np.array(value, dtype=float).reshape(-1),
    "answer": lambda answer: None if answer is None else bytes(answer),
    "publications": lambda topics: {str(name): [*map(_text, texts)] for name, texts in topics.items()},
    "refused": lambda counts: {_text(cause): int(count) for cause, count in counts.items()},
}


class GuardedComponent(SystemComponent):
    """Wraps a user's component. After a failure in any hook, the next `reason_to_hold` raises `PluginError`."""

    def __init__(self, name: str, inner: SystemComponent) -> None:
        self._name = name
        self._inner = UserObject(inner, SystemComponent)
        self._fault = ""
        self._closed: Sequence[Closed] = ()
        self._constraints: Sequence[VelocityConstraint] = ()
        for hook, convert in _CONVERSIONS.items():
            if getattr(type(inner), hook, None) is not getattr(SystemComponent, hook):
                setattr(self, hook, partial(self._call, hook, convert))

    def packet_handlers(self) -> Any:
        return self._call("packet_handlers", lambda found: self._guard_all(found, _ignore, None))

    def switches(self) -> Any:
        return self._call("switches", lambda found: self._guard_all(found, _reply, (False, "the system failed")))

    def subscriptions(self) -> Any:
        return self._call("subscriptions", lambda found: self._guard_all(found, _ignore, None))

    def observe(self, context: TickContext) -> None:
        """Update, and fetch the constraints at once: if that fails, the robot stops in this same tick."""
        self._call("observe", _ignore, ReadOnly(context))
        self._closed = self._call("closed", lambda discs: [self._disc(each) for each in discs])
        self._constraints = self._call("constraints", lambda found: [self._constraint(each) for each in found])

    def closed(self) -> Sequence[Closed]:
        return self._closed

    def constraints(self) -> Sequence[VelocityConstraint]:
        return self._constraints

    def reason_to_hold(self) -> str | None:
        reason: str | None = self._call("reason_to_hold", lambda reason: _text(reason) if reason else None)
        self._raise()
        return reason

    def prefer(self, situation: Situation) -> Override | None:
        override: Override | None = self._call("prefer", partial(self._override, situation), whole(situation))
        self._raise()
        return override

    def status(self) -> Mapping[str, Any]:
        return {"systems": {self._name: self._call("status", _plain)}}

    def _override(self, situation: Situation, found: Override | None) -> Override | None:
        if found is None:
            return None
        preferred = checked(found.preferred, situation, f"system {self._name}")
        return Override(
            preferred, None if found.turn is None else int(found.turn), bool(found.waits), bool(found.hurries)
        )

    def _disc(self, disc: Closed) -> Closed:
        centre, radius = _point(disc.middle), float(disc.radius)
        if centre is None or not 0.0 <= radius < math.inf:
            raise ValueError(f"a disc needs a centre and a finite radius of at least 0, got {disc!r}")
        return Closed(Limit("system", name=f"system {self._name}"), centre, radius)

    def _constraint(self, constraint: VelocityConstraint) -> VelocityConstraint:
        (x, y), bound = map(float, constraint.direction), float(constraint.bound)
        if not (0.0 < math.hypot(x, y) < math.inf and bound >= 0.0):
            raise ValueError(f"a constraint needs a finite, non-zero direction and a bound >= 0, got {constraint!r}")
        return VelocityConstraint((x, y), bound, self._name)

    def _guard_all(self, callbacks: Mapping[Any, Any], convert: Callable[[Any], Any], default: Any) -> dict[Any, Any]:
        return {key: partial(self._try, each, convert, default) for key, each in callbacks.items()}

    def _call(self, hook: str, convert: Callable[[Any], Any], *arguments: Any) -> Any:
        default = getattr(SystemComponent, hook)(self, *arguments)
        return self._try(methodcaller(hook, *arguments), convert, default, self._inner)

    def _try(self, function: Callable[..., Any], convert: Callable[[Any], Any], default: Any, *arguments: Any) -> Any:
        try:
            return convert(function(*arguments))
        except PluginError as error:
            self._fault = str(error)
        except USER_FAULTS as error:
            self._fault = f"system {self._name} failed: {where(error)}"
        return default

    def _raise(self) -> None:
        fault, self._fault = self._fault, ""
        if fault:
            raise PluginError(fault)


def _reply(reply: tuple[Any, Any]) -> tuple[bool, str]:
    return bool(reply[0]), _text(reply[1])


def _plain(status: Mapping[str, float | str]) -> Mapping[str, float | str]:
    return {_text(key): _text(each) if isinstance(each, str) else float(each) for key, each in status.items()}


def guarded_component(system: Any, robot: RobotContext) -> GuardedComponent | None:
    """Create the component of a user's `System` on one robot, or raise `PluginError`."""
    try:
        component = system.component(context_for_user(robot))
        return None if component is None else GuardedComponent(system.name, component)
    except USER_FAULTS as error:
        raise PluginError(f"system {system.name} cannot create its component: {where(error)}") from error
