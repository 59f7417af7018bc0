"""The velocity of a body from the poses that a motion-capture system measures."""

from __future__ import annotations

import math
from collections import deque
from dataclasses import dataclass

import numpy as np

from swarm_consensus.robot.tracking.following import heading_of, in_world
from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S
from swarm_consensus.utilities.arrays import Array

WINDOW_S = 0.09  # at least, over which poses are differenced: 0.5 mm of noise gives 8 mm/s, and the lag is half of it
PERIOD_S = 0.015  # at least, between two poses that are used; systems measure at up to 360 Hz
_STILL = (0.0,) * 6


@dataclass(frozen=True, slots=True)
class _Sample:
    time: float  # s
    position: Array  # (3,) m
    heading: float  # rad


class PoseDifferences:
    """Estimates the twist of a level body. It never extrapolates, so a body that is hidden has no odometry."""

    def __init__(self) -> None:
        self._samples: deque[_Sample] = deque()  # the last `WINDOW_S`, and one more

    def twist(self, time: float, position: Array, orientation: Array) -> tuple[float, ...] | None:
        """Add a pose, and return the linear and the angular velocity in the body frame, m/s and rad/s.

        `time` is in s, `position` (3,) in m, and `orientation` a quaternion x, y, z, w. None means that the pose is to
        be dropped: it follows another closely, or it is too soon after a gap. An invalid pose gets a twist of zeros,
        so that it reaches the robot node, which names its fault.
        """
        samples = self._samples
        if not all(map(math.isfinite, (*position.tolist(), *orientation.tolist()))):
            samples.clear()
            return _STILL
        if samples and abs(time - samples[-1].time) > DEADMAN_S:  # a gap, or a step of the clock
            samples.clear()
        if samples and time - samples[-1].time < PERIOD_S:
            return None
        samples.append(_Sample(time, position, heading_of(orientation)))
        while len(samples) > 2 and time - samples[1].time >= WINDOW_S:
            samples.popleft()
        first, last = samples[0], samples[-1]
        span = last.time - first.time
        if span < WINDOW_S:
            return None
        to_body = orientation * np.array([-1.0, -1.0, -1.0, 1.0])
        velocity = in_world(to_body, (last.position - first.position) / span)
        return (*velocity.tolist(), 0.0, 0.0, math.remainder(last.heading - first.heading, math.tau) / span)
