"""World-file validation of choices: required fields, convexity of every robot's cost, and joint feasibility."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.optimization.checks import OptimizationError
from swarm_consensus.optimization.negotiator import offers_in
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.fields import (
    label_problems,
    name_problems,
    point_problems,
    size_problems,
    unknown_problems,
)
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.roster import names_of, robot_names
from swarm_consensus.systems.choices.choices import MOST, room_for
from swarm_consensus.systems.choices.configuration import MAPPING, basis_of, bumps_in, cruise_of, interest_of
from swarm_consensus.systems.choices.power import NEAR, RENEW
from swarm_consensus.systems.choices.schema import READERS, Choice, unused_defaults

_MANY = 4  # with this many times the allowed number of basis functions in bumps, the basis is not even computed


def count_problems(scenario: Scenario) -> Iterator[str]:
    """Report more choices than a frame carries."""
    return size_problems("choices", len(scenario.choices), MOST, "entries", ": no more fit into a frame")


def problems(scenario: Scenario) -> Iterator[str]:
    """Check the choices and all references to them."""
    seen = {quantity.name: f"quantities[{index}]" for index, quantity in enumerate(scenario.quantities)}
    for index, choice in enumerate(scenario.choices):
        path = f"choices[{index}]"
        yield from name_problems(f"{path}.name", choice.name, seen)
        yield from _field_problems(path, choice)
        yield from _PROBLEMS[choice.kind](path, choice, scenario)
    yield from _reference_problems(scenario)


def _field_problems(path: str, choice: Choice) -> Iterator[str]:
    """Check for fields that this kind of choice does not use."""
    for field, default in unused_defaults(choice.kind).items():
        if getattr(choice, field) != default:
            readers = " or ".join(READERS[field])
            yield f"{path}.{field} is given, but kind is {choice.kind}; it applies only to {readers}"


def _policy_problems(path: str, choice: Choice, scenario: Scenario) -> Iterator[str]:
    names = robot_names(scenario)
    yield from label_problems(f"{path}.interests", choice.interests, names)
    low, high = choice.limits_m_s
    if not 0.0 < low <= high:
        yield f"{path}.limits_m_s is [{low:g}, {high:g}], must be two numbers above 0, the second not below the first"
        return
    reported = set()
    for entry in scenario.robots:
        speed = model_of(scenario, entry.vehicle).speed if entry.speed_m_s is None else entry.speed_m_s
        for name in names_of(entry):
            interest = interest_of(choice, name)
            if speed < low:
                yield (
                    f"{path}.limits_m_s begins at {low:g}, must be at most {speed:g}, the speed limit of "
                    f"'{name}': no speed is feasible for all robots"
                )
                return
            problems = [] if interest.weight > 0.0 else [f"weight is {interest.weight:g}, must be above 0"]
            try:
                cruise_of(choice, name, speed)
            except OptimizationError as error:
                problems.append(str(error))
            for problem in problems:
                if (problem, interest) not in reported:
                    reported.add((problem, interest))
                    yield f"{path}.interests of '{name}': {problem}"


def _map_problems(path: str, choice: Choice, scenario: Scenario) -> Iterator[str]:
    for field, what in (
        ("field", "it defines the field to be measured"),
        ("bump_m", "it sets the width of the basis functions"),
    ):
        if getattr(choice, field) is None:
            yield f"{path}.{field} is missing: kind is map, and {what}"
    for number, peak in enumerate(choice.field.peaks if choice.field else ()):
        yield from point_problems(f"{path}.field.peaks[{number}].at_m", peak.at_m)
    if choice.bump_m is None:
        return
    most = _max_basis_size(len(scenario.choices))
    bumps = bumps_in(choice, scenario.bounds_m)
    # the basis is smaller than the number of bumps, but slow to compute for very many
    functions = bumps if bumps > _MANY * most else basis_of(choice, scenario.bounds_m).size
    if functions > most:
        yield (
            f"{path}.bump_m is {choice.bump_m:g}, which gives {functions} basis functions within bounds_m, must "
            f"give at most {most}: no more fit into a frame"
        )


def _power_problems(path: str, choice: Choice, scenario: Scenario) -> Iterator[str]:
    if choice.limit_w is None:
        yield f"{path}.limit_w is missing: kind is power, and it sets the charger's maximum output"
    if scenario.battery is None:
        yield f"{path}.kind is power, but there is no battery to charge"
    if not choice.saturation_1_w > 0.0:
        given = f"{path}.saturation_1_w is {choice.saturation_1_w:g}"
        yield f"{given}, must be above 0: the gain is not strictly concave"
    if choice.reach_m <= NEAR:
        yield (
            f"{path}.reach_m is {choice.reach_m:g}, must be above {NEAR:g}: a robot draws power only when it "
            f"is {NEAR:g} m inside this radius"
        )
    ticks = choice.loan_s * scenario.control.rate_hz
    if ticks < 3 * RENEW:
        least = 3 * RENEW / scenario.control.rate_hz
        yield f"{path}.loan_s is {choice.loan_s:g}, must be at least {least:g}: loans are renewed every {RENEW} ticks"
    yield from label_problems(f"{path}.urgency", choice.urgency, robot_names(scenario))


_PROBLEMS = {"policy": _policy_problems, "map": _map_problems, "power": _power_problems}


def _max_basis_size(count: int) -> int:
    """Return the largest basis of a map that fits into a frame shared by `count` choices."""
    budget = room_for(count)
    return max(size for size in range(1, budget) if offers_in(budget, size, MAPPING) >= 1)


def _reference_problems(scenario: Scenario) -> Iterator[str]:
    """Check that the mission and the expectations name choices of the right kind."""
    mission, expect = scenario.mission, scenario.expect
    policies = [choice.name for choice in scenario.choices if choice.kind == "policy"]
    maps = [choice.name for choice in scenario.choices if choice.kind == "map"]
    if mission.agreed_speed is not None:
        yield from unknown_problems("mission.agreed_speed has", mission.agreed_speed, policies, "policy")
    if mission.behaviour == "seek" and mission.agreed_goal is not None:
        yield from unknown_problems("mission.agreed_goal has", mission.agreed_goal, maps, "map")
    powers = [choice.name for choice in scenario.choices if choice.kind == "power"]
    if len(powers) > 1:
        yield f"choices has {len(powers)} of kind power, must have at most 1: there is one charger"
    if expect.overloaded is not None and not powers:
        yield "expect.overloaded is given, but there is no choice of kind power"
    for name in expect.chosen_within:
        yield from unknown_problems("expect.chosen_within has", name, [*policies, *maps, *powers], "choice")
    for name in expect.mapped_within:
        yield from unknown_problems("expect.mapped_within has", name, maps, "map")
    if expect.flown_within_m_s is not None and mission.agreed_speed is None:
        yield (
            "expect.flown_within_m_s is given, but mission.agreed_speed is missing: there is no agreed speed to "
            "compare with"
        )
    if expect.chosen_after_s is not None and not expect.chosen_within and expect.flown_within_m_s is None:
        yield "expect.chosen_after_s is given, but expect.chosen_within is missing"
    if expect.chosen_after_s is not None and expect.chosen_after_s > scenario.duration_s:
        yield f"expect.chosen_after_s is {expect.chosen_after_s:g}, must be at most duration_s, {scenario.duration_s:g}"
