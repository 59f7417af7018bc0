"""A zigzag at full speed behind a point of rest, led as robots lead theirs, to see how far the body strays.

The point of rest r runs along a zigzag with square turns, and back. At each corner it turns about twice: it stops at
once, as at a wall, and goes on no faster than a robot's wishes speed up. It waits for the vehicle as a robot's does: it
runs ahead of where the body would come to rest by a share of the tracking bound at most. The body's distance is
measured to the segment between r and the model body that trails it.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from itertools import cycle, islice

import numpy as np

from swarm_consensus.arrays import Array, spatial
from swarm_consensus.motion.safety.trail import beside_segment, pursue
from swarm_consensus.robot.following import Traits, admit, eased, follow, followed_point, rest_point
from swarm_consensus.robot.vehicle import LEASH, VEHICLES, VehicleModel, pace
from swarm_consensus.vehicles.calibration.fit import CalibrationError, Data
from swarm_consensus.vehicles.calibration.pilot import CalibrationPilot, Steps
from swarm_consensus.vehicles.calibration.room import Room

LASTS_S = 20.0  # s, at least
CORNERS = 12  # at least: each of these on one leg or more
JOGS = (0.7, 0.5, 0.9)  # of the way to rest, that it goes back at the end of a leg before it goes on
_SWING = 1.1  # of the stopping distance, by which a body may swing out beyond a corner
_MARGIN = 0.65  # of the room, for the point of rest


def zigzag(pilot: CalibrationPilot, data: Data, period: float) -> Steps[float]:
    """Fly it with these data; return how far the body strayed, m.

    Parameters
    ----------
    pilot
        Who flies; the vehicle stands at its start.
    data
        Of the vehicle, with the tracking bound that is to be tried.
    period
        Between two commands, s.
    """
    assert pilot.room is not None
    model = replace(
        VEHICLES[pilot.kind],
        speed=data.speed,
        tracking=data.tracking,
        lookahead=data.lookahead,
        yaw_rate=data.yaw_rate or VEHICLES[pilot.kind].yaw_rate,
        lag=data.lag,
        braking=data.braking,
        silence=data.silence,
    )
    corners = _corners(pilot.room, data.stopping(data.speed))
    seen = pilot.track.last
    rest = tail = followed_point(model, seen.position, seen.heading) * (1.0, 1.0, 0.0) + pilot.room.start * (0, 0, 1.0)
    corner, turns, strayed, begin = next(corners), 0, 0.0, pilot.time
    speed, velocity = pace(model, data.speed, round(1.0 / period)), np.zeros(3)
    longest = 3.0 * LASTS_S + 10.0 * CORNERS * data.stopping(data.speed) / data.speed
    while turns < CORNERS or pilot.time - begin < LASTS_S:
        ahead = corner - rest
        left = float(np.linalg.norm(ahead))
        if left < speed * period:
            corner, turns, velocity = next(corners), turns + 1, np.zeros(3)
            continue
        seen = pilot.track.last
        point = followed_point(model, seen.position, seen.heading)
        strayed = max(strayed, _strayed(model, point, tail, rest))
        gap = rest - rest_point(model, seen.odometry)
        velocity = np.array(eased(Traits(model), spatial(ahead / left * speed), spatial(velocity), period))
        velocity = velocity * admit(gap, velocity, period, LEASH * data.tracking)
        yield from pilot.say(follow(model, seen.heading, gap, velocity, data.speed, period + data.silence))
        rest = rest + velocity * period
        tail = pursue(tail, rest, data.lag, data.braking, period)
        if pilot.time - begin > longest:
            raise CalibrationError(
                f"it does not follow: after {longest:.0f} s it has passed {turns} of {CORNERS} corners of the zigzag"
            )
    return strayed


def _strayed(model: VehicleModel, point: Array, tail: Array, rest: Array) -> float:
    """Return how far the followed point is off the segment, m; a rover's in the plane."""
    return beside_segment(point[: model.dims], tail[: model.dims], rest[: model.dims])


def _corners(room: Room, way: float) -> Iterator[Array]:
    """Return the corners of a zigzag, there and back again, for ever; its legs are as long as is of use and fits."""
    swing = _SWING * way
    widest = min(_MARGIN * room.beside, max(room.beside - swing, 0.5 * _MARGIN * room.beside))
    deep = min(widest, way + 0.5)  # half of its width; legs are 2 sqrt(2) times as long
    first = max(swing - 0.5 * room.behind, 0.0)
    count = max(1, int(((_MARGIN * room.ahead - first) / deep - 1.0) // 2.0))
    turns = (room.at(first + deep * (2 * k + 1), deep * (-1) ** k) for k in range(min(count, 4) + 1))
    places = [room.at(first), *turns]
    order = [*places, *places[-2:0:-1]]
    return _jogged(order, way)


def _jogged(order: list[Array], way: float) -> Iterator[Array]:
    """Go through places for ever, and at the end of each leg a bit back and forth again.

    A body that speeds up when it is told to turn about goes on the farthest: its way to rest was measured from steady
    speeds.
    """
    before, jogs = order[0], cycle(JOGS)
    for place in islice(cycle(order), 1, None):
        leg = before - place
        yield place
        yield place + leg * min(1.0, next(jogs) * way / float(np.linalg.norm(leg)))
        yield place
        before = place
