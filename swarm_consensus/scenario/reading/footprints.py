"""Converts a footprint that is given as Nav2's list of corners into a length and a width."""

from __future__ import annotations

import json
from typing import Any

from swarm_consensus.scenario.basics import LARGEST
from swarm_consensus.scenario.syntax.form import spell

_MOST_CORNERS = 1000


def convert_footprints(content: Any) -> list[str]:
    """Replace each list of corners in unvalidated content by the rectangle about the axle that contains it.

    Nav2 writes the list as text. Return the problems; a footprint with one gets a stand-in value.
    """
    vehicles = content.get("vehicles") if isinstance(content, dict) else None
    problems = []
    for name, vehicle in vehicles.items() if isinstance(vehicles, dict) else ():
        given = vehicle.get("footprint_m") if isinstance(vehicle, dict) else None
        corners = _parsed(given) if isinstance(given, str) else given
        if not (isinstance(corners, list) and any(isinstance(each, list) for each in corners)):
            continue
        if 3 <= len(corners) <= _MOST_CORNERS and all(map(_is_corner, corners)):
            vehicle["footprint_m"] = [2.0 * max(abs(each[axis]) for each in corners) for axis in (0, 1)]
        else:
            forms = f"[length, width], or 3 to {_MOST_CORNERS} corners [x, y] about the middle of the axle"
            problems.append(f"vehicles.{name}.footprint_m is {spell(given)}, must be {forms}")
            vehicle["footprint_m"] = [1.0, 1.0]
    return problems


def _parsed(text: str) -> Any:
    try:
        return json.loads(text)
    except (ValueError, RecursionError):
        return None


def _is_corner(value: Any) -> bool:
    is_pair = isinstance(value, list) and len(value) == 2
    return is_pair and all(type(each) in (int, float) and abs(each) <= LARGEST for each in value)
