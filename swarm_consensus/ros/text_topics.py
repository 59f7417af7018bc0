"""The text topics of a robot's systems, as std_msgs/String; and a client that sends requests on such topics."""

from __future__ import annotations

import json
import secrets
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import Any

import msgspec
from rclpy.node import Node
from std_msgs.msg import String

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.robot.agent import Agent
from swarm_consensus.ros.qos import TEXTS

LONGEST = 32_768  # characters of a message that a robot reads
AGAIN_S = 0.5  # between two repetitions of a request


class TextTopics:
    """Connects `Agent.subscriptions` and `Agent.publications` to a node. Call `publish` after each tick."""

    def __init__(self, node: Node, agent: Agent) -> None:
        self._agent = agent
        self._node = node
        self._publishers: dict[str, Any] = {}
        self._subscribed: set[str] = set()
        self._connect()

    def _connect(self) -> None:
        """Create the topics that are missing. An update of the site may add the first door."""
        agent, node = self._agent, self._node
        self._revision = agent.config.site_revision
        for name in agent.publications().keys() - self._publishers.keys():
            self._publishers[name] = node.create_publisher(String, name, TEXTS)
        for name, handler in agent.subscriptions().items():
            if name not in self._subscribed:
                self._subscribed.add(name)
                node.create_subscription(String, name, lambda text, take=handler: take(text.data[:LONGEST]), TEXTS)

    def publish(self) -> None:
        if self._revision != self._agent.config.site_revision:
            self._connect()
        for name, texts in self._agent.publications().items() if self._publishers else ():
            for text in texts:
                self._publishers[name].publish(String(data=text))


class TextRequester(Node):
    """Sends JSON objects one by one to the first of `robots` that listens, each until the reply with its ``id`` comes.

    `topics` are those of requests and replies, in the robot's namespace. `tell` gets each reply. `end` is called after
    the last, or when there has been none for `wait` s.
    """

    def __init__(
        self,
        robots: Sequence[str],
        topics: tuple[str, str],
        requests: Sequence[Mapping[str, Any]],
        wait: float,
        tell: Callable[[dict[str, Any]], None],
        end: Callable[[], None],
    ) -> None:
        super().__init__("requester", start_parameter_services=False, enable_rosout=False)
        self._robots, self._topics, self._wait, self._tell, self._end = robots, topics, wait, tell, end
        self._left = [{**request, "id": secrets.token_hex(8)} for request in requests]
        self._publisher: Any = None
        self._answered = time.monotonic()
        self.create_timer(AGAIN_S, self._send)

    def _send(self) -> None:
        if not self._left or time.monotonic() - self._answered >= self._wait:
            self._end()
        elif self._publisher is not None:
            self._publisher.publish(String(data=json.dumps(self._left[0], default=msgspec.to_builtins)))
        elif robot := next((each for each in self._robots if self.count_subscribers(f"/{each}/{self._topics[0]}")), ""):
            self._publisher = self.create_publisher(String, f"/{robot}/{self._topics[0]}", TEXTS)
            self.create_subscription(String, f"/{robot}/{self._topics[1]}", self._on_reply, TEXTS)

    def _on_reply(self, message: String) -> None:
        with suppress(*UNREADABLE, LookupError, TypeError):  # any node can publish there
            reply = json.loads(message.data)
            if reply["id"] == self._left[0]["id"]:
                self._tell(reply)
                self._left, self._answered = self._left[1:], time.monotonic()
                self._send()
