"""One robot's paths around known walls and sensed obstacles. Unknown space counts as passable.

The shortest path among the known walls applies as long as no sensed obstacle is near it. Otherwise a `Detour` replaces
it up to behind the last such obstacle. Until the search for that has ended, and if it finds no path, the robot keeps to
the shortest path: the safety filter stops it in front of the obstacle, where it sees whether that goes away.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any, Final

import numpy as np
import shapely

from swarm_consensus.motion.mapping.site_map import DOUBT, Obstacles, SiteMap
from swarm_consensus.motion.mapping.static_layer import StaticLayer
from swarm_consensus.motion.mapping.tiles import CELL, SIDE, Key, Points
from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.detour import Detour
from swarm_consensus.motion.planning.lattice import NOTHING, Lattice, distances
from swarm_consensus.motion.planning.path_planner import GRAZE, ShortestPaths
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.utilities.arrays import Array

_REVIEW: Final = 0.19  # s between the reviews of a detour
_DETOURS: Final = 8  # that are kept
_UNUSED: Final = 5.0  # s after which one is dropped
_SAME_GOAL, _SAME_START, _OWN = 0.75, 2.0, 0.3  # m
_BEYOND: Final = 8.0  # m behind the last obstacle, where a detour rejoins the shortest path
_STUCK: Final = 4.0  # s for which scans hold a robot on a detour, after which its way counts as closed
_PROGRESS: Final = 0.1  # m
_XY: Final = np.array((1.0, 1.0j))


class SensedPaths:
    """Has the methods of `ShortestPaths`. `known` and `static` describe the same walls. Searches spend `budget`."""

    def __init__(self, site: SiteMap, static: StaticLayer, known: ShortestPaths, budget: Budget) -> None:
        self.known = known
        self._site = site
        self._lattice = Lattice(site, static, budget)
        self.clearance = site.clearance  # m
        self._detours: list[Detour] = []  # least recently used first
        self._here = 0j  # m
        self._aim: complex | None = None  # the last waypoint of one of this robot's detours
        self._watch = ProgressWatch(_PROGRESS)
        self._watched = 0.0  # s, when the watch was last updated
        self._dead: Sequence[Prism] = ()
        self._stuck = NOTHING  # places that it could not pass although the map is free
        self._keys: list[Key] = list(site.obstacles)
        self._centres = _centres(self._keys)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or name == "known":
            raise AttributeError(name)
        return getattr(self.known, name)

    @property
    def open(self) -> bool:
        return False

    @property
    def free(self) -> shapely.Geometry:
        """The free space among the known walls."""
        return self.known.free

    @property
    def version(self) -> int:
        """Rises when sensed obstacles change."""
        return self._lattice.version

    def advance(self, here: complex, changed: Sequence[Key], is_held: bool, dead: Sequence[Prism]) -> None:
        """Begin a tick in which the obstacles of these tiles have `changed`.

        `is_held` says that scans constrain the robot and no other robot does. `dead` are lost robots as walls.
        """
        now = self._site.now
        self._here = here
        self._lattice.invalidate(changed)
        if changed and self._keys != list(self._site.obstacles):
            self._keys = list(self._site.obstacles)
            self._centres = _centres(self._keys)
        if self._note_stuck(is_held) or dead is not self._dead:
            self._dead = dead
            outlines = shapely.segmentize([shapely.LinearRing(wall.polygon) for wall in dead], CELL) if dead else None
            points = shapely.get_coordinates(outlines) @ _XY  # always doubted: they are passed if there is no other way
            trusted = np.append(self._stuck.trusted, np.full(len(points), 1e-9))
            self._lattice.set_extra(Obstacles(np.append(self._stuck.points, points), trusted))
        self._detours = [detour for detour in self._detours if now - detour.asked < _UNUSED]
        for detour in sorted(self._detours, key=lambda detour: (not detour.is_own, -detour.asked)):
            detour.work()

    def _note_stuck(self, is_held: bool) -> bool:
        """Close the way ahead of a robot that cannot follow its detour, and return whether `_stuck` has changed."""
        now = self._site.now
        here = self._here
        aim = self._aim
        self._aim = None
        self._watch.elapse(now - self._watched)
        self._watched = now
        if not is_held or aim is None or aim == here:
            self._watch.restart()
        elif not self._watch.move((here.real, here.imag, 0.0)) and self._watch.idle > _STUCK:
            self._watch.restart()
            ahead = here + self._site.clearance * (aim - here) / abs(aim - here)
            self._stuck = Obstacles(np.append(self._stuck.points, ahead), np.append(self._stuck.trusted, now + DOUBT))
            return True
        trips = [detour.since for detour in self._detours if detour.is_own]  # or it would turn back on a long detour
        if len(self._stuck.points) and self._stuck.trusted[0] < min([now, *trips]):
            self._stuck = Obstacles(self._stuck.points[1:], self._stuck.trusted[1:])
            return True
        return False

    def waypoint(self, position: Array, goal: Array) -> Array:
        return self.around(position, goal, self.known.waypoint(position, goal))

    def around(self, position: Array, goal: Array, ahead: Array) -> Array:
        """Return the next waypoint, (d,) m, given the one among the known walls."""
        if len(goal) == 3 and ahead[2] != goal[2]:  # it flies over a wall, above what the map shows
            return ahead
        detour = self._detour(position, goal)
        aim = detour.ahead()
        if aim is None:
            if detour.failed or len(detour.rest) or not len(detour.path):
                return ahead
            if detour.is_own and abs(detour.goal - detour.start) > self._lattice.reach:  # a gap may be too narrow
                self._aim = detour.goal
            return goal
        if detour.is_own:
            self._aim = aim
        return np.array((aim.real, aim.imag, *goal[2:]))

    def way(self, position: Array, goal: Array) -> Array:
        detour = self._detour(position, goal)
        if not len(detour.path):
            return self.known.way(position, goal)
        points = np.concatenate(([detour.start], detour.path[1:-1], detour.rest, [_complex(goal)]))
        line = shapely.simplify(shapely.linestrings(points.real, points.imag), CELL, preserve_topology=False)
        return np.asarray(shapely.get_coordinates(line))

    def distance(self, position: Array, goal: Array) -> float:
        """Return the path length, m. Sensed obstacles count only if the robot is on its way to this goal."""
        detour = self._find(_complex(position), _complex(goal))
        if detour is None or not detour.is_own or not len(detour.path):
            return self.known.distance(position, goal)
        return float(np.abs(np.diff(self.way(position, goal) @ _XY)).sum())

    def leads(self, position: Array, goal: Array) -> bool:
        """Return whether a path exists among the known walls, and no search has found it closed."""
        detour = self._find(_complex(position), _complex(goal))
        return self.known.leads(position, goal) and (detour is None or not detour.failed)

    def sees(self, start: Array, end: Array) -> bool:
        return self.known.sees(start, end) and self.is_clear(np.array((start[:2], end[:2])), GRAZE)

    def is_direct(self, start: Array, end: Array) -> bool:
        return self.sees(start, end) and not self.known.opposes(start, end)

    def is_clear(self, corners: Array, share: float) -> bool:
        """Return whether a polyline, (k, 2) m, keeps a `share` of the clearance from all sensed obstacles."""
        return not len(self._beside(corners @ _XY, share * self._site.clearance))

    def prepare(self, goal: Array) -> None:
        self.known.prepare(goal)

    def nearest_free_point(self, place: Array) -> Array:
        """Return the nearest point that is free of known walls, (2,) m: a sensed obstacle may go away."""
        return self.known.nearest_free_point(place)

    def within(self, corners: Array) -> Points:
        """Return the sensed obstacles in the tiles that the box around some points, (k, 2) m, touches."""
        return self._points(self._tiles_in(*corners.min(axis=0), *corners.max(axis=0)))

    def near(self, west: float, south: float, east: float, north: float) -> Points:
        """Return the mapped obstacles within the clearance of a box, m."""
        clearance = self.clearance
        west, south, east, north = west - clearance, south - clearance, east + clearance, north + clearance
        points = self._points(self._tiles_in(west, south, east, north))[len(self._stuck.points) :]
        return points[(points.real > west) & (points.real < east) & (points.imag > south) & (points.imag < north)]

    def _tiles_in(self, west: float, south: float, east: float, north: float) -> list[Key]:
        x, y, half = self._centres.real, self._centres.imag, 0.5 * SIDE
        inside = (x > west - half) & (x < east + half) & (y > south - half) & (y < north + half)
        return [self._keys[k] for k in np.flatnonzero(inside).tolist()]

    def _points(self, keys: Iterable[Key]) -> Points:
        """Paths that others have replaced do not advance, so the map may have dropped some of their tiles."""
        obstacles = self._site.obstacles
        return np.concatenate([self._stuck.points, *[obstacles.get(key, NOTHING).points for key in keys]])

    def _beside(self, route: Points, radius: float) -> Points:
        """Return the sensed obstacles within `radius`, m, of a polyline."""
        near = distances(route[:-1], route[1:], self._centres).min(axis=0) < radius + 0.71 * SIDE
        points = self._points([self._keys[k] for k in np.flatnonzero(near).tolist()])
        return np.asarray(points[distances(route[:-1], route[1:], points).min(axis=0) < radius])

    def _find(self, start: complex, goal: complex) -> Detour | None:
        is_own = abs(start - self._here) < _OWN
        for detour in reversed(self._detours):
            same_start = detour.is_own if is_own else not detour.is_own and abs(detour.start - start) < _SAME_START
            if same_start and abs(detour.goal - goal) < _SAME_GOAL:
                return detour
        return None

    def _detour(self, position: Array, goal: Array) -> Detour:
        start, end, now = _complex(position), _complex(goal), self._site.now
        detour = self._find(start, end) or Detour(
            self._lattice, start, end, abs(start - self._here) < _OWN, self.known.zones
        )
        self._detours = [*[other for other in self._detours if other is not detour][1 - _DETOURS :], detour]
        detour.goal = end
        detour.asked = now
        detour.move(start)
        if now - detour.reviewed > _REVIEW:
            detour.review(self._onward(position, goal))
            detour.work()
        return detour

    def _onward(self, position: Array, goal: Array) -> Points | None:
        """Return the shortest path from behind the last sensed obstacle near it; None if there is none."""
        if not len(self._keys) + len(self._stuck.points):
            return None
        route = self.known.way(position, goal) @ _XY
        points = self._beside(route, self._lattice.reach)
        if not len(points):
            return None
        along = np.append(0.0, np.abs(np.diff(route)).cumsum())
        legs = distances(route[:-1], route[1:], points).argmin(axis=0)
        rejoin = float((along[legs] + np.abs(points - route[legs])).max()) + _BEYOND
        if rejoin + _BEYOND > along[-1]:
            return np.asarray(route[-1:])
        return np.append(np.interp(rejoin, along, route), route[along > rejoin])


def _complex(place: Array) -> complex:
    return complex(place[0], place[1])


def _centres(keys: Sequence[Key]) -> Points:
    return np.asarray(SIDE * (np.array(keys).reshape(-1, 2) + 0.5) @ _XY)
