"""The test area of a calibration, and the size that a given speed requires.

The area is a rectangle along the vehicle's initial heading. A tenth of its length lies behind the vehicle and the rest
ahead. It extends by a sixth of its length to either side.
"""

from __future__ import annotations

import math
from dataclasses import dataclass

from swarm_consensus.utilities.arrays import Array

BEHIND, BESIDE = 0.1, 1.0 / 6.0  # fractions of the length
SPEED_UP_S = 3.0  # s, minimum acceleration time
CRUISE_S = 1.5  # s, at constant speed before a stop
_LAG, _BRAKING, _SILENCE = 0.7, 2.5, 0.5  # s, m/s^2, s: assumed for a vehicle that has not been measured
_LEAST = 1.0  # m, margin beyond the longest run
_BACK, _ASIDE = 0.4, 0.5  # m, margins behind and beside the start, for position-hold errors


@dataclass(frozen=True, slots=True)
class CalibrationArea:
    """The test area, and the limits that it sets for the vehicle's centre."""

    length: float  # m
    radius: float  # m, of the body
    start: Array  # (3,) m, world frame
    along: Array  # (3,), unit vector along its length
    left: Array  # (3,), unit vector

    @property
    def behind(self) -> float:
        """Maximum distance of the centre behind the start, m."""
        return BEHIND * self.length - self.radius

    @property
    def ahead(self) -> float:
        """Maximum distance ahead, m."""
        return (1.0 - BEHIND) * self.length - self.radius

    @property
    def beside(self) -> float:
        """Maximum distance to either side, m."""
        return BESIDE * self.length - self.radius

    def beyond(self, place: Array) -> float:
        """Return how far a position is outside the limits, m; negative inside."""
        offset = place - self.start
        along, left = float(offset @ self.along), abs(float(offset @ self.left))
        return max(along - self.ahead, -along - self.behind, left - self.beside)

    def for_place(self, place: Array) -> float:
        """Return the length of a test area that contains a position, m."""
        offset = place - self.start
        along, left = float(offset @ self.along), abs(float(offset @ self.left))
        needs = (along / (1.0 - BEHIND), -along / BEHIND, left / BESIDE)
        return max(needs) + self.radius / BEHIND

    def at(self, along: float, left: float = 0.0) -> Array:
        """Return the position at an offset ahead of and to the left of the start, (3,) m."""
        return self.start + along * self.along + left * self.left


def minimum_test_area(
    speed: float, radius: float, lag: float = _LAG, braking: float = _BRAKING, silence: float = _SILENCE
) -> float:
    """Return the length of test area, in whole m, that a calibration up to a speed needs.

    The longest run accelerates, cruises, and continues until the command timeout. The distance lost while accelerating
    equals the stopping distance, so the run is counted as if it were all at full speed.
    """
    run = speed * (max(SPEED_UP_S, speed / braking + 3.0 * lag) + CRUISE_S + silence)
    needs = (run + radius + _LEAST) / (1.0 - BEHIND), (radius + _BACK) / BEHIND, (radius + _ASIDE) / BESIDE
    return float(math.ceil(max(needs)))
