"""A world's access points, and the places that they cover."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.network.access_points import AccessPoints
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import blocking
from swarm_consensus.utilities.arrays import Array

HEIGHT = 0.3  # m, of an access point or a place without one; no wall is overlooked from there


def access_points_of(scenario: Scenario) -> AccessPoints | None:
    return radios_at(scenario, scenario.radio.access_points_m) if scenario.radio.access_points_m else None


def radios_at(scenario: Scenario, points: Sequence[Sequence[float]]) -> AccessPoints:
    """Return the world's radio at some points, m."""
    radio = scenario.radio
    walls = tuple((wall.polygon, wall.height) for wall in blocking(scenario))
    return AccessPoints(_spatial(points), radio.range_m, walls, radio.attenuation)


def are_covered(access_points: AccessPoints, places: Sequence[Sequence[float]]) -> NDArray[np.bool_]:
    """Return which points of a world file, m, reach an access point."""
    return access_points.cover(_spatial(places))


def _spatial(points: Sequence[Sequence[float]]) -> Array:
    return np.array([[*point, HEIGHT][:3] for point in points], dtype=float).reshape(-1, 3)
