"""The user's planned path on ``plan``.

rclpy takes longer than a control period to convert a path of a few thousand poses, so it is read from its bytes.
"""

from __future__ import annotations

from struct import Struct, error

import numpy as np
from nav_msgs.msg import Path
from rclpy.node import Node

from swarm_consensus.arrays import Array
from swarm_consensus.network.frame import FARTHEST
from swarm_consensus.ros.robot.transforms import WorldFrames
from swarm_consensus.ros.robot.velocity_input import LOG_S

TOPIC = "plan"
MOST_POSES = 10_000  # 500 m at the 5 cm of Nav2's planners
_ORDERS = {b"\0\0": ">", b"\0\1": "<"}  # byte order by CDR header
_HEAD, _STAMP, _POSE = 4, 8, 56  # bytes


def path_from_ros(data: bytes) -> tuple[str, Array] | str:
    """Return the frame and the positions, (k, 3) m, of a serialised nav_msgs/Path, or why it is unusable.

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

    def __init__(self, node: Node, frames: WorldFrames) -> None:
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
        pose = self._frames.place(frame) if len(points) else None
        if isinstance(pose, str):
            return pose
        return (points if pose is None else pose.points(points))[:, :2]
