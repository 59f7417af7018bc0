"""Converts a dock file of Nav2's docking server into the section ``places``."""

from __future__ import annotations

import math
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.basics import LARGEST
from swarm_consensus.scenario.checks.places import MOST, name_problems
from swarm_consensus.scenario.limits import PROBLEMS, read_text
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.scenario.syntax.text import read, write

STAGING = 0.7  # m, Nav2's default distance of the staging pose
TOLERANCE = 0.05  # m, its default docking threshold
_NOTE = (
    f"the file has no tolerances, so each place has Nav2's defaults: an approach of {STAGING:g} m, to {TOLERANCE:g} m"
)


def docks_in(path: Path) -> Mapping[Any, Any] | None:
    """Return the docks of a dock file by name; None if it is another kind of file."""
    if path.suffix.lower() not in (".yaml", ".yml") or not path.is_file():
        return None
    try:
        content = read(read_text(path), str(path))[0]
    except InputError:  # the reader of maps explains it
        return None
    docks = content.get("docks") if isinstance(content, dict) and "image" not in content else None
    return docks if isinstance(docks, dict) else None


def imported_places(path: Path, docks: Mapping[Any, Any]) -> tuple[str, tuple[str, ...]]:
    """Return the text of the section, and notes on what the import had to assume. Raises `InputError`."""
    if not 0 < len(docks) <= MOST:
        raise InputError([f"{path}: docks has {len(docks)} entries, must have 1 to {MOST}"])
    places, problems, notes = [], list[str](), [_NOTE]
    for key, dock in docks.items():
        name, pose = str(key), dock.get("pose") if isinstance(dock, dict) else None
        problems += name_problems(f"{path}: the name of a dock", name)
        if not (isinstance(pose, list) and len(pose) == 3 and all(map(_is_number, pose))):
            problems.append(f"{path}: docks.{name[:64]}.pose is {spell(pose)}, must be [x, y, yaw] in m and rad")
            continue
        if dock.get("frame", "map") not in ("map", ""):
            notes.append(f"{name} is in the frame {spell(dock['frame'])}; it is taken to be the world frame")
        place = {"name": name, "at_m": pose[:2], "heading_rad": math.remainder(pose[2], math.tau)}
        places.append(place | {"within_m": TOLERANCE, "approach_m": STAGING})
    if problems:
        raise InputError(problems[:PROBLEMS])
    return write({"places": places}), tuple(notes)


def _is_number(value: object) -> bool:
    return isinstance(value, int | float) and not isinstance(value, bool) and abs(value) <= LARGEST
