"""Worlds for tests of ``control.separation: scanner``."""

from __future__ import annotations

from typing import Any

JACKAL = {"kind": "rover", "like": "jackal", "localisation_m": [0.05, 0], "speed_m_s": 0.85, "scanner": {"range_m": 6}}
SILENT = {"range_m": 40, "loss": 1.0}


def scanning(
    starts: list[list[float]], goals: list[list[float]] = (), control: Any = None, **keys: Any
) -> dict[str, Any]:
    """Return a hall of 20 by 10 m with Jackals r0, r1 and so on. Those without a goal stay."""
    ends = [*goals, *starts[len(goals) :]]
    return {
        "file_version": 1,
        "name": "scanning",
        "bounds_m": [[-10, -5], [10, 5]],
        "vehicles": {"cart": JACKAL},
        "robots": [{"name": f"r{i}", "vehicle": "cart", "position_m": start} for i, start in enumerate(starts)],
        "radio": {"range_m": 40},
        "control": {"rate_hz": 10, "separation": "scanner", "absent_after_s": 0.5} | (control or {}),
        "mission": {"behaviour": "go_to", "goals_m": {f"r{i}": end for i, end in enumerate(ends)}},
        "expect": {"contacts": 0},
        "duration_s": 90,
    } | keys
