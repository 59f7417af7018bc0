"""A world as a dictionary, as a user of the Python API writes it."""

from __future__ import annotations

from typing import Any


def small_world(**changes: Any) -> dict[str, Any]:
    """Return an empty site with a rover that faces east and a multirotor 4 m north of it, whose mission is to meet."""
    return {
        "file_version": 1,
        "name": "small",
        "bounds_m": [[-10, -10], [10, 10]],
        "radio": {"range_m": 15, "loss": 0.1},
        "robots": [
            {"name": "rover", "vehicle": "rover", "position_m": [0, -2]},
            {"name": "drone", "vehicle": "multirotor", "position_m": [0, 2, 1.5]},
        ],
        "mission": {"behaviour": "rendezvous"},
        "expect": {"contacts": 0},
        "duration_s": 2,
    } | changes
