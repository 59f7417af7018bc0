"""Visibility between the corners of a free space, by triangular expansion.

The free space is triangulated. A corner's view starts in its adjacent triangles and expands through their edges,
narrowing each time, until it reaches the boundary. The expansion is vectorised over corners. It covers only the
directions in which a shortest path can be tangent to the corner.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import Final, NamedTuple

import numpy as np
import numpy.ma  # `np.unique` would import it in a tick
import shapely
from numpy.typing import NDArray

from swarm_consensus.utilities.arrays import Array, length
from swarm_consensus.utilities.work import Work

TOGETHER = 2048  # corners per batch, which bounds the memory
ROUND_OFF: Final = 1e-9  # relative tolerance
_HOLES = 100  # of a face that is triangulated at once, which takes quadratic time
_SLACK = 1e-9  # m, tolerance of the point-in-triangle test
Places = NDArray[np.intp]


def cross(one: Array, other: Array) -> Array:
    """Return the cross products of vectors (..., 2): positive where `other` points to the left of `one`."""
    return np.asarray(one[..., 0] * other[..., 1] - one[..., 1] * other[..., 0])


class Corners(NamedTuple):
    """The reflex corners of a free space: the only points at which a shortest path can bend."""

    at: Array  # (n, 2) m
    before: Array  # (n, 2) m, vector to the previous boundary corner; the free space is on the left
    after: Array  # (n, 2) m, vector to the next one

    def bend(self, which: Places | slice, towards: Array) -> NDArray[np.bool_]:
        """Return whether the directions `towards`, (k, 2) m, are tangent at the selected corners."""
        before, after = cross(self.before[which], towards), cross(self.after[which], towards)
        slack = ROUND_OFF * (np.abs(towards[..., 0]) + np.abs(towards[..., 1]))
        return np.asarray((np.minimum(before, after) >= -slack) | (np.maximum(before, after) <= slack))


def corners_of(free: shapely.Geometry) -> Corners:
    """Return the reflex corners of a free space."""
    rings = shapely.get_rings(shapely.get_parts(shapely.orient_polygons(free)))
    points, ring = shapely.get_coordinates(rings, return_index=True)
    sides = np.flatnonzero(ring[:-1] == ring[1:])  # a ring ends with its first point
    at, ring = points[sides], ring[sides]
    first = np.searchsorted(ring, ring) == np.arange(len(ring))
    previous = np.where(first, np.searchsorted(ring, ring, side="right"), np.arange(len(ring))) - 1
    before, after = at[previous] - at, points[sides + 1] - at
    out = cross(before, after) > 1e-12  # the boundary turns right
    return Corners(at[out], before[out], after[out])


def _faces(free: shapely.Geometry) -> NDArray[np.object_]:
    """Cut a free space into polygons with few holes, along those edges of its Delaunay graph that cross a lattice."""
    parts = shapely.get_parts(free)
    holes = int(shapely.get_num_interior_rings(parts).sum())
    if holes <= 5 * _HOLES:
        return np.asarray(parts)
    ends = shapely.get_coordinates(shapely.delaunay_triangles(free, only_edges=True)).reshape(-1, 2, 2)
    shares = np.linspace(0.0, 1.0, math.ceil(math.sqrt(holes / _HOLES)) + 1)[1:-1]
    crossing = np.zeros(len(ends), dtype=bool)
    for along in (ends[..., 0], ends[..., 1]):
        band = np.searchsorted(np.quantile(along, shares), along)
        crossing |= band[:, 0] != band[:, 1]
    cuts = shapely.linestrings(ends[crossing])
    shapely.prepare(free)
    cuts = cuts[shapely.contains_properly(free, shapely.line_interpolate_point(cuts, 0.5, normalized=True))]
    points, ring = shapely.get_coordinates(shapely.get_rings(parts), return_index=True)
    sides = shapely.linestrings(np.stack((points[:-1], points[1:]), axis=1)[ring[:-1] == ring[1:]])
    cut, side = shapely.STRtree(sides).query(cuts, predicate="intersects")
    cuts = np.delete(cuts, cut[~shapely.touches(cuts[cut], sides[side])])
    faces = shapely.get_parts(shapely.polygonize(np.concatenate((sides, cuts))))
    return np.asarray(faces[shapely.intersects(free, shapely.point_on_surface(faces))])


class Triangles:
    """A half-edge mesh: edge 3 t + i leads from corner i of triangle t to the next corner, counter-clockwise."""

    def __init__(self, free: shapely.Geometry, corners: Array) -> None:
        parts = shapely.get_parts(shapely.constrained_delaunay_triangles(_faces(free)))
        triangles = shapely.get_coordinates(parts).reshape(-1, 4, 2)[:, :3]
        clockwise = cross(triangles[:, 1] - triangles[:, 0], triangles[:, 2] - triangles[:, 0]) < 0.0
        triangles[clockwise] = triangles[clockwise, ::-1]
        places, number = np.unique(triangles.reshape(-1, 2).view(complex).ravel(), return_inverse=True)
        self.places: Array = places.view(float).reshape(-1, 2)
        self.start: Places = number.ravel()
        edges = np.arange(len(self.start))
        self.next = edges - edges % 3 + (edges + 1) % 3
        self.end = self.start[self.next]
        self.twin = self._twins(len(places))
        # index of the reflex corner at each vertex, or -1
        self.corner = np.full(len(places), -1)
        found = np.searchsorted(places, np.ascontiguousarray(corners).view(complex).ravel())
        self.corner[found] = np.arange(len(corners))

    def around(self, low: Array, high: Array) -> Places:
        """Return the triangles whose bounding box overlaps the box from `low` to `high`, (2,) m."""
        ends = self.places[self.start].reshape(-1, 3, 2)
        near = (ends.min(axis=1) <= high + _SLACK).all(axis=1) & (ends.max(axis=1) >= low - _SLACK).all(axis=1)
        return np.flatnonzero(near)

    def edges_about(self, place: Array, triangles: Places) -> Places:
        """Return the edges of those `triangles` that contain `place`, (2,) m."""
        edges = 3 * triangles[:, None] + np.arange(3)
        start = self.places[self.start[edges]]
        direction = self.places[self.end[edges]] - start
        return np.asarray(edges[(cross(direction, place - start) >= -_SLACK * length(direction)).all(axis=1)].ravel())

    def _twins(self, count: int) -> Places:
        """Return the opposite half-edge of each edge; -1 on the boundary."""
        there, back = self.start * count + self.end, self.end * count + self.start
        order = np.argsort(there)
        found = np.minimum(np.searchsorted(there, back, sorter=order), len(there) - 1)
        return np.asarray(np.where(there[order[found]] == back, order[found], -1))


class _Views(NamedTuple):
    """View cones from corners through edges, each bounded by two directions."""

    corner: Places  # (k,) apex of the cone
    edge: Places  # (k,) half-edge in the nearer triangle
    right: Array  # (k, 2) m
    left: Array  # (k, 2) m

    def some(self, which: NDArray[np.bool_]) -> _Views:
        return _Views(self.corner[which], self.edge[which], self.right[which], self.left[which])


def _joined(one: _Views, other: _Views) -> _Views:
    return _Views(
        np.concatenate((one.corner, other.corner)),
        np.concatenate((one.edge, other.edge)),
        np.concatenate((one.right, other.right)),
        np.concatenate((one.left, other.left)),
    )


class VisibilityMesh:
    """Visibility queries in `free`, a set of disjoint polygons, whose `corners` come from `corners_of`."""

    def __init__(self, free: shapely.Geometry, corners: Corners) -> None:
        self.mesh, self._corners = Triangles(free, corners.at), corners

    def seen_from(self, sources: Places) -> Work[tuple[Places, Places]]:
        """Return the visible, mutually tangent pairs that include one of the corners `sources`, (k,).

        The result is two index arrays in ascending order, with each pair once and its lower index first.
        """
        mesh, corners, count = self.mesh, self._corners, len(self._corners.at)
        is_source = np.zeros(count, dtype=bool)
        is_source[sources] = True
        start, end = mesh.corner[mesh.start], mesh.corner[mesh.end]
        beside = (start >= 0) & (end >= 0) & (is_source[start] | is_source[end])
        found = [self._taut(corners, start[beside], end[beside])]
        for lowest in range(0, len(sources), TOGETHER):
            near = np.flatnonzero(np.isin(mesh.corner[mesh.start], sources[lowest : lowest + TOGETHER]))
            for pairs in self._looking(corners, mesh.corner[mesh.start[near]], mesh.next[near]):
                found.append(pairs)
                yield 200 + len(near) // 4
        one, other = map(np.concatenate, zip(*found, strict=True))
        return np.divmod(np.unique(np.minimum(one, other) * count + np.maximum(one, other)), max(count, 1))

    def seen_by(self, others: Corners) -> Work[tuple[Places, Places]]:
        """Return the pairs, as in `seen_from`, of an external corner and a corner of this space."""
        mesh, count = self.mesh, len(self._corners.at)
        sources, edge = [], []
        triangles = mesh.around(others.at.min(axis=0), others.at.max(axis=0))
        yield 100 + len(mesh.start) // 10
        for number, place in enumerate(others.at):
            edge.append(mesh.edges_about(place, triangles))
            sources.append(np.full(len(edge[-1]), number))
            yield 50 + len(triangles) // 3
        looking, through = np.concatenate(sources), np.concatenate(edge)
        beside = mesh.corner[mesh.start[through]]
        found = [self._taut(others, looking[beside >= 0], beside[beside >= 0])]
        for pairs in self._looking(others, looking, through):
            found.append(pairs)
            yield 200 + len(others.at)
        one, other = map(np.concatenate, zip(*found, strict=True))
        return np.divmod(np.unique(one * count + other), max(count, 1))

    def _looking(self, lookers: Corners, sources: Places, edge: Places) -> Iterator[tuple[Places, Places]]:
        """Yield the pairs that are visible when the corners `sources` look through the given edges."""
        views = _beginnings(self.mesh, lookers, sources, edge)
        while len(views.corner):
            views, one, other = _beyond(self.mesh, lookers.at, views)
            yield self._taut(lookers, one, other)

    def _taut(self, lookers: Corners, one: Places, other: Places) -> tuple[Places, Places]:
        """Return the pairs whose segment is tangent at both ends."""
        direction = self._corners.at[other] - lookers.at[one]
        taut = lookers.bend(one, direction)
        one, other, direction = one[taut], other[taut], direction[taut]
        taut = self._corners.bend(other, -direction)
        return one[taut], other[taut]


def _beginnings(mesh: Triangles, corners: Corners, sources: Places, edge: Places) -> _Views:
    """Return the initial view cones through the given edges, clipped to the tangent directions."""
    right = mesh.places[mesh.start[edge]] - corners.at[sources]
    left = mesh.places[mesh.end[edge]] - corners.at[sources]
    found = []
    for low, high in (
        (corners.after[sources], -corners.before[sources]),
        (-corners.after[sources], corners.before[sources]),
    ):
        begins, ends = _between(low, right, left), _between(left, low, high)
        from_right, to_left = np.where(begins[:, None], low, right), np.where(ends[:, None], left, high)
        open_ = (begins | _between(right, low, high)) & (cross(from_right, to_left) > 1e-12)
        found.append(_Views(sources, edge, from_right, to_left).some(open_))
    return _joined(*found)


def _between(towards: Array, right: Array, left: Array) -> NDArray[np.bool_]:
    """Return which directions lie between two others that are less than 180 degrees apart."""
    return np.asarray((cross(right, towards) >= 0.0) & (cross(towards, left) >= 0.0))


def _beyond(mesh: Triangles, at: Array, views: _Views) -> tuple[_Views, Places, Places]:
    """Expand by one triangle. Return the new cones, and the pairs of an apex and a newly visible corner."""
    through = mesh.twin[views.edge]
    views, through = views.some(through >= 0), through[through >= 0]
    far, last = mesh.next[through], mesh.next[mesh.next[through]]
    tip = mesh.end[far]
    towards = mesh.places[tip] - at[views.corner]
    off_right, off_left = cross(views.right, towards), cross(towards, views.left)
    slack = 1e-10 * np.abs(towards).sum(axis=1)
    seen = (off_right >= -slack) & (off_left >= -slack) & (mesh.corner[tip] >= 0)
    past_left, past_right = (off_left <= 0.0)[:, None], (off_right <= 0.0)[:, None]
    right = _Views(views.corner, far, views.right, np.where(past_left, views.left, towards))
    left = _Views(views.corner, last, np.where(past_right, views.right, towards), views.left)
    onward = _joined(right.some(off_right > 0.0), left.some(off_left > 0.0))
    return onward, views.corner[seen], mesh.corner[tip[seen]]
