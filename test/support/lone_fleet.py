"""One rover with an administrator, on Unix time as a real one. The test switches it, and signs its orders."""

from __future__ import annotations

import numpy as np

import swarm_consensus as sc
from swarm_consensus.network.frame import notes_of
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.identities import simulated_key, swarm_of, verifier_of
from swarm_consensus.scenario.placement import placed_roster
from swarm_consensus.systems.operators.order_syntax import order
from swarm_consensus.systems.operators.orders import RULING, packet_of, read_answer
from swarm_consensus.systems.operators.roles import sign

RATE = 10
START_S = 1_800_000_000
OFF_S = 60


def line_world(**changes):
    """Return a world without a log, in which three rovers 3 m apart drive east."""
    starts = {"a": [0, -3], "b": [0, 0], "c": [0, 3]}
    return {
        "file_version": 1,
        "name": "line",
        "bounds_m": [[-5, -8], [40, 8]],
        "radio": {"range_m": 5},
        "control": {"rate_hz": RATE},
        "robots": [{"name": name, "vehicle": "rover", "position_m": start} for name, start in starts.items()],
        "mission": {"behaviour": "go_to", "goals_m": {name: [35, y] for name, (_, y) in starts.items()}},
        "security": {"seal": "group"},
        "operators": [{"name": "admin", "role": "administrator"}],
        "duration_s": 10,
    } | changes


class LoneFleet:
    """`replies` are the robot's answers to the last packet, each with its ruling."""

    def __init__(self, **changes):
        robots = [{"name": "a", "vehicle": "rover", "position_m": [0, 0]}]
        world = line_world(robots=robots, mission={"behaviour": "go_to", "goal_m": [35, 0]}, **changes)
        world["control"] = {"rate_hz": RATE, "starts": "anywhere"}
        self._scenario = sc.Simulation(world).scenario
        self._disks = Disks()
        self._verifier = verifier_of(self._scenario)
        self._tick = START_S * RATE
        self._x = 0.0
        self.replies = []
        self._boot(rejoin=False)

    @property
    def disk(self):
        return self._disks.files[0]

    def _boot(self, rejoin):
        (config,) = agent_configs(self._scenario, placed_roster(self._scenario), rejoin=rejoin)
        self.agent = self._disks.making(Agent)(config)
        self._speed = 0.0
        self.wait(4)  # for its start checks, and for an election

    def power_cycle(self):
        self.wait(0.2)
        self._tick += OFF_S * RATE
        self._boot(rejoin=False)

    def restart(self):
        self.wait(0.2)
        self._boot(rejoin=True)

    def signed(self, action, number=None, key=None):
        swarm = swarm_of(self._scenario)
        key = key or simulated_key(swarm, "operator", "admin")
        return packet_of(sign(key, number or self._tick * 1000 // RATE, order(action), swarm))

    def give(self, action, number=None, key=None):
        packet = self.signed(action, number, key)
        self.send(packet)
        return packet

    def send(self, packet):
        self.replies = []
        self._step((packet,))
        self.wait(1)

    def wait(self, seconds):
        for _ in range(round(seconds * RATE)):
            self._step(())

    def _step(self, packets):
        level, place = np.array([0.0, 0.0, 0.0, 1.0]), np.array([self._x, 0.0, 0.06])
        odometry = Odometry(self._tick, place, level, np.array([self._speed, 0.0, 0.0]), np.zeros(3))
        self._output = self.agent.tick(TickInput(self._tick, odometry, packets))
        self._speed = float(self._output.command.linear[0])
        self._x += self._speed / RATE
        self._tick += 1
        if self._output.frame and (frame := self._verifier.frame(self._output.frame)) is not None:
            self.replies += map(read_answer, notes_of(frame, RULING))

    def reason(self):
        """Return why the robot stands, after checking that it does."""
        self.wait(1)
        assert not self.is_moving()
        return self._output.status.reason

    def is_moving(self):
        before = self._x
        self.wait(1)
        return self._x - before > 0.01
