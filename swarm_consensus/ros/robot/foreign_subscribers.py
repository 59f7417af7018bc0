"""Keeps a simulation from commanding a real vehicle whose driver runs on the same computer.

ROS does not say which subscriber of ``cmd_vel`` is a driver. So each one counts as a driver, unless it is a
simulator, which publishes ``/clock``, is a known tool, or the user has named it.
"""

from __future__ import annotations

import os
import time
from collections.abc import Iterable
from functools import partial
from typing import Any

from rclpy.node import Node

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.drivers import deadman
from swarm_consensus.ros.environment import SIM_NETWORK
from swarm_consensus.ros.ports import OF_EACH_PARTICIPANT, participant_count
from swarm_consensus.ros.robot.commands import UNNAMED, is_observer, node_of

VARIABLE = "SWARM_SIM_SUBSCRIBERS"  # names of further nodes that may subscribe, comma-separated
DISCOVERY_S = 4.0  # at most, to discover the programs that already run; Fast DDS announces them every 3 s
SETTLE_S = 0.3  # from a participant's first endpoint to its last
NAMING_S = 10.0  # for the name of a subscriber's node, which arrives after the subscriber; a plain DDS reader has none
POLL_S = 0.01  # between two readings of the graph, while waiting for it
_SIMULATORS = ("world", "gazebo_bridge", "ros_gz_bridge", deadman.NAME)


def refuse_foreign_subscribers(node: Node, topics: Iterable[str]) -> None:
    """Raise `SwarmError` if a driver may subscribe to one of the topics. Call this when the node is new."""
    _await_discovery(node)
    for topic in topics:
        until = time.monotonic() + NAMING_S
        while (problem := _problem(node, topic, until)) is None:
            time.sleep(POLL_S)
        if problem:
            raise SwarmError(problem)


def _await_discovery(node: Node) -> None:
    """Wait until a node knows the other participants. Only those of this computer can be counted."""
    if os.environ.get(SIM_NETWORK) == "1":
        time.sleep(DISCOVERY_S)
        return
    count, until = participant_count(node.context.get_domain_id()), time.monotonic() + DISCOVERY_S
    if count > 1:
        discovered = partial(node.get_publishers_info_by_topic, OF_EACH_PARTICIPANT, no_mangle=True)
        while len(discovered()) < count and time.monotonic() < until:
            time.sleep(POLL_S)
        time.sleep(SETTLE_S)


class SubscriberGuard:
    """Checks each subscriber of a simulated robot's command topic before the robot sends it a command."""

    def __init__(self, node: Node, topic: str) -> None:
        self._node = node
        self._topic = topic
        self._checked: tuple[Any, int] = (None, 0)  # the publisher, and how many subscribers it had
        self._until: float | None = None  # s, monotonic, when the wait for a name ends; None while there is no wait

    def problem(self, publisher: Any) -> str | None:
        """Return why the robot must not publish, '' if it may, or None while a subscriber waits for its name.

        It does not block, and reads the graph only if the subscribers have changed.
        """
        found = (publisher, 0 if publisher is None else publisher.get_subscription_count())
        if found == self._checked and self._until is None:
            return ""
        if self._until is None:
            self._until = time.monotonic() + NAMING_S
        problem = _problem(self._node, self._topic, self._until)
        if problem == "":
            self._checked = found
            self._until = None
        return problem


def _problem(node: Node, topic: str, until: float) -> str | None:
    """Return the refusal of the first subscriber that may be a driver, or ''.

    Before `until`, in s on the monotonic clock, return None if a name that decides it is not yet known.
    """
    allowed = {*_SIMULATORS, *os.environ.get(VARIABLE, "").replace(",", " ").split()}
    subscribers = node.get_subscriptions_info_by_topic(topic)
    unknown = [each for each in subscribers if each.node_name not in allowed and not is_observer(each)]
    clocks = node.get_publishers_info_by_topic("/clock") if unknown else []
    if any(each.node_name == UNNAMED for each in (*unknown, *clocks)) and time.monotonic() < until:
        return None
    simulators = {node_of(each) for each in clocks if each.node_name != UNNAMED}
    for each in unknown:
        if node_of(each) not in simulators:
            return (
                f"{node_of(each)} subscribes to {topic}, so this simulation could drive a real vehicle: use another"
                f" ROS_DOMAIN_ID, or end that node. If it drives nothing, set {VARIABLE}={each.node_name}"
            )
    return ""
