"""A user's program that lets Nav2 follow a straight line, and prints the result: ``follow.py ROBOT X Y X Y``."""

import sys

import numpy as np
import rclpy
from geometry_msgs.msg import PoseStamped
from nav2_simple_commander.robot_navigator import BasicNavigator
from nav_msgs.msg import Path

robot, *numbers = sys.argv[1:]
rclpy.init()
navigator, path = BasicNavigator(namespace=robot), Path()
navigator.waitUntilNav2Active(navigator="controller_server", localizer="robot_localization")
path.header.frame_id = "map"
for x, y in np.linspace(*np.array(numbers, float).reshape(2, 2), 100).tolist():
    path.poses.append(PoseStamped(header=path.header))
    path.poses[-1].pose.position.x, path.poses[-1].pose.position.y = x, y
navigator.followPath(path, goal_checker_id="general_goal_checker")
while not navigator.isTaskComplete():
    pass
print(navigator.getResult(), navigator.result_future.result().result.error_code)
