"""The lanes of a survey: parallel straight passes, in an order that keeps the ways between them short.

The area is cut into strips, a little narrower than the swath. A lane runs along the middle of a strip for as far as the
strip touches the area, so slanted edges are covered too. Where an obstacle closes the middle of a strip but not its
edge, a *patch* runs along that edge. Every robot derives the same lanes, so the log stores only the progress.
"""

from __future__ import annotations

import math
from typing import TypeAlias

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.systems.tasks.model.task import EXTENT, SurveyArea
from swarm_consensus.systems.tasks.surveys.planning.axis_lanes import axis_lanes, covered_share, line_count
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work, at_once

MOST_LANES = 500
OVERLAP = 0.04  # least share of the swath that neighbouring lanes have in common, against tracking errors
_INSET = 0.03  # m inside the free space, since the path planner may find no way to a point on its edge
_DETOUR = 3.0  # assumed length of a way that an obstacle blocks, over that of the straight line
_TRIED = 6  # nearest lane ends that are tested for obstacles
_SHORTENED = 12  # longest ways that 2-opt tries to replace
_ANGLES = 24  # longest edges whose directions are tried
_MM, _LINE = 0.001, 2**44
Stretches: TypeAlias = NDArray[np.int64]


def best_angle(shape: shapely.Geometry, swath: float, braking: float = 0.0) -> float:
    """Return the direction of a long edge, rad, in which lanes take the least time.

    A turn takes as long as 3 swaths of a lane, or as the distance that slowing down for it costs, `braking`, m.
    """
    rings = shapely.get_rings(shapely.get_parts([shape, shape.convex_hull]))
    edges = np.concatenate([np.zeros((1, 2)), *[np.diff(shapely.get_coordinates(ring), axis=0) for ring in rings]])
    longest = edges[np.argsort(-_norm(edges), kind="stable")[:_ANGLES]]

    def cost(angle: float) -> float:
        rows = _LaneRows(_turned(shape, -angle), swath)
        if rows.count > MOST_LANES:
            return 1e12 * rows.count
        return float((np.diff(rows.spans(1, 0.49)) * _MM + max(3.0 * swath, swath + braking)).sum())

    return float(min(np.unique(np.arctan2(longest[:, 1], longest[:, 0]).round(6) % np.pi).tolist(), key=cost))


def lane_count(area: SurveyArea) -> int:
    """Return the number of lanes without obstacles; beyond `MOST_LANES` only a lower bound, which is quick to find."""
    if area.width_cm:
        return line_count(area, (1.0 - OVERLAP) * _strip(area, 0.0)) * (len(area.corners[0]) - 1)
    rows = _LaneRows(_turned(area.shape, -1e-6 * area.angle_urad), _strip(area, 0.0))
    return rows.count if rows.count > MOST_LANES else len(rows.spans(1, 0.49))


def _strip(area: SurveyArea, error: float) -> float:
    """Return the width of the strips, m, which overlap by `OVERLAP`."""
    swath = area.swath_cm / 100.0
    return max(swath - error, 0.75 * swath) if area.has_margin else swath / (1.0 - OVERLAP)


class Lanes:
    """The lanes of an area within `free`, where a robot's centre may be.

    With a margin, the strips are narrower by the robots' position `error`, m, but at most by a quarter of the swath.

    Attributes
    ----------
    ends
        The start and the end of each lane in the order of travel, (count, 2, 2) m.
    marks
        The progress at those points, (count, 2), from 0 to `EXTENT`.
    lengths, length
        Of each lane, (count,), and of all lanes with the ways between them, m.
    spacing
        The distance between neighbouring lanes, m.
    covered_share
        The share of the area that the lanes cover, apart from the obstacles that `free` surrounds.
    """

    def __init__(self, area: SurveyArea, free: shapely.Geometry, error: float = 0.0) -> None:
        at_once(self._build(area, free, error))

    @classmethod
    def building(cls, area: SurveyArea, free: shapely.Geometry, error: float) -> Work[Lanes]:
        """Return what the constructor does, in steps."""
        lanes = cls.__new__(cls)
        yield from lanes._build(area, free, error)
        return lanes

    def _build(self, area: SurveyArea, free: shapely.Geometry, error: float) -> Work[None]:
        angle, shape = 1e-6 * area.angle_urad, area.shape
        self.swath = area.swath_cm / 100.0
        self._corner = np.array(shape.bounds[:2])
        strip = _strip(area, error)
        self._free = _turned(free.buffer(-_INSET), -angle)
        self._unturned = _rotation(-angle)
        shapely.prepare(self._free)
        yield 500 + 3 * int(shapely.get_num_coordinates(free))
        if area.width_cm:  # its angle is 0
            tour = axis_lanes(area, (1.0 - OVERLAP) * strip, self._free)
            self.spacing = area.width_cm / 100.0 / line_count(area, (1.0 - OVERLAP) * strip)
            self.covered_share = covered_share(area, tour, self._free)
        else:
            rows = _LaneRows(_turned(shape, -angle), strip)
            self.spacing = rows.spacing
            tour = yield from self._sweep(rows, area.first_end)
        steps = np.zeros((len(tour), 2))
        steps[1:, 0], steps[:, 1] = self._ways(tour[:-1, 1], tour[1:, 0]), _norm(tour[:, 1] - tour[:, 0])
        self.count = len(tour)
        self.length = float(steps.sum())
        self.marks = np.rint(steps.cumsum().reshape(-1, 2) * EXTENT / (self.length or 1.0)).astype(int)
        self.ends: Array = tour @ _rotation(angle)
        self.lengths: Array = steps[:, 1]

    def _sweep(self, rows: _LaneRows, first_end: int) -> Work[Array]:
        """Return the ends of the lanes in the order of travel, and set `covered_share`."""
        swath = self.swath
        wanted, allowed = rows.spans(1, 0.49), rows.inside(self._free)
        lanes = _overlap(2, wanted, allowed)
        closed = _longer(_overlap(1, wanted, lanes[:, ::-1]), swath)
        closed += np.multiply((1, -1), round(0.25 * swath / _MM))  # the footprint reaches beyond the end of a lane
        patches = _overlap(3, _overlap(1, closed - _LINE, closed + _LINE), allowed, rows.spans(0, 0.25))
        patches = _longer(patches, 0.5 * swath)[: MOST_LANES // 4]
        yield 2000 + 5 * rows.count
        self.covered_share = self._share(rows, np.concatenate((lanes, patches)), allowed)
        yield 1500 + 5 * rows.count
        tour = rows.segments(lanes)
        if len(tour) <= MOST_LANES:  # a survey with more is refused
            tour = tour[:: -1 if first_end & 2 else 1, :: -1 if first_end & 1 else 1]
            tour = yield from self._nearest_first(tour)
            tour = yield from self._shortened(tour)
            tour = yield from self._with_patches(tour, rows.segments(patches))
        return tour

    def is_free(self, start: Array, end: Array) -> bool:
        """Return whether the straight way between two points, (2,) m, is within the free space."""
        return bool(self._free.covers(shapely.LineString(np.array((start, end)) @ self._unturned)))

    def lane_at(self, progress: float) -> int:
        """Return the number of the first lane that ends after this progress; `count` if there is none."""
        return int(self.marks[:, 1].searchsorted(progress, side="right"))

    def point(self, progress: float) -> Array:
        """Return where work goes on at this progress, (2,) m. Between two lanes, that is the start of the second."""
        if not self.count:
            return self._corner
        lane = min(self.lane_at(progress), self.count - 1)
        (first, last), (start, end) = self.marks[lane], self.ends[lane]
        return np.asarray(start + (end - start) * min(max((progress - first) / max(last - first, 1), 0.0), 1.0))

    def between(self, start: int, end: int) -> Array:
        """Return the ends of the lanes between two values of the progress, and the points at those, (k, 2) m."""
        inner = self.ends[(start < self.marks) & (self.marks < end)]
        points = [self.point(start), *inner]
        if end not in self.marks[:, 0]:
            points.append(self.point(end - 1))
        return np.array(points)

    def hull(self, start: int, end: int) -> shapely.Geometry:
        """Return the convex hull of the lanes between two values of the progress, m."""
        return shapely.MultiPoint(self.between(start, end)).convex_hull

    def order_across(self, points: Array, tolerance: float) -> list[int]:
        """Return the indices of points, (k, 2) m, from the side of the first lane to that of the last.

        Points that are level within a tolerance, m, keep their order, so that position errors do not decide it.
        """
        across = self.ends[-1].mean(axis=0) - self.ends[0].mean(axis=0)
        offsets = points @ across
        order = offsets.argsort()
        rows = np.split(order, 1 + np.flatnonzero(np.diff(offsets[order]) > tolerance * math.hypot(*across)))
        return [index for row in rows for index in sorted(row.tolist())]

    def cut(self, progress: int, within: float) -> int:
        """Return a progress near this one at which to divide the work: a lane's start, if one is `within` reach, m."""
        starts = self.marks[:, 0]
        near = starts[np.abs(starts - progress) * self.length < within * EXTENT]
        return int(near[np.abs(near - progress).argmin()]) if len(near) else progress

    def _share(self, rows: _LaneRows, flown: Stretches, free: Stretches) -> float:
        """Estimate `covered_share` along the lines. A lane covers its own line and the two beside it."""
        outlines = shapely.polygons(shapely.get_exterior_ring(shapely.get_parts(self._free)))
        obstacles = _overlap(1, rows.inside(outlines), free[:, ::-1])
        wanted = _overlap(1, rows.inside(rows.shape), obstacles[:, ::-1])
        flown = flown + np.multiply((-1, 1), round(0.5 * self.swath / _MM))
        covered = _overlap(2, wanted, _overlap(1, flown - _LINE, flown, flown + _LINE))
        return float(np.diff(covered).sum() / max(int(np.diff(wanted).sum()), 1))

    def _ways(self, starts: Array, ends: Array) -> Array:
        """Estimate the lengths of the ways between points, m."""
        pairs = np.stack(np.broadcast_arrays(starts, ends), axis=1)
        ways = _norm(pairs[:, 1] - pairs[:, 0])
        far = np.flatnonzero(
            ways >= 2.0 * self.swath
        )  # a way to the next lane may graze the obstacle at which both end
        ways[far[~shapely.covers(self._free, shapely.linestrings(pairs[far]))]] *= _DETOUR
        return ways

    def _nearest_first(self, lanes: Array) -> Work[Array]:
        """Order lanes by always taking the nearest end next, which sweeps each convex part back and forth."""
        points, order = np.asfortranarray(lanes.reshape(-1, 2)), [0, 1][: 2 * len(lanes)]
        taken = np.zeros(len(points))
        for left in range(len(points) - 2, 0, -2):
            taken[order[-2:]] = math.inf
            away = _norm(points - points[order[-1]]) + taken
            best = int(away.argmin())
            if away[best] >= 2.0 * self.swath:
                near = away.argsort(kind="stable")[: min(_TRIED, left)]
                best = int(near[self._ways(points[order[-1]][None], points[near]).argmin()])
            order += [best, best ^ 1]
            yield 60
        return points[order].reshape(-1, 2, 2)

    def _shortened(self, tour: Array) -> Work[Array]:
        """Replace the longest ways by reversing a run of lanes (2-opt). The tour's two ends are ways of no length."""
        ways = np.concatenate(([0.0], self._ways(tour[:-1, 1], tour[1:, 0]), [0.0]))
        for rank in range(min(_SHORTENED, len(tour) - 1)):
            one = int(np.argsort(-ways, kind="stable")[rank // 2])
            if ways[one] < 2.0 * self.swath:
                break
            before, after = np.zeros((2, len(ways)))  # the two new ways, for each other way that is replaced
            before[1:], after[:-1] = _norm(tour[:, 1] - tour[one - 1, 1]), _norm(tour[:, 0] - tour[one, 0])
            first, last = sorted((one, int(np.where(np.arange(len(ways)) == one, 0.0, before + after - ways).argmin())))
            changed = np.concatenate((tour[:first], tour[first:last][::-1, ::-1], tour[last:]))
            new = np.concatenate(([0.0], self._ways(changed[:-1, 1], changed[1:, 0]), [0.0]))
            if new.sum() < ways.sum() - 0.01:
                tour, ways = changed, new
            yield 300 + len(tour)
        return tour

    @staticmethod
    def _with_patches(tour: Array, patches: Array) -> Work[Array]:
        """Insert each patch where, and in the direction in which, it adds the least distance."""
        for patch in patches:
            added = np.zeros((2, len(tour) + 1))
            added[:, 1:] += _norm(tour[:, 1] - patch[:, None])
            added[:, :-1] += _norm(tour[:, 0] - patch[::-1, None])
            added[:, 1:-1] -= _norm(tour[1:, 0] - tour[:-1, 1])
            is_reversed, place = divmod(int(added.argmin()), len(tour) + 1)
            tour = np.insert(tour, place, patch[::-1] if is_reversed else patch, axis=0)
            yield 150
        return tour


def _norm(vectors: Array) -> Array:
    return np.asarray(np.sqrt(vectors[..., 0] ** 2 + vectors[..., 1] ** 2))  # unlike `hypot`, equal on all processors


def _rotation(angle: float) -> Array:
    cos, sin = round(math.cos(angle), 12), round(math.sin(angle), 12)
    return np.array([[cos, sin], [-sin, cos]])


def _turned(shape: shapely.Geometry, angle: float) -> shapely.Geometry:
    return shapely.transform(shape, lambda points: points @ _rotation(angle))


class _LaneRows:
    """The strips of a shape, along x. Line 2 i + 1 is the middle of strip i, and the even lines are the strips' edges.

    Stretches of lines are intervals of whole numbers, (k, 2): `_LINE` times the line's number, plus x in millimetres.
    """

    def __init__(self, shape: shapely.Geometry, swath: float) -> None:
        self.shape = shape
        west, south, _, north = (0.0,) * 4 if shape.is_empty else shape.bounds
        self._south = float(south)
        self.count = max(1, math.ceil((north - self._south) / ((1.0 - OVERLAP) * swath) - 1e-3))
        self._west = west - 10.0 * swath
        self._half = 0.5 * max(north - self._south, _MM) / self.count

    @property
    def spacing(self) -> float:
        return float(2.0 * self._half)

    def _cuts(self, shape: shapely.Geometry, reach: float) -> Stretches:
        """Return the stretches along which each edge of a shape is within `reach` strips of a line."""
        points, ring = shapely.get_coordinates(shapely.get_rings(shapely.get_parts(shape)), return_index=True)
        points = (points - (self._west, self._south)) / (_MM, self._half)
        (x, y), (u, v) = points[:-1][ring[:-1] == ring[1:]].T, points[1:][ring[:-1] == ring[1:]].T
        bands = np.minimum(y, v) - 2.0 * reach, np.maximum(y, v) + 2.0 * reach
        first, last = np.ceil(bands).clip(0, 2 * self.count + 1).astype(np.int64)
        edge = np.repeat(np.arange(len(x)), last - first)
        line = np.arange(len(edge)) + (last - (last - first).cumsum())[edge]
        share = (line + np.array([[-2.0], [2.0]]) * reach - y[edge]) / np.where(v == y, 1e-12, v - y)[edge]
        along = np.rint(x[edge] + share.clip(0.0, 1.0) * (u - x)[edge]).clip(0, _LINE // 2).astype(np.int64)
        return np.asarray(np.sort(along + _LINE * line, axis=0).T)

    def inside(self, shape: shapely.Geometry) -> Stretches:
        """Return the stretches of all lines that are inside a shape."""
        return np.sort(self._cuts(shape, 0.0)[:, 0]).reshape(-1, 2)

    def spans(self, parity: int, reach: float) -> Stretches:
        """Return the stretches of the even or odd lines that have a part of the shape within `reach` strips."""
        found = np.concatenate((self._cuts(self.shape, reach), self.inside(self.shape)))
        gap = np.array((0, round(2.0 * self._half / _MM)))  # shorter ones are flown through
        return _longer(_overlap(1, found[found[:, 0] // _LINE % 2 == parity] + gap) - gap, 0.0)

    def segments(self, stretches: Stretches) -> Array:
        """Return the ends of stretches, (k, 2, 2) m."""
        line, along = np.divmod(stretches, _LINE)
        return np.stack((self._west + _MM * along, self._south + self._half * line), axis=2)


def _overlap(least: int, *sets: Stretches) -> Stretches:
    """Return where at least so many stretches overlap. A reversed stretch counts as minus one."""
    places, event = np.unique(np.concatenate(sets).ravel(), return_inverse=True)
    depth = np.bincount(event, np.tile((1.0, -1.0), len(event) // 2), len(places)).cumsum()
    return np.asarray(places[np.diff(depth >= least, prepend=False)].reshape(-1, 2))


def _longer(stretches: Stretches, length: float) -> Stretches:
    return np.asarray(stretches[(stretches[:, 1] - stretches[:, 0]) * _MM > length])
