"""A vehicle as its odometry shows it: its stopping point, its tracking error, and whether it is under control."""

from __future__ import annotations

import math

import numpy as np
from mypy_extensions import mypyc_attr

from swarm_consensus.motion.potential import shortened
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tracking.following import (
    Traits,
    VehiclePose,
    followed_point,
    followed_velocity,
    rest_point_of,
)
from swarm_consensus.robot.tracking.jump_recovery import JumpRecovery
from swarm_consensus.robot.tracking.odometry_checks import ASTRAY, Off, first_reference, responds_late
from swarm_consensus.robot.tracking.pose_monitor import PoseMonitor
from swarm_consensus.robot.tracking.reported_error import ReportedError
from swarm_consensus.robot.tracking.response_monitor import ResponseMonitor
from swarm_consensus.safety.ground import ground_at
from swarm_consensus.safety.obstacles import Enclosure
from swarm_consensus.safety.shield import STILL, Shield
from swarm_consensus.safety.tracking_monitor import TrackingMonitor
from swarm_consensus.safety.trail import off_by
from swarm_consensus.utilities.arrays import Vector, spatial


@mypyc_attr(allow_interpreted_subclasses=True)
class HeldSegment:
    """A fixed segment within which an autopilot moves the vehicle."""

    def is_parked(self) -> bool:
        """Return whether the vehicle is on the ground or on its way there, so that it can announce a stop."""
        raise NotImplementedError

    def occupy(self, pose: VehiclePose | None) -> None:
        """Put the shield's segment there. `pose` is None if the vehicle's is unknown or cannot be believed."""
        raise NotImplementedError

    def release(self) -> None:
        """Note that the vehicle has left it."""
        raise NotImplementedError


class VehicleControl:
    """Who controls the vehicle in this tick, by the life cycle."""

    def __init__(self) -> None:
        self.away = ""  # why the vehicle does not follow commands
        self.uncontrolled = False  # it has moved without the safety filter
        self.carried = False  # it is disarmed, so a person may carry it
        self.held: HeldSegment | None = None  # set while an autopilot takes off or lands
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
        self._held: HeldSegment | None = None  # until it is seen to have left that
        self.is_parked = False  # it is on the ground or lands, so it can announce a stop
        self.off: Off | None = None  # set while it is far from its setpoint
        self.rest_point: Vector = (math.nan, math.nan, math.nan)  # m, where its tracked point would come to rest

    @property
    def adrift(self) -> bool:
        """Whether the vehicle had joined the swarm and has stopped following commands."""
        return self.uncontrolled or (bool(self.away) and self._obeyed >= self._rate and self._held is None)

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
        was_adrift = self.adrift
        peers, held = self._shield.peers, control.held
        self.away = control.away
        self.uncontrolled = control.uncontrolled or not started
        self.is_parked = held is not None and held.is_parked()
        self.response.update(None if self.away or not started else pose, resumed)
        if pose is not None:
            self.rest_point = rest_point_of(self.traits, pose)
            self.reported.update(pose.odometry.deviation, resumed)
        if started:
            self._check_pose(tick, pose, control, resumed)
        if held is not None:
            self._held = held
            held.occupy(None if self.monitor.waits else pose)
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
        if self.adrift != was_adrift:
            peers.links.suspend(self.adrift)
        peers.widen(margin if self.recovery.active else self.extra_error)  # the setpoint may enter a jump's margin
        self._shield.filter.widen(margin, horizontal, control.vertical)

    def _check_pose(self, tick: int, pose: VehiclePose | None, control: VehicleControl, resumed: int) -> None:
        monitor, head = self.monitor, self._shield.setpoint
        is_free = control.held is None and not self.away  # no autopilot or pilot steers it
        away = 0.0
        if pose is not None and control.held is not None:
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

    def _follow(self, pose: VehiclePose, control: VehicleControl) -> None:
        """Measure the tracking error, or move the segment with a vehicle that is not under control."""
        held, z = self._held, pose.position[2]
        self._held = None
        if held is not None:
            held.release()
        if self.away:
            self.recovery.update(False, 0.0)
            self.off = None
            self.begin(pose, spatial(followed_velocity(self.traits, pose) * self._period))
            return
        if held is not None:
            self._shield.take_over(z)
        head, low = self._shield.setpoint, z < control.floor  # a multirotor on the ground takes off as at its start
        off = self._off_segment(pose.position, head, low)
        is_buried = low and not self._is_grounded(pose.position, control)
        away_by = self._off_segment(pose.position, head, False) if is_buried else off
        if self._shield.base_case.hold is not None and off > self.traits.tracking + self.traits.lookahead:
            self.begin(pose)  # it gets no command, so somebody has moved it
            head = self._shield.setpoint
            off = 0.0
            away_by = 0.0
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
