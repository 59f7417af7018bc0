"""The largest maps that the import accepts. docs/specification/maps.md lists these limits."""

from __future__ import annotations

from pathlib import Path
from typing import IO

from swarm_consensus.errors import InputError

FILE_BYTES = 32_000_000  # of a vector map, also when unpacked
PIXELS = 150_000_000
SHAPES = 20_000  # polygons, circles and lines
CORNERS = 500_000  # of all shapes, or of the outlines in an image, before simplification
CONTAINERS = 700_000  # JSON arrays and objects: one for each corner, and ten for each shape
DEPTH = 100  # of XML elements and of GeoJSON collections
TRIANGLES = 200_000  # of a mesh, and of all shapes of a scene
FEWER_TRIANGLES = "simplify the meshes, or give the models coarser collision shapes"


def at_most(count: int, limit: int, what: str, path: Path, repair: str = "cut the map to your site") -> None:
    """Raise `InputError` if a count, which may be a running count, exceeds its limit."""
    if count > limit:
        raise InputError([f"{path}: has more than {limit:,} {what}, which is the limit; {repair}"])


def read_bounded(stream: IO[bytes], path: Path, what: str = "bytes") -> bytes:
    """Return the content of a stream without reading more than the limit, whatever size it claims to have."""
    data = stream.read(FILE_BYTES + 1)
    at_most(len(data), FILE_BYTES, what, path)
    return data
