"""Finds the driven wheels, the chassis and the inertia of a differential drive in its URDF file."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import numpy as np

from swarm_consensus.scenario.descriptions.solids import Solid, SolidSet
from swarm_consensus.scenario.descriptions.urdf import UrdfLink, links_of, origin_of
from swarm_consensus.scenario.descriptions.xml_tree import Element, read_xml
from swarm_consensus.scenario.map_limits import at_most
from swarm_consensus.scenario.vehicles import RoverBody, Triple
from swarm_consensus.utilities.arrays import Array

MOST_SHAPES = 64  # collision shapes of a rover
_TURNING = ("continuous", "revolute")
_ALIGNED = 0.999  # cosine of the greatest angle between two axes that count as parallel
_EQUAL = 0.003  # m, difference up to which two wheels have the same size and axle
_DIRECTIONS = 200  # in which the farthest corner of a detailed shape is kept
_THINNEST = 0.001  # m, of a hull: the engines need a volume


@dataclass(frozen=True, slots=True, eq=False)
class _Wheel:
    link: UrdfLink
    joint: Element
    centre: Array  # (3,) m, frame of the root link
    radius: float  # m
    width: float  # m


def read_rover(path: Path, name: str) -> RoverBody:
    """Return the body in a URDF file, which the world file calls `name`; else raise `InputError`."""
    robot = read_xml(path)
    if robot.tag != "robot":
        raise robot.error("begins the file, which must be a URDF file and begin with <robot>")
    links, scene = links_of(robot), SolidSet(path)
    corners = {link: _corners(link, scene) for link in links}
    left, right = _driven_wheels(robot, corners)
    origin = 0.5 * (left.centre + right.centre) - (0.0, 0.0, left.radius)
    chassis = [link for link in links if link not in (left.link, right.link)]
    hulls = [_hull(points - origin) for link in chassis for points in corners[link]]
    at_most(len(hulls), MOST_SHAPES, "collision shapes", path, "join them, or delete those within others")
    if not hulls:
        raise robot.error("has no <collision> except at its wheels; give its chassis one")
    if (depth := -min(z for hull in hulls for _, _, z in hull)) > _EQUAL:
        raise robot.error(
            f"its chassis reaches {depth:.3f} m below its wheels, which must touch the ground; correct that"
        )
    mass, centre, moments = _inertia(robot, chassis)
    return RoverBody(
        file=name,
        hulls_m=tuple(tuple((x, y, max(z, 0.0)) for x, y, z in hull) for hull in hulls),
        mass_kg=mass,
        mass_centre_m=_triple(centre - origin),
        inertia_kg_m2=(float(moments[0]), float(moments[1]), float(moments[2])),
        wheel_radius_m=round(left.radius, 5),
        wheel_width_m=round(left.width, 5),
        wheel_mass_kg=0.5 * _inertia(left.link.element, [left.link, right.link])[0],
        track_m=round(float(left.centre[1] - right.centre[1]), 5),
        torque_n_m=_limit((left, right), "effort"),
        wheel_speed_rad_s=_limit((left, right), "velocity"),
    )


def _corners(link: UrdfLink, scene: SolidSet) -> list[Array]:
    """Return the corners of each collision shape of a link, (k, 3) m."""
    shapes = list(link.shapes(scene))
    for shape in shapes:
        scene.add(Solid(link.element.name, shape))  # which keeps them within the limits
    return [shape.triangles.reshape(-1, 3) for shape in shapes]


def _driven_wheels(robot: Element, corners: dict[UrdfLink, list[Array]]) -> tuple[_Wheel, _Wheel]:
    """Return the left and the right wheel: the largest that turn about the y axis and do not swivel."""
    wheels = [
        _wheel(link, link.joint, parts) for link, parts in corners.items() if link.joint and parts and _rolls(link)
    ]
    largest = max((wheel.radius for wheel in wheels), default=0.0)
    wheels = sorted((each for each in wheels if each.radius > largest - _EQUAL), key=lambda each: -each.centre[1])
    if len(wheels) != 2:
        found = ", ".join(wheel.joint.name for wheel in wheels) or "none"
        wanted = "two wheels with <collision> on continuous joints about the y axis, with x forward and z up"
        raise robot.error(f"must have exactly {wanted}, and has {found}; make other wheels' joints fixed")
    left, right = wheels
    if np.abs(left.centre - right.centre)[[0, 2]].max() > _EQUAL or left.centre[1] - right.centre[1] < left.width:
        raise robot.error(f"its wheels {left.joint.name} and {right.joint.name} must be side by side, on one axle")
    return left, right


def _rolls(link: UrdfLink) -> bool:
    """Return whether a link turns about the y axis, and no joint above it turns."""
    if not _turns(link) or link.joint is None:
        return False
    axis = link.joint.first("axis")
    direction = link.pose[:3, :3] @ ([1.0, 0.0, 0.0] if axis is None else axis.numbers(3, "xyz"))
    above = link.parent
    while above is not None and not _turns(above):
        above = above.parent
    return above is None and bool(abs(direction[1]) > _ALIGNED * np.linalg.norm(direction))


def _turns(link: UrdfLink) -> bool:
    return link.joint is not None and link.joint.attributes.get("type") in _TURNING


def _wheel(link: UrdfLink, joint: Element, parts: Sequence[Array]) -> _Wheel:
    points = np.concatenate(parts)
    low, high = points.min(axis=0), points.max(axis=0)
    return _Wheel(link, joint, 0.5 * (low + high), 0.5 * float(high[2] - low[2]), float(high[1] - low[1]))


def _limit(wheels: Sequence[_Wheel], attribute: str) -> float | None:
    """Return the lower of the wheel joints' limits; None without one. Exporters write 0 for none."""
    limits = [wheel.joint.first("limit") for wheel in wheels]
    values = [limit.numbers(1, attribute, "0")[0] for limit in limits if limit is not None]
    return min((value for value in values if value > 0.0), default=None)


def _inertia(owner: Element, links: Sequence[UrdfLink]) -> tuple[float, Array, Array]:
    """Return the mass of some links, kg, their centre of mass, m, and their moments about it, kg m^2."""
    masses, centres, tensors = [], [], []
    for link in links:
        for inertial in link.element.all("inertial"):
            pose, stated = link.pose @ origin_of(inertial), inertial.child("inertia")
            tensor = [[stated.numbers(1, "i" + "".join(sorted(a + b)), "0")[0] for b in "xyz"] for a in "xyz"]
            masses += inertial.child("mass").numbers(1, "value")
            centres.append(pose[:3, 3])
            tensors.append(pose[:3, :3] @ tensor @ pose[:3, :3].T)
    if sum(masses) <= 0.0 or min(masses) < 0.0:
        raise owner.error("has no mass, or a negative one; give the chassis and each wheel an <inertial>")
    centre = np.average(centres, axis=0, weights=masses)
    squares = masses @ np.square(centres - centre)
    moments = np.sum(tensors, axis=0).diagonal() + squares.sum() - squares
    if moments.min() <= 0.0 or 2.0 * moments.max() > moments.sum() * (1.0 + 1e-6):
        raise owner.error(
            f"has the moments of inertia {moments.tolist()} kg m², which no body can have; correct <inertia>"
        )
    return sum(masses), centre, moments


def _hull(points: Array) -> list[Triple]:
    """Return corners that span a shape's convex hull: all those of a simple shape, and the outermost of another."""
    corners = np.unique(points.round(5), axis=0)
    if np.linalg.svd(corners - corners.mean(axis=0), compute_uv=False).min() < _THINNEST:
        corners = np.concatenate([corners + _THINNEST * axis for axis in np.vstack((np.zeros(3), np.eye(3)))])
    if len(corners) > _DIRECTIONS:
        heights = np.linspace(-1.0, 1.0, _DIRECTIONS)
        angles, rings = np.arange(_DIRECTIONS) * np.pi * (3.0 - np.sqrt(5.0)), np.sqrt(1.0 - heights**2)
        directions = np.column_stack((rings * np.cos(angles), rings * np.sin(angles), heights))
        corners = corners[np.unique([(corners @ each).argmax() for each in directions])]
    return [_triple(corner) for corner in corners]


def _triple(vector: Array) -> Triple:
    x, y, z = vector.round(5).tolist()
    return x + 0.0, y + 0.0, z + 0.0
