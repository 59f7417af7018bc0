"""The fastest paths among walls and zones, on a directed graph.

A path bends at the corners of walls, and also on the outline of a zone: to pass it, to leave it sooner, or to cross a
one-way lane. The graph is therefore the visibility graph with further vertices on these outlines.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from itertools import chain
from typing import Any, Final, NamedTuple, TypeAlias

import numpy as np
import shapely
from scipy.sparse import csr_array
from scipy.sparse.csgraph import dijkstra

from swarm_consensus.motion.planning.visibility import Places
from swarm_consensus.motion.planning.visibility_graph import VisibilityGraph
from swarm_consensus.motion.planning.zone_costs import ZoneLayout, ZoneTraffic
from swarm_consensus.safety.trail import distance_to_segment
from swarm_consensus.utilities.arrays import Array, length
from swarm_consensus.utilities.work import Work

IsClear: TypeAlias = Callable[[float, float, float, float], bool]  # of the segment from (x, y) to (u, v)
_SPACING: Final = 2.0  # m, least distance between the vertices along the side of a zone
_SAMPLES: Final = 300  # of those, at most
_JOINED: Final = 150  # nearest vertices of outlines, to which a vertex is joined
_KEPT: Final = 128  # goals
_WEIGHTS: Final = 4  # sets of avoided zones
_MOVED: Final = 0.25  # m, after which a robot updates its path
_STRAYED: Final = 0.6  # m from that, at which it plans anew
_STARTS: Final = 3  # paths that are kept for each goal
_PASSED: Final = 0.15  # m from a vertex, within which a robot heads for the next
_BATCH: Final = 12  # candidates for the first vertex
_PAIRS: Final = 400  # of vertices, in one step
_LEAST: Final = 1e-9  # m, since a cost of zero means no edge


class ZoneRoute(NamedTuple):
    points: Array  # (k, 2) m; without a path, the start twice and then the goal
    cost: float  # m, as if no zone were avoided; infinite without a path


class ZoneGraph:
    """The graph of one map. Its vertices are those on outlines, and then the corners of `walls`.

    `before` is the graph of the map from which `walls` was derived by closing a region.
    """

    def __init__(
        self,
        layout: ZoneLayout,
        free: shapely.Geometry,
        walls: VisibilityGraph,
        is_clear: IsClear,
        before: ZoneGraph | None = None,
    ) -> None:
        self._layout = layout
        self._corners = walls.corners
        self.is_clear = is_clear
        self._bends: Array = on_outlines(layout, free) if before is None else before._bends
        self._at = np.concatenate((self._bends, walls.corners.at))
        self._points: list[list[float]] = self._at.tolist()
        self._edges: Places = np.zeros((0, 2), dtype=np.intp)  # (m, 2), from and to
        self._costs: Array = np.zeros(0)
        self._weights: dict[frozenset[int], Any] = {}  # by the avoided zones
        self._fields: dict[tuple[bytes, frozenset[int]], tuple[Array, Places]] = {}

    def connect(self, walls: VisibilityGraph, before: ZoneGraph | None) -> Work[None]:
        """Find the edges, before any other use. The arguments are those of the constructor."""
        known = 0 if before is None else len(before._corners.at)
        links = walls.links.some(walls.links.second >= known)
        found = [len(self._bends) + np.column_stack((links.first, links.second))]
        among_bends = _in_batches(self._among_bends()) if before is None else []
        for pairs in chain(among_bends, map(self._to_bends, range(known, len(walls.corners.at)))):
            found.append(self._visible(pairs))
            yield 100 + 5 * len(pairs)
        new = np.concatenate(found)
        edges, costs = [self._edges], [self._costs]
        if before is not None:
            kept = ~(yield from walls.are_cut(self._at, before._edges[:, 0], before._edges[:, 1]))
            edges, costs = [before._edges[kept]], [before._costs[kept]]
        for pairs in _in_batches(np.concatenate((new, new[:, ::-1]))):
            each = self._layout.costs(self._at[pairs[:, 0]], self._at[pairs[:, 1]], frozenset()) + _LEAST
            edges.append(pairs[np.isfinite(each)])
            costs.append(each[np.isfinite(each)])
            yield 200 + len(pairs) * len(self._layout.regions.points) // 10
        self._edges, self._costs = np.concatenate(edges), np.concatenate(costs)
        self._reversed(frozenset())
        yield 500 + len(self._edges) // 8

    def _to_bends(self, corner: int) -> Places:
        towards = self._bends - self._corners.at[corner]
        bends = np.flatnonzero(self._corners.bend(slice(corner, corner + 1), towards))
        bends = bends[length(towards[bends]).argsort(kind="stable")[:_JOINED]]
        return np.column_stack((bends, np.full(len(bends), len(self._bends) + corner)))

    def _among_bends(self) -> Places:
        nearest = length(self._bends[:, None] - self._bends).argsort(axis=1, kind="stable")[:, 1 : _JOINED + 1]
        pairs = np.column_stack((np.arange(len(nearest)).repeat(nearest.shape[1]), nearest.ravel()))
        return np.unique(np.sort(pairs, axis=1), axis=0)

    def _visible(self, pairs: Places) -> Places:
        ends = self._at[pairs].reshape(-1, 4).tolist()
        return np.asarray(pairs[np.array([self.is_clear(*each) for each in ends], dtype=bool)])

    def _reversed(self, avoided: frozenset[int]) -> Any:
        """Return the matrix of the reversed edges, for searches from a goal."""
        if avoided not in self._weights:
            _make_room(self._weights, _WEIGHTS)
            (starts, ends), count = self._edges.T, len(self._at)
            costs = self._costs + self._layout.avoidance(self._at[starts], self._at[ends], avoided)
            self._weights[avoided] = csr_array((costs, (ends, starts)), (count, count))
        return self._weights[avoided]

    def _candidates(self, place: Array) -> Places:
        """Return the vertices at which a path from or to a place can bend first."""
        tangent = np.flatnonzero(self._corners.bend(slice(None), place - self._corners.at))
        return np.concatenate((np.arange(len(self._bends)), len(self._bends) + tangent))

    def _field(self, goal: Array, avoided: frozenset[int]) -> tuple[Array, Places]:
        """Return each vertex's cost to the goal, m, and the next vertex. The goal is the one after the last."""
        key = goal.tobytes(), avoided
        if key not in self._fields:
            _make_room(self._fields, _KEPT)
            (x, y), points, edges, count = goal.tolist(), self._points, self._reversed(avoided), len(self._at)
            seen = [each for each in self._candidates(goal).tolist() if self.is_clear(x, y, *points[each])]
            last = np.array(seen, dtype=edges.indices.dtype)
            costs = self._layout.costs(self._at[last], goal, avoided) + _LEAST
            rows = np.append(edges.indptr, edges.nnz + len(last)).astype(last.dtype)
            graph = csr_array((np.append(edges.data, costs), np.append(edges.indices, last), rows), (count + 1,) * 2)
            remaining, following = dijkstra(graph, indices=[count], return_predecessors=True)
            self._fields[key] = remaining[0], following[0].astype(np.intp)
        return self._fields[key]

    def route(self, start: Array, goal: Array, avoided: frozenset[int]) -> ZoneRoute:
        """Return the cheapest path between two points of the free space, (2,) m."""
        (x, y), (u, v), cost = start.tolist(), goal.tolist(), math.inf
        if self.is_clear(x, y, u, v):
            leeway = np.maximum(self._layout.leeway(start), self._layout.leeway(goal))
            cost = float(self._layout.costs(start, goal[None], avoided, leeway)[0])
            if cost < math.hypot(u - x, v - y) + _PASSED:
                return ZoneRoute(np.array((start, goal)), cost)
        remaining, following = self._field(goal, avoided)
        vertex, cost = self._first(start, remaining, avoided, cost)
        if math.isinf(cost):
            return ZoneRoute(np.array((start, start, goal)), cost)
        points = []
        while vertex < len(self._at):
            points.append(self._points[vertex])
            vertex = int(following[vertex])
        points.append([u, v])
        while len(points) > 1 and math.dist(points[0], (x, y)) < _PASSED and self.is_clear(x, y, *points[1]):
            del points[0]
        way = np.array([[x, y], *points])
        if avoided:
            cost = float(self._layout.costs(way[:-1], way[1:], frozenset(), math.inf).sum())
        return ZoneRoute(way, cost)

    def _first(self, start: Array, remaining: Array, avoided: frozenset[int], least: float) -> tuple[int, float]:
        """Return the first vertex of a path that costs less than `least`, m, and its cost; else the goal and that."""
        (x, y), best, candidates = start.tolist(), len(self._at), self._candidates(start)
        bounds = remaining[candidates] + length(self._at[candidates] - start)
        order, size = bounds.argsort(kind="stable"), _BATCH
        while len(order := order[bounds[order] < least]):
            seen = [each for each in candidates[order[:size]].tolist() if self.is_clear(x, y, *self._points[each])]
            if seen:
                costs = remaining[seen] + self._layout.costs(start, self._at[seen], avoided, self._layout.leeway(start))
                if costs.min() < least:
                    best, least = seen[int(costs.argmin())], float(costs.min())
            order, size = order[size:], 4 * size
        return best, least


class KeptRoute(NamedTuple):
    route: ZoneRoute  # from the last start
    origin: Array  # (2,) m, at which its first segment began


class ZoneRoutes:
    """One robot's paths on a graph.

    It keeps to a path while it is near that. Costs jump at the border of a zone, so a robot that planned anew whenever
    it has drifted across one could turn back again and again.
    """

    def __init__(self, graph: ZoneGraph, traffic: ZoneTraffic) -> None:
        self.graph = graph
        self.traffic = traffic
        self._routes: dict[tuple[bytes, frozenset[int]], list[KeptRoute]] = {}  # by the goal and the avoided zones

    def route(self, start: Array, goal: Array) -> ZoneRoute:
        """Return `ZoneGraph.route`, or the rest of an earlier result. It begins at or near the `start`."""
        key, (x, y) = (goal.tobytes(), self.traffic.avoided), start.tolist()
        routes = self._routes.pop(key, [])
        _make_room(self._routes, _KEPT)
        self._routes[key] = routes
        found = None
        for index, kept in enumerate(routes):
            last, (u, v) = kept.route.points[:2].tolist()
            moved = math.dist(last, (x, y))
            if not moved or (moved < min(_MOVED, 0.5 * math.hypot(u - x, v - y)) and self.graph.is_clear(x, y, u, v)):
                return kept.route
            if moved < _STRAYED:
                found = self._continued(routes.pop(index), start)
                break
        found = found or KeptRoute(self.graph.route(start, goal, self.traffic.avoided), start.copy())
        routes[:] = [found, *routes[: _STARTS - 1]]
        return found.route

    def _continued(self, kept: KeptRoute, start: Array) -> KeptRoute | None:
        """Return the rest of a path from a start beside it; None if the robot cannot keep to it."""
        origin, ahead, layout = kept.origin, kept.route.points[1:], self.traffic.layout
        if math.isinf(kept.route.cost) or distance_to_segment(start, origin, ahead[0]) > _STRAYED:
            return None
        direct = layout.costs(start, ahead, frozenset(), layout.leeway(start))
        along = layout.costs(ahead[:-1], ahead[1:], frozenset(), math.inf)
        first = 0
        while first < len(along):
            step = ahead[first] - origin
            is_passed = (ahead[first] - start) @ step <= _PASSED * length(step)
            is_shortcut = direct[first + 1] <= direct[first] + along[first] and not self.traffic.avoided
            if not is_passed and not (is_shortcut and self.graph.is_clear(*start, *ahead[first + 1])):
                break
            origin, first = ahead[first] if is_passed else start.copy(), first + 1
        points = np.vstack((start, ahead[first:]))
        is_open = self.graph.is_clear(*start, *ahead[first]) and not self.traffic.is_closed(points[:2])
        cost = float(direct[first] + along[first:].sum())
        return KeptRoute(ZoneRoute(points, cost), origin) if is_open and cost < math.inf else None


def on_outlines(layout: ZoneLayout, free: shapely.Geometry) -> Array:
    """Return points on the outlines of the zones, (n, 2) m, including those where an outline meets a wall."""
    spacing = max(_SPACING, float(shapely.length(layout.outlines).sum()) / _SAMPLES)
    lines = shapely.intersection(shapely.segmentize(layout.outlines, spacing), free)
    return np.unique(shapely.get_coordinates(lines), axis=0)


def _in_batches(pairs: Places) -> list[Places]:
    return [pairs[first : first + _PAIRS] for first in range(0, len(pairs), _PAIRS)]


def _make_room(cache: dict[Any, Any], size: int) -> None:
    if len(cache) >= size:
        del cache[next(iter(cache))]
