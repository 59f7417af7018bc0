"""What robots of different squads say to each other, and how many logs share one mesh.

Each message begins with a byte that no log without squads begins with, and one for the log that it is of. So what was
said in one log is never taken in by another, whoever has changed squads meanwhile.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from typing import Protocol

import msgspec

from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.agreement.semaphore import PermitGrant
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame import Bitmap
from swarm_consensus.systems.squads.orders import GlobalChange, Title

MARK = b"\xc1"  # stands for nothing in MessagePack
ROOT, WORDS = 255, 254  # the root log, and messages of no log; squads have their numbers


class PermitRequest(msgspec.Struct, array_like=True, frozen=True, tag=0):
    """To the squad that owns a dock: a request for its log."""

    command: bytes


class QueueView(msgspec.Struct, array_like=True, frozen=True, tag=1):
    """To who holds or awaits a permit of another squad's dock: how it stands there."""

    dock: Count  # place among all that squads own
    title: Title
    index: Count  # of the log: what is newer is higher, for one title
    grants: tuple[PermitGrant, ...]
    waiting: tuple[Member, ...]


class Lost(msgspec.Struct, array_like=True, frozen=True, tag=2):
    """To delegates: the robot has lost its squad, and would change to that of its neighbours."""

    squad: Member  # its own
    near: Bitmap  # robots that are neighbours
    number: Count  # of the barrier at which it was told its squad; 0: of none
    apart: bool = False  # it hears of its squad, but has no neighbour of it


class Placed(msgspec.Struct, array_like=True, frozen=True, tag=3):
    """To a robot that is lost: the squad to which it belongs, by a barrier."""

    number: Count
    squad: Member


class Hurried(msgspec.Struct, array_like=True, frozen=True, tag=4):
    """To all other squads: a change is asked for of which robots are to know before it is settled."""

    change: GlobalChange


Word = PermitRequest | QueueView | Lost | Placed | Hurried
_encoder = msgspec.msgpack.Encoder()
_decoder: msgspec.msgpack.Decoder[Word] = msgspec.msgpack.Decoder(Word)


class SquadMesh(Protocol):
    """A robot's mesh."""

    kin: Callable[[int], Collection[int]]  # of each robot: who alone passes on what it says among its own group

    @property
    def lags(self) -> bool:
        """Whether there is more to say than room."""
        ...

    def send(self, to: Iterable[int], payload: bytes, among: bool = False) -> int | None:
        """Send a message, which may be lost; `among`: only the own group passes it on."""
        ...

    def distance(self, robot: int) -> int:
        """Return how many hops away a robot is."""
        ...


class LogChannel:
    """One log's way to its members over a mesh that others use, too."""

    def __init__(self, mesh: SquadMesh, log: int) -> None:
        self._mesh, self._head = mesh, MARK + bytes([log])
        self.among = False  # whether members reach each other without other robots

    @property
    def lags(self) -> bool:
        """Whether there is more to say than room."""
        return self._mesh.lags

    def send(self, to: Iterable[int], payload: bytes) -> int | None:
        """Send a message."""
        robots = tuple(to)
        return self._mesh.send(robots, self._head + payload, self.among and len(robots) > 1)

    def say(self, to: Iterable[int], word: Word) -> None:
        """Send a message of no log."""
        self.send(to, _encoder.encode(word))


def read_word(payload: bytes) -> Word | None:
    """Return what a message says, without its head, or None."""
    try:
        return _decoder.decode(payload)
    except UNREADABLE:
        return None
