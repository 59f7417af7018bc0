"""The key ``place``, which stands for coordinates. It is resolved before a file's content becomes a `Scenario`."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from difflib import get_close_matches
from typing import Any

from swarm_consensus.scenario.limits import MOST_PLACES, PROBLEMS

_PLACE = re.compile(r"places\[(\d+)\]\.?\s*(.*)", re.DOTALL)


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


def of_places(problems: Sequence[str], first: int) -> list[tuple[int, str]]:
    """Return the problems of the map's places, each as the index of its place and the rest of the sentence."""
    matches = map(_PLACE.match, problems)
    return [(int(match[1]), match[2]) for match in matches if match and int(match[1]) >= first]
