"""Storage behind the tick: the queue, and what the log and the replay marks release before a write is durable."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import threading
from pathlib import Path
from unittest.mock import Mock

import numpy as np
import pytest
from experiments.raft_mutants import FSYNC
from simulator.cluster import run
from simulator.counters import Counters
from simulator.host import Components
from slow_disk import SlowQueue, queued_log

from swarm_consensus.agreement import write_behind
from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.folder_disk import FolderDisk, open_disk
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import (
    COMMAND,
    Append,
    AppendReply,
    Entry,
    Message,
    Ready,
    Snapshot,
    Vote,
    VoteReply,
    VoteRequest,
)
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.replica import HELD, IN_FLIGHT, Replica
from swarm_consensus.agreement.sessions import Sessions
from swarm_consensus.agreement.write_behind import CAPACITY, STALL_S, QueuedDisk, QueuedLog, QueuedMarks, WriteQueue
from swarm_consensus.network.gossip import FileChunk
from swarm_consensus.network.replay import Marks, MemoryMarks
from swarm_consensus.utilities.receipts import is_durable

CONFIG = members([0, 1, 2])
ENTRY = Entry(1, COMMAND, b"x")


def batch(first: int, vote: Vote | None = None, snapshot: Snapshot | None = None) -> Ready:
    return Ready(vote, snapshot, False, first, (ENTRY,), [], [], [])


# the queue


def test_a_write_that_has_not_begun_is_replaced_or_joined() -> None:
    queue, calls = SlowQueue(0), list[tuple[int, ...]]()

    def write(*numbers: int) -> None:
        calls.append(numbers)

    queue.put(write, 1, key="file")
    queue.begin()
    for number in (2, 3):
        queue.put(write, number, key="file")
        queue.put(write, number, key="log", joins=True)
    queue.attempt()
    assert queue.flush()
    assert calls == [(1,), (3,), (2, 3)]


def test_a_write_that_fails_holds_back_later_ones_until_it_succeeds(tmp_path: Path) -> None:
    queue = SlowQueue(0)
    disk = QueuedDisk(FolderDisk(tmp_path), queue)
    (tmp_path / "first").mkdir()
    receipts = [disk.save(name, b"data") for name in ("first", "second")]
    queue.advance()
    with pytest.raises(StorageError, match="first can't be written"):
        disk.check()
    with pytest.raises(StorageError, match="first can't be written"):
        disk.close()
    assert not any(map(is_durable, receipts))
    assert (disk.load("second"), (tmp_path / "second").exists()) == (b"data", False)
    (tmp_path / "first").rmdir()
    queue.advance()
    disk.check()
    assert all(map(is_durable, receipts))


def test_the_queue_is_bounded_and_chunks_leave_room_for_votes(tmp_path: Path) -> None:
    queue = SlowQueue(0)
    disk = QueuedDisk(FolderDisk(tmp_path), queue)
    shelf, chunk = disk.shelf("bundle_00"), Mock(FileChunk)
    for _ in range(CAPACITY):
        shelf.keep(chunk)
    for number in range(CAPACITY // 2):
        disk.save(str(number), b"")
    with pytest.raises(StorageError, match=f"{CAPACITY} writes to the simulated disk are waiting"):
        disk.save("one more", b"")


def test_the_caller_never_waits_for_a_disk_that_hangs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    entered, released, threads, now = threading.Event(), threading.Event(), set[int](), [0.0]

    def hang(_: int) -> None:
        threads.add(threading.get_ident())
        entered.set()
        released.wait(60)

    (tmp_path / "old").write_bytes(b"found")
    disk = QueuedDisk(FolderDisk(tmp_path), WriteQueue(tmp_path, lambda: now[0]).start())
    monkeypatch.setattr(os, "fsync", hang)
    monkeypatch.setattr(FolderDisk, "load", None)
    receipt = disk.save("new", b"data")
    assert entered.wait(60)
    assert (disk.load("old"), disk.load("absent"), is_durable(receipt)) == (b"found", None, False)
    disk.check()
    now[0] = STALL_S + 0.1
    with pytest.raises(StorageError, match=f"a write to {tmp_path} has not finished"):
        disk.check()
    released.set()
    monkeypatch.setattr(write_behind, "FLUSH_S", 60)
    disk.close()
    assert (is_durable(receipt), (tmp_path / "new").read_bytes()) == (True, b"data")
    assert threading.get_ident() not in threads


def test_the_file_of_a_queued_log_ends_up_as_the_robot_has_seen_it(tmp_path: Path) -> None:
    queue = SlowQueue(0)
    log = QueuedLog(open_disk(tmp_path, "a", CONFIG), queue)
    log.save(batch(1, Vote(7)))
    log.append_journal([b"old"])
    where = log.set_aside("aside", CONFIG)
    log.save(batch(1, Vote(1, 2)))
    log.label(5, ["a", "b", "c"])
    log.save(batch(2))
    log.save(batch(3, snapshot=Snapshot(2, 1, CONFIG, b"state")))
    log.save(batch(3))
    log.append_journal([b"new"])
    log.close()
    assert len(queue) == 7  # the last four saves share a transaction
    assert queue.flush()
    stored = open_disk(tmp_path, "a", CONFIG)
    assert (stored.load(), stored.journal(), Path(where).exists()) == (log.load(), [b"new"], True)
    stored.close()


def test_setting_a_log_aside_continues_after_a_failure(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: object) -> None:
        raise OSError("read-only file system")

    storage = open_disk(tmp_path, "a", CONFIG)
    with monkeypatch.context() as patch:
        patch.setattr(Path, "rename", refuse)
        with pytest.raises(StorageError, match="can't be renamed"):
            storage.set_aside("aside", CONFIG, 9)
    assert (storage.set_aside("aside", CONFIG, 9), storage.load().disk) == (storage.beside("aside"), 9)
    storage.close()


FULL_DISK = """
import os, sys
from pathlib import Path
from unittest.mock import Mock
from swarm_consensus.agreement.folder_disk import FolderDisk, open_disk
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import COMMAND, Entry, Ready, Vote
from swarm_consensus.agreement.write_behind import QueuedDisk, QueuedLog, WriteQueue

folder = Path(sys.argv[1])
for kind in ("log", "file"):
    queue = WriteQueue(folder)
    log, disk = QueuedLog(open_disk(folder, kind, members([0])), queue), QueuedDisk(FolderDisk(folder / "a"), queue)
    free = os.statvfs(folder)
    (folder / "filler").write_bytes(bytes(free.f_bavail * free.f_frsize))
    ready = Ready(Vote(1), None, False, 1, (Entry(1, COMMAND, bytes(900)),), [], [], [])
    receipt = log.save(ready) if kind == "log" else disk.save("members", b"data")
    queue.begin()
    assert not queue.attempt() and not queue.attempt() and not receipt()
    try:
        disk.check()
    except Exception as error:
        print(error)
    (folder / "filler").unlink()
    log.close()
    queue.start()
    disk.close()
    assert receipt() and open_disk(folder, kind, members([0])).load() == log.load()
"""


@pytest.mark.slow
def test_a_full_file_system_is_named_and_loses_nothing(tmp_path: Path) -> None:
    mounted = ["unshare", "-rm", "sh", "-c", 'mount -t tmpfs -o size=1m none "$0" && exec "$@"', str(tmp_path)]
    if not shutil.which("unshare") or subprocess.run([*mounted, "true"], capture_output=True, check=False).returncode:
        pytest.skip("no mount namespace can be made (unshare -rm)")
    done = subprocess.run(
        [*mounted, sys.executable, "-c", FULL_DISK, tmp_path], capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    assert f"the disk of {tmp_path}/log.sqlite is full" in done.stdout
    assert f"{tmp_path}/a/members can't be written: no space left on device" in done.stdout


# the log


class SlowMember:
    """Member 0 on a disk that writes only when the test flushes it. It has not heard of a leader."""

    def __init__(self, voters: int = 3, ticks: int = 10) -> None:
        self.queue, self.disk = SlowQueue(0), MemoryStorage(members(range(voters)))
        log, rng = queued_log(self.disk, self.queue), np.random.default_rng(0)
        self.replica = Replica(0, Settings(), log, Sessions(Counters()), rng)
        self.node = self.replica.node
        for _ in range(ticks):
            self.node.tick()

    def hear(self, *messages: Message) -> list[type[Message]]:
        for message in messages:
            self.node.step(message)
        return [type(message) for message in self.replica.pump().messages]

    def sync(self) -> list[type[Message]]:
        self.queue.flush()
        return self.hear()


def test_a_vote_and_an_acknowledgement_leave_only_once_they_are_durable() -> None:
    member = SlowMember()
    assert member.hear(VoteRequest(1, 1, 0, 0, 0, False, False)) == member.hear() == []
    assert (member.sync(), member.disk.load().vote) == ([VoteReply], Vote(1, 1))
    assert member.hear(Append(1, 1, 0, 0, 0, (ENTRY,), 0, 1)) == []
    assert member.hear(Append(1, 1, 0, 1, 1, (), 0, 2)) == []  # the reply to a heartbeat covers the entry too
    assert (member.sync(), member.disk.load().entries) == ([AppendReply] * 2, (ENTRY,))
    assert member.hear(Append(1, 1, 0, 1, 1, (), 0, 3)) == [AppendReply]


def test_a_leader_sends_entries_during_its_own_write_but_does_not_count_itself() -> None:
    member = SlowMember(ticks=20)
    member.hear()
    assert member.hear(VoteReply(1, 1, 0, True, True)) == []  # it has voted for itself
    assert member.sync() == [VoteRequest] * 2
    assert member.hear(VoteReply(1, 1, 0, True, False)) == [Append] * 2
    member.hear(AppendReply(1, 1, 0, True, 1, 1))
    assert member.node.state.log.commit == 0
    member.sync()
    assert member.node.state.log.commit == 1


def test_a_replica_whose_disk_hangs_holds_a_bounded_amount() -> None:
    member = SlowMember()
    for index in range(IN_FLIGHT):
        assert not member.replica.is_congested()
        member.hear(*[Append(1, 1, 0, index, min(index, 1), (ENTRY,), 0, 1)] * 8)
    assert (member.replica.is_congested(), len(member.queue)) == (True, 1)
    member.queue.flush()
    assert not member.replica.is_congested()
    assert len(member.hear()) == HELD


@pytest.mark.parametrize("seed", range(3))
def test_a_cluster_on_slow_disks_is_safe_and_makes_progress(seed: int) -> None:
    run(seed, Components(fsync=FSYNC))


# replay marks


def test_only_the_first_frames_wait_for_the_disk_and_none_is_accepted_twice() -> None:
    stored, queue, senders = MemoryMarks(), SlowQueue(FSYNC), [bytes([number]) for number in range(10)]
    marks, dropped = Marks(QueuedMarks(stored, queue)), set[int]()
    for counter in range(200):
        queue.advance()
        for sender in senders:
            if marks.take(sender, (1, counter)):
                assert not Marks(stored).is_new(sender, (1, counter))  # after a crash at this moment
            else:
                dropped.add(counter)
    assert max(dropped) < 4 * FSYNC  # two writes of two syncs: for the first sender, and for all others
