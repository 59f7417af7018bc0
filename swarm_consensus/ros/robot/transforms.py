"""A minimal tf buffer: the latest transform of each coordinate frame, and the chains between frames.

Frames form a tree (REP 105: map, odom, base_link). The localisation moves `odom` within `map` in jumps, which the
setpoint does not follow.
"""

from __future__ import annotations

import math
from collections import OrderedDict
from collections.abc import Callable, Collection
from dataclasses import dataclass

import numpy as np

from swarm_consensus.network.frame import FARTHEST
from swarm_consensus.robot.tracking.following import in_world
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.cdr import UNIT_TOLERANCE, WORLDS

OLD_S = 2.0  # s, for which a stamp may stand still, and by which it may be behind the odometry's
# AMCL adds its `transform_tolerance`, by default 1 s, to the scan's stamp, and slam_toolbox its `transform_timeout`.
LEAD_S = 10.0  # s, by which a stamp may be ahead of the odometry's
MOST_FRAMES = 4096  # a hundred robots with 40 frames each on one topic
DEEPEST = 64  # frames from a leaf to the root
LONGEST_NAME = 128  # characters


def frame_name(text: str) -> str:
    """Return a `frame_id` without its leading slash, and short enough for the buffer and for a status."""
    return text.lstrip("/")[:LONGEST_NAME]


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

    def inverse(self) -> Pose:
        """Return the pose of the outer frame in this one."""
        back = self.orientation * (-1.0, -1.0, -1.0, 1.0)
        return Pose(-in_world(back, self.position), back)

    def points(self, inner: Array) -> Array:
        """Transform points, (k, 3) m, from this frame into the outer frame."""
        moved: Array = self.position + inner @ np.array([in_world(self.orientation, axis) for axis in np.eye(3)])
        return moved


IDENTITY = Pose(np.zeros(3), np.array([0.0, 0.0, 0.0, 1.0]))


@dataclass(frozen=True, slots=True)
class Transform:
    """The latest pose of a frame in its parent."""

    parent: str
    child: str
    pose: Pose | None  # None: its numbers are invalid
    stamp: float | None  # s, ROS time; None: static
    advanced: float  # s, monotonic time at which its stamp last increased


@dataclass(frozen=True, slots=True)
class TransformChain:
    """The transforms between two frames: from each of them up to their nearest common ancestor."""

    inner: tuple[Transform, ...]  # from the frame whose pose is sought
    outer: tuple[Transform, ...]  # from the frame in which it is expressed

    @property
    def transforms(self) -> tuple[Transform, ...]:
        """All transforms, from the outer frame to the inner one."""
        return (*self.outer, *reversed(self.inner))


class Transforms:
    """The latest transform of each coordinate frame. `steady` is a monotonic clock in s."""

    def __init__(self, steady: Callable[[], float]) -> None:
        self._steady = steady
        self._static: dict[str, Transform] = {}  # by child frame
        self._dynamic: OrderedDict[str, Transform] = OrderedDict()  # likewise; the least recently advanced is first
        self.worlds: set[str] = set()  # the usual names of the world frame that tf has mentioned
        self.unavailable = ""  # why tf cannot be received at all, if so
        self.incomplete = ""  # why transforms have been dropped, if so

    def learn(self, parent: str, child: str, pose: Pose, stamp: float | None = None) -> None:
        """Store the pose of a frame in its parent, with its stamp in s, or None if it is static."""
        parent, child, now = frame_name(parent), frame_name(child), self._steady()
        if not parent or not child or parent == child:  # tf2 ignores these too
            return
        self.worlds.update(name for name in (parent, child) if name in WORLDS)
        if child not in self._static and child not in self._dynamic and not self._make_room(now):
            return
        last = self._dynamic.get(child)
        if stamp is None:
            self._dynamic.pop(child, None)
            self._static[child] = Transform(parent, child, _checked(pose), None, now)
        elif last is None or last.stamp is None or stamp > last.stamp:
            if child in self._static and self._static[child].parent == parent:
                del self._static[child]
            self._dynamic[child] = Transform(parent, child, _checked(pose), stamp, now)
            self._dynamic.move_to_end(child)
        elif stamp == last.stamp or stamp < last.stamp - OLD_S:
            # A repetition, or a clock that was set back: neither shows that the publisher still measures.
            self._dynamic[child] = Transform(parent, child, _checked(pose), stamp, last.advanced)

    def _make_room(self, now: float) -> bool:
        """Return whether another frame fits, if necessary in place of one that has expired."""
        if len(self._static) + len(self._dynamic) < MOST_FRAMES:
            return True
        self.incomplete = f"tf has more than {MOST_FRAMES} frames: give this robot its own tf topics"
        oldest = next(iter(self._dynamic.values()), None)
        if oldest is None or now - oldest.advanced <= OLD_S:
            return False
        del self._dynamic[oldest.child]
        return True

    def above(self, frame: str, ends: Collection[str] = (), static: bool = False) -> tuple[Transform, ...]:
        """Return the transforms from a frame up to its root or to one of `ends`. A cycle gives `DEEPEST` of them.

        A sensor can have two parents: the body by a static transform, and ``odom`` by its own odometry. The dynamic
        one counts, unless only `static` transforms are asked for.
        """
        found: list[Transform] = []
        while frame not in ends and len(found) < DEEPEST:
            transform = (None if static else self._dynamic.get(frame)) or self._static.get(frame)
            if transform is None:
                break
            found.append(transform)
            frame = transform.parent
        return tuple(found)

    def chain(self, frame: str, outer: str, static: bool = False) -> TransformChain | str:
        """Return the chain that gives the pose of a frame in any other of its tree, or why there is none."""
        inner = self.above(frame, (outer,), static)
        names = [frame, *(each.parent for each in inner)]
        other = self.above(outer, names, static)
        common = other[-1].parent if other else outer
        for branch in (inner, other):
            if len(branch) == DEEPEST:
                return f"tf has a cycle through '{branch[-1].child}', or is {DEEPEST} frames deep"
        if common in names:
            return TransformChain(inner[: names.index(common)], other)
        return self.unavailable or self.incomplete or f"tf has no transform for '{names[-1]}'"

    def pose(self, chain: TransformChain, time: float | None) -> Pose | str:
        """Return the pose that a chain gives, or which transform is invalid or stale, with the repair.

        `time` is the stamp of the latest odometry in s, or None if there is none.
        """
        ends = []
        for branch in (chain.inner, chain.outer):
            found = IDENTITY
            for each in branch:
                if each.pose is None:
                    return f"{_named(each)} is invalid: publish finite numbers and a unit quaternion"
                if fault := self._untimely(each, time):
                    return f"{_named(each)} {fault}"
                found = each.pose if found is IDENTITY else each.pose.of(found)
            ends.append(found)
        return ends[1].inverse().of(ends[0]) if chain.outer else ends[0]

    def age(self, transform: Transform, time: float | None) -> float | None:
        """Return the time since a stamp advanced, or its lag behind `time` if that is more, s; None if it is static."""
        if transform.stamp is None:
            return None
        return max(self._steady() - transform.advanced, 0.0 if time is None else time - transform.stamp)

    def _untimely(self, transform: Transform, time: float | None) -> str:
        if transform.stamp is None:
            return ""
        still, lead = self._steady() - transform.advanced, 0.0 if time is None else transform.stamp - time
        if transform.stamp == 0.0 and (still > OLD_S or lead < -OLD_S):
            return "has no stamp: stamp it, or publish it on /tf_static if it is fixed"
        if still > OLD_S:
            return f"is {still:.0f} s old: check that its publisher runs, and that a localiser gets its scans"
        if -OLD_S <= lead <= LEAD_S:
            return ""
        side, limit = ("ahead of", LEAD_S) if lead > 0.0 else ("behind", OLD_S)
        return (
            f"is stamped {abs(lead):.1f} s {side} the odometry, limit {limit:g} s:"
            " check its publisher's input, clock and use_sim_time"
        )


def _named(transform: Transform) -> str:
    return f"tf from '{transform.parent}' to '{transform.child}'"


def _checked(pose: Pose) -> Pose | None:
    """Return a pose with its quaternion normalised, or None if tf2 would refuse it or it is not on the Earth."""
    length = math.hypot(*pose.orientation.tolist())
    is_near = all(abs(number) <= 2.0 * FARTHEST for number in pose.position.tolist())  # false for NaN
    is_unit = abs(length * length - 1.0) < UNIT_TOLERANCE
    return Pose(pose.position, pose.orientation / length) if is_near and is_unit else None
