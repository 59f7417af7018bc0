"""The constraint that keeps a drone between its floor and its ceiling (S15).

Let B be the bounding box of the drone's segment in the plane, grown by the body's size, its error bounds and the travel
on one command. The *floor* is the highest ground over B, plus the least height and the vertical error bounds. The
*ceiling* is the lowest ground over B, plus the greatest height, less those bounds. At a cliff the floor has priority.

- While the whole segment is between them, the setpoint stays there. It then stays in a convex set that is neither too
  low nor too high, and so does the segment (`trail`).
- Otherwise the setpoint moves only vertically. It may not sink while a part of the segment is below the floor, nor
  climb while one is above the ceiling.

A drone that lands moves only vertically.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.settings.terrain import Terrain
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.vehicle import VehicleModel

SPARE: Final = 0.5  # m from the floor or the ceiling, at which a drone can move without being stopped by it
_FLOOR: Final = Limit("floor")
_CEILING: Final = Limit("ceiling")


class HeightLimits:
    """The constraint of one drone, whose speed limit is `speed`, m/s, and whose tick lasts `period`, s.

    `lands` is true while the drone may descend to the ground.
    """

    def __init__(self, terrain: Terrain, vehicle: VehicleModel, speed: float, period: float) -> None:
        self._terrain = terrain
        self._beside: float = vehicle.radius + vehicle.reach + vehicle.localisation[0]
        self._beside += speed * (period + vehicle.silence)
        self._above: float = terrain.error + terrain.clearance + vehicle.headroom
        self._below: float = terrain.ceiling - vehicle.headroom
        self._wider = 0.0  # m, of errors beyond the world file's bounds
        self._higher = 0.0
        self.lands = False

    def widen(self, horizontal: float, vertical: float) -> None:
        """Allow for errors beyond the bounds of the world file, m."""
        self._wider = horizontal
        self._higher = vertical

    def limits(self, x: float, y: float, u: float, v: float) -> tuple[float, float]:
        """Return the floor of a segment between two points in the plane, and the ceiling that the ground sets; m."""
        beside = self._beside + self._wider
        low, high = self._terrain.relief(min(x, u) - beside, min(y, v) - beside, max(x, u) + beside, max(y, v) + beside)
        return high + self._above + self._higher, low + self._below - self._higher

    def band(self, x: float, y: float, u: float, v: float) -> tuple[float, float]:
        """Return `limits`, with a ceiling that leaves room to move above the floor."""
        floor, ceiling = self.limits(x, y, u, v)
        return floor, max(ceiling, floor + 2.0 * SPARE)

    def nearest(self, x: float, y: float, altitude: float) -> float:
        """Return the nearest altitude at which a start or a goal at a point may be, m."""
        floor, ceiling = self.band(x, y, x, y)
        return max(min(altitude, ceiling - SPARE), floor + SPARE)

    def keep(self, into: Constraints, own: RobotPlace, gain: float) -> None:
        """Add the constraint for the segment `own`. `gain` is the share of the slack that may be used per second."""
        floor, ceiling = self.band(own.x, own.y, own.u, own.v)
        is_low, is_high = self.lands or min(own.z, own.w) < floor, max(own.z, own.w) > ceiling
        if is_low or is_high:
            into.add_stop(_FLOOR if is_low else _CEILING)
        if not self.lands:
            into.add(0.0, 0.0, -1.0, 0.0, 0.0 if is_low else gain * (own.z - floor), _FLOOR)
        if ceiling < math.inf:
            into.add(0.0, 0.0, 1.0, 0.0, 0.0 if is_high else gain * (ceiling - own.z), _CEILING)
