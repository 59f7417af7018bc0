"""A coarse graph of the space that a robot fits into, on which many paths can be compared in little time.

Each square of `SQUARE` by `SQUARE` cells that the robot fits into has one node, at its cell farthest from walls. A
*cost* is a path length, m, in which the way along walls and through unknown space counts more.
Points are complex numbers, x + iy, m.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray
from scipy.sparse import coo_array
from scipy.sparse.csgraph import dijkstra

from swarm_consensus.motion.mapping.frontiers import Mask, clear_of_walls
from swarm_consensus.motion.mapping.tiles import CELL, UNKNOWN, Cells, Points
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work

SQUARE = 4  # cells; too few for a square to have passable cells on both sides of a wall
_ROOMS = (0.2, 0.45, 0.7)  # m beyond the clearance
_NEAR_WALLS = np.array((3.0, 1.8, 1.3, 1.0))  # cost per m, by the number of those distances that a node keeps
_UNKNOWN = 2.0  # factor on the cost in unknown space
_CENTRAL = np.array((0, 1, 1, 0, 1, 2, 2, 1, 1, 2, 2, 1, 0, 1, 1, 0), np.uint8)  # breaks ties within a square

Nodes = NDArray[np.intp]


class CostField(NamedTuple):
    """The cheapest paths from all nodes to the nearest of some sources."""

    costs: Array  # m; infinite without a path
    onward: Nodes  # the next node; negative at a source and without a path

    def path(self, node: int, most: int) -> list[int]:
        """Return up to `most` nodes of the path from a node, including that one."""
        nodes = [node]
        while len(nodes) < most and (node := self.onward.item(node)) >= 0:
            nodes.append(node)
        return nodes


class CoarseRoadmap:
    """The graph of a window of `cells` whose south-western corner is at `corner`. Run `build` first.

    Attributes
    ----------
    places
        The position of each node.
    narrowness
        1 for a node that is near a wall, as in a door, and else 0.
    """

    def __init__(self, cells: Cells, passable: Mask, corner: complex) -> None:
        rest = ((0, -cells.shape[0] % SQUARE), (0, -cells.shape[1] % SQUARE))
        self._cells = np.pad(cells, rest)
        self._passable = np.pad(passable, rest)
        self._corner = corner

    def build(self, clearance: float) -> Work[None]:
        """Place the nodes, and join those between whose squares the robot can pass. `clearance` is in m."""
        room = self._passable.astype(np.uint8)
        for distance in _ROOMS:
            room += self._passable & (yield from clear_of_walls(self._cells, clearance + distance))
        columns, rows = room.shape[0] // SQUARE, room.shape[1] // SQUARE
        squares = room.reshape(columns, SQUARE, rows, SQUARE).swapaxes(1, 2).reshape(columns, rows, -1)
        best = (4 * squares + _CENTRAL).argmax(axis=2)
        column, row = np.nonzero(squares.any(axis=2))
        i, j = SQUARE * column + best[column, row] // SQUARE, SQUARE * row + best[column, row] % SQUARE
        self._nodes = np.full((columns, rows), -1)
        self._nodes[column, row] = np.arange(len(column))
        self.places: Points = self._corner + CELL * (i + 0.5 + 1j * (j + 0.5))
        self.narrowness: Array = (room[i, j] <= len(_ROOMS)).astype(float)
        weights = _NEAR_WALLS[room[i, j] - 1] * np.where(self._cells[i, j] == UNKNOWN, _UNKNOWN, 1.0)
        yield 2 * room.size
        first, second = self._edges()
        costs = np.abs(self.places[first] - self.places[second]) * 0.5 * (weights[first] + weights[second])
        ends = (np.concatenate((first, second)).astype(np.int32), np.concatenate((second, first)).astype(np.int32))
        self._graph = coo_array((np.tile(costs, 2), ends), shape=(len(column), len(column))).tocsr()
        yield room.size + 20 * len(column)

    def _edges(self) -> tuple[Nodes, Nodes]:
        """Return both ends of each edge. A diagonal needs one of the two ways around it."""
        nodes, passable = self._nodes, self._passable
        eastwards = passable[SQUARE - 1 : -1 : SQUARE] & passable[SQUARE::SQUARE]
        northwards = passable[:, SQUARE - 1 : -1 : SQUARE] & passable[:, SQUARE::SQUARE]
        east = np.asarray(eastwards.reshape(len(nodes) - 1, nodes.shape[1], SQUARE).any(axis=2))
        north = np.asarray(northwards.reshape(len(nodes), SQUARE, nodes.shape[1] - 1).any(axis=1))
        rising = (east[:, :-1] & north[1:]) | (north[:-1] & east[:, 1:])
        falling = (east[:, 1:] & north[1:]) | (north[:-1] & east[:, :-1])
        first = (nodes[:-1][east], nodes[:, :-1][north], nodes[:-1, :-1][rising], nodes[:-1, 1:][falling])
        second = (nodes[1:][east], nodes[:, 1:][north], nodes[1:, 1:][rising], nodes[1:, :-1][falling])
        return np.concatenate(first), np.concatenate(second)

    def nodes_in(self, places: Points) -> Nodes:
        """Return the node of the square that contains each place; -1 if there is none."""
        offsets = (places - self._corner) / (SQUARE * CELL)
        column, row = np.floor(offsets.real).astype(np.intp), np.floor(offsets.imag).astype(np.intp)
        is_inside = (column >= 0) & (column < len(self._nodes)) & (row >= 0) & (row < self._nodes.shape[1])
        return np.where(is_inside, self._nodes[column * is_inside, row * is_inside], -1)

    def nearest(self, places: Points) -> Nodes:
        """Return a node at or near each place."""
        nodes = self.nodes_in(places)
        for index in np.flatnonzero(nodes < 0).tolist():
            nodes[index] = np.abs(self.places - places[index]).argmin()
        return nodes

    def field(self, sources: Nodes | Sequence[int]) -> Work[CostField]:
        costs, onward, _ = dijkstra(self._graph, indices=sources, min_only=True, return_predecessors=True)
        yield 10_000 + 20 * len(costs)
        return CostField(costs, onward.astype(np.intp))
