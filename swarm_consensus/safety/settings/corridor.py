"""The approach corridor of a station."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Final

from swarm_consensus.safety.vehicle import VehicleModel

HALF_WIDTH: Final = 0.12  # m
MOUTH: Final = 0.2  # m, by which a corridor's rectangle extends behind the entrance
_OVERRUN: Final = 0.02  # m, by which a corridor extends beyond the pose, besides the localisation error


@dataclass(frozen=True, slots=True)
class ApproachCorridor:
    """The straight way of `length`, m, that ends at (x, y), m, in the direction `heading`, rad."""

    x: float
    y: float
    heading: float
    length: float
    backwards: bool = False  # the rover reverses in

    @property
    def docked_heading(self) -> float:
        """The direction that the rover faces, rad."""
        return self.heading + math.pi if self.backwards else self.heading

    def coordinates(self, x: float, y: float) -> tuple[float, float]:
        """Return how far a point is beyond the end, and to the left of the centre line, m."""
        cosine, sine = math.cos(self.heading), math.sin(self.heading)
        return (x - self.x) * cosine + (y - self.y) * sine, (y - self.y) * cosine - (x - self.x) * sine

    def point(self, ahead: float) -> tuple[float, float]:
        """Return the point of the centre line at a distance beyond the end, m."""
        return self.x + ahead * math.cos(self.heading), self.y + ahead * math.sin(self.heading)


def overrun(vehicle: VehicleModel) -> float:
    """Return how far beyond a docked pose a rover may go, m. A docking controller needs that to correct its errors."""
    return _OVERRUN + vehicle.localisation[0]
