"""Selects the settings of a world file that must be the same on all robots.

A key counts unless `IGNORED` lists it. Parsed values are compared, to a millionth of their unit, and a key that has its
default is left out, so that a later version with more keys computes the same fingerprint.
"""

from __future__ import annotations

import dataclasses
import math
from collections.abc import Iterator, Sequence
from functools import cache
from typing import Any

import msgspec

from swarm_consensus.robot.fingerprint import ROSTER, Fingerprint
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.scenario import (
    Agreement,
    Choice,
    Claims,
    Control,
    DecisionSpec,
    Dock,
    Obstacle,
    Operator,
    Origin,
    People,
    Permits,
    Quantity,
    Radio,
    Scenario,
    Squads,
)
from swarm_consensus.scenario.placement import PlacedRobot

# Keys for the simulation, for display, or for one robot's own work, on which no other robot's guarantees rest.
# Robots with different `security` cannot read each other's frames, and the node's parameter `seal` overrides it.
IGNORED: dict[type, str] = {
    Scenario: "file_version name description duration_s expect pedestrians faults gusts sortie lies commands attackers "
    "mission external systems shared_map bundle battery security notices floor_plan",
    Radio: "loss delay_s jitter_s duplicate reorder partitions",
    Obstacle: "known from_s until_s",
    ScannerModel: "no_return last_beam_first cloud_heights like",
    Agreement: "budget_bytes_s report_s",
    Permits: "tours",
    Operator: "expires_s",
    DecisionSpec: "abort captured lures_m unsafe",
    Quantity: "unit field values noise_std biases",
    Choice: "unit interests field noise_std urgency",
    Dock: "power_w",
}
# Each key of these is a section of its own.
_BY_KEY = {"control": Control, "radio": Radio, "origin": Origin, "people": People}
_BY_KEY |= {"agreement": Agreement, "claims": Claims, "squads": Squads}
_FIELDS = cache(msgspec.structs.fields)


def fingerprint_of(scenario: Scenario, robots: Sequence[PlacedRobot]) -> Fingerprint:
    """Return the fingerprint of a validated scenario with its placed robots. Added robots do not count."""
    founders = [robot for robot in robots if not robot.added]
    settings: dict[str, Any] = {}
    for key, value in _counted(Scenario, scenario):
        if key in _BY_KEY:
            settings[key] = None if getattr(scenario, key) is None else True
            parts = _counted(_BY_KEY[key], getattr(scenario, key))
            settings |= {f"{key}.{name}": _plain(part) for name, part in parts}
        elif key not in ("robots", "vehicles", "obstacles"):
            settings[key] = _plain(value)
    del settings["control"], settings["radio"]  # always present
    known = [each for each in scenario.obstacles if each.known]
    starts = [[robot.position.tolist(), robot.heading] for robot in founders]
    settings |= {
        "bounds_m": _ring(fence_corners(scenario.bounds_m).tolist()),
        "parking_m": sorted(map(_ring, scenario.parking_m)) or None,
        "obstacles": sorted([_plain(each) | {"polygon_m": _ring(each.polygon_m)} for each in known], key=str) or None,
        ROSTER: [robot.name for robot in founders],
        "vehicle": [_vehicle(robot) for robot in founders],
        "start": _plain(starts) if scenario.control.starts == "file" else None,
    }
    return Fingerprint.of(settings)


def _vehicle(robot: PlacedRobot) -> Any:
    """Return a robot's model with the preset filled in, and its speed limit."""
    model = dataclasses.replace(robot.model, creep_tracking=robot.model.creep_reach)
    return _plain([model, robot.speed])


def _counted(kind: Any, section: Any) -> Iterator[tuple[str, Any]]:
    """Yield the keys of a struct or dataclass that count, with their values; None for a default or no `section`."""
    ignored = IGNORED.get(kind, "").split()
    fields: Any = dataclasses.fields(kind) if dataclasses.is_dataclass(kind) else _FIELDS(kind)
    for field in fields:
        if field.name not in ignored:
            value = None if section is None else getattr(section, field.name)
            default = field.default_factory() if callable(field.default_factory) else field.default
            yield field.name, None if value == default else value


def _plain(value: Any) -> Any:
    """Return a value as JSON data, with numbers as integers in millionths."""
    if isinstance(value, msgspec.Struct) or dataclasses.is_dataclass(value):
        return {key: _plain(part) for key, part in _counted(type(value), value) if part is not None}
    if isinstance(value, dict):
        return {key: _plain(part) for key, part in value.items()}
    if isinstance(value, list | tuple):
        return [_plain(part) for part in value]
    if isinstance(value, int | float) and not isinstance(value, bool):
        return round(1e6 * value) if math.isfinite(value) else str(value)
    return value


def _ring(corners: Sequence[Sequence[float]]) -> list[list[int]]:
    """Return a polygon's corners, whichever of them the file lists first, and in whichever direction."""
    points = _plain([corner[:2] for corner in corners])
    first = points.index(min(points))
    rest = points[first + 1 :] + points[:first]
    return [points[first], *min(rest, rest[::-1])]
