"""Publishes the shared map as a latched nav_msgs/OccupancyGrid, for RViz and Nav2's ``map_saver_cli``."""

from __future__ import annotations

import math
from array import array
from typing import TYPE_CHECKING

import numpy as np
from nav_msgs.msg import OccupancyGrid
from rclpy.node import Node

from swarm_consensus.motion.mapping.grid import Grid
from swarm_consensus.motion.mapping.tiles import CELL, FREE, OCCUPIED, SIDE, UNKNOWN
from swarm_consensus.network.frame import FARTHEST
from swarm_consensus.robot.agent import Agent
from swarm_consensus.ros.qos import LATCHED
from swarm_consensus.ros.ticks import write_stamp
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.shared_map.public import MapNote, OverheardMap, SharedMapComponent
from swarm_consensus.utilities.cdr import WORLD_FRAME

if TYPE_CHECKING:  # a robot does not import the simulator
    from swarm_consensus.simulation.record import TickRecord

TOPIC = "discovered_map"
PERIOD_S = 2  # between two messages
MOST_CELLS = 1_100_000  # about 100 x 100 m at full resolution


def grid_message(grid: Grid, tick: int, rate: int) -> OccupancyGrid:
    message = OccupancyGrid()
    message.header.frame_id = WORLD_FRAME
    write_stamp(message.header.stamp, tick, rate)
    info = message.info
    info.resolution, (info.width, info.height) = grid.resolution, grid.cells.shape
    info.origin.position.x, info.origin.position.y = grid.origin
    message.data = array("b", grid.occupancy().tobytes())
    return message


def grid_from_ros(message: OccupancyGrid) -> Grid | None:
    """Read what `grid_message` wrote; None if the size, resolution or origin is not one that a robot's map has."""
    info, values = message.info, np.frombuffer(message.data, dtype=np.int8)
    origin, resolution = (info.origin.position.x, info.origin.position.y), round(info.resolution, 4)  # 32 bits
    is_placed = CELL <= resolution <= SIDE and math.hypot(*origin) <= FARTHEST
    if not (is_placed and 0 < len(values) == info.width * info.height <= MOST_CELLS):
        return None
    cells = np.full(len(values), UNKNOWN, dtype=np.uint8)
    cells[values == 0], cells[values > 0] = FREE, OCCUPIED
    return Grid(origin, resolution, cells.reshape(info.height, info.width).T)


class MapOutput:
    """A robot's topic ``discovered_map``. It is kept current without subscribers: a saver takes the first message."""

    def __init__(self, node: Node, agent: Agent) -> None:
        self._map, self._rate = agent.part(SharedMapComponent), agent.config.rate
        self._publisher = node.create_publisher(OccupancyGrid, TOPIC, LATCHED)
        self._due, self._version = 0, -1

    def update(self, tick: int) -> None:
        """Publish the map if it has changed. Call it between two ticks."""
        part = self._map
        if part is not None and tick >= self._due and part.version != self._version:
            self._due, self._version = tick + PERIOD_S * self._rate, part.version
            if grid := part.grid(MOST_CELLS):
                self._publisher.publish(grid_message(grid, tick, self._rate))


class OverheardMapTopic:
    """Publishes the map that a simulation's `count` robots have sent, on `topic`."""

    def __init__(self, node: Node, topic: str, scenario: Scenario, count: int) -> None:
        self._rate = scenario.control.rate_hz
        self._map = OverheardMap(scenario, count)
        self._publisher = node.create_publisher(OccupancyGrid, topic, LATCHED)

    def record(self, record: TickRecord) -> None:
        self._map.take(record.observed(MapNote))
        if record.tick % (PERIOD_S * self._rate) == 0 and (grid := self._map.changed_grid(MOST_CELLS)):
            self._publisher.publish(grid_message(grid, record.tick, self._rate))
