"""Publishes what a robot knows of each neighbour as ``neighbours/NAME/odom``, for a law in the user's own node.

A publisher for every pair of robots would make the discovery of a swarm quadratic. So a topic gets its publisher only
once somebody has subscribed to it.
"""

from __future__ import annotations

import math
from typing import Any

import numpy as np
from nav_msgs.msg import Odometry as OdometryMessage
from rclpy.node import Node

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.ros.conversions import odometry_to_ros
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.utilities.cdr import WORLD_FRAME, pack_texts

_LOOKS_HZ = 2
_PER_LOOK = 4  # topics; if one has a new subscriber, all are looked at


class NeighbourOdometry:
    """Call `publish` after each tick."""

    def __init__(self, node: Node, agent: Agent) -> None:
        self._node = node
        self._agent = agent
        self._publishers: dict[int, Any] = {}  # by robot index
        self._published: dict[int, int] = {}  # tick of each robot's last message
        self._next = 0  # place among the topics without a publisher

    def publish(self, tick: int) -> None:
        """Publish each new state of a robot that a law would listen to."""
        agent = self._agent
        if (tick + agent.config.index) % max(agent.config.rate // _LOOKS_HZ, 1) == 0:
            self._look_for_subscribers()
        if not self._publishers:
            return
        listened, ticks = agent.neighbours.listened(tick), agent.neighbours.places.ticks
        for robot, publisher in self._publishers.items():
            if listened >> robot & 1 and self._published.get(robot) != ticks[robot]:
                self._published[robot] = ticks[robot]
                publisher.publish(self._message(robot, ticks[robot]))

    def _look_for_subscribers(self) -> None:
        own, count = self._agent.config.index, len(self._agent.names)
        unused = [robot for robot in range(count) if robot != own and robot not in self._publishers]
        first = self._next if self._next < len(unused) else 0
        self._next = first + _PER_LOOK
        if any(map(self._is_subscribed, unused[first : self._next])):
            for robot in filter(self._is_subscribed, unused):
                self._publishers[robot] = self._node.create_publisher(OdometryMessage, self._topic(robot), CLOCK.report)

    def _topic(self, robot: int) -> str:
        return f"neighbours/{self._agent.names[robot]}/odom"

    def _is_subscribed(self, robot: int) -> bool:
        return bool(self._node.count_subscribers(self._topic(robot)))

    def _message(self, robot: int, tick: int) -> bytes:
        """Without a heading, the orientation is that of the world frame."""
        agent = self._agent
        heading = agent.heading_of(robot) or 0.0
        (east, north, up), cosine, sine = agent.neighbours.velocity(robot), math.cos(heading), math.sin(heading)
        state = Odometry(
            tick=tick,
            position=agent.neighbours.positions([robot])[0],
            orientation=np.array((0.0, 0.0, math.sin(0.5 * heading), math.cos(0.5 * heading))),
            velocity=np.array((cosine * east + sine * north, cosine * north - sine * east, up)),
            angular_velocity=np.zeros(3),
        )
        frames = pack_texts(WORLD_FRAME, f"{agent.names[robot]}/base_link")
        return odometry_to_ros(state, tick, agent.config.rate, frames)
