"""Simulated charging docks, which supply power only for a valid fencing token.

A dock sees the true positions of all robots, running or not. It powers a running robot on it that presents a token for
one of its slots, unless it has seen a higher token for that slot. It stores the highest token before it supplies power,
on a disk that survives its crashes. A self-arbitrating dock (`Station`) accepts only the current holder's token.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from itertools import zip_longest
from typing import Any

import msgspec
import numpy as np
from numpy.typing import NDArray

from swarm_consensus.agreement.claim import NOBODY, Arbiter, Held
from swarm_consensus.agreement.lease import LeaseSettings, TokenGate
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame import Frame, notes_of
from swarm_consensus.robot.devices import Voice, dock_device, plain
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import verifier_of, voice_of
from swarm_consensus.simulation.device import Device, Now, SiteDevice
from swarm_consensus.systems.charging.charging_task import TOPIC, Token
from swarm_consensus.systems.charging.configuration import claims_of
from swarm_consensus.systems.charging.dock_claims import CLAIM, pack_answer, read_note
from swarm_consensus.systems.charging.schema import Dock
from swarm_consensus.utilities.arrays import Array

_decoder = msgspec.msgpack.Decoder(Token)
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
    """All self-arbitrating docks of a scenario.

    Each dock has its own clock, which starts at power-on, and a disk that survives its crashes.
    """

    def __init__(self, scenario: Scenario) -> None:
        config = claims_of(scenario)
        self.stations: list[Station] = []
        for number, dock in enumerate(scenario.docks if config is not None else ()):
            assert config is not None
            voice = voice_of(scenario, dock_device(dock.name))
            self.stations.append(Station(number, dock.places, config.lease, verifier_of(scenario), voice))
        places = [[*dock.position_m, HEIGHT] for dock in scenario.docks[: len(self.stations)]]
        self.antennas = np.array(places, dtype=float).reshape(-1, 3)

    def answer(self, heard: Sequence[Sequence[bytes]]) -> list[bytes | None]:
        """Advance one tick; return the packet that each dock sends."""
        return [station.step(packets) for station, packets in zip(self.stations, heard, strict=True)]


@dataclass(frozen=True, slots=True)
class DockView:
    """What a dock observed in one tick."""

    on: frozenset[int]  # robots on the dock, including failed ones
    charged: tuple[Token, ...] = ()  # tokens that were accepted
    who: tuple[int, ...] = ()  # robots that received power
    stale: int = 0  # accepted tokens that are lower than an earlier token for the same slot
    refused: tuple[int, ...] = ()  # robots that presented a token and got no power
    held: tuple[tuple[int, int], ...] = ()  # robot and version of each claim, if the dock arbitrates


class TokenDisk:
    """A dock's persistent state: the highest token of each slot."""

    def __init__(self) -> None:
        self.highest: dict[int, int] = {}

    def save(self, place: int, token: int) -> None:
        """Store a token durably."""
        self.highest[place] = token


@dataclass(slots=True)
class _DockStation:
    """One dock with its persistent and volatile state."""

    dock: Dock
    arbiter: Station | None = None  # None if tokens come from the log
    disk: TokenDisk = field(default_factory=TokenDisk)
    gates: list[TokenGate] = field(default_factory=list)
    seen: dict[int, int] = field(default_factory=dict)  # by slot: highest token or version, for the evaluator

    def start(self) -> None:
        """Boot from the stored state."""
        self.gates = [TokenGate(self.disk.highest.get(place, 0)) for place in range(self.dock.places)]

    def admits(self, token: Token) -> bool:
        """Return whether a token is valid; a new highest token is stored first."""
        if self.arbiter is not None:
            return self.arbiter.admits(token.place, token.token)
        gate = self.gates[token.place]
        before = gate.highest
        if not gate.admits(token.token):
            return False
        if gate.highest > before:
            self.disk.save(token.place, gate.highest)
        return True


class Docks(SiteDevice):
    """All docks of a world. `ears` verifies frames; `arbiters` is empty if tokens come from the log."""

    def __init__(
        self, docks: Sequence[Dock], robots: int, ears: FrameVerifier, arbiters: Sequence[Station] = ()
    ) -> None:
        self._verifier = ears
        self.power: Array = np.zeros(robots)
        self._views: tuple[DockView, ...] = ()
        self._stations = [_DockStation(dock, arbiter) for dock, arbiter in zip_longest(docks, arbiters)]
        for station in self._stations:
            station.start()

    def follow_site(self, world: Scenario) -> None:
        """A dock that remains keeps its fencing tokens."""
        known = {station.dock.name: station for station in self._stations}
        self._stations = [known.get(dock.name) or _DockStation(dock, None) for dock in world.docks]
        for station, dock in zip(self._stations, world.docks, strict=True):
            if dock.name not in known or station.dock != dock:
                station.dock = dock
                station.start()

    @property
    def stored(self) -> dict[str, dict[int, int]]:
        """Each dock's stored highest token, by slot."""
        return {station.dock.name: dict(station.disk.highest) for station in self._stations}

    def restart(self, dock: int) -> None:
        """Crash and reboot a dock, which keeps only its stored state."""
        station = self._stations[dock]
        station.start()
        if station.arbiter is not None:
            station.arbiter.start()

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        """Decide which robots receive power in this tick."""
        self._views = self.look(frames, now.position, now.alive)

    def seen(self) -> Mapping[str, Any]:
        """Return what each dock observed."""
        return {"observations": self._views}

    def look(self, frames: Sequence[bytes | None], position: Array, alive: NDArray[np.bool_]) -> tuple[DockView, ...]:
        """Decide which robots receive power, and return what each dock observed.

        `frames` holds each robot's frame, which a dock receives without loss at this distance. `position` is the ground
        truth, (n, 3) m, and `alive` has shape (n,).
        """
        self.power = np.zeros(len(position))
        decoded = [self._verifier.frame(packet) if packet is not None else None for packet in frames]
        shown = [token_in(frame) if alive[i] else None for i, frame in enumerate(decoded)]
        return tuple(self._see(number, station, shown, position) for number, station in enumerate(self._stations))

    def _see(self, number: int, station: _DockStation, shown: Sequence[Token | None], position: Array) -> DockView:
        dock = station.dock
        away = np.hypot(position[:, 0] - dock.position_m[0], position[:, 1] - dock.position_m[1])
        on = np.flatnonzero(away <= dock.reach_m).tolist()
        asking = [(token, robot) for robot in on if (token := shown[robot]) is not None and token.dock == number]
        asking.sort(key=lambda pair: (-pair[0].token, pair[1]))  # the newer token for a slot wins
        for place, version in enumerate(() if station.arbiter is None else station.arbiter.versions):
            station.seen[place] = max(version, station.seen.get(place, 0))
        served: dict[int, tuple[Token, int]] = {}
        stale, refused = 0, []
        for token, robot in asking:
            known = token.place < dock.places
            if not known or token.place in served or not station.admits(token):
                refused.append(robot)
                continue
            stale += token.token < station.seen.get(token.place, 0)
            station.seen[token.place] = max(token.token, station.seen.get(token.place, 0))
            served[token.place] = (token, robot)
            self.power[robot] = dock.power_w
        tokens, robots = tuple(t for t, _ in served.values()), tuple(r for _, r in served.values())
        held = () if station.arbiter is None else station.arbiter.held
        return DockView(frozenset(on), tokens, robots, stale, tuple(refused), held)


def token_in(frame: Frame | None) -> Token | None:
    """Return the token in a frame, or None."""
    try:
        notes = [] if frame is None else notes_of(frame, TOPIC)
        return _decoder.decode(notes[0].words) if notes else None
    except UNREADABLE:
        return None
