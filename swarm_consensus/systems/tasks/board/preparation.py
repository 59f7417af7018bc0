"""Spreads the check of a signed task over several ticks, where its kind needs that."""

from __future__ import annotations

from typing import Final

from swarm_consensus.motion.planning.budget import Budget, resume
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.model.task import StoredTask, pack_task
from swarm_consensus.utilities.work import Work

_KEPT: Final = 256  # tasks, more than wait in an order desk


class Preparations:
    """Runs `TaskChecks.preparation` within a robot's `budget`, for tasks that are not in the log yet."""

    def __init__(self, budget: Budget) -> None:
        self._budget = budget
        self._works: dict[tuple[TaskValidator, bytes], Work[None]] = {}  # by site and task; an ended one stays ended

    def advance(self, validator: TaskValidator, task: StoredTask) -> bool:
        """Return whether the task can be checked now. One that raises an error is left to that check."""
        key = validator, pack_task(task)
        try:
            work = self._works.get(key) or validator.checks_for(task).preparation(task)
            if work is None:
                return True
            self._works = dict([*(self._works | {key: work}).items()][-_KEPT:])
            return resume(work, self._budget)
        except Exception:
            return True
