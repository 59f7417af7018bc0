"""Links that walls obstruct.

The obstruction test uses integer arithmetic, so that all robots get the same result. A spatial index in floating
point only selects the edges to test.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TypeVar

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.obstacles import Prism

Anchor = tuple[int, int, int]  # mm; integers, so that all robots compare identical lengths
_Point = tuple[int, int]  # mm
STRAY = 0.02  # m, added to the tracking error bound to give the margin c
_NUDGE = ((0.0, 0.0), (0.25, 0.0))  # mm
_SLACK = 2.0  # mm, more than the index can be wrong by
Number = TypeVar("Number", int, float)


def turn(a: tuple[Number, Number], b: tuple[Number, Number], c: tuple[Number, Number]) -> Number:
    """Return twice the signed area of a triangle: positive where c is to the left of the line from a to b.

    This and `along` use plain arithmetic, which is exact for integers and machine-independent for floats.
    """
    return (b[0] - a[0]) * (c[1] - a[1]) - (b[1] - a[1]) * (c[0] - a[0])


def along(origin: tuple[Number, Number], one: tuple[Number, Number], other: tuple[Number, Number]) -> Number:
    """Return the dot product of the vectors from `origin` to two other points."""
    return (one[0] - origin[0]) * (other[0] - origin[0]) + (one[1] - origin[1]) * (other[1] - origin[1])


def sight_margin(reach: float, other_reach: float) -> float:
    """Return the line-of-sight margin c of a link, m, from the tracking error bounds of its ends."""
    return max(reach, other_reach) + STRAY


class LinkObstruction:
    """Radio-blocking walls. One obstructs a link within `margin`, m, unless both ends are that far above it."""

    def __init__(self, walls: Iterable[Prism], margin: float) -> None:
        self._margin = round(1000.0 * margin)  # mm
        self._edges: list[tuple[_Point, _Point]] = []
        self._tops: list[int] = []  # mm, altitude from which each obstructs nothing
        for prism in walls:
            corners = [(round(1000.0 * x), round(1000.0 * y)) for x, y in prism.polygon.tolist()]
            self._edges += zip(corners, [*corners[1:], corners[0]], strict=True)
            self._tops += [round(1000.0 * prism.height) + self._margin] * len(corners)
        self._index = shapely.STRtree(_lines(self._edges))
        self.any = bool(self._edges)

    def near(self, one: Anchor, other: Anchor) -> bool:
        """Return whether a wall obstructs the link between two anchors. The test is symmetric."""
        ends, lowest = (one[:2], other[:2]), min(one[2], other[2])
        candidates = self._index.query(_lines([ends])[0], "dwithin", self._margin + _SLACK)
        edges = (self._edges[edge] for edge in candidates.tolist() if lowest < self._tops[edge])
        return any(_is_close(*ends, start, end, self._margin**2) for start, end in edges)


def _lines(segments: Sequence[tuple[_Point, _Point]]) -> NDArray[np.object_]:
    """Return segments for the index. GEOS finds no distance to one without length, so one end is moved a little."""
    return np.asarray(shapely.linestrings(np.array(segments, dtype=float).reshape(-1, 2, 2) + _NUDGE))


def _is_close(p: _Point, q: _Point, a: _Point, b: _Point, margin2: int) -> bool:
    """Return whether the squared distance between two 2D segments is at most `margin2`."""
    if turn(p, q, a) * turn(p, q, b) < 0 and turn(a, b, p) * turn(a, b, q) < 0:
        return True
    ends = ((p, a, b), (q, a, b), (a, p, q), (b, p, q))
    return any(_reaches(*each, margin2) for each in ends)


def _reaches(point: _Point, a: _Point, b: _Point, margin2: int) -> bool:
    """Return whether the squared distance from a point to a segment is at most `margin2`."""
    reached, whole = along(a, b, point), along(a, b, b)
    if reached <= 0:
        return along(a, point, point) <= margin2
    if reached >= whole:
        return along(b, point, point) <= margin2
    return turn(a, b, point) ** 2 <= margin2 * whole
