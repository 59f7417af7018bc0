"""Unpack the map in a zip archive, within the limit on its size: the main document of a KMZ, or else shapefiles."""

from __future__ import annotations

import io
import zipfile
import zlib
from collections import Counter
from pathlib import Path, PurePosixPath

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.map_limits import FILE_BYTES, at_most
from swarm_consensus.scenario.maps.shapefiles import PARTS


def unpacked(data: bytes, path: Path) -> tuple[dict[str, bytes], Counter[str]]:
    """Return the files of the map by their names, and the number of files of each suffix; else raise `InputError`."""
    files, size = {}, 0
    try:
        with zipfile.ZipFile(io.BytesIO(data)) as archive:
            # macOS adds a file of attributes for each file, with the same suffix
            entries = [each for each in archive.infolist() if not PurePosixPath(each.filename).name.startswith("._")]
            for entry in _of_map(entries, path):
                if entry.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):  # others unpack without bound
                    raise InputError([f"{path}: is not compressed with Deflate; unpack it and pass the map"])
                with archive.open(entry) as stream:
                    files[entry.filename] = stream.read(FILE_BYTES + 1 - size)
                size += len(files[entry.filename])
                at_most(size, FILE_BYTES, "bytes when unpacked", path)
    except (zipfile.BadZipFile, zlib.error, RuntimeError, EOFError, ValueError, OSError) as error:
        raise InputError([f"{path}: can't be read as a zip archive: {error}"]) from None
    return files, Counter(map(_suffix, entries))


def _of_map(entries: list[zipfile.ZipInfo], path: Path) -> list[zipfile.ZipInfo]:
    if documents := [entry for entry in entries if _suffix(entry) == ".kml"]:
        return [min(documents, key=lambda entry: (entry.filename.count("/"), entry.filename != "doc.kml"))]
    if ".shp" not in map(_suffix, entries):
        raise InputError([f"{path}: is a zip archive without a .kml or .shp file; unpack it and pass the map"])
    return [entry for entry in entries if _suffix(entry) in PARTS]


def _suffix(entry: zipfile.ZipInfo) -> str:
    return PurePosixPath(entry.filename).suffix.lower()
