"""The lines that stand-alone members append: the newest are stored, and a hash chain stands for all older ones."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from hashlib import blake2b

import msgspec

from swarm_consensus.agreement.errors import AgreementError
from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.agreement.renumbering import Renumbering
from swarm_consensus.errors import try_decode

KEPT = 10_000  # the newest lines, which are always stored
ROLLED = 1000  # lines by which a checkpoint advances
VERSION = 2  # of snapshots


class Checkpoint(msgspec.Struct, array_like=True, frozen=True):
    """The digest of the first `number` lines of a log. `Checkpoint()` is the start of every log."""

    number: int = 0
    digest: bytes = bytes(32)

    def after(self, lines: Iterable[tuple[str, bytes]]) -> Checkpoint:
        """Return the checkpoint that follows these further (author, line) pairs.

        Each line replaces the digest by BLAKE2b-256 of the digest, the author's length in UTF-8 (4 bytes, big-endian),
        the author and the line.
        """
        number, digest = self.number, self.digest
        for author, line in lines:
            name = author.encode()
            digest = blake2b(digest + len(name).to_bytes(4, "big") + name + line, digest_size=32).digest()
            number += 1
        return Checkpoint(number, digest)


class RolledOverError(AgreementError):
    """A reader asked for lines that are no longer stored. `checkpoint` covers them."""

    def __init__(self, after: int, checkpoint: Checkpoint) -> None:
        super().__init__(
            f"lines {after + 1} to {checkpoint.number} have rolled over into a checkpoint; "
            f"read with after={checkpoint.number} or more, or call tail()"
        )
        self.checkpoint = checkpoint


class AddedLine(msgspec.Struct, array_like=True, frozen=True):
    """A command that appends a line."""

    member: str | Member  # the author's name; 0.2.0 wrote its index
    number: Count  # distinguishes a member's identical lines
    data: bytes


class KeptLine(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """An applied line."""

    index: int
    member: str | int
    data: bytes


class _StoredLines(msgspec.Struct):
    version: int
    checkpoint: Checkpoint
    lines: list[KeptLine]


_encoder = msgspec.msgpack.Encoder()
_line_decoder = msgspec.msgpack.Decoder(AddedLine)
_state_decoder: msgspec.msgpack.Decoder[_StoredLines | list[KeptLine]] = msgspec.msgpack.Decoder(
    _StoredLines | list[KeptLine]
)


def _author(line: KeptLine, names: Mapping[int, str]) -> str:
    return line.member if isinstance(line.member, str) else names.get(line.member, f"member {line.member}")


class LineLedger:
    """A state machine that stores the latest `kept` to `kept + rolled` lines, in log order.

    `names` are the members by index, for the lines of 0.2.0. All arguments must be the same on all members.
    """

    def __init__(self, names: Sequence[str] = (), kept: int = KEPT, rolled: int = ROLLED) -> None:
        self.checkpoint = Checkpoint()
        self.lines: list[KeptLine] = []  # those after the checkpoint
        self._names, self._kept, self._rolled = dict(enumerate(names)), kept, rolled

    def apply(self, index: int, command: bytes) -> bytes:
        """Append a line; return its number, counted from 1, or 0 if the command is rejected."""
        line = try_decode(_line_decoder, command)
        if line is None:
            return _encoder.encode(0)
        number = self.checkpoint.number + len(self.lines) + 1
        if isinstance(line.member, int) and number > self._kept:
            return _encoder.encode(0)  # 0.2.0 rejected it, so replaying that version's log must reject it too
        self.lines.append(KeptLine(index, line.member, line.data))
        if len(self.lines) >= self._kept + self._rolled:
            self.checkpoint = self.checkpoint.after(self._named(self.lines[: self._rolled]))
            del self.lines[: self._rolled]
        return _encoder.encode(number)

    def read(self, after: int) -> list[tuple[str, bytes]]:
        """Return the (author, line) pairs that follow line number `after`, or raise `RolledOverError`."""
        if after < self.checkpoint.number:
            raise RolledOverError(after, self.checkpoint)
        return self._named(self.lines[after - self.checkpoint.number :])

    def _named(self, lines: Iterable[KeptLine]) -> list[tuple[str, bytes]]:
        return [(_author(line, self._names), line.data) for line in lines]

    def renumber(self, change: Renumbering) -> None:
        """Replace the indexes of authors by their names, so that removed members keep their lines."""
        names = dict(enumerate(change.before))
        self.lines = [KeptLine(line.index, _author(line, names), line.data) for line in self.lines]

    def snapshot(self) -> bytes:
        return _encoder.encode(_StoredLines(VERSION, self.checkpoint, self.lines))

    def restore(self, state: bytes) -> None:
        stored = _state_decoder.decode(state)
        if isinstance(stored, list):  # written by 0.2.0
            stored = _StoredLines(1, Checkpoint(), stored)
        if stored.version > VERSION:
            raise ValueError(f"its lines have version {stored.version}, must be at most {VERSION}")
        self.checkpoint, self.lines = stored.checkpoint, stored.lines
