"""Tells from noisy odometry when a vehicle that is told to stop is at rest, and where."""

from __future__ import annotations

import math
from collections import deque
from typing import Final

import numpy as np

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.utilities.arrays import Array

AT_REST: Final = 0.01  # m/s; twice as many rad/s
_WINDOW_S: Final = 0.4  # over which measurements are averaged
_RESTLESS_S: Final = 1.5  # beyond its stopping time, after which a vehicle is at rest whatever wind or a bias show


class RestDetector:
    """Call `observe` in each tick in which the vehicle is told to stop, from at most `speed`, m/s."""

    def __init__(self, config: AgentConfig, speed: float) -> None:
        vehicle = config.vehicle
        self._period = config.period
        self._stopping = 2.0 * (vehicle.lag + config.period) + speed / vehicle.braking  # s
        self._longest = self._stopping + _RESTLESS_S + 3.0 * vehicle.lag
        self._samples: deque[tuple[float, ...]] = deque(maxlen=max(round(_WINDOW_S * config.rate), 2))
        self._stopped = 0.0  # s

    def restart(self) -> None:
        self._samples.clear()
        self._stopped = 0.0

    def observe(self, pose: VehiclePose) -> bool:
        """Return whether it is at rest. Measurements count only after the stopping time, as some report no velocity."""
        self._stopped += self._period
        self._samples.append((*pose.position, *pose.velocity, 0.5 * float(pose.odometry.angular_velocity[2])))
        if self._stopped < self._stopping:
            return False
        rates = np.array(self._samples)[:, 3:]
        error = rates.std(axis=0) / math.sqrt(len(rates))  # of the mean
        return self._stopped >= self._longest or bool((np.abs(rates.mean(axis=0)) < AT_REST + 2.0 * error).all())

    @property
    def position(self) -> Array:
        """The mean of the last positions, (3,) m."""
        mean: Array = np.array(self._samples)[:, :3].mean(axis=0)
        return mean
