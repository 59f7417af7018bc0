"""The room that a robot needs between walls, and the walls among which it plans, for planners and checks.

Both treat a robot as a disc. `passage` has the exceptions for a rectangular rover, and is imported only for one.
"""

from __future__ import annotations

from functools import lru_cache
from importlib import import_module
from types import ModuleType

import numpy as np
import shapely

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.obstacles import Prism, convex_pieces
from swarm_consensus.safety.rules import uses_passages, wall_clearance
from swarm_consensus.utilities.arrays import Array


def scan_margin(config: SafetyConfig) -> float:
    """Return how much nearer than its true surface a wall appears in the outline of free space, m.

    A wall at the range r leaves (r - e)(1 - g) free (`safety.rules.scans.view`), and that must be the `wall_clearance`.
    """
    clearance = wall_clearance(config)
    margin = 0.0
    for scanner in config.vehicle.scanners:
        slit = 0.0 if scanner.wide_beams else min(scanner.field_of_view / scanner.beams, 0.5)
        margin = max(margin, scanner.error + clearance * slit / (1.0 - slit))
    return margin


def passage_width(config: SafetyConfig) -> float:
    """Return the least distance between two solid walls that the robot passes, m."""
    return 2.0 * (wall_clearance(config) + scan_margin(config))


def turning_distance(config: SafetyConfig) -> float:
    """Return the distance from solid walls at which the robot can turn, m."""
    if not uses_passages(config):
        return 0.5 * passage_width(config)
    return float(_passage_module().clearances(config).turning)


def passage_bands(config: SafetyConfig) -> list[shapely.Polygon]:
    """Return the regions in which the robot can drive straight ahead, but not turn."""
    return list(_passage_module().passages_of(config).bands) if uses_passages(config) else []


def padding(config: SafetyConfig, radius: float) -> tuple[Prism, ...]:
    """Return the walls that keep a path of this clearance, m, from where the robot cannot follow it."""
    return tuple(_passage_module().padding_walls(config, radius)) if uses_passages(config) else ()


def _passage_module() -> ModuleType:
    return import_module("swarm_consensus.motion.planning.passage")


def planning_walls(config: SafetyConfig) -> tuple[Prism, ...]:
    """Return the known obstacles, a copy grown by the `scan_margin` of each in the scan plane, and the `padding`."""
    margin = scan_margin(config)
    seen = [wall for wall in config.walls if margin and wall.height >= config.vehicle.height]
    grown = [Prism(part, wall.height) for wall in seen for part in _grown(wall.polygon.astype(float).tobytes(), margin)]
    return (*config.obstacles, *grown, *padding(config, wall_clearance(config)))


@lru_cache(maxsize=2**14)
def _grown(corners: bytes, margin: float) -> list[Array]:
    shape = shapely.Polygon(np.frombuffer(corners).reshape(-1, 2)).buffer(margin, quad_segs=2)
    parts = convex_pieces(shape) if shape.interiors else [shape]  # a prism has no holes
    return [shapely.get_coordinates(part)[:-1] for part in parts]
