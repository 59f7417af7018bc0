"""The vehicles section of a world file, and the geodetic origin."""

from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario.basics import NotNegative, Positive, Strict

Kind = Literal["multirotor", "rover"]
FASTEST = 50.0  # m/s
ErrorBound = Annotated[float, Meta(ge=0.0, le=50.0)]  # m


class Vehicle(Strict, frozen=True):
    """A vehicle model. Omitted fields come from the preset `like`, or from a cautious preset of its kind."""

    kind: Kind
    like: str | None = None  # name of a preset
    radius_m: Annotated[float, Meta(ge=0.01, le=10.0)] | None = None  # of a sphere that contains the body
    speed_m_s: Annotated[float, Meta(gt=0.0, le=FASTEST)] | None = None  # highest speed limit, and the default
    lag_s: Annotated[float, Meta(ge=0.0, le=5.0)] | None = None  # the stopping distance from speed v is
    braking_m_s2: Annotated[float, Meta(ge=0.1, le=1000.0)] | None = None  # lag_s v + v^2 / (2 braking_m_s2)
    silence_s: Annotated[float, Meta(ge=0.0, le=5.0)] | None = None  # command timeout
    tracking_m: Annotated[float, Meta(ge=0.01, le=10.0)] | None = None  # tracking error bound
    lookahead_m: NotNegative | None = None  # rover: from its centre to the point that tracks the setpoint
    yaw_rate_rad_s: Positive | None = None  # maximum
    height_m: NotNegative | None = None  # of its centre, at rest on the ground
    localisation_m: tuple[ErrorBound, ErrorBound] | None = None  # bound on the position error: horizontal, vertical
    creep_tracking_m: Annotated[float, Meta(ge=0.01, le=10.0)] | None = None  # rover: tracking_m at a quarter speed


class Origin(Strict, frozen=True):
    """The geodetic position of the world frame's origin."""

    latitude_deg: Annotated[float, Meta(ge=-90.0, le=90.0)]
    longitude_deg: Annotated[float, Meta(ge=-180.0, le=180.0)]
    altitude_m: Annotated[float, Meta(ge=-1000.0, le=10000.0)] = 0.0  # of the ground there, above mean sea level
