"""The discovered map as a latched nav_msgs/OccupancyGrid, from a robot and from a simulation."""

from __future__ import annotations

from typing import Any

import numpy as np
from nav_msgs.msg import OccupancyGrid
from rclpy.node import Node
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.ros.discovered_map import MapOutput
from swarm_consensus.ros.executor import EventLoop
from swarm_consensus.ros.qos import LATCHED
from swarm_consensus.ros.scenery import WorldView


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
