"""Conversions between the local frames of autopilots and the common world frame.

An estimator reports metres north and east of its own origin. ArduPilot and PX4 both model the earth as a sphere, with
different radii. Inverting the autopilot's projection recovers the measured latitude and longitude. These are converted
on the WGS 84 ellipsoid to the world frame: east and north in the tangent plane at the scenario's origin.

Over 5 km the tangent plane shortens distances by less than 1 mm. Using the autopilot's coordinates directly would give
an error of 10 m (ArduPilot) or 16 m (PX4) at that distance, at 52 degrees of latitude.
"""

from __future__ import annotations

import math
from collections.abc import Callable

from swarm_consensus.utilities.geodesy import GeoPlace, from_origin

__all__ = [
    "ARDUPILOT_DEGREE",
    "PX4_RADIUS",
    "GeoPlace",
    "ardupilot_projection",
    "from_origin",
    "heading",
    "into_body",
    "px4_projection",
    "to_world",
]

ARDUPILOT_DEGREE = 111318.84502145034  # m per degree of latitude
PX4_RADIUS = 6371000.0  # m

Projection = Callable[[float, float, float, float], tuple[float, float]]


def ardupilot_projection(latitude: float, longitude: float, north: float, east: float) -> tuple[float, float]:
    """Return latitude and longitude, deg, of ArduPilot's local position `north` and `east` of an origin, m."""
    there = latitude + north / ARDUPILOT_DEGREE
    return there, longitude + east / (ARDUPILOT_DEGREE * math.cos(math.radians(0.5 * (latitude + there))))


def px4_projection(latitude: float, longitude: float, north: float, east: float) -> tuple[float, float]:
    """Return latitude and longitude, deg, of PX4's local position `north` and `east` of an origin, m.

    Inverse of the azimuthal equidistant projection (Snyder, "Map projections: a working manual", 1987).
    """
    angle = math.hypot(north, east) / PX4_RADIUS
    if angle == 0.0:
        return latitude, longitude
    phi, sine, cosine = math.radians(latitude), math.sin(angle), math.cos(angle)
    up, aside = north / PX4_RADIUS / angle, east / PX4_RADIUS / angle
    there = math.asin(cosine * math.sin(phi) + up * sine * math.cos(phi))
    turn = math.atan2(aside * sine, math.cos(phi) * cosine - up * math.sin(phi) * sine)
    return math.degrees(there), longitude + math.degrees(turn)


def to_world(quaternion: tuple[float, float, float, float]) -> tuple[float, float, float, float]:
    """Convert an attitude (w, x, y, z), FRD body in NED, to the ROS convention (x, y, z, w), FLU body in ENU.

    This multiplies by a half turn about the north-east diagonal on the left, and about the forward axis on the right.
    """
    w, x, y, z = quaternion
    half = math.sqrt(0.5)
    return half * (x + y), half * (x - y), half * (w - z), half * (w + z)


def into_body(
    quaternion: tuple[float, float, float, float], north: float, east: float, down: float
) -> tuple[float, float, float]:
    """Rotate an NED velocity into the forward, left and up axes of a body with attitude (w, x, y, z)."""
    w, x, y, z = quaternion
    forward = (1 - 2 * (y * y + z * z)) * north + 2 * (x * y + w * z) * east + 2 * (x * z - w * y) * down
    right = 2 * (x * y - w * z) * north + (1 - 2 * (x * x + z * z)) * east + 2 * (y * z + w * x) * down
    low = 2 * (x * z + w * y) * north + 2 * (y * z - w * x) * east + (1 - 2 * (x * x + y * y)) * down
    return forward, -right, -low


def heading(quaternion: tuple[float, float, float, float]) -> float:
    """Return the heading of an attitude (w, x, y, z), rad, clockwise from north."""
    w, x, y, z = quaternion
    return math.atan2(2.0 * (w * z + x * y), 1.0 - 2.0 * (y * y + z * z))
