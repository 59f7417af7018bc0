"""A differential drive with an acceleration limit, which knows nothing of the model that its robot assumes."""

from __future__ import annotations

import math
from collections.abc import Callable

import numpy as np

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import STOP, ExternalInput, Odometry, Status, TickInput


class Cart:
    """Starts at the robot's start, facing east. `position` is the truth, x + iy in m; `acceleration` is in m/s^2."""

    def __init__(self, agent: Agent, acceleration: float = 3.0) -> None:
        self.agent = agent
        self.position = complex(*agent.config.start[:2])
        self.heading = self.speed = self.turn = self.travelled = self.fastest = 0.0
        self.error = 0j  # m, of the odometry
        self.deviation = 0.0  # m, which the odometry reports
        self.external: ExternalInput | None = None
        self.is_driven = True  # False: the node has died, and the base keeps its last command for `silence_s`
        self.status: Status
        self._acceleration = acceleration
        self._command = STOP
        self._tick = self._told = 1

    def run(self, seconds: float, until: Callable[[], object] = lambda: False) -> bool:
        """Run for some time, or until a condition holds; return whether it does."""
        for _ in range(round(seconds * self.agent.config.rate)):
            self._step()
            if until():
                return True
        return False

    def _step(self) -> None:
        config = self.agent.config
        if self.is_driven:
            output = self.agent.tick(TickInput(self._tick, self._odometry(), (), external=self.external))
            self.status, self._command, self._told = output.status, output.command, self._tick
        elif (self._tick - self._told) * config.period > config.vehicle.silence:
            self._command = STOP
        most = self._acceleration * config.period
        self.speed += min(max(float(self._command.linear[0]) - self.speed, -most), most)
        self.turn = self._command.yaw_rate
        self.heading += self.turn * config.period
        self.position += self.speed * config.period * complex(math.cos(self.heading), math.sin(self.heading))
        self.travelled += abs(self.speed) * config.period
        self.fastest = max(self.fastest, abs(self.speed))
        self._tick += 1

    def _odometry(self) -> Odometry:
        seen = self.position + self.error
        return Odometry(
            tick=self._tick,
            position=np.array([seen.real, seen.imag, 0.0]),
            orientation=np.array([0.0, 0.0, math.sin(self.heading / 2.0), math.cos(self.heading / 2.0)]),
            velocity=np.array([self.speed, 0.0, 0.0]),
            angular_velocity=np.array([0.0, 0.0, self.turn]),
            deviation=self.deviation,
        )
