"""The inputs from the user's program, on a robot for which the world file enables them.

==================================  =================================  ==============================================
in ``cmd_vel_in``                   geometry_msgs/Twist, TwistStamped  m/s forward, left, up; rad/s
in ``plan``                         nav_msgs/Path                      the path that those velocities follow, m
in ``goal_pose``                    geometry_msgs/PoseStamped          a goal with a final heading
action ``navigate_to_pose``         nav2_msgs/NavigateToPose           the same with feedback, result and cancel
service ``bt_navigator/get_state``  lifecycle_msgs/GetState            with the action: active once it can move
==================================  =================================  ==============================================

While another node serves ``navigate_to_pose``, as Nav2 does, goals are left to that node. With
``navigation:=nav2``, ``cmd_vel_manual`` replaces ``cmd_vel_in``.
"""

from __future__ import annotations

from struct import Struct, error

import numpy as np
from nav_msgs.msg import Path
from rclpy.clock import Clock, ClockType
from rclpy.node import Node

from swarm_consensus.network.frame import FARTHEST
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import ExternalInput
from swarm_consensus.ros.robot.frames import RobotFrames
from swarm_consensus.ros.robot.goal_input import GoalInput
from swarm_consensus.ros.robot.navigate_action import ACTION, NavigateServer, action_type, other_navigator
from swarm_consensus.ros.robot.transforms import IDENTITY
from swarm_consensus.ros.robot.velocity_input import LOG_S, VelocityInput
from swarm_consensus.ros.ticks import tick_nanoseconds
from swarm_consensus.systems.external.public import ExternalControl, GoalState
from swarm_consensus.utilities.arrays import Array

LOOK_S = 0.25  # s, between two queries of the ROS graph
TOPIC = "plan"
MOST_POSES = 10_000  # 500 m at the 5 cm of Nav2's planners
_ORDERS = {b"\0\0": ">", b"\0\1": "<"}  # byte order by CDR header
_HEAD, _STAMP, _POSE = 4, 8, 56  # bytes


class ExternalInputs:
    """Collects the user's inputs between ticks.

    Without `goals`, the node never serves goals. `topic` is that of the velocities.
    """

    def __init__(
        self, node: Node, agent: Agent, control: ExternalControl, frames: RobotFrames, goals: bool, topic: str
    ) -> None:
        self._node, self._agent, self._takes_goals = node, agent, goals
        if frames.names.world:  # the first command in ``map`` needs to know whether tf has that frame
            frames.listen()
        self._velocity = VelocityInput(node, frames, topic)
        self._plan = PlanInput(node, frames)
        self._goals = GoalInput(node, control, frames)
        self._action = action_type() if goals else None
        self._server: NavigateServer | None = None
        if goals and self._action is None:
            node.get_logger().info(f"{ACTION} is not offered: install nav2_msgs (ros-$ROS_DISTRO-nav2-msgs)")
        self._choose_navigator()
        node.create_timer(LOOK_S, self._look, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def _look(self) -> None:
        self._velocity.look()
        self._choose_navigator()

    def _choose_navigator(self) -> None:
        """Serve goals, or leave them to another node."""
        node, goals = self._node, self._goals
        navigator = other_navigator(node) if self._takes_goals else "another node (goals:=false)"
        if navigator and not goals.navigator:
            node.get_logger().info(f"leaves goal_pose and {ACTION} to {navigator}")
            goals.end(GoalState.ABORTED, f"{navigator} has taken over this robot's goals")
        goals.navigator = navigator
        if self._server is None and self._action is not None and not navigator:
            self._server = NavigateServer(node, self._action, self._agent, goals)
        elif self._server is not None and navigator and not self._server.is_busy:
            self._server.close()
            self._server = None

    def take(self, tick: int, heading: float) -> ExternalInput:
        """Return what has arrived for a tick of a robot with a heading in rad."""
        command = self._velocity.take(tick_nanoseconds(tick, self._agent.config.rate), heading)
        return ExternalInput(command, self._plan.take(), *self._goals.take())

    def follow(self) -> None:
        """Send the action's feedback or result. Call this after each tick."""
        self._goals.follow()

    def discard(self) -> None:
        """Forget the last velocity while ticks have stopped, so that it does not count as fresh when they resume."""
        self._velocity.discard()

    def faults(self) -> str:
        """Return why the last velocity, plan or goal was refused; '' if none was."""
        faults = {self._velocity.name: self._velocity.fault, "plan": self._plan.fault, "goal": self._goals.fault}
        return "; ".join(f"{name}: {fault}" for name, fault in faults.items() if fault)


def path_from_ros(data: bytes) -> tuple[str, Array] | str:
    """Return the frame and the positions, (k, 3) m, of a serialised nav_msgs/Path, or why it is unusable.

    rclpy takes longer than a control period to convert a path of a few thousand poses, so it is read from its bytes.

    As in Nav2, the frames of the single poses are ignored.
    """
    try:
        order, body = _ORDERS[data[:2]], memoryview(data)[_HEAD:]
        size, position = Struct(f"{order}I").unpack_from, Struct(f"{order}3d").unpack_from
        end = _STAMP + 4 + size(body, _STAMP)[0]
        frame = bytes(body[_STAMP + 4 : end - 1]).decode(errors="replace")
        end += -end % 4
        count, end = size(body, end)[0], end + 4
        if count > MOST_POSES:
            return f"it has {count} poses, must have at most {MOST_POSES}: publish a coarser or shorter path"
        rows = []
        for _ in range(count):
            end += _STAMP + 4 + size(body, end + _STAMP)[0]
            end += -end % 8
            rows.append(position(body, end))
            end += _POSE
    except (KeyError, error):
        return "it is not a nav_msgs/Path in plain CDR"
    points = np.array(rows).reshape(-1, 3)
    bad = np.flatnonzero(~(np.abs(points) <= FARTHEST).all(axis=1))
    if len(bad):
        return f"pose {bad[0]} is at {points[bad[0]].tolist()}, must be finite and within {FARTHEST:g} m of the origin"
    return frame, points


class PlanInput:
    """Keeps the latest message on ``plan`` for the next tick."""

    def __init__(self, node: Node, frames: RobotFrames) -> None:
        self._logger, self._frames = node.get_logger(), frames
        self._data: bytes | None = None
        self.fault = ""  # why the last message was refused
        node.create_subscription(Path, TOPIC, self._on_plan, 1, raw=True)

    def _on_plan(self, data: bytes) -> None:
        self._data = data

    def take(self) -> Array | None:
        """Return the path received since the last call, (k, 2) m in the world frame.

        It is empty if it is unusable, because the robot does not follow the previous plan either.
        """
        data, self._data = self._data, None
        if data is None:
            return None
        path = self._read(data)
        self.fault = path if isinstance(path, str) else ""
        if isinstance(path, str):
            self._logger.warning(f"{TOPIC} refused: {path}", throttle_duration_sec=LOG_S)
            return np.zeros((0, 2))
        return path

    def _read(self, data: bytes) -> Array | str:
        found = path_from_ros(data)
        if isinstance(found, str):
            return found
        frame, points = found
        pose = self._frames.place(frame) if len(points) else IDENTITY
        if isinstance(pose, str):
            return pose
        points = pose.points(points)[:, :2]
        return points if (np.abs(points) <= FARTHEST).all() else f"tf puts it over {FARTHEST:g} m from the origin"
