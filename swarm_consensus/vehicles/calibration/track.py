"""Records a vehicle's odometry during a calibration, and detects dropouts and jumps."""

from __future__ import annotations

import math
from dataclasses import dataclass

import numpy as np

from swarm_consensus.robot.messages import Odometry
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.vehicles.calibration.fit import CalibrationError

STALE_S = 0.5  # s without a message, after which odometry counts as lost
JUMP = 0.25  # m, tolerated beyond the distance that the vehicle can move between two readings
_FASTEST = 1.5  # times its top speed
_HELD_UP_S = 0.1  # s, arrival jitter of readings


@dataclass(frozen=True, slots=True)
class Reading:
    """One odometry message."""

    time: float  # s, time of the measurement on the calibration's clock
    odometry: Odometry

    @property
    def position(self) -> Array:
        """Centre of the vehicle, (3,) m, world frame."""
        return self.odometry.position

    @property
    def heading(self) -> float:
        """Yaw, rad, counter-clockwise from east."""
        return heading_of(self.odometry.orientation)

    @property
    def velocity(self) -> Array:
        """The reported velocity, rotated into the world frame, (3,) m/s."""
        axis, scalar, body = self.odometry.orientation[:3], float(self.odometry.orientation[3]), self.odometry.velocity
        return np.asarray(body + 2.0 * np.cross(axis, np.cross(axis, body) + scalar * body))


class StampClock:
    """Dates odometry by its stamps.

    An early date shortens the measured stops. The least age so far therefore counts as an offset of the vehicle's
    clock, if it is positive: a clock that is behind cannot be told from latency.
    """

    def __init__(self) -> None:
        self._least = math.inf  # s

    def measured_at(self, arrival: float, age: float) -> float:
        """Return the time of a measurement, s, from its arrival time and its age by the stamp."""
        self._least = min(self._least, age)
        return arrival - age + max(self._least, 0.0)


class OdometryTrack:
    """All readings in order, of a vehicle whose top speed is `speed`, m/s."""

    def __init__(self, speed: float) -> None:
        self._speed = speed
        self._readings: list[Reading] = []
        self.noise = 0.0  # m, standard deviation of the position at standstill

    @property
    def last(self) -> Reading:
        """The newest reading."""
        return self._readings[-1]

    def __len__(self) -> int:
        return len(self._readings)

    def add(self, time: float, reading: Reading | None) -> None:
        """Add a step's reading, if any. Raises `CalibrationError` if odometry has stopped or jumped."""
        if reading is None:
            silent = time - self.last.time if self._readings else 0.0
            if silent > STALE_S:
                raise CalibrationError(
                    f"odometry stopped: no message for {silent:.1f} s; it must be published continuously"
                )
            return
        if self._readings:
            passed = reading.time - self.last.time
            moved = math.dist(reading.position, self.last.position)
            if moved > JUMP + _FASTEST * self._speed * (passed + _HELD_UP_S) + 10.0 * self.noise:
                self._readings.append(reading)
                raise CalibrationError(
                    f"odometry jumped by {moved:.1f} m within {passed:.2f} s: wait until localisation is stable"
                )
        self._readings.append(reading)

    def since(self, begin: float) -> tuple[Array, Array]:
        """Return the times, (n,) s, and positions, (n, 3) m, of the readings from `begin` on."""
        first = len(self._readings)
        while first and self._readings[first - 1].time >= begin:
            first -= 1
        late = self._readings[first:]
        return np.array([each.time for each in late]), np.array([each.position for each in late]).reshape(-1, 3)

    def velocity(self, begin: float, end: float = math.inf) -> Array:
        """Return the velocity fitted to the positions in a time window, (3,) m/s; zero if there are too few."""
        times, places = self.since(begin)
        within = times <= end
        times, places = times[within], places[within]
        if len(times) < 3 or times[-1] - times[0] < 1e-3:
            return np.zeros(3)
        centred = times - times.mean()
        slope: Array = centred @ places / float(centred @ centred)
        return slope

    def reported_velocity(self, begin: float) -> Array:
        """Return the mean reported velocity from `begin` on, (3,) m/s."""
        velocities = [each.velocity for each in self._readings[-200:] if each.time >= begin]
        return np.asarray(np.mean(velocities, axis=0))
