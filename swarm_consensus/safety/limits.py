"""Labels that identify constraints, and constraints in array form."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Final, Literal, TypeAlias

import msgspec

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.utilities.arrays import Array

Kind: TypeAlias = Literal[
    "near",  # separation from another robot
    "link",  # maximum length of a maintained link
    "sight",  # line of sight of a maintained link
    "obstacle",
    "scan",  # something that a scanner sees, or the shadow behind it
    "unseen",  # space outside the scanners' field of view
    "people",  # a person could reach the robot before it has slowed down
    "teammates",  # a robot that is not in radio contact could be near
    "fence",
    "floor",
    "ceiling",
    "corridor",  # the sides or the end of a station's approach corridor
    "territory",  # the border of a robot's territory
    "zone",  # a zone that is closed, or for which the robot has no lease or open door
    "dock",  # a dock that the robot may not enter at present
    "system",  # a constraint of a user's system
    "strayed",  # the tracking error exceeds the vehicle's stated bound
    "speed",  # a user's command exceeds the speed limit or the yaw rate
    "tracking",  # the vehicle does not follow a user's command closely enough
]


class Limit(msgspec.Struct, frozen=True):
    """The label of a constraint: what it protects."""

    kind: Kind
    robot: int | None = None  # index of the other robot
    name: str = ""  # display name of a wall or dock: "obstacle 1", "dock west"

    @property
    def is_link(self) -> bool:
        """Whether the constraint keeps a link, by its length or its line of sight."""
        return self.kind in ("link", "sight")

    def text(self, names: Sequence[str]) -> str:
        """Format the label, given the robots' names: "link rover_2", "obstacle 1", "fence"."""
        return self.name or self.kind if self.robot is None else f"{self.kind} {names[self.robot]}"


UNSEEN: Final = Limit("unseen", name="unseen space")


class SpeedRule(StrEnum):
    """The rule that sets a rover's speed limit below its own."""

    NONE = ""
    CORRIDOR = "an approach corridor"
    PASSAGE = "narrow passages"
    WALLS = "the margin to walls"
    ZONE = "speed zones"
    PEOPLE = "the limit among people"
    TEAMMATES = "unheard teammates"


@dataclass(frozen=True, slots=True)
class Closed:
    """A disc in the plane that the setpoint must not enter."""

    limit: Limit
    middle: Array  # (2,) m
    radius: float  # m
    core: float = 0.0  # m from the middle, within which a setpoint may leave in any direction


def kind_of_label(text: str) -> str:
    """Return the kind of a label formatted by `Limit.text`."""
    return text.partition(" ")[0]


class Limits(msgspec.Struct, frozen=True):
    """k constraints on one robot's velocity, in the form defined in `constraints`."""

    axis: Array  # (k, d) unit vectors
    slope: Array  # (k,) kappa: 0 is a half-space, (0, 1) a cone, >= 1 a stop
    bound: Array  # (k,) m/s, not negative; 0 where slope > 0

    def add_to(self, into: Constraints, known: Sequence[Limit]) -> None:
        """Add the constraints to `into`, with the labels `known`."""
        rows = zip(self.axis.tolist(), self.slope.tolist(), self.bound.tolist(), known, strict=True)
        for (x, y, *z), slope, bound, limit in rows:
            into.add(x, y, z[0] if z else 0.0, slope, bound, limit)
