"""The places, doors and lanes of a map, as the readers of buildings and route graphs collect them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

import shapely

from swarm_consensus.scenario import NamedPlace, ZoneSpec
from swarm_consensus.scenario.checks.site_names import LONGEST_NAME
from swarm_consensus.scenario.maps.outlines import Place

SLOWEST = 0.05  # m/s, lowest limit of a zone
LEAST_SHARE = 0.01  # the same as a share of a robot's speed


class ExclusiveArea(NamedTuple):
    """Lanes and vertices that one robot uses at a time."""

    name: str
    is_door: bool = False


class MapLane(NamedTuple):
    """A directed edge. A two-way lane is two of them."""

    start: Place
    end: Place
    speed: float | None = None  # m/s
    share: float | None = None  # of a robot's own limit


@dataclass(slots=True)
class MapTraffic:
    places: list[NamedPlace] = field(default_factory=list)
    chargers: list[str] = field(default_factory=list)  # names of places
    doors: list[ZoneSpec] = field(default_factory=list)
    lanes: list[MapLane] = field(default_factory=list)
    labels: dict[Place, str] = field(default_factory=dict)  # numbers of the lanes' ends in the file
    exclusive: dict[ExclusiveArea, list[shapely.Geometry]] = field(default_factory=dict)  # segments and points, m
    counts: Counter[str] = field(default_factory=Counter)  # by note: how many entries it concerns

    @property
    def notes(self) -> list[str]:
        return [f"{note} ({count:,})" for note, count in self.counts.items() if count]

    @property
    def points(self) -> list[Place]:
        """Return the places and the ends of the lanes."""
        ends = [end for lane in self.lanes for end in (lane.start, lane.end)]
        return [*dict.fromkeys([*((place.at_m[0], place.at_m[1]) for place in self.places), *ends])]

    def crossed(self, lines: Mapping[str, shapely.Geometry]) -> list[str]:
        """Return the names of the lines that a lane crosses."""
        lanes = shapely.STRtree([shapely.LineString([lane.start, lane.end]) for lane in self.lanes])
        return [name for name, line in lines.items() if len(lanes.query(line, "intersects"))]


class UniqueNames:
    """Turns any text into distinct names that a place or a zone may have."""

    def __init__(self) -> None:
        self._uses: Counter[str] = Counter()

    def add(self, text: str) -> str:
        name = first = "".join(c if c.isprintable() and c not in ",:" else "_" for c in text[:LONGEST_NAME])
        while name in self._uses:
            self._uses[first] += 1
            suffix = f"_{self._uses[first]}"
            name = first[: LONGEST_NAME - len(suffix)] + suffix
        self._uses[name] = 1
        return name
