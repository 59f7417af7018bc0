"""The changes of a site that running robots cannot take over."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import models_of
from swarm_consensus.scenario.world import USUAL_HEIGHT, Obstacle


def needs_restart(before: Scenario, after: Scenario) -> Iterator[str]:
    """Yield each such change between two worlds with the same settings, as a clause."""
    if bool(before.docks) != bool(after.docks):
        yield "it adds the first dock or removes the last, which changes how robots manage their batteries"
    elif before.claims is not None and before.docks != after.docks:
        yield "it changes docks that arbitrate on their own (claims), which know their numbers and places"
    keeps_sight = before.radio.walls == "block" and before.control.redundancy > 0
    walls = [_walls(before), _walls(after)]
    if keeps_sight and walls[0] != walls[1]:
        yield "it changes walls past which links keep line of sight (radio.walls: block), and may cut a link"
    elif before.radio.walls == "block" and bool(walls[0]) != bool(walls[1]):
        yield "it adds the first wall that blocks the radio or removes the last, which changes the robots' clearances"


def _walls(world: Scenario) -> list[Obstacle]:
    """Return the mapped walls. To rovers, one without a height is the same as one of the usual height."""
    walls = [wall for wall in world.obstacles if wall.known and not wall.keep_out]
    if any(model.dims == 3 for model in models_of(world)):
        return walls
    return [replace(wall, height_m=wall.height_m or USUAL_HEIGHT) for wall in walls]
