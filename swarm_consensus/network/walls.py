"""Which radio paths walls block, by line of sight or by attenuation."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.utilities.arrays import Array

Wall = tuple[Array, float]  # corners (m, 2) in m, and height in m
Attenuation = tuple[float, float]  # the radio's range without walls, m, and the loss per wall, dB
PATH_LOSS_EXPONENT = 3.0  # of the log-distance model; ns-3's default
SHORTEST = 3.0  # m; links are not kept through walls that leave less range, since robots could hardly move
_MOST = 16  # walls that a link is kept through
_TOUCHING = 1e-6  # m; obstacles that are this close along a path are one wall


def cut_by_walls(
    start: Array, end: Array, walls: Sequence[Wall], attenuation: Attenuation | None = None
) -> NDArray[np.bool_]:
    """Return which segments a wall blocks, shape (k,). Touching a wall's side blocks; touching its top does not.

    `start` and `end` have shape (k, 3), m. Walls are prisms on the ground. With `attenuation`, k walls of L dB block
    only a segment that is longer than range * 10^(-k L / (10 n)), where n is `PATH_LOSS_EXPONENT`.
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
    if attenuation is not None:  # a path can enter a concave obstacle more than once
        inside, whole = shapely.get_parts(inside, return_index=True)
        wall, crossing = wall[whole], crossing[whole]
    points, part = shapely.get_coordinates(inside, return_index=True)
    segment = crossing[part]
    low = _height_at(points, start[segment], end[segment]) < heights[wall[part]]
    cut[segment[low]] = True
    if attenuation is None or not cut.any():
        return cut
    along = np.linalg.norm(points - start[segment, :2], axis=1)
    enters, leaves = np.full(len(inside), np.inf), np.zeros(len(inside))
    np.minimum.at(enters, part, along)
    np.maximum.at(leaves, part, along)
    met = np.unique(part[low])
    count = _separate(crossing[met], enters[met], leaves[met], len(start))
    return np.asarray(cut & (np.linalg.norm(end - start, axis=1) > _range_through(count, attenuation)))


def _range_through(count: NDArray[np.intp], attenuation: Attenuation) -> Array:
    return np.asarray(attenuation[0] * 10.0 ** (-count * attenuation[1] / (10.0 * PATH_LOSS_EXPONENT)))


def wall_ranges(attenuation: Attenuation | None) -> tuple[float, ...]:
    """Return the ranges through 1, 2, ... walls that maintained links may use, m.

    They are rounded down to millimetres, so that all robots get the same ones.
    """
    found = np.zeros(0) if attenuation is None else _range_through(np.arange(1, _MOST + 1), attenuation)
    return tuple((np.floor(1000.0 * found[found >= SHORTEST]) / 1000.0).tolist())


def _separate(segment: NDArray[np.intp], enters: Array, leaves: Array, segments: int) -> NDArray[np.intp]:
    """Return the number of disjoint stretches on each segment, given intervals along them in m."""
    offset = segment * (leaves.max() + 1.0)  # lays the segments end to end
    order = np.argsort(enters + offset)
    reached = np.maximum.accumulate((leaves + offset)[order])
    is_new = (enters + offset)[order] > np.append(-np.inf, reached[:-1]) + _TOUCHING
    return np.bincount(segment[order[is_new]], minlength=segments)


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
