"""World-file sections for average consensus, Byzantine inputs and distributed optimisation."""

from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario.basics import NotNegative, Number, Positive, Strict
from swarm_consensus.scenario.mission import PeakSpec


class Field(Strict, frozen=True):
    """A scalar field that robots sense: a sum of Gaussians over the plane, in the quantity's unit."""

    base: Number = 0.0  # far from all peaks
    peaks: list[PeakSpec] = []  # their weight is in the quantity's unit


class Quantity(Strict, frozen=True):
    """A quantity that the swarm agrees on, and the consensus algorithm. Numbers are in its own unit."""

    name: str
    source: Literal["field", "altitude", "position", "values"]  # each robot's input
    law: Literal["average", "integral", "maximum", "mean", "minimum", "proportional", "resilient", "tracking"] = "mean"
    unit: str = ""  # for display
    field: Field | None = None  # source field: the field
    values: dict[str, Number] = {}  # source values: the input of each robot or group
    noise_std: NotNegative = 0.0  # field, altitude: standard deviation of white Gaussian noise
    biases: dict[str, Number] = {}  # field, altitude: sensor bias by robot or group
    liars: Annotated[int, Meta(ge=0, le=255)] | None = None  # resilient: F, Byzantine robots to tolerate
    among: Literal["all", "neighbours"] = "all"  # resilient: F counts in the swarm, or per neighbourhood
    proportional_1_s: Positive | None = None  # proportional, integral: k_p, 1/s
    integral_1_s2: Positive | None = None  # integral: k_i, 1/s^2
    leak_1_s: NotNegative | None = None  # proportional, integral, tracking: pull towards the robot's input, 1/s


class Lie(Strict, frozen=True):
    """A robot that sends false values of one quantity, and is otherwise correct."""

    robot: str
    quantity: str
    kind: Literal["constant", "ramp", "oscillating", "two_faced", "divider", "silent"]
    value: list[Number] = []  # the false value; ramp: its start; two_faced, oscillating: its mean
    rate_per_s: list[Number] = []  # ramp: slope
    amplitude: list[Number] = []  # oscillating, two_faced: largest distance from the value
    period_s: Positive | None = None  # oscillating
    other: list[Number] = []  # divider: the value sent to robots with an odd index


class Interest(Strict, frozen=True):
    """A robot's cost per metre at the common speed v: hurry / v + range (1 + payload) v^2."""

    hurry: Number = 0.25  # cost of a second
    range: Number = 1.0  # cost of energy, per (m/s)^2
    payload: Number = 0.0  # relative to its own mass
    weight: Number = 1.0  # of its cost in the sum


class Choice(Strict, frozen=True):
    """A decision variable that minimises the sum of all robots' private costs."""

    name: str
    # a common speed; a field fitted to measurements that stay on the robots; shares of a charger's power
    kind: Literal["policy", "map", "power"]
    unit: str = ""  # for display
    fairness: Literal["weighted", "max-min"] = "weighted"  # policy
    limits_m_s: tuple[Number, Number] = (0.1, 1.0)  # policy: lowest and highest speed
    interests: dict[str, Interest] = {}  # policy: by robot or group
    field: Field | None = None  # map: the true field
    noise_std: NotNegative = 0.0  # map: standard deviation of white Gaussian noise
    bump_m: Positive | None = None  # map: width and spacing of the Gaussian basis functions
    ridge: Positive = 0.01  # map: regularisation per robot, in measurements
    every_m: Positive = 0.25  # map: distance between a robot's measurements
    limit_w: Positive | None = None  # power: the charger's total
    charger_m: tuple[Number, Number] = (0.0, 0.0)  # power: the charger's position, [x, y]
    reach_m: Positive = 5.0  # power: range of the charger
    urgency: dict[str, NotNegative] = {}  # power: utility per W at zero charge, by robot or group; default 1
    saturation_1_w: Number = 0.01  # power: half the decrease of marginal utility per W
    ramp_w_s: Positive | None = None  # power: maximum rate of change
    loan_s: Positive = 3.0  # power: how long a robot may use a loaned share without a renewal


READERS = {  # the kinds that use each field; an unlisted field is used by all
    "fairness": ("policy",),
    "limits_m_s": ("policy",),
    "interests": ("policy",),
    "field": ("map",),
    "noise_std": ("map",),
    "bump_m": ("map",),
    "ridge": ("map",),
    "every_m": ("map",),
    "limit_w": ("power",),
    "charger_m": ("power",),
    "reach_m": ("power",),
    "urgency": ("power",),
    "saturation_1_w": ("power",),
    "ramp_w_s": ("power",),
    "loan_s": ("power",),
}
