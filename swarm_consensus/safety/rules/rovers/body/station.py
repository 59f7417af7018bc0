"""The mapped surface at which a rover docks, which is all that it may touch in an approach corridor."""

from __future__ import annotations

import cmath
import math
from typing import Final

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.obstacles import Decomposition
from swarm_consensus.safety.rules.rovers.body.shape import HEADING_ERROR, NOISE, STEERING, BodyShape, BodySweep
from swarm_consensus.safety.settings.corridor import MOUTH, ApproachCorridor, overrun
from swarm_consensus.safety.vehicle import VehicleModel

_COARSE: Final = 0.03  # m that the seen floor loses to the spacing of the beams, and to simplification
_ALONG: Final = 0.9  # cosine of the largest angle between a corridor and a rover that leaves it
_GENTLE: Final = 0.5  # share of its speed with which such a rover's rim may turn
_GRAIN: Final = 0.005  # m, to which the lack of a margin is measured


def free_margin(vehicle: VehicleModel, shape: BodyShape) -> float:
    """Return the distance from a wall at which a rover can creep past it, m."""
    return shape.margin + max([NOISE, *[each.error + _COARSE for each in vehicle.scanners]])


class StationSurface:
    """The obstacles of a map, or its geofence, that are too near a docked rover for its usual margins.

    Attributes
    ----------
    sources
        Their indices in the map.
    gap
        Their distance from the docked footprint, m.
    safe_gap
        The least `gap` at which the body keeps its usual margin, and so cannot touch them, m.
    margin
        The distance that the body keeps from them, m. It is negative if the body may touch them.
    apron
        The space about them that no scan can show to be free.
    """

    def __init__(
        self, corridor: ApproachCorridor, vehicle: VehicleModel, shape: BodyShape, site: Decomposition
    ) -> None:
        error = max([0.0, *[each.error for each in vehicle.scanners]])
        docked = BodyShape(vehicle, covers_scanners=False).at(complex(corridor.x, corridor.y), corridor.docked_heading)
        enlarged = shape.radius - vehicle.radius
        needed = enlarged + free_margin(vehicle, shape) + STEERING
        self.sources = {site.sources[piece] for piece in site.tree.query(docked, "dwithin", needed).tolist()}
        ends = shapely.LineString([corridor.point(-corridor.length), corridor.point(0.0)])
        near = site.tree.query(ends, "dwithin", 2.0 * (shape.radius + MOUTH) + needed).tolist()
        self._pieces = [site.pieces[each] for each in near if site.sources[each] in self.sources]  # convex
        self._surface = shapely.union_all(self._pieces)
        self._corridor = corridor
        self._shape = shape
        self._tolerance = vehicle.uncertainty + error  # m, of a return from the surface
        self.gap = float(docked.distance(self._surface)) if self.sources else math.inf
        self.safe_gap = shape.margin + NOISE + overrun(vehicle) + enlarged
        self.margin = min(shape.margin + NOISE, self.gap - overrun(vehicle) - enlarged)
        self.apron = self._surface.buffer(self._tolerance + error + _COARSE)
        shapely.prepare(self._surface)

    def is_near(self, hull: shapely.Geometry, beyond: float) -> bool:
        """Return whether a body within a distance of a convex `hull`, m, lacks its `margin`."""
        margin = self.margin + beyond
        if margin < 0.0:
            return bool(self._surface.intersects(hull.buffer(margin)))
        return bool(shapely.dwithin(self._surface, hull, margin))

    def lack(self, body: shapely.Polygon) -> float:
        """Return by how much a body lacks its `margin`, rounded down, m; 0 if it does not."""
        lack = 0.0
        while self.is_near(body, -lack - _GRAIN):  # at the latest, nothing is left of the body
            lack += _GRAIN
        return lack

    def explains(self, returns: NDArray[np.complex128]) -> NDArray[np.bool_]:
        """Return which returns of a scan, m, may be from the surface."""
        return np.asarray(shapely.dwithin(self._surface, shapely.points(returns.real, returns.imag), self._tolerance))

    def is_left_by(self, heading: float, speed: float, yaw_rate: float) -> bool:
        """Return whether a command, m/s and rad/s, takes a rover with a `heading`, rad, straight towards the exit."""
        outwards = -speed * math.cos(heading - self._corridor.heading)
        return outwards > _ALONG * abs(speed) and abs(yaw_rate) * self._shape.lever <= _GENTLE * outwards

    def recedes(self, sweep: BodySweep, pose: tuple[complex, float], speed: float, yaw_rate: float) -> bool:
        """Return whether a command moves every point of the body away from each piece that its `sweep` may reach."""
        position, heading = pose
        lines = shapely.shortest_line(self._pieces, shapely.Point(position.real, position.imag))
        offsets = position - shapely.get_coordinates(lines)[::2] @ np.array((1.0, 1.0j))
        offsets = offsets[np.abs(offsets) <= sweep.reach + sweep.beyond + max(self.margin, 0.0)]
        doubt = abs(yaw_rate) * self._shape.lever + HEADING_ERROR * abs(speed)  # m/s, beside the centre's velocity
        return bool((speed * (offsets * cmath.rect(1.0, -heading)).real > doubt * np.abs(offsets)).all())
