"""Read the cells of a Nav2 map or mask as Nav2's map server does (nav2_map_server, map_io.cpp)."""

from __future__ import annotations

import math
import warnings
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Annotated, Any, Literal, NamedTuple

import msgspec
import numpy as np
import shapely
from msgspec import Meta, inspect
from numpy.typing import NDArray
from PIL import Image, UnidentifiedImageError

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.basics import Number, Share
from swarm_consensus.scenario.map_limits import CORNERS, PIXELS, SHAPES, at_most
from swarm_consensus.scenario.syntax.form import problems, spell
from swarm_consensus.utilities.arrays import Array

Mask = NDArray[np.bool_]

UNKNOWN_VALUE = 101  # of a cell in `read_values`
_FORMATS = ("PNG", "PPM", "BMP", "JPEG", "TIFF", "GIF", "WEBP", "TGA")  # of others, some start external programs
_WHITE = 255.0
_LETHAL = 100  # in raw mode, the value of an occupied cell; brighter pixels are unknown
_GREY = 205  # unknown in trinary mode, although Nav2's default free_thresh of 0.25 would classify it as free
_UNKNOWN = 24  # shade of unknown space in `read_shades`
_STRIP = 200_000  # pixels classified at once, so that a large image needs little more memory than its pixels
_TRUTH = {"true": True, "y": True, "yes": True, "on": True, "false": False, "n": False, "no": False, "off": False}
_LISTED = 10  # problems of one file
_COLOURED = "are coloured, and Nav2 versions read them differently, so they are closed: save the image in grey"
_SHADED = "are unknown or have a cost below lethal, and are not kept out of"
_COSTLY = "have a cost below lethal, so they are solid here, but unknown to AMCL and passable in Nav2's costmaps"
_SMALLER = "crop the image, or lower its resolution"


class _Plan(msgspec.Struct):
    """The keys of the map's YAML file that the import uses."""

    image: str
    resolution: Annotated[float, Meta(gt=0, le=100)]  # m per pixel
    origin: list[Number]  # x, y and yaw of the lower left corner, m and rad
    negate: bool = False
    occupied_thresh: Share = 0.65
    free_thresh: Share = 0.25
    mode: Literal["trinary", "scale", "raw"] = "trinary"


class MapImage(NamedTuple):
    """The place of a map's image. The point at a column and a row lies at ``(column - 1j * row) * step + corner``."""

    name: str
    size: tuple[int, int]  # columns and rows
    step: complex  # m, to the next column
    corner: complex  # m, the upper left one


class Cells(NamedTuple):
    """The free cells of a map, or the forbidden cells of a mask."""

    areas: list[shapely.Polygon]  # m, connected areas, largest first
    frame: shapely.Polygon  # m, the extent of the image
    notes: list[str]
    image: MapImage


class ValueGrid(NamedTuple):
    values: NDArray[np.uint8]  # rows from the south, each from the west
    origin: Array  # (2,) m, south-west corner
    cell: float  # m


def read_cells(content: dict[str, Any], path: Path, *, keep_out: bool = False) -> Cells:
    """Return the free areas of a map, or the occupied areas of a `keep_out` mask; else raise `InputError`."""
    plan = _plan(content, path)
    image = _image(plan, path)
    width, height = image.size
    marked = np.zeros((height + 2, width + 2), dtype=bool)  # top row first, with an unmarked rim
    doubtful: Counter[str] = Counter()  # pixels by the note on them
    corners, count, rows = [], 0, max(_STRIP // width, 1)
    for top in range(0, height + 1, rows):
        end = min(top + rows, height)
        if top < end:
            strip = image.crop((0, top, width, end))
            marked[top + 1 : end + 1, 1:-1], doubts = _classified(strip, plan, path, keep_out)
            doubtful.update(doubts)
        corners.append(_corners(marked[top : top + rows + 1]) + np.array([0, top]))
        count += len(corners[-1])
        at_most(count, CORNERS, "corners in the outlines of its image", path, f"remove speckles, {_SMALLER}")
    if doubtful[_SHADED] and not count:
        found = f"the mask closes nothing, although {doubtful[_SHADED]:,} pixels of {plan.image} are shaded"
        zones = f"with the value {_LETHAL}" if plan.mode == "raw" else "white" if plan.negate else "black"
        raise InputError([f"{path}: {found}; paint its zones {zones}. For a mask of speeds, pass --speed-mask"])
    points = np.concatenate(corners)
    at_most(_least_holes(points, marked), SHAPES, "separate obstacles", path, f"remove speckles, {_SMALLER}")
    axes, origin = _placement(plan)
    shapes = [shapely.box(0, 0, width, height), *_areas(points, marked)]
    frame, *areas = shapely.transform(shapes, lambda pixel: (pixel - (0, height)) @ axes + origin)
    notes = [f"{plan.image}: {pixels:,} pixels {note}" for note, pixels in doubtful.items() if pixels]
    notes += [f"{path.name}: {note}" for note in _ambiguities(plan, math.hypot(width, height) * plan.resolution)]
    placed = MapImage(plan.image, image.size, complex(*axes[0]), complex(*(origin - height * axes[1])))
    return Cells(sorted(areas, key=lambda area: -area.area), frame, notes, placed)


def image_size(file: Path) -> tuple[int, int] | None:
    """Return the columns and rows of an image; None if it cannot be read."""
    with suppress(OSError, ValueError, SyntaxError, Image.DecompressionBombError), warnings.catch_warnings():
        warnings.simplefilter("ignore", Image.DecompressionBombWarning)  # only the header is read
        if file.is_file():
            with Image.open(file, formats=_FORMATS) as image:
                return image.size
    return None


def _ambiguities(plan: _Plan, diagonal: float) -> Iterator[str]:
    """Name the keys that ROS programs read differently. `diagonal` is that of the image, m."""
    yaw = (*plan.origin, 0.0)[2]
    if (shift := 2.0 * diagonal * abs(math.sin(0.5 * yaw))) >= 0.005:
        yield (
            f"origin has a yaw of {yaw:g} rad, which is applied here. AMCL and Nav2's costmaps ignore it, and place "
            f"the image up to {shift:.2f} m elsewhere: 'swarm fleet make' needs a yaw of 0"
        )
    if plan.mode == "raw" and plan.negate:
        yield "negate is ignored in mode raw, as in Nav2, but ROS 1's map_server applies it: check the walls"
    if plan.mode != "raw" and plan.free_thresh > plan.occupied_thresh:
        yield "free_thresh exceeds occupied_thresh: shades between them are solid here, but free in newer Nav2 versions"


def read_shades(content: dict[str, Any], path: Path) -> tuple[Image.Image, Array, Array]:
    """Return a map's pixels as 0 (free), 255 (occupied) or a dark grey, and their place; else raise `InputError`.

    The point at (column, row) lies at ``(column, row) @ axes + corner``, m, with the second and third result.
    """
    plan = _plan(content, path)
    image = _image(plan, path)
    shades, rows = Image.new("L", image.size), max(_STRIP // image.width, 1)
    for top in range(0, image.height, rows):
        strip = image.crop((0, top, image.width, min(top + rows, image.height)))
        free, occupied = (_classified(strip, plan, path, keep_out)[0] for keep_out in (False, True))
        shades.paste(Image.fromarray(np.select([free, occupied], [0, 255], _UNKNOWN).astype(np.uint8)), (0, top))
    axes, origin = _placement(plan)
    return shades, axes, origin - image.height * axes[1]


def read_values(content: dict[str, Any], path: Path, limits: Array, notes: list[str]) -> ValueGrid:
    """Return a mask's cells, from 0 to 100 or `UNKNOWN_VALUE`, placed as by Nav2's filters; else raise `InputError`.

    Nav2 versions read coloured pixels differently. Such a pixel gets the value with the lower of the `limits`.
    """
    plan = _plan(content, path)
    image = _image(plan, path)
    values, rows = np.empty(image.size[::-1], dtype=np.uint8), max(_STRIP // image.width, 1)
    for top in range(0, image.height, rows):
        strip = image.crop((0, top, image.width, min(top + rows, image.height)))
        if image.mode == "L" and not image.has_transparency_data:
            values[top : top + rows] = _values(plan, np.arange(256.0), _WHITE)[np.asarray(strip)]
            continue
        lightness, alpha = _channels(strip, path)
        older = newer = _values(plan, lightness, alpha)
        if Image.getmodebase(image.mode) != "L":
            newer = _values(plan, np.asarray(strip.convert("RGBA").convert("L"), dtype=float), alpha)
        values[top : top + rows] = np.where(limits[newer] < limits[older], newer, older)
    if yaw := yaw_of(content, path):
        notes.append(f"{path.name}: origin has a yaw of {yaw:g} rad, which is ignored, as by Nav2's speed filter")
    return ValueGrid(values[::-1], np.array(plan.origin[:2]), plan.resolution)


def yaw_of(content: dict[str, Any], path: Path) -> float:
    """Return the rotation of a map or mask, rad; else raise `InputError`."""
    return (*_plan(content, path).origin, 0.0)[2]


def _values(plan: _Plan, lightness: Array, alpha: Array | float) -> NDArray[np.uint8]:
    if plan.mode == "raw":
        return np.minimum(np.round(lightness), UNKNOWN_VALUE).astype(np.uint8)
    share, span = _occupancy(plan, lightness), plan.occupied_thresh - plan.free_thresh
    is_scale = plan.mode == "scale"
    between = np.rint((share - plan.free_thresh) / span * _LETHAL) if is_scale and span > 0.0 else UNKNOWN_VALUE
    values = np.where(share >= plan.occupied_thresh, _LETHAL, np.where(share <= plan.free_thresh, 0, between))
    return np.where(alpha < (_WHITE if is_scale else 1.0), UNKNOWN_VALUE, values).astype(np.uint8)


def traced(cells: Mask, most: int) -> list[shapely.Polygon] | None:
    """Return the marked areas in columns and rows, or None if their outlines have more than `most` corners."""
    corners = _corners(marked := np.pad(cells, 1))
    return _areas(corners, marked) if len(corners) <= most else None


def _placement(plan: _Plan) -> tuple[Array, Array]:
    """Return the steps to the next column and to the next row, (2, 2), and the image's lower left corner, m."""
    x, y, yaw = (*plan.origin, 0.0)[:3]
    return plan.resolution * np.array([[np.cos(yaw), np.sin(yaw)], [np.sin(yaw), -np.cos(yaw)]]), np.array([x, y])


def _plan(content: dict[str, Any], path: Path) -> _Plan:
    known = {key: value for key, value in content.items() if key in _Plan.__struct_fields__}
    if isinstance(known.get("mode"), str):
        known["mode"] = known["mode"].lower()
    negate = known.get("negate", False)
    if isinstance(negate, str):
        negate = int(negate) if negate in ("0", "1") else _TRUTH.get(negate.lower(), negate)
    known["negate"] = bool(negate) if isinstance(negate, int) else negate
    try:
        plan = msgspec.convert(known, _Plan, strict=False)  # Nav2 reads numbers in quotes too
    except msgspec.ValidationError as error:
        found = list(problems(known, inspect.type_info(_Plan), "")) or [str(error)]
        raise InputError(f"{path}: {problem}" for problem in found[:_LISTED]) from None
    if len(plan.origin) not in (2, 3):
        raise InputError([f"{path}: origin has {len(plan.origin)} numbers, must have 3: x, y and yaw"])
    return plan


def _image(plan: _Plan, path: Path) -> Image.Image:
    """Load a map's image, after checking the size in its header."""
    file = path.parent / plan.image
    try:
        with warnings.catch_warnings(), file.open("rb") as stream:
            warnings.simplefilter("ignore", Image.DecompressionBombWarning)  # PIXELS is the limit
            image = Image.open(stream, formats=_FORMATS)
            at_most(image.width * image.height, PIXELS, "pixels", file, _SMALLER)
            at_most(image.width, _STRIP, "pixels in a row", file, _SMALLER)
            image.load()
    except Image.DecompressionBombError:
        at_most(PIXELS + 1, PIXELS, "pixels", file, _SMALLER)
    except FileNotFoundError:
        found = f"{path}: image is {spell(plan.image)}, and there is no {file}"
        raise InputError([f"{found}; put it there, or correct that key"]) from None
    except UnidentifiedImageError:
        raise InputError([f"{path}: image is '{plan.image}', which can't be read; save it as PGM or PNG"]) from None
    except (OSError, ValueError, SyntaxError) as error:  # Pillow reports damaged files with all three
        raise InputError([f"{path}: image is '{plan.image}', which can't be read: {error}"]) from None
    return image


def _classified(image: Image.Image, plan: _Plan, path: Path, keep_out: bool) -> tuple[Mask, dict[str, int]]:
    """Return the free pixels of a map or the occupied pixels of a mask, and the number of pixels for each note."""
    rule = _forbidden if keep_out else _free
    if image.mode == "L" and not image.has_transparency_data:  # most maps: classify the 256 shades instead
        marks, doubts = rule(plan, np.arange(256.0), _WHITE)
        pixels = np.array(image.histogram())
        counts = {note: int(pixels[shades].sum()) for note, shades in doubts.items()}
        return np.asarray(image.point(marks.astype(int).tolist())).view(bool), counts
    lightness, alpha = _channels(image, path)
    marks, doubts = rule(plan, lightness, alpha)
    if Image.getmodebase(image.mode) != "L":
        luminance = np.asarray(image.convert("RGBA").convert("L"), dtype=float)
        newer = rule(plan, luminance, alpha)[0]  # older versions of Nav2 read the mean of the colours
        doubts[_COLOURED] = marks != newer
        marks = marks | newer if keep_out else marks & newer
    return marks, {note: int(np.count_nonzero(where)) for note, where in doubts.items()}


def _channels(image: Image.Image, path: Path) -> tuple[Array, Array | float]:
    """Return the mean of each pixel's colours, and its opacity, both from 0 to 255."""
    if image.mode.startswith(("I", "F")):  # Pillow's conversions clip these instead of scaling them
        values, white = np.asarray(image), 1.0 if image.mode == "F" else 65535.0
        if not ((values >= 0) & (values <= white)).all():
            raise InputError([f"{path}: image has values outside 0 to {white:g}; save it with 8 or 16 bits"])
        clear = image.info.get("transparency")
        return values / (white / _WHITE), _WHITE if clear is None else np.where(values == clear, 0.0, _WHITE)
    red, green, blue, alpha = (np.asarray(band, dtype=float) for band in image.convert("RGBA").split())
    return (red + green + blue) / 3.0, alpha


def _occupancy(plan: _Plan, lightness: Array) -> Array:
    return lightness / _WHITE if plan.negate else 1.0 - lightness / _WHITE


def _free(plan: _Plan, lightness: Array, alpha: Array | float) -> tuple[Mask, dict[str, Mask]]:
    """Return the free pixels, and by reason those that a ROS program may read differently."""
    if plan.mode == "raw":
        free = np.round(lightness) <= _LETHAL * plan.free_thresh
        return free, {_COSTLY: ~free & (np.round(lightness) < _LETHAL)}
    share = _occupancy(plan, lightness)
    light = (share <= plan.free_thresh) & (share < plan.occupied_thresh)
    clear = light & (alpha < _WHITE)
    if plan.mode == "trinary" and clear.any():  # Nav2 averages the opacity in
        clear &= (alpha == 0) | (_occupancy(plan, (3.0 * lightness + alpha) / 4.0) >= plan.free_thresh)
    grey = light & ~clear & (lightness > _GREY - 1) & (lightness < _GREY + 1) & (plan.mode == "trinary")
    free = light & ~clear & ~grey
    doubts = {
        "are transparent, so they are unknown space, which is solid": clear,
        f"have the grey of unknown space ({_GREY}), so they are solid although free_thresh admits them": grey,
        "are partly transparent and free here, but unknown in newer Nav2 versions": free & (alpha < _WHITE),
        _COSTLY: ~light & (share < plan.occupied_thresh) & (alpha == _WHITE) & (plan.mode == "scale"),
    }
    return free, doubts


def _forbidden(plan: _Plan, lightness: Array, alpha: Array | float) -> tuple[Mask, dict[str, Mask]]:
    """Return the occupied pixels of a mask, and those that are neither free nor occupied."""
    if plan.mode == "raw":
        value = np.round(lightness)
        occupied, free = value == _LETHAL, value == 0
    else:
        share = _occupancy(plan, lightness)
        # in this mode, Nav2 rounds the shades between the thresholds to costs from 0 to 100
        rounding = 0.5 / _LETHAL * max(plan.occupied_thresh - plan.free_thresh, 0.0) if plan.mode == "scale" else 0.0
        occupied = (share >= plan.occupied_thresh - rounding) & (share > 0.0) & (alpha > 0)
        free = (share <= plan.free_thresh) | (alpha == 0)
    return occupied, {_SHADED: ~occupied & ~free}


def _corners(marked: Mask) -> NDArray[np.intp]:
    """Return the points between pixels at which an outline turns, (k, 2) columns and rows.

    A point at which two marked pixels touch diagonally occurs twice, since two outlines turn there.
    """
    steps = marked[:, 1:] != marked[:, :-1]
    turns = np.flatnonzero(steps[1:] != steps[:-1])
    touches = np.flatnonzero(steps[1:] & steps[:-1] & (marked[1:, 1:] != marked[:-1, 1:]))
    rows, columns = np.divmod(np.concatenate([turns, touches, touches]), steps.shape[1])
    return np.column_stack([columns, rows])


def _least_holes(corners: NDArray[np.intp], marked: Mask) -> int:
    """Return a lower bound on the number of holes in the marked areas, without tracing them.

    An outer outline has four more convex corners than concave ones, and the outline of a hole four fewer.
    """
    columns, rows = corners.T
    around = np.sum([marked[rows + down, columns + right] for down in (0, 1) for right in (0, 1)], axis=0)
    return (2 * int(np.count_nonzero(around == 3)) - len(corners)) // 4


def _areas(corners: NDArray[np.intp], marked: Mask) -> list[shapely.Polygon]:
    """Return the marked areas, in pixels. Along each row and each column, successive corners pair up into edges."""
    if not len(corners):
        return []
    ends = np.concatenate([corners[np.lexsort(keys)] for keys in (corners.T, corners.T[::-1])])
    faces = shapely.get_parts(shapely.polygonize(shapely.linestrings(ends.reshape(-1, 2, 2).astype(float))))
    columns, rows = shapely.get_coordinates(shapely.point_on_surface(faces)).astype(int).T
    return list(faces[marked[rows + 1, columns + 1]])
