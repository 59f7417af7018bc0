"""`Replica` with real storage: three robots with a file each, and write failures."""

from __future__ import annotations

from pathlib import Path

import msgspec
import numpy as np
import pytest
from replicas import Robots, wire
from simulator.counters import Counters, answer_of, pack_add

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.replica import Replica
from swarm_consensus.agreement.sessions import Command, Open, Sessions, pack

CONFIG = members([0, 1, 2])


@pytest.fixture
def robots(tmp_path: Path) -> Robots:
    robots = Robots(tmp_path)
    robots.tick(25)
    return robots


def counted(robots: Robots, times: int) -> None:
    """Increment counter 0 repeatedly through a follower."""
    leader = robots.leader()
    asking = next(number for number in robots.replicas if number != leader)
    robots.replicas[asking].node.propose(pack(Open(7)))
    (opened,) = robots.settle()[asking].outcomes
    for number in range(1, times + 1):
        robots.replicas[asking].node.propose(pack(Command(opened.session, number, pack_add(0, 1))))
        (done,) = robots.settle()[asking].outcomes
        assert answer_of(done.answer) == number


def test_a_command_of_a_follower_is_applied_everywhere(robots: Robots) -> None:
    counted(robots, 3)
    robots.tick(3)
    assert [counters.value(0) for counters in robots.counters.values()] == [3, 3, 3]


def test_everything_is_there_after_all_were_switched_off(robots: Robots) -> None:
    counted(robots, 10)
    for number in range(3):
        robots.stop(number)
    for number in range(3):
        robots.start(number)
    robots.tick(45)
    assert [counters.value(0) for counters in robots.counters.values()] == [10, 10, 10]
    assert all(replica.node.state.log.snapshot.index > 0 for replica in robots.replicas.values())


def test_lagging_follower_receives_a_snapshot(robots: Robots) -> None:
    away = next(number for number in range(3) if number != robots.leader())
    robots.stop(away)
    counted(robots, 20)
    robots.start(away)
    assert robots.replicas[away].node.state.log.last < robots.replicas[robots.leader()].node.state.log.base
    robots.tick(25)
    assert robots.counters[away].value(0) == 20


def test_a_read_sees_what_was_done_before_it(robots: Robots) -> None:
    counted(robots, 2)
    follower = next(number for number in range(3) if number != robots.leader())
    assert robots.replicas[follower].node.read(99)
    assert robots.settle()[follower].reads == [99]
    assert robots.counters[follower].value(0) == 2


def test_the_journal_lies_in_the_same_file(robots: Robots) -> None:
    robots.disks[0].append_journal([b"take-off"])
    counted(robots, 1)
    robots.stop(0)
    robots.start(0)
    assert list(robots.disks[0].journal()) == [b"take-off"]


def test_storage_failure_stops_the_replica_before_it_sends() -> None:
    disk = MemoryStorage(CONFIG)
    replica = Replica(0, Settings(), disk, Sessions(Counters()), np.random.default_rng(0))
    while not replica.node.state.outbox:
        replica.node.tick()
    asked = replica.pump().messages
    assert len(asked) == 2
    disk.broken = "the disk is full"
    for message in asked:  # both grant the pre-vote, so the new term and vote must be persisted
        reply = {"term": message.term, "sender": message.to, "to": 0, "granted": True, "pre": True}
        replica.node.step(wire.decode(msgspec.msgpack.encode(["rw", *reply.values()])))
    for _ in range(2):
        with pytest.raises(StorageError, match="the disk is full"):
            replica.pump()
    assert disk.load().vote.term == 0
