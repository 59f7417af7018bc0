"""Lets a ground station learn that a replica is current, whether or not the station hears the leader."""

from __future__ import annotations

from collections.abc import Iterable

import msgspec

from swarm_consensus.agreement.raft.messages import Count


class Currency(msgspec.Struct, array_like=True, frozen=True):
    """A robot's answer to the query ``read``."""

    since: Count  # tick; repeat the query with it until `is_current`
    is_current: bool  # the robot has applied every entry that was committed when the first query arrived


class ReadBarrier:
    """Requests linearizable reads (Raft dissertation, section 6.4) for stations, without a record of each.

    The token of a read is the tick of its request. `again` is the number of ticks after which one is repeated.
    """

    def __init__(self, again: int) -> None:
        self._again = again
        self._is_due = False
        self._requested = -1  # the latest token
        self._served = -1  # the latest that the leader has confirmed

    def answer(self, since: int, tick: int) -> Currency:
        """Answer a query after a tick. `since` is that of an earlier answer, or 0 in the first query."""
        since = since or tick + 1
        is_current = self._served >= since
        is_under_way = self._requested >= since and tick - self._requested < self._again
        self._is_due = self._is_due or not (is_current or is_under_way)
        return Currency(since, is_current)

    def request(self, tick: int) -> bool:
        """Return whether to request a read in this tick."""
        is_due, self._is_due = self._is_due, False
        if is_due:
            self._requested = tick
        return is_due

    def note_served(self, tokens: Iterable[int]) -> None:
        self._served = max([self._served, *[token for token in tokens if token <= self._requested]])
