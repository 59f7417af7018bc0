"""A task that is submitted in a simulation's first tick has a time, although 0 stands for none."""

import pytest

from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.listing import rows
from swarm_consensus.systems.tasks.model.commands import Submit, pack
from swarm_consensus.systems.tasks.model.task import StoredTask, TaskStop


@pytest.mark.parametrize(("tick", "left_s"), [(0, 80), (None, None)])  # release 0.4.0 states no time
def test_a_task_of_the_first_tick_keeps_its_deadline(tick, left_s):
    board = TaskBoard()
    board.apply(1, pack(Submit((StoredTask("parcel", (TaskStop(0, 0),), due_s=90),), tick=tick)))
    assert [row.left_s for row in rows(board, 10, 10.0)] == [left_s]
