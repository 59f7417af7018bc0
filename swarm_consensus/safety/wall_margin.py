"""The margin to walls and the geofence, which shrinks with speed.

A slow rover tracks its setpoint more closely. In each tick it spends a share of its distance from the nearest wall on a
tracking error bound, and keeps to the speed at which that bound holds. The rest of the distance lets it approach the
wall. The margin follows a falling bound only as fast as an error decays, and is never below the measured error.
docs/specification/collisions.md has the proof.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Vector

SPENT: Final = 0.6  # share of the spare distance from walls that goes to the tracking error bound
_MARGIN: Final = 0.1  # m beyond the distance for full speed, at which a rover begins to steer away from a wall
_WIDE_MARGIN: Final = 0.5  # m, the same without a bound on the position error, which is then probably not zero
_STEER: Final = 0.7  # tangent of the largest angle by which it does


class WallMargin:
    """One rover's tracking error bound beside walls, and the speed limit that goes with it. `period` is in s."""

    def __init__(self, model: VehicleModel, period: float) -> None:
        self._least: float = model.creep_reach
        self._most: float = model.tracking
        self._slowest: float = model.creep_speed
        self._fastest: float = model.speed
        self._decay: float = math.exp(-period / model.settling)
        self._error = math.inf  # m, measured
        # m of spare distance within which walls matter
        self.span: float = (self._most - self._least) / SPENT + (_MARGIN if model.localisation[0] else _WIDE_MARGIN)
        self.widest: float = model.reach - self._least  # m, largest `extra`
        self.greatest_extra = self.widest  # m, that it may choose; see `close_passing`
        self.bound = self._least  # m, the tracking error bound that the controller keeps in this tick
        self.speed = self._slowest  # m/s, up to which it holds
        self.extra = 0.0  # m, by which the margin exceeds the bound at creeping speed

    def observe(self, error: float) -> None:
        """Set the measured distance from the vehicle to its segment, m; infinite if it is unknown."""
        self._error = error

    @property
    def needed(self) -> float:
        """The least `extra` that covers the tracking error in this tick, m."""
        return max(self.extra, min(self._error - self._least, self.widest))

    def update(self, spare: float) -> None:
        """Choose this tick's bound. `spare` is the distance from the nearest wall beyond the creeping clearance, m."""
        width = self._most - self._least
        spent = min(SPENT * max(spare, 0.0), width, self.greatest_extra)
        self.bound = self._least + spent
        self.speed = (
            self._fastest if spent >= width else self._slowest + (self._fastest - self._slowest) * spent / width
        )
        decayed = spent + (self.extra - spent) * self._decay
        self.extra = max(spent, decayed, min(self._error - self._least, self.widest))

    def steered(self, velocity: Vector, offsets: list[Vector], clearance: float) -> Vector:
        """Turn a preferred velocity, m/s, away from nearby walls, or to the middle between them.

        `offsets` lead from the walls to the rover, m. Shortest paths run along the creeping `clearance`, m, where a
        rover is slowest. The turn is less than a right angle and vanishes head on, so a rover reaches every free point.
        """
        x, y, z = velocity
        speed = math.sqrt(x * x + y * y)
        if speed == 0.0:
            return velocity
        left = right = 0.0
        for u, v, _ in offsets:
            distance = math.sqrt(u * u + v * v)
            if distance > 0.0:
                nearness = min(max(1.0 - (distance - clearance) / self.span, 0.0), 1.0)
                push = nearness * (x * v - y * u) / (speed * distance)
                left, right = max(left, push), min(right, push)
        tangent = _STEER * (left + right)
        cosine = 1.0 / math.sqrt(1.0 + tangent * tangent)
        return cosine * (x - tangent * y), cosine * (y + tangent * x), z
