"""A quick proof that a robot can travel between two points without running against a one-way lane.

The planner's graph (`zone_routes`) joins each vertex to many others, so that paths are short, and its cost grows with
the square of the site. Whether a path exists usually shows in the few edges between near vertices.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np
import shapely
from numpy.typing import NDArray
from scipy.sparse import csr_array
from scipy.sparse.csgraph import connected_components
from scipy.spatial import KDTree

from swarm_consensus.motion.planning.path_planner import HAIR
from swarm_consensus.motion.planning.visibility import Places
from swarm_consensus.motion.planning.visibility_graph import VisibilityGraph
from swarm_consensus.motion.planning.zone_costs import ACROSS, ZoneLayout
from swarm_consensus.motion.planning.zone_routes import on_outlines
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import at_once

_NEAREST: Final = 16  # vertices on outlines to which a vertex is joined; the planner's graph has these edges too


class Circuit:
    """The largest strongly connected part of a subgraph of the planner's graph for a `free` space.

    The planner finds a path between any two points that the circuit `holds`. Of other points it proves nothing.
    """

    def __init__(self, free: shapely.Geometry, layout: ZoneLayout) -> None:
        self._space = free.buffer(0.5 * HAIR, join_style="mitre")  # the planner allows for twice this rounding
        shapely.prepare(self._space)
        lanes = {index: zone.direction for index, zone in enumerate(layout.zones) if zone.direction is not None}
        self._lanes = shapely.STRtree([layout.polygons[index] for index in lanes])
        self._directions = np.array([(math.cos(angle), math.sin(angle)) for angle in lanes.values()]).reshape(-1, 2)
        walls, bends = at_once(VisibilityGraph(free).connecting()), on_outlines(layout, free)
        self._corners = walls.corners
        self._at = np.concatenate((walls.corners.at, bends))
        pairs = np.concatenate((np.column_stack(walls.links[:2]), self._pairs_with(bends)))
        edges = np.concatenate((pairs, pairs[:, ::-1]))
        starts, ends = edges[self._are_allowed(self._at[edges[:, 0]], self._at[edges[:, 1]])].T
        graph = csr_array((np.ones(len(starts)), (starts, ends)), (len(self._at),) * 2)
        parts = connected_components(graph, connection="strong")[1]
        self._members = np.flatnonzero(parts == np.bincount(parts, minlength=1).argmax())
        self._tree = KDTree(self._at[self._members])

    def holds(self, point: Array) -> bool:
        """Return whether straight paths lead from a point of the free space, (2,) m, to the circuit and back."""
        count = 0
        while count < len(self._members):
            count = min(max(4 * count, _NEAREST), len(self._members))
            near = self._members[np.ravel(self._tree.query(point, count)[1])]
            points = np.broadcast_to(point, (count, 2))
            seen = self._are_joined(near, points)
            points, vertices = points[seen], self._at[near[seen]]
            if self._are_allowed(points, vertices).any() and self._are_allowed(vertices, points).any():
                return True
        return False

    def _pairs_with(self, bends: Array) -> Places:
        """Return the edges from each vertex to the nearest of those on outlines, (m, 2)."""
        if not (count := min(_NEAREST, len(bends))):
            return np.zeros((0, 2), dtype=np.intp)
        nearest = len(self._corners.at) + KDTree(bends).query(self._at, count)[1].ravel()
        pairs = np.column_stack((np.arange(len(self._at)).repeat(count), nearest))
        pairs = np.unique(np.sort(pairs, axis=1), axis=0)
        return np.asarray(pairs[self._are_joined(pairs[:, 0], self._at[pairs[:, 1]])])

    def _are_joined(self, vertices: Places, points: Array) -> NDArray[np.bool_]:
        """Return which points, (k, 2) m, see their vertex, (k,), along a line that is tangent if that is a corner."""
        at, is_corner = self._at[vertices], vertices < len(self._corners.at)
        found = ~is_corner
        found[is_corner] = self._corners.bend(vertices[is_corner], (points - at)[is_corner])
        found[found] = shapely.covers(self._space, _segments(at[found], points[found]))
        return found

    def _are_allowed(self, starts: Array, ends: Array) -> NDArray[np.bool_]:
        """Return which segments, ends (k, 2) m, touch no lane against whose direction they run."""
        segment, lane = self._lanes.query(_segments(starts, ends), "intersects")
        along = ((ends - starts)[segment] * self._directions[lane]).sum(axis=1)
        return np.asarray(np.bincount(segment[along < -0.5 * ACROSS], minlength=len(starts)) == 0)


def _segments(starts: Array, ends: Array) -> NDArray[np.object_]:
    return np.asarray(shapely.linestrings(np.stack((starts, ends), axis=1)))
