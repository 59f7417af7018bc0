"""Divides a partly known site among robots that are about to part, in the bounded steps of `frontiers`.

The unknown space is cut into equal sectors around the team. Each robot gets a route into one of them, at a distance
from the other routes, so that a door goes to one robot. Its share is all that is nearer to its route than to any other,
along paths that avoid known walls. Robots with similar maps derive similar shares from the same routes.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any

import numpy as np
import shapely
from numpy.typing import NDArray
from scipy.optimize import linear_sum_assignment

from swarm_consensus.motion.mapping.frontiers import BLOCK, Mask, flood, open_blocks, window
from swarm_consensus.motion.mapping.merge import grown
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.static_layer import StaticLayer
from swarm_consensus.motion.mapping.tiles import CELL, UNKNOWN, Points
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work

ROUTE = 12  # corners of a route, at most
_ROOM = 0.55  # m on each side of a route, beyond the clearance
_DETOUR = 0.5  # m by which a route may miss its sector's centre, for each m that it saves
_INTO_WALLS = 5  # blocks by which a share extends into walls, so that its outline needs few corners
_TOLERANCES, _CORNERS = (0.15, 0.25, 0.4, 0.7, 1.2), 36  # m, of that outline, until it has so few
_MITRED: dict[str, Any] = {"cap_style": "square", "join_style": "mitre", "mitre_limit": 1.5}
_Blocks = NDArray[np.intp]  # flat indices


class Shares:
    """The site within `reach`, m, of `here`, (d,) m, and inside a `fence`, (m, 2) m.

    Robots keep `clearance`, m, from their borders. Points are x + iy, m. Run `read` first.
    """

    def __init__(self, site: SiteMap, here: Array, reach: float, fence: Array, clearance: float) -> None:
        box = here[:2] + np.array(((-reach,), (reach,)))
        box = box.clip(fence.min(axis=0) - 1.0, fence.max(axis=0) + 1.0) if len(fence) else box
        self._site, self._reach, self._clearance, self._box = site, reach, clearance, np.floor(box / CELL).astype(int)
        self._corner = CELL * complex(*self._box[0].tolist()) - 0.5 * BLOCK * (1 + 1j)  # the first block is the rim

    def read(self, borders: StaticLayer | None) -> Work[None]:
        cells = yield from window(self._site, borders, *self._box)
        self._open = (yield from open_blocks(cells, self._site.clearance))[1] > 0.0
        self._unknown = ~grown(np.pad(cells[::2, ::2] != UNKNOWN, 1), 1) & self._open
        yield 4 * self._open.size

    def routes(self, robots: Points, others: Points) -> Work[list[Points]]:
        """Return a route for each of `robots`, past `others`; a single point if it has none."""
        routes = list(robots[:, None])
        wanted = self._places((yield from self._flood(routes, self._open))[0])
        if len(wanted) < len(robots):
            return routes
        goals = _sector_centres(wanted[:: 1 + len(wanted) // 4000], complex(robots.mean()), len(robots))
        away = np.abs(robots[:, None] - goals)
        goals = goals[linear_sum_assignment(away)[1]]  # the shortest lines do not cross
        for robot in np.argsort(np.abs(robots - goals), kind="stable").tolist():
            taken = np.concatenate([others, *[_along(each)[::2] for each in routes[:robot] + routes[robot + 1 :]]])
            yield 4000 * len(taken)
            ends, lengths, parents = yield from self._flood([routes[robot]], self._past(taken, robots[robot]))
            if len(ends):
                path = [ends[(np.abs(self._places(ends) - goals[robot]) + _DETOUR * lengths.take(ends)).argmin()]]
                while parents[path[-1]] >= 0:
                    path.append(parents[path[-1]])
                line = _line(np.append(robots[robot], self._places(np.array(path[::-1])))).simplify(0.5 * BLOCK)
                routes[robot] = shapely.get_coordinates(line)[:ROUTE] @ np.array((1.0, 1.0j))
        return routes

    def divide(self, routes: Sequence[Points]) -> Work[Array]:
        """Assign the site to the routes, and return the unknown area of each, m^2."""
        unknown, lengths, parents = yield from self._flood(routes, self._open)
        owners = np.full(lengths.size, -1)
        for number, route in enumerate(routes):
            owners[self._blocks(_along(route))] = number
        roots = np.where(parents < 0, np.arange(len(parents)), parents)
        for _ in range(len(parents).bit_length() // 2 + 3):  # each pass doubles the steps towards the route
            roots = roots[roots]
            yield len(roots)
        self._owners = np.where(np.isfinite(lengths), owners[roots].reshape(lengths.shape), -1)
        return np.asarray(BLOCK**2 * np.bincount(self._owners.take(unknown) + 1, minlength=len(routes) + 1)[1:])

    def entries(self, routes: Sequence[Points]) -> Points:
        """Return where each route enters unknown space."""
        return np.array([each[self._unknown.take(self._blocks(each)).argmax()] for each in map(_along, routes)])

    def area(self, routes: Sequence[Points], number: int) -> shapely.Geometry:
        """Return where the setpoint of the robot with this route may go, after `divide`."""
        own, rest = self._owners == number, (self._owners >= 0) & (self._owners != number)
        for _ in range(_INTO_WALLS):
            own, rest = grown(own, 1) & ~rest, grown(rest, 1) & ~own
        rows, ends = np.nonzero(np.diff(own & ~rest, axis=1, prepend=False, append=False))
        low, high = (self._corner + BLOCK * (rows[k::2] + k - 0.5 + 1j * (ends[k::2] - 0.5)) for k in (0, 1))
        whole = shapely.union_all(shapely.box(low.real, low.imag, high.real + 0.01, high.imag))
        filled = shapely.union_all(shapely.polygons(shapely.get_exterior_ring(shapely.get_parts(whole))))
        clearance, route = self._clearance, _line(routes[number])
        theirs = shapely.union_all([_line(each) for k, each in enumerate(routes) if k != number])
        way, avoided = route.buffer(0.7 * _ROOM, **_MITRED), theirs.buffer(2.0 * clearance + _ROOM, quad_segs=2)
        for tolerance in _TOLERANCES:  # the route keeps its width
            inner = filled.simplify(tolerance).buffer(-clearance - tolerance, **_MITRED)
            parts = [part for part in shapely.get_parts((inner | way) - avoided).tolist() if part.intersects(way)]
            area = max([route, *parts], key=lambda part: part.area).simplify(0.02)
            if shapely.count_coordinates(area) <= _CORNERS:
                break
        return area

    def _flood(self, routes: Sequence[Points], is_open: Mask) -> Work[tuple[_Blocks, Array, _Blocks]]:
        """Return the unknown blocks in reach, and for all the path length from a route, m, and the block before."""
        lengths, parents = np.where(is_open, math.inf, -1.0), np.full(is_open.size, -1)
        yield from flood(lengths, np.unique(self._blocks(np.concatenate([*map(_along, routes)]))), parents)
        yield 6 * lengths.size
        lengths[lengths < 0.0] = math.inf
        return np.flatnonzero(self._unknown & (lengths < self._reach)), lengths, parents

    def _past(self, taken: Points, start: complex) -> Mask:
        """Return the blocks that leave room beside the `taken` points, or lead away from those near `start`."""
        span = math.ceil((spacing := 2.0 * (self._clearance + _ROOM)) / BLOCK)
        offsets = BLOCK * (np.arange(-span, span + 1)[:, None] + 1j * np.arange(-span, span + 1)).ravel()
        taken, is_open = taken[:, None], self._open.copy()
        places = self._places(blocks := self._blocks(taken + offsets))
        radii = np.minimum(np.abs(taken - start) - BLOCK + 0.4 * np.abs(places - start), spacing)
        is_open.ravel()[blocks[np.abs(places - taken) < radii]] = False
        return is_open

    def _blocks(self, places: Points) -> _Blocks:
        """Return the flat index of the block at each place, or of the nearest one inside the rim."""
        (nx, ny), local = self._open.shape, (places - self._corner) / BLOCK
        return np.asarray(local.real.round().clip(1, nx - 2) * ny + local.imag.round().clip(1, ny - 2), np.intp)

    def _places(self, blocks: _Blocks) -> Points:
        x, y = np.divmod(blocks, self._open.shape[1])
        return np.asarray(self._corner + BLOCK * (x + 1j * y))


def _sector_centres(places: Points, centre: complex, count: int) -> Points:
    """Cut places into equal sectors around a centre, beginning at the widest gap, and return the mean of each."""
    places = places[np.argsort(np.angle(places - centre), kind="stable")]
    angles = np.angle(places - centre)
    first = int(np.diff(angles, prepend=angles[-1] - math.tau).argmax())
    return np.array([sector.mean() for sector in np.array_split(np.roll(places, -first), count)])


def _line(route: Points) -> shapely.Geometry:
    corners = np.c_[route.real, route.imag]
    return shapely.LineString(corners) if (route != route[0]).any() else shapely.Point(corners[0])


def _along(route: Points) -> Points:
    """Return points at most one block apart along a route."""
    return np.asarray(shapely.get_coordinates(shapely.segmentize(_line(route), BLOCK)) @ np.array((1.0, 1.0j)))
