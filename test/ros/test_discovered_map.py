"""The discovered map as a latched nav_msgs/OccupancyGrid, from a robot and from a simulation."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import numpy as np
import pytest
from nav_msgs.msg import OccupancyGrid
from rclpy.node import Node
from rclpy.serialization import deserialize_message, serialize_message
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.motion.mapping.grid import Grid
from swarm_consensus.ros.discovered_map import MapOutput, grid_from_ros, grid_message
from swarm_consensus.ros.executor import EventLoop
from swarm_consensus.ros.qos import LATCHED
from swarm_consensus.ros.scenery import WorldView
from swarm_consensus.ros.station.console_node import BUDGET, MapFeed

GRID = Grid((-3.2, 6.4), 0.1, np.arange(64 * 32, dtype=np.uint8).reshape(64, 32) % 3)


@pytest.mark.slow
def test_a_late_subscriber_receives_the_map_of_a_robot_and_of_the_simulation(ros: int) -> None:
    world = small_world(
        vehicles={"seeing": {"kind": "rover", "like": "rover", "scanner": {"range_m": 3, "rate_hz": 5}}},
        robots=[{"name": "a", "vehicle": "seeing", "position_m": [0, -2]}],
        obstacles=[{"polygon_m": [[1.55, -3], [2, -3], [2, -1], [1.55, -1]], "known": False}],
        pedestrians=[{"path_m": [[8, 8], [9, 8]]}],
        duration_s=2.1,
    )
    node, viewer, loop = Node("robot", enable_rosout=False), Node("viewer", enable_rosout=False), EventLoop()
    with sc.Simulation(world, physics="kinematic") as simulation:
        robots: Any = simulation._loop
        robots.engine.observers.append(WorldView(node, robots.engine))
        simulation.run()
        MapOutput(node, robots.agents[0]).update(42)
    heard: list[OccupancyGrid] = []

    def hear(message: OccupancyGrid) -> None:
        heard.append(message)
        if len(heard) == 2:
            loop.end()

    for topic in ("/discovered_map", "/swarm/discovered_map"):
        viewer.create_subscription(OccupancyGrid, topic, hear, LATCHED)
    viewer.create_timer(20.0, loop.end)
    loop.add(viewer)
    loop.run()
    loop.close()
    assert len(heard) == 2
    for message in heard:
        info = message.info
        rows = np.reshape(message.data, (info.height, info.width))
        row = rows[int((-1.95 - info.origin.position.y) / info.resolution)]
        assert [row[int((x - info.origin.position.x) / info.resolution)] for x in (0.85, 1.55, 2.55)] == [0, 100, -1]
        assert message.header.frame_id == "map"
    for each in (node, viewer):
        each.destroy_node()


def test_a_map_reads_back() -> None:
    found = grid_from_ros(deserialize_message(serialize_message(grid_message(GRID, 0, 20)), OccupancyGrid))
    assert found is not None
    assert (found.origin, found.resolution, found.cells.tolist()) == (GRID.origin, 0.1, GRID.cells.tolist())


@pytest.mark.parametrize(
    "change", [{"resolution": 0.0}, {"resolution": np.nan}, {"origin": (np.nan, 0.0)}, {}], ids=str
)
def test_a_malformed_map_is_none(change: dict[str, Any]) -> None:
    message = grid_message(replace(GRID, **change), 0, 20)
    message.info.width += not change
    assert grid_from_ros(message) is None


def test_the_console_follows_one_running_robot_and_pauses_after_a_large_map(ros: int) -> None:
    node, shown = Node("console", enable_rosout=False), list[Grid]()
    feed = MapFeed(node, shown.append)

    def topics(running: list[str], now: float) -> list[str]:
        feed.update(running, now)
        return [each.topic_name for each in node.subscriptions]

    assert topics([], 0.0) == []
    assert topics(["a", "b"], 1.0) == topics(["b", "a"], 2.0) == ["/a/discovered_map"]
    assert topics(["b"], 3.0) == ["/b/discovered_map"]
    ten_seconds = replace(GRID, cells=np.zeros((BUDGET, 10), dtype=np.uint8))
    next(iter(node.subscriptions)).callback(grid_message(ten_seconds, 0, 20))
    assert len(shown) == 1
    assert topics(["b"], 4.0) == topics(["b"], 13.9) == []
    assert topics(["b"], 14.0) == ["/b/discovered_map"]
    node.destroy_node()
