"""Simulated ground stations: each repeats one signed request until a robot in its range returns a final ruling.

A station is not a swarm member. It has a lossless link in both directions to the robots that the world file names. A
reply is final if the log has ruled on the request; any other reply is provisional.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from swarm_consensus.network.frame import notes_of
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.scenario import CommandSpec, Scenario
from swarm_consensus.scenario.identities import simulated_key, swarm_of, verifier_of
from swarm_consensus.scenario.roster import members, robot_names
from swarm_consensus.simulation.device import Device, Now, Site
from swarm_consensus.systems.operators.attackers import Attackers
from swarm_consensus.systems.operators.orders import RULING, packet_of, read_answer
from swarm_consensus.systems.operators.roles import Ruling, sign
from swarm_consensus.systems.operators.scripted import body_of, expiries

AGAIN_S = 0.5  # retransmission interval


@dataclass(frozen=True, slots=True)
class StationReply:
    """A robot's reply to a scripted command."""

    command: int  # index in the scenario's commands
    robot: int
    ruling: Ruling


class GroundStations(Device):
    """One ground station for each scripted command of a scenario."""

    def __init__(self, scenario: Scenario) -> None:
        self._replies: tuple[StationReply, ...] = ()
        numbers: Counter[str] = Counter()
        self._stations = []
        for place, command in sorted(enumerate(scenario.commands), key=lambda pair: pair[1].at_s):
            numbers[command.operator] += 1  # numbered in time order, as the operator would
            self._stations.append(_Station(scenario, place, command, numbers[command.operator]))

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        """Append the requests to the packets that each robot receives."""
        for station in self._stations:
            if station.speaks(now.tick):
                for robot in station.reach:
                    if now.alive[robot]:
                        heard[robot].append(station.packet)

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        """Collect the robots' replies."""
        self._replies = tuple([reply for station in self._stations for reply in station.listen(now.tick, frames)])

    def seen(self) -> Mapping[str, Any]:
        """Return this tick's replies."""
        return {"observations": self._replies}


class _Station:
    def __init__(self, scenario: Scenario, place: int, command: CommandSpec, number: int) -> None:
        rate, names, swarm = scenario.control.rate_hz, robot_names(scenario), swarm_of(scenario)
        key = simulated_key(swarm, "operator", command.operator)
        self.reach = [
            i for i, name in enumerate(names) if any(name in members(each, names) for each in command.heard_by)
        ]
        self.packet = packet_of(sign(key, number, body_of(command, names, swarm, expiries(scenario)), swarm))
        self._place, self._author, self._number = place, key.public.raw, number
        self._from, self._again = round(command.at_s * rate), max(1, round(AGAIN_S * rate))
        self._until = None if command.until_s is None else round(command.until_s * rate)
        self._answered = False
        self._verifier: FrameVerifier = verifier_of(scenario)

    def speaks(self, tick: int) -> bool:
        """Return whether the station transmits in this tick."""
        return self._listens(tick) and (tick - self._from) % self._again == 0

    def _listens(self, tick: int) -> bool:
        return not self._answered and tick >= self._from and (self._until is None or tick < self._until)

    def listen(self, tick: int, packets: Sequence[bytes | None]) -> list[StationReply]:
        """Return the replies to this station's request in the frames of the robots in range."""
        if not self._listens(tick):
            return []
        found = []
        for robot in self.reach:
            packet = packets[robot]
            frame = None if packet is None else self._verifier.frame(packet)
            for note in [] if frame is None else notes_of(frame, RULING):
                answer = read_answer(note)
                if answer is not None and (answer[0].author, answer[0].number) == (self._author, self._number):
                    found.append(StationReply(self._place, robot, answer[1]))
                    self._answered = self._answered or answer[1].index > 0
        return found


def devices(site: Site) -> Iterator[Device]:
    """Yield the scenario's ground stations and attackers."""
    if site.scenario.commands:
        yield GroundStations(site.scenario)
    if site.scenario.attackers:
        yield Attackers(site.scenario, site.robots, site.rngs["strangers"])
