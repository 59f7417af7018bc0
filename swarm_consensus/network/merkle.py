"""Merkle trees (RFC 9162), with inclusion proofs for their entries.

Leaves are hashed with the prefix 0x00 and inner nodes with 0x01, so a leaf cannot pass for a node (section 2.1). An
inclusion proof has at most ceil(log2 n) hashes. `gossip` verifies them.

References
----------
B. Laurie, E. Messeri, R. Stradling, "Certificate Transparency Version 2.0", RFC 9162, 2021.
"""

from __future__ import annotations

from collections.abc import Iterable
from hashlib import sha256

from swarm_consensus.errors import SwarmError

SIZE = 32  # bytes of a hash
EMPTY = sha256().digest()  # root of the empty tree


class MerkleError(SwarmError):
    """A leaf index or tree size is out of range."""


def leaf_hash(entry: bytes) -> bytes:
    """Return the hash of an entry: SHA-256(0x00 || entry)."""
    return sha256(b"\x00" + entry).digest()


def node_hash(left: bytes, right: bytes) -> bytes:
    """Return the hash of an inner node: SHA-256(0x01 || left || right)."""
    return sha256(b"\x01" + left + right).digest()


class MerkleTree:
    """An append-only Merkle tree.

    It stores the hashes of all complete subtrees, 64 bytes per leaf in total. An append computes two hashes on average,
    and a proof at most log2(n).

    Examples
    --------
    >>> tree = MerkleTree([b"a", b"b", b"c"])
    >>> tree.inclusion(2) == [tree.root(2)]
    True
    """

    def __init__(self, entries: Iterable[bytes] = ()) -> None:
        self._levels: list[bytearray] = [bytearray()]  # concatenated hashes of the subtrees with 2^level leaves
        for entry in entries:
            self.append(entry)

    def __len__(self) -> int:
        return len(self._levels[0]) // SIZE

    def append(self, entry: bytes) -> int:
        """Add an entry; return its index."""
        index = len(self)
        value = leaf_hash(entry)
        level, position = 0, index
        self._levels[0] += value
        while position & 1:
            value = node_hash(self._at(level, position - 1), value)
            level, position = level + 1, position >> 1
            if level == len(self._levels):
                self._levels.append(bytearray())
            self._levels[level] += value
        return index

    def root(self, size: int | None = None) -> bytes:
        """Return the root hash of the first `size` entries (default: all); raise `MerkleError` if there are fewer."""
        size = self._checked(size)
        return self._hash(0, size) if size else EMPTY

    def inclusion(self, index: int, size: int | None = None) -> list[bytes]:
        """Return the inclusion proof of an entry among the first `size` (section 2.1.3.1), or raise `MerkleError`."""
        size = self._checked(size)
        if not 0 <= index < size:
            raise MerkleError(f"entry {index} is not in a tree of {size}, must be from 0 to {size - 1}")
        proof: list[bytes] = []
        begin, end = 0, size
        while end - begin > 1:
            middle = begin + _split(end - begin)
            if index < middle:
                proof.append(self._hash(middle, end))
                end = middle
            else:
                proof.append(self._hash(begin, middle))
                begin = middle
        proof.reverse()
        return proof

    def _checked(self, size: int | None) -> int:
        if size is None:
            return len(self)
        if not 0 <= size <= len(self):
            raise MerkleError(f"size is {size}, must be from 0 to {len(self)}, the number of entries")
        return size

    def _at(self, level: int, position: int) -> bytes:
        return bytes(self._levels[level][position * SIZE : (position + 1) * SIZE])

    def _hash(self, begin: int, end: int) -> bytes:
        """Return the root hash of a range. `begin` must be a multiple of the largest power of 2 that fits the range."""
        value = b""
        while begin < end:
            # complete subtrees from the right, the smallest first
            level = ((end - begin) & (begin - end)).bit_length() - 1
            end -= 1 << level
            part = self._at(level, end >> level)
            value = node_hash(part, value) if value else part
        return value


def _split(size: int) -> int:
    """Return the largest power of 2 below a size of at least 2."""
    return 1 << ((size - 1).bit_length() - 1)
