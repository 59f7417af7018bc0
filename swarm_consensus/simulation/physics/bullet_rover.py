"""A rover in PyBullet: a chassis with two wheel joints."""

from __future__ import annotations

import tempfile
from itertools import product
from pathlib import Path

import numpy as np
import pybullet

from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.bodies import CHASSIS, ROUGH, WHEEL, add_looks, set_up_robot
from swarm_consensus.simulation.physics.rotation import rotate, upright
from swarm_consensus.simulation.physics.rover import GRIP, Build
from swarm_consensus.utilities.arrays import Array

WHEELS = [0, 1]  # joints, left and right
_LEVEL = [0.0, 0.0, 0.0, 1.0]
_FASTEST = 1000.0  # rad/s, in place of PyBullet's own limit on joints
# PyBullet keeps the last four points on which a tyre has rolled. Solving for them would double the cost of a step.
_LIFTED = 2e-5  # m above the ground, from which such a point is ignored


def add_rover(client: int, robot: PlacedRobot, build: Build) -> int:
    """Add a rover. PyBullet's frame of it is at the centre of mass of its chassis.

    The tyres are spheres that touch only the ground, where they have one point of contact. Towards other bodies, the
    wheels are boxes on the chassis.
    """
    centre, orientation = np.array(build.mass_centre), upright(robot.heading)
    tyre = pybullet.createCollisionShape(pybullet.GEOM_SPHERE, radius=build.wheel_radius, physicsClientId=client)
    hub = pybullet.createVisualShape(pybullet.GEOM_BOX, halfExtents=[0.001] * 3, physicsClientId=client)
    body = int(
        pybullet.createMultiBody(
            baseMass=build.chassis_mass,
            baseCollisionShapeIndex=_hulls(client, build) if build.hulls else _box_on_casters(client, build),
            baseVisualShapeIndex=add_looks(client, robot, build),
            basePosition=(robot.rests + rotate(np.array([orientation]), centre[None])[0]).tolist(),
            baseOrientation=orientation,
            linkMasses=[build.wheel_mass] * 2,
            linkCollisionShapeIndices=[tyre] * 2,
            linkVisualShapeIndices=[hub] * 2,
            linkPositions=(build.wheels - centre).tolist(),
            linkOrientations=[_LEVEL] * 2,
            linkInertialFramePositions=[[0.0, 0.0, 0.0]] * 2,
            linkInertialFrameOrientations=[_LEVEL] * 2,
            linkParentIndices=[0, 0],
            linkJointTypes=[pybullet.JOINT_REVOLUTE] * 2,
            linkJointAxis=[[0.0, 1.0, 0.0]] * 2,
            physicsClientId=client,
        )
    )
    set_up_robot(client, body, build.chassis_mass, build.inertia)
    pybullet.setCollisionFilterGroupMask(body, -1, CHASSIS, ~ROUGH, client)
    for wheel in WHEELS:
        pybullet.changeDynamics(
            body,
            wheel,
            lateralFriction=GRIP,
            maxJointVelocity=_FASTEST,
            contactProcessingThreshold=_LIFTED,
            physicsClientId=client,
        )
        pybullet.setCollisionFilterGroupMask(body, wheel, WHEEL, ROUGH, client)
    return body


def _wheel_boxes(build: Build) -> tuple[Array, list[float]]:
    """Return the centres of the boxes around the wheels' upper halves, (2, 3) m, and their half extents, m."""
    radius = build.wheel_radius
    return np.add(build.wheels, (0.0, 0.0, 0.5 * radius)), [radius, 0.5 * build.wheel_width, 0.5 * radius]


def _box_on_casters(client: int, build: Build) -> int:
    wheels, half = _wheel_boxes(build)
    shape = pybullet.createCollisionShapeArray(
        shapeTypes=[*[pybullet.GEOM_BOX] * 3, *[pybullet.GEOM_SPHERE] * 2],
        radii=[build.caster_radius] * 5,
        halfExtents=[build.chassis, *[half] * 4],
        collisionFramePositions=(np.vstack((np.zeros(3), wheels, build.casters)) - build.mass_centre).tolist(),
        physicsClientId=client,
    )
    return int(shape)


def _hulls(client: int, build: Build) -> int:
    """Return the convex shapes of a chassis as one. PyBullet makes such a shape only from a file."""
    wheels, half = _wheel_boxes(build)
    boxes = [wheel + np.array(list(product((-1.0, 1.0), repeat=3))) * half for wheel in wheels]
    lines, first = [], 1
    for number, hull in enumerate([*map(np.array, build.hulls), *boxes]):
        lines += [f"o part_{number}", *(f"v {x} {y} {z}" for x, y, z in (hull - build.mass_centre).tolist())]
        lines += [f"f {first} {corner} {corner + 1}" for corner in range(first + 1, first + len(hull) - 1)]
        first += len(hull)
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "chassis.obj")
        path.write_text("\n".join(lines) + "\n")
        return int(pybullet.createCollisionShape(pybullet.GEOM_MESH, fileName=str(path), physicsClientId=client))
