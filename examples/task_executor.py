"""Runs the actions of one robot's tasks, each once: python task_executor.py ROBOT"""  # noqa: D400

import json
import sys

import rclpy
from std_msgs.msg import String

LOADED_AFTER = {"load": True, "pick": True, "unload": False, "drop": False}
results: dict[str, str] = {}  # by key: '' if the action has succeeded, otherwise why it has failed
deck = {"loaded": False}  # read your load sensor instead


def on_action(message: String) -> None:
    request = json.loads(message.data)
    key = request["key"]
    if key not in results and not request["abort"]:  # the robot repeats its request until it gets the result
        print(f"{request['action']} {request['task']} at {request['at_m']}", flush=True)  # move your gripper here
        deck["loaded"] = LOADED_AFTER.get(request["action"].lower(), deck["loaded"])
        results[key] = ""
    replies.publish(String(data=json.dumps({"key": key, "error": results.get(key, "it was not begun"), **deck})))


rclpy.init()
node = rclpy.create_node("task_executor", namespace=sys.argv[1])
replies = node.create_publisher(String, "task/action_result", 10)
node.create_subscription(String, "task/action", on_action, 10)
rclpy.spin(node)
