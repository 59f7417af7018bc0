"""The centre line of a passage, fitted to points on the walls about it. Points are complex numbers, m."""

from __future__ import annotations

import cmath
import math
from typing import Final, NamedTuple

import numpy as np

from swarm_consensus.motion.mapping.tiles import Points

_ANGLES: Final = np.linspace(-0.4, 0.4, 41)  # rad from the first guess
_TURNS: Final = np.exp(-1j * _ANGLES)[:, None]
_ALIKE: Final = 0.02  # m; the directions in which a passage is at most this much narrower are averaged


class CentreLine(NamedTuple):
    """A point of the line, its unit direction, and the distance between the walls, m."""

    point: complex
    way: complex
    width: float = math.inf

    def coordinates(self, position: complex) -> complex:
        """Return how far a position is ahead of the `point` and to the left of the line, m."""
        return (position - self.point) / self.way


def fitted(walls: Points, point: complex, way: complex, radius: float) -> CentreLine | None:
    """Return the middle of the widest strip that contains a point, in about the direction `way`.

    Only the `walls` within a `radius` of the point count, m. The result is None unless they are on both sides.
    """
    near = (walls[np.abs(walls - point) < radius] - point) / way
    aside = (near * _TURNS).imag
    left = np.where(near.imag > 0.0, aside, math.inf).min(axis=1, initial=math.inf)
    right = np.where(near.imag <= 0.0, aside, -math.inf).max(axis=1, initial=-math.inf)
    widths = left - right
    if widths[0] == math.inf:
        return None
    angle = float(np.average(_ANGLES, weights=np.maximum(widths - widths.max() + _ALIKE, 0.0)))
    way *= cmath.rect(1.0, angle)
    return CentreLine(point + 0.5j * way * float(np.interp(angle, _ANGLES, left + right)), way, float(widths.max()))


def gap_ahead(walls: Points, position: complex, way: complex, radius: float) -> CentreLine | None:
    """Return the line between the nearest `walls` ahead on the left and on the right, if they are within `radius`."""
    near = (walls[np.abs(walls - position) < radius] - position) / way
    sides = [near[(near.real > 0.0) & (side * near.imag > 0.0)] for side in (1.0, -1.0)]
    if not (len(sides[0]) and len(sides[1])):
        return None
    left, right = (complex(side[np.abs(side).argmin()]) for side in sides)
    left = complex(sides[0][np.abs(sides[0] - right).argmin()])  # beside a wall, the narrowest place is farther on
    right = complex(sides[1][np.abs(sides[1] - left).argmin()])
    width = abs(left - right)
    return CentreLine(position + 0.5 * (left + right) * way, -1j * way * (left - right) / width, width)
