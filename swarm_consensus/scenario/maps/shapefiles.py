"""Convert ESRI shapefiles to GeoJSON features in WGS 84, with the optional libraries pyshp and pyproj."""

from __future__ import annotations

import io
import math
import struct
import warnings
from collections.abc import Iterator, Mapping
from importlib import import_module
from pathlib import Path, PurePosixPath
from typing import Any

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.maps.limits import CORNERS, SHAPES, at_most, read_bounded
from swarm_consensus.scenario.syntax.form import spell

PARTS = (".shp", ".shx", ".dbf", ".prj")  # geometry, its index, attributes and coordinate system
SIGNATURE = b"\x00\x00\x27\x0a"  # of .shp and .shx
_NEEDED = {".prj": "names its coordinate system", ".dbf": "says which shapes are obstacles and zones"}
_NULL, _MULTIPATCH = 0, 31  # shape types
_RINGS = 2_000  # of one shape; pyshp assigns holes to outlines in quadratic time
_ACCURATE = 2.0  # m, error of a conversion that gets no note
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


def layers(files: Mapping[str, bytes], path: Path, notes: list[str]) -> Iterator[tuple[str, list[dict[str, Any]]]]:
    """Yield the name and the GeoJSON features of each shapefile among some files; else raise `InputError`."""
    try:
        pyshp, pyproj = import_module("shapefile"), import_module("pyproj")
    except ImportError:
        raise InputError([f"{path}: shapefiles need the extra 'survey': pip install pyshp pyproj"]) from None
    by_name = {name.lower(): data for name, data in files.items()}
    for name in sorted(name[:-4] for name in files if name.lower().endswith(".shp")):
        parts = {suffix: by_name[key] for suffix in PARTS if (key := name.lower() + suffix) in by_name}
        for suffix, purpose in _NEEDED.items():
            if suffix not in parts:
                repair = f"put it beside {name}.shp, or {_EXPORT}"
                raise InputError([f"{path}: {name}{suffix} is missing, which {purpose}; {repair}"])
        where = f"{path}: {name}.prj"
        transformer = _transformer(pyproj, parts[".prj"].decode("utf-8-sig", errors="replace").strip(), where)
        features = _features(pyshp, parts, name, path)
        geometries = [each["geometry"] for each in features if each["geometry"]]
        for geometry in geometries:
            geometry["coordinates"] = _in_degrees(geometry["coordinates"], transformer, where)
        if geometries and (error := _accuracy(pyproj, transformer)) > _ACCURATE:
            notes.append(f"{name}.shp is converted to WGS 84 with an error of about {error:g} m; allow for it")
        yield PurePosixPath(name).name, features


def _transformer(pyproj: Any, text: str, where: str) -> Any:
    """Return the conversion to longitude and latitude. A guessed datum could be wrong by hundreds of metres."""
    try:
        system = pyproj.CRS.from_user_input(text)
    except pyproj.exceptions.CRSError:
        raise InputError([f"{where} is {spell(text)}, which is no known coordinate system; {_EXPORT}"]) from None
    try:
        if system.is_geographic or system.is_projected:
            return pyproj.Transformer.from_crs(system, "EPSG:4326", always_xy=True, allow_ballpark=False)
    except pyproj.exceptions.ProjError:
        pass
    raise InputError([f"{where} names {spell(system.name)}, which has no known conversion to WGS 84; {_EXPORT}"])


def _accuracy(pyproj: Any, transformer: Any) -> float:
    """Return the stated error of the last conversion, m. PROJ chooses among several by the position."""
    try:
        return float(transformer.get_last_used_operation().accuracy)
    except pyproj.exceptions.ProjError:  # there was no choice
        return float(transformer.accuracy)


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
    return None if shape.shapeType == _NULL or not shape.points else dict(shape.__geo_interface__)


def _in_degrees(coordinates: Any, transformer: Any, where: str) -> list[Any]:
    """Convert a position, or nested lists of them, to longitude and latitude."""
    if not coordinates or isinstance(coordinates[0], (list, tuple)):
        return [_in_degrees(each, transformer, where) for each in coordinates]
    longitude, latitude = transformer.transform(*coordinates[:2])
    if not (math.isfinite(longitude) and abs(latitude) <= 90.0):
        found = f"does not fit the corner {list(coordinates[:2])}"
        raise InputError([f"{where} {found}; assign the right coordinate system to the layer, and {_EXPORT}"])
    return [longitude, latitude]
