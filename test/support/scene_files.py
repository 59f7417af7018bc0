"""Small SDF and URDF files, and worlds that use them."""

from __future__ import annotations

from pathlib import Path

import shapely

from swarm_consensus.run.experiment import parse_values
from swarm_consensus.scenario import Scenario

ARENA = Path(__file__).parents[2] / "examples" / "arena"
ROVER = {"name": "r", "vehicle": "turtlebot3", "position_m": [-9, -9]}
DRONE = {"name": "d", "vehicle": "crazyflie", "position_m": [-9, -9, 1]}


def box(x=1.0, y=1.0, z=1.0):
    return f"<box><size>{x} {y} {z}</size></box>"


def link(geometry=None, pose="", name="body"):
    return f"<link name='{name}'>{pose}<collision name='c'><geometry>{geometry or box()}</geometry></collision></link>"


def model(inner, pose="", name="thing"):
    return f"<model name='{name}'>{pose}{inner}</model>"


def at(x=0.0, y=0.0, z=0.0, roll=0.0, pitch=0.0, yaw=0.0, attributes=""):
    return f"<pose {attributes}>{x} {y} {z} {roll} {pitch} {yaw}</pose>"


def saved(path: Path, inner: str, world: bool = True) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    inner = f"<world name='w'>\n{inner}\n</world>" if world else inner
    path.write_text(f"<?xml version='1.0'?>\n<sdf version='1.9'>{inner}</sdf>\n")
    return path


def content_with(path: Path, robots=(ROVER,), map_keys=None, **keys) -> dict:
    return {
        "file_version": 1,
        "name": "scene",
        "map": {"file": str(path), "tolerance_m": 0.01} | (map_keys or {}),
        "bounds_m": [[-10, -10], [10, 10]],
        "robots": list(robots),
        "radio": {"range_m": 50},
        "duration_s": 10,
    } | keys


def world_with(path: Path, robots=(ROVER,), map_keys=None, **keys) -> Scenario:
    return parse_values(content_with(path, robots, map_keys, **keys))


def outline(scenario: Scenario) -> shapely.Geometry:
    return shapely.union_all([shapely.Polygon(each.polygon_m) for each in scenario.obstacles])
