"""The true radio graph of the live robots, recomputed only when it may have changed."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, length
from swarm_consensus.evaluation.sight_lines import SightLines
from swarm_consensus.evaluation.spectra import spectra
from swarm_consensus.evaluation.stretch import Ends, Stretch, moments

_Split = tuple[int, int, NDArray[np.intp]]


class RadioGraph:
    """Links two of `count` robots if they are within the radio range `reach`, m, and have line of sight."""

    def __init__(self, count: int, reach: float, sight: SightLines) -> None:
        self._count, self._reach, self._sight = count, reach, sight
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
        linked = seen.apart_at_start(near) <= self._reach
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
            sure = length(start[:, across[0]] - start[:, across[1]]).min(axis=1, initial=np.inf) - both > self._reach
        elif self._tree is not None:
            first, second = self._tree
            sure = length(start[:, first] - start[:, second]).max(axis=1, initial=0.0) + both <= self._reach
            unsure = np.flatnonzero(~sure)
            path = moves.path[since + unsure]
            sides = length(path[:, :, first] - path[:, :, second])
            sure[unsure] = sides.max(axis=(1, 2), initial=0.0) <= self._reach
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
        if self._tree is not None and (here.apart_at_start(self._tree) <= self._reach).all():
            sides = np.zeros(self._tree.shape[1], dtype=np.intp)
            if not self._sight.cut(here, sides, self._tree).any():
                return 1
        apart = here.apart_at_start(near)[0]
        linked = np.flatnonzero(apart <= self._reach)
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
