"""Validation of a driver's odometry, and its transformation into the world frame.

Separation depends on odometry, so a robot stops if its odometry is in an unknown frame, has no orientation, or is
stamped by a clock that differs from the swarm's.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import replace

from nav_msgs.msg import Odometry as OdometryMessage
from rclpy.serialization import deserialize_message

from swarm_consensus.network.frame import FARTHEST
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S
from swarm_consensus.ros.conversions import UNIT_TOLERANCE, odometry_from_ros
from swarm_consensus.ros.robot.transforms import Pose, Transforms, WorldFrames
from swarm_consensus.ros.ticks import tick_at
from swarm_consensus.ros.wire import ODOMETRY, WORLDS, first_text, read_numbers


class OdometryReader:
    """Reads the odometry messages of one robot.

    Parameters
    ----------
    rate
        Tick rate, Hz.
    steady, listen, world
        As for `WorldFrames`.
    bound
        Assumed bound on the distance between the body and its odometry, m.
    """

    def __init__(
        self,
        rate: int,
        steady: Callable[[], float],
        listen: Callable[[Transforms, Callable[[], float]], None],
        world: str = "",
        bound: float = math.inf,
    ) -> None:
        self._rate, self._bound = rate, bound
        self.frames = WorldFrames(steady, listen, world)
        self.stamped = False  # whether the last message had a stamp
        self.needs_frame = False  # whether an empty ``frame_id`` is refused, instead of read as the world frame

    def untimely(self, data: bytes, now: int) -> str:
        """Return an error if a message's stamp is too far from the robot's time `now` in ns, otherwise ''.

        Such a message does not invalidate the previous one, which expires as usual.
        """
        tick = tick_at(read_numbers(data, ODOMETRY)[0], self._rate)
        self.stamped = tick > 0  # some drivers never stamp
        behind = (tick_at(now, self._rate) - tick) / self._rate if self.stamped else 0.0
        if abs(behind) < DEADMAN_S:
            return ""
        side = "behind" if behind > 0.0 else "ahead of"
        return f"its stamp is {abs(behind):.1f} s {side} this computer's ROS time"

    def read(self, data: bytes) -> Odometry | str:
        """Return the odometry in a serialised message, or an error text. The text is '' if the sensor has no data."""
        odometry = odometry_from_ros(data, self._rate)[1]
        if odometry is None:
            return _fault(read_numbers(data, ODOMETRY)[1])
        frame = first_text(data)
        if self.needs_frame and not frame.lstrip("/"):
            return f"its frame_id is empty, must be '{WORLDS[0]}' or a frame that tf connects to it"
        pose = self.frames.place(frame)
        if not isinstance(pose, Pose):
            return odometry if pose is None else pose
        moved = pose.of(Pose(odometry.position, odometry.orientation))
        return replace(odometry, position=moved.position, orientation=moved.orientation)

    def doubt(self, data: bytes) -> str:
        """Return a warning if the reported covariance exceeds the error that the safety margins allow for, or ''."""
        covariance = deserialize_message(data, OdometryMessage).pose.covariance
        widest = max(float(covariance[0]), float(covariance[7]))
        if not math.isfinite(widest) or widest <= self._bound**2:
            return ""
        return (
            f"odom covariance implies an error of {math.sqrt(widest):.2f} m, but safety margins allow for"
            f" {self._bound:.2f} m (the vehicle's tracking_m)"
        )


def _fault(numbers: tuple[float, ...]) -> str:
    """Return why an odometry message is unusable, or '' if all its numbers are NaN."""
    place, turn = numbers[:3], numbers[3:7]
    if all(map(math.isnan, numbers)):
        return ""
    if not any(turn):
        return "it has no orientation: its quaternion is 0, 0, 0, 0. The robot needs a heading"
    if not all(map(math.isfinite, numbers)):
        return "not all of its numbers are finite"
    if abs(sum(part * part for part in turn) - 1.0) >= UNIT_TOLERANCE:
        return f"its quaternion has the length {math.hypot(*turn):.2f}, must be 1"
    farthest = max(map(abs, place))
    return (
        f"its position is {farthest:.0f} m from the origin, must be at most {FARTHEST:g}."
        " If these are map grid coordinates, subtract the world's origin"
    )
