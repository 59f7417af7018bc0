"""What limits on a velocity are there for, and several of them as arrays."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal, TypeAlias

import msgspec

from swarm_consensus.arrays import Array
from swarm_consensus.motion.safety.constraints import Constraints

Kind: TypeAlias = Literal[
    "near",  # another robot, which must not come nearer
    "link",  # a held link, which must not grow longer
    "sight",  # a wall beside the line of sight of a held link
    "obstacle",
    "fence",
    "floor",
    "ceiling",
    "dock",  # one that the robot must not go onto now
    "strayed",  # its own body, farther off than its data say
]


class Limit(msgspec.Struct, frozen=True):
    """What one limit on a robot's velocity is there for."""

    kind: Kind
    robot: int | None = None  # the other one, by its place in the roster
    name: str = ""  # of one wall or dock among several, as people read it: "obstacle 1", "dock west"

    def words(self, names: Sequence[str]) -> str:
        """Say it to people, given the names of the roster: "link rover_2", "obstacle 1", "fence"."""
        return self.name or self.kind if self.robot is None else f"{self.kind} {names[self.robot]}"


def kind_said(words: str) -> str:
    """Return the kind of a limit that a robot told in the words of `Limit.words`."""
    return words.partition(" ")[0]


class Limits(msgspec.Struct, frozen=True):
    """Limits on one robot's velocity (`constraints`)."""

    axis: Array  # (k, d) unit vectors
    slope: Array  # (k,) kappa: 0 half-space, in (0, 1) cone, >= 1 hold still
    bound: Array  # (k,) m/s, not negative; 0 where slope > 0

    def add_to(self, into: Constraints, known: Sequence[Limit]) -> None:
        """Add them to a robot's; `known` says what each is there for."""
        rows = zip(self.axis.tolist(), self.slope.tolist(), self.bound.tolist(), known, strict=True)
        for (x, y, *z), slope, bound, limit in rows:
            into.add(x, y, z[0] if z else 0.0, slope, bound, limit)
