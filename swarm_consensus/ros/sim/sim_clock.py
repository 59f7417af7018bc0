"""Simulated time on ``/clock``."""

from __future__ import annotations

from rclpy.node import Node
from rosgraph_msgs.msg import Clock

from swarm_consensus.ros.ticks import write_stamp


class SimClock:
    """Publishes simulated time (rosgraph_msgs/Clock) at the start of each tick; `rate` is in ticks per second."""

    def __init__(self, node: Node, rate: int) -> None:
        self._rate = rate
        self._message = Clock()
        self._publisher = node.create_publisher(Clock, "/clock", 1)

    def publish(self, tick: int) -> None:
        write_stamp(self._message.clock, tick, self._rate)
        self._publisher.publish(self._message)
