"""Which corners of a free space see each other: all that a taut rope between two places in it can lie round.

The free space is cut into triangles. What a corner sees begins in the triangles that it belongs to, and grows through
their edges from one triangle into the next, narrower each time, until it ends at the border. All corners look at once,
as arrays. A corner looks only where a rope can bend at it: along the sides that meet there, and a little beyond.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, length

TOGETHER = 512  # corners that look around at a time: so much memory is enough, however many there are
_ROUND_OFF = 1e-9  # of a length
_SLACK = 1e-9  # m, from a triangle: so near a place is in it
Places = NDArray[np.intp]


def cross(one: Array, other: Array) -> Array:
    """Return the products one x other of vectors (..., 2): positive where the other leads to the left."""
    return np.asarray(one[..., 0] * other[..., 1] - one[..., 1] * other[..., 0])


class Corners(NamedTuple):
    """Corners of a free space that stick out into it."""

    at: Array  # (n, 2) m
    before: Array  # (n, 2) m, to the corner before along the border, which has the free space on its left
    after: Array  # (n, 2) m, to the one after

    def bend(self, which: Places | slice, towards: Array) -> NDArray[np.bool_]:
        """Tell whether ropes that leave corners towards (k, 2) m can bend there."""
        before, after, slack = self.before[which], self.after[which], _ROUND_OFF * np.abs(towards).sum(axis=-1)
        right = (cross(after, towards) >= -slack) & (cross(before, towards) >= -slack)
        left = (cross(after, towards) <= slack) & (cross(before, towards) <= slack)
        return np.asarray(right | left)


def corners_of(free: shapely.Geometry) -> Corners:
    """Return the corners round which ropes can lie."""
    rings = [
        shapely.get_coordinates(ring)[:-1]
        for part in shapely.get_parts(shapely.orient_polygons(free))
        for ring in (part.exterior, *part.interiors)
    ]
    at = np.concatenate([np.zeros((0, 2)), *rings])
    before = np.concatenate([np.zeros((0, 2)), *[np.roll(ring, 1, axis=0) - ring for ring in rings]])
    after = np.concatenate([np.zeros((0, 2)), *[np.roll(ring, -1, axis=0) - ring for ring in rings]])
    out = cross(before, after) > 1e-12  # the border turns right there
    return Corners(at[out], before[out], after[out])


class _Triangles:
    """A free space in triangles; edge 3 t + i goes from corner i of triangle t to the next, counter-clockwise."""

    def __init__(self, free: shapely.Geometry, corners: Array) -> None:
        parts = shapely.get_parts(shapely.constrained_delaunay_triangles(free))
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
        # which corner a place is; -1: none
        self.corner = np.full(len(places), -1)
        found = np.searchsorted(places, np.ascontiguousarray(corners).view(complex).ravel())
        self.corner[found] = np.arange(len(corners))

    def around(self, low: Array, high: Array) -> Places:
        """Return the triangles near a box, given by two of its corners, (2,) m."""
        ends = self.places[self.start].reshape(-1, 3, 2)
        near = (ends.min(axis=1) <= high + _SLACK).all(axis=1) & (ends.max(axis=1) >= low - _SLACK).all(axis=1)
        return np.flatnonzero(near)

    def edges_about(self, place: Array, triangles: Places) -> Places:
        """Return the edges of those of some triangles that a place, (2,) m, is in."""
        edges = 3 * triangles[:, None] + np.arange(3)
        start = self.places[self.start[edges]]
        way = self.places[self.end[edges]] - start
        return np.asarray(edges[(cross(way, place - start) >= -_SLACK * length(way)).all(axis=1)].ravel())

    def _twins(self, count: int) -> Places:
        """Return the same edge in the triangle beyond, by edge; -1 at the border."""
        there, back = self.start * count + self.end, self.end * count + self.start
        order = np.argsort(there)
        found = np.minimum(np.searchsorted(there, back, sorter=order), len(there) - 1)
        return np.where(there[order[found]] == back, order[found], -1)


class _Views(NamedTuple):
    """What corners see through edges, each between two directions."""

    corner: Places  # (k,) who looks
    edge: Places  # (k,) through which, in the triangle on this side
    right: Array  # (k, 2) m
    left: Array  # (k, 2) m

    def some(self, which: NDArray[np.bool_]) -> _Views:
        """Return those."""
        return _Views(self.corner[which], self.edge[which], self.right[which], self.left[which])


def _joined(one: _Views, other: _Views) -> _Views:
    return _Views(
        np.concatenate((one.corner, other.corner)),
        np.concatenate((one.edge, other.edge)),
        np.concatenate((one.right, other.right)),
        np.concatenate((one.left, other.left)),
    )


class Lookout:
    """A free space in which corners look around.

    Parameters
    ----------
    free
        Polygons without points in common.
    corners
        Its own, as `corners_of` returns them.
    """

    def __init__(self, free: shapely.Geometry, corners: Corners) -> None:
        self._mesh, self._corners = _Triangles(free, corners.at), corners

    def seen_from(self, who: Places) -> tuple[Places, Places]:
        """Return the pairs of corners between which a rope can lie straight and of which one is among some.

        Parameters
        ----------
        who
            The corners that look around, (k,).

        Returns
        -------
        Two arrays
            Each pair once, the lower number first, in ascending order.
        """
        mesh, corners, count = self._mesh, self._corners, len(self._corners.at)
        looks = np.zeros(count, dtype=bool)
        looks[who] = True
        start, end = mesh.corner[mesh.start], mesh.corner[mesh.end]
        beside = (start >= 0) & (end >= 0) & (looks[start] | looks[end])
        found = [self._taut(corners, start[beside], end[beside])]
        for lowest in range(0, len(who), TOGETHER):
            near = np.flatnonzero(np.isin(mesh.corner[mesh.start], who[lowest : lowest + TOGETHER]))
            found += self._looking(corners, mesh.corner[mesh.start[near]], mesh.next[near])
        one, other = map(np.concatenate, zip(*found, strict=True))
        return np.divmod(np.unique(np.minimum(one, other) * count + np.maximum(one, other)), max(count, 1))

    def seen_by(self, others: Corners) -> tuple[Places, Places]:
        """Return pairs as `seen_from`, each once, of corners that are none of this space, (k,), and of its own."""
        mesh, count = self._mesh, len(self._corners.at)
        who, edge = [], []
        triangles = mesh.around(others.at.min(axis=0), others.at.max(axis=0))
        for number, place in enumerate(others.at):
            edge.append(mesh.edges_about(place, triangles))
            who.append(np.full(len(edge[-1]), number))
        looking, through = np.concatenate(who), np.concatenate(edge)
        beside = mesh.corner[mesh.start[through]]
        near = self._taut(others, looking[beside >= 0], beside[beside >= 0])
        one, other = map(np.concatenate, zip(near, *self._looking(others, looking, through), strict=True))
        return np.divmod(np.unique(one * count + other), max(count, 1))

    def _looking(self, lookers: Corners, who: Places, edge: Places) -> Iterator[tuple[Places, Places]]:
        """Yield which of some corners see which of this space, where they look through edges of their triangles."""
        views = _beginnings(self._mesh, lookers, who, edge)
        while len(views.corner):
            views, one, other = _beyond(self._mesh, lookers.at, views)
            yield self._taut(lookers, one, other)

    def _taut(self, lookers: Corners, one: Places, other: Places) -> tuple[Places, Places]:
        """Return those pairs at both of whose ends a rope can bend."""
        way = self._corners.at[other] - lookers.at[one]
        taut = lookers.bend(one, way)
        one, other, way = one[taut], other[taut], way[taut]
        taut = self._corners.bend(other, -way)
        return one[taut], other[taut]


def _beginnings(mesh: _Triangles, corners: Corners, who: Places, edge: Places) -> _Views:
    """Return the views of corners through edges of the triangles that they are in, as far as ropes can bend there."""
    right = mesh.places[mesh.start[edge]] - corners.at[who]
    left = mesh.places[mesh.end[edge]] - corners.at[who]
    found = []
    for low, high in ((corners.after[who], -corners.before[who]), (-corners.after[who], corners.before[who])):
        begins, ends = _between(low, right, left), _between(left, low, high)
        from_right, to_left = np.where(begins[:, None], low, right), np.where(ends[:, None], left, high)
        open_ = (begins | _between(right, low, high)) & (cross(from_right, to_left) > 1e-12)
        found.append(_Views(who, edge, from_right, to_left).some(open_))
    return _joined(*found)


def _between(towards: Array, right: Array, left: Array) -> NDArray[np.bool_]:
    """Tell which directions lie between two others that are less than half a turn apart."""
    return np.asarray((cross(right, towards) >= 0.0) & (cross(towards, left) >= 0.0))


def _beyond(mesh: _Triangles, at: Array, views: _Views) -> tuple[_Views, Places, Places]:
    """Look one triangle farther; return the views through its far edges, and who sees which corner there."""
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
