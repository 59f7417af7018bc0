"""Reports reach a ground station through a chain of robots, with bounded traffic, and only if they are authentic."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from itertools import pairwise
from random import Random

import numpy as np
import pytest
from msgspec import structs

from swarm_consensus.ground_station.relay import forwarder
from swarm_consensus.ground_station.relay.collector import Delivery, ReportCollector
from swarm_consensus.ground_station.relay.forwarder import CHECKS, ReportForwarder
from swarm_consensus.ground_station.relay.packets import (
    LIFE,
    MEASURED,
    PART,
    STATIONS,
    STATUS,
    RelayPacket,
    ReportPart,
    StationCall,
    period_of,
    unpack,
)
from swarm_consensus.network import seal
from swarm_consensus.network.frame import ROBOTS, SEAL, SMALLEST_NETWORK, room_in
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.replay import MemoryMarks
from swarm_consensus.robot.identity import Sealing, Trust
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import find_world, load

WORLD = load(find_world("commanded"))
CONFIG = agent_configs(WORLD, place(WORLD, np.random.default_rng(0)))[0]
RATE, SWARM, GROUP = 20, b"swarm", b"g" * 32
DESK, LAPTOP = -1, -2
STATUS_BYTES = 300


class Mesh:
    """Robots and stations (negative numbers) on a radio. `links` are directed, and a packet takes one tick."""

    def __init__(self, count: int, links: Iterable[tuple[int, int]], sealing: Sealing = "none", loss: float = 0.0):
        keys = [PrivateKey(bytes([robot]) * 32) for robot in range(count)]
        self.trust = Trust(SWARM, sealing, tuple(seal.Identity(key.public) for key in keys))
        config = replace(CONFIG, roster=CONFIG.roster[:1] * count, rate=RATE, trust=self.trust, additions=())
        self.configs = [replace(config, index=robot, room=room_in(SMALLEST_NETWORK)) for robot in range(count)]
        provers = {"identity": lambda key: seal.by_identity(key, SWARM), "group": lambda _: seal.by_group(GROUP, SWARM)}
        self.robots = [
            ReportForwarder(config, provers[sealing](key), GROUP) if sealing != "none" else ReportForwarder(config)
            for config, key in zip(self.configs, keys, strict=True)
        ]
        self.links = {link for one, other in links for link in ((one, other), (other, one))}
        self.stations = {DESK: self.collector()}
        self.asked, self.measuring = list(range(count)), list[int]()
        self.tick, self.loss, self._random = 1000, loss, Random(0)
        self.sent: list[tuple[int, int, bytes]] = []  # tick, sender, packet
        self.got: list[tuple[int, int, Delivery]] = []  # tick, station, report
        self.inboxes: dict[int, list[bytes]] = {}

    def collector(self) -> ReportCollector:
        return ReportCollector(len(self.robots), RATE, FrameVerifier(self.trust, GROUP, MemoryMarks()))

    def run(self, seconds: float) -> None:
        """Advance. `sent` and `got` cover this call only."""
        self.sent, self.got = [], []
        for _ in range(round(seconds * RATE)):
            self.tick += 1
            inboxes, self.inboxes, packets = self.inboxes, {}, {}
            for name, station in self.stations.items():
                self.got += [
                    (self.tick, name, each) for data in inboxes.get(name, ()) for each in station.take(data, 0)
                ]
                packets[name] = station.call(self.asked, self.measuring, self.tick / RATE)
            for name, robot in enumerate(self.robots):
                assert robot.take(inboxes.get(name, ()), self.tick) == ()
                if self.tick % (RATE // 2) == 0:
                    robot.offer(
                        STATUS, lambda name=name, tick=self.tick: b"%d %d " % (name, tick) + bytes(STATUS_BYTES)
                    )
                if self.tick % (2 * RATE) == 0:
                    robot.offer(MEASURED, lambda name=name: Random(name).randbytes(3 * PART + 1))
                packets[name] = robot.packet()
            self.sent += [(self.tick, name, packet) for name, packet in packets.items() if packet]
            for sender, receiver in sorted(self.links):
                if packets.get(sender) and self._random.random() >= self.loss:
                    self.inboxes.setdefault(receiver, []).append(packets[sender])

    def reporting(self, station: int = DESK, kind: int = STATUS) -> set[int]:
        return {each.robot for _, name, each in self.got if (name, each.kind) == (station, kind)}

    def longest_gap(self, seconds: float) -> float:
        """Run, and return the longest time without a status of one robot, s."""
        began = self.tick
        self.run(seconds)
        times = ([tick for tick, _, each in self.got if each.robot == robot] for robot in range(len(self.robots)))
        return max(later - tick for ticks in times for tick, later in pairwise([began, *ticks, self.tick])) / RATE


def chain(count: int, sealing: Sealing = "none", loss: float = 0.0) -> Mesh:
    return Mesh(count, pairwise(range(DESK, count)), sealing, loss)


def test_without_a_call_no_robot_sends() -> None:
    mesh = chain(3)
    mesh.asked = []
    mesh.run(3.0)
    assert mesh.sent == []


def test_traffic_ends_after_the_station_has_gone_also_in_a_ring() -> None:
    mesh = Mesh(4, [*pairwise(range(DESK, 4)), (3, 0)])
    mesh.run(2.0)
    mesh.stations = {}
    mesh.run(LIFE)
    assert mesh.sent
    mesh.run(3.0)
    assert mesh.sent == []


@pytest.mark.parametrize("sealing", ["none", "group", "identity"])
def test_station_that_hears_only_the_first_robot_gets_all_statuses_with_their_age(sealing: Sealing) -> None:
    mesh = chain(6, sealing)
    mesh.run(2.0)
    assert mesh.reporting() == set(range(6))
    assert mesh.longest_gap(3.0) <= 1.1
    for tick, _, each in mesh.got:
        robot, made = map(int, each.data.split()[:2])
        assert (robot, each.via) == (each.robot, 0)
        assert 0 <= tick - made - each.age * RATE <= 1 + robot  # the time in flight, a tick per hop, is not counted


def test_robots_in_range_send_one_packet_a_second_and_only_the_reports_asked_for() -> None:
    mesh = Mesh(8, [(one, other) for one in range(8) for other in range(DESK, one)])
    mesh.asked = [1, 5]
    mesh.run(2.0)
    mesh.run(5.0)
    assert Counter(name for _, name, _ in mesh.sent) == {DESK: 20, **dict.fromkeys(range(8), 5)}
    assert (mesh.reporting(), mesh.reporting(kind=MEASURED)) == ({1, 5}, set())


@pytest.mark.slow
def test_repeats_carry_statuses_over_five_hops_that_each_lose_30_percent(monkeypatch: pytest.MonkeyPatch) -> None:
    def longest_gap() -> float:
        mesh = chain(5, loss=0.3)
        mesh.run(5.0)
        return mesh.longest_gap(60.0)

    assert longest_gap() < 4.0  # the console's limit
    monkeypatch.setattr(forwarder, "TRIES", 1)
    assert longest_gap() > 4.0


def test_measurements_arrive_in_parts_that_fit_the_smallest_mtu_with_several_stations() -> None:
    mesh = Mesh(4, [*pairwise(range(DESK, 4)), (3, LAPTOP)], "identity", loss=0.1)
    mesh.stations[LAPTOP] = mesh.collector()
    mesh.measuring = [0, 3]
    mesh.run(8.0)
    for station in (DESK, LAPTOP):
        assert (mesh.reporting(station), mesh.reporting(station, MEASURED)) == ({0, 1, 2, 3}, {0, 3})
    assert all(each.data == Random(each.robot).randbytes(3 * PART + 1) for *_, each in mesh.got if each.kind)
    room, full, big = room_in(SMALLEST_NETWORK) + SEAL, b"\xff" * 32, 2**32 - 1
    assert max(len(packet) for *_, packet in mesh.sent) <= room
    calls = (StationCall(big, big, big, (full, full), 255, big),) * STATIONS
    part = ReportPart(255, 1, 15, 2**53, 16, ((big, big),) * STATIONS, bytes(PART), bytes(64), big)
    assert len(RelayPacket(255, calls, (part,)).pack()) <= room


def test_robot_that_hears_the_station_but_is_not_heard_by_it_uses_a_relay() -> None:
    mesh = chain(4)
    mesh.links |= {(DESK, robot) for robot in range(4)}
    mesh.run(4.0)
    assert mesh.longest_gap(20.0) <= 1.1


def test_robot_abandons_a_relay_that_does_not_hear_it() -> None:
    mesh = chain(3)
    mesh.links.add((0, 2))
    mesh.run(4.0)
    assert mesh.longest_gap(20.0) < 4.0


def test_routes_follow_a_station_that_moves_to_the_other_end() -> None:
    mesh = chain(5)
    mesh.run(3.0)
    mesh.links ^= {(DESK, 0), (0, DESK), (DESK, 4), (4, DESK)}
    mesh.run(6.0)
    assert mesh.longest_gap(3.0) <= 1.1
    assert {each.via for *_, each in mesh.got} == {4}


@pytest.mark.release
def test_a_hundred_robots_report_through_one_relay() -> None:
    rows = [(robot, robot + 1) for robot in range(100) if robot % 10 < 9]
    mesh = Mesh(100, [(DESK, 0), *rows, *((robot, robot + 10) for robot in range(90))])
    period = period_of(100, RATE) / RATE
    mesh.run(3 * period)
    assert mesh.longest_gap(6 * period) < 2 * period


@pytest.mark.parametrize("sealing", ["group", "identity"])
def test_reports_with_a_wrong_key_are_neither_forwarded_nor_accepted(sealing: Sealing) -> None:
    mesh = Mesh(3, [(DESK, 0), (0, 1), (DESK, 2)], sealing)
    for robot in (1, 2):
        mesh.robots[robot] = ReportForwarder(mesh.configs[robot], seal.by_identity(PrivateKey(b"x" * 32), SWARM))
    mesh.run(3.0)
    assert (mesh.reporting(), mesh.stations[DESK].refused) == ({0}, {2})


def test_altered_replayed_and_expired_reports_are_refused() -> None:
    mesh = chain(1, "identity")
    mesh.links.remove((0, DESK))
    mesh.run(2.0)
    station, packet = mesh.stations[DESK], next(data for _, name, data in mesh.sent if not name and unpack(data).parts)
    read = unpack(packet)
    altered = structs.replace(read, parts=(structs.replace(read.parts[0], data=b"ready"),)).pack()
    assert not list(station.take(altered, 0))
    station.ears.trust = replace(mesh.trust, roster=(replace(mesh.trust.roster[0], expires=50),))
    assert [len(list(station.take(packet, now))) for now in (50, 49, 49)] == [0, 1, 0]
    later = mesh.collector()
    later.call([0], [], 0.0)
    assert not list(later.take(packet, 0))


def test_work_and_state_are_bounded_if_many_stations_call_and_many_parts_arrive(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    checked: list[ReportPart] = []
    monkeypatch.setattr(forwarder, "is_authentic", lambda part, *_: not checked.append(part))
    robot, parts = chain(2).robots[0], tuple(ReportPart(1, STATUS, index, 7, 16) for index in range(16))
    calls = [StationCall(ROBOTS + number, 1, 2**40, (b"", b""), 1, 0) for number in range(500)]
    assert robot.take([b"SC frame", *(RelayPacket(1, (call,), parts).pack() for call in calls)], 5) == (b"SC frame",)
    assert len(checked) == CHECKS
    assert [call.life for call in unpack(robot.packet()).calls] == [LIFE * RATE - 1] * STATIONS


def test_damaged_packets_raise_nothing_and_malformed_ones_are_left_for_the_agent_to_count() -> None:
    mesh, random = chain(3), Random(1)
    mesh.run(2.0)
    for tick in range(2000, 4000):
        data = bytearray(random.choice(mesh.sent)[2])
        for _ in range(random.randrange(3)):
            data[random.randrange(2, min(len(data), 60))] = random.randrange(256)
        packet = bytes(data[: random.choice([len(data), random.randrange(len(data))])])
        assert mesh.robots[1].take([packet], tick) == ((packet,) if unpack(packet) is None else ())
        assert (sent := mesh.robots[1].packet()) == b"" or unpack(sent) is not None
        assert all(each.robot < 3 and each.via < 3 for each in mesh.stations[DESK].take(packet, 0))


def test_a_delivered_report_is_not_sent_again_when_the_route_changes() -> None:
    def route(sender: int, cost: int, *parts: ReportPart) -> bytes:
        return RelayPacket(sender, (StationCall(ROBOTS, 1, 99, (b"\x01", b""), cost),), parts).pack()

    robot = chain(3).robots[0]
    robot.take([route(1, 2)], 5)
    robot.offer(STATUS, lambda: b"ready")
    (part,) = unpack(robot.packet()).parts
    robot.take([route(1, 2, part), route(2, 1)], 10)
    assert robot.packet() == b""
