"""The interface through which behaviours and systems ask for paths."""

from __future__ import annotations

from typing import Protocol

import shapely

from swarm_consensus.arrays import Array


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

    def prepare(self, goal: Array) -> None: ...

    def nearest_free_point(self, place: Array) -> Array: ...
