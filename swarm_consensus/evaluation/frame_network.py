"""The network of frames that were actually delivered, as opposed to the one that range and line of sight allow."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.judge import Judge, Tell
from swarm_consensus.graph import components
from swarm_consensus.simulation.record import TickRecord


class FrameNetwork(Judge):
    """Links two live robots while each has received a frame from the other within the last `age` ticks.

    `age` is the age at which neighbour data becomes stale. A robot that powers up counts as linked for that long.
    `tell` receives an event when the network partitions and when it reconnects. `parted` returns the last tick
    at which robots with territories were out of range, since that is no packet loss.
    """

    def __init__(
        self, names: Sequence[str], age: int, tell: Tell, parted: Callable[[], float] = lambda: -np.inf
    ) -> None:
        count = len(names)
        self._names, self._age, self._tell = names, age, tell
        # tick of the last delivery from row to column; the last index covers all nodes outside the roster
        self._last = np.zeros((count + 1, count + 1), dtype=np.int64)
        self._unread: list[TickRecord] = []  # ticks whose frames are not yet in `_last`
        self._alive: NDArray[np.bool_] = np.ones(count, dtype=bool)
        self._sure = -1  # tick up to which the network stays connected even if no more frames arrive
        self._parts = 1
        self._found = Column(dtype=np.int64)  # number of components at each tick
        self._whole, self._most_parts = 0, 0  # ticks with at most one component, and the largest number
        self._changes = Column(1 + count, dtype=np.int64)  # tick, then each robot's component from then, largest first
        self._parted = parted
        self.first = ""  # time of the first partition and the robots cut off; '' if there was none

    def look(self, record: TickRecord) -> None:
        if record.alive is not self._alive and not np.array_equal(record.alive, self._alive):
            self._read()
            back = np.flatnonzero(record.alive & ~self._alive)
            self._last[back], self._last[:, back] = record.tick, record.tick
            self._sure = -1
        self._alive = record.alive
        if record.passed is not None:
            self._unread.append(record)
        if record.tick > self._sure:
            self._see(record)
        self._found.append(self._parts)
        self._whole += self._parts <= 1
        self._most_parts = max(self._most_parts, self._parts)

    def _read(self) -> None:
        """Update the delivery times from the pending ticks."""
        others = len(self._names)
        for record in self._unread:
            if record.passed is not None:
                sender, receiver = np.minimum(record.passed, others)
                self._last.reshape(-1)[sender * (others + 1) + receiver] = record.tick
        self._unread = []

    def _see(self, record: TickRecord) -> None:
        """Count the components. If recent frames alone connect all robots, skip the check until they expire."""
        self._read()
        mutual = np.minimum(self._last, self._last.T)[:-1, :-1]
        np.fill_diagonal(mutual, -1)
        if not record.alive.all():
            mutual = mutual[np.ix_(record.alive, record.alive)]
        fresh = self._age // 3
        labels = components(mutual >= max(record.tick - fresh, 0))
        if labels.any():
            labels = components(mutual >= max(record.tick - self._age, 0))
        else:
            self._sure = record.tick + self._age - fresh
        self._count(labels, record)

    def _count(self, labels: NDArray[np.int_], record: TickRecord) -> None:
        sizes = np.bincount(labels)
        part = np.full(len(self._names), -1)
        part[record.alive] = np.argsort(np.argsort(-sizes, kind="stable"))[labels]
        if not (self._changes and np.array_equal(self._changes.last[1:], part)):
            self._changes.append(np.append(record.tick, part))
        if len(sizes) != self._parts and len(sizes) > 1 and record.tick > self._parted() + self._age:
            away = np.flatnonzero(record.alive)[labels != sizes.argmax()]
            names = ", ".join([self._names[robot] for robot in away])
            self._tell(record.time, f"packet loss splits the network into {len(sizes)} parts, cut off: {names}")
            self.first = self.first or f"{record.time:.2f} s: {names}"
        elif len(sizes) < 2 <= self._parts:
            self._tell(record.time, "frames connect all robots again")
        self._parts = len(sizes)

    def metrics(self) -> Mapping[str, Any]:
        """Return the fraction of ticks with a connected network, and the largest number of components."""
        ticks = len(self._found)
        share, most = (self._whole / ticks, self._most_parts) if ticks else (1.0, 1)
        return {"heard_share": share, "heard_parts_max": most}

    def series(self) -> Mapping[str, Column]:
        """Return the number of components at each tick, and the changes of each robot's component."""
        return {"heard_parts": self._found, "heard_part": self._changes}
