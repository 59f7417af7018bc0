"""Worlds with scanners, unknown obstacles and pedestrians, as a user writes them."""

from __future__ import annotations

from typing import Any

import yaml

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.loading import parse

EXACT = {"position_std_m": 0, "velocity_std_m_s": 0, "heading_std_rad": 0}


def box(west: float, south: float, east: float, north: float, **more: Any) -> dict[str, Any]:
    return {"polygon_m": [[west, south], [east, south], [east, north], [west, north]], **more}


def site(scanner: Any = None, robot: dict[str, Any] | None = None, **changes: Any) -> dict[str, Any]:
    """Return a world in which the Jackal `a` drives east from the origin, with a `scanner` unless that is None."""
    return {
        "file_version": 1,
        "name": "site",
        "bounds_m": [[-20, -20], [20, 20]],
        "radio": {"range_m": 30},
        "vehicles": {"mine": {"kind": "rover", "like": "jackal", "scanner": scanner}},
        "robots": [{"name": "a", "vehicle": "mine", "position_m": [0, 0]} | (robot or {})],
        "mission": {"behaviour": "go_to", "goal_m": [6, 0]},
        "expect": {"contacts": 0},
        "duration_s": 4,
    } | changes


def parsed(world: dict[str, Any]) -> Scenario:
    return parse(yaml.safe_dump(world), "w")
