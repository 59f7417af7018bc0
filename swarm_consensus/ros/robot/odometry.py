"""What drivers send as odometry, in the world's frame; or in a sentence why it is of no use.

A robot stands where its odometry can't be what its distances from others rest on: told in a frame whose place nobody
knows, without an orientation, or by a clock that is not the swarm's.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import replace

from nav_msgs.msg import Odometry as OdometryMessage
from rclpy.serialization import deserialize_message

from swarm_consensus.network.frame import FARTHEST
from swarm_consensus.robot.odometry_checks import DEADMAN_S
from swarm_consensus.robot.state import Odometry
from swarm_consensus.ros.conversions import UNIT_TOLERANCE, odometry_from_ros
from swarm_consensus.ros.robot.transforms import Pose, Transforms
from swarm_consensus.ros.ticks import tick_at
from swarm_consensus.ros.wire import ODOMETRY, WORLDS, first_text, read_numbers


class OdometryReader:
    """Reads what the driver of one robot sends.

    Parameters
    ----------
    rate
        Ticks a second.
    steady
        Clock that never jumps, s.
    listen
        Called once it needs to know what tf says, with what learns that, and with that clock.
    world
        A further name of the world's frame; '': none.
    bound
        How far a body is counted on to be from where its odometry has it, m.
    """

    def __init__(
        self,
        rate: int,
        steady: Callable[[], float],
        listen: Callable[[Transforms, Callable[[], float]], None],
        world: str = "",
        bound: float = math.inf,
    ) -> None:
        self._rate, self._steady, self._listen, self._bound = rate, steady, listen, bound
        self._transforms: Transforms | None = None
        self._worlds = {*WORLDS, world.lstrip("/"), ""}
        self.stamped = False  # whether the last message was

    def untimely(self, data: bytes, now: int) -> str:
        """Say that a message was long on its way, or that its clock is another, at a time of the robot's in ns; or ''.

        It says nothing of the one before, which counts for as long as it would have.
        """
        tick = tick_at(read_numbers(data, ODOMETRY)[0], self._rate)
        self.stamped = tick > 0  # some drivers never stamp
        behind = (tick_at(now, self._rate) - tick) / self._rate if self.stamped else 0.0
        if abs(behind) < DEADMAN_S:
            return ""
        side = "behind" if behind > 0.0 else "ahead of"
        return f"its stamp is {abs(behind):.1f} s {side} this computer's ROS time"

    def read(self, data: bytes) -> Odometry | str:
        """Return the odometry in the bytes of a message; or what is wrong, '' if it is that of a silent sensor."""
        odometry = odometry_from_ros(data, self._rate)[1]
        if odometry is None:
            return _fault(read_numbers(data, ODOMETRY)[1])
        frame = first_text(data).lstrip("/")
        if frame in self._worlds:
            return odometry
        if self._transforms is None:
            self._transforms = Transforms()
            self._listen(self._transforms, self._steady)
        pose = self._transforms.place(frame, self._worlds, self._steady())
        if isinstance(pose, str):
            return (
                f"it is in frame '{frame}', not in '{WORLDS[0]}', and {pose}."
                f" If it counts from the scenario's zero: world_frame:={frame}"
            )
        moved = pose.of(Pose(odometry.position, odometry.orientation))
        return replace(odometry, position=moved.position, orientation=moved.orientation)

    def doubt(self, data: bytes) -> str:
        """Say that the driver itself is less sure of a place than the robots' distances allow for; or ''."""
        covariance = deserialize_message(data, OdometryMessage).pose.covariance
        widest = max(float(covariance[0]), float(covariance[7]))
        if not math.isfinite(widest) or widest <= self._bound**2:
            return ""
        return (
            f"odom says that it may be off by {math.sqrt(widest):.2f} m (its covariance): distances allow for"
            f" {self._bound:.2f} m, by the vehicle's tracking_m"
        )


def _fault(numbers: tuple[float, ...]) -> str:
    """Say what is wrong with an odometry of which no use can be made; '' of one that is nothing but nan."""
    place, turn = numbers[:3], numbers[3:7]
    if all(map(math.isnan, numbers)):
        return ""
    if not any(turn):
        return "it has no orientation: its quaternion is 0, 0, 0, 0. A position alone does not say where forward is"
    if not all(map(math.isfinite, numbers)):
        return "not all of its numbers are finite"
    if abs(sum(part * part for part in turn) - 1.0) >= UNIT_TOLERANCE:
        return f"its quaternion has the length {math.hypot(*turn):.2f}, must be 1"
    farthest = max(map(abs, place))
    return (
        f"its position is {farthest:.0f} m from zero, must be at most {FARTHEST:g}: coordinates of a map grid?"
        " Take off the place of the scenario's zero"
    )
