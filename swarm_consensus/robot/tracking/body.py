"""A vehicle as its odometry shows it: its stopping point, its tracking error, and whether it is under control."""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.motion.potential import shortened
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import LifeState
from swarm_consensus.robot.tracking.following import (
    Traits,
    VehiclePose,
    followed_point,
    followed_velocity,
    rest_point_of,
)
from swarm_consensus.robot.tracking.odometry_checks import ASTRAY, Off, first_reference, responds_late
from swarm_consensus.robot.tracking.pose_monitor import PoseMonitor
from swarm_consensus.robot.tracking.reported_error import ReportedError
from swarm_consensus.robot.tracking.response_monitor import ResponseMonitor
from swarm_consensus.safety.clearances import turning_clearance
from swarm_consensus.safety.ground import ground_at
from swarm_consensus.safety.obstacles import Enclosure
from swarm_consensus.safety.shield import STILL, Shield
from swarm_consensus.safety.tracking_monitor import GRAIN, TrackingMonitor, max_extra_error
from swarm_consensus.safety.trail import off_by
from swarm_consensus.safety.vehicle import LIFT
from swarm_consensus.utilities.arrays import Vector, spatial

_KEPT: Final = 0.5  # fraction of the tracking error bound; a body farther from its column moves the column
_STUCK_S: Final = 0.3  # s without progress of the setpoint, after which the vehicle moves instead
_PROGRESS: Final = 0.25  # share of the speed limit below which the setpoint makes no progress
_TURN: Final = 0.6  # rad; AMCL's default is an update every 0.2 rad
_TURN_RATE: Final = 0.5  # rad/s


class JumpRecovery:
    """How a ground robot gets back within its tracking error bound after its localisation has jumped.

    The setpoint never jumps, because the other robots rely on its speed limit. The steps are:

    1. The vehicle stops, and the setpoint moves to the measured position as far as the constraints allow.
    2. If that position is within a wall's clearance or another robot's separation, the vehicle drives slowly to the
       setpoint. It does so only from inside the disc about the setpoint that the constraints keep free, so that its
       guaranteed distance from every wall and robot grows on the way.
    3. From outside that disc it does not drive. The setpoint goes around walls, and robots in its way are asked to make
       room. Before it leaves, the vehicle turns on the spot: so large a jump may be wrong, and a localiser such as AMCL
       updates only after motion.

    The constraints on the setpoint hold throughout, so no guarantee depends on that request.
    """

    def __init__(self, config: AgentConfig) -> None:
        vehicle = config.vehicle
        self._period: float = config.period
        self._slow: float = _PROGRESS * config.roster[config.index].speed
        self._tracking: float = vehicle.tracking
        self._free: float = turning_clearance(config)  # m, radius of the free disc
        self._most: float = max_extra_error(vehicle.reach)
        self._turn_rate: float = min(_TURN_RATE, vehicle.yaw_rate)
        self._stuck = 0.0  # s for which the setpoint has made no progress
        self._far = 0.0  # s for which the vehicle has been outside the free disc
        self._asks = False
        self.active = False
        self.gap = 0.0  # m, from the setpoint to the vehicle's stopping point

    def update(self, jumped: bool, gap: float) -> None:
        """Begin or end a recovery. `jumped` is true while a jump keeps the body beyond its bound."""
        if self.active and abs(gap - self.gap) > 2.0 * self._tracking:  # another jump
            self._stuck = 0.0
        self.gap = gap
        self.active = jumped or (self.active and gap > self._tracking)
        if not self.active:
            self._stuck = 0.0
            self._far = 0.0
            self._asks = False
        elif self.is_far:
            self._far += self._period

    def advance(self, speed: float, may_ask: bool) -> None:
        """Note the speed of the setpoint, m/s, and whether other robots could make room for it."""
        self._stuck = self._stuck + self._period if speed < self._slow else 0.0
        self._asks = may_ask and (self._asks or (self.is_far and self._stuck >= _STUCK_S))

    @property
    def is_far(self) -> bool:
        """Whether walls or robots may lie between the vehicle and its setpoint."""
        return self.gap > self._free

    @property
    def returns(self) -> bool:
        """Whether the vehicle drives to its setpoint."""
        return self._stuck >= _STUCK_S and not self.is_far

    @property
    def claim(self) -> float:
        """The extra distance that the other robots are asked to make, m."""
        return min(math.ceil(self.gap / GRAIN) * GRAIN, self._most) if self._asks else 0.0

    @property
    def looks(self) -> bool:
        """Whether the setpoint waits while the vehicle turns for a new position fix."""
        return self.active and self.is_far and self._far < _STUCK_S + _TURN / self._turn_rate

    @property
    def yaw_rate(self) -> float:
        """The command of a vehicle that does not drive, rad/s. It first waits for an outlier to pass."""
        return self._turn_rate if self.looks and self._far > _STUCK_S else 0.0


class VehicleControl:
    """Who controls the vehicle in this tick, by the life cycle."""

    def __init__(self) -> None:
        self.away = ""  # why the vehicle does not follow commands
        self.uncontrolled = False  # it has moved without the safety filter
        self.carried = False  # it is disarmed, so a person may carry it
        self.column: LifeState | None = None  # READY, TAKING_OFF or LANDING while it is in its column
        self.top = 0.0  # m, least height of that column's upper end above the ground
        self.floor = 0.0  # m, altitude below which a multirotor counts as landed
        self.horizontal = 0.0  # m, position error beyond the world file's bounds
        self.vertical = 0.0
        self.fence: Enclosure | None = None  # the one in force


class Body:
    """Monitors the vehicle, and makes the named requests that keep the shield's segment true to it."""

    def __init__(self, config: AgentConfig, shield: Shield) -> None:
        self._config = config
        self._shield = shield
        self.traits = Traits(config.vehicle)
        self._stray = TrackingMonitor(config)
        self.monitor = PoseMonitor(config, shield)
        self.recovery = JumpRecovery(config)
        self.response = ResponseMonitor(config)
        self.reported = ReportedError(config, shield)
        self._rate: int = config.rate
        self._period: float = config.period
        self._obeyed = 0  # ticks for which the vehicle has been under control
        self.away = ""  # why it is not
        self.uncontrolled = False  # it has moved without the safety filter, or is misplaced
        self._column: tuple[float, float] | None = None  # m, the vertical line in which it takes off or lands
        self.is_parked = False  # it is on the ground or lands, so it can announce a stop
        self.off: Off | None = None  # set while it is far from its setpoint
        self.rest_point: Vector = (math.nan, math.nan, math.nan)  # m, where its tracked point would come to rest

    @property
    def adrift(self) -> bool:
        """Whether the vehicle had joined the swarm and has stopped following commands."""
        return self.uncontrolled or (bool(self.away) and self._obeyed >= self._rate and self._column is None)

    @property
    def strayed(self) -> bool:
        """Whether its tracking error exceeds the bound now, so that the setpoint must move towards it."""
        return self._stray.beyond > 0.0 and self.off is None

    @property
    def extra_error(self) -> float:
        """Extra tracking error that the other robots must allow for, m."""
        return max(self._stray.advertised, self.monitor.unseen)

    def begin(self, pose: VehiclePose, drift: Vector | None = None) -> None:
        """Put the tail at the body, and the setpoint at its stopping point. `drift` is as in `Shield.reset`."""
        config, vehicle, position = self._config, self._config.vehicle, pose.odometry.position
        if vehicle.trails or config.anywhere or config.restarted:  # else the rover would reverse to its setpoint
            position = followed_point(vehicle, position, pose.heading)
        body = spatial(first_reference(position, config))
        if vehicle.trails:
            self._shield.reset(
                spatial(first_reference(np.array(rest_point_of(self.traits, pose)), config)), body, drift
            )
        else:
            self._shield.reset(body, None, drift)

    def check(self, tick: int, pose: VehiclePose | None, control: VehicleControl, started: bool, resumed: int) -> None:
        """Check that the vehicle is under control and within its tracking error bound, and tell the other robots.

        `resumed` is the tick at which the last order to move took effect.
        """
        adrift, peers, column = self.adrift, self._shield.peers, control.column
        self.away = control.away
        self.uncontrolled = control.uncontrolled or not started
        self.is_parked = column is not None and column is not LifeState.TAKING_OFF
        self.response.update(None if self.away or not started else pose, resumed)
        if pose is not None:
            self.rest_point = rest_point_of(self.traits, pose)
            self.reported.update(pose.odometry.deviation, resumed)
        if started:
            self._check_pose(tick, pose, control, resumed)
        if column is not None:
            self._occupy(None if self.monitor.waits else pose, control.top, column)
            self.off = self.monitor.off(0.0) if self.monitor.waits else None
        else:
            self._obeyed += not self.away
            if pose is not None:
                self._follow(pose, control)
            elif self.away:  # nothing is known of its motion
                self._shield.reset(self._shield.setpoint, self._shield.tail, STILL)
        claim = self.recovery.claim
        margin = self._stray.extra_error  # odometry jumps do not widen the margin from walls
        horizontal = max(control.horizontal, self.reported.margin)
        if horizontal or control.vertical or claim or not started or peers.margins.bounds.reports:
            peers.report_bounds(tick + 1, horizontal, control.vertical, not started, claim)
        if self.adrift != adrift:
            peers.links.suspend(self.adrift)
        peers.widen(margin if self.recovery.active else self.extra_error)  # the setpoint may enter a jump's margin
        self._shield.filter.widen(margin, horizontal, control.vertical)

    def _check_pose(self, tick: int, pose: VehiclePose | None, control: VehicleControl, resumed: int) -> None:
        monitor, head = self.monitor, self._shield.setpoint
        is_free = control.column is None and not self.away  # no autopilot or pilot steers it
        away = 0.0
        if pose is not None and control.column is not None:
            away = self._off_segment(pose.position, head, True)
        elif pose is not None and is_free:
            away = self._off_segment(pose.position, head, self._is_grounded(pose.position, control))
        monitor.resume(resumed)
        monitor.jumps.update(tick, pose, away, is_free)
        if is_free and not (control.carried or self.response.delay):
            monitor.compare(tick, pose, pose is not None and pose.position[2] < control.floor)
        else:
            monitor.suspend(tick)

    def _is_grounded(self, position: Vector, control: VehicleControl) -> bool:
        """Return whether a multirotor may stand on the ground, from where it takes off as at its start."""
        x, y, _ = self._shield.setpoint
        return position[2] < control.floor and position[2] >= ground_at(self._config.terrain, x, y) - ASTRAY

    def _occupy(self, pose: VehiclePose | None, top: float, state: LifeState) -> None:
        """Request the column of a take-off or landing, whose upper end is at least `top` above the ground, m."""
        model, setpoint = self._config.vehicle, self._shield.setpoint
        column = self._column or (setpoint[0], setpoint[1])
        z = -math.inf
        if pose is not None:
            x, y, z = pose.position
            if math.hypot(x - column[0], y - column[1]) > _KEPT * model.tracking:
                column = (x, y)
        below: float = ground_at(self._config.terrain, column[0], column[1])
        rest: float = below + model.height
        z = rest if pose is None else z
        self._column, ground = column, z if state is LifeState.READY else min(z, rest)
        ground = rest if abs(ground - rest) < LIFT else ground
        self._shield.occupy(column[0], column[1], ground, max(below + top, z), state is LifeState.TAKING_OFF)

    def _follow(self, pose: VehiclePose, control: VehicleControl) -> None:
        """Measure the tracking error, or move the segment with a vehicle that is not under control."""
        column, self._column, z = self._column, None, pose.position[2]
        if self.away:
            self.recovery.update(False, 0.0)
            self.off = None
            self.begin(pose, spatial(followed_velocity(self.traits, pose) * self._period))
            return
        if column is not None:
            self._shield.leave_column(z)
        head, low = self._shield.setpoint, z < control.floor  # a multirotor on the ground takes off as at its start
        off = self._off_segment(pose.position, head, low)
        is_buried = low and not self._is_grounded(pose.position, control)
        away_by = self._off_segment(pose.position, head, False) if is_buried else off
        if self._shield.base_case.hold is not None and off > self.traits.tracking + self.traits.lookahead:
            self.begin(pose)  # it gets no command, so somebody has moved it
            head, off, away_by = self._shield.setpoint, 0.0, 0.0
            self.monitor.jumps.note_placement()
        before = self.off
        self.off = self.monitor.off(away_by)
        if control.carried:
            return
        self._stray.update(off, self.recovery.active)
        if self._stray.jumped and not self.off:
            text = f"odometry jumped by {self._stray.jumped:.2f} m: stopped until the setpoint is back at the vehicle"
            self.off = Off(text, regains=True)
        if self.monitor.waits or self.response.delay:  # the vehicle must not drive back to its setpoint
            self.recovery.update(False, 0.0)
            if self.response.delay and not self.monitor.waits:
                self.off = responds_late(self.response.delay, self.traits.flies)
        elif not self.traits.flies:
            self.recovery.update(
                self.off is not None, math.hypot(self.rest_point[0] - head[0], self.rest_point[1] - head[1])
            )
            if self.recovery.active and self.off is None:
                self.off = before
        elif self.off is not None and self.off.regains and control.fence is not None and self.traits.trails:
            x, y, _ = self.rest_point
            if not control.fence.holds(x, y, x, y):  # the filter would never let the setpoint follow it there
                self.begin(pose)

    def _off_segment(self, body: Vector, head: Vector, low: bool) -> float:
        """Return the distance from the body to the segment between tail and setpoint, m.

        The altitude is ignored for a rover, and for a multirotor that is `low`.
        """
        tail = self._shield.tail or head
        if low or not self.traits.flies:
            return off_by((body[0], body[1], 0.0), (tail[0], tail[1], 0.0), (head[0], head[1], 0.0))
        return off_by(body, tail, head)

    def towards(self, head: Vector) -> Vector:
        """Return the velocity that brings the setpoint `head` to the body, m/s."""
        config, (x, y, z) = self._config, self.rest_point
        period = self._period
        up = (z - head[2]) / period if self.traits.flies else 0.0
        return shortened((x - head[0]) / period, (y - head[1]) / period, up, config.roster[config.index].speed)
