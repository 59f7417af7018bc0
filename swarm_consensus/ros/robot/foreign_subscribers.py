"""Keeps a simulation from commanding a real vehicle whose driver runs on the same computer.

ROS does not say which subscriber of ``cmd_vel`` is a driver. So each one counts as a driver, unless it is part of a
simulation, is a known tool, or the user has named it.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterable
from typing import Any

from rclpy.node import Node

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.drivers import deadman
from swarm_consensus.ros.environment import SIM_NETWORK
from swarm_consensus.ros.ports import listeners, own_listeners
from swarm_consensus.ros.robot.commands import OBSERVERS, UNNAMED, node_of

VARIABLE = "SWARM_SIM_SUBSCRIBERS"  # names of further nodes that may subscribe, comma-separated
DISCOVERY_S = 1.0  # for the programs that already run to answer a new participant
NAMING_S = 10.0  # for the name of a subscriber's node, which arrives after the subscriber; a plain DDS reader has none
_POLL_S = 0.01
_SIMULATORS = ("world", "gazebo_bridge", "ros_gz_bridge", deadman.NAME)


def refuse_foreign_subscribers(node: Node, topics: Iterable[str]) -> None:
    """Raise `SwarmError` if a driver may subscribe to one of the topics. Call this when the node is new."""
    domain = node.context.get_domain_id()
    if listeners(domain) - own_listeners(domain) or os.environ.get(SIM_NETWORK) == "1":
        time.sleep(DISCOVERY_S)
    for topic in topics:
        if problem := _problem(node, topic):
            raise SwarmError(problem)


class SubscriberGuard:
    """Checks each subscriber of a simulated robot's command topic before the robot sends it a command."""

    def __init__(self, node: Node, topic: str) -> None:
        self._node, self._topic = node, topic
        self._checked: tuple[Any, int] = (None, 0)  # the publisher, and how many subscribers it had

    def check(self, publisher: Any, stop: Callable[[], None]) -> None:
        """If a driver may subscribe, call `stop`, in case the last command has reached it, and raise `SwarmError`."""
        found = (publisher, 0 if publisher is None else publisher.get_subscription_count())
        if found != self._checked and (problem := _problem(self._node, self._topic)):
            stop()
            raise SwarmError(problem)
        self._checked = found


def _problem(node: Node, topic: str) -> str:
    """Return the refusal of the first subscriber that may be a driver, or ''."""
    until = time.monotonic() + NAMING_S
    subscribers = node.get_subscriptions_info_by_topic(topic)
    while any(each.node_name == UNNAMED for each in subscribers) and time.monotonic() < until:
        time.sleep(_POLL_S)
        subscribers = node.get_subscriptions_info_by_topic(topic)
    allowed = {*_SIMULATORS, *os.environ.get(VARIABLE, "").replace(",", " ").split()}
    for each in subscribers:
        if each.node_name not in allowed and not any(part in each.node_name for part in OBSERVERS):
            return (
                f"{node_of(each)} subscribes to {topic}, so this simulation could drive a real vehicle: use another"
                f" ROS_DOMAIN_ID, or end that node. If it drives nothing, set {VARIABLE}={each.node_name}"
            )
    return ""
