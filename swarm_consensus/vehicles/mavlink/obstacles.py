"""OBSTACLE_DISTANCE messages as scans.

They come from a sensor or a companion program, through the autopilot's routing. ArduPilot only receives this message.
PX4 also sends a fused copy, but only while its collision prevention runs, which it does not in OFFBOARD.
"""

from __future__ import annotations

import math
from typing import Any

import numpy as np

from swarm_consensus.safety.scan import Scan, ScanError
from swarm_consensus.vehicles.mavlink.link import AUTOPILOT
from swarm_consensus.vehicles.mavlink.telemetry import SILENT_S, ClockSync

UNKNOWN = 65535  # a sector that was not measured
BODY_FRD, NORTH_ALIGNED = 12, (0, 1)  # MAV_FRAME; the latter are GLOBAL and LOCAL_NED
_UNIX_S = 1e9  # a later timestamp counts from 1970, not from the sender's boot


class ObstacleStream:
    """Selects one sender among the vehicle's components, and converts its timestamps."""

    def __init__(self) -> None:
        self._component, self._heard = AUTOPILOT, -math.inf
        self._clock = ClockSync()

    def stamp(self, message: Any, steady: float, now: float) -> float | None:
        """Return when a message was measured, s on the clock of `now`; None if another sender is selected.

        `steady` is its time of arrival on a monotonic clock, s.
        """
        component = message.get_srcComponent()
        if component != self._component:
            if self._component != AUTOPILOT and steady - self._heard <= SILENT_S:
                return None
            self._component, self._clock = component, ClockSync()
        self._heard = steady
        sent: float = message.time_usec * 1e-6
        if sent > _UNIX_S:
            return sent
        return now - (steady - self._clock.at(sent, steady)) if sent else now


def obstacle_beams(message: Any, course: float | None, heading: float) -> Scan:
    """Return a message's sectors as counter-clockwise beams with REP 117 ranges. Raises `ScanError`.

    Parameters
    ----------
    course
        The vehicle's heading, rad, clockwise from north; None if it is unknown.
    heading
        Direction from which the scan's angles count, rad, counter-clockwise from the vehicle's front.
    """
    width, offset = message.increment_f or message.increment, message.angle_offset  # deg, clockwise
    if not (0.0 < abs(width) <= 180.0 and math.isfinite(offset)):
        raise ScanError(f"its increment is {width:g} and its angle_offset {offset:g}: send sectors of up to 180 deg")
    first, step = -math.radians(offset) - heading, -math.radians(width)
    if message.frame in NORTH_ALIGNED:
        if course is None:
            raise ScanError("it is north-aligned, but the vehicle's heading is unknown: wait for the estimator")
        first += course
    elif message.frame != BODY_FRD:
        raise ScanError(f"its frame is {message.frame}, must be MAV_FRAME_BODY_FRD (12), GLOBAL (0) or LOCAL_NED (1)")
    given = np.array(message.distances[: round(360.0 / abs(width))], dtype=float)  # cm
    ranges = np.select(
        [given == UNKNOWN, given == message.max_distance + 1, given < max(message.min_distance, 1)],
        [math.nan, math.inf, -math.inf],
        given / 100.0,
    )
    if step < 0.0:
        ranges, first, step = ranges[::-1], first + step * (len(ranges) - 1), -step
    least, most = message.min_distance / 100.0, message.max_distance / 100.0
    first = math.remainder(first, math.tau)
    return Scan(0, 0.0, ranges, angle_min=first, angle_increment=step, range_min=least, range_max=most)
