"""Locks, lines and jobs in lockstep, under packet loss, partitions, crashes and clock offsets. About 3 s."""

from __future__ import annotations

import numpy as np
import pytest

from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.lease_client import LockClient
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.participant import LogParticipant, PromptLocks
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Message
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.semaphore import PermitGrant

SETTINGS = Settings(election_ticks=20, heartbeat_ticks=4, delay_ticks=2, snapshot_entries=40)
DOCK = "dock"


class Trusting(PromptLocks):
    """Mutant: holds a lock for as long as its replica shows the grant."""

    def grant(self, queue: str) -> PermitGrant | None:
        return self._held(queue)

    def token(self, lock: str, tick: int) -> int:
        return LockClient.token(self, lock, tick)


class Naive(LogParticipant):
    """A participant that uses the mutant lock client."""

    lock_client = Trusting


class Yard:
    """Members whose clocks differ by hours; each repeatedly acquires, uses and releases the dock."""

    def __init__(self, seed: int, count: int = 3, kind: type[LogParticipant] = LogParticipant) -> None:
        self.rng, self.count, self.kind = np.random.default_rng(seed), count, kind
        self.now, self.loss, self.latest = 0, 0.0, 3
        self.cut: set[int] = set()
        self.disks = [MemoryStorage(members(range(count)), 1 + number) for number in range(count)]
        self.ahead = [20 * 3600 * (1 + int(self.rng.integers(9))) for _ in range(count)]  # ticks
        self.all = [self.start(number) for number in range(count)]
        self.post: list[tuple[int, Message]] = []
        self.until: dict[int, int] = {}  # by current holder: when it finishes
        self.turns: list[int] = []  # tokens, in order of acquisition

    def start(self, number: int) -> LogParticipant:
        rng = np.random.default_rng([number, self.now])
        return self.kind(number, "abcde"[: self.count], self.disks[number], rng, SETTINGS, LeaseSettings())

    def tick(self) -> None:
        self.now += 1
        due = [message for when, message in self.post if when <= self.now]
        self.post = [each for each in self.post if each[0] > self.now]
        for number, member in enumerate(self.all):
            for message in member.act(self.now + self.ahead[number], [each for each in due if each.to == number]):
                if self.rng.random() >= self.loss and not self.cut & {message.to, number}:
                    self.post.append((self.now + int(self.rng.integers(1, self.latest + 1)), message))

    def use(self, ticks: int) -> None:
        """Run the members, and check mutual exclusion at the dock."""
        for _ in range(ticks):
            self.tick()
            for number, member in enumerate(self.all):
                token = member.token(DOCK, self.now + self.ahead[number])
                if number in self.until and (not token or self.now >= self.until[number]):
                    del self.until[number]
                    member.give_back(DOCK)
                elif token and number not in self.until:
                    self.until[number] = self.now + int(self.rng.integers(1, 12))
                    self.turns.append(token)
                elif not token:
                    member.wanted.add(DOCK)
            assert len(self.until) <= 1, f"members {sorted(self.until)} are on the dock at tick {self.now}"


@pytest.mark.release_after(4)
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(6))
def test_mutual_exclusion_holds_under_loss_partitions_and_crashes(seed: int) -> None:
    yard = Yard(seed, count=3 + 2 * (seed % 2))
    yard.use(200)
    for _ in range(6):
        yard.loss = float(yard.rng.choice([0.0, 0.2, 0.5]))
        yard.cut = {int(yard.rng.integers(yard.count))} if yard.rng.random() < 0.5 else set()
        crashed = int(yard.rng.integers(yard.count))
        yard.all[crashed] = yard.start(crashed)
        yard.until.pop(crashed, None)
        yard.use(150)
    before, yard.loss, yard.cut = len(yard.turns), 0.0, set()
    yard.use(400)
    assert len(yard.turns) > before + 8
    assert yard.turns == sorted(set(yard.turns))  # tokens increase strictly


def crowded(kind: type[LogParticipant]) -> None:
    for seed in range(4):
        yard = Yard(seed, kind=kind)
        yard.loss, yard.latest = 0.3, 8
        yard.use(1000)
        assert yard.turns


@pytest.mark.release
def test_mutant_that_trusts_its_replica_violates_mutual_exclusion() -> None:
    crowded(LogParticipant)
    with pytest.raises(AssertionError, match="are on the dock"):
        crowded(Naive)


def test_lines_are_the_same_everywhere_and_each_is_there_once() -> None:
    yard = Yard(1)
    yard.loss = 0.2
    for _ in range(60):
        yard.tick()
    asked = {(member, yard.all[member].append(b"the same")) for member in (0, 1, 2) for _ in range(5)}
    for _ in range(1500):
        yard.tick()
    assert all(yard.all[member].results[number] for member, number in asked)
    lines = [member.ledger.lines for member in yard.all]
    assert lines == [lines[0]] * 3
    assert sorted(line.member for line in lines[0]) == sorted("abc" * 5)
