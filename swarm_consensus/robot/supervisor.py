"""When what a robot knows of the others does not allow it to move."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from swarm_consensus.robot.neighbours import Neighbours
from swarm_consensus.robot.states import Hold, Reason

ALONE: Final = Hold(Reason.ALONE, "alone")


def cut_off(neighbours: Neighbours, names: Sequence[str], tick: int) -> Hold | None:
    """Return why the other robots count on this one to stand still, or None.

    Parameters
    ----------
    neighbours
        The robot's table, with its links up to date.
    names
        The roster's names.
    tick
        The present tick.
    """
    if len(names) == 1:
        return None
    if neighbours.unknown:
        name = names[neighbours.unknown[0]]
        return Hold(Reason.WAITING_FOR_ROBOT, f"waiting for {name}", name)
    stale = neighbours.stale(tick)
    if stale is not None:
        return Hold(Reason.STALE_NEIGHBOUR, f"{names[stale]} not heard", names[stale])
    if not neighbours.quorate(tick):
        return Hold(Reason.NO_QUORUM, f"cut off with {neighbours.count} of {len(names)}")
    return None


def is_alone(neighbours: Neighbours, count: int) -> bool:
    """Tell whether one of so many robots holds no link, so that its mission could lead it out of range."""
    return count > 1 and not neighbours.held and neighbours.aside is None and neighbours.keeps_links
