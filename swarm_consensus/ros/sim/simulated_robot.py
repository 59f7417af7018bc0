"""The robot node for lockstep simulation: one input message and one output message per tick.

==============  ========================  ====================================================================
in ``tick``     std_msgs/UInt8MultiArray  the robot's input for a tick (`swarm_consensus.ros.sim.exchange`)
out ``answer``  std_msgs/UInt8MultiArray  its output
==============  ========================  ====================================================================

It also publishes the topics of `swarm_consensus.ros.robot.robot_node` while they have subscribers.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from rclpy.node import Node
from rclpy.parameter import Parameter
from std_msgs.msg import UInt8MultiArray

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import TickInput, TickOutput
from swarm_consensus.ros.parameter_services import Values, offer_parameters
from swarm_consensus.ros.qos import LOCKSTEP, QosProfiles
from swarm_consensus.ros.robot.robot_node import RobotNode
from swarm_consensus.ros.robot.robot_parameters import PARAMETERS, Pace
from swarm_consensus.ros.sim.exchange import LEAVE, Audience, pack_output, unpack_input
from swarm_consensus.ros.wire import frame_from_ros, frame_to_ros

TICK, ANSWER = "tick", "answer"  # topics


class FromTickTopic:
    """Calls `tick` with each input from the topic ``tick``, dropping duplicates and older inputs."""

    def __init__(self, node: Node, qualities: QosProfiles, tick: Callable[[TickInput], None]) -> None:
        self.tick = -1  # the last tick delivered
        self.leaving = False  # whether that tick asks for a shutdown
        self._deliver = tick
        node.create_subscription(UInt8MultiArray, TICK, self._on_tick, qualities.control, raw=True)

    def _on_tick(self, data: bytes) -> None:
        data = frame_from_ros(data)
        tick_input = unpack_input(data.removeprefix(LEAVE))
        if tick_input is not None and tick_input.tick > self.tick:
            self.tick, self.leaving = tick_input.tick, data.startswith(LEAVE)
            self._deliver(tick_input)


class SimulatedRobot(RobotNode):
    """A robot node that gets its ticks from a lockstep simulation. Keyword arguments go to rclpy's Node."""

    def __init__(self, agent: Agent, **node: Any) -> None:
        self._audience = Audience(agent.config.rate)
        self._simulated, self._told_to_leave = agent, False
        super().__init__(agent, "lockstep", **node)
        self._answer = self.create_publisher(UInt8MultiArray, ANSWER, LOCKSTEP.air)

    def _source(self, qualities: QosProfiles) -> FromTickTopic:
        self._from_world = FromTickTopic(self, qualities, self._tick)
        return self._from_world

    def _wants(self, publisher: Any) -> bool:
        return self._audience.of(publisher)

    def _tick(self, tick_input: TickInput) -> None:
        self._audience.begin(tick_input.tick)
        if self._from_world.leaving and not self._told_to_leave:
            self._told_to_leave = True
            self._simulated.leave()
        super()._tick(tick_input)

    def _send(self, response: TickOutput, tick: int) -> None:
        self._answer.publish(frame_to_ros(pack_output(tick, response, self._simulated.has_left)))
        super()._send(response, tick)


def simulated_node(agent: Agent, pace: Pace) -> RobotNode:
    """Return the node for a simulated robot, without rosout and the type description service."""
    name = agent.config.roster[agent.config.index].name
    given: dict[str, Any] = {
        "namespace": name,
        "use_global_arguments": False,
        "enable_rosout": False,
        "parameter_overrides": [
            Parameter("use_sim_time", value=pace == "clock"),
            Parameter("start_type_description_service", value=False),
        ],
    }
    node = SimulatedRobot(agent, **given) if pace == "lockstep" else RobotNode(agent, pace, **given)
    used: Values = {"robot": name, "pace": pace, "stamped": True, "seal": "simulated"}
    offer_parameters(node, PARAMETERS, used, on_demand=True)
    return node
