r"""Path planning: where to head for so that the way round the walls is the shortest, without local minima.

A robot can be wherever the fence, drawn in by its clearance, leaves room beside the walls, widened by it. The shortest
way between two places there is a taut rope, which bends only at corners that it lies round. So the ways are those in
the graph of corners that see each other (`visibility`): exact, however small a door is beside the site.

Near a wall a robot may stand a little nearer than its clearance, and so may its goal. Ways lead from and to the nearest
place where there is room.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Sequence
from functools import lru_cache
from typing import Final, NamedTuple

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, length
from swarm_consensus.motion.planning.edge_grid import EdgeGrid
from swarm_consensus.motion.planning.visibility_graph import Sights, VisibilityGraph

KEPT: Final = 128  # goals at a time whose ways are known: one that moves must not fill the memory
MAPS: Final = 8  # at a time in one process
GRAZE: Final = 0.9  # of the clearance: a robot that slides along a wall still sees along it
GRAZED: Final = 0.3  # m, nearer to a wall than its clearance a robot may be, and still has ways
HAIR: Final = 1e-4  # m, by which what blocks a view is thinner than what its corners lie on
ROUND: Final = 4  # corners for each quarter of a circle about the end of a wall
THIN: Final = 1e-8  # m, by which what closes a link is thinner: round-off doesn't close those along its border
_HERE: Final = 1e-9  # m: a way of no length would be none
_NOTHING: Final = shapely.Polygon()
FIRST: Final = 32  # corners, the most promising ones, that are looked at first
LOOKING: Final = 16  # corners at a time that look around once a way may lead round them
SURE: Final = 1e-6  # m, beyond the shortest way known: what is as long but for round-off counts, whoever asked before


class _Field(NamedTuple):
    """Ways from each corner to one goal, as far as links are known."""

    near: Sights  # of corners from which the goal is in sight, to the goal
    known: int  # links between corners
    distance: Array  # (n,) m; infinite: none
    following: NDArray[np.int32]  # (n,) the next corner; n: the goal itself


class ShortestPaths:
    """Shortest ways to goals in one map.

    Parameters
    ----------
    walls
        Everything that blocks the way, as one geometry in the plane, m.
    fence
        Corners of the fence, shape (m, 2), m.
    clearance
        Smallest distance at which a robot passes a wall, m.
    """

    def __init__(self, walls: shapely.Geometry, fence: Array, clearance: float) -> None:
        self._open = bool(shapely.is_empty(walls))  # compiled code rejects a numpy.bool
        self._fence, self._clearance = fence, clearance
        if self._open:
            return
        inside = shapely.Polygon(fence)
        self._free = _room(walls, inside, clearance)
        self._taken: tuple[shapely.Geometry, ...] = ()  # of that, and not yet cut off
        self._graph = VisibilityGraph(self._free)
        around = shapely.box(*inside.buffer(1.0 + clearance).bounds)
        self._solid: tuple[shapely.Geometry, ...] = (around.difference(_room(walls, inside, clearance - HAIR)),)
        self._edges: tuple[EdgeGrid, ...] = (EdgeGrid(self._solid[0]),)  # of the same
        self._near: tuple[shapely.Geometry, ...] = (walls.buffer(GRAZE * clearance),)
        self._take_up()

    def _take_up(self) -> None:
        """Make ready for questions."""
        for each in (*self._solid, *self._near):
            shapely.prepare(each)
        self._fields: dict[bytes, _Field] = {}  # by the goal
        self._drawn: dict[tuple[float, float], Array] = {}  # the nearest room to a place that has none
        self._parts: NDArray[np.object_] | None = None  # of the free space, between which no way leads

    @property
    def open(self) -> bool:
        """Tell whether nothing is ever in the way: all straight ways are free."""
        return self._open

    @property
    def free(self) -> shapely.Geometry:
        """Where the middle of a robot can be, unless all ways are free."""
        if self._taken:
            self._free, self._taken = self._free.difference(shapely.union_all(self._taken)), ()
        return self._free

    def without(self, closed: shapely.Geometry) -> ShortestPaths:
        """Return the ways in the same map where robots don't enter a part of it with their middles.

        Only what lies near that part, or sees it, is looked at anew.
        """
        # no gap is left between it and the walls
        return self._changed([closed.buffer(HAIR * wide) for wide in (10.0, 10.0 - THIN / HAIR, 9.0, 0.0)])

    def past(self, walls: shapely.Geometry) -> ShortestPaths:
        """Return the ways in the same map with more walls; it costs as little as `without`.

        They are those of a new map, but for a millimetre where corners of new and old walls nearly meet.
        """
        if self._open:
            return ShortestPaths(walls, self._fence, self._clearance)
        kept = self._clearance
        return self._changed(
            [walls.buffer(wide, quad_segs=ROUND) for wide in (kept, kept - THIN, kept - HAIR, GRAZE * kept)]
        )

    def _changed(self, wider: Sequence[shapely.Geometry]) -> ShortestPaths:
        """Return the ways where a part is closed, given as it is and ever thinner: for links, for views, and grazed."""
        closed, core, solid, near = wider
        other = ShortestPaths(_NOTHING, self._fence, self._clearance)
        other._open = False
        other._graph = self._graph.without(closed, core)
        other._free, other._taken = self._free, (*self._taken, closed)
        other._solid, other._near = (*self._solid, solid), (*self._near, near)
        other._edges = (*self._edges, EdgeGrid(solid))
        other._take_up()
        return other

    def waypoint(self, position: Array, goal: Array) -> Array:
        """Return where to head for.

        Parameters
        ----------
        position, goal
            Shape (d,), d 2 or 3, m; the third coordinate is left to the goal's.

        Returns
        -------
        Array
            Shape (d,), m: the goal itself where it is in sight, or where no way is known.
        """
        if self._open:
            return goal
        corner, _ = self._ahead(self.room_at(position), self.room_at(goal))
        if corner is None:
            return goal
        ahead = goal.copy()
        ahead[0], ahead[1] = self._graph.corners.at[corner].tolist()
        return ahead

    def way(self, position: Array, goal: Array) -> Array:
        """Return the corners of the way, from a position to a goal, (k, 2) m; straight where no way is known."""
        points = [position[:2]]
        if not self._open:
            end = self.room_at(goal)
            corner, _ = self._ahead(self.room_at(position), end)
            while corner is not None and corner < len(self._graph.corners.at):
                points.append(self._graph.corners.at[corner])
                corner = int(self._field(end).following[corner])
        return np.array([*points, goal[:2]])

    def distance(self, position: Array, goal: Array) -> float:
        """Return how long the way is, m; infinite where there is none, or one end is within what blocks it.

        Parameters
        ----------
        position, goal
            Shape (d,), d 2 or 3, m; only the plane counts.
        """
        if self._open:
            return math.dist(position[:2], goal[:2])
        start, end = self.room_at(position), self.room_at(goal)
        return self._ahead(start, end)[1] if _near_by(start, position) and _near_by(end, goal) else math.inf

    def leads(self, position: Array, goal: Array) -> bool:
        """Tell whether there is a way, without looking for it; arguments as for `distance`."""
        if self._open:
            return True
        start, end = self.room_at(position), self.room_at(goal)
        return _near_by(start, position) and _near_by(end, goal) and self._joined(start, end)

    def sees(self, start: Array, end: Array) -> bool:
        """Tell whether the straight way between two points, (d,) m, keeps almost the clearance from every wall."""
        line = shapely.LineString((start[:2], end[:2]))
        return self._open or not any(near.intersects(line) for near in self._near)

    def next_corners(self, position: Array, goal: Array) -> Array:
        """Return where the way begins, the corner to head for and where it leads on to from there, (3, 2) m.

        Less where the goal is in sight, or no way is known: the beginning alone.
        """
        start, end = self.room_at(position), self.room_at(goal)
        corner, _ = self._ahead(start, end)
        if corner is None:
            return start[None]
        at, following = self._graph.corners.at, int(self._field(end).following[corner])
        return np.array((start, at[corner], end if following == len(at) else at[following]))

    def is_free(self, start: Array, end: Array) -> bool:
        """Tell whether a robot can go straight from one place where it has room to another, (2,) m."""
        (x, y), (u, v) = start.tolist(), end.tolist()
        return not any(edges.cuts(x, y, u, v) for edges in self._edges)

    def overlooks(self, x: float, y: float, half: float, end: Array) -> bool:
        """Tell whether a robot has room in all of a square about x, y, and can go straight to a place, (2,) m, from it.

        Parameters
        ----------
        x, y, half
            Middle of the square, and half its side, m.
        end
            m.
        """
        west, east, south, north = x - half, x + half, y - half, y + half
        u, v = end.tolist()
        corners = [(west, south), (east, south), (east, north), (west, north), (u, v)]
        return not any(edges.holds(x, y) or edges.cuts_into(corners) for edges in self._edges)

    def prepare(self, goal: Array) -> None:
        """Find the ways to a goal now, so that no tick has to."""
        if not self._open:
            self._field(self.room_at(goal))

    def room_at(self, place: Array) -> Array:
        """Return the nearest place where the robot has room, (2,) m."""
        x, y = place[:2].tolist()
        inside = any(edges.holds(x, y) for edges in self._edges)
        if not inside:
            return place[:2]
        drawn = self._drawn.get((x, y))
        if drawn is None:  # who stands beside a wall asks again and again
            if len(self._drawn) == KEPT:
                self._drawn.clear()
            drawn = self._drawn[x, y] = self._drawn_in(place[:2])
        return drawn

    def _drawn_in(self, place: Array) -> Array:
        """Return the nearest place of the free space itself, (2,) m."""
        if self.free.is_empty or shapely.intersects_xy(self.free, *place):
            return place
        return np.asarray(shapely.get_coordinates(shapely.shortest_line(self.free, shapely.Point(place)))[0])

    def _sees(self, here: Array, places: Array) -> NDArray[np.bool_]:
        """Tell which places, (k, 2) m, a robot can go to straight."""
        lines = np.empty((len(places), 2, 2))
        lines[:, 0], lines[:, 1] = here, places
        paths = shapely.linestrings(lines)
        return np.asarray(~np.any([shapely.intersects(solid, paths) for solid in self._solid], axis=0))

    def _ahead(self, here: Array, goal: Array) -> tuple[int | None, float]:
        """Return the corner to head for, and how long the way is, m; None: the goal, or infinitely long: no way."""
        if self.is_free(here, goal):
            return None, math.dist(here, goal)
        here = self._drawn_in(here)  # a hair beyond the border, where it may be, it is on the wrong side of corners
        away = length(self._graph.corners.at - here)
        away[away < _HERE] = math.inf  # who stands on a corner is past it
        while True:
            total = self._field(goal).distance + away
            corner, least = self._first(here, total)
            if self._graph.whole or (corner is None and not self._joined(here, goal)):
                return corner, least
            # a shorter way has a corner that has not looked around so far, and the first of them is no farther off
            open_ = np.flatnonzero(~self._graph.looked & (total < least + SURE))
            if not len(open_):
                return corner, least
            self._graph.look_from(open_[np.argsort(total[open_], kind="stable")[:LOOKING]])

    def _first(self, here: Array, total: Array) -> tuple[int | None, float]:
        """Return the corner in sight over which the way is shortest, of so many m for each, and how long that is."""
        at = self._graph.corners.at
        looked, many = 0, FIRST
        while looked < len(at):
            order = np.argpartition(total, many - 1)[:many] if many < len(at) else np.arange(len(at))
            best = order[np.argsort(total[order], kind="stable")][looked:]
            best = best[np.isfinite(total[best])]
            if not len(best):
                break
            looked, many = looked + len(best), 4 * many
            best = best[self._graph.corners.bend(best, here - at[best])]
            seen = self._sees(here, at[best])
            if seen.any():
                corner = int(best[seen.argmax()])
                return corner, float(total[corner])
        return None, math.inf

    def _joined(self, here: Array, goal: Array) -> bool:
        """Tell whether two places where there is room are in one part of it."""
        if self._parts is None:
            self._parts = shapely.get_parts(self.free)
            shapely.prepare(self._parts)
        if len(self._parts) < 2:
            return not self.free.is_empty
        return self._part_of(here) == self._part_of(goal)

    def _part_of(self, place: Array) -> int:
        within = np.flatnonzero(shapely.intersects_xy(self._parts, *place))
        # at an edge round-off decides
        return int(within[0] if len(within) else shapely.distance(self._parts, shapely.Point(place)).argmin())

    def _field(self, goal: Array) -> _Field:
        key = goal.tobytes()
        field = self._fields.get(key)
        known = len(self._graph.links.first)
        if field is None or field.known < known:
            if field is None and len(self._fields) == KEPT:
                del self._fields[next(iter(self._fields))]
            field = self._fields[key] = self._computed(self._beside(goal) if field is None else field.near)
        return field

    def _beside(self, goal: Array) -> Sights:
        """Return the links of a goal, which is one more corner."""
        at = self._graph.corners.at
        near = np.flatnonzero(self._graph.corners.bend(slice(None), goal - at))
        near = near[self._sees(goal, at[near])]
        return Sights(near, np.full(len(near), len(at)), np.maximum(length(at[near] - goal), _HERE))

    def _computed(self, near: Sights) -> _Field:
        """Find the ways from all corners."""
        count, links = len(self._graph.corners.at), self._graph.links
        every = links.joined(near)
        from scipy.sparse import csr_array  # noqa: PLC0415 - it takes long to load, and a check needs no ways
        from scipy.sparse.csgraph import dijkstra  # noqa: PLC0415

        graph = csr_array((every.length, (every.first, every.second)), (count + 1, count + 1))
        distance, following = dijkstra(graph, directed=False, indices=[count], return_predecessors=True)
        return _Field(near, len(links.first), distance[0, :-1], following[0, :-1])


def _near_by(room: Array, place: Array) -> bool:
    """Tell whether a robot at a place still has ways, which begin where there is room."""
    return math.dist(room, place[:2]) <= GRAZED


def _room(walls: shapely.Geometry, fence: shapely.Polygon, clearance: float) -> shapely.Geometry:
    """Return where the middle of a robot can be."""
    return fence.buffer(-clearance, quad_segs=ROUND).difference(walls.buffer(clearance, quad_segs=ROUND))


def guidance_among(polygons: Collection[Array], fence: Array, clearance: float) -> ShortestPaths:
    """Return the ways among walls; robots of one process that know the same walls share a map.

    Parameters
    ----------
    polygons
        Corners of each wall, shape (m, 2), m.
    fence
        Corners of the fence, shape (m, 2), m. Where it is not convex, straight ways may lead out of it, so that its
        inward corners are walls too.
    clearance
        Smallest distance at which a robot passes a wall, m.
    """
    inside = shapely.Polygon(fence)
    hull = inside.convex_hull
    walls = [shapely.Polygon(polygon) for polygon in polygons]
    if not hull.equals(inside):
        walls.append(hull.difference(inside))
    return _shared(shapely.to_wkb(shapely.union_all(walls)), fence.tobytes(), clearance)


def guidance_past(ways: ShortestPaths, polygons: Collection[Array]) -> ShortestPaths:
    """Return the ways past more walls, given as for `guidance_among`; robots of one process share them, too."""
    walls = shapely.union_all([shapely.Polygon(polygon) for polygon in polygons])
    return ways if walls.is_empty else _past(ways, shapely.to_wkb(walls))


@lru_cache(maxsize=MAPS)
def _past(ways: ShortestPaths, walls: bytes) -> ShortestPaths:
    return ways.past(shapely.from_wkb(walls))


@lru_cache(maxsize=MAPS)
def _shared(walls: bytes, fence: bytes, clearance: float) -> ShortestPaths:
    return ShortestPaths(shapely.from_wkb(walls), np.frombuffer(fence).reshape(-1, 2), clearance)
