"""Sites of any size: a warehouse with a zone and a place in each aisle, and a building with a place in each room."""

from __future__ import annotations

import json
import math
from pathlib import Path
from typing import Any

import yaml

_AISLE, _RACK, _LONG, _END = 2.0, 1.0, 12.0, 3.0  # m: two widths, the racks' length, and the space at their ends
_ROOM, _DOOR = 4.0, 1.4  # m


def _box(west: float, south: float, east: float, north: float) -> list[list[float]]:
    return [[west, south], [east, south], [east, north], [west, north]]


def _saved(folder: Path, **keys: Any) -> Path:
    world = {
        "file_version": 1,
        "name": "site",
        "radio": {"range_m": 1000},
        "robots": [{"name": "cart", "vehicle": "rover", "position_m": [1, 1]}],
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "duration_s": 60,
    }
    (folder / "site.yaml").write_text(json.dumps(world | keys))
    return folder / "site.yaml"


def warehouse(folder: Path, aisles: int, rule: str = "", **place: Any) -> Path:
    """Write a world file. `rule` is the key of each aisle's zone, if it has one, and `place` has the places' keys."""
    west, east, souths = _END, _END + _LONG, [(_AISLE + _RACK) * aisle for aisle in range(aisles)]
    zones = []
    for aisle, south in enumerate(souths if rule else []):
        value = {"direction_rad": math.pi * (aisle % 2), "speed_m_s": 0.1 + 0.002 * aisle, "capacity": 1, "door": True}
        polygon = _box(west, south, west + 0.2 if rule == "door" else east, south + _AISLE)
        zones.append({"name": f"aisle_{aisle}", "polygon_m": polygon, rule: value[rule]})
    return _saved(
        folder,
        bounds_m=[[0, 0], [east + _END, souths[-1] + _AISLE]],
        obstacles=[{"polygon_m": _box(west, south - _RACK, east, south)} for south in souths[1:]],
        zones=zones,
        places=[{"name": f"shelf_{n}", "at_m": [9, south + 1], **place} for n, south in enumerate(souths)],
    )


def building(folder: Path, rooms: int) -> Path:
    """Write a square of rooms in Open-RMF's format, with an opening in each inner wall, and a world file for it."""
    side = math.isqrt(rooms)
    size, post = side * _ROOM, 0.5 * (_ROOM - _DOOR)
    vertices: list[list[Any]] = [[x, y, 0, ""] for x, y in _box(0, 0, size, size)]
    walls = []
    for row in range(side):
        for column in range(side):
            x, y = column * _ROOM, row * _ROOM
            vertices.append([x + 0.5 * _ROOM, y + 0.5 * _ROOM, 0, f"room_{row}_{column}"])
            for u, v in [(post, 0), (-post, 0), (0, post), (0, -post)] if row and column else []:
                walls.append([len(vertices), len(vertices) + 1, {}])
                vertices += [[x, y, 0, ""], [x + u, y + v, 0, ""]]
    level = {"vertices": vertices, "walls": walls, "floors": [{"vertices": [0, 1, 2, 3]}]}
    content = {"coordinate_system": "cartesian_meters", "levels": {"L1": level}}
    (folder / "site.building.yaml").write_text(yaml.safe_dump(content, default_flow_style=None))
    return _saved(folder, map="site.building.yaml")
