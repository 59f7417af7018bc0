"""A small world with operators and one zone of each kind."""

from __future__ import annotations

from typing import Any

HOSTILE = '<img src=x onerror="alert(1)"> $\\x$ a/b?%2F é'


def zone(name: str, west: float, south: float, east: float, north: float, **rules: Any) -> dict[str, Any]:
    return {"name": name, "polygon_m": [[west, south], [east, south], [east, north], [west, north]], **rules}


def zoned_world(*commands: dict[str, Any], **keys: Any) -> dict[str, Any]:
    """Rover a stands in the room, b wants to go there, and c stands aside."""
    starts = {"a": [1, 1], "b": [6, 3], "c": [9, 1]}
    return {
        "file_version": 1,
        "name": "zoned",
        "bounds_m": [[0, 0], [12, 8]],
        "radio": {"range_m": 30},
        "control": {"rate_hz": 10},
        "robots": [{"name": name, "vehicle": "rover", "position_m": at} for name, at in starts.items()],
        "zones": [
            zone("room", 0, 0, 4, 4, capacity=1),
            zone("aisle_4", 0, 6, 6, 8, speed_m_s=0.3, direction_rad=0),
            zone("gate", 10, 3, 10.2, 4.5, door=True),
            zone(HOSTILE, 7, 6, 12, 8, speed_share=0.5),
        ],
        "mission": {"behaviour": "go_to", "goals_m": starts | {"b": [3.3, 3.3]}},
        "agreement": {},
        "security": {"seal": "none"},
        "operators": [{"name": "ada", "role": "administrator"}, {"name": "guest", "role": "viewer"}],
        "commands": [{"operator": "ada", "heard_by": list(starts)} | each for each in commands],
        "duration_s": 120,
    } | keys
