"""Replay protection: no frame is accepted twice, even if the sender or the receiver crashes.

Every authenticated frame carries its sender's (epoch, counter). The epoch increases at each start of the sender and is
stored before the first frame; the counter restarts at 0. A receiver accepts only pairs above its high-water mark for
that key. Before it accepts a pair above the stored mark, it stores a mark `reserve` counters ahead. The mark found
after a crash therefore covers every accepted frame, with one write per `reserve` frames and no clock. The cost: after a
restart the receiver rejects up to `reserve` frames of each sender.

If the marks are written in the background, the receiver stays a further `lead` counters ahead, so that frames do not
wait for the disk. Only the first frames of a sender's epoch are dropped, until their mark is durable.

Marks are indexed by key, not by robot index, so a robot that has lost its epoch needs a new key.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Protocol, TypeAlias

from swarm_consensus.utilities.receipts import Receipt, is_durable

Mark: TypeAlias = tuple[int, int]  # epoch, counter
NOTHING: Mark = (-1, -1)
LEAD_S = 2  # the longest write in the background that loses no frame


class MarkShelf(Protocol):
    """Persistent storage for replay marks, such as `key_files.MarkFile`."""

    def load(self) -> Mapping[bytes, Mark]:
        """Return the marks saved last."""

    def save(self, marks: Mapping[bytes, Mark]) -> Receipt:
        """Save all marks atomically, or raise `KeyFault`."""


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

    def __init__(self, shelf: MarkShelf, reserve: int = 20, lead: int = LEAD_S * 20) -> None:
        self._shelf = shelf
        self._reserve, self._wanted_lead = reserve, lead
        self._lead = 0  # until the shelf turns out to write in the background
        self._stored = self._saved = dict(shelf.load())  # those known to be durable, and those of the last write
        self._receipt: Receipt = None
        self._last = dict(self._stored)

    def is_new(self, sender: bytes, mark: Mark) -> bool:
        """Return whether `mark` is above the sender's high-water mark, without changing it."""
        return mark > self._last.get(sender, NOTHING)

    def take(self, sender: bytes, mark: Mark) -> bool:
        """Note a new, authentic frame, and return whether it may be accepted, because a durable mark covers it.

        If saving fails, this raises `KeyFault` and the frame is not accepted.
        """
        if (mark[0], mark[1] + self._lead) > self._saved.get(sender, NOTHING) and self._is_settled():
            # Advance all senders at once: they send at the same rate, and one write costs the same for fifty.
            step, last = self._reserve + self._lead, {**self._last, sender: mark}
            saved = {each: max((at[0], at[1] + step), self._saved.get(each, NOTHING)) for each, at in last.items()}
            self._receipt, self._saved = self._shelf.save(saved), saved
            self._lead = 0 if self._receipt is None else self._wanted_lead
        self._last[sender] = mark
        return mark <= self._stored.get(sender, NOTHING) or (
            self._is_settled() and mark <= self._saved.get(sender, NOTHING)
        )

    def _is_settled(self) -> bool:
        """Return whether the last write is durable."""
        if is_durable(self._receipt):
            self._stored, self._receipt = self._saved, None
        return self._receipt is None
