"""A* on the lattice, in slices, so that no tick takes long however far the search goes."""

from __future__ import annotations

import math
from collections.abc import Callable
from heapq import heappop, heappush
from typing import TYPE_CHECKING, Final

from swarm_consensus.motion.planning.budget import Budget

if TYPE_CHECKING:
    from swarm_consensus.motion.planning.zone_costs import ZoneTraffic

STEP: Final = 0.2  # m between nodes
ROW: Final = 2**26  # node (i, j) has the number i * ROW + j
_EXPANDING: Final = 5  # units of the budget per expansion
_MOST: Final = 60_000  # expansions, or 2,400 m2, after which there is taken to be no path
_KEPT: Final = 0.85  # share of its cost that the previous path has, so that a robot does not dither between two
_TOLL: Final = 20.0  # m of detour that are worth a look at an obstacle that may have gone
_DOUBTED: Final = 4.0  # cost per metre through such an obstacle
_GREED: Final = 1.01  # weight of the heuristic, which breaks ties in open space
_DIAGONAL: Final = math.sqrt(2.0) - 1.0
_MOVES: Final = [(i, j, STEP * math.hypot(i, j)) for i in (-1, 0, 1) for j in (-1, 0, 1) if i or j]


class LatticeSearch:
    """The search for the cheapest path from one of the nodes `starts`, with their costs, to the node `goal`.

    Parameters
    ----------
    weights, weigh
        `Lattice.weights`, and `Lattice.weight`, which fills in a missing one.
    previous
        The nodes of the path that the robot follows.
    since
        A closed node that is trusted only until before this time, s, can be passed for a toll.
    zones
        They add to the costs, and forbid moves against a lane.
    """

    def __init__(
        self,
        weights: dict[int, float],
        weigh: Callable[[int], float | None],
        starts: dict[int, float],
        goal: int,
        previous: set[int],
        since: float,
        zones: ZoneTraffic | None = None,
    ) -> None:
        self._zones = zones
        self._weights = weights
        self._weigh = weigh
        self._goal = goal
        self._previous = previous
        self._since = since
        self._costs = dict(starts)
        self._before: dict[int, int] = {}
        self._closed: set[int] = set()
        self._open: list[tuple[float, int]] = sorted([(cost, node) for node, cost in starts.items()])
        self._current: int | None = None  # the node that is being expanded
        self.path: list[int] | None = None  # the result, once there is one; empty if there is no path

    def run(self, budget: Budget) -> None:
        """Continue until there is a result, or the share of the budget is spent."""
        while budget.has_share and self.path is None:
            if self._current is None and (not self._open or len(self._closed) >= _MOST):
                self.path = []
                break
            node = heappop(self._open)[1] if self._current is None else self._current
            if node == self._goal:
                path = [node]
                while path[-1] in self._before:
                    path.append(self._before[path[-1]])
                self.path = path[::-1]
            elif node not in self._closed:
                self._current = node
                if not self._expand(node):
                    return
                self._current = None
                budget.spent += _EXPANDING if self._zones is None else 3 * _EXPANDING

    def _expand(self, node: int) -> bool:
        """Return False if a neighbour's weight has to wait for the next tick. The call must then be repeated."""
        weights, costs, closed = self._weights, self._costs, self._closed
        cost, toll = costs[node], _TOLL if weights.get(node, 1.0) > 0.0 else 0.0
        east = (node - self._goal + ROW // 2) // ROW
        north = node - self._goal - east * ROW
        for i, j, length in _MOVES:
            other = node + i * ROW + j
            if other in closed:
                continue
            weight = weights.get(other, 0.0)
            if weight == 0.0:
                computed = self._weigh(other)
                if computed is None:
                    return False
                weight = computed
            if weight > 0.0:
                through = cost + length * weight * (_KEPT if other in self._previous else 1.0)
            elif -weight < self._since:
                through = cost + toll * (_KEPT if other in self._previous else 1.0) + length * _DOUBTED
            else:
                continue
            if self._zones is not None and through < costs.get(other, math.inf):
                (a, b), (c, d) = _centre(node), _centre(other)
                through += self._zones.toll(a, b, c, d)
            if through < costs.get(other, math.inf):
                costs[other], self._before[other] = through, node
                x, y = abs(east + i), abs(north + j)
                left = x + _DIAGONAL * y if x > y else y + _DIAGONAL * x
                heappush(self._open, (through + _GREED * STEP * left, other))
        closed.add(node)
        return True


def _centre(node: int) -> tuple[float, float]:
    i = (node + ROW // 2) // ROW
    return STEP * (i + 0.5), STEP * (node - i * ROW + 0.5)
