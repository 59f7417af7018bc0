"""The task board: leases, fencing, loads, parts of surveys, and compaction."""

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from swarm_consensus.systems.tasks.board.board import KEPT, OPEN, TaskBoard
from swarm_consensus.systems.tasks.board.kinds import kind_of
from swarm_consensus.systems.tasks.interface.kind import MARGIN
from swarm_consensus.systems.tasks.model.commands import Bid, Cancel, Expire, Fail, Find, Submit, Update, pack
from swarm_consensus.systems.tasks.model.parts import ATTEMPTS
from swarm_consensus.systems.tasks.model.task import EXTENT, StoredTask, SurveyArea, TaskStop

DELIVERY = StoredTask("order", (TaskStop(0, 0, "load"), TaskStop(500, 0, "unload")))
SQUARE = ((0, 0, 1000, 0, 0, 1000, -1000, 0),)
SURVEY = StoredTask("field", area=SurveyArea(SQUARE, 100, 0))
SEARCH = StoredTask("hiker", area=SurveyArea(SQUARE, 100, 0, is_search=True))


def board_with(*tasks):
    board = TaskBoard()
    assert apply(board, Submit(tasks)) == ""
    return board


def apply(board, command):
    return board.apply(1, pack(command)).decode()


def bid(board, robot, start=0, end=2, cost=100, task=1):
    """Return the token that the robot holds afterwards, or 0."""
    apply(board, Update(robot, 1, (0, 0), bids=(Bid(task, start, end, cost),)))
    return board.held[robot][1].token if robot in board.held else 0


def report(board, robot, token, progress=0, phase="working", tick=2):
    apply(board, Update(robot, tick, (120, 340), token, progress, phase, why="a pallet"))


@given(st.binary(max_size=40))
def test_malformed_command_changes_nothing(data):
    board = board_with(DELIVERY)
    before = board.snapshot()
    board.apply(2, b"\xc1" + data)
    assert board.snapshot() == before


@pytest.mark.parametrize(("task", "state"), [(DELIVERY, "stranded"), (SURVEY, "waiting")])
def test_silence_of_a_holder_that_is_apart_frees_lanes_but_no_stops(task, state):
    board = board_with(task)
    extent = kind_of(task).extent(task)
    token = bid(board, "a", end=extent)
    apply(board, Update("a", 2, (0, 0), token, due=900))
    assert not bid(board, "b", start=extent // 2, end=extent, cost=1)
    apply(board, Expire(token, 2))
    assert board.named[task.name].state == state
    assert bool(bid(board, "b", end=extent)) == (state == "waiting")


def test_update_and_snapshot_without_a_due_tick_are_read():
    board = board_with(DELIVERY)
    token = bid(board, "a")
    board.apply(2, msgspec.msgpack.encode([2, "a", 5, (0, 0), token, 1, "loaded", 0, [], ""]))
    state = msgspec.msgpack.decode(board.snapshot())
    del state[3][0][2][0][10:]  # the first part of the first open task
    board.restore(msgspec.msgpack.encode(state))
    part = board.held["a"][1]
    assert (part.start, part.is_loaded, part.due) == (1, True, 0)


def test_only_a_clearly_better_bid_takes_a_task_and_only_before_its_holder_has_begun():
    board = board_with(DELIVERY)
    assert bid(board, "a", cost=100)
    assert not bid(board, "b", cost=100 - MARGIN)
    token = bid(board, "b", cost=99 - MARGIN)
    assert list(board.held) == ["b"]
    report(board, "b", token)
    assert not bid(board, "c", cost=1)


def test_former_holder_cannot_finish_a_task_even_if_it_holds_it_again():
    board = board_with(DELIVERY)
    old = bid(board, "a")
    apply(board, Expire(old, 1))
    new = bid(board, "a")
    report(board, "a", old, 2)
    apply(board, Fail(1, "stale", old))
    assert new > old
    assert not board.outcomes
    report(board, "a", new, 2)
    assert [(each.ending, each.robot) for each in board.outcomes] == [("done", "a")]


def test_renewal_that_is_committed_first_takes_precedence_over_the_expiry():
    board = board_with(DELIVERY)
    token = bid(board, "a")
    report(board, "a", token, tick=7)
    apply(board, Expire(token, 1))
    assert "a" in board.held


def test_load_is_stranded_with_its_place_and_goes_on_when_the_robot_returns():
    board = board_with(DELIVERY)
    token = bid(board, "a")
    report(board, "a", token, phase="loaded", tick=5)
    report(board, "a", token, phase="releasing", tick=4)  # delayed, from before a restart
    apply(board, Expire(token, 5))
    assert (board.open[1].state, board.held["a"][1].place) == ("stranded", (120, 340))
    assert not bid(board, "b", cost=1)
    report(board, "a", token, 1, "loaded", tick=9)
    assert board.open[1].state == "active"
    apply(board, Cancel("order"))
    assert board.outcomes[0].why == "a may still have the load"


def test_task_fails_after_repeated_attempts_without_progress():
    board = board_with(DELIVERY)
    for _ in range(ATTEMPTS):
        assert not board.outcomes
        report(board, "a", bid(board, "a"), phase="blocked")
    assert board.outcomes[0].ending == "failed"
    assert "a pallet" in board.outcomes[0].why


def test_first_find_ends_a_search_but_no_survey():
    board = board_with(SEARCH, SURVEY)
    for find in (Find(1, "b", (5, 6)), Find(1, "a", (7, 8)), Find(2, "a", (7, 8))):
        apply(board, find)
    assert [(each.name, each.robot, each.place) for each in board.outcomes] == [("hiker", "b", (5, 6))]


def test_duplicate_name_and_too_many_tasks_are_refused():
    board = board_with(*[StoredTask(str(number), DELIVERY.stops) for number in range(OPEN)])
    assert "open or recent task" in apply(board, Submit((StoredTask("7", DELIVERY.stops),)))
    assert "limit" in apply(board, Submit((DELIVERY,)))
    assert "no open task" in apply(board, Cancel("order"))


def test_ended_tasks_are_compacted_and_those_of_the_file_never_return():
    board, sizes = TaskBoard(), []
    apply(board, Submit((DELIVERY,), from_file=True))
    apply(board, Cancel("order"))
    for number in range(1000, 1000 + 5 * KEPT):
        apply(board, Submit((StoredTask(str(number), DELIVERY.stops),)))
        apply(board, Cancel(str(number)))
        sizes.append(len(board.snapshot()))
    assert sizes[-1] == sizes[-KEPT]
    restored = TaskBoard()
    restored.restore(board.snapshot())
    apply(restored, Submit((DELIVERY,), from_file=True))
    assert (restored.open, restored.counts["cancelled"]) == ({}, 5 * KEPT + 1)


PROGRESS = st.sampled_from([0, 1, 2, 10_000, 30_000, 50_000, EXTENT])
PHASES = st.sampled_from(["approaching", "working", "releasing", "loaded", "stranded"])
BIDS = st.lists(st.builds(Bid, st.integers(1, 2), PROGRESS, PROGRESS, st.integers(0, 200)), max_size=2).map(tuple)
ROBOTS, TOKENS, TICKS = st.sampled_from("abc"), st.integers(0, 4), st.integers(1, 2)
UPDATES = st.builds(Update, ROBOTS, TICKS, st.just((0, 0)), TOKENS, PROGRESS, PHASES, st.integers(0, 200), BIDS)


@pytest.mark.release
@settings(max_examples=150, deadline=None)
@given(st.lists(UPDATES | st.builds(Expire, TOKENS, TICKS), min_size=10, max_size=30))
def test_work_vanishes_only_by_its_holders_progress_and_a_load_never_changes_hands(commands):
    board = board_with(DELIVERY, SURVEY)
    for command in commands:
        remaining = sum(part.end - part.start for entry in board.open.values() for part in entry.parts)
        carriers = {robot: part.token for robot, (_, part) in board.held.items() if part.is_loaded}
        sender = board.held.get(getattr(command, "robot", ""))
        if is_holder := bool(sender and sender[1].token == command.token and command.proposed >= sender[1].renewed):
            remaining -= max(min(command.progress, sender[1].end) - sender[1].start, 0)
        apply(board, command)
        parts = [part for entry in board.open.values() for part in entry.parts]
        assert sum(part.end - part.start for part in parts) == remaining
        assert sorted(part.robot for part in parts if part.robot) == sorted(board.held)
        for robot, token in carriers.items():
            assert (is_holder and robot == command.robot) or board.held[robot][1].token == token
        restored = TaskBoard()
        restored.restore(board.snapshot())
        assert (restored.snapshot(), restored.held) == (board.snapshot(), board.held)
