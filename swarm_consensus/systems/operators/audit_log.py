"""A robot's audit log: the journal of operator requests on its disk, with a signed head after each append.

The ruling lines are identical on all robots. A head is a line too, and its signature covers all lines before it. To
alter, omit or move a line an attacker must forge that robot's signature, and the other robots' journals still differ.

The log is a chain of segments. Each but the first opens with the Merkle root of the whole previous segment, so the
newest head vouches for all of them, and with a checkpoint of all earlier rulings, by which robots compare journals.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.errors import try_decode
from swarm_consensus.network.keys import PrivateKey, PublicKey
from swarm_consensus.network.merkle import MerkleTree
from swarm_consensus.robot.disk import Disk, MemoryDisk
from swarm_consensus.systems.operators.commands import read_line
from swarm_consensus.systems.operators.merkle_journal import ORIGIN, Head, JournalCheckpoint, JournalShelf
from swarm_consensus.utilities.receipts import Receipt, is_durable

PURPOSE = b"swarm journal"
SPAN = 1000  # rulings per segment
KEPT = 100  # closed segments on a robot's disk
BATCH = 32  # rulings per head at most, so that the names in it fit into a page of a query


class Signed(msgspec.Struct, array_like=True, frozen=True, tag="head"):
    """A journal head with the robot's signature."""

    head: Head
    signature: bytes
    names: dict[int, str] = {}  # of the robots that proposed the rulings since the last head, by their index in those


class Opening(msgspec.Struct, array_like=True, frozen=True, tag="opening"):
    """The first line of a segment."""

    chain: bytes  # tells this journal's files from those of an earlier log
    number: Count  # of this segment
    oldest: Count  # the robot has deleted the segments before this one
    previous: Head  # of the whole previous segment
    before: JournalCheckpoint  # of all rulings before this segment, also those that the robot has missed


_encoder = msgspec.msgpack.Encoder()
_signed_decoder = msgspec.msgpack.Decoder(Signed)
_opening_decoder = msgspec.msgpack.Decoder(Opening)
_segment_decoder = msgspec.msgpack.Decoder(list[bytes])


def read_head(line: bytes) -> Signed | None:
    """Decode a signed head; return None for any other line."""
    return try_decode(_signed_decoder, line)


def read_opening(lines: Sequence[bytes]) -> Opening | None:
    """Return the first line of a segment; None for the first segment, which has no such line."""
    return try_decode(_opening_decoder, lines[0]) if lines else None


def read_segment(data: bytes) -> list[bytes] | None:
    """Decode the file of a closed segment; return None if it is malformed."""
    return try_decode(_segment_decoder, data)


def segment_name(chain: bytes, number: int) -> str:
    """Return the name of a closed segment's file."""
    return f"journal-{chain.hex()}-{number:06d}"


def checkpoint_after(lines: Sequence[bytes]) -> JournalCheckpoint:
    """Return the checkpoint at the end of a segment."""
    opening = read_opening(lines)
    return (ORIGIN if opening is None else opening.before).after(line for line in lines if read_line(line) is not None)


def _covered(swarm: bytes, head: Head, names: dict[int, str]) -> bytes:
    return _encoder.encode((swarm, head, names) if names else (swarm, head))


class AuditLog:
    """One robot's audit log, with heads signed by `key` for `swarm`.

    The open segment is on `shelf`. After `span` rulings it moves to a file on `disk`, where the newest `kept` stay.
    """

    def __init__(
        self,
        shelf: JournalShelf,
        key: PrivateKey,
        swarm: bytes,
        disk: Disk | None = None,
        span: int = SPAN,
        kept: int = KEPT,
    ) -> None:
        self._key, self._swarm, self._shelf, self._disk = key, swarm, shelf, disk or MemoryDisk()
        self._span, self._kept = span, kept
        self.lines = list(shelf.journal())  # of the open segment
        self._durable = self.lines  # while a write is under way
        self._receipt: Receipt = None
        self._rulings = [line for line in self.lines if read_line(line) is not None]
        self._stored = checkpoint_after(self.lines)
        self._tree = MerkleTree(self.lines)
        self.stopped = ""  # why the last write failed, or ''
        if self.lines and read_head(self.lines[-1]) is None:  # older versions signed in a second transaction
            with suppress(StorageError):  # the next head covers these lines too
                self._write([], {})

    def durable_lines(self) -> list[bytes]:
        """Return the open segment as far as it would survive a crash. No other head may leave the robot."""
        if is_durable(self._receipt):
            self._durable, self._receipt = self.lines, None
        return self._durable

    def keep(
        self, lines: Sequence[bytes], before: JournalCheckpoint = ORIGIN, proposer: Callable[[int], str] = lambda _: ""
    ) -> None:
        """Store the rulings that are new, given the end of the replicated journal and the checkpoint before it.

        `proposer` names the robot that proposed one of `lines`. After a failure, the next call tries again.
        """
        if self.durable_lines() is not self.lines:
            return  # new rulings share the next write
        try:
            if not self._continues(lines, before):
                self._roll(before)
            while (first := self._stored.count - before.count) < len(lines):
                room = self._span - len(self._rulings)
                if room <= 0:
                    self._roll(self._stored)
                    continue
                new = lines[first : first + min(room, BATCH)]
                robots = {line.robot: place for place, line in enumerate(map(read_line, new), first) if line}
                self._write(new, {robot: name for robot, place in robots.items() if (name := proposer(place))})
                self._stored = self._stored.after(new)
                self._rulings += new
            self.stopped = ""
        except StorageError as error:
            self.stopped = str(error)

    def _continues(self, lines: Sequence[bytes], before: JournalCheckpoint) -> bool:
        """Return False if this robot has missed more rulings than the log retains, or the log has lost stored ones."""
        stored = self._stored.count
        if before.count >= stored:
            return before == self._stored
        # a ruling names its log entry, so one equal ruling implies equal earlier ones
        common = min(stored, before.count + len(lines))
        place = len(self._rulings) - 1 - (stored - common)
        return place < 0 or common == before.count or self._rulings[place] == lines[common - before.count - 1]

    def _roll(self, before: JournalCheckpoint) -> None:
        """Close the open segment and open the next. After a crash at any point, the next call repeats this."""
        head, last = Head(len(self.lines), MerkleTree(self.lines).root()), read_opening(self.lines)
        chain, number = (head.root[:4], 0) if last is None else (last.chain, last.number)
        if not self.lines:  # a new disk in an old swarm; the signature makes the name unique
            opening = Opening(self._key.sign(PURPOSE, _encoder.encode(before))[:4], 0, 0, head, before)
        else:
            opening = Opening(chain, number + 1, max(number + 1 - self._kept, 0), head, before)
            if opening.oldest:  # first, to make room on a full disk
                self._disk.remove(segment_name(chain, opening.oldest - 1))
            self._disk.save(segment_name(chain, number), _encoder.encode(self.lines))
        self._write([_encoder.encode(opening)], {}, anew=True)
        self._rulings, self._stored = [], before

    def _write(self, lines: Sequence[bytes], names: dict[int, str], anew: bool = False) -> None:
        """Store lines and the head that signs them in one transaction."""
        earlier = [] if anew else self.lines
        if len(self._tree) != len(earlier):  # a new segment, or the last write failed
            self._tree = MerkleTree(earlier)
        tree, self._tree = self._tree, MerkleTree()
        for line in lines:
            tree.append(line)
        head = Head(len(tree), tree.root())
        signed = _encoder.encode(Signed(head, self._key.sign(PURPOSE, _covered(self._swarm, head, names)), names))
        self._receipt = self._shelf.append_journal([*lines, signed], anew)
        tree.append(signed)
        self.lines, self._tree = [*earlier, *lines, signed], tree


class BadSignature(str):
    """The description of a fault that a wrong public key or swarm name would also cause."""

    __slots__ = ()


def fault(lines: Sequence[bytes], key: PublicKey, swarm: bytes) -> str:
    """Verify one segment against the robot's key; return a description of the first fault, or ''."""
    tree, first = MerkleTree(), 0  # `first`: the first line that no head covers yet
    for place, line in enumerate(lines):
        signed = read_head(line)
        if signed is None:
            if read_line(line) is None and (place or read_opening(lines) is None):
                return f"line {place} is neither a ruling nor a signed head"
        elif not key.verify(PURPOSE, _covered(swarm, signed.head, signed.names), signed.signature):
            return BadSignature(f"the head in line {place} is not signed by this robot{_sound(first)}")
        elif signed.head != Head(place, tree.root()):
            return _disorder(first, place, signed.head.size)
        else:
            first = place + 1
        tree.append(line)
    if first < len(lines):
        return f"lines from {first} on are not covered by a signed head: the end is missing or was added"
    return ""


def _disorder(first: int, place: int, size: int) -> str:
    """Describe the fault in the lines from `first` on, given a head at line `place` that covers `size` lines."""
    last = max(size, place) - 1
    where = f"line {first}" if first == last else f"lines {first} to {last}"
    if size == place:
        return f"{where}: altered or moved{_sound(first)}"
    return f"{where}: {abs(size - place)} {'missing' if size > place else 'added'} or moved{_sound(first)}"


def _sound(first: int) -> str:
    return f"; those before line {first} are intact" if first else ""
