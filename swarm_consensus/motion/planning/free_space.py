"""The geometry of a map, computed once per process: the checks and all robots share it."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from functools import lru_cache

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.utilities.arrays import Array

_KEPT = 16  # cached results per process
ROUND = 4  # corners per quarter circle of an inflated wall
_MANY = 2000  # corners, from which it is faster to inflate walls one by one
_DIGITS = 12  # of a clearance, so that sums in a different order share a map


def walls_of(polygons: Collection[Array], fence: Array) -> shapely.Geometry:
    """Return the walls as one geometry. `polygons` and `fence` are corners of shape (m, 2), m.

    The concavities of the geofence are added as walls, since a straight path could leave it there.
    """
    return _walls(tuple([_key(polygon) for polygon in polygons]), _key(fence))


def free_space(walls: shapely.Geometry, fence: shapely.Polygon, clearance: float) -> shapely.Geometry:
    """Return the free space of a robot's centre: the geofence shrunk by the clearance, m, minus the inflated walls."""
    return _free(walls, fence, round(clearance, _DIGITS))


def free_parts(polygons: Collection[Array], fence: Array, clearance: float) -> list[shapely.Polygon]:
    """Return the connected components of the free space. The arguments are as in `walls_of` and `free_space`."""
    return parts_of(free_space(walls_of(polygons, fence), shapely.Polygon(fence), clearance))


def parts_of(free: shapely.Geometry) -> list[shapely.Polygon]:
    """Return the connected components of a free space."""
    return [part for part in shapely.get_parts(free) if not part.is_empty]


def _key(corners: Array) -> bytes:
    return np.asarray(corners, dtype=float).tobytes()


@lru_cache(maxsize=_KEPT)
def _walls(polygons: tuple[bytes, ...], fence: bytes) -> shapely.Geometry:
    inside, *walls = [shapely.Polygon(np.frombuffer(corners).reshape(-1, 2)) for corners in (fence, *polygons)]
    hull = inside.convex_hull
    if not hull.equals(inside):
        walls.append(hull.difference(inside))
    return _union(walls)


@lru_cache(maxsize=_KEPT)
def _free(walls: shapely.Geometry, fence: shapely.Polygon, clearance: float) -> shapely.Geometry:
    if shapely.get_num_coordinates(walls) < _MANY:
        inflated = walls.buffer(clearance, quad_segs=ROUND)
    else:
        inflated = _union(shapely.buffer(shapely.get_parts(walls), clearance, quad_segs=ROUND))
    free = fence.buffer(-clearance, quad_segs=ROUND).difference(inflated)
    shapely.prepare(free)
    return free


def _union(shapes: Sequence[shapely.Geometry] | NDArray[np.object_]) -> shapely.Geometry:
    if shapely.geos_version >= (3, 12, 0) and shapely.get_num_coordinates(shapes).sum() >= _MANY:
        return shapely.disjoint_subset_union_all(shapes)
    return shapely.union_all(shapes)
