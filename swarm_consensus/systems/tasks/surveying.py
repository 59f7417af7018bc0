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
from swarm_consensus.motion.potential import attraction
from swarm_consensus.robot.planning.progress_monitor import blocker
from swarm_consensus.robot.plugins.component import Override
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.vehicle import heading_of
from swarm_consensus.systems.tasks.lanes import Lanes
from swarm_consensus.systems.tasks.task import Area

BLOCKED_S = 30.0  # without progress, after which a robot reports that it is blocked
PASS_S = 3.0  # without progress, beyond the time to turn round, after which it aims further along the lane
LEVEL = 0.6  # m from the altitude, within which a drone surveys
_GAIN = 2.0  # 1/s, of the approach to the start and the end of a lane
_STEP = 0.3  # m that count as progress
_FAR = 10.0  # m by which a way must grow for the approach to be measured anew
_SMALL = 3.0  # m, the size of an obstruction that is not a robot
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

    def __init__(self, area: Area, lanes: Lanes, robot: RobotContext, start: int) -> None:
        self._lanes, self._robot, self._vehicle, self._rate = lanes, robot, robot.config.vehicle, robot.config.rate
        self._wanted, self._interval = area.altitude_cm / 100.0, area.trigger_cm / 100.0
        self._tolerance = max(min(area.swath_cm / 800.0, 1.0), 0.5 * self._vehicle.tracking + self._vehicle.offset)
        self._speed = robot.config.roster[robot.config.index].speed
        self._turn_ticks = round(math.pi / self._vehicle.yaw_rate * self._rate)
        self._lengths = np.linalg.norm(lanes.ends[:, 1] - lanes.ends[:, 0], axis=1)
        self.progress, self.on_lane, self.blocked = start, False, ""
        self.triggers: list[Trigger] = []
        self._here = np.zeros(2)  # m, the setpoint
        self._is_steering = self._waits = False
        self._enter(lanes.lane_at(start))

    def _enter(self, lane: int) -> None:
        """Make a lane the current one. Distances along it count from its start, m."""
        self._lane, self._has_begun, self.on_lane = lane, False, False
        self._done = self._stop = self._counted = 0.0  # covered; the end of this robot's part; the last progress
        self._idle = self._turning = 0  # ticks of trying without progress, and of turning at the lane
        self._nearest, self._skip = math.inf, 0.0  # m: the shortest way to the lane so far; aimed beyond `_done`
        if lane < self._lanes.count:
            self._origin, end = self._lanes.ends[lane]
            self._along = (end - self._origin) / self._lengths[lane]
            self._heading = math.atan2(self._along[1], self._along[0])
            self._first, self._last = self._lanes.marks[lane].tolist()
            self._done = self._counted = self._distance_at(self.progress)
            if self._interval:
                self._numbered = int((self._lengths[:lane] // self._interval + 1).sum())
                self._next_trigger = math.ceil(self._done / self._interval)

    def _distance_at(self, progress: int) -> float:
        share = (progress - self._first) / max(self._last - self._first, 1)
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
        self._measure(context.odometry.position, heading_of(context.odometry.orientation))
        self._watch(context)
        if self._has_begun and self._done >= self._stop:
            self.progress = min(self._last, end)
            if self._last <= end:
                self._enter(self._lane + 1)
            self._waits = self._lane >= self._lanes.count or self.progress >= end or not may_go_on
            self._stop = 0.0 if self._waits else self._distance_at(end)
        elif self.on_lane:
            covered = self._first + int((self._last - self._first) * self._done / self._lengths[self._lane])
            self.progress = max(self.progress, min(covered, end - 1))

    def _measure(self, body: Array, heading: float) -> None:
        """Advance by what the body has covered, and emit the trigger that is due."""
        (x, y), (u, v), tolerance = (body[:2] - self._origin).tolist(), self._along.tolist(), self._tolerance
        along, aside, is_drone = x * u + y * v, abs(y * u - x * v), self._vehicle.dims == 3
        if self.on_lane:  # the body may have moved on by some ticks, if odometry was missing
            tolerance = 2.0 * tolerance
        ahead, slack = along - self._done, tolerance + self._speed * (0.5 if self.on_lane else 1.0 / self._rate)
        is_there = tolerance < ahead <= self._skip + slack if self._skip else -slack <= ahead <= slack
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
        self._done = self._stop if along >= self._stop - self._tolerance else max(self._done, along)
        if self._interval and (due := int(self._done // self._interval)) >= self._next_trigger:
            east, north, up = body.tolist()
            self.triggers, self._next_trigger = [Trigger(self._numbered + due, east, north, up, heading)], due + 1

    def _watch(self, context: TickContext) -> None:
        """Count the ticks without progress, and aim past an obstruction."""
        self._idle += 1
        here, resume = context.reference[: self._vehicle.dims], self._place(self._done)
        if self._done >= self._counted + _STEP:
            self._counted, self._idle, self._nearest = self._done, 0, 0.0
        elif not self.on_lane and context.tick % self._rate == 0:
            way = self._robot.planner.guidance.distance(here, resume)
            way = (way if way < math.inf else math.dist(here[:2], resume[:2])) + float(np.abs(here - resume)[2:].sum())
            if way < self._nearest - _STEP:
                self._idle, self._nearest, self._skip = 0, way, 0.0
            elif way > self._nearest + _FAR + self._skip:
                self._nearest = way
        patience, self.blocked = round(PASS_S * self._rate) + self._turn_ticks, ""
        if self._idle >= BLOCKED_S * self._rate:
            cause = blocker(context.active, self._robot.config.names)
            self.blocked = (
                f"no progress on lane {self._lane + 1} for {BLOCKED_S:g} s{f', blocked by {cause}' * bool(cause)}"
            )
        elif self._idle and self._idle % patience == 0 and all(limit.kind != "link" for limit in context.active):
            self._pass(context, here, resume)

    def _pass(self, context: TickContext, here: Array, resume: Array) -> None:
        """Aim further along the lane. If an obstruction covers its end, go on to the next."""
        lost = list(context.neighbours.lost)
        kept = (context.neighbours.separation + context.view.rho)[lost] if lost else context.neighbours.separation
        size = max(_SMALL, 2.5 * float(kept.max(initial=0.0)))
        if math.dist(here, resume) > size + self._skip:
            return
        if self._done + self._skip > self._stop + 0.5 * size and self._stop - self._done < size:
            self._done, self._has_begun = self._stop, True
        self._skip, self.on_lane = self._skip + 0.5 * size, False

    def override(self, situation: Situation) -> Override:
        """Return the velocity along the lane or towards it."""
        self._is_steering, here = True, situation.position
        if self._waits:
            return Override(PreferredVelocity(np.zeros_like(here), arrived=True), 0, waits=True)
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
        """Return the rest of the lane, or only the point at which the robot joins it, as `SystemComponent.route`."""
        if self._waits:
            return None
        if not self.on_lane:
            return self._place(self._done + self._skip)[None, :2]
        beside = self._place(float((self._here - self._origin) @ self._along))
        return np.array([self._here, beside[:2], self._place(self._stop)[:2]])
