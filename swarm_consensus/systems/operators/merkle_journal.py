"""The heads, checkpoints and storage of a robot's tamper-evident journal, which `audit_log` writes.

Anyone who keeps an earlier head can verify that no line up to its size was altered, removed or moved.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from hashlib import sha256
from typing import Protocol

import msgspec

from swarm_consensus.network.merkle import leaf_hash
from swarm_consensus.utilities.receipts import Receipt


class JournalShelf(Protocol):
    """Storage for journal lines, such as `swarm_consensus.agreement.storage.Storage`."""

    def append_journal(self, lines: Sequence[bytes], anew: bool = False) -> Receipt:
        """Store lines atomically; with `anew`, instead of all earlier ones."""

    def journal(self) -> Iterable[bytes]:
        """Return all lines."""


class Head(msgspec.Struct, array_like=True, frozen=True):
    """The size and Merkle root of a journal. This is what a robot signs."""

    size: int
    root: bytes


class JournalCheckpoint(msgspec.Struct, array_like=True, frozen=True):
    """The number of rulings since a log began, and their hash chain. It is the same on all robots."""

    count: int = 0
    link: bytes = b""

    def after(self, rulings: Iterable[bytes]) -> JournalCheckpoint:
        """Return the checkpoint after further rulings."""
        count, link = self.count, self.link
        for line in rulings:
            count, link = count + 1, sha256(link + leaf_hash(line)).digest()
        return JournalCheckpoint(count, link)


ORIGIN = JournalCheckpoint()
