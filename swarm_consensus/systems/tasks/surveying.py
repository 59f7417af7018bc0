"""One robot's work on its part of a survey: it travels to where the work goes on, and follows the lanes from there.

Progress is what the body has covered, on the lane and at the altitude. A robot that is pushed off its lane returns to
where it left. If it gets no further for some seconds, it aims at points further along the lane, and so passes a small
obstruction. Only the stretch that it has gone around is left out.
"""

from __future__ import annotations

import math

import msgspec
import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.motion.potential import attraction, saturate
from swarm_consensus.robot.guidance.trip import BLOCKED_S
from swarm_consensus.robot.planning.progress_monitor import blocker
from swarm_consensus.robot.plugins.component import Override
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.vehicle import heading_of
from swarm_consensus.systems.tasks.lanes import Lanes
from swarm_consensus.systems.tasks.task import SurveyArea

PASS_S = 3.0  # without progress, beyond the time to turn round, after which it aims further along the lane
_MET_S = 15.0  # for which it waits instead, if a robot that has not failed is near
LEVEL = 0.6  # m from the altitude, within which a drone surveys
_MEETING_S = 8.0  # of travel, within which another robot may get in the way
_GAIN = 2.0  # 1/s, of the approach to the start and the end of a lane
_STEP = 0.3  # m that count as progress
_FAR = 10.0  # m by which a way must grow for the approach to be measured anew
_SMALL = 3.0  # m from where it left the lane, within which a robot without progress has met an obstruction
_WIDEST = 12.0  # m, the longest stretch that is left out for an obstacle
_WALLS = ("obstacle", "fence")
_FACING = 0.2  # rad from the lane's direction, within which a drone begins it


class Trigger(msgspec.Struct, frozen=True):
    """A request to take a picture, with the body's pose then."""

    number: int  # counts along all lanes, so a picture that is taken twice has the same number
    x: float  # m
    y: float
    z: float
    heading: float  # rad, counter-clockwise from east


class LaneFollower:
    """Follows `lanes` from the progress `start`.

    Attributes
    ----------
    progress
        Up to which the lanes are covered.
    on_lane
        Whether the body is covering a lane in this tick.
    blocked
        Why the robot has made no progress in `BLOCKED_S` of trying; else ''.
    triggers
        The camera triggers of this tick.
    """

    def __init__(self, area: SurveyArea, lanes: Lanes, robot: RobotContext, start: int) -> None:
        self._lanes, self._robot, self._vehicle, self._rate = lanes, robot, robot.config.vehicle, robot.config.rate
        self._wanted, self._interval = area.altitude_cm / 100.0, area.trigger_cm / 100.0
        self._tolerance = max(min(area.swath_cm / 800.0, 1.0), 0.5 * self._vehicle.tracking + self._vehicle.offset)
        # The shield keeps a robot further from a wall than the lanes are, if its position is uncertain.
        self._at_wall = max(min(area.swath_cm / 400.0, _SMALL), self._tolerance)
        self._speed = robot.config.roster[robot.config.index].speed
        self._turn_ticks = round(math.pi / self._vehicle.yaw_rate * self._rate)
        self._lengths = np.linalg.norm(lanes.ends[:, 1] - lanes.ends[:, 0], axis=1)
        self.progress, self.on_lane, self.blocked = start, False, ""
        self.triggers: list[Trigger] = []
        self._here = np.zeros(2)  # m, the setpoint
        self._is_steering = self._waits = self._is_alone = self._is_met = False
        self._enter(lanes.lane_at(start))

    def _enter(self, lane: int) -> None:
        """Make a lane the current one. Distances along it count from its start, m."""
        self._lane, self._has_begun, self.on_lane = lane, False, False
        self._done = self._stop = 0.0  # covered; the end of this robot's part
        self._watch = ProgressWatch(_STEP)  # of the way to the lane, less what is covered of it
        self._stalled = 0  # ticks without progress since it last met a robot or aimed further
        self._turning = 0  # ticks of turning at the lane
        self._skip = 0.0  # m, aimed beyond `_done`
        if lane < self._lanes.count:
            self._origin, end = self._lanes.ends[lane]
            self._along = (end - self._origin) / self._lengths[lane]
            self._heading = math.atan2(self._along[1], self._along[0])
            self._first, self._last = self._lanes.marks[lane].tolist()
            self._done = self._distance_at(self.progress)
            if self._interval:
                self._numbered = int((self._lengths[:lane] // self._interval + 1).sum())
                self._next_trigger = math.ceil(self._done / self._interval)

    def _distance_at(self, progress: int) -> float:
        share: float = (progress - self._first) / max(self._last - self._first, 1)
        return float(self._lengths[self._lane]) * min(max(share, 0.0), 1.0)

    @property
    def _altitude(self) -> float:
        return self._robot.geofence.level(self._wanted or self._robot.active_orders.task.altitude)

    def _place(self, distance: float) -> Array:
        """Return the point of the current lane at a distance from its start, (d,) m."""
        x, y = (self._origin + min(distance, self._stop) * self._along).tolist()
        return np.array((x, y, self._altitude)[: self._vehicle.dims])

    def update(self, context: TickContext, end: int, may_go_on: bool) -> None:
        """Measure the progress towards `end`. Unless it `may_go_on`, the robot begins no further lane."""
        was_steering, self._is_steering, self.triggers = self._is_steering, False, []
        self._here = context.reference[:2]
        if self._lane >= self._lanes.count or self._first >= end:
            self.progress = max(self.progress, end)
        self._waits = self.progress >= end or not (may_go_on or self._has_begun)
        if not self._waits:
            self._stop = self._distance_at(end)
        if self._waits or not was_steering or context.odometry is None:
            self.on_lane = False
            return
        tolerance = self._at_wall if any(limit.kind in _WALLS for limit in context.active) else self._tolerance
        self._measure(context.odometry.position, heading_of(context.odometry.orientation), tolerance)
        self._pass_obstructions(context)
        if self._has_begun and self._done >= self._stop:
            self.progress = min(self._last, end)
            if self._last <= end:
                self._enter(self._lane + 1)
            self._waits = self._lane >= self._lanes.count or self.progress >= end or not may_go_on
            self._stop = 0.0 if self._waits else self._distance_at(end)
        elif self.on_lane:
            covered = self._first + int((self._last - self._first) * self._done / self._lengths[self._lane])
            self.progress = max(self.progress, min(covered, end - 1))

    def _measure(self, body: Array, heading: float, within: float) -> None:
        """Advance by what the body has covered, and emit the trigger that is due."""
        (x, y), (u, v) = (body[:2] - self._origin).tolist(), self._along.tolist()
        along, aside, is_drone = x * u + y * v, abs(y * u - x * v), self._vehicle.dims == 3
        tolerance = max(2.0 * self._tolerance, within) if self.on_lane else within
        ahead, slack = along - self._done, tolerance + self._speed * (0.5 if self.on_lane else 1.0 / self._rate)
        is_there = (
            min(tolerance, 0.5 * self._skip) < ahead <= self._skip + slack if self._skip else -slack <= ahead <= slack
        )
        is_there = is_there and aside <= tolerance and not (is_drone and abs(body[2] - self._altitude) > LEVEL)
        if (
            is_there
            and is_drone
            and not self.on_lane
            and abs(math.remainder(heading - self._heading, math.tau)) > _FACING
        ):
            self._turning += 1  # bounded, since a drone with a scanner may have to face elsewhere
            is_there = self._turning > self._turn_ticks
        self.on_lane = is_there
        if not is_there:
            return
        self._has_begun, self._skip = True, 0.0
        self._done = self._stop if along >= self._stop - within else max(self._done, along)
        if self._interval and (due := int(self._done // self._interval)) >= self._next_trigger:
            east, north, up = body.tolist()
            self.triggers, self._next_trigger = [Trigger(self._numbered + due, east, north, up, heading)], due + 1

    def _pass_obstructions(self, context: TickContext) -> None:
        """Count the ticks in which the robot neither advances on the lane nor approaches it, and pass obstructions."""
        here, patience = context.reference[: self._vehicle.dims], round(PASS_S * self._rate) + self._turn_ticks
        watch, self.blocked = self._watch, ""
        watch.elapse(1.0 / self._rate)
        self._stalled = -patience if self._is_met and watch.idle < _MET_S else self._stalled + 1
        if self.on_lane or context.tick % self._rate == 0:
            remaining = (0.0 if self.on_lane else self._way(here)) - self._done
            if watch.approach(remaining):
                self._stalled = min(self._stalled, 0)
            elif remaining > watch.least + _FAR:
                watch.retarget(remaining)
        if watch.idle >= BLOCKED_S:
            cause = blocker(context.active, self._robot.config.names)
            self.blocked = (
                f"no progress on lane {self._lane + 1} for {BLOCKED_S:g} s{', blocked by ' * bool(cause)}{cause}"
            )
        elif self._stalled >= patience and all(limit.kind != "link" for limit in context.active):
            is_near = math.dist(here, self._place(self._done)) < _SMALL + self._skip
            if is_near and self._skip < _WIDEST:
                self._aim(self._skip + _SMALL / 3.0, here)
        for robot in context.neighbours.lost:
            if robot in context.neighbours.placed:
                kept = float(context.neighbours.separation[robot] + context.view.rho[robot])
                self._pass_failed(context.neighbours.positions([robot])[0], kept, here)

    def _pass_failed(self, place: Array, kept: float, here: Array) -> None:
        """Aim past a failed robot at `place`, (3,) m, if the robot would join the lane within `kept` m of it."""
        middle = float((place[:2] - self._origin) @ self._along)
        aside = math.dist((*(self._origin + middle * self._along), self._altitude)[: len(here)], place[: len(here)])
        if aside < kept + _STEP < _WIDEST + _MEETING_S * self._speed:
            half, joins = math.sqrt((kept + 2.0 * _STEP) ** 2 - aside**2), self._done + self._skip
            if middle - half - _STEP < joins < middle + half:
                self._aim(middle + half + self._tolerance - self._done, here)

    def _aim(self, skip: float, here: Array) -> None:
        """Leave out a stretch of the lane, m. If that reaches the end, the lane is finished."""
        self._skip, self._stalled, self.on_lane = skip, 0, False
        if self._done + skip > self._stop + self._tolerance:
            self._done, self._has_begun = self._stop, True
        else:
            self._watch.retarget(self._way(here) - self._done)

    def _way(self, here: Array) -> float:
        """Return the length of the path to where the robot joins the lane, m."""
        goal = self._place(self._done + self._skip)
        way = self._robot.planner.guidance.distance(here, goal)
        return (way if way < math.inf else math.dist(here[:2], goal[:2])) + float(np.abs(here - goal)[2:].sum())

    def override(self, situation: Situation) -> Override:
        """Return the velocity along the lane or towards it."""
        self._is_steering, here = True, situation.position
        is_far = situation.distance > situation.separation + _MEETING_S * self._speed
        self._is_alone = int(is_far.sum()) == situation.count - 1
        self._is_met = bool((situation.distance < 2.0 * situation.separation).any())
        if self._waits:
            return Override(
                PreferredVelocity(saturate(making_way(situation), situation.speed), arrived=True), 0, waits=True
            )
        if self.on_lane:
            goal, lead = self._place(self._stop), max(0.7 * situation.speed, self._tolerance)
            ahead = self._place(float((here[:2] - self._origin) @ self._along) + lead)
        else:
            goal = self._place(self._done + self._skip)
            ahead = situation.beside(self._robot.planner.ahead(here, goal), goal)
        velocity, left = attraction(here, ahead, goal, _GAIN, situation.speed), math.dist(here, goal)
        preferred = PreferredVelocity(velocity, arrived=False, pushing=True, left=left)
        return Override(preferred, 1 + round(10.0 * left), heading=self._heading)

    def route(self) -> Array | None:
        """Return the rest of the lane, or only the robot's target, as `SystemComponent.route`."""
        if self._waits:
            return None
        here, end = self._here, self._place(self._stop)[:2]
        if self.on_lane:  # a whole path costs right of way more time
            beside = self._place(float((here - self._origin) @ self._along))[:2]
            return end[None] if self._is_alone else np.array([here, beside, end])
        # The way back is part of the same trip. On its own it would outrank the robot that this one makes way for.
        joins = self._place(self._done + self._skip)[:2]
        is_near = self._is_met and math.dist(here, joins) < _FAR and self._robot.planner.guidance.sees(here, joins)
        return np.array([here, here, joins, end]) if is_near else joins[None]
