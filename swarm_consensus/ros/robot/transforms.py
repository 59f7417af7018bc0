"""Where coordinate frames are in the world's, as tf tells it: of a robot whose odometry is in a frame of its own.

The frames are a tree, each with its parent (REP 105: map, odom, base_link). Whoever localises the robot moves `odom` in
`map`, in jumps; a reference does not follow those (`swarm_consensus.robot.stray`).
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.robot.following import in_world

OLD_S = 2.0  # s, from which on a transform that is told again and again counts no more: its localiser has died


@dataclass(frozen=True, slots=True)
class Pose:
    """Where a frame is in another one."""

    position: Array  # (3,) m
    orientation: Array  # (4,) unit quaternion x, y, z, w

    def of(self, inner: Pose) -> Pose:
        """Return where something is in the outer frame that is at a place in this one."""
        x, y, z, w = self.orientation.tolist()
        a, b, c, d = inner.orientation.tolist()
        turn = np.array(
            [
                w * a + x * d + y * c - z * b,
                w * b - x * c + y * d + z * a,
                w * c + x * b - y * a + z * d,
                w * d - x * a - y * b - z * c,
            ]
        )
        return Pose(self.position + in_world(self.orientation, inner.position), turn)


class Transforms:
    """What tf said last of each frame."""

    def __init__(self) -> None:
        self._told: dict[str, tuple[str, Pose, float]] = {}  # of each: its parent, where it is, and until when, s
        self.unavailable = ""  # why tf cannot be received at all, if so

    def learn(self, parent: str, child: str, pose: Pose, until: float) -> None:
        """Take in where a frame is in its parent, which counts until a time of the steady clock, s."""
        self._told[child.lstrip("/")] = parent.lstrip("/"), pose, until

    def place(self, frame: str, worlds: Collection[str], now: float) -> Pose | str:
        """Return where a frame is in the first of the world's that its parents lead to; or which is missing, or old."""
        found = Pose(np.zeros(3), np.array([0.0, 0.0, 0.0, 1.0]))
        for _ in range(len(self._told) + 1):  # a ring of frames has no end
            if frame in worlds:
                return found
            if frame not in self._told:
                return self.unavailable or f"no tf says where '{frame}' is"
            parent, pose, until = self._told[frame]
            if now > until:
                return f"tf from '{parent}' to '{frame}' is {now - until + OLD_S:.0f} s old"
            frame, found = parent, pose.of(found)
        return f"tf has '{frame}' in itself"
