"""Worlds of drones on uneven ground."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from small_world import small_world

ORIGIN = {"latitude_deg": 47.0, "longitude_deg": 8.5, "altitude_m": 420.0}
COPTER = {"kind": "multirotor", "like": "copter_450", "speed_m_s": 6, "tracking_m": 1.2}


def grid(height: Callable[[float, float], float], bounds: list[list[float]], cell: float = 10.0) -> dict[str, Any]:
    """Return the key ``terrain`` for a function of x and y. The sides of `bounds` are multiples of `cell`."""
    (west, south), (east, north) = bounds
    xs = [west + cell * column for column in range(round((east - west) / cell) + 1)]
    ys = [south + cell * row for row in range(round((north - south) / cell) + 1)]
    return {"south_west_m": [west, south], "cell_m": cell, "heights_m": [[height(x, y) for x in xs] for y in ys]}


def hilly_world(
    height: Callable[[float, float], float], bounds: list[list[float]], *starts: list[float], **changes: Any
) -> dict[str, Any]:
    """Return a world with one `COPTER` at each start."""
    site = {
        "bounds_m": bounds,
        "origin": ORIGIN,
        "terrain": grid(height, bounds),
        "altitude_m": [2, 40],
        "radio": {"range_m": 400},
        "control": {"rate_hz": 10, "margin_m": 2},
        "vehicles": {"copter": COPTER},
        "robots": [{"name": f"drone_{n}", "vehicle": "copter", "position_m": at} for n, at in enumerate(starts, 1)],
        "expect": {"contacts": 0, "inside_fence": True},
        "duration_s": 100,
    }
    return small_world(**site | changes)
