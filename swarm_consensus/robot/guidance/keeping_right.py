"""Keeping right: a robot on its way to a goal turns aside in good time from the robots that it would run into.

The right-hand rule turns only once a robot is blocked, and by then a crowd has stalled in its middle. Here a robot
tries a fan of courses against the others' present velocities, and weighs each turn against how soon it would meet one
on that course. A turn to the left costs more, so two robots pass on the right, and a crowd forms a roundabout. This
changes only the preferred velocity.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.utilities.arrays import Vector

_AHEAD_S: Final = 5.0  # for which a robot looks ahead
_TURNS: Final = (0.0, 0.25, 0.5, -0.25, 0.75, 1.0, -0.5, 1.25, 1.5, -0.75, 1.75)  # rad, clockwise; the cheapest first
_LEFT: Final = 2.0  # cost of a turn to the left, per rad; one to the right costs 1
_MEETING: Final = 2.0  # cost of meeting a robot at once; it falls to 0 at the horizon
_BERTH: Final = 1.1  # separations


class MovingDisc:
    """Another robot at the offset (x, y), m, with the velocity (u, v), m/s, that is passed at `radius`, m."""

    def __init__(self, x: float, y: float, u: float, v: float, radius: float) -> None:
        self.x = x
        self.y = y
        self.u = u
        self.v = v
        self.radius = radius

    def time_to_meet(self, east: float, north: float) -> float:
        """Return when a robot with this velocity, m/s, enters the disc, s; infinite if it never does."""
        u, v = east - self.u, north - self.v
        speed2, towards = u * u + v * v, self.x * u + self.y * v
        discriminant = towards * towards - speed2 * (self.x * self.x + self.y * self.y - self.radius * self.radius)
        if towards <= 0.0 or discriminant <= 0.0:
            return math.inf
        return max((towards - math.sqrt(discriminant)) / speed2, 0.0)


def wide_columns(neighbours: Neighbours) -> list[int]:
    """Return the robots with position errors that are under way, and that this one may not pass above or below."""
    return [
        robot
        for robot in neighbours.uncertain
        if robot not in neighbours.lost and neighbours.pushes(robot) and neighbours.keeps_column(robot)
    ]


def kept_right(neighbours: Neighbours, robots: Sequence[int], preferred: Vector, way: float) -> Vector:
    """Return a preferred velocity, m/s, turned to the cheapest course among some `robots`. It leads for `way`, m."""
    x, y, z = preferred
    speed = math.sqrt(x * x + y * y)
    if speed == 0.0 or way == 0.0:
        return preferred
    horizon = min(_AHEAD_S, way / speed)
    discs = _discs_near(neighbours, robots, speed, horizon)
    best, least = preferred, math.inf
    for turn in _TURNS:
        cost = turn if turn >= 0.0 else -_LEFT * turn
        if cost >= least:
            break
        cosine, sine = math.cos(turn), math.sin(turn)
        east, north = cosine * x + sine * y, cosine * y - sine * x
        soonest = horizon
        for disc in discs:
            soonest = min(soonest, disc.time_to_meet(east, north))
        cost += _MEETING * (1.0 - soonest / horizon)
        if cost < least:
            best, least = (east, north, z), cost
    return best


def _discs_near(neighbours: Neighbours, robots: Sequence[int], speed: float, horizon: float) -> list[MovingDisc]:
    """Return the robots that one with a `speed`, m/s, could meet within a `horizon`, s, and not pass above."""
    here, places, margins = neighbours.here, neighbours.places, neighbours.margins
    discs = []
    for robot in robots:
        radius = _BERTH * margins.apart[robot]
        if places.gap[robot] > radius + 2.0 * speed * horizon:
            continue
        is_level = abs(places.z[robot] - here.z) < margins.contact[robot] + margins.high[robot]
        if is_level or neighbours.keeps_column(robot):
            u, v, _ = neighbours.velocity(robot)
            discs.append(MovingDisc(places.x[robot] - here.x, places.y[robot] - here.y, u, v, radius))
    return discs
