"""One robot's work on its part of a survey: it travels to where the work goes on, and follows the lanes from there.

Progress is what the body has covered, on the lane and at the altitude. A robot that is pushed off its lane returns to
where it left. If it gets no further for some seconds, it aims at points further along the lane, and so passes a small
obstruction. `LanePass` decides what of the stretch that it has gone around is a gap.
"""

from __future__ import annotations

import math
from functools import partial
from itertools import pairwise

import numpy as np

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.motion.potential import attraction, saturate
from swarm_consensus.robot.intents import Source
from swarm_consensus.robot.planning.progress_monitor import blocker
from swarm_consensus.robot.plugins.component import Override
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.rovers.trip import BLOCKED_S
from swarm_consensus.systems.tasks.model.parts import Part
from swarm_consensus.systems.tasks.model.task import SurveyArea
from swarm_consensus.systems.tasks.surveys.flight.closed_space import ClosedSpace
from swarm_consensus.systems.tasks.surveys.flight.edge_flight import EdgeFlight
from swarm_consensus.systems.tasks.surveys.flight.gaps import Gaps
from swarm_consensus.systems.tasks.surveys.flight.heights import FlightHeight
from swarm_consensus.systems.tasks.surveys.flight.lane_pass import LanePass
from swarm_consensus.systems.tasks.surveys.flight.shutter import Shutter
from swarm_consensus.systems.tasks.surveys.flight.steering import FACING, LaneSteering, LaneStretch
from swarm_consensus.systems.tasks.surveys.planning.lanes import Lanes
from swarm_consensus.systems.tasks.surveys.planning.retakes import OBSTRUCTION
from swarm_consensus.utilities.arrays import Array

PASS_S = 3.0  # without progress, beyond the time to turn round, after which it aims further along the lane
_MET_S = 15.0  # for which it waits instead, if a robot that has not failed is near
_MEETING_S = 8.0  # of travel, within which another robot may get in the way
_GAIN = 2.0  # 1/s, of the approach to the start and the end of a lane
_STEP = 0.3  # m that count as progress
_FAR = 10.0  # m by which a way must grow for the approach to be measured anew
_SMALL = 3.0  # m from where it left the lane, within which a robot without progress has met an obstruction
_WIDEST = 12.0  # m, the longest stretch that is left out for an obstacle
_EDGE = 1.0  # m that a drone with inertia stays outside a lost robot's region
_LOOKS = 4  # ticks between two looks for lost robots on the lane
_PASSING = ("link", "territory")  # constraints that are waited out
_WALLS = ("obstacle", "fence")


class LaneFollower:
    """Follows `lanes` from the start of a `part`. It fires the `shutter`, and adds to the `gaps`.

    Attributes
    ----------
    progress
        Up to which the lanes are covered, or in a gap.
    on_lane
        Whether the body is covering a lane in this tick.
    blocked
        Why the robot has made no progress in `BLOCKED_S` of trying; else ''.
    """

    def __init__(
        self, area: SurveyArea, lanes: Lanes, robot: RobotContext, part: Part, shutter: Shutter, gaps: Gaps
    ) -> None:
        self._lanes = lanes
        self._robot = robot
        self._vehicle = robot.config.vehicle
        self._rate = robot.config.rate
        self._new_pass = partial(LanePass, area, lanes, shutter=shutter, gaps=gaps)
        self._height = FlightHeight(area, robot)
        least = 0.5 * self._vehicle.tracking + self._vehicle.offset
        self._tolerance = max(min(lanes.swath / 8.0, 1.0), lanes.swath / 20.0, least)
        # The shield keeps a robot further from a wall than the lanes are, if its position is uncertain.
        self._at_wall = max(min(lanes.swath / 4.0, _SMALL), self._tolerance)
        self._speed = robot.config.roster[robot.config.index].speed
        self._lane_speed = min(area.speed_cm_s / 100.0 or math.inf, self._speed)
        self._turn_ticks = round(math.pi / self._vehicle.yaw_rate * self._rate)
        self._steering: LaneSteering | None = None
        has_inertia = self._vehicle.dims == 3 and self._vehicle.braking < math.inf
        self._closed = ClosedSpace(robot, _EDGE if has_inertia else 2.0 * _STEP, _WIDEST + _MEETING_S * self._speed)
        if has_inertia:
            self._steering = LaneSteering(robot, lanes, self._height, self._closed, self._tolerance, self._lane_speed)
        self._was_blocked = part.retries >= OBSTRUCTION  # its edge has been photographed, as far as that is possible
        self.progress = part.start
        self.on_lane = False
        self.blocked = ""
        self._here = np.zeros(2)  # m, the setpoint
        self._yaw = 0.0  # rad, the body's heading
        self._following: LaneStretch | None = None  # of the next lane, if this robot goes on to it
        self._waits = False
        self._is_alone = False
        self._is_met = False
        self._enter(lanes.lane_at(part.start))

    def _enter(self, lane: int) -> None:
        """Make a lane the current one. Distances along it count from its start, m."""
        self._lane = lane
        self._has_begun = False
        self.on_lane = False
        self._done = 0.0  # covered
        self._stop = 0.0  # the end of this robot's part
        self._watch = ProgressWatch(_STEP)  # of the way to the lane, less what is covered of it
        self._stalled = 0  # ticks without progress since it last met a robot or aimed further
        self._turning = 0  # ticks of turning at the lane
        self._skip = 0.0  # m, aimed beyond `_done`
        self._open_to = math.inf  # where a lost robot closes the lane ahead
        self._edge: EdgeFlight | None = None  # around a lost robot
        self._beyond = -math.inf  # where the lane is open again after the last lost robot
        if lane < self._lanes.count:
            self._pass = self._new_pass(lane, self.progress)
            self._done = self._pass.distance_at(self.progress)
            if self._steering is not None:
                end = self._lanes.ends[lane, 1]
                self._steering.begin(LaneStretch(self._pass.point(self._done), end, self._pass.along))

    def _place(self, distance: float) -> Array:
        """Return the point of the current lane at a distance from its start, (d,) m."""
        place = self._pass.point(min(distance, self._stop))
        return np.array((*place, self._height.at(place))) if self._vehicle.dims == 3 else place

    def update(self, context: TickContext, end: int, may_go_on: bool) -> None:
        """Measure the progress towards `end`. Unless it `may_go_on`, the robot begins no further lane."""
        self._here = context.reference[:2]
        if self._lane >= self._lanes.count or self._pass.first >= end:
            self.progress = max(self.progress, end)
        self._waits = self.progress >= end or not (may_go_on or self._has_begun)
        if not self._waits:
            self._stop = self._pass.distance_at(end)
        if self._waits or self._robot.intents.driver is not Source.TASK or context.odometry is None:
            self._leave_lane()
            return
        tolerance = self._at_wall if any(limit.kind in _WALLS for limit in context.active) else self._tolerance
        self._yaw = heading_of(context.odometry.orientation)
        if self._edge is not None:
            self._follow_edge(self._edge, context.odometry.position, context.reference)
        else:
            self._measure(context.odometry.position, tolerance)
            self._avoid_obstructions(context)
        if self._has_begun and self._done >= self._stop:
            self.progress = min(self._pass.last, end)
            if self._pass.last <= end:
                self._enter(self._lane + 1)
            self._waits = self._lane >= self._lanes.count or self.progress >= end or not may_go_on
            self._stop = 0.0 if self._waits else self._pass.distance_at(end)
        elif self.on_lane:
            self.progress = max(self.progress, min(self._pass.progress_at(self._done), end - 1))
        goes_on = may_go_on and self._steering is not None and self._open_to > self._stop
        self._following = self._next_stretch(end) if goes_on else None

    def _next_stretch(self, end: int) -> LaneStretch | None:
        lane, lanes = self._lane + 1, self._lanes
        if lane >= lanes.count or lanes.marks[lane, 0] >= end:
            return None
        start, last = lanes.ends[lane]
        return LaneStretch(
            start, last if end >= lanes.marks[lane, 1] else lanes.point(end), (last - start) / lanes.lengths[lane]
        )

    def _leave_lane(self) -> None:
        """Note that the body is not on the lane. If it was, or was about to be, it must come back and start anew."""
        self.on_lane = False
        if self._steering is not None and self._steering.is_lined_up:
            self._steering.start_from_rest()

    def _measure(self, body: Array, within: float) -> None:
        """Advance by what the body has covered, and take the picture that is due."""
        (x, y), (u, v) = (body[:2] - self._pass.origin).tolist(), self._pass.along.tolist()
        along, aside, is_drone = x * u + y * v, abs(y * u - x * v), self._vehicle.dims == 3
        is_continued = self.on_lane or (self._steering is not None and self._steering.is_continued)
        tolerance = max(2.0 * self._tolerance, within) if is_continued else within
        ahead, slack = along - self._done, tolerance + self._speed * (0.5 if self.on_lane else 1.0 / self._rate)
        is_there = (
            min(tolerance, 0.5 * self._skip) < ahead <= self._skip + slack if self._skip else -slack <= ahead <= slack
        )
        is_level = not is_drone or abs(body[2] - self._height.at(body)) <= self._height.tolerance
        is_there = is_there and aside <= tolerance and is_level
        if (
            is_there
            and is_drone
            and not is_continued
            and abs(math.remainder(self._yaw - self._pass.heading, math.tau)) > FACING
        ):
            self._turning += 1  # bounded, since a drone with a scanner may have to face elsewhere
            is_there = self._turning > self._turn_ticks
        if not is_there:
            if self.on_lane or ahead > slack + self._skip:
                self._leave_lane()
            return
        if self._steering is not None and not self._steering.is_lined_up:
            if ahead < -within or self._steering.has_entry:  # it only passes here on the way to the entry
                return
            self._steering.is_lined_up = True
        if self._skip:
            self._pass.leave_out(self._done, min(along, self._stop))
        self.on_lane = True
        self._has_begun = True
        self._skip = 0.0
        self._done = self._stop if along >= self._stop - within else max(self._done, along)
        if along >= self._done - within:  # a flying start begins the lane up to a tick before the body is there
            self._pass.photograph(self._done, body, self._yaw)

    def _avoid_obstructions(self, context: TickContext) -> None:
        """Count the ticks in which the robot neither advances on the lane nor approaches it, and pass obstructions."""
        here, patience = context.reference[: self._vehicle.dims], round(PASS_S * self._rate) + self._turn_ticks
        watch = self._watch
        self.blocked = ""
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
            self.blocked = f"no progress on lane {self._lane + 1} for {BLOCKED_S:g} s"
            if cause:
                self.blocked += f", blocked by {cause}"
        elif self._stalled >= patience and self._steering is not None and self._steering.has_entry:
            if math.hypot(*context.velocity[:2].tolist()) < _STEP:  # else it is on its way to the entry
                self._steering.start_from_rest()
                self._stalled = 0
        elif self._stalled >= patience and all(limit.kind not in _PASSING for limit in context.active):
            is_near = math.dist(here, self._place(self._done)) < _SMALL + self._skip
            if is_near and self._skip < _WIDEST:
                self._aim(self._skip + _SMALL / 3.0, here)
        if (context.neighbours.lost or not self._closed.shape.is_empty) and context.tick % _LOOKS == 0:
            self._avoid_lost(context, here)

    def _avoid_lost(self, context: TickContext, here: Array) -> None:
        """Note where lost robots close the lane. If this robot would join it there, aim past them."""
        self._closed.look(context, here)
        self._open_to = math.inf
        for first, last in self._closed.stretches(self._pass.origin, self._pass.along, self._pass.length):
            needed = self._done + self._skip  # from where the lane is to be flown, m
            if self._pass.interval and not self.on_lane:
                needed = max(needed, min(self._pass.next_picture, self._stop))
            if first - self._tolerance >= needed:
                self._open_to = min(self._open_to, first)
            elif self._done + self._skip < last:
                self._edge = self._edge_flight(first, last)
                self._beyond = last + self._tolerance
                if self._edge is not None:
                    self._leave_lane()
                    return
                self._aim(self._beyond - self._done, here)

    def _edge_flight(self, first: float, last: float) -> EdgeFlight | None:
        """Return the flight that replaces the pictures of a closed stretch of the lane, m, if there are any."""
        if self._steering is None or self._was_blocked:
            return None
        if first < self._beyond or not self._pass.is_due(min(last, self._stop)):
            return None
        way = self._closed.way_around(self._pass.point(first), self._pass.point(last))
        if not self._pass.is_worth_pictures(way):
            return None
        is_free = all(self._steering.is_mapped_free(*leg) for leg in pairwise(way))
        return EdgeFlight(way, self._pass.interval, self._lane_speed) if is_free else None

    def _follow_edge(self, edge: EdgeFlight, body: Array, here: Array) -> None:
        is_level = abs(body[2] - self._height.at(body)) <= self._height.tolerance
        if edge.advance(body[:2], 1.0 / self._rate) and is_level:
            edge.note_picture(body[:2])
            self._pass.photograph_beside(min(self._beyond, self._stop), body, self._yaw)
        if edge.is_over:
            self._edge = None
            self._watch.restart()
            self._aim(self._beyond - self._done, here)

    def _aim(self, skip: float, here: Array) -> None:
        """Leave out a stretch of the lane, m. If no picture or no lane is left beyond that, the lane is finished."""
        self._skip = skip
        self._stalled = 0
        self.on_lane = False
        if self._steering is not None:
            self._steering.start_from_rest()
        lane = self._pass
        has_pictures = not lane.interval or lane.picture_at(self._done + skip) < lane.picture_at(self._stop)
        if self._done + skip > self._stop + self._tolerance or not has_pictures:
            self._pass.leave_out(self._done, self._stop)
            self._done = self._stop
            self._has_begun = True
        else:
            self._watch.retarget(self._way(here) - self._done)

    def _way(self, here: Array) -> float:
        """Return the length of the path to where the robot joins the lane, m."""
        goal = self._place(self._done + self._skip)
        way = self._robot.planner.guidance.distance(here, goal)
        return (way if way < math.inf else math.dist(here[:2], goal[:2])) + float(np.abs(here - goal)[2:].sum())

    def steer(self, situation: Situation) -> Override:
        """Return the velocity along the lane or towards it."""
        here = situation.position
        is_far = situation.distance > situation.separation + _MEETING_S * self._speed
        self._is_alone = int(is_far.sum()) == situation.count - 1
        self._is_met = bool((situation.distance < 2.0 * situation.separation).any())
        if self._waits:
            return Override(
                PreferredVelocity(saturate(making_way(situation), situation.speed), arrived=True), 0, waits=True
            )
        goal = self._place(self._stop if self.on_lane else self._done + self._skip)
        if self._steering is not None and self._edge is not None:
            velocity = self._steering.along_edge(situation, self._edge)
        elif self._steering is not None:
            start, end = self._place(self._done + self._skip), self._place(self._open_to)
            stretch = LaneStretch(start[:2], end[:2], self._pass.along)
            was_lined_up = self._steering.is_lined_up
            velocity = self._steering.velocity(situation, self._yaw, stretch, self._following)
            if self._steering.is_lined_up and not was_lined_up:  # the setpoint may stand at the turn's outermost point
                self._stalled = min(self._stalled, 0)
        elif self.on_lane:
            speed = min(situation.speed, self._lane_speed)
            ahead = self._place(self._pass.distance_to(here) + max(0.7 * speed, self._tolerance))
            velocity = attraction(here, ahead, goal, _GAIN, speed)
        else:
            ahead = situation.beside(self._robot.planner.ahead(here, goal), goal)
            velocity = attraction(here, ahead, goal, _GAIN, situation.speed)
        left = math.dist(here, goal)
        preferred = PreferredVelocity(velocity, arrived=False, pushing=True, left=left)
        return Override(preferred, 1 + round(10.0 * left), heading=(self._edge or self._pass).heading)

    def path(self) -> Array | None:
        """Return the rest of the lane, or only the robot's target, as `Intent.path`."""
        if self._waits:
            return None
        here, end = self._here, self._place(self._stop)[:2]
        if self._edge is not None:
            return self._edge.target(here)[0][None]
        if self.on_lane:  # a whole path costs right of way more time
            beside = self._place(self._pass.distance_to(here))[:2]
            return end[None] if self._is_alone else np.array([here, beside, end])
        # The way back is part of the same trip. On its own it would outrank the robot that this one makes way for.
        joins = self._place(self._done + self._skip)[:2]
        is_near = self._is_met and math.dist(here, joins) < _FAR and self._robot.planner.guidance.sees(here, joins)
        return np.array([here, here, joins, end]) if is_near else joins[None]
