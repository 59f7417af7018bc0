"""Fetches the discovered map for the console. All robots share it, so one of them is enough."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from nav_msgs.msg import OccupancyGrid
from rclpy.node import Node

from swarm_consensus.motion.mapping.grid import Grid
from swarm_consensus.ros.discovered_map import PERIOD_S, TOPIC, grid_from_ros
from swarm_consensus.ros.qos import LATCHED

BUDGET = 50_000  # bytes/s; the map shares the radio with the robots' frames


class MapFeed:
    """Subscribes to the map of one running robot, and passes each to `show`. It pauses after a large map."""

    def __init__(self, node: Node, show: Callable[[Grid], None]) -> None:
        self._node, self._show = node, show
        self._robot = ""
        self._subscription: Any = None
        self._received = 0  # bytes since the last `update`
        self._resumes = 0.0  # s

    def update(self, running: Sequence[str], now: float) -> None:
        """Choose among the running robots; `now` is monotonic time, s."""
        if self._received > BUDGET * PERIOD_S:
            self._resumes = now + self._received / BUDGET
        self._received = 0
        if self._subscription is not None and (self._robot not in running or now < self._resumes):
            self._node.destroy_subscription(self._subscription)
            self._subscription = None
        if self._subscription is None and running and now >= self._resumes:
            self._robot = running[0]
            topic = f"/{self._robot}/{TOPIC}"
            self._subscription = self._node.create_subscription(OccupancyGrid, topic, self._on_map, LATCHED)

    def _on_map(self, message: OccupancyGrid) -> None:
        self._received += len(message.data)
        if (grid := grid_from_ros(message)) is not None:
            self._show(grid)
