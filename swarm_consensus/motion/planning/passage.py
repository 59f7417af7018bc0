"""The clearances, passages and padding of a rectangular rover, from its configuration (`straight_passages`)."""

from __future__ import annotations

import math
from functools import lru_cache

import shapely

from swarm_consensus.motion.planning.free_space import walls_of
from swarm_consensus.motion.planning.straight_passages import Clearances, StraightPassages, passages_among
from swarm_consensus.motion.planning.wall_distances import passage_width, scan_margin
from swarm_consensus.safety.clearances import turning_clearance
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.obstacles import Prism, convex_pieces
from swarm_consensus.safety.rules import uses_passages
from swarm_consensus.safety.rules.rovers.body.shape import STEERING, BodyShape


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


def padding_walls(config: SafetyConfig, radius: float) -> tuple[Prism, ...]:
    """Return the walls that keep a path of this clearance, m, from where a rectangular rover cannot follow it."""
    return _padding(passages_of(config), radius)


@lru_cache(maxsize=16)
def _padding(passages: StraightPassages, radius: float) -> tuple[Prism, ...]:
    # the buffer closes the cracks that rounding leaves between the padding and the walls
    shapes = shapely.get_parts(passages.padding(radius).buffer(1e-4, join_style="bevel"))
    parts = [part for shape in shapes for part in (convex_pieces(shape) if shape.interiors else [shape])]
    return tuple([Prism(shapely.get_coordinates(part)[:-1], math.inf) for part in parts if part.area])
