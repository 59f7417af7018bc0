"""The node ``deadman``: stops the vehicle when the robot node stops publishing, in case it has no command timeout.

It monitors the command topic and does not relay it, so commands still reach the base if the deadman exits.

======================  =================================  ==========================================================
in, out ``cmd_vel``     geometry_msgs/TwistStamped, Twist  m/s, rad/s; publishes zeros after the timeout
parameter ``timeout``   double                             s, at most ``silence_s`` - 0.1; default 0.4
parameter ``stamped``   bool                               true: TwistStamped; false: Twist; default: the base's
parameter ``on_board``  bool                               false: other computers can reach it, and a base there
======================  =================================  ==========================================================
"""

from __future__ import annotations

import math
import sys
import time
from collections.abc import Callable, Iterable
from contextlib import closing, suppress
from typing import Any

from geometry_msgs.msg import Twist, TwistStamped
from rclpy.clock import Clock, ClockType
from rclpy.node import Node

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.confinement import node_session
from swarm_consensus.ros.environment import deadman_environment, shared_memory_warning
from swarm_consensus.ros.executor import EventLoop, run_main
from swarm_consensus.ros.parameter_services import offer_parameters
from swarm_consensus.ros.processes import die_with_parent
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.reach import ON_BOARD
from swarm_consensus.ros.stopwatch import Stopwatch
from swarm_consensus.vehicles.bases import DEADMAN_TIMEOUT_S, LONGEST_TIMEOUT_S, SHORTEST_TIMEOUT_S

NAME = "deadman"  # lets the robot node distinguish this node from a base and from a competing controller
POLL_S = 0.05
LOOK_S = 0.1  # between two checks of the subscribers
TYPES = {False: Twist, True: TwistStamped}  # of a command, by whether it is stamped
STAMPED = {f"geometry_msgs/msg/{kind.__name__}": stamped for stamped, kind in TYPES.items()}  # by type name
PARAMETERS = {
    "timeout": (float, "Time without a command until the base is stopped, s; at most silence_s - 0.1"),
    "stamped": (bool, "Whether cmd_vel is a TwistStamped, not a Twist; default: as the base subscribes"),
    "on_board": ON_BOARD,
}


class DeadmanNode(Node):
    """Publishes a stop if the last non-zero command is older than `timeout` s on the monotonic clock `steady`.

    With ``use_sim_time`` the timeout is in simulated time, and a stop is also published if that time stands still.
    A new subscriber counts as moving, since it may have got commands that the deadman has missed.
    If `stamped` is None, the message type follows the base's, so it does not depend on a robot node that may be dead.
    """

    def __init__(
        self, timeout: float, stamped: bool | None = True, steady: Callable[[], float] = time.monotonic, **node: Any
    ) -> None:
        super().__init__(NAME, start_parameter_services=False, **node)
        self._timeout = timeout
        self._stamped = stamped is not False
        self._steady = Stopwatch.of(self, steady)
        offer_parameters(self, PARAMETERS, {"timeout": timeout, "stamped": lambda: self._stamped})
        self._moves = -math.inf  # time of the last non-zero command; -inf after a stop from any publisher
        self._is_commanded = False  # whether a non-zero command has arrived, without which a stop is no warning
        self._follows_type = stamped is None
        self._commands: Any = None  # None while the message type changes
        self._matched = 0  # subscribers of that publisher
        self._connect()
        clock = Clock(clock_type=ClockType.STEADY_TIME)
        self.create_timer(POLL_S, self._look, clock=clock)
        self.create_timer(LOOK_S, self._follow_base, clock=clock)
        if self._steady.is_simulated:  # the simulation may be faster than real time
            self.create_timer(POLL_S, self._look)

    def _connect(self) -> None:
        kind = TYPES[self._stamped]
        self._stop = kind()
        self._commands = self.create_publisher(kind, "cmd_vel", CLOCK.command)
        self._subscription = self.create_subscription(kind, "cmd_vel", self._on_command, CLOCK.command)
        self._matched = 1  # its own

    def _follow_base(self) -> None:
        """Take on the base's message type, and presume that a base moves when it is first reached."""
        if self._commands is None:
            with suppress(RuntimeError):  # the executor has not yet released the old endpoints
                self._connect()
        elif self._follows_type and self._types_in_use() == {not self._stamped}:
            self.destroy_subscription(self._subscription)
            self.destroy_publisher(self._commands)
            self._commands = None
            self._stamped = not self._stamped
        else:
            matched = self._commands.get_subscription_count()
            if matched > self._matched and self._moves == -math.inf:
                self._moves = self._steady()
            self._matched = matched

    def _types_in_use(self) -> set[bool | None]:
        """Return the subscribers' type, as a value of `stamped`; the publishers' types unless they have exactly one."""
        topic = self.resolve_topic_name("cmd_vel")
        taken = _types_of(self.get_subscriptions_info_by_topic(topic))
        return taken if len(taken) == 1 else _types_of(self.get_publishers_info_by_topic(topic))

    def _on_command(self, message: Any) -> None:
        twist = message.twist if isinstance(message, TwistStamped) else message
        moves = any((twist.linear.x, twist.linear.y, twist.linear.z, twist.angular.z))
        self._moves = self._steady() if moves else -math.inf
        self._is_commanded |= moves

    def _look(self) -> None:
        paused, late = self._steady.is_paused(), self._steady() - self._moves > self._timeout
        if self._moves > -math.inf and (late or paused) and self._commands is not None:
            if self._stamped:
                self._stop.header.stamp = self.get_clock().now().to_msg()
            self._commands.publish(self._stop)
            if late and self._is_commanded:
                self.get_logger().warning("stopped: no command from the robot node", throttle_duration_sec=5.0)


def _types_of(endpoints: Iterable[Any]) -> set[bool | None]:
    return {STAMPED.get(each.topic_type) for each in endpoints if each.node_name != NAME}


def run(arguments: list[str]) -> None:
    """Run the node until a signal arrives."""
    with deadman_environment(), node_session(arguments, PARAMETERS, NAME) as (given, namespace):
        timeout = given.get("timeout", DEADMAN_TIMEOUT_S)
        if not SHORTEST_TIMEOUT_S <= timeout <= LONGEST_TIMEOUT_S:
            bounds = f"from {SHORTEST_TIMEOUT_S:g} to {LONGEST_TIMEOUT_S:g} s"
            raise SwarmError(f"parameter timeout is {timeout:g}, must be {bounds}")
        node = DeadmanNode(timeout, given.get("stamped"), namespace=namespace)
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
