"""The subscriptions to a robot's scanners, and the mounting poses of their frames."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

import numpy as np
from rclpy.node import Node
from rclpy.qos import qos_profile_sensor_data
from sensor_msgs.msg import LaserScan, PointCloud2

from swarm_consensus.ground_station.preflight.readiness import ScanStats
from swarm_consensus.ground_station.preflight.scan_meter import ScanMeter
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.ros.conversions import deserialised
from swarm_consensus.ros.robot.frames import RobotFrames
from swarm_consensus.ros.robot.transforms import frame_name
from swarm_consensus.ros.wire import read_numbers
from swarm_consensus.safety.scan import Scan, ScanError
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.cdr import ODOMETRY
from swarm_consensus.vehicles.scanners import scan_topic
from swarm_consensus.vehicles.scanners.beams import MOST_BYTES
from swarm_consensus.vehicles.scanners.poses import PoseHistory, RigidPose
from swarm_consensus.vehicles.scanners.reader import ScanReader, stamp_of


class ScanInput:
    """Collects a robot's scans between ticks.

    `robot` is the prefix of its frames. `fixed` names one frame per scanner that is at the world file's mounting pose.
    """

    def __init__(
        self, node: Node, robot: str, vehicle: VehicleModel, frames: RobotFrames, fixed: Sequence[str] = ()
    ) -> None:
        self._clock, self._frames, self._robot, self._fixed = node.get_clock(), frames, robot, fixed
        self._models, self._poses = vehicle.scanners, PoseHistory()
        self._radius = vehicle.radius
        self._footprint = vehicle.footprint
        self._meters: list[ScanMeter] = []  # empty unless preflight is measuring
        self._readers = []
        for index, model in enumerate(vehicle.scanners):
            self._readers.append(ScanReader(index, vehicle, self._poses, partial(self._locate, index)))
            kind = LaserScan if model.cloud_heights is None else PointCloud2
            receive = partial(self._on_message, index, kind)
            node.create_subscription(kind, scan_topic(index), receive, qos_profile_sensor_data, raw=True)

    def add_odometry(self, data: bytes, odometry: Odometry) -> None:
        """Record valid odometry in the world frame, with the serialised message that it came from."""
        stamp = read_numbers(data, ODOMETRY)[0]
        self._poses.add(stamp * 1e-9 if stamp > 0 else self._now(), odometry)

    def take(self, time: float) -> tuple[Scan, ...]:
        """Return the newest scan of each scanner that has one, for the tick that started at a time, s."""
        now = self._now()
        scans = [scan for reader in self._readers if (scan := reader.take(now)) is not None]
        for scan in scans if self._meters else ():
            mount = self._readers[scan.scanner].mount
            x, y, _ = (0.0, 0.0, 0.0) if mount is None else mount.position.tolist()
            self._meters[scan.scanner].take(now, scan, (x, y))
        return tuple(replace(scan, time=min(scan.time, time)) for scan in scans)

    def measure(self, enabled: bool) -> None:
        """Start or end the preflight measurements."""
        self._meters = [ScanMeter(model, self._radius, self._footprint) for model in self._models if enabled]

    def measured(self) -> tuple[ScanStats | None, ...]:
        """Return the preflight measurements of each scanner."""
        return tuple(meter.measured(self._now(), self._readers[i].like) for i, meter in enumerate(self._meters))

    def _now(self) -> float:
        return float(self._clock.now().nanoseconds * 1e-9)

    def _on_message(self, index: int, kind: type, data: bytes) -> None:
        message, now = _deserialised(data, kind), self._now()
        if self._readers[index].receive(message, now) and self._meters:
            self._meters[index].arrived(now, now if isinstance(message, ScanError) else stamp_of(message))

    def _locate(self, index: int, frame: str) -> RigidPose:
        """Return the pose of a scan's frame in the body frame."""
        frame, model = frame_name(frame), self._models[index]
        if not frame:
            raise ScanError("it has no frame_id: set one in the scanner's driver")
        heights = model.cloud_heights  # the world file has neither the height nor the pitch of a real camera
        fixed = self._fixed[index : index + 1] if heights is None else ()
        if frame in (f"{self._robot}/{scan_topic(index)}", *fixed):
            height = 0.0 if heights is None else 0.5 * sum(heights)
            return replace(RigidPose.level(0.0, 0.0, model.heading), position=np.array([*model.position, height]))
        base = self._frames.names.body or f"{self._robot}/base_link"
        body = self._frames.body or base
        if frame in (body, base):
            return RigidPose.level(0.0, 0.0, 0.0)
        pose = self._frames.on_body(frame, body)
        if isinstance(pose, str) and not isinstance(other := self._frames.on_body(frame, base), str):
            pose = other
        if isinstance(pose, str):
            repair = "" if heights else ", or list the frame in scan_frames to use position_m and heading_rad"
            raise ScanError(f"it is in frame '{frame}', not in '{body}', and {pose}. Publish that transform{repair}")
        return RigidPose.from_quaternion(pose.position, pose.orientation)


def _deserialised(data: bytes, kind: type) -> Any:
    """Return a scanner's message, or the `ScanError` that says why it is not read."""
    if len(data) > MOST_BYTES:
        return ScanError(f"it has {len(data)} bytes, must have at most {MOST_BYTES}: lower the sensor's resolution")
    return deserialised(data, kind) or ScanError("the message cannot be deserialised: check the scanner's driver")
