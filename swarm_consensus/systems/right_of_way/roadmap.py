"""A graph of the free space, built tile by tile where a search needs it.

A square lattice cuts the free space into cells, and each connected part of a cell is a vertex. Vertices up to a
knight's move apart are joined if they see each other. Parts that touch are joined in any case, so the graph finds a
door of any width, however the lattice falls.

The robots of a process share the tiles. Those of a small site are built before the first tick. On a large site they are
built in steps, and each robot pays for every step of a tile that it uses, whether or not another has built it already.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from functools import lru_cache
from heapq import heappop, heappush
from typing import Final

import numpy as np
import shapely

from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.edge_grid import EdgeGrid
from swarm_consensus.motion.planning.path_planner import MAPS, ShortestPaths
from swarm_consensus.motion.planning.zone_costs import ZoneTraffic
from swarm_consensus.utilities.work import Work

TILE: Final = 12  # cells along the side of a tile
_RIM: Final = 4  # cells around a tile that its edges can cross
GRAZE: Final = 0.03  # m by which an edge may cut into the clearance: the safety filter slides the robot along walls
_TOUCH: Final = 1e-6  # m
SPAN: Final = 2**26  # cells along one axis
_MOST: Final = 20_000  # vertices of a distance field, so that a vertex without a path cannot flood a large site
PREBUILT: Final = 100  # tiles of the largest site whose roadmap is built before the first tick
_CLIPPED: Final = 1000  # corners of a free space, from which a tile is cut from the nearby rings only
_BATCH: Final = 8  # cells on the boundary of the free space that are cut in one step
_LINKING: Final = 25  # units of the budget for finding the edges of a vertex
_SETTLING: Final = 3  # units for expanding a vertex of a distance field
_NOWHERE: Final = shapely.Polygon()
_CORNERS: Final = [(i, j) for i in (-2, 2) for j in (-2, 2)]
_MOVES: Final = [(i, j) for i in range(-2, 3) for j in range(-2, 3) if math.gcd(i, j) == 1]


class Vertex:
    """A position in the free space, m. `part` is its share of a cell; None for a position off the lattice."""

    def __init__(self, x: float, y: float, part: object = None) -> None:
        self.x = x
        self.y = y
        self.part = part
        self.neighbours: list[Vertex] | None = None  # found on first use

    def distance(self, other: Vertex) -> float:
        x, y = other.x - self.x, other.y - self.y
        return math.sqrt(x * x + y * y)


class RoadmapTile:
    """The vertices of a tile by cell, and the walls around it. Both are complete once `steps` is exhausted."""

    def __init__(self) -> None:
        self.cells: list[list[Vertex]] = [[] for _ in range(TILE * TILE)]
        self.walls = _NO_WALLS
        self.steps: Iterator[int] = iter(())  # each yields its cost
        self.costs: list[int] = []  # of the steps so far


_NO_WALLS: Final = EdgeGrid(shapely.Polygon())


class RoadmapTiles:
    """The tiles of the free space `free`, with cells of side `cell`, m."""

    def __init__(self, free: shapely.Geometry, cell: float) -> None:
        self.free = free
        self.cell = cell
        self._tiles: dict[int, RoadmapTile] = {}
        self._room: dict[tuple[int, int, float], bool] = {}
        self._rings: shapely.STRtree | None = None
        if shapely.get_num_coordinates(free) >= _CLIPPED:
            rings, self._parts = shapely.get_rings(shapely.get_parts(free), return_index=True)
            self._rings = shapely.STRtree(rings)

    def tile(self, column: int, row: int) -> RoadmapTile:
        """Return the tile of a cell, which may be incomplete."""
        key = tile_key(column, row)
        tile = self._tiles.get(key)
        if tile is None:
            tile = self._tiles[key] = RoadmapTile()
            tile.steps = self._build(tile, column - column % TILE, row - row % TILE)
        return tile

    def has_room(self, x: float, y: float, width: float) -> bool:
        """Return whether the free space is `width` wide anywhere within about that distance of a position; all in m."""
        column, row = round(x / width), round(y / width)
        if (column, row, width) not in self._room:
            near = self.within(shapely.box(*[width * k for k in (column - 2, row - 2, column + 2, row + 2)]))
            self._room[column, row, width] = not near.buffer(-0.5 * width, quad_segs=2).is_empty
        return self._room[column, row, width]

    def within(self, box: shapely.Polygon) -> shapely.Geometry:
        """Return the free space in a box. An exact intersection with a whole map would take several ticks."""
        free = self.free
        if self._rings is not None:
            near = np.sort(self._rings.query(box))
            parts = np.unique(self._parts[near], return_inverse=True)[1]
            free = (
                shapely.multipolygons(shapely.polygons(self._rings.geometries[near], indices=parts))
                if len(near)
                else _NOWHERE
            )
            free = shapely.clip_by_rect(free, *(shapely.bounds(box) + self.cell * np.array((-1.0, -1.0, 1.0, 1.0))))
            free = free if free.is_valid else shapely.make_valid(free, method="structure", keep_collapsed=False)
        return shapely.intersection(free, box)

    def _build(self, tile: RoadmapTile, column: int, row: int) -> Iterator[int]:
        cell = self.cell
        around = shapely.box(*[cell * k for k in (column - _RIM, row - _RIM, column + TILE + _RIM, row + TILE + _RIM)])
        corners = np.indices((TILE, TILE)).reshape(2, -1).T + np.array([column, row])
        centres = cell * (corners + 0.5)
        free = self.within(around)
        if free.area > around.area - _TOUCH * _TOUCH * 1e3:  # no wall is near, so no edge needs the parts
            for vertices, (x, y) in zip(tile.cells, centres.tolist(), strict=True):
                vertices.append(Vertex(x, y, around))
            yield 400
            return
        size = int(shapely.get_num_coordinates(free))
        yield 500 + 3 * size
        shapely.prepare(free)
        boxes = shapely.box(*(cell * corners).T, *(cell * (corners + 1)).T)
        inner = shapely.covers(free, boxes)
        for k, (x, y) in zip(np.flatnonzero(inner).tolist(), centres[inner].tolist(), strict=True):
            tile.cells[k].append(Vertex(x, y, boxes[k]))
        partial = np.flatnonzero(~inner)[shapely.intersects(free, boxes[~inner])]
        yield 1000 + size
        for first in range(0, len(partial), _BATCH):
            cells = partial[first : first + _BATCH]
            parts, index = shapely.get_parts(shapely.intersection(boxes[cells], free), return_index=True)
            solid = shapely.area(parts) > _TOUCH * _TOUCH
            parts, cells = parts[solid], cells[index[solid]]
            places = shapely.get_coordinates(shapely.shortest_line(parts, shapely.points(centres[cells])))[::2]
            places += _TOUCH * (centres[cells] - places)  # off the border, so that a vertex's position gives its cell
            for part, k, (x, y) in zip(parts, cells.tolist(), places.tolist(), strict=True):
                tile.cells[k].append(Vertex(x, y, part))
            yield 700 + size
        tile.walls = EdgeGrid(shapely.difference(around, shapely.buffer(free, GRAZE, quad_segs=1)))
        yield 600 + 6 * size


def tile_key(column: int, row: int) -> int:
    return column // TILE * SPAN + row // TILE


@lru_cache(maxsize=MAPS)
def tiles_of(paths: ShortestPaths, cell: float) -> RoadmapTiles:
    """Return the tiles of a map, shared by all robots of a process."""
    return RoadmapTiles(paths.free, cell)


class Roadmap:
    """One robot's graph on `tiles`.

    A query completes the tiles that it needs at once, which can take several ticks' budget. A search therefore runs
    `building` before it asks about a new place.
    """

    def __init__(self, tiles: RoadmapTiles, budget: Budget, zones: ZoneTraffic | None = None) -> None:
        self.zones = zones
        self.tiles = tiles
        self.budget = budget
        self.cell = tiles.cell
        self.longest = math.hypot(3.0, 2.0) * tiles.cell  # m, of any edge
        self._complete: dict[int, RoadmapTile] = {}  # the tiles that this robot has paid for
        self._paid: dict[int, int] = {}  # by tile: the number of steps
        self._linked: set[Vertex] = set()  # the vertices whose edges it has paid for
        self._is_prebuilt = False

    def prebuild(self) -> None:
        """Build the whole graph of a small site, outside a tick."""
        if self.tiles.free.is_empty:
            return
        west, south, east, north = [self.index(side) for side in self.tiles.free.bounds]
        if (east - west) * (north - south) > PREBUILT * TILE * TILE:
            return
        budget = self.budget
        self.budget = Budget()
        for column in range(west - 1, east + 2):
            for row in range(south - 1, north + 2):
                for vertex in self.vertices(column, row):
                    if vertex.neighbours is None:
                        self._link(vertex)
        for column in range((west - 3) // TILE, (east + 3) // TILE + 1):
            for row in range((south - 3) // TILE, (north + 3) // TILE + 1):
                self.tile(TILE * column, TILE * row)
        self.budget = budget
        self._is_prebuilt = True

    def neighbours(self, vertex: Vertex) -> list[Vertex]:
        """Return the vertices that are joined to a vertex."""
        if not self._is_prebuilt and vertex.part is not None and vertex not in self._linked:
            column, row = self.index(vertex.x), self.index(vertex.y)
            for i, j in _CORNERS:  # the same tiles whether or not another robot has found the edges
                self.tile(column + i, row + j)
            self.budget.spent += _LINKING
            if vertex.neighbours is None:
                self._link(vertex)
            self._linked.add(vertex)
        return vertex.neighbours or []

    def _link(self, vertex: Vertex) -> None:
        column, row, found = self.index(vertex.x), self.index(vertex.y), []
        walls = self.tile(column, row).walls
        for i, j in _MOVES:
            for other in self.vertices(column + i, row + j):
                seen = not self.cuts(walls, vertex.x, vertex.y, other.x, other.y)
                if seen or (i * j == 0 and self.touch(walls, vertex, other)):
                    found.append(other)
        vertex.neighbours = found

    def attach(self, x: float, y: float) -> Vertex:
        """Return a vertex at a free position, with edges to the nearby vertices of the lattice but none from them."""
        vertex, column, row = Vertex(x, y), self.index(x), self.index(y)
        walls = self.tile(column, row).walls
        near = [other for i in (-1, 0, 1) for j in (-1, 0, 1) for other in self.vertices(column + i, row + j)]
        seen = [other for other in near if not self.cuts(walls, x, y, other.x, other.y)]
        vertex.neighbours = seen or sorted(near, key=vertex.distance)[:1]
        return vertex

    def toll(self, vertex: Vertex, other: Vertex) -> float:
        """Return what zones add to the length of an edge, m. The step from the lattice to a goal is free."""
        if self.zones is None or other.part is None:
            return 0.0
        self.budget.spent += 2
        return self.zones.toll(vertex.x, vertex.y, other.x, other.y)

    def is_free(self, x: float, y: float) -> bool:
        """Return whether a position is in the free space."""
        self.budget.spent += 1
        return not self.tile(self.index(x), self.index(y)).walls.holds(x, y)

    def sees(self, x: float, y: float, u: float, v: float) -> bool:
        """Return whether the segment from (x, y) to (u, v) is in the free space."""
        pieces = 1 + int(math.hypot(u - x, v - y) / self.longest)
        u, v = (u - x) / pieces, (v - y) / pieces
        for _ in range(pieces):
            if self.cuts(self.tile(self.index(x), self.index(y)).walls, x, y, x + u, y + v):
                return False
            x, y = x + u, y + v
        return True

    def cuts(self, walls: EdgeGrid, x: float, y: float, u: float, v: float) -> bool:
        """Return whether a segment, no longer than an edge, leaves the free space. `walls` are those at its start."""
        return walls is not _NO_WALLS and walls.cuts(x, y, u, v)

    def touch(self, walls: EdgeGrid, vertex: Vertex, other: Vertex) -> bool:
        """Return whether the free parts of two adjacent cells touch."""
        return bool(shapely.dwithin(vertex.part, other.part, _TOUCH))

    def index(self, coordinate: float) -> int:
        """Return the column or row of the cells at a coordinate, m."""
        return math.floor(coordinate / self.cell)

    def vertices(self, column: int, row: int) -> list[Vertex]:
        return self.tile(column, row).cells[column % TILE * TILE + row % TILE]

    def tile(self, column: int, row: int) -> RoadmapTile:
        """Return the complete tile of a cell."""
        tile = self._complete.get(tile_key(column, row))
        if tile is None:
            self.budget.pay(self._completing(column, row))
            tile = self.tiles.tile(column, row)
        return tile

    def is_built(self, x: float, y: float, edges: int = 2) -> bool:
        """Return whether `building` has nothing to do."""
        if self._is_prebuilt:
            return True
        column, row = self.index(x), self.index(y)
        for i, j in _CORNERS:  # noqa: SIM110 - a generator is slower in compiled code
            if tile_key(column + edges * i, row + edges * j) not in self._complete:
                return False
        return True

    def building(self, x: float, y: float, edges: int = 2) -> Work[None]:
        """Complete the tiles within some `edges` of a position. A search for a trajectory looks two edges ahead."""
        for i, j in _CORNERS:
            yield from self._completing(self.index(x) + edges * i, self.index(y) + edges * j)

    def _completing(self, column: int, row: int) -> Work[None]:
        """Pay for the remaining steps of a cell's tile, and do those that no other robot has done."""
        key, tile = tile_key(column, row), self.tiles.tile(column, row)
        while key not in self._complete:
            paid = self._paid.get(key, 0)
            if paid == len(tile.costs):
                tile.costs.append(next(tile.steps, 0))
            if tile.costs[paid]:
                self._paid[key] = paid + 1
                yield tile.costs[paid]
            else:
                self._complete[key] = tile


class DistanceField:
    """Path lengths to one goal, m, computed as far as they are asked for.

    This is Reverse Resumable A* (D. Silver, "Cooperative pathfinding", 2005): a search from the goal towards the
    position `towards`, which resumes whenever a query is about a vertex that it has not reached.

    It also defines the graph on which trajectories to that goal are searched: here, the whole roadmap.
    """

    def __init__(self, roadmap: Roadmap, goal: Vertex, towards: Vertex) -> None:
        self._roadmap = roadmap
        self._towards = towards
        self.goal = goal
        self.avoided = None if roadmap.zones is None else roadmap.zones.avoided  # the zones for which it holds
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

    def has_reached(self, vertex: Vertex) -> bool:
        """Return whether the distance of a vertex is known, or the search has ended without finding it."""
        return vertex in self._closed or not self._open or len(self._closed) >= _MOST

    def reaching(self, vertex: Vertex) -> Work[None]:
        """Resume the search until it `has_reached` a vertex. The work may be abandoned after any step."""
        while not self.has_reached(vertex):
            nearest = self._open[0][2]
            if nearest in self._closed:
                heappop(self._open)
            elif not self._roadmap.is_built(nearest.x, nearest.y, 1):
                yield from self._roadmap.building(nearest.x, nearest.y, 1)
            else:
                self._expand(nearest)
                yield _SETTLING

    def distance(self, vertex: Vertex) -> float:
        """Return the length of the shortest path from a lattice vertex to the goal; infinite if there is none."""
        if not self.has_reached(vertex):
            self._roadmap.budget.pay(self.reaching(vertex))
        return self._closed.get(vertex, math.inf)

    def following(self, vertex: Vertex) -> Vertex | None:
        """Return the next vertex on that path; None at the goal, or if there is no path."""
        self.distance(vertex)
        return self._next.get(vertex)

    def _expand(self, vertex: Vertex) -> None:
        others = self._roadmap.neighbours(vertex)
        heappop(self._open)
        length = self._closed[vertex] = self._known[vertex]
        for other in others:
            through = length + vertex.distance(other) + self._roadmap.toll(other, vertex)
            if through < self._known.get(other, math.inf):
                self._known[other], self._next[other] = through, vertex
                self._pushed += 1
                heappush(self._open, (through + other.distance(self._towards), self._pushed, other))
