"""Robots with ``starts: anywhere`` on ideal vehicles, which a test switches, carries and cuts off between ticks."""

from __future__ import annotations

import json
import math

import numpy as np

from swarm_consensus.network.frame import FrameError, decode
from swarm_consensus.network.replay import MemoryMarks
from swarm_consensus.network.seal import inside
from swarm_consensus.robot.admission.membership import LEAVE_S
from swarm_consensus.robot.admission.notices import Word, notice_id, replies
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.identities import simulated_notice, simulated_secrets
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse

RATE = 10
START = 1_800_000_000 * RATE  # a real clock: ticks do not fit into 32 bits


def world(count, added=0, **keys):
    """Return a world of rovers r0, r1, ... in rows of ten, which patrol so that they never rest."""
    robots = [
        {"name": f"r{i}", "vehicle": "rover", "position_m": [i % 10 - 4.5, i // 10 - 5.0]} for i in range(count + added)
    ]
    for robot in robots[count:]:
        robot |= {"added": True, "joins_s": 1}
    found = {
        "file_version": 1,
        "name": "days",
        "bounds_m": [[-7, -7], [7, 7]],
        "radio": {"range_m": 25},
        "robots": robots,
        "mission": {"behaviour": "patrol", "points_m": [[-5, 5], [5, 5], [5, -3], [-5, -3]]},
        "control": {"starts": "anywhere", "rate_hz": RATE, "max_age_s": 0.6, "lost_after_s": 2, "absent_after_s": 3},
        "duration_s": 60,
    }
    return found | keys


class ChangingFleet:
    """All robots are off at first. `hears(sender, receiver)` is the radio, besides random loss."""

    def __init__(self, described, loss=0.0, seed=0, make_agent=Agent):
        self.scenario = parse(json.dumps(described), "days")
        self.robots = place(self.scenario, np.random.default_rng(0))
        self.configs = agent_configs(self.scenario, self.robots)
        self.rng, self.loss, self.tick, self._make_agent = np.random.default_rng(seed), loss, START, make_agent
        count = len(self.robots)
        self.positions = np.array([robot.position for robot in self.robots])
        self.headings = np.zeros(count)
        self.offsets = np.zeros((count, 3))  # error of the odometry
        self.disks, self._marks = [MemoryDisk() for _ in range(count)], [MemoryMarks() for _ in range(count)]
        self.agents, self.status, self.sent = {}, {}, {}
        self.travelled = np.zeros(count)
        self.hears = lambda sender, receiver: True
        self._leaving, self._extra, self._epoch = {}, {}, 0

    def switch_on(self, *robots):
        for robot in robots:
            config, self._epoch = self.configs[robot], self._epoch + 1
            name, trust = self.robots[robot].name, config.trust
            secrets = None if trust is None else simulated_secrets(trust, name, self._epoch, self._marks[robot])
            self.agents[robot] = self._make_agent(config, secrets=secrets, disk=self.disks[robot])
        return self

    def cut_power(self, *robots):
        for robot in robots:
            for table in (self.agents, self.status, self._leaving):
                table.pop(robot, None)
        return self

    def shut_down(self, *robots):
        for robot in robots:
            self.agents[robot].leave()
            self._leaving.setdefault(robot, self.tick + LEAVE_S * RATE)
        return self

    def send(self, packet, *robots):
        for robot in robots or self.agents:
            self._extra.setdefault(robot, []).append(packet)

    def say(self, kind, robot, force=False, to=()):
        """Repeat an operator's word for up to 3 s; return the first replies."""
        packet = simulated_notice(self.scenario, Word(self.tick // RATE, f"r{robot}", kind, force))
        return self.ask(packet, to)

    def ask(self, packet, to=()):
        for _ in range(3 * RATE):
            self.send(packet, *to)
            self.step()
            found = {
                outcome
                for sent in self.sent.values()
                for to_whom, outcome in _replies(sent)
                if to_whom == notice_id(packet)
            }
            if found:
                return found
        return set()

    def step(self):
        before, self.sent = self.sent, {}
        for robot, agent in self.agents.items():
            heard = [packet for sender, packet in before.items() if sender != robot and self._passes(sender, robot)]
            output = agent.tick(TickInput(self.tick, self._odometry(robot), (*heard, *self._extra.get(robot, ()))))
            self.status[robot] = output.status
            if output.frame:
                self.sent[robot] = output.frame
            self._drive(robot, output.command)
        self._extra = {}
        self.cut_power(*[r for r, until in self._leaving.items() if self.agents[r].has_left or self.tick >= until])
        self.tick += 1

    def run(self, seconds):
        for _ in range(round(seconds * RATE)):
            self.step()
        return self

    def movers(self, seconds=2.0):
        """Run on, and return the robots that have travelled meanwhile."""
        before = self.travelled.copy()
        self.run(seconds)
        return set(np.flatnonzero(self.travelled - before > 0.05).tolist())

    def _passes(self, sender, receiver):
        return self.hears(sender, receiver) and (not self.loss or self.rng.random() >= self.loss)

    def _odometry(self, robot):
        half = self.headings[robot] / 2
        orientation = np.array([0.0, 0.0, math.sin(half), math.cos(half)])
        return Odometry(self.tick, self.positions[robot] + self.offsets[robot], orientation, np.zeros(3), np.zeros(3))

    def _drive(self, robot, command):
        middle, step = self.headings[robot] + command.yaw_rate / RATE / 2, float(command.linear[0]) / RATE
        self.positions[robot, :2] += (step * math.cos(middle), step * math.sin(middle))
        self.headings[robot] += command.yaw_rate / RATE
        self.travelled[robot] += abs(step) if np.any(self.status[robot].velocity) else 0.0


def _replies(packet):
    try:
        return replies(decode(inside(packet)))
    except FrameError:
        return []
