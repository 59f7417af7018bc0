"""Detect the format of a map from its content, and read it."""

from __future__ import annotations

import json
import re
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from pathlib import Path
from typing import Any

from swarm_consensus.errors import InputError
from swarm_consensus.maps.features import Features
from swarm_consensus.maps.fences import POINT_LIST, read_plan, read_points, read_waypoints
from swarm_consensus.maps.geojson import read_geojson
from swarm_consensus.maps.kml import read_kml, read_kmz
from swarm_consensus.maps.limits import CONTAINERS, SHAPES, at_most, read_bounded
from swarm_consensus.scenario.reading.text import read

_HEAD = 65_536  # characters that identify a format; the YAML file of a Nav2 map has about 150
_KNOWN = "the YAML file of a Nav2 map, GeoJSON, KML, KMZ, or a geofence of QGroundControl or Mission Planner"
_GEOMETRY = re.compile(r'"type"\s*:\s*"(?:Multi)?(?:Polygon|LineString)"')
_IMAGES = (".pgm", ".pbm", ".ppm", ".pnm", ".png", ".bmp", ".jpg", ".jpeg", ".tif", ".tiff")


def read_map(path: Path) -> Features | dict[str, Any]:
    """Return the shapes of a vector map, or the keys of a Nav2 map's YAML file; else raise `InputError`."""
    not_text = InputError([f"{path}: is not a text file; for a map image, pass its YAML file"])
    if path.suffix.lower() in _IMAGES:
        raise not_text
    with path.open("rb") as stream:
        data = read_bounded(stream, path)
    if data.startswith(b"PK"):
        return read_kmz(data, path)
    # Only names can have bytes that are not UTF-8, as in a file from Windows.
    text = data.decode("utf-16" if data.startswith((BOM_UTF16_LE, BOM_UTF16_BE)) else "utf-8-sig", errors="replace")
    head = text[:_HEAD].lstrip()
    if "\0" in head:
        raise not_text
    if head.startswith("<"):
        return read_kml(text, path)
    if head.startswith("QGC WPL"):
        return read_waypoints(text, path)
    if POINT_LIST.match(head):
        return read_points(text, path)
    return _structured(_parsed(text, path, is_json=head.startswith("{")), path)


def _parsed(text: str, path: Path, is_json: bool) -> Any:
    if not is_json:
        is_plan = len(text) <= _HEAD and ("image" in text or "resolution" in text)
        return read(text, str(path))[0] if is_plan else None
    # Counting is ten times faster than parsing, and bounds its memory.
    at_most(min(len(_GEOMETRY.findall(text)), text.count('"coordinates"')), SHAPES, "shapes", path)
    at_most(text.count("[") + text.count("{"), CONTAINERS, "JSON arrays and objects", path)
    try:
        return json.loads(text)
    except (ValueError, RecursionError) as error:
        raise InputError([f"{path}: can't be read as JSON: {error}"]) from None


def _structured(content: Any, path: Path) -> Features | dict[str, Any]:
    if isinstance(content, dict):
        if content.get("fileType") in ("Plan", "GeoFence"):
            return read_plan(content, path)
        if isinstance(content.get("type"), str):
            return read_geojson(content, path)
        if "image" in content or "resolution" in content:
            return content
    raise InputError([f"{path}: must be {_KNOWN}"])
