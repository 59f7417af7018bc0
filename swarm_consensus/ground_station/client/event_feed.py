"""A station's copy of the swarm's events. It follows the newest, and reads older ones when a listener needs them."""

from __future__ import annotations

import math
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

import msgspec

from swarm_consensus.ground_station.client.errors import UnconfirmedError
from swarm_consensus.ground_station.client.questions import Questions, Steps
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.systems.shared_log.public import LAST, Known
from swarm_consensus.systems.tasks.public import LOST, EventsPage, TaskEvent, event_archive, read_event

POLL_S = 0.2  # between two questions for new events
BATCH = 100  # events that a listener gets at a time
_LAG_S = 2.0  # for which a robot may lag behind the one that another station has asked
_REPAIR = "read the tasks to learn their states"
_decoder = msgspec.msgpack.Decoder(EventsPage)


@dataclass(slots=True)
class Cursor:
    """A listener's place."""

    after: int  # the number of the last event that it has
    end: int  # that of the newest when it began to listen
    epoch: int  # of the log that those numbers belong to; 0: any, -1: none


class EventFeed:
    """`rate` is that of the robots' ticks, Hz, and `clock` returns the time, s.

    Attributes
    ----------
    counts
        The tasks that are open, and those with each ending; empty before the first answer.
    """

    def __init__(self, questions: Questions, rate: int, clock: Callable[[], float]) -> None:
        self._questions = questions
        self._rate = rate
        self._clock = clock
        self.archive = event_archive(MemoryDisk())
        self.counts: dict[str, int] = {}
        self.answered = -math.inf  # s, when a robot that knows the leader last did
        self._wanted: set[int] = set()  # holes that listeners have met; these count from 0

    @property
    def is_current(self) -> bool:
        return self._clock() - self.answered <= _LAG_S

    def follow(self) -> Steps[None]:
        """Run for as long as the client does."""
        while True:
            due = self._clock() + POLL_S
            with suppress(UnconfirmedError):
                yield from self._read(self.archive.end if self.counts else LAST, False)
            while self._clock() < due:
                if not self._wanted:
                    yield
                elif not self.archive.get(number := self._wanted.pop()):
                    with suppress(UnconfirmedError):
                        yield from self._read(number, True)

    def _read(self, number: int, is_hole: bool) -> Steps[None]:
        suits, archive = partial(self._suits, number if is_hole else None), self.archive
        page = yield from self._questions.ask("events", _decoder, suits, number)
        is_new = page.epoch != archive.epoch
        if is_new or page.end >= archive.end:
            self.counts = page.counts
            archive.follow(page.epoch, 0, page.end)
        self.answered = self._clock() if self._questions.is_led else self.answered
        for each in range(max(number, archive.oldest), min(page.first, archive.end)) if not is_new else ():
            archive.put(each, LOST)
        for each, record in enumerate(page.records, page.first):
            archive.put(each, record)
        archive.flush()

    def _suits(self, hole: int | None, page: EventsPage, known: Known) -> bool:
        if page.epoch != self.archive.epoch:  # a robot with a new disk has none yet, and one alone may have any
            return bool(page.epoch) and (known.leader is not None or not self.archive.epoch)
        return hole is None or bool(page.records) or page.first > hole

    def open(self, after: int | None) -> Steps[Cursor]:
        """Return the cursor behind an event, or behind the newest. Raises `UnconfirmedError` if that is not known."""
        began, archive = self._clock(), self.archive
        while not self.counts or after is None or after > archive.end:
            if self.answered > began + (0.0 if after is None else _LAG_S):
                break
            if self._clock() - began > 3.0 * _LAG_S:
                raise self._questions.unconfirmed()
            yield
        after = archive.end if after is None else after
        return Cursor(after, archive.end, archive.epoch if after <= archive.end else -1)

    def read(self, cursor: Cursor) -> list[TaskEvent]:
        """Return the next events that are known by now, and advance the cursor."""
        archive = self.archive
        is_foreign, cursor.epoch = cursor.epoch not in (0, archive.epoch), archive.epoch
        if is_foreign:
            why = f"the swarm's log has no event {cursor.after}, so it is a new one that counts from 1; {_REPAIR}"
            cursor.after, cursor.end = 0, archive.end
            return [TaskEvent(0, None, "gap", detail=why)]
        if (first := archive.skip(cursor.after, LOST)) > cursor.after:
            why, cursor.after = f"events {cursor.after + 1} to {first} are no longer kept; {_REPAIR}", first
            return [TaskEvent(first, None, "gap", detail=why)]
        found: list[TaskEvent] = []
        while len(found) < BATCH and (record := archive.get(cursor.after)) not in (b"", LOST):
            cursor.after += 1
            event = read_event(cursor.after, record, self._rate)
            found.append(event or TaskEvent(cursor.after, None, "gap", detail=f"it cannot be read; {_REPAIR}"))
        if cursor.after < archive.end and not archive.get(cursor.after):
            self._wanted.add(cursor.after)
        return found
