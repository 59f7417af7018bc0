"""World-file validation of lies: an existing quantity, the required fields, and the algorithm's fault model."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec

from swarm_consensus.errors import nearest
from swarm_consensus.scenario import Lie, Quantity, Scenario
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.systems.estimates.configuration import size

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
        if lie.robot not in names:
            yield f"{path}.robot is {lie.robot!r}, there is no such robot{nearest(lie.robot, names)}"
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
    known = [quantity.name for quantity in scenario.quantities]
    if name not in known:
        yield f"{path} has {name!r}, there is no such quantity{nearest(name, known)}"
