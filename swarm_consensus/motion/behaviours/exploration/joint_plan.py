"""The search for a joint plan: a job for each robot of a connected team, rated by rehearsing them together.

A plan is worth more the sooner some robot with a scanner reaches each target. The search begins with the last plan and
with convoys, in which the whole team follows one robot, and then tries changes at random. Points are x + iy, m.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from swarm_consensus.motion.behaviours.exploration.rehearsal import LinkGrades, Rehearsal
from swarm_consensus.motion.behaviours.exploration.roadmap import SQUARE, CoarseRoadmap, CostField, Nodes
from swarm_consensus.motion.mapping.tiles import CELL, Points
from swarm_consensus.utilities.work import Work

STRIDE = 0.8  # m that the fastest robot travels in one step
HORIZON = 24  # steps of a rehearsal
CONVOYS = 3  # that are tried, to the cheapest targets
TRIES = 24  # changes to the best plan
CHANGE = 0.01  # share of a plan's worth that is lost for each job that differs from the last plan
TURN = 2.5  # steps that a robot loses by turning round
PENALTY = 8.0  # m of a target's penalty that leave 1 / e of its worth
_REACHED = 1.0  # m from a target
_STRAINED = 0.3  # share of a plan's worth that is lost for each grade of the links at its end
_TURNING = 0.03  # the same for each step of turning
_MEETING, _NARROW = 0.01, 4.0  # for each step of an encounter, and how much more in a narrow place
_SOON = np.exp(-np.arange(HORIZON) / 10.0)  # weight of an encounter in each step
_MOST_NODES = math.ceil(1.5 * HORIZON * STRIDE / (SQUARE * CELL))  # of a route
_RATING_COST = 15_000  # in the units of `frontiers`, without that of the links
_ROUTE_COST = 8_000


class PlannedRobot(NamedTuple):
    robot: int  # index in the roster
    place: complex
    direction: complex  # of its last motion; 0 if that is unknown
    pace: float  # its speed as a share of the fastest robot's; 0 for the base
    scans: bool


class ScoutJob(NamedTuple):
    """Go to where the member `by` is, and from there to a destination, if there is one."""

    destination: int | None
    by: int


class PlanTarget(NamedTuple):
    place: complex
    field: CostField
    worth: float


Plan = tuple[ScoutJob, ...]


class Preference(NamedTuple):
    decay: float  # m of travel after which a target is worth 1 / e
    huddle: float  # 1/m, by which a plan loses worth with the mean way of the team to its nearest target


class PlanSearch:
    """Compares plans for `members` on a roadmap. Robots in a queue keep a `gap`, m."""

    def __init__(
        self,
        roadmap: CoarseRoadmap,
        members: Sequence[PlannedRobot],
        destinations: Sequence[PlanTarget],
        grades: LinkGrades,
        gap: float,
    ) -> None:
        self._roadmap = roadmap
        self._members = members
        self._destinations = destinations
        self._grades = grades
        self.rehearsal = Rehearsal(grades, [member.place for member in members], gap)
        self._gap = gap
        self._starts = roadmap.nearest(np.array([member.place for member in members]))
        self._costs = np.stack([each.field.costs for each in destinations], axis=1).clip(max=1e4)  # (nodes, targets)
        self._worths = np.array([each.worth for each in destinations])
        self._scans = np.array([member.scans for member in members])
        self._to_members: dict[int, CostField] = {}
        self._routes: dict[tuple[int, ScoutJob], tuple[list[complex], Nodes, int]] = {}
        self._ratings: dict[Plan, float] = {}

    def convoy(self, destination: int) -> Plan:
        """Return the plan in which all follow the robot that is nearest to a destination."""
        costs = self._costs[self._starts, destination] + 1e5 * ~self._scans
        return (ScoutJob(destination, int(costs.argmin())),) * len(self._members)

    def best(self, last: Plan | None, preference: Preference, rng: np.random.Generator) -> Work[Plan]:
        """Return the best plan that the search finds."""
        best, most = self.convoy(0), -math.inf
        candidates = [self.convoy(destination) for destination in range(min(CONVOYS, len(self._destinations)))]
        candidates += [self._spread()] if last is None else [last, self._spread()]
        for turn in range(len(candidates) + TRIES):
            plan = candidates[turn] if turn < len(candidates) else self._changed(best, rng)
            changes = sum([job != old for job, old in zip(plan, last or plan, strict=True)])
            rating = (yield from self._rating(plan, preference)) * (1.0 - CHANGE) ** changes
            if rating > most * (1.0 + 1e-6):
                best = plan
                most = rating
        return best

    def _spread(self) -> Plan:
        """Return the plan in which robots and destinations are paired, the cheapest first."""
        costs = self._costs[self._starts] - PENALTY * np.log(self._worths) + 1e5 * ~self._scans[:, None]
        jobs = [ScoutJob(int(row.argmin()), member) for member, row in enumerate(costs)]
        for _ in range(min(costs.shape)):
            member, destination = np.unravel_index(costs.argmin(), costs.shape)
            jobs[member] = ScoutJob(int(destination), int(member))
            costs[member] = costs[:, destination] = math.inf
        return tuple(jobs)

    def _changed(self, plan: Plan, rng: np.random.Generator) -> Plan:
        """Send one to three robots to one place: a teammate, its destination, or a destination near them."""
        count, jobs = len(plan), list(plan)
        members = rng.integers(count, size=rng.choice((1, 1, 1, 2, 2, 3))).tolist()
        by, is_direct, kind = int(rng.integers(count)), rng.random() < 0.7, rng.random()
        destination = plan[by].destination if kind < 0.25 else None
        if kind > 0.35:
            by_cost = np.argsort(self._costs[self._starts[members[0] if is_direct else by]], kind="stable")
            destination = int(by_cost[min(rng.geometric(0.3), len(by_cost)) - 1])
        for member in members:
            jobs[member] = ScoutJob(destination, member if is_direct else by)
        return tuple(jobs)

    def _rating(self, plan: Plan, preference: Preference) -> Work[float]:
        if plan in self._ratings:
            yield _RATING_COST // 3
            return self._ratings[plan]
        routes, nodes, turns = [], [], 0
        for member, job in enumerate(plan):
            points, passed, turning = yield from self._route(member, job)
            turns += turning
            routes.append(points[:1] * turning + points)
            nodes.append(np.concatenate((passed[:1].repeat(turning), passed)))
        before = self._grades.cost
        progress, strain = self.rehearsal.run(routes, self._queues(plan), HORIZON)
        track = np.array([passed[done] for passed, done in zip(nodes, np.array(progress).T, strict=True)])
        remaining = self._costs[track]  # (members, steps, destinations) m
        nearest, behind = remaining[self._scans].min(axis=0), remaining[:, -1].mean(axis=0)
        is_reached = nearest <= _REACHED
        later = STRIDE * HORIZON + nearest[-1] + behind
        travel = np.where(is_reached.any(axis=0), STRIDE * is_reached.argmax(axis=0) + _REACHED, later)
        rating = float(self._worths @ np.exp(-travel / preference.decay - preference.huddle * behind.min()))
        losses = _STRAINED * strain + _TURNING * turns + _MEETING * self._encounters(plan, track)
        self._ratings[plan] = rating * math.exp(-losses)
        yield _RATING_COST + self._grades.cost - before
        return self._ratings[plan]

    def _encounters(self, plan: Plan, track: Nodes) -> float:
        """Return the steps in which robots of different queues are in each other's way, weighted by time and place."""
        places, narrowness = self._roadmap.places[track], self._roadmap.narrowness[track]
        kinds = np.array(
            [-1 - member if job.destination is None else job.destination for member, job in enumerate(plan)]
        )
        apart = np.abs(places[:, None] - places)
        meets = (apart[..., 1:] < np.minimum(self._gap, apart[..., :-1])) & (kinds[:, None] != kinds)[..., None]
        return float((meets.sum(axis=1) * (1.0 + _NARROW * narrowness[:, 1:]) * _SOON).sum())

    def _queues(self, plan: Plan) -> list[list[int]]:
        """Return the members by destination, the nearest first."""
        ways: dict[int, list[tuple[float, int]]] = {}
        for member, (destination, by) in enumerate(plan):
            key = -1 - by if destination is None else destination
            way = 0.0 if destination is None else self._costs.item(self._starts[by], destination)
            if by != member and by in self._to_members:
                way += self._to_members[by].costs.item(self._starts[member])
            ways.setdefault(key, []).append((way, member))
        return [[member for _, member in sorted(queue)] for queue in ways.values()]

    def tracks(self, plan: Plan, steps: int) -> Work[list[Points]]:
        """Return where each member is after 0 to `steps` steps, if it turns in no time."""
        routes = []
        for member, job in enumerate(plan):
            routes.append((yield from self._route(member, job))[0])
        progress = np.array(self.rehearsal.run(routes, self._queues(plan), steps)[0]).T
        return [np.array(route)[done] for route, done in zip(routes, progress, strict=True)]

    def gets_on(self, plan: Plan, destination: int, count: int) -> Work[bool]:
        """Return whether `count` members reach a destination, or the team is still under way at the horizon."""
        before = self._grades.cost
        tracks = np.array((yield from self.tracks(plan, HORIZON)))
        yield _RATING_COST + self._grades.cost - before
        arrived = self._costs[self._roadmap.nearest(tracks[:, -1]), destination] <= _REACHED + STRIDE
        return bool(arrived.sum() >= count or (tracks[:, -1] != tracks[:, -2]).any())

    def remaining(self, destination: int) -> list[float]:
        """Return the cost of each member's way to a destination, m."""
        costs: list[float] = self._costs[self._starts, destination].tolist()
        return costs

    def _route(self, index: int, job: ScoutJob) -> Work[tuple[list[complex], Nodes, int]]:
        """Return a member's position and the nearest node after each step, and the steps of its first turn."""
        if (index, job) in self._routes:
            return self._routes[index, job]
        member, nodes = self._members[index], [self._starts.item(index)]
        if member.pace and job.by != index:
            if job.by not in self._to_members:
                self._to_members[job.by] = yield from self._roadmap.field([self._starts.item(job.by)])
            nodes = self._to_members[job.by].path(nodes[0], _MOST_NODES)
        end = None
        if member.pace and job.destination is not None:
            place, field, _ = self._destinations[job.destination]
            nodes += field.path(nodes[-1], _MOST_NODES + 1 - len(nodes))[1:]
            end = place if abs(place - self._roadmap.places[nodes[-1]]) < STRIDE else None
        points = np.concatenate(([member.place], self._roadmap.places[nodes[1:]], [] if end is None else [end]))
        points[1:-1] = (points[:-2] + points[1:-1] + points[2:]) / 3.0
        along = np.append(0.0, np.abs(np.diff(points)).cumsum())
        stride = STRIDE * (member.pace or 1.0)
        samples = (stride * np.arange(min(math.ceil(along[-1] / stride), HORIZON) + 1)).clip(max=along[-1])
        route: list[complex] = np.interp(samples, along, points).tolist()
        passed = np.array(nodes)[np.searchsorted(along, samples).clip(max=len(nodes) - 1)]
        angle = abs(np.angle((route[min(2, len(route) - 1)] - route[0]) * member.direction.conjugate()))
        self._routes[index, job] = route, passed, round(TURN * angle / math.pi - 0.2)
        yield _ROUTE_COST
        return self._routes[index, job]
