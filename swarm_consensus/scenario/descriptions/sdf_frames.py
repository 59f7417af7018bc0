"""The frames of an SDF world or model, whose poses may refer to each other by name."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field

import numpy as np
from scipy.spatial.transform import Rotation

from swarm_consensus.errors import nearest
from swarm_consensus.scenario.descriptions.solids import pose_of
from swarm_consensus.scenario.descriptions.xml_tree import Element
from swarm_consensus.scenario.map_limits import DEPTH
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.utilities.arrays import Array

_OWN_FRAME = ("", "__model__", "world")


def is_true(text: str) -> bool:
    return text.strip().lower() in ("true", "1")


def written_pose(element: Element) -> Array:
    """Return the transformation that an element's ``<pose>`` gives, (4, 4), whatever it is relative to."""
    pose = element.first("pose")
    if pose is None or not pose.text:
        return np.eye(4)
    if pose.attributes.get("rotation_format") == "quat_xyzw":
        numbers = pose.numbers(7)
        if not any(numbers[3:]):
            raise pose.error("its quaternion is zero; for no rotation, write 0 0 0 1")
        return pose_of(numbers[:3], Rotation.from_quat(numbers[3:]))
    numbers = pose.numbers(6)
    degrees = is_true(pose.attributes.get("degrees", ""))
    return pose_of(numbers[:3], Rotation.from_euler("xyz", numbers[3:], degrees=degrees))


@dataclass(slots=True, eq=False)
class Scope:
    """A world or a model, with the models within it."""

    element: Element  # <world>, <model>, or the <robot> of a URDF file
    name: str
    placed_by: Element  # the element whose <pose> places it: itself, or its <include>
    placement_frame: str = ""  # the frame within it that gets this pose
    is_merged: bool = False  # its frames also belong to the scope around it
    nested: list[Scope] = field(default_factory=list)
    _named: dict[str, Element | Scope] = field(default_factory=dict)
    _poses: dict[str, Array] = field(default_factory=dict)

    def pose(self, element: Element, default: str = "", depth: int = 0) -> Array:
        """Return an element's pose in this scope, (4, 4). `default` is the frame of a ``<pose>`` that names none."""
        attributes = (element.first("pose") or element).attributes
        base = attributes.get("relative_to") or attributes.get("frame") or default
        return self.frame(base, element, depth + 1) @ written_pose(element)

    def pose_of_model(self, model: Scope, depth: int = 0) -> Array:
        """Return the pose of a nested model in this scope, (4, 4)."""
        placement = model.frame(model.placement_frame, model.placed_by, depth + 1)
        return self.pose(model.placed_by, depth=depth) @ np.linalg.inv(placement)

    def frame(self, name: str, asking: Element, depth: int = 0) -> Array:
        """Return the pose of a named frame in this scope, (4, 4); else raise `InputError` for the `asking` element."""
        if name in _OWN_FRAME:
            return np.eye(4)
        if depth > DEPTH:
            raise asking.error(
                f"its pose depends on itself, or on more than {DEPTH} frames in a row; change relative_to"
            )
        if name not in self._poses:
            self._poses[name] = self._resolved(name, asking, depth)
        return self._poses[name]

    def _resolved(self, name: str, asking: Element, depth: int) -> Array:
        self._named = self._named or dict(self._members())
        first, _, rest = (name, "", "") if name in self._named else name.partition("::")
        member = self._named.get(first)
        if member is None:
            raise asking.error(f"refers to the frame {spell(name)}, which does not exist{nearest(name, self._named)}")
        if isinstance(member, Scope):
            inner = rest if member.name == first else name  # else it is a frame of a merged model
            return self.pose_of_model(member, depth) @ member.frame(inner, asking, depth + 1)
        default = member.text_of("child") if member.tag == "joint" else member.attributes.get("attached_to", "")
        return self.pose(member, default, depth)

    def _members(self) -> Iterator[tuple[str, Element | Scope]]:
        """Yield the frames by name. Of two with one name, which old versions allow, the later one counts."""
        for model in self.nested:
            yield model.name, model
            yield from ((name, model) for name, _ in model._members() if model.is_merged)
        for tag in ("joint", "frame", "link"):
            yield from ((each.name, each) for each in self.element.all(tag))
