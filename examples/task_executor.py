"""Runs the actions of one robot's tasks, each once: python task_executor.py ROBOT"""  # noqa: D400

import json
import sys

import rclpy
from std_msgs.msg import String

results: dict[str, str] = {}  # by key: '' if the action has succeeded, otherwise why the task fails


def on_action(message: String) -> None:
    request = json.loads(message.data)
    if request["key"] not in results:  # the robot repeats its request until it gets the result
        print(f"{request['action']} {request['task']} at {request['at_m']}", flush=True)  # move your gripper here
        results[request["key"]] = ""
    replies.publish(String(data=json.dumps({"key": request["key"], "error": results[request["key"]]})))


rclpy.init()
node = rclpy.create_node("task_executor", namespace=sys.argv[1])
replies = node.create_publisher(String, "task/action_result", 10)
node.create_subscription(String, "task/action", on_action, 10)
rclpy.spin(node)
