"""Reads a robot's journal for the page. It knows no transport and no clock: callers pass the time, s."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from swarm_consensus.errors import SwarmError
from swarm_consensus.ground_station.console.station import ConsoleStation
from swarm_consensus.systems.operators.public import flaw, rulings
from swarm_consensus.systems.shared_log.public import Call, believed

WAIT_S = 5.0  # s without progress after which a query is abandoned
PAUSE_S = 1.0  # s between two queries: any viewer of the page can request them, and orders have priority
SHOWN = 50  # lines of a journal


class JournalReader:
    """Makes one query at a time for a station. `call` creates the query to a robot, or raises `SwarmError`."""

    def __init__(self, station: ConsoleStation, call: Callable[[str], Call]) -> None:
        self._station, self._call = station, call
        self._under_way: Call | None = None
        self._robot = ""  # of the latest query
        self._free = 0.0  # s, earliest time of the next query

    def due(self, now: float) -> tuple[Call, bytes] | None:
        """Return the query and the request to send now, if any. Pass a complete reply on to the station."""
        try:
            if self._under_way is None and now >= self._free:
                self._robot = self._station.journal_wanted()
                self._under_way = self._call(self._robot) if self._robot else None
            if (call := self._under_way) is None:
                return None
            if call.asker.fault or call.asker.silence(now) >= WAIT_S:
                raise SwarmError(call.asker.fault or f"no answer within {WAIT_S:g} s")
            if not call.asker.done:
                return None if (question := call.asker.due(now)) is None else (call, question)
            with believed(call):
                self._station.journal = journal_for_page(call)
        except SwarmError as error:
            self._station.journal = {"robot": self._robot, "wrong": str(error), "lines": []}
        self._under_way, self._free = None, now + PAUSE_S
        return None

    def take_page(self, data: bytes, now: float) -> None:
        """Handle a robot's untrusted reply."""
        if self._under_way is not None:
            self._under_way.asker.take_page(data, now)


def journal_for_page(done: Call) -> dict[str, Any]:
    """Return the queried robot's newest rulings, newest first, and the reason why its journal is invalid, or ''."""
    lines, rate = rulings(done.asker.lines), done.scenario.control.rate_hz
    return {
        "robot": done.robot,
        "wrong": flaw(done),
        "lines": [
            {
                "time": round(line.tick / rate, 1),
                "who": line.ruling.author,
                "what": line.ruling.action,
                "allowed": line.ruling.allowed if line.number else None,  # None: an event, such as a find
                "why": line.ruling.why,
            }
            for line in lines[: -SHOWN - 1 : -1]
        ],
    }
