"""Anderson acceleration of a fixed-point iteration."""

from __future__ import annotations

import numpy as np

from swarm_consensus.arrays import Array

_RIDGE = 1e-10  # regularisation relative to the trace: steps may be nearly parallel
_WORSE = 2.0  # restart when a step is this many times longer than the shortest so far


class Anderson:
    """Type-II Anderson acceleration of the iteration ``x <- x + f(x)``, where x has `size` entries.

    It combines the last `memory` differences of points and steps so as to minimise f in the least-squares sense. If the
    steps grow, it restarts with a plain step.

    References
    ----------
    H. Walker and P. Ni, "Anderson acceleration for fixed-point iterations", SIAM J. Numer. Anal. 49, 2011.
    """

    def __init__(self, memory: int, size: int) -> None:
        self._moves, self._changes = np.empty((memory, size)), np.empty((memory, size))  # of x + f(x), and of f
        self._products = np.empty((memory, memory))  # Gram matrix of `_changes`
        self.forget()

    def forget(self) -> None:
        """Discard the history, for example because the iteration has changed."""
        self._count = 0  # differences recorded
        self._shortest = np.inf
        self._last: tuple[Array, Array] | None = None

    def next(self, point: Array, step: Array) -> Array:
        """Return the next iterate, shape (size,), from the current one and its step f(x)."""
        length = float(np.linalg.norm(step))
        if length > _WORSE * self._shortest:
            self.forget()
        self._shortest = min(self._shortest, length)
        if self._last is not None:
            self._record(point - self._last[0], step - self._last[1])
        self._last = point, step
        known = min(self._count, len(self._moves))
        if not known:
            return np.asarray(point + step)
        products, changes = self._products[:known, :known], self._changes[:known]
        ridge = _RIDGE * float(np.trace(products)) * np.eye(known)
        return np.asarray(point + step - np.linalg.solve(products + ridge, changes @ step) @ self._moves[:known])

    def _record(self, move: Array, change: Array) -> None:
        row = self._count % len(self._moves)
        self._count += 1
        known = min(self._count, len(self._moves))
        self._changes[row], self._moves[row] = change, move + change
        self._products[row, :known] = self._products[:known, row] = self._changes[:known] @ change
