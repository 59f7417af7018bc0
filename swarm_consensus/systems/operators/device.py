"""Simulated ground stations, which repeat a signed request until a robot returns a final ruling, and attackers.

A station is not a swarm member. It has a lossless link in both directions to the robots that the world file names. A
reply is final if the log has ruled on the request; any other reply is provisional.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from swarm_consensus.agreement.claim import Held
from swarm_consensus.agreement.machines import JOBS
from swarm_consensus.agreement.trigger import JobRuling, pack_ruling
from swarm_consensus.network.frame import COMPACT, MTU, Frame, FrameError, decode, encode, notes_of
from swarm_consensus.network.seal import HEADER, Kind, Sealer, by_group, by_identity, inside, with_other
from swarm_consensus.robot.devices import plain, voice
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import simulated_key, swarm_of, verifier_of
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import members, robot_names
from swarm_consensus.simulation.device import Device, Now
from swarm_consensus.systems.charging.dock_claims import CLAIM, pack_answer, read_note
from swarm_consensus.systems.jobs.worker import read_effort
from swarm_consensus.systems.operators.orders import RULING, packet_of, read_answer
from swarm_consensus.systems.operators.roles import ONCE, Body, Ruling, sign
from swarm_consensus.systems.operators.schema import Attacker, CommandSpec
from swarm_consensus.systems.operators.scripted import scripted_body
from swarm_consensus.utilities.arrays import Array

MEMORY = 2000  # packets that each attacker stores
FAR = 4.0  # m, position error of a forged beacon
AGAIN_S = 0.5  # retransmission interval


class Attackers(Device):
    """All attackers of a scenario.

    They are radios without a swarm key that replay, alter or forge the packets they record. Every robot in range
    receives their packets without loss and before any other packet of the tick, which is the worst case for the swarm.
    All random draws derive from the seed.
    """

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], rng: np.random.Generator) -> None:
        self._radios = [_Radio(scenario, each, len(robots), rng) for each in scenario.attackers]

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        """Record the frames that robots send."""
        for radio in self._radios:
            radio.listen(frames, now.position)

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        """Prepend the attackers' packets to those that each robot receives."""
        for radio in self._radios:
            packets = radio.speak(now.time, now.tick)
            for robot in np.flatnonzero(radio.reaches(now.position) & now.alive).tolist() if packets else ():
                heard[robot][:0] = packets


class _Radio:
    def __init__(self, scenario: Scenario, attacker: Attacker, count: int, rng: np.random.Generator) -> None:
        self._attacker, self._count, self._rng = attacker, count, rng
        self._range = scenario.radio.range_m if attacker.range_m is None else attacker.range_m
        self._place = np.array([*attacker.position_m, 0.0][:3])
        self._kept: deque[bytes] = deque(maxlen=MEMORY)
        self._newest: dict[int, bytes] = {}  # by sender
        security = scenario.security
        kind: Kind = "group" if security is not None and security.seal == "group" else "identity"
        self._sealed = security is not None and security.seal != "none"
        key, swarm = simulated_key(swarm_of(scenario), "stranger", attacker.name), swarm_of(scenario)
        self._prove = by_identity(key, swarm) if kind == "identity" else by_group(key.public.raw, swarm)
        self._voice = voice(key, swarm) if self._sealed else plain
        self._sealers = [Sealer(sender, 2**31, kind, self._prove) for sender in range(min(count + 1, 256))]
        self._attacks: dict[str, Callable[[int], bytes | None]] = {
            "replay": self._replay,
            "garbage": self._garbage,
            "alter": self._alter,
            "forge": self._forge,
            "done": self._done,
            "grant": self._grant,
        }

    def reaches(self, position: Array) -> NDArray[np.bool_]:
        """Return a mask of the robots in range, (n,)."""
        return np.asarray(np.linalg.norm(position - self._place, axis=1) <= self._range)

    def listen(self, packets: Sequence[bytes | None], position: Array) -> None:
        for robot in np.flatnonzero(self.reaches(position)).tolist():
            packet = packets[robot]
            if packet:
                self._kept.append(packet)
                self._newest[robot] = packet

    def speak(self, time: float, tick: int) -> list[bytes]:
        attacker = self._attacker
        until = np.inf if attacker.until_s is None else attacker.until_s
        if not attacker.from_s <= time < until:
            return []
        found = [self._attacks[attack](tick) for attack in attacker.does for _ in range(attacker.packets)]
        return [packet for packet in found if packet is not None]

    def _replay(self, _: int) -> bytes | None:
        """Return a random recorded packet; its original sender receives it too."""
        return self._kept[int(self._rng.integers(len(self._kept)))] if self._kept else None

    def _garbage(self, _: int) -> bytes:
        """Return noise, which may start with a valid header, or a truncated recorded packet."""
        noise = self._rng.bytes(int(self._rng.integers(1, MTU + 100)))
        match int(self._rng.integers(4)):
            case 0:
                return noise
            case 1:
                return b"SS\x01\x01" + noise
            case 2:
                return b"SC\x01" + noise
        kept = self._replay(0)
        return noise if kept is None else kept[: int(self._rng.integers(len(kept)))]

    def _alter(self, tick: int) -> bytes | None:
        """Return a robot's latest frame with another position and the original authentication tag."""
        packet = self._random_latest()
        frame = None if packet is None else self._moved(packet, tick)
        if packet is None or frame is None:
            return None
        if not self._sealed:
            return frame
        proof = packet[HEADER + len(inside(packet)) :]
        return with_other(packet, frame, lambda _: proof)

    def _forge(self, tick: int) -> bytes | None:
        """Return a beacon in a robot's name, authenticated with the attacker's key if frames are authenticated."""
        packet = self._random_latest()
        frame = None if packet is None else self._moved(packet, tick)
        if frame is None:
            return None
        sender = decode(frame).sender if self._rng.random() < 0.9 else self._count  # or a nonexistent robot
        return self._sealers[min(sender, 255)].seal(frame) if self._sealed else frame

    def _done(self, _: int) -> bytes | None:
        """Impersonate the executor and report that the job a robot is attempting is already done."""
        for frame in self._newest_frames():
            for effort in map(read_effort, notes_of(frame, JOBS)):
                if effort is not None:
                    what = effort.attempt
                    return self._voice(pack_ruling(JobRuling(effort.job, what.robot, what.token, "done", what.number)))
        return None

    def _grant(self, _: int) -> bytes | None:
        """Impersonate a dock and grant the claim of a randomly chosen robot."""
        asked = []
        for frame in self._newest_frames():
            asked += [found for found in map(read_note, notes_of(frame, CLAIM)) if found is not None]
        if not asked:
            return None
        dock, what = asked[int(self._rng.integers(len(asked)))]
        free = (Held(),) * what.place
        return self._voice(pack_answer(dock, (*free, Held(what.version + 1, what.asked, what.robot))))

    def _newest_frames(self) -> Iterator[Frame]:
        """Yield the last frame that was heard from each robot, if it can be decoded."""
        for robot in sorted(self._newest):
            try:
                frame = decode(inside(self._newest[robot]))
            except FrameError:
                continue
            yield frame

    def _random_latest(self) -> bytes | None:
        if not self._newest:
            return None
        return self._newest[sorted(self._newest)[int(self._rng.integers(len(self._newest)))]]

    def _moved(self, packet: bytes, tick: int) -> bytes | None:
        """Return the newest frame that a robot could have sent, with a false position."""
        try:
            frame: Frame = decode(inside(packet))
        except FrameError:
            return None
        x, y, z = frame.position
        turn = self._rng.random() * 2 * np.pi
        place = (x + FAR * float(np.cos(turn)), y + FAR * float(np.sin(turn)), z)
        # the sequence number is ahead, so a receiver that accepts it rejects the genuine frames
        return encode(replace(frame, tick=tick + 2, sequence=tick + 2, position=place, messages=()), COMPACT)


@dataclass(frozen=True, slots=True)
class StationReply:
    """A robot's reply to a scripted command."""

    command: int  # index in the scenario's commands
    robot: int
    ruling: Ruling


class GroundStations(Device):
    """One ground station for each scripted command of a scenario, and for each order that a program sends.

    A request is numbered when it is first sent, and a later one replaces it. An order in `ONCE` is not replaced: it
    waits for the operator's earlier ones to the same robots, and is signed again if another request has overtaken it.
    """

    def __init__(self, scenario: Scenario) -> None:
        self._scenario, self._numbers = scenario, Counter[str]()
        self._replies: tuple[StationReply, ...] = ()
        self._stations: list[SimulatedStation] = []  # without a final ruling
        for place, command in sorted(enumerate(scenario.commands), key=lambda pair: pair[1].at_s):
            self.send(command, scripted_body(command, scenario), place)

    def send(self, command: CommandSpec, body: Body, place: int | None = None) -> SimulatedStation:
        """Add a station that sends `body` as `command` says. `place` is the index of a scripted command."""
        self._stations.append(SimulatedStation(self._scenario, place, command, body))
        return self._stations[-1]

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        """Append the requests to the packets that each robot receives."""
        busy = set()
        for station in [each for each in self._stations if each.is_due(now.tick)]:
            operator = station.command.operator
            if station.command.order in ONCE:
                if (operator, station.reach) in busy:
                    continue
                busy.add((operator, station.reach))
            if not station.number:
                self._numbers[operator] += 1
                station.sign(self._numbers[operator], now.tick)
            for robot in station.reach if station.speaks(now.tick) else ():
                if now.alive[robot]:
                    heard[robot].append(station.packet)

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        """Collect the robots' replies."""
        self._replies = tuple([reply for station in self._stations for reply in station.listen(now.tick, frames)])
        self._stations = [station for station in self._stations if station.ruling is None]

    def seen(self) -> Mapping[str, Any]:
        """Return this tick's replies."""
        return {"observations": self._replies}


class SimulatedStation:
    """Repeats one request. `ruling` is the log's, once a robot has sent it."""

    def __init__(self, scenario: Scenario, place: int | None, command: CommandSpec, body: Body) -> None:
        rate, names = scenario.control.rate_hz, robot_names(scenario)
        hearing = {name for label in command.heard_by for name in members(label, names)}
        self.reach = tuple([robot for robot, name in enumerate(names) if name in hearing])
        self.command, self.number, self.packet = command, 0, b""
        self.ruling: Ruling | None = None
        self._scenario, self._place, self._body = scenario, place, body
        self._from, self._again = round(command.at_s * rate), max(1, round(AGAIN_S * rate))
        self._until = None if command.until_s is None else round(command.until_s * rate)

    def sign(self, number: int, tick: int) -> None:
        """Sign the request, which is sent from this tick on."""
        swarm = swarm_of(self._scenario)
        key = simulated_key(swarm, "operator", self.command.operator)
        self.packet, self.number = packet_of(sign(key, number, self._body, swarm)), number
        self._author, self._from = key.public.raw, tick
        self._verifier: FrameVerifier = verifier_of(self._scenario)

    def is_due(self, tick: int) -> bool:
        return tick >= self._from and (self._until is None or tick < self._until)

    def speaks(self, tick: int) -> bool:
        return (tick - self._from) % self._again == 0

    def listen(self, tick: int, packets: Sequence[bytes | None]) -> list[StationReply]:
        """Return the replies to a scripted request in the frames of the robots in range."""
        found, asked = [], self.number
        for robot in self.reach if asked and self.is_due(tick) else ():
            packet = packets[robot]
            frame = None if packet is None else self._verifier.frame(packet)
            for answer, ruling in filter(None, map(read_answer, [] if frame is None else notes_of(frame, RULING))):
                if (answer.author, answer.number) != (self._author, asked):
                    continue
                found += [] if self._place is None else [StationReply(self._place, robot, ruling)]
                if ruling.index:
                    self.ruling = ruling
                elif answer.newest > asked and self.command.order in ONCE:
                    self.number = 0
        return found
