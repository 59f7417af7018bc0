"""The map layer of the known walls and the geofence, rasterised tile by tile on demand."""

from __future__ import annotations

from collections.abc import Collection
from functools import lru_cache

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.motion.mapping.tiles import CELL, OCCUPIED, SIDE, TILE, Cells, Key, Points
from swarm_consensus.utilities.arrays import Array

_CACHED = 1024  # tiles
_EXPLAINS = 0.15  # m, within which a return belongs to a known wall
EVERYWHERE = shapely.box(-1e7, -1e7, 1e7, 1e7)  # m, a site without a geofence
_CENTRES = CELL * (np.indices((TILE, TILE)) + 0.5)


class StaticLayer:
    """`walls` and `fence` are polygons, each (m, 2) m. An empty fence means none. The fence may also be an area."""

    def __init__(self, walls: Collection[Array], fence: Array | shapely.Geometry) -> None:
        inside = fence if isinstance(fence, shapely.Geometry) else shapely.Polygon(fence) if len(fence) else EVERYWHERE
        solid = shapely.union_all([shapely.Polygon(wall) for wall in walls])
        area = inside.difference(solid)
        self.area: shapely.Geometry = area  # that is open
        self._boundary = area.boundary
        self._open, self._near = area.buffer(-0.499 * CELL, join_style="mitre"), solid.buffer(_EXPLAINS, quad_segs=2)
        shapely.prepare([self._open, self._near])
        self.rasterised = 0  # tiles so far
        self.tile = lru_cache(_CACHED)(self._tile)
        self.outline = lru_cache(_CACHED)(self._outline)

    def _tile(self, key: Key) -> Cells:
        """Return a tile in which the cells that walls cover or cross are occupied, and the others unknown."""
        west, south, self.rasterised = SIDE * key[0], SIDE * key[1], self.rasterised + 1
        box = shapely.box(west, south, west + SIDE, south + SIDE)
        if (is_inside := self._open.contains_properly(box)) or not self._open.intersects(box):
            return np.full((TILE, TILE), 0 if is_inside else OCCUPIED, np.uint8)
        is_open = shapely.contains_xy(self._open, west + _CENTRES[0], south + _CENTRES[1])
        return np.asarray(np.where(is_open, 0, OCCUPIED), np.uint8)

    def _outline(self, key: Key) -> Points:
        """Return points at most one cell apart along the walls and the fence within a tile."""
        west, south, rim = SIDE * key[0], SIDE * key[1], 1e-6  # clipping drops a line along the border
        lines = shapely.clip_by_rect(self._boundary, west - rim, south - rim, west + SIDE, south + SIDE)
        return np.asarray(shapely.get_coordinates(shapely.segmentize(lines, CELL)) @ np.array((1.0, 1.0j)))

    def explains(self, points: Points) -> NDArray[np.bool_]:
        """Return which points are on a known wall."""
        return np.asarray(shapely.contains_xy(self._near, points.real, points.imag))
