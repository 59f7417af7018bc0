"""When the beams of a scan were measured, and how far a teammate can have moved between them (A19)."""

from __future__ import annotations

import math
from collections.abc import Sequence

import numpy as np
import shapely

from swarm_consensus.safety.rules.scans.view import ScanView
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.vehicle import RESERVE, VehicleModel

_LEAST_SPAN = 1.5 * math.pi  # rad, so that the seam is a convex sector


def sweep_times(views: Sequence[ScanView], vehicle: VehicleModel) -> tuple[float, float]:
    """Return when the first and the last of all beams were measured, s."""
    times: list[float] = []
    for view in views:
        half = 0.0 if view.duration else 0.5 / vehicle.scanners[view.scanner].rate  # its beams have no times
        times += [view.time - half, view.time + view.duration + half]
    return min(times), max(times)


def passing_smear(scan: Scan, vehicle: VehicleModel, radius: float, speed: float) -> float:
    """Return how far a teammate moves while the beam turns from its centre to its rim, m.

    The teammate has this `radius`, m, and both robots a speed limit of at most `speed`, m/s. Unless the scanner is a
    rotating one, that can take half of the sweep.
    """
    scanner, fastest, span = vehicle.scanners[scan.scanner], RESERVE * speed, _span(scan)
    duration = abs(scan.time_increment) * len(scan.ranges) or 1.0 / scanner.rate
    nearest = radius + max(vehicle.radius - math.hypot(*scanner.position), 0.0)  # m, from the scanner to that centre
    overtaking = span / duration - 2.0 * fastest / nearest  # rad/s
    rotates = span > _LEAST_SPAN and overtaking > 0.0 and scanner.cloud_heights is None and not scanner.wide_beams
    return fastest * min(0.5 * duration, math.asin(radius / nearest) / overtaking if rotates else math.inf)


def seam_of(scan: Scan, length: float) -> shapely.Geometry:
    """Return the sector between the last beam and the first, up to at least `length`, m."""
    first = scan.heading + scan.angle_min + scan.blur
    angles = np.array((first, first + _span(scan)))
    ends = 2.0 * length * np.column_stack((np.cos(angles), np.sin(angles)))
    return shapely.multipoints(np.vstack((ends, (0.0, 0.0))) + scan.position[:2]).convex_hull


def _span(scan: Scan) -> float:
    """Return the angle through which the beam has certainly turned in the world frame, rad."""
    return scan.step * (len(scan.ranges) - 1) - 2.0 * scan.blur
