"""Converts the dock file or the parameter file of Nav2's docking server into the section ``places``."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, TypeGuard

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.basics import LARGEST
from swarm_consensus.scenario.checks.site_names import name_problems
from swarm_consensus.scenario.limits import MOST_PLACES, PROBLEMS, read_text
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.scenario.syntax.text import read, write

STAGING = 0.7  # m, Nav2's default distance of the staging pose
TOLERANCE = 0.05  # m, its default docking threshold
_NOTE = (
    f"where the file has no tolerances, a place has Nav2's defaults: an approach of {STAGING:g} m, to {TOLERANCE:g} m"
)
_DIRECTION = "dock_direction is in Nav2's parameter file; import that file if a robot docks backwards"


def docks_in(path: Path) -> Mapping[Any, Any] | None:
    """Return the docks of a file by name; None if it is another kind of file.

    Those of a parameter file also have the parameters of their plugin.
    """
    content = _content_of(path)
    if servers := [*_servers(content)]:
        found = [docks for parameters in servers if (docks := _served_docks(path, parameters))]
        if not found:
            repair = "import the dock file that your launch file passes as dock_database, or list the docks here"
            raise InputError([f"{path}: its docking_server has neither docks nor a dock_database; {repair}"])
        if any(docks != found[0] for docks in found):
            raise InputError([f"{path}: has docking servers with different docks; import a copy with only one of them"])
        return found[0]
    listed = content.get("docks") if "image" not in content else None
    return listed if isinstance(listed, dict) else None


def _servers(content: Mapping[Any, Any]) -> Iterator[Mapping[Any, Any]]:
    """Yield the parameters of each docking server, in any namespace and under any name."""
    for key, value in content.items():
        if not isinstance(value, dict):
            continue
        if not isinstance(parameters := value.get("ros__parameters"), dict):
            yield from _servers(value)
        elif str(key).endswith("docking_server") or "dock_plugins" in parameters:
            yield _nested(parameters)


def _nested(parameters: Mapping[Any, Any]) -> dict[Any, Any]:
    """Return parameters with each ``a.b: value`` as ``a: {b: value}``, which means the same to ROS."""
    nested = dict(parameters)
    for key, value in parameters.items():
        group, _, name = str(key).partition(".")
        if name and isinstance(members := nested.get(group, {}), dict):
            nested[group] = members | {name: value}
    return nested


def _content_of(path: Path) -> dict[Any, Any]:
    if path.suffix.lower() not in (".yaml", ".yml") or not path.is_file():
        return {}
    text = ""
    try:
        content = read(text := read_text(path), str(path))[0]
    except InputError:
        if "dock_plugins" in text:
            raise
        return {}  # the reader of maps explains it
    return content if isinstance(content, dict) else {}


def _served_docks(path: Path, parameters: Mapping[Any, Any]) -> Mapping[Any, Any]:
    """Raises `InputError` if the parameters name a dock file that has no docks, or a dock has an unknown type."""
    names, database = parameters.get("docks"), parameters.get("dock_database")
    docks = {str(name): parameters.get(str(name)) for name in names} if isinstance(names, list) else {}
    if database and isinstance(database, str):
        docks = _content_of(path.parent / database).get("docks", {})
        if not (docks and isinstance(docks, dict)):
            raise InputError([f"{path}: dock_database is {spell(database)}, must be a readable file with docks"])
    plugins = parameters.get("dock_plugins")
    only = plugins[0] if isinstance(plugins, list) and len(plugins) == 1 else None
    for dock in [each for each in docks.values() if isinstance(each, dict)]:
        if isinstance(plugins, list) and dock.get("type") and dock["type"] not in plugins:
            raise InputError([f"{path}: a dock's type is {spell(dock['type'])}, must be one of {spell(plugins)}"])
        plugin = parameters.get(str(dock.get("type") or only))
        dock.update({"dock_direction": "forward"} | (plugin if isinstance(plugin, dict) else {}))
        if isinstance(backwards := parameters.get("dock_backwards"), bool):  # it overrides all plugins
            dock["dock_direction"] = "backward" if backwards else "forward"
    return docks


def imported_places(path: Path, docks: Mapping[Any, Any]) -> tuple[str, tuple[str, ...]]:
    """Return the text of the section, and notes on what the import had to assume. Raises `InputError`."""
    if not 0 < len(docks) <= MOST_PLACES:
        raise InputError([f"{path}: docks has {len(docks)} entries, must have 1 to {MOST_PLACES}"])
    places, problems, notes = [], list[str](), [_NOTE]
    for key, dock in docks.items():
        name, pose = str(key), dock.get("pose") if isinstance(dock, dict) else None
        problems += name_problems(f"{path}: the name of a dock", name)
        if not (isinstance(pose, list) and len(pose) == 3 and all(map(_is_number, pose))):
            problems.append(f"{path}: docks.{name[:64]}.pose is {spell(pose)}, must be [x, y, yaw] in m and rad")
            continue
        if dock.get("frame", "map") not in ("map", ""):
            notes.append(f"{name} is in the frame {spell(dock['frame'])}; it is taken to be the world frame")
        direction = str(dock.get("dock_direction", "forward")).lower()
        if direction not in ("forward", "backward"):
            problems.append(f"{path}: dock_direction of {name[:64]} is {spell(direction)}, must be forward or backward")
        problems += [
            f"{path}: {key} of {name[:64]} is {spell(dock[key])}, must be a number without quotes, in m"
            for key in ("staging_x_offset", "docking_threshold")
            if key in dock and not _is_number(dock[key])
        ]
        places.append(_place(name, pose, dock, direction == "backward"))
    if any(isinstance(dock, dict) and "dock_direction" not in dock for dock in docks.values()):
        notes.append(_DIRECTION)
    if problems:
        raise InputError(problems[:PROBLEMS])
    return write({"places": places}), tuple(notes)


def _place(name: str, pose: list[float], dock: Mapping[Any, Any], backwards: bool) -> dict[str, Any]:
    """Nav2's yaw points into the dock, whichever way the robot faces."""
    staging, threshold = dock.get("staging_x_offset"), dock.get("docking_threshold")
    return {
        "name": name,
        "at_m": pose[:2],
        "heading_rad": math.remainder(pose[2] + math.pi * backwards, math.tau),
        "within_m": threshold if _is_number(threshold) else TOLERANCE,
        "approach_m": abs(staging) if _is_number(staging) else STAGING,
    } | ({"backwards": True} if backwards else {})


def _is_number(value: object) -> TypeGuard[float]:
    return isinstance(value, int | float) and not isinstance(value, bool) and abs(value) <= LARGEST
