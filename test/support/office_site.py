"""A small site whose log is on a computer without a body."""

from __future__ import annotations

from typing import Any


def office_site(**changes: Any) -> dict[str, Any]:
    """Return a world of two rovers and the computer `office`. Changes of a section are merged into it."""
    world: dict[str, Any] = {
        "file_version": 1,
        "name": "wired",
        "bounds_m": [[-4, -4], [8, 4]],
        "vehicles": {"cart": {"kind": "rover", "like": "rover", "tracking_m": 0.1}},
        "radio": {"range_m": 12, "loss": 0.05, "access_points_m": [[0, 0]]},
        "control": {"rate_hz": 10},
        "robots": [
            {"name": "cart_1", "vehicle": "cart", "position_m": [-2, 1.5]},
            {"name": "cart_2", "vehicle": "cart", "position_m": [-2, -1.5]},
        ],
        "mission": {"behaviour": "tasks"},
        "agreement": {"computers": ["office"]},
        "expect": {"contacts": 0, "one_log": True},
        "duration_s": 60,
    }
    return world | {
        key: world[key] | value if isinstance(world.get(key), dict) else value for key, value in changes.items()
    }


def delivery(name: str, source: list[float], target: list[float], at_s: float = 0.0) -> dict[str, Any]:
    stops = [{"at_m": source, "action": "load"}, {"at_m": target, "action": "unload"}]
    return {"name": name, "at_s": at_s, "stops": stops}
