"""Two rooms with a door between them, a slow zone and four stations. Orders cross the door in both directions."""

from __future__ import annotations

import math
from typing import Any

STATIONS = {"west_1": (-1, 1.8), "west_2": (-1, -1.8), "east_1": (1, 1.8), "east_2": (1, -1.8)}  # side, and y in m
STARTS = {"r0": (-2.5, 0.0), "r1": (2.5, 1.0), "r2": (2.5, -1.0)}  # m
SPEED = 0.7  # m/s, of the vehicle
SLOW = 0.3  # m/s, in the zone
RADIUS = 0.22  # m
_EDGE = 5.5  # m, from the door to the stations' faces


def box(west: float, south: float, east: float, north: float) -> list[list[float]]:
    return [[west, south], [east, south], [east, north], [west, north]]


WALLS = [box(-0.1, 0.6, 0.1, 3.5), box(-0.1, -3.5, 0.1, -0.6)]
WALLS += [box(side * _EDGE, y - 0.4, side * 6.0, y + 0.4) for side, y in STATIONS.values()]
DOOR, SLOW_ZONE = box(-0.3, -0.6, 0.3, 0.6), box(2.5, -3.5, 3.5, 0.0)


def orders(count: int) -> list[dict[str, Any]]:
    ways = [("west_1", "east_1"), ("east_2", "west_2"), ("east_1", "west_1"), ("west_2", "east_2")]
    stops = [[{"place": start, "action": "load"}, {"place": end, "action": "unload"}] for start, end in ways]
    return [{"name": f"order_{number}", "stops": stops[number % 4]} for number in range(count)]


def nav2_site(count: int, size: int = 3, **keys: Any) -> dict[str, Any]:
    """Return the world with `count` orders and a fleet of a `size`."""
    pose = {"approach_m": 0.7, "within_m": 0.08, "controller": True}
    places = [
        {"name": name, "at_m": [side * (_EDGE - RADIUS - 0.15), y], "heading_rad": math.pi * (side < 0), **pose}
        for name, (side, y) in STATIONS.items()
    ]
    return (
        {
            "file_version": 1,
            "name": "two_rooms",
            "bounds_m": [[-6, -3.5], [6, 3.5]],
            "obstacles": [{"polygon_m": each} for each in WALLS],
            "places": places,
            "zones": [
                {"name": "door", "polygon_m": DOOR, "capacity": 1},
                {"name": "slow", "polygon_m": SLOW_ZONE, "speed_m_s": SLOW},
            ],
            "vehicles": {
                "cart": {
                    "kind": "rover",
                    "like": "turtlebot",
                    "radius_m": RADIUS,
                    "speed_m_s": SPEED,
                    "tracking_m": 0.12,
                }
                | {"braking_m_s2": 0.9}  # the preset's, which a real node assumes only up to the preset's speed
            },
            "robots": [{"name": name, "vehicle": "cart", "position_m": list(at)} for name, at in STARTS.items()][:size],
            "radio": {"range_m": 30},
            "control": {"rate_hz": 10},
            "agreement": {},
            "mission": {"behaviour": "tasks"},
            "tasks": orders(count),
            "expect": {"contacts": 0},
            "duration_s": 1800,
        }
        | keys
    )
