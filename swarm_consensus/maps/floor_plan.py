"""Import a Nav2 occupancy map: an image and a YAML file with its resolution and origin."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated, Any, Literal

import msgspec
import numpy as np
import shapely
from msgspec import Meta, inspect
from numpy.typing import NDArray
from PIL import Image, UnidentifiedImageError
from shapely import affinity

from swarm_consensus.errors import InputError
from swarm_consensus.maps.outlines import Outline, shrunk
from swarm_consensus.scenario.reading.form import problems

AROUND = 0.5  # m, solid border around the map, so that its outer walls become obstacles too
_UNKNOWN = 100  # in raw mode, brighter pixels are unknown
_GREY = 205  # unknown in trinary mode, although Nav2's default free_thresh of 0.25 would classify it as free
_Share = Annotated[float, Meta(ge=0, le=1)]


class _Plan(msgspec.Struct):
    """The keys of the map's YAML file that the import uses."""

    image: str
    resolution: Annotated[float, Meta(gt=0)]  # m per pixel
    origin: list[float]  # x, y and yaw of the lower left corner, m and rad
    negate: Any = 0
    occupied_thresh: _Share = 0.65
    free_thresh: _Share = 0.25
    mode: Literal["trinary", "scale", "raw"] = "trinary"


def read_plan(content: dict[str, Any], path: Path, tolerance: float) -> Outline:
    """Return the outline of the largest connected free area of a map; everything else is solid.

    Raises `InputError` if the map or its image cannot be read, or has no free space.
    """
    known = {key: value for key, value in content.items() if key in _Plan.__struct_fields__}
    found = [f"{path}: {problem}" for problem in problems(known, inspect.type_info(_Plan), "")]
    if not found and len(known["origin"]) not in (2, 3):
        found = [f"{path}: origin has {len(known['origin'])} numbers, must have 3: x, y and yaw"]
    if found:
        raise InputError(found)
    plan = msgspec.convert(known, _Plan)
    x, y, yaw = (*plan.origin, 0.0)[:3]
    free = _outline(_free(plan, path.parent / plan.image, path))
    free = affinity.affine_transform(free, [plan.resolution, 0.0, 0.0, plan.resolution, x, y])
    free = affinity.rotate(free, yaw, origin=(x, y), use_radians=True)
    interior = shrunk(free, tolerance)
    if interior.is_empty:
        raise InputError([f"{path}: {plan.image} has no free space at {plan.resolution:g} m per pixel"])
    fence = shapely.box(*np.add(interior.bounds, (-AROUND, -AROUND, AROUND, AROUND)).tolist())
    lost = sum(part.area for part in shapely.get_parts(free) if not part.intersects(interior))
    notes = (f"{lost:.0f} m² of free space are cut off from the largest area, and are solid",) if lost >= 1.0 else ()
    return Outline(fence, fence.difference(interior), notes=notes)


def _free(plan: _Plan, image_path: Path, path: Path) -> NDArray[np.bool_]:
    """Return the mask of pixels that are known to be free, bottom row first."""
    try:
        with Image.open(image_path) as image:
            opaque = np.asarray(image.convert("RGBA"))[::-1, :, 3] == 255
            lightness = np.asarray(image.convert("RGB"), dtype=float)[::-1].mean(axis=-1)
    except FileNotFoundError:
        raise InputError([f"{path}: image is '{plan.image}', and there is no {image_path}"]) from None
    except (UnidentifiedImageError, Image.DecompressionBombError, OSError) as error:
        raise InputError([f"{path}: image is '{plan.image}', which can't be read: {error}"]) from None
    if plan.mode == "raw":
        return np.asarray(lightness <= _UNKNOWN * plan.free_thresh)
    occupied = lightness / 255.0 if plan.negate else 1.0 - lightness / 255.0
    known = opaque & (lightness != _GREY) if plan.mode == "trinary" else opaque
    return np.asarray((occupied < plan.free_thresh) & known)


def _outline(pixels: NDArray[np.bool_]) -> shapely.Geometry:
    """Return the union of the set pixels as unit squares, the first at [0, 0]."""
    edges = np.diff(np.pad(pixels, ((0, 0), (1, 1))).astype(np.int8), axis=1)
    row, begins = np.nonzero(edges == 1)
    _, ends = np.nonzero(edges == -1)
    return shapely.union_all(shapely.box(begins, row, ends, row + 1))
