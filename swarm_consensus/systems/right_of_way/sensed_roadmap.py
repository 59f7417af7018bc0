"""The roadmap among the known walls, without what sensed obstacles close.

Sensed obstacles are points, and they change often, so this graph is derived cell by cell and without polygons. A vertex
that is too near a point moves to the nearest free sample of its cell. Two cells touch if both vertices see a sample of
their border. The graph therefore finds a gap that is an eighth of a cell wider than the robot needs.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from swarm_consensus.motion.planning.edge_grid import EdgeGrid
from swarm_consensus.systems.right_of_way.reservations import NOBODY, Disc
from swarm_consensus.systems.right_of_way.roadmap import GRAZE, SPAN, TILE, Roadmap, RoadmapTile, Vertex, tile_key
from swarm_consensus.utilities.work import Work

if TYPE_CHECKING:
    from swarm_consensus.motion.planning.sensed_paths import SensedPaths

_SCATTER: Final = 0.02  # m by which noise brings a sensed wall nearer
_ALONG: Final = [0.5 + 0.1249 * k for k in range(-4, 5)]  # shares of a cell's side
_SAMPLES: Final = sorted([(a, b) for a in _ALONG for b in _ALONG], key=lambda at: abs(complex(*at) - 0.5 - 0.5j))


class SensedRoadmap(Roadmap):
    """Each tile leaves out the obstacles that were `sensed` when it was first used."""

    def __init__(self, known: Roadmap, sensed: SensedPaths) -> None:
        super().__init__(known.tiles, known.budget, known.zones)
        self._known = known
        self._sensed = sensed
        self._radius: float = sensed.clearance - _SCATTER - GRAZE  # m, that an edge keeps from a point
        self._by_tile: dict[int, list[Disc]] = {}
        self._by_cell: dict[int, list[Disc]] = {}
        self._vertices: dict[int, list[Vertex]] = {}

    def tile(self, column: int, row: int) -> RoadmapTile:
        return self._known.tile(column, row)

    def is_built(self, x: float, y: float, edges: int = 2) -> bool:
        return self._known.is_built(x, y, edges)

    def building(self, x: float, y: float, edges: int = 2) -> Work[None]:
        return self._known.building(x, y, edges)

    def is_free(self, x: float, y: float) -> bool:
        return super().is_free(x, y) and _is_clear(self._discs(self.index(x), self.index(y)), x, y, 0.0)

    def cuts(self, walls: EdgeGrid, x: float, y: float, u: float, v: float) -> bool:
        return self._meets(x, y, u, v) or super().cuts(walls, x, y, u, v)

    def _meets(self, x: float, y: float, u: float, v: float) -> bool:
        for column in range(self.index(min(x, u)), self.index(max(x, u)) + 1):
            for row in range(self.index(min(y, v)), self.index(max(y, v)) + 1):
                discs = self._discs(column, row)
                self.budget.spent += len(discs) // 32
                for disc in discs:
                    if disc.meets(x, y, u, v):
                        return True
        return False

    def touch(self, walls: EdgeGrid, vertex: Vertex, other: Vertex) -> bool:
        column, row = self.index(max(vertex.x, other.x)), self.index(max(vertex.y, other.y))
        discs, is_upright = self._discs(column, row), self.index(vertex.x) != self.index(other.x)
        for share in _ALONG:
            x = self.cell * (column + (0.0 if is_upright else share))
            y = self.cell * (row + (share if is_upright else 0.0))
            is_free = _is_clear(discs, x, y, GRAZE) and not walls.holds(x, y)
            if is_free and not (self._meets(vertex.x, vertex.y, x, y) or self._meets(x, y, other.x, other.y)):
                return not walls.cuts(vertex.x, vertex.y, other.x, other.y) or super().touch(walls, vertex, other)
        return False

    def vertices(self, column: int, row: int) -> list[Vertex]:
        found = self._vertices.get(column * SPAN + row)
        if found is None:
            found, discs, walls = [], self._discs(column, row), self.tile(column, row).walls
            for known in super().vertices(column, row):
                if _is_clear(discs, known.x, known.y, GRAZE):
                    found.append(Vertex(known.x, known.y, known.part))
                    continue
                self.budget.spent += 5 + len(discs) // 4
                for a, b in _SAMPLES:
                    x, y = self.cell * (column + a), self.cell * (row + b)
                    if _is_clear(discs, x, y, GRAZE) and not walls.cuts(known.x, known.y, x, y):
                        found.append(Vertex(x, y, known.part))
                        break
            self._vertices[column * SPAN + row] = found
        return found

    def _discs(self, column: int, row: int) -> list[Disc]:
        """Return the discs around those obstacles that are near enough to close a part of a cell."""
        found = self._by_cell.get(column * SPAN + row)
        if found is None:
            cell, discs = self.cell, self._by_tile.get(tile_key(column, row))
            if discs is None:
                self.budget.spent += 100
                west, south, side = cell * (column - column % TILE), cell * (row - row % TILE), cell * TILE
                points: list[complex] = self._sensed.near(west, south, west + side, south + side).tolist()
                discs = [Disc(NOBODY, point.real, point.imag, self._radius, 0.0) for point in points]
                self._by_tile[tile_key(column, row)] = discs
                self.budget.spent += len(discs) // 3
            x, y, reach = cell * (column + 0.5), cell * (row + 0.5), 0.5 * cell + self._radius + GRAZE
            found = [disc for disc in discs if abs(disc.x - x) < reach and abs(disc.y - y) < reach]
            self._by_cell[column * SPAN + row] = found
            self.budget.spent += 10 + len(discs) // 100
        return found


def _is_clear(discs: list[Disc], x: float, y: float, margin: float) -> bool:
    for disc in discs:
        u, v, radius = disc.x - x, disc.y - y, disc.radius + margin
        if u * u + v * v < radius * radius:
            return False
    return True
