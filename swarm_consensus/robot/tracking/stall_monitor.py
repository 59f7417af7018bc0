"""Detects a ground robot that is commanded to move and does not, for example at an obstacle that is not on the map.

There are three signs, depending on what the wheels and the localiser do:

- The wheels stall: neither the measured velocity nor the pose follows the command.
- The wheels slip and the localiser holds the pose: the commands add up to a distance that the pose does not cover.
- The wheels slip and the localiser corrects in steps: it pulls the pose back to the same place twice. The first
  correction cannot be told from a jump.

The robot then stops for a while, and retries at a low speed until it has left the place.
"""

from __future__ import annotations

import math
from collections import deque
from typing import Final

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.safety.vehicle import LEASH
from swarm_consensus.utilities.arrays import spatial

PAUSE_S: Final = 4.0  # s between attempts
GENTLE: Final = 0.4  # share of the speed limit for a retry, and for the return to the setpoint after a jump
_PATIENCE_S: Final = 1.5  # s for which a vehicle without inertia may ignore a command
_FOLLOWS: Final = 0.25  # share of the commanded motion below which the vehicle does not follow
_SMOOTHING_S: Final = 0.4  # s, time constant of the filter on the measured velocity
_LEAST_SPEED: Final = 0.05  # m/s; slower commands may be within a base's dead band
_LEAST_TURN: Final = 0.3  # rad/s, likewise
_LEG: Final = 0.6  # m, more than a localiser lets wheel odometry run between corrections
_PULL: Final = 0.12  # m, smallest backward step of the pose that counts as a correction
_AWAY: Final = 0.25  # m within the time of patience
_STRAIGHT: Final = 0.8  # cosine of the largest angle between that step and the backward direction


class _Axis:
    """Compares the command on one axis, forward or yaw, with the measured motion."""

    def __init__(self, least: float, patience: float, period: float) -> None:
        self._least = least
        self._patience = patience
        self._period = period
        self._weight = min(period / _SMOOTHING_S, 1.0)
        self._rate = 0.0  # smoothed measured velocity
        self._time = 0.0  # since the velocity last followed the command
        self._asked = 0.0
        self._moved = 0.0

    def stalls(self, command: float, rate: float, step: float) -> bool:
        """Update with one period's command, measured velocity and change of pose."""
        if math.isfinite(rate):
            self._rate += self._weight * (rate - self._rate)
        follows = self._rate * command > _FOLLOWS * command * command
        if follows or abs(command) < self._least or command * self._asked < 0.0 or self._time >= self._patience:
            self._time = 0.0
            self._asked = 0.0
            self._moved = 0.0
            return False
        self._time += self._period
        self._asked += command * self._period
        self._moved += step
        return self._time >= self._patience and self._moved / self._asked < 2.0 * _FOLLOWS


class _Commanded:
    """The displacement that was commanded since the vehicle was at (x, y), m."""

    def __init__(self, x: float, y: float) -> None:
        self.x = x
        self.y = y
        self.u = 0.0
        self.v = 0.0

    def add(self, u: float, v: float) -> None:
        self.u += u
        self.v += v

    def is_longer(self, length: float) -> bool:
        return self.u * self.u + self.v * self.v > length * length

    def falls_short(self, x: float, y: float, share: float) -> bool:
        """Return whether a vehicle at (x, y) has moved by less than a share of the displacement."""
        return self.is_longer(math.hypot(x - self.x, y - self.y) / share)


class StallMonitor:
    def __init__(self, config: AgentConfig) -> None:
        vehicle, speed = config.vehicle, config.roster[config.index].speed
        self._period: float = config.period
        self._pause: int = round(PAUSE_S * config.rate)
        patience = _PATIENCE_S + 3.0 * vehicle.lag + speed / vehicle.braking
        # a stalled vehicle holds its setpoint back, which limits the command
        least = min(
            _LEAST_SPEED, 0.5 * vehicle.gain * LEASH * min(vehicle.tracking, vehicle.creep_reach), GENTLE * speed
        )
        self._forward = _Axis(least, patience, config.period)
        self._yaw = _Axis(min(_LEAST_TURN, 0.5 * vehicle.yaw_rate), patience, config.period)
        self._length: float = _LEG + 2.0 * vehicle.stopping(speed) + vehicle.uncertainty
        self._pull: float = max(_PULL, 1.5 * vehicle.tracking)
        self._change: float = vehicle.braking * config.period  # m/s
        self._pose: VehiclePose | None = None  # of the last tick
        self._trace: deque[tuple[float, float]] = deque(maxlen=round(patience * config.rate))  # recent positions, m
        self._speed = 0.0  # m/s, of the last command
        self._turn = 0.0  # rad/s
        self._leg = _Commanded(0.0, 0.0)
        self._pulled: _Commanded | None = None  # since the last correction
        self._place = (0.0, 0.0)  # m, where it stalled
        self._clear = 0.0  # m from there at which it has certainly moved
        self._waits = 0  # ticks until the next attempt
        self.blocked = False  # it has stalled, and has not moved since

    @property
    def pauses(self) -> bool:
        """Whether the vehicle must stand still between two attempts."""
        return self._waits > 0

    def command(self, command: VelocityCommand) -> None:
        """Note the command for the coming period. No vehicle is expected to reverse faster than it can brake."""
        speed = spatial(command.linear)[0]
        if speed * self._speed < 0.0 and abs(self._speed) > self._change:
            speed = self._speed - math.copysign(self._change, self._speed)
        self._speed = speed
        self._turn = command.yaw_rate

    def update(self, pose: VehiclePose | None) -> None:
        """Compare the motion since the last tick with the command; None if the pose is unknown or not under control."""
        before, self._pose = self._pose, pose
        self._waits = max(self._waits - 1, 0)
        if pose is None:
            return
        x, y, _ = pose.position
        self._trace.append((x, y))
        if before is None:
            self._leg = _Commanded(x, y)
            self._pulled = None
            return
        cosine, sine = math.cos(pose.heading), math.sin(pose.heading)
        step = (x - before.position[0]) * cosine + (y - before.position[1]) * sine
        turned = (pose.heading - before.heading + math.pi) % math.tau - math.pi
        stalls = self._forward.stalls(self._speed, spatial(pose.odometry.velocity)[0], step)
        sticks = self._yaw.stalls(self._turn, spatial(pose.odometry.angular_velocity)[2], turned)
        asked = self._speed * self._period
        size = math.hypot(x - before.position[0], y - before.position[1])
        if stalls or sticks:  # a vehicle that has left the place is not stalled, however it got away
            stalls = sticks = math.hypot(x - self._trace[0][0], y - self._trace[0][1]) < _AWAY
        is_pulled = step * asked < 0.0 and abs(step) > max(self._pull, _STRAIGHT * size)
        if not is_pulled and size > self._pull + abs(asked):  # a jump in another direction
            self._leg = _Commanded(x, y)
            self._pulled = None
        slips = self._slips(x, y, asked * cosine, asked * sine, is_pulled)
        if stalls or sticks or slips:
            self.blocked = True
            self._waits = self._pause
            self._place = (x, y)
            self._clear = _LEG if slips else self._pull
        elif self.blocked and math.hypot(x - self._place[0], y - self._place[1]) > self._clear:
            self.blocked = False

    def _slips(self, x: float, y: float, u: float, v: float, is_pulled: bool) -> bool:
        """Add a commanded step (u, v), m, and return whether the position (x, y) shows that the wheels slip."""
        leg, pulled = self._leg, self._pulled
        leg.add(u, v)
        if pulled is not None:
            pulled.add(u, v)
        if is_pulled:
            self._leg = _Commanded(x, y)
            self._pulled = _Commanded(x, y)
            return pulled is not None and pulled.is_longer(self._pull) and pulled.falls_short(x, y, 2.0 * _FOLLOWS)
        if not leg.is_longer(self._length):
            return False
        self._leg = _Commanded(x, y)
        self._pulled = None
        return leg.falls_short(x, y, _FOLLOWS)
