"""What a user's system does on one robot, so that it can't do harm where it fails."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any, TypeVar

import msgspec
from msgspec import Raw

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.motion.laws import checked, topic_of
from swarm_consensus.network.frame import Message, Note, packed
from swarm_consensus.plugins import PluginError, where
from swarm_consensus.robot.lazy_situation import whole
from swarm_consensus.robot.part import Override, RobotContext, SystemComponent
from swarm_consensus.robot.system import RobotPart, System
from swarm_consensus.robot.tick_context import TickContext

WORDS = 200  # bytes that a part may say in a frame, as msgpack
_Found = TypeVar("_Found")


class OwnPart(SystemComponent):
    """A part of a user's system on one robot: if it fails the robot stands, and says which line it was.

    Parameters
    ----------
    name
        Of the system.
    part
        What it does.
    situation
        What it sees of a tick.
    """

    def __init__(self, name: str, part: RobotPart, situation: Callable[[TickContext], Situation]) -> None:
        self.own = part
        self._name, self._situation = name, situation
        self._topic = topic_of(f"{name}.system")
        self._fault = ""  # the last failure

    def hear(self, sender: int, tick: int, message: Message) -> None:
        """Take in what the same part of another robot said."""
        if isinstance(message, Note) and message.topic == self._topic:
            with suppress(*UNREADABLE):
                words = msgspec.msgpack.decode(message.words)
                self._try(lambda: self.own.hear(sender, words), None)

    def attend(self, context: TickContext) -> None:
        """Let it do what is due."""
        situation = whole(self._situation(context))
        self._try(lambda: self.own.act(situation), None)

    def reason_to_hold(self) -> str | None:
        """Return its reason.

        Raises
        ------
        PluginError
            If something failed since this was asked last.
        """
        reason = self._try(lambda: _text(self.own.reason_to_hold()), None)
        self._raise()
        return reason

    def prefer(self, situation: Situation) -> Override | None:
        """Return where it wishes to go.

        Raises
        ------
        PluginError
            If that is no wish, or it fails.
        """
        seen = whole(situation)
        wish = self._try(lambda: self.own.prefer(seen), None)
        self._raise()
        return None if wish is None else Override(checked(wish, situation, f"system {self._name}"))

    def say(self, room: int) -> tuple[Raw, ...]:
        """Return its words as a message."""
        data = self._try(lambda: _packed(self.own.say()), b"")
        if len(data) > WORDS:
            self._fault = f"system {self._name} says {len(data)} bytes, must be at most {WORDS}"
        return (packed(Note(self._topic, Raw(data))),) if 0 < len(data) <= WORDS else ()

    def status(self) -> Mapping[str, Any]:
        """Return what it tells, by its name."""
        nothing: Mapping[str, float | str] = {}
        return {"systems": {self._name: self._try(lambda: _plain(self.own.status()), nothing)}}

    def _raise(self) -> None:
        fault, self._fault = self._fault, ""
        if fault:
            raise PluginError(fault)

    def _try(self, ask: Callable[[], _Found], otherwise: _Found) -> _Found:
        try:
            return ask()
        except Exception as error:
            self._fault = f"system {self._name} failed: {where(error)}"
            return otherwise


def _text(reason: object) -> str | None:
    """Convert a user's reason: the compiled tick takes nothing but text."""
    return str(reason) if reason else None


def _packed(words: Any) -> bytes:
    return b"" if words is None else msgspec.msgpack.encode(words)


def _plain(status: Mapping[str, float | str]) -> Mapping[str, float | str]:
    return {str(key): each if isinstance(each, str) else float(each) for key, each in status.items()}


def own_part(system: System, robot: RobotContext) -> OwnPart | None:
    """Return what a user's system does on one robot.

    Raises
    ------
    PluginError
        If its part can't be made.
    """
    try:
        part = system.part(robot.config)
    except Exception as error:
        raise PluginError(f"system {system.name} can't be made: {where(error)}") from error
    return None if part is None else OwnPart(system.name, part, robot.situation)
