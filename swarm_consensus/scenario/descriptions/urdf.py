"""Reads a URDF file: its links with their poses, collision shapes and inertias. All joints are at position zero."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

import numpy as np
from scipy.spatial.transform import Rotation

from swarm_consensus.errors import nearest
from swarm_consensus.scenario.descriptions import solids
from swarm_consensus.scenario.descriptions.resources import find
from swarm_consensus.scenario.descriptions.solids import GREY, Colour, Solid, SolidSet, TriangleShape, pose_of
from swarm_consensus.scenario.descriptions.xml_tree import Element
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.utilities.arrays import Array


@dataclass(frozen=True, slots=True, eq=False)
class UrdfLink:
    """A link, with the joint that carries it."""

    element: Element
    pose: Array  # (4, 4), in the frame of the root link
    joint: Element | None = None  # None for the root
    parent: UrdfLink | None = None

    def shapes(self, scene: SolidSet) -> Iterator[TriangleShape]:
        """Yield its collision shapes, in the frame of the root link."""
        for collision in self.element.all("collision"):
            yield _shape(collision.child("geometry"), scene).at(self.pose @ origin_of(collision))


def links_of(robot: Element) -> list[UrdfLink]:
    """Return the links of a ``<robot>``, each after its parent; else raise `InputError`."""
    elements = {link.name: link for link in robot.all("link")}
    below: dict[str, list[tuple[Element, str]]] = {name: [] for name in elements}
    carried = set()
    for joint in robot.all("joint"):
        parent, child = (_link_name(joint.child(tag), elements) for tag in ("parent", "child"))
        if child in carried:
            raise joint.error(f"is the second joint with the child {spell(child)}, but the links must form a tree")
        carried.add(child)
        below[parent].append((joint, child))
    links = [UrdfLink(element, np.eye(4)) for name, element in elements.items() if name not in carried]
    for link in links:  # the list grows meanwhile
        for joint, child in below[link.element.name]:
            links.append(UrdfLink(elements[child], link.pose @ origin_of(joint), joint, link))
    if len(links) != len(list(robot.all("link"))):
        raise robot.error("has two links of one name, or a loop of joints; its links must form a tree")
    return links


def add_urdf(robot: Element, pose: Array, prefix: str, scene: SolidSet) -> None:
    """Add the solids of a ``<robot>`` whose root link has a pose, (4, 4)."""
    colours = {material.name: _colour(material) for material in robot.all("material")}
    before = len(scene.solids)
    for link in links_of(robot):
        material = link.element.first("visual", "material")
        colour = None if material is None else _colour(material) or colours.get(material.name)
        for shape in link.shapes(scene):
            scene.add(Solid(prefix + link.element.name, shape.at(pose), colour or GREY))
    if len(scene.solids) == before:
        scene.without_collision.append(robot.name)


def origin_of(element: Element) -> Array:
    """Return the transformation that an element's ``<origin>`` gives, (4, 4)."""
    origin = element.first("origin")
    if origin is None:
        return np.eye(4)
    return pose_of(origin.numbers(3, "xyz", "0 0 0"), Rotation.from_euler("xyz", origin.numbers(3, "rpy", "0 0 0")))


def _link_name(reference: Element, links: dict[str, Element]) -> str:
    name = reference.attributes.get("link", "")
    if name not in links:
        raise reference.error(f"link is {spell(name)}, must be the name of a link{nearest(name, links)}")
    return name


def _colour(material: Element) -> Colour | None:
    colour = material.first("color")
    if colour is None or "$" in colour.attributes.get("rgba", ""):
        return None
    red, green, blue, _ = colour.numbers(4, "rgba")
    return red, green, blue


def _shape(geometry: Element, scene: SolidSet) -> TriangleShape:
    shape = next(iter(geometry.children), geometry)
    match shape.tag:
        case "box":
            return solids.box(shape.numbers(3, "size"))
        case "cylinder":
            return solids.cylinder(*shape.numbers(1, "radius"), *shape.numbers(1, "length"))
        case "sphere":
            return solids.ellipsoid(3 * shape.numbers(1, "radius"))
        case "mesh":
            mesh = scene.mesh(find(shape.attributes.get("filename", ""), shape))
            return mesh.scaled(shape.numbers(3, "scale", "1 1 1"))
    raise shape.error("can't be converted; use a box, a cylinder, a sphere or a mesh")
