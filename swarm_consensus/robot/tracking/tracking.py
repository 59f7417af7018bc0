"""The vehicle's side of a tick: checks its odometry, and turns the shield's step into a command."""

from __future__ import annotations

import math
from collections.abc import Callable
from enum import IntEnum, auto
from typing import Final, TypeAlias

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import STOP, TickInput, VelocityCommand
from swarm_consensus.robot.table import RowTable
from swarm_consensus.robot.tick_context import TickDecision
from swarm_consensus.robot.tracking.body import Body, VehicleControl
from swarm_consensus.robot.tracking.following import (
    Coasting,
    VehiclePose,
    admitted_share,
    reached_share,
    speed_share,
    tracking_command,
)
from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S, UNUSED, twist_fault, usable
from swarm_consensus.robot.tracking.pose_monitor import GENTLE
from swarm_consensus.robot.tracking.twist_check import TwistCheck
from swarm_consensus.robot.tracking.witness import PoseWitness
from swarm_consensus.robot.tracking.yaw import YawControl
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.reasons import ALONE, ActiveStop, Hold, Reason
from swarm_consensus.safety.rule import Measurement
from swarm_consensus.safety.shield import STILL, SetpointFollower, Shield, ShieldStep
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.wall_margin import WallMargin
from swarm_consensus.utilities.arrays import Vector, norm, spatial

STALLED: Final = Hold(Reason.BLOCKED, "blocked: the vehicle does not move when commanded, or its pose is frozen")


class Correction(IntEnum):
    """What changes a command on its way from the tracking controller to the gate, in this order.

    These anticipate the gate, because the monitors must not expect a motion that it refuses.
    """

    SENSED_RETURN = auto()  # extension: a vehicle returns to its setpoint only through free space
    YAW = auto()
    DEAD_BAND = auto()
    UNHEARD_ROBOTS = auto()  # extension
    WHEEL_LIMIT = auto()
    SWEPT_BODY = auto()  # extension


Corrector: TypeAlias = Callable[[VelocityCommand], VelocityCommand]


class VehicleTracking(SetpointFollower):
    """In each tick, call `observe`, then `check` once the setpoint is placed, and `command` after the shield's step.

    Attributes
    ----------
    pose
        This tick's usable odometry; None if there is none, and `blind` then says why.
    passes
        A user's filtered command, which replaces that of the tracking controller in this tick.
    velocity
        That which was last fed forward, m/s. It is the setpoint's, except while that waits for a vehicle which lags.
        Such a vehicle keeps the speed that it has, since a slower command would make it lag further.
    """

    def __init__(self, config: AgentConfig, shield: Shield) -> None:
        self._config = config
        self._shield = shield
        self._period: float = config.period
        self._speed: float = config.roster[config.index].speed
        self.body = Body(config, shield)
        self.monitor = self.body.monitor
        self.yaw = YawControl(config.vehicle, config.period)
        self.corrections: RowTable[Corrector] = RowTable()
        self.corrections.add(Correction.YAW, self.yaw.applied)
        if not self.body.traits.flies:
            self.corrections.add(Correction.DEAD_BAND, self.monitor.limited)
            self.corrections.add(Correction.WHEEL_LIMIT, self.body.traits.within_wheel_limit)
        self.is_returning = False  # the vehicle drives back to its setpoint in this tick
        self._twist = TwistCheck(config)
        self._coasting = Coasting(self.body.traits, config.period)
        self.pose: VehiclePose | None = None
        self.blind = ""
        self._has_set_out = False
        self._tick = -1  # of the last `observe`
        self._joystick_until = 0  # tick at which the last command of the takeover input expires
        self._has_coasted = False  # it has missed ticks, and has not been near its setpoint since
        self.is_stale = False  # no odometry has arrived, as opposed to an unusable one
        self.passes: VelocityCommand | None = None
        self.blocker: Limit | None = None  # what the body would have swept with the last command
        self._kept = 0.0  # least share of this tick's filtered velocity that is fed forward
        self.velocity = STILL

    def observe(self, given: TickInput, started: bool) -> VehiclePose | None:
        """Read the odometry, and return `pose`. `started`: the start pose has passed its check."""
        self._has_coasted = self._has_coasted or 0 <= self._tick < given.tick - 1
        self._tick = given.tick
        pose, fault, traits = usable(given.odometry), given.fault, self.body.traits
        if pose is not None:  # the first setpoint is the stopping point; a drone may be falling or flown fast
            fault = twist_fault(pose, traits, math.inf if started or traits.flies else 2.0 * self._config.vehicle.speed)
        was_wrong = self._twist.is_wrong
        self.pose = None if fault or pose is None else self._twist.checked(pose, given.tick)
        self.passes = None
        self._kept = 0.0
        if self._twist.is_wrong != was_wrong:
            self.body.response.forget()
        self.is_stale = self.pose is None and not fault
        self.blind = "" if self.pose is not None else f"{UNUSED}: {fault}" if fault else "odometry stale"
        return self.pose

    def check(self, given: TickInput, control: VehicleControl, started: bool, resumed: int) -> None:
        """Tell the shield where the vehicle is, whether it is under control, and what its sensors show."""
        body, pose = self.body, self.pose
        body.check(given.tick, pose, control, started, resumed)
        if given.external is not None and given.external.command is not None:
            self._joystick_until = given.tick + self._config.takeover
        vehicle = Measurement(given.tick, None if pose is None else pose.position)
        vehicle.stopping_point = None if body.off is None else RobotPlace(*body.rest_point)
        vehicle.is_controlled = started and not body.away
        vehicle.is_admitted = self._shield.admitted
        vehicle.has_joystick = given.tick < self._joystick_until
        vehicle.scans = given.scans
        if pose is not None and not body.traits.flies:
            self._note_drive(vehicle, pose)
        self._shield.observe(vehicle)

    def _note_drive(self, vehicle: Measurement, pose: VehiclePose) -> None:
        odometry = pose.odometry
        vehicle.heading = pose.heading
        vehicle.forward = spatial(odometry.velocity)[0]
        vehicle.yaw_rate = spatial(odometry.angular_velocity)[2]
        if odometry.tick > 0:  # some drivers never stamp
            vehicle.age = min(max(vehicle.tick - odometry.tick, 0) * self._period, DEADMAN_S)

    @property
    def witness(self) -> PoseWitness:
        """The sensor that tests the pose."""
        return self.monitor.jumps.witness

    @property
    def off(self) -> Hold | None:
        """Why the vehicle stands away from its setpoint; None while it is near enough to track it."""
        off = self.body.off
        if off is None:
            return None
        return STALLED if self.monitor.is_blocked and not self.monitor.waits else Hold(Reason.TRACKING_ERROR, off.text)

    @property
    def regains(self) -> bool:
        """Whether the setpoint should move to such a vehicle."""
        return self.body.off is not None and self.body.off.regains

    @property
    def speed(self) -> float:
        """The speed at which the robot may plan to move, which is lower for a stalled vehicle, m/s."""
        speed = self._shield.caps.planned
        return min(GENTLE * self._speed, speed) if self.monitor.is_blocked else speed

    def admitted(self, setpoint: Vector, velocity: Vector) -> float:
        body, pose = self.body, self.pose
        if pose is None:
            return 0.0
        if self.passes is not None or (body.off is not None and body.recovery.active):  # it does not follow
            return 1.0
        rest_point = self._rest_point(setpoint, body.off is not None and not self.regains)
        margin = self._shield.walls.margin
        traits, heading, period = body.traits, pose.heading, self._period
        reached = reached_share(traits, pose, velocity)
        share = admitted_share(traits, setpoint, rest_point, velocity, heading, period, margin, reached)
        if share < reached and not self._shield.is_forced_down:
            gap = (setpoint[0] - rest_point[0], setpoint[1] - rest_point[1], setpoint[2] - rest_point[2])
            self._kept = min(reached, speed_share(traits, gap, velocity, heading, period, margin, reached))
        return min(share, self._coasting.admitted(setpoint, rest_point, velocity))

    def _rest_point(self, setpoint: Vector, sinks: bool) -> Vector:
        """Return the stopping point, m. A drone that `sinks` away from its setpoint makes no horizontal correction."""
        return (setpoint[0], setpoint[1], self.body.rest_point[2]) if sinks else self.body.rest_point

    def command(self, step: ShieldStep, stop: ActiveStop | None, decision: TickDecision) -> VelocityCommand:
        """Return the vehicle's command until the next tick."""
        pose = self.pose
        share = max(step.share, self._kept)
        x, y, z = step.velocity
        self.velocity = (share * x, share * y, share * z) if share > step.share else self._shield.velocity
        self.blocker = None
        self.is_returning = False
        command = STOP if pose is None or (stop is not None and stop.idle) else self._follow(pose, step, stop, decision)
        if command is STOP:
            self.yaw.applied(command)  # the turn lapses
        else:
            for correct in self.corrections.entries:
                command = correct(command)
        self.body.response.command(command)
        self._coasting.update(command, 0.0 if pose is None else pose.heading)
        return command

    def _follow(
        self, pose: VehiclePose, step: ShieldStep, stop: ActiveStop | None, decision: TickDecision
    ) -> VelocityCommand:
        body, shield, regains = self.body, self._shield, stop is not None and stop.regains
        if not regains and (self.monitor.pauses or (body.off is not None and not decision.is_moving)):
            return STOP
        self._has_set_out = self._has_set_out or step.velocity != STILL
        if stop is not None and stop.hold is ALONE and body.traits.lookahead and not self._has_set_out:
            return STOP  # its first setpoint is at its centre; tracking that with the look-ahead point would reverse it
        if shield.reserves and shield.tail is not None:  # the vehicle hovers
            return self._track(pose, shield.tail, body.rest_point, STILL, 1.0, self._speed)
        if regains:
            return self._recover(pose)
        # During missed ticks the vehicle runs ahead of its setpoint. The shield has checked the velocity only from the
        # setpoint, so feeding it forward could carry the vehicle past a constraint in the next missed ticks.
        self._has_coasted = self._has_coasted and self._gap(step.start) > body.traits.tracking
        if self.passes is not None and not self._has_coasted:
            return self.passes
        rest_point = self._rest_point(step.start, body.off is not None)
        velocity = STILL if self._has_coasted else step.velocity
        share = max(step.share, self._kept)
        command = self._track(pose, step.start, rest_point, velocity, share, self.speed, shield.walls.margin)
        return body.response.excited(command) if stop is None else command

    def _gap(self, setpoint: Vector) -> float:
        """Return the distance from the vehicle's stopping point to the setpoint, m."""
        x, y, z = self.body.rest_point
        return norm(x - setpoint[0], y - setpoint[1], z - setpoint[2] if self.body.traits.flies else 0.0)

    def _track(
        self,
        pose: VehiclePose,
        target: Vector,
        rest_point: Vector,
        velocity: Vector,
        share: float,
        speed: float,
        margin: WallMargin | None = None,
    ) -> VelocityCommand:
        traits = self.body.traits
        gap = (target[0] - rest_point[0], target[1] - rest_point[1], target[2] - rest_point[2])
        bound = traits.tracking if margin is None else margin.bound
        speed = min(speed, self._shield.caps.tracking)
        return tracking_command(traits, pose.heading, gap, velocity, share, bound, speed, self._period + traits.silence)

    def _recover(self, pose: VehiclePose) -> VelocityCommand:
        """Return the command of a vehicle that is away from its setpoint (`JumpRecovery`)."""
        body, recovery = self.body, self.body.recovery
        if body.response.delay:
            return body.response.probe
        if not recovery.active or self.monitor.pauses or (recovery.returns and self._shield.fault is not None):
            return STOP
        if not recovery.returns:
            return VelocityCommand(STOP.linear, recovery.yaw_rate)
        self.is_returning = True
        return self._track(pose, self._shield.setpoint, body.rest_point, STILL, 1.0, GENTLE * self._speed)
