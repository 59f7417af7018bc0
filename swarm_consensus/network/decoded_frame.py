"""What one frame says, in plain numbers: what a robot reads a hundred times a second.

Nobody changes it once it is read, so that robots of one process can hear the same one.
"""

from __future__ import annotations

from typing import Any

from msgspec import Raw
from mypy_extensions import i64, mypyc_attr

from swarm_consensus.network.frame import Anchor, Heard, LinkClaims, Message, Note, Sightings, Trails, unpack_ids


@mypyc_attr(acyclic=True)
class RelayedState:
    """Where the sender of a frame knew a robot to be, itself or another one."""

    __slots__ = ("adrift", "robot", "room", "tick", "trails", "u", "v", "w", "x", "y", "z")

    def __init__(self, robot: i64, tick: i64, trails: bool) -> None:
        self.robot: i64 = robot  # place in the roster
        self.tick: i64 = tick  # at which it was there
        self.x = self.y = self.z = 0.0  # m, its reference
        self.trails = trails  # its body has inertia, and trails at
        self.u = self.v = self.w = 0.0  # m
        self.room = 0.0  # m, by which it strays farther than it should
        self.adrift = False  # its vehicle does not do what it is told


@mypyc_attr(acyclic=True)
class Anchored:
    """Whose links a robot holds in an epoch, and where its reference was as that began.

    In plain numbers: most of them are no news.
    """

    __slots__ = ("_links", "at_x", "at_y", "at_z", "has_anchor", "held")

    def __init__(self) -> None:
        self.held = b""  # as a bitmap
        self._links: frozenset[int] | None = None
        self.has_anchor = False  # whether that was said
        self.at_x: i64 = 0  # mm
        self.at_y: i64 = 0
        self.at_z: i64 = 0

    @property
    def links(self) -> frozenset[int]:
        """The same as places in the roster; all who heard it share them."""
        if self._links is None:
            self._links = unpack_ids(self.held)
        return self._links

    @property
    def anchor(self) -> Anchor | None:
        """The same as three numbers, or None."""
        return (int(self.at_x), int(self.at_y), int(self.at_z)) if self.has_anchor else None

    @anchor.setter
    def anchor(self, anchor: Anchor | None) -> None:
        self.has_anchor = anchor is not None
        if anchor is not None:
            self.at_x, self.at_y, self.at_z = anchor

    def is_at(self, other: Anchored) -> bool:
        """Tell whether another one says the same."""
        if not (self.has_anchor and other.has_anchor):
            return self.has_anchor == other.has_anchor
        return self.at_x == other.at_x and self.at_y == other.at_y and self.at_z == other.at_z


@mypyc_attr(acyclic=True)
class LinkAdvertisement(Anchored):
    """Whose links a robot held in an epoch, as itself or another one said."""

    __slots__ = ("epoch", "packed", "robot")

    def __init__(self, robot: i64, epoch: i64, held: bytes, anchor: Anchor | None = None) -> None:
        super().__init__()
        self.robot: i64 = robot
        self.epoch: i64 = epoch
        self.held = held
        self.packed = b""  # as it was read; b'': it was not
        if anchor is not None:
            self.anchor = anchor


@mypyc_attr(acyclic=True)
class DecodedMessage:
    """Another message of a frame."""

    __slots__ = ("_message", "meaning", "topic", "words")

    def __init__(self, topic: str, words: Raw | None, message: Message | None = None) -> None:
        self.topic = topic  # of a note; else ''
        self.words = words  # of a note
        self._message = message
        self.meaning: Any = None  # what its first reader made of the words

    def message(self) -> Any:
        """Return it as it came."""
        if self._message is None:
            assert self.words is not None
            self._message = Note(self.topic, self.words)
        return self._message


@mypyc_attr(acyclic=True, free_list_len=1)
class DecodedFrame(Anchored):
    """One frame."""

    def __init__(self) -> None:
        super().__init__()
        self.sender: i64 = 0
        self.sequence: i64 = 0
        self.tick: i64 = 0
        self.position: tuple[float, float, float] = (0.0, 0.0, 0.0)  # m
        self.velocity: tuple[float, float, float] = (0.0, 0.0, 0.0)  # m/s
        self.pushing = False
        self.stays: i64 = 0
        self.sighted: list[RelayedState] = []
        self.claims: list[LinkAdvertisement] = []
        self.remarks: list[DecodedMessage] = []  # all other messages that this version can read


def said_by(heard: Heard) -> DecodedFrame:
    """Return what a frame says that was decoded."""
    said = DecodedFrame()
    said.sender, said.sequence, said.tick = heard.sender, heard.sequence, heard.tick
    said.position, said.velocity = heard.position, heard.velocity
    said.held, said.pushing, said.anchor, said.stays = heard.held, heard.pushing, heard.anchor, heard.stays
    for message in heard.messages:
        if isinstance(message, Sightings | Trails):
            said.sighted += [_sighted(entry, isinstance(message, Trails)) for entry in message.entries]
        elif isinstance(message, LinkClaims):
            said.claims += [LinkAdvertisement(one.robot, one.epoch, one.held, one.anchor) for one in message.entries]
        elif isinstance(message, Note):
            said.remarks.append(DecodedMessage(message.topic, message.words, message))
        else:
            said.remarks.append(DecodedMessage("", None, message))
    return said


def _sighted(entry: Any, trails: bool) -> RelayedState:
    one = RelayedState(entry.robot, entry.tick, trails)
    one.x, one.y, one.z = entry.x, entry.y, entry.z
    if trails:
        one.u, one.v, one.w = entry.tail
        one.room, one.adrift = entry.room, entry.adrift
    return one
