"""Bodies in PyBullet: multirotors, rovers, obstacles and the ground."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import numpy as np
import pybullet
from shapely import Polygon
from shapely.geometry.polygon import orient

from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.airframe import airframe_of, hull_of
from swarm_consensus.simulation.physics.looks import FLOOR, KERB, KERB_SIZE, STONE, parts_of, prism
from swarm_consensus.simulation.physics.rotation import upright
from swarm_consensus.simulation.physics.rover import build_of
from swarm_consensus.utilities.arrays import Array

_SKIN = 0.5  # friction coefficient of robots; PyBullet multiplies those of a pair
_SMALLEST = 0.2  # m, least radius of a multirotor in the window: a Crazyflie would be invisible


def _add(client: int, shape: int, seen: int, place: Sequence[float], **other: object) -> int:
    """Add one body. No body has joints, so PyBullet can use its faster maximal-coordinate solver."""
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


def _add_robot(client: int, robot: PlacedRobot, shape: int, seen: int, mass: float, inertia: Sequence[float]) -> int:
    """Add the body of a robot, without the engine's own damping."""
    orientation = upright(robot.heading)
    body = _add(client, shape, seen, robot.rests.tolist(), baseMass=mass, baseOrientation=orientation)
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
    return body


def add_ground(client: int) -> tuple[int, int]:
    """Add two ground planes: a frictionless one for rovers (see `add_rover`) and a rough one for all other bodies."""
    shape = pybullet.createCollisionShape(pybullet.GEOM_PLANE, physicsClientId=client)
    seen = pybullet.createVisualShape(
        pybullet.GEOM_BOX, halfExtents=[100, 100, 0.001], rgbaColor=[*FLOOR, 1], physicsClientId=client
    )
    rough, smooth = _add(client, shape, seen, [0, 0, 0]), _add(client, shape, -1, [0, 0, 0])
    pybullet.changeDynamics(rough, -1, lateralFriction=1.0, physicsClientId=client)
    pybullet.changeDynamics(smooth, -1, lateralFriction=0.0, physicsClientId=client)
    return rough, smooth


def keep_apart(client: int, first: int, second: int) -> None:
    """Disable collisions between two bodies."""
    pybullet.setCollisionFilterPair(first, second, -1, -1, 0, physicsClientId=client)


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


def _add_looks(client: int, robot: PlacedRobot) -> int:
    """Add the visual shape of a vehicle, which only the window shows."""
    size = max(1.0, _SMALLEST / robot.model.radius) if robot.model.dims == 3 else 1.0
    parts = parts_of(robot.model)
    halves = size * np.array([part.half for part in parts])
    return int(
        pybullet.createVisualShapeArray(
            shapeTypes=[pybullet.GEOM_BOX if part.shape == "box" else pybullet.GEOM_CYLINDER for part in parts],
            radii=halves[:, 0].tolist(),
            halfExtents=halves.tolist(),
            lengths=(2.0 * halves[:, 2]).tolist(),
            visualFramePositions=(size * np.array([part.centre for part in parts])).tolist(),
            visualFrameOrientations=[part.turn for part in parts],
            rgbaColors=[[*part.colour, 1] for part in parts],
            physicsClientId=client,
        )
    )


def add_multirotor(client: int, robot: PlacedRobot, *, shown: bool = False) -> int:
    """Add a multirotor as one rigid body with the mass and inertia of its airframe; `shown` is for a window."""
    frame, (radius, height) = airframe_of(robot.model), hull_of(robot.model)
    shape = pybullet.createCollisionShape(pybullet.GEOM_CYLINDER, radius=radius, height=height, physicsClientId=client)
    return _add_robot(client, robot, shape, _add_looks(client, robot) if shown else -1, frame.mass, frame.inertia)


def add_rover(client: int, robot: PlacedRobot, *, shown: bool = False) -> int:
    """Add a rover as one sliding body of chassis, wheels and casters. `driving` computes the tyre forces."""
    build = build_of(robot.model)
    side, low = 0.5 * build.track, -build.wheel_drop
    floor = low - build.wheel_radius + build.caster_radius + build.caster_lift
    lying = list(pybullet.getQuaternionFromEuler([-np.pi / 2, 0, 0]))  # a cylinder's axis is its z
    level = [0.0, 0.0, 0.0, 1.0]
    kinds = [pybullet.GEOM_BOX, *[pybullet.GEOM_CYLINDER] * 2, *[pybullet.GEOM_SPHERE] * 2]
    places = [
        [0, 0, 0],
        [0, side, low],
        [0, -side, low],
        [build.caster_ahead, 0, floor],
        [-build.caster_ahead, 0, floor],
    ]
    turns = [level, lying, lying, level, level]
    radii = [0.0, *[build.wheel_radius] * 2, *[build.caster_radius] * 2]
    lengths, boxes = [0.0, *[build.wheel_width] * 2, 0.0, 0.0], [build.chassis] * 5
    shape = pybullet.createCollisionShapeArray(
        shapeTypes=kinds,
        radii=radii,
        halfExtents=boxes,
        lengths=lengths,
        collisionFramePositions=places,
        collisionFrameOrientations=turns,
        physicsClientId=client,
    )
    return _add_robot(client, robot, shape, _add_looks(client, robot) if shown else -1, build.mass, build.inertia)
