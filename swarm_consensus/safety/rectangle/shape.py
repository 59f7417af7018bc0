"""A rover's rectangle, its margins, and the floor that it may sweep. Points are complex numbers, m."""

from __future__ import annotations

import math
from typing import Final, NamedTuple

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.vehicle import VehicleModel

HEADING_ERROR: Final = 0.02  # rad, bound on the error of the odometry's heading
SLIP: Final = 0.01  # m, by which the body may slide sideways until it stands
NOISE: Final = 0.03  # m of odometry noise beside mapped walls; a scanner's error includes it
STEERING: Final = 0.04  # m on each side beyond the margins, which the rover needs to steer
_SHARES: Final = np.linspace(0.0, 1.0, 4)  # of a range of headings, at which a sweep is sampled


class Travel(NamedTuple):
    """How far a rover may still drive, m, and turn, rad, in each direction. None is negative."""

    forward: float
    backward: float
    left: float
    right: float


class Rectangle:
    """The footprint of a vehicle, enlarged to contain the minimum range of its scanners.

    Attributes
    ----------
    half_length, half_width, radius
        From its centre to the front, to a side and to a corner, m.
    sway
        How far the heading error and slip displace a corner, m.
    margin
        The same with the position error, m.
    """

    def __init__(self, vehicle: VehicleModel) -> None:
        assert vehicle.footprint is not None
        (length, width), scanners = vehicle.footprint, vehicle.scanners
        self.half_length = max([0.5 * length, *[abs(each.position[0]) + each.min_range for each in scanners]])
        self.half_width = max([0.5 * width, *[abs(each.position[1]) + each.min_range for each in scanners]])
        self.radius = math.hypot(self.half_length, self.half_width)
        self.sway = HEADING_ERROR * self.radius + SLIP
        self.margin = self.sway + vehicle.uncertainty
        front = self.half_length * np.array((0, 1, 1, 0)) + 1j * self.half_width * np.array((-1, -1, 1, 1))
        self._halves = np.array((front, -front))  # one hull about both would be too wide at the axle

    def swept(self, position: complex, heading: float, travel: Travel) -> tuple[NDArray[np.object_], float]:
        """Return two convex polygons, and a distance from them, m, that no point of the body exceeds while it travels.

        The order of driving and turning is arbitrary. The distance covers the arcs between the sampled headings, and
        the effect of the heading error on the way. It does not include the `margin`.
        """
        span, way = min(travel.left + travel.right, math.tau), travel.forward + travel.backward
        turns = np.exp(1j * (heading - travel.right + span * _SHARES))
        fan = np.append(turns, 0.0)
        centres = position + (travel.forward * fan[:, None] - travel.backward * fan).ravel()
        points = ((self._halves[..., None] * turns)[..., None] + centres).reshape(2, -1)
        sagitta = (self.radius + way) * (1.0 - math.cos(0.5 * span * _SHARES[1]))
        hulls = shapely.convex_hull(shapely.linestrings(points.real, points.imag))
        return np.asarray(hulls), sagitta + HEADING_ERROR * way

    def at(self, position: complex, heading: float) -> shapely.Polygon:
        return outline_at((2.0 * self.half_length, 2.0 * self.half_width), position, heading)


def corners_at(footprint: tuple[float, float], position: complex, heading: float) -> NDArray[np.complex128]:
    """Return the corners of a footprint, length and width in m, counter-clockwise from the front left."""
    corner = 0.5 * complex(*footprint)
    corners = np.array((corner, -corner.conjugate(), -corner, corner.conjugate()))
    return np.asarray(position + complex(math.cos(heading), math.sin(heading)) * corners)


def outline_at(footprint: tuple[float, float], position: complex, heading: float) -> shapely.Polygon:
    corners = corners_at(footprint, position, heading)
    return shapely.Polygon(np.column_stack((corners.real, corners.imag)))


def distances_to(footprint: tuple[float, float], points: NDArray[np.complex128]) -> NDArray[np.float64]:
    """Return the distance from a rectangle of this length and width to each point in its frame, m."""
    ahead, aside = np.abs(points.real) - 0.5 * footprint[0], np.abs(points.imag) - 0.5 * footprint[1]
    return np.asarray(np.hypot(np.maximum(ahead, 0.0), np.maximum(aside, 0.0)))
