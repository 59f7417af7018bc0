"""Reduces a GeoTIFF of ground heights to a `TerrainGrid`. Each problem continues the sentence "terrain is FILE, "."""

from __future__ import annotations

import logging
import math
import re
import warnings
from pathlib import Path
from typing import Any

import numpy as np
import rasterio
import shapely
from numpy.typing import NDArray
from rasterio import features
from rasterio._err import CPLE_BaseError
from rasterio.enums import ColorInterp
from rasterio.errors import CRSError, NotGeoreferencedWarning, RasterioError
from rasterio.windows import Window
from scipy import ndimage

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import TerrainGrid
from swarm_consensus.scenario.limits import TERRAIN_PIXELS, TERRAIN_POINTS
from swarm_consensus.scenario.maps.reference_systems import Conversion
from swarm_consensus.scenario.reading.terrain_fill import CONTEXT, fill_problems
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.geodesy import GeoPlace, to_degrees

_LOG = logging.getLogger(__name__)
MISMATCH = 5.0  # m, largest difference between origin.altitude_m and the file's height at the origin
_FOOT, _US_FOOT = 0.3048, 1200.0 / 3937.0  # m
_UNITS = {  # of a band, by GDAL's and PROJ's names in lower case
    **dict.fromkeys(("m", "metre", "meter", "metres", "meters"), 1.0),
    **dict.fromkeys(("ft", "foot", "feet", "international foot"), _FOOT),
    **dict.fromkeys(("us survey foot", "us-ft", "ftus", "foot_us"), _US_FOOT),
}
_LAND = (-500.0, 9000.0)  # m; other values mark holes, also where the file does not declare them
_SAMPLES = 7  # points along each axis, to which the map between the world frame and the pixels is fitted
_RIM = 2.0  # pixels that are read around an area
_BATCH = 500_000  # pixels that are compared with the grid at once
_ASSIGN = "check origin, and give the file the EPSG code of its source: rio edit-info --crs EPSG:CODE FILE"
_TO_SEA_LEVEL = "convert it to heights above mean sea level, as with gdalwarp -t_srs EPSG:4326+3855"


def reduced(path: Path, origin: GeoPlace, fence: Array) -> TerrainGrid:
    """Return a grid that covers the geofence with the corners `fence`, (m, 2) m, or raise `InputError`."""
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", NotGeoreferencedWarning)
            with rasterio.open(path, driver="GTiff") as file:  # other formats can refer to further files and to hosts
                source = _ElevationFile(file, origin)
                grid = _grid(source, fence, origin.altitude)
                _check_origin(source, origin)
                for note in source.notes:
                    _LOG.warning("warning: terrain %s: %s", path.name, note)
                return grid
    except (RasterioError, CRSError, CPLE_BaseError, OSError) as error:
        cause = str(error.__cause__ or error).partition("\n")[0].rstrip(".")
        raise InputError([f"which cannot be read as a GeoTIFF of this site ({cause}); export it again"]) from None


class _ElevationFile:
    """An open file with one band of heights. Pixel coordinates are column and row, and 0 is the file's edge."""

    def __init__(self, file: Any, origin: GeoPlace) -> None:
        self._file = file
        self._origin = origin
        self.tags: dict[str, str] = file.tags()
        self.notes: list[str] = []
        bands = [each for each in file.colorinterp if each is not ColorInterp.alpha]
        if len(bands) != 1 or file.dtypes[0] in ("uint8", "int8") or "complex" in file.dtypes[0]:
            found = f"{file.count} band{'s' * (file.count > 1)} of {file.dtypes[0]}"
            raise InputError([f"an image with {found}, must have one band of heights; export the elevation model"])
        if not file.crs or file.transform.is_identity or file.transform.is_degenerate:
            repair = "export it with one, or assign it with gdal_edit -a_srs"
            raise InputError([f"which has no coordinate system, so its position is unknown; {repair}"])
        self._unit = _unit_of(file)
        system = file.crs.to_wkt(version="WKT2_2019")
        self._conversion = Conversion(system, "which has a coordinate system that", _ASSIGN, self.notes)

    def pixels(self, points: Array) -> Array:
        """Convert points of the world frame, (n, 2) m, to pixel coordinates."""
        x, y = np.array([self._conversion.from_degrees(*to_degrees(self._origin, *each)) for each in points.tolist()]).T
        a, b, c, d, e, f = (~self._file.transform)[:6]
        return np.column_stack((a * x + b * y + c, d * x + e * y + f))

    def contains(self, pixels: Array) -> bool:
        return bool(((pixels >= 0.0) & (pixels <= (self._file.width, self._file.height))).all())

    def read(self, pixels: Array, rim: float = _RIM) -> tuple[Array, Array]:
        """Return the heights above sea level around some pixels, m, with NaN in holes; and the corner of that part."""
        file = self._file
        low = np.maximum(np.floor(pixels.min(axis=0)) - rim, 0.0)
        columns, rows = map(int, np.minimum(np.ceil(pixels.max(axis=0)) + rim, (file.width, file.height)) - low)
        if (count := max(columns * rows, math.prod(file.block_shapes[0]))) > TERRAIN_PIXELS:
            found = f"of which {count:,} pixels must be read for the geofence, must be at most {TERRAIN_PIXELS:,}"
            raise InputError([f"{found}; make it coarser with gdalwarp -r max -tr, which keeps its peaks"])
        part = file.read(1, window=Window(int(low[0]), int(low[1]), columns, rows), masked=True, out_dtype="float32")
        with np.errstate(over="ignore", invalid="ignore"):
            heights = (part.filled(np.nan) * file.scales[0] + file.offsets[0]) * self._unit
        heights[(heights < _LAND[0]) | (heights > _LAND[1])] = np.nan
        return heights, low


def _unit_of(file: Any) -> float:
    """Return the unit of a file's heights, m. They must be measured from sea level."""
    described = file.crs.to_wkt(version="WKT2_2019")
    if "ellipsoidal height" in described.lower():
        raise InputError([f"whose heights are above the ellipsoid; {_TO_SEA_LEVEL}"])
    vertical = re.search(r'VERTCRS\[.*?AXIS\["[^"]*",(\w+).*?LENGTHUNIT\["[^"]*",([\d.]+)', described)
    if vertical is not None and vertical[1] != "up":
        raise InputError([f"which has depths; {_TO_SEA_LEVEL}"])
    name, repair = (file.units[0] or "").lower(), "declare it with gdal_edit -units m, or ft"
    if name in _UNITS:
        return _UNITS[name]
    if vertical is not None:
        return float(vertical[2])
    if name:
        raise InputError([f"whose heights have the unit {name!r}, must be metres or feet; {repair}"])
    if file.crs.is_projected and file.crs.linear_units_factor[1] != 1.0:
        raise InputError(
            [f"whose coordinates are in {file.crs.linear_units}, and whose heights have no unit; {repair}"]
        )
    return 1.0


class _Quadratic:
    """A map of the plane, fitted to pairs of points, each (n, 2). It matches a projection to centimetres."""

    def __init__(self, sources: Array, targets: Array) -> None:
        self._middle, self._size = sources.mean(axis=0), float(np.ptp(sources, axis=0).max())
        self._weights = np.linalg.lstsq(self._terms(sources), targets, rcond=None)[0]

    def _terms(self, points: Array) -> Array:
        x, y = ((points - self._middle) / self._size).T
        return np.array((np.ones_like(x), x, y, x * x, x * y, y * y)).T

    def __call__(self, points: Array) -> Array:
        return np.asarray(self._terms(points) @ self._weights)


def _lattice(xs: Array, ys: Array) -> Array:
    """Return all pairs of coordinates, row by row, (n, 2)."""
    return np.stack(np.meshgrid(xs, ys), axis=-1).reshape(-1, 2)


def _interpolated(heights: Array, places: Array) -> Array:
    """Return the bilinear heights at places, (n, 2), given as column and row."""
    return np.asarray(ndimage.map_coordinates(heights, places.T[::-1], order=1, mode="nearest", output=float))


def _filled(heights: Array) -> Array:
    """Give each hole the height of the nearest pixel that has one."""
    holes = np.isnan(heights)
    if not holes.any():
        return heights
    nearest = ndimage.distance_transform_edt(holes, return_distances=False, return_indices=True)
    return np.asarray(heights[tuple(nearest)])


def _touched(outline: Array, heights: Array) -> NDArray[np.bool_]:
    """Return which pixels a polygon touches. Its corners are (m, 2) pixel coordinates."""
    area, same = shapely.Polygon(outline), rasterio.Affine.identity()
    return np.asarray(features.geometry_mask([area], heights.shape, same, all_touched=True, invert=True))


def _check_heights(source: _ElevationFile, outline: Array, pixel: float, to_world: _Quadratic) -> None:
    """Refuse holes within the geofence's `outline`, and what may be undeclared holes."""
    heights, low = source.read(outline, CONTEXT)
    holes, inside = np.isnan(heights), _touched(outline - low, heights)

    def where(mask: NDArray[np.bool_]) -> str:
        row, column = divmod(int(mask.argmax()), mask.shape[1])
        x, y = to_world(np.array([[column, row]]) + low + 0.5)[0]
        return f"[{x:.0f}, {y:.0f}]"

    if (missing := holes & inside).any():
        found = f"which has no height in {missing.sum():,} pixels within the geofence, as at {where(missing)}"
        raise InputError([f"{found}; fill them from another source or with gdal_fillnodata, or change bounds_m"])
    if problems := list(fill_problems(_filled(heights), holes, inside, pixel, source.tags, where)):
        raise InputError(problems)


def _grid(source: _ElevationFile, fence: Array, elevation: float) -> TerrainGrid:
    corner, far = np.floor(fence.min(axis=0)), np.ceil(fence.max(axis=0))
    hull = shapely.get_coordinates(shapely.MultiPoint(fence).convex_hull)
    for (x, y), place in zip(hull, source.pixels(hull), strict=True):
        if not source.contains(place):
            found = f"which does not reach the geofence's corner [{x:g}, {y:g}]"
            raise InputError([f"{found}; export a larger area, shrink bounds_m, or correct origin"])
    samples = _lattice(*np.linspace(corner, far, _SAMPLES).T)
    pixels = source.pixels(samples)
    to_pixels, to_world = _Quadratic(samples, pixels), _Quadratic(pixels, samples)
    outline = to_pixels(fence)
    pixel = math.sqrt(shapely.Polygon(fence).area / shapely.Polygon(outline).area)  # m
    _check_heights(source, outline, pixel, to_world)
    heights, low = source.read(outline)
    heights, inside = _filled(heights) - elevation, _touched(outline - low, heights)

    corner, far = corner - math.ceil(pixel), far + math.ceil(pixel)  # includes the centres of the pixels on the fence
    cell = math.ceil(10.0 * max((far - corner).max() / (TERRAIN_POINTS - 1), 0.5 * pixel)) / 10.0
    columns, rows = (min(math.ceil(side / cell) + 1, TERRAIN_POINTS) for side in far - corner)
    points = corner + cell * _lattice(np.arange(columns), np.arange(rows))
    grid = _interpolated(heights, to_pixels(points) - low - 0.5).reshape(rows, columns).round(2) + 0.0

    error, step = 0.0, max(_BATCH // heights.shape[1], 1)
    for first in range(0, len(heights), step):
        row, column = np.nonzero(inside[first : first + step])
        places = to_world(np.column_stack((column, row + first)) + low + 0.5)
        above = heights[row + first, column] - _interpolated(grid, (places - corner) / cell)
        error = max(error, float(above.max(initial=0.0)))
    return TerrainGrid((float(corner[0]), float(corner[1])), cell, grid.tolist(), math.ceil(100.0 * error) / 100.0)


def _check_origin(source: _ElevationFile, origin: GeoPlace) -> None:
    """Refuse a file that contradicts origin.altitude_m, which is how an undeclared datum or unit shows."""
    pixel = source.pixels(np.zeros((1, 2)))
    heights, low = source.read(pixel) if source.contains(pixel) else (np.full((1, 1), np.nan), pixel)
    if np.isnan(heights).all():
        why = "so origin.altitude_m cannot be checked against it"
        raise InputError(
            [f"which has no height at the origin, {why}; export a larger area, or move origin to the site"]
        )
    height = float(_interpolated(_filled(heights), pixel - low - 0.5)[0])
    if abs(height - origin.altitude) > MISMATCH:
        is_feet = abs(height * _FOOT - origin.altitude) <= MISMATCH
        other = "if it is in feet, declare that with gdal_edit -units ft" if is_feet else ""
        raise InputError(
            [
                (
                    f"whose height at the origin is {height:.1f} m, but origin.altitude_m is {origin.altitude:g}, must "
                    f"be within {MISMATCH:g} m of it; correct origin.altitude_m, or "
                    f"{other or f'if the file has another vertical datum, {_TO_SEA_LEVEL}'}"
                )
            ]
        )
