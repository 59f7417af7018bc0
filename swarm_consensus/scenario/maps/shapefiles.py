"""Read ESRI shapefiles as GeoJSON features, with the optional libraries pyshp and pyproj."""

from __future__ import annotations

import io
import struct
import warnings
from collections.abc import Iterator, Mapping
from importlib import import_module
from pathlib import Path, PurePosixPath
from typing import Any

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.map_limits import CORNERS, SHAPES, at_most, read_bounded
from swarm_consensus.scenario.maps.reference_systems import Conversion

PARTS = (".shp", ".shx", ".dbf", ".prj")  # geometry, its index, attributes and coordinate system
SIGNATURE = b"\x00\x00\x27\x0a"  # of .shp and .shx
_NEEDED = {".prj": "names its coordinate system", ".dbf": "says which shapes are obstacles and zones"}
_NULL, _MULTIPATCH = 0, 31  # shape types
_RINGS = 2_000  # of one shape; pyshp assigns holes to outlines in quadratic time
_EXPORT = "export the layer again in EPSG:4326"


def beside(path: Path) -> dict[str, bytes]:
    """Return the files that form a shapefile with the one at `path`, by their names."""
    files = {}
    for suffix in PARTS:
        names = [path] if path.suffix.lower() == suffix else map(path.with_suffix, (suffix, suffix.upper()))
        if found := next(filter(Path.is_file, names), None):
            with found.open("rb") as stream:
                files[found.name] = read_bounded(stream, found)
    if not any(name.lower().endswith(".shp") for name in files):
        raise InputError([f"{path}: is part of a shapefile, but {path.stem}.shp is missing; copy it beside this file"])
    return files


def layers(files: Mapping[str, bytes], path: Path, notes: list[str]) -> Iterator[tuple[str, Conversion, list[Any]]]:
    """Yield the name, coordinate system and features of each shapefile among some files; else raise `InputError`."""
    try:
        pyshp, _ = import_module("shapefile"), import_module("pyproj")
    except ImportError:
        raise InputError([f"{path}: shapefiles need the extra 'survey': pip install pyshp pyproj"]) from None
    by_name = {name.lower(): data for name, data in files.items()}
    for name in sorted(name[:-4] for name in files if name.lower().endswith(".shp")):
        parts = {suffix: by_name[key] for suffix in PARTS if (key := name.lower() + suffix) in by_name}
        for suffix, purpose in _NEEDED.items():
            if suffix not in parts:
                repair = f"put it beside {name}.shp, or {_EXPORT}"
                raise InputError([f"{path}: {name}{suffix} is missing, which {purpose}; {repair}"])
        system = parts[".prj"].decode("utf-8-sig", errors="replace").strip()
        repair = f"{_EXPORT}, after assigning its true coordinate system"
        conversion = Conversion(system, f"{path}: {name}.prj", repair, notes)
        yield PurePosixPath(name).name, conversion, _features(pyshp, parts, name, path)


def _features(pyshp: Any, parts: Mapping[str, bytes], name: str, path: Path) -> list[dict[str, Any]]:
    """Return the features of one shapefile in its own coordinates, without those that are marked as deleted."""
    streams = {suffix[1:]: io.BytesIO(data) for suffix, data in parts.items() if suffix != ".prj"}
    damage = (pyshp.ShapefileException, pyshp.GeoJSON_Error, pyshp.RingSamplingError, struct.error)
    features, corners, count = [], 0, 0
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # about text encodings and headers; the counts below detect lost shapes
            reader = pyshp.Reader(**streams, encodingErrors="replace")
            at_most(reader.numRecords, SHAPES, "shapes", path)
            for count, shape in enumerate(reader.iterShapes(), 1):
                at_most(corners := corners + len(shape.points), CORNERS, "corners", path)
                if count > reader.numRecords:
                    break
                if (record := reader.record(count - 1)) is not None:
                    # Every shape has every column, so an empty `building` must not make it one.
                    given = {key: value for key, value in record.as_dict().items() if value}
                    features.append({"type": "Feature", "properties": given, "geometry": _geometry(shape, name, path)})
    except (*damage, ValueError, LookupError, TypeError, OverflowError, OSError, EOFError, AssertionError) as error:
        raise InputError([f"{path}: {name}.shp or a file beside it is damaged ({error}); {_EXPORT}"]) from None
    if count != reader.numRecords:
        raise InputError([f"{path}: {name}.shp does not have the {reader.numRecords} shapes of {name}.dbf; {_EXPORT}"])
    return features


def _geometry(shape: Any, name: str, path: Path) -> dict[str, Any] | None:
    if shape.shapeType == _MULTIPATCH:
        raise InputError([f"{path}: {name}.shp has a MultiPatch, which is not supported; export its outline instead"])
    at_most(len(shape.parts), _RINGS, "parts in one shape", path, "split it into single parts")
    if shape.shapeType == _NULL or not shape.points:
        return None
    geometry = shape.__geo_interface__
    return {"type": geometry["type"], "coordinates": _as_lists(geometry["coordinates"])}


def _as_lists(coordinates: Any) -> Any:
    """Return a position, or nested sequences of them, as JSON has them."""
    return [_as_lists(each) for each in coordinates] if isinstance(coordinates, list | tuple) else coordinates
