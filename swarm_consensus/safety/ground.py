"""The altitude of the ground, which is 0 unless the world has terrain."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from swarm_consensus.safety.settings.terrain import Terrain


def ground_at(terrain: Terrain | None, x: float, y: float) -> float:
    """Return the altitude of the ground at a point, m."""
    return 0.0 if terrain is None else terrain.height(x, y)
