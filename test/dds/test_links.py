"""Real nodes with each link, on computers whose network comes late and changes; and the desk's commands."""

from __future__ import annotations

import signal
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from pathlib import Path

import pytest
from dds.lab import LabError
from experiments.links import LINKS, WiredFleet, wired

Wire = Callable[[Sequence[str]], WiredFleet]
RATE = 10


@pytest.fixture
def wire(tmp_path: Path) -> Iterator[Wire]:
    with ExitStack() as stack:

        def make(arguments: Sequence[str]) -> WiredFleet:
            try:
                return stack.enter_context(wired(tmp_path, 2, arguments, RATE))
            except LabError as error:
                pytest.skip(f"network namespaces are not allowed here: {error}")

        yield make


@pytest.mark.release
@pytest.mark.parametrize("link", LINKS)
def test_node_joins_when_its_address_appears_and_when_it_changes(wire: Wire, link: str) -> None:
    fleet = wire(LINKS[link])
    fleet.lab.address("r1", None)
    for name in fleet.names:
        fleet.start(name)
    fleet.says("r1", "no network: every interface is down or has no IPv4 address")
    fleet.says("r0", "nothing received on air (10.77.0.1)")
    fleet.lab.address("r1", "10.77.0.2/24")
    fleet.moves()
    fleet.lab.address("r1", "10.77.0.52/24")
    fleet.flows(time.time() + 1.0)
    fleet.moves()
    for name in fleet.names:
        fleet.processes[name].send_signal(signal.SIGINT)
    assert [fleet.processes[name].wait(30) for name in fleet.names] == [0, 0]


@pytest.mark.release
def test_udp_fleet_sends_only_staggered_frames_and_obeys_the_desk(wire: Wire) -> None:
    fleet = wire(LINKS["udp"])
    for name in fleet.names:
        fleet.start(name)
    fleet.moves()
    fleet.until(lambda: len(fleet.captured) > 100)
    frames = [each for each in fleet.captured if each.frame]
    assert {each.size - each.frame for each in frames} == {28}  # IP and UDP
    assert all(each.size < 128 for each in fleet.captured if not each.frame)  # IGMP, IPv6; DDS announces with 400
    fifths = {int(each.at * RATE % 1.0 * 5) for each in frames}  # of the period
    assert fifths >= {1, 2, 3, 4}  # a node's ticks may all start after the first
    assert fleet.swarm("command", "halt", "--operator", "ada", "--scenario", fleet.world, "--wait", "60") == 0
    fleet.says("r1", "halted")
    fleet.swarm("preflight", fleet.world, "--wait", "60")
    page = (fleet.folder / "desk.log").read_text()
    assert "no reply" not in page
    assert "% lost" in page
