"""Simulated doors and their executor. No sensor keeps a door from closing.

Requests and answers may be lost. The executor is wired to the access points, if there are any.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import msgspec

from swarm_consensus.errors import try_decode
from swarm_consensus.network.frame import notes_of
from swarm_consensus.network.kinds import DOOR
from swarm_consensus.robot.devices import EXECUTOR
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.access_points import access_points_of
from swarm_consensus.scenario.identities import verifier_of, voice_of
from swarm_consensus.simulation.device import Now, Site, SiteDevice
from swarm_consensus.systems.zones.doors import TOPIC, DoorAction, DoorResult
from swarm_consensus.systems.zones.schema import DoorSpec

_decoder = msgspec.msgpack.Decoder(DoorAction)


@dataclass(frozen=True, slots=True)
class ShutDoor:
    """A door that is not fully open in this tick."""

    zone: str


class SimulatedDoor:
    def __init__(self, spec: DoorSpec) -> None:
        self._spec = spec
        self._last = DoorAction(spec.zone, "close", 0)  # the request with the highest token
        self.opening = 0.0  # from 0, shut, to 1, open
        self.is_jammed = False  # apart from the jams of the world file; a caller may set it

    @property
    def is_told_to_open(self) -> bool:
        return self._last.action == "open"

    def move(self, time: float, period: float) -> None:
        if not (self.is_jammed or any(jam.from_s <= time < (jam.until_s or math.inf) for jam in self._spec.jams)):
            step = period / self._spec.opens_s
            self.opening = min(self.opening + step, 1.0) if self.is_told_to_open else max(self.opening - step, 0.0)

    def request(self, action: DoorAction) -> bool:
        """Obey a request unless it is outdated, and return whether it has taken effect."""
        if action.token < self._last.token:
            return False
        self._last = action
        return action.action == "close" or self.opening == 1.0


class DoorExecutor(SiteDevice):
    def __init__(self, site: Site) -> None:
        scenario = site.scenario
        self.doors: dict[str, SimulatedDoor] = {}
        self.follow_site(scenario)
        self._verifier = verifier_of(scenario)
        self._voice = voice_of(scenario, EXECUTOR)
        self._rng = site.rngs["answers"]
        self._loss = scenario.radio.loss
        self._access_points = access_points_of(scenario)
        self._period = 1.0 / scenario.control.rate_hz
        self._answers: list[tuple[int, DoorResult]] = []  # for the next tick, each with its robot

    def follow_site(self, world: Scenario) -> None:
        specs = {spec.zone: spec for spec in world.doors}
        self._polygons = {zone.name: zone.polygon_m for zone in world.zones if zone.door}
        added = {name: SimulatedDoor(specs.get(name, DoorSpec(name))) for name in self._polygons}
        self.doors = {name: self.doors.get(name, door) for name, door in added.items()}

    def _shut(self) -> list[str]:
        return [name for name, door in self.doors.items() if door.opening < 1.0]

    def solids(self) -> Sequence[Sequence[Sequence[float]]]:
        return [self._polygons[name] for name in self._shut()]

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        for robot, answer in self._answers:
            if self._rng.random() >= self._loss:
                heard[robot].append(self._voice(DOOR + msgspec.msgpack.encode(answer)))

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        self._answers = []
        for robot, packet in enumerate(frames):
            is_received = packet and TOPIC.encode() in packet and self._is_covered(now, robot)
            frame = self._verifier.frame(packet) if packet and is_received else None
            for message in [] if frame is None else notes_of(frame, TOPIC):
                action = try_decode(_decoder, message.words)
                if action is None or action.door not in self.doors or self._rng.random() < self._loss:
                    continue
                if self.doors[action.door].request(action):
                    self._answers.append((robot, DoorResult(action.key)))
        for door in self.doors.values():
            door.move(now.time, self._period)

    def _is_covered(self, now: Now, robot: int) -> bool:
        return self._access_points is None or bool(self._access_points.cover(now.position[robot : robot + 1])[0])

    def seen(self) -> Mapping[str, Any]:
        return {"observations": tuple(map(ShutDoor, self._shut()))}
