"""Where a rectangular rover may be on a map: where it can turn, and on straight lines through narrower passages.

Planners and checks treat every robot as a disc. For a rectangle, that disc is as wide as the narrowest passage, and the
walls get a *padding* up to the clearance at which it can turn. The padding is left out along each straight passage, so
no path has a bend or a junction in which the rover cannot turn. Points are complex numbers, m.
"""

from __future__ import annotations

from functools import lru_cache
from typing import Any, Final, NamedTuple

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.motion.planning.free_space import ROUND, free_space

_BAND: Final = 0.06  # m to each side of a passage's line, in which paths may lie
_STEP: Final = 0.05  # m between the samples of a line
_PARALLEL: Final = 0.15  # sine of the largest angle between two passages that the rover follows as one
_SKEW: Final = 0.5  # sine of the largest angle between a passage and the direction of its neck
_EXACT: Final = 1e-6  # m
_XY: Final = np.array((1.0, 1.0j))


class Clearances(NamedTuple):
    """The distances from a rover's centre to walls, m."""

    beside: float
    ahead: float
    turning: float


class StraightPassages:
    """The passages among `walls` and inside a `fence`.

    Attributes
    ----------
    roomy
        Where the rover can turn.
    bands
        The region about each passage's line.
    """

    def __init__(self, walls: shapely.Geometry, fence: shapely.Polygon, needs: Clearances) -> None:
        self._needs = needs
        self._floor = fence.difference(walls)
        self._fits = free_space(walls, fence, needs.beside - _EXACT)
        self.roomy = free_space(walls, fence, needs.turning)
        self._necks, directions = _necks(self._floor, needs)
        found: list[tuple[complex, shapely.Geometry]] = []
        is_open = np.ones(len(directions), dtype=bool)
        for index, neck in enumerate(self._necks.tolist()):
            if is_open[index]:
                options = [(way, *self._band(neck, way)) for way in self._ways(neck, directions[index])]
                way, band, _ = max(options, key=lambda option: (option[2], option[1].area))
                is_open &= ~shapely.intersects_xy(band, self._necks.real, self._necks.imag)
                found.append((way, band))
        self.bands = self._without_junctions(sorted(found, key=lambda each: -each[1].area))

    def padding(self, radius: float) -> shapely.Geometry:
        """Return the walls to add for a planner that keeps a `radius` from them, m."""
        allowed = shapely.union_all([self.roomy, *self.bands]).buffer(radius, quad_segs=ROUND)
        return self._floor.difference(shapely.simplify(allowed, 0.005))

    @property
    def has_shortcut(self) -> bool:
        """Whether a passage joins two places between which the rover also has a way without one."""
        rooms = shapely.get_parts(self.roomy)
        band, room = shapely.STRtree(rooms).query(np.array(self.bands, dtype=object), "intersects")
        ends = shapely.intersection(np.array(self.bands, dtype=object)[band], rooms[room])
        return bool((shapely.get_num_geometries(ends) > 1).any())

    def _ways(self, neck: complex, direction: complex) -> list[complex]:
        """Return the directions to try. In an aisle with ragged sides, the best leads to a distant neck."""
        offsets = self._necks - neck
        offsets = offsets[np.abs((offsets / direction).imag) < _SKEW * np.abs(offsets) - _EXACT]
        offsets = offsets[shapely.covers(self._fits, _lines(np.full(len(offsets), neck), neck + offsets))]
        return [direction, *[each / abs(each) for each in sorted(offsets.tolist(), key=abs)[-1:]]]

    def _band(self, neck: complex, way: complex) -> tuple[shapely.Geometry, int]:
        """Return the region about a line, and how many of its ends lead to where the rover can turn."""
        (ahead, front), (behind, back) = self._end(neck, way), self._end(neck, -way)
        ramps = [each for each in (front, back) if each is not None]
        if not ramps or min(ahead, behind) < 0.0:
            return shapely.Polygon(), 0
        line = _lines(np.array([neck - behind * way]), np.array([neck + ahead * way]))[0]
        return shapely.union_all([line, *ramps]).buffer(_BAND, quad_segs=1), len(ramps)

    def _end(self, neck: complex, way: complex) -> tuple[float, shapely.Geometry | None]:
        """Return how far a passage goes on from a neck, m, and what joins it to `roomy` there; None in a dead end.

        A line along a wall never leads to where the rover can turn. The rover leaves it on a ramp.
        """
        needs, count = self._needs, 64
        while True:
            samples = neck + way * _STEP * np.arange(count)
            is_roomy = shapely.intersects_xy(self.roomy, samples.real, samples.imag)
            ends = is_roomy | ~shapely.intersects_xy(self._fits, samples.real, samples.imag)
            if ends.any():
                break
            count *= 4
        last = int(ends.argmax())
        points = shapely.points(samples.real[:last], samples.imag[:last])
        apart = shapely.distance(self.roomy, points)
        is_near = apart <= needs.turning - needs.beside + _STEP
        is_near &= np.logical_or.accumulate(np.diff(apart, append=0.0) < _EXACT)  # except to the room behind the neck
        length = _STEP * (last - 1) - max(needs.ahead - needs.beside, 0.0) - _BAND
        for first, end in np.flatnonzero(np.diff(is_near, prepend=False, append=False)).reshape(-1, 2).tolist():
            ramp = slice(first, min(end, first + round(2.0 * needs.ahead / _STEP)))
            if is_roomy[last] and ramp.stop == last:
                break
            if apart[ramp].min() <= 2.0 * _BAND:
                ramp = slice(first, first + int(apart[ramp].argmin()) + 1)
            elif _STEP * (end - first) < needs.ahead:
                if _STEP * (last - end) < needs.ahead:  # too little room to manoeuvre, so keep the line away from it
                    length = min(length, _STEP * first - needs.beside)
                continue
            joins = shapely.union_all(shapely.shortest_line(self.roomy, points[ramp]))
            return _STEP * (ramp.stop - 1), joins.convex_hull
        return (_STEP * last, shapely.Polygon()) if is_roomy[last] else (length, None)

    def _without_junctions(self, found: list[tuple[complex, shapely.Geometry]]) -> list[shapely.Geometry]:
        """End each passage before an earlier one that it meets at an angle, unless the rover can turn there."""
        bands, gap = [band for _, band in found], 1.5 * self._needs.beside  # the padding would bridge a smaller gap
        meetings = shapely.STRtree(bands).query(np.array(bands, dtype=object), "dwithin", gap)
        for later, earlier in sorted(meetings.T.tolist()):
            if earlier < later and abs((found[later][0] / found[earlier][0]).imag) > _PARALLEL:
                near = bands[earlier].buffer(gap)
                if not self.roomy.intersects(near.intersection(bands[later])):
                    bands[later] = bands[later].difference(near)
        return [part for part in shapely.get_parts(np.array(bands, dtype=object)) if self.roomy.intersects(part)]


@lru_cache(maxsize=8)
def passages_among(walls: shapely.Geometry, fence: shapely.Polygon, needs: Clearances) -> StraightPassages:
    return StraightPassages(walls, fence, needs)


def _necks(floor: shapely.Geometry, needs: Clearances) -> tuple[NDArray[Any], NDArray[Any]]:
    """Return the middle and the direction of each gap that the rover fits but cannot turn in, narrowest first.

    A gap lies between a corner and the nearest point of an edge, and no other wall is nearer to its middle.
    """
    coordinates, ring = shapely.get_coordinates(shapely.get_rings(shapely.get_parts(floor)), return_index=True)
    points, is_edge = coordinates @ _XY, ring[:-1] == ring[1:]
    is_edge &= points[:-1] != points[1:]
    starts, ends = points[:-1][is_edge], points[1:][is_edge]
    tree = shapely.STRtree(_lines(starts, ends))
    corner, edge = tree.query(shapely.points(starts.real, starts.imag), "dwithin", 2.0 * (needs.turning + _BAND))
    along, offset = (ends - starts)[edge], starts[corner] - starts[edge]
    across = np.clip((offset / along).real, 0.0, 1.0) * along - offset
    middles, half = starts[corner] + 0.5 * across, 0.5 * np.abs(across)
    kept = np.flatnonzero((half >= needs.beside) & shapely.contains_xy(floor, middles.real, middles.imag))
    walls = floor.boundary
    shapely.prepare(walls)
    kept = kept[~shapely.dwithin(walls, shapely.points(middles[kept].real, middles[kept].imag), half[kept] - _EXACT)]
    kept = kept[np.argsort(half[kept], kind="stable")]
    return middles[kept], 0.5j * across[kept] / half[kept]


def _lines(starts: NDArray[Any], ends: NDArray[Any]) -> NDArray[np.object_]:
    points = np.column_stack((starts, ends))
    return np.asarray(shapely.linestrings(np.dstack((points.real, points.imag))))
