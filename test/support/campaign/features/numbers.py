"""Distributed estimates and choices. The inputs are constant, so the robots must agree once the faults have ended."""

from campaign.draft import between
from campaign.feature import feature


def _has_law(law):
    return lambda case: any(quantity.law == law for quantity in case.scenario.quantities)


def _has_choice(kind):
    return lambda case: any(choice.kind == kind for choice in case.scenario.choices)


def _quantity(draft, rng, name, **keys):
    values = {robot: between(rng, 0, 10) for robot in draft.names}
    draft.append("quantities", name=name, source="values", values=values, **keys)


@feature(_has_law("mean"))
def estimates(draft, rng):
    _quantity(draft, rng, "mean", law="mean")
    _quantity(draft, rng, "extreme", law=rng.choice(["maximum", "minimum"]))
    draft.set("expect", mean_within={"mean": 0.1}, agreed_within={"extreme": 0.001})


@feature(lambda case: case.scenario.lies, robots=3)
def liar(draft, rng):
    _quantity(draft, rng, "resilient", law="resilient", liars=1)
    lie = rng.choice([{"kind": "constant"}, {"kind": "ramp", "rate_per_s": [-3]}])
    draft.append("lies", robot=rng.choice(draft.names), quantity="resilient", value=[40], **lie)
    draft.set("expect", honest_range=["resilient"])


@feature(_has_choice("policy"))
def common_speed(draft, rng):
    interests = {name: {"hurry": between(rng, 0.02, 0.5), "payload": between(rng, 0, 1.5)} for name in draft.names}
    fairness = rng.choice(["weighted", "max-min"])
    draft.append("choices", name="cruise", kind="policy", fairness=fairness, interests=interests)
    draft.set("expect", chosen_within={"cruise": 0.01})


@feature(_has_choice("power"))
def shared_power(draft, rng):
    """The charger reaches the whole site, and cannot supply all robots."""
    if "battery" not in draft.world:
        start = {name: between(rng, 0.3, 0.7) for name in draft.names}
        draft.set("battery", capacity_j=20000, idle_w=2, motion_j_m=5, charge_w=25, start=start)
    reach = round(1.3 * draft.site.half_x, 1)
    draft.append("choices", name="charge", kind="power", limit_w=rng.randint(5, 20), reach_m=reach)
    draft.set("expect", overloaded=False)
