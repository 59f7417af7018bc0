"""Append-only, tamper-evident journal, backed by a Merkle tree.

Anyone who keeps an earlier root and size can verify that no line up to that size was altered, removed or moved. A full
journal rejects new lines. A robot's `audit_log` does not fill up: it is a chain of such trees.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from hashlib import sha256
from typing import Protocol

import msgspec

from swarm_consensus.agreement.errors import AgreementError
from swarm_consensus.network.merkle import MerkleTree, leaf_hash, verify_consistency, verify_inclusion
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


class Journal:
    """One robot's journal of at most `most` lines, stored on `shelf`.

    Raises
    ------
    StorageError
        If a stored line is corrupt.
    """

    def __init__(self, shelf: JournalShelf, most: int = 10_000_000) -> None:
        self._shelf = shelf
        self._most = most
        self._tree = MerkleTree(shelf.journal())

    def __len__(self) -> int:
        return len(self._tree)

    def append(self, lines: Sequence[bytes]) -> Head:
        """Append lines atomically; they are durable when this returns.

        Raises
        ------
        AgreementError
            If the lines exceed the capacity.
        StorageError
            If the write fails; the journal is unchanged.
        """
        if len(self) + len(lines) > self._most:
            raise AgreementError(
                f"the journal holds {len(self)} lines and takes at most {self._most}: {len(lines)} more are refused"
            )
        self._shelf.append_journal(lines)
        for line in lines:
            self._tree.append(line)
        return self.head()

    def head(self, size: int | None = None) -> Head:
        """Return the head of the first `size` lines, by default of all."""
        return Head(len(self) if size is None else size, self._tree.root(size))

    def prove_line(self, index: int) -> list[bytes]:
        """Return an inclusion proof for a line of the current journal."""
        return self._tree.inclusion(index)

    def prove_growth(self, size: int) -> list[bytes]:
        """Return a consistency proof from an earlier size to the current one."""
        return self._tree.consistency(size)


def has_line(head: Head, index: int, line: bytes, proof: Sequence[bytes]) -> bool:
    """Verify an inclusion proof: `line` is at `index` in the journal with this head."""
    return verify_inclusion(index, head.size, leaf_hash(line), proof, head.root)


def only_grew(old: Head, new: Head, proof: Sequence[bytes]) -> bool:
    """Verify a consistency proof: the journal with head `new` extends the one with head `old`."""
    return verify_consistency(old.size, new.size, old.root, new.root, proof)


def first_fault(lines: Sequence[bytes], heads: Sequence[Head]) -> str:
    """Check lines against earlier heads, sorted by size; return a description of the first mismatch, or ''.

    Consecutive heads of sizes a < b locate a fault in lines a to b - 1.
    """
    tree, sound = MerkleTree(lines), 0
    for head in heads:
        if head.size > len(tree):
            return f"{head.size - len(tree)} lines are missing at the end: {len(tree)} of {head.size} are there"
        if tree.root(head.size) != head.root:
            return f"a line from {sound} to {head.size - 1} was altered, moved or left out; those before are intact"
        sound = head.size
    return ""
