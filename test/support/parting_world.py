"""A small world with operators in which rovers leave radio range."""

from __future__ import annotations

from typing import Any

STARTS = {"a": [1.0, 0.0], "b": [-1.0, 0.0], "c": [0.0, 1.2]}
FAR = {"a": [6.5, 0.0], "b": [-6.5, 0.0]}  # two radio ranges from the others


def parting_world(leavers: str = "a", *orders: dict[str, Any], **changes: Any) -> dict[str, Any]:
    """Return three rovers, of which the `leavers` go to `FAR`. Only c receives the scripted `orders` of ada."""
    return {
        "file_version": 1,
        "name": "parting",
        "bounds_m": [[-9, -5], [9, 5]],
        "radio": {"range_m": 3},
        "control": {"rate_hz": 10, "apart_s": 26},
        "robots": [{"name": name, "vehicle": "rover", "position_m": place} for name, place in STARTS.items()],
        "mission": {"behaviour": "go_to", "goals_m": STARTS | {name: FAR[name] for name in leavers}},
        "agreement": {},
        "security": {"seal": "none"},
        "operators": [{"name": "ada", "role": "administrator"}, {"name": "bob", "role": "operator"}],
        "commands": [{"operator": "ada", "heard_by": ["c"]} | each for each in orders],
        "duration_s": 600,
    } | changes
