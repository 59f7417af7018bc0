"""Assembles one tick's messages into a frame, within its byte budget.

The beacon is always sent, with the small messages that systems send in every tick. Next come the behaviour's message
and other per-tick messages, which alternate if both do not fit. Link advertisements, relayed states and the systems'
other traffic share the rest. Sizes are those of format 1; the frame is sent in format 2, which is shorter.
"""

from __future__ import annotations

from typing import Final

from msgspec import Raw
from msgspec.structs import replace
from mypy_extensions import mypyc_attr

from swarm_consensus.network.frame import COMPACT, ROOM, Frame, encode
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.plugins.component import Priority
from swarm_consensus.robot.plugins.components import Components

_ALWAYS: Final = Priority.ALWAYS
_TURNS: Final = Priority.TURNS
_OFFERED: Final = Priority.OFFERED
_TASK: Final = Priority.TASK
_REST: Final = Priority.REST
_MANY: Final = 2  # bytes that MessagePack needs for the length of a list of more than 15 messages


@mypyc_attr(free_list_len=1)
class FrameBuilder:
    """A frame under construction: a beacon, and messages up to `room` bytes in all."""

    def __init__(self, beacon: Frame, room: int = ROOM) -> None:
        self._beacon = beacon
        self._messages: list[Raw] = []
        self.left = room - len(encode(beacon)) - _MANY  # bytes still free

    def add(self, messages: tuple[Raw, ...]) -> None:
        """Append messages that are known to fit."""
        self._messages.extend(messages)
        self.left -= _size(messages)

    def offer(self, messages: tuple[Raw, ...], spare: int = 0) -> None:
        """Append messages if they leave `spare` bytes free."""
        if messages and _size(messages) + spare <= self.left:
            self.add(messages)

    def frame(self) -> bytes:
        """Return the encoded frame, or raise `FrameError` if it is oversized."""
        return encode(replace(self._beacon, messages=tuple(self._messages)), COMPACT)


@mypyc_attr(free_list_len=1)
class OwnNotes:
    """A robot's messages about itself in one tick."""

    def __init__(self, required: tuple[Raw, ...], spare: tuple[Raw, ...] = ()) -> None:
        self.required = required  # these always fit
        self.urgent: tuple[Raw, ...] = ()  # sent before all that may wait, if they fit
        self.law: tuple[Raw, ...] = ()  # sent with the behaviour's message
        self.relayed: tuple[Raw, ...] = ()  # other robots' messages of their laws; sent after the relayed states
        self.planes: tuple[Raw, ...] = ()  # sent after the messages of the behaviour and the systems, if they fit
        self.spare = spare  # sent only if they displace nothing


def build(
    beacon: Frame, own: OwnNotes, behaviour: tuple[Raw, ...], neighbours: Neighbours, parts: Components, room: int
) -> bytes:
    """Return this tick's frame, at most `room` bytes. `behaviour` is the behaviour's message."""
    frame = FrameBuilder(beacon, room)
    behaviour += own.law
    odd = beacon.sequence % 2 == 1
    frame.add(own.required)
    for messages in parts.say(_ALWAYS, frame.left):
        frame.add(messages)
    frame.offer(own.urgent)
    if neighbours.sensed is not None:
        frame.offer(neighbours.sensed.note(neighbours.links.maintained, neighbours.heard))
    turns = parts.say(_TURNS, frame.left, later_first=not odd)
    for messages in [behaviour, *turns] if odd else [*turns, behaviour]:
        frame.offer(messages)
    for messages in parts.say(_OFFERED, frame.left, later_first=not odd):
        frame.offer(messages)
    frame.offer(neighbours.wants(beacon.sequence))
    frame.offer(own.planes)
    sightings = neighbours.state_relay.messages()
    links = neighbours.link_state.longest + _size(sightings)
    for messages in parts.say(_TASK, frame.left - links):
        frame.add(messages)
    if frame.left >= links:
        frame.add(neighbours.link_state.claims())
    frame.offer(sightings, spare=parts.reserved_bytes() if odd else 0)
    frame.offer(own.relayed, spare=parts.reserved_bytes() if odd else 0)
    for messages in parts.say(_REST, frame.left):
        frame.add(messages)
    frame.offer(own.spare)
    return frame.frame()


def _size(messages: tuple[Raw, ...]) -> int:
    total = 0
    for message in messages:
        total += len(message)
    return total
