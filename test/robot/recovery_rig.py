"""A simulation whose odometry a test can falsify, with the ground truth and the statuses of every tick."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

import numpy as np

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.state import Odometry, Status
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Simulation
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

RATE = 20


class Rig:
    def __init__(self, scenario: Scenario, seed: int = 0) -> None:
        rng = np.random.default_rng(seed)
        robots = place(scenario, rng)
        self.world = KinematicWorld(scenario, robots)
        self.simulation = Simulation(scenario, robots, self.world, rng)
        self.agents = [Agent(config) for config in agent_configs(scenario, robots)]
        self.errors = np.zeros((len(robots), 3))  # m, added to the measured positions
        self.sense: Callable[[int, Odometry], Odometry] = lambda _, odometry: odometry
        self.held = False  # an obstacle keeps the first robot from moving
        self.statuses: list[list[Status]] = []  # by tick and robot
        self.commands: list[tuple[float, float]] = []  # of the first robot: m/s and rad/s

    @property
    def places(self) -> np.ndarray:
        """The true positions, (n, 2) m."""
        return self.world.truth().position[:, :2]

    def run(self, seconds: float, until: Callable[[], bool] = lambda: False) -> bool:
        """Run for some time, or until a condition holds; return whether it does."""
        for _ in range(round(seconds * RATE)):
            outputs = []
            for robot, (agent, given) in enumerate(zip(self.agents, self.simulation.begin(), strict=True)):
                seen = replace(given.odometry, position=given.odometry.position + self.errors[robot])
                outputs.append(agent.tick(replace(given, odometry=self.sense(robot, seen))))
            self.statuses.append([output.status for output in outputs])
            self.commands.append((float(outputs[0].command.linear[0]), outputs[0].command.yaw_rate))
            self.simulation.finish([None, *outputs[1:]] if self.held else outputs)
            if until():
                return True
        return False
