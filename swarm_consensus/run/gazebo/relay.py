"""Hands the newest message of each topic to a thread of its own, and drops those that it had no time for."""

from __future__ import annotations

from collections.abc import Callable
from threading import Condition, Thread

Handler = Callable[[bytes], None]


class TopicRelay:
    """Keeps slow handlers from building up a queue in Gazebo Transport.

    In such a queue the clock ages together with the odometry, so a robot could not tell that both are stale.
    """

    def __init__(self) -> None:
        self._waiting: dict[Handler, bytes] = {}  # the handler that has waited longest is first
        self._changed, self._closed = Condition(), False
        self._thread = Thread(target=self._serve, name="relay", daemon=True)
        self._thread.start()

    def put(self, handler: Handler, data: bytes) -> None:
        """Have `handler` called with `data`, unless newer data for it arrives first. Returns at once."""
        with self._changed:
            self._waiting[handler] = data
            self._changed.notify()

    def _serve(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(lambda: self._waiting or self._closed)
                if not self._waiting:
                    return
                handler = next(iter(self._waiting))
                data = self._waiting.pop(handler)
            handler(data)

    def close(self) -> None:
        """Deliver the waiting messages, and end the thread."""
        with self._changed:
            self._closed = True
            self._changed.notify()
        self._thread.join()
