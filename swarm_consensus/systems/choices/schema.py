"""The world-file section ``choices``."""

from typing import Any, Literal

from swarm_consensus.scenario import NotNegative, Number, Positive, Strict
from swarm_consensus.systems.estimates.schema import Field


class Interest(Strict, frozen=True):
    """A robot's cost per metre at the common speed v: hurry / v + range (1 + payload) v^2."""

    hurry: Number = 0.25  # cost of a second
    range: Number = 1.0  # cost of energy, per (m/s)^2
    payload: Number = 0.0  # payload relative to the robot's own mass
    weight: Number = 1.0  # factor of this robot's cost in the sum


class Choice(Strict, frozen=True):
    """A decision variable that minimises the sum of all robots' private costs."""

    name: str  # an identifier that no quantity has
    # a common speed; a field fitted to measurements that stay on the robots; shares of a charger's power
    kind: Literal["policy", "map", "power"]
    unit: str = ""  # label for display
    fairness: Literal["weighted", "max-min"] = "weighted"  # policy: minimise the sum of costs, or the largest
    limits_m_s: tuple[Number, Number] = (0.1, 1.0)  # policy: lowest and highest speed
    interests: dict[str, Interest] = {}  # policy: cost parameters by robot or group
    field: Field | None = None  # map: the true field
    noise_std: NotNegative = 0.0  # map: standard deviation of white Gaussian noise
    bump_m: Positive | None = None  # map: width and spacing of the Gaussian basis functions
    ridge: Positive = 0.01  # map: regularisation per robot, in measurements
    every_m: Positive = 0.25  # map: distance between a robot's measurements
    limit_w: Positive | None = None  # power: the charger's capacity
    charger_m: tuple[Number, Number] = (0.0, 0.0)  # power: the charger's position, [x, y]
    reach_m: Positive = 5.0  # power: distance within which a robot can draw power, above 0.25
    urgency: dict[str, NotNegative] = {}  # power: utility per W at zero charge, by robot or group; default: 1
    saturation_1_w: Number = 0.01  # power: the utility of p W is urgency (1 - charge) p - saturation p²
    ramp_w_s: Positive | None = None  # power: maximum rate of change of a robot's draw
    loan_s: Positive = 3.0  # power: how long a robot may use another's share without a renewal; at least 12 ticks

    uncompared = "unit interests field noise_std urgency"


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


def unused_defaults(kind: str) -> dict[str, Any]:
    """Return the fields that a kind of choice does not use, with their defaults."""
    usual = Choice("", "policy")
    return {field: getattr(usual, field) for field, readers in READERS.items() if kind not in readers}
