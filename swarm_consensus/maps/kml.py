"""Read KML, and KMZ, which is KML in a zip archive."""

from __future__ import annotations

import io
import re
import zipfile
import zlib
from pathlib import Path
from typing import NoReturn
from xml.parsers import expat

from swarm_consensus.errors import InputError
from swarm_consensus.maps.features import Features
from swarm_consensus.maps.limits import CORNERS, DEPTH, SHAPES, at_most, read_bounded

_UNUSED = {
    "Point": "points",
    "NetworkLink": "links to other KML files",
    "GroundOverlay": "image overlays",
    "Model": "3D models",
    "Track": "tracks",
}
_AFTER_COMMA = re.compile(r",\s+")


def read_kml(document: str | bytes, path: Path) -> Features:
    """Return the polygons and lines of a KML document, or raise `InputError`."""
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

    def refuse_doctype(self, *_: object) -> NoReturn:
        """Refuse a document type, and with it all entity declarations."""
        raise InputError([f"{self.features.path}: has a <!DOCTYPE>, which KML does not use; remove it"])

    def start(self, name: str, attributes: dict[str, str]) -> None:
        tag, path = name.rpartition(":")[2], self.features.path
        if not self._open and tag not in ("kml", "Document", "Folder", "Placemark"):
            raise InputError([f"{path}: is XML that begins with <{name[:40]}>, must be KML"])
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
        if tag == "coordinates" and parent in ("LinearRing", "LineString") and self._shapes:
            corners = _AFTER_COMMA.sub(",", "".join(self.text)).split(maxsplit=CORNERS)
            self._corners += len(corners)
            at_most(self._corners, CORNERS, "corners", self.features.path)
            rings = self._shapes[-1][1]
            position = 0 if self._within("outerBoundaryIs") else len(rings)
            rings.insert(position, [corner.split(",", 2)[1::-1] for corner in corners])
        elif tag == "SimpleData" or (parent, tag) in (("Data", "value"), ("Placemark", "name")):
            self._properties[name or parent_name or tag] = "".join(self.text)
        elif tag == "Placemark" or not self._open:
            self._flush()

    def _within(self, tag: str) -> bool:
        return any(each == tag for each, _ in self._open)

    def _flush(self) -> None:
        """Add the shapes of a placemark, whose properties may follow its geometry."""
        for line, rings in self._shapes:
            self.features.add_drawn(rings or [[]], self._properties, line=line)
        self._properties, self._shapes = {}, []
