"""A robot's node in a simulation in lockstep: a tick comes as one message, and one answers it.

==============  =======================  =====================================================================
in ``tick``     std_msgs/UInt8MultiArray  all that reaches the robot for a tick (`swarm_consensus.ros.sim.exchange`)
out ``answer``  std_msgs/UInt8MultiArray  all that it answers
==============  =======================  =====================================================================

Besides, it publishes what `swarm_consensus.ros.robot.robot_node` does, as soon as somebody listens.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from rclpy.node import Node
from rclpy.parameter import Parameter
from std_msgs.msg import UInt8MultiArray

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.state import TickInput, TickOutput
from swarm_consensus.ros.qos import LOCKSTEP, Qualities
from swarm_consensus.ros.robot.robot_node import RobotNode
from swarm_consensus.ros.robot.robot_parameters import Pace
from swarm_consensus.ros.sim.audience import Audience
from swarm_consensus.ros.sim.exchange import pack_output, unpack_input
from swarm_consensus.ros.wire import frame_from_ros, frame_to_ros

TICK, ANSWER = "tick", "answer"  # topics


class Handed:
    """Stimuli that come whole, each once, and never an older one.

    Parameters
    ----------
    node
        Subscribes to ``tick``.
    qualities
        Quality of service, the same as the world's.
    tick
        Called with each stimulus.
    """

    def __init__(self, node: Node, qualities: Qualities, tick: Callable[[TickInput], None]) -> None:
        self.tick = -1  # of the last stimulus
        self._give = tick
        node.create_subscription(UInt8MultiArray, TICK, self._on_tick, qualities.control, raw=True)

    def _on_tick(self, data: bytes) -> None:
        stimulus = unpack_input(frame_from_ros(data))
        if stimulus is not None and stimulus.tick > self.tick:
            self.tick = stimulus.tick
            self._give(stimulus)


class SimulatedRobot(RobotNode):
    """A robot's node for a world that hands out ticks.

    Parameters
    ----------
    agent
        The robot.
    node
        Further arguments of rclpy's Node.
    """

    def __init__(self, agent: Agent, **node: Any) -> None:
        self._audience = Audience(agent.config.rate)
        super().__init__(agent, "lockstep", **node)
        self._answer = self.create_publisher(UInt8MultiArray, ANSWER, LOCKSTEP.air)

    def _source(self, qualities: Qualities) -> Handed:
        return Handed(self, qualities, self._tick)

    def _wants(self, publisher: Any) -> bool:
        return self._audience.of(publisher)

    def _tick(self, stimulus: TickInput) -> None:
        self._audience.begin(stimulus.tick)
        super()._tick(stimulus)

    def _send(self, response: TickOutput, tick: int) -> None:
        self._answer.publish(frame_to_ros(pack_output(tick, response)))
        super()._send(response, tick)


def simulated_node(agent: Agent, pace: Pace) -> RobotNode:
    """Return the node of a robot of a simulated world, which says nothing to ROS but on its own topics."""
    given: dict[str, Any] = {
        "namespace": agent.config.roster[agent.config.index].name,
        "use_global_arguments": False,
        "enable_rosout": False,
        "parameter_overrides": [
            Parameter("use_sim_time", value=pace == "clock"),
            Parameter("start_type_description_service", value=False),
        ],
    }
    return SimulatedRobot(agent, **given) if pace == "lockstep" else RobotNode(agent, pace, **given)
