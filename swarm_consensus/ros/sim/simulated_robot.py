"""The robot node for lockstep simulation: one input message and one output message per tick.

==============  ========================  ====================================================================
in ``tick``     std_msgs/UInt8MultiArray  the robot's input for a tick
out ``answer``  std_msgs/UInt8MultiArray  its output
==============  ========================  ====================================================================

Both are encoded as in a flight record, so a round trip is bit-exact. On a real robot the same data uses separate
topics, because it comes from different sources.

It also publishes the topics of `swarm_consensus.ros.robot.robot_node` while they have subscribers.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import msgspec
from rclpy.node import Node
from rclpy.parameter import Parameter
from std_msgs.msg import UInt8MultiArray

from swarm_consensus.errors import UNREADABLE, try_decode
from swarm_consensus.flight_record.events import decoder, encode
from swarm_consensus.network.frame import FASTEST, MTU
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import STOP, Status, TickInput, TickOutput, VelocityCommand
from swarm_consensus.ros.parameter_services import Values, offer_parameters
from swarm_consensus.ros.qos import LOCKSTEP, QosProfiles
from swarm_consensus.ros.robot.robot_node import RobotNode
from swarm_consensus.ros.robot.robot_parameters import PARAMETERS, Pace
from swarm_consensus.ros.wire import frame_from_ros, frame_to_ros
from swarm_consensus.scenario.systems import read_reports
from swarm_consensus.utilities.arrays import Array

TICK, ANSWER = "tick", "answer"  # topics
LEAVE = b"leave"  # precedes the inputs of a robot that is being shut down
LOOKS_S = 2  # checks per second for new subscribers


class TickAnswer(msgspec.Struct, array_like=True, frozen=True):
    """A robot's output for one tick."""

    tick: int
    linear: Array  # (3,) m/s, as in `VelocityCommand`
    yaw_rate: float  # rad/s
    frame: bytes
    status: Status | None
    reports: dict[str, str] = {}  # the entries of the status's reports, whose classes a decoder cannot know
    left: bool = False  # `Agent.has_left`

    @property
    def command(self) -> VelocityCommand:
        """The velocity command, or a stop if a component is not finite or is implausibly large."""
        numbers = (*self.linear.tolist(), self.yaw_rate)
        sound = self.linear.shape == (3,) and all(abs(value) <= FASTEST for value in numbers)  # False for NaN
        return VelocityCommand(self.linear, self.yaw_rate) if sound else STOP

    @property
    def heard(self) -> bytes:
        """The frame that the radio transmits: empty if it exceeds the MTU."""
        return self.frame if len(self.frame) <= MTU else b""


_inputs, _answers = decoder(TickInput), decoder(TickAnswer)


def unpack_input(data: bytes) -> TickInput | None:
    """Deserialise a tick input, or return None if the data is invalid."""
    return try_decode(_inputs, data)


def pack_output(tick: int, response: TickOutput, left: bool = False) -> bytes:
    """Serialise a tick output."""
    command, status, entries = response.command, response.status, {}
    if status is not None and status.reports:
        entries = {key: value for report in status.reports for key, value in report.entries().items()}
        status = replace(status, reports=())
    return encode(TickAnswer(tick, command.linear, command.yaw_rate, response.frame, status, entries, left))


def unpack_output(data: bytes) -> TickAnswer | None:
    """Deserialise a tick output, or return None if the data is invalid."""
    try:
        answer: TickAnswer = _answers.decode(data)
        if answer.status is not None and answer.reports:
            answer.status.reports = read_reports(answer.reports)
    except (*UNREADABLE, KeyError):
        return None
    return answer


class Audience:
    """Tracks which publishers have ever had a subscriber; `rate` is in ticks per second.

    No message is built for a topic until it has a subscriber.

    Such a publisher stays active to the end, so that a late subscriber never receives a stale latched message.
    """

    def __init__(self, rate: int) -> None:
        self._every = max(1, rate // LOOKS_S)
        self._looks = True
        self._sought: set[Any] = set()

    def begin(self, tick: int) -> None:
        """Begin a tick. Only some ticks query DDS, because the query is the main cost of an unused topic."""
        self._looks = tick % self._every == 0

    def of(self, publisher: Any) -> bool:
        """Return whether a publisher has had a subscriber so far."""
        if self._looks and publisher not in self._sought and publisher.get_subscription_count():
            self._sought.add(publisher)
        return publisher in self._sought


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
    node.shun_vehicles()
    used: Values = {"robot": name, "pace": pace, "stamped": True, "seal": "simulated"}
    offer_parameters(node, PARAMETERS, used, on_demand=True)
    return node
