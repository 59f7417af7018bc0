"""Markers for RViz and Foxglove as plain data, shared by live topics and recordings.

A shape's namespace begins with its owner, so the shapes of two robots never replace each other.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Literal, TypeAlias

import numpy as np
import shapely

from swarm_consensus.utilities.arrays import Array

Colour: TypeAlias = tuple[float, float, float, float]  # red, green, blue and opacity, 0 to 1
Place: TypeAlias = Sequence[float]  # x, y, z, m
BLUE, ORANGE, GREY = (0.0, 0.45, 0.7, 1.0), (0.9, 0.62, 0.0, 1.0), (0.5, 0.5, 0.5, 1.0)
WALL, GREEN, RED = (0.6, 0.6, 0.6, 0.6), (0.0, 0.62, 0.45, 1.0), (0.84, 0.37, 0.0, 1.0)
UNMAPPED, PURPLE = (0.84, 0.37, 0.0, 0.35), (0.8, 0.47, 0.65, 1.0)
LINE = 0.03  # m, line width
_LETTER = 0.35  # m, text height
_LOW = 0.02  # m, height of lines on the ground


@dataclass(frozen=True, slots=True)
class DrawnShape:
    """One marker. A line or triangle list without points deletes the marker."""

    space: str  # namespace: robot/what or ground/what
    kind: Literal["cube", "sphere", "cylinder", "lines", "strip", "triangles", "spheres", "text"]
    colour: Colour
    size: tuple[float, float, float]  # m; the width of lines, the height of text
    at: Place = (0.0, 0.0, 0.0)
    points: Sequence[Place] = ()  # two per line, three per triangle
    text: str = ""


def body(name: str, radius: float, *, flies: bool, at: Place = (0.0, 0.0, 0.0)) -> tuple[DrawnShape, DrawnShape]:
    """Return a robot's body, and its name above it."""
    kind: Literal["cube", "cylinder"] = "cylinder" if flies else "cube"
    side = 2.0 * radius if flies else 2.0**0.5 * radius
    above = (at[0], at[1], at[2] + radius + _LETTER)
    return (
        DrawnShape(f"{name}/body", kind, BLUE if flies else ORANGE, (side, side, radius), at),
        DrawnShape(f"{name}/name", "text", GREY, (_LETTER,) * 3, above, text=name),
    )


def links(owner: str, ends: Iterable[tuple[Place, Place]]) -> DrawnShape:
    return DrawnShape(
        f"{owner}/links", "lines", (0.2, 0.4, 1.0, 1.0), (LINE,) * 3, points=[end for pair in ends for end in pair]
    )


def ground(
    fence: Array, walls: Iterable[tuple[Array, float]], docks: Iterable[tuple[Place, float]]
) -> Iterator[DrawnShape]:
    """Yield the scenery: the fence (m, 2), each wall's corners and height, and each dock's centre and radius, m."""
    rim = [(x, y, _LOW) for x, y in [*fence.tolist(), *fence[:1].tolist()]]
    yield DrawnShape("ground/fence", "strip", RED, (2 * LINE,) * 3, points=rim)
    for number, (corners, height) in enumerate(walls):
        yield DrawnShape(f"ground/wall_{number}", "triangles", WALL, (1.0,) * 3, points=list(_prism(corners, height)))
    for number, ((x, y, *_), reach) in enumerate(docks):
        yield DrawnShape(
            f"ground/dock_{number}", "cylinder", (*GREEN[:3], 0.3), (2 * reach, 2 * reach, _LOW), (x, y, 0.0)
        )


def unmapped(number: int, corners: Array, height: float, *, present: bool = True) -> DrawnShape:
    """Return a simulated obstacle that is not on the robots' map."""
    points = list(_prism(corners, height)) if present else []
    return DrawnShape(f"ground/unmapped_{number}", "triangles", UNMAPPED, (1.0,) * 3, points=points)


def pedestrians(positions: Array, radius: float) -> DrawnShape:
    """Return a column of spheres for each position, (p, 2) m, that is not NaN."""
    present = positions[~np.isnan(positions[:, 0])].tolist()
    points = [(x, y, z) for x, y in present for z in (0.2, 0.55, 0.9, 1.25, 1.6)]
    return DrawnShape("ground/pedestrians", "spheres", PURPLE, (2 * radius,) * 3, points=points)


def _prism(corners: Array, height: float) -> Iterator[Place]:
    """Yield the triangles of a wall's sides and of its top."""
    for (x1, y1), (x2, y2) in zip(corners.tolist(), np.roll(corners, -1, axis=0).tolist(), strict=True):
        low, high = [(x1, y1, 0.0), (x2, y2, 0.0)], [(x1, y1, height), (x2, y2, height)]
        yield from (*low, high[0], low[1], high[1], high[0])
    for triangle in shapely.constrained_delaunay_triangles(shapely.Polygon(corners)).geoms:
        yield from ((x, y, height) for x, y in triangle.exterior.coords[:3])
