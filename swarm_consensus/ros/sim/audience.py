"""Topics that are there for who wants to look: nothing is made for them before somebody does."""

from __future__ import annotations

from typing import Any

LOOKS_S = 2  # a second, for who has begun to listen


class Audience:
    """Knows which publishers have ever had a subscription.

    From then on they go on to the end. So whoever comes later and asks for the last message is given a present one.

    Parameters
    ----------
    rate
        Ticks a second.
    """

    def __init__(self, rate: int) -> None:
        self._every = max(1, rate // LOOKS_S)
        self._looks = True
        self._sought: set[Any] = set()

    def begin(self, tick: int) -> None:
        """Begin a tick; asking DDS takes longer than all else that is done for a topic that nobody wants."""
        self._looks = tick % self._every == 0

    def of(self, publisher: Any) -> bool:
        """Tell whether anybody has listened to a publisher so far."""
        if self._looks and publisher not in self._sought and publisher.get_subscription_count():
            self._sought.add(publisher)
        return publisher in self._sought
