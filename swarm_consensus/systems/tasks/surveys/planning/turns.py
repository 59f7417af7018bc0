"""Steers the setpoint of a drone with inertia onto a lane, along it, and through the turn to the next one.

The setpoint is the drone's stopping point, so it turns while the body still covers the end of the lane. It leaves the
lane over a *run-out*, and joins the next one at an *entry* before its start. The body is then on the lane, and at
speed, at the first picture. All of this keeps within the acceleration at which a preferred velocity may change.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass

import numpy as np

from swarm_consensus.robot.tracking.following import APPROACH, EASE
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Array

_GAIN = 1.5  # 1/s, of the last part of an approach
_SHORTEST = 0.5  # m, of a run-out or a run-in that is worth its time
_CUT = 3.0  # stopping distance over the distance by which the body cuts a right angle


@dataclass(frozen=True, slots=True)
class LaneEntry:
    """The setpoint heads for `place`, (2,) m, and turns onto the lane when it is within `lead` of that, m."""

    place: Array
    lead: float


class Turns:
    """The geometry and the control law. `is_free` says whether the straight way between two points, (2,) m, is."""

    def __init__(self, model: VehicleModel, period: float, is_free: Callable[[Array, Array], bool]) -> None:
        self._model = model
        self._period = period
        self._is_free = is_free
        self._acceleration = EASE * model.braking  # m/s^2
        self._braking = APPROACH * model.braking  # towards a line or a point

    def stopping_speed(self, distance: float) -> float:
        """Return the speed, m/s, from which the setpoint comes to rest within a distance, m."""
        return min(math.sqrt(2.0 * self._braking * distance), _GAIN * distance) if distance > 0.0 else 0.0

    def duration(self, radius: float) -> float:
        """Return the time of a quarter turn with a radius, m; s."""
        return math.sqrt(2.0 * radius / self._braking)

    def radius(self, spacing: float, speed: float) -> float:
        """Return the radius of a turn at up to a speed, m/s, between lanes that are `spacing` apart; m."""
        return min(0.5 * spacing, 0.5 * speed * speed / self._braking)

    def run_out(self, end: Array, along: Array, radius: float) -> float:
        """Return how far the setpoint may go beyond a lane's `end`, m, whose direction is `along`."""
        while radius >= _SHORTEST and not self._is_free(end, end + radius * along):
            radius *= 0.5
        return radius if radius >= _SHORTEST else 0.0

    def bend(self, along: Array, onward: Array, tolerance: float) -> float:
        """Return the run-out where two lanes meet, m, with which the body stays within a tolerance, m, of them."""
        sine = abs(float(along[0] * onward[1] - along[1] * onward[0])) if along @ onward > 0.0 else 1.0
        sine, lag = max(sine, 1e-3), self._model.lag
        way = _CUT * tolerance / sine  # the longest stopping distance
        speed = 2.0 * way / (lag + math.sqrt(lag * lag + 2.0 * way / self._model.braking))
        return min(tolerance / (sine * sine), 0.5 * speed * speed / self._braking)

    def entry(self, start: Array, along: Array, radius: float) -> LaneEntry | None:
        """Return the entry of a lane for a turn of up to a radius, m; None if there is no room for a run-in."""
        while radius >= _SHORTEST:
            place = start - (radius + self._model.stopping(math.sqrt(2.0 * self._braking * radius))) * along
            if self._is_free(start, place):
                return LaneEntry(place, radius)
            radius *= 0.5
        return None

    def towards(self, offset: Array, speed: float) -> Array:
        """Return the velocity to a point at a horizontal `offset`, (2,) m, at up to a speed; m/s."""
        distance = math.hypot(*offset.tolist())
        return offset * (min(self.stopping_speed(distance), speed) / max(distance, 1e-9))

    def along(self, offset: Array, along: Array, velocity: Array, speed: float) -> Array:
        """Return the velocity along a line, (2,) m/s, after `velocity` in the last tick.

        `offset` leads from the setpoint to the point of the line at which it must stop, m. Reaching the line takes
        precedence over gaining speed, so that the setpoint does not swing across it.
        """
        across = np.array((-along[1], along[0]))
        aside, most = float(offset @ across), self._acceleration * self._period
        wanted = math.copysign(min(self.stopping_speed(abs(aside)), speed), aside)
        sideways = float(velocity @ across)
        change = min(max(wanted - sideways, -most), most)
        left, forward = float(offset @ along), float(velocity @ along)
        fastest = min(self.stopping_speed(abs(left)), math.sqrt(max(speed * speed - wanted * wanted, 0.0)))
        spare = math.sqrt(max(most * most - change * change, (self._braking * self._period) ** 2))
        forward += min(max(math.copysign(fastest, left) - forward, -spare), spare)
        return np.asarray(forward * along + (sideways + change) * across)
