"""Measures how near the drones come to uneven ground in flight."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any

import numpy as np

from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.safety.terrain import Terrain
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.terrain import levelled
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array


class TerrainJudge(Judge):
    """A drone is in flight from reaching the least height until it begins to land or fails."""

    def __init__(self, terrain: Terrain, robots: Sequence[PlacedRobot]) -> None:
        self._terrain = terrain
        self._may_fly = np.zeros(len(robots), dtype=bool)
        self._flies = np.zeros(len(robots), dtype=bool)
        self._least = math.inf  # m

    def look(self, record: TickRecord) -> None:
        self._may_fly = record.alive.copy()
        self._may_fly[sorted(record.may_land)] = False

    def observe(self, path: Array, time: float) -> None:
        heights = levelled(self._terrain, path)[..., 2].min(axis=0)
        self._flies = self._may_fly & (self._flies | (heights >= self._terrain.clearance))
        self._least = min(self._least, float(heights[self._flies].min(initial=math.inf)))

    def metrics(self) -> dict[str, Any]:
        return {"above_ground_min_m": round(self._least, 3) if math.isfinite(self._least) else None}
