"""Converts a robot's `ControllerGoal` to the goals of Nav2's actions."""

from __future__ import annotations

import math
from itertools import pairwise
from typing import Any

from geometry_msgs.msg import PoseStamped

from swarm_consensus.robot.destination import Destination
from swarm_consensus.rovers.nav2.parameters import PLUGINS, Nav2Parameters, first_plugin
from swarm_consensus.utilities.arrays import Array

SPACING = 0.05  # m between poses, as from Nav2's planners; MPPI's critics count in poses


class GoalWriter:
    """`actions` is the module ``nav2_msgs.action``, and `frame` is the name of the world frame."""

    def __init__(self, actions: Any, frame: str) -> None:
        self._actions = actions
        self._frame = frame
        self._poses: list[PoseStamped] = []  # reused, since constructing them takes milliseconds

    def follow_path(self, corners: Array, controller: Nav2Parameters) -> Any:
        """Return the goal for a path, (k, 2) m. It is valid until the next call."""
        goal, poses = self._actions.FollowPath.Goal(), poses_along(corners)
        self._poses += [PoseStamped() for _ in range(len(poses) - len(self._poses))]
        goal.path.header.frame_id = self._frame  # the stamp stays zero, which selects the latest transform
        goal.path.poses = [self._write(message, *pose) for message, pose in zip(self._poses, poses, strict=False)]
        for field in PLUGINS:
            if hasattr(goal, field):
                setattr(goal, field, first_plugin(controller, field))
        return goal

    def dock_robot(self, place: Destination, by_name: bool) -> Any:
        """Return the goal for the dock of that name in Nav2's database, or else for the place's pose."""
        corridor = place.corridor
        assert corridor is not None
        pose = self._write(PoseStamped(), corridor.x, corridor.y, corridor.heading)  # it points into the dock
        return self._actions.DockRobot.Goal(
            use_dock_id=by_name, dock_id=place.name, dock_pose=pose, navigate_to_staging_pose=False
        )

    def undock_robot(self) -> Any:
        return self._actions.UndockRobot.Goal()

    def _write(self, message: PoseStamped, x: float, y: float, heading: float) -> PoseStamped:
        position, orientation = message.pose.position, message.pose.orientation
        message.header.frame_id = self._frame
        position.x, position.y = float(x), float(y)
        orientation.z, orientation.w = math.sin(0.5 * heading), math.cos(0.5 * heading)
        return message


def poses_along(corners: Array) -> list[tuple[float, float, float]]:
    """Return x, y and heading of poses at most `SPACING` apart along at least two corners; m and rad."""
    poses = []
    for (x, y), (u, v) in pairwise(corners.tolist()):
        count, heading = max(math.ceil(math.hypot(u - x, v - y) / SPACING), 1), math.atan2(v - y, u - x)
        poses += [(x + (u - x) * step / count, y + (v - y) * step / count, heading) for step in range(count)]
    return [*poses, (u, v, heading)]
