"""Shapes in geographic coordinates, as the readers of the vector formats collect them."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Literal, NamedTuple

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.maps.limits import CORNERS, SHAPES, at_most
from swarm_consensus.scenario.syntax.degrees import FARTHEST
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.scenario.vehicles import Origin

Degrees = tuple[float, float]  # latitude and longitude
# An `area` is a polygon of which the file does not say whether it is the site or an obstacle.
# A `node` of a route graph is a point that the site must contain.
Role = Literal["inclusion", "exclusion", "area", "building", "wall", "survey", "node"]

_ZONE = re.compile(r"\b(no[-_ ]?(fly|go|flight)|keep[-_ ]?out|nfz|exclusion)(?![a-z])", re.IGNORECASE)
_HEIGHT = re.compile(r"\s*(\d{1,4}(?:\.\d+)?)\s*m?\s*")
_NAMING = ("name", "title", "type", "kind", "zone")  # properties that may call a polygon a no-fly zone
_ROUTES = ("highway", "railway", "route")  # OpenStreetMap keys of lines that are not walls


class Feature(NamedTuple):
    """A polygon, a circle or a line."""

    role: Role
    rings: Sequence[Sequence[Degrees]]  # the outline, then the holes; for a circle, only its centre
    radius: float = 0.0  # m, of a circle
    height: float | None = None  # m
    settings: Mapping[str, float] = {}  # keys of a task's ``survey``


class Features:
    """The content of the vector map at `path`. Adding an invalid shape, or too many, raises `InputError`."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.shapes: list[Feature] = []
        self.home: Origin | None = None
        self.is_metric = False  # corners are y and x in the world frame, m, instead of latitude and longitude
        self.ignored: Counter[str] = Counter()  # what the import does not use, by its name in the plural
        self.notes: list[str] = []  # what was converted or assumed
        self.unflyable: list[str] = []  # why the mission cannot become tasks; its geofence can still be used
        self._corners = 0

    def add(self, role: Role, rings: Sequence[Sequence[Any]], radius: float = 0.0, height: float | None = None) -> None:
        """Add a shape whose corners are latitude and longitude, as the file gives them."""
        self._corners += sum(map(len, rings))
        at_most(len(self.shapes) + 1, SHAPES, "shapes", self.path)
        at_most(self._corners, CORNERS, "corners", self.path)
        name, least = ("line", 2) if role == "wall" else ("polygon", 3)
        for ring in rings:
            if not radius and len(ring) < least:
                raise InputError([f"{self.path}: a {name} has {len(ring)} corners, must have at least {least}"])
        self.shapes.append(Feature(role, [[self.degrees(corner) for corner in ring] for ring in rings], radius, height))

    def add_drawn(self, rings: Sequence[Sequence[Any]], properties: Mapping[str, Any], *, line: bool) -> None:
        """Add a polygon or a line of a drawing. Its properties give its role and its height."""
        tags = {key.lower(): str(value) for key, value in properties.items() if isinstance(value, (str, int, float))}
        given = _HEIGHT.fullmatch(tags.get("height", tags.get("height_m", "")))
        height = (float(given[1]) or None) if given else None
        zone = any(_ZONE.search(tags.get(key, "")) for key in _NAMING)
        if line and any(key in tags for key in _ROUTES):
            self.ignored["roads and paths"] += 1
        elif zone and (not line or (len(rings[0]) > 3 and rings[0][0] == rings[0][-1])):
            self.add("exclusion", rings)
        elif line:
            self.add("wall", rings, height=None if zone else height)
        else:
            built = height is not None or any(tags.get(key, "no") != "no" for key in ("building", "building:part"))
            self.add("building" if built else "area", rings, height=height)

    def degrees(self, corner: Any) -> Degrees:
        """Return the latitude and longitude at the start of a list, or raise `InputError` if they are invalid."""
        try:
            latitude, longitude = map(float, corner[:2] if isinstance(corner, list) else ())
            most = (1000.0 * FARTHEST,) * 2 if self.is_metric else (90.0, 180.0)
            if abs(latitude) <= most[0] and abs(longitude) <= most[1]:
                return latitude, longitude
        except (TypeError, ValueError, OverflowError):
            pass
        repair = "must be latitude and longitude in degrees (WGS 84); export the map in EPSG:4326"
        raise InputError([f"{self.path}: a corner is {spell(corner)}, {repair}"])
