"""The interface of tasks: their validation, orders, board, events and report."""

from typing import TYPE_CHECKING

from swarm_consensus.systems.exports import lazy_exports

if TYPE_CHECKING:
    from swarm_consensus.systems.tasks.board.archive import LOST
    from swarm_consensus.systems.tasks.board.board import KEPT, OPEN, STALE, TaskBoard, name_is_taken
    from swarm_consensus.systems.tasks.board.history import (
        EVENTS,
        NAMES,
        EventsPage,
        Lookup,
        event_archive,
    )
    from swarm_consensus.systems.tasks.board.kinds import kind_of
    from swarm_consensus.systems.tasks.board.listing import (
        TaskRow,
        board_from,
        read_board,
        require_tasks,
        rows,
        tasks_table,
    )
    from swarm_consensus.systems.tasks.board.signed import (
        cancellation,
        name_in,
        prioritisation,
        redirection,
        submission,
        title_of,
    )
    from swarm_consensus.systems.tasks.board.states import TaskState, TaskSummary, state_of, summary_of
    from swarm_consensus.systems.tasks.board.validation import TaskValidator
    from swarm_consensus.systems.tasks.component import TasksComponent
    from swarm_consensus.systems.tasks.deliveries.shift import ShiftJudge, sheets
    from swarm_consensus.systems.tasks.deliveries.spreadsheet import read_deliveries
    from swarm_consensus.systems.tasks.evaluation.device import TaskExecutor
    from swarm_consensus.systems.tasks.model.actions import ExecutorAnswer, TaskAction
    from swarm_consensus.systems.tasks.model.commands import TASKS
    from swarm_consensus.systems.tasks.model.events import TaskEvent, read_event
    from swarm_consensus.systems.tasks.model.parts import OpenTask, Part, TaskDetails, TaskOutcome
    from swarm_consensus.systems.tasks.model.schema import TaskSpec
    from swarm_consensus.systems.tasks.model.status import Picture, TaskStatus
    from swarm_consensus.systems.tasks.model.task import NAME, StoredTask, content_of
    from swarm_consensus.systems.tasks.model.task_data import as_written, read_data, read_submission
    from swarm_consensus.systems.tasks.model.texts import at
    from swarm_consensus.systems.tasks.surveys.evaluation.picture_judge import PictureJudge, picture_sheets
    from swarm_consensus.systems.tasks.system import SYSTEM
    from swarm_consensus.systems.tasks.topics import PREFIX, REPLY, read_form
else:
    __getattr__ = lazy_exports(__file__)
