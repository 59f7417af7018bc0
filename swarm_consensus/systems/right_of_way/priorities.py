"""Prioritised planning with priority inheritance, as one robot carries it out.

The robot takes the shortest path if that conflicts with no robot of higher priority. Otherwise it searches for the
fastest trajectory that does not, which may wait, take a detour, back out or step aside. If a robot is in another's
path and has no such trajectory, it *escapes*: it inherits the other's priority until it is off that path. Its way
out may lead through other robots, which must yield in turn. One that cannot escapes in the opposite direction. That is
the signal to backtrack: the first robot then prefers a way out that does not lead through it.

The scheme follows M. Cap et al., "Prioritized planning algorithms for trajectory coordination of multiple mobile
robots", 2015, and the inheritance K. Okumura et al., "Priority inheritance with backtracking", 2022.
"""

from __future__ import annotations

import math
from typing import Any, Final

import numpy as np

from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.systems.right_of_way.messages import FIXED, PARKED, MotionPlan
from swarm_consensus.systems.right_of_way.plan_field import PlanField
from swarm_consensus.systems.right_of_way.radio_coverage import RadioCoverage
from swarm_consensus.systems.right_of_way.ranking import TARGET_RADIUS, RankedTrip
from swarm_consensus.systems.right_of_way.reservations import NOBODY, Disc, Reservations
from swarm_consensus.systems.right_of_way.roadmap import DistanceField, Roadmap, Vertex, tiles_of
from swarm_consensus.systems.right_of_way.search import Found, Search
from swarm_consensus.systems.right_of_way.sensed_roadmap import SensedRoadmap
from swarm_consensus.systems.right_of_way.slow_zones import slowed
from swarm_consensus.systems.right_of_way.trajectory import Trajectory, delayed, position_at, resumed, timed
from swarm_consensus.utilities.work import Work

MARGIN: Final = 0.15  # m, planned beyond the minimum separation, since states are stale and the filter brakes early
HORIZON: Final = 60.0  # m, the longest trajectory
_STAGE: Final = 15.0  # m by which the end of a long trip's trajectory advances at a time
_BESIDE: Final = 0.08  # m, planned beyond the minimum separation from a robot that does not move
_TOLL: Final = 12.0  # s per metre through a robot that would have to make way
_BACKTRACK: Final = 60.0  # s per metre, added to that toll whenever the robot pushes back with an escape
_TRAPPED: Final = 2  # times that one robot must push back until any refuge will do
_KEPT: Final = 2.0  # s after which a trajectory without conflicts is planned again
_WORTH: Final = 4.0  # s that squeezing past an oncoming robot must save
_BARGAIN: Final = 3.0  # s between attempts to go ahead of another robot
_GAIN: Final = 3.0  # s that this must save in all
_ESCAPE: Final = 30.0  # s, the longest escape
_PINNED: Final = 3.0  # s after which a robot that cannot avoid an escaping one escapes in turn
_BEHIND: Final = 0.06  # m by which a robot at rest must lag behind its plan to count as blocked
_CLEAR: Final = 0.7  # share of the clearance that a course must keep; the filter slides the robot along the rest
_REMAPPED: Final = 5.0  # s after which the roadmap follows a change of the sensed obstacles that blocks no course


class Other:
    """Another robot at (x, y), from which this one must keep `apart`, m, and `margin` more while it moves.

    Two rovers that pass each other slowly need only `closest`, m.
    """

    def __init__(
        self, robot: int, x: float, y: float, apart: float, margin: float, plan: MotionPlan | None, stands: bool
    ) -> None:
        self.robot = robot
        self.x = x
        self.y = y
        self.apart = apart
        self.margin = margin
        self.plan = plan
        self.stands = stands
        self.closest = apart
        self.is_alike = False  # it has this robot's size

    @staticmethod
    def fixed(robot: int, x: float, y: float, apart: float) -> Other:
        """Return something that does not move: a lost robot or a closed area."""
        return Other(robot, x, y, apart, 0.0, MotionPlan(FIXED, [(0.0, x, y)], True, (x, y)), True)


class _Escape:
    def __init__(self, rank: int, until: float, paths: dict[int, Trajectory]) -> None:
        self.rank = rank
        self.until = until
        self.paths = paths  # of the robots that it makes way for, as they were when it began


class PrioritisedPlanner:
    """The planner of the robot with this `index`, whose minimum separation from its own kind is `apart`, m.

    Its searches are charged to `budget`. If the shortest path lies within the `coverage`, they prefer to stay there.
    """

    def __init__(
        self, index: int, apart: float, paths: PathGuide, budget: Budget, coverage: RadioCoverage | None = None
    ) -> None:
        self.coverage = coverage
        self._is_covered = False  # the shortest path
        self._index = index
        self._cell = 0.5 * (apart + MARGIN)
        self.paths = paths
        self._field: DistanceField | None = None
        self._plan_field: PlanField | None = None  # replaces it while the robot follows a user's plan
        self._sensed: Any = None if isinstance(paths, ShortestPaths) else paths  # `SensedPaths`
        known: Any = getattr(paths, "known", paths)  # `ShortestPaths`
        self._goal_cost: int = known.goal_cost
        self.known = Roadmap(
            tiles_of(known.shared, self._cell), budget, known.zones
        )  # the roadmap among the known walls
        self._own_roadmap: Roadmap | None = None  # with the sensed obstacles
        self._mapped = (-math.inf, -1)  # when it was begun, s, and their version then
        self._found: Found | None = None
        self._elastic = False  # it squeezes past an oncoming robot
        self._planned = -math.inf  # s, time of the last search
        self._bargained = -math.inf  # s, time of the last attempt to go ahead of another robot
        self._pinned = math.inf  # s, since when it has no trajectory
        self._escape: _Escape | None = None
        self._pushed_back: dict[int, int] = {}  # by robot: how often its escape has forced this one to escape
        self.course: Trajectory | None = None  # to follow instead of the behaviour
        self.blocker = NOBODY  # the robot because of which it does not take the shortest path

    def clear(self) -> None:
        """Leave the robot to its behaviour."""
        self.course = None
        self._found = None
        self._escape = None
        self.blocker = NOBODY
        self._pinned = math.inf
        self._elastic = False
        self._pushed_back.clear()

    def keep_to(self, points: list[list[float]] | None, returns: bool) -> None:
        """Keep to a user's plan, with the arguments of `PlanField`; without `points`, to the shortest path."""
        self._plan_field = None if points is None else PlanField(self._roadmap, points, returns)

    def forget(self) -> None:
        """Search anew at the next decision, since the robot does not follow `course`."""
        self._found = None

    def direct(self, now: float, x: float, y: float, target: tuple[float, float], speed: float) -> Trajectory:
        """Return the whole trajectory along the shortest path."""
        if math.hypot(target[0] - x, target[1] - y) < TARGET_RADIUS:
            return timed([[x, y], [target[0], target[1]]], now, speed, math.inf)
        return timed(self.paths.way(np.array((x, y)), np.array(target)).tolist(), now, speed, math.inf)

    def is_clear(self, path: list[list[float]]) -> bool:
        """Return whether a path avoids the sensed obstacles."""
        return self._sensed is None or bool(self._sensed.is_clear(np.array(path), _CLEAR))

    def slowed(self, trajectory: Trajectory, speed: float) -> Trajectory:
        """Add the delays in slow zones to a trajectory at a `speed`, m/s."""
        zones = self.known.zones
        return slowed(trajectory, speed, zones.layout) if zones and zones.layout.has_slow_regions else trajectory

    def plan(
        self, trip: RankedTrip, direct: Trajectory, speed: float, others: list[Other], displaces: bool
    ) -> Work[MotionPlan]:
        """Choose `course`, and return the plan to announce.

        `direct` is the result of that method, or follows the user's plan. A robot that `displaces` asks one that rests
        on its target to leave. `course` stays as it is until the searches have ended.
        """
        now = direct[0][0]
        if self._sensed is not None:
            self._follow_map(now)
        direct, is_whole = _within_horizon(direct, speed)
        direct = self.slowed(direct, speed)
        stays = is_whole and not trip.passes
        self._is_covered = self.coverage is not None and self.coverage.includes(direct)
        if self._escape is not None and (yield from self._go_on_escaping(self._escape, trip, direct, speed, others)):
            return MotionPlan(self._escape.rank, self.course or [direct[0]], True, trip.target, True)
        self._escape = None

        shared = None if displaces and not trip.done else trip.target
        reserved = self._reserve(direct[0], trip.rank, others, shared)
        self.blocker = reserved.first_conflict(direct, stays, self._tolerance(trip))
        disc = reserved.first_disc(direct)
        if self._may_go_directly(trip, direct, disc):
            self.clear()
            if not _is_at(direct[0], trip.target):
                trip.leave(now)
            return MotionPlan(trip.rank, direct, stays, trip.target)
        if self.blocker == NOBODY and disc is not None:
            self.blocker = disc.robot
        if trip.rank == PARKED and self._leaves_rest(reserved):
            trip.leave(now)
            reserved = self._reserve(direct[0], trip.rank, others, trip.target)

        found = self._kept(reserved, speed, stays)
        if found is None:
            found = yield from self._search(reserved, direct, speed, stays)
        if found is not None and self._may_bargain(now):
            self._bargained = now
            found = yield from self._overtake(trip, direct, speed, others, stays, shared, found)
        self._found = found
        if found is not None and found.complete:
            self._pinned = math.inf
            self.course = found.trajectory
            return MotionPlan(trip.rank, found.trajectory, stays, trip.target)
        escape = yield from self._begin_escape(trip, direct, speed, others, reserved)
        return escape if escape is not None else self._fall_short(trip, direct, stays, reserved, disc)

    def _tolerance(self, trip: RankedTrip) -> float:
        """Return how far the shortest path may enter a reservation, m.

        This is a hysteresis: a conflict must be real to leave the shortest path, and gone to return to it.
        """
        if self.course is not None:
            return 0.0
        return MARGIN - 0.02 if trip.rank == PARKED else 0.5 * MARGIN

    def _may_go_directly(self, trip: RankedTrip, direct: Trajectory, disc: Disc | None) -> bool:
        """Return whether the robot needs no search. `disc` is the first standing robot on the direct path."""
        returns_to_plan = self._plan_field is not None and self._plan_field.returns
        return self.blocker == NOBODY and not returns_to_plan and (disc is None or _is_at(direct[0], trip.target))

    def _leaves_rest(self, reserved: Reservations) -> bool:
        """Return whether a parked robot sets off. It stays if it could not get nearer, and is in no robot's way."""
        fell_short = self._found is not None and not self._found.complete
        return bool(reserved.crossing) or not fell_short

    def _may_bargain(self, now: float) -> bool:
        """Return whether the robot has just searched, and has not tried to go ahead of another robot recently."""
        return now == self._planned and now - self._bargained > _BARGAIN

    def _begin_escape(
        self, trip: RankedTrip, direct: Trajectory, speed: float, others: list[Other], reserved: Reservations
    ) -> Work[MotionPlan | None]:
        """Return the plan of an escape, if a robot that cannot reach its target needs one and there is a refuge."""
        pushers = [other for other in others if other.robot in reserved.crossing]
        if not pushers or not self._must_escape(self._found, reserved, (direct[-1][1], direct[-1][2]), pushers):
            return None
        paths = {other.robot: other.plan.trajectory for other in pushers if other.plan is not None}
        first, robot, escapes = min(
            [(other.plan.rank, other.robot, other.plan.escapes) for other in pushers if other.plan is not None]
        )
        if escapes:
            self._pushed_back[robot] = self._pushed_back.get(robot, 0) + 1
        rank = first - 1
        escape = _Escape(rank, reserved.now + _ESCAPE, paths)
        if not (yield from self._go_on_escaping(escape, trip, direct, speed, others)):
            return None
        self._escape = escape
        self._found = None
        return MotionPlan(rank, self.course or [direct[0]], True, trip.target, True)

    def _fall_short(
        self, trip: RankedTrip, direct: Trajectory, stays: bool, reserved: Reservations, disc: Disc | None
    ) -> MotionPlan:
        """Return the plan of a robot that neither reaches its target nor escapes. `disc` lies on the direct path."""
        found, pushed, (_, x, y) = self._found, bool(reserved.crossing), direct[-1]
        # The roadmap may miss a narrow way between zones. A robot that stands in it yields only to an announced path.
        may_yield = self.known.zones is not None and disc is not None and disc.toll < math.inf
        is_dock = self.known.zones is not None and disc is not None and disc.robot == NOBODY
        if is_dock and (found is None or found.exhaustive) and not reserved.is_taken(x, y):
            self.course = None  # the safety filter slides the robot along its rim, through any gap that there is
            return MotionPlan(trip.rank, direct, stays, trip.target)
        is_cut_off = found is not None and found.exhaustive and not (may_yield and not reserved.is_taken(x, y))
        if found is None or not (is_cut_off or pushed or disc is None):
            # Far detours are left to the behaviour, whose planner knows lost robots too.
            self.course = [direct[0]] if pushed and found is None else None
            return MotionPlan(trip.rank, self.course or direct, stays or pushed, trip.target)
        self.course = found.trajectory
        closed = not pushed and disc is not None and disc.toll == math.inf and not reserved.is_taken(x, y)
        if closed and _is_at(direct[0], found.trajectory[-1][1:]):
            trip.rest()
        return MotionPlan(trip.rank, found.trajectory, True, trip.target)

    @property
    def _roadmap(self) -> Roadmap:
        if self._sensed is None:
            return self.known
        if self._own_roadmap is None:
            self._own_roadmap = SensedRoadmap(self.known, self._sensed)
        return self._own_roadmap

    def _follow_map(self, now: float) -> None:
        """Drop the roadmap if it is out of date: at once if the course leads into a sensed obstacle."""
        (since, version), sensed, course = self._mapped, self._sensed, self.course or []
        if sensed.version == version:
            return
        if now - since > _REMAPPED or (len(course) > 1 and not sensed.is_clear(np.array(course)[:, 1:], _CLEAR)):
            self._own_roadmap = None
            self._field = None
            self._found = None
            self._mapped = (now, sensed.version)

    def _field_along(self, direct: Trajectory) -> Work[DistanceField]:
        """Return the distances to the end of the direct trajectory."""
        if self._plan_field is not None:
            return self._plan_field
        field, (_, x, y), (_, u, v) = self._field, direct[0], direct[-1]
        avoided = None if self.known.zones is None else self.known.zones.avoided
        if field is None or field.avoided != avoided or math.hypot(field.goal.x - u, field.goal.y - v) > 0.05:
            yield from self._building(u, v)
            field = self._field = DistanceField(self._roadmap, self._roadmap.attach(u, v), Vertex(x, y))
        return field

    def _building(self, x: float, y: float) -> Work[None]:
        """Build the roadmap around a position at which a search starts or ends."""
        if not self.known.is_built(x, y):
            yield from self.known.budget.paced(self.known.building(x, y))

    def _fastest(
        self, field: DistanceField, reserved: Reservations, speed: float, stays: bool, bound: float
    ) -> Work[Found | None]:
        """Return the result of `Search.fastest`."""
        yield from self._building(reserved.x, reserved.y)
        return (yield from self.known.budget.paced(self._new_search(field, reserved, speed).fastest(stays, bound)))

    def _new_search(self, field: DistanceField, reserved: Reservations, speed: float) -> Search:
        return Search(self._roadmap, field, reserved, speed, self.coverage if self._is_covered else None)

    def _reserve(
        self, start: tuple[float, float, float], rank: int, others: list[Other], shared: tuple[float, float] | None
    ) -> Reservations:
        """Return what a robot of this rank must respect. A robot that rests on the target `shared` stays there."""
        reserved = Reservations(start[0], start[1], start[2])
        for other in others:
            plan, robot, x, y, radius = other.plan, other.robot, other.x, other.y, other.apart + _BESIDE
            if plan is not None and (plan.rank in (FIXED, PARKED)):
                on_target = (
                    shared is not None and math.hypot(x - shared[0], y - shared[1]) < other.apart - TARGET_RADIUS
                )
                reserved.add_disc(robot, x, y, radius, math.inf if plan.rank == FIXED or on_target else _TOLL)
            elif plan is not None and (plan.rank < rank or (plan.rank == rank and robot < self._index)):
                trajectory = _postponed(plan.trajectory, reserved.now, x, y) if other.stands else plan.trajectory
                reserved.add_trajectory(robot, trajectory, plan.stays, other.apart + other.margin, other.stands)
                self.known.budget.spent += 3 * len(plan.trajectory)
            elif plan is None and other.stands:
                reserved.add_disc(robot, x, y, radius, _TOLL)
        return reserved

    def _kept(self, reserved: Reservations, speed: float, stays: bool) -> Found | None:
        """Return the rest of the last result if it is recent and still free of conflicts."""
        found = self._found
        if found is None or reserved.now - self._planned > _KEPT:
            return None
        found.trajectory = resumed(found.trajectory, reserved.now, reserved.x, reserved.y, speed)
        reserved.elastic = self._roadmap if self._elastic else None
        conflict = reserved.first_conflict(found.trajectory, stays or not found.complete, MARGIN)
        reserved.elastic = None
        return found if conflict == NOBODY else None

    def _search(self, reserved: Reservations, direct: Trajectory, speed: float, stays: bool) -> Work[Found | None]:
        """Search for a trajectory to the end of the direct one."""
        field = yield from self._field_along(direct)
        alone = direct[-1][0] - reserved.now
        was_elastic = self._elastic
        self._planned = reserved.now
        self._elastic = False
        found = yield from self._fastest(field, reserved, speed, stays, math.inf)
        bound = min(math.inf if found is None else found.cost - _WORTH, 1.15 * alone + 1.0)
        if bound > 1.05 * alone and self._plan_field is None:  # two robots fit a corridor if both keep to its sides
            reserved.elastic = self._roadmap
            squeezed = yield from self._fastest(field, reserved, speed, stays, bound)
            reserved.elastic = None
            # Just before the two meet, the other counts as standing for `HEAD_START`, so passing it begins with a wait.
            if squeezed is not None and squeezed.complete and (was_elastic or not squeezed.waits):
                self._elastic = True
                return squeezed
        return found

    def _overtake(
        self,
        trip: RankedTrip,
        direct: Trajectory,
        speed: float,
        others: list[Other],
        stays: bool,
        shared: tuple[float, float] | None,
        found: Found,
    ) -> Work[Found]:
        """Go ahead of other robots if that saves more time than it costs them, and return the trajectory to follow.

        This forms platoons in long aisles, and fills a dead end from its far end.
        """
        now = direct[0][0]
        # The estimate for other robots has no toll for leaving a plan, so this robot's does not count either.
        cost = found.trajectory[-1][0] - now if self._plan_field is not None and found.complete else found.cost
        lost = cost - (direct[-1][0] - now)
        if lost < 1.5 * _GAIN:
            return found
        reserved = self._reserve(direct[0], trip.rank, others, shared)
        blockers = {reserved.first_conflict(delayed(direct, now, 0.2 * k * lost), stays, MARGIN) for k in range(5)}
        ranks = [other.plan.rank for other in others if other.plan is not None and other.robot in blockers]
        field = yield from self._field_along(direct)
        # The plan of an escaping robot does not show whom it makes way for, so the cost of delaying it is unknown.
        escapes = [
            other.plan.rank
            for other in others
            if other.plan is not None and other.plan.escapes and other.plan.rank <= trip.rank
        ]
        limit = max(escapes, default=FIXED)
        for rank in [rank for rank in sorted(ranks, reverse=True) if rank > limit and trip.may_overtake(rank)][:3]:
            reserved = self._reserve(direct[0], rank - 1, others, shared)
            better = yield from self._fastest(field, reserved, speed, stays, cost - _GAIN)
            if better is not None and better.complete:
                behind = [other for other in others if other.plan is not None and rank <= other.plan.rank < trip.rank]
                saved = cost - better.cost - _GAIN
                if (yield from self._is_worth(saved, better.trajectory, stays, behind, others, speed)):
                    trip.overtake(rank)
                    self._elastic = False
                    return better
        return found

    def _is_worth(
        self, saved: float, trajectory: Trajectory, stays: bool, behind: list[Other], others: list[Other], speed: float
    ) -> Work[bool]:
        """Return whether avoiding a trajectory would cost the robots `behind` less than `saved` seconds in all.

        The estimate plans for each as if it had this robot's size and speed.
        """
        now = trajectory[0][0]
        for other in behind:
            plan, radius, mine = other.plan, other.apart + other.margin, Reservations(now, other.x, other.y)
            mine.add_trajectory(self._index, trajectory, stays, radius)
            if plan is None or mine.first_conflict(delayed(plan.trajectory, now, 0.0), plan.stays, MARGIN) == NOBODY:
                continue
            rest = [each for each in others if each is not other]
            reserved = self._reserve((now, other.x, other.y), plan.rank, rest, None)
            reserved.add_trajectory(self._index, trajectory, stays, radius)
            end, x, y = plan.trajectory[-1]
            yield from self._building(x, y)
            field = DistanceField(self._roadmap, self._roadmap.attach(x, y), Vertex(other.x, other.y))
            found = yield from self._fastest(field, reserved, speed, plan.stays, end - now + saved)
            if found is None or not found.complete:
                return False
            saved -= max(found.cost - (end - now), 0.0)
        return True

    def _must_escape(
        self, found: Found | None, reserved: Reservations, end: tuple[float, float], pushers: list[Other]
    ) -> bool:
        """Return whether a robot in the path of `pushers` has to escape, given that it cannot reach `end`."""
        escaping = any(other.plan is not None and other.plan.escapes for other in pushers)
        if found is None:
            self._pinned = min(self._pinned, reserved.now)
            return not escaping or reserved.now - self._pinned > _PINNED
        self._pinned = math.inf
        # It could get out of the way, but only to where the others will cut it off.
        return found.exhaustive and not (escaping or reserved.is_taken(end[0], end[1]))

    def _go_on_escaping(
        self, escape: _Escape, trip: RankedTrip, direct: Trajectory, speed: float, others: list[Other]
    ) -> Work[bool]:
        """Set `course` to the nearest refuge. Return False if the robot is there, or the escape has failed."""
        now, x, y = direct[0]
        paths, bodies, ends = Reservations(now, x, y), Reservations(now, x, y), []
        # As a last resort, it accepts a refuge from which its target lies behind that of another robot.
        is_trapped = any(self._pushed_back.get(robot, 0) >= _TRAPPED for robot in escape.paths)
        for other in others:
            plan, radius = other.plan, other.apart + other.margin
            toll = _TOLL + _BACKTRACK * self._pushed_back.get(other.robot, 0)
            if plan is not None and plan.rank == FIXED:
                toll = math.inf
            bodies.add_disc(other.robot, other.x, other.y, other.apart + _BESIDE, toll)
            if plan is not None and other.robot in escape.paths:
                paths.add_path(other.robot, escape.paths[other.robot], True, radius)
                yield from self.known.budget.waiting()
                self.known.budget.spent += self._goal_cost
                wanted = self.direct(now, other.x, other.y, plan.target, speed)
                paths.add_path(other.robot, _first(wanted, HORIZON, speed), True, radius)
                if math.dist(plan.target, trip.target) > radius and not is_trapped:
                    ends.append(Disc(other.robot, plan.target[0], plan.target[1], other.apart, math.inf))
        field = yield from self._field_along(direct)
        if now >= escape.until:
            return False
        yield from self._building(x, y)
        course = yield from self.known.budget.paced(self._new_search(field, bodies, speed).refuge(paths, ends))
        if course is None or _is_at(direct[0], course[-1][1:], 0.1):
            return False
        overruled = self._reserve(direct[0], escape.rank, others, None)
        if self._escape is not None and overruled.first_conflict(course, False, MARGIN) != NOBODY:
            return False
        self.course = course
        self.blocker = min(escape.paths)
        return True

    def velocity(self, now: float, x: float, y: float, lead: float) -> tuple[float, float]:
        """Return the velocity that reaches the course in `lead` seconds, m/s."""
        u, v = position_at(self.course, now + lead) if self.course else (x, y)
        return (u - x) / lead, (v - y) / lead


def _within_horizon(direct: Trajectory, speed: float) -> tuple[Trajectory, bool]:
    """Return the part of a trajectory that is planned, and whether that is all of it."""
    length = (direct[-1][0] - direct[0][0]) * speed
    if length > HORIZON:
        return _first(direct, HORIZON - (HORIZON - length) % _STAGE, speed), False
    return direct, True


def _first(direct: Trajectory, length: float, speed: float) -> Trajectory:
    """Return the first `length` metres of a trajectory at full speed."""
    return timed([[x, y] for _, x, y in direct], direct[0][0], speed, length)


def _postponed(trajectory: Trajectory, now: float, x: float, y: float) -> Trajectory:
    """Return the trajectory of a robot at rest at (x, y): from `now` on, if it should have set off and has not.

    A blocked robot keeps announcing that it leaves at once. Taken literally, each announcement puts it past the robot
    that blocks it by the time that one decides, so that one would see no reason to move.
    """
    began, u, v = trajectory[0]
    a, b = position_at(trajectory, now)
    if math.hypot(a - x, b - y) <= math.hypot(u - x, v - y) + _BEHIND:
        return trajectory
    return [(time + now - began, east, north) for time, east, north in trajectory]


def _is_at(waypoint: tuple[float, float, float], place: tuple[float, float], within: float = TARGET_RADIUS) -> bool:
    return math.hypot(waypoint[1] - place[0], waypoint[2] - place[1]) < within
