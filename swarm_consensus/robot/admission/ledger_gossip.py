"""Spreads the membership ledger between neighbours, and collects the robots' acknowledgements of it.

Every frame names its sender's ledger by a digest. A robot uses a frame only if its own ledger contains the sender's.
Whoever knows of a robot's state, directly or relayed, therefore knows all that this robot knew of the membership. A
ledger that does not fit into a frame is sent in pages, and merged only when it is complete.
"""

from __future__ import annotations

from hashlib import blake2b
from typing import Annotated, Final

import msgspec
from msgspec import Meta, Raw

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame import ROBOTS
from swarm_consensus.robot.admission.notices import roster_digest
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.safety.ledger import Ledger, Seat

TOPIC: Final = "members"
PAGE: Final = 320  # bytes
_PAGES: Final = 48  # enough for 256 robots
_SENDS: Final = 3  # ticks for which a robot sends pages after a change, or after hearing another ledger
_KEPT: Final = 1024  # digests of ledgers that this one contains
_PENDING: Final = 32  # incomplete ledgers


class LedgerNote(msgspec.Struct, array_like=True, frozen=True, omit_defaults=True, gc=False):
    """What every frame says of the membership."""

    digest: bytes  # of the sender's ledger
    count: Annotated[int, Meta(ge=1, le=ROBOTS)]  # robots in its roster
    shared: Annotated[bytes, Meta(max_length=ROBOTS // 8)]  # bitmap of the robots that have acknowledged this digest
    out: bool  # the sender has been admitted since it started
    data: bytes = b""  # a page of the ledger, or the notice of an addition if `pages` is 0
    page: Annotated[int, Meta(ge=0, lt=_PAGES)] = 0
    pages: Annotated[int, Meta(ge=0, le=_PAGES)] = 0


_notes: Final = msgspec.msgpack.Decoder(LedgerNote)
_copies: Final = msgspec.msgpack.Decoder(tuple[bytes, list[Seat]])


def read_note(payload: Raw) -> LedgerNote | None:
    try:
        return _notes.decode(payload)
    except UNREADABLE:
        return None


class LedgerGossip:
    """One robot's side of the exchange. Call `refresh` after any change of the ledger."""

    def __init__(self, config: AgentConfig, ledger: Ledger) -> None:
        self._config = config
        self._ledger = ledger
        self.shared = 0  # bitmap of the robots that have acknowledged the present ledger
        self.conflict: tuple[int, int] | None = None  # the last neighbour with another roster, and the tick
        self._revision = -1
        self._encoded = b""
        self._digest = b""
        self._contained: dict[bytes, None] = {}  # digests, oldest first
        self._pending: dict[bytes, dict[int, bytes]] = {}  # pages by digest
        self._sends_until = -1  # tick
        self._shortest = (ROBOTS, -1)  # the shortest roster of a neighbour, and until which tick that counts

    def refresh(self, tick: int) -> None:
        """Start a new round of acknowledgements if the ledger has changed."""
        if self._revision != self._ledger.revision:
            self._revision = self._ledger.revision
            self.shared = 0
            self._encoded = msgspec.msgpack.encode((roster_digest(self._config.names), self._ledger.seats))
            self._digest = _digest_of(self._encoded)
            self._note_contained(self._digest)
            self.offer(tick)

    def offer(self, tick: int) -> None:
        """Send the ledger in the next frames."""
        self._sends_until = tick + _SENDS

    def hear(self, sender: int, note: LedgerNote, tick: int) -> bool:
        """Read a neighbour's note; return whether this ledger contains the neighbour's."""
        count = len(self._ledger.seats)
        if note.digest not in self._contained and note.page < note.pages and note.count <= count:
            self._take_page(sender, note, tick)
        if note.digest == self._digest:
            everybody = (1 << count) - 1
            others = everybody & ~(1 << self._config.index)
            self.shared |= int.from_bytes(note.shared, "little") & others
            return True
        self.offer(tick)
        if note.count < count and (note.count <= self._shortest[0] or tick >= self._shortest[1]):
            self._shortest = (note.count, tick + _SENDS)
        return note.digest in self._contained

    def _take_page(self, sender: int, note: LedgerNote, tick: int) -> None:
        pages = self._pending[note.digest] = self._pending.pop(note.digest, {})
        pages[note.page] = note.data
        if len(self._pending) > _PENDING:
            del self._pending[next(iter(self._pending))]
        if len(pages) < note.pages:
            return
        encoded = b"".join([page for _, page in sorted(self._pending.pop(note.digest).items())])
        try:
            roster, seats = _copies.decode(encoded)
        except UNREADABLE:
            return
        names = self._config.names
        if len(seats) > len(names) or roster != roster_digest(names[: len(seats)]):
            self.conflict = (sender, tick)
        elif _digest_of(encoded) == note.digest:
            self._ledger.merge(seats)
            self._note_contained(note.digest)
            self.refresh(tick)

    def _note_contained(self, digest: bytes) -> None:
        self._contained[digest] = None
        if len(self._contained) > _KEPT:
            del self._contained[next(iter(self._contained))]

    def _lacked(self, tick: int) -> bytes:
        """Return the notice of the first addition that a neighbour lacks, or b''."""
        (count, until), config = self._shortest, self._config
        lacks = len(config.roster) - count
        return config.additions[-lacks] if tick < until and 0 < lacks <= len(config.additions) else b""

    def introduction(self, tick: int) -> bytes:
        """Return a notice to send instead of this tick's frame, which a neighbour would refuse as a stranger's."""
        return self._lacked(tick) if self._shortest[0] <= self._config.index and tick % 2 else b""

    def payload(self, tick: int, out: bool) -> bytes:
        """Return the note for this tick's frame."""
        count = len(self._ledger.seats)
        data = self._lacked(tick) if tick % 4 < 2 else b""
        page = 0
        pages = 0
        if not data and tick < self._sends_until:
            pages = (len(self._encoded) + PAGE - 1) // PAGE
            # neighbours send different pages, and the stride avoids always skipping the same ones
            page = (tick + tick // (4 * pages) + self._config.index) % pages
            data = self._encoded[page * PAGE : (page + 1) * PAGE]
        shared = self.shared.to_bytes((count + 7) // 8, "little")
        return msgspec.msgpack.encode(LedgerNote(self._digest, count, shared, out, data, page, pages))


def _digest_of(encoded: bytes) -> bytes:
    return blake2b(encoded, digest_size=8).digest()
