"""A ROS process without a key that asks robots to move in each documented way: ``keyless_visitor.py ROBOT...``."""

from __future__ import annotations

import json
import os
import sys
import time

import rclpy
from geometry_msgs.msg import PoseStamped, TwistStamped
from std_msgs.msg import String
from std_srvs.srv import Trigger

VISIT_S = 6.0
PERIOD_S = 0.1


def main() -> None:
    rclpy.init()
    node = rclpy.create_node("visitor")
    forward, goal = TwistStamped(), PoseStamped()
    forward.twist.linear.x = 0.3
    goal.header.frame_id = "map"
    goal.pose.position.x = 7.0
    goal.pose.position.y = 3.0
    task = String(data=json.dumps({"name": "unsigned", "id": "1", "stops": [{"at_m": [7, 3]}]}))
    messages = {"cmd_vel": forward, "cmd_vel_in": forward, "goal_pose": goal, "task/submit": task}
    publishers = [
        (node.create_publisher(type(message), f"/{robot}/{topic}", 1), message)
        for robot in sys.argv[1:]
        for topic, message in messages.items()
    ]
    clients = [node.create_client(Trigger, f"/{robot}/{name}") for robot in sys.argv[1:] for name in ("arm", "resume")]
    for _ in range(round(VISIT_S / PERIOD_S)):
        for publisher, message in publishers:
            publisher.publish(message)
        for client in clients:
            if client.service_is_ready():
                client.call_async(Trigger.Request())
        time.sleep(PERIOD_S)
    os._exit(0)  # Fast DDS may hang at exit


if __name__ == "__main__":
    main()
