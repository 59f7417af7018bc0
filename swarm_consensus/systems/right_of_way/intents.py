"""The intent messages by which robots announce their paths through lanes."""

from __future__ import annotations

import math
from typing import Annotated, NamedTuple, TypeAlias

import msgspec
import numpy as np
from msgspec import Meta

from swarm_consensus.arrays import Array
from swarm_consensus.errors import UNREADABLE

TOPIC = "way"  # of the note
FARTHEST = 10**9  # cm
LAST = 2**40  # a rank after every tick
SURELY = 20.0  # cm, margin for deciding that two directions are the same
_Count = Annotated[int, Meta(ge=-1, le=2**41)]
_Centimetres = Annotated[int, Meta(ge=-FARTHEST, le=FARTHEST)]
Place: TypeAlias = tuple[_Centimetres, _Centimetres]
Rank: TypeAlias = tuple[_Count, _Count, _Count]  # lower goes first
ErrandOrder: TypeAlias = tuple[_Count, _Count]


class Intent(msgspec.Struct, array_like=True, frozen=True):
    """One robot's intent. Positions are in cm."""

    lane: Place | None  # a point in its current or next lane; its goal if it has arrived there
    entry: Place
    exit: Place
    aim: Place  # end of the part of its path that others must keep clear
    eta: _Count  # ticks until it enters the lane
    inside: bool
    home: bool  # it is at its goal
    pinned: bool  # it cannot yield
    stuck: bool  # it has made no progress for a long time
    waits: _Count  # tick since which it has been yielding, or -1
    rank: Rank  # for the lane: its own, or that of the robot it yields to inside
    order: ErrandOrder  # start tick of its task and its robot index, or those of the robot it unblocks


_decoder = msgspec.msgpack.Decoder(Intent)


def read(words: bytes | msgspec.Raw) -> Intent | None:
    """Decode an intent; return None if it is malformed."""
    try:
        return _decoder.decode(words)
    except UNREADABLE:
        return None


def on_wire(place: Array) -> Place:
    """Encode a position, (2,) m, in whole centimetres."""
    x, y = place.tolist()
    return round(100.0 * x), round(100.0 * y)


def meant(place: Place) -> Array:
    """Decode a position to (2,) m."""
    return np.array(place) / 100.0


class Other(NamedTuple):
    """Another robot's position and latest intent."""

    robot: int  # robot index
    at: Array  # (2,) m
    lane: int | None  # its current or next lane, on this robot's map
    says: Intent


def opposed(one: Intent, other: Intent) -> bool:
    """Return whether two robots pass through a lane in opposite directions."""
    return _heads_alike(one, other) < 0.0


def follows(one: Intent, other: Intent) -> bool:
    """Return whether two robots clearly pass through a lane in the same direction."""
    return _heads_alike(one, other) > SURELY


def _heads_alike(one: Intent, other: Intent) -> float:
    """Return how much better two passages' ends match as given than with one reversed, cm."""
    same = math.dist(one.entry, other.entry) + math.dist(one.exit, other.exit)
    return math.dist(one.entry, other.exit) + math.dist(one.exit, other.entry) - same
