"""Where relays must stand: a greedy tree of *posts* from the base to the workers.

Workers join the tree in the order of their distance from the base. If no node reaches one, posts are added along the
shortest path from the nearest node, each as far ahead as its link allows. Posts therefore stay put while a worker moves
on. The minimal tree is NP-hard to find, so this one may have more posts than necessary.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.utilities.arrays import Array, length

_STEPS = np.arange(1, 19) / 8.001  # samples of the path, in hops; the eighth is just within reach
_ROOMY = 1.3  # margins from the walls, at which a link forms readily under packet loss
_BENDS = 12  # corners of the path that are sampled too
_RING = np.array([(math.cos(turn), math.sin(turn), 0.0) for turn in np.arange(12) * math.tau / 12])


class RadioWalls:
    """The walls that block the radio. Links keep `margin`, m, from them."""

    def __init__(self, walls: Sequence[Prism], margin: float) -> None:
        self._tree = shapely.STRtree([shapely.Polygon(wall.polygon) for wall in walls])
        self.tops, self._margin = np.array([wall.height + margin for wall in walls]), margin

    def reaches(self, starts: Array, ends: Array, hop: float, room: float = 1.0) -> NDArray[np.bool_]:
        """Return for each pair of places whether a link of at most `hop` m keeps `room` margins from the walls."""
        found = length(starts - ends) <= hop
        if len(self.tops) and found.any():
            links = np.stack(np.broadcast_arrays(starts, ends), axis=-2)[found]
            link, wall = self._tree.query(shapely.linestrings(links[..., :2]), "dwithin", room * self._margin)
            found.flat[np.flatnonzero(found)[link[links[link, :, 2].min(axis=1) < self.tops[wall]]]] = False
        return found


@dataclass(frozen=True, slots=True)
class Placement:
    """Places have shape (3,) or (k, 3), m."""

    paths: PathGuide
    walls: RadioWalls
    apart: float  # m, between a post and a robot
    altitude: float  # m, of the posts
    closed: Sequence[tuple[Array, float]] = ()  # the regions of lost robots: centre and radius, m

    def distance(self, start: Array, end: Array) -> float:
        """Return the path length, m; the straight distance if no path leads around the walls."""
        found = self.paths.distance(start, end)
        return found if math.isfinite(found) else math.dist(start[:2], end[:2])

    def posts(self, roots: Array, workers: Array, hop: float, most: int) -> Iterator[Array | None]:
        """Yield the posts that connect the workers to the roots, at most `most` + 1, and None after each worker."""
        nodes = list(roots)
        for worker in sorted(workers, key=lambda place: self.distance(place, roots[0])):
            while most >= 0 and not self.walls.reaches(np.array(nodes), worker, hop).any():
                start = min(nodes, key=lambda node: self.distance(node, worker))
                nodes.append(self._next_post(start, worker, hop))
                most -= 1
                yield nodes[-1]
            nodes.append(worker)
            yield None

    def beside(self, post: Array, nodes: Array, hop: float) -> Array:
        """Return the place next to a post that reaches the most nodes."""
        places = self._free(post + self.apart * _RING, [(post, 0.9 * self.apart)])
        return np.asarray(max(places, key=lambda place: int(self.walls.reaches(place, nodes, hop).sum()), default=post))

    def _free(self, places: Array, taken: Sequence[tuple[Array, float]]) -> Array:
        """Move places out of the walls, and drop those in a lost robot's region or a `taken` one."""
        places = np.array([(*self.paths.nearest_free_point(place), self.altitude) for place in places])
        for centre, radius in (*self.closed, *taken):
            places = places[length(places[:, :2] - centre[:2]) >= radius]
        return places

    def _next_post(self, start: Array, end: Array, hop: float) -> Array:
        """Return the place within a hop that reaches farthest along the path, and among those a roomy one."""
        corners = self.paths.way(start, end)
        bends = length(np.diff(corners, axis=0)).cumsum()
        level = math.sqrt(max(hop**2 - (self.altitude - start[2]) ** 2, 0.0))
        along = np.union1d(level * _STEPS, bends[:_BENDS])
        flat = shapely.get_coordinates(shapely.line_interpolate_point(shapely.linestrings(corners), along))
        samples = np.column_stack((flat, np.full(len(flat), self.altitude)))[along <= bends[-1]]
        seen = samples[self.walls.reaches(start, samples, hop)]
        last = seen[-1] if len(seen) else samples[0]
        # off the path, a post sees around a corner, or stands beside a lost robot
        onward = (last - start) * self.apart / max(math.dist(last, start), self.apart)
        rings = [(last + step * onward, 0.5 * self.apart) for step in range(3) if len(self.walls.tops)]
        rings += [(centre, 1.1 * radius) for centre, radius in self.closed]
        places = np.vstack([seen, last, *[centre + radius * _RING for centre, radius in rings]])
        places = self._free(places, [(start, self.apart), (end, self.apart)])
        places = places[self.walls.reaches(start, places, hop)]
        if not len(places):
            return np.asarray(last)
        reached = self.walls.reaches(places[:, None], np.vstack((samples, end)), hop)
        farthest = (reached * np.append(along[: len(samples)], bends[-1] + hop)).max(axis=1)
        farthest = np.minimum(farthest, farthest.max() - self.apart)  # a slight gain is not worth a detour
        roomy = self.walls.reaches(places[:, None], np.array((start, end)), hop, _ROOMY).sum(axis=1)
        return np.asarray(places[np.lexsort((length(places - end), -roomy, -farthest))[0]])
