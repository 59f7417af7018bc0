"""The vehicles section of a world file, and the geodetic origin."""

import math
import re
from typing import Annotated, Literal

from msgspec import Meta
from msgspec.structs import asdict, force_setattr

from swarm_consensus.robot.presets import SCANNERS
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.scenario.basics import NotNegative, Number, Positive, Share, Strict

Kind = Literal["multirotor", "rover"]
ScannerName = Literal[
    "rplidar_a1", "lds_01", "lds_02", "lds_03", "hokuyo_ust", "sick_tim", "velodyne_vlp16", "realsense_d435"
]
FASTEST = 50.0  # m/s
ErrorBound = Annotated[float, Meta(ge=0.0, le=50.0)]  # m
Triple = tuple[Number, Number, Number]
Side = Annotated[float, Meta(ge=0.05, le=10.0)]  # m


class Scanner(Strict, frozen=True):
    """A lidar, a depth camera or a proximity sensor. Omitted fields come from `like`, or from an ideal lidar."""

    range_m: Annotated[float, Meta(ge=0.5, le=200.0)] | None = None  # space beyond it never counts as free
    field_of_view_rad: Annotated[float, Meta(ge=0.3, le=6.29)] | None = None  # view angle, centred on its heading
    beams: Annotated[int, Meta(ge=8, le=8192)] | None = None  # beams per scan
    rate_hz: Annotated[float, Meta(ge=1.0, le=100.0)] | None = None  # scans per second
    min_range_m: Annotated[float, Meta(ge=0.0, le=2.0)] | None = None  # shortest measurable range
    position_m: tuple[Number, Number] = (0.0, 0.0)  # mounting position, forward and left of the body's centre
    heading_rad: Number = 0.0  # mounting direction, counter-clockwise from the body's
    mask_rad: tuple[tuple[Number, Number], ...] = ()  # sectors [from, to] in which beams hit the robot itself
    error_m: Annotated[float, Meta(ge=0.0, le=1.0)] | None = None  # bound on the error of a return, with odometry noise
    thinnest_m: Annotated[float, Meta(ge=0.005, le=10.0)] = 0.07  # width of the thinnest obstacle
    wide_beams: bool = False  # true: each range is the least of its whole sector, as in MAVLink
    timeout_s: Annotated[float, Meta(gt=0.0, le=10.0)] | None = None  # the robot stops if its scan is older
    memory_s: Annotated[float, Meta(ge=0.0, le=60.0)] = 10.0  # how long free space and thin returns are remembered
    no_return: Literal["inf", "zero", "nan", "above_max", "never"] | None = None  # what the driver gives for no return
    last_beam_first: bool | None = None  # true: the driver lists the beams in reverse order of measurement
    cloud_heights_m: tuple[Number, Number] | None = None  # the driver gives point clouds; use these body-frame heights
    noise_std_m: NotNegative = 0.005  # simulation: standard deviation of each range, clipped at three times this
    dropout: Share = 0.0  # simulation: share of beams that are NaN
    loss: Share = 0.0  # simulation: share of whole scans that are lost
    delay_s: NotNegative = 0.05  # simulation: latency
    like: ScannerName | None = None  # the preset of a device and its driver

    def __post_init__(self) -> None:
        base = SCANNERS[self.like].model if isinstance(self.like, str) else ScannerModel()
        for key, value in asdict(self).items():
            if value is None and key not in ("timeout_s", "like"):
                force_setattr(self, key, getattr(base, attribute_of(key)))


def attribute_of(key: str) -> str:
    """Return the attribute of `ScannerModel` for a key of `Scanner`: the key without its unit."""
    return re.sub("_(m|rad|hz|s)$", "", key)


class RoverBody(Strict, frozen=True):
    """The body that a URDF file gives a rover. Only the program writes this section.

    Its frame has x forward and z up, with its origin on the ground below the middle of the axle.
    """

    file: str  # the URDF file's path in the original world file
    hulls_m: tuple[tuple[Triple, ...], ...]  # corners of the convex collision shapes of all links but the wheels
    mass_kg: Positive  # of those links together
    mass_centre_m: Triple  # their centre of mass
    inertia_kg_m2: tuple[Positive, Positive, Positive]  # their moments of inertia about it
    wheel_radius_m: Positive  # of each driven wheel
    wheel_width_m: Positive  # of each driven wheel
    wheel_mass_kg: Positive  # of each driven wheel
    track_m: Positive  # distance between the wheels
    torque_n_m: Positive | None = None  # the joints' effort limit; default: the tyres' grip is the limit
    wheel_speed_rad_s: Positive | None = None  # the joints' velocity limit; default: none

    @property
    def corners(self) -> list[Triple]:
        """The corners of the hulls, and those of the wheels as seen from above, m."""
        side, radius = 0.5 * (self.track_m + self.wheel_width_m), self.wheel_radius_m
        return [
            *(corner for hull in self.hulls_m for corner in hull),
            (radius, side, radius),
            (0.0, side, 2.0 * radius),
        ]

    @property
    def radius(self) -> float:
        """The greatest horizontal distance from the middle of the axle, m, rounded up to a millimetre."""
        return math.ceil(1000.0 * max(math.hypot(x, y) for x, y, _ in self.corners)) / 1000.0

    @property
    def top(self) -> float:
        """The greatest height, m."""
        return max(z for _, _, z in self.corners)


class Vehicle(Strict, frozen=True):
    """A vehicle model. Omitted fields come from the preset `like`, or else follow from its kind, size and speed."""

    kind: Kind  # motion model
    like: str | None = None  # the preset that supplies omitted values
    radius_m: Annotated[float, Meta(ge=0.01, le=10.0)] | None = None  # bounding sphere, including propellers
    speed_m_s: Annotated[float, Meta(gt=0.0, le=FASTEST)] | None = None  # maximum and default speed limit
    lag_s: Annotated[float, Meta(ge=0.0, le=5.0)] | None = None  # response lag to a command
    braking_m_s2: Annotated[float, Meta(ge=0.1, le=1000.0)] | None = None  # deceleration when stopping
    silence_s: Annotated[float, Meta(ge=0.0, le=5.0)] | None = None  # how long it keeps executing its last command
    tracking_m: Annotated[float, Meta(ge=0.01, le=10.0)] | None = None  # tracking error bound, in the worst wind
    lookahead_m: NotNegative | None = None  # rover: distance to its control point; with inertia, a margin to robots
    yaw_rate_rad_s: Positive | None = None  # maximum yaw rate
    height_m: NotNegative | None = None  # height of its centre when it rests on the ground
    localisation_m: tuple[ErrorBound, ErrorBound] | None = None  # bound on the position error: horizontal, vertical
    creep_tracking_m: Annotated[float, Meta(ge=0.01, le=10.0)] | None = None  # rover: tracking_m at a quarter speed
    scanner: Scanner | tuple[Scanner, ...] | None = None  # one scanner, or up to 8; default: no obstacle sensing
    footprint_m: tuple[Side, Side] | None = None  # rover: length and width about its axle, or Nav2's list of corners
    wheel_speed_m_s: Annotated[float, Meta(ge=0.01, le=FASTEST)] | None = None  # rover: top speed of each wheel
    track_m: Annotated[float, Meta(ge=0.01, le=10.0)] | None = None  # rover: distance between those wheels
    calibrated_in_simulation: bool = False  # true: on hardware, its braking still counts as assumed
    urdf: str | None = None  # rover: a differential drive's URDF file, which gives its size and its simulated body
    body: RoverBody | None = None  # replaces `urdf` in fleet folders, run folders and flight records


class Origin(Strict, frozen=True):
    """The geodetic position of the world frame's origin."""

    latitude_deg: Annotated[float, Meta(ge=-90.0, le=90.0)]  # latitude of the point [0, 0]; north is positive
    longitude_deg: Annotated[float, Meta(ge=-180.0, le=180.0)]  # its longitude; east is positive
    altitude_m: Annotated[float, Meta(ge=-1000.0, le=10000.0)] = 0.0  # ground elevation above mean sea level
