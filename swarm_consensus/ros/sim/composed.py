"""Runs all robots' nodes in the simulator's process and event loop. They still communicate over DDS."""

from __future__ import annotations

from collections.abc import Callable

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.ros.executor import EventLoop
from swarm_consensus.ros.robot.robot_node import RobotNode
from swarm_consensus.ros.robot.robot_parameters import Pace
from swarm_consensus.ros.sim.process_manager import ProcessManager
from swarm_consensus.ros.sim.simulated_robot import simulated_node
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.simulation.engine import Engine


class Composed(ProcessManager):
    """Manages nodes in this process; tests pass baselines and mutants as `make_agent`."""

    def __init__(
        self,
        simulation: Engine,
        loop: EventLoop,
        pace: Pace,
        make_agent: Callable[[AgentConfig], Agent] = Agent,
        wipe: Callable[[int], None] = lambda _: None,
    ) -> None:
        scenario, robots = simulation.scenario, simulation.robots
        self._config = {rejoin: agent_configs(scenario, robots, rejoin=rejoin) for rejoin in (False, True)}
        self._loop = loop
        self._pace = pace
        self.direct = pace == "lockstep"
        self._make_agent, self._wipe = make_agent, wipe
        self._nodes: dict[int, RobotNode] = {}

    def start(self, robot: int, rejoin: bool) -> None:
        config = self._config[rejoin][robot]
        agent = self._make_agent(config)
        agent.share_reading()
        node = simulated_node(agent, self._pace)
        self._nodes[robot] = node
        self._loop.add(node)

    def stop(self, robot: int) -> None:
        node = self._nodes.pop(robot, None)
        if node is not None:
            self._loop.destroy(node)

    def wipe(self, robot: int) -> None:
        self._wipe(robot)

    def close(self) -> None:
        for robot in tuple(self._nodes):
            self.stop(robot)
