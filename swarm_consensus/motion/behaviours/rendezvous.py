"""Rendezvous: the swarm gathers at the goal, else at its base, else at its centroid."""

from __future__ import annotations

from typing import Final

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation, law
from swarm_consensus.motion.potential import attracted, shortened
from swarm_consensus.utilities.arrays import Array, spatial, vector

GAIN: Final = 0.8  # 1/s, attraction gain: full speed beyond about 1 m
WIDTH: Final = 0.4  # m, range of the repulsion beyond the separation and the standoff


@law("rendezvous")
def rendezvous(situation: Situation) -> PreferredVelocity:
    """Move to the meeting point around the walls, and keep a loose spacing once it is visible.

    Repulsion is off until then, because at a door it would cancel the attraction and cause a deadlock. A robot has
    arrived once it is inside the disc that the packed swarm would fill.
    """
    goal = situation.goal
    if goal is None:
        goal = _middle(situation)
    ahead, speed, widest = situation.towards(goal), situation.speed, situation.widest
    here, aim, dims = spatial(situation.position), spatial(goal), len(goal)
    x, y, z = attracted(here, aim if ahead is goal else spatial(ahead), aim, GAIN, speed)
    if not widest:  # no other robots
        return PreferredVelocity(velocity=vector(x, y, z, dims), arrived=True)
    standoff = situation.standoff
    if ahead is goal:
        # The filter holds vehicles with a command timeout farther apart. Unless the repulsion begins that much earlier,
        # they never feel it: they only press on each other, and the outer ones cannot slide into the gaps.
        # Drones would slide upwards instead, and end above each other.
        width = WIDTH + standoff if dims == 2 else WIDTH
        u, v, w = situation.repulsion(width, 0.5 * speed * (width / WIDTH))
        x, y, z = shortened(x + u, y + v, z + w, speed)
    # the disc that `count` discs of the largest spacing fill at a packing density of one half
    spacing = widest + standoff
    packed = spacing * spacing * float(situation.count) / 2.0
    u, v, w = aim[0] - here[0], aim[1] - here[1], aim[2] - here[2]
    return PreferredVelocity(
        velocity=vector(x, y, z, dims),
        arrived=u * u + v * v + w * w <= packed,
        guided=situation.waypoint is not None,
    )


def _middle(situation: Situation) -> Array:
    """Return the base's position or the centroid, at this robot's altitude, since ground robots cannot climb."""
    middle, offset = situation.position.copy(), situation.offset[:, :2]
    at_base = offset[~situation.moving]
    middle[:2] -= at_base[0] if len(at_base) else offset.sum(axis=0) / (1 + len(offset))
    return middle
