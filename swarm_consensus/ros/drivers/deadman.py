"""The node ``deadman``: stops a base that has no command timeout when the robot node stops publishing.

It monitors the command topic and does not relay it, so commands still reach the base if the deadman exits.

=====================  =================================  ==================================================
in, out ``cmd_vel``    geometry_msgs/TwistStamped, Twist  m/s, rad/s; publishes zeros after the timeout
parameter ``timeout``  double                             s, at most ``silence_s`` - 0.1; default 0.4
parameter ``stamped``  bool                               true (default): TwistStamped; false: Twist
=====================  =================================  ==================================================
"""

from __future__ import annotations

import math
import sys
import time
from collections.abc import Callable
from contextlib import closing
from typing import Any

from geometry_msgs.msg import Twist, TwistStamped
from rclpy.clock import Clock, ClockType
from rclpy.node import Node

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.environment import deadman_environment, shared_memory_warning
from swarm_consensus.ros.executor import EventLoop, run_main, session
from swarm_consensus.ros.parameter_services import offer_parameters
from swarm_consensus.ros.parameters import read_parameters
from swarm_consensus.ros.processes import die_with_parent
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.stopwatch import Stopwatch

NAME = "deadman"  # lets the robot node distinguish this node from a base and from a competing controller
POLL_S = 0.05
TIMEOUT_S = 0.4
PARAMETERS = {
    "timeout": (float, "Time without a command until the base is stopped, s; at most silence_s - 0.1"),
    "stamped": (bool, "Whether cmd_vel is a TwistStamped, not a Twist"),
}


class DeadmanNode(Node):
    """Publishes a stop if the last non-zero command is older than `timeout` s on the monotonic clock `steady`.

    With ``use_sim_time`` the timeout is in simulated time, and a stop is also published if that time stands still.
    """

    def __init__(
        self, timeout: float, stamped: bool = True, steady: Callable[[], float] = time.monotonic, **node: Any
    ) -> None:
        super().__init__(NAME, start_parameter_services=False, **node)
        self._timeout, self._stamped, self._steady = timeout, stamped, Stopwatch.of(self, steady)
        offer_parameters(self, PARAMETERS, {"timeout": timeout, "stamped": stamped})
        self._moves = -math.inf  # time of the last non-zero command; -inf after a stop from any publisher
        kind = TwistStamped if stamped else Twist
        self._stop = kind()
        self._commands = self.create_publisher(kind, "cmd_vel", CLOCK.command)
        self.create_subscription(kind, "cmd_vel", self._on_command, CLOCK.command)
        self.create_timer(POLL_S, self._look, clock=Clock(clock_type=ClockType.STEADY_TIME))
        if self._steady.is_simulated:  # the simulation may be faster than real time
            self.create_timer(POLL_S, self._look)

    def _on_command(self, message: Any) -> None:
        twist = message.twist if self._stamped else message
        moves = any((twist.linear.x, twist.linear.y, twist.linear.z, twist.angular.z))
        self._moves = self._steady() if moves else -math.inf

    def _look(self) -> None:
        paused, late = self._steady.is_paused(), self._steady() - self._moves > self._timeout
        if self._moves > -math.inf and (late or paused):
            if self._stamped:
                self._stop.header.stamp = self.get_clock().now().to_msg()
            self._commands.publish(self._stop)
            if late:
                self.get_logger().warning("stopped: no command from the robot node", throttle_duration_sec=5.0)


def run(arguments: list[str]) -> None:
    """Run the node until a signal arrives."""
    with deadman_environment(), session(arguments):
        given, namespace = read_parameters(arguments, NAME, PARAMETERS)
        timeout = given.get("timeout", TIMEOUT_S)
        if not 0.1 <= timeout <= 10.0:
            raise SwarmError(f"parameter timeout is {timeout:g}, must be from 0.1 to 10 s")
        node = DeadmanNode(timeout, given.get("stamped", True), namespace=namespace)
        if warning := shared_memory_warning():
            node.get_logger().warning(warning)
        with closing(EventLoop(node)) as loop:
            loop.run()


def main() -> int:
    """Console script ``deadman``."""
    die_with_parent()
    return run_main(run, sys.argv)


if __name__ == "__main__":
    sys.exit(main())
