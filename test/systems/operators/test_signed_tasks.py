"""Signed submissions and the journal's lines about tasks, on the state machines alone; and the query of the board."""

from __future__ import annotations

from collections.abc import Callable
from unittest.mock import Mock

import pytest
from desks import CONFIG

from swarm_consensus.agreement.machines import Machines, pack
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Saved, Snapshot, Vote
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.raft.state import State
from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.robot.identity import Person, Trust
from swarm_consensus.systems.operators.commands import MOST, read_line
from swarm_consensus.systems.operators.order_syntax import order
from swarm_consensus.systems.operators.orders import COMMANDS, OrderDesk, packet_of
from swarm_consensus.systems.operators.roles import Body, Order, Ruling, sign
from swarm_consensus.systems.shared_log.queries import ROOM
from swarm_consensus.systems.shared_log.query_client import QueryClient
from swarm_consensus.systems.shared_log.query_server import COPY_S, QueryServer
from swarm_consensus.systems.tasks.board.board import OPEN, TaskBoard
from swarm_consensus.systems.tasks.board.listing import board_from, describe, rows
from swarm_consensus.systems.tasks.board.preparation import Preparations
from swarm_consensus.systems.tasks.board.signed import OVERHEAD, SignedTasks, cancellation, submission
from swarm_consensus.systems.tasks.model import commands as board_commands
from swarm_consensus.systems.tasks.model.commands import TASKS, Bid, Command, Fail, Find, Submit, Update
from swarm_consensus.systems.tasks.model.task import StoredTask, SurveyArea, TaskStop, pack_task

ADA, VIC, SWARM, LARGEST = PrivateKey(b"a" * 32), PrivateKey(b"v" * 32), b"depot", 480
PEOPLE = ((ADA.public.raw, Person("ada", "administrator", 0, 0)), (VIC.public.raw, Person("vic", "viewer", 0, 0)))
PARCEL = StoredTask("parcel", (TaskStop(100, 200, "load"), TaskStop(300, 200, "unload")))
SEARCH = StoredTask("hiker", area=SurveyArea(((0, 0, 400, 0, 0, 400),), 100, 0, is_search=True))


class Member:
    """A robot's order desk and both state machines. Whatever it proposes is committed at once."""

    def __init__(self, problems: Callable[[StoredTask], str] | None = lambda _: "") -> None:
        self.desk, self.board = OrderDesk(CONFIG, Trust(SWARM, "identity", (), PEOPLE), LARGEST), TaskBoard()
        if problems is not None:
            SignedTasks(self.desk.machine, self.board, problems)
        self.machines = Machines({COMMANDS: self.desk.machine, TASKS: self.board})
        self.log: list[bytes] = []

    def apply(self, *commands: bytes) -> None:
        for command in commands:
            self.log.append(command)
            self.machines.apply(len(self.log), command)

    def order(self, body: Body, key: PrivateKey = ADA, number: int = 0) -> Ruling | None:
        number = number or len(self.log) + 1
        self.desk.take_request(packet_of(sign(key, number, body, SWARM)), 50)
        self.apply(*self.desk.wanted(50)[0])
        return self.desk.machine.ruling(key.public.raw, number)

    def say(self, command: Command) -> None:
        self.apply(pack(TASKS, board_commands.pack(command)))

    def journal(self) -> list[tuple[str, str, bool, str]]:
        rulings = [read_line(line).ruling for line in self.desk.machine.lines]
        return [(each.author, each.action, each.allowed, each.why) for each in rulings]


def test_an_order_whose_check_takes_ticks_is_proposed_after_it_and_before_later_ones() -> None:
    robot, steps = Member(None), iter([False, False])
    SignedTasks(robot.desk.machine, robot.board, lambda _: "", prepare=lambda task: task != SEARCH or next(steps, True))
    for number, task in enumerate((SEARCH, PARCEL), 1):
        robot.desk.take_request(packet_of(sign(ADA, number, submission(task), SWARM)), 50)
    sizes = []
    for tick in (50, 51, 52):
        robot.apply(*robot.desk.wanted(tick)[0])
        sizes.append(len(robot.board.open))
    assert sizes == [0, 0, 2]


def test_a_task_is_prepared_again_after_an_update_of_the_site() -> None:
    def validator() -> Mock:
        return Mock(checks_for=lambda _: Mock(preparation=lambda _: (cost for cost in (1, 1))))

    advance, first, updated = Preparations(Budget(1)).advance, validator(), validator()
    assert [advance(first, SEARCH) for _ in range(4)] == [False, False, True, True]
    assert not advance(updated, SEARCH)


def test_a_signed_task_is_added_once_and_never_stands() -> None:
    robot = Member()
    assert robot.order(submission(PARCEL)) == Ruling(1, "ada", "task parcel", True, "")
    robot.order(cancellation("parcel"))
    robot.board.outcomes.clear()  # the name is free again, so only the request's number prevents a second task
    robot.apply(robot.log[0])
    assert (robot.board.submitted, robot.board.open) == (1, {})
    assert robot.journal() == [("ada", "task parcel", True, ""), ("ada", "cancel parcel", True, "")]
    assert (robot.desk.machine.standing, robot.desk.machine.roles.standing) == ({}, None)


@pytest.mark.parametrize(
    ("body", "key", "why"),
    [
        (submission(PARCEL), ADA, "the name 'parcel' is that of an open or recent task"),
        (submission(SEARCH), VIC, "vic is viewer, 'task' takes operator"),
        (cancellation("parcel"), VIC, "vic is viewer, 'cancel' takes operator"),
        (cancellation("other"), ADA, "no open task is named 'other'"),
        (Order("cancel", b"\xff"), ADA, "no open task is named"),
        (Order("task", b"\xc1"), ADA, "the task cannot be read"),
        (order("task", robots=[0]), ADA, "'task' is for all robots"),
    ],
)
def test_a_refusal_is_the_reason_of_the_ruling(body: Body, key: PrivateKey, why: str) -> None:
    robot = Member()
    robot.order(submission(PARCEL))
    before = robot.board.snapshot()
    ruling = robot.order(body, key)
    assert (ruling.allowed, ruling.why[: len(why)], robot.board.snapshot()) == (False, why, before)


@pytest.mark.parametrize(
    ("problems", "why"), [(lambda _: "it is in a wall", "it is in a wall"), (None, "needs mission.behaviour: tasks")]
)
def test_a_replica_with_another_world_denies_what_the_proposer_objected_to(problems: Callable, why: str) -> None:
    proposer, other = Member(problems), Member()
    assert why in proposer.order(submission(PARCEL)).why
    other.apply(*proposer.log)
    assert (other.board.open, other.journal()[0][2:]) == ({}, proposer.journal()[0][2:])


def test_the_largest_task_leaves_room_for_an_objection_and_a_larger_one_is_not_proposed() -> None:
    def padded(size: int) -> StoredTask:
        tasks = (StoredTask("x" * length, PARCEL.stops * 9) for length in range(65))
        return next(task for task in tasks if len(pack_task(task)) == size)

    number, room = 2**45, LARGEST - OVERHEAD  # a station numbers its requests by the time
    robot = Member(lambda _: "y" * 500)
    assert robot.order(submission(padded(room)), number=number).why.startswith("y" * 16)
    assert robot.order(submission(padded(room + 8)), number=number + 1) is None
    assert robot.desk.refused == {"oversized": 1}


def test_endings_finds_and_stranded_loads_are_journalled_alike_from_a_snapshot_too() -> None:
    robot, other = Member(), Member()
    robot.order(submission(PARCEL))
    robot.say(Submit((SEARCH, StoredTask("third", PARCEL.stops)), from_file=True))
    robot.say(Update("a", 70, (0, 0), bids=(Bid(1, 0, 2, 5),)))
    other.machines.restore(robot.machines.snapshot())
    other.log = [*robot.log]
    for tick in (80, 90):
        robot.say(Update("a", tick, (150, 200), 1, 1, "stranded", why="a wall"))
    assert (rows(robot.board)[0].state, rows(robot.board)[0].place_m) == ("stranded", (1.5, 2.0))
    robot.say(Find(2, "b", (25, 50)))
    robot.say(Fail(3, "no way\x1b"))
    robot.order(cancellation("parcel"))
    assert [line for line in robot.journal() if line[0] != "ada"] == [
        ("", "submitted hiker", True, "from the world file"),
        ("", "submitted third", True, "from the world file"),
        ("a", "stranded parcel", True, "a wall; at [1.5, 2]"),
        ("b", "found hiker", True, "at [0.25, 0.5]"),
        ("", "failed third", True, "no way?"),
        ("a", "cancelled parcel", True, "a may still have the load; at [1.5, 2]"),
    ]
    assert read_line(robot.desk.machine.lines[3]).tick == 80
    other.apply(*robot.log[len(other.log) :])
    assert other.desk.machine.lines == robot.desk.machine.lines


def test_the_journal_in_memory_stays_bounded_although_nobody_gives_an_order() -> None:
    robot = Member()
    robot.desk.leads = True
    robot.apply(*robot.desk.wanted(0)[0])
    for number in range(1, MOST):
        robot.say(Submit((StoredTask(str(number), PARCEL.stops),), from_file=True))
        robot.say(Fail(number, "no way"))
    assert (robot.desk.machine.count, len(robot.desk.machine.lines)) == (2 * MOST - 2, MOST)


def test_the_log_describes_signed_and_unsigned_entries() -> None:
    robot = Member()
    robot.order(submission(PARCEL))
    update = Update("a", 7, (50, 0), 3, 1, "loaded", bids=(Bid(2, 0, 2, 15),))
    assert describe(COMMANDS, robot.log[0][12:]) == "signed order: task parcel"
    expected = "a at [0.5, 0], loaded with token 3, progress 1, bids for task no. 2 (1.5 s)"
    assert describe(TASKS, board_commands.pack(update)) == expected
    assert describe(TASKS, b"\xc1") == describe(COMMANDS, b"") == describe("job", robot.log[0]) == ""


def test_a_full_board_is_read_page_by_page_as_it_was_at_one_moment() -> None:
    board, state = TaskBoard(), State(0, Settings(), Saved(Vote(1), Snapshot(0, 0, members([0])), ()))
    for number in range(OPEN):
        board.add(1, StoredTask(f"order_{number}", PARCEL.stops))
    server = QueryServer(0, lambda: state, tuple, None, b"", {TASKS: board})

    def read(now: float) -> tuple[TaskBoard, int]:
        client = QueryClient(0, "tasks", 1, lambda *_: True)
        while not client.done and not client.fault:
            client.take_page(server.answer(client.due(now), now), now)
            board.cancel(2, next(iter(board.named)))  # the board changes between any two pages
            now += COPY_S
        return board_from(client.state), client.sent

    before = rows(board)
    first, pages = read(0.0)
    assert (rows(first), pages) == (before, len(first.snapshot()) // ROOM + 1)
    assert read(100.0)[0].counts["cancelled"] == pages > 10


def test_a_robot_without_tasks_does_not_answer_the_query() -> None:
    state = State(0, Settings(), Saved(Vote(1), Snapshot(0, 0, members([0])), ()))
    server = QueryServer(0, lambda: state, tuple, None, b"")
    assert server.answer(QueryClient(0, "tasks", 1, lambda *_: True).due(0.0), 0.0) is None
    assert server.refused == {"value": 1}
