"""Replaces the key ``urdf`` of a vehicle by the body and the size in that file."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

import msgspec

from swarm_consensus.errors import InputError
from swarm_consensus.robot.presets import CAUTIOUS, presets
from swarm_consensus.scenario.checks.vehicles import rounded_down
from swarm_consensus.scenario.reading.missing import missing_file
from swarm_consensus.scenario.vehicles import RoverBody


def include_bodies(content: Any, folder: Path) -> list[str]:
    """Read the URDF files in unvalidated content, whose paths start at `folder`. Return the problems."""
    vehicles = content.get("vehicles") if isinstance(content, dict) else None
    problems = []
    for name, vehicle in vehicles.items() if isinstance(vehicles, dict) else ():
        if isinstance(vehicle, dict) and isinstance(vehicle.get("urdf"), str):
            problems += _include(vehicle, f"vehicles.{name}.urdf", folder)
    return problems


def _include(vehicle: dict[str, Any], key: str, folder: Path) -> list[str]:
    from swarm_consensus.scenario.descriptions.differential_drive import read_rover  # noqa: PLC0415 - few have one

    name = vehicle.pop("urdf")
    if vehicle.get("kind") == "multirotor":
        return [f"{key} is given, but only a rover's file can be read; remove it, and state radius_m"]
    if not os.path.isfile(path := folder / os.path.expanduser(name)):
        return [missing_file(key, name, path)]
    try:
        body = read_rover(path, name)
    except InputError as error:
        return [f"{key}: {problem}" for problem in error.problems]
    except OSError as error:
        return [f"{key}: {error.filename}: {str(error.strerror).lower()}"]
    vehicle |= _omitted(vehicle, body) | {"body": msgspec.json.decode(msgspec.json.encode(body))}
    return []


def _omitted(vehicle: dict[str, Any], body: RoverBody) -> dict[str, float]:
    """Return the keys that follow from a body, except those that the vehicle states."""
    keys = {"height_m": round(0.5 * body.top, 4)}
    if vehicle.get("footprint_m") is None:
        keys["radius_m"] = body.radius
    if body.wheel_speed_rad_s is not None and vehicle.get("like") is None:
        fastest = rounded_down(body.wheel_speed_rad_s * body.wheel_radius_m)
        keys["speed_m_s"] = min(fastest, presets()[CAUTIOUS["rover"]].speed)
    return {key: value for key, value in keys.items() if vehicle.get(key) is None}
