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
from swarm_consensus.robot.plugins.component import SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.config import Peer
from swarm_consensus.safety.limits import Limit
from swarm_consensus.systems.right_of_way.levels import Height, climbing, free_level
from swarm_consensus.systems.right_of_way.messages import FIXED, PARKED, TOPIC, MotionPlan, decode, encode
from swarm_consensus.systems.right_of_way.priorities import MARGIN, Other, PrioritisedPlanner
from swarm_consensus.systems.right_of_way.ranking import MOVED, THERE, RankedTrip
from swarm_consensus.systems.right_of_way.reservations import NOBODY
from swarm_consensus.systems.right_of_way.shared_control import SharedControl
from swarm_consensus.systems.right_of_way.trajectory import Trajectory, resumed, timed
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work

EVERY: Final = 0.5  # s between decisions
PENDING: Final = 2.5  # s after which a decision whose searches have not ended starts again, from fresh data
VALID: Final = 3.0  # s for which a received plan is valid
HELD: Final = 2.0  # s after which a robot that may not move announces itself as an obstacle
STALLED: Final = 3.0  # s without progress after which a robot avoids those that should have yielded
STUCK: Final = 8.0  # s without progress after which it gives up its priority
ANNOUNCED: Final = 3.0  # m of progress for which a robot without a goal of its own announces its path, once blocked
AHEAD: Final = 3.0  # m, how far the preferred velocity is extrapolated if the behaviour's target is unknown
_LONGEST: Final = 3600.0  # s, the longest trip as far as priorities go
_LEAD: Final = 0.3  # s by which the point that the robot steers for leads its course
_LONG_LEAD: Final = 0.9  # s, for a rectangular rover: in a passage it cannot take a small step aside onto the roadmap
_SAME: Final = 0.02  # m, within which two targets are one
_SLOW: Final = 0.05  # m/s, speed below which a robot is at rest


class RightOfWay(SystemComponent):
    def __init__(self, _: None, robot: RobotContext) -> None:
        config = robot.config
        me = config.roster[config.index]
        self._robot = robot
        self._index: int = config.index
        self._rate: int = config.rate
        self._every: int = max(1, round(EVERY * config.rate))
        self._apart: float = 2.0 * (me.radius + me.reach + me.localisation[0])
        self._lead = _LEAD if config.vehicle.footprint is None else _LONG_LEAD
        self.grow()
        self._heard: dict[int, tuple[int, bytes]] = {}  # by sender: tick and plan
        self._planner = PrioritisedPlanner(self._index, self._apart, robot.planner.guidance, robot.planner.budget)
        self._planner.known.prebuild()
        self._decision: Work[MotionPlan | None] | None = None  # the one whose searches have not ended
        self._began = self._decided = 0  # ticks at which the last decision began and ended
        self._speed = _SLOW  # m/s, for which it plans
        self._trip: RankedTrip | None = None
        self._control = SharedControl(config.period)
        self._has_plan = False  # a user's program with a plan drove the robot at the last decision
        self._plan_end = math.inf, math.inf  # m
        self._yields_to = NOBODY  # the robot because of which that program does not have control
        self._preferred: PreferredVelocity | None = None  # the behaviour's, since the last decision
        self._steered = 0.0  # s, when there last was one
        self._watch = ProgressWatch(2.0 * THERE)
        self._watched = 0.0  # s, when the watch was last updated
        self._common = math.inf, math.inf  # m, a goal that turned out to be that of other robots too
        self._tried = 0.0  # s, since when it has had its present priority
        self._blocked_at: tuple[float, float] | None = None  # where a robot that is otherwise silent was blocked
        self._level: float | None = None  # m, altitude at which a multirotor passes others
        self._keeps_course = False
        self._is_wedged = False  # its course to a waypoint is free by the plans, but the safety filter disagrees
        self._limits: set[Limit] = set()  # the constraints that were active since the last decision
        self._tick = 0
        self._message: tuple[Raw, ...] = ()
        self._repeats = False

    def grow(self) -> None:
        config = self._robot.config
        self._margins: list[float] = [
            _margin(config.roster[self._index], peer, config.period) for peer in config.roster
        ]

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
                self._decision, self._level, self._keeps_course, self._message = None, None, False, ()
            if self._decision is None:
                self._decision, self._began = self._decide(context), context.tick
        if self._decision is not None:
            self._resume(self._decision, context)

    def _resume(self, decision: Work[MotionPlan | None], context: TickContext) -> None:
        """Continue a decision. Until it ends, the robot keeps its course and repeats its last message."""
        before, self._level, self._keeps_course = (self._level, self._keeps_course), None, False
        try:
            next(decision)
        except StopIteration as ended:
            plan, course, (x, y, _) = ended.value, self._planner.course, context.here.numbers
        else:
            self._level, self._keeps_course = before
            return
        if course is not None and context.tick > self._began:
            self._planner.course = resumed(course, context.tick / self._rate, x, y, self._speed)
        self._decision, self._decided, self._preferred, self._limits = None, context.tick, None, set()
        self._message = () if plan is None else note(TOPIC, encode(plan, self._rate))
        self._repeats = plan is not None and FIXED < plan.rank < PARKED

    def say(self, room: int) -> tuple[Raw, ...]:
        phase = (self._tick - self._decided) % self._every
        # the repetition has the other parity, since a full frame has space only in every second tick
        return self._message if phase == 0 or (self._repeats and phase == self._every // 2 | 1) else ()

    def adjust(self, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        """Follow the planned course or change altitude, if other robots make that necessary."""
        self._preferred = preferred
        planner = self._planner
        if self._has_plan:
            return self._share_control(situation, preferred)
        if planner.course is None and self._level is None:
            return replace(preferred, keeps_course=True) if self._keeps_course else preferred
        here, velocity = situation.position, preferred.velocity.copy()
        if self._level is not None:
            velocity = climbing(velocity, float(here[2]), self._level, situation.speed)
            return replace(preferred, velocity=velocity, arrived=False, keeps_course=True)
        u, v = planner.velocity(self._tick / self._rate, float(here[0]), float(here[1]), self._lead)
        waits = math.hypot(u, v) < _SLOW or u * float(velocity[0]) + v * float(velocity[1]) < 0.0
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

    def _share_control(self, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        """Leave the robot to the user's program, or follow the planned course at that program's speed."""
        control, here, velocity = self._control, situation.position, preferred.velocity.copy()
        control.note_command(math.hypot(velocity[0], velocity[1]))
        if not control.steers:
            return preferred
        course = self._planner.velocity(self._tick / self._rate, float(here[0]), float(here[1]), self._lead)
        velocity[:2] = saturate(np.array(course), control.speed(situation.speed))
        return PreferredVelocity(
            saturate(velocity, situation.speed),
            arrived=False,
            keeps_course=self._keeps_course or math.hypot(*course) < _SLOW,
            waits_for=None if self._yields_to == NOBODY else self._yields_to,
        )

    def _decide(self, context: TickContext) -> Work[MotionPlan | None]:
        """Choose the course until the next decision, and return the plan to announce, if any."""
        now, preferred = context.tick / self._rate, self._preferred
        x, y, _ = context.here.numbers
        paths, known = self._robot.planner.guidance, self._planner.known
        if self._planner.paths is not paths:
            self._planner = PrioritisedPlanner(self._index, self._apart, paths, known.budget)
            if self._planner.known.tiles.free.equals_exact(known.tiles.free, 0.0):  # only the task has changed
                self._planner.known = known
        route, had_plan = self._robot.components.route(), self._has_plan
        zones = self._robot.planner.zones
        if zones is not None and zones.diversion is not None:
            route = np.array([(*zones.diversion, context.reference[2])])[:, : self._robot.config.dims]
        self._has_plan = route is not None and len(route) > 1
        if preferred is None or (had_plan and not self._has_plan):
            return self._stand(context)
        if route is not None and self._has_plan:
            return (yield from self._follow_plan(context, route, preferred))
        self._steered = now
        situation = self._robot.situation(context)
        stalled = self._stalled(now, x, y, preferred)
        self._is_wedged = stalled > STALLED and self._robot.active_orders.task.stay is not None
        plans = self._plans(context.tick)
        own = self._own_target(situation, preferred, plans) if route is None else route[0]
        if own is None and not self._is_involved(context, stalled, preferred, plans):
            self._planner.clear()
            self._trip = None
            return None
        target = own if own is not None else self._inferred_target(situation, preferred)
        plan = yield from self._travel(context, situation, target, own is not None, stalled, plans)
        self._keeps_course = plan is not None and self._is_coordinated(stalled, plans)
        if plan is None or plan.rank == PARKED:
            self._blocked_at = None
        returns = own is None and situation.goal is None and _is_idle(preferred) and self._is_displaced
        if returns and plan is not None and self._planner.course is None and self._level is None:
            self._planner.course = plan.trajectory  # its behaviour would not take it back
        if own is None and self._blocked_at is None and self._planner.course is None and self._level is None:
            self._trip, self._keeps_course = None, False
            return None
        return plan

    def _stand(self, context: TickContext) -> MotionPlan | None:
        """Return the plan of a robot that right of way may not move: halted, docked, called away or driven by hand."""
        now, (x, y, _) = context.tick / self._rate, context.here.numbers
        self._planner.clear()
        self._watch.restart()
        self._control.steers = False
        if not self._steered or math.hypot(context.moves[0], context.moves[1]) > _SLOW:
            self._steered = now
        return MotionPlan(FIXED, [(now, x, y)], True, (x, y)) if now - self._steered > HELD else None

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
        speed = max(control.speed(self._robot.situation(context).speed), _SLOW)
        direct = timed([[x, y], *ahead.points], now, speed, math.inf)
        trip, end, target = self._trip, (float(route[-1, 0]), float(route[-1, 1])), direct[-1][1:]
        if trip is None or math.dist(end, self._plan_end) > MOVED:  # a new plan to the same place is the same trip
            planner.clear()
            length = float(np.linalg.norm(np.diff(route, axis=0), axis=1).sum())
            trip = self._trip = RankedTrip(self._index, self._rate, target, now + min(length / speed, _LONGEST))
            self._tried = now
        self._steered, self._plan_end, trip.target, trip.passes = now, end, target, not ahead.ends
        stalled, plans = self._stalled(now, x, y, preferred), self._plans(context.tick)
        self._defer_if_stuck(trip, direct, stalled, plans)
        planner.keep_to(ahead.points, ahead.returns)
        self._speed = speed
        plan = yield from planner.plan(trip, direct, speed, self._others(context, plans, z, stalled), displaces=False)
        control.decide(planner.course, direct, ahead.returns)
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
        target: Array,
        own: bool,
        stalled: float,
        plans: dict[int, MotionPlan],
    ) -> Work[MotionPlan | None]:
        """Plan the trip to a target, (d,) m, which is the robot's `own` or inferred from its behaviour."""
        planner, now, speed = self._planner, context.tick / self._rate, max(situation.speed, _SLOW)
        x, y, z = context.here.numbers
        u, v = planner.paths.nearest_free_point(target).tolist()
        trip, stay = self._trip, self._robot.active_orders.task.stay
        has_goal = self._robot.components.route() is not None  # from the user's program, which overrides a dock
        zones = self._robot.planner.zones
        if zones is not None and zones.diversion is not None:
            stay, has_goal = None, True
        queues = zones is not None and zones.diversion is not None and bool(self._robot.progress.awaited_zone)
        is_new = (
            trip is None or trip.queues != queues or math.dist(trip.target, (u, v)) > (MOVED if stay is None else THERE)
        )
        if is_new and not planner.paths.leads(situation.position, np.array((u, v))):
            planner.clear()  # a multirotor crosses above the walls
            self._trip = None
            return None
        direct, docks = planner.direct(now, x, y, (u, v), speed), self._docks(situation) and not has_goal
        if trip is None or (is_new and (own or (trip.done and math.hypot(u - x, v - y) > AHEAD))):
            planner.clear()
            trip = self._trip = RankedTrip(self._index, self._rate, (u, v), 0.0 if docks else direct[-1][0], queues)
            self._tried = now
        trip.target, trip.passes = (u, v), not (own or trip.done) and math.hypot(u - x, v - y) > MOVED
        trip.update(now, x, y, math.inf if docks else stay or 0.0)
        self._defer_if_stuck(trip, direct, stalled, plans)
        altitude = float(target[2]) if len(target) == 3 else z
        others = self._others(context, plans, altitude, stalled)
        planner.keep_to(None, False)
        self._plan_end = math.inf, math.inf
        self._speed = speed
        plan = yield from planner.plan(trip, direct, speed, others, displaces=stay is not None or docks)
        if planner.course is not None and len(situation.position) == 3 and not (has_goal or _is_shared(trip, others)):
            self._level = self._free_level(context, altitude, planner.blocker, plans)
        if self._level is not None:
            planner.clear()
            return MotionPlan(trip.rank, direct[:2], False, trip.target)
        return plan

    def _plans(self, tick: int) -> dict[int, MotionPlan]:
        """Return the valid plans of other robots, by robot index."""
        found = {}
        for robot, (heard, payload) in self._heard.items():
            plan = decode(payload, self._rate) if tick - heard < VALID * self._rate else None
            if plan is not None:
                found[robot] = plan
        return found

    def _others(
        self, context: TickContext, plans: dict[int, MotionPlan], altitude: float, stalled: float
    ) -> list[Other]:
        """Return the robots and the closed areas that a robot at an altitude, m, can run into."""
        neighbours, here = context.neighbours, context.neighbours.here
        places, found = neighbours.places, []
        for robot in neighbours.placed:
            x, y, apart = places.x[robot], places.y[robot], neighbours.margins.apart[robot]
            if robot in neighbours.lost:
                apart += places.rho[robot]
            if abs(places.z[robot] - altitude) > apart + MARGIN and not neighbours.keeps_column(robot):
                continue
            if robot in neighbours.lost:
                found.append(Other.fixed(robot, x, y, apart))
                continue
            plan, (u, v, _) = plans.get(robot), neighbours.velocity(robot)
            blocks = stalled > STALLED and math.hypot(x - here.x, y - here.y) < 2.0 * apart
            stands = math.hypot(u, v) < _SLOW
            found.append(Other(robot, x, y, apart, self._margins[robot], plan, blocks or (stands and plan is None)))
            found[-1].stands = stands
        for disc in self._robot.components.closed():
            found.append(Other.fixed(NOBODY, float(disc.middle[0]), float(disc.middle[1]), disc.radius))
        return found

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
            idle = _is_idle(preferred) or (self._trip is not None and self._trip.rank == PARKED)
        else:
            idle = math.hypot(*self._planner.velocity(now, x, y, self._lead)) < 4.0 * _SLOW
        self._watch.elapse(now - self._watched)
        self._watched = now
        if idle:
            self._watch.restart()
        self._watch.move((x, y, 0.0))
        return self._watch.idle

    # The target

    def _docks(self, situation: Situation) -> bool:
        """Return whether another system steers the robot to a target."""
        aim = self._robot.components.aim()
        return aim is not None and math.dist(aim, situation.position[:2]) > 0.0

    def _own_target(
        self, situation: Situation, preferred: PreferredVelocity, plans: dict[int, MotionPlan]
    ) -> Array | None:
        """Return the target of a robot that travels on its own, (d,) m; None if it travels with or leads others."""
        aim = self._robot.components.aim()
        if aim is not None:
            return aim if self._docks(situation) else None
        goal, task = situation.goal, self._robot.active_orders.task
        has_own = task.behaviour == "go_to" or (task.behaviour == "tasks" and task.stay is not None)
        if goal is None or not has_own or self._robot.geofence.outside:
            return None
        if task.stay is None:
            place = float(goal[0]), float(goal[1])
            if preferred.note is not None or any(math.dist(plan.target, place) < _SAME for plan in plans.values()):
                self._common = place
            if math.dist(self._common, place) < MOVED:
                return None
        return goal

    def _is_involved(
        self, context: TickContext, stalled: float, preferred: PreferredVelocity, plans: dict[int, MotionPlan]
    ) -> bool:
        """Return whether a robot without a target of its own is blocked by robots, or may be in another's path."""
        x, y, _ = context.here.numbers
        kinds = {limit.kind for limit in self._limits}
        linked = "link" in kinds or "sight" in kinds  # yield requests resolve that
        if stalled > STALLED and "near" in kinds and not linked:
            self._blocked_at = x, y
        elif self._blocked_at is not None and (_is_idle(preferred) or math.dist(self._blocked_at, (x, y)) > ANNOUNCED):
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

    def _inferred_target(self, situation: Situation, preferred: PreferredVelocity) -> Array:
        """Return where the behaviour seems to be going, (d,) m."""
        here, velocity = situation.position, preferred.velocity
        trip = self._trip
        if _is_idle(preferred):
            return np.array((*trip.target, *here[2:])) if trip and trip.done and situation.goal is None else here
        speed = math.sqrt(float(velocity @ velocity))
        for goal in (self._robot.planner.asked, situation.goal):
            if goal is not None and len(goal) == len(here):
                ahead = self._robot.planner.past_walls(here, goal) - here
                if float(ahead @ velocity) > 0.7 * speed * math.sqrt(float(ahead @ ahead)):
                    return goal if goal is not situation.goal else self._edge_of_crowd(situation, goal)
        # A behaviour slows down over the last second to its target.
        length = AHEAD if speed > 0.95 * situation.speed else speed
        while length > THERE and not self._planner.paths.sees(here, here + velocity * (length / speed)):
            length -= THERE
        return np.asarray(here + velocity * (length / speed))

    def _edge_of_crowd(self, situation: Situation, goal: Array) -> Array:
        """Return where the trip to a goal of the whole swarm ends, so that robots that gather there stay put."""
        here, radius = situation.position, situation.widest * (0.5 + math.sqrt(0.5 * situation.count))
        corner, edge = self._planner.paths.way(here, goal)[-2], goal.copy()  # the last corner, or the robot
        edge[:2] += (corner - goal[:2]) * min(radius / max(math.dist(corner, goal[:2]), THERE), 1.0)
        return edge


def _is_shared(trip: RankedTrip, others: list[Other]) -> bool:
    """Return whether another robot is at the target or heads for it. Passing above that one would only trap both."""
    return any(
        math.dist(trip.target, place) < other.apart + MARGIN
        for other in others
        if other.plan is not None
        for place in (other.plan.target, (other.x, other.y))
    )


def _is_idle(preferred: PreferredVelocity) -> bool:
    return preferred.arrived or float(preferred.velocity @ preferred.velocity) < _SLOW * _SLOW


def _margin(me: Peer, other: Peer, period: float) -> float:
    """Return the distance beyond the separation at which neither robot's safety filter holds it back, m.

    Each filter allows for the other's speed during its own command timeout. That of a slow robot also needs room for
    what a faster one travels while its state ages.
    """
    coasting = max(other.speed * me.silence, me.speed * other.silence)
    return MARGIN + coasting + 2.0 * period * max(me.speed - other.speed, 0.0)
