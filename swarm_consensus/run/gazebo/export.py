"""Writes the files with which Gazebo simulates a world."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import yaml

from swarm_consensus.run.folder import create_folder
from swarm_consensus.run.gazebo.messages import CLOCK, ODOMETRY, SCAN, TWIST
from swarm_consensus.run.gazebo.sdf import scan_topics, world_sdf
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.data_files import copy_data_files
from swarm_consensus.scenario.placement import PlacedRobot, as_placed, require_starts
from swarm_consensus.scenario.reading.loading import dump_for_run
from swarm_consensus.utilities.whole_file import naming


def export(scenario: Scenario, robots: Sequence[PlacedRobot], out: str | None, seed: int) -> Path:
    """Create a run folder with ``world.yaml`` for the nodes, ``world.sdf`` and ros_gz_bridge's ``bridge.yaml``.

    Raises `InputError` as `world_sdf` does, or if the folder `out` is not empty.
    """
    require_starts(scenario)
    topics = [("/clock", "rosgraph_msgs/msg/Clock", CLOCK, "GZ_TO_ROS")]
    for robot in robots:
        topics.append((f"/{robot.name}/odom", "nav_msgs/msg/Odometry", ODOMETRY, "GZ_TO_ROS"))
        topics.append((f"/{robot.name}/cmd_vel", "geometry_msgs/msg/TwistStamped", TWIST, "ROS_TO_GZ"))
        topics += [(topic, "sensor_msgs/msg/LaserScan", SCAN, "GZ_TO_ROS") for topic in scan_topics(robot)]
    keys = ("topic_name", "ros_type_name", "gz_type_name", "direction")
    files = {
        "world.sdf": world_sdf(scenario, robots),
        "world.yaml": dump_for_run(as_placed(scenario, robots)),
        "bridge.yaml": yaml.safe_dump([dict(zip(keys, topic, strict=True)) for topic in topics], sort_keys=False),
    }
    folder = create_folder(out, f"{scenario.name}-gazebo", seed)
    for name, text in files.items():
        with naming(folder / name):
            (folder / name).write_text(text, encoding="utf-8")
    copy_data_files(scenario, folder)
    return folder
