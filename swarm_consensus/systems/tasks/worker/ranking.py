"""The order in which one robot prefers the open tasks. See "Allocation" in docs/specification/tasks.md."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import NamedTuple

from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.pricing import TaskForecast, TaskOffer
from swarm_consensus.systems.tasks.model.parts import OpenTask

# Seconds that the oldest task gains per second for which it is passed over. The detours for such tasks therefore cost a
# fleet at most this share of one robot.
AGEING = 1.0 / 3.0
_LATE = 1e12  # the urgency of a task whose deadline has passed; it must not make others late too


class TaskRank(NamedTuple):
    """Lower goes first."""

    priority: int  # negated
    urgency: float  # the tick of a deadline that is at risk, `_LATE`, or infinite
    lost: float  # s until the robot can begin, plus those in queues, less the gain of the oldest task
    number: int

    @property
    def is_at_risk(self) -> bool:
        return self.urgency < _LATE


class TaskRanking:
    def __init__(self, own: WorkerContext, workers: int) -> None:
        self._own = own
        self._workers = workers
        self._rate = own.robot.config.rate
        self._oldest_since: dict[int, int] = {}  # by number: the tick at which the robot first found no older task

    def ranks(self, offers: Sequence[TaskOffer], forecasts: Sequence[TaskForecast], tick: int) -> list[TaskRank]:
        """Return the rank of each offer."""
        urgency, gains = self._urgency(offers, forecasts, tick), self._gains(offers, tick)
        return [
            TaskRank(
                -entry.task.priority,
                urgency.get(entry.number, math.inf),
                begins + forecast.queueing - gains.get(entry.number, 0.0),
                entry.number,
            )
            for (entry, begins), forecast in zip(offers, forecasts, strict=True)
        ]

    def _gains(self, offers: Sequence[TaskOffer], tick: int) -> dict[int, float]:
        """Return the gain of the oldest free task of the highest priority, s, by its number."""
        free = [(-entry.task.priority, entry.number) for entry, _ in offers if not entry.parts[0].robot]
        if not free:
            return {}
        _, oldest = min(free)
        known = {number: since for number, since in self._oldest_since.items() if number in self._own.board.open}
        self._oldest_since = {oldest: tick} | known
        return {oldest: AGEING * (tick - self._oldest_since[oldest]) / self._rate}

    def _urgency(self, offers: Sequence[TaskOffer], forecasts: Sequence[TaskForecast], tick: int) -> dict[int, float]:
        """Return that of the tasks that are late or at risk, by number.

        A deadline is at risk if it would be missed after one more of the longest tasks, even by a fleet that then
        works in the order of the deadlines. All earlier ones are at risk too, since they stand in that plan.
        """
        needed = [
            (self._deadline(entry), entry.number, begins + forecast.queueing + forecast.duration)
            for (entry, begins), forecast in zip(offers, forecasts, strict=True)
        ]
        longest = max([seconds for *_, seconds in needed], default=0.0)
        pending = sorted([each for each in needed if tick < each[0] < math.inf])
        at_risk, work = 0, 0.0
        for count, (deadline, _, seconds) in enumerate(pending, 1):
            if longest + work / self._workers + seconds > (deadline - tick) / self._rate:
                at_risk = count
            work += seconds
        late = {number: _LATE for deadline, number, _ in needed if deadline <= tick}
        return late | {number: deadline for deadline, number, _ in pending[:at_risk]}

    def _deadline(self, entry: OpenTask) -> float:
        return entry.submitted + entry.task.due_s * self._rate if entry.task.due_s else math.inf
