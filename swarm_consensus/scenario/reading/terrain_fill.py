"""Finds the heights of an elevation model that may be fill values, which the file does not declare as missing.

A height that is too low would send a drone into the ground. Fill looks like the sea, and resampling smears it into what
looks like a cliff or a quarry. These cannot be told apart, so the user confirms the real ones with tags in the file.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator, Mapping

import numpy as np
from numpy.typing import NDArray
from scipy import ndimage

from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.utilities.arrays import Array

SEA, DROP = "REAL_SEA", "REAL_DROP_M"  # tags: that level areas are real, and the deepest real step or hollow
CONTEXT = 32  # pixels around the geofence that are needed
_SMEAR, _SMEAR_PIXELS = 30.0, 2  # m and pixels, of which the larger is how far resampling spreads a value
_STEP = 40.0  # m, beyond a slope of 45 degrees; few trees and buildings are higher
_LEAST = 2.0  # m, drop that is plausible anywhere
_EDGE = 4  # pixels beside a hole or a level area, which must not be much steeper than those behind them
_HOLLOW = 5.0  # m, depth of a closed hollow; and of a narrow trench, beyond the slope `_TRENCH_SLOPE`
_TRENCH_SLOPE = 0.5
_SUNKEN = 0.2  # share of its banks' height that a valley may lose; interpolating a single zero takes at least a quarter
_OBJECT = 30.0  # m, width of the trees and buildings between which a gap is no hollow
_RINGS = (2, 4, 8, 16, CONTEXT)  # pixels from a hollow's bottom to its rim
_WIDEST = 60.0  # m, the same at most, except for the first of these
_Mask = NDArray[np.bool_]


def fill_problems(
    heights: Array, holes: _Mask, inside: _Mask, pixel: float, tags: Mapping[str, str], where: Callable[[_Mask], str]
) -> Iterator[str]:
    """Yield the problems of the pixels that are `inside` the geofence or beside it. Each continues "terrain is FILE, ".

    `heights` are above sea level, m, and each of the `holes` has that of its nearest pixel. `pixel` is their size, m.
    `where` describes the position of a mask's first pixel.
    """
    level = _grown((heights <= 0.0) & ~_grown(holes, 1) & (ndimage.morphological_gradient(heights, (3, 3)) == 0.0), 1)
    near = level & _grown(inside, max(math.ceil(_SMEAR / pixel), _SMEAR_PIXELS))
    if near.any() and tags.get(SEA, "").lower() != "yes":
        found = f"which is level at exactly {heights[near][0] + 0.0:g} m in {near.sum():,} pixels"
        repair = _repair("water or level ground", SEA, "yes")
        yield f"{found} in or beside the geofence, as at {where(near)}, like the fill of a missing part; {repair}"
    try:
        confirmed = float(tags.get(DROP, 0.0))
    except ValueError:
        confirmed = math.nan
    if not 0.0 <= confirmed < math.inf:
        yield f"whose tag {DROP} is {spell(tags[DROP])}, must be a number of metres from 0; set it again"
        return
    drops = _drops(heights, holes | level, pixel) * (_grown(inside, 1) & ~holes)
    if (deepest := float(drops.max())) > confirmed:
        found = f"whose ground drops abruptly by {deepest:.1f} m at {where(drops == deepest)}, like smeared fill"
        repair = _repair("a cliff, a quarry or a gap between trees or buildings", DROP, str(math.ceil(deepest)))
        yield f"{found}{f', and {DROP} is only {confirmed:g}' * bool(confirmed)}; {repair}"


def _repair(real: str, tag: str, value: str) -> str:
    return (
        "export it again from a source that covers the site and declares its nodata value, or shrink bounds_m. "
        f"Only if a map shows {real} at every such place, confirm that with: rio edit-info --tag {tag}={value} FILE"
    )


def _grown(mask: _Mask, pixels: int) -> _Mask:
    return np.asarray(ndimage.maximum_filter(mask, 2 * pixels + 1))


def _drops(heights: Array, blank: _Mask, pixel: float) -> Array:
    """Return how far each pixel lies below its surroundings, m; 0 where that is plausible."""
    steps, is_edge = ndimage.maximum_filter(heights, 3) - heights, _grown(blank, _EDGE)
    is_abrupt = (steps > _STEP + pixel) | ((steps > _LEAST) & (heights == 0.0))
    is_abrupt |= is_edge & (steps > _LEAST + 2.0 * ndimage.maximum_filter(steps * ~is_edge, 4 * _EDGE + 1))
    bare = ndimage.grey_opening(heights, min(2 * int(0.5 * _OBJECT / pixel) + 1, *heights.shape))
    trenches = ndimage.grey_closing(bare, (3, 3)) - heights
    drops = np.maximum(steps * is_abrupt, trenches * (trenches > _HOLLOW + _TRENCH_SLOPE * pixel))
    for radius in [each for each in _RINGS if each == _RINGS[0] or each * pixel <= _WIDEST]:
        hollows, banks = _lowest_around(bare, radius) - heights, ndimage.grey_closing(bare, (2 * radius + 1,) * 2)
        valleys = (banks - heights) * (banks - heights > np.maximum(_SUNKEN * banks, _LEAST))
        drops = np.maximum(drops, np.maximum(hollows * (hollows > _HOLLOW), valleys))
    return np.asarray(drops)


def _lowest_around(heights: Array, radius: int) -> Array:
    """Return the least height on the outline of the square about each pixel, whose half-side is `radius` pixels."""
    lowest = np.full_like(heights, np.inf)
    for axis, count in enumerate(heights.shape):
        sides = ndimage.minimum_filter1d(heights, 2 * radius + 1, 1 - axis)
        for shift in (-radius, radius):
            lowest = np.minimum(lowest, sides.take(np.arange(count) + shift, axis, mode="clip"))
    return lowest
