"""The node ``gazebo_bridge``: connects an exported Gazebo world to ROS 2, so that ros_gz_bridge is not required.

=========================  ==========================  ================================================
out ``/clock``             rosgraph_msgs/Clock         Gazebo's simulated time
out ``/<robot>/odom``      nav_msgs/Odometry           the Gazebo topic of the same name
out ``/<robot>/scan``      sensor_msgs/LaserScan       likewise, for each scanner: ``scan_2`` and so on
in ``/<robot>/cmd_vel``    geometry_msgs/TwistStamped  m/s forward and rad/s, to the Gazebo topic
parameter ``scenario``     string                      world file, for the robots and their scanners
=========================  ==========================  ================================================
"""

from __future__ import annotations

import sys
from array import array
from collections.abc import Callable, Sequence
from contextlib import closing
from functools import partial
from typing import Any

import numpy as np
from builtin_interfaces.msg import Time
from geometry_msgs.msg import TwistStamped
from nav_msgs.msg import Odometry
from rclpy.node import Node
from rosgraph_msgs.msg import Clock
from sensor_msgs.msg import LaserScan

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.confinement import simulation_session
from swarm_consensus.ros.executor import EventLoop, run_main
from swarm_consensus.ros.parameter_services import offer_parameters
from swarm_consensus.ros.parameters import read_parameters
from swarm_consensus.ros.processes import die_with_parent
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.run.gazebo.messages import TWIST, read_clock, read_odometry, read_scan, write_twist
from swarm_consensus.run.gazebo.sdf import scan_topics
from swarm_consensus.run.gazebo.transport import GazeboNode, TopicRelay
from swarm_consensus.scenario.placement import PlacedRobot, place
from swarm_consensus.scenario.reading.find import load

NAME = "gazebo_bridge"
PARAMETERS = {"scenario": (str, "World file, for the robots and their scanners")}
# Gazebo averages the twist over ten steps, and takes the first for a jump from the origin to the robot's start.
SETTLED_NS = 150_000_000


class GazeboBridge(Node):
    """Forwards the clock, and each robot's odometry, scans and commands."""

    def __init__(self, gazebo: GazeboNode, relay: TopicRelay, robots: Sequence[PlacedRobot]) -> None:
        super().__init__(NAME, start_parameter_services=False)
        gazebo.subscribe("/clock", partial(relay.put, partial(_on_clock, self.create_publisher(Clock, "/clock", 1))))
        for robot in robots:
            odom, cmd_vel = f"/{robot.name}/odom", f"/{robot.name}/cmd_vel"
            gazebo.subscribe(odom, partial(relay.put, partial(_on_odometry, self.create_publisher(Odometry, odom, 1))))
            for scan in scan_topics(robot):
                gazebo.subscribe(scan, partial(relay.put, partial(_on_scan, self.create_publisher(LaserScan, scan, 1))))
            drive = partial(_on_command, gazebo.advertise(cmd_vel, TWIST))
            self.create_subscription(TwistStamped, cmd_vel, drive, CLOCK.command)


def _on_command(publish: Callable[[bytes], None], message: TwistStamped) -> None:
    publish(write_twist(message.twist.linear.x, message.twist.angular.z))


def _on_clock(publisher: Any, data: bytes) -> None:
    publisher.publish(Clock(clock=_stamp(read_clock(data))))


def _on_odometry(publisher: Any, data: bytes) -> None:
    found, message = read_odometry(data), Odometry()
    if found.stamp < SETTLED_NS:
        return
    message.header.stamp, message.header.frame_id = _stamp(found.stamp), found.frame
    message.child_frame_id = found.child_frame
    pose, twist = message.pose.pose, message.twist.twist
    pose.position.x, pose.position.y, pose.position.z = found.position
    pose.orientation.x, pose.orientation.y, pose.orientation.z, pose.orientation.w = found.orientation
    twist.linear.x, twist.linear.y, twist.linear.z = found.linear
    twist.angular.x, twist.angular.y, twist.angular.z = found.angular
    publisher.publish(message)


def _on_scan(publisher: Any, data: bytes) -> None:
    found, message = read_scan(data), LaserScan()
    if found.stamp < SETTLED_NS:
        return
    message.header.stamp, message.header.frame_id = _stamp(found.stamp), found.frame
    message.angle_min, message.angle_max, message.angle_increment = found.angles
    message.range_min, message.range_max = found.limits
    message.ranges = array("f", found.ranges)
    publisher.publish(message)


def _stamp(nanoseconds: int) -> Time:
    return Time(sec=nanoseconds // 10**9, nanosec=nanoseconds % 10**9)


def run(arguments: list[str]) -> None:
    """Run the node until a signal arrives."""
    with simulation_session(arguments):
        given, _ = read_parameters(arguments, NAME, PARAMETERS)
        if not given.get("scenario"):
            raise SwarmError("parameter scenario is missing")
        robots = place(load(given["scenario"]), np.random.default_rng(0))
        try:
            gazebo = GazeboNode()
        except OSError as error:
            raise SwarmError(str(error)) from error
        with closing(EventLoop()) as loop, closing(TopicRelay()) as relay, closing(gazebo):
            node = GazeboBridge(gazebo, relay, robots)
            offer_parameters(node, PARAMETERS, given)
            loop.add(node)
            loop.run()


def main() -> int:
    """Console script ``gazebo_bridge``."""
    die_with_parent()
    return run_main(run, sys.argv)


if __name__ == "__main__":
    sys.exit(main())
