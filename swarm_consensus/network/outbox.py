"""Puts the messages of a file transfer into a robot's frames, within a byte budget."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec import Raw

from swarm_consensus.network.frame import MTU, Note, packed
from swarm_consensus.network.gossip import FileChunk, Message, pack

OUTBOX = 8  # messages that wait for space in a frame


class Outbox:
    """Notes of one `topic`, at most `bytes_s` per second. `rate` is in ticks per second."""

    def __init__(self, topic: str, bytes_s: int, rate: int) -> None:
        self._topic = topic
        self._bytes_s = bytes_s
        self._rate = rate
        self._credit = 0  # bytes times rate
        self._waiting: list[Message] = []
        self._crowded_out = 0  # frames in a row that had no room for a message
        self.sent = 0  # bytes

    @property
    def has_chunk(self) -> bool:
        """Whether a chunk still waits, so that a transfer should serve no other."""
        return any(isinstance(message, FileChunk) for message in self._waiting)

    @property
    def is_crowded_out(self) -> bool:
        """Whether the robot's other messages have left no room for a chunk for a second."""
        return self._crowded_out >= self._rate

    def elapse(self, ticks: int) -> None:
        self._credit = min(self._credit + ticks * self._bytes_s, MTU * self._rate)

    def clear(self) -> None:
        self._waiting = []

    def take(self, messages: Iterable[Message], room: int) -> tuple[Raw, ...]:
        """Queue new messages, and return the notes for this tick's frame, within `room` bytes."""
        self._waiting = [*self._waiting, *messages][-OUTBOX:]
        notes: list[Raw] = []
        lacks_room = has_chunk = False
        for message in list(self._waiting):
            note = packed(Note(self._topic, Raw(pack(message))))
            if len(note) > room:
                lacks_room = True
            elif len(note) <= self._credit // self._rate:
                room -= len(note)
                self._waiting.remove(message)
                self._credit -= len(note) * self._rate
                self.sent += len(note)
                notes.append(note)
                has_chunk = has_chunk or isinstance(message, FileChunk)
        self._crowded_out = self._crowded_out + 1 if lacks_room and not has_chunk else 0
        return tuple(notes)
