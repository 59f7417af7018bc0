"""A rover's body, its margins, and the floor that it may sweep. Points are complex numbers, m."""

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
_LINING_UP: Final = 0.1  # m, by which two rovers must aim beyond their lanes to reach them in time
_LINING_UP_SCANNED: Final = 0.45  # m, the same with scanners, which show less free space along a wall than there is
_SHARES: Final = np.linspace(0.0, 1.0, 4)  # of a range of headings, at which a sweep is sampled


class Travel(NamedTuple):
    """How far a rover may still drive, m, and turn, rad, in each direction. None is negative."""

    forward: float
    backward: float
    left: float
    right: float


class BodySweep(NamedTuple):
    """The floor that a body may cover until it stands: all within `beyond` of some convex `hulls`; m."""

    hulls: NDArray[np.object_]
    beyond: float
    path: NDArray[np.complexfloating]  # the convex hull of these points contains its centre
    reach: float  # from its present centre to the farthest point of the hulls
    travel: Travel

    def centres(self) -> shapely.Geometry:
        return shapely.convex_hull(shapely.linestrings(self.path.real, self.path.imag))

    def distances(self, points: NDArray[np.complex128]) -> NDArray[np.float64]:
        """Return the distance from the `hulls` to each point, m."""
        apart = shapely.distance(self.hulls[:, None], shapely.points(points.real, points.imag))
        return np.asarray(apart.min(axis=0))


class BodyShape:
    """A rectangle, or a disc, which is a point with a rounded outline.

    A rectangle that `covers_scanners` is enlarged to contain their minimum range.

    Attributes
    ----------
    half_length, half_width, radius
        From its centre to the front, to a side and to its farthest point, m.
    lever
        How far a turn by one radian moves its outline, m.
    sway
        How far the heading error and slip displace its outline, m.
    margin
        The same with the position error, m.
    """

    def __init__(self, vehicle: VehicleModel, covers_scanners: bool = True) -> None:
        self.is_round = vehicle.footprint is None
        self._rounding = vehicle.radius if self.is_round else 0.0
        length, width = vehicle.footprint or (0.0, 0.0)
        scanners = vehicle.scanners if covers_scanners and not self.is_round else ()
        ahead = max([0.5 * length, *[abs(each.position[0]) + each.min_range for each in scanners]])
        aside = max([0.5 * width, *[abs(each.position[1]) + each.min_range for each in scanners]])
        self.half_length = ahead + self._rounding
        self.half_width = aside + self._rounding
        self.lever = math.hypot(ahead, aside)
        self.radius = self.lever + self._rounding
        self.sway = HEADING_ERROR * self.lever + SLIP
        self._lining_up = _LINING_UP_SCANNED if vehicle.scanners else _LINING_UP
        self.margin = self.sway + vehicle.uncertainty
        front = ahead * np.array((0, 1, 1, 0)) + 1j * aside * np.array((-1, -1, 1, 1))
        # one hull about both halves would be too wide at the axle
        self._halves = front[None, :1] if self.is_round else np.array((front, -front))

    @property
    def side_clearance(self) -> float:
        """The distance that its centre keeps from a lane border along which it drives, m."""
        return self.half_width + self.margin + NOISE + STEERING

    @property
    def abreast(self) -> float:
        """The free width in which the centres of two such bodies line up on either side of a lane border, m."""
        return 2.0 * self.side_clearance + self._lining_up

    def swept(self, position: complex, heading: float, travel: Travel) -> BodySweep:
        """Return what the body covers while it travels, in any order of driving and turning.

        That includes the arcs between the sampled headings and the effect of the heading error on the way, but not the
        `margin`.
        """
        span, way = min(travel.left + travel.right, math.tau), travel.forward + travel.backward
        turns = np.exp(1j * (heading - travel.right + span * _SHARES))
        fan = np.append(turns, 0.0)
        centres = position + (travel.forward * fan[:, None] - travel.backward * fan).ravel()
        points = ((self._halves[..., None] * turns)[..., None] + centres).reshape(len(self._halves), -1)
        sagitta = (self.lever + way) * (1.0 - math.cos(0.5 * span * _SHARES[1]))
        hulls = shapely.convex_hull(shapely.linestrings(points.real, points.imag))
        beyond = self._rounding + sagitta + HEADING_ERROR * way
        return BodySweep(np.asarray(hulls), beyond, centres, self.lever + way, travel)

    def at(self, position: complex, heading: float) -> shapely.Polygon:
        if self.is_round:
            return shapely.Point(position.real, position.imag).buffer(self.radius)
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
