"""The vehicle's side of a tick: checks its odometry, and turns the shield's step into a command."""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.arrays import Vector, norm, spatial
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import STOP, TickInput, VelocityCommand
from swarm_consensus.robot.tick_decision import TickDecision
from swarm_consensus.robot.tracking.body import Body, VehicleControl
from swarm_consensus.robot.tracking.following import VehiclePose, admitted_share, tracking_command
from swarm_consensus.robot.tracking.gaze import Gaze
from swarm_consensus.robot.tracking.odometry_checks import UNUSED, twist_fault, usable
from swarm_consensus.robot.tracking.stall_monitor import GENTLE, StallMonitor
from swarm_consensus.robot.tracking.twist_check import TwistCheck
from swarm_consensus.safety.reasons import ALONE, ActiveStop, Hold, Reason
from swarm_consensus.safety.shield import STILL, SetpointFollower, Shield, ShieldStep
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.wall_margin import WallMargin

STALLED: Final = Hold(Reason.BLOCKED, "blocked: the vehicle does not move when commanded; it retries slowly")


class VehicleTracking(SetpointFollower):
    """In each tick, call `observe`, then `check` once the setpoint is placed, and `command` after the shield's step.

    Attributes
    ----------
    pose
        This tick's usable odometry; None if there is none, and `blind` then says why.
    passes
        A user's filtered command, which replaces that of the tracking controller in this tick.
    """

    def __init__(self, config: AgentConfig, shield: Shield) -> None:
        self._config, self._shield, self._perception = config, shield, shield.filter.perception
        self._period: float = config.period
        self._speed: float = config.roster[config.index].speed
        self.body, self.stall = Body(config, shield), StallMonitor(config)
        self.gaze, self._twist = Gaze(config.vehicle, config.period), TwistCheck(config)
        self.pose: VehiclePose | None = None
        self.blind = ""
        self._has_set_out = False
        self.is_stale = False  # no odometry has arrived, as opposed to an unusable one
        self.passes: VelocityCommand | None = None

    def observe(self, given: TickInput, started: bool) -> VehiclePose | None:
        """Read the odometry, and return `pose`. `started`: the start pose has passed its check."""
        pose, fault, traits = usable(given.odometry), given.fault, self.body.traits
        if pose is not None:  # the first setpoint is the stopping point; a drone may be falling or flown fast
            fault = twist_fault(pose, traits, math.inf if started or traits.flies else 2.0 * self._config.vehicle.speed)
        was_wrong = self._twist.is_wrong
        self.pose, self.passes = None if fault or pose is None else self._twist.checked(pose, given.tick), None
        if self._twist.is_wrong != was_wrong:
            self.body.response.forget()
        self.is_stale = self.pose is None and not fault
        self.blind = "" if self.pose is not None else f"{UNUSED}: {fault}" if fault else "odometry stale"
        return self.pose

    def check(self, given: TickInput, control: VehicleControl, started: bool, resumed: int) -> None:
        """Tell the shield where the vehicle is, whether it is under control, and what its scanners show."""
        body, shield, pose = self.body, self._shield, self.pose
        body.check(given.tick, pose, control, started, resumed)
        if not body.traits.flies:
            self.stall.update(None if body.away else pose)
        shield.observe(given.tick, None if pose is None else pose.position)
        if self._perception.has_scanners:
            off = None if body.off is None else RobotPlace(*body.rests)
            shield.filter.see(given.tick, given.scans, shield.peers.here, off, bool(body.away) or not started)

    @property
    def off(self) -> Hold | None:
        """Why the vehicle stands away from its setpoint; None while it is near enough to track it."""
        off = self.body.off
        return None if off is None else STALLED if self.stall.blocked else Hold(Reason.TRACKING_ERROR, off.words)

    @property
    def regains(self) -> bool:
        """Whether the setpoint should move to such a vehicle."""
        return self.body.off is not None and self.body.off.regains

    @property
    def speed(self) -> float:
        """The speed limit, which is lower for a stalled vehicle, m/s."""
        return GENTLE * self._speed if self.stall.blocked else self._speed

    def admitted(self, setpoint: Vector, velocity: Vector) -> float:
        body, pose = self.body, self.pose
        if pose is None:
            return 0.0
        if self.passes is not None or (body.off is not None and body.recovery.active):  # it does not follow
            return 1.0
        rests, margin = self._rests(setpoint, body.off is not None and not self.regains), self._shield.filter.margin
        return admitted_share(body.traits, setpoint, rests, velocity, pose.heading, self._period, margin)

    def _rests(self, setpoint: Vector, sinks: bool) -> Vector:
        """Return the stopping point, m. A drone that `sinks` away from its setpoint makes no horizontal correction."""
        return (setpoint[0], setpoint[1], self.body.rests[2]) if sinks else self.body.rests

    def command(self, step: ShieldStep, stop: ActiveStop | None, decision: TickDecision) -> VelocityCommand:
        """Return the vehicle's command until the next tick."""
        pose, sensed = self.pose, self._shield.peers.sensed
        command = STOP if pose is None or (stop is not None and stop.idle) else self._follow(pose, step, stop, decision)
        may_turn = stop is None or stop.hold is ALONE
        if sensed is not None and sensed.glance is not None and pose is not None and may_turn:
            sensed.glance = None if self.gaze.glance(sensed.glance, pose.heading) else sensed.glance
        turned = self.gaze.turned(command)
        command = command if command is STOP else turned
        if not self.body.traits.flies:
            self.stall.command(command)
        self.body.response.command(command)
        return command

    def _follow(
        self, pose: VehiclePose, step: ShieldStep, stop: ActiveStop | None, decision: TickDecision
    ) -> VelocityCommand:
        body, shield, regains = self.body, self._shield, stop is not None and stop.regains
        if not regains and (self.stall.pauses or (body.off is not None and not decision.is_moving)):
            return STOP
        self._has_set_out = self._has_set_out or step.velocity != STILL
        if stop is not None and stop.hold is ALONE and body.traits.lookahead and not self._has_set_out:
            return STOP  # its first setpoint is at its centre; tracking that with the look-ahead point would reverse it
        if shield.reserves and shield.tail is not None:  # the vehicle hovers
            return self._track(pose, shield.tail, body.rests, STILL, 1.0, self._speed)
        if regains:
            return self._recover(pose)
        if self.passes is not None:
            return self.passes
        rests, speed = self._rests(step.start, body.off is not None), self._perception.tracking_limit(self.speed)
        command = self._track(pose, step.start, rests, step.velocity, step.share, speed, shield.filter.margin)
        return body.response.excited(command) if stop is None else command

    def _track(
        self,
        pose: VehiclePose,
        target: Vector,
        rests: Vector,
        velocity: Vector,
        share: float,
        speed: float,
        margin: WallMargin | None = None,
    ) -> VelocityCommand:
        traits, gap = self.body.traits, (target[0] - rests[0], target[1] - rests[1], target[2] - rests[2])
        bound = traits.tracking if margin is None else margin.bound
        return tracking_command(traits, pose.heading, gap, velocity, share, bound, speed, self._period + traits.silence)

    def _recover(self, pose: VehiclePose) -> VelocityCommand:
        """Return the command of a vehicle that is away from its setpoint (`JumpRecovery`)."""
        body, recovery, perception = self.body, self.body.recovery, self._perception
        if body.response.delay:
            return body.response.probe
        if not recovery.active or self.stall.pauses or (recovery.returns and perception.fault is not None):
            return STOP
        if not recovery.returns:
            return VelocityCommand(STOP.linear, recovery.yaw_rate)
        speed = perception.tracking_limit(GENTLE * self._speed)
        command = self._track(pose, self._shield.setpoint, body.rests, STILL, 1.0, speed)
        if not perception.has_scanners:
            return command
        forward = spatial(command.linear)[0]
        x, y = forward * math.cos(pose.heading), forward * math.sin(pose.heading)
        result = self._shield.filter.scanned(RobotPlace(*body.rests)).along(x, y, 0.0)
        self.gaze.update((x, y, 0.0), result, pose.heading)
        return VelocityCommand(np.array((math.copysign(norm(result.x, result.y), forward), 0.0, 0.0)), command.yaw_rate)
