"""Checks the velocity that the odometry reports."""

from __future__ import annotations

from dataclasses import replace
from typing import Final

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tracking.following import VehiclePose, in_body
from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S
from swarm_consensus.utilities.arrays import Vector, norm

_WINDOW_S: Final = 0.15
_AGREES: Final = 0.2  # share of the distance travelled in a window by which twist and poses may differ
_SMOOTHING_S: Final = 0.2  # s, time constant of the filter on the velocity of the poses
_TRUST_S: Final = 10.0  # s of motion without a disagreement, after which the twist is used again


class TwistCheck:
    """Compares the odometry's twist with its change of pose, and uses the velocity of the poses if they disagree.

    A vehicle's stopping point rests on its velocity. Many motion-capture systems and lidar localisers send a twist of
    zeros, and other drivers use the wrong frame, sign or unit. Such errors add up from window to window. Noise, latency
    and a localiser's corrections do not, and drift adds up to at most twice the bound on the position error.
    """

    def __init__(self, config: AgentConfig) -> None:
        vehicle = config.vehicle
        self._period: float = config.period
        self._applies: bool = vehicle.trails or vehicle.dims == 2  # other multirotors are steered without the twist
        self._climbs = 1.0 if vehicle.dims == 3 else 0.0  # a rover's altitude is ignored
        self._bound: float = vehicle.reach + 2.0 * vehicle.uncertainty  # m
        self._speed: float = vehicle.speed
        self._last: VehiclePose | None = None
        self._tick = 0  # at which that pose arrived
        self._velocity: Vector = (0.0, 0.0, 0.0)  # m/s, of the poses, world frame
        self._error: Vector = (0.0, 0.0, 0.0)  # m, change of pose minus integrated twist, in this window
        self._total: Vector = (0.0, 0.0, 0.0)  # m, likewise, in the present series of windows that disagree
        self._largest = 0.0  # m, of one window in that series; it may be a correction
        self._time = 0.0  # s, length of this window so far
        self._doubt = 0.0  # s of agreement that the twist still needs

    @property
    def is_wrong(self) -> bool:
        """Whether the twist is replaced."""
        return self._doubt > 0.0

    def checked(self, pose: VehiclePose, tick: int) -> VehiclePose:
        """Return the pose itself, or with the velocity of the poses if its twist is wrong."""
        if not self._applies:
            return pose
        last, waited = self._last, (tick - self._tick) * self._period
        # A repetition is skipped, and so is a second pose with the stamp of one tick: no time lies between the stamps.
        is_new = last is None or not (pose.position == last.position or 0 < pose.odometry.tick == last.odometry.tick)
        if is_new or waited >= DEADMAN_S:
            self._last = pose
            self._tick = tick
            if last is not None and 0.0 < waited <= 2.0 * DEADMAN_S:
                stamped = (pose.odometry.tick - last.odometry.tick) * self._period  # some drivers never stamp
                self._add(last, pose, stamped if stamped > 0.0 else waited)
        if not self.is_wrong:
            return pose
        return VehiclePose(replace(pose.odometry, velocity=in_body(pose, self._velocity)))

    def _add(self, last: VehiclePose, pose: VehiclePose, time: float) -> None:
        """Add the step between two poses that are `time` apart, s."""
        (x, y, z), (a, b, c), (u, v, w) = pose.position, last.position, self._velocity
        x, y, z = x - a, y - b, (z - c) * self._climbs
        if norm(x - u * time, y - v * time, z - w * time) < self._speed * time + 0.25 * self._bound:  # not a jump
            lag = _SMOOTHING_S
            self._velocity = ((lag * u + x) / (lag + time), (lag * v + y) / (lag + time), (lag * w + z) / (lag + time))
        (u, v, w), (a, b, c) = pose.velocity, self._error
        self._error = (a + x - u * time, b + y - v * time, c + z - w * time * self._climbs)
        self._time = self._time + time
        if self._time >= _WINDOW_S:
            self._judge()
            self._error = (0.0, 0.0, 0.0)
            self._time = 0.0

    def _judge(self) -> None:
        (x, y, z), (a, b, c), (u, v, w) = self._error, self._total, self._velocity
        size, speed = norm(x, y, z), norm(u, v, w)
        agrees = size <= _AGREES * speed * self._time
        if agrees or x * a + y * b + z * c < 0.0:
            a = b = c = self._largest = 0.0
        self._total = (a + x, b + y, c + z)
        self._largest = max(self._largest, size)
        if norm(a + x, b + y, c + z) - self._largest > self._bound:
            self._doubt = _TRUST_S
        elif agrees and speed > _AGREES * self._speed:
            self._doubt -= self._time
