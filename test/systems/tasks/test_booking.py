"""A rover books its next task before it leaves coverage. No task is lost or done twice."""

from __future__ import annotations

from typing import Any

import pytest
from office_site import delivery
from scanning_fleet import scanning
from two_halls import until

from swarm_consensus import Simulation
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.model.commands import Bid, Cancel, Command, Expire, Submit, Update, pack
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.model.task import StoredTask, TaskStop

STOPS = (TaskStop(0, 0, "load"), TaskStop(500, 0, "unload"))
SECOND = (Bid(2, 0, 2, 10),)
KEYS = ["first/1/0", "first/1/1", "second/2/0", "second/2/1"]


def after(*commands: Command) -> TaskBoard:
    """Robot a holds `first` with token 1, and has booked `second`. The board is restored after each command."""
    board = TaskBoard()
    begin = [
        Submit((StoredTask("first", STOPS), StoredTask("second", STOPS))),
        Update("a", 1, (0, 0), bids=(Bid(1, 0, 2, 10),)),
        Update("a", 2, (0, 0), 1, due=900, bids=SECOND, books=True),
    ]
    for command in [*begin, *commands]:
        board.apply(1, pack(command))
        board.restore(board.snapshot())
    return board


def holders(board: TaskBoard) -> list[dict[str, str]]:
    return [{robot: entry.task.name for robot, (entry, _) in each.items()} for each in (board.held, board.booked)]


@pytest.mark.parametrize(
    ("command", "held", "booked"),
    [
        (Update("b", 3, (0, 0), bids=(Bid(2, 0, 2, 1),)), "first", "second"),
        (Update("a", 3, (0, 0), 1, 1, due=900, books=True), "first", "second"),
        (Update("a", 1, (0, 0), 1, 1, due=900), "first", "second"),  # from before a restart
        (Update("a", 3, (0, 0), 1, 1, due=900), "first", ""),
        (Update("a", 3, (0, 0), 1, 2), "second", ""),
        (Cancel("first"), "second", ""),
        (Cancel("second"), "first", ""),
    ],
)
def test_a_booking_ends_only_if_the_robot_cannot_have_begun_it(command: Command, held: str, booked: str) -> None:
    assert holders(after(command)) == [{"a": held}, {"a": booked} if booked else {}]


def test_a_booking_that_is_given_back_goes_to_another_robot() -> None:
    board = after(Update("a", 3, (0, 0), 1, phase="releasing"), Update("b", 4, (0, 0), bids=SECOND))
    assert holders(board) == [{"b": "second"}, {}]


def test_the_booking_of_an_overdue_robot_is_stranded_until_it_reports() -> None:
    assert [each.state for each in after(Expire(1, 2)).open.values()] == ["stranded", "stranded"]
    board = after(Expire(1, 2), Update("a", 3, (0, 0), 1, due=900, books=True))
    assert [each.state for each in board.open.values()] == ["active", "active"]


def site(rovers: int = 1, **keys: Any) -> tuple[Simulation, list[str]]:
    """Return a site whose coverage ends at x = -6, and the keys of the actions, once for each time that one runs."""
    world = scanning(
        [[-7.5, -1.5 * number] for number in range(rovers)],
        radio={"range_m": 3, "access_points_m": [[-9, 0]]},
        agreement={"computers": ["office"]},
        mission={"behaviour": "tasks"},
        tasks=[delivery("first", [-7, 0], [-4.5, 0]), delivery("second", [-3.5, 0], [-2.5, 0])],
        **keys,
    )
    actions: list[str] = []
    return Simulation(world, executor=lambda request: actions.append(request.key) or True), actions


@pytest.mark.slow
def test_an_idle_robot_returns_into_coverage_although_it_is_a_quorum_by_itself() -> None:
    radio = {"range_m": 3, "access_points_m": [[-9, 0]]}
    world = scanning([[-5, 0], [-8, -2]], radio=radio, agreement={}, mission={"behaviour": "tasks"}, duration_s=25)
    sim = Simulation(world)
    until(sim, lambda state: state.positions[0, 0] < -6.0)
    assert not sim.verdict().has_failure


def finish(sim: Simulation) -> None:
    until(sim, lambda state: state.status[0] and state.status[0].report_of(TaskStatus).done == 2)
    verdict = sim.verdict()
    assert (verdict.metrics["tasks_done"], verdict.has_failure) == (2, False)


@pytest.mark.slow
@pytest.mark.release
def test_a_robot_goes_on_to_its_booked_task_without_returning_into_contact() -> None:
    sim, actions = site()
    until(sim, lambda _: KEYS[1] in actions)
    while KEYS[3] not in actions:
        assert sim.step().positions[0, 0] > -5.0
    finish(sim)
    assert actions == KEYS


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("served", [2, 3, 4])
def test_a_restart_in_the_dead_spot_repeats_no_action(served: int) -> None:
    trial, begun = site()
    until(trial, lambda _: len(begun) == served)
    crash = trial.state.time + 0.5
    sim, actions = site(faults=[{"robot": "r0", "crash_s": crash, "restart_s": crash + 0.5}])
    until(sim, crash + 1.0)
    # The simulated executor runs each key once, so only the status shows a repetition.
    while (report := sim.step().status[0].report_of(TaskStatus)).done < 2:
        assert not report.task or 2 * (report.number - 1) + report.progress >= served
    finish(sim)
    assert actions == KEYS


@pytest.mark.slow
@pytest.mark.release
def test_a_robot_does_not_book_the_task_of_an_idle_one() -> None:
    sim, _ = site(2)
    until(sim, lambda state: state.time > 1 and all(each.report_of(TaskStatus).task for each in state.status))
    assert sim.state.time < 8.0
