"""Puts submissions that wait for their turn into one signed order, because the log takes few entries per second."""

from __future__ import annotations

from dataclasses import dataclass

from swarm_consensus.ground_station.client.order_sender import OrderSender
from swarm_consensus.ground_station.client.questions import Steps
from swarm_consensus.systems.operators.public import Ruling
from swarm_consensus.systems.tasks.public import StoredTask, name_in, submission, title_of

_NAMES = 200  # most bytes of a batch's names, which its ruling repeats in a frame


@dataclass(eq=False, slots=True)
class _Submission:
    task: StoredTask
    ruling: Ruling | None = None  # that has allowed it in another's batch


class Batches:
    """`room` is the most bytes of the tasks in one order."""

    def __init__(self, orders: OrderSender, room: int) -> None:
        self._orders = orders
        self._room = room
        self._waiting: list[_Submission] = []

    def submit(self, task: StoredTask) -> Steps[Ruling]:
        """Return the log's ruling on a task. If a batch is denied, its first task is sent alone."""
        self._waiting.append(own := _Submission(task))
        try:
            yield from self._orders.wait_for_turn(lambda: own.ruling is not None)
        finally:
            self._waiting.remove(own)
        if own.ruling is not None:
            return own.ruling
        if others := self._companions(task):
            batch = submission(task, *[each.task for each in others])
            if (ruling := (yield from self._orders.order(batch, title_of(batch)))).allowed:
                for each in others:
                    each.ruling = ruling
                return ruling
        return (yield from self._orders.order(submission(task), title_of(submission(task))))

    def _companions(self, first: StoredTask) -> list[_Submission]:
        """Return the oldest waiting submissions that fit into one order with a task."""
        found: list[_Submission] = []
        for candidate in (each for each in self._waiting if each.ruling is None):
            tasks = [first, *[each.task for each in found]]
            order = submission(*tasks, candidate.task)
            if len(order.data) > self._room or len(name_in(order).encode()) > _NAMES:
                break
            if all(each.name != candidate.task.name for each in tasks):
                found.append(candidate)
        return found
