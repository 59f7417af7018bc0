"""Stand-ins for a lab's vehicles: ``lab_vehicles.py KIND NAME:X:Y...``, in a folder to which it writes ``track``.

``turtlebots``: their bodies, and vrpn_mocap 700c556. A robot named in a file ``hidden`` has no poses.
``driver``: turtlebot3_node 2.3.6 on Jazzy, on a robot's computer. A file on the desk stands for its motors' cable.
``crazyflies``: the C++ server of Crazyswarm2 71c633c, which needs its package crazyflie_interfaces.
``ideal``: bodies that follow ``cmd_vel`` at once and publish ``odom`` in the world frame; X:Y:Z makes a multirotor.

Each line of ``track`` is a JSON object of positions by name. It exits with its parent, or after ten minutes.
"""

from __future__ import annotations

import json
import math
import os
import sys
import time
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import Any

import numpy as np
import rclpy
from geometry_msgs.msg import PoseStamped, Twist, TwistStamped
from nav_msgs.msg import Odometry
from rcl_interfaces.msg import SetParametersResult
from rcl_interfaces.srv import SetParameters
from rclpy.experimental import EventsExecutor
from rclpy.node import Node
from rclpy.qos import qos_profile_sensor_data, qos_profile_system_default
from rclpy.task import Future
from sensor_msgs.msg import BatteryState
from vehicles.burger_base import HALF_AXLE_M, BurgerBase
from vehicles.crazyflie_vehicle import STEP, Crazyflie

from swarm_consensus.vehicles.crazyflie import messages

LONGEST_S = 600.0
LAG_S = 0.1  # of a Burger's wheels; assumed
NOISE_M = 0.0003  # of motion capture; assumed


def fill(pose: Any, position: np.ndarray, heading: float) -> None:
    pose.position.x, pose.position.y, pose.position.z = position.tolist()
    pose.orientation.z, pose.orientation.w = math.sin(0.5 * heading), math.cos(0.5 * heading)


class Body:
    def __init__(self, node: Node, start: list[float]) -> None:
        self.position, self.heading = np.array([*start, 0.0][:3]), 0.0
        self._node, self._stepped = node, time.monotonic()

    def _move(self, twist: Twist, period: float) -> None:
        self.heading += period * twist.angular.z
        cosine, sine, linear = math.cos(self.heading), math.sin(self.heading), twist.linear
        velocity = [cosine * linear.x - sine * linear.y, sine * linear.x + cosine * linear.y, linear.z]
        self.position = self.position + period * np.array(velocity)

    def _elapsed(self) -> float:
        before, self._stepped = self._stepped, time.monotonic()
        return self._stepped - before


class IdealBody(Body):
    """Keeps a command for 0.25 s."""

    def __init__(self, node: Node, name: str, start: list[float]) -> None:
        super().__init__(node, start)
        self._command, self._told = Twist(), -math.inf
        self._odometry = node.create_publisher(Odometry, f"/{name}/odom", 10)
        node.create_subscription(TwistStamped, f"/{name}/cmd_vel", self._on_command, 10)
        node.create_timer(STEP, self._step)

    def _on_command(self, message: TwistStamped) -> None:
        self._command, self._told = message.twist, time.monotonic()

    def _step(self) -> None:
        message = Odometry()
        message.twist.twist = self._command if time.monotonic() - self._told < 0.25 else Twist()
        self._move(message.twist.twist, self._elapsed())
        message.header.stamp, message.header.frame_id = self._node.get_clock().now().to_msg(), "map"
        fill(message.pose.pose, self.position, self.heading)
        self._odometry.publish(message)


class TurtleBotDriver(IdealBody):
    """Has no command timeout. Its odometry begins at zero, and does not follow the body."""

    def __init__(self, node: Node, name: str, _: list[float]) -> None:
        super().__init__(node, name, [0.0, 0.0])
        self._name, self._cable = name, Path(os.environ["HOMES"], "desk", f"{name}.wheels")
        battery = node.create_publisher(BatteryState, f"/{name}/battery_state", 10)
        node.create_timer(0.5, partial(battery.publish, BatteryState(percentage=87.0, present=True)))

    def _on_command(self, message: TwistStamped) -> None:
        self._cable.with_suffix(".new").write_text(f"{message.twist.linear.x} {message.twist.angular.z}")
        self._cable.with_suffix(".new").replace(self._cable)

    def _step(self) -> None:
        message = Odometry(child_frame_id=f"{self._name}/base_footprint")
        message.header.stamp, message.header.frame_id = self._node.get_clock().now().to_msg(), f"{self._name}/odom"
        fill(message.pose.pose, self.position, self.heading)
        self._odometry.publish(message)


class TurtleBot(Body):
    """Follows the last command of its driver. Its motors refuse a goal that is too fast."""

    def __init__(self, node: Node, name: str, start: list[float]) -> None:
        super().__init__(node, start)
        self._name, self._cable, self._wheels = name, Path(f"{name}.wheels"), np.zeros(2)
        self._base = BurgerBase()
        self._rng = np.random.default_rng(0)
        self._poses = node.create_publisher(PoseStamped, f"/vrpn_mocap/{name}/pose", qos_profile_sensor_data)
        node.create_timer(0.02, self._capture)

    def _capture(self) -> None:
        forward, yaw_rate = map(float, self._cable.read_text().split()) if self._cable.exists() else (0.0, 0.0)
        period, wanted = self._elapsed(), self._base.wheels(forward, yaw_rate)
        self._wheels += (wanted - self._wheels) * min(period / LAG_S, 1.0)
        twist = Twist()
        twist.linear.x, twist.angular.z = self._wheels.mean(), np.diff(self._wheels)[0] / (2.0 * HALF_AXLE_M)
        self._move(twist, period)
        if Path("hidden").exists() and self._name in Path("hidden").read_text():
            return
        message = PoseStamped()
        message.header.stamp, message.header.frame_id = self._node.get_clock().now().to_msg(), "world"
        fill(message.pose, self.position + self._rng.normal([0.0, 0.0, 0.19], NOISE_M), self.heading)
        self._poses.publish(message)


class ServedCrazyflie(Crazyflie):
    """A Crazyflie with the server's topics and services, at the rates of examples/lab/crazyswarm2.yaml."""

    def __init__(self, node: Node, name: str, start: list[float]) -> None:
        super().__init__()
        self.position[:2] = start
        self._node, self._name, self._began = node, name, time.monotonic()
        kinds, services = import_module("crazyflie_interfaces.msg"), import_module("crazyflie_interfaces.srv")
        self._odometry = node.create_publisher(Odometry, f"/{name}/odom", 10)
        self._status = node.create_publisher(kinds.Status, f"/{name}/status", 10)
        topic = f"/{name}/cmd_velocity_world"
        node.create_subscription(kinds.VelocityWorld, topic, self._on_velocity, qos_profile_system_default)
        for service, kind, convert in (
            ("takeoff", services.Takeoff, lambda call: messages.Ascend(call.height, seconds(call.duration))),
            ("land", services.Land, lambda call: messages.Land(call.height, seconds(call.duration))),
            ("notify_setpoints_stop", services.NotifySetpointsStop, lambda _: messages.HandBack()),
            ("arm", services.Arm, lambda call: messages.SetMotors(call.arm)),
        ):
            node.create_service(kind, f"/{name}/{service}", partial(self._serve, convert))
        node.create_timer(STEP, self._advance)
        node.create_timer(0.2, self._report)

    def _serve(self, convert: Any, call: Any, answer: Any) -> Any:
        self.hear(convert(call))
        return answer

    def _on_velocity(self, message: Any) -> None:
        self.hear(messages.WorldVelocity(message.vel.x, message.vel.y, message.vel.z))

    def _advance(self) -> None:
        while self.time + 0.5 * STEP < time.monotonic() - self._began:
            self.step()
        assert not self.damaged, f"{self._name} has fallen"
        message = Odometry(child_frame_id=self._name)
        message.header.stamp, message.header.frame_id = self._node.get_clock().now().to_msg(), "world"
        fill(message.pose.pose, self.position.round(3), self.heading)
        linear = message.twist.twist.linear
        linear.x, linear.y, linear.z = self.velocity.round(3).tolist()
        self._odometry.publish(message)

    def _report(self) -> None:
        info = int(self.state().info)
        self._status.publish(self._status.msg_type(supervisor_info=info, battery_voltage=self.voltage))


def seconds(duration: Any) -> float:
    return float(duration.sec + 1e-9 * duration.nanosec)


def select_controller(bodies: dict[str, Any], call: Any, answer: Any) -> Any:
    for parameter in call.parameters:
        name, _, setting = parameter.name.partition(".params.")
        if (setting, parameter.value.integer_value) == ("stabilizer.controller", 1):
            bodies[name].hear(messages.SelectVelocityController())
        answer.results.append(SetParametersResult(successful=True))
    return answer


def write_track(bodies: dict[str, Any]) -> None:
    with Path("track").open("a") as file:
        file.write(json.dumps({name: body.position.round(4).tolist() for name, body in bodies.items()}) + "\n")


def main(kind: str, *starts: str) -> None:
    rclpy.init()
    node = Node("crazyflie_server" if kind == "crazyflies" else kind, start_parameter_services=False)
    make = {"ideal": IdealBody, "turtlebots": TurtleBot, "driver": TurtleBotDriver, "crazyflies": ServedCrazyflie}[kind]
    bodies = {name: make(node, name, [*map(float, at)]) for name, *at in (each.split(":") for each in starts)}
    if kind == "crazyflies":
        node.create_service(SetParameters, "~/set_parameters", partial(select_controller, bodies))
    node.create_timer(0.1, partial(write_track, bodies))
    executor, end, parent = EventsExecutor(), time.monotonic() + LONGEST_S, os.getppid()
    executor.add_node(node)
    while rclpy.ok() and time.monotonic() < end and os.getppid() == parent:
        executor.spin_until_future_complete(Future(), timeout_sec=0.25)


if __name__ == "__main__":
    main(*sys.argv[1:])
