"""Read GeoJSON (RFC 7946)."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from swarm_consensus.errors import InputError
from swarm_consensus.maps.features import Features
from swarm_consensus.maps.limits import CORNERS, DEPTH, at_most
from swarm_consensus.scenario.reading.form import spell

_HOLDERS = {"FeatureCollection": "features", "GeometryCollection": "geometries"}
_SHAPES = ("Point", "LineString", "Polygon")


def read_geojson(content: dict[str, Any], path: Path) -> Features:
    """Return the polygons and lines of a GeoJSON object, or raise `InputError`."""
    features = Features(path)
    _collect(content, {}, features, 0)
    return features


def _collect(node: Any, properties: Mapping[str, Any], into: Features, depth: int) -> None:
    at_most(depth, DEPTH, "levels of nesting", into.path, "flatten the collections")
    kind = node.get("type") if isinstance(node, dict) else None
    if node is None:
        into.ignored["features without geometry"] += 1
    elif kind == "Feature":
        given = node.get("properties")
        given = given if isinstance(given, dict) else {}
        tags = given.get("tags")  # where some exports of OpenStreetMap put the properties
        _collect(node.get("geometry"), given | tags if isinstance(tags, dict) else given, into, depth + 1)
    elif isinstance(kind, str) and kind in _HOLDERS:
        for member in _list(node.get(_HOLDERS[kind]), _HOLDERS[kind], into):
            _collect(member, properties, into, depth + 1)
    elif isinstance(kind, str) and kind.removeprefix("Multi") in _SHAPES:
        coordinates = _list(node.get("coordinates"), f"coordinates of a {kind}", into)
        for part in coordinates if kind.startswith("Multi") else [coordinates]:
            _add(kind.removeprefix("Multi"), part, properties, into)
    else:
        found = spell(node) if kind is None else f"the type {spell(kind)}"
        raise InputError([f"{into.path}: has {found}, which is not a GeoJSON feature or geometry"])


def _add(kind: str, coordinates: Any, properties: Mapping[str, Any], into: Features) -> None:
    if kind == "Point" or coordinates == []:
        into.ignored["points" if coordinates else "features without geometry"] += 1
        return
    given = _list(coordinates, f"a {kind}", into) if kind == "Polygon" else [coordinates]
    rings = [_list(ring, f"the outline of a {kind}", into) for ring in given]
    at_most(sum(map(len, rings)), CORNERS, "corners", into.path)
    turned = [[corner[1::-1] if isinstance(corner, list) else corner for corner in ring] for ring in rings]
    into.add_drawn(turned, properties, line=kind == "LineString")


def _list(value: Any, name: str, into: Features) -> list[Any]:
    if not isinstance(value, list):
        raise InputError([f"{into.path}: {name} is {spell(value)}, must be a list"])
    return value
