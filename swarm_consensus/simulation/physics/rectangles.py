"""The outlines of rectangular robots in the kinematic world, between the ends of a control period."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence

import shapely

from swarm_consensus.safety.rules.rovers.body.shape import outline_at
from swarm_consensus.simulation.physics.point_bodies import PointBody


class RectangleOutlines:
    """`footprints` has the length and width of each rectangular robot, m, by robot index."""

    def __init__(self, footprints: Mapping[int, tuple[float, float]]) -> None:
        self._footprints = footprints
        self._headings: dict[int, float] = {}  # rad, at the start of the period

    def begin(self, bodies: Sequence[PointBody]) -> None:
        """Note the headings at the start of a period."""
        self._headings = {robot: bodies[robot].heading for robot in self._footprints}

    def outline(self, robot: int, position: complex, heading: float, done: int, steps: int) -> shapely.Polygon:
        """Return a robot from above, after `done` of the `steps` of a period that ends with a `heading`, rad."""
        first = self._headings[robot]
        turn = math.remainder(heading - first, math.tau)
        return outline_at(self._footprints[robot], position, first + turn * done / steps)
