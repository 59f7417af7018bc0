"""The names of ended tasks outlive snapshots and restarts, within bounds; and CSV files become tasks."""

from __future__ import annotations

import json

import msgspec
import pytest
from experiments.gateway import delivery, depot
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from swarm_consensus import InputError, Simulation
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.systems.tasks.board.archive import Archive
from swarm_consensus.systems.tasks.board.board import KEPT, STALE, TaskBoard
from swarm_consensus.systems.tasks.board.history import TaskHistory
from swarm_consensus.systems.tasks.board.listing import board_from, rows
from swarm_consensus.systems.tasks.deliveries.spreadsheet import read_deliveries
from swarm_consensus.systems.tasks.model.commands import Cancel, Submit, pack
from swarm_consensus.systems.tasks.model.task import StoredTask, TaskStop, content_of


def task(name):
    return StoredTask(name, (TaskStop(100, 100),))


def end(board, names, tick=5):
    for name in map(str, names):
        assert board.apply(1, pack(Submit((task(name),), tick=tick))) == b""
        board.apply(2, pack(Cancel(name, tick)))


def test_a_name_is_remembered_after_a_restart_but_is_in_no_snapshot():
    board, disk = TaskBoard(), MemoryDisk()
    history = TaskHistory(board, disk)
    end(board, range(1000, 1200))
    size = len(board.snapshot())
    end(board, range(1200, 3000))
    history.flush()
    assert (
        len(board.snapshot()) < size + 4 * KEPT
    )  # the number of each outcome and each task's details takes up to 2 bytes more
    restarted = TaskHistory(again := TaskBoard(), disk)
    again.restore(board.snapshot())
    found = restarted.look_up("1000")
    assert (found.task.state, found.content, restarted.checked) == ("cancelled", content_of(task("1000")), 2000)
    assert (bool(restarted.objection("1000")), restarted.objection("999")) == (True, "")


def test_a_robot_that_lacks_endings_vouches_for_no_name():
    board = TaskBoard()
    end(board, range(KEPT))
    history = TaskHistory(lagging := TaskBoard(), MemoryDisk())
    lagging.restore(board.snapshot())
    assert (history.checked, history.look_up("new").is_certain) == (None, False)


def test_a_submission_that_was_delayed_beyond_the_boards_memory_is_refused():
    board, delayed = TaskBoard(), pack(Submit((task("0"),), tick=1, checked=0))
    end(board, range(KEPT))
    assert b"choose another" in board.apply(3, delayed)
    end(board, ["one more"])
    assert board.apply(4, delayed) == STALE.encode()


def test_replicas_with_different_snapshots_of_an_earlier_version_count_the_same_events():
    whole, late = TaskBoard(), TaskBoard()
    end(whole, "abc", tick=None)
    late.restore(msgspec.msgpack.encode(msgspec.msgpack.decode(whole.snapshot())[:7]))
    histories = [TaskHistory(each, MemoryDisk()) for each in (whole, late)]
    for board in (whole, late):
        end(board, "d")
    assert histories[0].page(0, 500) == histories[1].page(0, 500)
    assert [(each.events.end, each.checked) for each in histories] == [(2, 4)] * 2


@given(st.lists(st.sampled_from(["put", "put", "put", "skip", "fill", "restart", "epoch"]), max_size=120))
def test_an_archive_is_a_window_on_its_sequence(steps):
    disk, stored, count, epoch = MemoryDisk(), {}, 0, 1
    archive = Archive(disk, "test", 10, 4)
    for step in steps:
        if step == "restart":
            archive.flush()
            archive = Archive(disk, "test", 10, 4)
        elif step == "epoch":
            stored, count, epoch = {}, 0, epoch + 1
        count += {"put": 1, "skip": 5}.get(step, 0)
        archive.follow(epoch, 0, count)
        window = range(max(count - 10, 0), count)
        number = {"put": count - 1, "fill": archive.first_hole}.get(step, count)
        if number < count:
            stored[number] = b"<%d %d>" % (epoch, number)
            archive.put(number, stored[number])
        assert [archive.get(each) for each in window] == [stored.get(each, b"") for each in window]
        assert archive.first_hole == next((each for each in window if each not in stored), count)
        assert [each for each, record in stored.items() if archive.find(record)] == [e for e in stored if e in window]
        assert len(disk.files) <= 4


@pytest.mark.parametrize(
    ("saved", "encoding"),
    [
        ('name,from,to,priority,data.Pallet\n007,Küche,"3, 4.5",2,"a,b"\n', ""),
        ("Name;From;To;Priority;Data.Pallet;\r\n007;Küche;3,4.5;2,0;a,b;\r\n;;;;;\r\n", "cp1252"),
        ("\ufeffsep=;\nname;from;to;priority;data.Pallet\n007; Küche ;3,4.5;2;a,b", ""),
        ("name\tfrom\tto\tpriority\tdata.Pallet\r007\tKüche\t3,4.5\t2\ta,b\r", "utf-16"),
    ],
    ids=["plain", "german excel", "hint", "unicode text"],
)
def test_a_spreadsheet_becomes_deliveries(saved, encoding, tmp_path):
    (tmp_path / "orders.csv").write_bytes(saved.encode(encoding or "utf-8"))
    stops = [{"place": "Küche", "action": "load"}, {"at_m": [3, 4.5], "action": "unload"}]
    wanted = {"name": "007", "stops": stops, "priority": 2, "robots": [], "data": {"Pallet": "a,b"}}
    found = read_deliveries(tmp_path / "orders.csv", encoding=encoding)
    assert found == {f"{tmp_path}/orders.csv, row 2: task": wanted}


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("name,from,to\n", "it has no tasks"),
        ("name,form,to\na,b,c", "did you mean 'from'"),
        ("name,from,to\na,1,2,3,4", "row 2 has a value in a column without a name"),
        ("name,from,to,TO\na,b,c,d", "two columns have the same name"),
    ],
)
def test_a_bad_spreadsheet_is_refused(text, problem, tmp_path):
    (tmp_path / "orders.csv").write_text(text)
    with pytest.raises(InputError, match=problem):
        read_deliveries(tmp_path / "orders.csv")


def test_a_repetition_on_the_topic_gets_the_state_and_other_content_is_refused():
    world = {key: value for key, value in depot(1).items() if key not in ("operators", "security")}
    with Simulation(world, physics="kinematic") as sim:
        agent = sim._loop.agents[0]

        def reply(content):
            agent.subscriptions()["task/submit"](json.dumps(content))
            replies = (text for _ in range(200) if sim.step() for text in agent.publications()["task/reply"])
            return json.loads(next(replies))

        assert reply(delivery("a")) == {"request": "submit", "id": "", "name": "a", "accepted": True, "reason": ""}
        while sim.tasks()[0].state != "done":
            sim.step()
        assert [reply(delivery("a"))[key] for key in ("accepted", "state")] == [True, "done"]
        assert "choose another" in reply(delivery("a", priority=1))["reason"]


def test_a_snapshot_keeps_the_details_of_the_latest_outcomes_and_an_older_one_opens_without() -> None:
    board = TaskBoard()
    for number in range(KEPT + 1):
        board.apply(0, pack(Submit((replace(task(str(number)), data='{"a":1}', due_s=2),), tick=50 * number)))
        board.apply(0, pack(Cancel(str(number), 50 * number + 35)))  # 1.5 s late at 10 Hz
    again = board_from(board.snapshot())
    newest = again.details[again.outcomes[-1].number]
    assert (len(again.details), newest.data, rows(again, 10, 1e6)[0].left_s) == (KEPT, '{"a":1}', -2)
    assert rows(again)[0].data == {}  # as released programs expect of a task that has ended
    older = board_from(msgspec.msgpack.encode(msgspec.msgpack.decode(board.snapshot(), strict=False)[:-1]))
    assert (rows(older, 10)[0].state, rows(older, 10)[0].left_s) == ("cancelled", None)
