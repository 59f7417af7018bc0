"""Shapes in geographic coordinates, as the readers of the vector formats collect them."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Literal, NamedTuple

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.map_limits import CORNERS, SHAPES, at_most
from swarm_consensus.scenario.maps.reference_systems import Conversion
from swarm_consensus.scenario.maps.tags import Tags
from swarm_consensus.scenario.syntax.degrees import FARTHEST
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.scenario.vehicles import Origin

Degrees = tuple[float, float]  # latitude and longitude
# An `area` is a polygon of which the file does not say whether it is the site or an obstacle.
# A `node` of a route graph is a point that the site must contain.
# A `building` may be selected as the site, and a `solid` is always an obstacle.
# An `edge` is a line of a GML file, which is a wall unless it repeats the outline of a polygon.
Role = Literal["inclusion", "exclusion", "area", "building", "solid", "wall", "edge", "survey", "node"]

_NODE = 0.1  # m, radius of a node of a route graph


class Feature(NamedTuple):
    """A polygon, a circle or a line."""

    role: Role
    rings: Sequence[Sequence[Degrees]]  # the outline, then the holes; for a circle, only its centre
    radius: float = 0.0  # m, of a circle
    height: float | None = None  # m
    settings: Mapping[str, Any] = {}  # keys of a task's ``survey``; with ``width_m``, the only ring is an axis
    is_point: bool = False  # a circle that is drawn as a point
    ground: Sequence[tuple[float, float, float]] = ()  # below a survey's waypoints: degrees, and m above home
    is_barrier: bool = False  # a line that is called a zone or an obstacle, and so is never surveyed


class Features:
    """The content of the vector map at `path`. Adding an invalid shape, or too many, raises `InputError`."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.shapes: list[Feature] = []
        self.unsized: list[tuple[Degrees, str]] = []  # obstacles and zones that are only points, with their labels
        self.band = (-math.inf, math.inf)  # m above the launch site, between which the geofence lets a vehicle fly
        self.home: Origin | None = None
        self.is_metric = False  # corners are y and x in the world frame, m, instead of latitude and longitude
        self.conversion: Conversion | None = None  # of the corners that are added next, which are its y and x
        self.graph: dict[str, Any] | None = None  # the whole GeoJSON object, if it is a route graph
        self.is_outline = False  # its only polygon is a geofence, or a field if the user asks for a survey
        self.ignored: Counter[str] = Counter()  # what the import does not use, by its name in the plural
        self.notes: list[str] = []  # what was converted or assumed
        self.unflyable: list[str] = []  # why the mission cannot become tasks; its geofence can still be used
        self._corners = 0

    def add(
        self,
        role: Role,
        rings: Sequence[Sequence[Any]],
        radius: float = 0.0,
        height: float | None = None,
        *,
        line: bool = False,
    ) -> None:
        """Add a shape whose corners are latitude and longitude, as the file gives them."""
        self._corners += sum(map(len, rings))
        at_most(len(self.shapes) + 1, SHAPES, "shapes", self.path)
        at_most(self._corners, CORNERS, "corners", self.path)
        name, least = ("line", 2) if line or role in ("wall", "edge") else ("polygon", 3)
        for ring in rings:
            if not radius and len(ring) < least:
                raise InputError([f"{self.path}: a {name} has {len(ring)} corners, must have at least {least}"])
        self.shapes.append(Feature(role, [[self.degrees(corner) for corner in ring] for ring in rings], radius, height))

    def add_drawn(self, rings: Sequence[Sequence[Any]], properties: Mapping[str, Any], *, line: bool) -> None:
        """Add a polygon or a line of a drawing. Its properties give its role and its height."""
        tags = Tags(properties)
        height = None if tags.is_zone else tags.metres("height")
        is_closed = not line or (len(rings[0]) > 3 and rings[0][0] == rings[0][-1])
        if line and tags.is_road:
            self.ignored["roads and paths"] += 1
        elif tags.is_zone and is_closed:
            self.add("exclusion", rings)
        elif line:
            self.add("solid" if tags.is_building and is_closed else "wall", rings, height=height)
            self.shapes[-1] = self.shapes[-1]._replace(is_barrier=tags.is_zone or tags.is_solid)
        else:
            self.add("building" if tags.is_solid else "area", rings, height=height)

    def add_point(self, corner: Any, properties: Mapping[str, Any]) -> None:
        """Add a point of a drawing. With a radius it is a circle; without one, an obstacle has no known extent."""
        tags = Tags(properties)
        if radius := tags.metres("radius"):
            height = None if tags.is_zone else tags.metres("height")
            self.add("exclusion" if tags.is_zone else "solid", [[corner]], radius, height)
            self.shapes[-1] = self.shapes[-1]._replace(is_point=True)
        elif tags.is_zone or tags.is_solid or tags.has_length("radius"):
            self.unsized.append((self.degrees(corner), tags.label))
            at_most(len(self.unsized), SHAPES, "shapes", self.path)
        elif self.is_metric:
            self.add("node", [[corner]], radius=_NODE)
        else:
            self.ignored["points"] += 1

    def degrees(self, corner: Any) -> Degrees:
        """Return the latitude and longitude at the start of a list, or raise `InputError` if they are invalid."""
        try:
            latitude, longitude = map(float, corner[:2] if isinstance(corner, list) else ())
            if self.conversion is not None:
                latitude, longitude = self.conversion.to_degrees(longitude, latitude)
            most = (1000.0 * FARTHEST,) * 2 if self.is_metric else (90.0, 180.0)
            if abs(latitude) <= most[0] and abs(longitude) <= most[1]:
                return latitude, longitude
        except (TypeError, ValueError, OverflowError):
            pass
        repair = "must be latitude and longitude in degrees (WGS 84); export the map in EPSG:4326"
        raise InputError([f"{self.path}: a corner is {spell(corner)}, {repair}"])
