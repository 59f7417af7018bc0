"""Gossip protocol that distributes a bundle between neighbours and identifies robots that forward forged chunks.

Each robot *offers* what it has: the manifest, the length of its contiguous prefix of chunks, and a bitmap of later
ones. A robot requests (`Want`) missing chunks from one neighbour, a few at a time and in order. Chunks are broadcast
and any robot that can verify one keeps it, so a relay with four listeners sends it once.

A neighbour serves requests in order. If a later chunk arrives first, the earlier one was lost and is requested again
at once; a timeout is needed only when nothing arrives.

An honest robot forwards only verified chunks. With per-robot signatures, a chunk that fails verification therefore
proves that its sender is faulty: the sender is reported and never asked again, and its chunks are ignored. A neighbour
that does not answer is only asked last, because the cause may be packet loss.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Annotated, Protocol, TypeAlias

import msgspec
from msgspec import Meta

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.manifest import LARGEST_CHUNK, BundleFault, Manifest, Nodes, split
from swarm_consensus.network.merkle import MerkleTree

OFFER_BOOST = 4  # offers are this many times more frequent while new chunks arrive
MAP = 32  # maximum size of a chunk bitmap, bytes
Count: TypeAlias = Annotated[int, Meta(ge=0, le=2**53)]
Identifier: TypeAlias = Annotated[bytes, Meta(min_length=8, max_length=8)]
Hash: TypeAlias = Annotated[bytes, Meta(min_length=32, max_length=32)]


class FileOffer(msgspec.Struct, array_like=True, frozen=True, tag="mo"):
    """Announces the chunks that the sender has."""

    manifest: Manifest
    upto: Count  # length of the contiguous prefix of chunks
    beyond: Annotated[bytes, Meta(max_length=MAP)] = b""  # bitmap of the chunks from `upto` on, lowest bit first


class Want(msgspec.Struct, array_like=True, frozen=True, tag="mw"):
    """Requests chunks from the robot `of`."""

    bundle: Identifier
    of: Annotated[int, Meta(ge=0, le=255)]
    chunks: Annotated[tuple[tuple[Count, Count], ...], Meta(max_length=64)]  # (index, number of proof hashes)


class FileChunk(msgspec.Struct, array_like=True, frozen=True, tag="mc"):
    """A chunk with the requested part of its Merkle proof."""

    bundle: Identifier
    index: Count
    data: Annotated[bytes, Meta(max_length=LARGEST_CHUNK)]
    path: Annotated[tuple[Hash, ...], Meta(max_length=32)]


Message: TypeAlias = FileOffer | Want | FileChunk
_encoder = msgspec.msgpack.Encoder()
_decoder: msgspec.msgpack.Decoder[Message] = msgspec.msgpack.Decoder(Message)


class ChunkStore(Protocol):
    """Persistent storage for chunks. A crash may lose the most recent ones."""

    def load(self) -> Iterable[FileChunk]:
        """Return the chunks in the order in which they were stored."""

    def keep(self, chunk: FileChunk) -> None:
        """Store a chunk."""


@dataclass(frozen=True, slots=True)
class Pace:
    """Flow control and timeouts of a transfer."""

    window: int = 16  # maximum outstanding requests, in chunks
    patience: int = 8  # ticks after which a chunk is requested again
    quiet: int = 12  # the same, if the neighbour has sent nothing at all
    offer: int = 20  # ticks between offers
    serve: int = 1  # chunks sent per tick; a frame holds one


@dataclass(slots=True)
class FilePeer:
    """The known state of a neighbour."""

    upto: int = 0
    beyond: frozenset[int] = frozenset()  # chunks that it has beyond `upto`
    strikes: int = 0  # consecutive requests that timed out
    last_chunk: int = 0  # tick of its last chunk

    def has(self, index: int) -> bool:
        return index < self.upto or index in self.beyond


@dataclass(slots=True)
class _Request:
    peer: int
    since: int


@dataclass(slots=True)
class Counters:
    """Statistics of a transfer."""

    false_chunks: int = 0
    doubles: int = 0  # duplicate chunks received
    repeats: int = 0  # requests that had to be repeated
    kept_false: int = 0  # stored chunks that failed verification
    faults: dict[int, str] = field(default_factory=dict)  # by robot index: description of its forgery


def identifier(manifest: Manifest) -> bytes:
    """Return the ID of a bundle in messages: the first 8 bytes of its Merkle root."""
    return manifest.root[:8]


def pack(message: Message) -> bytes:
    return _encoder.encode(message)


def unpack(data: bytes) -> Message:
    """Decode a message; raise `BundleFault` if the bytes are invalid."""
    try:
        return _decoder.decode(data)
    except UNREADABLE:
        raise BundleFault("not a valid bundle message") from None


class Transfer:
    """One robot's state in the distribution of one bundle.

    Parameters
    ----------
    own
        Robot index.
    manifest
        Already verified with `manifest.check`.
    pace
        Must be the same on all robots.
    shelf
        Storage from which chunks are restored, and verified again, after a crash.
    data
        The complete bundle, on the source robot. `BundleFault` is raised if it does not match the manifest.
    """

    def __init__(
        self,
        own: int,
        manifest: Manifest,
        pace: Pace | None = None,
        shelf: ChunkStore | None = None,
        data: bytes | None = None,
    ) -> None:
        self.manifest = manifest
        self.counters = Counters()
        self.upto = 0
        self._own, self._pace, self._shelf = own, pace or Pace(), shelf
        self._id = identifier(manifest)
        self._chunks: dict[int, bytes] = {}
        self._nodes = Nodes(manifest.chunks, manifest.root)
        self._peers: dict[int, FilePeer] = {}
        self._requests: dict[int, _Request] = {}
        self._serving: dict[int, tuple[int, int]] = {}  # pending requests: index -> (proof hashes, requester)
        self._now = 0
        self._offered = 0  # number of chunks at the last offer
        self._favourite: int | None = None
        self._lost = False  # a requested chunk was lost: request it again at once
        if data is not None:
            self._fill(data)
        for chunk in shelf.load() if shelf and data is None else ():
            if self._is_right(chunk) and self._nodes.verify(chunk.index, chunk.data, chunk.path):
                self._take(chunk)
            else:
                self.counters.kept_false += 1

    @property
    def is_whole(self) -> bool:
        """Whether all chunks have arrived."""
        return self.upto == self.manifest.chunks

    def data(self) -> bytes:
        """Return the bundle; raise `BundleFault` if it is incomplete."""
        if not self.is_whole:
            raise BundleFault(f"bundle '{self.manifest.name}' has {len(self._chunks)} of {self.manifest.chunks} chunks")
        return b"".join(self._chunks[index] for index in range(self.manifest.chunks))

    def step(self, peer: int, message: Message) -> None:
        """Handle a message from an authenticated neighbour."""
        if peer == self._own or (peer in self.counters.faults and not isinstance(message, Want)):
            return  # ignore a faulty robot's data, but serve its requests: it may still need the bundle
        if isinstance(message, FileOffer):
            if identifier(message.manifest) == self._id:
                known = self._peers.setdefault(peer, FilePeer())
                known.upto = max(known.upto, min(message.upto, self.manifest.chunks))
                bits = int.from_bytes(message.beyond, "little")
                more = {message.upto + bit for bit in range(8 * len(message.beyond)) if bits >> bit & 1}
                known.beyond |= {index for index in more if index < self.manifest.chunks}
        elif message.bundle != self._id:
            return
        elif isinstance(message, Want):
            self._on_want(peer, message)
        else:
            self._on_chunk(peer, message)

    def forget(self, peer: int) -> None:
        """Forget a neighbour that is out of range."""
        self._peers.pop(peer, None)
        self._requests = {index: each for index, each in self._requests.items() if each.peer != peer}

    @property
    def chunks(self) -> int:
        """Number of chunks stored."""
        return len(self._chunks)

    def tick(self, serves: bool = True) -> list[Message]:
        """Advance one tick and return the messages to broadcast.

        If `serves` is false, the frame has no space for chunks and requests stay pending.
        """
        self._now += 1
        out: list[Message] = []
        often = 1 if self._offered == len(self._chunks) else OFFER_BOOST
        if self._chunks and (self._now + self._own) % max(self._pace.offer // often, 1) == 0:
            self._offered = len(self._chunks)
            out.append(FileOffer(self.manifest, self.upto, self._beyond()))
        for index in list(self._serving)[: self._pace.serve if serves else 0]:
            depth, _ = self._serving.pop(index)
            out.append(FileChunk(self._id, index, self._chunks[index], self._nodes.path(index, depth)))
        want = None if self.is_whole else self._want()
        return [*out, want] if want else out

    def _beyond(self) -> bytes:
        """Return the bitmap of the chunks after the first gap."""
        most = min(max(self._chunks, default=0) + 1 - self.upto, 8 * MAP)
        bits = sum(1 << bit for bit in range(most) if self.upto + bit in self._chunks)
        return bits.to_bytes((bits.bit_length() + 7) // 8, "little")

    # Requesting chunks

    def _want(self) -> Want | None:
        self._expire_requests()
        peer = self._choose()
        if peer is None:
            return None
        free = self._pace.window - len(self._requests)
        # Request half a window at a time, to save a header per chunk.
        if free < self._pace.window // 2 and self._requests and not self._lost:
            return None
        known, end = self._peers[peer], min(self.manifest.chunks, self.upto + 4 * self._pace.window)
        lacking = (i for i in range(self.upto, end) if i not in self._chunks and i not in self._requests)
        missing = [index for index in lacking if known.has(index)][:free]
        self._lost = False
        if not missing:
            return None
        for index in missing:
            self._requests[index] = _Request(peer, self._now)
        return Want(self._id, peer, tuple((index, self._nodes.depth(index)) for index in missing))

    def _expire_requests(self) -> None:
        """Drop requests that have timed out."""
        for index, request in list(self._requests.items()):
            waited, peer = self._now - request.since, self._peers.get(request.peer)
            silent = peer is not None and self._now - max(request.since, peer.last_chunk) > self._pace.quiet
            # Allow for the time that it takes to serve a full window.
            if silent or waited > self._pace.patience + self._pace.window // self._pace.serve:
                del self._requests[index]
                self.counters.repeats += 1
                if request.peer in self._peers:
                    self._peers[request.peer].strikes += 1

    def _choose(self) -> int | None:
        """Return the neighbour to ask: the previous one while it answers, else the one with the fewest timeouts."""
        useful = {
            number: peer for number, peer in self._peers.items()
            if number not in self.counters.faults and (peer.upto > self.upto or peer.beyond - self._chunks.keys())
        }  # fmt: skip
        if self._favourite in useful and useful[self._favourite].strikes < 2 * self._pace.window:
            return self._favourite
        # Break ties by index, so that neighbours ask the same robot and overhear each other's chunks.
        rank = {number: (peer.strikes // self._pace.window, number) for number, peer in useful.items()}
        self._favourite = min(rank, key=lambda number: rank[number], default=None)
        return self._favourite

    # Serving and receiving chunks

    def _on_want(self, peer: int, want: Want) -> None:
        """Queue at most one window of requests per neighbour, so that none can starve the others."""
        if want.of != self._own:
            return
        free = self._pace.window - sum(asked == peer for _, asked in self._serving.values())
        for index, depth in want.chunks:
            known, asked = self._serving.get(index, (0, None))
            if asked is not None:
                self._serving[index] = (max(depth, known), asked)
            elif index in self._chunks and free > 0:
                self._serving[index] = (depth, peer)
                free -= 1

    def _note_served(self, peer: int, index: int) -> None:
        """Treat earlier requests to this neighbour as lost, because it serves requests in order."""
        if peer not in self._peers:
            return
        self._peers[peer].last_chunk = self._now
        asked = [each for each, request in self._requests.items() if request.peer == peer]
        for each in asked[: asked.index(index)] if index in asked else ():
            del self._requests[each]
            self.counters.repeats += 1
            self._lost = True

    def _on_chunk(self, peer: int, chunk: FileChunk) -> None:
        self._note_served(peer, chunk.index)
        if chunk.index in self._chunks:
            self.counters.doubles += 1
            if chunk.data != self._chunks[chunk.index]:  # the stored chunk is verified
                self._report_forgery(peer, chunk)
            return
        verdict = self._nodes.verify(chunk.index, chunk.data, chunk.path) if self._is_right(chunk) else False
        if verdict is None:
            return
        if not verdict:
            self._report_forgery(peer, chunk)
            return
        self._take(chunk)
        if peer in self._peers:
            self._peers[peer].strikes = 0
        if self._shelf:
            self._shelf.keep(chunk)

    def _is_right(self, chunk: FileChunk) -> bool:
        return chunk.index < self.manifest.chunks and len(chunk.data) == self.manifest.length(chunk.index)

    def _report_forgery(self, peer: int, chunk: FileChunk) -> None:
        self.counters.false_chunks += 1
        description = f"robot {peer} forwarded a forged chunk {chunk.index} of bundle '{self.manifest.name}'"
        self.counters.faults[peer] = description
        self.forget(peer)

    def _take(self, chunk: FileChunk) -> None:
        self._chunks[chunk.index] = chunk.data
        self._requests.pop(chunk.index, None)
        while self.upto in self._chunks:
            self.upto += 1

    def _fill(self, data: bytes) -> None:
        chunks = split(data, self.manifest.chunk)
        tree = MerkleTree(chunks)
        if len(data) != self.manifest.size or tree.root() != self.manifest.root:
            raise BundleFault(f"bundle '{self.manifest.name}': the data do not match its manifest")
        for index, piece in enumerate(chunks):
            self._nodes.verify(index, piece, tree.inclusion(index))
            self._chunks[index] = piece
        self.upto = len(chunks)
