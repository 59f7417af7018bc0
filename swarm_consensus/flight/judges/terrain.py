"""Measures the least and the greatest height of the drones above uneven ground in flight."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any

import numpy as np

from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.safety.settings.terrain import Terrain
from swarm_consensus.scenario.ground import levelled
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array


class TerrainJudge(Judge):
    """A drone is in flight from reaching the least height until it begins to land or fails."""

    def __init__(self, terrain: Terrain, robots: Sequence[PlacedRobot]) -> None:
        self._terrain = terrain
        self._is_alive = np.zeros(len(robots), dtype=bool)
        self._may_fly = np.zeros(len(robots), dtype=bool)
        self._flies = np.zeros(len(robots), dtype=bool)
        self._least = math.inf  # m
        self._greatest = -math.inf

    def look(self, record: TickRecord) -> None:
        self._is_alive, self._may_fly = record.alive.copy(), record.alive.copy()
        self._may_fly[sorted(record.may_land)] = False

    def observe(self, path: Array, time: float) -> None:
        heights = levelled(self._terrain, path)[..., 2]
        self._flies = self._may_fly & (self._flies | (heights.min(axis=0) >= self._terrain.clearance))
        self._least = min(self._least, float(heights[:, self._flies].min(initial=math.inf)))
        self._greatest = max(self._greatest, float(heights[:, self._is_alive].max(initial=-math.inf)))

    def metrics(self) -> dict[str, Any]:
        heights = {"above_ground_min_m": self._least, "above_ground_max_m": self._greatest}
        return {name: round(height, 3) if math.isfinite(height) else None for name, height in heights.items()}
