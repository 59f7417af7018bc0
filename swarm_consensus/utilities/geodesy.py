"""Converts WGS 84 coordinates to the world frame: metres east and north in the tangent plane at an origin.

World files, maps and vehicles all use this one conversion.
"""

from __future__ import annotations

import math
from dataclasses import dataclass

SEMI_MAJOR = 6378137.0  # m, of WGS 84
FLATTENING = 1.0 / 298.257223563
_SQUARED = FLATTENING * (2.0 - FLATTENING)  # squared eccentricity
_STEPS = 5  # of an iteration that reduces the error a hundredfold each time


@dataclass(frozen=True, slots=True)
class GeoPlace:
    latitude: float  # deg
    longitude: float  # deg
    altitude: float  # m above mean sea level


def from_origin(origin: GeoPlace, latitude: float, longitude: float) -> tuple[float, float]:
    """Return how far east and north of an origin a point lies, m, at the origin's altitude."""
    x, y, z = _geocentric(latitude, longitude, origin.altitude)
    x0, y0, z0 = _geocentric(origin.latitude, origin.longitude, origin.altitude)
    phi, lam = math.radians(origin.latitude), math.radians(origin.longitude)
    dx, dy, dz = x - x0, y - y0, z - z0
    outward = math.cos(lam) * dx + math.sin(lam) * dy
    return math.cos(lam) * dy - math.sin(lam) * dx, math.cos(phi) * dz - math.sin(phi) * outward


def to_degrees(origin: GeoPlace, east: float, north: float) -> tuple[float, float]:
    """Return the latitude and longitude of a point of the world frame, m: the inverse of `from_origin`."""
    latitude, longitude = origin.latitude, origin.longitude
    for _ in range(_STEPS):
        x, y = from_origin(origin, latitude, longitude)
        longitude += math.degrees((east - x) / (SEMI_MAJOR * max(math.cos(math.radians(latitude)), 1e-6)))
        latitude += math.degrees((north - y) / SEMI_MAJOR)
    return latitude, math.remainder(longitude, 360.0)


def _geocentric(latitude: float, longitude: float, altitude: float) -> tuple[float, float, float]:
    phi, lam = math.radians(latitude), math.radians(longitude)
    normal = SEMI_MAJOR / math.sqrt(1.0 - _SQUARED * math.sin(phi) ** 2)
    outward = (normal + altitude) * math.cos(phi)
    return (
        outward * math.cos(lam),
        outward * math.sin(lam),
        (normal * (1.0 - _SQUARED) + altitude) * math.sin(phi),
    )


def apart(first: GeoPlace, second: GeoPlace) -> float:
    """Return the great-circle distance, m, on a sphere: accurate to 0.5 %."""
    phi, other = math.radians(first.latitude), math.radians(second.latitude)
    turn = math.radians(second.longitude - first.longitude)
    half = math.sin(0.5 * (other - phi)) ** 2 + math.cos(phi) * math.cos(other) * math.sin(0.5 * turn) ** 2
    return 2.0 * SEMI_MAJOR * math.asin(math.sqrt(min(half, 1.0)))
