"""Lazy publishing: no message is built for a topic until it has a subscriber."""

from __future__ import annotations

from typing import Any

LOOKS_S = 2  # checks per second for new subscribers


class Audience:
    """Tracks which publishers have ever had a subscriber; `rate` is in ticks per second.

    Such a publisher stays active to the end, so that a late subscriber never receives a stale latched message.
    """

    def __init__(self, rate: int) -> None:
        self._every = max(1, rate // LOOKS_S)
        self._looks = True
        self._sought: set[Any] = set()

    def begin(self, tick: int) -> None:
        """Begin a tick. Only some ticks query DDS, because the query is the main cost of an unused topic."""
        self._looks = tick % self._every == 0

    def of(self, publisher: Any) -> bool:
        """Return whether a publisher has had a subscriber so far."""
        if self._looks and publisher not in self._sought and publisher.get_subscription_count():
            self._sought.add(publisher)
        return publisher in self._sought
