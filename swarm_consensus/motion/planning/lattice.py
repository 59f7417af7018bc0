"""A square lattice for path search among sensed obstacles, computed tile by tile where a search needs it.

Obstacles are points. Each node is moved up to half a step away from the nearest one, and at most to the middle between
that and the nearest one on the opposite side. A node is closed if these two are less than twice the clearance apart.
The lattice therefore finds a gap to within the accuracy of the returns, however it falls. In doubt the robot tries it.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from itertools import product
from typing import Final

import numpy as np

from swarm_consensus.motion.mapping.site_map import Obstacles, SiteMap
from swarm_consensus.motion.mapping.static_layer import StaticLayer
from swarm_consensus.motion.mapping.tiles import SIDE, Key, Points
from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.lattice_search import ROW, STEP
from swarm_consensus.utilities.arrays import Array

COST_MARGIN: Final = 0.3  # m beyond the clearance, within which an obstacle makes a path more expensive
NOTHING: Final = Obstacles(np.zeros(0, complex), np.zeros(0))
_SLOWER: Final = 3.0  # extra cost at the clearance, where a rover has a quarter of its speed
_TIGHT: Final = 60.0  # extra cost in a gap that links may not pass; such a gap is worth a detour of about 20 m
_NODES: Final = round(SIDE / STEP)  # along the side of a tile
_LEAST: Final = 0.75 * STEP  # m from a node to an obstacle, so that no diagonal move crosses a wall
_SCATTER: Final = 0.05  # m by which noise narrows a sensed gap, since the nearest of many returns counts
TILE_COST: Final = 400  # units of the budget for a tile without obstacles
_CACHED: Final = 400  # tiles
_OFFSETS: Final = STEP * (np.arange(_NODES, dtype=np.float32) + 0.5)
_NUMBERS: Final = (ROW * np.arange(_NODES)[:, None] + np.arange(_NODES)).ravel()


class Lattice:
    """The lattice among the obstacles of `site` and the walls of `static`. Node (i, j) has the number i * ROW + j.

    Computing a tile is charged to `budget`. `weight`, `positions` and `attach` return None if they need a tile and the
    budget is spent; they get further in the next tick.

    Attributes
    ----------
    weights
        By node: the cost per metre, at least 1. A closed node has minus the time, s, until which it is trusted to be.
    version
        Rises when obstacles change.
    """

    def __init__(self, site: SiteMap, static: StaticLayer, budget: Budget) -> None:
        self.site = site
        self._static = static
        self.budget = budget
        self.reach = site.clearance + COST_MARGIN  # m
        self.weights: dict[int, float] = {}
        self.version = 0
        self.extra = NOTHING  # obstacles that are not in the map
        self._tiles: dict[Key, tuple[list[int], Points]] = {}  # the nodes and their positions

    def set_extra(self, extra: Obstacles) -> None:
        self.extra = extra
        self.version += 1
        self.weights.clear()
        self._tiles.clear()

    def invalidate(self, keys: Iterable[Key]) -> None:
        """Note that the obstacles of these tiles have changed."""
        for key in keys:
            self.version += 1
            corner = SIDE * complex(*key)
            for near in _tiles_within(corner, corner + SIDE * (1.0 + 1.0j), self.reach):
                self._drop(near)

    def obstacles(self, low: complex, high: complex, radius: float) -> Obstacles:
        """Return all obstacles, with the known walls, within `radius` of the box between two corners, m."""
        keys = _tiles_within(low, high, radius)
        sensed = [self.extra, *[found for key in keys if (found := self.site.obstacles.get(key)) is not None]]
        points = np.concatenate([found.points for found in sensed] + [self._static.outline(key) for key in keys])
        trusted = np.concatenate([found.trusted for found in sensed])
        offset, half = points - 0.5 * (low + high), 0.5 * (high - low)
        near = np.flatnonzero((np.abs(offset.real) < half.real + radius) & (np.abs(offset.imag) < half.imag + radius))
        return Obstacles(points[near], np.append(trusted, math.inf).take(near, mode="clip"))

    def near(self, places: Points) -> Points:
        """Return the obstacles that matter within the box around some places."""
        x, y = places.real, places.imag
        return self.obstacles(complex(x.min(), y.min()), complex(x.max(), y.max()), self.reach).points

    def positions(self, nodes: Sequence[int]) -> Points | None:
        found = []
        for node in nodes:
            i, j = _indices(node)
            key = (i // _NODES, j // _NODES)
            if not self._provide(key):
                return None
            found.append(self._tiles[key][1][i % _NODES, j % _NODES])
        return np.array(found)

    def weight(self, node: int) -> float | None:
        """Return the weight of a node, and compute its tile if necessary."""
        if node not in self.weights:
            i, j = _indices(node)
            self._provide((i // _NODES, j // _NODES))
        return self.weights.get(node)

    def attach(self, place: complex) -> dict[int, complex] | None:
        """Return the open nodes that are one free move from a place; or else the nearest open one; or none.

        The result gives each node's position.
        """
        for rings in (1, math.ceil(2.0 * self.reach / STEP)):
            nodes = self._open_nodes(place, rings)
            if nodes is None or (ends := self.positions(nodes)) is None:
                return None
            if nodes:
                points = self.near(np.array([place]))
                least = np.abs(points - place).min(initial=self.site.clearance) - 0.005
                free = distances(np.array([place]), ends, points).min(axis=1, initial=math.inf) >= least
                if rings == 1 and free.any():
                    return {nodes[k]: ends[k] for k in np.flatnonzero(free).tolist()}
                if rings > 1:
                    nearest = int((np.abs(ends - place) + STEP * 2.0 * ~free).argmin())
                    return {nodes[nearest]: ends[nearest]}
        return {}

    def _open_nodes(self, place: complex, rings: int) -> list[int] | None:
        """Return the open nodes up to `rings` steps from a place along each axis."""
        centre, found = math.floor(place.real / STEP) * ROW + math.floor(place.imag / STEP), []
        for i, j in product(range(-rings, rings + 1), repeat=2):
            node = centre + i * ROW + j
            weight = self.weight(node)
            if weight is None:
                return None
            if weight > 0.0:
                found.append(node)
        return found

    def _provide(self, key: Key) -> bool:
        """Compute a missing tile unless the budget is spent, and return whether the tile is there."""
        if key not in self._tiles and not self.budget.is_spent:
            self._build(key)
        return key in self._tiles

    def _drop(self, key: Key) -> None:
        for node in self._tiles.pop(key, ((),))[0]:
            del self.weights[node]

    def _build(self, key: Key) -> None:
        self.budget.spent += TILE_COST
        if len(self._tiles) >= _CACHED:
            self._drop(next(iter(self._tiles)))
        corner = SIDE * complex(*key)
        points, trusted = self.obstacles(corner, corner + SIDE * (1.0 + 1.0j), self.reach)
        shift, weights = np.zeros((_NODES, _NODES), complex), np.ones((_NODES, _NODES))
        if len(points):
            self.budget.spent += 300 + 3 * len(points)
            order = np.argsort(-trusted, kind="stable")
            shift, weights = self._weigh(points[order] - corner, trusted[order])
        nodes = (_NUMBERS + _NODES * (key[0] * ROW + key[1])).tolist()
        self.weights.update(zip(nodes, weights.ravel().tolist(), strict=True))
        self._tiles[key] = nodes, corner + shift + (_OFFSETS[:, None] + 1j * _OFFSETS)

    def _weigh(self, points: Points, trusted: Array) -> tuple[Points, Array]:
        """Return the shifts and weights of a tile's nodes. `points` are relative to its corner, most trusted first."""
        clearance, centres = self.site.clearance, _OFFSETS[:, None] + 1j * _OFFSETS
        east = (points.real.astype(np.float32) - _OFFSETS[:, None])[:, None]
        north = points.imag.astype(np.float32) - _OFFSETS[:, None]
        distance = np.sqrt(east * east + north * north)  # by node and point
        first = distance.argmin(axis=2)
        one = points[first] - centres
        near = np.maximum(np.abs(one), 1e-9)
        towards = (one / near).astype(np.complex64)[..., None]
        opposite = east * towards.real + north * towards.imag < -0.5 * distance
        second = np.where(opposite, distance, np.inf).argmin(axis=2)
        other = np.where(opposite.any(axis=2), points[second] - centres, -1e3 * one / near)
        shift = np.minimum(0.5 * (np.abs(other) - near), 0.5 * STEP) * (near < self.reach)
        weights = 1.0 + _SLOWER * np.clip((self.reach - near - shift) / COST_MARGIN, 0.0, 1.0) ** 2
        gap = np.maximum(np.abs(other - one), 1e-9)
        until = np.minimum(trusted[first], trusted[second])  # infinite between known walls
        scatter = _SCATTER * np.isfinite(until)
        weights += _TIGHT * (gap < self.site.link_width - scatter)
        until = np.where(gap < 2.0 * clearance - scatter, until, 0.0)
        too_near = distance < np.maximum(clearance - 0.5 * (STEP + _SCATTER * np.isfinite(trusted)), _LEAST)
        until = np.maximum(until, np.where(too_near.any(axis=2), trusted[too_near.argmax(axis=2)], 0.0))
        return shift * (other - one) / gap, np.where(until > 0.0, -until, weights)


def distances(starts: Points, ends: Points, points: Points) -> Array:
    """Return the distance from each segment to each point, (segments, points) m."""
    along, offset = (ends - starts)[:, None], points - starts[:, None]
    share = (offset * along.conj()).real / np.maximum((along * along.conj()).real, 1e-12)
    return np.asarray(np.abs(offset - np.minimum(np.maximum(share, 0.0), 1.0) * along))


def _indices(node: int) -> tuple[int, int]:
    i = (node + ROW // 2) // ROW
    return i, node - i * ROW


def _tiles_within(low: complex, high: complex, radius: float) -> list[Key]:
    columns = range(math.floor((low.real - radius) / SIDE), math.floor((high.real + radius) / SIDE) + 1)
    rows = range(math.floor((low.imag - radius) / SIDE), math.floor((high.imag + radius) / SIDE) + 1)
    return [(column, row) for column in columns for row in rows]
