"""The events of one execution that the board cannot derive. They wait for an update that is sent anyway."""

from __future__ import annotations

from collections import deque

from swarm_consensus.rovers.trip import Trip
from swarm_consensus.systems.tasks.model.commands import MILESTONES
from swarm_consensus.systems.tasks.model.events import KINDS, NOTED, EventKind, Milestone

HELD_S = 5.0  # without progress, after which a robot reports what blocks it
_WAITING = 4 * MILESTONES  # that are kept while the log is out of reach


class Milestones:
    """Set `tick` in each tick."""

    def __init__(self) -> None:
        self.tick = 0
        self._unsent: deque[tuple[int, EventKind, int, str]] = deque(maxlen=_WAITING)
        self._blocker = ""

    def note(self, kind: EventKind, stop: int, detail: str = "") -> None:
        self._unsent.append((self.tick, kind, stop, detail[:NOTED]))

    def watch(self, trip: Trip, stop: int) -> None:
        """Note when a trip has been held up for a while, and when it goes on."""
        if trip.watch.idle > HELD_S and not self._blocker:
            self._blocker = trip.blocker.removeprefix("blocked by ") or "no progress"
            self.note("blocked", stop, self._blocker)
        elif self._blocker and trip.watch.idle <= HELD_S:
            self.note("unblocked", stop, self._blocker)
            self._blocker = ""

    @property
    def unsent(self) -> tuple[Milestone, ...]:
        """The oldest, as many as one update can have."""
        first = list(self._unsent)[:MILESTONES]
        return tuple(
            [Milestone(KINDS.index(kind), stop, max(self.tick - at, 0), text) for at, kind, stop, text in first]
        )

    def sent(self, count: int) -> None:
        for _ in range(count):
            self._unsent.popleft()
