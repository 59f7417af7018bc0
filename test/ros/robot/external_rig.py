"""A robot node with external inputs over real DDS, its simulated vehicle, and a node of the user's program."""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from typing import Any

import numpy as np
import rclpy
from geometry_msgs.msg import PoseStamped
from rclpy.action import ActionServer
from rclpy.executors import SingleThreadedExecutor
from rclpy.experimental import EventsExecutor
from rclpy.node import Node
from rclpy.signals import SignalHandlerOptions
from rclpy.task import Future

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, TickOutput
from swarm_consensus.ros.qos import LOCKSTEP
from swarm_consensus.ros.robot.robot_node import RobotNode
from swarm_consensus.ros.sim.port import Port
from swarm_consensus.scenario import ControlSection, Mission, Obstacle, Radio, Robot, Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.systems.external.component import ExternalControl

RATE = 20
BOUND_S = 30.0  # of wall time, for what takes a fraction of a second
IN_THE_BLOCK = (4.0, 4.0)


def pose_at(x: float, y: float, heading: float = 0.0, frame: str = "map") -> PoseStamped:
    message = PoseStamped()
    message.header.frame_id = frame
    message.pose.position.x, message.pose.position.y = x, y
    message.pose.orientation.z, message.pose.orientation.w = math.sin(heading / 2), math.cos(heading / 2)
    return message


class Rig:
    """One rover, ``r0``, at the origin. Time advances only in `step`. Create it inside a ROS session."""

    def __init__(self, goals: bool = True) -> None:
        scenario = Scenario(
            file_version=1,
            name="yard",
            bounds_m=[[-9.0, -9.0], [9.0, 9.0]],
            obstacles=[Obstacle(polygon_m=[[3.0, 3.0], [5.0, 3.0], [5.0, 5.0], [3.0, 5.0]], height_m=1.0)],
            radio=Radio(range_m=5.0),
            control=ControlSection(rate_hz=RATE),
            robots=[Robot(vehicle="rover", name="r0", position_m=[0.0, 0.0])],
            mission=Mission(behaviour="external"),
            duration_s=3600.0,
        )
        robots = place(scenario, np.random.default_rng(0))
        self.simulation = Engine(scenario, robots, KinematicWorld(scenario, robots), np.random.default_rng(1))
        self.agent = Agent(agent_configs(scenario, robots)[0])
        self.control = self.agent.part(ExternalControl)
        self.robot = RobotNode(self.agent, "lockstep", goals=goals, namespace="r0", enable_rosout=False)
        self._world = Node("world", enable_rosout=False, start_parameter_services=False)
        self._woken = Future()
        self._port = Port(self._world, "r0", RATE, LOCKSTEP, self._wake)
        self._executor = EventsExecutor()
        self._executor.add_node(self.robot)
        self._executor.add_node(self._world)
        # A participant of its own, as in another process: one participant allows only one type per topic.
        self.context = rclpy.Context()
        rclpy.init(context=self.context, signal_handler_options=SignalHandlerOptions.NO)
        self.user = Node("user", namespace="r0", context=self.context, start_parameter_services=False)
        self._users = SingleThreadedExecutor(context=self.context)
        self._users.add_node(self.user)
        self.step(3)

    def _wake(self) -> None:
        if not self._woken.done():
            self._woken.set_result(None)

    def until(self, wanted: Callable[[], Any]) -> None:
        """Spin all nodes, without a tick, until a condition is true."""
        deadline = time.monotonic() + BOUND_S
        while not wanted():
            assert time.monotonic() < deadline
            self._woken = Future()
            self._executor.spin_until_future_complete(self._woken, timeout_sec=0.01)
            self._users.spin_once(timeout_sec=0.0)

    def step(self, ticks: int = 1) -> tuple[float, float]:
        """Run some ticks, and return the last forward speed and yaw rate on ``cmd_vel``."""
        port = self._port
        for _ in range(ticks):
            (tick_input,) = self.simulation.begin()
            port.send(tick_input)
            self.until(lambda: port.command is not None and port.command[0] == self.simulation.tick)
            self.simulation.finish([TickOutput(port.command[1], b"", None)])
        return float(port.command[1].linear[0]), port.command[1].yaw_rate

    def drive(self, wanted: Callable[[], Any]) -> None:
        """Run ticks until a condition is true."""
        deadline = time.monotonic() + BOUND_S
        while not wanted():
            assert time.monotonic() < deadline
            self.step()

    def publisher(self, kind: type, topic: str, quality: Any = 1) -> Any:
        """Return a publisher of the user's once both sides have matched.

        The user's node shares the tests' DDS profile, with which a message sent earlier is not repeated.
        """
        made = self.user.create_publisher(kind, topic, quality)
        self.until(made.get_subscription_count)
        self.until(lambda: any(s.get_publisher_count() for s in self.robot.subscriptions if s.topic == topic))
        return made

    @property
    def sensed(self) -> Odometry:
        assert self.agent.sensed is not None
        return self.agent.sensed

    def close(self) -> None:
        self._users.shutdown()
        self._executor.shutdown()
        for waitable in [*self.robot.waitables]:  # `destroy_node` leaves an action server in the next test's graph
            if isinstance(waitable, ActionServer):
                waitable.destroy()
        for node in (self.user, self.robot, self._world):
            node.destroy_node()
        rclpy.shutdown(context=self.context)
