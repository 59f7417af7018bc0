"""The table of territories, which every robot stores and passes on to its neighbours.

A robot uses a frame only if its stored table contains the sender's. Whatever it learns of another robot, directly or
through relays, it therefore learns after all territories that this robot knew. In particular, a grant of the motion
lease acknowledges the grantee's table.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from hashlib import blake2b
from typing import Annotated, Final, TypeAlias

import msgspec
import shapely
from msgspec import Meta, Raw

from swarm_consensus.errors import try_decode
from swarm_consensus.network.decoded_frame import DIGEST, note
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.per_site import PerSite
from swarm_consensus.safety.territory import ClaimStage, Territory

ENTRIES: Final = "territory"  # a topic, like DIGEST
_PER_NOTE: Final = 8  # entries
_BUDGET: Final = 400  # bytes of a note, unless its first entry is longer
_REPEATS: Final = 3  # frames with entries, after a change or a neighbour's other digest
_PAST: Final = 32  # digests of earlier tables
Save: TypeAlias = Callable[[list[Territory]], Callable[[], bool] | None]
"""Begins to store a table. Returns a test of whether it is durable, or None if the write has failed."""
_decoder: Final = msgspec.msgpack.Decoder(Annotated[list[Territory], Meta(max_length=_PER_NOTE)])


class TerritoryTable:
    """`entries` are the stored ones by robot index, the last change last. Only they are in force and are sent."""

    def __init__(self, config: SafetyConfig, stored: Iterable[Territory], save: Save) -> None:
        self._save = save
        self._rate = config.rate
        self._site = PerSite(config, lambda: shapely.Polygon(config.fence).envelope.buffer(config.radio_range))
        self.entries = {entry.robot: entry for entry in stored if self.is_valid(entry)}
        self.latest = dict(self.entries)  # including those that are not stored yet
        self._write: tuple[dict[int, Territory], Callable[[], bool]] | None = None
        self._retry = 0
        self._repeats = 0
        self._turn = 0
        self._digest = b""  # as the payload of a note; none for the empty table
        self._past: list[bytes] = []
        self._note_change()

    def is_valid(self, entry: Territory) -> bool:
        """Return whether an entry has a polygon exactly while it needs one, and that polygon is near the site."""
        if entry.stage > ClaimStage.HELD:
            return not entry.rings
        return not entry.shape.is_empty and (self._site().is_empty or bool(self._site().covers(entry.shape)))

    def put(self, entry: Territory) -> bool:
        """Begin to store an entry; return False if it is outdated or invalid."""
        if not (entry.is_newer(self.latest.get(entry.robot)) and self.is_valid(entry)):
            return False
        self.latest.pop(entry.robot, None)
        self.latest[entry.robot] = entry
        return True

    def hear(self, digest: bytes, entries: Raw | None, tick: int) -> bool:
        """Read the two notes of a frame; return whether the stored table contains the sender's."""
        heard = None if entries is None else try_decode(_decoder, entries)
        for entry in heard or ():
            self.put(entry)
        if digest != self._digest:
            self.store(tick)
            self._repeats = _REPEATS
        return not digest or digest in self._past

    def store(self, tick: int) -> None:
        """Write the changes, and put them in force once they are durable."""
        if self._write is None and self.latest != self.entries and tick >= self._retry:
            is_durable = self._save(list(self.latest.values()))
            self._write = None if is_durable is None else (dict(self.latest), is_durable)
            self._retry = tick + self._rate if is_durable is None else 0
        if self._write is not None and self._write[1]():
            self.entries = self._write[0]
            self._write = None
            self._note_change()

    def _note_change(self) -> None:
        if self.entries:
            data = msgspec.msgpack.encode([self.entries[robot] for robot in sorted(self.entries)])
            self._digest = msgspec.msgpack.encode(blake2b(data, digest_size=8).digest())
            self._past = [*self._past[-_PAST:], self._digest]
            self._repeats = _REPEATS

    def notes(self) -> tuple[tuple[Raw, ...], tuple[Raw, ...]]:
        """Return the digest, which every frame must carry, and entries: alternately the newest, and all in turn."""
        if not self._repeats or not self.entries:
            return note(DIGEST, self._digest or None), ()
        self._repeats = self._repeats - 1
        self._turn = self._turn + 1
        entries = list(reversed(self.entries.values()))
        first = 0 if self._turn % 2 else self._turn // 2 % len(entries)
        chosen = (entries[first:] + entries[:first])[:_PER_NOTE]
        while len(payload := msgspec.msgpack.encode(chosen)) > _BUDGET and len(chosen) > 1:
            chosen.pop()
        return note(DIGEST, self._digest), note(ENTRIES, payload)
