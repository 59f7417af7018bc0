"""The newest records of a numbered sequence that all robots derive from the log. A snapshot leaves holes in it."""

from __future__ import annotations

import math
from contextlib import suppress

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import try_decode
from swarm_consensus.robot.disk import Disk

VERSION = 1  # of the files
LOST = b"\0"  # stands for a record that no robot has


class _Segment(msgspec.Struct, array_like=True, frozen=True):
    version: int
    epoch: int
    index: int
    is_full: bool
    records: bytes  # an encoded list, with b'' for each hole


_segment_decoder = msgspec.msgpack.Decoder(_Segment)
_records_decoder = msgspec.msgpack.Decoder(list[bytes])


class Archive:
    """Keeps the last `kept` records, in a ring of files `name`-N with `span` records each. Call `follow` first.

    Records stay encoded in memory, as on disk, except for the segments that are being written.

    Attributes
    ----------
    epoch
        Tells the sequence from that of another log; 0 before it has begun.
    oldest, end
        The number of the first record that is kept, and of the next one.
    """

    def __init__(self, disk: Disk, name: str, kept: int, span: int) -> None:
        self._disk = disk
        self._kept = kept
        self._span = span
        self._files = [f"{name}-{slot:03d}" for slot in range(math.ceil(kept / span) + 1)]
        stored = [try_decode(_segment_decoder, disk.load(file) or b"") for file in self._files]
        self._segments = {each.index: each for each in stored if each is not None and each.version == VERSION}
        self._open: dict[int, list[bytes]] = {}  # by the index of the segment
        self._changed: set[int] = set()  # of those
        self._complete = 0  # there is no hole before this number
        self.epoch = 0
        self.oldest = 0
        self.end = 0

    def follow(self, epoch: int, first: int, end: int) -> None:
        """Note that the sequence has the records from `first` up to `end`. Those of another epoch are dropped."""
        if epoch and epoch != self.epoch:
            self._segments = {index: each for index, each in self._segments.items() if each.epoch == epoch}
            self._open = {}
            self._changed = set()
            self._complete = 0
            self.epoch = epoch
        self.oldest = max(first, end - self._kept)
        self.end = end

    def get(self, number: int) -> bytes:
        """Return a record; b'' for a hole."""
        return self._records(number // self._span)[number % self._span] if self.oldest <= number < self.end else b""

    def put(self, number: int, record: bytes, replaces: bool = False) -> None:
        """Store a record that is missing or was given up. One that `replaces` also corrects that of a skipped entry."""
        known = self.get(number)
        if self.oldest <= number < self.end and (known in (b"", LOST) or (replaces and known != record)):
            self._open[number // self._span][number % self._span] = record
            self._changed.add(number // self._span)

    def read(self, number: int, room: int) -> list[bytes]:
        """Return the records from a number on, up to a hole or a lost one, or until they take `room` bytes."""
        found: list[bytes] = []
        while (record := self.get(number + len(found))) not in (b"", LOST) and (room := room - len(record) - 3) >= 0:
            found.append(record)
        return found

    def skip(self, number: int, *kinds: bytes) -> int:
        """Return the next number whose record is none of the `kinds`; it looks at one segment's worth at most."""
        number = max(number, self.oldest)
        last = min(number + self._span, self.end)
        return next((each for each in range(number, last) if self.get(each) not in kinds), max(last, number))

    def find(self, prefix: bytes) -> bytes:
        """Return the newest record that begins with a prefix; b'' if there is none."""
        likely = {index for index, each in self._segments.items() if prefix in each.records} | self._changed
        for index in sorted(likely, reverse=True):
            for offset, record in reversed(list(enumerate(self._records(index)))):
                if record.startswith(prefix) and self.oldest <= index * self._span + offset < self.end:
                    return record
        return b""

    @property
    def first_hole(self) -> int:
        """The number of the oldest record that is missing; `end` if there is none."""
        number = max(self._complete, self.oldest)
        while number < self.end:
            segment = self._segments.get(number // self._span)
            if segment is not None and segment.is_full:
                number = (segment.index + 1) * self._span
            elif self.get(number):
                number += 1
            else:
                break
        self._complete = number
        return min(number, self.end)

    def flush(self) -> None:
        """Write the segments that have changed. One that fails is repeated with its next change."""
        if not self._changed:
            return
        for index in sorted(self._changed):
            records = self._open[index]
            if (index + 1) * self._span > self.oldest:
                segment = _Segment(VERSION, self.epoch, index, all(records), msgspec.msgpack.encode(records))
                self._segments[index] = segment
                with suppress(StorageError):  # the robot reports a faulty disk
                    self._disk.save(self._files[index % len(self._files)], msgspec.msgpack.encode(segment))
        self._changed = set()
        self._segments = {i: each for i, each in self._segments.items() if (i + 1) * self._span > self.oldest}

    def _records(self, index: int) -> list[bytes]:
        if index not in self._open:
            kept = {*self._changed, (self.end - 1) // self._span}
            self._open = {each: records for each, records in self._open.items() if each in kept}
            segment = self._segments.get(index)
            records = None if segment is None else try_decode(_records_decoder, segment.records)
            self._open[index] = records if records is not None and len(records) == self._span else [b""] * self._span
        return self._open[index]
