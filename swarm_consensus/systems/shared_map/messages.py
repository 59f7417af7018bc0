"""The messages of the shared map. docs/specification/frames.md describes them.

A tile's *version* is the tick of its publication, counted from its author's start.
"""

from __future__ import annotations

from typing import Annotated

import msgspec
from msgspec import Meta, Raw

from swarm_consensus.errors import try_decode
from swarm_consensus.motion.mapping.merge import LONGEST_TILE
from swarm_consensus.network.frame import Count, Index, Note, packed

TOPIC = "map"
LIVES = 3  # layers that are kept per robot: those of its latest starts
RUNS = 6  # intervals per layer in a digest


class VersionSpan(msgspec.Struct, array_like=True, frozen=True, tag=0):
    """The versions [start, end) of a layer: all are obsolete or unused, except that the last may be this tile."""

    robot: Index
    boot: Count
    start: Count
    end: Count
    tile: tuple[int, int, Annotated[bytes, Meta(max_length=LONGEST_TILE)]] | None = None


class LayerSummary(msgspec.Struct, array_like=True, frozen=True):
    """The versions of a layer that the sender has."""

    boot: Count
    floor: Count  # lower versions are withdrawn
    steps: Annotated[list[Count], Meta(max_length=2 * RUNS)]  # differences between the bounds of its intervals


class Digest(msgspec.Struct, array_like=True, frozen=True, tag=1):
    """All layers that the sender has of some consecutive robots."""

    first: Index
    robots: Annotated[list[Annotated[list[LayerSummary], Meta(max_length=LIVES)]], Meta(max_length=256)]


class MapNote(msgspec.Struct, frozen=True):
    """A note as the simulation overhears it."""

    robot: int
    tick: int  # of its frame
    note: Note


_decoder: msgspec.msgpack.Decoder[VersionSpan | Digest] = msgspec.msgpack.Decoder(VersionSpan | Digest)


def write(message: VersionSpan | Digest) -> Raw:
    return packed(Note(TOPIC, Raw(msgspec.msgpack.encode(message))))


def read(note: Note) -> VersionSpan | Digest | None:
    """Return the message in a note, or None if it is malformed."""
    return try_decode(_decoder, note.words)
