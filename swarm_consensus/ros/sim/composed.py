"""All robots' nodes in the world's own process, on its event loop; they still talk over DDS."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.ros.executor import EventLoop
from swarm_consensus.ros.robot.robot_node import RobotNode
from swarm_consensus.ros.robot.robot_parameters import Pace
from swarm_consensus.ros.sim.simulated_robot import simulated_node
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.simulation.engine import Simulation


class Composed:
    """Makes and destroys nodes in this process.

    Parameters
    ----------
    simulation
        Whose robots they are.
    loop
        Serves the nodes.
    pace
        Theirs.
    make_agent
        What turns orders into a robot; tests put baselines and mutants here.
    """

    def __init__(
        self,
        simulation: Simulation,
        loop: EventLoop,
        pace: Pace,
        make_agent: Callable[[AgentConfig], Agent] = Agent,
    ) -> None:
        scenario, robots = simulation.scenario, simulation.robots
        self._orders = {rejoin: agent_configs(scenario, robots, rejoin=rejoin) for rejoin in (False, True)}
        self._loop = loop
        self._pace = pace
        self.direct = pace == "lockstep"
        self._make_agent = make_agent
        self._nodes: dict[int, RobotNode] = {}

    def start(self, robot: int, rejoin: bool) -> None:
        """Make a robot's node."""
        orders = self._orders[rejoin][robot]
        agent = self._make_agent(orders)
        agent.share_reading()
        node = simulated_node(agent, self._pace)
        self._nodes[robot] = node
        self._loop.add(node)

    def stop(self, robot: int) -> None:
        """Destroy a robot's node."""
        node = self._nodes.pop(robot, None)
        if node is not None:
            self._loop.remove(node)
            node.destroy_node()

    def ended(self) -> Sequence[tuple[int, str]]:
        """Return nobody: a node can't end alone in a process."""
        return ()

    def close(self) -> None:
        """Destroy all nodes."""
        for robot in tuple(self._nodes):
            self.stop(robot)
