"""Reads the collision shapes of an SDF world or model, with the models that it includes."""

from __future__ import annotations

import re
from functools import reduce
from pathlib import Path

import numpy as np
import shapely

from swarm_consensus.scenario.descriptions import solids
from swarm_consensus.scenario.descriptions.resources import find, relative_name
from swarm_consensus.scenario.descriptions.sdf_frames import Scope, is_true, written_pose
from swarm_consensus.scenario.descriptions.solids import GREY, Colour, Solid, SolidSet, TriangleShape
from swarm_consensus.scenario.descriptions.urdf import add_urdf
from swarm_consensus.scenario.descriptions.xml_tree import Element, read_xml
from swarm_consensus.scenario.map_limits import DEPTH, SHAPES, at_most
from swarm_consensus.utilities.arrays import Array

_EMPTY_MODELS = ("ground_plane", "ground plane", "sun")  # Gazebo's own, which need no file here
_LEVEL = 1e-6  # rad, tilt up to which a plane is horizontal
_UNREAD = {  # elements that add or change solids, with the repair
    "population": "replace it by its models",
    "insertions": "move its models into the world",
    "deletions": "delete those models from the world, and this element too",
    "experimental:params": "make these changes in a copy of the model",
    "submesh": "export that part as a mesh of its own",
}


class SdfReader:
    """Adds the solids of SDF files to a scene. Its methods raise `InputError`."""

    def __init__(self, scene: SolidSet) -> None:
        self._scene = scene
        self._files: dict[Path, Element] = {}
        self._models = 0

    def read(self, root: Element) -> None:
        """Add the world of an ``<sdf>``, or else its models."""
        worlds = list(root.all("world"))
        if len(worlds) > 1:
            raise worlds[1].error("is a second world in this file; delete all but one")
        world = worlds[0] if worlds else root
        state = world.first("state")
        if state is not None:
            _refuse_unread(state)
        self._add(self._nested(Scope(world, "", world), 0), np.eye(4), "", state)

    def _nested(self, scope: Scope, depth: int) -> Scope:
        """Fill in the models within a scope."""
        self._models += 1
        at_most(self._models, SHAPES, "models", self._scene.path)
        if depth > DEPTH:
            raise scope.placed_by.error(f"is nested more than {DEPTH} levels deep; does a model include itself?")
        _refuse_unread(scope.element)
        for element in scope.element.all("model", "include", "actor"):
            model = self._model(element)
            if model is not None:
                scope.nested.append(self._nested(model, depth + 1))
        return scope

    def _model(self, element: Element) -> Scope | None:
        model = self._included(element) if element.tag == "include" else element
        if model is None:
            return None
        name = element.text_of("name") or model.name
        if model.tag == "actor":
            self._scene.notes.append(f"the actor '{name}' is left out; `pedestrians` simulates people")
            return None
        placed_by = model if element.first("pose") is None else element
        placement = element.text_of("placement_frame") or model.attributes.get("placement_frame", "")
        return Scope(model, name, placed_by, placement, is_true(element.attributes.get("merge", "")))

    def _included(self, include: Element) -> Element | None:
        """Return the model that an ``<include>`` refers to; None for the ground and for a light."""
        _refuse_unread(include)
        uri = include.child("uri")
        if relative_name(uri.text).lower().rstrip("/") in _EMPTY_MODELS:
            return None
        path = find(uri.text, uri)
        if path not in self._files:
            self._files[path] = read_xml(_model_file(path, uri) if path.is_dir() else path)
        root = self._files[path]
        found = root if root.tag == "robot" else next(root.all("model", "actor", "light"), None)
        if found is None:
            raise uri.error(f"{root.path} has no <model>; include a model, not a world")
        return None if found.tag == "light" else found

    def _add(self, scope: Scope, pose: Array, prefix: str, state: Element | None) -> None:
        """Add the solids of a scope that has a pose, (4, 4). A saved `state` has poses in the world's frame."""
        if scope.element.tag == "robot":
            add_urdf(scope.element, pose, prefix, self._scene)
            return
        saved = {} if state is None else {(each.tag, each.name): each for each in state.children}
        links = list(scope.element.all("link"))
        for link in links:
            described = scope.pose(link)
            placed = _saved_pose(saved.get(("link", link.name)), pose @ described) @ np.linalg.inv(described)
            for collision in link.all("collision"):
                self._add_collision(collision, placed @ scope.pose(collision, link.name), prefix + link.name, link)
        if any(link.first("visual") for link in links) and not any(link.first("collision") for link in links):
            self._scene.without_collision.append(scope.name)
        for model in scope.nested:
            inner = saved.get(("model", model.name))
            self._add(model, _saved_pose(inner, pose @ scope.pose_of_model(model)), f"{prefix}{model.name}::", inner)

    def _add_collision(self, collision: Element, pose: Array, name: str, link: Element) -> None:
        geometry = collision.child("geometry")
        shape = next(iter(geometry.children), None)
        if shape is not None and shape.tag != "empty":
            found = _plane(shape, pose) if shape.tag == "plane" else self._shape(shape, geometry)
            self._scene.add(Solid(name, found.at(pose), _colour(link, collision)))

    def _shape(self, shape: Element, geometry: Element) -> TriangleShape:
        _refuse_unread(shape)
        match shape.tag:
            case "box":
                return solids.box(shape.child("size").numbers(3))
            case "cylinder" | "capsule" | "cone":
                radius, length = (shape.child(tag).numbers(1)[0] for tag in ("radius", "length"))
                if radius <= 0.0:
                    raise shape.error(f"its radius is {radius:g}, must be more than 0")
                round_shapes = {"cylinder": solids.cylinder, "capsule": solids.capsule, "cone": solids.cone}
                return round_shapes[shape.tag](radius, length)
            case "sphere":
                return solids.ellipsoid(3 * shape.child("radius").numbers(1))
            case "ellipsoid":
                return solids.ellipsoid(shape.child("radii").numbers(3))
            case "mesh":
                uri, scale = shape.child("uri"), shape.first("scale")
                return self._scene.mesh(find(uri.text, uri)).scaled([1.0] * 3 if scale is None else scale.numbers(3))
            case "polyline":
                areas = map(_area, geometry.all("polyline"))
                return solids.prism(reduce(shapely.symmetric_difference, areas), *shape.child("height").numbers(1))
        raise shape.error("can't be converted; replace it by a mesh, or by boxes, cylinders and spheres")


def _refuse_unread(element: Element) -> None:
    for child in element.all(*_UNREAD):
        raise child.error(f"can't be converted; {_UNREAD[child.tag]}")


def _model_file(folder: Path, uri: Element) -> Path:
    """Return the description of the newest SDF version in a model's folder."""
    config, name = folder / "model.config", "model.sdf"
    if config.is_file() and (listed := list(read_xml(config).all("sdf"))):
        name = max(listed, key=_version).text
    if not (folder / name).is_file():
        raise uri.error(f"refers to the folder {folder}, which has no {name}; put the model's description there")
    return folder / name


def _version(entry: Element) -> list[int]:
    return [int(part) for part in re.findall(r"\d{1,9}", entry.attributes.get("version", ""))]


def _saved_pose(saved: Element | None, described: Array) -> Array:
    """Return the pose in a ``<state>``, where Gazebo Classic saves what was moved in its editor, if there is one."""
    if saved is None or saved.first("pose") is None:
        return described
    scale = saved.first("scale")
    if scale is not None and not np.allclose(scale.numbers(3), 1.0):
        raise saved.error(
            f"was resized in the editor by {scale.text}; write its size into its shapes, and delete <scale>"
        )
    return written_pose(saved)


def _plane(plane: Element, pose: Array) -> TriangleShape:
    """Return a horizontal plane as the square of its stated size."""
    normal, size = plane.first("normal"), plane.first("size")
    upwards = pose[:3, :3] @ ([0.0, 0.0, 1.0] if normal is None else normal.numbers(3))
    if max(np.hypot(*upwards[:2]), np.hypot(*pose[:2, 2])) > _LEVEL:
        raise plane.error("is not horizontal, and has no end; replace it by a box")
    return solids.box([*([1.0, 1.0] if size is None else size.numbers(2)), 0.0])


def _area(polyline: Element) -> shapely.Geometry:
    corners = [point.numbers(2) for point in polyline.all("point")]
    if len(corners) < 3 or not (area := shapely.Polygon(corners)).is_valid:
        raise polyline.error("must have 3 or more points, and must not cross itself; correct it")
    return area


def _colour(link: Element, collision: Element) -> Colour:
    """Return the colour of the visual shape at a collision shape's position in the link's list, or else the last."""
    visuals = list(link.all("visual"))[: list(link.all("collision")).index(collision) + 1]
    words = (visuals and visuals[-1].first("material", "diffuse")) or None
    if words is None or len(words.text.split()) not in (3, 4):
        return GREY
    red, green, blue, *_ = words.numbers(len(words.text.split()))
    return red, green, blue
