"""How the robot indexes in a state machine keep their meaning when the roster changes."""

from __future__ import annotations

from collections.abc import Sequence
from operator import eq
from typing import Protocol, runtime_checkable

NOBODY = 255  # stands in for a removed robot whose lease or attempt must run out first


class Renumbering:
    """The change from the roster `before` to the roster `after`. Robots are matched by name.

    Examples
    --------
    >>> change = Renumbering(["bea", "cid"], ["ada", "eve", "cid"])
    >>> change.of(0), change.of(1), bin(change.bitmap(0b11))
    (None, 2, '0b100')
    """

    def __init__(self, before: Sequence[str], after: Sequence[str]) -> None:
        self.before, self.after = tuple(before), tuple(after)
        indexes = {name: index for index, name in enumerate(after)}
        self._new = {index: indexes[name] for index, name in enumerate(before) if name in indexes}

    def of(self, robot: int) -> int | None:
        """Return a robot's new index, or None if it was removed."""
        return self._new.get(robot)

    def bitmap(self, robots: int) -> int:
        """Renumber a set of robots that has bit i set for robot i. Removed robots are dropped."""
        return sum(1 << new for old, new in self._new.items() if robots >> old & 1)


@runtime_checkable
class Renumbered(Protocol):
    """A state machine whose state contains robot indexes."""

    def renumber(self, change: Renumbering) -> None:
        """Replace each robot index in the state. Must be deterministic, and `restore` must undo it completely."""


@runtime_checkable
class Configured(Protocol):
    """A state machine whose results depend on settings that the user may edit between two starts.

    Replicas replay their entries from different snapshots, so under new settings their states would diverge.
    """

    def setup(self) -> bytes:
        """Serialise those settings."""

    def reconfigure(self, index: int) -> None:
        """Make the state the same on all replicas, at the entry that records new settings."""


def is_prefix(one: Sequence[str], other: Sequence[str]) -> bool:
    """Return whether one of two rosters begins with the other, so that no index has two meanings."""
    return all(map(eq, one, other))
