"""The vehicle's side of a tick: checks its odometry, and turns the shield's step into a command."""

from __future__ import annotations

import math
from dataclasses import replace
from typing import Final

import numpy as np

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import STOP, TickInput, VelocityCommand
from swarm_consensus.robot.tick_context import TickDecision
from swarm_consensus.robot.tracking.body import Body, VehicleControl
from swarm_consensus.robot.tracking.following import (
    Coasting,
    VehiclePose,
    admitted_share,
    in_body,
    reached_share,
    speed_share,
    tracking_command,
)
from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S, UNUSED, twist_fault, usable
from swarm_consensus.robot.tracking.pose_jumps import wrapped
from swarm_consensus.robot.tracking.pose_monitor import GENTLE
from swarm_consensus.safety.constraints import FilterResult
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.reasons import ALONE, ActiveStop, Hold, Reason
from swarm_consensus.safety.rules.scans.outline import UNSEEN
from swarm_consensus.safety.shield import STILL, SetpointFollower, Shield, ShieldStep
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.vehicle import RESERVE, VehicleModel
from swarm_consensus.safety.wall_margin import WallMargin
from swarm_consensus.utilities.arrays import Vector, dot, norm, spatial

STALLED: Final = Hold(Reason.BLOCKED, "blocked: the vehicle does not move when commanded, or its pose is frozen")
_BLOCKED: Final = 0.4  # share of the requested velocity below which the robot turns to look
_HOLDING: Final = 0.05  # m/s or rad/s, up to which a command only holds the pose
_FACES: Final = 0.25  # rad
_MOVES: Final = 0.1  # m/s, from which a drone faces its course
_OVERLAP: Final = 0.25  # share of the field of view by which it turns between two scans, at most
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


class Gaze:
    """Turns a vehicle whose scanner has a limited field of view towards the unseen space that blocks it.

    Call `update` after the safety filter, and `turned` on the command, in the same tick.
    """

    def __init__(self, model: VehicleModel, period: float) -> None:
        scanner = model.scanners[0] if model.scanners else None  # without one it is never asked to turn
        view: float = scanner.field_of_view if scanner else 0.0
        self._mount: float = scanner.heading if scanner else 0.0
        self._gain: float = min(model.gain, 1.0 / (period + model.silence))
        self._rate: float = min(model.yaw_rate, _OVERLAP * view * scanner.rate) if scanner else 0.0
        self._fastest: float = 0.5 * model.yaw_rate
        self._faces_course: bool = (
            model.dims == 3 and sum([each.field_of_view for each in model.scanners]) < math.pi * 1.9
        )
        self._inside: float = max(0.5 * view - 0.5 * math.pi, _FACES)  # rad, from its middle
        self._target: float | None = None  # rad; kept until it is faced, so that the vehicle does not dither
        self._turn: float | None = None  # rad/s, in this tick

    def update(self, requested: Vector, result: FilterResult, heading: float) -> None:
        """Choose the yaw rate from the filter's input, m/s, and its result. `heading` is the vehicle's, rad."""
        facing, rows = heading + self._mount, [row for row in result.rows if row.limit is UNSEEN]
        if not rows or dot(requested, (result.x, result.y, result.z)) >= _BLOCKED * dot(requested, requested):
            self._target = None
        elif self._target is None or abs(wrapped(self._target - facing)) < _FACES:
            directions = [math.atan2(row.y, row.x) for row in rows]
            self._target = max(directions, key=lambda direction: abs(wrapped(direction - facing)))
        target = self._target
        if target is None and self._faces_course and norm(result.x, result.y) > _MOVES:
            target = math.atan2(result.y, result.x)
        if target is not None:
            self._turn = min(max(self._gain * wrapped(target - facing), -self._rate), self._rate)

    def glance(self, direction: float, heading: float) -> bool:
        """Turn a robot at rest until a direction, rad, is well inside its field of view; return whether it is."""
        off = wrapped(direction - heading - self._mount)
        self._target = None
        self._turn = min(max(self._gain * off, -self._rate), self._rate)
        return abs(off) < self._inside

    def face(self, direction: float, heading: float) -> None:
        """Turn a multirotor towards a direction, rad, unless `update` has chosen a turn for its scanner."""
        if self._turn is None:
            self._turn = min(max(self._gain * wrapped(direction - heading), -self._fastest), self._fastest)

    def turned(self, command: VelocityCommand) -> VelocityCommand:
        """Return the command with the yaw rate of this tick's `update`, if that has chosen one."""
        turn, self._turn = self._turn, None
        return command if turn is None else VelocityCommand(command.linear, turn)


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
        self._perception = shield.filter.perception
        self._period: float = config.period
        self._speed: float = config.roster[config.index].speed
        self.body = Body(config, shield)
        self.monitor = self.body.monitor
        self.gaze = Gaze(config.vehicle, config.period)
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
        """Tell the shield where the vehicle is, whether it is under control, and what its scanners show."""
        body, shield, pose = self.body, self._shield, self.pose
        body.check(given.tick, pose, control, started, resumed)
        shield.observe(given.tick, None if pose is None else pose.position)
        off = None if body.off is None else RobotPlace(*body.rest_point)
        if self._perception.has_scanners:
            shield.filter.see(given.tick, given.scans, shield.peers.here, off, bool(body.away) or not started)
        rule = shield.filter.body
        if rule is not None:
            place: tuple[complex, float] | None = None
            if pose is not None:
                odometry = pose.odometry
                age = min(max(given.tick - odometry.tick, 0) * self._period, DEADMAN_S) if odometry.tick > 0 else 0.0
                rule.momentum.observe(spatial(odometry.velocity)[0], spatial(odometry.angular_velocity)[2], age)
                place = complex(pose.position[0], pose.position[1]), pose.heading
            shield.filter.follow_body(shield.peers.here, off, place)
        if shield.filter.teammates is not None:
            if given.external is not None and given.external.command is not None:
                self._joystick_until = given.tick + self._config.takeover
            speed = 0.0 if pose is None else abs(spatial(pose.odometry.velocity)[0])
            shield.filter.follow_teammates(shield.peers, speed, shield.admitted, given.tick < self._joystick_until)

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
        """The speed limit, which is lower in a zone and for a stalled vehicle, m/s."""
        return min(GENTLE * self._speed, self._shield.speed) if self.monitor.is_blocked else self._shield.speed

    def admitted(self, setpoint: Vector, velocity: Vector) -> float:
        body, pose = self.body, self.pose
        if pose is None:
            return 0.0
        if self.passes is not None or (body.off is not None and body.recovery.active):  # it does not follow
            return 1.0
        rest_point, margin = (
            self._rest_point(setpoint, body.off is not None and not self.regains),
            self._shield.filter.margin,
        )
        traits, heading, period = body.traits, pose.heading, self._period
        reached = reached_share(traits, pose, velocity)
        share = admitted_share(traits, setpoint, rest_point, velocity, heading, period, margin, reached)
        if share < reached and not self._shield.blind_landing.is_granted:
            gap = (setpoint[0] - rest_point[0], setpoint[1] - rest_point[1], setpoint[2] - rest_point[2])
            self._kept = min(reached, speed_share(traits, gap, velocity, heading, period, margin, reached))
        return min(share, self._coasting.admitted(setpoint, rest_point, velocity))

    def _rest_point(self, setpoint: Vector, sinks: bool) -> Vector:
        """Return the stopping point, m. A drone that `sinks` away from its setpoint makes no horizontal correction."""
        return (setpoint[0], setpoint[1], self.body.rest_point[2]) if sinks else self.body.rest_point

    def command(self, step: ShieldStep, stop: ActiveStop | None, decision: TickDecision) -> VelocityCommand:
        """Return the vehicle's command until the next tick."""
        pose, sensed = self.pose, self._shield.peers.sensed
        share, (x, y, z) = max(step.share, self._kept), step.velocity
        self.velocity = (share * x, share * y, share * z) if share > step.share else self._shield.velocity
        command = STOP if pose is None or (stop is not None and stop.idle) else self._follow(pose, step, stop, decision)
        may_turn = stop is None or stop.hold is ALONE
        if sensed is not None and sensed.glance is not None and pose is not None and may_turn:
            sensed.glance = None if self.gaze.glance(sensed.glance, pose.heading) else sensed.glance
        turned = self.gaze.turned(command)
        self.blocker = None
        command = command if command is STOP else self._allowed(self.monitor.limited(turned))
        self.body.response.command(command)
        self._coasting.update(command, 0.0 if pose is None else pose.heading)
        return command

    def _allowed(self, command: VelocityCommand) -> VelocityCommand:
        """Return what the gate will pass of a rover's command. The monitors must not expect any other motion."""
        rule, teammates = self._shield.filter.body, self._shield.filter.teammates
        if teammates is not None and abs(spatial(command.linear)[0]) > teammates.limit:  # it may still turn
            command = VelocityCommand(command.linear.clip(-teammates.limit, teammates.limit), command.yaw_rate)
        command = self.body.traits.within_wheel_limit(command)
        if rule is None or (rule.shape.is_round and not rule.is_checking):
            return command
        linear = spatial(command.linear)
        share = self._shield.gate.share(linear, command.yaw_rate, self._tick)
        if share < 1.0 and max(abs(linear[0]), abs(command.yaw_rate)) > _HOLDING:
            self.blocker = rule.blocker(linear[0], command.yaw_rate)
        if share:
            return VelocityCommand(share * command.linear, share * command.yaw_rate)
        if not rule.shape.is_round:
            return STOP
        return VelocityCommand(STOP.linear, rule.share(0.0, command.yaw_rate) * command.yaw_rate)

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
        rest_point, speed = (
            self._rest_point(step.start, body.off is not None),
            self._perception.tracking_limit(self.speed),
        )
        velocity = STILL if self._has_coasted else step.velocity
        share = max(step.share, self._kept)
        command = self._track(pose, step.start, rest_point, velocity, share, speed, shield.filter.margin)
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
        traits, gap = (
            self.body.traits,
            (target[0] - rest_point[0], target[1] - rest_point[1], target[2] - rest_point[2]),
        )
        bound = traits.tracking if margin is None else margin.bound
        speed = min(speed, self._shield.command_limit / RESERVE)  # the gate would slow its turn down too
        return tracking_command(traits, pose.heading, gap, velocity, share, bound, speed, self._period + traits.silence)

    def _recover(self, pose: VehiclePose) -> VelocityCommand:
        """Return the command of a vehicle that is away from its setpoint (`JumpRecovery`)."""
        body, recovery, perception = self.body, self.body.recovery, self._perception
        if body.response.delay:
            return body.response.probe
        if not recovery.active or self.monitor.pauses or (recovery.returns and perception.fault is not None):
            return STOP
        if not recovery.returns:
            return VelocityCommand(STOP.linear, recovery.yaw_rate)
        speed = perception.tracking_limit(GENTLE * self._speed)
        command = self._track(pose, self._shield.setpoint, body.rest_point, STILL, 1.0, speed)
        if not perception.has_scanners:
            return command
        forward = spatial(command.linear)[0]
        x, y = forward * math.cos(pose.heading), forward * math.sin(pose.heading)
        result = self._shield.filter.scanned(RobotPlace(*body.rest_point)).along(x, y, 0.0)
        self.gaze.update((x, y, 0.0), result, pose.heading)
        return VelocityCommand(np.array((math.copysign(norm(result.x, result.y), forward), 0.0, 0.0)), command.yaw_rate)
