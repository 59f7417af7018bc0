"""The quality of a vehicle's position: its fix, and 95 % bounds on its error."""

from __future__ import annotations

import math

from swarm_consensus.robot.messages import Fix
from swarm_consensus.vehicles.mavlink.frames import GeoPlace, from_origin
from swarm_consensus.vehicles.mavlink.telemetry import Telemetry

HORIZONTAL_95 = 1.62  # radius that holds 95 % of the positions, over the RMS horizontal error of a receiver
VERTICAL_95 = 1.96  # the same for a standard deviation in one dimension
SETTLE_S = 5.0  # time for which a bound must be too wide before it shrinks
WIDEST = 1000.0  # m


class Bound:
    """A bound in steps of 0.1 m that grows at once and shrinks only after `SETTLE_S`."""

    def __init__(self) -> None:
        self.value = 0.0  # m
        self._since = -math.inf  # time at which the value was last set
        self._needed = 0.0  # m, largest required bound since then

    def update(self, needed: float, now: float) -> None:
        """Update from the currently required bound, m, at a time, s."""
        needed = math.ceil(min(needed, WIDEST) * 10.0 - 1e-6) / 10.0
        self._needed = max(self._needed, needed)
        if needed >= self.value or now - self._since >= SETTLE_S:
            self.value, self._since, self._needed = self._needed, now, 0.0


class Accuracy:
    """Estimates the fix and the position error bounds of one vehicle.

    `outdoors` is true if the world has a geodetic origin; otherwise GNSS is ignored. `level` is true if altitude is
    measured from the ground, so that the receiver's vertical error cancels out.
    """

    def __init__(self, outdoors: bool, level: bool) -> None:
        self.horizontal, self.vertical = Bound(), Bound()
        self._outdoors, self._level = outdoors, level

    def fix(self, telemetry: Telemetry) -> Fix:
        """Return the state of the position estimate. A receiver that never had a fix does not count."""
        satellites = self._outdoors and telemetry.gnss is not None
        if telemetry.unsure() or (satellites and not telemetry.has_fix):
            return Fix.LOST
        return Fix.GLITCH if satellites and telemetry.glitch else Fix.GOOD

    def update(self, telemetry: Telemetry, now: float) -> None:
        """Update the bounds at a time, s.

        The estimator's own accuracy is only a lower limit: it treats GNSS errors as independent, and they are not.
        """
        horizontal, vertical = (0.0, 0.0) if telemetry.unsure() else telemetry.deviation
        if self._outdoors and telemetry.gnss is not None:
            horizontal = max(horizontal, telemetry.gnss.horizontal)
            vertical = vertical if self._level else max(vertical, telemetry.gnss.vertical)
        if self._level:
            vertical *= math.sqrt(2.0)  # the altitude is the difference of two estimates
        north, east, down = telemetry.resets.offset
        shift = max(math.hypot(north, east), _disagreement(telemetry) if self.fix(telemetry) is Fix.GLITCH else 0.0)
        self.horizontal.update(HORIZONTAL_95 * horizontal + shift, now)
        self.vertical.update(VERTICAL_95 * vertical + abs(down), now)


def _disagreement(telemetry: Telemetry) -> float:
    """Return the horizontal distance between the receiver's position and the reported one, m."""
    origin, gnss, position, autopilot = telemetry.origin, telemetry.gnss, telemetry.position, telemetry.autopilot
    if origin is None or gnss is None or position is None or autopilot is None:
        return 0.0
    estimate = autopilot.projection(origin.latitude, origin.longitude, position[0], position[1])
    return math.hypot(*from_origin(GeoPlace(*estimate, origin.altitude), gnss.latitude, gnss.longitude))
