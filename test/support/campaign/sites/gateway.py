"""The gateway's client on a computer that is wired to the access points."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

from campaign.sites.plan import GATEWAY
from swarm_consensus.ground_station.client.alarms import Alarm
from swarm_consensus.ground_station.client.swarm_client import SwarmClient
from swarm_consensus.ground_station.play.session import STATUS_PER_S
from swarm_consensus.robot.messages import Status
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.scenario.access_points import access_points_of
from swarm_consensus.scenario.placement import as_placed
from swarm_consensus.simulation.device import Device, Now
from swarm_consensus.systems.operators.public import desk


class WiredGateway(Device):
    """Exchanges packets and statuses only with robots that have coverage, and loses as many as the radio does.

    Attributes
    ----------
    reached
        The indices of the robots and computers that it can hear in this tick.
    is_cut_off
        Whether the access points have no power.
    """

    def __init__(self, loop: TickLoop, seed: int) -> None:
        engine = self._engine = loop.engine
        placed = as_placed(engine.scenario, engine.robots)
        self._loop = loop
        self._rng = Random(f"{seed} gateway")
        self._access_points = access_points_of(placed)
        self.client = SwarmClient(placed, desk(placed, GATEWAY, (), "simulated"), lambda: engine.time)
        self.client.follow_alarms()
        self.reached: list[int] = []
        self.is_cut_off = False
        engine.devices = (*engine.devices, self)

    @property
    def alarms(self) -> list[Alarm]:
        return list(self.client.watch.alarms.values())

    def serves_computers(self) -> bool:
        return True

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        agents = (*self._loop.agents, *self._engine.computers.agents)
        works = [*(now.alive & self._access_points.cover(now.position)), *self._engine.computers.agents]
        self.reached = [] if self.is_cut_off else [index for index, each in enumerate(works) if each]
        for packet, asked in self.client.poll():
            for robot in [each for each in self.reached if asked in (None, each) and self._passes()]:
                if asked is None:
                    heard[robot].append(packet)
                elif (page := agents[robot].answer(packet, now.time)) and self._passes():
                    self.client.take_packet(page)

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        for robot in self.reached:
            if frames[robot] and self._passes():
                self.client.take_packet(frames[robot])

    def take_statuses(self, statuses: Sequence[Status | None]) -> None:
        """Call this after each tick. Nodes publish their status less often."""
        if self._engine.tick % (self._engine.scenario.control.rate_hz // STATUS_PER_S) == 0:
            statuses = (*statuses, *self._engine.computers.statuses)
            for robot in self.reached:
                if statuses[robot] is not None and self._passes():
                    self.client.take_status(self.client.names[robot], statuses[robot])

    def _passes(self) -> bool:
        return self._rng.random() >= self._engine.scenario.radio.loss
