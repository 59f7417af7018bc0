"""Bodies in PyBullet: multirotors, obstacles, scenes and the ground."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

import numpy as np
import pybullet
from shapely import Polygon
from shapely.geometry.polygon import orient

from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.surfaces import Surface
from swarm_consensus.simulation.physics.airframe import airframe_of, hull_of
from swarm_consensus.simulation.physics.looks import FLOOR, KERB, KERB_SIZE, STONE, parts_of, prism
from swarm_consensus.simulation.physics.rotation import upright
from swarm_consensus.simulation.physics.rover import Build
from swarm_consensus.utilities.arrays import Array

_SKIN = 0.5  # friction coefficient of robots; PyBullet multiplies those of a pair
WINDOW_RADIUS = 0.2  # m, least radius of a multirotor in the window: a Crazyflie would be invisible
_PER_BODY = 40_000  # triangles; PyBullet takes at most 131,072 vertices at once
# Collision groups, beside PyBullet's own. Two bodies collide if each is in the other's mask.
WHEEL, CHASSIS, ROUGH, SMOOTH = 64, 128, 256, 512
_STATIC = 2  # PyBullet's group of bodies without mass


def _add(client: int, shape: int, seen: int, place: Sequence[float], **other: object) -> int:
    """Add a body without joints, for which PyBullet can use its faster maximal-coordinate solver."""
    return int(
        pybullet.createMultiBody(
            baseCollisionShapeIndex=shape,
            baseVisualShapeIndex=seen,
            basePosition=place,
            useMaximalCoordinates=True,
            physicsClientId=client,
            **other,
        )
    )


def set_up_robot(client: int, body: int, mass: float, inertia: Sequence[float]) -> None:
    """Give a robot's body its inertia and its friction, without the engine's own damping."""
    pybullet.changeDynamics(
        body,
        -1,
        mass=mass,  # setting the inertia alone would reset the mass to 0
        localInertiaDiagonal=inertia,
        lateralFriction=_SKIN,
        linearDamping=0.0,
        angularDamping=0.0,
        activationState=pybullet.ACTIVATION_STATE_DISABLE_SLEEPING,
        physicsClientId=client,
    )


def add_ground(client: int) -> tuple[int, int]:
    """Add two ground planes: a frictionless one for the casters of rovers, and a rough one for all else."""
    shape = pybullet.createCollisionShape(pybullet.GEOM_PLANE, physicsClientId=client)
    seen = pybullet.createVisualShape(
        pybullet.GEOM_BOX, halfExtents=[100, 100, 0.001], rgbaColor=[*FLOOR, 1], physicsClientId=client
    )
    rough, smooth = _add(client, shape, seen, [0, 0, 0]), _add(client, shape, -1, [0, 0, 0])
    pybullet.changeDynamics(rough, -1, lateralFriction=1.0, physicsClientId=client)
    pybullet.changeDynamics(smooth, -1, lateralFriction=0.0, physicsClientId=client)
    pybullet.setCollisionFilterGroupMask(rough, -1, ROUGH, ~(SMOOTH | _STATIC), client)
    pybullet.setCollisionFilterGroupMask(smooth, -1, SMOOTH, CHASSIS, client)
    return rough, smooth


def add_wall(client: int, piece: Polygon, height: float) -> int:
    """Add a convex prism of a height, m."""
    corners = np.array(orient(piece).exterior.coords)[:-1]
    middle = corners.mean(axis=0)
    vertices = [[float(x), float(y), z] for z in (0.0, height) for x, y in corners - middle]
    shape = pybullet.createCollisionShape(pybullet.GEOM_MESH, vertices=vertices, physicsClientId=client)
    seen = pybullet.createVisualShape(
        pybullet.GEOM_MESH, **_mesh(prism(corners - middle, 0.0, height)), rgbaColor=[*STONE, 1], physicsClientId=client
    )
    body = _add(client, shape, seen, [*middle, 0.0])
    pybullet.changeDynamics(body, -1, collisionMargin=0.0, physicsClientId=client)  # a margin would inflate the hull
    return body


def add_surface(client: int, surface: Surface) -> Iterator[int]:
    """Add the triangles of a scene that have one colour, and yield their bodies."""
    for first in range(0, len(surface.triangles), _PER_BODY):
        triangles = surface.triangles[first : first + _PER_BODY]
        normals = np.cross(triangles[:, 1] - triangles[:, 0], triangles[:, 2] - triangles[:, 0])
        normals /= np.maximum(np.linalg.norm(normals, axis=1, keepdims=True), 1e-300)
        corners = np.arange(3 * len(triangles)).reshape(-1, 3)
        mesh = {"vertices": triangles.reshape(-1, 3).tolist(), "physicsClientId": client}
        shape = pybullet.createCollisionShape(pybullet.GEOM_MESH, indices=corners.ravel().tolist(), **mesh)
        seen = pybullet.createVisualShape(
            pybullet.GEOM_MESH,
            indices=np.hstack((corners, corners[:, ::-1])).ravel().tolist(),  # double-sided
            normals=normals.repeat(3, axis=0).tolist(),
            rgbaColor=[*surface.colour, 1],
            **mesh,
        )
        body = _add(client, shape, seen, [0.0, 0.0, 0.0])
        pybullet.changeDynamics(body, -1, collisionMargin=0.0, physicsClientId=client)
        yield body


def _mesh(faces: Sequence[Array]) -> dict[str, list[Any]]:
    """Return a mesh of convex faces, each (k, 3) m and counter-clockwise from outside.

    Faces do not share vertices, because shading would round the edges.
    """
    mesh: dict[str, list[Any]] = {"vertices": [], "indices": [], "normals": []}
    for face in faces:
        first = len(mesh["vertices"])
        normal = np.cross(face[1] - face[0], face[2] - face[1])
        mesh["vertices"] += face.tolist()
        mesh["normals"] += [(normal / np.linalg.norm(normal)).tolist()] * len(face)
        for k in range(first + 1, first + len(face) - 1):
            mesh["indices"] += [first, k, k + 1, first, k + 1, k]  # double-sided
    return mesh


def show_fence(client: int, corners: Array) -> None:
    """Draw the geofence as a low kerb without collision geometry."""
    for start, end in zip(corners, np.roll(corners, -1, axis=0), strict=True):
        along = end - start
        kerb = pybullet.createVisualShape(
            pybullet.GEOM_BOX,
            halfExtents=[0.5 * float(np.hypot(*along)), KERB_SIZE, KERB_SIZE],
            rgbaColor=[*KERB, 1],
            physicsClientId=client,
        )
        turned = upright(float(np.arctan2(along[1], along[0])))
        _add(client, -1, kerb, [*(0.5 * (start + end)), KERB_SIZE], baseOrientation=turned)


def add_looks(client: int, robot: PlacedRobot, build: Build | None = None, size: float = 1.0) -> int:
    """Add the visual shape of a vehicle, `size` times as large as it is. A rover has a `build`."""
    parts = parts_of(robot.model, build=build)
    centres = np.array([part.centre for part in parts]) - (0.0 if build is None else build.mass_centre)
    halves = size * np.array([part.half for part in parts])
    return int(
        pybullet.createVisualShapeArray(
            shapeTypes=[pybullet.GEOM_BOX if part.shape == "box" else pybullet.GEOM_CYLINDER for part in parts],
            radii=halves[:, 0].tolist(),
            halfExtents=halves.tolist(),
            lengths=(2.0 * halves[:, 2]).tolist(),
            visualFramePositions=(size * centres).tolist(),
            visualFrameOrientations=[part.turn for part in parts],
            rgbaColors=[[*part.colour, 1] for part in parts],
            physicsClientId=client,
        )
    )


def add_multirotor(client: int, robot: PlacedRobot, least_radius: float) -> int:
    """Add a multirotor as one rigid body. It is drawn with at least `least_radius`, m."""
    frame, (radius, height) = airframe_of(robot.model), hull_of(robot.model)
    shape = pybullet.createCollisionShape(pybullet.GEOM_CYLINDER, radius=radius, height=height, physicsClientId=client)
    seen = add_looks(client, robot, size=max(1.0, least_radius / robot.model.radius))
    body = _add(client, shape, seen, robot.rests.tolist(), baseMass=frame.mass, baseOrientation=upright(robot.heading))
    set_up_robot(client, body, frame.mass, frame.inertia)
    return body
