r"""Nearest points, tangents and separating lines between points and convex walls.

Take a point x outside a convex piece P, and a distance d no larger than the distance between them. The unit normals n
with

.. math:: n \cdot (x - p) \ge d \quad \text{for all } p \in P

form one arc of angles about the direction from P to x. Its ends are the normals of the two tangents from x to P
inflated by d. Seen from x, P lies to the right of the tangent at the lower end, and to the left at the upper end.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.obstacles import Prism, decomposed
from swarm_consensus.utilities.arrays import Array, inner, length

_POINT = 1e-12  # m, avoids division by zero


@dataclass(frozen=True, slots=True)
class Pieces:
    """Convex walls with counter-clockwise corners, padded to equal length by repeating the last corner."""

    corners: Array  # (k, m, 2) m
    cone: Array  # (k, m) rad, axis of the normal cone at each corner
    width: Array  # (k, m) rad, half-angle of that cone
    heights: Array  # (k,) m
    low: Array  # (k, 2) m, lower left corner of the bounding box
    high: Array  # (k, 2) m


def pieces_of(walls: Sequence[Prism]) -> Pieces:
    """Decompose prisms into convex pieces."""
    found = decomposed(walls, np.zeros((0, 2)))
    at, ring = _rings(found.pieces)
    edge = at[_shifted(ring, 1)] - at
    after = np.arctan2(-edge[:, 0], edge[:, 1])  # outward normal of the edge that leaves each corner
    width = 0.5 * np.mod(after - after[_shifted(ring, -1)], 2.0 * math.pi)
    counts = np.bincount(ring)[:, None]
    padded = np.cumsum(counts, axis=0) - counts + np.minimum(np.arange(counts.max(initial=3)), counts - 1)
    corners = at[padded]
    return Pieces(
        corners=corners,
        cone=(after - width)[padded],
        width=width[padded],
        heights=np.array([walls[source].height for source in found.sources]),
        low=corners.min(axis=1, initial=np.inf),
        high=corners.max(axis=1, initial=-np.inf),
    )


def _rings(pieces: Sequence[shapely.Polygon]) -> tuple[Array, NDArray[np.intp]]:
    """Return the corners of convex polygons counter-clockwise, without collinear ones, and each one's polygon."""
    hulls = shapely.orient_polygons(shapely.convex_hull(np.array(pieces, dtype=object)))
    at, ring = shapely.get_coordinates(hulls, return_index=True)
    kept = np.flatnonzero(ring[:-1] == ring[1:])  # a ring ends with its first point
    at, ring = at[kept], ring[kept]
    before, after = at - at[_shifted(ring, -1)], at[_shifted(ring, 1)] - at
    bends = before[:, 0] * after[:, 1] - before[:, 1] * after[:, 0] > _POINT
    bends |= np.bincount(ring, weights=bends)[ring] < 3
    return at[bends], ring[bends]


def _shifted(ring: NDArray[np.intp], steps: int) -> NDArray[np.intp]:
    """Return the index of the corner that is `steps` after each corner in its own ring."""
    first, end = np.searchsorted(ring, ring), np.searchsorted(ring, ring, side="right")
    return np.asarray(first + (np.arange(len(ring)) - first + steps) % (end - first))


def nearest(points: Array, corners: Array) -> Array:
    """Return the shortest vector, (p, 2) m, from each polygon (p, m, 2) to its point (p, 2); zero inside."""
    edge = np.roll(corners, -1, axis=1) - corners
    offset = points[:, None] - corners
    share = np.clip(inner(offset, edge) / np.maximum(inner(edge, edge), _POINT), 0.0, 1.0)
    offsets = offset - share[..., None] * edge
    best = np.take_along_axis(offsets, np.argmin(inner(offsets, offsets), axis=1)[:, None, None], axis=1)[:, 0]
    left = edge[..., 0] * offset[..., 1] - edge[..., 1] * offset[..., 0]
    return np.where(left.min(axis=1, keepdims=True) >= 0.0, 0.0, best)


def from_segments(start: Array, end: Array, corners: Array) -> Array:
    """Return the shortest vectors, (p, m, 2) m, from each segment, ends (p, 2), to its corners (p, m, 2)."""
    along = (end - start)[:, None]
    offset = corners - start[:, None]
    share = np.clip(inner(offset, along) / np.maximum(inner(along, along), _POINT), 0.0, 1.0)
    return np.asarray(offset - share[..., None] * along)


def separating(points: Array, corners: Array, offsets: Array, apart: Array) -> tuple[Array, Array]:
    """Return the lower and the upper end of the arc of normals, (p,) rad each.

    `points` is x, (p, 2) m; `corners` is P, (p, m, 2) m; `apart` is d >= 0, (p,) m. `offsets` is the result of
    `nearest`, (p, 2) m, and must not be shorter than d.
    """
    middle = np.arctan2(offsets[:, 1], offsets[:, 0])
    offset = points[:, None] - corners
    bearing = wrapped(np.arctan2(offset[..., 1], offset[..., 0]) - middle[:, None])
    half = np.arccos(np.clip(apart[:, None] / np.maximum(length(offset), _POINT), -1.0, 1.0))
    return middle + (bearing - half).max(axis=1), middle + (bearing + half).min(axis=1)


def wrapped(angle: Array) -> Array:
    """Wrap angles to [-pi, pi)."""
    return np.asarray(np.mod(angle + math.pi, 2.0 * math.pi) - math.pi)


def unit(angle: Array) -> Array:
    """Return unit vectors (..., 2)."""
    return np.stack((np.cos(angle), np.sin(angle)), axis=-1)
