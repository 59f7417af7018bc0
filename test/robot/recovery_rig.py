"""A simulation whose odometry a test can falsify, with the ground truth and the statuses of every tick."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace

import numpy as np

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, Status
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

RATE = 20
Place = tuple[float, float]


def world(
    vehicle: str,
    trips: Mapping[Place, Place],
    walls: Sequence[object] = (),
    localisation: float = 0.0,
    meeting: Place | None = None,
    *,
    radio: float = 30.0,
) -> Scenario:
    """Return a world of robots r0, r1, ... that go from start to goal, or gather at a `meeting` point."""
    robots = ", ".join(f"{{name: r{i}, vehicle: base, position_m: {list(start)}}}" for i, start in enumerate(trips))
    goals = ", ".join(f"r{i}: {list(goal)}" for i, goal in enumerate(trips.values()))
    mission = (
        f"behaviour: rendezvous, goal_m: {list(meeting)}" if meeting else f"behaviour: go_to, goals_m: {{{goals}}}"
    )
    text = f"""
file_version: 1
name: recovery
duration_s: 600
bounds_m: [[-7, -5], [9, 5]]
radio: {{range_m: {radio}}}
obstacles: [{", ".join(f"{{polygon_m: {wall}}}" for wall in walls)}]
vehicles: {{base: {{kind: rover, like: {vehicle}, localisation_m: [{localisation}, 0]}}}}
robots: [{robots}]
mission: {{{mission}}}
"""
    return parse(text, "recovery")


class Rig:
    def __init__(self, scenario: Scenario, seed: int = 0) -> None:
        rng = np.random.default_rng(seed)
        robots = place(scenario, rng)
        self.world = KinematicWorld(scenario, robots)
        self.simulation = Engine(scenario, robots, self.world, rng)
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

    @property
    def arrived(self) -> bool:
        return all(status.reason is Reason.ARRIVED for status in self.statuses[-1])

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
