"""Steers a rectangular rover through passages in which it cannot turn. Points are complex numbers, m.

The clearance of its bounding circle leads the rover to the mouth of a passage. There it lines up, and follows the
centre line forwards or backwards, as the preferred velocity says. If the walls stop it, it *shunts*: it follows the
line the other way, which lines it up better, and tries again. The shield checks every command, so none of this is
needed for safety.
"""

from __future__ import annotations

import cmath
import math
from typing import Final

import numpy as np
import shapely

from swarm_consensus.motion.mapping.tiles import Points
from swarm_consensus.motion.planning.centre_line import CentreLine, fitted, gap_ahead
from swarm_consensus.motion.planning.free_space import walls_of
from swarm_consensus.motion.planning.passage import clearances
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import STOP, VelocityCommand
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.rovers.positioning import UnicycleSteering
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.per_site import PerSite
from swarm_consensus.safety.rules.rovers.body.check import SweepCheck
from swarm_consensus.safety.rules.rovers.body.shape import NOISE, STEERING, distances_to

_SPACING: Final = 0.04  # m between points on mapped walls
_NEAR: Final = 0.3  # m beyond the turning clearance, within which the rover looks for a passage
_SCATTER: Final = 0.005  # m by which a gap may seem narrower than it is
_TIGHT: Final = 0.015  # m of its room to steer that the rover does without in a turn on the spot
_STILL: Final = 0.02  # m/s, of a preferred velocity that has no direction
_ALONG: Final = 0.5  # cosine of the largest angle between the preferred velocity and a passage that it leads through
_STRAIGHT: Final = 0.97  # the same for a path that does not bend
_FACING: Final = 0.3  # rad from its course, within which the rover asks for creep mode
_LINED_UP: Final = 0.04  # m from the line
_LOOKAHEAD: Final = 0.35  # m, over which a lateral error is corrected; half of that in front of a passage
_SMOOTHING_S: Final = 0.3  # time constant of the lateral error and of the line
_PATIENCE_S: Final = 2.5  # without progress, after which it shunts
_REVERSAL_S: Final = 0.5  # for which the other direction must be wanted; a course may change with every plan
_PROGRESS: Final = 0.06  # m
_SHUNTS: Final = 3  # in one place, after which it waits there
_RETRY_S: Final = 20.0
# Shares of the speed and of the yaw rate, in the order in which they are tried:
_SLOWER: Final = ((1.0, 1.0), (0.5, 0.5), (0.6, 0.15), (0.2, 0.3), (0.3, 0.0), (0.0, 0.2))  # on a line
_TURNS: Final = ((0.0, 1.0), (0.0, 0.5), (0.0, 0.2), (0.4, 0.05), (0.4, 0.0))  # towards it; driving may make room
_WIDER: Final = ((0.5, 0.8), (0.3, 0.4), (0.3, 0.2), (0.3, 0.08), (0.3, 0.0), (0.0, 0.2))  # away from a wall
_STRAIGHTER: Final = (1.0, 0.3, 0.0)  # shares of the yaw rate, out of a station


class PassagePilot:
    """Call `command` or `limited` in each tick in which the rover may move.

    Attributes
    ----------
    blocker
        What has slowed the last command down, or None.
    """

    def __init__(self, config: AgentConfig, rule: SweepCheck) -> None:
        self._rule = rule
        self._period = config.period
        self._needs = clearances(config)
        self._doubt = config.vehicle.uncertainty + 2.0 * NOISE  # m, by which the map and the scans may disagree
        self._steering = UnicycleSteering(config)
        self._walls = PerSite(config, lambda: _MappedWalls(config, 3.0 * self._needs.turning + _NEAR))
        self._line: CentreLine | None = None
        self._is_entering = False  # the rover has not reached the line's point
        self._sign = 1.0  # the direction along the line in which it wants to go
        self._opposed = 0.0  # s for which the preferred velocity has pointed the other way
        self._gear = 1.0  # -1 if it reverses
        self._left = 0.0  # m from the line, smoothed
        self._mark = complex(math.inf)  # where its front was when it last made progress
        self._idle = 0.0  # s for which it was held since
        self._stuck = complex(math.inf)  # where its last shunt began
        self._shunts = 0
        self._is_shunting = False
        self._pause = 0.0  # s for which it leaves the mouth of a passage to the deadlock resolution
        self.blocker: Limit | None = None

    def limited(self, command: VelocityCommand, pose: VehiclePose) -> VelocityCommand:
        """Return another controller's command, slowed down so that the rover keeps some room to steer."""
        rule, here, speed = self._rule, complex(*pose.position[:2]), float(command.linear[0])
        self._line = None
        self._is_shunting = False
        offsets = (np.concatenate(self._sources(here)) - here) * cmath.rect(1.0, -pose.heading)
        rule.requested = bool((np.abs(offsets[offsets.real * speed > 0.0]) < self._needs.turning + STEERING).any())
        self.blocker = None
        if not rule.creeps:
            return command
        share = rule.speed / max(abs(speed), rule.speed)
        turn = share * min(max(command.yaw_rate, -self._steering.yaw_rate / share), self._steering.yaw_rate / share)
        turn = self._along_station(share * speed, turn, pose.heading)
        ahead = (offsets - 0.1 * share * speed) * cmath.rect(1.0, -0.1 * turn)
        spare = 0.0 if self._gap(ahead) >= self._gap(offsets) else 0.5 * STEERING
        self.blocker = rule.blocker(share * speed, turn, spare)
        kept = 1.0 if self.blocker is None else rule.share(share * speed, turn, spare)
        return VelocityCommand(kept * share * command.linear, kept * turn)

    def _along_station(self, speed: float, turn: float, heading: float) -> float:
        """Return as much of a yaw rate, rad/s, as a rover that leaves can have without swinging into the station."""
        rule = self._rule
        if rule.station is None or not rule.station.is_left_by(heading, speed, 0.0):
            return turn
        return next((each * turn for each in _STRAIGHTER if rule.share(speed, each * turn)), turn)

    def _gap(self, offsets: Points) -> float:
        """Return the distance from the rectangle to points in its frame, m."""
        shape = self._rule.shape
        return float(distances_to((2.0 * shape.half_length, 2.0 * shape.half_width), offsets).min(initial=math.inf))

    def command(self, wanted: complex, pose: VehiclePose, is_crowded: bool) -> VelocityCommand | None:
        """Return the command for a preferred velocity, m/s; None if the tracking controller can follow that.

        `is_crowded`: another robot has constrained the last command.
        """
        rule, here, was_blocked = self._rule, complex(*pose.position[:2]), self.blocker is not None
        self.blocker = None
        self._pause -= self._period
        if abs(wanted) < _STILL:
            self._line = self._line if rule.creeps else None
            return STOP if rule.creeps else None
        sources = self._sources(here)
        walls, way = np.concatenate(sources), wanted / abs(wanted)
        can_turn = not rule.creeps or self._has_room(walls, here)
        self._watch(pose, was_blocked or (self._line is None and not can_turn), is_crowded and can_turn, can_turn)
        self._choose_line(sources, here, way, cmath.rect(1.0, pose.heading), can_turn)
        if self._line is not None:
            return self._follow(self._line, walls, wanted, pose, can_turn)
        return self._leave(walls - here, way, pose.heading, can_turn) if rule.creeps else None

    def _sources(self, here: complex) -> list[Points]:
        floor = self._rule.floor
        return [self._walls().about(here), *([] if floor is None else [floor.returns])]

    def _has_room(self, walls: Points, place: complex) -> bool:
        """Return whether the rectangle can turn at a place."""
        shape = self._rule.shape
        return not (np.abs(walls - place) < shape.radius + self._needs.beside - shape.half_width - _TIGHT).any()

    def _watch(self, pose: VehiclePose, is_blocked: bool, is_crowded: bool, can_turn: bool) -> None:
        """Begin and end shunts, and give a passage up for a while if another robot keeps the rover from it."""
        here = complex(*pose.position[:2])
        front = here + cmath.rect(self._rule.shape.half_length, pose.heading)
        if abs(front - self._mark) > _PROGRESS:
            self._mark = front
            self._idle = 0.0
        self._idle += self._period * (is_blocked or is_crowded or self._is_shunting)
        is_late, away = self._idle > _PATIENCE_S, abs(here - self._stuck)
        if self._is_shunting:
            is_out = can_turn and self._line is None and away > _PROGRESS
            self._is_shunting = not (is_late or is_out) and away < (0.3 + 0.5 * self._shunts) * self._needs.ahead
            self._idle *= self._is_shunting
            if can_turn and not (self._is_shunting or self._is_entering):  # it tries again with its front first
                self._line = None
        elif is_late and is_crowded:
            self._line = None
            self._pause = _PATIENCE_S
            self._idle = 0.0
        elif is_late:
            self._shunts *= away < self._needs.ahead and self._idle < _RETRY_S
            if self._shunts < _SHUNTS:
                self._shunts += 1
                self._stuck = here
                self._is_shunting = True
                self._idle = 0.0

    def _choose_line(self, sources: list[Points], here: complex, way: complex, facing: complex, can_turn: bool) -> None:
        line, walls = self._line, np.concatenate(sources)
        if line is not None:
            line = self._refitted(line, walls, here)
            line = None if self._has_ended(line, walls, here, way, can_turn) else line
        if (
            line is None
            and not self._is_shunting
            and not (self._pause > 0.0 if can_turn else self._is_one_sided(walls, here, self._gear * facing))
        ):
            line = self._entrance(sources, here, way) if can_turn else self._fit(walls, here, facing)
            if line is not None:
                self._is_entering = can_turn
                self._sign = math.copysign(1.0, (way / line.way).real)
                self._left = line.coordinates(here).imag
        self._line = line

    def _has_ended(self, line: CentreLine, walls: Points, here: complex, way: complex, can_turn: bool) -> bool:
        """Return whether the rover has passed a line's passage, or can leave it for another `way`."""
        along, beyond = self._sign * (way / line.way).real, self._sign * line.coordinates(here).real
        is_unwanted = can_turn and along < (0.0 if self._is_entering else _ALONG)
        is_passed = beyond > (0.0 if can_turn or abs(along) < _STRAIGHT else self._needs.ahead)
        if abs(along) < _STRAIGHT and not self._is_entering:  # beside a wall, it needs all the way that is left to turn
            is_passed = is_passed or self._is_one_sided(walls, here, self._sign * line.way)
        return not self._is_shunting and (is_unwanted or is_passed or abs(here - line.point) > 4 * self._needs.turning)

    def _is_one_sided(self, walls: Points, here: complex, way: complex) -> bool:
        """Return whether the rover's leading half has a wall on exactly one side."""
        near = (walls - here) / way
        aside = near.imag[(near.real > 0.0) & (near.real < self._rule.shape.half_length)]
        return len(np.unique(aside[np.abs(aside) < 2.0 * self._needs.turning - self._needs.beside] > 0.0)) == 1

    def _fit(self, walls: Points, point: complex, way: complex) -> CentreLine | None:
        """Return the line of a passage that is too narrow to turn in, and may be wide enough to pass."""
        needs = self._needs
        line = fitted(walls, point, way, needs.turning + 2.0 * STEERING)
        fits = line is not None and 2.0 * needs.beside - self._doubt < line.width < 2.0 * (needs.turning + STEERING)
        return line if fits else None

    def _entrance(self, sources: list[Points], here: complex, way: complex) -> CentreLine | None:
        """Return the line of a passage that begins ahead, if it is wide enough by the map and by the scans."""
        walls, needs = np.concatenate(sources), self._needs
        gap = gap_ahead(walls, here, way, needs.turning + _NEAR)
        line = None if gap is None else self._fit(walls, gap.point, gap.way)
        if line is None or (way / line.way).real < _ALONG:
            return None
        if abs(line.coordinates(here).imag) > needs.turning - needs.beside + 0.5 * _NEAR:
            return None
        for points in sources:
            alone = fitted(points, line.point, line.way, needs.turning)
            if alone is not None and alone.width < 2.0 * needs.beside - _SCATTER:
                return None
        return line

    def _refitted(self, line: CentreLine, walls: Points, here: complex) -> CentreLine:
        """Correct a line, and take its point along with the rover for as long as the passage goes on."""
        along = line.coordinates(here).real + 0.5 * self._sign * self._needs.ahead
        self._is_entering = self._is_entering and along < 0.0
        point = line.point + (along * line.way if self._sign * along > 0.0 and not self._is_entering else 0.0)
        new = self._fit(walls, point, line.way)
        if new is None:
            return line
        share = min(self._period / _SMOOTHING_S, 1.0)
        return CentreLine(point + share * (new.point - point), line.way * (new.way / line.way) ** share)

    def _follow(
        self, line: CentreLine, walls: Points, wanted: complex, pose: VehiclePose, can_turn: bool
    ) -> VelocityCommand:
        rule, here, speed = self._rule, complex(*pose.position[:2]), (wanted / line.way).real
        self._left += self._period * (complex(*pose.velocity[:2]) / line.way).imag
        self._left += min(self._period / _SMOOTHING_S, 1.0) * (line.coordinates(here).imag - self._left)
        is_aside = abs(speed) < _ALONG * abs(wanted) and abs(wanted) > 0.7 * rule.speed
        ahead = self._sign * self._needs.turning * line.way
        beyond = here + ahead, here + 0.5 * ahead + _NEAR * wanted / abs(wanted)
        if is_aside and (self._is_entering or any(self._has_room(walls, place) for place in beyond)):
            speed = self._sign * rule.speed  # the path bends before the rover can
        self._opposed = self._opposed + self._period if speed * self._sign < 0.0 else 0.0
        if 0.0 < self._opposed <= _REVERSAL_S:
            return STOP
        if self._opposed:
            self._opposed = 0.0
            self._sign = -self._sign
            self._is_entering = False
            self._is_shunting = False
        sign = -self._sign if self._is_shunting else self._sign
        lines_up = can_turn and self._is_entering
        lookahead = _LOOKAHEAD * (0.5 if lines_up and abs(self._left) > _LINED_UP else 1.0)
        angle = cmath.phase(line.way) - sign * math.atan2(self._left, lookahead) - pose.heading
        if not lines_up and math.cos(cmath.phase(line.way) - pose.heading) < 0.0:
            angle, sign = angle + math.pi, -sign
        angle = math.remainder(angle, math.tau)
        self._gear = sign
        rule.requested = rule.creeps or abs(angle) < _FACING
        speed = min(rule.speed if self._is_shunting else abs(speed), rule.speed, 0.6 * self._steering.gain * lookahead)
        return self._steered(sign * speed, angle)

    def _leave(self, offsets: Points, way: complex, heading: float, can_turn: bool) -> VelocityCommand:
        """Return the command that takes the rover away from the walls at these `offsets`, to where it can turn."""
        facing, distances = cmath.rect(1.0, heading), np.maximum(np.abs(offsets), 1e-6)
        away = 0j
        if (distances < self._needs.turning + STEERING).any():
            weights = np.exp((distances.min() - distances) / STEERING)
            away = -complex(np.average(offsets / distances, weights=weights))
        aim = (away + (0.7 if can_turn else 0.2) * way) / facing
        if self._gear * aim.real < (0.0 if can_turn else -_ALONG):
            self._gear = -self._gear
        sign = -self._gear if self._is_shunting else self._gear
        angle, speed = math.atan2(sign * aim.imag, abs(aim.real)), sign * self._rule.speed
        if can_turn and not self._is_shunting:
            return self._steered(speed, angle)
        turn = self._steering.gain * min(max(angle, -_FACING), _FACING)
        return self._allowed([(drives * speed, turns * turn) for drives, turns in _WIDER])

    def _steered(self, speed: float, angle: float) -> VelocityCommand:
        """Return a command that the shield allows, for a forward speed, m/s, and a heading error, rad."""
        first = self._steering.command(math.copysign(math.inf, speed), angle, abs(speed))
        forward, turn = float(first.linear[0]), first.yaw_rate
        if forward:
            return self._allowed([(drives * forward, turns * turn) for drives, turns in _SLOWER])
        return self._allowed([(drives * speed, turns * turn) for drives, turns in _TURNS])

    def _allowed(self, options: list[tuple[float, float]]) -> VelocityCommand:
        """Return the first of the commands, in m/s and rad/s, that the shield allows."""
        for forward, turn in options:
            blocker = self._rule.blocker(forward, turn)
            if blocker is None:
                return VelocityCommand(np.array((forward, 0.0, 0.0)), turn)
            self.blocker = blocker
        return STOP


class _MappedWalls:
    """Points on the mapped walls and the geofence, up to at least `radius` from a rover, m."""

    def __init__(self, config: AgentConfig, radius: float) -> None:
        walls = walls_of([wall.polygon for wall in config.obstacles], config.fence)
        self._outline = shapely.Polygon(config.fence).difference(walls).boundary
        self._radius = radius
        self._centre = complex(math.inf)
        self._points: Points = np.zeros(0, dtype=complex)

    def about(self, here: complex) -> Points:
        if abs(here - self._centre) > 1.0:
            x, y, half = here.real, here.imag, self._radius + 1.0
            lines = shapely.clip_by_rect(self._outline, x - half, y - half, x + half, y + half)
            self._points = shapely.get_coordinates(shapely.segmentize(lines, _SPACING)) @ np.array((1.0, 1.0j))
            self._centre = here
        return self._points
