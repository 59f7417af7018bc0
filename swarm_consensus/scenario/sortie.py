"""The ``sortie`` section: the simulation starts on the ground, with autopilots, GNSS errors and vehicle faults."""

from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario.basics import NotNegative, Positive, Share, Strict
from swarm_consensus.scenario.vehicles import FASTEST, ErrorBound

FaultKind = Literal["low_battery", "gnss_glitch", "gnss_loss", "pilot_takeover", "driver_restart", "autopilot_restart"]
Offset = Annotated[float, Meta(ge=-1000.0, le=1000.0)]  # m
Speed = Annotated[float, Meta(ge=-FASTEST, le=FASTEST)]  # m/s


class SortieFault(Strict, frozen=True):
    """A fault of one drone's vehicle, autopilot or driver."""

    robot: str
    kind: FaultKind
    at_s: NotNegative
    until_s: Positive | None = None  # None: a restart takes 2 s, and other faults last to the end
    charge: Share | None = None  # low_battery: the level to which the charge drops; default 0.2
    failsafe: bool = False  # low_battery: the autopilot's battery failsafe triggers at once
    offset_m: tuple[Offset, Offset] | None = None  # gnss_glitch: east, north; default [5, 0]
    velocity_m_s: tuple[Speed, Speed, Speed] | None = None  # pilot_takeover: east, north, up; default: hover
    lands: bool = False  # pilot_takeover: the pilot lands at until_s (or at once) instead of returning control


class Sortie(Strict, frozen=True):
    """Conditions of a simulated flight from power-on to landing; ignored on hardware."""

    autopilot: Literal["ardupilot", "px4"] = "ardupilot"
    boot_s: NotNegative = 3.0  # from power-on to a position estimate
    gnss_error_m: tuple[ErrorBound, ErrorBound] = (0.0, 0.0)  # the horizontal error wanders between these magnitudes
    gnss_accuracy_m: ErrorBound | None = None  # RMS error that the receiver reports; None: from the error
    wander_s: Annotated[float, Meta(ge=5.0, le=100_000.0)] = 60.0  # time in which GNSS error and drift change fully
    barometer_drift_m: ErrorBound = 0.0  # largest change of the altitude error
    placement_error_m: ErrorBound = 0.0  # each drone stands within this radius of its position_m
    wind_m_s: tuple[Speed, Speed] = (0.0, 0.0)  # east, north; it carries a drone that has no position estimate
    flight_time_s: Positive = 1200.0  # with the motors on, from a full battery to an empty one
    faults: list[SortieFault] = []
