"""An MCAP file that is written in constant memory and can be finished after its writer was killed.

The writers of rosbags and of the mcap package keep an index entry for each chunk until they close, and cannot continue
a file. Here the file is only appended to, and its summary is built by reading the record headers back. Finishing and
recovering are therefore the same operation.
"""

from __future__ import annotations

import os
import struct
import sys
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from enum import IntEnum
from typing import BinaryIO

if sys.version_info >= (3, 14):
    from compression import zstd
else:
    from backports import zstd

_MAGIC = b"\x89MCAP0\r\n"
_CHUNK_BYTES = 2**20  # before compression
_CHUNK_NS = 2_000_000_000  # the most that a killed writer loses
_RECORD = struct.Struct("<BQ")  # opcode and length
_MESSAGE = struct.Struct("<BQHIQQ")  # the same, then channel, sequence, log time and publish time
_CHUNK = struct.Struct("<QQQI8sQ")  # first and last time, plain size, CRC (0: none), compression and packed size
_INDEX = struct.Struct("<HIQQ")  # channel, size of the entries, and the first entry: time and offset
_ZSTD = b"\x04\0\0\0zstd"


class _Op(IntEnum):
    HEADER = 0x01
    FOOTER = 0x02
    SCHEMA = 0x03
    CHANNEL = 0x04
    MESSAGE = 0x05
    CHUNK = 0x06
    MESSAGE_INDEX = 0x07
    CHUNK_INDEX = 0x08
    STATISTICS = 0x0B
    METADATA = 0x0C
    METADATA_INDEX = 0x0D
    SUMMARY_OFFSET = 0x0E
    DATA_END = 0x0F


@dataclass(frozen=True, slots=True)
class McapChannel:
    """A topic with its ROS message type and its QoS profiles as YAML."""

    number: int
    topic: str
    kind: str
    qos: str


@dataclass(slots=True)
class _Chunk:
    """A chunk in the file, with the message indexes that follow it."""

    start: int
    length: int
    header: bytes
    offsets: dict[int, int] = field(default_factory=dict)  # of the message index of each channel
    counts: dict[int, int] = field(default_factory=dict)  # messages of each channel


class McapFile:
    """Appends CDR messages to a file that is open for reading and writing, in zstd-compressed chunks.

    A file with content is cut after its last complete chunk and continued.

    Attributes
    ----------
    channels : dict of str to Channel
        By topic.
    counts : Counter
        Messages in the file, by channel number.
    first, last : int
        Their earliest and latest time, ns.
    """

    def __init__(self, file: BinaryIO) -> None:
        self._file = file
        self.channels: dict[str, McapChannel] = {}
        self.counts: Counter[int] = Counter()
        self.first = self.last = self._chunks = 0
        self._kinds: list[str] = []  # by schema number, from 1
        self._declared: dict[int, list[bytes]] = {_Op.SCHEMA: [], _Op.CHANNEL: []}  # repeated in the summary
        self._pending: list[tuple[int, int, bytes]] = []
        self._size = self._due = 0  # of the pending chunk: bytes, and the time at which it is written
        self._resume()

    def add(self, topic: str, kind: str, definition: str, qos: str) -> None:
        """Declare a topic, with the name and definition of its message type."""
        if kind not in self._kinds:
            schema = struct.pack("<H", len(self._kinds) + 1) + _strings(kind, "ros2msg", definition)
            self._append(_record(_Op.SCHEMA, schema))
            self._declare(_Op.SCHEMA, schema)
        numbers = struct.pack("<HH", len(self.channels) + 1, self._kinds.index(kind) + 1)
        channel = numbers + _strings(topic, "cdr") + _sized(_strings("offered_qos_profiles", qos))
        self._append(_record(_Op.CHANNEL, channel))
        self._declare(_Op.CHANNEL, channel)

    def write(self, topic: str, time: int, data: bytes) -> None:
        """Add a message at a time, ns."""
        if time >= self._due or self._size > _CHUNK_BYTES:
            self.flush()
            self._due = time + _CHUNK_NS
        self._pending.append((self.channels[topic].number, time, data))
        self._size += len(data)

    def flush(self) -> None:
        """Write the pending messages as a chunk."""
        pending, self._pending, self._size = self._pending, [], 0
        if not pending:
            return
        plain = bytearray()
        entries: dict[int, list[int]] = {}
        pack, opcode, overhead = _MESSAGE.pack, int(_Op.MESSAGE), _MESSAGE.size - _RECORD.size
        for channel, time, data in pending:
            entries.setdefault(channel, []).extend((time, len(plain)))
            plain += pack(opcode, overhead + len(data), channel, 0, time, time)
            plain += data
        packed, times = zstd.compress(plain), [time for _, time, _ in pending]
        header = _CHUNK.pack(min(times), max(times), len(plain), 0, _ZSTD, len(packed))
        # the index of the first message comes last, which tells `_scan` that the chunk is complete
        indexes = [
            _record(_Op.MESSAGE_INDEX, struct.pack(f"<HI{len(values)}Q", channel, 8 * len(values), *values))
            for channel, values in reversed(entries.items())
        ]
        self._append(b"".join((_record(_Op.CHUNK, header + packed), *indexes)))
        self._count(header, {channel: len(values) // 2 for channel, values in entries.items()})

    def finish(self, name: str, metadata: Mapping[str, str]) -> None:
        """Write a metadata record, the summary and the footer."""
        self.flush()
        pairs = _strings(*(text for pair in metadata.items() for text in pair))
        named = _record(_Op.METADATA, _strings(name) + _sized(pairs))
        data_end = self._append(named + _record(_Op.DATA_END, bytes(4)))
        counts = b"".join(struct.pack("<HQ", each.number, self.counts[each.number]) for each in self.channels.values())
        totals = self.counts.total(), len(self._kinds), len(self.channels), 0, 1, self._chunks, self.first, self.last
        groups = {
            **self._declared,
            _Op.CHUNK_INDEX: (
                _chunk_index(each, end) for end, each in self._scan(data_end) if isinstance(each, _Chunk)
            ),
            _Op.METADATA_INDEX: [struct.pack("<QQ", data_end, len(named)) + _strings(name)],
            _Op.STATISTICS: [struct.pack("<QHIIIIQQ", *totals) + _sized(counts)],
        }
        summary, offsets = self._end(), b""
        for opcode, contents in groups.items():
            start = self._end()
            for content in contents:
                self._append(_record(opcode, content))
            if size := self._end() - start:
                offsets += _record(_Op.SUMMARY_OFFSET, struct.pack("<BQQ", opcode, start, size))
        self._append(offsets + _record(_Op.FOOTER, struct.pack("<QQI", summary, self._end(), 0)) + _MAGIC)

    def _resume(self) -> None:
        intact = 0
        for intact, found in self._scan(self._end()):  # noqa: B007 - the last value is the result
            if isinstance(found, _Chunk):
                self._count(found.header, found.counts)
            else:
                self._declare(*found)
        self._file.truncate(intact)
        if not intact:
            self._append(_MAGIC + _record(_Op.HEADER, _strings("ros2", "swarm_consensus")))

    def _scan(self, size: int) -> Iterator[tuple[int, _Chunk | tuple[int, bytes]]]:
        """Yield each complete chunk, schema and channel of the first `size` bytes, with the offset of its end."""
        end, chunk = len(_MAGIC), None
        while end + _RECORD.size <= size:
            start, (opcode, length) = end, _RECORD.unpack(self._read(end, _RECORD.size))
            content = start + _RECORD.size
            if (end := content + length) > size:
                return
            if opcode in self._declared:
                yield end, (opcode, self._read(content, length))
            elif opcode == _Op.CHUNK:
                chunk = _Chunk(start, end - start, self._read(content, _CHUNK.size))
            elif opcode == _Op.MESSAGE_INDEX and chunk is not None:
                channel, entries, _, offset = _INDEX.unpack(self._read(content, _INDEX.size))
                chunk.offsets[channel], chunk.counts[channel] = start, entries // 16
                if offset == 0:
                    yield end, chunk
            elif opcode != _Op.HEADER:
                return

    def _declare(self, opcode: int, content: bytes) -> None:
        self._declared[opcode].append(content)
        if opcode == _Op.SCHEMA:
            self._kinds.append(_fields(content[2:])[0].decode())
        else:
            number, schema = struct.unpack_from("<HH", content)
            topic, _, metadata = _fields(content[4:])
            channel = McapChannel(number, topic.decode(), self._kinds[schema - 1], _fields(metadata)[1].decode())
            self.channels[channel.topic] = channel

    def _count(self, header: bytes, counts: Mapping[int, int]) -> None:
        first, last, *_ = _CHUNK.unpack(header)
        self.first, self.last = min(first, self.first) if self._chunks else first, max(last, self.last)
        self.counts.update(counts)
        self._chunks += 1

    def _end(self) -> int:
        return self._file.seek(0, os.SEEK_END)

    def _read(self, offset: int, size: int) -> bytes:
        self._file.seek(offset)
        return self._file.read(size)

    def _append(self, data: bytes) -> int:
        """Hand data to the operating system, and return its offset in the file."""
        offset = self._end()
        self._file.write(data)
        self._file.flush()
        return offset


def _chunk_index(chunk: _Chunk, end: int) -> bytes:
    first, last, plain, _, compression, packed = _CHUNK.unpack(chunk.header)
    offsets = _sized(b"".join(struct.pack("<HQ", *each) for each in chunk.offsets.items()))
    sizes = struct.pack("<Q8sQQ", end - chunk.start - chunk.length, compression, packed, plain)
    return struct.pack("<QQQQ", first, last, chunk.start, chunk.length) + offsets + sizes


def _record(opcode: int, content: bytes) -> bytes:
    return _RECORD.pack(opcode, len(content)) + content


def _sized(data: bytes) -> bytes:
    return struct.pack("<I", len(data)) + data


def _strings(*texts: str) -> bytes:
    return b"".join(_sized(text.encode()) for text in texts)


def _fields(data: bytes) -> list[bytes]:
    """Split a sequence of fields that each begin with their length."""
    found = []
    while data:
        end = 4 + int.from_bytes(data[:4], "little")
        found.append(data[4:end])
        data = data[end:]
    return found
