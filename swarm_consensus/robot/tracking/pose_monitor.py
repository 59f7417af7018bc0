"""Monitors that a vehicle's pose agrees with its commands.

A frozen pose, stalled or slipping wheels and a heading that is the wrong way round look alike: the commands add up to
a distance that the pose does not show. That distance has one budget, in multiples of the tracking error bound::

    FOLLOWS --2 bounds--> PAUSES --4 s--> RETRIES --1 bound--> GIVEN_UP --an order to move--> FOLLOWS

A response of the pose leads back from PAUSES and RETRIES. A multirotor whose pose repeats exactly does not retry.
A pose that repeats exactly uses the budget twice as fast (`unanswered`), and four times as fast in flight.

Swapped bodies, a body at the origin and a flipped heading begin with a jump (`pose_jumps`), which stops the vehicle at
once.
"""

from __future__ import annotations

import math
from enum import IntEnum
from typing import Final

import numpy as np

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S, Off, carried_off
from swarm_consensus.robot.tracking.pose_jumps import PoseJumps, wrapped
from swarm_consensus.robot.tracking.unanswered import FOLLOWS, UnansweredDistance
from swarm_consensus.safety.shield import Shield
from swarm_consensus.safety.vehicle import LEASH
from swarm_consensus.utilities.arrays import Vector, norm, spatial

PAUSE_S: Final = 4.0  # between the first attempt and the retry
GENTLE: Final = 0.4  # share of the speed limit for the retry, and for the return to the setpoint after a jump
_ATTEMPT: Final = 2.0  # tracking error bounds, like the next four
_RETRY: Final = 1.0
_HOLDING: Final = 1.5  # for commands that may be within a base's dead band
_RESPONSE: Final = 0.25  # beyond the dead zone, by which a blocked vehicle shows that it moves
_PULL: Final = 1.5  # smallest backward step of the pose that counts as a correction
_LEAST_SPEED: Final = 0.05  # m/s; slower commands may be within a base's dead band
_LEAST_TURN: Final = 0.3  # rad/s, likewise
_STRAIGHT: Final = 0.8  # cosine of the largest angle between a correction and the backward direction
_FADES: Final = 0.9  # per new pose, of the longest recent interval between two


class BudgetStage(IntEnum):
    FOLLOWS = 0
    PAUSES = 1
    RETRIES = 2
    GIVEN_UP = 3


class _PullBacks:
    """Detects wheels that slip under a localiser which corrects in steps: it pulls the pose back to one place twice.

    Between two corrections the pose follows the commands, and the first cannot be told from a jump.
    """

    def __init__(self, least: float) -> None:
        self._least = least  # m
        self._place: Vector | None = None  # m, after the last correction
        self._asked = 0.0  # m, since then

    def slip(self, position: Vector, asked: float, forward: float, step: float) -> float:
        """Take one period's commanded and measured motion, m. Return the size of a second correction, or 0."""
        self._asked += asked
        if forward * asked >= 0.0 or abs(forward) <= max(self._least, _STRAIGHT * step):
            return 0.0
        place, commanded = self._place, abs(self._asked)
        self._place = position
        self._asked = 0.0
        if place is None or commanded <= self._least:
            return 0.0
        covered = math.hypot(position[0] - place[0], position[1] - place[1])
        return step if covered < 2.0 * FOLLOWS * commanded else 0.0


class PoseMonitor:
    """In each tick, call `resume`, `jumps.update`, and `compare` or `suspend`.

    Then pass the tracking controller's command through `limited`, and tell `command` what the gate has let through.
    """

    def __init__(self, config: AgentConfig, shield: Shield) -> None:
        vehicle, speed = config.vehicle, config.roster[config.index].speed
        self._config = config
        self._period: float = config.period
        self._flies: bool = vehicle.dims == 3
        self._bound: float = vehicle.tracking
        self._rim: float = vehicle.radius  # m; a turn counts as the motion of the rim
        # m/s; a vehicle that does not move holds its setpoint back, which limits the command
        stalled = vehicle.gain * LEASH * min(vehicle.tracking, vehicle.creep_reach)
        self._least_speed: float = 0.5 * stalled if self._flies else min(_LEAST_SPEED, 0.5 * stalled, GENTLE * speed)
        self._least_turn: float = min(_LEAST_TURN, 0.5 * vehicle.yaw_rate)
        self.jumps = PoseJumps(config, shield)
        self._travel = UnansweredDistance(vehicle, config.period, vehicle.uncertainty)
        self._turn = UnansweredDistance(vehicle, config.period)
        self._pulls = _PullBacks(_PULL * vehicle.tracking + vehicle.uncertainty)
        self._last: VehiclePose | None = None
        self._last_tick = 0
        self._linear: Vector = (0.0, 0.0, 0.0)  # m/s, the last command, heading frame
        self._yaw_rate = 0.0  # rad/s
        self._repeats = 0  # ticks for which the pose has repeated exactly
        self._interval: float = DEADMAN_S  # s, the longest recent one between two different poses
        self._rests = False  # the vehicle has ignored slow commands, so it gets none
        self._since = 0  # tick at which the stage began
        self._shown = 0.0  # m, response since the vehicle was blocked
        self._needed = 0.0  # m, of that response
        self.stage = BudgetStage.FOLLOWS

    @property
    def is_blocked(self) -> bool:
        """Whether the vehicle has not followed its commands, and has not moved since."""
        return self.stage is not BudgetStage.FOLLOWS

    @property
    def pauses(self) -> bool:
        return self.stage is BudgetStage.PAUSES

    @property
    def has_given_up(self) -> bool:
        return self.stage is BudgetStage.GIVEN_UP

    @property
    def waits(self) -> bool:
        """Whether the pose cannot be believed, so that the vehicle gets no command and its setpoint stays."""
        return self.stage is BudgetStage.GIVEN_UP or self.jumps.is_in_doubt

    @property
    def unseen(self) -> float:
        """How far the vehicle may have moved without its pose, m."""
        if not self.is_blocked:
            return 0.0
        return (_ATTEMPT if self.pauses else _ATTEMPT + _RETRY) * self._bound

    def off(self, away: float) -> Off | None:
        """Return why a vehicle that is `away` m from its segment must stop, or None."""
        if self.jumps.is_in_doubt:
            return Off(f"{self.jumps.description}: correct its localisation, or order resume if it is right")
        if self.stage is BudgetStage.GIVEN_UP:
            repair = "check its localisation" if self._flies else "check its localisation and its wheels"
            return Off(f"its pose does not follow its commands: {repair}, and order resume")
        if self.jumps.has_jumped:
            return Off(f"odometry jumped by {away:.1f} m: stopped until the setpoint is back at the vehicle", True)
        return carried_off(away, self._config)

    def limited(self, command: VelocityCommand) -> VelocityCommand:
        """Return zero for a slow command that a rover has ignored before: a frozen pose would let it creep on."""
        if self._rests and self._is_slow(spatial(command.linear)[0], command.yaw_rate):
            return VelocityCommand(np.zeros(3), 0.0)
        return command

    def command(self, command: VelocityCommand) -> None:
        """Note the command for the coming period."""
        self._linear = spatial(command.linear)
        self._yaw_rate = command.yaw_rate
        self.jumps.note_turn(command.yaw_rate)

    def resume(self, resumed: int) -> None:
        """Take the tick at which the last order to move took effect. It ends only the stops that began before it."""
        if resumed > self.jumps.since:
            self.jumps.believe_pose()
        if self.stage is BudgetStage.GIVEN_UP and resumed > self._since:
            self._enter(BudgetStage.FOLLOWS, resumed)

    def compare(self, tick: int, pose: VehiclePose | None, is_low: bool) -> None:
        """Compare a pose with the last command. A multirotor that `is_low` may stand on the ground."""
        last = self._last
        if self.jumps.is_in_doubt:  # the vehicle gets no command, and a jump is no response that renews the budget
            self._last = None
            return
        if pose is None or self.stage is BudgetStage.GIVEN_UP:
            return
        periods = tick - self._last_tick
        self._last = pose
        self._last_tick = tick
        if last is None:
            return
        is_frozen = pose.position == last.position and pose.heading == last.heading
        self._time_repeats(is_frozen)
        if self._flies:
            self._add_flight(pose, last, is_frozen, is_low)
            self._advance(tick, self._travel.response, 0.0)
        else:
            slip = self._add_drive(pose, last, is_frozen, periods)
            is_turn = self._turn.distance > self._travel.distance
            self._advance(tick, self._turn.response if is_turn else self._travel.response, slip)

    def suspend(self, tick: int) -> None:
        """Call this instead of `compare` while the vehicle is not expected to follow its commands."""
        self._last = None
        if self.stage is not BudgetStage.GIVEN_UP:
            self._enter(BudgetStage.FOLLOWS, tick)

    def _time_repeats(self, is_frozen: bool) -> None:
        if is_frozen:
            self._repeats += 1
        else:
            self._interval = min(max(self._repeats * self._period, _FADES * self._interval), DEADMAN_S)
            self._repeats = 0

    def _add_flight(self, pose: VehiclePose, last: VehiclePose, is_frozen: bool, is_low: bool) -> None:
        """A slow command counts only on a frozen pose: it may hold the multirotor against a bias of its autopilot."""
        forward, left, up = self._linear
        up = max(up, 0.0) if is_low else up
        cosine, sine = math.cos(last.heading), math.sin(last.heading)
        command = (cosine * forward - sine * left, sine * forward + cosine * left, up)
        (x, y, z), (u, v, w) = pose.position, last.position
        counts = is_frozen or norm(forward, left, up) >= self._least_speed
        self._travel.add(command, (x - u, y - v, z - w), is_frozen, counts)

    def _add_drive(self, pose: VehiclePose, last: VehiclePose, is_frozen: bool, periods: int) -> float:
        """Return the size of a correction that shows slipping wheels, m, or 0. The poses are `periods` apart."""
        speed = self._linear[0]
        x = pose.position[0] - last.position[0]
        y = pose.position[1] - last.position[1]
        forward = x * math.cos(pose.heading) + y * math.sin(pose.heading)
        turned = wrapped(pose.heading - last.heading)
        if periods > 1:
            self._travel.catch_up(speed, forward, periods)
            self._turn.catch_up(self._yaw_rate, turned * self._rim, periods)
        self._travel.add((speed, 0.0, 0.0), (forward, 0.0, 0.0), is_frozen)
        self._turn.add((self._yaw_rate * self._rim, 0.0, 0.0), (turned * self._rim, 0.0, 0.0), is_frozen)
        if self._travel.response > 0.0:  # a steady yaw rate may only make up for unequal wheels
            self._turn.forgive()
        if self._travel.response > 0.0 or self._turn.response > 0.0:
            self._rests = False
        return self._pulls.slip(pose.position, speed * self._period, forward, math.hypot(x, y))

    def _is_slow(self, speed: float, yaw_rate: float) -> bool:
        return abs(speed) < self._least_speed and abs(yaw_rate) < self._least_turn

    def _advance(self, tick: int, response: float, slip: float) -> None:
        """Advance the stage by this tick's response and by the size of a correction that shows slip, m."""
        unanswered = max(self._travel.distance, self._turn.distance) / self._bound
        is_slow = not self._flies and self._is_slow(self._linear[0], self._yaw_rate)
        if self.stage is not BudgetStage.FOLLOWS:
            self._shown += response
            if self._shown > self._needed:
                self._enter(BudgetStage.FOLLOWS, tick)
                return
        if self.stage is BudgetStage.PAUSES:
            if (tick - self._since) * self._period >= PAUSE_S:
                is_lost = self._flies and self._repeats > 0  # a gust may have held a multirotor whose pose is alive
                self._enter(BudgetStage.GIVEN_UP if is_lost else BudgetStage.RETRIES, tick)
        elif is_slow and not self._rests and not slip and self.stage is BudgetStage.FOLLOWS:
            if unanswered > _HOLDING:
                self._rests = True
                self._enter(BudgetStage.FOLLOWS, tick)
        elif slip or (unanswered > (_RETRY if self.is_blocked else _ATTEMPT) and not self._awaits_pose):
            self._shown = 0.0
            self._needed = max(_RESPONSE * self._bound, 2.0 * slip)
            self._since = tick
            self.stage = BudgetStage.GIVEN_UP if self.is_blocked else BudgetStage.PAUSES

    @property
    def _awaits_pose(self) -> bool:
        """Whether the pose repeats, but for no longer than odometry at its rate may."""
        return 0 < self._repeats * self._period <= min(2.0 * self._interval, DEADMAN_S)

    def _enter(self, stage: BudgetStage, tick: int) -> None:
        self.stage = stage
        self._since = tick
        self._travel.forgive()
        self._turn.forgive()
