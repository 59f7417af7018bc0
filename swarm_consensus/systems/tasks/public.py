"""The interface of tasks: their validation, orders, board, events and report."""

from typing import TYPE_CHECKING

from swarm_consensus.systems.exports import lazy_exports

if TYPE_CHECKING:
    from swarm_consensus.systems.tasks.actions import ExecutorAnswer, TaskAction
    from swarm_consensus.systems.tasks.archive import LOST
    from swarm_consensus.systems.tasks.board import KEPT, OPEN, STALE, TaskBoard, TaskOutcome, name_is_taken
    from swarm_consensus.systems.tasks.commands import TASKS
    from swarm_consensus.systems.tasks.component import TasksComponent
    from swarm_consensus.systems.tasks.device import TaskExecutor
    from swarm_consensus.systems.tasks.events import TaskEvent, read_event
    from swarm_consensus.systems.tasks.history import (
        EVENTS,
        NAMES,
        EventsPage,
        Lookup,
        TaskState,
        event_archive,
        state_of,
    )
    from swarm_consensus.systems.tasks.listing import TaskRow, board_from, read_board, require_tasks, rows, tasks_table
    from swarm_consensus.systems.tasks.parts import OpenTask, Part
    from swarm_consensus.systems.tasks.picture_judge import PictureJudge, picture_sheets
    from swarm_consensus.systems.tasks.schema import TaskSpec
    from swarm_consensus.systems.tasks.shift import ShiftJudge, sheets
    from swarm_consensus.systems.tasks.signed import at, cancellation, name_in, redirection, submission, title_of
    from swarm_consensus.systems.tasks.spreadsheet import read_deliveries
    from swarm_consensus.systems.tasks.status import TaskStatus
    from swarm_consensus.systems.tasks.system import SYSTEM
    from swarm_consensus.systems.tasks.task import NAME, StoredTask, content_of
    from swarm_consensus.systems.tasks.task_data import as_written, read_data, read_submission
    from swarm_consensus.systems.tasks.topics import PREFIX, REPLY, read_form
    from swarm_consensus.systems.tasks.validation import TaskValidator
else:
    __getattr__ = lazy_exports(__file__)
