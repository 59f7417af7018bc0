"""The free range in every direction about a robot, joined from its own clearance and any number of scans.

Each sector starts at the space that the robot's clearance keeps free. A polygon extends a sector only if it contains
the sector's present end, and only up to its first edge. So the sectors stay within the union of all polygons, wherever
and whenever those were seen. This one step handles mounting poses, latency, several scanners and remembered scans.

Sectors are uniform in the pseudo-angle y / (|x| + |y|), which needs no trigonometry; they are 0.6 to 1.3 degrees wide.
"""

from __future__ import annotations

import math
from typing import Final

from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.safety.rules.scans.view import SEEN, ScanView

_QUARTER: Final = 90
COUNT: Final = 360
_CHORD: Final = 0.9999  # a chord of a sector is at least this share of its ends' distance from the centre


def _ray(number: int) -> tuple[float, float]:
    x, y = 1.0 - number % _QUARTER / _QUARTER, number % _QUARTER / _QUARTER
    for _ in range(number // _QUARTER):
        x, y = -y, x
    size = math.sqrt(x * x + y * y)
    return x / size, y / size


def sector_of(x: float, y: float) -> i64:
    """Return the sector that contains a direction. Sector k lies between the rays k and k + 1."""
    size = abs(x) + abs(y)
    if size == 0.0:
        return 0
    share = y / size
    turn = 2.0 - share if x < 0.0 else share if y >= 0.0 else 4.0 + share
    return min(i64(turn * _QUARTER), COUNT - 1)


class Sectors:
    """Call `begin`, then `extend` with the newest view first.

    Attributes
    ----------
    x, y
        The centre, m.
    east, north
        The direction of each ray.
    open_range
        The length of each ray within the robot's own clearance, m.
    free
        The free range of each sector, m.
    unseen
        Whether each sector ends outside the scanners' field of view.
    is_complete
        Whether no further view could extend any sector.
    """

    def __init__(self) -> None:
        rays = [_ray(number) for number in range(COUNT)]
        self.east: vec[float] = vec[float]([x for x, _ in rays])
        self.north: vec[float] = vec[float]([y for _, y in rays])
        self.x = 0.0
        self.y = 0.0
        self.horizon = 0.0
        self.open_range: vec[float] = vec[float]([0.0] * COUNT)
        self.free: vec[float] = vec[float]([0.0] * COUNT)
        self._limit: vec[float] = vec[float]([0.0] * COUNT)  # m; a newer view has ruled out anything beyond
        self._is_open: vec[bool] = vec[bool]([False] * COUNT)  # the sector ends before that limit
        self.unseen: vec[bool] = vec[bool]([False] * COUNT)
        self.is_complete = False
        self._stop: vec[float] = vec[float]([0.0] * COUNT)  # m, first edge of the view in progress
        self._seen: vec[float] = vec[float]([0.0] * COUNT)  # m, first obstacle in that view
        self._inside: vec[bool] = vec[bool]([False] * COUNT)  # that view contains the sector's end

    def begin(self, tail: tuple[float, float], head: tuple[float, float], clearance: float, horizon: float) -> None:
        """Start from the space within `clearance` of a segment, centred on its `tail`, up to `horizon`; all in m."""
        self.x = tail[0]
        self.y = tail[1]
        self.horizon = horizon
        u, v = head[0] - tail[0], head[1] - tail[1]
        length, open_range = math.sqrt(u * u + v * v), self.open_range
        for ray in range(i64(COUNT)):
            along, across = self.east[ray] * u + self.north[ray] * v, abs(self.east[ray] * v - self.north[ray] * u)
            if along <= 0.0:
                open_range[ray] = clearance
            elif clearance * along < across * length:  # it leaves through a side
                open_range[ray] = clearance * length / across
            else:
                open_range[ray] = along + math.sqrt(max(clearance * clearance - across * across, 0.0))
        for ray in range(i64(COUNT)):
            self.free[ray - 1], self._limit[ray] = _CHORD * min(open_range[ray - 1], open_range[ray]), horizon
            self._stop[ray], self._seen[ray], self._inside[ray], self._is_open[ray] = horizon, horizon, False, True
        self.is_complete = False

    def mark_unseen(self) -> None:
        """Set `unseen`. Call it after each scanner's newest view."""
        for sector in range(i64(COUNT)):
            self.unseen[sector] = self._is_open[sector]

    def extend(self, view: ScanView) -> None:
        """Extend the sectors through a view. What it has seen limits the views that follow."""
        xs, ys, kinds, is_open = view.xs, view.ys, view.kinds, self._is_open
        x, y = xs[-1] - self.x, ys[-1] - self.y
        sector = sector_of(x, y)
        for corner in range(i64(len(xs))):
            u, v = xs[corner] - self.x, ys[corner] - self.y
            last = sector_of(u, v)
            if is_open[sector] or is_open[last] or not -1 <= last - sector <= 1:
                distance, beam_range, is_seen = (
                    math.sqrt(x * x + y * y),
                    math.sqrt(u * u + v * v),
                    kinds[corner] >= SEEN,
                )
                if sector != last:
                    distance = self._cross(x, y, u, v, sector, last, distance, max(distance, beam_range), is_seen)
                self._note(last, distance, beam_range, is_seen)
            x, y, sector = u, v, last
        self.is_complete = True
        for sector in range(i64(COUNT)):
            if is_open[sector]:
                self._settle(sector)

    def _settle(self, sector: i64) -> None:
        """Apply what the edges of one view have noted in a sector."""
        free, limit = self.free[sector], self._limit[sector]
        if self._inside[sector]:
            free = self.free[sector] = max(free, min(self._stop[sector], limit))
        limit = self._limit[sector] = min(limit, self._seen[sector])
        self._stop[sector], self._inside[sector], self._is_open[sector] = self.horizon, False, free < limit
        self.is_complete = self.is_complete and free >= limit

    def close(self, first: float, last: float) -> None:
        """Keep the views that follow from extending the sectors between two directions, rad."""
        sector, end = sector_of(math.cos(first), math.sin(first)), sector_of(math.cos(last), math.sin(last))
        count = (end - sector) % COUNT if last - first < math.tau - 0.05 else COUNT - 1
        for number in range(count + 1):
            self._is_open[(sector + number) % COUNT] = False

    def cut(self, x: float, y: float, error: float) -> None:
        """End the free space `error`, m, before a point."""
        x, y = x - self.x, y - self.y
        sector, beam_range = sector_of(x, y), max(math.sqrt(x * x + y * y) - error, 0.0)
        self.free[sector] = min(self.free[sector], beam_range)

    def _cross(
        self,
        x: float,
        y: float,
        u: float,
        v: float,
        sector: i64,
        last: i64,
        beam_range: float,
        most: float,
        is_seen: bool,
    ) -> float:
        """Follow an edge up to its `last` sector, and return the distance at which it enters that."""
        ahead = last - sector if last > sector else last - sector + COUNT
        area = x * v - y * u
        turns_left = area > 0.0 if COUNT - 4 <= 2 * ahead <= COUNT + 4 else 2 * ahead < COUNT
        while sector != last:
            following = sector + 1 if turns_left else sector - 1
            following = 0 if following == COUNT else COUNT - 1 if following < 0 else following
            ray = following if turns_left else sector
            slope = self.east[ray] * (v - y) - self.north[ray] * (u - x)
            crossing = min(max(area / slope, 0.0), most) if slope != 0.0 else beam_range
            self._note(sector, beam_range, crossing, is_seen)
            if crossing > self.free[ray]:  # the even-odd rule
                self._inside[ray] = not self._inside[ray]
            sector, beam_range = following, crossing
        return beam_range

    def _note(self, sector: i64, first: float, second: float, is_seen: bool) -> None:
        """Note a piece of an edge within one sector, by the distances of its ends, m."""
        near = _CHORD * min(first, second)
        if max(first, second) >= self.free[sector] and near < self._stop[sector]:
            self._stop[sector] = near
        if is_seen and near < self._seen[sector]:
            self._seen[sector] = near
