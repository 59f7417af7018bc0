"""The interface through which behaviours and systems ask for paths."""

from __future__ import annotations

from typing import Any, Protocol, cast

import shapely

from swarm_consensus.utilities.arrays import Array


class PathGuide(Protocol):
    """`ShortestPaths`, which documents the methods, or `SensedPaths` if a robot of the swarm has a scanner."""

    @property
    def open(self) -> bool: ...

    @property
    def free(self) -> shapely.Geometry: ...

    def waypoint(self, position: Array, goal: Array) -> Array: ...

    def way(self, position: Array, goal: Array) -> Array: ...

    def distance(self, position: Array, goal: Array) -> float: ...

    def leads(self, position: Array, goal: Array) -> bool: ...

    def sees(self, start: Array, end: Array) -> bool: ...

    def is_direct(self, start: Array, end: Array) -> bool: ...

    def prepare(self, goal: Array) -> None: ...

    def nearest_free_point(self, place: Array) -> Array: ...


class _Forwarding:
    def __init__(self, owner: object, attribute: str) -> None:
        self._owner, self._attribute = owner, attribute

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return getattr(getattr(self._owner, self._attribute), name)


def forwarding(owner: object, attribute: str) -> PathGuide:
    """Return a guide that always asks the one that an attribute of `owner` holds at that time."""
    return cast(PathGuide, _Forwarding(owner, attribute))
