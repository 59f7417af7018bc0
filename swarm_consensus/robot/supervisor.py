"""Stop conditions: a robot must not move while its data on the other robots is missing or stale."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.safety.reasons import Hold, Reason

ALONE: Final = Hold(Reason.ALONE, "alone")
_REJOINING: Final = Hold(Reason.NO_QUORUM, "joining: waits until the others have learnt its position")


def cut_off(neighbours: Neighbours, names: Sequence[str], tick: int) -> Hold | None:
    """Return why the other robots rely on this one to stop, or None. `names` is the roster."""
    if len(names) == 1:
        return None
    if neighbours.unknown:
        name = names[neighbours.unknown[0]]
        return Hold(Reason.WAITING_FOR_ROBOT, f"waiting for {name}", name)
    return out_of_contact(neighbours, names, tick)


def out_of_contact(neighbours: Neighbours, names: Sequence[str], tick: int) -> Hold | None:
    """Return why the states of the known robots are too old or too few to move on, or None."""
    stale = neighbours.links.stale(neighbours.places, tick)
    if stale is not None:
        return Hold(Reason.STALE_NEIGHBOUR, f"{names[stale]} not heard", names[stale])
    if neighbours.liveness.quorate(tick):
        return None
    if neighbours.liveness.has_quorum:
        return _REJOINING
    return Hold(Reason.NO_QUORUM, f"cut off with {neighbours.liveness.count} of {len(names)}")


def is_alone(neighbours: Neighbours, count: int) -> bool:
    """Return whether one of `count` robots maintains no link, so that its mission could take it out of range."""
    return count > 1 and not neighbours.links.held and neighbours.aside is None and neighbours.links.enabled
