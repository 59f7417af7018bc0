"""A drone's flight along the edge of the space that a lost robot closes, which it photographs from there.

The drone faces along the edge, so that the wide side of each picture reaches inwards. It flies at half its speed on
lanes and triggers at the same rate, because these pictures must also replace those of the lanes that it cannot fly.
"""

from __future__ import annotations

import math

import numpy as np
import shapely

from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.utilities.arrays import Array

SLOWER = 0.5  # share of the speed on lanes
_PATIENCE_S = 15.0  # without progress, after which it gives up
_NEAR = 2.0  # m from the start of the way, within which the body has reached it
_LEAD = 4.0  # m by which it aims ahead
_STEP = 1.0  # m that count as progress


class EdgeFlight:
    """Follows a `way`, (n, 2) m. On lanes, pictures are `interval` apart, m, at a `speed`, m/s.

    Attributes
    ----------
    heading
        Along the way, rad.
    has_begun
        The body has reached the start.
    is_over
        The body has reached the end, or gets no further.
    """

    def __init__(self, way: Array, interval: float, speed: float) -> None:
        self._way = shapely.LineString(way)
        self._spacing = SLOWER * interval  # m
        self._pause = interval / speed  # s, which the camera is known to manage
        self._watch = ProgressWatch(_STEP)
        self.has_begun = False
        self._taken = -math.inf  # m along the way, of the last picture
        self._waited = 0.0  # s since then, or since the lane's last picture
        self.heading = self._heading_at(0.0)
        self.is_over = False

    def _point(self, distance: float) -> Array:
        return np.array(self._way.interpolate(max(distance, 0.0)).coords[0])

    def _heading_at(self, distance: float) -> float:
        east, north = (self._point(distance + _LEAD) - self._point(distance - _STEP)).tolist()
        return math.atan2(north, east)

    def advance(self, body: Array, period: float) -> bool:
        """Note the body's position, (2,) m, after a period, s. Return whether a picture is due."""
        start = math.dist(body, self._way.coords[0])
        self.has_begun = self.has_begun or start < _NEAR
        done = self._way.project(shapely.Point(body)) if self.has_begun else -start
        self._waited += period
        self._watch.elapse(period)
        self._watch.approach(self._way.length - done)
        self.heading = self._heading_at(max(done, 0.0))
        self.is_over = self._watch.idle > _PATIENCE_S or done > self._way.length - _STEP
        return self.has_begun and self._waited >= self._pause and done >= self._taken + self._spacing

    def note_picture(self, body: Array) -> None:
        self._taken = self._way.project(shapely.Point(body))
        self._waited = 0.0

    def target(self, here: Array) -> tuple[Array, float]:
        """Return the point for which a setpoint, (2,) m, heads, and its distance from the end along the way; m."""
        if not self.has_begun:
            return self._point(0.0), self._way.length
        ahead = min(self._way.project(shapely.Point(here)) + _LEAD, self._way.length)
        return self._point(ahead), self._way.length - ahead
