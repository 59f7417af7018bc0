"""The table of the worker's transitions."""

from pathlib import Path

import pytest

from swarm_consensus.systems.tasks.worker.states import WorkerEvent, WorkerState, next_state


@pytest.mark.parametrize(
    ("state", "following"),
    [(WorkerState.WORKING, WorkerState.CALLED_AWAY), (WorkerState.AT_STOP, WorkerState.AT_STOP)],
)
def test_a_low_battery_calls_a_robot_away_unless_it_is_at_a_stop(state, following):
    assert next_state(state, [WorkerEvent.LOW_BATTERY, WorkerEvent.FREE]) is following


def test_a_claim_that_is_ignored_does_not_hide_the_next():
    claims = [WorkerEvent.LOW_BATTERY, WorkerEvent.GIVEN_BACK, WorkerEvent.FREE]
    assert next_state(WorkerState.AT_STOP, claims) is WorkerState.RELEASED


def test_the_specification_has_a_row_for_each_state():
    text = (Path(__file__).parents[3] / "docs" / "specification" / "tasks.md").read_text("utf-8")
    assert [state.name for state in WorkerState if f"\n| `{state.name}` |" not in text] == []
