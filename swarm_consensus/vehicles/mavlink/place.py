"""The pose of a vehicle in the world frame, and its quality: the fix, and 95 % bounds on the position error."""

from __future__ import annotations

import math
from dataclasses import dataclass

from swarm_consensus.robot.messages import Fix
from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.frames import GeoPlace, from_origin, into_body, to_world
from swarm_consensus.vehicles.mavlink.telemetry import Telemetry

WITHOUT_S = 5.0  # s, after which a vehicle that reports no global origin is taken to have none
HORIZONTAL_95 = 1.62  # radius that holds 95 % of the positions, over the RMS horizontal error of a receiver
VERTICAL_95 = 1.96  # the same for a standard deviation in one dimension
SETTLE_S = 5.0  # time for which a bound must be too wide before it shrinks
WIDEST = 1000.0  # m


@dataclass(frozen=True, slots=True)
class Seen:
    """Odometry in the conventions of ROS."""

    position: tuple[float, float, float]  # m, world frame: east, north, up from the ground
    orientation: tuple[float, float, float, float]  # x, y, z, w, body to world
    velocity: tuple[float, float, float]  # m/s, forward, left, up of the body
    rates: tuple[float, float, float]  # rad/s, about those axes
    time: float  # s, when it was measured, on the steady clock


class WorldTransform:
    """Transforms from the frame of a vehicle's estimator to the world frame.

    Parameters
    ----------
    origin
        Geodetic position of the world's origin, at ground level. With None, the estimator's frame is the world frame.
    height
        Resting height of the body's centre above the ground, m.
    level
        Whether all vehicles start at the altitude of the origin. Altitude is then measured from the ground on which the
        vehicle last stood, because GNSS altitude is wrong by metres.
    """

    def __init__(self, origin: GeoPlace | None, height: float, level: bool) -> None:
        self.missing = "waiting for the estimator"  # why the transform is not known, or ''
        self._origin, self._height, self._level = origin, height, level
        self._ground: float | None = None  # m, down coordinate of the body's centre when it was last on the ground
        self._since: float | None = None  # when the estimator first had a position but no global origin
        self._local = False  # the estimator's frame is the world frame, even if an origin is reported later

    def update(self, telemetry: Telemetry, now: float, grounded: bool) -> None:
        """Update the transform at a time, s. `grounded` is true while the vehicle is on the ground before a flight."""
        if telemetry.motion is not None and grounded:
            self._ground = telemetry.motion.position[2]
        elif self._ground is None and telemetry.home is not None:  # the driver has started in the air
            self._ground = telemetry.home
        self.missing = self._missing(telemetry, now)
        if not (self.missing or self._local) and self._level and self._ground is None:  # indoors PX4 has no home
            self.missing = "waiting for the autopilot's home position"

    def _missing(self, telemetry: Telemetry, now: float) -> str:
        theirs = telemetry.origin
        if self._local or (theirs is not None and self._origin is not None):
            return ""
        if theirs is not None:
            return (
                "the world file has no origin: add the line  "
                f"origin: {{latitude_deg: {theirs.latitude:.7f}, longitude_deg: {theirs.longitude:.7f}, "
                f"altitude_m: {theirs.altitude:.1f}}}  or another place, the same for all robots"
            )
        if self._origin is not None:
            return "waiting for the estimator: no global origin"
        if telemetry.unsure():
            self._since = None
        elif self._since is None:
            self._since = now
        self._local = self._since is not None and now - self._since >= WITHOUT_S
        return "" if self._local else "waiting for the estimator: it may have a global origin"

    def rise(self, telemetry: Telemetry, altitude: float) -> float:
        """Return how far an altitude of the world frame lies above the vehicle, m; nan if that is not known."""
        position = telemetry.position
        return math.nan if position is None else altitude - self._up(position[2], telemetry)

    def see(self, telemetry: Telemetry, autopilot: Autopilot) -> Seen | None:
        """Return the vehicle's odometry; None if it is not known."""
        motion, position = telemetry.motion, telemetry.position
        if motion is None or position is None or self.missing:
            return None
        north, east, down = position
        if self._origin is not None:
            if telemetry.origin is None:  # the autopilot has rebooted
                return None
            there = autopilot.projection(telemetry.origin.latitude, telemetry.origin.longitude, north, east)
            east, north = from_origin(self._origin, *there)
        up = self._up(down, telemetry)
        if not math.isfinite(east + north + up):
            return None
        roll, pitch, yaw = motion.rates
        return Seen(
            position=(east, north, up),
            orientation=to_world(motion.attitude),
            velocity=into_body(motion.attitude, *motion.velocity),
            rates=(roll, -pitch, -yaw),
            time=motion.time,
        )

    def _up(self, down: float, telemetry: Telemetry) -> float:
        if self._level and self._ground is not None:
            return self._height + self._ground - down
        if self._origin is None or telemetry.origin is None:
            return -down
        return telemetry.origin.altitude - down - self._origin.altitude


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
