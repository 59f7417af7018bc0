"""Raft stays safe if a robot's database is lost, rolled back, or from version 0.1.0."""

from __future__ import annotations

import gzip
import shutil
from pathlib import Path

import numpy as np
import pytest
from replicas import Robots
from simulator.counters import Counters, pack_add

from swarm_consensus.agreement.machines import Machines
from swarm_consensus.agreement.quorum import founding_quorum, majority
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.replica import Replica
from swarm_consensus.agreement.sessions import Command, Open, Sessions, pack
from swarm_consensus.agreement.storage import Storage

STORED = Path(__file__).parents[1] / "data" / "log_format_1"


def added(robots: Robots, amount: int) -> None:
    """Add to counter 0 through the leader; every reachable member applies it."""
    leader = robots.leader()
    robots.replicas[leader].node.propose(pack(Open(amount)))
    (opened,) = robots.settle()[leader].outcomes
    robots.replicas[leader].node.propose(pack(Command(opened.session, 1, pack_add(0, amount))))
    assert robots.settle()[leader].outcomes


def values(robots: Robots) -> list[int]:
    return [counters.value(0) for _, counters in sorted(robots.counters.items())]


@pytest.mark.parametrize("count", [3, 5])
@pytest.mark.parametrize("leads", [True, False])
def test_lost_disk_does_not_lose_a_committed_entry(tmp_path: Path, count: int, leads: bool) -> None:
    """A bare majority stores an entry; one of them loses its file, and the others are unreachable."""
    robots = Robots(tmp_path, count)
    robots.tick(60)
    leader = robots.leader()
    others = [number for number in range(count) if number != leader]
    know = [leader, *others[: majority(count) - 1]]
    robots.cut = set(range(count)) - set(know)
    added(robots, 7)
    lost = leader if leads else know[1]
    robots.cut = set(know) - {lost}
    robots.lose(lost)
    robots.tick(100)
    assert all(robots.replicas[number].node.lead is None for number in range(count) if number not in robots.cut)
    robots.cut = set()
    robots.tick(100)
    assert values(robots) == [7] * count
    assert robots.replicas[lost].node.state.members.current.voters == tuple(range(count))
    robots.cut = set([number for number in range(count) if number != lost][majority(count) - 1 :])
    robots.tick(100)
    added(robots, 2)  # with its vote: the others alone are too few
    assert robots.counters[lost].value(0) == 9


def test_bootstrap_waits_for_a_founding_quorum(tmp_path: Path) -> None:
    robots = Robots(tmp_path, 5)
    robots.cut = {3, 4}
    robots.tick(100)
    assert all(replica.node.lead is None for replica in robots.replicas.values())
    robots.cut = {4}
    robots.tick(100)
    added(robots, 1)
    robots.cut = set()
    robots.tick(60)
    assert values(robots) == [1] * 5
    assert len(robots.replicas[0].node.state.members.current.disks) == 5


def test_absent_voter_only_delays_the_bootstrap(tmp_path: Path) -> None:
    robots = Robots(tmp_path, alone_after=150)
    robots.cut = {2}
    robots.tick(140)
    assert all(replica.node.lead is None for replica in robots.replicas.values())
    robots.tick(100)
    added(robots, 1)
    robots.cut = set()
    robots.tick(60)
    assert values(robots) == [1, 1, 1]


def test_a_late_first_election_includes_every_present_voter(tmp_path: Path) -> None:
    """Otherwise the third robot begins as a learner, and the log stops if the leader fails before its promotion."""
    robots = Robots(tmp_path, alone_after=1)
    for _ in range(200):
        robots.tick()
        if any(replica.node.lead for replica in robots.replicas.values()):
            break
    assert set(robots.replicas[robots.leader()].node.state.founders) == {0, 1, 2}


def test_a_majority_with_new_disks_founds_a_log_only_once_it_no_longer_receives_the_last_copy(tmp_path: Path) -> None:
    robots = Robots(tmp_path, alone_after=150)
    robots.tick(100)
    added(robots, 1)
    robots.cut = {0}
    robots.tick(60)  # if it was the leader, it steps down
    robots.lose(1)
    robots.lose(2)
    robots.cut = set()
    robots.tick(600)
    assert all(replica.node.lead is None for replica in robots.replicas.values())
    robots.cut = {0}
    robots.tick(300)
    assert robots.leader() in (1, 2)


def test_lost_disk_and_late_voter_do_not_bootstrap_a_second_log(tmp_path: Path) -> None:
    robots = Robots(tmp_path, alone_after=150)
    robots.cut = {2}
    robots.tick(300)
    added(robots, 1)
    robots.cut = {0}  # the only member that still has the log
    robots.alone_after = 0  # a robot that rejoins a running swarm is started as such
    robots.lose(1)
    robots.tick(600)
    assert robots.replicas[1].node.lead is None
    assert robots.replicas[2].node.lead is None
    robots.cut = set()
    robots.tick(100)
    assert values(robots) == [1, 0, 0]  # one voter of three remains, so there is no quorum


@pytest.mark.parametrize("count", range(1, 9))
def test_founding_quorum_shares_two_members_with_any_majority(count: int) -> None:
    least = founding_quorum(count)
    assert least == count or (2 * least - count >= 2 and least + majority(count) - count >= 2)
    assert least <= majority(count) + 1


def test_member_with_a_rolled_back_file_is_readmitted(tmp_path: Path) -> None:
    robots = Robots(tmp_path)
    robots.tick(60)
    leader = robots.leader()
    one = (leader + 1) % 3
    robots.stop(one)
    shutil.copy(tmp_path / f"{one}.sqlite", tmp_path / "copy")
    robots.start(one)
    added(robots, 5)
    robots.tick(5)
    before = robots.replicas[leader].node.state.members.index
    robots.stop(one)
    shutil.copy(tmp_path / "copy", tmp_path / f"{one}.sqlite")
    robots.start(one)
    robots.tick(60)
    assert values(robots) == [5, 5, 5]
    state = robots.replicas[leader].node.state
    assert state.members.index >= before + 2  # demoted, then promoted
    assert state.members.current.voters == (0, 1, 2)


def test_files_of_the_first_version_keep_working(tmp_path: Path) -> None:
    """These files have no disk ID; one of them is lost later."""
    for file in STORED.glob("*.gz"):
        (tmp_path / file.stem).write_bytes(gzip.decompress(file.read_bytes()))

    def started(number: int) -> Replica:
        name = f"rover_{number + 1}"
        disk = Storage(tmp_path / f"{name}.sqlite", name, members([0, 1, 2]))
        return Replica(number, Settings(), disk, Sessions(Machines({"n": Counters()})), np.random.default_rng(number))

    replicas = [started(number) for number in range(3)]
    lengths = [replica.node.state.log.last for replica in replicas]

    def tick(times: int) -> None:
        for _ in range(times):
            post = []
            for replica in replicas:
                replica.node.tick()
                post += replica.pump().messages
            while post:
                for message in post:
                    replicas[message.to].node.step(message)
                post = [message for replica in replicas for message in replica.pump().messages]

    tick(200)  # time for ten elections, of which one in ten ends in a tie
    # One file has an entry that is not committed. It survives only if that robot is elected.
    (held,) = (length for length, replica in zip(lengths, replicas, strict=True) if replica.node.lead)
    assert held >= sorted(lengths)[1]
    assert [replica.node.state.log.commit for replica in replicas] == [held + 1] * 3
    assert replicas[0].node.state.members.current.disks == ()
    replicas[1]._storage.close()
    (tmp_path / "rover_2.sqlite").unlink()
    replicas[1] = started(1)
    tick(200)
    state = replicas[1].node.state
    assert [member for member, _ in state.members.current.disks] == [1]
    assert state.log.commit > held + 2
