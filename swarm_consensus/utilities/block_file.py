"""Append-only files of compressed, checksummed blocks, which stay readable when the writer is killed.

A file is one line of text, ``swarm_consensus KIND VERSION``, followed by blocks. A block is its length and its CRC-32,
four bytes each, little-endian, and then that many bytes of zlib data.
"""

from __future__ import annotations

import os
import struct
import zlib
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

from swarm_consensus.errors import SwarmError

LARGEST_BLOCK = 64 << 20  # bytes before compression; it bounds the memory that reading any file takes
_PREFIX = struct.Struct("<II")


class BlockFileError(SwarmError):
    """A file is unreadable, of another kind, or of a later version."""


def first_line(kind: str, version: int) -> bytes:
    """Return the bytes with which a file begins."""
    return f"swarm_consensus {kind} {version}\n".encode()


def packed(data: bytes | bytearray) -> bytes:
    """Return a block as it is stored. zlib releases the GIL while it compresses."""
    if len(data) > LARGEST_BLOCK:
        raise BlockFileError(f"a block of {len(data)} bytes is larger than the limit of {LARGEST_BLOCK}")
    body = zlib.compress(data, 1)
    return _PREFIX.pack(len(body), zlib.crc32(body)) + body


class BlockWriter:
    """Creates a file, which must not exist, and appends blocks to it without buffering. Raises `OSError`."""

    def __init__(self, path: Path, kind: str, version: int) -> None:
        self.path = path
        self.size = 0  # bytes in the file
        self._file = path.open("xb", buffering=0)
        try:
            self.write(first_line(kind, version))
        except OSError:
            self.close()
            path.unlink()
            raise

    def append(self, data: bytes | bytearray) -> None:
        """Add a block. It survives the death of this process at once, and a power cut after `sync`."""
        self.write(packed(data))

    def write(self, block: bytes) -> None:
        """Add the result of `packed`. After a failure the file ends at the previous block."""
        try:
            rest = memoryview(block)
            while rest:
                rest = rest[self._file.write(rest) :]
        except OSError:
            with suppress(OSError):
                self._file.seek(self.size)
                self._file.truncate()
            raise
        self.size += len(block)

    def sync(self) -> None:
        """Wait until the blocks are on the disk."""
        os.fsync(self._file.fileno())

    def start_sync(self) -> None:
        """Have the kernel start writing. Unlike `sync`, this forces no journal commit that others must wait for."""
        if hasattr(os, "posix_fadvise"):
            os.posix_fadvise(self._file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def close(self) -> None:
        self._file.close()


class BlockReader:
    """Iterates over the blocks of a file, up to the first that is incomplete or damaged.

    `version` is the latest that the caller understands. Raises `BlockFileError`.
    """

    def __init__(self, path: Path, kind: str, version: int) -> None:
        self.path = path
        self.damage = ""  # why the last iteration ended before the end of the file
        self.is_corrupt = False  # it ended at a damaged block, not at an incomplete one
        try:
            if not path.is_file():  # opening a pipe would block
                raise BlockFileError(f"{path}: no such file")
            with path.open("rb") as file:
                line = file.readline(200)
        except OSError as error:
            raise BlockFileError(f"{path}: cannot be read: {error.strerror}") from error
        number = line.rpartition(b" ")[2].strip()
        if not number.isdigit() or line != first_line(kind, int(number)):
            raise BlockFileError(f"{path}: not a {kind} file")
        self.version, self._start = int(number), len(line)
        if self.version > version:
            raise BlockFileError(
                f"{path}: has format version {self.version}, but this program reads up to {version}; "
                "install a later version of swarm_consensus"
            )

    def __iter__(self) -> Iterator[bytes]:
        self.damage, self.is_corrupt = "", False
        try:
            with self.path.open("rb") as file:
                file.seek(self._start)
                while (data := self._next(file)) is not None:
                    yield data
        except OSError as error:
            self.damage = f"cannot be read: {error.strerror}"

    def _next(self, file: BinaryIO) -> bytes | None:
        offset, prefix = file.tell(), file.read(_PREFIX.size)
        if not prefix:
            return None
        length, checksum = _PREFIX.unpack(prefix.ljust(_PREFIX.size, b"\0"))
        if length <= 2 * LARGEST_BLOCK:
            body = file.read(length)
            if len(prefix) < _PREFIX.size or len(body) < length:
                self.damage = f"ends inside the block at byte {offset}"
                return None
            if zlib.crc32(body) == checksum:
                with suppress(zlib.error):
                    inflater = zlib.decompressobj()
                    data = inflater.decompress(body, LARGEST_BLOCK + 1)
                    if inflater.eof and len(data) <= LARGEST_BLOCK:
                        return data
        self.damage, self.is_corrupt = f"the block at byte {offset} is damaged", True
        return None
