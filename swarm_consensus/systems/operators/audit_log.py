"""A robot's audit log: the journal of operator requests on its disk, with a signed head after each append.

The ruling lines are identical on all robots. A head is a line too, and its signature covers all lines before it. To
alter, omit or move a line an attacker must forge that robot's signature, and the other robots' journals still differ.
"""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from swarm_consensus.agreement.errors import AgreementError, StorageError
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.keys import PrivateKey, PublicKey
from swarm_consensus.network.merkle import MerkleTree
from swarm_consensus.systems.operators.commands import read_line
from swarm_consensus.systems.operators.merkle_journal import Head, Journal, JournalShelf

PURPOSE = b"swarm journal"


class Signed(msgspec.Struct, array_like=True, frozen=True, tag="head"):
    """A journal head with the robot's signature."""

    head: Head
    signature: bytes


_encoder = msgspec.msgpack.Encoder()
_signed_decoder = msgspec.msgpack.Decoder(Signed)


def read_head(line: bytes) -> Signed | None:
    """Decode a signed head; return None for any other line."""
    try:
        return _signed_decoder.decode(line)
    except UNREADABLE:
        return None


def _covered(swarm: bytes, head: Head) -> bytes:
    return _encoder.encode((swarm, head))


class AuditLog:
    """One robot's audit log, stored on `shelf`, with heads signed by `key` for `swarm`."""

    def __init__(self, shelf: JournalShelf, key: PrivateKey, swarm: bytes) -> None:
        self._key, self._swarm = key, swarm
        self.lines = list(shelf.journal())  # as stored: rulings and heads
        self._kept = sum(read_line(line) is not None for line in self.lines)
        self._signed = not self.lines or read_head(self.lines[-1]) is not None  # False: power failed before signing
        self._journal = Journal(shelf)
        self.stopped = ""  # why writing has stopped, or ''

    def keep(self, lines: Sequence[bytes]) -> None:
        """Append those of the replicated journal's lines that are not stored yet, and sign the new head."""
        new = lines[self._kept :]
        if self.stopped or (self._signed and not new):
            return
        try:
            head = self._write(new)
            signature = self._key.sign(PURPOSE, _covered(self._swarm, head))
            self._write([_encoder.encode(Signed(head, signature))])
        except (AgreementError, StorageError) as error:
            self.stopped = str(error)
            return
        self._kept += len(new)
        self._signed = True

    def _write(self, lines: Sequence[bytes]) -> Head:
        head = self._journal.append(lines)
        self.lines += lines
        return head


class BadSignature(str):
    """The description of a fault that a wrong public key or swarm name would also cause."""

    __slots__ = ()


def fault(lines: Sequence[bytes], key: PublicKey, swarm: bytes) -> str:
    """Verify an audit log against the robot's key; return a description of the first fault, or ''."""
    tree, first = MerkleTree(), 0  # `first`: the first line that no head covers yet
    for place, line in enumerate(lines):
        signed = read_head(line)
        if signed is None:
            if read_line(line) is None:
                return f"line {place} is neither a ruling nor a signed head"
        elif not key.verify(PURPOSE, _covered(swarm, signed.head), signed.signature):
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
