"""Proximity graphs, connected components and cut nodes."""

from __future__ import annotations

import numpy as np
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.errors import SwarmError
from swarm_consensus.utilities.arrays import Array


class GraphError(SwarmError):
    """The input is not a valid undirected graph for this operation."""


def proximity(position: ArrayLike, radius: float) -> Array:
    r"""Return the adjacency matrix of the disc graph: a_ij = 1 if ``|x_i - x_j| <= r`` and i != j, else 0.

    Parameters
    ----------
    position
        Shape (..., n, d), m; leading axes are batch axes.
    radius
        r, m, at least zero.

    Returns
    -------
    Array
        Shape (..., n, n), symmetric, zero diagonal.

    Raises
    ------
    GraphError
        If the positions have fewer than two axes, or the radius is negative or NaN.

    Examples
    --------
    >>> proximity([[0.0, 0.0], [1.0, 0.0], [3.0, 0.0]], 1.5)
    array([[0., 1., 0.],
           [1., 0., 0.],
           [0., 0., 0.]])
    """
    points = np.asarray(position, dtype=float)
    if points.ndim < 2:
        raise GraphError(f"positions have shape {points.shape}, must be (..., n, d)")
    if not radius >= 0:
        raise GraphError(f"radius is {radius}, must be at least 0")
    offset = points[..., :, None, :] - points[..., None, :, :]
    near = np.einsum("...ijd,...ijd->...ij", offset, offset) <= radius * radius
    near &= ~np.eye(points.shape[-2], dtype=bool)
    return np.asarray(near, dtype=float)


def checked(adjacency: ArrayLike) -> Array:
    """Return an adjacency matrix (..., n, n) as floats.

    Raises `GraphError` unless it is square, symmetric, finite and non-negative, with a zero diagonal.
    """
    matrix = np.asarray(adjacency, dtype=float)
    if matrix.ndim < 2 or matrix.shape[-1] != matrix.shape[-2]:
        raise GraphError(f"adjacency has shape {matrix.shape}, must be square")
    if not np.isfinite(matrix).all():
        raise GraphError("adjacency has a weight that is not finite")
    if (matrix < 0).any():
        raise GraphError(f"adjacency has a negative weight, {matrix.min()}")
    if not np.array_equal(matrix, np.swapaxes(matrix, -1, -2)):
        raise GraphError("adjacency is not symmetric: links must be undirected")
    if np.diagonal(matrix, axis1=-2, axis2=-1).any():
        raise GraphError("adjacency has a weight on its diagonal: self-loops are not allowed")
    return matrix


def components(adjacency: ArrayLike) -> NDArray[np.int_]:
    """Label the connected components of a graph by breadth-first search.

    On a dense matrix this is several times faster than `scipy.sparse.csgraph.connected_components`, which also treats
    weights below 1e-8 as missing links.

    Parameters
    ----------
    adjacency
        Shape (n, n), as for `swarm_consensus.graph.laplacian`.

    Returns
    -------
    Array
        Shape (n,): each node's component, numbered from 0 in node order.

    Raises
    ------
    GraphError
        If the adjacency matrix is invalid or has batch axes.
    """
    matrix = checked(adjacency)
    if matrix.ndim != 2:
        raise GraphError(f"adjacency has shape {matrix.shape}, must be (n, n)")
    linked = matrix > 0
    labels = np.full(len(linked), -1)
    count = 0
    for start in range(len(linked)):
        if labels[start] < 0:
            labels[_reached(linked, start)] = count
            count += 1
    return labels


def _reached(linked: NDArray[np.bool_], start: int) -> NDArray[np.bool_]:
    """Return which nodes are reachable from `start`, shape (n,)."""
    reached = np.zeros(len(linked), dtype=bool)
    reached[start] = True
    front = reached
    while front.any():
        front = linked[front].any(axis=0) & ~reached
        reached = reached | front
    return reached


def is_connected(adjacency: ArrayLike) -> bool:
    """Return whether the graph is connected. Graphs with zero or one node are."""
    return bool((components(adjacency) == 0).all())


def cut_nodes(adjacency: ArrayLike) -> list[int]:
    """Return the cut nodes (articulation points) in ascending order: those whose removal disconnects the graph.

    A network survives the failure of any one node if and only if it is connected and has no cut node.

    Parameters
    ----------
    adjacency
        Shape (n, n), as for `swarm_consensus.graph.laplacian`; connected.

    Examples
    --------
    >>> cut_nodes([[0, 1, 0], [1, 0, 1], [0, 1, 0]])
    [1]
    """
    matrix = checked(adjacency)
    nodes = np.arange(len(matrix))
    return [int(node) for node in nodes if components(matrix[np.ix_(nodes != node, nodes != node)]).any()]
