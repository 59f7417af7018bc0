"""The lane border between the approach corridors of two stations that stand side by side."""

from __future__ import annotations

import cmath
from collections.abc import Sequence

from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.safety.config import PASSING_MARGIN
from swarm_consensus.safety.rules.rovers.border_rule import LaneBorder
from swarm_consensus.safety.settings.corridor import HALF_WIDTH, ApproachCorridor

_PARALLEL = 0.02  # sine of the angle between two corridors
_AT_ENTRANCE = 0.01  # m
_NEAR = 0.4  # m from a corridor, within which a rover counts as using it


def least_pitch(side_clearance: float) -> float:
    """Return the distance between two corridors that rovers with this clearance from a border can use at once, m."""
    return 2.0 * (side_clearance + HALF_WIDTH)


def station_border(
    own: ApproachCorridor, corridors: Sequence[ApproachCorridor], neighbours: Neighbours, side_clearance: float
) -> LaneBorder | None:
    """Return the line midway to the corridor of a rover that is too near for the usual separation; or None."""
    places = neighbours.places
    for robot in neighbours.census.running:
        apart = neighbours.margins.apart[robot]
        if places.gap[robot] > apart + own.length + _NEAR:
            continue
        for other in corridors:
            pitch = own.coordinates(other.x, other.y)[1]
            is_beside = least_pitch(side_clearance) <= abs(pitch) < apart + PASSING_MARGIN
            if is_beside and _is_parallel(own, other) and _is_near(other, places.x[robot], places.y[robot]):
                across = 1.0j * cmath.rect(pitch, own.heading)
                return LaneBorder.through(0.5 * complex(own.x + other.x, own.y + other.y), across)
    return None


def corridor_ahead(corridors: Sequence[ApproachCorridor], here: complex, goal: complex) -> ApproachCorridor | None:
    """Return the corridor whose entrance is a rover's goal, once the rover is near it; m.

    From there on it needs the border: a rover that is backing out beside it keeps it from the entrance, and is kept in.
    """
    if abs(goal - here) > 2.0 * _NEAR:
        return None
    entered = (each for each in corridors if abs(complex(*each.point(-each.length)) - goal) < _AT_ENTRANCE)
    return next((each for each in entered if _is_near(each, here.real, here.imag)), None)


def _is_parallel(first: ApproachCorridor, second: ApproachCorridor) -> bool:
    return abs(cmath.rect(1.0, first.heading - second.heading).imag) < _PARALLEL


def _is_near(corridor: ApproachCorridor, x: float, y: float) -> bool:
    ahead, left = corridor.coordinates(x, y)
    return -corridor.length - _NEAR < ahead < _NEAR and abs(left) < _NEAR
