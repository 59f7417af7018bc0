"""Simulated self-arbitrating docks: radio stations that receive claims and answer all claimants with one broadcast.

Each dock has its own clock, which starts at power-on, and a disk that survives its crashes.
"""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from swarm_consensus.agreement.claim import NOBODY, Arbiter, Held
from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.network.frame import notes_of
from swarm_consensus.robot.devices import Voice, dock_device, plain
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import verifier_of, voice_of
from swarm_consensus.simulation.device import Device
from swarm_consensus.systems.charging.configuration import claims_of
from swarm_consensus.systems.charging.dock_claims import CLAIM, pack_answer, read_note

HEIGHT = 0.3  # m, height of a dock's antenna
State = tuple[Held, ...]


class DockDisk:
    """A dock's persistent state: the holder of each slot."""

    def __init__(self) -> None:
        self.state: State = ()

    def save(self, state: State) -> None:
        """Store a state durably."""
        self.state = state


class Station:
    """The self-arbitrating dock `number`, with `places` slots. `ears` verifies frames and `voice` signs replies."""

    def __init__(
        self, number: int, places: int, lease: LeaseSettings, ears: FrameVerifier, voice: Voice = plain
    ) -> None:
        self._number, self._places, self._lease = number, places, lease
        self._ears, self._voice = ears, voice
        self.disk = DockDisk()
        self.start()

    def start(self) -> None:
        """Boot from the stored state, with the clock at zero."""
        self._now = 0
        self._arbiter = Arbiter(self._places, self._lease, self.disk.state)

    def step(self, packets: Sequence[bytes]) -> bytes | None:
        """Process one tick's packets; return the broadcast reply if there was any request."""
        self._now += 1
        self._arbiter.look(self._now)
        asked = False
        for packet in packets:
            frame = self._ears.frame(packet)
            for note in [] if frame is None else notes_of(frame, CLAIM):
                found = read_note(note)
                if frame is None or found is None or found[0] != self._number or found[1].robot != frame.sender:
                    continue
                self._arbiter.decide(found[1], self._now)
                asked = True
        if self._arbiter.state != self.disk.state:
            self.disk.save(self._arbiter.state)
        return self._voice(pack_answer(self._number, self._arbiter.state)) if asked else None

    def admits(self, place: int, version: int) -> bool:
        """Return whether a robot that presents this version gets power in the slot."""
        return self._arbiter.admits(place, version)

    @property
    def versions(self) -> tuple[int, ...]:
        """The current version of each slot, held or free."""
        return tuple(held.version for held in self._arbiter.state)

    @property
    def held(self) -> tuple[tuple[int, int], ...]:
        """The robot and version of each held slot."""
        return tuple((held.robot, held.version) for held in self._arbiter.state if held.robot != NOBODY)


class DockArbiters(Device):
    """All self-arbitrating docks of a scenario."""

    def __init__(self, scenario: Scenario) -> None:
        orders = claims_of(scenario)
        self.stations: list[Station] = []
        for number, dock in enumerate(scenario.docks if orders is not None else ()):
            assert orders is not None
            voice = voice_of(scenario, dock_device(dock.name))
            self.stations.append(Station(number, dock.places, orders.lease, verifier_of(scenario), voice))
        places = [[*dock.position_m, HEIGHT] for dock in scenario.docks[: len(self.stations)]]
        self.antennas = np.array(places, dtype=float).reshape(-1, 3)

    def answer(self, heard: Sequence[Sequence[bytes]]) -> list[bytes | None]:
        """Advance one tick; return the packet that each dock sends."""
        return [station.step(packets) for station, packets in zip(self.stations, heard, strict=True)]
