"""Reads the triangles of a mesh file, within limits."""

from __future__ import annotations

import io
import json
import re
from collections.abc import Callable
from importlib.util import find_spec
from pathlib import Path

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.map_limits import FEWER_TRIANGLES, TRIANGLES, at_most, read_bounded
from swarm_consensus.utilities.arrays import Array

_STL_HEADER, _STL_TRIANGLE = 84, 50  # bytes
_GLB_HEADER = 20  # bytes, up to the JSON text


def _count_stl(data: bytes) -> int:
    stated = int.from_bytes(data[_STL_HEADER - 4 : _STL_HEADER], "little")
    return stated if len(data) == _STL_HEADER + _STL_TRIANGLE * stated else data.lower().count(b"endfacet")


def _count_obj(data: bytes) -> int:
    return len(re.findall(rb"(?:^|[\r\n])f[ \t]", data))


def _count_collada(data: bytes) -> int:
    return sum(map(int, re.findall(rb"<(?:triangles|polylist|polygons)\b[^>]*\bcount=.(\d{1,12})", data)))


def _count_glb(data: bytes) -> int:
    length = int.from_bytes(data[12:16], "little")
    content = json.loads(data[_GLB_HEADER : _GLB_HEADER + length])
    parts = [part for mesh in content.get("meshes", ()) for part in mesh["primitives"]]
    lists = [part.get("indices", part["attributes"]["POSITION"]) for part in parts]
    return sum(int(content["accessors"][each]["count"]) for each in lists) // 3


# The number of faces that a file declares, by its suffix. Polygons and instances add more, which are counted later.
FORMATS: dict[str, Callable[[bytes], int]] = {
    ".stl": _count_stl,
    ".obj": _count_obj,
    ".dae": _count_collada,
    ".glb": _count_glb,
}


def read_mesh(path: Path) -> Array:
    """Return the triangles of a mesh, (k, 3, 3), along the file's own axes; else raise `InputError`.

    They are in metres if the file states its unit. Neither materials nor textures are read.
    """
    suffix = path.suffix.lower()
    if suffix not in FORMATS:
        raise InputError([f"{path}: must be a mesh in one of the formats {', '.join(FORMATS)}; export it as one"])
    if find_spec("trimesh") is None:
        raise InputError([f"{path}: needs trimesh, which is not installed; deploy with `swarm fleet make`"])
    with path.open("rb") as stream:
        data = read_bounded(stream, path)
    try:
        at_most(FORMATS[suffix](data), TRIANGLES, "triangles", path, FEWER_TRIANGLES)
        triangles = _loaded(data, path)
    except InputError:
        raise
    except Exception as error:  # the loaders raise whatever a damaged file makes them meet
        cause = f"{type(error).__name__}: {error}"
        raise InputError([f"{path}: can't be read as a {suffix} mesh ({cause}); export it again"]) from None
    if not len(triangles) or not np.isfinite(triangles).all():
        raise InputError([f"{path}: has no triangles, or a corner that is not a number; export it again"])
    return triangles


def has_y_up(path: Path) -> bool:
    """Return whether a mesh's format or the file itself says that its y axis points up."""
    suffix = path.suffix.lower()
    return suffix == ".glb" or (suffix == ".dae" and b"Y_UP" in path.read_bytes())


def _loaded(data: bytes, path: Path) -> Array:
    import trimesh  # noqa: PLC0415 - takes 0.3 s, and many descriptions have no mesh

    stream = io.BytesIO(data.removeprefix(b"\xef\xbb\xbf"))  # without a name, no other file is opened
    scene = trimesh.load_scene(stream, path.suffix.lower()[1:], process=False, skip_materials=True)
    placed = [(pose, scene.geometry[name]) for pose, name in (scene.graph[node] for node in scene.graph.nodes_geometry)]
    meshes = [(pose, mesh) for pose, mesh in placed if isinstance(mesh, trimesh.Trimesh)]
    at_most(sum(len(mesh.faces) for _, mesh in meshes), TRIANGLES, "triangles", path, FEWER_TRIANGLES)
    parts = [mesh.triangles @ pose[:3, :3].T + pose[:3, 3] for pose, mesh in meshes]
    unit = trimesh.units.unit_conversion(scene.units, "meters") if scene.units else 1.0
    return np.asarray(unit * np.concatenate([np.empty((0, 3, 3)), *parts]))
