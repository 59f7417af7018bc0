"""Deferred observers, which run while the robots compute instead of delaying the simulation step."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from swarm_consensus.simulation.engine import Observer
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array


class Backlog:
    """An `Observer` that queues the calls to other observers until `tell` is called.

    They receive the same data in the same order. An observer that also reads the world directly, such as a video
    recorder, finds it one tick further on.
    """

    def __init__(self, observers: Sequence[Observer]) -> None:
        self._observers = tuple(observers)
        self._pending: list[Callable[[], None]] = []

    def observe(self, path: Array) -> None:
        self._pending += [partial(observer.observe, path) for observer in self._observers]

    def record(self, record: TickRecord) -> None:
        self._pending += [partial(observer.record, record) for observer in self._observers]

    def tell(self) -> None:
        """Deliver all queued calls."""
        pending, self._pending = self._pending, []
        for show in pending:
            show()
