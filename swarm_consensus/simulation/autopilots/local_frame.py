"""The north-east-down frame of an estimator, whose origin is where it first had a position."""

from __future__ import annotations

from functools import partial

from swarm_consensus.arrays import Vector
from swarm_consensus.geodesy import GeoPlace, from_origin
from swarm_consensus.vehicles.mavlink.frames import Projection

_SPAN = 100.0  # m, over which the projection is linearised


class LocalFrame:
    """Converts between the world frame, with origin `zero`, and an autopilot's local frame.

    `position` is the estimator's origin in the world frame, m. The autopilot's `projection` is linearised there, which
    is accurate to millimetres within 200 m.
    """

    def __init__(self, zero: GeoPlace, projection: Projection, position: Vector) -> None:
        east, north, self._up = position
        latitude, longitude = zero.latitude, zero.longitude
        for _ in range(3):  # fixed-point iteration; the spherical projection is within 1% of the ellipsoid
            x, y = from_origin(zero, latitude, longitude)
            latitude, longitude = projection(latitude, longitude, north - y, east - x)
        self.origin = (round(latitude * 1e7), round(longitude * 1e7), round((zero.altitude + self._up) * 1e3))
        latitude, longitude = self.origin[0] * 1e-7, self.origin[1] * 1e-7
        self._project = partial(projection, latitude, longitude)
        self._east, self._north = x, y = from_origin(zero, latitude, longitude)
        nx, ny = from_origin(zero, *projection(latitude, longitude, _SPAN, 0.0))
        ex, ey = from_origin(zero, *projection(latitude, longitude, 0.0, _SPAN))
        self._axes = a, b, c, d = (nx - x) / _SPAN, (ex - x) / _SPAN, (ny - y) / _SPAN, (ey - y) / _SPAN
        det = a * d - b * c
        self._inverse = d / det, -b / det, -c / det, a / det

    def to_local(self, position: Vector) -> Vector:
        """Return north, east and down of a point of the world frame, m."""
        a, b, c, d = self._inverse
        x, y = position[0] - self._east, position[1] - self._north
        return a * x + b * y, c * x + d * y, self._up - position[2]

    def to_global(self, position: Vector) -> tuple[int, int]:
        """Return latitude and longitude of a point of the world frame, in 1e-7 deg."""
        latitude, longitude = self._project(*self.to_local(position)[:2])
        return round(latitude * 1e7), round(longitude * 1e7)

    def to_world(self, north: float, east: float, down: float) -> Vector:
        """Return east, north and up of a point of the local frame, m."""
        a, b, c, d = self._axes
        return self._east + a * north + b * east, self._north + c * north + d * east, self._up - down
