"""Replay protection: no frame is accepted twice, even if the sender or the receiver crashes.

Every authenticated frame carries its sender's (epoch, counter). The epoch increases at each start of the sender and is
stored before the first frame; the counter restarts at 0. A receiver accepts only pairs above its high-water mark for
that key. Before it accepts a pair above the stored mark, it stores a mark `reserve` counters ahead. The mark found
after a crash therefore covers every accepted frame, with one write per `reserve` frames and no clock. The cost: after a
restart the receiver rejects up to `reserve` frames of each sender.

Marks are indexed by key, not by robot index, so a robot that has lost its epoch needs a new key.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Protocol, TypeAlias

Mark: TypeAlias = tuple[int, int]  # epoch, counter
NOTHING: Mark = (-1, -1)


class MarkShelf(Protocol):
    """Persistent storage for replay marks, such as `key_files.MarkFile`."""

    def load(self) -> Mapping[bytes, Mark]:
        """Return the marks saved last."""

    def save(self, marks: Mapping[bytes, Mark]) -> None:
        """Save all marks atomically and durably, or raise `KeyFault`."""


class MemoryMarks:
    """In-memory mark storage: a simulated disk that survives a restart of its robot."""

    def __init__(self) -> None:
        self._marks: dict[bytes, Mark] = {}

    def load(self) -> dict[bytes, Mark]:
        """Return the marks saved last."""
        return self._marks

    def save(self, marks: Mapping[bytes, Mark]) -> None:
        """Replace all marks."""
        self._marks = dict(marks)


class Marks:
    """One receiver's high-water marks for all senders, stored in `shelf`.

    The stored mark runs `reserve` counters ahead; 20 is one second at 20 frames per second.
    """

    def __init__(self, shelf: MarkShelf, reserve: int = 20) -> None:
        self._shelf = shelf
        self._reserve = reserve
        self._stored = dict(shelf.load())
        self._last = dict(self._stored)

    def is_new(self, sender: bytes, mark: Mark) -> bool:
        """Return whether `mark` is above the sender's high-water mark, without changing it."""
        return mark > self._last.get(sender, NOTHING)

    def take(self, sender: bytes, mark: Mark) -> None:
        """Accept a new, authentic frame, saving the marks first if needed.

        If saving fails, this raises `KeyFault` and the frame is not accepted.
        """
        if mark > self._stored.get(sender, NOTHING):
            # Advance all senders at once: they send at the same rate, and one write costs the same for fifty.
            ahead = {each: (epoch, counter + self._reserve) for each, (epoch, counter) in self._last.items()}
            ahead[sender] = (mark[0], mark[1] + self._reserve)
            stored = {each: max(new, self._stored.get(each, NOTHING)) for each, new in ahead.items()}
            self._shelf.save(stored)
            self._stored = stored
        self._last[sender] = mark
