"""A graph of the free space, built tile by tile where a search needs it.

A square lattice cuts the free space into cells, and each connected part of a cell is a vertex. Vertices up to a
knight's move apart are joined if they see each other. Parts that touch are joined in any case, so the graph finds a
door of any width, however the lattice falls.
"""

from __future__ import annotations

import math
from functools import lru_cache
from heapq import heappop, heappush
from typing import TYPE_CHECKING, Final

import numpy as np
import shapely

from swarm_consensus.motion.planning.edge_grid import EdgeGrid
from swarm_consensus.motion.planning.path_planner import MAPS, ShortestPaths

if TYPE_CHECKING:
    from swarm_consensus.motion.planning.sensed_paths import SensedPaths

_TILE: Final = 12  # cells along the side of a tile
_RIM: Final = 4  # cells around a tile that its edges can cross
_GRAZE: Final = 0.03  # m by which an edge may cut into the clearance: the safety filter slides the robot along walls
_TOUCH: Final = 1e-6  # m
_SPAN: Final = 2**26  # cells along one axis
_MOST: Final = 20_000  # vertices of a distance field, so that a vertex without a path cannot flood a large site
_MOVES: Final = [(i, j) for i in range(-2, 3) for j in range(-2, 3) if math.gcd(i, j) == 1]


class Vertex:
    """A position in the free space, m. `part` is its share of a cell; None for a position off the lattice."""

    def __init__(self, x: float, y: float, part: object = None) -> None:
        self.x, self.y, self.part = x, y, part
        self.neighbours: list[Vertex] | None = None  # found on first use

    def distance(self, other: Vertex) -> float:
        x, y = other.x - self.x, other.y - self.y
        return math.sqrt(x * x + y * y)


class Roadmap:
    """The graph of the free space `free`, with cells of side `cell`, m.

    Each tile leaves out the obstacles that were `sensed` when it was built.
    """

    def __init__(self, free: shapely.Geometry, cell: float, sensed: SensedPaths | None = None) -> None:
        self._free, self._cell, self._sensed = free, cell, sensed
        self.longest = math.hypot(3.0, 2.0) * cell  # m, of any edge
        self._cells: dict[int, list[Vertex]] = {}
        self._walls: dict[int, EdgeGrid] = {}  # by tile

    def neighbours(self, vertex: Vertex) -> list[Vertex]:
        """Return the vertices that are joined to a vertex."""
        found = vertex.neighbours
        if found is None:
            found = vertex.neighbours = []
            column, row = self._index(vertex.x), self._index(vertex.y)
            walls = self._tile(column, row)
            for i, j in _MOVES:
                for other in self._vertices(column + i, row + j):
                    seen = not walls.cuts(vertex.x, vertex.y, other.x, other.y)
                    if seen or (i * j == 0 and bool(shapely.dwithin(vertex.part, other.part, _TOUCH))):
                        found.append(other)
        return found

    def attach(self, x: float, y: float) -> Vertex:
        """Return a vertex at a free position, with edges to the nearby vertices of the lattice but none from them."""
        vertex, column, row = Vertex(x, y), self._index(x), self._index(y)
        walls = self._tile(column, row)
        near = [other for i in (-1, 0, 1) for j in (-1, 0, 1) for other in self._vertices(column + i, row + j)]
        seen = [other for other in near if not walls.cuts(x, y, other.x, other.y)]
        vertex.neighbours = seen or sorted(near, key=vertex.distance)[:1]
        return vertex

    def is_free(self, x: float, y: float) -> bool:
        """Return whether a position is in the free space."""
        return not self._tile(self._index(x), self._index(y)).holds(x, y)

    def sees(self, x: float, y: float, u: float, v: float) -> bool:
        """Return whether the segment from (x, y) to (u, v) is in the free space."""
        pieces = 1 + int(math.hypot(u - x, v - y) / self.longest)
        u, v = (u - x) / pieces, (v - y) / pieces
        for _ in range(pieces):
            if self._tile(self._index(x), self._index(y)).cuts(x, y, x + u, y + v):
                return False
            x, y = x + u, y + v
        return True

    def _index(self, coordinate: float) -> int:
        return math.floor(coordinate / self._cell)

    def _vertices(self, column: int, row: int) -> list[Vertex]:
        self._tile(column, row)
        return self._cells.get(column * _SPAN + row) or []

    def _tile(self, column: int, row: int) -> EdgeGrid:
        """Return the walls around the tile of a cell, and create the tile's vertices on first use."""
        key = column // _TILE * _SPAN + row // _TILE
        walls = self._walls.get(key)
        if walls is None:
            walls = self._walls[key] = self._build(column - column % _TILE, row - row % _TILE)
        return walls

    def _build(self, column: int, row: int) -> EdgeGrid:
        cell = self._cell
        around = shapely.box(
            *[cell * k for k in (column - _RIM, row - _RIM, column + _TILE + _RIM, row + _TILE + _RIM)]
        )
        free = shapely.intersection(self._free, around)
        if self._sensed is not None:
            free = shapely.difference(free, shapely.union_all(self._sensed.closed(*around.bounds)))
        shapely.prepare(free)
        columns, rows = (np.indices((_TILE, _TILE)).reshape(2, -1).T + np.array([column, row])).T
        boxes = shapely.box(cell * columns, cell * rows, cell * (columns + 1), cell * (rows + 1))
        inner, met = shapely.covers(free, boxes), shapely.intersects(free, boxes)
        boxes[met & ~inner] = shapely.intersection(boxes[met & ~inner], free)
        parts, cells = shapely.get_parts(boxes[met], return_index=True)
        solid = shapely.area(parts) > _TOUCH * _TOUCH
        parts, columns, rows = parts[solid], columns[met][cells[solid]], rows[met][cells[solid]]
        centres = cell * (np.column_stack((columns, rows)) + 0.5)
        places = shapely.get_coordinates(shapely.shortest_line(parts, shapely.points(centres)))[::2]
        places += _TOUCH * (centres - places)  # off the cell's border, so that a vertex's position gives its cell
        for part, i, j, (x, y) in zip(parts, columns.tolist(), rows.tolist(), places.tolist(), strict=True):
            self._cells.setdefault(i * _SPAN + j, []).append(Vertex(x, y, part))
        return EdgeGrid(shapely.difference(around, shapely.buffer(free, _GRAZE, quad_segs=1)))


@lru_cache(maxsize=MAPS)
def roadmap_of(paths: ShortestPaths, cell: float) -> Roadmap:
    """Return the roadmap of a map, shared by all robots of a process."""
    return Roadmap(paths.free, cell)


class DistanceField:
    """Path lengths to one goal, m, computed as far as they are asked for.

    This is Reverse Resumable A* (D. Silver, "Cooperative pathfinding", 2005): a search from the goal towards the
    position `towards`, which resumes whenever a query is about a vertex that it has not reached.

    It also defines the graph on which trajectories to that goal are searched: here, the whole roadmap.
    """

    def __init__(self, roadmap: Roadmap, goal: Vertex, towards: Vertex) -> None:
        self._roadmap, self._towards = roadmap, towards
        self.goal = goal
        self._known: dict[Vertex, float] = {self.goal: 0.0}
        self._closed: dict[Vertex, float] = {}
        self._next: dict[Vertex, Vertex] = {}
        self._open: list[tuple[float, int, Vertex]] = [(0.0, 0, self.goal)]
        self._pushed = 0

    def origin(self, x: float, y: float) -> Vertex:
        """Return the vertex at which a robot at (x, y) starts."""
        return self._roadmap.attach(x, y)

    def successors(self, vertex: Vertex) -> list[Vertex]:
        """Return the vertices that a robot can move to."""
        others = self._roadmap.neighbours(vertex)
        return [*others, self.goal] if vertex in self._roadmap.neighbours(self.goal) else others

    def toll(self, vertex: Vertex, other: Vertex, duration: float) -> float:
        """Return the cost of an edge beyond its `duration`, s."""
        return 0.0

    def may_skip(self, x: float, y: float) -> bool:
        """Return whether a shortcut may replace a waypoint."""
        return True

    def distance(self, vertex: Vertex) -> float:
        """Return the length of the shortest path from a lattice vertex to the goal; infinite if there is none."""
        found = self._closed.get(vertex)
        while found is None and self._open and len(self._closed) < _MOST:
            nearest = heappop(self._open)[2]
            if nearest not in self._closed:
                self._expand(nearest)
                found = self._closed.get(vertex)
        return math.inf if found is None else found

    def following(self, vertex: Vertex) -> Vertex | None:
        """Return the next vertex on that path; None at the goal, or if there is no path."""
        self.distance(vertex)
        return self._next.get(vertex)

    def _expand(self, vertex: Vertex) -> None:
        length = self._closed[vertex] = self._known[vertex]
        for other in self._roadmap.neighbours(vertex):
            through = length + vertex.distance(other)
            if through < self._known.get(other, math.inf):
                self._known[other], self._next[other] = through, vertex
                self._pushed += 1
                heappush(self._open, (through + other.distance(self._towards), self._pushed, other))
