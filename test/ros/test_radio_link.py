"""The link on a switch of network namespaces, driven call by call; and the staggered sender."""

from __future__ import annotations

import select
import socket
from collections.abc import Iterator
from contextlib import ExitStack, closing
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import numpy as np
import pytest
from dds.lab import Lab, LabError
from fakes import FakeClock, FakeNode

from swarm_consensus.errors import SwarmError
from swarm_consensus.network.link_settings import LinkSettings
from swarm_consensus.network.stagger import phase
from swarm_consensus.network.tick_batch import bundle
from swarm_consensus.ros.link import radio_link
from swarm_consensus.ros.link.interfaces import interfaces
from swarm_consensus.ros.link.radio_link import FORGOTTEN_S, RESTART_S, SILENT_S, WARN_S, RadioLink
from swarm_consensus.ros.link.udp import PER_POLL, PER_SOURCE, RECEIVE_BYTES, port_of
from swarm_consensus.ros.robot.staggered_sender import StaggeredSender
from swarm_consensus.ros.wire import frame_to_ros
from swarm_consensus.utilities.datagram import DatagramSocket

PORT = port_of(0)
FRAME, OTHER = b"SS one frame", b"SS another frame"


class Computer:
    """A link in a namespace, with a fake node and a manual clock."""

    def __init__(self, lab: Lab, name: str, settings: LinkSettings) -> None:
        self.lab, self.name, self.node = lab, name, FakeNode()
        self.heard: list[bytes] = []
        cast("Any", self.node).context = SimpleNamespace(get_domain_id=lambda: 0, on_shutdown=lambda _: None)
        with lab.inside(name):
            self.link = RadioLink(cast("Any", self.node), self.heard.append, settings, steady=self.node.clock)

    def review(self, after: float = 0.25) -> None:
        self.node.clock.pass_s(after)
        with self.lab.inside(self.name):
            self.link.review()

    def receive(self) -> None:
        """Wait for a datagram, and poll."""
        assert select.select([cast("Any", self.link)._udp._receiver], [], [], 10.0)[0]
        self.link.poll()

    def reaches(self, other: Computer, packet: bytes) -> None:
        self.link.send(packet)
        while packet not in other.heard:
            other.receive()


class Bench:
    def __init__(self, lab: Lab, stack: ExitStack) -> None:
        self.lab, self._stack = lab, stack

    def start(self, name: str, link: str = "udp", **settings: Any) -> Computer:
        computer = Computer(self.lab, name, LinkSettings(link, **settings))
        self._stack.callback(computer.link.close)
        return computer

    def raw(self, name: str, port: int = 0) -> DatagramSocket:
        with self.lab.inside(name):
            return self._stack.enter_context(DatagramSocket(("", port)))


@pytest.fixture
def bench(monkeypatch: pytest.MonkeyPatch) -> Iterator[Bench]:
    """The computers a and b, at 10.77.0.1 and 10.77.0.2."""
    try:
        lab = Lab(("a", "b"))
    except LabError as error:
        pytest.skip(f"network namespaces are not allowed here: {error}")
    monkeypatch.setattr(radio_link, "reaches_network", lambda: True)
    with closing(lab), ExitStack() as stack:
        for name in "ab":
            with lab.inside(name):
                assert any(interfaces() for _ in range(10**6))  # the kernel reports a carrier with a delay
        yield Bench(lab, stack)


@pytest.mark.slow
@pytest.mark.parametrize("peers", ["multicast", "broadcast", "10.77.0.9,10.77.0.1,10.77.0.2"])
def test_datagrams_flow_once_there_is_an_address_and_after_it_changes(bench: Bench, peers: str) -> None:
    bench.lab.address("b", None)
    a, b = (bench.start(name, peers=peers + ",10.77.0.52" * peers[0].isdigit()) for name in "ab")
    b.link.send(FRAME)
    b.review(SILENT_S)
    assert b.link.fault == "no network: every interface is down or has no IPv4 address"
    for number, address in enumerate(("10.77.0.2/24", "10.77.0.52/24")):
        bench.lab.address("b", address)
        b.review()
        b.reaches(a, FRAME + bytes([number]))
        a.reaches(b, OTHER + bytes([number]))
        assert a.link.fault == b.link.fault == ""


@pytest.mark.slow
def test_own_echo_does_not_hide_that_nobody_is_in_range(bench: Bench) -> None:
    a = bench.start("a")
    a.review(SILENT_S)
    a.reaches(a, FRAME)
    assert str(a.link.fault).startswith("nothing received on air (10.77.0.1)")


@pytest.mark.slow
def test_fault_names_a_missing_interface_and_an_unreachable_peer(bench: Bench) -> None:
    a, b = bench.start("a", interface="wlan7"), bench.start("b", peers="10.78.0.1")
    b.link.send(FRAME)
    assert a.link.fault == "no network: wlan7 is down or has no IPv4 address"
    assert b.link.fault == "cannot send to 10.78.0.1: Network is unreachable"


@pytest.mark.slow
def test_port_of_another_program_is_an_error_only_with_udp(bench: Bench) -> None:
    bench.raw("a", PORT)
    assert bench.start("a", "dds").link.fault == ""
    with pytest.raises(SwarmError, match="port 7402 cannot be used: Address already in use"):
        bench.start("a")


@pytest.mark.slow
def test_robots_with_different_links_both_say_so_and_exchange_no_frame(bench: Bench) -> None:
    a, b = bench.start("a"), bench.start("b", "dds")
    a.link.send(FRAME)
    b.receive()
    b.review()
    while not a.link.fault:
        a.receive()
    assert a.link.fault == "10.77.0.2 uses link:=dds, not udp; give all the same link"
    assert b.link.fault == "10.77.0.1 uses link:=udp, not dds; give all the same link"
    assert b.heard == []


@pytest.mark.slow
def test_foreign_and_too_frequent_datagrams_are_counted_and_do_not_displace_others(bench: Bench) -> None:
    a, b, noisy, rng = bench.start("a"), bench.start("b"), bench.raw("a"), np.random.default_rng(0)
    foreign = [b"", b"RTPS", bundle(1, [FRAME] * 9), *(b"\0" + rng.bytes(size) for size in (1, 1400, 9000))]
    for datagram in [*foreign, *[FRAME] * 500]:
        noisy.transmit(datagram, ("10.77.0.2", PORT))
        b.receive()
    assert b.heard == [FRAME] * (PER_SOURCE - len(foreign))
    assert dict(b.link.dropped) == {"foreign": len(foreign), "flood": 500 - len(b.heard)}
    a.reaches(b, OTHER)
    b.review()
    noisy.transmit(b"SS again", ("10.77.0.2", PORT))
    b.receive()
    assert b.heard[-1] == b"SS again"


@pytest.mark.slow
def test_a_poll_reads_a_bounded_number_of_datagrams(bench: Bench) -> None:
    b, noisy = bench.start("b"), bench.raw("b")
    cast("Any", b.link)._udp._receiver.setsockopt(socket.SOL_SOCKET, 33, 2**22)  # SO_RCVBUFFORCE
    for _ in range(2 * PER_POLL):
        noisy.transmit(b"noise", ("127.0.0.1", PORT))
    b.receive()
    assert 0 < dict(b.link.dropped)["foreign"] <= PER_POLL


@pytest.mark.slow
def test_the_receive_buffer_holds_half_a_second_of_a_hundred_robots(bench: Bench) -> None:
    if int(Path("/proc/sys/net/core/rmem_max").read_text()) < RECEIVE_BYTES:
        pytest.skip(f"net.core.rmem_max is below {RECEIVE_BYTES}")
    b, robots = bench.start("b"), [bench.raw("b") for _ in range(100)]
    for robot in robots * 10:  # at 20 Hz
        robot.transmit(FRAME.ljust(1400), ("127.0.0.1", PORT))
    while len(b.heard) < 1000:
        b.receive()
    b.review()
    assert (b.link.dropped, b.link.fault) == ((), "")


@pytest.mark.slow
def test_overflow_is_counted_and_reported_with_its_repair(bench: Bench) -> None:
    b, robot = bench.start("b"), bench.raw("b")
    receiver = cast("Any", b.link)._udp._receiver
    receiver.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 20_000)  # as a low net.core.rmem_max does
    for _ in range(100):
        robot.transmit(FRAME.ljust(1400), ("127.0.0.1", PORT))
    b.receive()
    b.review()
    assert dict(b.link.dropped) == {"overflow": 100 - len(b.heard)}
    assert f"overflowed: run 'sudo sysctl net.core.rmem_max={RECEIVE_BYTES}'" in str(b.link.fault)
    b.review(WARN_S + 1.0)
    robot.transmit(OTHER, ("127.0.0.1", PORT))
    b.receive()
    assert b.link.fault == ""


@pytest.mark.slow
def test_dds_gets_a_new_process_only_when_the_old_participant_is_cut_off(
    bench: Bench, monkeypatch: pytest.MonkeyPatch
) -> None:
    started: list[Any] = []

    def process(*_: Any) -> Any:
        child = SimpleNamespace(poll=lambda: None)
        started.append(SimpleNamespace(process=child, close=lambda wait=0: None, receive=list))
        return started[-1]

    monkeypatch.setattr(radio_link, "DdsProcess", process)
    a = bench.start("a", "dds")
    a.review(2 * FORGOTTEN_S)  # the first robot of the morning
    assert not started
    a.node.hear("/swarm/air", frame_to_ros(OTHER))
    a.review(FORGOTTEN_S - 1.0)
    assert not started
    for _ in range(2):  # once for each time that it is out of range
        a.review(2 * FORGOTTEN_S)
        assert (len(started), a.node.listeners) == (1, {})
    bench.lab.address("a", "10.77.0.51/24")
    a.review()
    assert len(started) == 2
    started[-1].process.poll = lambda: -9
    a.review()
    assert len(started) == 2
    a.review(RESTART_S)
    assert len(started) == 3


def test_frame_waits_for_its_phase_and_is_never_lost_or_overtaken() -> None:
    clock, sent, fire = FakeClock(), list[bytes](), list[Any]()
    timer = SimpleNamespace(timer_period_ns=0, reset=lambda: None, cancel=lambda: None)
    node = SimpleNamespace(get_clock=lambda: clock, create_timer=lambda _, call, **__: fire.append(call) or timer)  # type: ignore[func-returns-value]
    sender = StaggeredSender(cast("Any", node), sent.append, 3, 20)
    for tick in range(100, 140):
        clock.nanoseconds, before = tick * 50_000_000 + 10_000_000, len(sent)  # 0.2 periods into the tick
        sender.put(bytes([tick]), tick)
        if phase(3, tick) <= 0.2:
            assert sent[-1] == bytes([tick])
        else:
            assert bytes([tick]) not in sent[before:]
            assert timer.timer_period_ns == pytest.approx((phase(3, tick) - 0.2) * 50e6, abs=1)
            if tick % 2:  # otherwise the next tick comes before the timer
                fire[0]()
    sender.flush()
    assert sent == [bytes([tick]) for tick in range(100, 140)]
