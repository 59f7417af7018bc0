"""The replicated log on robots: mesh traffic, commit latency, crashes and full frames."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

import msgspec
import numpy as np
import pytest
from msgspec import Raw
from simulator.lone import LoneFacts

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.machines import JOBS, Machines, Report, Reports, pack, pack_report, read_report, unpack
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.messages import (
    MEMBERS,
    Append,
    Chunk,
    Config,
    Entry,
    Forward,
    Ready,
    Snapshot,
    Vote,
    VoteRequest,
)
from swarm_consensus.agreement.raft.replication import digest_of
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.raft.state import State
from swarm_consensus.agreement.requests import MOST, Requests
from swarm_consensus.agreement.schedule import Every
from swarm_consensus.agreement.sessions import Outcome
from swarm_consensus.agreement.trigger import Triggers
from swarm_consensus.network.frame import (
    ROOM,
    Frame,
    LinkClaims,
    Note,
    Parcels,
    Sightings,
    decode,
    encode,
    messages_of,
    packed,
)
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.mesh import Mesh
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.identity import Person
from swarm_consensus.robot.peers.relay_schedule import RelaySchedule
from swarm_consensus.robot.peers.state_relay import RELAYED
from swarm_consensus.robot.radio import transceiver
from swarm_consensus.systems.jobs.worker import JobClient, JobConfig
from swarm_consensus.systems.operators.commands import Commands, bring
from swarm_consensus.systems.operators.roles import Order, sign
from swarm_consensus.systems.shared_log import relay
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.shared_log.log_node import BACKLOG, LogConfig
from swarm_consensus.systems.shared_log.status import LogStatus

SETTINGS = Settings(election_ticks=30, heartbeat_ticks=8, delay_ticks=6, broadcasts=True)
NAMES = [f"r{i}" for i in range(9)]
_decoder = msgspec.msgpack.Decoder(Parcels)
_encoder = msgspec.msgpack.Encoder()


class Swarm:
    """Robots in a line, without physics, linked up to `reach` positions apart."""

    def __init__(self, count: int = 3, voters: int = 3, reach: int = 9, report: int = 0) -> None:
        self.orders = LogConfig(tuple(range(voters)), SETTINGS, report=report)
        self.disks = [MemoryStorage(self.orders.config(count)) for _ in range(count)]
        self.count, self.reach, self.tick = count, reach, 100
        self.robots = [self.make(i) for i in range(count)]
        self.off: set[int] = set()
        self.hears: Callable[[], bool] = lambda: True
        self.said: list[bytes] = [b""] * count

    def make(self, robot: int) -> LoneFacts:
        return LoneFacts(robot, self.count, self.orders, 20, self.disks[robot])

    def step(self, ticks: int = 1) -> None:
        for _ in range(ticks):
            self.tick += 1
            before, self.said = self.said, [b""] * self.count
            for i, facts in enumerate(self.robots):
                if i in self.off:
                    continue
                facts.begin(self.tick)
                for j in range(self.count):
                    if j != i and j not in self.off and abs(i - j) <= self.reach and self.hears():
                        facts.meet(j)
                        if before[j]:
                            facts.hear(j, _decoder.decode(before[j]))
                facts.act()
                self.said[i] = b"".join(map(bytes, facts.take(1000)))

    def end_reports(self) -> None:
        for robot in self.robots:
            robot._config = replace(robot._config, report=0)
        self.step(60)  # what is on its way arrives

    def standing(self, robot: int) -> LogStatus:
        found = self.robots[robot].standing(NAMES)
        assert found is not None
        return found

    def leader(self) -> int:
        for _ in range(300):
            self.step()
            known = {self.standing(i).leader for i in range(self.count) if i not in self.off}
            if len(known) == 1 and (name := known.pop()):
                return NAMES.index(name)
        raise AssertionError("no leader in 300 ticks")

    def settled(self, robot: int) -> int:
        return self.standing(robot).commit

    def propose(self, robot: int, data: bytes = b"x") -> None:
        replica = self.robots[robot]._replica
        assert replica
        assert replica.node.propose(pack("reports", data))


def test_partitioned_holder_stops_using_a_lock_before_the_next_starts() -> None:
    swarm = Swarm()
    swarm.orders = replace(swarm.orders, locks=("gate",))
    swarm.robots = [swarm.make(robot) for robot in range(3)]
    first = (swarm.leader() + 1) % 3
    second = 3 - first - swarm.leader()
    turns: dict[int, set[int]] = {first: set(), second: set()}
    for tick in range(600):
        swarm.off = {first} if tick >= 200 else set()
        swarm.step()
        if swarm.off:  # it hears nobody, and its clock goes on
            swarm.robots[first].begin(swarm.tick)
            swarm.robots[first].act()
        held = {robot: swarm.robots[robot].take_lock("gate") for robot in (first, second)[: 1 + (tick >= 100)]}
        assert sum(map(bool, held.values())) <= 1, tick
        for robot, token in held.items():
            turns[robot] |= {token} - {0}
    assert len(turns[first]) == len(turns[second]) == 1
    assert max(turns[first]) < min(turns[second])


class Large:
    """A machine whose state takes long to send."""

    def __init__(self) -> None:
        self.state = bytes(60_000)

    def apply(self, _: int, __: bytes) -> bytes:
        return b""

    def snapshot(self) -> bytes:
        return self.state

    def restore(self, state: bytes) -> None:
        self.state = state


@pytest.mark.release
def test_follower_catches_up_from_a_large_snapshot_under_load() -> None:
    """Over a hundred pieces, during which the log takes in more than four further snapshots."""
    swarm = Swarm()
    swarm.orders = replace(swarm.orders, settings=replace(SETTINGS, snapshot_entries=16, window=8))
    swarm.make = lambda robot: LoneFacts(robot, 3, swarm.orders, 20, swarm.disks[robot], {"large": Large()})  # type: ignore[method-assign]
    swarm.robots = [swarm.make(robot) for robot in range(3)]
    leader = swarm.leader()
    gone = (leader + 1) % 3
    for tick in range(1200):
        swarm.off = {gone} if tick < 100 else set()
        swarm.propose(leader)
        swarm.step()
    assert swarm.settled(leader) - swarm.settled(gone) < 20


def with_hourly_job(disk: MemoryStorage | None = None) -> tuple[LoneFacts, Triggers]:
    """Return the node of a single voter, and its jobs."""
    client = JobClient(0, JobConfig((("report", Every(3600)),)), 20, SETTINGS.election_ticks)
    node = LoneFacts(0, 1, LogConfig((0,), SETTINGS), 20, disk, {JOBS: client.worker.triggers})
    node.attach(JOBS, client)
    return node, client.worker.triggers


@pytest.mark.parametrize("wrong", [5, 1200])
def test_no_job_was_due_while_the_clock_was_wrong(wrong: int) -> None:
    """A robot without a battery for its clock starts in the past, until the network tells it the time."""
    (facts, triggers), day = with_hourly_job(), 24 * 3600 * 20
    for tick in (*range(100, 100 + wrong), *range(90 * day - 4000, 90 * day + 200)):
        facts.begin(day + tick)
        facts.act()
    assert [each.number for each in triggers.jobs["report"].attempts][:1] == [91 * 24 * 3600]


def test_restart_does_not_catch_up_jobs_skipped_by_a_clock_jump() -> None:
    orders, day = LogConfig((0,), SETTINGS), 24 * 3600 * 20
    disk = MemoryStorage(orders.config(1))
    for ticks in (
        (*range(100, 700), *range(90 * day + 1000, 90 * day + 1400)),
        range(90 * day + 2000, 90 * day + 2600),
    ):
        facts, triggers = with_hourly_job(disk)
        for tick in ticks:
            facts.begin(day + tick)
            facts.act()
    job = triggers.jobs["report"]
    assert job.attempts == []
    assert job.done // (24 * 3600) == 91


def test_lone_robot_commits() -> None:
    swarm = Swarm(count=1, voters=1, report=20)
    swarm.step(300)
    assert swarm.settled(0) > 10
    assert swarm.robots[0].mesh.sent == 0


def test_at_one_hop_a_command_is_committed_in_two_ticks() -> None:
    swarm = Swarm(count=5, voters=5)
    leader = swarm.leader()
    swarm.step(20)
    before = swarm.settled(leader)
    swarm.propose(leader)
    waited = 0
    while swarm.settled(leader) == before:
        swarm.step()
        waited += 1
    # the request is in the tick in which it is sent; one tick to the others, one back
    assert waited <= 3


@pytest.mark.parametrize("hops", [1, 2, 4])
def test_entries_reach_learners_at_one_hop_per_tick(hops: int) -> None:
    swarm = Swarm(count=hops + 1, voters=1, reach=1)
    assert swarm.leader() == 0
    swarm.step(30)
    before = swarm.settled(hops)
    swarm.propose(0)
    swarm.step(1 + hops + hops + hops)  # proposal, delivery to the last robot, and then the commit index
    assert swarm.settled(hops) == before + 1


@pytest.mark.slow
def test_every_robot_has_the_same_log_and_what_all_reported_is_in_it() -> None:
    swarm = Swarm(count=6, voters=3, reach=2, report=20)
    swarm.step(600)
    swarm.end_reports()
    assert len({(swarm.standing(i).index, swarm.standing(i).digest) for i in range(6)}) == 1
    entries = swarm.disks[5].load().entries
    said = [unpack(msgspec.msgpack.decode(e.data)[3]) for e in entries if e.kind == 1 and len(e.data) > 8]
    reports = [read_report(each[1]) for each in said if each]
    assert {report.robot for report in reports if report} == set(range(6))
    keys = [(report.robot, report.tick) for report in reports if report]
    assert len(keys) == len(set(keys))


def test_a_leader_that_dies_is_followed_by_another_and_comes_back_with_its_disk() -> None:
    swarm = Swarm(count=3, voters=3, report=20)
    first = swarm.leader()
    swarm.step(100)
    term, before = swarm.standing(first).term, swarm.settled(first)
    swarm.off = {first}
    swarm.step(2 * SETTINGS.election_ticks)
    second = swarm.leader()
    assert second != first
    swarm.step(200)
    swarm.off = set()
    swarm.robots[first] = swarm.make(first)
    swarm.step(100)
    swarm.end_reports()
    assert swarm.standing(first).term > term
    assert swarm.settled(first) == swarm.settled(second) > before
    assert swarm.standing(first).digest == swarm.standing(second).digest


def test_without_a_majority_nothing_is_committed_and_with_it_again_all_is() -> None:
    swarm = Swarm(count=3, voters=3, report=20)
    swarm.leader()
    swarm.step(100)
    alone = 0
    swarm.off = {1, 2}
    swarm.step(5)
    before = swarm.settled(alone)
    swarm.step(300)
    assert swarm.settled(alone) == before
    swarm.off = set()
    swarm.step(200)
    assert swarm.settled(alone) > before


@pytest.mark.source
def test_identical_messages_are_multicast(monkeypatch: pytest.MonkeyPatch) -> None:
    sent: list[tuple[list[int], bytes]] = []
    send = Mesh.send

    def note(self: Mesh, to: Sequence[int], payload: bytes) -> bool:
        sent.append((list(to), payload))
        return send(self, to, payload)

    monkeypatch.setattr(Mesh, "send", note)
    swarm = Swarm(count=8, voters=3)
    leader = swarm.leader()
    swarm.step(40)
    beats = [to for to, payload in sent if msgspec.msgpack.decode(payload)[0] == "ra" and len(to) == 7]
    assert len(beats) >= 40 // SETTINGS.heartbeat_ticks
    assert all(leader not in to for to in beats)


def test_a_learner_answers_in_its_turn_and_gets_everything_all_the_same() -> None:
    swarm = Swarm(count=4, voters=1)
    assert swarm.leader() == 0
    swarm.step(40)
    answers = 0
    for _ in range(80):
        swarm.propose(0)
        swarm.step()
        answers += sum(b"\xa2rb" in said for said in swarm.said[1:])
    swarm.step(20)
    # 10 rounds, three learners that answer every second one, and each answer is said one to four times
    assert 15 <= answers <= 4 * 15
    assert swarm.settled(3) == swarm.settled(0)


def test_forwarded_commands_are_batched_under_congestion() -> None:
    facts = LoneFacts(0, 3, LogConfig((0,), SETTINGS), 20)
    facts.begin(100)
    facts.act()
    replica = facts._replica
    assert replica
    while replica.node.lead is None:
        facts.begin(facts._tick + 1)
        facts.act()
    while facts.mesh.waits:
        facts.begin(facts._tick + 1)
        facts.take(1000)
    facts.mesh.send([1], bytes(500))
    term, before = replica.node.state.term, replica.node.state.log.last
    facts._received = [Forward(term, 1, 0, b"%d" % number) for number in range(BACKLOG + 6)]
    facts.act()
    assert (replica.node.state.log.last, facts.shed) == (before, 6)
    while facts.mesh.lags:
        facts.begin(facts._tick + 1)
        facts.take(1000)
    facts.act()
    assert replica.node.state.log.last == before + BACKLOG


def test_a_command_that_waits_in_the_log_is_not_appended_again() -> None:
    swarm = Swarm()
    leader = swarm.leader()
    swarm.step(20)
    swarm.off = set(range(3)) - {leader}  # nothing is settled
    facts, asker = swarm.robots[leader], (leader + 1) % 3
    replica = facts._replica
    assert replica
    before = replica.node.state.log.last
    for _ in range(5):
        facts._received = [Forward(replica.node.state.term, asker, leader, pack("reports", b"x"))]
        swarm.step()
    assert replica.node.state.log.last == before + 1


def test_committed_command_is_not_appended_again_before_its_sender_knows() -> None:
    swarm = Swarm()
    leader = swarm.leader()
    swarm.step(20)
    facts, asker = swarm.robots[leader], (leader + 1) % 3
    replica = facts._replica
    assert replica
    before = replica.node.state.log.last
    for off, ticks, copies in (({asker}, 50, 1), (set(), 20, 1), (set(), 20, 2)):  # in the end its answer was lost
        swarm.off = off
        facts._received = [Forward(replica.node.state.term, asker, leader, pack("reports", b"x"))]
        swarm.step(ticks)
        assert swarm.settled(leader) == before + copies


@pytest.mark.release
@pytest.mark.parametrize("seed", [4, 5])
def test_an_order_that_all_hear_and_bring_is_soon_known_to_all_with_half_of_all_frames_lost(seed: int) -> None:
    swarm, ada, rng = Swarm(12), PrivateKey(b"a" * 32), np.random.default_rng(seed)
    people = {ada.public.raw: Person("ada", "administrator", 0, 0)}
    machines = [Commands(people, b"s", count=12) for _ in swarm.robots]
    swarm.robots = [
        LoneFacts(i, 12, swarm.orders, 20, disk, {"commands": machine})
        for i, (disk, machine) in enumerate(zip(swarm.disks, machines, strict=True))
    ]
    swarm.leader()
    swarm.step(200)
    swarm.hears = lambda: bool(rng.random() < 0.5)
    for number in range(1, 5):
        request, since = sign(ada, number, Order("halt"), b"s"), swarm.tick
        for i, robot in enumerate(swarm.robots):
            robot.ask(pack("commands", bring(i, since, request)))
        while min(len(machine.lines) for machine in machines) < number:
            swarm.step()
            assert swarm.tick - since < 100  # 5 s
        swarm.step(300 - (swarm.tick - since))
        log = swarm.robots[0].state.log
        assert sum(request in entry.data for entry in log.between(1, log.last)) == 1


def test_stopped_replica_buffers_no_messages() -> None:
    swarm = Swarm()
    swarm.leader()
    replica = swarm.robots[0]._replica
    assert replica
    replica.stopped = StorageError("the disk is full")
    swarm.step(100)
    assert not swarm.robots[0]._received


def test_a_clock_that_jumps_by_months_costs_a_tick_no_more_than_one_that_was_away_for_seconds() -> None:
    swarm = Swarm()
    swarm.leader()
    replica = swarm.robots[0]._replica
    assert replica
    before = replica.node.state.now
    swarm.tick += 10**8
    swarm.step()
    assert SETTINGS.election_ticks < replica.node.state.now - before < 10 * SETTINGS.election_ticks
    swarm.leader()
    swarm.step(20)
    settled = swarm.settled(1)
    swarm.propose(swarm.leader())
    swarm.step(20)
    assert swarm.settled(1) > settled


def after_an_outage(loss: float) -> int:
    """Return the commits in 20 s of seven robots that report each second, after two were offline for 20 s."""
    swarm, rng = Swarm(7, 5, report=20), np.random.default_rng(1)
    swarm.hears = lambda: rng.random() >= loss
    swarm.leader()
    swarm.off = {5, 6}
    swarm.step(400)
    swarm.off = set()
    before = swarm.standing(0).commit
    swarm.step(400)
    return swarm.standing(0).commit - before


@pytest.mark.release
def test_what_was_missed_is_caught_up_with_while_others_go_on() -> None:
    assert after_an_outage(0.3) >= 0.8 * 7 * 20


@pytest.mark.release
def test_leader_that_retransmits_under_congestion_falls_behind(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Heartbeats overtake entries, are refused, and the entries join the queue once more."""
    never = property(lambda _: False, lambda _, crowded: None)
    monkeypatch.setattr(State, "crowded", never, raising=False)
    assert after_an_outage(0.3) < 0.5 * 7 * 20


@pytest.mark.parametrize(
    "payload",
    [
        b"",
        b"\xc1",
        _encoder.encode(["ra"]),
        _encoder.encode(Append(1, 2, 0, 0, 0, (), 0, 0)),  # says it is of robot 2
        _encoder.encode(VoteRequest(2**60, 1, 0, 0, 0, False, False)),
    ],
)
def test_invalid_message_is_counted_and_ignored(payload: bytes) -> None:
    facts = LoneFacts(0, 3, LogConfig((0, 1, 2), SETTINGS), 20)
    facts.begin(100)
    mesh = Mesh(1, 3, LogConfig(()).mesh, 20)
    mesh.begin(100)
    if payload:
        mesh.send([0], payload)
        facts.hear(1, _decoder.decode(bytes(mesh.take(1000)[0])))
        assert facts.faults == 1
    facts.act()
    found = facts.standing(NAMES)
    assert found is not None
    assert (found.term, found.leader) == (0, "")


@pytest.mark.parametrize(
    "data", [b"", b"\xc1", b"\x91" * 3000, _encoder.encode(([], [])), _encoder.encode(([1, 1], [])), b"\x90"]
)
def test_malformed_configuration_is_counted_and_ignored(data: bytes) -> None:
    swarm = Swarm()
    swarm.leader()
    swarm.step(20)
    robot, term = swarm.robots[0], 10**6
    assert robot._replica is not None
    state = robot._replica.node.state
    voters, last, before = state.members.current, state.log.last, state.faults
    previous = (last, state.log.term_at(last))
    robot.take_in(1, _encoder.encode(Append(term, 1, 0, *previous, (Entry(term, MEMBERS, data),), 0, 1)))
    robot.act()
    assert (state.members.current, state.log.last, state.faults) == (voters, last, before + 1)


def test_ticks_that_were_slept_through_are_counted() -> None:
    facts = LoneFacts(0, 3, LogConfig((0, 1, 2), SETTINGS), 20)
    facts.begin(100)
    facts.act()
    facts.begin(180)
    facts.act()
    assert facts._replica is not None
    assert facts._replica.node.state.now == 81


def test_a_disk_that_refuses_stops_the_log_and_says_why_and_nothing_else() -> None:
    swarm = Swarm(count=3, voters=3, report=20)
    leader = swarm.leader()
    swarm.disks[leader].broken = "the disk is full"
    swarm.step(60)
    assert swarm.standing(leader).stopped == "the disk is full"
    swarm.step(100)
    rest = {0, 1, 2} - {leader}
    assert len({swarm.standing(i).commit for i in rest}) == 1
    assert swarm.settled(min(rest)) > swarm.settled(leader)


# on a frame


def agents(orders: Callable[..., object], count: int = 3, **changes: object) -> list[Agent]:
    facts = LogConfig(tuple(range(count)), SETTINGS, report=20)
    return [
        Agent(orders(index=i, count=count, systems=(Equipment(LogComponent, facts),), **changes)) for i in range(count)
    ]  # type: ignore[arg-type]


def fly(robots: list[Agent], at: Callable[..., object], ticks: int) -> list[list[Frame]]:
    heard: list[bytes] = []
    frames: list[list[Frame]] = [[] for _ in robots]
    for tick in range(1, ticks):
        said = []
        for i, robot in enumerate(robots):
            response = robot.tick(at(tick, (2.0 * i, 0.0, 1.0), tuple(heard)))  # type: ignore[arg-type]
            said.append(response.frame)
            assert len(response.frame) <= ROOM
            frames[i].append(decode(response.frame))
        heard = said
    return frames


def test_malformed_snapshot_stops_the_log_and_is_not_stored() -> None:
    """Without authentication any sender can claim to be the leader and send a snapshot."""
    disk = MemoryStorage(LogConfig((0, 1, 2), SETTINGS).config(3))
    facts = LoneFacts(0, 3, LogConfig((0, 1, 2), SETTINGS), 20, disk)
    facts.begin(100)
    forged = _encoder.encode(Snapshot(9, 4, Config((0, 1, 2)), b"no state"))
    facts.take_in(1, _encoder.encode(Chunk(5, 1, 0, 9, len(forged), digest_of(forged), 0, forged, 1)))
    facts.act()
    standing = facts.standing(NAMES)
    assert standing is not None
    assert standing.stopped.startswith("a snapshot of the log can't be read by this version")
    assert disk.load().snapshot.index == 0
    again = LoneFacts(0, 3, LogConfig((0, 1, 2), SETTINGS), 20, disk)  # it starts anew from its disk
    again.begin(101)
    again.act()


def test_a_disk_with_a_snapshot_of_another_version_is_refused_at_once() -> None:
    orders = LogConfig((0, 1, 2), SETTINGS)
    disk = MemoryStorage(orders.config(3))
    other = Snapshot(9, 4, Config((0, 1, 2)), _encoder.encode(([], b"of tomorrow")))
    disk.save(Ready(Vote(4), other, True, 10, (), [], [], []))
    with pytest.raises(StorageError, match="can't be read by this version"):
        LoneFacts(0, 3, orders, 20, disk)


@pytest.mark.slow
def test_agents_agree_by_their_frames_alone(orders: Callable[..., object], at: Callable[..., object]) -> None:
    robots = agents(orders)
    fly(robots, at, 200)
    told = [robot.part(LogComponent).log_node.standing(robot.names) for robot in robots]
    assert len({(each.leader, each.term) for each in told if each}) == 1
    assert all(each and each.commit > 10 for each in told)


def test_without_a_log_the_frames_of_others_that_have_one_are_passed_over(
    orders: Callable[..., object], at: Callable[..., object]
) -> None:
    bare = Agent(orders(index=0, count=3))  # type: ignore[arg-type]
    robots = [bare, *agents(orders)[1:]]
    frames = fly(robots, at, 60)
    assert all(not isinstance(m, Parcels) for frame in frames[0] for m in messages_of(frame))
    assert bare.tick(at(61)).status.report_of(LogStatus) is None  # type: ignore[union-attr, arg-type]


@pytest.mark.release
@pytest.mark.parametrize("gives_way", [True, False])
def test_in_a_full_frame_sightings_give_way_or_the_log_would_stand_still(
    orders: Callable[..., object], at: Callable[..., object], monkeypatch: pytest.MonkeyPatch, gives_way: bool
) -> None:
    choose = RelaySchedule.choose

    def all_are_wanted(self, most, is_news):
        """Relay as many states as a frame may, as a robot in the middle of a chain does."""
        chosen = choose(self, most, is_news)
        return list(filter(is_news, set(range(5)) - {self._own}))[:most] if most == RELAYED else chosen

    monkeypatch.setattr(RelaySchedule, "choose", all_are_wanted)
    bare = fly([Agent(orders(index=i, count=5, radio_range=30.0)) for i in range(5)], at, 150)  # type: ignore[arg-type]
    full = [
        frame for frames in bare for frame in frames if not any(isinstance(m, LinkClaims) for m in messages_of(frame))
    ]
    left = ROOM - max(map(len, map(encode, full)))
    robots = agents(orders, count=5, radio_range=30.0)
    filler = packed(Note("go_to", Raw(_encoder.encode(bytes(left - 60)))))  # leaves some 40 bytes, besides sightings
    monkeypatch.setattr(transceiver, "note", lambda topic, words: (filler,) if topic == "go_to" else ())
    if not gives_way:
        monkeypatch.setattr(relay, "PARCEL", 0)
    frames = fly(robots, at, 300)
    told = [robot.part(LogComponent).log_node.standing(robot.names) for robot in robots]
    assert all(each and (each.commit > 5) == gives_way for each in told)
    late = frames[0][100:]
    assert sum(any(isinstance(m, Sightings) for m in messages_of(f)) for f in late) >= len(late) // 2


# client requests


def opened(requests: Requests) -> None:
    data = requests.due(100)
    assert data is not None
    requests.match([Outcome(7, msgspec.msgpack.decode(data)[1], "opened")])


def test_requests_go_one_after_the_other_each_until_it_is_answered() -> None:
    requests = Requests(own=3, again=10)
    assert requests.due(1) is None
    requests.ask(b"a")
    requests.ask(b"b")
    opened(requests)
    first = requests.due(101)
    assert first is not None
    assert requests.due(110) is None
    assert requests.due(111) == first
    assert requests.match([Outcome(8, 1, "done", b"not mine"), Outcome(7, 1, "done", b"1")])[0].data == b"a"
    assert requests.due(112) not in (None, first)
    (answer,) = requests.match([Outcome(7, 2, "done", b"2")])
    assert (answer.data, answer.answer, answer.known) == (b"b", b"2", True)
    assert len(requests) == 0


def test_where_the_session_is_gone_the_outcome_is_not_known_and_a_new_one_begins() -> None:
    requests = Requests(own=3, again=10)
    requests.ask(b"a")
    requests.ask(b"b")
    opened(requests)
    requests.due(101)
    (answer,) = requests.match([Outcome(7, 1, "expired")])
    assert not answer.known
    assert msgspec.msgpack.decode(requests.due(102) or b"")[0] == 0  # opens a session


def test_more_than_can_wait_is_refused() -> None:
    requests = Requests(own=0, again=1)
    assert [requests.ask(bytes([each])) for each in range(MOST + 1)] == [True] * MOST + [False]


def test_what_waits_already_is_not_added_however_often_it_is_asked() -> None:
    requests = Requests(own=0, again=1)
    assert [requests.ask(data) for data in (b"begin", b"end", b"begin", b"begin")] == [True] * 4
    assert len(requests) == 2


def test_machines_answer_nothing_to_nonsense_and_restore_to_the_same() -> None:
    machines = Machines({"reports": Reports()})
    assert machines.apply(1, b"\xc1") == b""
    assert machines.apply(2, pack("nobody", b"")) == b""
    assert machines.apply(3, pack("reports", b"?")) == _encoder.encode(0)
    assert machines.apply(4, pack("reports", pack_report(Report(1, 20)))) == _encoder.encode(1)
    again = Machines({"reports": Reports()})
    again.restore(machines.snapshot())
    assert (again.index, again.digest, again.snapshot()) == (4, machines.digest, machines.snapshot())
    rng = np.random.default_rng(0)
    for index in range(5, 40):
        command = pack("reports", pack_report(Report(int(rng.integers(3)), index)))
        assert machines.apply(index, command) == again.apply(index, command)
        assert machines.digest == again.digest


def test_the_digest_tells_other_places_from_the_same_commands() -> None:
    one, other = Machines({}), Machines({})
    one.apply(1, b"a")
    other.apply(2, b"a")
    assert one.digest != other.digest


@pytest.mark.slow
def test_log_bootstraps_and_a_voter_with_a_new_disk_reports_why_it_waits() -> None:
    rng = np.random.default_rng(0)
    swarm = Swarm(count=5, voters=3, reach=2)
    swarm.disks = [MemoryStorage(swarm.orders.config(5), 100 + robot) for robot in range(5)]
    swarm.robots = [swarm.make(robot) for robot in range(5)]
    swarm.hears = lambda: rng.random() >= 0.3
    swarm.off = {2}
    swarm.step(300)
    assert {swarm.standing(robot).leader for robot in (0, 1)} == {""}
    assert swarm.standing(0).waits.startswith("the log has not begun: it needs 3 of its 3 voters, or fewer after a")
    swarm.off = set()
    leader = swarm.leader()
    swarm.step(100)
    lost = (leader + 1) % 3
    swarm.disks[lost] = MemoryStorage(swarm.orders.config(5), 999)
    swarm.robots[lost] = swarm.make(lost)
    told, lead = set(), swarm.robots[leader]._replica.node.lead
    is_caught_up = lead._is_caught_up  # unless that waits, the demotion and the promotion may arrive in one tick
    lead._is_caught_up = lambda progress: is_caught_up(progress) and any("caught up" in each for each in told)
    for _ in range(400):
        swarm.step()
        told.add(swarm.standing(lost).waits)
    assert "its disk is new: it votes once it has caught up with the log" in told
    assert [swarm.standing(robot).waits for robot in range(5)] == [""] * 5
    assert swarm.robots[leader].state.members.current.voters == (0, 1, 2)
