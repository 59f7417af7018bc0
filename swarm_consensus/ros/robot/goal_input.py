"""Goals for one robot, from ``goal_pose`` or from an action server."""

from __future__ import annotations

import math
from typing import Protocol

import numpy as np
from geometry_msgs.msg import PoseStamped
from rclpy.node import Node

from swarm_consensus.network.frame import FARTHEST
from swarm_consensus.robot.messages import Goal
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.ros.robot.frames import RobotFrames
from swarm_consensus.ros.robot.transforms import Pose
from swarm_consensus.systems.external.public import REPLACED, ExternalControl, GoalState

TOPIC = "goal_pose"


class GoalClient(Protocol):
    """The sender of a goal, who follows its progress."""

    def advance(self, remaining: float) -> None:
        """Receive the distance to the goal, m, after a tick."""

    def end(self, state: GoalState, reason: str) -> None:
        """Receive the outcome. This is the last call."""


def goal_from_ros(message: PoseStamped, frames: RobotFrames) -> Goal | str:
    """Return a goal in the world frame, or why the message is unusable.

    A z of 0, as RViz sends, keeps the present altitude. A quaternion of 0, 0, 0, 0 allows any final heading.
    """
    place, turn = message.pose.position, message.pose.orientation
    position, orientation = (place.x, place.y, place.z), (turn.x, turn.y, turn.z, turn.w)
    if not all(abs(number) <= FARTHEST for number in (*position, *orientation)):
        return f"its pose is {list(position)}, {list(orientation)}, must be finite and at most {FARTHEST:g}"
    frame = frames.place(message.header.frame_id)
    if isinstance(frame, str):
        return frame
    length = math.hypot(*orientation)  # scripts often set only z and w, and do not normalise
    pose = frame.of(Pose(np.array(position), np.array(orientation) / (length or 1.0)))
    x, y, z = pose.position.tolist()
    if max(abs(x), abs(y), abs(z)) > FARTHEST:
        return f"tf puts it at {[x, y, z]}, must be within {FARTHEST:g} m of the origin"
    return Goal(x, y, z if place.z else None, heading_of(pose.orientation) if length else None)


class GoalInput:
    """Hands one goal at a time to the robot's next tick, and tells its sender what becomes of it."""

    def __init__(self, node: Node, control: ExternalControl, frames: RobotFrames) -> None:
        self._node = node
        self._control = control
        self._frames = frames
        self.world = frames.worlds[0]  # the name of the world frame
        self._goal: Goal | None = None  # the accepted goal, until it ends
        self._client: GoalClient | None = None
        self._cancels = False
        self.navigator = ""  # another node that serves this robot's goals
        self.fault = ""  # why the last goal was refused
        node.create_subscription(PoseStamped, TOPIC, self._on_goal, 1)

    def _on_goal(self, message: PoseStamped) -> None:
        if not self.navigator and (goal := self.check(message)) is not None:
            self.begin(goal)

    def check(self, message: PoseStamped) -> Goal | None:
        """Return the goal if the robot accepts it. Otherwise log why not; the robot keeps its present goal."""
        goal = goal_from_ros(message, self._frames)
        self.fault = goal if isinstance(goal, str) else self._control.refusal(goal)
        if isinstance(goal, str) or self.fault:
            self._node.get_logger().warning(f"goal refused: {self.fault}")
            return None
        return goal

    def begin(self, goal: Goal, client: GoalClient | None = None) -> None:
        """Replace the present goal."""
        self.end(GoalState.ABORTED, REPLACED)
        self._goal, self._client = goal, client
        self._node.get_logger().info(f"goal accepted: [{goal.x:g}, {goal.y:g}]")

    def end(self, state: GoalState, reason: str = "") -> None:
        """End the present goal, if there is one. The next tick stops the trip to it."""
        goal, client = self._goal, self._client
        if goal is None:
            return
        self._goal, self._client, self._cancels = None, None, True
        self._node.get_logger().info(f"goal {state.value}" + (f": {reason}" if reason else ""))
        if client is not None:
            client.end(state, reason)

    def take(self) -> tuple[Goal | None, bool]:
        """Return the new goal, and whether to cancel the last. Both are repeated until a tick has acted on them."""
        progress = self._control.progress
        is_known = progress is not None and progress.goal is self._goal
        self._cancels = self._cancels and not is_known and progress is not None and progress.state is GoalState.ACTIVE
        return None if is_known else self._goal, self._cancels

    def follow(self) -> None:
        """Report the progress. Call this after each tick."""
        progress = self._control.progress
        if progress is None or progress.goal is not self._goal:
            return
        if progress.state is not GoalState.ACTIVE:
            self.end(progress.state, progress.reason)
        elif self._client is not None:
            self._client.advance(progress.remaining)
