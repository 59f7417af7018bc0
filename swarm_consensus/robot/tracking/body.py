"""One robot's vehicle as seen through its odometry: its tail, its stopping point, and whether it is under control."""

from __future__ import annotations

import math
from typing import Final

import numpy as np
from msgspec import Raw

from swarm_consensus.arrays import Array, Point, Vector, spatial
from swarm_consensus.motion.potential import shortened
from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.frame_writer import FrameWriter
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import LifeState
from swarm_consensus.robot.tracking.following import (
    Traits,
    VehiclePose,
    eased,
    followed_point,
    followed_velocity,
    rests_at,
)
from swarm_consensus.robot.tracking.jump_recovery import JumpRecovery
from swarm_consensus.robot.tracking.odometry_checks import ASTRAY, Off, carried_off, first_reference
from swarm_consensus.safety.tracking_monitor import TrackingMonitor, farthest
from swarm_consensus.safety.trail import off_by, pursue
from swarm_consensus.safety.vehicle import LIFT

_STILL: Final = np.zeros(3)
_KEPT: Final = 0.5  # fraction of the tracking error bound; a body farther from its column moves the column


class Body:
    def __init__(self, config: AgentConfig) -> None:
        self._config, self.traits = config, Traits(config.vehicle)
        self._stray = TrackingMonitor(config)
        self.recovery = JumpRecovery(config)
        self._rate: int = config.rate
        self._period: float = config.period
        self._farthest = farthest(config.vehicle.reach)  # m, largest tracking error that the vehicle corrects by itself
        self._obeyed = 0  # ticks for which the vehicle has been under control
        self.away = ""  # why it is not
        self._drift = _STILL  # (3,) m, its drift per tick meanwhile
        self.uncontrolled = False  # it has moved without the safety filter, or is misplaced
        self._column: tuple[float, float] | None = None  # m, the vertical line in which it takes off or lands
        self.off: Off | None = None  # set while it is far from its setpoint
        self.rests: Vector = (math.nan, math.nan, math.nan)  # m, where its tracked point would come to rest
        self.tail: Array | None = None  # (3,) m, where it trails its setpoint; None without inertia or position

    @property
    def adrift(self) -> bool:
        """Whether the vehicle had joined the swarm and has stopped following commands."""
        return self.uncontrolled or (bool(self.away) and self._obeyed >= self._rate and self._column is None)

    @property
    def strayed(self) -> bool:
        """Whether its tracking error exceeds the bound now, so that the setpoint must move towards it."""
        return self._stray.beyond > 0.0 and self.off is None

    @property
    def room(self) -> float:
        """Extra tracking error that the other robots must allow for, m."""
        return self._stray.advertised

    @property
    def berth(self) -> float:
        """Extra clearance from static obstacles, m. Odometry jumps do not count here."""
        return self._stray.room

    def begin(self, pose: VehiclePose) -> Point:
        """Put the tail at the body, and return the body's stopping point as the first setpoint."""
        config, vehicle = self._config, self._config.vehicle
        if not vehicle.trails:
            position = pose.odometry.position
            if config.anywhere:  # a rover would otherwise reverse by its look-ahead before the others know of it
                position = followed_point(vehicle, position, pose.heading)
            return _point(first_reference(position, config))
        self.tail = first_reference(followed_point(vehicle, pose.odometry.position, pose.heading), config)
        return _point(first_reference(np.array(rests_at(self.traits, pose)), config))

    def occupy(self, away: str, pose: VehiclePose | None, reference: Point, top: float, state: LifeState) -> Point:
        """Make the segment the column in which the autopilot takes off or lands, and return the setpoint.

        `top` is the lowest altitude of the column's upper end, m. `state` is READY, TAKING_OFF or LANDING; the setpoint
        is the end at which the vehicle will stop. The other arguments are those of `look`.
        """
        model = self._config.vehicle
        self.away, self.off, self._drift = away, None, _STILL
        column = self._column or (reference.numbers[0], reference.numbers[1])
        z: float = model.height
        if pose is not None:
            x, y, z = pose.position
            self.rests = rests_at(self.traits, pose)
            if math.hypot(x - column[0], y - column[1]) > _KEPT * model.tracking:
                column = (x, y)
        self._column = column
        (x, y), ground = column, z if state is LifeState.READY else min(z, model.height)
        ground, top = model.height if abs(ground - model.height) < LIFT else ground, max(top, z)
        rises = state is LifeState.TAKING_OFF
        self.tail = np.array((x, y, ground if rises else top))
        return Point(x, y, top if rises else ground)

    def retract(self, reference: Point) -> Point:
        """Give up a column that was reserved for a landing, and return the setpoint."""
        return reference if self.tail is None else _point(self.tail)

    def update(self, away: str, pose: VehiclePose | None, reference: Point, floor: float, carried: bool) -> Point:
        """Check the tracking error, and return the setpoint. It moves with a vehicle that is not under control.

        Parameters
        ----------
        away
            Why the vehicle does not follow commands, or ''.
        floor
            Lowest altitude of a multirotor, m; below it the vehicle counts as landed.
        carried
            The vehicle is disarmed, so a person may carry it.
        """
        self.away, self._obeyed, self._drift = away, self._obeyed + (not away), _STILL
        if pose is None:
            return reference
        self.rests = rests_at(self.traits, pose)
        column, self._column = self._column, None
        if column is not None and not away:  # it has taken off: the segment shrinks within the column
            top = max(reference.numbers[2], pose.position[2])
            self.tail = np.array((column[0], column[1], pose.position[2]))
            reference = Point(column[0], column[1], top)
        if away:
            self.recovery.update(False, 0.0)
            self.off, self._drift = None, followed_velocity(self.traits, pose) * self._period
            return self.begin(pose)
        # a multirotor on the ground takes off as at its start
        z, head = pose.position[2], reference.numbers
        low = z < floor
        off = self._off_segment(pose.position, head, low)
        away_by = off
        if low and z < -ASTRAY:
            away_by = self._off_segment(pose.position, head, False)
        before = self.off
        self.off = carried_off(away_by, self._config) if away_by > self._farthest else None
        if not carried:
            self._stray.update(off, self.recovery.active)
            if self._stray.jumped and not self.off:
                words = (
                    f"odometry jumped by {self._stray.jumped:.2f} m: stopped until the setpoint is back at the vehicle"
                )
                self.off = Off(words, regains=True)
            if not self.traits.flies:
                gap = math.hypot(self.rests[0] - head[0], self.rests[1] - head[1])
                self.recovery.update(self.off is not None, gap)
                if self.recovery.active and self.off is None:
                    self.off = before
        return reference

    def _off_segment(self, body: Vector, head: Vector, low: bool) -> float:
        """Return the distance from the body to the segment between tail and setpoint, m.

        The altitude is ignored for a rover, and for a multirotor that is `low`.
        """
        tail = head if self.tail is None else spatial(self.tail)
        if low or not self.traits.flies:
            return off_by((body[0], body[1], 0.0), (tail[0], tail[1], 0.0), (head[0], head[1], 0.0))
        return off_by(body, tail, head)

    def follow(self, reference: Point) -> Point:
        """Advance the tail by one tick, and return the setpoint. It drifts with a vehicle that is not under control."""
        if self._column is not None:
            return reference
        if self.away:
            self.tail = None if self.tail is None else self.tail + self._drift
            return _point(reference.array + self._drift)
        if self.tail is None:
            return reference
        vehicle = self._config.vehicle
        self.tail = pursue(self.tail, reference.array, vehicle.lag, vehicle.braking, self._period)
        return reference

    def towards(self, head: Vector) -> Vector:
        """Return the velocity that brings the setpoint `head` to the body, m/s."""
        config, (x, y, z) = self._config, self.rests
        period = self._period
        up = (z - head[2]) / period if self.traits.flies else 0.0
        return shortened((x - head[0]) / period, (y - head[1]) / period, up, config.roster[config.index].speed)

    def eased(self, asked: Vector, before: Vector) -> Vector:
        """Limit the change from the velocity `before` to `asked`, m/s, to what the body can follow."""
        return eased(self.traits, asked, before, self._period)

    def annotate(self, beacon: DecodedFrame) -> tuple[Raw, ...]:
        """Return the frame message with the tail; none for a vehicle without inertia."""
        if self.tail is None:
            return ()
        message = FrameWriter()
        message.begin(b"trails", 1)
        message.trail(beacon.sender, beacon.tick, beacon.position, spatial(self.tail), self.room, self.adrift)
        return (Raw(message.written()),)


def _point(place: Array) -> Point:
    x, y, z = spatial(place)
    return Point(x, y, z)
