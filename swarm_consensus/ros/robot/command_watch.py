"""Watches for other programs that would make the vehicle move otherwise than the robot node commands."""

from __future__ import annotations

import math
import time
from collections.abc import Callable

from rcl_interfaces.srv import GetParameters
from rclpy.node import Node

from swarm_consensus.ros.drivers import deadman
from swarm_consensus.ros.polled_service import PolledService
from swarm_consensus.ros.robot.commands import UNNAMED, node_of

MAVROS = "setpoint_velocity"  # the node of MAVROS's plugin, whose parameter ``mav_frame`` is LOCAL_NED by default
ASK_S = 2.0  # between two readings of that parameter
NAMING_S = 2.0  # for the name of a new publisher's node, which may be the deadman
_FRAMES = {False: "BODY_NED", True: "LOCAL_NED"}  # by whether the commands are in the world frame


class CommandWatch:
    """`in_world` says whether the commands on `topic` are east, north, up. `steady` is a monotonic clock in s."""

    def __init__(self, node: Node, topic: str, in_world: bool, steady: Callable[[], float] = time.monotonic) -> None:
        self._node = node
        self._topic = topic
        self._steady = steady
        self._wanted = _FRAMES[in_world]
        self._all_named = steady()  # s, when all publishers last had a name
        self._services: dict[str, PolledService] = {}  # by MAVROS's node
        self._frame = ""  # MAVROS's last answer
        self._asked = -math.inf  # s

    def rivals(self) -> tuple[str, ...]:
        """Return the other nodes that publish commands. One that is silent counts too: it may begin at any time."""
        node, now = self._node, self._steady()
        own = (node.get_name(), node.get_namespace())
        publishers = node.get_publishers_info_by_topic(self._topic)
        if all(each.node_name != UNNAMED for each in publishers):
            self._all_named = now
        ignored = {deadman.NAME, UNNAMED} if now - self._all_named < NAMING_S else {deadman.NAME}
        others = [each for each in publishers if (each.node_name, each.node_namespace) != own]
        return tuple(sorted(node_of(each) for each in others if each.node_name not in ignored))

    def frame_fault(self) -> str:
        """Return why a subscriber may read the commands in another frame, or ''. Call this every second or so."""
        subscribers = self._node.get_subscriptions_info_by_topic(self._topic)
        name = next((node_of(each) for each in subscribers if each.node_name == MAVROS), "")
        if not name:
            self._frame = ""
            return ""
        self._read_frame(name)
        if not self._frame:
            return f"{name} has not answered with its parameter mav_frame, which must be {self._wanted}"
        if self._frame != self._wanted:
            return (
                f"mav_frame of {name} is {self._frame}, must be {self._wanted} for the frame of cmd_vel, or the"
                " vehicle would move in another direction: set it in MAVROS's configuration"
            )
        return ""

    def _read_frame(self, name: str) -> None:
        if name not in self._services:
            self._services[name] = PolledService(self._node, GetParameters, f"{name}/get_parameters")
        service = self._services[name]
        if (answer := service.take()) is not None:
            self._frame = "".join(value.string_value for value in answer.values)
        if service.is_offered and self._steady() - self._asked >= ASK_S:
            self._asked = self._steady()
            service.call(names=["mav_frame"])
