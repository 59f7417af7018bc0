"""Named places: the references to them in a world file, and what each means to a robot."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from difflib import get_close_matches
from typing import Any

from swarm_consensus.rovers.destination import Destination
from swarm_consensus.safety.rules.rovers.corridor import ApproachCorridor
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import NamedPlace
from swarm_consensus.scenario.limits import PROBLEMS
from swarm_consensus.utilities.arrays import Array

MOST_PLACES = 1000
SLACK = 0.25  # m, from a stop or a place to the nearest point that the robot can reach


def corridor_of(place: NamedPlace, model: VehicleModel) -> ApproachCorridor | None:
    """Return the corridor in which a vehicle approaches a place. A multirotor needs none."""
    if not place.approach_m or place.heading_rad is None or model.dims == 3:
        return None
    direction = place.heading_rad + math.pi if place.backwards else place.heading_rad
    return ApproachCorridor(place.at_m[0], place.at_m[1], direction, place.approach_m, place.backwards)


def destination_of(place: NamedPlace, model: VehicleModel, position: Array) -> Destination:
    """Return a place for a vehicle, whose `position` there is (3,) m."""
    corridor = corridor_of(place, model)
    return Destination(
        position,
        place.heading_rad,
        place.within_m or math.inf,
        place.within_rad,
        slack=0.0 if place.within_m else SLACK + 0.05,
        corridor=corridor,
        name=place.name,
        is_parking=place.parking,
        is_controlled=place.controller and corridor is not None,
    )


def unknown_place(name: str, known: Sequence[str]) -> str:
    """Return the end of the sentence that refuses a name."""
    if not known:
        return "but the world has no places; add the section places"
    return f"there is no such place; the nearest names are {', '.join(get_close_matches(name, known, 3, 0.0))}"


def locate(content: Any) -> dict[str, str]:
    """Give each entry with a ``place`` its coordinates, in unvalidated content. Return the problems by path.

    The path is that of the coordinates, which then have a stand-in value.
    """
    places = {
        each["name"]: each.get("at_m") for each in _entries(content, "places") if isinstance(each.get("name"), str)
    }
    problems: dict[str, str] = {}
    for path, entry, key in _references(content):
        name = entry.get("place")
        if not name or not isinstance(name, str):
            continue
        point = places.get(name)
        if name not in places:
            suggests = len(problems) < PROBLEMS and len(places) <= MOST_PLACES  # a suggestion compares all names
            why = unknown_place(name, list(places)) if suggests else "there is no such place"
            problems[f"{path}.{key}"] = f"{path}.place is {name[:80]!r}, {why}"
        elif entry.get(key) not in (None, [], point):
            problems[f"{path}.{key}"] = f"{path} has both place and {key}, must have one; remove {key}"
        is_point = isinstance(point, list) and all(type(each) in (int, float) for each in point)
        entry[key] = point if is_point else [0.0, 0.0]
    return problems


def unlocate(content: Any) -> None:
    """Undo `locate`, so that a written file follows when a place is moved."""
    for _, entry, key in _references(content):
        if entry.get("place"):
            entry.pop(key, None)


def _references(content: Any) -> Iterator[tuple[str, dict[str, Any], str]]:
    """Yield each entry that can name a place, with its path and the key of its coordinates."""
    for section, key in (("docks", "position_m"), ("commands", "goal_m")):
        yield from ((f"{section}[{index}]", entry, key) for index, entry in _numbered(content, section))
    for number, task in _numbered(content, "tasks"):
        yield from ((f"tasks[{number}].stops[{index}]", stop, "at_m") for index, stop in _numbered(task, "stops"))


def _numbered(content: Any, key: str) -> list[tuple[int, dict[str, Any]]]:
    entries = content.get(key) if isinstance(content, Mapping) else None
    listed = entries if isinstance(entries, list | tuple) else ()
    return [(index, entry) for index, entry in enumerate(listed) if isinstance(entry, dict)]


def _entries(content: Any, key: str) -> list[dict[str, Any]]:
    return [entry for _, entry in _numbered(content, key)]
