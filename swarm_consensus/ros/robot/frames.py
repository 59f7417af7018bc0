"""Which coordinate frames are a robot's world and its body, and where the frames of its inputs are in them.

The rules are in docs/specification/ros-interface.md, under "Coordinate frames".
"""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass, replace
from itertools import takewhile

import numpy as np

from swarm_consensus.ground_station.preflight.readiness import TransformStats
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.robot.tracking.following import heading_of, in_world
from swarm_consensus.ros.robot.transforms import IDENTITY, Pose, Transform, TransformChain, Transforms, frame_name
from swarm_consensus.utilities.cdr import WORLDS

BODIES = ("base_link", "base_footprint")  # REP 105 and REP 120
DISCOVERY_S = 2.0  # s after subscribing to tf, before which a frame's absence from it means nothing
_ALIGNED = 0.01  # m, and 0.02 rad: two frames this close give the same motion
_SHOWN = 16  # transforms in a preflight report


@dataclass(frozen=True, slots=True)
class FrameNames:
    """The names that a robot's parameters give to its frames; '' if they give none."""

    robot: str = ""  # the usual prefix
    world: str = ""
    body: str = ""
    command: str = ""  # of ``cmd_vel``: a usual name of the world frame, or another name of the body frame


class RobotFrames:
    """Finds the coordinate frames of a robot's inputs in the world frame or on its body.

    Parameters
    ----------
    steady
        Monotonic clock, s.
    listen
        Subscribes to tf. Called with the transform buffer when a transform is first needed.
    """

    def __init__(self, steady: Callable[[], float], listen: Callable[[Transforms], None], names: FrameNames) -> None:
        self._steady = steady
        self._listen = listen
        self._transforms = Transforms(steady)
        self._since: float | None = None  # s, when it subscribed to tf
        self._time: float | None = None  # s, stamp of the latest odometry
        self._odometry_frame = ""
        self._used: list[Transform] = []  # by the latest odometry
        self.names = FrameNames(names.robot, *map(frame_name, (names.world, names.body, names.command)))
        self.worlds = (self.names.world,) if self.names.world else WORLDS
        self.body = self.names.body  # the frame that located odometry describes; '' if it has no name
        self.is_body_assumed = False  # only the absence of a transform suggests that `body` is not a sensor
        self.is_localised = False  # a moving transform places the latest odometry's frame in the world frame
        self.command_heading = 0.0  # rad, of the frame of ``cmd_vel`` in the world frame, if that frame is fixed

    def listen(self) -> Transforms:
        """Subscribe to tf unless that has been done, and return the buffer."""
        if self._since is None:
            self._since = self._steady()
            self._listen(self._transforms)
        return self._transforms

    def locate(self, odometry: Odometry, frame: str, child: str, time: float) -> Odometry | str:
        """Return the body's odometry in the world frame, or why it is unknown.

        `odometry` describes the frame `child` in `frame`, at a ROS time in s.
        """
        body = self.centred(odometry, frame, child, time)
        above: list[Transform] = []
        origin = self._in_world(self._odometry_frame, above)
        self._used = above + self._used
        self.is_localised = any(each.stamp is not None for each in above)
        commanded = self.place(self.names.command) if self.names.command in WORLDS else IDENTITY
        if isinstance(origin, str):
            return origin
        if isinstance(body, str):
            return body
        if isinstance(commanded, str):
            return f"cmd_vel cannot be sent, because {commanded}"
        self.command_heading = 0.0 if commanded is IDENTITY else heading_of(commanded.orientation)
        if origin is IDENTITY:
            return body
        moved = origin.of(Pose(body.position, body.orientation))
        return replace(body, position=moved.position, orientation=moved.orientation)

    def centred(self, odometry: Odometry, frame: str, child: str, time: float) -> Odometry | str:
        """Return the body's odometry in `frame`, or why it is unknown. The arguments are those of `locate`."""
        self._time = time
        self._odometry_frame = frame_name(frame)
        self._used = []
        mount = self._mount(frame_name(child))
        if isinstance(mount, str):
            return mount
        return odometry if mount is IDENTITY else _of_body(odometry, mount)

    def place(self, frame: str) -> Pose | str:
        """Return the pose of a command's frame in the world frame, or why it is unknown.

        This package calls the world frame ``map`` in RViz. That name keeps its meaning unless tf gives it another.
        """
        frame = frame_name(frame)
        if frame in WORLDS and frame not in self.worlds and frame not in self.listen().worlds:
            doubt = self._doubt()
            return f"it is in frame '{frame}', not in '{self.worlds[0]}', and {doubt}" if doubt else IDENTITY
        return self._in_world(frame, [])

    def on_body(self, frame: str, body: str) -> Pose | str:
        """Return the pose of a frame in another frame of the robot, or why it is unknown."""
        chain = self._on_robot(frame, body)
        return chain if isinstance(chain, str) else self._transforms.pose(chain, self._time)

    def measured(self) -> tuple[TransformStats, ...]:
        """Return the transforms that the latest odometry needed, from the world frame to the sensor."""
        ages = ((each, self._transforms.age(each, self._time)) for each in self._used[:_SHOWN])
        return tuple(TransformStats(each.parent, each.child, age and round(age, 2)) for each, age in ages)

    def _in_world(self, frame: str, used: list[Transform]) -> Pose | str:
        """Return the pose of a frame in the world frame, or why it is unknown. Its transforms are added to `used`."""
        if not frame or frame in self.worlds:
            return IDENTITY
        transforms = self.listen()
        above = transforms.above(frame, self.worlds)
        worlds = (above[-1].parent,) if above and above[-1].parent in self.worlds else self.worlds  # the nearest one
        chains = [transforms.chain(frame, world) for world in worlds]
        chain = next((each for each in chains if isinstance(each, TransformChain)), chains[0])
        if isinstance(chain, TransformChain):
            used += chain.transforms
            found = transforms.pose(chain, self._time)
            if isinstance(found, Pose):
                return found
        elif above or self.names.world or transforms.incomplete:
            found = f"{chain}. Start the localiser, or publish that transform"
        else:
            without = f"Without one, if that frame has the world's origin, set world_frame:={frame}"
            found = f"{chain}. Start the localiser. {without}"
        return f"it is in frame '{frame}', not in '{self.worlds[0]}', and {found}"

    def _mount(self, child: str) -> Pose | str:
        """Return the pose of the odometry's child frame in the body frame, or why it is unknown, and set `body`."""
        names = self.names
        self.body = names.body or child
        self.is_body_assumed = False
        is_usual = child.rpartition("/")[2] in BODIES or child == names.command
        if child in ("", names.body) or (is_usual and not names.body):
            return IDENTITY
        prefixes = dict.fromkeys((f"{names.robot}/", f"{child.rpartition('/')[0]}/", ""))
        usual = [*(prefix + name for name in BODIES for prefix in prefixes), names.command]
        for body in [names.body] if names.body else usual:
            chain = self._on_robot(child, body)
            if isinstance(chain, TransformChain):
                self.body = body
                self._used += chain.transforms
                found = self._transforms.pose(chain, self._time)
                return found if isinstance(found, Pose) else f"it describes '{child}', not '{body}', and {found}"
        if names.body:
            return f"it describes '{child}', not '{names.body}', and {chain}. Publish that transform"
        if doubt := self._doubt() or self._carrier(child):
            return f"it describes '{child}', which may be a sensor, and {doubt}. Set body_frame to the robot's centre"
        self.is_body_assumed = True
        return IDENTITY

    def _on_robot(self, frame: str, body: str) -> TransformChain | str:
        """Return the chain between two frames, unless it leads over the site: to another robot or another estimate."""
        chain = self.listen().chain(frame, body, static=True)
        if isinstance(chain, str) and isinstance(chain := self._transforms.chain(frame, body), str):
            return chain
        names = (name for each in chain.transforms for name in (each.parent, each.child))
        fixed = next(filter(self._is_fixed, names), None)
        return chain if fixed is None else f"tf connects them only through '{fixed}', which is not on the robot"

    def _is_fixed(self, frame: str) -> bool:
        return frame in (*WORLDS, self.names.world, self._odometry_frame) or frame.rpartition("/")[2] == "odom"

    def _carrier(self, frame: str) -> str:
        """Return what tf says against a frame being the body frame, or ''."""
        above = self._transforms.above(frame, static=True)
        static = tuple(takewhile(lambda each: not self._is_fixed(each.parent), above))
        pose = self._transforms.pose(TransformChain(static, ()), self._time)
        if isinstance(pose, str):
            return pose
        is_aligned = max(math.hypot(*pose.position[:2]), math.hypot(*pose.orientation[:3])) < _ALIGNED
        return "" if is_aligned else f"tf mounts it on '{static[-1].parent}'"

    def _doubt(self) -> str:
        """Return why tf may have a transform that the buffer lacks, or ''."""
        transforms = self.listen()
        is_early = self._since is not None and self._steady() - self._since < DISCOVERY_S
        return "tf may not have arrived yet" if is_early and not transforms.unavailable else transforms.incomplete


def _of_body(odometry: Odometry, mount: Pose) -> Odometry:
    """Return the body's odometry from that of a sensor with the pose (R, r) in the body frame.

    The twist becomes w = R w_sensor and v = R v_sensor - w x r.
    """
    pose = Pose(odometry.position, odometry.orientation).of(mount.inverse())
    turning = in_world(mount.orientation, odometry.angular_velocity)
    velocity = in_world(mount.orientation, odometry.velocity) - np.cross(turning, mount.position)
    return replace(
        odometry, position=pose.position, orientation=pose.orientation, velocity=velocity, angular_velocity=turning
    )
