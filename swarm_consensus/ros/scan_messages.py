"""Scans as ROS messages, for drivers and simulators."""

from __future__ import annotations

from array import array
from collections.abc import Sequence

import numpy as np
from sensor_msgs.msg import LaserScan

from swarm_consensus.errors import try_decode
from swarm_consensus.flight_record.events import decoder, encode
from swarm_consensus.safety.scan import Scan

LOCKSTEP_SCANS = "scans"  # topic of `pack_scans`
_decoder = decoder(tuple[int, tuple[Scan, ...]])


def scan_to_ros(scan: Scan, frame: str) -> LaserScan:
    """Return a scan's beams in a frame at the scanner's pose, stamped with the scan's time."""
    message = LaserScan()
    message.header.stamp.sec, message.header.stamp.nanosec = divmod(round(scan.time * 1e9), 10**9)
    message.header.frame_id = frame
    message.angle_min, message.angle_increment = float(scan.angle_min), float(scan.angle_increment)
    message.angle_max = float(scan.angle_min + scan.angle_increment * (len(scan.ranges) - 1))
    message.time_increment = float(scan.time_increment)
    message.range_min, message.range_max = float(scan.range_min), float(scan.range_max)
    message.ranges = array("f", scan.ranges.astype(np.float32).tobytes())
    return message


def pack_scans(tick: int, scans: Sequence[Scan]) -> bytes:
    """Serialise a tick's scans, possibly none, for lockstep. Unlike a LaserScan, this keeps every bit."""
    return encode((tick, scans))


def unpack_scans(data: bytes) -> tuple[int, tuple[Scan, ...]]:
    """Return the tick and the scans that `pack_scans` wrote. Invalid data gives the tick -1."""
    return try_decode(_decoder, data) or (-1, ())
