"""The console's history of tasks: the figures of the shift since it started, and the swarm's latest events."""

from __future__ import annotations

from collections import deque
from collections.abc import Mapping
from concurrent.futures import Future
from typing import Any

from swarm_consensus.ground_station.client.event_feed import Cursor
from swarm_consensus.ground_station.client.swarm_client import SwarmClient
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.roster import names_of
from swarm_consensus.systems.tasks.public import PictureJudge, ShiftJudge, TaskEvent, picture_sheets, sheets

SAMPLE_S = 0.25  # between two looks at the statuses
SHOWN = 100  # events
_CATCH_UP_S = 5.0  # a longer pause, such as that of a suspended computer, is left out of the figures


class ShiftHistory:
    """Callers pass the time, s, which is `now` at the start."""

    def __init__(self, scenario: Scenario, client: SwarmClient, now: float) -> None:
        self._client = client
        self._shift = ShiftJudge(scenario, client.names, SAMPLE_S)
        flies = [model_of(scenario, entry.vehicle).dims == 3 for entry in scenario.robots for _ in names_of(entry)]
        self._pictures = PictureJudge(scenario, flies)
        self._sampled = now
        self._opening: Future[Cursor] | None = None
        self._cursor: Cursor | None = None
        self._events: deque[TaskEvent] = deque(maxlen=SHOWN)

    def observe(self, statuses: Mapping[str, Status], now: float) -> None:
        """Take the recent statuses, by name."""
        self._shift.names, self._sampled = self._client.names, max(self._sampled, now - _CATCH_UP_S)
        self._pictures.sample([statuses.get(name) for name in self._client.names])
        while self._sampled + SAMPLE_S <= now:
            self._sampled += SAMPLE_S
            self._shift.sample([statuses.get(name) for name in self._client.names])

    def for_page(self) -> dict[str, Any]:
        """Return the report's tables, and the events, newest first. The first call begins to follow those."""
        if self._opening is None or (self._opening.done() and self._opening.exception()):
            self._opening = self._client.listen(None)
        if self._cursor is None and self._opening.done() and not self._opening.exception():
            self._cursor = self._opening.result()
        if self._cursor is not None:
            end = self._client.feed.archive.end
            self._cursor.after = max(self._cursor.after if self._events else 0, end - SHOWN)
            self._events += self._client.events(self._cursor)
        tables = [*picture_sheets(self._pictures.metrics()), *sheets(self._shift.metrics())]
        return {"sheets": tables, "events": list(reversed(self._events))}
