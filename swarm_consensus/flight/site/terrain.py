"""The terrain of a world, and the ground on which its obstacles stand."""

from __future__ import annotations

import math

from msgspec.structs import replace

from swarm_consensus.safety.settings.terrain import Terrain
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.world import Obstacle, top_of


def terrain_in(scenario: Scenario) -> Terrain | None:
    """Return the key ``terrain`` as the robots know it; None if it is not given."""
    grid = scenario.terrain
    if grid is None:
        return None
    assert not isinstance(grid, str), "reading a world replaces the file by its grid"
    rows = tuple(map(tuple, grid.heights_m))
    return Terrain(*grid.south_west_m, grid.cell_m, rows, grid.error_m, *scenario.altitude_m)


def is_overflown(obstacle: Obstacle) -> bool:
    """Return whether drones know an obstacle, and may fly over it."""
    return obstacle.known and math.isfinite(top_of(obstacle))


def relief_under(terrain: Terrain, obstacle: Obstacle) -> tuple[float, float]:
    """Return the lowest and the highest altitude of the grid in an obstacle's bounding box, m."""
    xs, ys = ([corner[axis] for corner in obstacle.polygon_m if corner[1:]] or [0.0] for axis in (0, 1))
    return terrain.relief(min(xs), min(ys), max(xs), max(ys))


def with_bases(scenario: Scenario, terrain: Terrain) -> Scenario:
    """Give the obstacles that drones may fly over their default ``base_m``: the highest ground under them."""

    def based(obstacle: Obstacle) -> Obstacle:
        if obstacle.base_m is not None or not is_overflown(obstacle):
            return obstacle
        return replace(obstacle, base_m=math.ceil(100.0 * (relief_under(terrain, obstacle)[1] + terrain.error)) / 100.0)

    return replace(scenario, obstacles=list(map(based, scenario.obstacles)))
