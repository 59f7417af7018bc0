"""The colours of a world, and the boxes and cylinders of which vehicles are drawn. They play no part in the physics."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Literal, TypeAlias

import numpy as np

from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.simulation.physics.rotation import rotate, upright
from swarm_consensus.simulation.physics.rover import Build, build_of
from swarm_consensus.utilities.arrays import Array

Rgb: TypeAlias = tuple[float, float, float]  # red, green and blue, from 0 to 1
BLUE: Rgb = (0.0, 0.45, 0.7)
ORANGE: Rgb = (0.9, 0.62, 0.0)
DARK: Rgb = (0.15, 0.15, 0.15)
WHITE: Rgb = (1.0, 1.0, 1.0)
STONE: Rgb = (0.75, 0.75, 0.78)
FLOOR: Rgb = (0.96, 0.96, 0.94)
KERB: Rgb = (0.45, 0.45, 0.48)
KERB_SIZE = 0.04  # m, half of its width and of its height
_LEVEL = (0.0, 0.0, 0.0, 1.0)
_LYING = (-math.sqrt(0.5), 0.0, 0.0, math.sqrt(0.5))  # rotates the z axis onto the y axis
_ANGLES = np.linspace(0.0, 2.0 * np.pi, 14, endpoint=False)
_OUTLINES = {
    "box": np.array([[-1.0, -1.0], [1.0, -1.0], [1.0, 1.0], [-1.0, 1.0]]),
    "cylinder": np.column_stack((np.cos(_ANGLES), np.sin(_ANGLES))),
}


@dataclass(frozen=True, slots=True)
class VisiblePart:
    """A box, or a cylinder about its own z axis, in the frame of a vehicle."""

    shape: Literal["box", "cylinder"]
    half: tuple[float, float, float]  # m, half extents
    centre: tuple[float, float, float]  # m
    colour: Rgb
    turn: tuple[float, ...] = _LEVEL  # quaternion x, y, z, w
    layer: int = 0  # seen from above, a part covers those of lower layers

    def faces(self, *, sides: bool = True) -> list[Array]:
        """Return the corners of each face, (k, 3) m, counter-clockwise from outside; without `sides`, only the top."""
        *around, top = prism(_OUTLINES[self.shape] * self.half[:2], -self.half[2], self.half[2])
        faces = [*around, top, top[::-1] * (1.0, 1.0, -1.0)] if sides else [top]
        return [rotate(np.array([self.turn]), face) + self.centre for face in faces]


def prism(corners: Array, low: float, high: float) -> list[Array]:
    """Return the sides and top of an upright prism, each (k, 3) m. Faces and `corners` are counter-clockwise."""
    ends = np.roll(corners, -1, axis=0)
    sides = [np.column_stack(([a, b, b, a], [low, low, high, high])) for a, b in zip(corners, ends, strict=True)]
    return [*sides, np.column_stack((corners, np.full(len(corners), high)))]


def parts_of(model: VehicleModel, colour: Rgb | None = None, build: Build | None = None) -> list[VisiblePart]:
    """Return the parts of a vehicle. `colour` and a rover's `build` replace the usual ones."""
    if model.dims == 3:
        return _multirotor(model.radius, colour or BLUE)
    return _rover(build or build_of(model), colour or ORANGE)


def _multirotor(radius: float, colour: Rgb) -> list[VisiblePart]:
    """Return two crossed arms, a body with a white nose, and four rotors that reach out to `radius`, m."""
    arm, rotor, thin = 0.66 * radius, 0.34 * radius, 0.01 * radius
    pale = (0.6 + 0.4 * colour[0], 0.6 + 0.4 * colour[1], 0.6 + 0.4 * colour[2])
    parts = [
        VisiblePart("box", (0.28 * radius, 0.17 * radius, 0.1 * radius), (0.0, 0.0, 0.0), colour, layer=3),
        VisiblePart("box", (0.06 * radius, 0.11 * radius, thin), (0.18 * radius, 0.0, 0.1 * radius), WHITE, layer=4),
    ]
    for angle in (0.25 * math.pi, 0.75 * math.pi):
        turn = tuple(upright(angle))
        parts.append(VisiblePart("box", (arm, 0.05 * radius, thin), (0.0, 0.0, 4.0 * thin), DARK, turn, layer=2))
        for reach in (arm, -arm):
            x, y = reach * math.cos(angle), reach * math.sin(angle)
            parts.append(VisiblePart("cylinder", (rotor, rotor, thin), (x, y, 0.0), colour))
            parts.append(VisiblePart("cylinder", (0.76 * rotor, 0.76 * rotor, thin), (x, y, thin), pale, layer=1))
    return parts


def _rover(build: Build, colour: Rgb) -> list[VisiblePart]:
    """Return a chassis between two wheels, with a white arrowhead that points forward."""
    long, wide, high = build.chassis
    wheel = (build.wheel_radius, build.wheel_radius, build.wheel_width)
    stroke = 0.5 * min(long, wide)  # m, half the length of each stroke of the arrowhead
    inset = stroke * math.sqrt(0.5)
    parts = [VisiblePart("box", build.chassis, (0.0, 0.0, 0.0), colour)]
    for side in (1.0, -1.0):
        axle = (0.0, side * max(0.5 * build.track, wide), -build.wheel_drop)
        parts.append(VisiblePart("cylinder", wheel, axle, DARK, _LYING))
        centre = (0.75 * long - inset, 0.8 * side * inset, high)
        turn = tuple(upright(-side * 0.25 * math.pi))
        parts.append(VisiblePart("box", (stroke, 0.25 * stroke, 0.02 * high), centre, WHITE, turn, layer=1))
    return parts
