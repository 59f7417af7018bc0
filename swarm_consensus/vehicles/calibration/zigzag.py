"""Measure the tracking error on a zigzag at one speed, with the controller that robots use.

The setpoint r, which is the intended rest point, follows a zigzag with right-angle turns, out and back. It reverses
twice at each corner. It stops instantly, as at a wall, and accelerates no faster than a robot's preferred velocity
does. As on a robot, it leads the vehicle's predicted rest point by at most a fraction of the tracking bound. The error
is the vehicle's distance from the segment between r and the model position that trails it.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import replace
from itertools import cycle, islice

import numpy as np

from swarm_consensus.arrays import Array, spatial
from swarm_consensus.robot.tracking.following import Traits, eased, lead, rest_point
from swarm_consensus.robot.vehicle import VEHICLES, pace
from swarm_consensus.safety.trail import distance_to_segment, pursue
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.vehicles.calibration.area import CalibrationArea
from swarm_consensus.vehicles.calibration.fit import CalibrationError, Data
from swarm_consensus.vehicles.calibration.pilot import CalibrationPilot, Steps

LASTS_S = 20.0  # s, minimum duration
CORNERS = 12  # minimum number: every jog occurs on at least one leg
JOGS = (0.7, 0.5, 0.9)  # lengths of the reversals at the end of a leg, as fractions of the stopping distance
DEPTH = 0.5  # m
_SWING = 1.1  # overshoot at a corner, as a multiple of the stopping distance
_MARGIN = 0.65  # fraction of the test area that the setpoint uses


def zigzag(pilot: CalibrationPilot, data: Data, period: float, depth: float = DEPTH) -> Steps[float]:
    """Fly the zigzag from the start position, and return the largest tracking error, m.

    `data` includes the tracking bound under test. `period` is the time between commands, s. The zigzag swings to
    either side by `depth`, m, plus the stopping distance.
    """
    assert pilot.area is not None
    model = replace(
        VEHICLES[pilot.kind],
        speed=data.speed,
        tracking=data.tracking,
        lookahead=0.0,
        yaw_rate=data.yaw_rate or VEHICLES[pilot.kind].yaw_rate,
        lag=data.lag,
        braking=data.braking,
        silence=data.silence,
    )
    corners = _corners(pilot.area, data.stopping(data.speed), depth)
    traits, seen = Traits(model), pilot.track.last
    rest = tail = seen.position * (1.0, 1.0, 0.0) + pilot.area.start * (0, 0, 1.0)
    corner, turns, error, begin = next(corners), 0, 0.0, pilot.time
    speed, velocity = pace(model, data.speed, round(1.0 / period)), np.zeros(3)
    longest = 3.0 * LASTS_S + 10.0 * CORNERS * data.stopping(data.speed) / data.speed
    if data.yaw_rate:  # a rover turns round at each corner
        longest += 2.0 * CORNERS * math.pi / data.yaw_rate
    while turns < CORNERS or pilot.time - begin < LASTS_S:
        ahead = corner - rest
        left = float(np.linalg.norm(ahead))
        if left < speed * period:
            corner, turns, velocity = next(corners), turns + 1, np.zeros(3)
            continue
        seen = pilot.track.last
        error = max(error, _tracking_error(model, seen.position, tail, rest))
        asked = eased(traits, spatial(ahead / left * speed), spatial(velocity), period)
        rests = spatial(rest_point(model, seen.odometry))
        share, command = lead(traits, spatial(rest), rests, asked, seen.heading, data.speed, period)
        velocity = share * np.array(asked)
        yield from pilot.send(command)
        rest = rest + velocity * period
        tail = np.array(pursue(spatial(tail), spatial(rest), data.lag, data.braking, period))
        if pilot.time - begin > longest:
            raise CalibrationError(
                f"the vehicle does not follow the zigzag: it passed {turns} of {CORNERS} corners in {longest:.0f} s"
            )
    return error


def _tracking_error(model: VehicleModel, point: Array, tail: Array, rest: Array) -> float:
    """Return the distance of the vehicle from the segment, m; horizontal only for a rover."""
    return distance_to_segment(point[: model.dims], tail[: model.dims], rest[: model.dims])


def _corners(area: CalibrationArea, stopping_distance: float, depth: float) -> Iterator[Array]:
    """Return an endless sequence of zigzag corners, out and back, scaled to the stopping distance and the area."""
    swing = _SWING * stopping_distance
    widest = min(_MARGIN * area.beside, max(area.beside - swing, 0.5 * _MARGIN * area.beside))
    deep = min(widest, stopping_distance + depth)  # half of its width; legs are 2 sqrt(2) times as long
    first = max(swing - 0.5 * area.behind, 0.0)
    count = max(1, int(((_MARGIN * area.ahead - first) / deep - 1.0) // 2.0))
    turns = (area.at(first + deep * (2 * k + 1), deep * (-1) ** k) for k in range(min(count, 4) + 1))
    places = [area.at(first), *turns]
    order = [*places, *places[-2:0:-1]]
    return _jogged(order, stopping_distance)


def _jogged(order: list[Array], stopping_distance: float) -> Iterator[Array]:
    """Cycle through the waypoints, with a short reversal at the end of each leg.

    A vehicle overshoots most if it must reverse while still accelerating, which stops from constant speed do not show.
    """
    before, jogs = order[0], cycle(JOGS)
    for place in islice(cycle(order), 1, None):
        leg = before - place
        yield place
        yield place + leg * min(1.0, next(jogs) * stopping_distance / float(np.linalg.norm(leg)))
        yield place
        before = place
