"""The signed manifest of a mission bundle (map, plan, parameters), and the verification of its chunks.

An operator signs the name, number, size and the root of a Merkle tree over the chunks. With the manifest, a robot can
verify each chunk on its own, whoever forwarded it. A proof only has to reach a node that is already verified, so
in-order transfer needs one hash per chunk on average instead of log2 n.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Annotated

import msgspec
from msgspec import Meta

from swarm_consensus.errors import SwarmError
from swarm_consensus.network.keys import PrivateKey, PublicKey
from swarm_consensus.network.merkle import MerkleTree, leaf_hash, node_hash

PURPOSE = b"swarm bundle"
LARGEST = 10_000_000  # maximum bundle size, bytes
CHUNK = 512  # bytes per chunk; fits one authenticated frame together with its proof and a beacon
LARGEST_CHUNK = 768
HASH = 34  # encoded size of one proof hash, bytes
Range = tuple[int, int]  # a tree node, identified by its half-open range of leaves


class BundleFault(SwarmError):  # noqa: N818
    """A bundle or one of its chunks is rejected."""


class Manifest(msgspec.Struct, array_like=True, frozen=True):
    """The signed description of a bundle."""

    name: Annotated[str, Meta(max_length=64)]
    number: Annotated[int, Meta(ge=0, le=2**53)]  # version: increases with each bundle of this name
    size: Annotated[int, Meta(ge=0, le=2**53)]  # bytes
    chunk: Annotated[int, Meta(ge=0, le=2**53)]  # bytes per chunk; the last may be shorter
    root: Annotated[bytes, Meta(max_length=64)]
    commander: Annotated[bytes, Meta(max_length=64)]  # the operator's public key
    signature: Annotated[bytes, Meta(max_length=64)]

    @property
    def chunks(self) -> int:
        """Number of chunks."""
        return (self.size + self.chunk - 1) // self.chunk

    def length(self, index: int) -> int:
        """Return the size of a chunk in bytes."""
        return min(self.chunk, self.size - index * self.chunk)


_encoder = msgspec.msgpack.Encoder()


def _signed(manifest: Manifest) -> bytes:
    fields = (manifest.name, manifest.number, manifest.size, manifest.chunk, manifest.root, manifest.commander)
    return _encoder.encode(fields)


def split(data: bytes, chunk: int = CHUNK) -> list[bytes]:
    """Split a bundle into chunks of `chunk` bytes."""
    return [data[begin : begin + chunk] for begin in range(0, len(data), chunk)]


def sign(name: str, number: int, data: bytes, key: PrivateKey, chunk: int = CHUNK) -> Manifest:
    """Return the signed manifest of a bundle; raise `BundleFault` if the bundle is empty or too large."""
    root = MerkleTree(split(data, chunk)).root()
    bare = Manifest(name, number, len(data), chunk, root, key.public.raw, b"")
    _in_bounds(bare)
    return msgspec.structs.replace(bare, signature=key.sign(PURPOSE, _signed(bare)))


def check(manifest: Manifest, commanders: Collection[PublicKey]) -> None:
    """Verify a received manifest. Call this before accepting any chunk.

    Raises `BundleFault` if its sizes are out of range or it is not signed by one of the operator keys in `commanders`.
    """
    _in_bounds(manifest)
    what = f"bundle '{manifest.name}' number {manifest.number}"
    key = next((each for each in commanders if each.raw == manifest.commander), None)
    if not manifest.signature:
        raise BundleFault(f"{what}: its root is not signed")
    if key is None:
        raise BundleFault(f"{what}: signed by a key that is no commander's")
    if not key.verify(PURPOSE, _signed(manifest), manifest.signature):
        raise BundleFault(f"{what}: the signature does not fit; something was altered")


def _in_bounds(manifest: Manifest) -> None:
    what = f"bundle '{manifest.name}' number {manifest.number}"
    if not 1 <= manifest.size <= LARGEST:
        raise BundleFault(f"{what}: has {manifest.size} bytes, must be from 1 to {LARGEST}")
    if not 1 <= manifest.chunk <= LARGEST_CHUNK:
        raise BundleFault(f"{what}: chunks of {manifest.chunk} bytes, must be from 1 to {LARGEST_CHUNK}")
    if len(manifest.root) != 32:
        raise BundleFault(f"{what}: a root of {len(manifest.root)} bytes, must be 32")


def steps(index: int, size: int) -> list[tuple[Range, Range]]:
    """Return the path from a leaf to the root as (node, sibling) pairs, leaf first (RFC 9162, section 2.1.1)."""
    found = []
    begin, end = 0, size
    while end - begin > 1:
        middle = begin + (1 << ((end - begin - 1).bit_length() - 1))
        left, right = (begin, middle), (middle, end)
        own, sibling = (left, right) if index < middle else (right, left)
        found.append((own, sibling))
        begin, end = own
    found.reverse()
    return found


class Nodes:
    """The verified nodes of a Merkle tree with `size` leaves. Initially only the root is known."""

    def __init__(self, size: int, root: bytes) -> None:
        self._size = size
        self._known: dict[Range, bytes] = {(0, size): root}

    def depth(self, index: int) -> int:
        """Return the number of proof hashes needed to get from a leaf to the first verified node."""
        if (index, index + 1) in self._known:
            return 0
        ancestors = steps(index, self._size)
        parents = [*(own for own, _ in ancestors[1:]), (0, self._size)]
        return next(number + 1 for number, parent in enumerate(parents) if parent in self._known)

    def path(self, index: int, depth: int) -> tuple[bytes, ...]:
        """Return the first `depth` hashes of the proof of a verified leaf."""
        return tuple(self._known[sibling] for _, sibling in steps(index, self._size)[:depth])

    def verify(self, index: int, chunk: bytes, path: Sequence[bytes]) -> bool | None:
        """Return whether a chunk is authentic, and if so remember the nodes of its proof.

        Returns None if the proof is too short to decide. That is not a fault: it may be meant for a robot that knows
        more nodes.
        """
        ancestors = steps(index, self._size)
        if len(path) > len(ancestors) or any(len(part) != 32 for part in path):
            return False
        node, value = (index, index + 1), leaf_hash(chunk)
        learned = {node: value}
        for (own, sibling), part in zip(ancestors, path, strict=False):
            if own in self._known:
                break
            left = own < sibling
            learned[sibling] = part
            value = node_hash(value, part) if left else node_hash(part, value)
            node = (own[0], sibling[1]) if left else (sibling[0], own[1])
            learned[node] = value
        if node not in self._known:
            return None
        if self._known[node] != value:
            return False
        self._known.update(learned)
        return True
