"""Turns one scanner's messages into scans in the world frame, or into the reason why they are unusable."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable, Generator
from typing import Any, cast

import numpy as np

from swarm_consensus.robot.presets import SCANNERS, UNTIMED_SPEED
from swarm_consensus.safety.scan import Scan, ScanError
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.vehicles.scanners.beams import (
    FIELDS,
    POINTS_PER_TICK,
    cloud_beams,
    cloud_points,
    laser_beams,
    sweep_time,
)
from swarm_consensus.vehicles.scanners.drivers import check_declaration, recognised
from swarm_consensus.vehicles.scanners.poses import PoseHistory, RigidPose

AHEAD_S = 0.1  # s by which a stamp may be in the future: /clock can arrive after a simulated scan
_BACKLOG = 16  # messages that wait for odometry
_CLOSE = 0.15  # m beyond the minimum range
_SHIFT = 0.01  # m, and about rad: a mounting pose that changes more between two scans is in motion


class ScanReader:
    """Reads sensor_msgs/LaserScan, or PointCloud2 for a scanner with `cloud_heights`.

    A large cloud takes several calls of `take`, and keeps the time and the pose of its stamp. All times are in s on the
    robot's ROS clock.

    Parameters
    ----------
    index
        Of the scanner among those of `vehicle`.
    poses
        The robot's odometry, which the caller keeps up to date.
    locate
        Returns the pose of a message's frame in the body frame, or raises `ScanError`.
    """

    def __init__(
        self, index: int, vehicle: VehicleModel, poses: PoseHistory, locate: Callable[[str], RigidPose]
    ) -> None:
        self._index, self._model, self._radius = index, vehicle.scanners[index], vehicle.radius
        self._poses, self._locate = poses, locate
        self._waiting: deque[tuple[Any, float]] = deque(maxlen=_BACKLOG)  # with their times of arrival
        self._reading: Generator[None, None, Scan | None] | None = None  # a cloud that is partly converted
        self._budget = POINTS_PER_TICK // max(sum(each.cloud_heights is not None for each in vehicle.scanners), 1)
        self._began = 0.0  # when that conversion began
        self._latest = 0.0  # stamp of the last message
        self._is_close = False  # it had returns, but only at the minimum range
        self._form: list[float] = []  # all but the ranges of the last message that fitted the world file
        self.mount: RigidPose | None = None  # of the last message's frame, in the body frame
        self.like = ""  # the preset whose driver publishes messages like the last one

    def receive(self, message: Any, now: float) -> bool:
        """Queue a message, or the `ScanError` of an unreadable one. Return False for a repetition."""
        stamp = 0.0 if isinstance(message, ScanError) else stamp_of(message)
        if stamp > 0.0 and stamp == self._latest:
            return False
        self._latest = stamp
        self._waiting.append((message, now))
        return True

    def take(self, now: float) -> Scan | None:
        """Return the newest scan for which odometry has arrived, or its fault, and discard all older messages."""
        if self._reading is not None:
            scan, timeout = self._resume(self._reading, now), self._model.timeout
            if scan is not None and not scan.fault and (now - scan.time) + (now - self._began) > timeout:
                took = (
                    f"converting its points took {now - self._began:.2f} s, so it is stale before the next one is ready"
                )
                return Scan(self._index, now, fault=f"{took}: lower its resolution, or raise timeout_s, {timeout:g}")
            return scan
        self._began = now
        for place in reversed(range(len(self._waiting))):
            scan = self._resume(self._read(*self._waiting[place], now), now)
            if scan is not None or self._reading is not None:
                for _ in range(place + 1):
                    self._waiting.popleft()
                return scan
        return None

    def _resume(self, reading: Generator[None, None, Scan | None], now: float) -> Scan | None:
        self._reading = None
        try:
            next(reading)
        except ScanError as error:
            return Scan(self._index, now, fault=str(error))
        except StopIteration as end:
            return cast("Scan | None", end.value)
        self._reading = reading
        return None

    def _read(self, message: Any, arrived: float, now: float) -> Generator[None, None, Scan | None]:
        """Return a message's scan, or None while it waits for odometry."""
        if isinstance(message, ScanError):
            raise message
        model = self._model
        stamp = self._stamp(message, arrived, now)
        start, duration = self._sweep(message, stamp, arrived) if model.cloud_heights is None else (stamp, 0.0)
        if not self._poses.reaches(start + duration) and now - start <= model.timeout:
            return None
        mount = self._mount(message.header.frame_id)
        body = self._body(start)
        last = self._body(start + duration) if duration else body
        begin, end = body.of(mount), last.of(mount)
        if model.cloud_heights is None:
            trimmed = self.like in SCANNERS and SCANNERS[self.like].trims
            scan = laser_beams(message, model, begin, self._radius, trimmed, self._is_close)
            returns = scan.ranges[scan.ranges < math.inf]
            self._is_close = bool(model.like and len(returns) and returns.max() < model.min_range + _CLOSE)
        else:
            scan = yield from self._cloud(message, body, mount, model.cloud_heights)
        if duration:
            u, v, _ = ((end.position - begin.position) / duration).tolist()
            scan.velocity, scan.yaw_rate = (u, v), math.remainder(last.heading - body.heading, math.tau) / duration
        elif model.like and not SCANNERS[model.like].is_timed and model.cloud_heights is None:
            ends = [self._poses.at(start + half / model.rate) or body for half in (-0.5, 0.5)]
            scan.blur = max(abs(math.remainder(pose.heading - body.heading, math.tau)) for pose in ends)
            moved = max(math.dist(pose.of(mount).position, begin.position) for pose in ends)
            scan.spare = 0.5 * UNTIMED_SPEED / model.rate - moved
        if scan.time_increment < 0.0:
            body, begin = last, end
        heading = body.heading + model.heading  # masks are relative to the world file's heading, whatever tf says
        if model.cloud_heights is None:
            scan.angle_min += math.remainder(begin.heading - heading, math.tau)
        x, y, z = begin.position.tolist()
        scan.scanner, scan.time, scan.position, scan.heading = self._index, min(start, now), (x, y, z), heading
        return scan

    def _sweep(self, message: Any, stamp: float, arrived: float) -> tuple[float, float]:
        """Validate a LaserScan, and return the start and the duration of its sweep, s."""
        model, duration = self._model, sweep_time(message)
        form = [len(message.ranges), *[getattr(message, name) for name in FIELDS]]
        if form != self._form:
            self._form, self.like = [], recognised(message)
            if model.like:
                check_declaration(message, model, self.like)
            self._form = form
        preset = SCANNERS.get(model.like or self.like)
        if preset is not None and preset.stamps_end:  # without times, the middle of the sweep errs least
            return stamp - (duration if preset.is_timed or duration else 0.5 / model.rate), duration
        # A sweep has ended when it arrives, even if an unknown driver stamps it only then.
        return stamp - min(max(stamp + duration - arrived, 0.0), duration), duration

    def _stamp(self, message: Any, arrived: float, now: float) -> float:
        stamp, timeout = stamp_of(message), self._model.timeout
        clocks = "synchronise the clocks, and give its driver the same use_sim_time"
        if stamp <= 0.0:
            raise ScanError("it has no stamp: set header.stamp to the time of the measurement")
        if stamp - now > AHEAD_S:
            raise ScanError(f"its stamp is {stamp - now:.2f} s ahead of ROS time, limit {AHEAD_S:g} s: {clocks}")
        if arrived - stamp > timeout:
            raise ScanError(f"its stamp is {arrived - stamp:.2f} s old on arrival, timeout_s is {timeout:g}: {clocks}")
        return stamp

    def _mount(self, frame: str) -> RigidPose:
        mount = self._locate(frame)
        before, self.mount = self.mount or mount, mount
        if mount is before:
            return mount
        moved = max(np.abs(mount.position - before.position).max(), np.abs(mount.rotation - before.rotation).max())
        if moved > _SHIFT:  # only the latest transform is known, not the one at the stamp
            raise ScanError(f"its frame '{frame}' moves on the robot: fix the scanner, and use one topic per scanner")
        return mount

    def _body(self, time: float) -> RigidPose:
        body = self._poses.at(time)
        if body is None:
            raise ScanError("there is no odometry for the time of its stamp: check that odom arrives without gaps")
        return body

    def _cloud(
        self, message: Any, body: RigidPose, mount: RigidPose, heights: tuple[float, float]
    ) -> Generator[None, None, Scan]:
        (low, high), height = heights, float(mount.position[2])
        if not low <= height <= high:  # its rays would pass above or below what is near
            raise ScanError(
                f"the sensor is {height:.2f} m above the body frame, must be within cloud_heights_m, {low:g} to"
                f" {high:g}: widen them, and publish the cloud in the sensor's own frame"
            )
        ahead = RigidPose.level(0.0, 0.0, -body.heading - self._model.heading).of(body).of(mount)
        return cloud_beams(cloud_points(message), self._model, ahead, (low - height, high - height), self._budget)


def stamp_of(message: Any) -> float:
    """Return the stamp of a message's header, s."""
    return float(message.header.stamp.sec + 1e-9 * message.header.stamp.nanosec)
