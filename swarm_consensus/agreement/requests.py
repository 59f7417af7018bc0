"""The client side of a session: submits commands one at a time and retries each, for exactly-once execution."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable

import msgspec

from swarm_consensus.agreement.sessions import Command, Open, Outcome, pack

MOST = 32  # limit on pending commands; further ones are rejected


class Answer(msgspec.Struct, frozen=True):
    """The result of a command. If `known` is False, the session expired and the command may have been applied."""

    data: bytes
    answer: bytes
    known: bool = True


class Requests:
    """One robot's command queue and client session. It has no clock, disk or network.

    In each tick, `match` the outcomes and propose what is `due`. A restarted robot opens a new session; its earlier
    commands may or may not be applied. `own` is the robot index, and `again` the retry interval in ticks, which should
    exceed a round trip.
    """

    def __init__(self, own: int, again: int) -> None:
        self._own = own
        self._again = again
        self._session = self._nonce = self._number = 0
        self._waiting: deque[bytes] = deque()
        self._asked = -again  # tick of the last proposal

    def __len__(self) -> int:
        return len(self._waiting)

    def ask(self, data: bytes, *, hurries: bool = False) -> bool:
        """Queue a command, or with `hurries` insert it after the current one; return False if the queue is full.

        Duplicates of a pending command are dropped, or a caller that retries faster than the log would fill the queue.
        """
        if data in self._waiting:
            return True
        if len(self._waiting) >= MOST:
            return False
        self._waiting.insert(1 if hurries else len(self._waiting), data)
        return True

    def thin(self, is_redundant: Callable[[bytes], bool]) -> None:
        """Drop the redundant commands, except for the current one, which may have been proposed."""
        for data in list(filter(is_redundant, list(self._waiting)[1:])):
            self._waiting.remove(data)

    def due(self, tick: int) -> bytes | None:
        """Return the command to propose in this tick, if any."""
        if not self._waiting or tick - self._asked < self._again:
            return None
        self._asked = tick
        if self._session:
            return pack(Command(self._session, self._number, self._waiting[0]))
        self._nonce = self._nonce or tick * 256 + self._own  # unique across robots and restarts
        return pack(Open(self._nonce))

    def failed(self) -> None:
        """Record that the proposal was not accepted, so that it is retried in the next tick."""
        self._asked = -self._again

    def match(self, outcomes: Iterable[Outcome]) -> list[Answer]:
        """Return the results of this session's commands among the applied outcomes."""
        found = []
        for outcome in outcomes:
            if not self._session:
                if outcome.verdict == "opened" and self._nonce and outcome.number == self._nonce:
                    self._session, self._number = outcome.session, 1
                    self.failed()
            elif (outcome.session, outcome.number) == (self._session, self._number) and self._waiting:
                found.append(Answer(self._waiting.popleft(), outcome.answer, outcome.verdict == "done"))
                self.failed()
                if outcome.verdict == "done":
                    self._number += 1
                else:
                    self._session = self._nonce = 0
        return found
