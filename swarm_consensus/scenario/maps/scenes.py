"""The map of a scene, which is an SDF or URDF world or a mesh: a conservative outline with heights."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path

import numpy as np
import shapely
from numpy.typing import NDArray
from scipy.spatial.transform import Rotation

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import MapFile
from swarm_consensus.scenario.descriptions.meshes import FORMATS, has_y_up
from swarm_consensus.scenario.descriptions.sdf import SdfReader
from swarm_consensus.scenario.descriptions.solids import Colour, Solid, SolidSet, TriangleShape, pose_of
from swarm_consensus.scenario.descriptions.urdf import add_urdf
from swarm_consensus.scenario.descriptions.xml_tree import read_xml
from swarm_consensus.scenario.ground import ROVER_CLEAR_HEIGHT
from swarm_consensus.scenario.maps.outlines import AROUND, GRID, Barrier, MapWarning, Outline, grown, polygons_of
from swarm_consensus.scenario.surfaces import Surface, packed
from swarm_consensus.utilities.arrays import Array

FLAT = 0.01  # m, height up to which a shape is part of the floor
_LARGEST_MESH = 1000.0  # m; a larger one is probably in millimetres
_HOLLOW = 0.2  # m, width up to which an enclosed space holds no robot
_LEVELS = 20  # most heights that the outline of meshes distinguishes
_COVERED = 0.95  # share of the site beyond which a shape is a floor or a ceiling
_NAMED = 5  # models in a note
_Y_UP = pose_of([0.0] * 3, Rotation.from_euler("x", 90.0, degrees=True))


def scene_site(spec: MapFile, bounds: shapely.Geometry) -> Outline:
    """Return the outline of all that is between the floor and the clear height; else raise `InputError`.

    `bounds` is the geofence that the world states; it is empty if there is none.
    """
    scene, clear_height = read_scene(spec), spec.clear_height_m or ROVER_CLEAR_HEIGHT
    solids = [*_above_floor(scene.solids, spec.floor_m)]
    low = [solid for solid in solids if solid.shape.triangles[..., 2].min() < clear_height]
    barriers = [*_barriers(low, clear_height, spec.tolerance_m)]
    if not barriers and bounds.is_empty:
        repair = "give bounds_m, or check --floor"
        raise InputError([f"{scene.path}: has no collision shape from the floor up to {clear_height:g} m; {repair}"])
    if bounds.is_empty:
        extent = shapely.total_bounds([barrier.shape for barrier in barriers])
        fence = shapely.box(*np.add(extent, (-AROUND, -AROUND, AROUND, AROUND)).tolist())
    else:
        fence = bounds.envelope  # the world's own replaces it
    _check_covered(barriers, fence, low, clear_height, scene.path)
    notes = [*scene.notes]
    if names := scene.without_collision:
        listed = ", ".join(names[:_NAMED]) + (f" and {len(names) - _NAMED} more" if len(names) > _NAMED else "")
        notes.append(
            MapWarning(f"models without <collision> are no obstacles: {listed}; add it to those that are real")
        )
    has_overhead = any(solid.shape.triangles[..., 2].min(axis=1).max() >= clear_height for solid in solids)
    if has_overhead:
        notes.append(f"what is above {clear_height:g} m is not on the robots' map, so no robot may reach higher")
    return Outline(
        fence,
        barriers,
        notes,
        spec.inside_m,
        surfaces=packed(_by_colour(solids)),
        clear_height=clear_height if has_overhead else None,
    )


def read_scene(spec: MapFile) -> SolidSet:
    """Return the solids of a map's file, with z up and in metres; else raise `InputError`."""
    scene = SolidSet(Path(spec.file))
    if scene.path.suffix.lower() in FORMATS:
        scene.add(Solid(scene.path.name, _mesh_alone(scene, spec)))
        return scene
    root = read_xml(scene.path)
    if root.tag == "sdf":
        SdfReader(scene).read(root)
    elif root.tag == "robot":
        add_urdf(root, np.eye(4), "", scene)
    else:
        raise root.error("begins the file, which must begin with <sdf> or <robot>")
    return scene


def _mesh_alone(scene: SolidSet, spec: MapFile) -> TriangleShape:
    shape = scene.mesh(scene.path).scaled([spec.unit_m or 1.0] * 3)
    size = float(np.ptp(shape.triangles.reshape(-1, 3), axis=0).max())
    if size > _LARGEST_MESH and spec.unit_m is None:
        repair = "pass --unit with 0.001 for millimetres, or with 1 if that size is right"
        raise InputError([f"{scene.path}: is {size:,.0f} units wide, which are taken as metres; {repair}"])
    is_y_up = spec.up == "y" if spec.up else has_y_up(scene.path)
    return shape.at(_Y_UP) if is_y_up else shape


def _above_floor(solids: Sequence[Solid], floor: float) -> Iterator[Solid]:
    """Yield the solids in a frame whose floor is at z = 0, without the triangles that are part of the floor."""
    for solid in solids:
        triangles = solid.shape.triangles - (0.0, 0.0, floor)
        rises = triangles[..., 2].max(axis=1) > FLAT
        if rises.any():
            is_convex = solid.shape.is_convex
            yield Solid(
                solid.name, TriangleShape(triangles if is_convex else triangles[rises], is_convex), solid.colour
            )


def _by_colour(solids: Sequence[Solid]) -> list[Surface]:
    groups: dict[Colour, list[Array]] = defaultdict(list)
    for solid in solids:
        groups[solid.colour].append(solid.shape.triangles)
    return [Surface(colour, np.concatenate(parts)) for colour, parts in groups.items()]


def _barriers(solids: Sequence[Solid], clear_height: float, tolerance: float) -> Iterator[Barrier]:
    """Yield the outlines by height, the highest first, without those that lie within higher ones."""
    if not solids:
        return
    shadows, tops = _shadows(solids, clear_height)
    step = max(tolerance, clear_height / _LEVELS)
    levels = np.where(tops < clear_height, np.ceil(tops / step - 1e-6), math.inf)
    higher = shapely.Polygon()
    for level in np.unique(levels)[::-1]:
        shapely.prepare(higher)
        members = np.flatnonzero(levels == level)
        members = members[~shapely.covers(higher, shadows[members])]
        for part in _parts(shadows[members], tolerance) if len(members) else ():
            top = tops[members][shapely.intersects(part, shadows[members])].max()
            yield Barrier(part, math.ceil(round(top / GRID, 3)) * GRID)
            higher = higher.union(part)


def _parts(shadows: NDArray[np.object_], tolerance: float) -> list[shapely.Polygon]:
    """Return the outlines of some shadows, with the hollow inside of thin walls filled."""
    parts = polygons_of(grown(_joined(shadows), tolerance))
    free = shapely.box(*shapely.total_bounds(parts)).buffer(2.0 * _HOLLOW).difference(shapely.MultiPolygon(parts))
    hollows = [each for each in polygons_of(free) if each.buffer(-0.5 * _HOLLOW).is_empty]
    return polygons_of(shapely.union_all([*parts, *hollows]))


def _joined(shadows: NDArray[np.object_]) -> shapely.Geometry:
    """Return the union of shadows. That of a vertical triangle is a line, which gets a width."""
    is_thin = shapely.area(shadows) < GRID**2
    lines = shapely.buffer(shadows[is_thin], GRID, cap_style="square", join_style="bevel")
    areas = shapely.union_all(shadows[~is_thin])
    shapely.prepare(areas)
    return shapely.union_all([areas, *lines[~shapely.covers(areas, shadows[is_thin])]])


def _shadows(solids: Sequence[Solid], clear_height: float) -> tuple[NDArray[np.object_], Array]:
    """Return the projection of each convex solid and of each other triangle up to a height, and its highest z; m."""
    triangles = np.concatenate([solid.shape.triangles for solid in solids])
    begins_piece = np.concatenate([_piece_starts(solid.shape) for solid in solids])
    pieces = np.cumsum(begins_piece) - 1
    points, is_within = _clipped(triangles, FLAT, clear_height)
    owners = np.broadcast_to(pieces[:, None], is_within.shape)[is_within]
    present, indices = np.unique(owners, return_inverse=True)
    shadows = shapely.convex_hull(shapely.multipoints(points[is_within][:, :2], indices=indices))
    tops = np.maximum.reduceat(triangles[..., 2].max(axis=1), np.flatnonzero(begins_piece))
    return shadows, tops[present]


def _piece_starts(shape: TriangleShape) -> NDArray[np.bool_]:
    starts = np.full(len(shape.triangles), not shape.is_convex)
    starts[0] = True
    return starts


def _clipped(triangles: Array, low: float, high: float) -> tuple[Array, NDArray[np.bool_]]:
    """Return the corners that triangles may have between two heights, (k, 9, 3) m, and which of them they have."""
    edges = np.roll(triangles, -1, axis=1) - triangles
    z, rise = triangles[..., 2], edges[..., 2]
    points, is_within = [triangles], [(z >= low) & (z <= high)]
    for height in (low, high):
        crosses = (z - height) * (z + rise - height) < 0.0
        share = np.divide(height - z, rise, out=np.zeros_like(z), where=crosses)
        points.append(triangles + share[..., None] * edges)
        is_within.append(crosses)
    return np.concatenate(points, axis=1), np.concatenate(is_within, axis=1)


def _check_covered(
    barriers: Sequence[Barrier], fence: shapely.Polygon, solids: Sequence[Solid], clear_height: float, path: Path
) -> None:
    """Raise `InputError` if a raised floor or a low ceiling leaves no room."""
    inner = fence.buffer(-AROUND, join_style="mitre")
    covered = shapely.union_all([barrier.shape for barrier in barriers]).intersection(inner)
    if inner.is_empty or covered.area < _COVERED * inner.area:
        return
    name, height = max(_level_faces(solids, clear_height), default=(0.0, solids[0].name, 0.0))[1:]
    repair = (
        f"if that is the floor, pass --floor with {height:g} more; for a ceiling, lower altitude_m or --clear-height"
    )
    problem = f"'{name}' covers the site at a height of {height:g} m, and robots need {clear_height:g} m of free space"
    raise InputError([f"{path}: {problem}; {repair}; for a mesh that lies on its side, pass --up; else give bounds_m"])


def _level_faces(solids: Sequence[Solid], clear_height: float) -> Iterator[tuple[float, str, float]]:
    """Yield the projected area of each solid's largest triangle below a height, with its name and its height; m."""
    for solid in solids:
        heights = solid.shape.triangles[..., 2]
        triangles = solid.shape.triangles[(heights.min(axis=1) < clear_height) & (heights.max(axis=1) > FLAT)]
        areas = shapely.area(shapely.polygons(triangles[..., :2]))
        yield float(areas.max()), solid.name, round(float(triangles[areas.argmax(), :, 2].mean()), 3)
