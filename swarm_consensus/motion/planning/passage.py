"""The width that a robot needs between walls, from the safety filter's clearance, for planners and checks."""

from __future__ import annotations

import math
from functools import lru_cache

import numpy as np
import shapely

from swarm_consensus.motion.planning.free_space import walls_of
from swarm_consensus.motion.planning.straight_passages import Clearances, StraightPassages, passages_among
from swarm_consensus.safety.clearances import turning_clearance
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.obstacles import Prism, convex_pieces
from swarm_consensus.safety.rules import wall_clearance
from swarm_consensus.safety.rules.rovers.body.shape import STEERING, BodyShape
from swarm_consensus.safety.rules.rovers.clearances import uses_passages
from swarm_consensus.utilities.arrays import Array


def scan_margin(config: SafetyConfig) -> float:
    """Return how much nearer than its true surface a wall appears in the outline of free space, m.

    A wall at the range r leaves (r - e)(1 - g) free (`safety.rules.scans.view`), and that must be the `wall_clearance`.
    """
    clearance, margin = wall_clearance(config), 0.0
    for scanner in config.vehicle.scanners:
        slit = 0.0 if scanner.wide_beams else min(scanner.field_of_view / scanner.beams, 0.5)
        margin = max(margin, scanner.error + clearance * slit / (1.0 - slit))
    return margin


def passage_width(config: SafetyConfig) -> float:
    """Return the least distance between two solid walls that the robot passes, m."""
    return 2.0 * (wall_clearance(config) + scan_margin(config))


def clearances(config: SafetyConfig) -> Clearances:
    """Return the distances that a robot needs from solid walls. They differ only for a rectangular rover."""
    beside = 0.5 * passage_width(config)
    if not uses_passages(config):
        return Clearances(beside, beside, beside)
    shape = BodyShape(config.vehicle)
    margin = beside - shape.half_width
    turning = max(turning_clearance(config) + scan_margin(config), shape.radius + margin) + 0.25 * STEERING
    return Clearances(beside, shape.half_length + margin, turning)


def passages_of(config: SafetyConfig) -> StraightPassages:
    """Return the mapped passages of a robot that `uses_passages`."""
    walls = walls_of([wall.polygon for wall in config.obstacles], config.fence)
    return passages_among(walls, shapely.Polygon(config.fence), clearances(config))


def padding(config: SafetyConfig, radius: float) -> tuple[Prism, ...]:
    """Return the walls that keep a path of this clearance, m, from where a rectangular rover cannot follow it."""
    return _padding(passages_of(config), radius) if uses_passages(config) else ()


@lru_cache(maxsize=16)
def _padding(passages: StraightPassages, radius: float) -> tuple[Prism, ...]:
    # the buffer closes the cracks that rounding leaves between the padding and the walls
    shapes = shapely.get_parts(passages.padding(radius).buffer(1e-4, join_style="bevel"))
    parts = [part for shape in shapes for part in (convex_pieces(shape) if shape.interiors else [shape])]
    return tuple([Prism(shapely.get_coordinates(part)[:-1], math.inf) for part in parts if part.area])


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
