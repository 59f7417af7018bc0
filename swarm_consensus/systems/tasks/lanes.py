"""The lanes of a survey: parallel straight passes, in an order that keeps the ways between them short.

The area is cut into strips, a little narrower than the swath. A lane runs along the middle of a strip for as far as the
strip touches the area, so slanted edges are covered too. Where an obstacle closes the middle of a strip but not its
edge, a *patch* runs along that edge. Every robot derives the same lanes, so the log stores only the progress.
"""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import shapely

from swarm_consensus.arrays import Array
from swarm_consensus.systems.tasks.task import EXTENT, Area

MOST_LANES = 500
OVERLAP = 0.04  # least share of the swath that neighbouring lanes have in common, against tracking errors
_DETOUR = 3.0  # assumed length of a way that an obstacle blocks, over that of the straight line
_TRIED = 6  # nearest lane ends that are tested for obstacles
_SHORTENED = 12  # longest ways that 2-opt tries to replace
_ANGLES = 24  # longest edges whose directions are tried


def best_angle(shape: shapely.Geometry, swath: float) -> float:
    """Return the direction of lanes, rad, with the least distance if a turn costs 3 swaths; that of a long edge."""
    rings = shapely.get_rings(shapely.get_parts([shape, shape.convex_hull]))
    edges = np.concatenate([np.zeros((1, 2)), *[np.diff(shapely.get_coordinates(ring), axis=0) for ring in rings]])
    longest = edges[np.argsort(-_norm(edges), kind="stable")[:_ANGLES]]

    def cost(angle: float) -> float:
        turned = _turned(shape, -angle)
        if (rows := _row_count(turned, swath)) > MOST_LANES:
            return 1e12 * rows
        lanes = _spans(turned, *_rows(turned, swath))
        return float((lanes[:, 1, 0] - lanes[:, 0, 0] + 3.0 * swath).sum())

    return float(min(np.unique(np.arctan2(longest[:, 1], longest[:, 0]).round(6) % np.pi).tolist(), key=cost))


def lane_count(area: Area) -> int:
    """Return the number of lanes without obstacles; beyond `MOST_LANES` only a lower bound, which is quick to find."""
    turned, swath = _turned(area.shape, -1e-6 * area.angle_urad), area.swath_cm / 100.0
    rows = _row_count(turned, swath)
    return rows if rows > MOST_LANES else len(_spans(turned, *_rows(turned, swath)))


class Lanes:
    """The lanes of an area within `free`, where a robot's centre may be.

    Attributes
    ----------
    ends
        The start and the end of each lane in the order of travel, (count, 2, 2) m.
    marks
        The progress at those points, (count, 2), from 0 to `EXTENT`.
    length
        Of the lanes and the ways between them, m.
    """

    def __init__(self, area: Area, free: shapely.Geometry) -> None:
        self._shape, self._free, self._swath = area.shape, free, area.swath_cm / 100.0
        angle, swath = 1e-6 * area.angle_urad, self._swath
        near = free.intersection(self._shape.convex_hull.buffer(2.0 * swath, join_style="mitre"))
        shape, self._near = _turned(self._shape, -angle), _turned(near, -angle)
        shapely.prepare(self._near)
        rows, spacing = _rows(shape, swath)
        wanted = shapely.linestrings(_spans(shape, rows, spacing))
        lanes = _pieces(self._within(wanted), 0.0)
        closed = _pieces(shapely.difference(wanted[~shapely.covers(self._near, wanted)], self._near), swath)
        closed[:, :, 0] += (0.25 * swath, -0.25 * swath)  # the footprint reaches beyond the end of a lane
        edges = np.concatenate([closed + np.array([0.0, side * spacing]) for side in (-0.5, 0.5)])
        patches = _pieces(self._within(shapely.linestrings(edges)), 0.5 * swath)
        patches = patches[shapely.dwithin(shape, shapely.linestrings(patches), 0.25 * swath)]
        tour = self._with_patches(self._shortened(self._nearest_first(lanes)), patches[: MOST_LANES // 4])
        steps = np.zeros((len(tour), 2))
        steps[1:, 0], steps[:, 1] = self._ways(tour[:-1, 1], tour[1:, 0]), _norm(tour[:, 1] - tour[:, 0])
        self.count, self.length = len(tour), float(steps.sum())
        self.marks = np.rint(steps.cumsum().reshape(-1, 2) * EXTENT / (self.length or 1.0)).astype(int)
        self.ends: Array = tour @ _rotation(angle)

    def lane_at(self, progress: float) -> int:
        """Return the number of the first lane that ends after this progress; `count` if there is none."""
        return int(self.marks[:, 1].searchsorted(progress, side="right"))

    def point(self, progress: float) -> Array:
        """Return where work goes on at this progress, (2,) m. Between two lanes, that is the start of the second."""
        if not self.count:
            return np.array(self._shape.bounds[:2])
        lane = min(self.lane_at(progress), self.count - 1)
        (first, last), (start, end) = self.marks[lane], self.ends[lane]
        return np.asarray(start + (end - start) * min(max((progress - first) / max(last - first, 1), 0.0), 1.0))

    def cut(self, progress: int) -> int:
        """Return a progress near this one at which to divide the work: the start of a lane, if one is near."""
        starts = self.marks[:, 0]
        near = starts[np.abs(starts - progress) * self.length < min(2.0 * self._swath, 0.01 * self.length) * EXTENT]
        return int(near[np.abs(near - progress).argmin()]) if len(near) else progress

    @property
    def covered_share(self) -> float:
        """The share of the area that the lanes cover, apart from the obstacles that `free` surrounds. Slow."""
        outlines = shapely.polygons(shapely.get_exterior_ring(shapely.get_parts(self._free)))
        wanted = self._shape.difference(shapely.union_all(outlines).difference(self._free))
        covered = shapely.union_all(shapely.buffer(shapely.linestrings(self.ends), 0.5 * self._swath))
        return float(wanted.intersection(covered).area / wanted.area) if self.count and wanted.area else 0.0

    def _within(self, lines: Any) -> Any:
        """Return the parts of the lines that are in the free space."""
        lines, cut = lines.copy(), ~shapely.covers(self._near, lines)
        lines[cut] = shapely.intersection(lines[cut], self._near)
        return lines

    def _ways(self, starts: Array, ends: Array) -> Array:
        """Estimate the lengths of the ways between points, m."""
        pairs = np.stack(np.broadcast_arrays(starts, ends), axis=1)
        along = pairs[:, 1] - pairs[:, 0]
        # a way between neighbouring lanes may graze the obstacle at which both end
        is_open = shapely.covers(self._near, shapely.linestrings(pairs)) | (_norm(along) < 2.0 * self._swath)
        return np.asarray(_norm(along) * np.where(is_open, 1.0, _DETOUR))

    def _nearest_first(self, lanes: Array) -> Array:
        """Order lanes by always taking the nearest end next, which sweeps each convex part back and forth."""
        points, order = lanes.reshape(-1, 2), [0, 1][: 2 * len(lanes)]
        taken = np.zeros(len(points))
        for left in range(len(points) - 2, 0, -2):
            taken[order[-2:]] = math.inf
            away = _norm(points - points[order[-1]]) + taken
            best = int(away.argmin())
            if away[best] >= 2.0 * self._swath:
                near = away.argsort(kind="stable")[: min(_TRIED, left)]
                best = int(near[self._ways(points[order[-1]][None], points[near]).argmin()])
            order += [best, best ^ 1]
        return points[order].reshape(-1, 2, 2)

    def _shortened(self, tour: Array) -> Array:
        """Replace the longest ways by reversing a run of lanes (2-opt). The tour's two ends are ways of no length."""
        ways = np.concatenate(([0.0], self._ways(tour[:-1, 1], tour[1:, 0]), [0.0]))
        for rank in range(min(_SHORTENED, len(tour) - 1)):
            one = int(np.argsort(-ways, kind="stable")[rank // 2])
            if ways[one] < 2.0 * self._swath:
                break
            before, after = np.zeros((2, len(ways)))  # the two new ways, for each other way that is replaced
            before[1:], after[:-1] = _norm(tour[:, 1] - tour[one - 1, 1]), _norm(tour[:, 0] - tour[one, 0])
            first, last = sorted((one, int(np.where(np.arange(len(ways)) == one, 0.0, before + after - ways).argmin())))
            changed = np.concatenate((tour[:first], tour[first:last][::-1, ::-1], tour[last:]))
            new = np.concatenate(([0.0], self._ways(changed[:-1, 1], changed[1:, 0]), [0.0]))
            if new.sum() < ways.sum() - 0.01:
                tour, ways = changed, new
        return tour

    @staticmethod
    def _with_patches(tour: Array, patches: Array) -> Array:
        """Insert each patch where, and in the direction in which, it adds the least distance."""
        for patch in patches:
            added = np.zeros((2, len(tour) + 1))
            added[:, 1:] += _norm(tour[:, 1] - patch[:, None])
            added[:, :-1] += _norm(tour[:, 0] - patch[::-1, None])
            added[:, 1:-1] -= _norm(tour[1:, 0] - tour[:-1, 1])
            is_reversed, place = divmod(int(added.argmin()), len(tour) + 1)
            tour = np.insert(tour, place, patch[::-1] if is_reversed else patch, axis=0)
        return tour


def _norm(vectors: Array) -> Array:
    return np.asarray(np.sqrt(vectors[..., 0] ** 2 + vectors[..., 1] ** 2))  # unlike `hypot`, equal on all processors


def _rotation(angle: float) -> Array:
    cos, sin = round(math.cos(angle), 12), round(math.sin(angle), 12)
    return np.array([[cos, sin], [-sin, cos]])


def _turned(shape: shapely.Geometry, angle: float) -> shapely.Geometry:
    return shapely.transform(shape, lambda points: points @ _rotation(angle))


def _row_count(shape: shapely.Geometry, swath: float) -> int:
    _, south, _, north = shape.bounds
    return 0 if shape.is_empty else max(1, math.ceil((north - south) / ((1.0 - OVERLAP) * swath) - 1e-3))


def _rows(shape: shapely.Geometry, swath: float) -> tuple[Array, float]:
    """Return the y of the middle of each strip, and the strips' width, m."""
    (_, south, _, north), count = shape.bounds, _row_count(shape, swath)
    spacing = (north - south) / count if count else swath
    return south + spacing * (np.arange(count) + 0.5), spacing


def _spans(shape: shapely.Geometry, rows: Array, spacing: float) -> Array:
    """Return the stretches of each row along which its strip touches the shape, (k, 2, 2) m."""
    west, _, east, _ = shape.bounds
    strips = shapely.box(west - 1.0, rows - 0.49 * spacing, east + 1.0, rows + 0.49 * spacing)
    parts, row_of = shapely.get_parts(shapely.intersection(strips, shape), return_index=True)
    bounds, found = shapely.bounds(parts), []
    for y, start, end in sorted(np.column_stack((rows[row_of], bounds[:, ::2]))[shapely.area(parts) > 0.0].tolist()):
        if found and found[-1][1] == y and start < found[-1][2] + spacing:
            found[-1][2] = max(found[-1][2], end)
        else:
            found.append([start, y, end, y])
    return np.array(found).reshape(-1, 2, 2)


def _pieces(lines: Any, shortest: float) -> Array:
    """Return the parts of lines along x that are longer than `shortest`, (k, 2, 2) m, rounded and in order."""
    bounds = shapely.bounds(shapely.get_parts(lines)).round(3)
    bounds = bounds[bounds[:, 2] - bounds[:, 0] > shortest]
    return np.asarray(bounds[np.lexsort((bounds[:, 0], bounds[:, 1]))].reshape(-1, 2, 2))
