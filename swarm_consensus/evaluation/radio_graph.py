"""The true radio graph of the live robots and its connectivity, recomputed only when it may have changed."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.evaluation.stretch import Ends, Stretch, moments
from swarm_consensus.network.walls import Attenuation, Wall, cut_by_walls
from swarm_consensus.utilities.arrays import Array, length

_MANY = 64  # number of robots from which tracking one eigenvalue takes half the time of computing all
_BELOW = 0.1  # largest decrease between consecutive graphs that can be tracked
_ROUNDS = 4  # inverse iterations; most eigenvalues are then exact to rounding
_EXACT = 1e-10  # tolerance of an eigenvalue
_Split = tuple[int, int, NDArray[np.intp]]


def spectra(
    graphs: int, graph: NDArray[np.intp], ends: Ends, among: NDArray[np.intp]
) -> tuple[Array, NDArray[np.int_]]:
    r"""Return the algebraic connectivity and the number of components of g unweighted graphs, (g,) each.

    A connected unweighted graph with n nodes and diameter d satisfies

    .. math:: \lambda_2 \ge \frac{4}{n \, d} > \frac{1}{n^2}

    so an eigenvalue below 1 / n^2 is zero up to rounding error.

    `graphs` is g, and `among` lists the n robots that are the nodes of every graph. For each of e links, `graph`, (e,),
    is the index of its graph, and `ends`, (2, e), are its robots.

    References
    ----------
    B. Mohar, "Eigenvalues, diameter, and mean distance in graphs", Graphs and Combinatorics 7, 1991.
    """
    nodes = len(among)
    if nodes < 2 or not graphs:
        return np.zeros(graphs), np.full(graphs, nodes)
    place = np.zeros(among[-1] + 1, dtype=np.intp)
    place[among] = np.arange(nodes)
    first, second = place[ends]
    laplacian = np.zeros((graphs, nodes, nodes))
    sides = laplacian.reshape(graphs, -1)
    sides[graph, first * nodes + second] = sides[graph, second * nodes + first] = -1.0
    sides[:, :: nodes + 1] = -laplacian.sum(axis=2)
    lambda2, parts = _second(laplacian) if nodes >= _MANY else np.zeros(graphs), np.ones(graphs, dtype=np.int_)
    left = np.flatnonzero(lambda2 < 1.0 / nodes**2)  # all graphs if there are few robots, else the disconnected ones
    values = np.linalg.eigvalsh(laplacian[left])
    parts[left] = (values < 1.0 / nodes**2).sum(axis=1)
    lambda2[left] = np.where(parts[left] == 1, values[:, 1], 0.0)
    return lambda2, parts


def _second(laplacian: Array) -> Array:
    """Return the second-smallest eigenvalue of each Laplacian, (g,); fast if consecutive ones are similar."""
    from scipy.linalg import eigh  # noqa: PLC0415 - slow to import, and only large swarms need it

    found: list[float] = []
    vector = None
    for each in laplacian:
        matrix = each + 1.0  # moves the eigenvalue of the all-ones vector from 0 to n, the largest
        near = None if vector is None else _smallest_near(matrix, vector)
        if near is None:
            values, vectors = eigh(matrix, subset_by_index=(0, 0), check_finite=False)
            near = float(values[0]), vectors[:, 0]
        value, vector = near
        found.append(value)
    return np.array(found)


def _smallest_near(matrix: Array, vector: Array) -> tuple[float, Array] | None:
    """Return the smallest eigenpair by inverse iteration from a nearby vector; None if that fails.

    The Rayleigh quotient is an upper bound, and a shift that leaves a Cholesky factor is a lower bound.
    """
    from scipy.linalg.lapack import dpotrs  # noqa: PLC0415

    factor, fails = _factor(matrix, float(vector @ matrix @ vector) - _BELOW)
    if fails:
        return None
    for _ in range(_ROUNDS):
        vector = dpotrs(factor, vector)[0]
        vector /= np.sqrt(vector @ vector)
    value = float(vector @ matrix @ vector)
    return None if _factor(matrix, value - _EXACT)[1] else (value, vector)


def _factor(matrix: Array, shift: float) -> tuple[Array, int]:
    """Return the Cholesky factor of ``matrix - shift * I`` and LAPACK's status, which is 0 on success."""
    from scipy.linalg.lapack import dpotrf  # noqa: PLC0415

    shifted = matrix.copy()
    shifted.reshape(-1)[:: len(matrix) + 1] -= shift
    factor, fails = dpotrf(shifted.T, clean=False, overwrite_a=True)
    return factor, fails


class SightLines:
    """Tests the lines between robots against the walls that block the radio; `walls` may be empty.

    The exact test runs only for lines that may have reached a wall. With `attenuation`, short lines pass through walls.
    """

    def __init__(self, walls: Sequence[Wall], attenuation: Attenuation | None = None) -> None:
        self.walls, self._attenuation = walls, attenuation
        self._union = shapely.union_all([shapely.Polygon(corners) for corners, _ in walls])
        shapely.prepare(self._union)

    def cut(self, moves: Stretch, period: NDArray[np.intp], ends: Ends) -> NDArray[np.bool_]:
        """Return the steps, (e, s), at which a wall blocks the line of each of e pairs, each in its own period."""
        cut = np.zeros((len(period), moves.path.shape[1]), dtype=bool)
        if not (self.walls and len(period)):
            return cut
        count = moves.path.shape[2]
        pairs, which = np.unique(ends[0] * count + ends[1], return_inverse=True)
        clear = self._clear(moves.start[0, pairs // count], moves.start[0, pairs % count])
        unsure = np.flatnonzero(clear[which.ravel()] <= moves.strayed[period])
        period, ends = period[unsure], ends[:, unsure]
        close = self._clear(moves.start[period, ends[0]], moves.start[period, ends[1]]) <= moves.moved[period]
        period, ends = period[close], ends[:, close]
        first, second = (moves.path[period, :, end].reshape(-1, 3) for end in ends)
        cut[unsure[close]] = cut_by_walls(first, second, self.walls, self._attenuation).reshape(-1, cut.shape[1])
        return cut

    def _clear(self, first: Array, second: Array) -> Array:
        """Return the planar distance from each segment, with ends (e, 3), to the nearest wall, (e,) m."""
        lines = shapely.linestrings(np.stack((first[:, :2], second[:, :2]), axis=1))
        return np.asarray(shapely.distance(lines, self._union))


class RadioGraph:
    """Links two of `count` robots if they are within the radio range `radio_range`, m, and have line of sight."""

    def __init__(self, count: int, radio_range: float, sight: SightLines) -> None:
        self._count, self._radio_range, self._sight = count, radio_range, sight
        self.keep(np.ones(count, dtype=bool))

    def keep(self, alive: NDArray[np.bool_]) -> None:
        """Restrict the graph to the robots that are alive from now on, shape (n,)."""
        self.living = np.flatnonzero(alive)
        self._linked: NDArray[np.intp] | None = None  # linked pairs at the last `look`, each encoded as one integer
        self._lambda2, self._parts = 0.0, 0
        self._tree: Ends | None = None  # spanning tree that was intact at the last check, if one is known
        self._part: NDArray[np.intp] | None = None  # component of each robot, if the last check found a partition

    def update(self, seen: Stretch, near: Ends) -> tuple[Array, NDArray[np.int_]]:
        """Return the algebraic connectivity and the number of components at k instants, shape (k,) each.

        `near` must contain every pair of live robots that may be in range at one of them.
        """
        linked = seen.apart_at_start(near) <= self._radio_range
        if self._sight.walls:
            moment, pair = np.nonzero(linked)
            linked[moment, pair] = ~self._sight.cut(seen, moment, near[:, pair])[:, 0]
        first, last = (near[0, row] * self._count + near[1, row] for row in linked[[0, -1]])
        new = np.append(
            self._linked is None or not np.array_equal(first, self._linked), (linked[1:] != linked[:-1]).any(axis=1)
        )
        self._linked = last
        graph, pair = np.nonzero(linked[new])
        lambda2, parts = spectra(int(new.sum()), graph, near[:, pair], self.living)
        state = np.add.accumulate(new)
        found = np.append(self._lambda2, lambda2)[state], np.append(self._parts, parts)[state]
        self._lambda2, self._parts = found[0][-1], found[1][-1]
        return found

    def watch(self, moves: Stretch, near: Ends) -> tuple[int, _Split | None]:
        """Check connectivity after each physics step of a stretch in which the same robots are alive.

        `near` must contain every pair of live robots that may be in range. Returns the number of connected steps, and
        the first partition or None. A partition is its step within the stretch, the number of components, and the
        robots outside the first robot's component.
        """
        periods, steps = moves.path.shape[:2]
        whole, split, period = 0, None, 0
        while period < periods:
            lasts = self._lasts(moves, near, period)
            whole += lasts * steps * (self._part is None)
            period += lasts
            for step in range(steps if period < periods else 0):
                parts = self._parts_at(moves.path[period, step], near)
                if self._part is None:
                    whole += 1
                elif split is None:
                    part = self._part[self.living]
                    split = period * steps + step, parts, self.living[part != part[0]]
            period += 1
        return whole, split

    def _lasts(self, moves: Stretch, near: Ends, since: int) -> int:
        """Return for how many periods the last result certainly stays valid."""
        start, both = moves.start[since:], 2.0 * moves.moved[since:]  # m, bound on the change of any distance
        if self._part is not None:
            across = near[:, self._part[near[0]] != self._part[near[1]]]
            sure = (
                length(start[:, across[0]] - start[:, across[1]]).min(axis=1, initial=np.inf) - both > self._radio_range
            )
        elif self._tree is not None:
            first, second = self._tree
            sure = length(start[:, first] - start[:, second]).max(axis=1, initial=0.0) + both <= self._radio_range
            unsure = np.flatnonzero(~sure)
            path = moves.path[since + unsure]
            sides = length(path[:, :, first] - path[:, :, second])
            sure[unsure] = sides.max(axis=(1, 2), initial=0.0) <= self._radio_range
            if self._sight.walls:
                sure &= ~self._hidden(moves, since)
        else:
            return 0
        return len(sure) if sure.all() else int(sure.argmin())

    def _hidden(self, moves: Stretch, since: int) -> NDArray[np.bool_]:
        """Return in which periods a wall blocks an edge of the spanning tree."""
        assert self._tree is not None
        periods, sides = len(moves.start) - since, self._tree.shape[1]
        period = np.repeat(np.arange(since, since + periods), sides)
        cut = self._sight.cut(moves, period, np.tile(self._tree, periods))
        return np.asarray(cut.any(axis=1).reshape(periods, sides).any(axis=1))

    def _parts_at(self, position: Array, near: Ends) -> int:
        """Return the number of components, and cache a spanning tree or the component of each robot."""
        here = moments(position[None])
        if self._tree is not None and (here.apart_at_start(self._tree) <= self._radio_range).all():
            sides = np.zeros(self._tree.shape[1], dtype=np.intp)
            if not self._sight.cut(here, sides, self._tree).any():
                return 1
        apart = here.apart_at_start(near)[0]
        linked = np.flatnonzero(apart <= self._radio_range)
        linked = linked[~self._sight.cut(here, np.zeros(len(linked), dtype=np.intp), near[:, linked])[:, 0]]
        tree, part = shortest_trees(self.living, near[:, linked], apart[linked])
        parts = int(len(self.living) - tree.shape[1])
        self._tree, self._part = (tree, None) if parts <= 1 else (None, part)
        return parts


def shortest_trees(robots: NDArray[np.intp], ends: Ends, apart: Array) -> tuple[Ends, NDArray[np.intp]]:
    """Return a minimum spanning forest (Prim's algorithm), which minimises the longest link of each tree.

    `robots` are sorted indices, and `ends` and `apart` are the links and their lengths, m. Returns the forest's links,
    and the component of each index up to the largest. Components are numbered in order of their first robots.
    """
    count = int(robots.max(initial=-1)) + 1
    length_of = np.full((count, count), np.inf)
    length_of[ends[0], ends[1]] = length_of[ends[1], ends[0]] = apart
    near, by = np.full(count, np.inf), np.full(count, -1)  # distance to the tree, m, and the nearest robot in it
    part, parts, tree = np.full(count, -1), -1, []
    outside = np.isin(np.arange(count), robots)
    while outside.any():
        new = int(np.where(outside, near, np.inf).argmin())
        if outside[new] and np.isfinite(near[new]):
            tree.append(sorted((int(by[new]), new)))
        else:
            new, parts = int(outside.argmax()), parts + 1
        part[new], outside[new] = parts, False
        nearer = length_of[new] < near
        near[nearer], by[nearer] = length_of[new][nearer], new
    return np.array(tree, dtype=np.intp).reshape(-1, 2).T, part
