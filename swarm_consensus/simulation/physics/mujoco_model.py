"""Bodies in MuJoCo: multirotors, rovers, obstacles and the ground.

A contact uses the higher friction coefficient of its two bodies, unless one of them has priority.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import mujoco
import numpy as np
from numpy.typing import NDArray
from shapely import Polygon

from swarm_consensus.safety.obstacles import convex_pieces
from swarm_consensus.scenario import Obstacle, Scenario
from swarm_consensus.scenario.ground import wall_height
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.airframe import GRAVITY, airframe_of, hull_of
from swarm_consensus.simulation.physics.rotation import upright
from swarm_consensus.simulation.physics.rover import GRIP, Build, builds_of
from swarm_consensus.utilities.arrays import Vector

_GAP = 0.01  # m, around each body: pairs closer than twice this are listed as near contacts
_FLOOR, _SKIN = 0.5, 0.25  # friction coefficients of the ground, and of all shapes but tyres
_LYING = [np.sqrt(0.5), np.sqrt(0.5), 0.0, 0.0]  # rotates a cylinder's z axis onto the rover's y axis
_GEARED = 0.25  # reflected motor inertia, as a fraction of the inertia of half the rover about the wheel
_GAIN = 0.5  # fraction of the deadbeat gain of a freely spinning wheel


@dataclass(frozen=True, slots=True, eq=False)
class Model:
    """The compiled model, and the mapping between its indices and the body numbers of a `BodyEngine`."""

    compiled: mujoco.MjModel
    bodies: NDArray[np.intp]  # (n,) chassis body of each robot
    owners: NDArray[np.intp]  # (g,) number of the body that each shape belongs to
    wheels: NDArray[np.intp]  # (n, 2) motors of the left and the right wheel, -1 for a multirotor


def build(scenario: Scenario, robots: Sequence[PlacedRobot], step: float) -> Model:
    """Build the model of a scenario with a physics step of `step` s."""
    spec = mujoco.MjSpec()
    spec.option.timestep = step
    spec.option.gravity = [0.0, 0.0, -GRAVITY]
    spec.option.cone = mujoco.mjtCone.mjCONE_ELLIPTIC
    spec.option.disableflags |= mujoco.mjtDisableBit.mjDSBL_AUTORESET
    usual = spec.default.geom  # defaults of all shapes
    usual.friction, usual.gap, usual.solref = _rubs(_SKIN), _GAP, [2.0 * step, 1.0]
    world, standing = spec.worldbody, [len(robots)]
    world.add_geom(type=mujoco.mjtGeom.mjGEOM_PLANE, size=[0, 0, 1], friction=_rubs(_FLOOR))
    highest = wall_height(scenario)
    for index, obstacle in enumerate(scenario.obstacles):
        standing += [len(robots) + 1 + index] * _add_obstacle(spec, obstacle, index, obstacle.height_m or highest)
    added, builds = [], builds_of(scenario, robots)
    for row, robot in enumerate(robots):
        body = world.add_body(pos=robot.rests.tolist(), quat=np.roll(upright(robot.heading), 1).tolist())
        body.add_freejoint()
        if row in builds:
            _shape_chassis(spec, body, builds[row])
            _add_wheels(spec, body, builds[row], step)
        else:
            _shape_multirotor(body, robot)
        added.append(body)
    compiled = spec.compile()
    bodies = np.array([body.id for body in added])
    roots = compiled.body_rootid[compiled.geom_bodyid[len(standing) :]]  # a wheel's root is its rover
    motors = iter(np.arange(compiled.nu).reshape(-1, 2).tolist())
    return Model(
        compiled,
        bodies,
        np.append(standing, np.searchsorted(bodies, roots)),
        np.array([[-1, -1] if robot.model.dims == 3 else next(motors) for robot in robots]),
    )


def _rubs(friction: float) -> list[float]:
    """Return friction coefficients with sliding friction only, neither torsional nor rolling."""
    return [friction, 0.0, 0.0]


def _add_obstacle(spec: mujoco.MjSpec, obstacle: Obstacle, index: int, height: float) -> int:
    """Add a prism with one shape per convex piece of its polygon, and return the number of shapes."""
    pieces = [] if obstacle.keep_out else convex_pieces(Polygon(obstacle.polygon_m))
    for number, piece in enumerate(pieces):
        corners = np.array(piece.exterior.coords)[:-1]
        name = f"obstacle_{index}_{number}"
        prism = [(x, y, z) for z in (0.0, height) for x, y in corners]
        spec.add_mesh(name=name, uservert=np.ravel(prism).tolist())
        spec.worldbody.add_geom(type=mujoco.mjtGeom.mjGEOM_MESH, meshname=name)
    return len(pieces)


def _shape_multirotor(body: mujoco.MjsBody, robot: PlacedRobot) -> None:
    """Give a body the mass, the inertia and the hull of a multirotor."""
    frame, (radius, height) = airframe_of(robot.model), hull_of(robot.model)
    _set_inertia(body, frame.mass, (0.0, 0.0, 0.0), frame.inertia)
    body.add_geom(type=mujoco.mjtGeom.mjGEOM_CYLINDER, size=[radius, 0.5 * height, 0.0])


def _set_inertia(body: mujoco.MjsBody, mass: float, centre: Vector, inertia: Vector) -> None:
    body.mass, body.inertia, body.explicitinertial = mass, inertia, True
    body.ipos, body.iquat = centre, [1.0, 0.0, 0.0, 0.0]


def _shape_chassis(spec: mujoco.MjSpec, body: mujoco.MjsBody, made: Build) -> None:
    """Give a body the inertia and the shapes of a rover's chassis. Those that may touch the ground have no friction."""
    _set_inertia(body, made.chassis_mass, made.mass_centre, made.inertia)
    sliding = {"condim": 1, "priority": 1}
    for hull in made.hulls:
        mesh = spec.add_mesh(name=f"hull {len(spec.meshes)}", uservert=np.ravel(hull).tolist())
        body.add_geom(type=mujoco.mjtGeom.mjGEOM_MESH, meshname=mesh.name, **sliding)
    if not made.hulls:
        body.add_geom(type=mujoco.mjtGeom.mjGEOM_BOX, size=made.chassis)
    for centre in made.casters:
        body.add_geom(type=mujoco.mjtGeom.mjGEOM_SPHERE, size=[made.caster_radius, 0.0, 0.0], pos=centre, **sliding)


def _add_wheels(spec: mujoco.MjSpec, body: mujoco.MjsBody, made: Build, step: float) -> None:
    """Give a rover's body two wheels with motors."""
    half = 0.5 * made.mass
    motor = _GEARED * half * made.wheel_radius**2  # kg m^2
    gain = _GAIN * (motor + 0.4 * made.wheel_mass * made.wheel_radius**2) / step  # N m s
    for name, centre in zip(("left", "right"), made.wheels, strict=True):
        wheel = body.add_body(pos=centre)
        joint = f"{name} {len(spec.joints)}"
        wheel.add_joint(name=joint, type=mujoco.mjtJoint.mjJNT_HINGE, axis=[0.0, 1.0, 0.0], armature=motor)
        wheel.add_geom(
            type=mujoco.mjtGeom.mjGEOM_ELLIPSOID,  # point contact, so the tyre turns without scrubbing
            size=[made.wheel_radius, made.wheel_radius, 0.5 * made.wheel_width],
            quat=_LYING,
            mass=made.wheel_mass,
            friction=_rubs(GRIP),
        )
        control = spec.add_actuator(trntype=mujoco.mjtTrn.mjTRN_JOINT, target=joint)
        control.set_to_velocity(kv=gain)
        control.forcelimited, control.forcerange = True, [-made.torque, made.torque]
