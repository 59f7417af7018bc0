"""The world-file sections ``quantities`` and ``lies``."""

from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario import NotNegative, Number, PeakSpec, Positive, Strict


class Field(Strict, frozen=True):
    """A scalar field that robots sense: a sum of Gaussians over the plane, in the quantity's unit."""

    base: Number = 0.0  # value far from all peaks
    peaks: list[PeakSpec] = []  # Gaussian peaks, with weights in the quantity's unit


class Quantity(Strict, frozen=True):
    """A quantity that the swarm agrees on, and the consensus algorithm. Numbers are in its own unit."""

    name: str  # an identifier
    source: Literal["field", "altitude", "position", "values"]  # where each robot gets its input
    # the consensus algorithm
    law: Literal["average", "integral", "maximum", "mean", "minimum", "proportional", "resilient", "tracking"] = "mean"
    unit: str = ""  # label for display
    field: Field | None = None  # the sensed field; required by the source `field`
    values: dict[str, Number] = {}  # each robot's or group's input; required by the source `values`
    noise_std: NotNegative = 0.0  # field, altitude: standard deviation of white Gaussian noise
    biases: dict[str, Number] = {}  # field, altitude: sensor bias by robot or group
    liars: Annotated[int, Meta(ge=0, le=255)] | None = None  # resilient: F, the Byzantine robots to tolerate
    among: Literal["all", "neighbours"] = "all"  # resilient: whether F counts in total or per neighbourhood
    proportional_1_s: Positive | None = None  # proportional, integral: gain k_p; default: 1
    integral_1_s2: Positive | None = None  # integral: gain k_i; default: 0.5
    leak_1_s: NotNegative | None = None  # proportional, integral, tracking: pull towards the own input; default: 0

    uncompared = "unit field values noise_std biases"


class Lie(Strict, frozen=True):
    """A robot that sends false values of one quantity, and is otherwise correct."""

    robot: str  # the Byzantine robot
    quantity: str  # the falsified quantity, whose `law` must not be `mean`
    kind: Literal["constant", "ramp", "oscillating", "two_faced", "divider", "silent"]  # the pattern of the lie
    value: list[Number] = []  # the false value, one number per component; for a varying lie, its start or centre
    rate_per_s: list[Number] = []  # ramp: growth per second
    amplitude: list[Number] = []  # oscillating, two_faced: largest distance from the value
    period_s: Positive | None = None  # oscillating: the period
    other: list[Number] = []  # divider: the value sent to robots with an odd index; the others get `value`
