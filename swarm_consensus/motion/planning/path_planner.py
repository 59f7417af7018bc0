"""Exact shortest paths around polygonal walls, on a visibility graph.

The free space is the geofence shrunk by the clearance, minus the walls inflated by it. A shortest path in it bends only
at corners, so it lies in the visibility graph (`visibility`). The planner has no local minima and finds a door of any
width, however large the site. A start or goal slightly inside the clearance is projected onto the free space.

A robot gets its planners from `robot_planners`, which builds what it can before the first tick. On a map with more than
`COMPLETE` corners, a robot searches within its budget instead (`routes`). Among zones, paths are the fastest that keep
their rules (`zone_routes`).
"""

from __future__ import annotations

import math
from collections.abc import Collection, Sequence
from functools import lru_cache
from heapq import heappop, heappush
from importlib import import_module
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.edge_grid import EdgeGrid
from swarm_consensus.motion.planning.free_space import ROUND, free_space, walls_of
from swarm_consensus.motion.planning.routes import MeshIndex, Routes, is_tangent
from swarm_consensus.motion.planning.visibility_graph import VisibilityEdges, VisibilityGraph
from swarm_consensus.utilities.arrays import Array, length
from swarm_consensus.utilities.work import Work, at_once

if TYPE_CHECKING:
    from swarm_consensus.motion.planning.zone_costs import ZoneLayout, ZoneTraffic
    from swarm_consensus.motion.planning.zone_routes import ZoneGraph, ZoneRoute, ZoneRoutes

KEPT: Final = 128  # cached goals; bounds the memory that a moving goal uses
COMPLETE: Final = 8192  # most corners for which a robot builds the whole graph before its first tick
_FEW: Final = 1000  # edges, up to which calling scipy takes longer than the search
MAPS: Final = 8  # cached maps per process
GRAZE: Final = 0.9  # fraction of the clearance used by `sees`, so that a robot sliding along a wall can see along it
GRAZED: Final = 0.3  # m, how far inside the clearance a path may start or end
HAIR: Final = 1e-4  # m, by which obstacles are shrunk for visibility tests
THIN: Final = 1e-8  # m, by which a closed region is shrunk so that rounding keeps the edges along its boundary
_HERE: Final = 1e-9  # m, minimum edge length, since a zero length means no edge
_FAR: Final = 1e7  # m, the extent of a map without a geofence
_ENDLESS: Final = 1e300  # m, more than any path length but less than that of no path
_ZONE_ROUTES: Final = "swarm_consensus.motion.planning.zone_routes"  # imported on demand, since scipy is slow to load
_NOTHING: Final = shapely.Polygon()
FIRST: Final = 16  # size of the first batch of candidate corners
LOOKING: Final = 16  # corners expanded per batch
PATIENT: Final = 2  # batches of one query after which the map counts as cluttered
SWEEP: Final = 2048  # corners then expanded at once, since a batch advances the search by only one bend
SLACK: Final = 0.01  # m, tolerance on the bounds that one query gives for the next
SURE: Final = 1e-6  # m, tolerance on the shortest known length, so that ties do not depend on earlier queries


class _Field(NamedTuple):
    """The distance field of one goal, over the edges known so far."""

    near: VisibilityEdges  # edges from the goal to the corners visible from it
    known: int  # number of graph edges when the field was computed
    distance: Array  # (n,) m; infinite if unreachable
    following: NDArray[np.int32]  # (n,) the next corner; n: the goal itself


def load_graph_search() -> None:
    """Import what the first search on a large graph needs. That takes several control periods."""
    import_module("scipy.sparse.csgraph")


class ShortestPaths:
    """The shortest-path planner of one map.

    Positions and goals have shape (d,), m, with d = 2 or 3. Planning uses only x and y.

    Parameters
    ----------
    walls
        All obstacles as one 2D geometry, m.
    fence
        Corners of the geofence, shape (m, 2), m.
    clearance
        Minimum distance from walls, m.
    """

    def __init__(self, walls: shapely.Geometry, fence: Array, clearance: float) -> None:
        self._open = bool(shapely.is_empty(walls))  # compiled code rejects a numpy.bool
        self._fence, self._clearance = fence, clearance
        inside = _area_of(fence)
        self._free = free_space(walls, inside, clearance)
        self._taken: tuple[shapely.Geometry, ...] = ()  # closed regions not yet subtracted from it
        self._index: MeshIndex | None = None  # of a large map, once a robot uses it
        self._routes: Routes | None = None  # replace the graph in one robot's copy of such a map
        self.zoned: ZoneRoutes | None = None  # likewise in one robot's copy of a map with zones
        self._original: ShortestPaths | None = None  # of that copy
        self._is_prebuilt = self._open
        if not self._open:
            at_once(self._building(walls, inside))

    def _building(self, walls: shapely.Geometry, inside: shapely.Geometry) -> Work[None]:
        clearance = self._clearance
        graph: VisibilityGraph = yield from VisibilityGraph(self._free).connecting()
        self._graph = graph
        around = shapely.box(*inside.buffer(1.0 + clearance).bounds)
        self._edges: tuple[EdgeGrid, ...] = (EdgeGrid(around.difference(self._free.buffer(HAIR, join_style="mitre"))),)
        self._near: list[tuple[shapely.Geometry, float]] = [(walls, GRAZE * clearance)]  # and their distances in `sees`
        self._reset()

    def _reset(self) -> None:
        """Prepare the geometries and reset the caches."""
        shapely.prepare([walls for walls, _ in self._near])
        corners = self._graph.corners
        self._table: Array = np.hstack((corners.at, corners.before, corners.after))  # (n, 6) m
        self._xs: Array = corners.at[:, 0].copy()
        self._ys: Array = corners.at[:, 1].copy()
        self._fields: dict[bytes, _Field] = {}  # by goal
        self._latest: dict[bytes, tuple[float, float, float]] = {}  # by goal: the last start and its path length, m
        self._projections: dict[tuple[float, float], Array] = {}  # projections onto the free space
        self._parts: NDArray[np.object_] | None = None  # connected components of the free space

    @property
    def open(self) -> bool:
        """Whether the map has no obstacles."""
        return self._open

    @property
    def free(self) -> shapely.Geometry:
        """The free space of the robot's centre."""
        if self._taken:
            self._free, self._taken = self._free.difference(shapely.union_all(self._taken)), ()
            shapely.prepare(self._free)
        return self._free

    @property
    def zones(self) -> ZoneTraffic | None:
        return None if self.zoned is None else self.zoned.traffic

    @property
    def shared(self) -> ShortestPaths:
        """The planner of which this is one robot's copy for zones, or else this one."""
        return self._original or self

    @property
    def goal_cost(self) -> int:
        """The units of a `Budget` that the first query for a goal takes."""
        return 0 if self._open or self._routes is not None else len(self._xs) + len(self._graph.links.first) // 8

    def for_robot(self, budget: Budget) -> ShortestPaths:
        """Build all that depends only on the map, and return the planner for a robot with this budget."""
        if not self._is_prebuilt:
            self._is_prebuilt, graph = True, self._graph
            if 3 * len(graph.links.first) > _FEW or not graph.whole:  # lost robots add edges
                load_graph_search()
            self._edges[0].fill()
            if len(self._xs) > COMPLETE:
                self._index = MeshIndex(graph.lookout.mesh, graph.corners)
            elif not graph.whole:
                graph.expand_corners(np.flatnonzero(~graph.looked))
            for place in graph.corners.at[:1]:  # GEOS builds its indices in the first query
                self._part_of(place), self._project(place), self.sees(place, place + HAIR), self.sees(place, place)
        if self._index is None:
            return self
        other = self._copy()
        other._routes = Routes(self._index, self._is_clear, budget)
        return other

    def _copy(self) -> ShortestPaths:
        """Return a planner that shares this one's map, and has a graph even if there are no walls."""
        other = ShortestPaths(_NOTHING, self._fence, self._clearance)
        other._open = False
        if self._open:
            at_once(other._building(_NOTHING, self._free.envelope))
            return other
        other._free, other._graph, other._index = self.free, self._graph, self._index
        other._edges, other._near = self._edges, self._near
        other._reset()
        other._parts = self._parts
        return other

    def among_zones(self, traffic: ZoneTraffic, graph: ZoneGraph | None = None) -> ShortestPaths:
        """Return the planner for one robot's zones. `graph` is the result of `zone_graph`, if that is at hand."""
        other = self._copy()
        other._original = self
        other.zoned = import_module(_ZONE_ROUTES).ZoneRoutes(graph or _zone_graph(self, traffic.layout), traffic)
        return other

    def zone_graph(self, layout: ZoneLayout, before: ShortestPaths | None = None) -> Work[ZoneGraph]:
        """Return the graph among zones. `before` is the planner to which this one has added walls."""
        walled = self._copy()
        if not walled._graph.whole:
            walled._graph.expand_corners(np.flatnonzero(~walled._graph.looked))
        earlier = None if before is None or before.open else _zone_graph(before, layout)
        module = import_module(_ZONE_ROUTES)
        graph: ZoneGraph = module.ZoneGraph(layout, walled.free, walled._graph, walled._is_clear, earlier)
        yield 500 + len(walled._xs)
        yield from graph.connect(walled._graph, earlier)
        return graph

    def _zone_route(self, position: Array, goal: Array) -> ZoneRoute:
        assert self.zoned is not None
        return self.zoned.route(self._project(position[:2]), self.nearest_free_point(goal))

    def work(self) -> None:
        """Continue the searches of a robot's planner for a large map."""
        if self._routes is not None:
            self._routes.work()

    def _routed(self, routes: Routes, start: Array, end: Array) -> Array:
        """Return the path between two points of the free space, (k, 2) m; a straight line if there is none."""
        if self.is_free(start, end) or not self._joined(start, end):
            return np.array((start, end))
        (x, y), (u, v) = self._project(start).tolist(), self._project(end).tolist()
        return np.array([(x, y), *routes.corners((x, y), (u, v)), (u, v)])

    def without(self, closed: shapely.Geometry) -> ShortestPaths:
        """Return a planner in which the robot's centre may not enter `closed`. The graph is updated incrementally."""
        # inflate the region so that no gap remains between it and the walls
        return at_once(self._changed([closed.buffer(HAIR * wide) for wide in (10.0, 10.0 - THIN / HAIR, 9.0, 0.0)]))

    def adding(self, walls: shapely.Geometry) -> Work[ShortestPaths]:
        """Return a planner with additional walls, updated incrementally like `without`.

        Paths match those of a new map to within 1 mm, the error where new and old corners nearly coincide.
        """
        if self._open:
            return (yield from self._with_first(walls))
        kept = self._clearance
        wider = [walls.buffer(wide, quad_segs=ROUND) for wide in (kept, kept - THIN, kept - HAIR, GRAZE * kept)]
        yield 300 + 20 * int(shapely.get_num_coordinates(walls))
        return (yield from self._changed(wider))

    def _with_first(self, walls: shapely.Geometry) -> Work[ShortestPaths]:
        """Build a new map, since an open one has no graph to update."""
        other, inside = ShortestPaths(_NOTHING, self._fence, self._clearance), _area_of(self._fence)
        if not walls.is_empty:
            other._open = False
            other._is_prebuilt = False
            other._free = free_space(walls, inside, self._clearance)
            yield 300 + 10 * int(shapely.get_num_coordinates(walls))
            yield from other._building(walls, inside)
        return other

    def warming(self) -> Work[None]:
        """Compute what the first query after `adding` would."""
        if not self._open:
            yield len(self._xs)  # on a large map, the next step takes a tick of its own
            self._components()
            yield 500 + 2 * len(self._xs)

    def _changed(self, wider: Sequence[shapely.Geometry]) -> Work[ShortestPaths]:
        """Close a region, given in four shrinking sizes: for the free space, graph edges, visibility and `sees`."""
        closed, core, solid, near = wider
        other = ShortestPaths(_NOTHING, self._fence, self._clearance)
        other._open = False
        other._graph = yield from self._graph.without(closed, core)
        other._free, other._taken = self._free, (*self._taken, closed)
        other._near = [*self._near, (near, 0.0)]
        other._edges = (*self._edges, EdgeGrid(solid))
        other._reset()
        return other

    def waypoint(self, position: Array, goal: Array) -> Array:
        """Return the next waypoint, (d,) m, at the goal's altitude; the goal itself if it is visible or unreachable."""
        if self._open:
            return goal
        corners = self.next_corners(position, goal)
        if len(corners) == 1:
            return goal
        ahead = goal.copy()
        ahead[:2] = corners[1]
        return ahead

    def way(self, position: Array, goal: Array) -> Array:
        """Return the points of the path, (k, 2) m; a straight line if the goal is unreachable."""
        if self.zoned is not None:
            points = self._zone_route(position, goal).points
            return np.concatenate((position[None, :2], points[1:-1], goal[None, :2]))
        if self._routes is not None:
            way = self._routed(self._routes, self.nearest_free_point(position), self.nearest_free_point(goal))
            return np.concatenate((position[None, :2], way[1:-1], goal[None, :2]))
        if not self._open:
            end = self.nearest_free_point(goal)
            corner, _ = self._ahead(self.nearest_free_point(position), end)
            if corner is not None:
                following, corners = self._field(end).following, []
                while corner < len(following):
                    corners.append(corner)
                    corner = int(following.item(corner))
                return np.concatenate((position[None, :2], self._graph.corners.at.take(corners, 0), goal[None, :2]))
        return np.array((position[:2], goal[:2]))

    def distance(self, position: Array, goal: Array) -> float:
        """Return the path length, m; infinite if there is no path or an end is inside an obstacle.

        Among zones it is the distance that the robot covers in the same time at full speed.
        """
        if self._open:
            return math.dist(position[:2], goal[:2])
        start, end = self.nearest_free_point(position), self.nearest_free_point(goal)
        if self.zoned is not None:
            is_free = _near_by(start, position) and _near_by(end, goal)
            return float(self._zone_route(start, end).cost) if is_free else math.inf
        if self._routes is not None:
            way = self._routed(self._routes, start, end)
            return float(length(np.diff(way, axis=0)).sum()) if self.leads(position, goal) else math.inf
        return self._ahead(start, end)[1] if _near_by(start, position) and _near_by(end, goal) else math.inf

    def leads(self, position: Array, goal: Array) -> bool:
        """Return whether a path exists, without computing it."""
        if self._open:
            return True
        if self.zoned is not None:
            return self.distance(position, goal) < math.inf
        start, end = self.nearest_free_point(position), self.nearest_free_point(goal)
        return _near_by(start, position) and _near_by(end, goal) and self._joined(start, end)

    def sees(self, start: Array, end: Array) -> bool:
        """Return whether the segment between two points, (d,) m, keeps almost the clearance from every wall."""
        if self._open:
            return True
        ends = np.array((start[:2], end[:2]))
        # GEOS finds no distance to a line without length
        line = shapely.points(ends[0]) if ends[0].tolist() == ends[1].tolist() else shapely.linestrings(ends)
        return not any(shapely.dwithin(walls, line, distance) for walls, distance in self._near)

    def is_direct(self, start: Array, end: Array) -> bool:
        """Return whether a robot may drive straight to a point: it `sees` it, and no lane runs the other way."""
        return self.sees(start, end) and not self.opposes(start, end)

    def opposes(self, start: Array, end: Array) -> bool:
        """Return whether the segment between two points, (d,) m, runs against a one-way lane."""
        zones = self.zones
        return zones is not None and bool(zones.layout.opposed(np.array((start[:2], end[:2]))))

    def next_corners(self, position: Array, goal: Array) -> Array:
        """Return the first three points of the path, (3, 2) m; only the start if the goal is visible or unreachable."""
        start, end = self.nearest_free_point(position), self.nearest_free_point(goal)
        if self._routes is not None or self.zoned is not None:
            way = (
                self._zone_route(start, end).points if self._routes is None else self._routed(self._routes, start, end)
            )
            return way[:3] if len(way) > 2 else start[None]
        corner, _ = self._ahead(start, end)
        if corner is None:
            return start[None]
        at, following = self._graph.corners.at, int(self._field(end).following[corner])
        return np.array((start, at[corner], end if following == len(at) else at[following]))

    def is_free(self, start: Array, end: Array) -> bool:
        """Return whether the segment between two points of the free space, (2,) m, is collision-free."""
        (x, y), (u, v) = start.tolist(), end.tolist()
        return self._is_clear(x, y, u, v)

    def _is_clear(self, x: float, y: float, u: float, v: float) -> bool:
        return not any(edges.cuts(x, y, u, v) for edges in self._edges)

    def overlooks(self, x: float, y: float, half: float, end: Array) -> bool:
        """Return whether the square with centre (x, y) and half-side `half`, m, is free and all of it sees `end`."""
        west, east, south, north = x - half, x + half, y - half, y + half
        u, v = end.tolist()
        corners = [(west, south), (east, south), (east, north), (west, north), (u, v)]
        return not any(edges.holds(x, y) or edges.cuts_into(corners) for edges in self._edges)

    def prepare(self, goal: Array) -> None:
        """Precompute the distance field of a goal, so that no tick has to."""
        if not self._open and self._routes is None and self.zoned is None:
            self._field(self.nearest_free_point(goal))

    def nearest_free_point(self, place: Array) -> Array:
        """Return the nearest collision-free point, (2,) m."""
        if self._open:
            return self._project(place[:2])
        x, y = place[:2].tolist()
        inside = any(edges.holds(x, y) for edges in self._edges)
        if not inside:
            return place[:2]
        projection = self._projections.get((x, y))
        if projection is None:  # a robot stopped beside a wall repeats the same query
            if len(self._projections) == KEPT:
                self._projections.clear()
            projection = self._projections[x, y] = self._project(place[:2])
        return projection

    def _project(self, place: Array) -> Array:
        """Project a point onto the free space, (2,) m."""
        free = self.free
        if shapely.intersects_xy(free, place[0], place[1]):
            return place
        point = shapely.points(place)
        near = free if self._index is None else self._index.nearest_triangle(point)
        ends = shapely.get_coordinates(shapely.shortest_line(near, point))
        return np.asarray(ends[0]) if len(ends) else place  # the free space may be empty

    def _ahead(self, here: Array, goal: Array) -> tuple[int | None, float]:
        """Return the next corner and the path length, m. The corner is None if the goal is visible or unreachable."""
        if self.is_free(here, goal):
            return None, math.dist(here, goal)
        here = self._project(here)  # a point just outside the free space would be on the wrong side of corners
        x, y = here.tolist()
        corner: int | None = None
        key, least = goal.tobytes(), math.inf
        latest = self._latest.get(key)
        if latest is not None and self._is_clear(x, y, latest[0], latest[1]):
            # by the triangle inequality, the path length has changed by at most the distance between the two starts
            change = math.hypot(x - latest[0], y - latest[1]) + SLACK
            corner, least = self._search(here, goal, latest[2] - change, latest[2] + change)
        if corner is None:
            corner, least = self._search(here, goal, 0.0, _ENDLESS)
        if corner is not None:
            self._latest[key] = x, y, least
        return corner, least

    def _search(self, here: Array, goal: Array, low: float, high: float) -> tuple[int | None, float]:
        """Return what `_ahead` does, for a path whose length is between `low` and `high`, m."""
        x, y = here.tolist()
        east, north = self._xs - x, self._ys - y
        away = np.sqrt(east * east + north * north)
        away[away < _HERE] = math.inf  # a robot on a corner has passed it
        batches = 0
        while True:
            total = self._field(goal).distance + away
            corner, least = self._first(x, y, total, low, high)
            if self._graph.whole or (corner is None and not self._joined(here, goal)):
                return corner, least
            # a shorter path must use an unexpanded corner, and the first of these has a total below the best
            bound = min(least, high) + SURE
            batch = self._unexpanded(total, bound, LOOKING)
            if not len(batch):
                return corner, least
            if batches >= PATIENT:
                straight = away + length(self._graph.corners.at - goal)
                batch = np.union1d(batch, self._unexpanded(straight, bound, SWEEP * (batches - PATIENT + 1)))
            self._graph.expand_corners(batch)
            batches += 1

    def _unexpanded(self, total: Array, bound: float, most: int) -> NDArray[np.intp]:
        """Return the unexpanded corners with the smallest path lengths `total` below a bound, m."""
        found = np.flatnonzero(~self._graph.looked & (total < bound))
        return found[np.argsort(total[found], kind="stable")[:most]]

    def _first(self, x: float, y: float, total: Array, low: float, high: float) -> tuple[int | None, float]:
        """Return the visible corner with the smallest path length `total` within the bounds, and that length, m."""
        order = ((total >= low) & (total <= high)).nonzero()[0]
        order = order[total[order].argsort(kind="stable")]
        begin, end = 0, FIRST
        while begin < len(order):
            rows: list[list[float]] = self._table.take(order[begin:end], 0).tolist()
            for number, row in enumerate(rows):
                if is_tangent(row, x, y) and self._is_clear(x, y, row[0], row[1]):
                    corner = int(order[begin + number])
                    return corner, float(total[corner])
            begin, end = end, 4 * end
        return None, math.inf

    def _joined(self, here: Array, goal: Array) -> bool:
        """Return whether two free points are in the same connected component."""
        if len(self._components()) < 2:
            return not self.free.is_empty
        return self._part_of(here) == self._part_of(goal)

    def _components(self) -> NDArray[np.object_]:
        if self._parts is None:
            self._parts = shapely.get_parts(self.free)
            shapely.prepare(self._parts)
        return self._parts

    def _part_of(self, place: Array) -> int:
        within = np.flatnonzero(shapely.intersects_xy(self._components(), *place))
        # on the boundary, rounding can put a point outside every component
        return int(within[0] if len(within) else shapely.distance(self._parts, shapely.Point(place)).argmin())

    def _field(self, goal: Array) -> _Field:
        key = goal.tobytes()
        field = self._fields.get(key)
        known = len(self._graph.links.first)
        if field is None or field.known < known:
            if field is None and len(self._fields) == KEPT:
                oldest = next(iter(self._fields))
                del self._fields[oldest]
                self._latest.pop(oldest, None)
            field = self._fields[key] = self._computed(self._beside(goal) if field is None else field.near)
        return field

    def _beside(self, goal: Array) -> VisibilityEdges:
        """Return the edges of the goal, which is treated as one more corner."""
        at = self._graph.corners.at
        near = np.flatnonzero(self._graph.corners.bend(slice(None), goal - at))
        x, y = goal.tolist()
        places: list[list[float]] = at[near].tolist()
        near = near[np.array([self._is_clear(x, y, place[0], place[1]) for place in places], dtype=bool)]
        return VisibilityEdges(near, np.full(len(near), len(at)), np.maximum(length(at[near] - goal), _HERE))

    def _computed(self, near: VisibilityEdges) -> _Field:
        """Run Dijkstra's algorithm from the goal."""
        count, links = len(self._graph.corners.at), self._graph.links
        every = links.joined(near)
        if len(every.first) <= _FEW:
            lengths, before = _dijkstra(every, count)
            return _Field(near, len(links.first), np.array(lengths[:-1]), np.array(before[:-1], dtype=np.int32))
        from scipy.sparse import csr_array  # noqa: PLC0415 - slow to import, and `check` does not need it
        from scipy.sparse.csgraph import dijkstra  # noqa: PLC0415

        graph = csr_array((every.length, (every.first, every.second)), (count + 1, count + 1))
        distance, following = dijkstra(graph, directed=False, indices=[count], return_predecessors=True)
        return _Field(near, len(links.first), distance[0, :-1], following[0, :-1])


def _dijkstra(edges: VisibilityEdges, goal: int) -> tuple[list[float], list[int]]:
    """Return each corner's distance, m, from the last one, `goal`, and the next corner on its way there."""
    around: list[list[tuple[int, float]]] = [[] for _ in range(goal + 1)]
    for one, other, apart in zip(edges.first.tolist(), edges.second.tolist(), edges.length.tolist(), strict=True):
        around[one].append((other, apart))
        around[other].append((one, apart))
    lengths, following, queue = [math.inf] * goal + [0.0], [-1] * (goal + 1), [(0.0, goal)]
    while queue:
        reached, corner = heappop(queue)
        for neighbour, step in around[corner] if reached == lengths[corner] else []:
            if reached + step < lengths[neighbour]:
                lengths[neighbour], following[neighbour] = reached + step, corner
                heappush(queue, (reached + step, neighbour))
    return lengths, following


def _near_by(projected: Array, place: Array) -> bool:
    """Return whether a point is close enough to its projection for a path to start or end there."""
    return math.dist(projected, place[:2]) <= GRAZED


def _area_of(fence: Array) -> shapely.Polygon:
    return shapely.Polygon(fence) if len(fence) else shapely.box(-_FAR, -_FAR, _FAR, _FAR)


def planner_for(polygons: Collection[Array], fence: Array, clearance: float) -> ShortestPaths:
    """Return the planner for the given walls, shared by all robots of a process that have the same map.

    `polygons` and `fence` are as in `walls_of`, and `clearance` is in m.
    """
    return _shared(walls_of(polygons, fence), fence.tobytes(), clearance)


@lru_cache(maxsize=MAPS)
def _zone_graph(planner: ShortestPaths, layout: ZoneLayout) -> Any:
    return at_once(planner.zone_graph(layout))


@lru_cache(maxsize=MAPS)
def _shared(walls: shapely.Geometry, fence: bytes, clearance: float) -> ShortestPaths:
    return ShortestPaths(walls, np.frombuffer(fence).reshape(-1, 2), clearance)
