"""The kinds of task. All other shared code reaches them through this list."""

from __future__ import annotations

from typing import Any

from swarm_consensus.systems.tasks.deliveries.kind import DELIVERIES
from swarm_consensus.systems.tasks.interface.kind import TaskKind
from swarm_consensus.systems.tasks.model.parts import OpenTask
from swarm_consensus.systems.tasks.model.schema import TaskSpec
from swarm_consensus.systems.tasks.model.task import StoredTask
from swarm_consensus.systems.tasks.surveys.kind import SURVEYS

KINDS_OF_TASK: list[TaskKind[Any]] = [DELIVERIES, SURVEYS]


def kind_of(task: StoredTask) -> TaskKind[Any]:
    """Return the kind of a task. One that has nothing to do counts as a delivery, which the board then refuses."""
    for kind in KINDS_OF_TASK:
        if kind.recognises(task):
            return kind
    return DELIVERIES


def kind_asked_by(spec: TaskSpec) -> TaskKind[Any]:
    """Return the kind of a submission, as `kind_of` does for a task."""
    return next((kind for kind in KINDS_OF_TASK if kind.keys_in(spec)), DELIVERIES)


def share_done(entry: OpenTask) -> float:
    return 1.0 - sum([part.end - part.start for part in entry.parts]) / kind_of(entry.task).extent(entry.task)
