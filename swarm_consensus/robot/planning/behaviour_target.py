"""Where a behaviour is heading. It returns only a velocity, but its queries to the path planner show its target."""

from __future__ import annotations

import math

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.utilities.arrays import Array


def behaviour_target(
    planner: PathPlanner, situation: Situation, preferred: PreferredVelocity, cosine: float
) -> Array | None:
    """Return the last point to which the behaviour has asked for the way, or else its goal, (d,) m.

    A point counts only if the cosine of the angle between the way there and the preferred velocity exceeds `cosine`.
    """
    if preferred.arrived:
        return None
    here = situation.position
    velocity = preferred.velocity
    speed = math.sqrt(float(velocity @ velocity))
    for point in (planner.asked, situation.goal):
        if point is not None and len(point) == len(here):
            ahead = planner.past_walls(here, point) - here
            if float(ahead @ velocity) > cosine * speed * math.sqrt(float(ahead @ ahead)):
                return point
    return None
