"""Judges the tasks of one kind by the ground truth of a simulation."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Container, Mapping

from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.tasks.model.parts import TaskOutcome
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.model.task import StoredTask


class KindJudge(Judge, ABC):
    """`TasksJudge` calls these methods, and adds the `findings`, `metrics` and `series` to its own."""

    @abstractmethod
    def watch(self, robot: int, task: StoredTask, report: TaskStatus, record: TickRecord) -> Mapping[int, str]:
        """Take a tick in which a robot holds a task. Describe the work that it has done twice, by its progress."""

    def watch_idle(self, robot: int, record: TickRecord) -> None:
        """Look at a running robot that reports no task."""

    @abstractmethod
    def is_done(self, number: int, lost: Container[int]) -> bool:
        """Return whether the robots have really done a watched task. `lost` drones were switched off in the air."""

    def end(self, outcome: TaskOutcome) -> None:
        """Note that a watched task has ended, in whatever way."""
