"""Enforces the `limits` on a stream of YAML events, before any value is built."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

import yaml

from swarm_consensus.scenario.limits import COLLECTIONS, CORNERS, DEPTH, OBSTACLES, VALUES

_TEXT = 64  # characters that count as one value, since an alias repeats a long text at no cost in the file
_CORNER_DEPTH = {"bounds_m": 3, "obstacles": 5}  # by top-level key; the file's own mapping has depth 1
_SIMPLIFY = "crop the map, or import it with a larger --tolerance"


class TooLargeError(yaml.MarkedYAMLError):
    """The file exceeds a limit at an event."""

    def __init__(self, problem: str, event: Any) -> None:
        super().__init__(problem=problem, problem_mark=event.start_mark)


def check_size(events: Iterable[Any]) -> None:
    """Raise `TooLargeError` at the first event that exceeds a limit."""
    values = collections = obstacles = corners = deepest = 0
    section = ""  # the top-level key being read
    anchors: dict[str, tuple[int, int]] = {}  # number of values and depth of each completed anchor
    opened: list[
        tuple[str | None, int, int]
    ] = []  # each open collection's anchor, and `values` and `deepest` before it
    for event in events:
        kind = type(event)
        if kind is yaml.ScalarEvent:
            size = 1 + len(event.value) // _TEXT
            values += size
            if event.anchor is not None:
                anchors[event.anchor] = size, 0
            if len(opened) == 1:
                section = event.value
        elif kind is yaml.SequenceStartEvent or kind is yaml.MappingStartEvent:
            opened.append((event.anchor, values, deepest))
            values, collections, deepest = values + 1, collections + 1, len(opened)
            obstacles += deepest == 3 and section == "obstacles"
            corners += deepest == _CORNER_DEPTH.get(section)
        elif kind is yaml.SequenceEndEvent or kind is yaml.MappingEndEvent:
            anchor, before, outer = opened.pop()
            if anchor is not None:
                anchors[anchor] = values - before, deepest - len(opened)
            deepest = max(deepest, outer)
        elif kind is yaml.AliasEvent:
            if any(anchor == event.anchor for anchor, _, _ in opened):
                raise TooLargeError("an alias is inside its own anchor, and so repeats for ever", event)
            size, depth = anchors.get(event.anchor, (1, 0))
            values, deepest = values + size, max(deepest, len(opened) + depth)
        if (
            values > VALUES
            or deepest > DEPTH
            or obstacles > OBSTACLES
            or corners > CORNERS
            or collections > COLLECTIONS
        ):
            raise TooLargeError(_excess(deepest, obstacles, corners, collections), event)


def _excess(depth: int, obstacles: int, corners: int, collections: int) -> str:
    if depth > DEPTH:
        return f"too deeply nested: the limit is {DEPTH} levels of lists and mappings"
    if obstacles > OBSTACLES:
        return f"obstacles exceeds the limit of {OBSTACLES:,} obstacles; {_SIMPLIFY}"
    if corners > CORNERS:
        return f"obstacles and bounds_m exceed the limit of {CORNERS:,} corners in all; {_SIMPLIFY}"
    if collections > COLLECTIONS:
        return f"the file exceeds the limit of {COLLECTIONS:,} lists and mappings; shorten it"
    return (
        f"the file exceeds the limit of {VALUES:,} values, with its aliases expanded; shorten it or use fewer aliases"
    )
