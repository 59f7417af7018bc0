"""Detect the format of a map from its content, and read it: GeoJSON (RFC 7946), KML, KMZ (zipped KML) or GML."""

from __future__ import annotations

import io
import json
import re
import zipfile
import zlib
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from collections.abc import Mapping
from pathlib import Path
from typing import Any, NoReturn
from xml.parsers import expat

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.maps.features import Features
from swarm_consensus.scenario.maps.fences import POINT_LIST, read_plan, read_points, read_waypoints
from swarm_consensus.scenario.maps.limits import CONTAINERS, CORNERS, DEPTH, SHAPES, at_most, read_bounded
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.scenario.syntax.text import read

_HOLDERS = {"FeatureCollection": "features", "GeometryCollection": "geometries"}
_SHAPES = ("Point", "LineString", "Polygon")
_UNUSED = {
    "Point": "points",
    "NetworkLink": "links to other KML files",
    "GroundOverlay": "image overlays",
    "Model": "3D models",
    "Track": "tracks",
}
_NODE = 0.1  # m, radius of a node of a route graph
_GML = "http://www.opengis.net/gml"
_AFTER_COMMA = re.compile(r",\s+")
_HEAD = 65_536  # characters that identify a format; the YAML file of a Nav2 map has about 150
_KNOWN = (
    "the YAML file of a Nav2 map, GeoJSON, KML, KMZ, GML, or a plan or geofence of QGroundControl or Mission Planner"
)
_GEOMETRY = re.compile(r'"type"\s*:\s*"(?:Multi)?(?:Polygon|LineString)"')
_IMAGES = (".pgm", ".pbm", ".ppm", ".pnm", ".png", ".bmp", ".jpg", ".jpeg", ".tif", ".tiff")


def read_geojson(content: dict[str, Any], path: Path) -> Features:
    """Return the polygons and lines of a GeoJSON object, or raise `InputError`."""
    features = Features(path)
    # Nav2's route graphs name Web Mercator, but have the coordinates of the map frame. Real ones are far from zero.
    features.is_metric = bool(re.search(r"EPSG\W+3857", str(content.get("crs"))))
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
        if into.is_metric and "startid" in given:
            into.ignored["edges of the route graph, since robots plan their own paths"] += 1
            return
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
    if kind == "Point" and into.is_metric and _list(coordinates, "a Point", into):
        into.add("node", [[coordinates[1::-1]]], radius=_NODE)
        return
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


def read_kml(document: str | bytes, path: Path) -> Features:
    """Return the polygons and lines of a KML document, or the polygons of a GML document; else raise `InputError`."""
    reader, parser = _Reader(path), expat.ParserCreate()
    parser.buffer_text = True
    parser.StartDoctypeDeclHandler = reader.refuse_doctype
    parser.StartElementHandler, parser.EndElementHandler = reader.start, reader.end
    parser.CharacterDataHandler = reader.text.append
    try:
        parser.Parse(document.lstrip(), True)
    except (expat.ExpatError, ValueError, LookupError) as error:  # the last two: an unsupported encoding
        raise InputError([f"{path}: can't be read as XML: {error}"]) from None
    return reader.features


def read_kmz(data: bytes, path: Path) -> Features:
    """Return the polygons and lines of the main document of a KMZ archive, or raise `InputError`."""
    try:
        with zipfile.ZipFile(io.BytesIO(data)) as archive:
            documents = [entry for entry in archive.infolist() if entry.filename.lower().endswith(".kml")]
            if not documents:
                raise InputError([f"{path}: is a zip archive without a .kml file; unpack it and pass the map"])
            main = min(documents, key=lambda entry: (entry.filename.count("/"), entry.filename != "doc.kml"))
            if main.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):  # others unpack without bound
                raise InputError([f"{path}: is not compressed with Deflate; unpack it and pass the .kml file"])
            with archive.open(main) as stream:
                document = read_bounded(stream, path, "bytes when unpacked")
    except (zipfile.BadZipFile, zlib.error, RuntimeError, EOFError, ValueError, OSError) as error:
        raise InputError([f"{path}: can't be read as a zip archive: {error}"]) from None
    features = read_kml(document, path)
    features.ignored["further KML files in the archive"] += len(documents) - 1
    return features


class _Reader:
    """Collects the shapes of each placemark from the events of an XML parser."""

    def __init__(self, path: Path) -> None:
        self.features = Features(path)
        self.text: list[str] = []  # of the current element
        self._open: list[tuple[str, str]] = []  # tags, without prefix, and their attributes `name`
        self._properties: dict[str, str] = {}
        self._shapes: list[tuple[bool, list[list[list[str]]]]] = []  # whether it is a line, and its rings
        self._corners = 0
        self._is_gml = False
        self._system, self._dimensions = "", "2"  # GML's latest srsName and srsDimension

    def refuse_doctype(self, *_: object) -> NoReturn:
        """Refuse a document type, and with it all entity declarations."""
        raise InputError([f"{self.features.path}: has a <!DOCTYPE>, which KML does not use; remove it"])

    def start(self, name: str, attributes: dict[str, str]) -> None:
        tag, path = name.rpartition(":")[2], self.features.path
        if not self._open and tag not in ("kml", "Document", "Folder", "Placemark"):
            self._is_gml = any(value.startswith(_GML) for value in attributes.values())
            if not self._is_gml:
                raise InputError([f"{path}: is XML that begins with <{name[:40]}>, must be KML or GML"])
        self._system = attributes.get("srsName", self._system)
        self._dimensions = attributes.get("srsDimension", self._dimensions)
        if tag == "Placemark":
            self._flush()
        elif tag in _UNUSED:
            self.features.ignored[_UNUSED[tag]] += 1
        elif tag in ("Polygon", "LineString") or (tag == "LinearRing" and not self._within("Polygon")):
            self._shapes.append((tag == "LineString", []))
            at_most(len(self._shapes), SHAPES, "shapes", path)
        self._open.append((tag, attributes.get("name", "")))
        at_most(len(self._open), DEPTH, "levels of nesting", path, "flatten the folders")
        self.text.clear()

    def end(self, _: str) -> None:
        tag, name = self._open.pop()
        parent, parent_name = self._open[-1] if self._open else ("", "")
        if tag in ("coordinates", "posList") and parent in ("LinearRing", "LineString") and self._shapes:
            corners = _AFTER_COMMA.sub(",", "".join(self.text)).split(maxsplit=CORNERS)
            self._corners += len(corners)
            at_most(self._corners, CORNERS, "corners", self.features.path)
            rings = self._shapes[-1][1]
            position = 0 if self._within("outerBoundaryIs") or self._within("exterior") else len(rings)
            step = 3 if self._dimensions == "3" else 2
            listed = [corners[at : at + 2] for at in range(0, len(corners), step)]
            pairs = listed if tag == "posList" else [corner.split(",", 2)[:2] for corner in corners]
            # only an EPSG code in a URN or a URL puts the latitude first
            is_swapped = self._is_gml and "def" in self._system and "EPSG" in self._system
            rings.insert(position, pairs if is_swapped else [pair[::-1] for pair in pairs])
        elif tag == "SimpleData" or (parent, tag) in (("Data", "value"), ("Placemark", "name")):
            self._properties[name or parent_name or tag] = "".join(self.text)
        elif tag == "Placemark" or not self._open:
            self._flush()

    def _within(self, tag: str) -> bool:
        return any(each == tag for each, _ in self._open)

    def _flush(self) -> None:
        """Add the shapes of a placemark, whose properties may follow its geometry."""
        for line, rings in self._shapes:
            if line and self._is_gml:  # such as the edges of a parcel
                self.features.ignored["lines"] += 1
            else:
                self.features.add_drawn(rings or [[]], self._properties, line=line)
        self._properties, self._shapes = {}, []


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
