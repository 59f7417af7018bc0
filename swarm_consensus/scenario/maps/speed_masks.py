"""Turn a Nav2 speed mask into zones (nav2_costmap_2d, speed_filter.cpp).

The zones of a limit cover all cells with that limit or a lower one, so a gradient becomes nested polygons. If these are
too many, similar limits and then neighbouring cells take their minimum. No step raises the limit of any cell.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from itertools import count
from pathlib import Path
from typing import Any

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import MapFile, ZoneSpec
from swarm_consensus.scenario.maps.occupancy import UNKNOWN_VALUE, ValueGrid, read_values, traced
from swarm_consensus.scenario.maps.outlines import corners_of, grown, without_holes
from swarm_consensus.scenario.maps.traffic import LEAST_SHARE, SLOWEST
from swarm_consensus.scenario.vehicles import FASTEST
from swarm_consensus.utilities.arrays import Array

_CELLS = 4_000_000  # that are traced; those of a larger mask are merged first
_TRACED = 20_000  # corners in the outlines of one limit
_RATIO = 0.05  # by which each attempt widens the range of limits that are merged
_ATTEMPTS = 3  # for each size of cells
_SLIVER = 1e-8  # m²


def speed_zones(
    content: dict[str, Any], spec: MapFile, free: shapely.Geometry, room: tuple[int, int], notes: list[str]
) -> list[ZoneSpec]:
    """Return the zones on the `free` floor, within the `room` for zones and for corners; else raise `InputError`."""
    path, limits = Path(spec.speed_mask), _limits(spec)
    if room[0] < 1 or room[1] < 4:
        raise InputError([f"{path}: the other zones leave no room for those of this mask; remove some"])
    levels, ranks = np.unique(limits, return_inverse=True)  # the last level is infinite
    grid = _cropped(read_values(content, path, limits, notes), free)
    pixels = sum((np.bincount(row, minlength=len(limits)) for row in grid.values), np.zeros(len(limits), dtype=int))
    notes += _remarks(spec, limits, pixels)
    grid = grid._replace(values=ranks.astype(np.uint8)[grid.values])
    cell = grid.cell
    while grid.values.size > _CELLS:
        grid = _halved(grid)
    for attempt in count():  # it ends with a single cell at the latest
        grid = _halved(grid) if attempt and attempt % _ATTEMPTS == 0 else grid
        ratio, tolerance = 1.0 + _RATIO * attempt, max(spec.tolerance_m, 2.0 * grid.cell * (attempt > 0))
        if (areas := _fitted(grid, levels, ratio, tolerance, free, room)) is not None:
            break
    if attempt or grid.cell > cell:
        lowered = f", and limits are lowered by up to {100.0 - 100.0 / ratio:.0f} %" if attempt else ""
        notes.append(f"{path.name}: to fit a world, slow areas grow by about {tolerance + grid.cell:.2g} m{lowered}")
    if not areas:
        repair = "check its mode, origin and negate, and --speed-base and --speed-multiplier"
        raise InputError([f"{path}: the mask limits the speed nowhere in the site's free space; {repair}"])
    if spec.speed_type == "absolute":
        return [ZoneSpec(f"speed_{limit:g}", corners, speed_m_s=limit) for limit, corners in areas]
    return [ZoneSpec(f"speed_{100.0 * limit:g}", corners, speed_share=limit) for limit, corners in areas]


def _limits(spec: MapFile) -> Array:
    """Return the limit for each value of a cell, in m/s or as a share; infinite where Nav2 sets none."""
    base, multiplier, is_absolute = spec.speed_base, spec.speed_multiplier, spec.speed_type == "absolute"
    if is_absolute and None in (base, multiplier):
        raise InputError(["--speed-type is absolute, which needs --speed-base and --speed-multiplier, in m/s"])
    values = np.arange(UNKNOWN_VALUE + 1)
    limits = (100.0 if base is None else base) + (-1.0 if multiplier is None else multiplier) * values
    limits = np.round(limits if is_absolute else limits / 100.0, 9)
    applies = (values > 0) & (values < UNKNOWN_VALUE) & (limits > 0.0) & (limits < (FASTEST if is_absolute else 1.0))
    return np.where(applies, limits, math.inf)


def _remarks(spec: MapFile, limits: Array, pixels: NDArray[np.intp]) -> Iterator[str]:
    """Yield notes on the values that occur, given their numbers of `pixels`; raise `InputError` for too low a limit."""
    path, lowest = Path(spec.speed_mask), limits[pixels > 0].min(initial=math.inf)
    least, factor, unit = (SLOWEST, 1.0, "m/s") if spec.speed_type == "absolute" else (LEAST_SHARE, 100.0, "%")
    if lowest < least:
        found = f"has a limit of {factor * lowest:g} {unit}, must be at least {factor * least:g} {unit}"
        raise InputError([f"{path}: {found}; repaint those cells, or check --speed-base and --speed-multiplier"])
    if unlimited := pixels[1:-1][np.isinf(limits[1:-1])].sum():
        yield f"{path.name}: {unlimited:,} pixels give a limit of 0 or one out of range, which is no limit, as in Nav2"
    if pixels[-1]:
        yield f"{path.name}: {pixels[-1]:,} pixels are unknown and have no limit; Nav2 keeps the previous one there"


def _cropped(grid: ValueGrid, free: shapely.Geometry) -> ValueGrid:
    box = (np.reshape(free.bounds, (2, 2)) - grid.origin) / grid.cell
    (west, south), (east, north) = np.clip(np.floor(box) + np.array([[0], [1]]), 0, grid.values.shape[::-1]).astype(int)
    return ValueGrid(grid.values[south:north, west:east], grid.origin + grid.cell * np.array([west, south]), grid.cell)


def _halved(grid: ValueGrid) -> ValueGrid:
    even = np.pad(grid.values, [(0, size % 2) for size in grid.values.shape], mode="edge")
    rows = np.minimum(even[::2], even[1::2])
    return ValueGrid(np.minimum(rows[:, ::2], rows[:, 1::2]), grid.origin, 2.0 * grid.cell)


def _fitted(
    grid: ValueGrid, levels: Array, ratio: float, tolerance: float, free: shapely.Geometry, room: tuple[int, int]
) -> list[tuple[float, list[list[float]]]] | None:
    """Return limits with their polygons, or None if they exceed the `room`. The grid has indices into `levels`."""
    found: list[tuple[float, list[list[float]]]] = []
    remaining, done = free, -1  # the floor without a zone, and the highest index that has its zones
    for rank in np.flatnonzero(np.bincount(grid.values.ravel())[: len(levels) - 1]):
        if rank <= done:
            continue
        done = int(np.searchsorted(levels, ratio * levels[rank], side="right")) - 1
        if (cells := traced(grid.values <= done, _TRACED)) is None:
            return None
        areas = shapely.transform(cells, lambda points: grid.origin + grid.cell * points)
        shapely.prepare(remaining)
        needed = [_filled(area, remaining) for area in areas if _overlaps(area, remaining)]
        parts = without_holes(grown(shapely.GeometryCollection(needed), tolerance))
        polygons = [part for part in parts if _overlaps(part, remaining)]
        found += [(float(levels[rank]), corners_of(polygon)) for polygon in polygons]
        if len(found) > room[0] or sum(len(corners) for _, corners in found) > room[1]:
            return None
        remaining = remaining.difference(shapely.union_all(polygons))
    return found


def _overlaps(area: shapely.Polygon, floor: shapely.Geometry) -> bool:
    return bool(floor.contains(area) or (floor.intersects(area) and floor.intersection(area).area > _SLIVER))


def _filled(area: shapely.Polygon, floor: shapely.Geometry) -> shapely.Polygon:
    """Fill the holes that have no floor, since masks often repeat the map's obstacles."""
    return shapely.Polygon(area.exterior, [ring for ring in area.interiors if _overlaps(shapely.Polygon(ring), floor)])
