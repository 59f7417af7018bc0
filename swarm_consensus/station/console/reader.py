"""Reads journals and the task board from the robots. It knows no transport and no clock: callers pass the time, s."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from swarm_consensus.errors import SwarmError
from swarm_consensus.station.console.station import ConsoleStation
from swarm_consensus.systems.operators.journal import flaw, rulings
from swarm_consensus.systems.shared_log.live import Call, believed
from swarm_consensus.systems.shared_log.query_client import Wanted
from swarm_consensus.systems.tasks.listing import board_from

WAIT_S = 5.0  # s without progress after which a query is abandoned
PAUSE_S = 1.0  # s between two queries: any viewer of the page can request them, and orders have priority
SHOWN = 50  # lines of a journal


class RobotReader:
    """Makes one query at a time for a station. `call` creates the query to a robot, or raises `SwarmError`."""

    def __init__(self, station: ConsoleStation, call: Callable[[str, Wanted], Call]) -> None:
        self._station, self._call = station, call
        self._under_way: Call | None = None
        self._robot, self._is_journal = "", False  # of the latest query
        self._free = 0.0  # s, earliest time of the next query

    def due(self, now: float) -> tuple[Call, bytes] | None:
        """Return the query and the request to send now, if any. Pass a complete reply on to the station."""
        station = self._station
        try:
            if self._under_way is None and now >= self._free:
                journal = station.journal_wanted()
                self._robot, self._is_journal = journal or station.tasks_wanted(), bool(journal)
                self._under_way = self._call(self._robot, "journal" if journal else "tasks") if self._robot else None
            if (call := self._under_way) is None:
                return None
            if call.asker.fault or call.asker.silence(now) >= WAIT_S:
                raise SwarmError(call.asker.fault or f"no answer within {WAIT_S:g} s")
            if not call.asker.done:
                return None if (question := call.asker.due(now)) is None else (call, question)
            with believed(call):
                if self._is_journal:
                    station.journal = journal_for_page(call)
                else:
                    station.take_board(self._robot, board_from(call.asker.state))
        except SwarmError as error:
            if self._is_journal:
                station.journal = {"robot": self._robot, "wrong": str(error), "lines": []}
            else:
                station.take_board(self._robot, None)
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
