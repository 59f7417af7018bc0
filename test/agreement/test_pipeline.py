"""Pipelined sessions, and members that use them with several events per tick under all faults. About 6 s."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import numpy as np
import pytest

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.lease_client import LockClient
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.participant import LogParticipant, PromptLocks
from swarm_consensus.agreement.pipeline import PENDING, BatchSessions, Pipeline
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Message, Ready
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.requests import Answer
from swarm_consensus.agreement.sessions import Open, pack

AGAIN = 10


class Echo:
    """A state machine that records its commands and returns them in upper case."""

    def __init__(self) -> None:
        self.applied: list[bytes] = []

    def apply(self, index: int, command: bytes) -> bytes:
        self.applied.append(command)
        return command.upper()

    def snapshot(self) -> bytes:
        return b""

    def restore(self, state: bytes) -> None:
        pass


class Session:
    """A pipeline with an open session, and a log of one replica whose table holds one session."""

    def __init__(self) -> None:
        self.machine, self.index = Echo(), 0
        self.table = BatchSessions(self.machine, most=1)
        self.pipeline = Pipeline(np.random.default_rng(0), AGAIN, window=3, entry_bytes=64)
        self.pipeline.ask(b"first")
        self.commit(*self.pipeline.due(0))
        self.commit(*self.pipeline.due(0))
        self.machine.applied.clear()

    def propose(self, *commands: bytes) -> list[bytes]:
        assert all([self.pipeline.ask(command) for command in commands])  # noqa: C419
        return self.pipeline.due(0)

    def commit(self, *entries: bytes, seen: bool = True) -> list[Answer]:
        outcomes = [self.table.apply(index, entry) for index, entry in enumerate(entries, self.index + 1)]
        self.index += len(entries)
        return self.pipeline.match(outcomes if seen else [], 0)


def test_full_queue_and_oversized_command_are_rejected() -> None:
    pipeline = Session().pipeline
    assert not pipeline.ask(bytes(64))
    assert all(pipeline.ask(b"%d" % number) for number in range(PENDING))
    assert not pipeline.ask(b"one more")
    assert pipeline.withdraw(b"7")
    assert pipeline.ask(b"one more")


def test_commands_share_entries_up_to_the_size_and_the_window() -> None:
    session, commands = Session(), [b"line %02d" % number for number in range(20)]
    entries = session.propose(*commands)
    assert len(entries) == 3
    assert max(map(len, entries)) <= 64
    assert not session.pipeline.withdraw(commands[0])
    assert [answer.data for answer in session.commit(*entries)] == commands[:12]  # (64 - 24) // (7 + 3) = 4 per entry


def test_overtaking_batch_waits_and_is_repeated_at_once() -> None:
    session = Session()
    (one,), (two,) = session.propose(b"a"), session.propose(b"b")
    assert session.commit(two) == []
    assert session.pipeline.due(0) == [one, two]
    assert session.commit(one, one, two, one) == [Answer(b"a", b"A"), Answer(b"b", b"B")]
    assert session.machine.applied == [b"a", b"b"]


def test_results_that_a_snapshot_skipped_are_recovered_from_the_session() -> None:
    session = Session()
    session.commit(*session.propose(b"a"), *session.propose(b"b"), seen=False)
    session.table.restore(session.table.snapshot())
    assert session.pipeline.due(AGAIN - 1) == []
    assert session.commit(session.pipeline.due(AGAIN)[0]) == [Answer(b"a", b"A"), Answer(b"b", b"B")]
    assert session.machine.applied == [b"a", b"b"]


def test_expired_session_repeats_only_what_was_certainly_not_applied() -> None:
    session = Session()
    session.commit(*session.propose(b"a"), pack(Open(5)), seen=False)
    session.pipeline.skipped()
    assert session.commit(*session.propose(b"b")) == [Answer(b"a", b"", known=False)]
    session.commit(*session.pipeline.due(0))
    assert session.commit(*session.pipeline.due(0)) == [Answer(b"b", b"B")]
    assert session.machine.applied == [b"a", b"b"]


SETTINGS = Settings(election_ticks=20, heartbeat_ticks=4, delay_ticks=2, snapshot_entries=40, window=16)
NAMES, DOCK = ("ada", "bea", "cid"), "dock"
EVENTS = 3  # per tick


class Storm:
    """Three members that append lines and contend for a lock; every event checks what has been promised."""

    def __init__(self, seed: int, kind: type[LogParticipant] = LogParticipant) -> None:
        self.rng, self.kind = np.random.default_rng(seed), kind
        self.now, self.loss, self.latest, self.rate = 1000, 0.0, 2, 0.2
        self.cut = self.paused = -1
        self.lost: list[MemoryStorage] = []
        self.post: list[tuple[int, Message]] = []
        self.disks = [MemoryStorage(members(range(3)), 1 + own) for own in range(3)]
        self.asked: dict[bytes, bytes] = {}  # lines by key
        self.acknowledged: dict[bytes, int] = {}
        self.turns: list[tuple[int, int]] = []  # token and holder
        self.all = [self.start(own) for own in range(3)]

    def start(self, own: int) -> LogParticipant:
        self.disks[own].crash()
        member = self.kind(own, NAMES, self.disks[own], self.rng.spawn(1)[0], SETTINGS, LeaseSettings())
        member.syncing = self.syncing
        return member

    @contextmanager
    def syncing(self, early: list[Message]) -> Iterator[None]:
        self.send(early)
        yield

    def send(self, messages: list[Message]) -> None:
        for message in messages:
            for _ in range(1 + (self.rng.random() < self.loss)):  # duplicates
                if self.rng.random() >= self.loss and self.cut not in (message.to, message.sender):
                    self.post.append((self.now + int(self.rng.integers(1, self.latest + 1)), message))

    def run(self, ticks: int) -> None:
        for _ in range(ticks * EVENTS):
            self.now += 1
            for own in range(3):
                if own != self.paused:
                    self.act(own)
            self.check_lock()

    def act(self, own: int) -> None:
        member = self.all[own]
        if self.rng.random() < self.rate:
            line = b"<%09d %d>" % (self.now, own)
            self.asked[member.append(line)] = line
        if DOCK in member.wanted and self.rng.random() < 0.1:
            member.give_back(DOCK)  # or cancel the request
        member.wanted.add(DOCK)
        due = [message for when, message in self.post if when <= self.now and message.to == own]
        self.post = [(when, message) for when, message in self.post if when > self.now or message.to != own]
        try:
            self.send(member.act(self.now // EVENTS, due))
        except StorageError:
            self.all[own] = self.start(own)
            return
        while member.results:
            key, number = member.results.popitem()
            line = self.asked[key]
            copies = sum(stores(disk, line) for disk in (*self.disks, *self.lost))
            assert copies >= 2, "acknowledged before a majority has synced"
            self.acknowledged[line] = number

    def check_lock(self) -> None:
        tick = self.now // EVENTS
        held = [(token, own) for own, member in enumerate(self.all) if (token := member.token(DOCK, tick))]
        assert len(held) <= 1, "mutual exclusion: two hold the lock"
        if held and held != self.turns[-1:]:
            assert not self.turns or held[0][0] > self.turns[-1][0], "mutual exclusion: an older token is used"
            self.turns += held

    def rage(self) -> None:
        self.run(80)
        for fault in self.rng.permutation(["kill", "power", "power", "pause", "cut", "wipe", "full"]):
            own = self.all[0].leader or 0 if self.rng.random() < 0.5 else int(self.rng.integers(3))
            self.loss, self.latest = float(self.rng.choice([0.0, 0.2])), int(self.rng.choice([1, 2, 8]))
            self.cut, self.paused = (own if fault == "cut" else -1), (own if fault == "pause" else -1)
            self.disks[own].broken = "the disk is full" if fault == "full" else None
            if fault == "wipe":
                self.lost.append(self.disks[own])
                self.disks[own] = MemoryStorage(members(range(3)), 9)
            if fault in ("kill", "wipe"):
                self.all[own] = self.start(own)
            for _ in range(4):
                self.disks[own].power_cut = "before" if fault == "power" else None
                self.run(20)
            self.disks[own].broken = None
        self.loss, self.latest, self.cut, self.paused = 0.0, 1, -1, -1
        for _ in range(100):  # a snapshot transfer takes one round trip per chunk
            if any(len(member.state.members.current.voters) < 3 for member in self.all):
                self.run(10)
        self.run(100)
        self.rate = 0.0
        self.run(60)


def stores(disk: MemoryStorage, line: bytes) -> bool:
    saved = disk.load()
    return line in saved.snapshot.state or any(line in entry.data for entry in saved.entries)


@pytest.mark.release
@pytest.mark.parametrize("seed", range(4))
def test_locks_and_lines_hold_under_kills_pauses_partitions_and_lost_or_full_disks(seed: int) -> None:
    storm = Storm(seed)
    storm.rage()
    logs = [member.ledger.read(0) for member in storm.all]
    assert logs == [logs[0]] * 3
    lines = [line for _, line in logs[0]]
    assert len(set(lines)) == len(lines)
    assert all(lines[number - 1] == line for line, number in storm.acknowledged.items())
    for name in NAMES:
        mine = [line for author, line in logs[0] if author == name and line in storm.acknowledged]
        assert mine == sorted(mine)
        assert int(mine[-1][1:10]) > storm.now - 100 * EVENTS  # it made progress after the last fault
    assert len(storm.turns) > 20


class Hasty(LogParticipant):
    """Mutant: sends acknowledgements before the sync too."""

    def _save(self, ready: Ready) -> None:
        assert self.syncing
        with self.syncing(ready.messages.copy()):
            ready.messages.clear()
            super()._save(ready)


class Forgetful(PromptLocks):
    """Mutant: uses a grant although an earlier release is still in flight."""

    token = LockClient.token


class Careless(LogParticipant):
    lock_client = Forgetful


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize(("kind", "violation"), [(Hasty, "before a majority"), (Careless, "mutual exclusion")])
def test_storm_finds_planted_bugs(kind: type[LogParticipant], violation: str) -> None:
    with pytest.raises(AssertionError, match=violation):  # noqa: PT012
        for seed in range(30):
            Storm(seed, kind).rage()


@pytest.mark.slow
def test_lease_is_renewed_while_the_queue_of_lines_is_always_full() -> None:
    storm = Storm(0)
    storm.run(80)
    holder = (storm.all[0].leader or 0) - 1
    member, held = storm.all[holder], []
    for _ in range(100 * EVENTS):  # the lease lasts 60 ticks
        storm.now += 1
        member.wanted.add("gate")
        while member.append(bytes(400)):
            pass
        post, storm.post = storm.post, []
        for own, each in enumerate(storm.all):
            storm.send(each.act(storm.now // EVENTS, [message for _, message in post if message.to == own]))
        held.append(member.token("gate", storm.now // EVENTS))
    assert set(held[10:]) == {held[-1]} != {0}


def test_stall_of_all_members_causes_no_election() -> None:
    storm = Storm(0)
    storm.run(80)
    before = [(member.leader, member.state.term) for member in storm.all]
    storm.now += 3 * SETTINGS.election_ticks * EVENTS
    storm.run(5)
    assert [(member.leader, member.state.term) for member in storm.all] == before
