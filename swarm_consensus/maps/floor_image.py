"""A Nav2 map as a picture for the console's background."""

from __future__ import annotations

import io
import math
from pathlib import Path
from typing import NamedTuple

from PIL import Image

from swarm_consensus.errors import InputError
from swarm_consensus.maps.formats import read_map
from swarm_consensus.maps.occupancy import read_shades

LONGEST = 4096  # pixels along a side, which the browser of a tablet still draws


class FloorImage(NamedTuple):
    png: bytes  # black; opaque where occupied, faint where unknown, transparent where free
    transform: list[float]  # a to f: column u and row v lie at x = a u + c v + e and y = b u + d v + f, m


def floor_image(path: Path) -> FloorImage:
    """Return the picture of a Nav2 map, given its YAML file; else raise `InputError`."""
    if not path.is_file():
        raise InputError([f"{path}: no such file"])
    try:
        content = read_map(path)
    except InputError:
        content = None
    except OSError as error:
        raise InputError([f"{path}: can't be read: {error.strerror}"]) from None
    if not isinstance(content, dict):
        raise InputError([f"{path}: a floor plan must be the YAML file of a Nav2 map, with image and resolution"])
    opacity, axes, corner = read_shades(content, path)
    factor = math.ceil(max(opacity.size) / LONGEST)
    opacity = opacity.reduce(factor)
    png = io.BytesIO()
    Image.merge("LA", [Image.new("L", opacity.size), opacity]).save(png, "PNG", compress_level=3)
    return FloorImage(png.getvalue(), [*(factor * axes).ravel().tolist(), *corner.tolist()])
