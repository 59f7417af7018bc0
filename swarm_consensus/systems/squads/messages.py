"""Messages between squads, and multiplexing of several logs over one mesh.

Each message starts with a marker byte that no message of a single log starts with, followed by the number of its log. A
message of one log is therefore never delivered to another, even if a robot has changed squads in the meantime.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from typing import Protocol

import msgspec

from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.agreement.semaphore import PermitGrant
from swarm_consensus.errors import try_decode
from swarm_consensus.network.frame import Bitmap
from swarm_consensus.systems.squads.global_state import Title

MARK = b"\xc1"  # never used in MessagePack
ROOT, WORDS = 255, 254  # channels of the root log and of messages outside any log; squads use their numbers


class PermitRequest(msgspec.Struct, array_like=True, frozen=True, tag=0):
    """A permit request, sent to the squad that owns the dock."""

    command: bytes


class QueueView(msgspec.Struct, array_like=True, frozen=True, tag=1):
    """The state of a dock's queue, sent to holders and waiters from other squads."""

    dock: Count  # index in `SquadConfig.things`
    title: Title
    index: Count  # log index, which orders the views of one ownership
    grants: tuple[PermitGrant, ...]
    waiting: tuple[Member, ...]


class Lost(msgspec.Struct, array_like=True, frozen=True, tag=2):
    """Sent to the delegates by a robot that has lost its squad and wants to join that of its neighbours."""

    squad: Member  # its current squad
    near: Bitmap  # its neighbours
    number: Count  # barrier at which it was assigned to that squad; 0: initially
    apart: bool = False  # it is in contact with its squad, but has no neighbour from it


class Placed(msgspec.Struct, array_like=True, frozen=True, tag=3):
    """Sent to a robot that has lost its squad: the squad assigned to it at a barrier."""

    number: Count
    squad: Member


Word = PermitRequest | QueueView | Lost | Placed
_encoder = msgspec.msgpack.Encoder()
_decoder: msgspec.msgpack.Decoder[Word] = msgspec.msgpack.Decoder(Word)


class SquadMesh(Protocol):
    """The mesh interface that squads need."""

    kin: Callable[[int], Collection[int]]  # by sender: the robots that relay its messages within its group

    @property
    def lags(self) -> bool:
        """Whether more is queued than the byte budget can carry."""
        ...

    def send(self, to: Iterable[int], payload: bytes, among: bool = False) -> int | None:
        """Send a message, which may be lost. With `among`, only the sender's group relays it."""
        ...

    def distance(self, robot: int) -> int:
        """Return how many hops away a robot is."""
        ...


class LogChannel:
    """One log's channel on a shared mesh."""

    def __init__(self, mesh: SquadMesh, log: int) -> None:
        self._mesh, self._head = mesh, MARK + bytes([log])
        self.among = False  # whether the members reach each other without other relays

    @property
    def lags(self) -> bool:
        """Whether more is queued than the byte budget can carry."""
        return self._mesh.lags

    def send(self, to: Iterable[int], payload: bytes) -> int | None:
        """Send a message."""
        robots = tuple(to)
        return self._mesh.send(robots, self._head + payload, self.among and len(robots) > 1)

    def say(self, to: Iterable[int], word: Word) -> None:
        """Send a message that belongs to no log."""
        self.send(to, _encoder.encode(word))


def read_word(payload: bytes) -> Word | None:
    """Decode a message without its two-byte header; return None if it is malformed."""
    return try_decode(_decoder, payload)
