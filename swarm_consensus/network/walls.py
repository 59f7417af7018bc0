"""Line-of-sight tests against walls."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.arrays import Array

Wall = tuple[Array, float]  # corners (m, 2) in m, and height in m


def cut_by_walls(start: Array, end: Array, walls: Sequence[Wall]) -> NDArray[np.bool_]:
    """Return which segments a wall blocks, shape (k,). Touching a wall's side blocks; touching its top does not.

    `start` and `end` have shape (k, 3), m. Walls are prisms on the ground.
    """
    cut = np.zeros(len(start), dtype=bool)
    if not (len(start) and walls):
        return cut
    polygons = np.array([_prepared(np.asarray(corners, dtype=float).tobytes()) for corners, _ in walls])
    heights = np.array([height for _, height in walls])
    paths = shapely.linestrings(np.stack((start[:, :2], end[:, :2]), axis=1))
    wall, crossing = np.nonzero(shapely.intersects(polygons[:, None], paths))
    if not len(wall):
        return cut
    inside = shapely.intersection(paths[crossing], polygons[wall])
    points, part = shapely.get_coordinates(inside, return_index=True)
    segment = crossing[part]
    low = _height_at(points, start[segment], end[segment]) < heights[wall[part]]
    cut[segment[low]] = True
    return cut


@lru_cache(maxsize=1024)
def _prepared(corners: bytes) -> shapely.Polygon:
    """Return the polygon with these corners (float64 pairs), prepared because most paths need only a quick test."""
    polygon = shapely.Polygon(np.frombuffer(corners).reshape(-1, 2))
    shapely.prepare(polygon)
    return polygon


def _height_at(points: Array, start: Array, end: Array) -> Array:
    """Return the segment's height above each 2-D point; for a vertical segment, the height of its lower end."""
    along = end[:, :2] - start[:, :2]
    length2 = np.einsum("kd,kd->k", along, along)
    share = np.einsum("kd,kd->k", points - start[:, :2], along) / np.maximum(length2, 1e-12)
    sloping = start[:, 2] + np.clip(share, 0.0, 1.0) * (end[:, 2] - start[:, 2])
    return np.asarray(np.where(length2 > 1e-12, sloping, np.minimum(start[:, 2], end[:, 2])))
