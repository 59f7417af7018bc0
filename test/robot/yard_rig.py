"""Rovers that each have their own world file and odometry frame, on a perfect radio."""

from __future__ import annotations

import cmath
import math
from dataclasses import dataclass, replace
from typing import Any

import msgspec
import numpy as np
import shapely
from scanned import scan_of

from swarm_consensus.network.replay import MemoryMarks
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.messages import Odometry, Status, TickInput
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.identities import simulated_secrets
from swarm_consensus.scenario.placement import place

RATE = 20  # steps per second; robots with a lower rate skip some
EPOCH = 1000  # s on the shared clock at the first step


def yard(count: int, **changes: Any) -> dict[str, Any]:
    """Return a world in which rovers r0, r1, ... stand 1.5 m apart on a line, and drive 20 m east."""
    return {
        "file_version": 1,
        "name": "yard",
        "bounds_m": [[-3, -5], [25, 12]],
        "radio": {"range_m": 40},
        "robots": [{"name": f"r{i}", "vehicle": "rover", "position_m": [1, 1.5 * i]} for i in range(count)],
        "mission": {"behaviour": "go_to", "goals_m": {f"r{i}": [21, 1.5 * i] for i in range(count)}},
        "duration_s": 9,
    } | changes


@dataclass
class YardRover:
    agent: Agent
    walls: list[shapely.Polygon]
    at: complex  # m, the truth
    heading: float = 0.0
    offset: complex = 0j  # m, error of its odometry
    scans: bool = True
    frame: bytes = b""
    status: Status | None = None

    def step(self, step: int, packets: tuple[bytes, ...]) -> None:
        config, said = self.agent.config, self.at + self.offset
        tick, position = step * config.rate // RATE, np.array([said.real, said.imag, config.vehicle.height])
        turn = np.array([0.0, 0.0, math.sin(self.heading / 2), math.cos(self.heading / 2)])
        seen = TickInput(tick, Odometry(tick, position, turn, np.zeros(3), np.zeros(3)), packets)
        if config.vehicle.scanners and self.scans and tick % 2 == 0:
            scan = scan_of(self.walls, self.at.real, self.at.imag, tick * config.period)
            seen.scans = (replace(scan, position=tuple(position)),)
        output = self.agent.tick(seen)
        self.frame, self.status = output.frame, output.status
        self.at += cmath.rect(output.command.linear[0] * config.period, self.heading)
        self.heading += output.command.yaw_rate * config.period


class Yard:
    def __init__(self) -> None:
        self.rovers: dict[str, YardRover] = {}
        self.extra: tuple[bytes, ...] = ()  # packets that all receive in each step
        self.step = EPOCH * RATE
        self._disks: dict[str, MemoryDisk] = {}

    def start(self, world: dict[str, Any], *names: str, rejoin: bool = False, **changes: Any) -> list[YardRover]:
        """Switch on the named robots of a world, or all. `changes` apply to their configuration."""
        scenario = msgspec.convert(world, Scenario)
        robots = place(scenario, np.random.default_rng(0))
        walls, started = [shapely.Polygon(each.polygon_m) for each in scenario.obstacles], []
        for robot, config in zip(robots, agent_configs(scenario, robots, rejoin=rejoin), strict=True):
            if robot.name in names or not names:
                keys = config.trust and simulated_secrets(config.trust, robot.name, self.step, MemoryMarks())
                agent = Agent(replace(config, **changes), None, keys, self._disks.setdefault(robot.name, MemoryDisk()))
                self.rovers[robot.name] = YardRover(agent, walls, complex(*robot.position[:2]))
                started.append(self.rovers[robot.name])
        return started

    def run(self, seconds: float) -> None:
        for _ in range(round(seconds * RATE)):
            packets = (*[rover.frame for rover in self.rovers.values() if rover.frame], *self.extra)
            for rover in self.rovers.values():
                if self.step % (RATE // rover.agent.config.rate) == 0:
                    rover.step(self.step, packets)
            self.step += 1

    def travel(self, seconds: float) -> dict[str, float]:
        """Run, and return how far each rover has come, m."""
        before = {name: rover.at for name, rover in self.rovers.items()}
        self.run(seconds)
        return {name: abs(rover.at - before[name]) for name, rover in self.rovers.items()}
