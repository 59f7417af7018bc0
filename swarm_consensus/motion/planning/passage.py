"""The width that a robot needs between walls, from the safety filter's clearance, for planners and checks."""

from __future__ import annotations

from functools import lru_cache

import numpy as np
import shapely

from swarm_consensus.arrays import Array
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.filter import wall_clearance
from swarm_consensus.safety.obstacles import Prism, convex_pieces


def scan_margin(config: SafetyConfig) -> float:
    """Return how much nearer than its true surface a wall appears in the outline of free space, m.

    A wall at the range r leaves (r - e)(1 - g) free (`safety.sensing.view`), and that must be the `wall_clearance`.
    """
    clearance, margin = wall_clearance(config), 0.0
    for scanner in config.vehicle.scanners:
        slit = 0.0 if scanner.wide_beams else min(scanner.field_of_view / scanner.beams, 0.5)
        margin = max(margin, scanner.error + clearance * slit / (1.0 - slit))
    return margin


def passage_width(config: SafetyConfig) -> float:
    """Return the least distance between two solid walls that the robot passes, m."""
    return 2.0 * (wall_clearance(config) + scan_margin(config))


def planning_walls(config: SafetyConfig) -> tuple[Prism, ...]:
    """Return the known obstacles, and a copy grown by the `scan_margin` of each one that reaches the scan plane."""
    margin = scan_margin(config)
    seen = [wall for wall in config.walls if margin and wall.height >= config.vehicle.height]
    grown = [Prism(part, wall.height) for wall in seen for part in _grown(wall.polygon.astype(float).tobytes(), margin)]
    return (*config.obstacles, *grown)


@lru_cache(maxsize=2**14)
def _grown(corners: bytes, margin: float) -> list[Array]:
    shape = shapely.Polygon(np.frombuffer(corners).reshape(-1, 2)).buffer(margin, quad_segs=2)
    parts = convex_pieces(shape) if shape.interiors else [shape]  # a prism has no holes
    return [shapely.get_coordinates(part)[:-1] for part in parts]
