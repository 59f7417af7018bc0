"""The preferred velocity of a surveying drone with inertia. Its setpoint may be up to one lane ahead of its body."""

from __future__ import annotations

import math
from dataclasses import dataclass
from itertools import pairwise

import numpy as np

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.motion.potential import saturate
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.vehicle import CLIMB, SINK
from swarm_consensus.systems.tasks.surveys.flight.closed_space import ClosedSpace
from swarm_consensus.systems.tasks.surveys.flight.edge_flight import SLOWER, EdgeFlight
from swarm_consensus.systems.tasks.surveys.flight.heights import FlightHeight
from swarm_consensus.systems.tasks.surveys.planning.lanes import Lanes
from swarm_consensus.systems.tasks.surveys.planning.turns import LaneEntry, Turns
from swarm_consensus.utilities.arrays import Array

FACING = 0.2  # rad from the lane's direction, within which a drone begins it
_YAW = 0.5  # share of its yaw rate with which a drone turns to face a lane
_AHEAD_S = (0.0, 1.0, 2.0)  # of travel, between which the slope of a lane is measured
_TOUCHES = 0.05  # m between two lanes that are parts of one line


@dataclass(frozen=True, slots=True)
class LaneStretch:
    """The part of a lane that is left to this robot: from `start` in the direction `along` to `end`, each (2,) m."""

    start: Array
    end: Array
    along: Array

    @property
    def heading(self) -> float:
        return math.atan2(self.along[1], self.along[0])


class LaneSteering:
    """`tolerance` is how far the body may be beside a lane, m, and `speed` the limit on lanes, m/s.

    Attributes
    ----------
    is_lined_up
        The setpoint has turned onto the body's lane, or has left it at its end.
    is_continued
        The body's lane begins where its last one has ended.
    """

    def __init__(
        self,
        robot: RobotContext,
        lanes: Lanes,
        height: FlightHeight,
        closed: ClosedSpace,
        tolerance: float,
        speed: float,
    ) -> None:
        self._closed = closed
        self._lanes = lanes
        self._planner = robot.planner
        self._height = height
        self._tolerance = tolerance
        self._speed = speed
        self._yaw_rate = _YAW * robot.config.vehicle.yaw_rate
        self._turns = Turns(robot.config.vehicle, robot.config.period, self._is_free)
        self._radius = self._turns.radius(lanes.swath, speed)
        self._fence = robot.geofence
        self._entry: LaneEntry | None = None  # of the body's lane; None: the drone begins it from rest
        self._onward: tuple[float, LaneEntry | None] | None = None  # the run-out, m, and the entry of the next lane
        self._has_left = False  # the setpoint is beyond the end of the body's lane
        self._has_joined = False  # it has turned onto the next one
        self.is_lined_up = False
        self.is_continued = False

    def _is_free(self, start: Array, end: Array) -> bool:
        return self.is_mapped_free(start, end) and self._closed.is_free(start, end)

    def is_mapped_free(self, start: Array, end: Array) -> bool:
        """Return whether the straight way between two points, (2,) m, is inside the fence and clear of obstacles."""
        (x, y), (u, v) = start.tolist(), end.tolist()
        is_inside = self._lanes.is_free(start, end) and self._fence.enclosure.holds(x, y, u, v)
        return bool(is_inside and self._planner.guidance.sees(start, end))

    @property
    def has_entry(self) -> bool:
        """Whether the drone makes a flying start on the body's lane."""
        return self._entry is not None

    def begin(self, stretch: LaneStretch) -> None:
        """Go on to the next lane, with a flying start if there is room for it."""
        entry = None if self._onward is None else self._onward[1]
        # at a bend, the body may be near enough to the end before the setpoint has passed it
        if self._has_left or (entry is not None and entry.lead == math.inf):
            self._entry = entry
            self.is_lined_up = self._has_joined
        else:
            self._entry = self._turns.entry(stretch.start, stretch.along, self._radius)
            self.is_lined_up = False
        self.is_continued = self._entry is not None and self._entry.lead == math.inf
        self._onward = None
        self._has_left = False
        self._has_joined = False

    def start_from_rest(self) -> None:
        """Give up the flying start, because the body has missed the lane or was pushed off it."""
        self._entry = None
        self._onward = None
        self.is_lined_up = False
        self.is_continued = False
        self._has_left = False
        self._has_joined = False

    def velocity(self, situation: Situation, yaw: float, stretch: LaneStretch, following: LaneStretch | None) -> Array:
        """Return the preferred velocity, (3,) m/s. `yaw` is the body's heading, rad."""
        here = situation.position[:2]
        self.is_lined_up = self.is_lined_up or self._may_join(situation, yaw, stretch, self._entry)
        if not self.is_lined_up:
            return self._approach(situation, stretch.start if self._entry is None else self._entry.place)
        if following is None:
            self._onward = None
            self._has_left = False
            self._has_joined = False
            return self._follow(situation, stretch, 0.0)
        run_out, entry = self._onward = self._onward or self._turn(stretch, following)
        self._has_left = self._has_left or (run_out > 0.0 and float((here - stretch.end) @ stretch.along) >= 0.0)
        if not self._has_left:
            return self._follow(situation, stretch, run_out)
        self._has_joined = self._has_joined or self._may_join(situation, yaw, following, entry)
        if self._has_joined:
            return self._follow(situation, following, 0.0)
        return self._approach(situation, following.start if entry is None else entry.place)

    def along_edge(self, situation: Situation, edge: EdgeFlight) -> Array:
        """Return the preferred velocity on a flight around a lost robot, (3,) m/s."""
        here = situation.position[:2]
        target, rest = edge.target(here)
        if not edge.has_begun:
            return self._approach(situation, target)
        distance = math.dist(here, target)
        speed = min(self._turns.stopping_speed(distance + rest), SLOWER * self._speed, situation.speed)
        return self._with_climb(situation, (target - here) * (speed / max(distance, 1e-9)), 0.0)

    def _turn(self, stretch: LaneStretch, following: LaneStretch) -> tuple[float, LaneEntry | None]:
        if math.dist(stretch.end, following.start) < _TOUCHES:
            return self._turns.bend(stretch.along, following.along, self._tolerance), LaneEntry(
                following.start, math.inf
            )
        entry = self._turns.entry(following.start, following.along, self._radius)
        return self._turns.run_out(stretch.end, stretch.along, self._radius), entry

    def _may_join(self, situation: Situation, yaw: float, stretch: LaneStretch, entry: LaneEntry | None) -> bool:
        """Return whether the setpoint is near enough to an entry, and the drone will be level and face the lane."""
        if entry is None or entry.lead == math.inf:
            return entry is not None
        offset = entry.place - situation.position[:2]
        outward = max(-float(offset @ stretch.along), 0.0)  # it would begin the turn that far inside the entry
        if math.hypot(*offset.tolist()) + outward > entry.lead:
            return False
        askew = abs(math.remainder(yaw - stretch.heading, math.tau))
        climb = abs(self._height.at(situation.position) - float(situation.position[2]))
        return askew <= FACING + self._yaw_rate * self._turns.duration(entry.lead) and climb <= 0.5 * entry.lead

    def _approach(self, situation: Situation, place: Array) -> Array:
        here = situation.position
        goal = np.array((*place, self._height.at(place)))
        ahead = situation.beside(self._planner.ahead(here, goal), goal)
        if math.dist(ahead[:2], place) < _TOUCHES:
            level = self._turns.towards(place - here[:2], situation.speed)
        else:  # the path has a corner, at which it must not be fast either
            way = ahead[:2] - here[:2]
            distance = math.hypot(*way.tolist())
            rest = min(math.dist(ahead[:2], place), self._radius)
            level = way * (min(self._turns.stopping_speed(distance + rest), situation.speed) / max(distance, 1e-9))
        return self._with_climb(situation, level, max(float(ahead[2]) - float(goal[2]), 0.0))

    def _follow(self, situation: Situation, stretch: LaneStretch, run_out: float) -> Array:
        offset = stretch.end + run_out * stretch.along - situation.position[:2]
        speed = self._speed_on_slope(situation.position[:2], stretch.along, min(self._speed, situation.speed))
        return self._with_climb(situation, self._turns.along(offset, stretch.along, situation.velocity[:2], speed), 0.0)

    def _speed_on_slope(self, here: Array, along: Array, speed: float) -> float:
        """Reduce a speed, m/s, until the drone can climb and sink as fast as the ground ahead."""
        speed = self._height.speed_below_ceiling(here, along, speed)
        heights = [self._height.at(here + time * speed * along) for time in _AHEAD_S]
        return speed / max(1.0, *[max((b - a) / CLIMB, (a - b) / SINK) for a, b in pairwise(heights)])

    def _with_climb(self, situation: Situation, level: Array, above: float) -> Array:
        """Add the climb to the lanes' height, and `above` it, m, where the path leads over an obstacle."""
        here, height = situation.position, self._height.at(situation.position)
        rise = height + above - float(here[2])
        climb = math.copysign(min(self._turns.stopping_speed(abs(rise)), situation.speed), rise)
        slope = self._height.at(here[:2] + level) - height  # m/s, of the ground over the next second
        return saturate(np.array((*level, min(max(climb + slope, -SINK), CLIMB))), situation.speed)
