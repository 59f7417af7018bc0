"""The search graph of a robot that follows a user's plan: the plan itself, with the roadmap as a costly alternative.

The user's planner may know obstacles that the map lacks, so leaving the plan costs a toll. A vertex of the roadmap
leads back only to the part of the plan beside which the search reached it, so no detour skips a loop of the plan.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.systems.right_of_way.roadmap import DistanceField, Roadmap, Vertex

SPACING: Final = 0.25  # m, between the points of a plan
_LEAVING: Final = 8.0  # s that a robot would rather wait than leave the plan
_OFF_PLAN: Final = 2.0  # toll for moving off the plan, as a multiple of the time that it takes
_WINDOW: Final = 8  # points by which the place on the plan can change along one edge of the roadmap
_ENTRIES: Final = 3  # points, from the nearest on, at which a robot can rejoin the plan


class PlanField(DistanceField):
    """The graph along `points`, m. A robot that `returns` has been moved off the plan; any other is on it."""

    def __init__(self, roadmap: Roadmap, points: list[list[float]], returns: bool) -> None:
        self._chain = [Vertex(x, y) for x, y in points]
        super().__init__(roadmap, self._chain[-1], self._chain[0])
        self.returns = returns
        self._beside = {vertex: number for number, vertex in enumerate(self._chain)}  # the place on the plan
        self._on_plan = set(self._chain)
        self._fixed = {(vertex.x, vertex.y) for vertex in self._chain}

    def origin(self, x: float, y: float) -> Vertex:
        vertex = Vertex(x, y)
        self._beside[vertex] = -1
        if not self.returns:
            self._on_plan.add(vertex)
        return vertex

    def successors(self, vertex: Vertex) -> list[Vertex]:
        roadmap, place, chain = self._roadmap, self._beside[vertex], self._chain
        if vertex.part is None and vertex.neighbours is None:
            vertex.neighbours = roadmap.attach(vertex.x, vertex.y).neighbours
        lattice = roadmap.neighbours(vertex)
        for other in lattice:
            if other not in self._beside:
                self._beside[other] = self._nearest(other, place)
        if vertex in self._on_plan:
            return chain[place + 1 : place + 2] + lattice
        near = [each for each in chain[max(place, 0) : place + _ENTRIES] if vertex.distance(each) < roadmap.longest]
        return [each for each in near if roadmap.sees(vertex.x, vertex.y, each.x, each.y)] + lattice

    def toll(self, vertex: Vertex, other: Vertex, duration: float) -> float:
        if vertex not in self._on_plan:
            return _OFF_PLAN * duration
        return 0.0 if other in self._on_plan else _LEAVING + _OFF_PLAN * duration

    def may_skip(self, x: float, y: float) -> bool:
        return (x, y) not in self._fixed

    def has_reached(self, vertex: Vertex) -> bool:
        return True

    def distance(self, vertex: Vertex) -> float:
        place = self._beside[vertex]
        return SPACING * (len(self._chain) - 1 - place) + _OFF_PLAN * vertex.distance(self._chain[place])

    def following(self, vertex: Vertex) -> Vertex | None:
        place = self._beside[vertex] + int(vertex in self._on_plan)
        return self._chain[place] if place < len(self._chain) else None

    def _nearest(self, vertex: Vertex, around: int) -> int:
        best, least = 0, math.inf
        for place in range(max(around - _WINDOW, 0), min(around + _WINDOW + 1, len(self._chain))):
            distance = vertex.distance(self._chain[place])
            if distance < least - 1e-6:
                best, least = place, distance
        return best
