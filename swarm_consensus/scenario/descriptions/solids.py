"""The solids of a description as triangles, and their poses."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

import numpy as np
import shapely
from scipy.spatial import ConvexHull
from scipy.spatial.transform import Rotation

from swarm_consensus.scenario.descriptions.meshes import read_mesh
from swarm_consensus.scenario.map_limits import FEWER_TRIANGLES, SHAPES, TRIANGLES, at_most
from swarm_consensus.utilities.arrays import Array

Colour = tuple[float, float, float]  # red, green and blue, from 0 to 1
GREY: Colour = (0.7, 0.7, 0.7)
_SIDES = 32  # of a round shape; its corners then stand out by 0.5 % of the radius
_RINGS = 9  # of a sphere


@dataclass(frozen=True, slots=True, eq=False)
class TriangleShape:
    """A surface that contains a described shape."""

    triangles: Array  # (k, 3, 3) m
    is_convex: bool = False  # it is known to be convex and filled

    def at(self, pose: Array) -> TriangleShape:
        """Return the shape after a transformation, (4, 4)."""
        return TriangleShape(self.triangles @ pose[:3, :3].T + pose[:3, 3], self.is_convex)

    def scaled(self, factors: Sequence[float] | Array) -> TriangleShape:
        return TriangleShape(self.triangles * factors, self.is_convex)


@dataclass(frozen=True, slots=True, eq=False)
class Solid:
    """A shape in the frame of its scene."""

    name: str
    shape: TriangleShape
    colour: Colour = GREY


@dataclass(slots=True)
class SolidSet:
    """The solids of a description, which are collected within the limits."""

    path: Path
    solids: list[Solid] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    without_collision: list[str] = field(default_factory=list)  # models that are only drawn
    _triangles: int = 0
    _meshes: dict[Path, TriangleShape] = field(default_factory=dict)

    def add(self, solid: Solid) -> None:
        self.solids.append(solid)
        self._triangles += len(solid.shape.triangles)
        at_most(len(self.solids), SHAPES, "shapes", self.path)
        at_most(self._triangles, TRIANGLES, "triangles", self.path, FEWER_TRIANGLES)

    def mesh(self, path: Path) -> TriangleShape:
        """Return the shape of a mesh file, which is read once; else raise `InputError`."""
        if path not in self._meshes:
            self._meshes[path] = TriangleShape(read_mesh(path))
        return self._meshes[path]


def pose_of(position: Sequence[float], rotation: Rotation) -> Array:
    """Return a transformation, (4, 4), from a position in m and a rotation."""
    pose = np.eye(4)
    pose[:3, :3], pose[:3, 3] = rotation.as_matrix(), position
    return pose


def box(size: Sequence[float]) -> TriangleShape:
    return _unit_box().scaled(size)


def cylinder(radius: float, length: float) -> TriangleShape:
    """Return a cylinder about the z axis."""
    return _unit_cylinder().scaled([radius, radius, length])


def cone(radius: float, length: float) -> TriangleShape:
    """Return a cone whose tip is on the positive z axis."""
    return _hull(np.vstack((_ring(1.0, -0.5), [0.0, 0.0, 0.5]))).scaled([radius, radius, length])


def ellipsoid(radii: Sequence[float]) -> TriangleShape:
    return _unit_sphere().scaled(radii)


def capsule(radius: float, length: float) -> TriangleShape:
    """Return a capsule about the z axis; `length` is that of its straight part."""
    ball = radius * _unit_sphere().triangles.reshape(-1, 3)
    half = np.array([0.0, 0.0, 0.5 * length])
    return _hull(np.vstack((ball + half, ball - half)))


def prism(area: shapely.Geometry, height: float) -> TriangleShape:
    """Return an area that is extruded from z = 0."""
    flat = shapely.get_coordinates(shapely.constrained_delaunay_triangles(area)).reshape(-1, 4, 2)[:, :3]
    faces = [np.insert(flat, 2, z, axis=2) for z in (0.0, height)]
    for ring in shapely.get_rings(shapely.get_parts(area)):
        low, high = (np.insert(shapely.get_coordinates(ring), 2, z, axis=1) for z in (0.0, height))
        faces += [np.stack((low[:-1], low[1:], high[1:]), axis=1), np.stack((low[:-1], high[1:], high[:-1]), axis=1)]
    return TriangleShape(np.concatenate(faces))


def _ring(radius: float, z: float) -> Array:
    """Return the corners of a polygon that contains a circle, (k, 3)."""
    angles = (np.arange(_SIDES) + 0.5) * 2.0 * np.pi / _SIDES
    outer = radius / np.cos(np.pi / _SIDES)
    return np.column_stack((outer * np.cos(angles), outer * np.sin(angles), np.full(_SIDES, z)))


def _hull(points: Array) -> TriangleShape:
    """Return the convex hull, with each triangle counter-clockwise from outside."""
    hull = ConvexHull(points)
    triangles = points[hull.simplices]
    normals = np.cross(triangles[:, 1] - triangles[:, 0], triangles[:, 2] - triangles[:, 0])
    is_inward = (normals * hull.equations[:, :3]).sum(axis=1) < 0.0
    return TriangleShape(np.where(is_inward[:, None, None], triangles[:, ::-1], triangles), is_convex=True)


@cache
def _unit_box() -> TriangleShape:
    return _hull(np.array([(x, y, z) for x in (-0.5, 0.5) for y in (-0.5, 0.5) for z in (-0.5, 0.5)]))


@cache
def _unit_cylinder() -> TriangleShape:
    return _hull(np.vstack((_ring(1.0, -0.5), _ring(1.0, 0.5))))


@cache
def _unit_sphere() -> TriangleShape:
    step = np.pi / _RINGS
    latitudes = (np.arange(_RINGS) + 0.5) * step - 0.5 * np.pi
    return _hull(np.vstack([_ring(np.cos(each), np.sin(each)) for each in latitudes]) / np.cos(0.5 * step))
