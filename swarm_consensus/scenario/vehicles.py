"""The vehicles of a scenario: what safety is told of each kind."""

from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario.basics import NotNegative, Positive, Strict

Kind = Literal["multirotor", "rover"]
FASTEST = 50.0  # m/s
ErrorBound = Annotated[float, Meta(ge=0.0, le=50.0)]  # m


class Vehicle(Strict, frozen=True):
    """A vehicle as data; what is left out is as in the preset `like`, or else as in a cautious one of its kind."""

    kind: Kind
    like: str | None = None  # name of a preset
    radius_m: Annotated[float, Meta(ge=0.01, le=10.0)] | None = None  # of the ball about its centre that holds its body
    speed_m_s: Annotated[float, Meta(gt=0.0, le=FASTEST)] | None = None  # greatest speed limit, and the default
    lag_s: Annotated[float, Meta(ge=0.0, le=5.0)] | None = None  # told to stop at speed v it rests after
    braking_m_s2: Annotated[float, Meta(ge=0.1, le=1000.0)] | None = None  # lag_s v + v^2 / (2 braking_m_s2)
    silence_s: Annotated[float, Meta(ge=0.0, le=5.0)] | None = None  # for which it goes on as told last
    tracking_m: Annotated[float, Meta(ge=0.01, le=10.0)] | None = None  # by which its body may stray
    lookahead_m: Positive | None = None  # of a rover: from its centre to the point that it steers
    yaw_rate_rad_s: Positive | None = None  # greatest
    height_m: NotNegative | None = None  # of its centre, at rest on the ground
    localisation_m: tuple[ErrorBound, ErrorBound] | None = None  # bound on the position error: horizontal, vertical


class Origin(Strict, frozen=True):
    """Where the world's zero lies on the earth."""

    latitude_deg: Annotated[float, Meta(ge=-90.0, le=90.0)]
    longitude_deg: Annotated[float, Meta(ge=-180.0, le=180.0)]
    altitude_m: Annotated[float, Meta(ge=-1000.0, le=10000.0)] = 0.0  # of the ground there, above mean sea level
