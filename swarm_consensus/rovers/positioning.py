"""The last stretch of a trip: from near its destination to rest at the pose."""

from __future__ import annotations

import math
from enum import Enum, auto
from typing import Final

import numpy as np

from swarm_consensus.motion.behaviour import PreferredVelocity
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.motion.potential import saturate
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import STOP, VelocityCommand
from swarm_consensus.robot.plugins.component import Override
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.rovers.rest import RestDetector
from swarm_consensus.utilities.arrays import Array

_SPEED: Final = 0.3  # m/s, at most
_CLOSE: Final = 0.03  # m, from the setpoint to its target
_RETRIES: Final = 5  # so that a rover with very noisy odometry arrives too
_CLOSING_S: Final = 1.0  # without progress, after which the setpoint is as close as it can get
_AIM: Final = 1 / 3  # share of a tolerance at which a correction ends
_ALIGNED: Final = 0.3  # rad of heading error, at which a rover only turns


class _Stage(Enum):
    CLOSING = auto()  # the setpoint moves to the target
    CORRECTING = auto()  # a rover drives its centre there
    TURNING = auto()
    STOPPING = auto()
    DONE = auto()


class UnicycleSteering:
    """Commands for a differential drive that is slow enough to be treated as a unicycle."""

    def __init__(self, config: AgentConfig) -> None:
        self.gain: float = min(config.vehicle.gain, 1.0 / (config.period + config.vehicle.silence))  # 1/s
        self.yaw_rate: float = 0.8 * config.vehicle.yaw_rate

    def command(self, distance: float, angle: float, speed: float) -> VelocityCommand:
        """Return the command to turn by an angle, rad, and drive a distance, m, forwards or backwards, once aligned."""
        alignment = max(1.0 - (angle / _ALIGNED) ** 2, 0.0)
        forward = min(max(self.gain * distance, -speed), speed) * alignment
        rate = min(max(self.gain * angle, -self.yaw_rate), self.yaw_rate)
        return VelocityCommand(np.array((forward, 0.0, 0.0)), rate)

    def towards(self, pose: VehiclePose, point: tuple[float, float]) -> VelocityCommand:
        """Return the command that takes the rover's centre to a point, m, with its nearer end first."""
        x, y = point[0] - pose.position[0], point[1] - pose.position[1]
        bearing = math.atan2(y, x) - pose.heading
        return self.command(math.hypot(x, y) * math.cos(bearing), math.remainder(bearing, math.pi), _SPEED)


def commanded(command: VelocityCommand, heading: float, is_there: bool = False) -> Override:
    """Return the override that passes a command to a rover with this heading, rad."""
    velocity = float(command.linear[0]) * np.array((math.cos(heading), math.sin(heading)))
    preferred = PreferredVelocity(velocity, arrived=is_there, pushing=bool(velocity.any()), keeps_course=True)
    return Override(preferred, command=command, yields=False)


class Positioning:
    """Brings a vehicle to rest within `within`, m, of a target, and within `within_angle` of a `heading`, rad.

    A `heading` of None allows any. A vehicle that `is_close` stays where it is, if that is within the tolerance.
    """

    def __init__(
        self, config: AgentConfig, within: float, heading: float | None, within_angle: float, is_close: bool = False
    ) -> None:
        self._config = config
        self._within = within
        self._heading = heading
        self._within_angle = within_angle
        self._steering = UnicycleSteering(config)
        self._stage = _Stage.STOPPING if is_close else _Stage.CLOSING
        self._closing = ProgressWatch(0.5 * _CLOSE)
        self.rest = RestDetector(config, _SPEED)
        self._retries = _RETRIES
        self._angle = 0.0  # rad, by which it has yet to turn
        self.remaining = math.inf  # the sum of that and the distance, m

    @property
    def is_done(self) -> bool:
        return self._stage is _Stage.DONE

    def note_correction(self) -> None:
        """Let a rover come to rest anew, because its last command was not the stop that it was given."""
        if self._stage in (_Stage.STOPPING, _Stage.DONE) and self._config.vehicle.dims == 2 and self._retries:
            self._retries -= 1
            self._stage = _Stage.STOPPING
            self.rest.restart()

    def step(self, pose: VehiclePose, setpoint: Array, target: Array) -> Override:
        """Advance by one tick, and return how to move. `setpoint` and `target` are (d,) m."""
        vehicle = self._config.vehicle
        self._angle = 0.0 if self._heading is None else math.remainder(self._heading - pose.heading, math.tau)
        aim = target.copy()  # of the setpoint, which may be ahead of the vehicle's centre
        aim[:2] += vehicle.offset * np.array((math.cos(pose.heading), math.sin(pose.heading)))
        off = math.dist(pose.position[: len(target)], target)
        self.remaining = off + abs(self._angle)
        self._advance(pose, math.dist(setpoint, aim), off, target)
        if self._stage is _Stage.CLOSING or vehicle.dims == 3:  # a multirotor holds its position against the wind
            is_closing = self._stage is _Stage.CLOSING
            velocity = saturate(2.0 * (aim - setpoint), _SPEED) if is_closing else np.zeros(len(aim))
            preferred = PreferredVelocity(velocity, arrived=self.is_done, keeps_course=True)
            return Override(preferred, yields=False, heading=self._heading)
        command = STOP
        if self._stage is _Stage.CORRECTING:
            command = self._steering.towards(pose, (target[0], target[1]))
        elif self._stage is _Stage.TURNING:
            command = self._steering.command(0.0, self._angle, 0.0)
        return commanded(command, pose.heading, self.is_done)

    def _advance(self, pose: VehiclePose, gap: float, off: float, target: Array) -> None:
        """Choose the stage. `gap` is the setpoint's distance from its aim, and `off` the vehicle's from the target."""
        stage = self._stage
        period = self._config.period
        if stage is _Stage.CLOSING:
            self._closing.elapse(period)
            self._closing.approach(gap)
            is_over = gap <= min(_CLOSE, _AIM * self._within) or self._closing.idle > _CLOSING_S
        elif stage is _Stage.CORRECTING:
            is_over = off <= _AIM * self._within
        else:
            is_over = stage is _Stage.TURNING and abs(self._angle) <= _AIM * self._within_angle
        if is_over:
            self._stage = _Stage.TURNING if abs(self._angle) > self._within_angle else _Stage.STOPPING
            self.rest.restart()
        elif stage is _Stage.STOPPING and self.rest.observe(pose):
            self._stage = self._correction(math.dist(self.rest.position[: len(target)], target))

    def _correction(self, off: float) -> _Stage:
        """Return the stage for a vehicle that is at rest at a distance from its target, m."""
        if off > self._within:
            self._closing.restart()
            return _Stage.CORRECTING if self._config.vehicle.dims == 2 else _Stage.CLOSING
        return _Stage.TURNING if abs(self._angle) > self._within_angle else _Stage.DONE
