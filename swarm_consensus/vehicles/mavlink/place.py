"""The pose of a vehicle in the world frame, and its quality: the fix, and 95 % bounds on the position error."""

from __future__ import annotations

import math
from dataclasses import dataclass

from swarm_consensus.robot.messages import Fix
from swarm_consensus.robot.vehicle import barometer_error
from swarm_consensus.safety.settings.terrain import Terrain
from swarm_consensus.utilities.arrays import Vector
from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.frames import GeoPlace, from_origin, into_body, to_world
from swarm_consensus.vehicles.mavlink.jumps import HORIZONTAL_95, LATENCY_S, RECOVERY_S
from swarm_consensus.vehicles.mavlink.telemetry import Telemetry

WITHOUT_S = 5.0  # s, after which a vehicle that reports no global origin is taken to have none
VERTICAL_95 = 1.96  # half of the interval that holds 95 % of the altitudes, over their standard deviation
ROUGHEST = 0.5  # m, largest vertical standard deviation of a receiver on which an altitude may rest
PRECISE = 0.25  # m, accuracy of a receiver against which the estimate is checked at all times
SMOOTHING = 0.05  # weight of each update in the mean of the barometer on the ground, which spans about 1 s
CORRECTION_S = 1.0  # for which the position counts as lost after a correction, so that the robot expects the jump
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
        Whether the ground on which the vehicle last stood has the altitude of the origin, or that of the `terrain`,
        because GNSS altitude is wrong by metres. Otherwise that ground has the receiver's altitude. The estimator's
        origin is no reference: it keeps the error of the first fix.
    terrain
        The heights of the ground; None if it is level.
    """

    def __init__(self, origin: GeoPlace | None, height: float, level: bool, terrain: Terrain | None = None) -> None:
        self.missing = "waiting for the estimator"  # why the transform is not known, or ''
        self._origin = origin
        self._height = height
        self._level = level
        self._ground: float | None = None  # m, down coordinate of the body's centre when it was last on the ground
        self._terrain = terrain
        self._elevation = 0.0 if terrain is None else math.nan  # m, of the terrain at that place
        self.ground_deviation = 0.0  # m, the estimator's standard deviation of that
        self._datum: float | None = None  # m above sea level, of the estimator's zero by the receiver at that time
        self.datum_accuracy = 0.0  # m, its standard deviation
        self.drift = 0.0  # m, by which the receiver's altitude has risen above the odometry since then
        self.hidden = 0.0  # m, allowance for further drift that the receiver's latency hides in a climb or descent
        self._pad: float | None = None  # m, the barometer's altitude on the ground
        self.stray = 0.0  # m, by which the odometry's height above the ground exceeds the barometer's
        self._since: float | None = None  # when the estimator first had a position but no global origin
        self._local = False  # the estimator's frame is the world frame, even if an origin is reported later

    def update(self, telemetry: Telemetry, now: float, grounded: bool) -> None:
        """Update the transform at a time, s. `grounded` is true while the vehicle is on the ground before a flight."""
        self._follow_ground(telemetry, grounded)
        self._follow_terrain(telemetry, grounded)
        self._compare_receiver(telemetry, grounded)
        self._compare_barometer(telemetry)
        self.missing = self._missing(telemetry, now)
        has_pad = self._ground is not None and not math.isnan(self._elevation)
        if not (self.missing or self._local) and self._level and not has_pad:  # indoors PX4 has no home
            self.missing = "waiting for the autopilot's home position"

    def _follow_ground(self, telemetry: Telemetry, grounded: bool) -> None:
        """Keep the estimator's altitude of the pad, which is the place where the vehicle last stood."""
        if telemetry.motion is not None and grounded:
            self._ground = telemetry.motion.position[2]
            self.ground_deviation = telemetry.deviation[1]
        elif self._ground is None and telemetry.home is not None:  # the driver has started in the air
            self._ground = telemetry.home

    def _follow_terrain(self, telemetry: Telemetry, grounded: bool) -> None:
        """Keep the terrain's height at the pad. After a start in the air, the autopilot's home is the pad."""
        if self._terrain is None or not (grounded or math.isnan(self._elevation)):
            return
        position = telemetry.position
        pad = _corrected(position, telemetry) if grounded and position is not None else telemetry.home_place
        place = None if pad is None else self._in_plane(pad[0], pad[1], telemetry, telemetry.autopilot)
        self._elevation = math.nan if place is None else self._terrain.height(*place)

    def _compare_receiver(self, telemetry: Telemetry, grounded: bool) -> None:
        """Take the datum from the receiver on the ground, and measure the `drift` from it in flight."""
        gnss, motion, position = telemetry.gnss, telemetry.motion, telemetry.position
        if gnss is None or motion is None or position is None or not telemetry.has_fix:
            return
        datum, slack = gnss.altitude + position[2], LATENCY_S * abs(motion.velocity[2])
        if grounded or self._datum is None:
            self._datum = datum
            self.datum_accuracy = gnss.vertical
        self.drift = _followed(self.drift, datum - self._datum, slack)
        self.hidden = min(slack, barometer_error(0.0))

    def _compare_barometer(self, telemetry: Telemetry) -> None:
        """Average the barometer on the ground, and measure the `stray` from it in flight."""
        if telemetry.altitudes is None or self._ground is None:
            return
        barometer, height = telemetry.altitudes[0], telemetry.altitudes[1] + self._ground
        if self._pad is None:
            self._pad = barometer - height
        elif not telemetry.armed:  # the downwash disturbs the barometer on the ground
            self._pad += SMOOTHING * (barometer - self._pad)
        self.stray = height - (barometer - self._pad) if telemetry.airborne else 0.0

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

    def receiver_altitude(self, telemetry: Telemetry) -> float | None:
        """Return the altitude above sea level by the receiver, m; None unless it beats the barometer there."""
        gnss, position = telemetry.gnss, telemetry.position
        if self._origin is None or gnss is None or position is None or not telemetry.has_fix or self.missing:
            return None
        bound = VERTICAL_95 * math.hypot(gnss.vertical, self.datum_accuracy if self._level else 0.0)
        if not 0.0 < bound < barometer_error(self.rise(telemetry, 0.0)):
            return None
        return self._origin.altitude + self._up(position[2], telemetry) + self.drift

    def rise(self, telemetry: Telemetry, altitude: float) -> float:
        """Return how far a height above the terrain at the pad lies above the vehicle, m; nan if that is not known."""
        position = telemetry.position
        return math.nan if position is None else self._elevation + altitude - self._up(position[2], telemetry)

    def see(self, telemetry: Telemetry, autopilot: Autopilot) -> Seen | None:
        """Return the vehicle's odometry; None if it is not known."""
        motion, position = telemetry.motion, telemetry.position
        if motion is None or position is None or self.missing:
            return None
        north, east, down = _corrected(position, telemetry)
        if (place := self._in_plane(north, east, telemetry, autopilot)) is None:
            return None
        (east, north), up = place, self._up(down, telemetry)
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

    def _in_plane(
        self, north: float, east: float, telemetry: Telemetry, autopilot: Autopilot | None
    ) -> tuple[float, float] | None:
        """Convert a place in the estimator's frame to x and y, m; None while the autopilot has no origin."""
        if self._origin is None:
            return east, north
        if telemetry.origin is None or autopilot is None:
            return None
        there = autopilot.projection(telemetry.origin.latitude, telemetry.origin.longitude, north, east)
        return from_origin(self._origin, *there)

    def _up(self, down: float, telemetry: Telemetry) -> float:
        if self._level and self._ground is not None:
            return self._elevation + self._height + self._ground - down
        if self._origin is None or telemetry.origin is None:
            return -down
        return (telemetry.origin.altitude if self._datum is None else self._datum) - down - self._origin.altitude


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
            self.value = self._needed
            self._since = now
            self._needed = 0.0


class Accuracy:
    """Estimates the fix and the position error bounds of one vehicle.

    `outdoors` is true if the world has a geodetic origin; otherwise GNSS is ignored. `level` is true if altitude is
    measured from the ground, so that the receiver's vertical error cancels out.
    """

    def __init__(self, outdoors: bool, level: bool) -> None:
        self.horizontal = Bound()
        self.vertical = Bound()
        self._outdoors = outdoors
        self._level = level
        self._apart = 0.0  # m, horizontally, between the receiver's position and the odometry
        self._had_fix = True  # at the last `update`; the bounds do not cover a fix that has returned since

    def fix(self, telemetry: Telemetry) -> Fix:
        """Return the state of the position estimate. A receiver that never had a fix does not count."""
        satellites = self._outdoors and telemetry.gnss is not None
        jumped = telemetry.heard - telemetry.resets.corrected_at < CORRECTION_S
        if telemetry.unsure() or jumped or (satellites and not (telemetry.has_fix and self._had_fix)):
            return Fix.LOST
        return Fix.GLITCH if satellites and telemetry.glitch else Fix.GOOD

    def problem(self, telemetry: Telemetry) -> str:
        """Return why the altitude is too uncertain for a take-off, or ''."""
        gnss = telemetry.gnss
        if self._level or not self._outdoors or gnss is None or 0.0 < gnss.vertical <= ROUGHEST:
            return ""
        return (
            f"the receiver's vertical accuracy is {f'{gnss.vertical:g} m' if gnss.vertical else 'not reported'}, "
            f"must be at most {ROUGHEST:g} m with level:=false: wait for RTK, or use level:=true on level ground"
        )

    def update(self, telemetry: Telemetry, transform: WorldTransform, now: float) -> None:
        """Update the bounds at a time, s.

        The estimator's own accuracy is only a lower limit: it treats GNSS errors as independent, and they are not.
        """
        horizontal, vertical = (0.0, 0.0) if telemetry.unsure() else telemetry.deviation
        gnss, resets = telemetry.gnss, telemetry.resets
        shift, rise = resets.error(now), abs(resets.offset[2])
        self._had_fix = gnss is None or telemetry.has_fix
        if self._level:
            vertical = math.hypot(vertical, max(vertical, transform.ground_deviation))  # a difference of two estimates
        if self._outdoors and gnss is not None:
            horizontal = max(horizontal, gnss.horizontal)
            unsettled = telemetry.glitch or resets.recovers(now) or now - resets.stepped_at < RECOVERY_S
            if telemetry.has_fix and telemetry.motion is not None and (unsettled or 0.0 < gnss.horizontal <= PRECISE):
                slack = 0.0 if unsettled else 0.5 * LATENCY_S * math.hypot(*telemetry.motion.velocity[:2])
                self._apart = _followed(self._apart, _disagreement(telemetry), slack)
                shift = max(shift, self._apart)
            receiver = math.hypot(gnss.vertical, transform.datum_accuracy if self._level else 0.0)
            if not self._level or 0.0 < receiver <= PRECISE:
                vertical, rise = max(vertical, receiver), max(rise, abs(transform.drift) + transform.hidden)
            elif math.isfinite(height := transform.rise(telemetry, 0.0)):
                stray = max(abs(transform.stray) - rise, 0.0)  # it includes the resets
                vertical = max(vertical, (barometer_error(height) + stray) / VERTICAL_95)
        self.horizontal.update(HORIZONTAL_95 * horizontal + shift, now)
        self.vertical.update(VERTICAL_95 * vertical + rise, now)


def _followed(value: float, measured: float, slack: float) -> float:
    """Return the nearest value to `value` that a measurement allows, whose latency makes it uncertain by `slack`."""
    return min(max(value, measured - slack), measured + slack)


def _corrected(position: Vector, telemetry: Telemetry) -> Vector:
    """Return the continuous position with those resets that are corrections: north, east, down, m."""
    return position[0] + telemetry.resets.corrected.real, position[1] + telemetry.resets.corrected.imag, position[2]


def _disagreement(telemetry: Telemetry) -> float:
    """Return the horizontal distance between the receiver's position and the reported one, m."""
    origin, gnss, position, autopilot = telemetry.origin, telemetry.gnss, telemetry.position, telemetry.autopilot
    if origin is None or gnss is None or position is None or autopilot is None:
        return 0.0
    estimate = autopilot.projection(origin.latitude, origin.longitude, *_corrected(position, telemetry)[:2])
    return math.hypot(*from_origin(GeoPlace(*estimate, origin.altitude), gnss.latitude, gnss.longitude))
