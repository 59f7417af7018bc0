"""The cameras of a simulation. The MAVLink driver triggers that of a simulated autopilot; any other never fails."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import msgspec

from swarm_consensus.errors import try_decode
from swarm_consensus.network.frame import notes_of
from swarm_consensus.robot.devices import EXECUTOR
from swarm_consensus.scenario.identities import verifier_of, voice_of
from swarm_consensus.simulation.device import Device, Now, Site
from swarm_consensus.systems.tasks.model.actions import TRIGGER_NOTE, Exposure, pack_reply

_WANTED = TRIGGER_NOTE.encode()
_decoder = msgspec.msgpack.Decoder(int)


@dataclass(frozen=True, slots=True)
class TruePicture:
    """A picture that a camera has really taken in this tick."""

    robot: int


class SimulatedCameras(Device):
    """They stand in for the topics ``task/trigger`` and ``task/picture``, so nothing is lost on the way."""

    def __init__(self, site: Site) -> None:
        self._verifier = verifier_of(site.scenario)
        self._voice = voice_of(site.scenario, EXECUTOR)
        self._replies: list[tuple[int, Exposure]] = []  # for the next tick, each with its robot
        self._counts: dict[int, int] = {}  # by robot, the pictures of its autopilot so far
        self._taken: list[TruePicture] = []  # in this tick

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        for robot, drone in now.drones.items():
            for each in () if drone.pilot is None else drone.pilot.camera.confirmed():
                self._replies.append((robot, Exposure(each.number, each.latitude, each.longitude, each.altitude)))
        for robot, reply in self._replies:
            heard[robot].append(self._voice(pack_reply(reply)))
        self._replies = []

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        self._taken = []
        for robot, drone in now.drones.items():
            if drone.firmware.pictures > self._counts.get(robot, 0):
                self._counts[robot] = drone.firmware.pictures
                self._taken.append(TruePicture(robot))
        for robot, packet in enumerate(frames):
            frame = self._verifier.frame(packet) if packet and _WANTED in packet else None
            for note in [] if frame is None else notes_of(frame, TRIGGER_NOTE):
                if (number := try_decode(_decoder, note.words)) is not None:
                    self._trigger(now, robot, number)

    def _trigger(self, now: Now, robot: int, number: int) -> None:
        if robot not in now.drones:
            self._replies.append((robot, Exposure(number)))
            self._taken.append(TruePicture(robot))
        elif (pilot := now.drones[robot].pilot) is not None:
            pilot.camera.trigger(number, now.time)

    def seen(self) -> Mapping[str, Any]:
        return {"observations": tuple(self._taken)}
