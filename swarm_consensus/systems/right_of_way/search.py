"""Searches on the roadmap: the fastest trajectory among reservations, and the nearest place to get out of the way.

The first is Safe Interval Path Planning (M. Phillips and M. Likhachev, "SIPP: Safe interval path planning for dynamic
environments", 2011): A* over pairs of a vertex and an interval of time in which that vertex is free.
"""

from __future__ import annotations

import math
from heapq import heappop, heappush
from typing import Final

import numpy as np

from swarm_consensus.systems.right_of_way.radio_coverage import RadioCoverage
from swarm_consensus.systems.right_of_way.reservations import NOBODY, Disc, Reservations
from swarm_consensus.systems.right_of_way.roadmap import DistanceField, Roadmap, Vertex
from swarm_consensus.systems.right_of_way.slow_zones import slowed
from swarm_consensus.systems.right_of_way.trajectory import Trajectory, hastened
from swarm_consensus.utilities.work import Work

EXPANSIONS: Final = 4000  # per search
_EXPANDING: Final = 8  # units of the budget per expansion, without the reservations
BUFFER: Final = 0.2  # s between two robots' uses of a vertex, beyond their separation
_GREED: Final = 1.05  # weight of the heuristic: trajectories may take this much longer, and searches are much shorter
_SHORT: Final = 3.0  # cost of ending short of the goal, as a multiple of the time that the rest would take
_SKIPPED: Final = 8  # edges that one shortcut may replace
_CUT: Final = 0.04  # m by which a shortcut may enter a reservation
_PATIENCE: Final = 90.0  # s that reaching the goal is worth


class _State:
    """A vertex during one of its safe intervals, with the cheapest known way to get there."""

    def __init__(self, vertex: Vertex, begin: float, end: float) -> None:
        self.vertex = vertex
        self.begin = begin
        self.end = end
        self.cost = math.inf  # s: the time since the start, plus tolls
        self.arrival = begin  # s
        self.departure = begin  # s, from the parent
        self.parent: _State | None = None
        self.closed = False

    def trajectory(self) -> Trajectory:
        found, state = [(self.arrival, self.vertex.x, self.vertex.y)], self
        while (parent := state.parent) is not None:
            if state.departure > parent.arrival:
                found.append((state.departure, parent.vertex.x, parent.vertex.y))
            found.append((parent.arrival, parent.vertex.x, parent.vertex.y))
            state = parent
        return found[::-1]


class Found:
    """The result of a search. Without `complete`, the trajectory ends at a safe place as near the goal as possible."""

    def __init__(self, trajectory: Trajectory, cost: float, complete: bool, exhaustive: bool = True) -> None:
        self.trajectory = trajectory
        self.cost = cost
        self.complete = complete
        self.exhaustive = exhaustive  # False: the search was cut short, so a better result may exist

    @property
    def waits(self) -> bool:
        """Whether the robot stops on the way for more than a moment."""
        steps = zip(self.trajectory, self.trajectory[1:], strict=False)
        return any(x == u and y == v and after - before > 0.5 for (before, x, y), (after, u, v) in steps)


class Search:
    """One search for a robot that moves at `speed`, m/s, from where and when `reserved` says.

    Run either `fastest` or `refuge`, once. Both prefer to stay within a `coverage`.
    """

    def __init__(
        self,
        roadmap: Roadmap,
        field: DistanceField,
        reserved: Reservations,
        speed: float,
        coverage: RadioCoverage | None = None,
    ) -> None:
        self._coverage = coverage
        self._roadmap = roadmap
        self._field = field
        self._reserved = reserved
        self._speed = speed
        self._states: dict[Vertex, list[_State]] = {}
        self._open: list[tuple[float, int, _State]] = []
        self._pushed = 0
        self._start = field.origin(reserved.x, reserved.y)
        self._expanded = 0
        self._best: _State | None = None  # the best place short of the goal
        self._bound = math.inf  # s, its cost

    def fastest(self, stays: bool, bound: float = math.inf) -> Work[Found | None]:
        """Return the cheapest trajectory to the goal; None if the robot has nowhere to go within the cost `bound`, s.

        If it `stays`, the goal must remain free for good. A goal that cannot be reached is approached.
        """
        roadmap, field, reserved, goal = self._roadmap, self._field, self._reserved, self._field.goal
        taken = stays and reserved.is_taken(goal.x, goal.y)
        taken = taken or any(disc.toll == math.inf for disc in reserved.discs_near(goal.x, goal.y, 0.0))
        safe = reserved.safe_intervals(reserved.x, reserved.y, 0.0)
        self._begin(safe[0][1] if safe and safe[0][0] <= reserved.now else reserved.now)
        self._bound = bound
        while self._expanded < EXPANSIONS and (state := self._next()) is not None:
            vertex = state.vertex
            if vertex is goal and (state.end == math.inf or not stays):
                return Found(self._smoothed(state.trajectory(), stays), state.cost, True)
            if state.end == math.inf:
                if vertex is self._start:
                    yield from self._measuring(vertex)
                cost = state.cost + _SHORT * self._left(vertex) / self._speed + (0.0 if taken else _PATIENCE)
                if cost < self._bound:
                    self._best = state
                    self._bound = cost
            if not roadmap.is_built(vertex.x, vertex.y):
                yield from roadmap.building(vertex.x, vertex.y)
            for there in self._expand(state):
                if not field.has_reached(there.vertex):
                    yield from field.reaching(there.vertex)
                self._push(there, _GREED * field.distance(there.vertex) / self._speed)
            yield _EXPANDING
        if self._best is None:
            return None
        return Found(self._smoothed(self._best.trajectory(), True), self._bound, False, self._expanded < EXPANSIONS)

    def refuge(self, paths: Reservations, ends: list[Disc]) -> Work[Trajectory | None]:
        """Return the cheapest trajectory to a place off all `paths` from which the goal is not behind one of `ends`."""
        self._begin(math.inf)
        while self._expanded < EXPANSIONS and (state := self._next()) is not None:
            vertex = state.vertex
            if paths.occupant(vertex.x, vertex.y, paths.now, math.inf, 0.0) == NOBODY:
                if ends:
                    yield from self._measuring(vertex)
                if not self._is_behind(vertex, ends):
                    return state.trajectory()
            if not self._roadmap.is_built(vertex.x, vertex.y):
                yield from self._roadmap.building(vertex.x, vertex.y)
            for there in self._expand(state):
                self._push(there, 0.0)
            yield _EXPANDING
        return None

    def _measuring(self, vertex: Vertex) -> Work[None]:
        """Extend the distance field as far as `_first_step` and `_left` need it for a vertex."""
        for each in self._field.successors(vertex) if vertex is self._start else [vertex]:
            yield from self._field.reaching(each)

    def _smoothed(self, trajectory: Trajectory, stays: bool) -> Trajectory:
        """Cut the corners that only the lattice causes, and arrive earlier if that is free of conflicts."""
        if len(trajectory) < 3:
            return trajectory
        found, first, reserved, zones = [trajectory[0]], 0, self._reserved, self._roadmap.zones
        for last in range(2, len(trajectory)):
            (_, x, y), (_, u, v) = found[-1], trajectory[last]
            (_, a, b), (_, c, d) = trajectory[last - 2], trajectory[last - 1]
            shortcut = [found[-1], trajectory[last]]
            if (
                last - first > _SKIPPED
                or (a == c and b == d)  # a stop stays where it is
                or (c == u and d == v)
                or not self._field.may_skip(c, d)
                or not self._roadmap.sees(x, y, u, v)
                or self._slowness(x, y) != self._slowness(u, v)
                or (zones is not None and zones.are_dearer(np.array([(x, y), (c, d), (u, v)]))[-1])
                or reserved.first_disc(shortcut) is not None
                or reserved.first_conflict(shortcut, False, _CUT) != NOBODY
            ):
                first = last - 1
                found.append(trajectory[first])
        found.append(trajectory[-1])
        self._roadmap.budget.spent += _EXPANDING * len(trajectory)
        faster = hastened(found, self._speed)
        if zones is not None and zones.layout.has_slow_regions:
            faster = slowed(faster, self._speed, zones.layout)
        return faster if reserved.first_conflict(faster, stays, _CUT) == NOBODY else found

    def _slowness(self, x: float, y: float) -> float:
        zones = self._roadmap.zones
        return 1.0 if zones is None else zones.slowness(x, y, self._speed)

    def _is_behind(self, vertex: Vertex, discs: list[Disc]) -> bool:
        following = self._first_step(vertex) if discs else None
        while following is not None:
            self._roadmap.budget.spent += 1
            for disc in discs:
                if disc.meets(vertex.x, vertex.y, following.x, following.y):
                    return True
            vertex, following = following, self._field.following(following)
        return False

    def _first_step(self, vertex: Vertex) -> Vertex | None:
        if vertex is not self._start:
            return self._field.following(vertex)
        best, least = None, math.inf
        for other in self._field.successors(vertex):
            length = vertex.distance(other) + self._field.distance(other)
            if length < least:
                best, least = other, length
        return best

    def _left(self, vertex: Vertex) -> float:
        """Return the length of the shortest path from a vertex to the goal, m."""
        if vertex is not self._start:
            return self._field.distance(vertex)
        step = self._first_step(vertex)
        return math.inf if step is None else vertex.distance(step) + self._field.distance(step)

    def _begin(self, until: float) -> None:
        state = _State(self._start, self._reserved.now, until)
        state.cost = 0.0
        self._push(state, 0.0)

    def _push(self, state: _State, left: float) -> None:
        """Queue a state, from which the goal is an estimated `left` seconds away."""
        self._pushed += 1
        heappush(self._open, (state.cost + left, self._pushed, state))

    def _next(self) -> _State | None:
        while self._open:
            estimate, _, state = heappop(self._open)
            if estimate >= self._bound:
                break
            if not state.closed:
                state.closed = True
                return state
        return None

    def _states_of(self, vertex: Vertex) -> list[_State]:
        found = self._states.get(vertex)
        if found is None:
            safe = self._reserved.safe_intervals(vertex.x, vertex.y, BUFFER)
            self._roadmap.budget.spent += 1 + len(safe)
            found = self._states[vertex] = [_State(vertex, begin, end) for begin, end in safe]
        return found

    def _expand(self, state: _State) -> list[_State]:
        """Try all edges from a state, and return the states to which it is the cheapest way so far."""
        vertex, field, zones = state.vertex, self._field, self._roadmap.zones
        improved: list[_State] = []
        discs = self._reserved.discs_near(vertex.x, vertex.y, self._roadmap.longest)
        slowness = self._slowness(vertex.x, vertex.y)
        for other in field.successors(vertex):
            length = vertex.distance(other)
            duration = length / self._speed
            toll = field.toll(vertex, other, duration)
            if self._coverage is not None:
                toll += length * self._coverage.toll(other.x, other.y)
            if zones is not None:
                delay = duration * (0.5 * (slowness + self._slowness(other.x, other.y)) - 1.0)  # a part of their toll
                is_barred = zones.bars(vertex.x, vertex.y, other.x, other.y)
                toll += math.inf if is_barred else max(self._roadmap.toll(vertex, other) / self._speed - delay, 0.0)
                duration += delay
            for disc in discs:
                if disc.meets(vertex.x, vertex.y, other.x, other.y):
                    toll += disc.toll * (length + 1e-3)
            if toll < math.inf:
                self._move(state, other, duration, toll, improved)
        self._expanded += 1
        return improved

    def _move(self, state: _State, vertex: Vertex, duration: float, toll: float, improved: list[_State]) -> None:
        """Try one edge. Both of its ends must be free when the robot is half way, so nobody can come towards it."""
        for there in self._states_of(vertex):
            departure = max(state.arrival, there.begin - 0.5 * duration)
            if departure + 0.5 * duration > state.end:
                break
            arrival = departure + duration
            cost = state.cost + arrival - state.arrival + toll
            if arrival <= there.end and cost < there.cost - 1e-9 and not there.closed:
                there.cost = cost
                there.arrival = arrival
                there.departure = departure
                there.parent = state
                improved.append(there)
