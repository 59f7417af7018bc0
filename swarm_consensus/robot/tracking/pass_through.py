"""Passes a user's velocity command through the safety filter, unchanged unless a constraint is active.

Usually the vehicle tracks the setpoint. Here the setpoint tracks the vehicle's stopping point, as far as the
constraints allow. A command passes if two conditions hold (docs/specification/collisions.md):

1. Every velocity that it gives the stopping point satisfies the constraints, for as long as the vehicle may keep it.
2. The stopping point stays as close to the setpoint as under the tracking controller.

Otherwise a rover slows down along its arc, and the tracking controller takes over a multirotor.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.motion.potential import shortened
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.robot.tracking.following import Traits, VehiclePose, lead
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.vehicle import LEASH
from swarm_consensus.safety.wall_margin import WallMargin
from swarm_consensus.utilities.arrays import Vector, dot, norm, spatial

_LEASH: Final[float] = LEASH
_NOISE: Final = 0.2  # share of the tracking error bound within which the setpoint ignores the stopping point's motion
_LEAD: Final = 0.5  # the same for a setpoint that is ahead, near the speed limit
_SECTOR: Final = 0.35  # rad, largest angle between two headings at which an arc is checked
_STOPPED: Final = 0.25  # share of its command below which a rover has stopped on its arc
_PATIENCE_S: Final = 1.0  # s for which it stays on that arc before it turns, and before it tries the arc again
_GLANCING: Final = 0.5  # cosine of the largest angle by which it turns to get past a constraint
_CLEAR: Final = 0.1  # rad by which it turns farther, so that it leaves the constraint
_NEAR_LIMIT: Final = 0.9  # share of the speed limit
_OUTRUN: Final = 1.3  # speed limits that a stopping point may reach for a moment; found by simulating sudden stops
_TURN_GAIN: Final = 2.5  # 1/s
_SPEED: Final = Limit("speed")
_TRACKING: Final = Limit("tracking")
_SIDES: Final = ("corridor", "obstacle", "fence")  # the kinds of constraint that form a corridor or a passage


class Passed:
    """The vehicle's `command`, and the setpoint's `velocity`, m/s."""

    def __init__(self, command: VelocityCommand, velocity: Vector) -> None:
        self.command = command
        self.velocity = velocity


class PassThrough:
    """One robot's filter for commands. In each tick, call `begin` and then `filtered`.

    Attributes
    ----------
    active
        The constraints that changed the last command.
    is_close
        Set it while a rover is in an approach corridor or a passage. It then has no room to get past what is in its
        way, so it waits on its arc, and turns only to follow the sides.
    """

    def __init__(self, config: AgentConfig, traits: Traits) -> None:
        self._traits = traits
        self._period: float = config.period
        self._ahead: float = config.period + traits.silence  # s for which the vehicle may keep a command
        self._patience: int = round(_PATIENCE_S * config.rate)
        self._stopped = 0  # rises in ticks in which a rover has stopped on its arc, and falls in the others
        self._steers = False
        self._corrects = 0  # ticks for which the tracking controller still corrects the command, at least
        self._tick = -1
        self._constraints = Constraints(2, 0.0)
        self.active: list[Limit] = []
        self.is_close = False
        self._heading = 0.0
        self._speed = 0.0
        self._bound = 0.0
        self._lever = 0.0  # m, from a rover's axle forward to its stopping point
        self._setpoint: Vector = (0.0, 0.0, 0.0)
        self._rest_point: Vector = (0.0, 0.0, 0.0)
        self._velocity: Vector = (0.0, 0.0, 0.0)

    def begin(
        self,
        tick: int,
        pose: VehiclePose,
        setpoint: Vector,
        rest_point: Vector,
        speed: float,
        margin: WallMargin | None,
    ) -> None:
        """Set the setpoint `setpoint` and the stopping point `rest_point`, m, and the speed limit, m/s."""
        traits = self._traits
        if tick != self._tick + 1:
            self._stopped = 0
            self._steers = False
            self._corrects = 0
        self._tick = tick
        self._heading = pose.heading
        self._velocity = pose.velocity
        self._setpoint = setpoint
        self._rest_point = rest_point if traits.flies else (rest_point[0], rest_point[1], setpoint[2])
        self._speed = speed if margin is None else min(speed, margin.speed)
        self._bound = traits.tracking if margin is None else margin.bound
        self._lever = traits.lookahead
        if traits.drive is not None:  # velocity noise must not keep a rover from turning on the spot beside a wall
            x, y = rest_point[0] - pose.position[0], rest_point[1] - pose.position[1]
            ahead = x * math.cos(pose.heading) + y * math.sin(pose.heading)
            self._lever = math.copysign(max(abs(ahead) - _NOISE * self._bound, 0.0), ahead)

    def filtered(self, wanted: VelocityCommand, constraints: Constraints) -> Passed | None:
        """Filter a finite command. Return None if the tracking controller has to follow its velocity instead."""
        self._constraints = constraints
        self.active = []
        forward, left, up = spatial(wanted.linear)
        turn: float = wanted.yaw_rate
        return self._fly(forward, left, up, turn) if self._traits.flies else self._drive(forward, turn)

    def _fly(self, forward: float, left: float, up: float, turn: float) -> Passed | None:
        fastest = self._fastest_command(norm(forward, left, up))
        x, y, z = shortened(forward, left, up, fastest)
        rate = min(max(turn, -self._traits.yaw_rate), self._traits.yaw_rate)
        if self._share(x, y, z, rate) < 1.0:
            return None
        if rate != turn or norm(forward, left, up) > fastest:
            self._note(_SPEED)
        moves = _rotated(x, y, z, self._heading)
        velocity, is_held = self._chase(moves)
        # beside a constraint, the rest of the bound is needed against wind
        if self._needs_correction(moves, velocity, 2.0 * _NOISE if is_held else _LEASH):
            self._note(_TRACKING)
            return None
        return Passed(VelocityCommand(np.array((x, y, z)), rate), velocity)

    def _fastest_command(self, asked: float) -> float:
        """Return the speed that a multirotor may be commanded now, if the user has `asked` for this one; m/s.

        While it accelerates, its stopping point is faster than the command. Near the speed limit the setpoint cannot
        keep up, and a sudden stop is overshot. Either the stopping point keeps that limit, or the overshoot (see
        `following.eased`) fits into the share of the tracking error bound that the leash leaves.
        """
        traits, speed = self._traits, norm(*self._velocity)
        if not traits.trails or speed == 0.0:
            return self._speed
        peak = 2.0 * asked - traits.braking * traits.lag  # m/s, of the stopping point after a step to that command
        if peak <= _OUTRUN * self._speed:
            return self._speed
        within_limit = (self._speed - speed) * traits.lag / (traits.lag + speed / traits.braking)
        within_bound = (1.0 - _LEASH) * traits.tracking * traits.braking / speed
        return min(speed + max(within_limit, within_bound), self._speed)

    def _drive(self, forward: float, turn: float) -> Passed:
        excess = max(norm(forward, self._lever * turn) / self._speed, abs(turn) / self._traits.yaw_rate)
        excess = max(excess, self._traits.wheel_load(forward, turn))
        if excess > 1.0:
            forward, turn = forward / excess, turn / excess
            self._note(_SPEED)
        share = self._arc_share(forward, turn)
        self._stopped = min(self._stopped + 1, self._patience) if share < _STOPPED else max(self._stopped - 1, 0)
        self._steers = self._stopped == self._patience or (self._steers and self._stopped > 0)
        if self._steers and share < 1.0 - _STOPPED and forward != 0.0:
            turn = self._evasive_turn(forward, turn)
            turn *= self._arc_share(0.0, turn)
            forward *= self._arc_share(forward, turn)
            excess = max(norm(forward, self._lever * turn) / self._speed, self._traits.wheel_load(forward, turn))
            share = self._arc_share(forward, turn) / max(excess, 1.0)
        forward, turn = share * forward, share * turn
        moves = _rotated(forward, self._lever * turn, 0.0, self._heading)
        velocity, _ = self._chase(moves)
        command = VelocityCommand(np.array((forward, 0.0, 0.0)), turn)
        if self._needs_correction(moves, velocity, _LEASH) and not (forward == 0.0 and self._is_catching_up()):
            command = self._corrected(forward, turn, velocity)
            if spatial(command.linear)[0] != forward or command.yaw_rate != turn:
                self._note(_TRACKING)
        return Passed(command, velocity)

    def _is_catching_up(self) -> bool:
        """Return whether the setpoint is still between a rover's centre, where it starts, and its look-ahead point."""
        ahead = self._traits.lookahead
        x, y, _ = _rotated(ahead, 0.0, 0.0, self._heading)
        return norm(self._setpoint[0] - self._rest_point[0] + x, self._setpoint[1] - self._rest_point[1] + y) < ahead

    def _evasive_turn(self, forward: float, turn: float) -> float:
        """Return the yaw rate of a rover whose arc is blocked, rad/s: along a constraint that it meets at a slant."""
        x, y, _ = _rotated(forward, 0.0, 0.0, self._heading)
        free = self._constraints.nearest(x, y, 0.0)
        must_wait = self.is_close and any(row.limit.kind not in _SIDES for row in free.rows)
        if must_wait or norm(free.x, free.y) < _GLANCING * abs(forward):
            return turn
        angle = math.atan2(x * free.y - y * free.x, x * free.x + y * free.y)
        if not free.rows:  # only the turn leads into a constraint
            return 0.0
        rate = min(min(_TURN_GAIN, 1.0 / self._ahead) * (abs(angle) + _CLEAR), self._traits.yaw_rate)
        return math.copysign(max(rate, turn if angle > 0.0 else -turn), angle)

    def _corrected(self, forward: float, turn: float, velocity: Vector) -> VelocityCommand:
        """Return the tracking controller's command, on the arc of (`forward`, `turn`) if that leads back."""
        traits, period = self._traits, self._period
        if traits.drive is None:
            return lead(traits, self._setpoint, self._rest_point, velocity, self._heading, self._speed, period)[1]
        x, y = self._setpoint[0] - self._rest_point[0], self._setpoint[1] - self._rest_point[1]
        ahead, aside, _ = _rotated(x, y, 0.0, -self._heading)
        gain = min(traits.gain, 1.0 / self._ahead)
        error = ahead
        if forward * self._lever > 0.0 and self._is_fast((forward, self._lever * turn, 0.0)):
            error -= math.copysign(_NOISE * self._bound, forward)  # let the setpoint lead, so that the correction ends
        speed = _rotated(velocity[0], velocity[1], 0.0, -self._heading)[0] + gain * error
        # The setpoint may be catching up. Change the command only towards the setpoint, and no more than needed.
        speed = max(speed, forward) if error > 0.0 else min(speed, forward)
        most = min(max(abs(forward), gain * abs(ahead)), self._speed)
        speed = min(max(speed, -most), most)
        rate = traits.drive.turn((ahead, aside), (0.0, 0.0), self._bound, gain, self._ahead)
        if rate == 0.0:
            rate = turn * min(max(speed / forward, 0.0), 1.0) if forward != 0.0 else turn
        return VelocityCommand(np.array((speed, 0.0, 0.0)), rate)

    def _arc_share(self, forward: float, turn: float) -> float:
        return self._share(forward, self._lever * turn, 0.0, turn)

    def _share(self, forward: float, left: float, up: float, turn: float) -> float:
        """Return the largest share of a body-frame velocity that satisfies the constraints while the vehicle turns.

        The velocities form a sector. It lies in the convex hull of zero and the samples, which are scaled up for that.
        """
        sweep = min(max(turn * self._ahead, -math.tau), math.tau)
        steps = math.ceil(abs(sweep) / _SECTOR)
        step = sweep / max(steps, 1)
        scale = 1.0 / math.cos(0.5 * step)
        share = 1.0
        limit: Limit | None = None
        for number in range(steps + 1):
            x, y, z = _rotated(scale * forward, scale * left, up, self._heading + number * step)
            allowed = self._constraints.along(share * x, share * y, share * z)
            if allowed.rows:
                share, limit = norm(allowed.x, allowed.y, allowed.z) / norm(x, y, z), allowed.rows[0].limit
        if limit is not None:
            self._note(limit)
        return share

    def _chase(self, moves: Vector) -> tuple[Vector, bool]:
        """Return the setpoint's velocity, m/s, and whether a constraint holds it back.

        The stopping point `moves` at this velocity, m/s. Like the tracking controller, the setpoint closes a small gap
        slowly, and not at all at rest, so that noise stays out of it. It closes a larger gap at once.
        """
        (a, b, c), (p, q, r), (u, v, w), period = self._setpoint, self._rest_point, moves, self._period
        leads = self._is_fast(moves) and dot((a - p, b - q, c - r), moves) > 0.0  # it could not regain that lead
        kept = 1.0 if leads or norm(u, v, w) == 0.0 else max(1.0 - self._traits.gain * period, 0.0)
        most = (_LEAD if leads else _NOISE) * self._bound
        x, y, z = shortened(kept * (a - p), kept * (b - q), kept * (c - r), most)
        u, v, w = u + (x - (a - p)) / period, v + (y - (b - q)) / period, w + (z - (c - r)) / period
        u, v, w = shortened(u, v, w, self._speed)
        result = self._constraints.nearest(u, v, w)
        return (result.x, result.y, result.z), bool(result.rows) or not result.feasible

    def _needs_correction(self, moves: Vector, velocity: Vector, share: float) -> bool:
        """Return whether the stopping point would end the period more than a `share` of the bound from the setpoint.

        A correction lasts until half of that is left. Near the speed limit it lasts until the setpoint leads again:
        otherwise the stopping point would outrun it as the vehicle accelerates, and trigger the next correction.
        """
        (a, b, c), (p, q, r), period = self._setpoint, self._rest_point, self._period
        x, y, z = velocity[0] - moves[0], velocity[1] - moves[1], velocity[2] - moves[2]
        x, y, z = a - p + period * x, b - q + period * y, c - r + period * z
        error, is_fast = norm(x, y, z) / self._bound, self._is_fast(moves)
        if error > share:
            self._corrects = self._patience // 2 if is_fast else 1
        elif self._corrects and not is_fast:
            self._corrects = 1 if error > 0.5 * share else 0
        elif self._corrects and dot((x, y, z), moves) >= 0.0:
            self._corrects -= 1
        return self._corrects > 0

    def _is_fast(self, moves: Vector) -> bool:
        """Return whether a rover is so near its speed limit that the setpoint could not catch up with it."""
        return not self._traits.flies and norm(moves[0], moves[1]) > _NEAR_LIMIT * self._speed

    def _note(self, limit: Limit) -> None:
        if limit not in self.active:
            self.active.append(limit)


def _rotated(x: float, y: float, z: float, angle: float) -> Vector:
    cosine, sine = math.cos(angle), math.sin(angle)
    return cosine * x - sine * y, sine * x + cosine * y, z
