"""Positions that every ordered geofence must contain."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.scenario import Scenario


def goals_and_sites(scenario: Scenario) -> tuple[Array, Array]:
    """Return the mission goals, (g, 2) m, and the positions of patrol points, docks and the base, (s, 2) m."""
    mission = scenario.mission
    goals = [*([] if mission.goal_m is None else [mission.goal_m]), *mission.goals_m.values()]
    base = [each.position_m for each in scenario.robots if each.name == mission.base and each.position_m is not None]
    if scenario.control.starts == "anywhere":  # the base is not where the file says
        base = []
    sites = [*mission.points_m, *(dock.position_m for dock in scenario.docks), *base]
    return _points(goals), _points(sites)


def _points(places: Sequence[Sequence[float]]) -> Array:
    return np.array([place[:2] for place in places], dtype=float).reshape(-1, 2)
