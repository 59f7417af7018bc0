"""Dock permits over the replicated log, without physics: fairness, mutual exclusion and deadlock resolution."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec
import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from simulator.lone import LoneFacts

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.machines import PERMITS
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.semaphore import Semaphores, deadlocked
from swarm_consensus.network.frame import Parcels
from swarm_consensus.systems.charging import permits
from swarm_consensus.systems.charging.docks import DockConfig, DockModel
from swarm_consensus.systems.charging.permits import DockPermits, check_stored
from swarm_consensus.systems.shared_log.log_node import LogConfig

SETTINGS = Settings(election_ticks=30, heartbeat_ticks=8, delay_ticks=6)
LEASE = LeaseSettings(lease_ticks=80, renew_ticks=10, delay_ticks=20)
DOCKS = tuple(
    DockModel(name, np.array([x, 0.0]), 1.0, 40.0, np.array([[x, 0.0]])) for name, x in (("a", 0.0), ("b", 9.0))
)
QUEUES = (("a", ((0, 0),)), ("b", ((1, 0),)))
_decoder = msgspec.msgpack.Decoder(Parcels)


class Swarm:
    """Fully connected robots that only request permits."""

    def __init__(self, count: int = 3, orders: DockConfig | None = None) -> None:
        self.orders = LogConfig((0, 1, 2), SETTINGS)
        self.docks = orders or DockConfig(DOCKS, QUEUES, LEASE)
        self.disks = [MemoryStorage(self.orders.config(count)) for _ in range(count)]
        self.count, self.tick, self.off = count, 100, set[int]()
        self.robots = [self.make(i) for i in range(count)]
        self.said: list[bytes] = [b""] * count
        for robot in range(count):
            self.permits(robot).wanted = frozenset()

    def make(self, robot: int) -> LoneFacts:
        semaphores = Semaphores(self.docks.counts)
        node = LoneFacts(robot, self.count, self.orders, 20, self.disks[robot], {PERMITS: semaphores})
        check_stored(semaphores)
        node.attach(PERMITS, DockPermits(robot, self.docks, semaphores))
        return node

    def permits(self, robot: int) -> DockPermits:
        client = self.robots[robot].clients[PERMITS]
        assert isinstance(client, DockPermits)
        return client

    def step(self) -> None:
        """Advance one tick; a robot in `off` is disconnected, but its clock runs."""
        self.tick += 1
        before, self.said = self.said, [b""] * self.count
        for i, facts in enumerate(self.robots):
            facts.begin(self.tick)
            for j in range(self.count):
                if j != i and not {i, j} & self.off:
                    facts.meet(j)
                    if before[j]:
                        facts.hear(j, _decoder.decode(before[j]))
            facts.act()
            self.said[i] = b"".join(map(bytes, facts.take(1000)))

    def users(self, queue: str) -> set[int]:
        """Robots that may use a permit of a queue in this tick, each by its own clock and its own copy of the log."""
        return {robot for robot in range(self.count) if self.permits(robot).left(queue) > 0}

    def run(self, ticks: int) -> Iterator[int]:
        for _ in range(ticks):
            self.step()
            yield self.tick


def test_permits_are_first_come_first_served_with_increasing_tokens() -> None:
    swarm = Swarm()
    since, until = {2: 200, 0: 210, 1: 220}, dict[int, int]()  # each gives it back 60 ticks after it began to use it
    served: list[tuple[int, int]] = []  # tokens and robots, in the order in which they were used first
    for tick in swarm.run(900):
        for robot, first in since.items():
            mine = swarm.permits(robot)
            mine.wanted = frozenset({"a"} if first <= tick < until.get(robot, tick + 1) else ())
        assert len(swarm.users("a")) <= 1
        for robot in swarm.users("a") - until.keys():
            until[robot] = tick + 60
            grant = swarm.permits(robot).grant("a")
            assert grant is not None
            served.append((grant.token, robot))
    assert [robot for _, robot in served] == [2, 0, 1]
    assert served == sorted(served)


def test_a_holder_that_is_cut_off_has_stopped_before_another_begins() -> None:
    swarm = Swarm()
    swarm.permits(0).wanted = swarm.permits(1).wanted = frozenset({"a"})
    for _ in swarm.run(200):
        pass
    (holder,) = swarm.users("a")
    swarm.off, cut = {holder}, swarm.tick
    stopped = taken = 0
    for tick in swarm.run(400):
        users = swarm.users("a")
        assert len(users) <= 1
        stopped = stopped or (tick if holder not in users else 0)
        taken = taken or (tick if users - {holder} else 0)
    # the last renewal before the cut was at most 10 ticks old, and good for 78: (80 - 1) 0.99 / 1.01, rounded down
    assert cut + 78 - 10 - 5 <= stopped <= cut + 79
    assert stopped < taken <= cut + 2 * SETTINGS.election_ticks + LEASE.lease_ticks + 40


@pytest.mark.parametrize("gap", range(1, 8))
def test_what_was_given_back_is_not_used_though_it_is_wanted_again(gap: int) -> None:
    """The log may have granted it to another robot, which a partitioned robot would not learn."""
    swarm = Swarm()
    for robot, ticks in ((1, 150), (0, 31)):
        swarm.permits(robot).wanted = frozenset({"a"})
        for _ in swarm.run(ticks):
            pass
    for wanted, ticks in ((frozenset[str](), 1), (frozenset({"a"}), gap)):
        swarm.permits(1).wanted = wanted
        for _ in swarm.run(ticks):
            pass
    swarm.off = {1}
    assert max(len(swarm.users("a")) for _ in swarm.run(100)) <= 1


@pytest.mark.release
def test_a_disk_that_knows_more_places_is_refused_at_the_start() -> None:
    swarm = Swarm(orders=DockConfig(DOCKS, (("a", ((0, 0), (1, 0))),), LEASE))
    for robot in (0, 1):
        swarm.permits(robot).wanted = frozenset({"a"})
    for _ in swarm.run(1600):  # a snapshot takes 256 entries
        pass
    assert swarm.disks[0].load().snapshot.index
    swarm.docks = DockConfig(DOCKS, (("a", ((0, 0),)),), LEASE)
    with pytest.raises(StorageError, match="more permits for 'a' than the dock has places"):
        swarm.make(0)


def test_after_a_crash_a_permit_is_used_only_once_it_was_renewed_anew() -> None:
    swarm = Swarm()
    swarm.permits(1).wanted = frozenset({"a"})
    for _ in swarm.run(200):
        pass
    assert swarm.users("a") == {1}
    swarm.robots[1] = swarm.make(1)
    back = swarm.tick
    swarm.permits(1).wanted = frozenset({"a"})
    first = next(tick for tick in swarm.run(200) if swarm.users("a"))
    grant = swarm.permits(1).grant("a")
    assert grant is not None
    assert grant.renewed > back
    assert first > back + 2  # a renewal has to go there and back


def opposite(swarm: Swarm, ticks: int) -> tuple[set[tuple[int, str]], set[int]]:
    """Let 1 take a and then b, and 2 b and then a, each keeping the first; return who had what, and who yielded."""
    had, yielded = set[tuple[int, str]](), set[int]()
    dropped = set[int]()
    for _ in swarm.run(ticks):
        for robot, first, second in ((1, "a", "b"), (2, "b", "a")):
            mine = swarm.permits(robot)
            had |= {(robot, queue) for queue in "ab" if mine.left(queue) > 0}
            if (robot, second) in had:
                mine.wanted = frozenset({second} if (robot, "end") not in had else ())
                had.add((robot, "end"))
                continue
            if (robot, first) in had and mine.must_yield:
                yielded.add(robot)
                dropped.add(robot)
            both = {first, second} if (robot, first) in had else {first}
            mine.wanted = frozenset(both - {first} if robot in dropped else both)
    return had, yielded


def test_deadlock_is_broken_by_exactly_one_robot() -> None:
    had, yielded = opposite(Swarm(), 500)
    assert {(1, "a"), (1, "b"), (2, "a"), (2, "b")} <= had
    assert len(yielded) == 1


def test_deadlock_persists_without_a_victim(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(permits, "who_yields", lambda places: None)
    swarm = Swarm()
    had, _ = opposite(swarm, 500)
    assert not {(1, "b"), (2, "a")} & had
    assert deadlocked(swarm.permits(0)._docks) == {1, 2}  # and everybody knows


@pytest.mark.release
@settings(deadline=None, max_examples=20)
@given(st.data())
def test_no_two_robots_use_one_permit_under_random_demand_and_partitions(data: st.DataObject) -> None:
    swarm = Swarm()
    for _ in range(data.draw(st.integers(2, 5))):
        for robot in range(3):
            swarm.permits(robot).wanted = frozenset(data.draw(st.sampled_from(["", "a", "b", "ab"])))
        swarm.off = data.draw(st.sampled_from([set(), {0}, {1}, {2}]))
        for _ in swarm.run(data.draw(st.integers(5, 120))):
            assert len(swarm.users("a")) <= 1
            assert len(swarm.users("b")) <= 1
