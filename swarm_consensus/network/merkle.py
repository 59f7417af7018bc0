"""Merkle trees (RFC 9162), with inclusion proofs for entries and consistency proofs for prefixes.

Leaves are hashed with the prefix 0x00 and inner nodes with 0x01, so a leaf cannot pass for a node (section 2.1). An
inclusion proof has at most ceil(log2 n) hashes, a consistency proof one more. Verification never raises.

References
----------
B. Laurie, E. Messeri, R. Stradling, "Certificate Transparency Version 2.0", RFC 9162, 2021.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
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
    >>> verify_inclusion(2, 3, leaf_hash(b"c"), tree.inclusion(2), tree.root())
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

    def leaf(self, index: int) -> bytes:
        """Return the hash of an entry; raise `MerkleError` if it does not exist."""
        if not 0 <= index < len(self):
            raise MerkleError(f"entry {index} does not exist, must be from 0 to {len(self) - 1}")
        return self._at(0, index)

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

    def consistency(self, size1: int, size2: int | None = None) -> list[bytes]:
        """Return the proof that the first `size1` entries are a prefix of the first `size2` (section 2.1.4.1).

        Raises `MerkleError` unless 0 <= size1 <= size2 <= the number of entries.
        """
        size2 = self._checked(size2)
        if not 0 <= size1 <= size2:
            raise MerkleError(f"size1 is {size1}, must be from 0 to {size2}")
        if size1 in (0, size2):
            return []
        proof: list[bytes] = []
        begin, end, whole = 0, size2, True
        while end != size1:
            middle = begin + _split(end - begin)
            if size1 <= middle:
                proof.append(self._hash(middle, end))
                end = middle
            else:
                proof.append(self._hash(begin, middle))
                begin, whole = middle, False
        if not whole:
            proof.append(self._hash(begin, end))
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


def _is_hash(value: object) -> bool:
    return isinstance(value, bytes) and len(value) == SIZE


def _is_size(value: object) -> bool:
    return isinstance(value, int) and not isinstance(value, bool) and 0 <= value < 2**63


def verify_inclusion(index: int, size: int, leaf_hash: bytes, proof: Sequence[bytes], root: bytes) -> bool:
    """Return whether a proof shows that a leaf is at `index` in the tree with this root (section 2.1.3.2).

    `index` counts from 0 and `size` is the number of leaves. `proof` is untrusted, and lists the lowest hash first.
    """
    if not (_is_size(index) and _is_size(size) and index < size and _are_hashes(proof, (leaf_hash, root))):
        return False
    position, last, value = index, size - 1, leaf_hash
    for part in proof:
        if last == 0:
            return False
        if position & 1 or position == last:
            value = node_hash(part, value)
            while not position & 1 and position:
                position, last = position >> 1, last >> 1
        else:
            value = node_hash(value, part)
        position, last = position >> 1, last >> 1
    return last == 0 and value == root


def verify_consistency(size1: int, size2: int, root1: bytes, root2: bytes, proof: Sequence[bytes]) -> bool:
    """Return whether an untrusted proof shows that the first tree is a prefix of the second (section 2.1.4.2).

    The empty tree is a prefix of every tree. It needs no proof, and its root must be `EMPTY`.
    """
    if not (_is_size(size1) and _is_size(size2) and size1 <= size2 and _are_hashes(proof, (root1, root2))):
        return False
    if size1 in (0, size2):
        return not proof and root1 == (EMPTY if size1 == 0 else root2) and (size2 > 0 or root2 == EMPTY)
    if not proof:
        return False
    path = [root1, *proof] if size1 & (size1 - 1) == 0 else list(proof)
    position, last = size1 - 1, size2 - 1
    while position & 1:
        position, last = position >> 1, last >> 1
    first = second = path[0]
    for part in path[1:]:
        if last == 0:
            return False
        if position & 1 or position == last:
            first, second = node_hash(part, first), node_hash(part, second)
            while not position & 1 and position:
                position, last = position >> 1, last >> 1
        else:
            second = node_hash(second, part)
        position, last = position >> 1, last >> 1
    return last == 0 and first == root1 and second == root2


def _are_hashes(proof: object, others: Iterable[object]) -> bool:
    """Return whether all values are well-formed hashes, and the proof has at most 64 (one per bit of a size)."""
    if not isinstance(proof, list | tuple) or len(proof) > 64:
        return False
    return all(map(_is_hash, proof)) and all(map(_is_hash, others))
