"""The vehicle model: rovers and multirotors, and their scanners."""

from __future__ import annotations

import cmath
import math
from dataclasses import dataclass, replace
from functools import cache
from itertools import groupby

FOLLOW_GAIN = 2.5  # 1/s, gain of the tracking controller
LEASH = 0.6  # share of the tracking bound by which the setpoint may lead; the rest covers noise and overshoot
CALM = 0.5  # gain times lag; above it a vehicle oscillates about its setpoint, as ArduCopter did at 1.3
LIFT = 0.5  # m, least height of a take-off: autopilots do not detect a lower one reliably
CREEP = 0.25  # creeping speed as a share of the top speed
LEAST_CREEP = 0.05  # m, least default bound at creeping speed: odometry noise does not shrink with speed
OLDEST_ODOMETRY_S = 0.5  # older odometry is stale, by its arrival or by its stamp
RESERVE = 1.3  # factor by which a command may exceed the speed limit, so that a vehicle can catch up
_POST = 0.1  # m, width of a blind sector in which no robot can hide


@dataclass(frozen=True, slots=True)
class ScannerModel:
    """The properties of a scanner that the guarantees rest on, and its mounting pose."""

    range: float = 12.0  # m; space beyond it never counts as free
    field_of_view: float = math.tau  # rad, centred on its heading
    beams: int = 360
    rate: float = 10.0  # scans per second
    min_range: float = 0.05  # m
    position: tuple[float, float] = (0.0, 0.0)  # m, forward and left of the body's centre
    heading: float = 0.0  # rad, counter-clockwise from the body's
    mask: tuple[tuple[float, float], ...] = ()  # rad from its heading, counter-clockwise: beams that hit the robot
    error: float = 0.05  # m, bound on the error of a return, including that of the odometry which places it
    thinnest: float = 0.07  # m, width of the thinnest obstacle
    wide_beams: bool = False  # each range is the least of its whole sector, so nothing fits between two beams
    timeout: float = 0.5  # s, age at which a scan is stale
    memory: float = 10.0  # s for which free space and thin returns are remembered
    # The fields below describe the driver's messages; the shield does not read them.
    no_return: str = "inf"  # the range that means "nothing within range"
    last_beam_first: bool = False  # beams are listed in reverse order of measurement
    cloud_heights: tuple[float, float] | None = None  # m, body frame: the topic is a PointCloud2, cut to this band
    like: str = ""  # the preset whose driver publishes them

    def faces(self, point: complex) -> bool:
        """Return whether a point, forward + i left of the body's centre in m, lies in the unmasked field of view."""
        angle = math.remainder(cmath.phase(point - complex(*self.position)) - self.heading, math.tau)
        is_masked = any((angle - first) % math.tau <= (last - first) % math.tau for first, last in self.mask)
        return abs(angle) <= 0.5 * self.field_of_view and not is_masked


@cache
def _widest_blind_arc(scanners: tuple[ScannerModel, ...], radius: float) -> float:
    """Return the length of the longest arc that no scanner faces, of a circle about the body's centre; m."""
    step = math.tau / 720
    is_seen = [any(each.faces(cmath.rect(radius, index * step)) for each in scanners) for index in range(720)]
    runs = [len(list(run)) for seen, run in groupby(2 * is_seen) if not seen]  # twice, for an arc across the nose
    return min(max(runs, default=0), len(is_seen)) * step * radius


@dataclass(frozen=True, slots=True)
class VehicleModel:
    """The properties of a vehicle that the guarantees rest on."""

    kind: str  # "multirotor" or "rover"
    radius: float  # m, of a sphere about the body's centre that contains the body
    speed: float  # m/s, highest speed limit that a world file may set, and the default
    tracking: float  # m, bound on the distance between the tracked point and the setpoint
    lookahead: float  # m, from the body's centre forward to the tracked point, unless that is `on_axle`
    yaw_rate: float  # rad/s, maximum
    height: float  # m, of the body's centre above ground when it rests there
    lag: float = 0.0  # s
    braking: float = math.inf  # m/s^2; the stopping distance from speed v is lag v + v^2 / (2 braking)
    silence: float = 0.0  # s, command timeout: the vehicle keeps its last command this long
    localisation: tuple[float, float] = (0.0, 0.0)  # m, bound on the position error: horizontal, vertical
    creep_tracking: float | None = None  # m, a rover's tracking error bound at creeping speed; None: the default
    scanners: tuple[ScannerModel, ...] = ()  # none: it senses no obstacles
    footprint: tuple[float, float] | None = None  # m, length and width of a rectangular rover about its axle's middle
    wheel_speed: float = math.inf  # m/s, highest speed of a differential drive's wheel over the ground
    track: float = 0.0  # m, between those wheels; 0 without a `wheel_speed`

    @property
    def on_axle(self) -> bool:
        """Whether it is a differential drive whose tracked point is the middle of its axle."""
        turns_on_the_spot = self.trails or not self.lookahead or self.creep_tracking is not None or bool(self.scanners)
        return self.kind == "rover" and (turns_on_the_spot or self.footprint is not None)

    @property
    def offset(self) -> float:
        """Distance from the body's centre forward to the tracked point, m."""
        return 0.0 if self.on_axle else self.lookahead

    @property
    def trails(self) -> bool:
        """Whether it has inertia. Its body then trails the setpoint, which is its stopping point."""
        return self.lag > 0.0 or self.braking < math.inf

    @property
    def gain(self) -> float:
        """Highest usable gain of the tracking controller, 1/s."""
        return FOLLOW_GAIN if self.lag <= 0.0 else min(FOLLOW_GAIN, CALM / self.lag)

    def stopping(self, speed: float) -> float:
        """Return the stopping distance from a speed in m/s, m."""
        return (self.lag + 0.5 * speed / self.braking) * speed

    def with_inertia(self) -> VehicleModel:
        """Give a model without inertia the lag that puts its stopping distance at its tracking error bound."""
        return self if self.trails else replace(self, lag=self.tracking / self.speed)

    @property
    def inner_radius(self) -> float:
        """Radius of the largest disc about its centre that its body fills, m."""
        return self.radius if self.footprint is None else 0.5 * min(self.footprint)

    @property
    def sees_around(self) -> bool:
        """Whether its scanners show anything that stands on its bounding circle and is wider than a post."""
        return _widest_blind_arc(self.scanners, self.radius) <= _POST

    def fastest_point(self, forward: float, yaw_rate: float, left: float = 0.0) -> float:
        """Return the speed of the body's fastest point, m/s, for a velocity in its own frame, m/s and rad/s.

        That is a corner of a rectangle. A disc that turns stays in the same space, so its centre counts.
        """
        length, width = self.footprint or (0.0, 0.0)
        return math.hypot(abs(forward) + 0.5 * width * abs(yaw_rate), abs(left) + 0.5 * length * abs(yaw_rate))

    def wheel_load(self, forward: float, yaw_rate: float) -> float:
        """Return the speed of the faster wheel as a share of `wheel_speed`, for a command in m/s and rad/s.

        A command that is divided by a load above 1 keeps its arc, and is the fastest on it that the wheels accept.
        """
        return (abs(forward) + 0.5 * self.track * abs(yaw_rate)) / self.wheel_speed

    @property
    def reach(self) -> float:
        """Tracking error bound: the greatest distance from the setpoint to the body's centre, m.

        It includes the look-ahead even `on_axle`, since other robots may run a version that steers by that point.
        """
        return self.tracking + self.lookahead

    @property
    def creep_speed(self) -> float:
        """The speed up to which `creep_reach` holds, m/s."""
        return CREEP * self.speed

    @property
    def creep_reach(self) -> float:
        """Tracking error bound at creeping speed, m, which decides how close to a wall the vehicle may go.

        The default is a third of `tracking` for a quarter of the speed. Without a `localisation` bound it is all of
        `tracking`, which then also covers position errors, and those do not shrink with speed.
        """
        if not self.on_axle:
            return self.reach
        if self.creep_tracking is not None:
            return min(self.creep_tracking, self.tracking)
        return min(max(self.tracking / 3.0, LEAST_CREEP), self.tracking) if self.localisation[0] else self.tracking

    @property
    def settling(self) -> float:
        """Time constant with which a tracking error decays after the vehicle has slowed down, s."""
        return max(1.0 / self.gain, self.silence) + self.stopping(self.speed) / self.speed

    @property
    def uncertainty(self) -> float:
        """Greatest distance from the estimated position to the true one, m."""
        return math.hypot(*self.localisation) if self.dims == 3 else self.localisation[0]

    @property
    def headroom(self) -> float:
        """Distance that the setpoint keeps from either end of the altitude band, m."""
        return self.reach + self.localisation[1]

    @property
    def dims(self) -> int:
        """Dimensions it moves in: 2 on the ground, 3 in the air."""
        return 3 if self.kind == "multirotor" else 2
