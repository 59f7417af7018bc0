"""Converts Crazyswarm2's crazyflies.yaml into a world with the robots, their starts and their connections."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.checks.robots import LONGEST_NAME, namespace_problems
from swarm_consensus.scenario.limits import PROBLEMS, read_text
from swarm_consensus.scenario.maps.outlines import MapWarning
from swarm_consensus.scenario.reading.loading import examine
from swarm_consensus.scenario.roster import MOST_ROBOTS
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.scenario.syntax.text import read, write
from swarm_consensus.utilities.cdr import WORLDS

PREFIX = "drone_"  # of a robot's name: Crazyswarm2 has the topics in the namespace of the Crazyflie's own
ALTITUDE = 1.0  # m, to which the robots climb
BAND = (0.5, 2.0)  # m, of altitudes
ROOM = 1.0  # m, from the outermost start to the geofence
_FLOOR = 0.1  # m, greatest height of a Crazyflie that stands on the floor
_FARTHEST = 1000.0  # m, from the origin
_LOGGED = {"odom": 20, "status": 5}  # the topics that the driver reads, and a suitable frequency, Hz
_TYPES = re.compile(r"""^["']?robot_types["']?\s*:""", re.MULTILINE)
_GUESSED = MapWarning(
    f"bounds_m is a guess, {ROOM:g} m around the starts, and so is altitude_m; set both to the free space of your room"
)


@dataclass(frozen=True, slots=True)
class _Crazyflie:
    name: str
    position: list[float]  # [x, y, z] m
    sections: tuple[Mapping[Any, Any], ...]  # its own settings, its type's and those of all; the first one counts

    def setting(self, *keys: str) -> Any:
        """Return the value at a path of keys, or None."""
        return next((found for each in self.sections if (found := _at(each, *keys)) is not None), None)


def lists_crazyflies(path: Path) -> bool:
    """Return whether a file is a crazyflies.yaml of Crazyswarm2, under any name."""
    if path.suffix.lower() not in (".yaml", ".yml") or not path.is_file():
        return False
    try:
        return bool(_TYPES.search(read_text(path)))
    except InputError:
        return False  # the reader of maps explains it


def imported_crazyflies(path: Path) -> tuple[str, tuple[str, ...]]:
    """Return the text of the world, and notes on what the import had to assume or leave out. Raises `InputError`.

    A world that fails its checks, as one whose starts are too close, is returned with a warning for each problem.
    """
    crazyflies, notes = _enabled(path, read(read_text(path), str(path))[0])
    xs, ys = ([each.position[axis] for each in crazyflies] for axis in (0, 1))
    low = [round(min(xs) - ROOM, 3), round(min(ys) - ROOM, 3)]
    high = [round(max(xs) + ROOM, 3), round(max(ys) + ROOM, 3)]
    world = {
        "file_version": 1,
        "name": "crazyflies",
        "bounds_m": [low, high],
        "altitude_m": list(BAND),
        "radio": {"range_m": math.ceil(2.0 * math.dist([*low, BAND[0]], [*high, BAND[1]]))},  # all hear each other
        "robots": [_robot(each) for each in crazyflies],
        "mission": {"behaviour": "wait"},
        "duration_s": 30,
    }
    text = write(world)
    notes += [_GUESSED, *_warnings(path, crazyflies)]
    notes += [MapWarning(f"{each}; edit the world before you use it") for each in examine(text, "the world")[1]]
    return text, tuple(notes)


def _robot(crazyflie: _Crazyflie) -> dict[str, Any]:
    return {
        "name": PREFIX + crazyflie.name,
        "vehicle": "crazyflie",
        "position_m": [*crazyflie.position[:2], ALTITUDE],
        "connection": crazyflie.name,
    }


def _enabled(path: Path, content: Any) -> tuple[list[_Crazyflie], list[str]]:
    """Return the Crazyflies to which the server connects, and notes on the other entries. Raises `InputError`."""
    robots = _at(content, "robots")
    if not isinstance(robots, dict):
        raise InputError([f"{path}: robots is {spell(robots)}, must have an entry for each Crazyflie"])
    found: list[_Crazyflie] = []
    problems: list[str] = []
    skipped: dict[str, list[str]] = {}
    for key, entry in robots.items():
        name, enabled = str(key), _at(entry, "enabled")
        here = f"{path}: robots.{name[:LONGEST_NAME]}"
        kind = _at(content, "robot_types", str(_at(entry, "type")))
        if not isinstance(enabled, bool):
            problems.append(f"{here}.enabled is {spell(enabled)}, must be true or false")
        elif not enabled:
            skipped.setdefault("disabled", []).append(name)
        elif not isinstance(kind, dict):
            problems.append(f"{here}.type is {spell(entry.get('type'))}, must be one of robot_types")
        elif kind.get("connection", "crazyflie") != "crazyflie":
            skipped.setdefault("only tracked", []).append(name)
        elif not _is_position(position := entry.get("initial_position")):
            form = f"[x, y, z] in m, within {_FARTHEST:g} m of the origin"
            problems.append(f"{here}.initial_position is {spell(position)}, must be {form}")
        else:
            problems += namespace_problems(f"{path}: the name of a Crazyflie", name, LONGEST_NAME - len(PREFIX))
            found.append(_Crazyflie(name, position, (entry, kind, content.get("all"))))
    if not problems and not 0 < len(found) <= MOST_ROBOTS:
        problems.append(f"{path}: robots has {len(found)} enabled Crazyflies, must have 1 to {MOST_ROBOTS}")
    if problems:
        raise InputError(problems[:PROBLEMS])
    return found, [f"left out as {why}: {_listed(names)}" for why, names in skipped.items()]


def _warnings(path: Path, crazyflies: list[_Crazyflie]) -> Iterator[MapWarning]:
    """Yield one warning for each setting with which the driver cannot fly some of the Crazyflies."""
    affected: dict[str, list[str]] = {}
    for each in crazyflies:
        for text in _conflicts(each):
            affected.setdefault(text, []).append(each.name)
    for text, names in affected.items():
        yield MapWarning(f"{path}: {_listed(names)}: {text}")


def _conflicts(crazyflie: _Crazyflie) -> Iterator[str]:
    if crazyflie.setting("firmware_logging", "enabled") is not True:
        yield "the driver needs firmware_logging; set its key enabled to true"
    for topic, rate in _LOGGED.items():
        if crazyflie.setting("firmware_logging", "default_topics", topic) is None:
            yield f"the driver reads {topic}; add '{topic}: {{frequency: {rate}}}' to firmware_logging.default_topics"
    if (frame := crazyflie.setting("reference_frame")) not in (None, *WORLDS):
        yield f"reference_frame is {spell(frame)}; use 'world', or publish the transform to it"
    if crazyflie.setting("big_quad") is True:
        yield "big_quad is true, but the world has the preset crazyflie; describe the vehicle under vehicles"
    if abs(crazyflie.position[2]) > _FLOOR:
        yield "initial_position is not on the floor, but the driver lands at the height of its start, wherever it is"


def _at(content: Any, *keys: str) -> Any:
    for key in keys:
        content = content.get(key) if isinstance(content, dict) else None
    return content


def _is_position(value: Any) -> bool:
    is_triple = isinstance(value, list) and len(value) == 3
    return is_triple and all(type(each) in (int, float) and abs(each) <= _FARTHEST for each in value)


def _listed(names: list[str]) -> str:
    shown = ", ".join(name[:LONGEST_NAME] for name in names[:PROBLEMS])
    return shown if len(names) <= PROBLEMS else f"{shown} and {len(names) - PROBLEMS} more"
