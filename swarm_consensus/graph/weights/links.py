"""The edge list of a connected graph, and the matrices defined by link weights."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.graph.topology import GraphError, checked, components
from swarm_consensus.utilities.arrays import Array


@dataclass(frozen=True, slots=True)
class Links:
    """The m links of a connected graph with n nodes. The incidence vector b_e is 1 at `first` and -1 at `second`."""

    count: int  # n
    first: NDArray[np.intp]  # (m,) lower node index of each link
    second: NDArray[np.intp]  # (m,) higher node index

    def laplacian(self, weight: Array) -> Array:
        """Return L(w), the sum of w_e b_e b_e', shape (n, n), for weights (m,)."""
        matrix = np.zeros((self.count, self.count))
        matrix[self.first, self.second] = matrix[self.second, self.first] = -weight
        np.fill_diagonal(matrix, -matrix.sum(axis=1))
        return matrix

    def averaging(self, weight: Array) -> Array:
        """Return W = I - L(w), shape (n, n): symmetric, rows summing to 1, and zero where there is no link."""
        return np.asarray(np.eye(self.count) - self.laplacian(weight))

    def deviation(self, weight: Array) -> Array:
        """Return W - 11'/n, shape (n, n), whose norm is the convergence factor per round."""
        return self.averaging(weight) - 1.0 / self.count

    def degrees(self) -> NDArray[np.intp]:
        return np.bincount(np.concatenate((self.first, self.second)), minlength=self.count)

    def stretch(self, matrix: Array) -> Array:
        """Return b_e' X b_e of matrices (..., n, n), shape (..., m): the adjoint of `laplacian`."""
        diagonal = np.diagonal(matrix, axis1=-2, axis2=-1)
        ends = diagonal[..., self.first] + diagonal[..., self.second]
        return np.asarray(ends - matrix[..., self.first, self.second] - matrix[..., self.second, self.first])

    def rows(self, matrix: Array) -> Array:
        """Return X b_f for all links f as columns, shape (n, m), for a symmetric X (n, n)."""
        return np.asarray(matrix[:, self.first] - matrix[:, self.second])


def connected_links(adjacency: ArrayLike) -> Links:
    """Return the links of a graph, ignoring their weights.

    Raises `GraphError` if the adjacency matrix (n, n) is invalid or the graph is disconnected, so that it cannot
    average.
    """
    matrix = checked(adjacency)
    if matrix.ndim != 2:
        raise GraphError(f"adjacency has shape {matrix.shape}, must be (n, n)")
    labels = components(matrix)
    if labels.any():
        other = int(np.argmax(labels > 0))
        raise GraphError(
            f"the graph has {labels.max() + 1} components (no path leads from node 0 to node {other}), "
            "must be connected for averaging"
        )
    first, second = np.nonzero(np.triu(matrix))
    return Links(len(matrix), first, second)
