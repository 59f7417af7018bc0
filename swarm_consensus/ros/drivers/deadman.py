"""Stops a base that has no time-out of its own when its robot's node falls silent: the node ``deadman``.

It stands beside the commands, not in their way. So whenever it ends, they still reach the base.

====================  =================================  ===================================================
in, out ``cmd_vel``   geometry_msgs/TwistStamped, Twist  commands of the robot's node; zeros when none come
====================  =================================  ===================================================

The parameters are those of `TYPES`.
"""

from __future__ import annotations

import math
import sys
import time
from collections.abc import Callable
from typing import Any

from geometry_msgs.msg import Twist, TwistStamped
from rclpy.clock import Clock, ClockType
from rclpy.node import Node

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.executor import EventLoop, run_main, session
from swarm_consensus.ros.parameters import read_parameters
from swarm_consensus.ros.processes import die_with_parent
from swarm_consensus.ros.qos import CLOCK

NAME = "deadman"  # of the node: by it the robot's node tells it from a base, and from a competing controller
LOOK_S = 0.05
TIMEOUT_S = 0.4
TYPES = {
    "timeout": float,  # s, at most the vehicle's `silence_s` less 0.1; default 0.4
    "stamped": bool,  # default true: the base takes a TwistStamped; false: a Twist
}


class DeadmanNode(Node):
    """Watches what a base is told.

    Parameters
    ----------
    timeout
        So long a base may go on as told last, s.
    stamped
        Whether it takes a TwistStamped.
    steady
        Clock that never jumps, s.
    node
        Further arguments of rclpy's Node.
    """

    def __init__(
        self, timeout: float, stamped: bool = True, steady: Callable[[], float] = time.monotonic, **node: Any
    ) -> None:
        super().__init__(NAME, start_parameter_services=False, **node)
        self._timeout, self._stamped, self._steady = timeout, stamped, steady
        self._moves = -math.inf  # when it was told last to move; -inf: it was told to stand, by us or by its robot
        kind = TwistStamped if stamped else Twist
        self._stop = kind()
        self._commands = self.create_publisher(kind, "cmd_vel", CLOCK.command)
        self.create_subscription(kind, "cmd_vel", self._on_command, CLOCK.command)
        self.create_timer(LOOK_S, self._look, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def _on_command(self, message: Any) -> None:
        twist = message.twist if self._stamped else message
        moves = any((twist.linear.x, twist.linear.y, twist.linear.z, twist.angular.z))
        self._moves = self._steady() if moves else -math.inf

    def _look(self) -> None:
        if self._moves > -math.inf and self._steady() - self._moves > self._timeout:
            if self._stamped:
                self._stop.header.stamp = self.get_clock().now().to_msg()
            self._commands.publish(self._stop)
            self.get_logger().warning("stopped: the robot's node is silent", throttle_duration_sec=5.0)


def run(arguments: list[str]) -> None:
    """Watch until a signal ends it."""
    with session(arguments):
        given, namespace = read_parameters(arguments, NAME, TYPES)
        timeout = given.get("timeout", TIMEOUT_S)
        if not 0.1 <= timeout <= 10.0:
            raise SwarmError(f"parameter timeout is {timeout:g}, must be from 0.1 to 10 s")
        loop = EventLoop()
        loop.add(DeadmanNode(timeout, given.get("stamped", True), namespace=namespace))
        try:
            loop.run()
        finally:
            loop.close()


def main() -> int:
    """Console script ``deadman``."""
    die_with_parent()
    return run_main(run, sys.argv)


if __name__ == "__main__":
    sys.exit(main())
