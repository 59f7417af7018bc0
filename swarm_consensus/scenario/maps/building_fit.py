"""Places a level of Open-RMF in the frame of the robots' own Nav2 map: by reference points, a layer or its drawing.

Points are complex numbers. A pixel is ``column - 1j * row``, so that its axes have the handedness of the world.
"""

from __future__ import annotations

import cmath
import math
from collections.abc import Sequence
from pathlib import PureWindowsPath
from typing import NamedTuple

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import MapFile, ReferencePoints
from swarm_consensus.scenario.maps.building_levels import BuildingLevel, Similarity
from swarm_consensus.scenario.maps.entries import MapEntry
from swarm_consensus.scenario.maps.occupancy import MapImage, image_size
from swarm_consensus.scenario.syntax.form import spell

_LARGEST_RESIDUAL = 0.5  # m; the office of Open-RMF's demonstrations has 0.35
_SCALE_ERROR = 0.1  # by which the lengths of a building and of a map may differ
_LEAST_POINTS = 3  # any two pairs fit exactly
BY_POINTS = "pass --reference-points"


class BuildingFit(NamedTuple):
    frame: Similarity  # from the building's coordinates to the map's, m
    source: str  # what the frame rests on, for messages
    residuals: Sequence[float]  # m, of the pairs of points that should coincide; there may be none

    @property
    def summary(self) -> str:
        factor, offset = self.frame
        moved = f"turned by {math.degrees(cmath.phase(factor)):.1f} degrees, scaled by {abs(factor):.3f}"
        text = f"the building is placed by {self.source}: {moved} and shifted by [{offset.real:.2f}, {offset.imag:.2f}]"
        if not self.residuals:
            return text
        mean, worst = math.sqrt(np.mean(np.square(self.residuals))), max(self.residuals)
        return f"{text}; the residual of {len(self.residuals)} points is {mean:.2f} m RMS, and at most {worst:.2f} m"


def fitted(level: BuildingLevel, image: MapImage, spec: MapFile) -> BuildingFit:
    """Return the place of a level on a map. Raises `InputError` if it is unknown, or if the fit is bad."""
    if spec.reference_points_m is not None:
        fit = _by_points(spec.reference_points_m)
        repair = "check that both lists are in metres"
    else:
        fit = _by_layer(level, image, spec.layer) if level.layers or spec.layer else _by_drawing(level, image)
        repair = f"check the level's measurements, the layer's scale and the map's resolution, or {BY_POINTS}"
    if not abs((scale := abs(fit.frame.factor)) - 1.0) <= _SCALE_ERROR:
        found = f"with {fit.source}, 1 m of the building is {scale:.3g} m on the map"
        rule = f"must be {1.0 - _SCALE_ERROR:g} to {1.0 + _SCALE_ERROR:g} m"
        raise InputError([f"{level.entry.path}: {found}, {rule}; {repair}"])
    return fit


def _by_points(given: ReferencePoints) -> BuildingFit:
    drawn, mapped = (np.array([complex(*point) for point in each]) for each in (given.rmf, given.robot))
    if len(drawn) != len(mapped) or len(drawn) < _LEAST_POINTS:
        found = f"has {len(drawn)} points of the building and {len(mapped)} of the robots' map"
        raise InputError([f"--reference-points {found}, must have {_LEAST_POINTS} or more of each, in pairs"])
    frame, residuals = _least_squares(drawn, mapped)
    fits_mirrored = max(_least_squares(drawn.conj(), mapped)[1]) <= _LARGEST_RESIDUAL
    if max(residuals) > _LARGEST_RESIDUAL:
        worst = int(np.argmax(residuals))
        found = f"has a residual of {residuals[worst]:.2f} m at {list(given.rmf[worst])}"
        mirrored = "the points fit as a mirror image, so negate y: it is negative below the top of Open-RMF's drawing"
        repair = mirrored if fits_mirrored else "measure the points again, and check their order"
        raise InputError([f"--reference-points {found}, must have at most {_LARGEST_RESIDUAL:g} m; {repair}"])
    if fits_mirrored:
        raise InputError(["--reference-points lie nearly on one line, so a mirror image fits too; add one beside it"])
    return BuildingFit(frame, "the reference points", residuals)


def _least_squares(drawn: np.ndarray, mapped: np.ndarray) -> tuple[Similarity, list[float]]:
    """Return the similarity that fits best, as Open-RMF's fleet adapters estimate it, and its residuals, m."""
    matrix = np.column_stack([drawn, np.ones_like(drawn)])
    solution = np.linalg.lstsq(matrix, mapped, rcond=None)[0]
    return Similarity(*map(complex, solution)), np.abs(matrix @ solution - mapped).tolist()


def _by_drawing(level: BuildingLevel, image: MapImage) -> BuildingFit:
    """Place a level that is drawn on the map's own image."""
    drawing = level.entry["drawing"]["filename"]
    if not (level.is_image and _is_named_like(drawing, image) and _size_of(drawing) in (None, image.size)):
        repair = f"add {image.name} as a layer in the traffic editor and align it, or {BY_POINTS}"
        level.entry["layers"].refuse(f"so the building's place on the map is unknown; {repair}")
    return BuildingFit(level.drawing.inverse().then(Similarity(image.step, image.corner)), "its drawing", [])


def _by_layer(level: BuildingLevel, image: MapImage, given: str) -> BuildingFit:
    name = _layer_name(level, image, given)
    layer = level.layers[name]
    if (size := _size_of(layer["filename"])) and size != image.size:
        sizes = f"which has {size[0]} by {size[1]} pixels, but the map has {image.size[0]} by {image.size[1]}"
        layer["filename"].refuse(f"{sizes}; make {image.name} the layer's image and align it, or {BY_POINTS}")
    on_map = Similarity(image.step, image.corner)
    frame = _layer_pose(level, layer, image.size[1]).inverse().then(on_map)
    residuals = [abs(frame(level.drawing(drawn)) - on_map(pixel)) for drawn, pixel in _constraints(level, layer)]
    if (worst := max(residuals, default=0.0)) > _LARGEST_RESIDUAL:
        found = f"the features of the layer {spell(name)} have a residual of {worst:.2f} m"
        repair = f"correct them and optimise the layer's transform in the traffic editor, or {BY_POINTS}"
        raise InputError([f"{layer.path}: {found}, must have at most {_LARGEST_RESIDUAL:g} m; {repair}"])
    return BuildingFit(frame, f"the layer {spell(name)}", residuals)


def _layer_name(level: BuildingLevel, image: MapImage, given: str) -> str:
    """Return the `given` layer, or else the one whose image has the name of the map's, or the only one."""
    entry = MapEntry(given or None, level.entry.path, "--layer")
    if not level.layers:
        entry.refuse(f"but the level has no layers; remove it, and {BY_POINTS}")
    named = [name for name, layer in level.layers.items() if _is_named_like(layer["filename"], image)]
    if not given and len(candidates := named or [*level.layers]) > 1:
        entry.refuse(f"must say which layer shows {image.name}: {' or '.join(candidates)}")
    return entry.choice(*level.layers) if given else candidates[0]


def _layer_pose(level: BuildingLevel, layer: MapEntry, rows: int) -> Similarity:
    """Return the transform from a layer's pixels to the building's coordinates, as in the editor's layer.cpp."""
    if layer["transform"].value is None and layer["meters_per_pixel"].value is not None:  # the editor's legacy keys
        step = cmath.rect(layer["meters_per_pixel"].number(1e-6, 100.0), layer["rotation"].number(default=0.0))
        x, y = (layer[key].number(default=0.0) for key in ("translation_x", "translation_y"))
        corner = complex(-x, -y) + 1j * rows * step  # they give the lower left corner
    else:
        given = layer["transform"]
        step = cmath.rect(given["scale"].number(1e-6, 100.0), given["yaw"].number(default=0.0))
        x, y = (given[key].number(default=0.0) for key in ("translation_x", "translation_y"))
        corner = complex(x, -y if level.is_image else y)
    scale = abs(level.drawing.factor)  # the editor gives the pose in metres, along the axes of the level's drawing
    return Similarity(step / scale, corner / scale).then(level.drawing)


def _constraints(level: BuildingLevel, layer: MapEntry) -> list[tuple[complex, complex]]:
    """Return the pairs of features that the editor has aligned, in pixels of the drawing and of the layer."""
    if not level.is_image:  # the editor mirrors the layer's image, but not its features
        return []
    drawn, mapped = (
        {each["id"].text(): complex(each["x"].number(), -each["y"].number()) for each in owner["features"].members()}
        for owner in (level.entry, layer)
    )
    pairs = [(each["ids"][0].text(), each["ids"][1].text()) for each in level.entry["constraints"].members()]
    pairs += [(second, first) for first, second in pairs]
    return [(drawn[first], mapped[second]) for first, second in pairs if first in drawn and second in mapped]


def _is_named_like(filename: MapEntry, image: MapImage) -> bool:
    return PureWindowsPath(filename.text()).stem == PureWindowsPath(image.name).stem


def _size_of(filename: MapEntry) -> tuple[int, int] | None:
    return image_size(filename.path.parent / filename.text())
