"""Where a scanner was when it measured: its mounting pose, composed with the odometry at that time."""

from __future__ import annotations

import math
from bisect import bisect_left
from collections import deque
from dataclasses import dataclass
from operator import itemgetter

import numpy as np

from swarm_consensus.robot.messages import Odometry
from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S
from swarm_consensus.utilities.arrays import Array

EXTRAPOLATE_S = 0.06  # s beyond the last odometry; at 5 m/s^2 the error is 9 mm
_SAMPLES = 1024  # 2 s of odometry at 500 Hz


@dataclass(frozen=True, slots=True)
class RigidPose:
    """The pose of one coordinate frame in another."""

    position: Array  # (3,) m
    rotation: Array  # (3, 3); its columns are the inner frame's axes

    @staticmethod
    def from_quaternion(position: Array, orientation: Array) -> RigidPose:
        """Return the pose with a quaternion x, y, z, w of any non-zero length."""
        x, y, z, w = (orientation / math.hypot(*orientation.tolist())).tolist()
        u, v, t = 2.0 * x, 2.0 * y, 2.0 * z
        axes = (
            (1.0 - y * v - z * t, w * t + x * v, x * t - w * v),
            (y * u - w * t, 1.0 - z * t - x * u, w * u + y * t),
            (w * v + z * u, z * v - w * u, 1.0 - x * u - y * v),
        )
        return RigidPose(position, np.array(axes).T)

    @staticmethod
    def level(x: float, y: float, heading: float) -> RigidPose:
        """Return a pose in the horizontal plane, m and rad."""
        cosine, sine = math.cos(heading), math.sin(heading)
        return RigidPose(np.array([x, y, 0.0]), np.array([[cosine, -sine, 0.0], [sine, cosine, 0.0], [0.0, 0.0, 1.0]]))

    def of(self, inner: RigidPose) -> RigidPose:
        """Transform a pose from this frame into the outer frame."""
        return RigidPose(self.position + self.rotation @ inner.position, self.rotation @ inner.rotation)

    @property
    def upside_down(self) -> bool:
        """Whether its z axis points down, so that its angles run clockwise seen from above."""
        return bool(self.rotation[2, 2] < 0.0)

    @property
    def tilt(self) -> float:
        """Angle between its xy plane and the horizontal, 0 to pi / 2 rad."""
        return math.acos(min(abs(self.rotation[2, 2]), 1.0))

    @property
    def heading(self) -> float:
        """Yaw of the nearest level pose, rad."""
        (a, b, _), (c, d, _), _ = self.rotation.tolist()
        return math.atan2(c + b, a - d) if self.upside_down else math.atan2(c - b, a + d)


class PoseHistory:
    """A robot's recent odometry. All times are in s on the clock of the stamps."""

    def __init__(self) -> None:
        self._samples: deque[tuple[float, Odometry]] = deque(maxlen=_SAMPLES)

    def add(self, time: float, odometry: Odometry) -> None:
        """Record a measurement. One that is out of order is ignored, unless the clock has been set back."""
        if self._samples and time < self._samples[-1][0] - 2.0 * DEADMAN_S:
            self._samples.clear()
        if not self._samples or time > self._samples[-1][0]:
            self._samples.append((time, odometry))

    def reaches(self, time: float) -> bool:
        """Return whether no further odometry is needed for the pose at a time."""
        return bool(self._samples) and time <= self._samples[-1][0] + EXTRAPOLATE_S

    def at(self, time: float) -> RigidPose | None:
        """Return the body's pose in the world frame, or None if there is no odometry near that time."""
        samples = self._samples
        after = bisect_left(samples, time, key=itemgetter(0))
        if 0 < after < len(samples) and samples[after][0] - samples[after - 1][0] <= DEADMAN_S:
            (start, first), (end, second) = samples[after - 1], samples[after]
            share = (time - start) / (end - start)
            turn = second.orientation * math.copysign(1.0, first.orientation @ second.orientation)  # q and -q are equal
            position = first.position + share * (second.position - first.position)
            return RigidPose.from_quaternion(position, first.orientation + share * (turn - first.orientation))
        for measured, odometry in (samples[index] for index in (after - 1, after) if 0 <= index < len(samples)):
            if abs(time - measured) <= EXTRAPOLATE_S:
                turn = np.append(0.5 * (time - measured) * odometry.angular_velocity, 1.0)
                moved = RigidPose.from_quaternion((time - measured) * odometry.velocity, turn)
                return RigidPose.from_quaternion(odometry.position, odometry.orientation).of(moved)
        return None
