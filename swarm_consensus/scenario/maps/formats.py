"""Detect the format of a map from its content, and read it: GeoJSON (RFC 7946), KML, KMZ, GML or shapefiles."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache, partial
from pathlib import Path
from typing import Any, NoReturn
from xml.parsers import expat

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.limits import decoded
from swarm_consensus.scenario.map_limits import CONTAINERS, CORNERS, DEPTH, SHAPES, at_most, read_bounded
from swarm_consensus.scenario.maps import shapefiles
from swarm_consensus.scenario.maps.archives import unpacked
from swarm_consensus.scenario.maps.entries import MapEntry, as_written
from swarm_consensus.scenario.maps.features import Features
from swarm_consensus.scenario.maps.fences import POINT_LIST, read_plan, read_points, read_waypoints
from swarm_consensus.scenario.maps.missions import listed, mapping
from swarm_consensus.scenario.maps.reference_systems import Conversion, other_system
from swarm_consensus.scenario.maps.tags import NAMING, ZONE_LAYER
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.scenario.syntax.text import read

_HOLDERS = {"FeatureCollection": "features", "GeometryCollection": "geometries"}
_SHAPES = ("Point", "LineString", "Polygon")
_UNUSED = {"GroundOverlay": "image overlays", "Track": "tracks"}
_UNREAD = {  # elements that may be obstacles or zones, with the repair
    "NetworkLink": "copy the linked placemarks into this file, or delete the link",
    "Model": "replace the 3D model by a polygon of its outline",
    **dict.fromkeys(
        ("Curve", "Ring", "Arc", "ArcString", "Circle", "CircleByCenterPoint", "pos"),
        "convert the file to GeoJSON, for example with ogr2ogr",
    ),
}
_CORNER_LISTS = ("coordinates", "posList", "pos")
_OUTLINES = ("LinearRing", "LineString", "Point")  # elements that hold one of those
_MEMBERS = ("Placemark", "featureMember", "member")  # elements that hold one shape with its properties
_LEVELS = re.compile(r"""^["']?levels["']?[ \t]*:""", re.MULTILINE)  # identifies a building of Open-RMF
_PARAMETERS = re.compile(r"^[ \t]+ros__parameters[ \t]*:", re.MULTILINE)
_IMAGE = re.compile(r"^image[ \t]*:", re.MULTILINE)
_GML = "http://www.opengis.net/gml"
_AFTER_COMMA = re.compile(r",\s+")
_HEAD = 65_536  # characters that identify a format; the YAML file of a Nav2 map has about 150
MESHES = (".stl", ".obj", ".dae", ".glb")
_DESCRIPTIONS = (".sdf", ".world", ".urdf", ".xacro")
_KNOWN = (
    "the YAML file of a Nav2 map, GeoJSON, KML, KMZ, GML, a shapefile, "
    "a building.yaml of Open-RMF, a plan or geofence of QGroundControl or Mission Planner, "
    f"or a scene whose name ends in {', '.join(_DESCRIPTIONS + MESHES)}"
)
_GEOMETRY = re.compile(r'"type"\s*:\s*"(?:Multi)?(?:Polygon|LineString)"')
_IMAGES = (".pgm", ".pbm", ".ppm", ".pnm", ".png", ".bmp", ".jpg", ".jpeg", ".tif", ".tiff")


def is_scene(path: Path) -> bool:
    """Return whether a map is three-dimensional: an SDF or URDF world, or a mesh."""
    return path.suffix.lower() in (*_DESCRIPTIONS, *MESHES)


def read_geojson(content: dict[str, Any], path: Path) -> Features:
    """Return the polygons and lines of a GeoJSON object, or raise `InputError`."""
    features = Features(path)
    # Nav2's route graphs name Web Mercator, but have the coordinates of the map frame. Real ones are far from zero.
    features.is_metric = bool(re.search(r"EPSG\W+3857", str(content.get("crs"))))
    features.graph = content if features.is_metric and _has_edges(content) else None
    features.conversion = None if features.is_metric else _conversion(str(content.get("crs")), features)
    _collect(content, _of_layer(content.get("name")), features, 0)
    return features


def _has_edges(content: Any) -> bool:
    return any(
        "startid" in mapping(mapping(each).get("properties")) for each in listed(mapping(content).get("features"))
    )


def _conversion(system: str, into: Features) -> Conversion | None:
    """Return the conversion from the coordinate system that a file names; None if it needs none."""
    code, repair = other_system(system), "correct its name, or export the map in EPSG:4326"
    return Conversion(code, f"{into.path}: the coordinate system", repair, into.notes) if code else None


def _of_layer(name: Any) -> dict[str, str]:
    """Return the properties that the name of a layer or folder gives to its shapes."""
    return {"zone": name} if isinstance(name, str) and ZONE_LAYER.fullmatch(name) else {}


def _collect(node: Any, properties: Mapping[str, Any], into: Features, depth: int) -> None:
    at_most(depth, DEPTH, "levels of nesting", into.path, "flatten the collections")
    kind = node.get("type") if isinstance(node, dict) else None
    if node is None:
        into.ignored["features without geometry"] += 1
    elif kind == "Feature":
        given = mapping(node.get("properties"))
        if into.is_metric and "startid" in given:
            if depth != 1 or into.graph is None:
                raise InputError([f"{into.path}: has a route graph's edge outside its list of features; move it there"])
            return  # an edge of a route graph is no wall
        tags = mapping(given.get("tags"))  # where some exports of OpenStreetMap put the properties
        _collect(node.get("geometry"), {**given, **tags, **properties}, into, depth + 1)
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
    if coordinates == []:
        into.ignored["features without geometry"] += 1
        return
    if kind == "Point":
        into.add_point(coordinates[1::-1] if isinstance(coordinates, list) else coordinates, properties)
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
    parser.StartElementHandler = reader.start
    parser.EndElementHandler = reader.end
    parser.CharacterDataHandler = reader.text.append
    try:
        parser.Parse(document.lstrip(), True)
    except (expat.ExpatError, ValueError, LookupError) as error:  # the last two: an unsupported encoding
        raise InputError([f"{path}: can't be read as XML: {error}"]) from None
    return reader.features


def read_zip(data: bytes, path: Path) -> Features:
    """Return the shapes of the main document of a KMZ archive, or of zipped shapefiles; else raise `InputError`."""
    files, counts = unpacked(data, path)
    if not counts[".kml"]:
        return read_shapefiles(files, path)
    features = read_kml(next(iter(files.values())), path)
    features.ignored["further KML files in the archive"] += counts[".kml"] - 1
    features.ignored["shapefiles beside the KML file"] += counts[".shp"]
    return features


def read_shapefiles(files: Mapping[str, bytes], path: Path) -> Features:
    """Return the shapes of all shapefiles among some files, which are given by name; else raise `InputError`."""
    features = Features(path)
    for name, conversion, members in shapefiles.layers(files, path, features.notes):
        features.conversion = conversion
        for member in members:
            _collect(member, _of_layer(name), features, 0)
    return features


@dataclass(slots=True)
class _Geometry:
    tag: str
    rings: list[list[list[str]]]
    conversion: Conversion | None = None


class _Reader:
    """Collects the shapes of each placemark from the events of an XML parser."""

    def __init__(self, path: Path) -> None:
        self.features = Features(path)
        self.text: list[str] = []  # of the current element
        self._open: list[tuple[str, str]] = []  # tags, without prefix, and their attributes `name`
        self._properties: dict[str, str] = {}
        self._layers: dict[int, dict[str, str]] = {}  # properties that the open folders give, by their depth
        self._shapes: list[_Geometry] = []
        self._conversion_from = cache(partial(_conversion, into=self.features))
        self._corners = 0
        self._is_gml = False
        self._system = ""  # GML's latest srsName
        self._dimensions = "2"  # its latest srsDimension

    def refuse_doctype(self, *_: object) -> NoReturn:
        """Refuse a document type, and with it all entity declarations."""
        raise InputError([f"{self.features.path}: has a <!DOCTYPE>, which KML does not use; remove it"])

    def start(self, name: str, attributes: dict[str, str]) -> None:
        tag, path = name.rpartition(":")[2], self.features.path
        if not self._open and tag not in ("kml", "Document", "Folder", "Placemark"):
            self._is_gml = any(value.startswith(_GML) for value in attributes.values())
            if not self._is_gml:
                raise InputError([f"{path}: is XML that begins with <{name[:40]}>, must be KML or GML"])
        if tag in _UNREAD and (tag != "pos" or self._within("LinearRing", "LineString")):
            raise InputError([f"{path}: has a <{tag}>, which is not supported and may be an obstacle; {_UNREAD[tag]}"])
        self._system = attributes.get("srsName", self._system)
        self._dimensions = attributes.get("srsDimension", self._dimensions)
        if tag in _MEMBERS:
            self._flush()
        elif tag in _UNUSED:
            self.features.ignored[_UNUSED[tag]] += 1
        elif tag in _SHAPES or (tag == "LinearRing" and not self._within("Polygon")):
            self._shapes.append(_Geometry(tag, []))
            at_most(len(self._shapes), SHAPES, "shapes", path)
        self._open.append((tag, attributes.get("name", "")))
        at_most(len(self._open), DEPTH, "levels of nesting", path, "flatten the folders")
        self.text.clear()

    def end(self, _: str) -> None:
        tag, name = self._open.pop()
        parent, parent_name = self._open[-1] if self._open else ("", "")
        if tag in _CORNER_LISTS and parent in _OUTLINES and self._shapes:
            self._add_ring(self._shapes[-1], has_commas=tag == "coordinates")
        elif tag == "SimpleData" or (parent, tag) in (("Data", "value"), ("Placemark", "name")):
            self._properties[name or parent_name or tag] = "".join(self.text)
        elif self._is_gml and tag.lower() in (*NAMING, "building") and self._within(*_MEMBERS):
            self._properties[tag] = "".join(self.text)
        elif (parent, tag) == ("Folder", "name"):
            self._layers[len(self._open) - 1] = _of_layer("".join(self.text))
        elif tag in _MEMBERS or not self._open:
            self._flush()
        self._layers.pop(len(self._open), None)

    def _add_ring(self, shape: _Geometry, has_commas: bool) -> None:
        """Add the corners in the current element to a shape, latitude first. The outer ring comes before the holes."""
        words = _AFTER_COMMA.sub(",", "".join(self.text)).split(maxsplit=CORNERS)
        self._corners += len(words)
        at_most(self._corners, CORNERS, "corners", self.features.path)
        shape.conversion = self._conversion_from(self._system)
        if has_commas:
            corners = [word.split(",", 2)[:2] for word in words]
        else:
            corners = [words[at : at + 2] for at in range(0, len(words), 3 if self._dimensions == "3" else 2)]
        if not self._is_north_first(shape.conversion):
            corners = [corner[::-1] for corner in corners]
        shape.rings.insert(0 if self._within("outerBoundaryIs", "exterior") else len(shape.rings), corners)

    def _is_north_first(self, conversion: Conversion | None) -> bool:
        """Return the order of the axes. Only an EPSG code in a URN or a URL has the authority's order."""
        has_authority_order = self._is_gml and "def" in self._system and "EPSG" in self._system
        return has_authority_order and (conversion is None or conversion.is_north_first)

    def _within(self, *tags: str) -> bool:
        return any(each in tags for each, _ in self._open)

    def _flush(self) -> None:
        """Add the shapes of a placemark, whose properties may follow its geometry."""
        for layer in self._layers.values():
            self._properties |= layer
        for shape in self._shapes:
            tag, rings = shape.tag, shape.rings
            self.features.conversion = shape.conversion
            if tag == "Point":
                self.features.add_point(rings[0][0] if rings and rings[0] else None, self._properties)
            elif tag == "LineString" and self._is_gml:
                self.features.add("edge", rings or [[]])
            else:
                self.features.add_drawn(rings or [[]], self._properties, line=tag == "LineString")
        self._properties = {}
        self._shapes = []


def read_mask(path: Path, option: str) -> dict[str, Any]:
    """Return the keys of the Nav2 mask that an `option` names; else raise `InputError`."""
    content = read_map(path)
    if not isinstance(content, dict):
        kind = "a map in degrees" if isinstance(content, Features) and not content.is_metric else "a vector map"
        raise InputError([f"{option} {path}: is {kind}, must be the YAML file of a Nav2 mask"])
    return content


def read_building(path: Path) -> MapEntry:
    """Return a building of Open-RMF; else raise `InputError`."""
    content = read_map(path)
    if not isinstance(content, MapEntry):
        raise InputError([f"--building {path}: has no levels, must be a building.yaml of Open-RMF"])
    return content


def read_route_graph(path: Path) -> MapEntry:
    """Return a route graph, which is in metres whatever system it names; else raise `InputError`."""
    with path.open("rb") as stream:
        text = decoded(read_bounded(stream, path), path).lstrip()
    content = _parsed(text, path, is_json=True) if text.startswith("{") else None
    if not _has_edges(content):
        raise InputError([f"--route-graph {path}: has no edge with a startid, must be a route graph in GeoJSON"])
    return MapEntry(content, path)


def read_map(path: Path) -> Features | MapEntry | dict[str, Any]:
    """Return the shapes of a vector map, a building, or the keys of a Nav2 map's YAML file; else raise `InputError`."""
    not_text = InputError([f"{path}: is not a text file in UTF-8; for a map image, pass its YAML file"])
    if path.suffix.lower() in _IMAGES:
        raise not_text
    with path.open("rb") as stream:
        data = read_bounded(stream, path)
    if data.startswith(b"PK"):
        return read_zip(data, path)
    if data.startswith(shapefiles.SIGNATURE) or path.suffix.lower() in shapefiles.PARTS:
        return read_shapefiles(shapefiles.beside(path), path)
    if path.suffix.lower() in (".kml", ".gml"):  # XML declares its own encoding
        return read_kml(data, path)
    if b"\0" in data[:_HEAD]:
        raise not_text
    return _text_map(decoded(data, path), path)


def _text_map(text: str, path: Path) -> Features | MapEntry | dict[str, Any]:
    head = text[:_HEAD].lstrip()
    if head.startswith("<"):
        return read_kml(text, path)
    if head.startswith("QGC WPL"):
        return read_waypoints(text, path)
    if POINT_LIST.match(head):
        return read_points(text, path)
    if _PARAMETERS.search(text) and not _IMAGE.search(text):
        repair = "name the YAML file beside the map's image; `swarm import` makes places of a docking_server's docks"
        raise InputError([f"{path}: is a parameter file of ROS, not a map; {repair}"])
    return _building(text, path) or _structured(_parsed(text, path, is_json=head.startswith("{")), path)


def _building(text: str, path: Path) -> MapEntry | None:
    if text[:_HEAD].lstrip().startswith("{") or not _LEVELS.search(text.replace("\r", "\n")):
        return None
    content, node = read(text, str(path))
    return None if node is None or "image" in mapping(content) else MapEntry(as_written(node), path)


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
