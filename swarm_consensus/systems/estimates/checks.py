"""World-file validation of quantities and of lies about them: required fields, stable gains and the fault model."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

import msgspec
from numpy import bool_
from numpy.typing import NDArray

from swarm_consensus.consensus.integral import objection
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.fields import (
    label_problems,
    name_problems,
    point_problems,
    size_problems,
    unknown_problems,
)
from swarm_consensus.scenario.roster import members, robot_names
from swarm_consensus.systems.estimates.configuration import EXTREMES, gains_of, size
from swarm_consensus.systems.estimates.quantities import MOST
from swarm_consensus.systems.estimates.schema import Lie, Quantity

if TYPE_CHECKING:
    from swarm_consensus.graph.robustness import Robustness

_READERS = {  # algorithms and sources that use each field; all use the fields that are not listed
    "field": ("field",),
    "values": ("values",),
    "noise_std": ("field", "altitude"),
    "biases": ("field", "altitude"),
    "liars": ("resilient",),
    "among": ("resilient",),
    "proportional_1_s": ("proportional", "integral"),
    "integral_1_s2": ("integral",),
    "leak_1_s": ("proportional", "integral", "tracking"),
}
SAME_TO_ALL = ("constant", "ramp", "oscillating", "silent")  # kinds that send all receivers the same value
_NEEDS = {
    "constant": ("value",),
    "ramp": ("value", "rate_per_s"),
    "oscillating": ("value", "amplitude", "period_s"),
    "two_faced": ("value", "amplitude"),
    "divider": ("value", "other"),
    "silent": (),
}


def lie_problems(scenario: Scenario) -> Iterator[str]:
    """Check the lies, and that no quantity has more Byzantine robots than it tolerates."""
    names = robot_names(scenario)
    quantities = {quantity.name: quantity for quantity in scenario.quantities}
    seen: dict[tuple[str, str], int] = {}
    for index, lie in enumerate(scenario.lies):
        path = f"lies[{index}]"
        yield from unknown_problems(f"{path}.robot is", lie.robot, names, "robot")
        yield from named_problems(f"{path}.quantity", lie.quantity, scenario)
        first = seen.setdefault((lie.robot, lie.quantity), index)
        if first != index:
            yield (
                f"{path} repeats robot '{lie.robot}' and quantity '{lie.quantity}' of lies[{first}]; remove one of them"
            )
        if lie.quantity in quantities:
            yield from _lie_problems(path, lie, quantities[lie.quantity])
    for index, quantity in enumerate(scenario.quantities):
        liars = [lie.robot for lie in scenario.lies if lie.quantity == quantity.name]
        if quantity.liars is not None and len(liars) > quantity.liars:
            yield (
                f"quantities[{index}].liars is {quantity.liars}, but {len(liars)} robots lie about "
                f"'{quantity.name}'; increase liars or remove entries of lies"
            )


def _lie_problems(path: str, lie: Lie, quantity: Quantity) -> Iterator[str]:
    needs, length = _NEEDS[lie.kind], size(quantity)
    for field in msgspec.structs.fields(Lie):
        if field.name in ("robot", "quantity", "kind"):
            continue
        given = getattr(lie, field.name)
        if field.name in needs and not given:
            yield f"{path}.{field.name} is missing: kind {lie.kind} needs it"
        elif field.name not in needs and given:
            yield f"{path}.{field.name} is given, but kind {lie.kind} does not use it; remove it"
        elif isinstance(given, list) and given and len(given) != length:
            yield (
                f"{path}.{field.name} has {len(given)} numbers, must have {length}, the dimension of '{quantity.name}'"
            )
    if quantity.law == "mean":
        yield (
            f"{path}.quantity is '{lie.quantity}', whose law is mean, which ignores the values that a lie changes; "
            "choose another law"
        )
    if quantity.law == "resilient" and quantity.among == "all" and lie.kind not in SAME_TO_ALL:
        yield (
            f"{path}.kind is {lie.kind}, which sends each robot a different value: the F-total model covers "
            f"only liars that broadcast one value; set among to neighbours for '{quantity.name}'"
        )


def named_problems(path: str, name: str, scenario: Scenario) -> Iterator[str]:
    """Check that a name refers to a quantity."""
    return unknown_problems(f"{path} has", name, [quantity.name for quantity in scenario.quantities], "quantity")


def count_problems(scenario: Scenario) -> Iterator[str]:
    """Report more quantities than a frame carries."""
    return size_problems("quantities", len(scenario.quantities), MOST, "entries", ": no more fit into a frame")


def problems(scenario: Scenario) -> Iterator[str]:
    """Check the quantities, except for the robustness of the initial network."""
    names = robot_names(scenario)
    seen: dict[str, str] = {}
    for index, quantity in enumerate(scenario.quantities):
        path = f"quantities[{index}]"
        yield from name_problems(f"{path}.name", quantity.name, seen)
        yield from _field_problems(path, quantity)
        yield from _label_problems(path, quantity, names)
        yield from _law_problems(path, quantity, scenario)
    goal = scenario.mission.agreed_goal
    if goal is not None and scenario.mission.behaviour != "seek":
        yield from named_problems("mission.agreed_goal", goal, scenario)
        if any(each.name == goal and each.source != "position" for each in scenario.quantities):
            yield f"mission.agreed_goal is {goal!r}, whose source must be position"
        if scenario.mission.goal_m is not None:
            yield "mission.agreed_goal and goal_m are both given; remove one of them"


def expect_problems(scenario: Scenario) -> Iterator[str]:
    expect = scenario.expect
    values = {"agreed_within": expect.agreed_within, "apart_by": expect.apart_by, "mean_within": expect.mean_within}
    for field, bounds in (*values.items(), ("honest_range", expect.honest_range)):
        for name in bounds:
            yield from named_problems(f"expect.{field}", name, scenario)
    for quantity in scenario.quantities:
        if quantity.name in expect.mean_within and quantity.law in EXTREMES:
            yield (
                f"expect.mean_within has {quantity.name!r}, whose law, {quantity.law}, does not compute a mean; "
                "use expect.agreed_within"
            )


def _field_problems(path: str, quantity: Quantity) -> Iterator[str]:
    """Check for missing and unused fields."""
    for field in msgspec.structs.fields(Quantity):
        readers = _READERS.get(field.name)
        default = {} if field.default is msgspec.NODEFAULT else field.default
        if readers and getattr(quantity, field.name) != default and not {quantity.law, quantity.source} & {*readers}:
            given = f"law is {quantity.law} and source is {quantity.source}"
            yield f"{path}.{field.name} is given, but {given}; it applies only to {' or '.join(readers)}"
    if quantity.source == "field" and quantity.field is None:
        yield f"{path}.field is missing: source is field, and it defines the field to be measured"
    for number, peak in enumerate(quantity.field.peaks if quantity.field else ()):
        yield from point_problems(f"{path}.field.peaks[{number}].at_m", peak.at_m)


def _label_problems(path: str, quantity: Quantity, names: Sequence[str]) -> Iterator[str]:
    for field, table in (("values", quantity.values), ("biases", quantity.biases)):
        yield from label_problems(f"{path}.{field}", table, names)
    if quantity.source == "values":
        known = {name for label in quantity.values for name in members(label, names)}
        missing = [name for name in names if name not in known]
        if missing:
            yield f"{path}.values has no value for '{missing[0]}', must have one for each robot or its group"


def _law_problems(path: str, quantity: Quantity, scenario: Scenario) -> Iterator[str]:
    rate = scenario.control.rate_hz
    if quantity.law == "resilient" and quantity.liars is None:
        yield f"{path}.liars is missing: law is resilient, and it sets the number of Byzantine robots to tolerate"
    if quantity.law == "tracking" and (quantity.leak_1_s or 0.0) >= rate:
        yield f"{path}.leak_1_s is {quantity.leak_1_s:g}, must be below control.rate_hz, which is {rate}"
    if quantity.law in ("proportional", "integral"):
        # the Laplacian of n robots has no eigenvalue above n, whatever the topology
        problem = objection(gains_of(quantity, rate), max(len(robot_names(scenario)), 1))
        if problem is not None:
            yield f"{path} is not stable on a fully connected network: {problem}"


def link_problems(scenario: Scenario, links: NDArray[bool_]) -> Iterator[str]:
    """Report the quantities for which the initial links, (n, n), are not robust enough.

    The result is exact up to 20 robots, and a lower bound beyond (`graph.robustness`). Robots that move apart later may
    lose this robustness.
    """
    resilient = [(index, q) for index, q in enumerate(scenario.quantities) if q.law == "resilient" and q.liars]
    if not resilient:
        return
    from swarm_consensus.graph.robustness import robustness  # noqa: PLC0415 - few worlds need it

    found = robustness(links.astype(float))
    for index, quantity in resilient:
        tolerated = found.liars if quantity.among == "all" else found.liars_per_neighbourhood
        if tolerated < (quantity.liars or 0):
            yield f"quantities[{index}].liars is {quantity.liars}: {_needed(quantity, found)}: it tolerates {tolerated}"


def _needed(quantity: Quantity, found: Robustness) -> str:
    """Describe the condition, and what is known of the graph."""
    most = quantity.liars or 0
    known = f"{found.r}-robust" if found.exact else f"proved to be {found.r}-robust only"
    if quantity.among == "neighbours":
        return f"that many per neighbourhood need a {2 * most + 1}-robust network; the initial one is {known}"
    r = min(most + 1, len(found.s))
    if r == most + 1:
        known = f"({r},{found.s[r - 1]})-robust"
        known = known if found.exact else f"proved to be {known} only"
    return f"that many in the swarm need a ({most + 1},{most + 1})-robust network; the initial one is {known}"
