"""Right of way on one robot, for every behaviour.

A robot that travels to a goal of its own, or to a dock, always announces its trajectory. Any other robot follows its
behaviour and stays silent until robots block it or it is in an announced path. No robot waits for a reply. A robot that
a user's program drives announces that program's plan (`shared_control`).

This changes only the preferred velocity, so no guarantee depends on it.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np
from msgspec import Raw
from msgspec.structs import replace

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.motion.potential import saturate
from swarm_consensus.network.decoded_frame import note
from swarm_consensus.network.frame import Message, Note
from swarm_consensus.robot.intents import Source
from swarm_consensus.robot.plugins.component import SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.facing import turning_to
from swarm_consensus.rovers.wide_corners import widest_offset
from swarm_consensus.safety.config import Peer
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.rules import uses_borders
from swarm_consensus.safety.rules.rovers.body.shape import BodyShape
from swarm_consensus.systems.right_of_way.levels import Height, climbing, free_level
from swarm_consensus.systems.right_of_way.messages import FIXED, PARKED, TOPIC, MotionPlan, decode, encode
from swarm_consensus.systems.right_of_way.passing import Lane, lane_for
from swarm_consensus.systems.right_of_way.priorities import MARGIN, Other, PrioritisedPlanner
from swarm_consensus.systems.right_of_way.radio_coverage import RadioCoverage
from swarm_consensus.systems.right_of_way.ranking import MOVED, TARGET_RADIUS, RankedTrip
from swarm_consensus.systems.right_of_way.reservations import NOBODY
from swarm_consensus.systems.right_of_way.shared_control import SharedControl
from swarm_consensus.systems.right_of_way.targets import AHEAD, SLOW, TargetFinder, TargetKind, TrafficTarget, is_idle
from swarm_consensus.systems.right_of_way.trajectory import Trajectory, position_at, resumed, timed, until_stop
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work

EVERY: Final = 0.5  # s between decisions
PENDING: Final = 2.5  # s after which a decision whose searches have not ended starts again, from fresh data
VALID: Final = 3.0  # s for which a received plan is valid
HELD: Final = 2.0  # s after which a robot that may not move announces itself as an obstacle
STALLED: Final = 3.0  # s without progress after which a robot no longer relies on the plans alone
STUCK: Final = 8.0  # s without progress after which it gives up its priority
ANNOUNCED: Final = 3.0  # m of progress for which a robot without a goal of its own announces its path, once blocked
_LONGEST: Final = 3600.0  # s, the longest trip as far as priorities go
_LEAD: Final = 0.3  # s by which the point that the robot steers for leads its course
_LONG_LEAD: Final = 0.9  # s, for a rectangular rover: in a passage it cannot take a small step aside onto the roadmap
_SWING: Final = 0.45  # share of `widest_offset` that a fast rover adds to its margin, since it is rarely on its plan
_NO_LANES_S: Final = 30.0  # for which priorities alone decide, after a rover has stalled in its lane
_SHUFFLE, _SHUFFLE_S = 0.7, 1.5  # m and s, of a step aside that it leaves out, since that takes two turns


class RightOfWay(SystemComponent):
    def __init__(self, _: None, robot: RobotContext) -> None:
        config = robot.config
        me = config.roster[config.index]
        self._robot = robot
        robot.intents.plans_traffic = True
        self._index: int = config.index
        self._rate: int = config.rate
        self._every: int = max(1, round(EVERY * config.rate))
        self._apart: float = 2.0 * (me.radius + me.reach + me.localisation[0])
        self._is_rectangle: bool = config.vehicle.footprint is not None
        self._abreast = BodyShape(config.vehicle).abreast if uses_borders(config) else math.inf  # m
        self._slowness = 1.0  # of the next part of its course, as `ZoneTraffic.slowness`
        self.grow()
        self._heard: dict[int, tuple[int, bytes]] = {}  # by sender: tick and plan
        points = () if config.teammates is None else config.teammates.access_points
        coverage = RadioCoverage(points, config.radio_range) if points else None
        paths = robot.planner
        self._planner = PrioritisedPlanner(self._index, self._apart, paths.guidance, paths.budget, coverage)
        self._planner.known.prebuild()
        self._decision: Work[MotionPlan | None] | None = None  # the one whose searches have not ended
        self._began = 0  # tick at which the last decision began
        self._decided = 0  # tick at which it ended
        self._targets = TargetFinder(robot)
        self._speed = SLOW  # m/s, for which it plans
        self._trip: RankedTrip | None = None
        self._goes_first = False  # that trip
        self._control = SharedControl(config.period)
        self._has_plan = False  # a user's program with a plan drove the robot at the last decision
        self._plan_end = math.inf, math.inf  # m
        self._yields_to = NOBODY  # the robot because of which that program does not have control
        self._preferred: PreferredVelocity | None = None  # the last one that it was free to change
        self._mobile_at = 0.0  # s, when the robot last moved, or right of way could have moved it
        self._watch = ProgressWatch(2.0 * TARGET_RADIUS)
        self._watched = 0.0  # s, when the watch was last updated
        self._tried = 0.0  # s, since when it has had its present priority
        self._blocked_at: tuple[float, float] | None = None  # where a robot that is otherwise silent was blocked
        self._level: float | None = None  # m, altitude at which a multirotor passes others
        self._lane: Lane | None = None  # in which a rover passes others
        self._had_lane = False  # after the last decision
        self._lanes_from = 0.0  # s
        self._keeps_course = False
        self._is_wedged = False  # its course to a waypoint is free by the plans, but the safety filter disagrees
        self._limits: set[Limit] = set()  # the constraints that were active since the last decision
        self._tick = 0
        self._message: tuple[Raw, ...] = ()
        self._repeats = False

    def grow(self) -> None:
        config = self._robot.config
        me = config.roster[self._index]
        self._swing: float = _SWING * widest_offset(config.vehicle, me.speed)
        self._margins: list[float] = [_margin(me, peer, config.period) for peer in config.roster]

    def hear(self, sender: int, tick: int, message: Message) -> None:
        if isinstance(message, Note) and message.topic == TOPIC:
            self._heard[sender] = tick, bytes(message.words)

    def observe(self, context: TickContext) -> None:
        self._tick = context.tick
        for limit in context.active:
            self._limits.add(limit)
        if (context.tick + self._index) % self._every == 0:
            if self._decision is not None and context.tick - self._began >= PENDING * self._rate:
                self._planner.clear()  # the behaviour steers meanwhile; the roadmap and the distances are kept
                self._decision = None
                self._level = None
                self._lane = None
                self._keeps_course = False
                self._message = ()
            if self._decision is None:
                self._decision = self._decide(context)
                self._began = context.tick
        if self._decision is not None:
            self._resume(self._decision, context)

    def _resume(self, decision: Work[MotionPlan | None], context: TickContext) -> None:
        """Continue a decision. Until it ends, the robot keeps its course and repeats its last message."""
        level, lane, keeps_course = self._level, self._lane, self._keeps_course
        self._level = None
        self._lane = None
        self._keeps_course = False
        try:
            next(decision)
        except StopIteration as ended:
            plan, course, (x, y, _) = ended.value, self._planner.course, context.here.numbers
        else:
            self._level = level
            self._lane = lane
            self._keeps_course = keeps_course
            return
        if course is not None and context.tick > self._began:
            self._planner.course = resumed(course, context.tick / self._rate, x, y, self._speed)
        self._slowness = self._slowness_ahead(context.tick / self._rate)
        self._decision = None
        self._decided = context.tick
        self._limits = set()
        self._message = () if plan is None else note(TOPIC, encode(plan, self._rate))
        self._repeats = plan is not None and FIXED < plan.rank < PARKED

    def _slowness_ahead(self, now: float) -> float:
        zones, course = self._robot.planner.zones, self._planner.course
        if zones is None or course is None:
            return 1.0
        return max([zones.slowness(*position_at(course, time), self._speed) for time in (now, now + _SHUFFLE_S)])

    @property
    def _lead(self) -> float:
        return _LONG_LEAD * self._slowness if self._is_rectangle else _LEAD

    def say(self, room: int) -> tuple[Raw, ...]:
        phase = (self._tick - self._decided) % self._every
        # the repetition has the other parity, since a full frame has space only in every second tick
        return self._message if phase == 0 or (self._repeats and phase == self._every // 2 | 1) else ()

    def adjust(self, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        """Follow the planned course or change altitude, if other robots make that necessary."""
        self._preferred = preferred
        planner = self._planner
        if self._robot.intents.driver is Source.EXTERNAL:  # also before its first decision, which ranks the trip
            self._control.note_command(math.hypot(preferred.velocity[0], preferred.velocity[1]))
        if self._has_plan:
            return self._share_control(situation, preferred)
        if not self._is_detouring:
            return replace(preferred, keeps_course=True) if self._keeps_course else preferred
        here, velocity = situation.position, preferred.velocity.copy()
        if self._level is not None:
            velocity = climbing(velocity, float(here[2]), self._level, situation.speed)
            return replace(preferred, velocity=velocity, arrived=False, keeps_course=True)
        u, v = planner.velocity(self._tick / self._rate, float(here[0]), float(here[1]), self._lead)
        self._robot.intents.detour = self._course_ahead
        if self._lane is not None:
            self._robot.intents.keeps_lane = True
            self._robot.intents.passes_closely = self._lane.is_close
            self._robot.intents.lane_border = self._lane.border
        elif self._is_rectangle and planner.course and not self._is_wedged:
            later = _departure(planner.course, self._tick / self._rate, float(here[0]), float(here[1]), self._slowness)
            u, v = (u, v) if later is None else turning_to(situation, later[0], later[1])
        waits = math.hypot(u, v) < SLOW or u * float(velocity[0]) + v * float(velocity[1]) < 0.0
        velocity[0], velocity[1] = u, v
        return PreferredVelocity(
            saturate(velocity, situation.speed),
            arrived=False,
            pushing=preferred.pushing and self._is_wedged,
            left=None if waits else preferred.left,
            note=preferred.note,
            keeps_course=self._keeps_course or waits,
            waits_for=planner.blocker if waits and planner.blocker != NOBODY else None,
        )

    def _course_ahead(self) -> Array:
        """Return the planned course up to its next stop, (k, 2) m."""
        assert self._planner.course is not None
        return np.array(until_stop(self._planner.course, self._tick / self._rate, SLOW))

    def _share_control(self, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        """Leave the robot to the user's program, or follow the planned course at that program's speed."""
        control, here, velocity = self._control, situation.position, preferred.velocity.copy()
        if not control.steers:
            return preferred
        course = self._planner.velocity(self._tick / self._rate, float(here[0]), float(here[1]), self._lead)
        velocity[:2] = saturate(np.array(course), control.speed(situation.speed))
        return PreferredVelocity(
            saturate(velocity, situation.speed),
            arrived=False,
            keeps_course=self._keeps_course or math.hypot(*course) < SLOW,
            waits_for=None if self._yields_to == NOBODY else self._yields_to,
        )

    def _decide(self, context: TickContext) -> Work[MotionPlan | None]:
        """Choose the course until the next decision, and return the plan to announce, if any."""
        self._follow_map()
        diversion = self._targets.diversion(context.reference[2])
        path = self._robot.intents.path() if diversion is None else None
        had_plan = self._has_plan
        self._has_plan = path is not None and len(path) > 1
        has_yielded = self._robot.intents.yielded_at >= self._decided
        if self._preferred is None or not has_yielded or (had_plan and not self._has_plan):
            return self._stand(context)
        if path is not None and self._has_plan:
            return (yield from self._follow_plan(context, path, self._preferred))
        return (yield from self._head_for_target(context, diversion, path, self._preferred))

    def _follow_map(self) -> None:
        """Switch to the path planner's present map. The roadmap is kept if only the task has changed."""
        paths, known = self._robot.planner.guidance, self._planner.known
        if self._planner.paths is not paths:
            self._planner = PrioritisedPlanner(self._index, self._apart, paths, known.budget, self._planner.coverage)
            new = self._planner.known
            if new.zones is known.zones and new.tiles.free.equals_exact(known.tiles.free, 0.0):
                self._planner.known = known

    def _head_for_target(
        self, context: TickContext, diversion: TrafficTarget | None, path: Array | None, preferred: PreferredVelocity
    ) -> Work[MotionPlan | None]:
        """Decide for a robot whose path right of way may choose. One without a target of its own is mostly silent."""
        now, (x, y, _) = context.tick / self._rate, context.here.numbers
        self._mobile_at = now
        situation = self._robot.situation(context)
        stalled, plans = self._stalled(now, x, y, preferred), self._plans(context.tick)
        self._is_wedged = stalled > STALLED and self._robot.intents.stay is not None
        target = diversion or self._targets.own(path, situation, preferred, plans.values())
        if target is None and not self._is_involved(context, stalled, preferred, plans):
            self._end_trip()
            return None
        target = target or self._targets.shared(situation, preferred, self._resting_place(situation))
        plan = yield from self._travel(context, situation, target, stalled, plans)
        self._keeps_course = plan is not None and self._is_coordinated(stalled, plans)
        if plan is None or plan.rank == PARKED:
            self._blocked_at = None
        if target.kind is not TargetKind.SHARED or self._is_detouring:
            return plan
        if plan is not None and self._is_displaced and situation.goal is None and is_idle(preferred):
            self._planner.course = plan.trajectory  # its behaviour would not take it back
        elif self._blocked_at is None:
            self._trip = None
            self._keeps_course = False
            return None
        return plan

    @property
    def _is_detouring(self) -> bool:
        """Whether right of way steers the robot, around or above the others."""
        return self._planner.course is not None or self._level is not None

    def _end_trip(self) -> None:
        self._planner.clear()
        self._trip = None

    def _resting_place(self, situation: Situation) -> Array:
        """Return where an idle robot belongs, (d,) m: where it is, or where it was before it made way."""
        here, trip = situation.position, self._trip
        return np.array((*trip.target, *here[2:])) if trip and trip.done and situation.goal is None else here

    def _stand(self, context: TickContext) -> MotionPlan | None:
        """Return the plan of a robot that right of way may not move: halted, docked, called away or driven by hand."""
        now, (x, y, _) = context.tick / self._rate, context.here.numbers
        self._planner.clear()
        self._watch.restart()
        self._control.steers = False
        if not self._mobile_at or math.hypot(context.moves[0], context.moves[1]) > SLOW:
            self._mobile_at = now
        return MotionPlan(FIXED, [(now, x, y)], True, (x, y)) if now - self._mobile_at > HELD else None

    def _is_coordinated(self, stalled: float, plans: dict[int, MotionPlan]) -> bool:
        """Return whether the robot makes progress, and all robots that it touches announce plans."""
        return stalled < STALLED and all(limit.robot in plans for limit in self._limits if limit.kind == "near")

    def _follow_plan(self, context: TickContext, route: Array, preferred: PreferredVelocity) -> Work[MotionPlan | None]:
        """Plan the trip along a user's plan, (k, 2) m, and decide who steers."""
        planner, control, now = self._planner, self._control, context.tick / self._rate
        ahead = control.ahead(route, planner.paths, self._robot.clearance)
        if ahead is None:
            return self._stand(context)
        x, y, z = context.here.numbers
        speed = max(control.speed(self._robot.situation(context).speed), SLOW)
        direct = timed([[x, y], *ahead.points], now, speed, math.inf)
        trip, end, target = self._trip, (float(route[-1, 0]), float(route[-1, 1])), direct[-1][1:]
        if trip is None or math.dist(end, self._plan_end) > MOVED:  # a new plan to the same place is the same trip
            planner.clear()
            length = float(np.linalg.norm(np.diff(route, axis=0), axis=1).sum())
            trip = self._trip = RankedTrip(self._index, self._rate, target, now + min(length / speed, _LONGEST))
            self._tried = now
        self._mobile_at = now
        self._plan_end = end
        trip.target = target
        trip.passes = not ahead.ends
        stalled, plans = self._stalled(now, x, y, preferred), self._plans(context.tick)
        self._defer_if_stuck(trip, direct, stalled, plans)
        planner.keep_to(ahead.points, ahead.returns)
        self._speed = speed
        plan = yield from planner.plan(trip, direct, speed, self._others(context, plans, z), displaces=False)
        control.decide(planner.course, planner.slowed(direct, speed), ahead.returns)
        if not control.steers:
            planner.forget()
        if planner.blocker != NOBODY or not control.steers:
            self._yields_to = planner.blocker
        self._keeps_course = self._is_coordinated(stalled, plans)
        return plan

    def _defer_if_stuck(
        self, trip: RankedTrip, direct: Trajectory, stalled: float, plans: dict[int, MotionPlan]
    ) -> None:
        now = direct[0][0]
        if min(stalled, now - self._tried) > STUCK:
            trip.defer(max([direct[-1][0], *[plan.trajectory[-1][0] for plan in plans.values()]]) + EVERY)
            self._tried = now

    def _travel(
        self,
        context: TickContext,
        situation: Situation,
        target: TrafficTarget,
        stalled: float,
        plans: dict[int, MotionPlan],
    ) -> Work[MotionPlan | None]:
        """Plan the trip to a target. A multirotor may pass at another altitude instead."""
        planner, now, speed = self._planner, context.tick / self._rate, max(situation.speed, SLOW)
        x, y, z = context.here.numbers
        u, v = planner.paths.nearest_free_point(target.place).tolist()
        is_new = self._is_new(target, (u, v))
        if is_new and not planner.paths.leads(situation.position, np.array((u, v))):
            self._end_trip()  # a multirotor crosses above the walls
            return None
        direct = planner.direct(now, x, y, (u, v), speed)
        trip = self._ranked_trip(context, target, (u, v), direct[-1][0], is_new)
        self._defer_if_stuck(trip, direct, stalled, plans)
        altitude = float(target.place[2]) if len(target.place) == 3 else z
        others = self._others(context, plans, altitude)
        planner.keep_to(None, False)
        self._plan_end = math.inf, math.inf
        self._speed = speed
        displaces = target.stay is not None or target.kind is TargetKind.DOCK
        if self._had_lane and stalled >= STALLED:
            self._lanes_from = now + _NO_LANES_S
        self._had_lane = False
        if len(situation.position) == 2 and context.neighbours.is_leased and now >= self._lanes_from:
            passing = yield from self._pass_in_lane(trip, direct, others, displaces)
            if passing is not None:
                return passing
        plan = yield from planner.plan(trip, direct, speed, others, displaces=displaces)
        may_climb = len(situation.position) == 3 and target.kind is not TargetKind.STEERED
        if may_climb and planner.course is not None and not _is_shared(trip, others):
            self._level = self._free_level(context, altitude, planner.blocker, plans)
        if self._level is not None:
            planner.clear()
            return MotionPlan(trip.rank, direct[:2], False, trip.target)
        return plan

    def _pass_in_lane(
        self, trip: RankedTrip, direct: Trajectory, others: list[Other], displaces: bool
    ) -> Work[MotionPlan | None]:
        """Return the plan of a rover that keeps right of oncoming ones; None if it cannot, or another is near."""
        planner = self._planner
        lane = yield from planner.known.budget.paced(lane_for(direct, self._speed, others, planner, self._abreast))
        if lane is None:
            return None
        rest = [other for other in others if other not in lane.oncoming]
        plan = yield from planner.plan(trip, lane.trajectory, self._speed, rest, displaces=displaces)
        if planner.course is not None:
            planner.forget()
            return None
        if lane.has_begun:
            planner.course = plan.trajectory
            self._lane = lane
            self._had_lane = True
        return plan

    def _is_new(self, target: TrafficTarget, end: tuple[float, float]) -> bool:
        """Return whether a target is not that of the present trip. `end` is the nearest free point to it, m."""
        trip, within = self._trip, MOVED if target.stay is None else TARGET_RADIUS
        if trip is None or (trip.queues, self._goes_first) != (target.queues, target.goes_first):
            return True
        return math.dist(trip.target, end) > within

    def _ranked_trip(
        self, context: TickContext, target: TrafficTarget, end: tuple[float, float], arrival: float, is_new: bool
    ) -> RankedTrip:
        """Update the trip, or begin one that ranks by its `arrival`, s. A shared target may move within one trip."""
        trip, now, (x, y, _) = self._trip, context.tick / self._rate, context.here.numbers
        is_own, docks = target.kind is not TargetKind.SHARED, target.kind is TargetKind.DOCK
        distance = math.hypot(end[0] - x, end[1] - y)
        if trip is None or (is_new and (is_own or (trip.done and distance > AHEAD))):
            self._planner.clear()
            due, self._goes_first = 0.0 if target.goes_first else arrival, target.goes_first
            trip = self._trip = RankedTrip(self._index, self._rate, end, due, target.queues)
            self._tried = now
        trip.target = end
        trip.passes = not (trip.done or (target.is_reserved and (is_own or distance <= MOVED)))
        trip.update(now, x, y, math.inf if docks else target.stay or 0.0)
        return trip

    def _plans(self, tick: int) -> dict[int, MotionPlan]:
        """Return the valid plans of other robots, by robot index."""
        found = {}
        for robot, (heard, payload) in self._heard.items():
            plan = decode(payload, self._rate) if tick - heard < VALID * self._rate else None
            if plan is not None:
                found[robot] = plan
        return found

    def _others(self, context: TickContext, plans: dict[int, MotionPlan], altitude: float) -> list[Other]:
        """Return the robots and the closed areas that a robot at an altitude, m, can run into."""
        neighbours = context.neighbours
        places, found = neighbours.places, []
        here, stands = context.here.numbers, math.hypot(context.moves[0], context.moves[1]) < SLOW
        swing = self._swing_at(here[0], here[1])
        for robot in neighbours.placed:
            x, y, apart = places.x[robot], places.y[robot], neighbours.margins.apart[robot]
            if robot in neighbours.lost:
                apart += places.rho[robot]
            if abs(places.z[robot] - altitude) > apart + MARGIN and not neighbours.keeps_column(robot):
                continue
            if robot in neighbours.lost:
                found.append(Other.fixed(robot, x, y, apart))
                continue
            u, v, _ = neighbours.velocity(robot)
            margin = self._margins[robot] + swing
            if stands:  # a robot that is near already need not make room for one that only leaves
                margin = min(margin, max(math.hypot(x - here[0], y - here[1]) - apart - MARGIN, MARGIN))
            other = Other(robot, x, y, apart, margin, plans.get(robot), math.hypot(u, v) < SLOW)
            other.closest = neighbours.margins.closest[robot] + neighbours.margins.wide[robot]
            other.is_alike = self._robot.config.roster[robot].radius == self._robot.config.vehicle.radius
            found.append(other)
        for disc in self._robot.components.closed():
            found.append(Other.fixed(NOBODY, float(disc.middle[0]), float(disc.middle[1]), disc.radius))
        return found

    def _swing_at(self, x: float, y: float) -> float:
        """Return a fast rover's further margin at a position, m. In a corridor it would close the passing places."""
        passing = self._apart + self._margins[self._index] + self._swing
        return self._swing if self._swing and self._planner.known.tiles.has_room(x, y, passing) else 0.0

    def _free_level(
        self, context: TickContext, altitude: float, blocker: int, plans: dict[int, MotionPlan]
    ) -> float | None:
        """Return an altitude, m, at which to pass a robot that does not yield; None if there is none."""
        if blocker not in plans or plans[blocker].rank == PARKED or context.neighbours.keeps_column(blocker):
            return None
        neighbours, (low, high) = context.neighbours, self._robot.geofence.band
        reach = self._robot.config.vehicle.reach + MARGIN
        taken = [Height(neighbours.places.z[blocker], neighbours.margins.apart[blocker] + MARGIN)]
        return free_level(altitude, (low + reach, high - reach), taken)

    def _stalled(self, now: float, x: float, y: float, preferred: PreferredVelocity) -> float:
        """Return for how long the robot has tried to move without making progress, s."""
        if self._planner.course is None:
            idle = is_idle(preferred) or (self._trip is not None and self._trip.rank == PARKED)
        else:
            idle = math.hypot(*self._planner.velocity(now, x, y, self._lead)) < 4.0 * SLOW
        self._watch.elapse(now - self._watched)
        self._watched = now
        if idle:
            self._watch.restart()
        self._watch.move((x, y, 0.0))
        return self._watch.idle

    def _is_involved(
        self, context: TickContext, stalled: float, preferred: PreferredVelocity, plans: dict[int, MotionPlan]
    ) -> bool:
        """Return whether a robot without a target of its own is blocked by robots, or may be in another's path."""
        x, y, _ = context.here.numbers
        kinds = {limit.kind for limit in self._limits}
        linked = "link" in kinds or "sight" in kinds  # yield requests resolve that
        if stalled > STALLED and "near" in kinds and not linked:
            self._blocked_at = x, y
        elif self._blocked_at is not None and (is_idle(preferred) or math.dist(self._blocked_at, (x, y)) > ANNOUNCED):
            self._blocked_at = None
        if linked and stalled > STALLED:
            self._blocked_at = None
            return False
        moving = any(FIXED < plan.rank < PARKED for plan in plans.values())
        return moving or self._blocked_at is not None or self._is_displaced

    @property
    def _is_displaced(self) -> bool:
        """Whether the robot has made way, and is not back yet."""
        return self._trip is not None and self._trip.done and self._trip.rank != PARKED


def _departure(course: Trajectory, now: float, x: float, y: float, slowness: float) -> tuple[float, float] | None:
    """Return the offset, m, to where a course leads a robot at (x, y) later; None unless it stays near for now."""
    soon = slowness * _SHUFFLE_S
    if any(math.dist(position_at(course, now + share * soon), (x, y)) > _SHUFFLE for share in (0.5, 1.0)):
        return None
    offsets = [(u - x, v - y) for time, u, v in course if time > now]
    return next((each for each in offsets if math.hypot(each[0], each[1]) > 2.0 * _SHUFFLE), None)


def _is_shared(trip: RankedTrip, others: list[Other]) -> bool:
    """Return whether another robot is at the target or heads for it. Passing above that one would only trap both."""
    return any(
        math.dist(trip.target, place) < other.apart + MARGIN
        for other in others
        if other.plan is not None
        for place in (other.plan.target, (other.x, other.y))
    )


def _margin(me: Peer, other: Peer, period: float) -> float:
    """Return the distance beyond the separation at which neither robot's safety filter holds it back, m.

    Each filter allows for the other's speed during its own command timeout. That of a slow robot also needs room for
    what a faster one travels while its state ages.
    """
    coasting = max(other.speed * me.silence, me.speed * other.silence)
    return MARGIN + coasting + 2.0 * period * max(me.speed - other.speed, 0.0)
