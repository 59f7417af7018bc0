"""A minimal tf buffer, for odometry that is not in the world frame and scans that are not in the body frame.

Frames form a tree (REP 105: map, odom, base_link). The localisation moves `odom` within `map` in jumps, which the
setpoint does not follow.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.robot.tracking.following import in_world
from swarm_consensus.ros.wire import WORLDS

OLD_S = 2.0  # s, age at which a dynamic transform expires: its publisher is presumed dead


@dataclass(frozen=True, slots=True)
class Pose:
    """The pose of one coordinate frame in another."""

    position: Array  # (3,) m
    orientation: Array  # (4,) unit quaternion x, y, z, w

    def of(self, inner: Pose) -> Pose:
        """Transform a pose from this frame into the outer frame."""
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

    def points(self, inner: Array) -> Array:
        """Transform points, (k, 3) m, from this frame into the outer frame."""
        moved: Array = self.position + inner @ np.array([in_world(self.orientation, axis) for axis in np.eye(3)])
        return moved


class Transforms:
    """The latest transform of each coordinate frame."""

    def __init__(self) -> None:
        self._latest: dict[str, tuple[str, Pose, float]] = {}  # by child frame: parent, pose, expiry time in s
        self.unavailable = ""  # why tf cannot be received at all, if so

    def learn(self, parent: str, child: str, pose: Pose, until: float) -> None:
        """Store the pose of a frame in its parent, valid until a monotonic time in s."""
        self._latest[child.lstrip("/")] = parent.lstrip("/"), pose, until

    def place(self, frame: str, worlds: Collection[str], now: float) -> Pose | str:
        """Return the pose of a frame in its nearest ancestor in `worlds`, or which transform is missing or stale."""
        found = Pose(np.zeros(3), np.array([0.0, 0.0, 0.0, 1.0]))
        for _ in range(len(self._latest) + 1):  # bounded, in case the frames form a cycle
            if frame in worlds:
                return found
            if frame not in self._latest:
                return self.unavailable or f"tf has no transform for '{frame}'"
            parent, pose, until = self._latest[frame]
            if now > until:
                return f"tf from '{parent}' to '{frame}' is {now - until + OLD_S:.0f} s old"
            frame, found = parent, pose.of(found)
        return f"tf has a cycle through '{frame}'"


class WorldFrames:
    """Finds the coordinate frames of messages in the world frame.

    Parameters
    ----------
    steady
        Monotonic clock, s.
    listen
        Subscribes to tf. Called with the transform buffer and `steady` when a transform is first needed.
    world
        An additional name of the world frame, or ''.
    """

    def __init__(
        self, steady: Callable[[], float], listen: Callable[[Transforms, Callable[[], float]], None], world: str = ""
    ) -> None:
        self._steady, self._listen = steady, listen
        self._transforms: Transforms | None = None
        self.worlds = {*WORLDS, world.lstrip("/"), ""}

    def place(self, frame: str) -> Pose | str | None:
        """Return the pose of a message's frame, or why it is unknown; None if it is the world frame."""
        frame = frame.lstrip("/")
        if frame in self.worlds:
            return None
        pose = self._buffer().place(frame, self.worlds, self._steady())
        if isinstance(pose, str):
            return (
                f"it is in frame '{frame}', not in '{WORLDS[0]}', and {pose}."
                f" If that frame has the world's origin, set world_frame:={frame}"
            )
        return pose

    def within(self, frame: str, ancestor: str) -> Pose | str:
        """Return the pose of a frame in one of its ancestors, or why it is unknown."""
        return self._buffer().place(frame, (ancestor,), self._steady())

    def _buffer(self) -> Transforms:
        if self._transforms is None:
            self._transforms = Transforms()
            self._listen(self._transforms, self._steady)
        return self._transforms
