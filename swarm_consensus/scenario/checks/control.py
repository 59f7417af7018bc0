"""Checks of ``control`` and ``radio``, and of the times of partitions, gusts and deadlines."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterator, Sequence

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.fields import (
    label_problems,
    late_problems,
    point_problems,
    unknown_problems,
    until_problems,
)
from swarm_consensus.scenario.checks.vehicles import rounded_up
from swarm_consensus.scenario.models import fastest, model_of
from swarm_consensus.scenario.partly import each_sure
from swarm_consensus.scenario.placement import link_length, separation
from swarm_consensus.scenario.roster import members, names_of, roster_names

PHYSICS_HZ = 240
_WORLD_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9_-]{0,63}")


def relation_problems(scenario: Scenario) -> Iterator[str]:
    if not _WORLD_NAME.fullmatch(scenario.name):
        yield (
            f"name is {scenario.name!r}, must be up to 64 letters, digits, _ and -, a letter or digit first: it is "
            "used in the names of run folders"
        )
    yield from each_sure(
        (_control_problems, _radio_problems, _partition_problems, _gust_problems, _expect_problems), scenario
    )


def _control_problems(scenario: Scenario) -> Iterator[str]:
    control = scenario.control
    period = 1.0 / control.rate_hz
    if PHYSICS_HZ % control.rate_hz:
        yield (
            f"control.rate_hz is {control.rate_hz}, must divide the physics rate of {PHYSICS_HZ} Hz, as 10, 20, "
            "30, 40 and 60 do"
        )
    if control.gain_1_s > control.rate_hz:
        yield f"control.gain_1_s is {control.gain_1_s:g}, must be at most rate_hz, which is {control.rate_hz}"
    if control.max_age_s >= control.lost_after_s:
        lost = f"lost_after_s, which is {control.lost_after_s:g}"
        yield f"control.max_age_s is {control.max_age_s:g}, must be below {lost}"
    if control.max_age_s <= period:
        yield f"control.max_age_s is {control.max_age_s:g}, must be above 1 / rate_hz, which is {period:g}"
    if scenario.duration_s < period:
        yield f"duration_s is {scenario.duration_s:g}, must be at least 1 / control.rate_hz, which is {period:g}"


def _radio_problems(scenario: Scenario) -> Iterator[str]:
    """Links must be maintainable: states arrive in time, and the minimum separation is within radio range."""
    radio, control = scenario.radio, scenario.control
    pairs = _vehicle_pairs(scenario)
    if pairs and radio.delay_s >= control.max_age_s:
        yield (
            f"radio.delay_s is {radio.delay_s:g}, must be below control.max_age_s, which is "
            f"{control.max_age_s:g}: a robot stops if a neighbour's state is older"
        )
    if control.margin_m >= radio.range_m:
        yield f"control.margin_m is {control.margin_m:g}, must be below radio.range_m, which is {radio.range_m:g}"
        return
    if pairs and control.redundancy:
        yield from _margin_problems(scenario)
    for name in sorted({name for pair in pairs for name in pair}):
        silence = model_of(scenario, name).silence
        if silence > control.max_age_s:
            yield (
                f"control.max_age_s is {control.max_age_s:g}, must be at least {silence:g}, the command "
                f"timeout of a {name}: if its node fails, it keeps its last command that long; or shorten the "
                "vehicle's timeout and its silence_s"
            )
    for first, second in pairs:
        one, other = model_of(scenario, first), model_of(scenario, second)
        reach = one.reach + other.reach + one.uncertainty + other.uncertainty
        longest = link_length(scenario, one, other)
        least = separation(one, other)
        if least >= longest:
            yield (
                f"radio.range_m is {radio.range_m:g}, must be at least "
                f"{rounded_up(least + control.margin_m + reach + 0.01):g}: the minimum separation of a {first} "
                f"and a {second}, {least:.2f} m, must be below the longest link, range_m - margin_m - tracking "
                f"error = {radio.range_m:g} - {control.margin_m:g} - {reach:.2f} = {longest:.2f} m"
            )


def _margin_problems(scenario: Scenario) -> Iterator[str]:
    """The margin must cover the distance travelled in half a tick, by which two clocks may differ."""
    control = scenario.control
    speed, name = max((speed, name) for name, speed in fastest(scenario).items())
    move = 0.5 * speed / control.rate_hz
    if control.margin_m < move:
        yield (
            f"control.margin_m is {control.margin_m:g}, must be at least {move:.3g}: the distance that a "
            f"{name} moves in half a tick, by which the clocks of two robots may differ"
        )


def _vehicle_pairs(scenario: Scenario) -> list[tuple[str, str]]:
    """Return the pairs of vehicle names that can meet."""
    kinds = sorted(entry.vehicle for entry in scenario.robots for _ in names_of(entry)[:2])
    return sorted(set(itertools.combinations(kinds, 2)))


def _partition_problems(scenario: Scenario) -> Iterator[str]:
    for index, partition in enumerate(scenario.radio.partitions):
        path = f"radio.partitions[{index}]"
        yield from until_problems(path, partition)
        yield from late_problems(f"{path}.from_s", partition.from_s, scenario.duration_s)
        if not partition.groups:
            yield f"{path}.groups is empty, must list at least one group of robots to cut off from the others"


def _gust_problems(scenario: Scenario) -> Iterator[str]:
    for index, gust in enumerate(scenario.gusts):
        path = f"gusts[{index}]"
        yield from until_problems(path, gust)
        yield from point_problems(f"{path}.push_m_s2", gust.push_m_s2, spatial=True)


def _expect_problems(scenario: Scenario) -> Iterator[str]:
    expect = scenario.expect
    if expect.by_s is not None and expect.by_s > scenario.duration_s:
        yield f"expect.by_s is {expect.by_s:g}, must be at most duration_s, which is {scenario.duration_s:g}"
    values = (expect.agreed_within, expect.apart_by, expect.mean_within)
    others = (expect.formation_error_m, expect.decided_alike, expect.met_within_m)
    timed = (expect.arrived_within_m, *others, *(bounds or None for bounds in values))
    if expect.by_s is not None and all(each is None for each in timed):
        yield (
            "expect.by_s is given, but no expectation uses this deadline; add one, such as "
            "expect.arrived_within_m, or remove it"
        )
    if expect.any_slots is not None and expect.formation_error_m is None:
        yield "expect.any_slots is given, but expect.formation_error_m is missing: add it, or remove any_slots"
    if expect.formation_error_m is not None and not scenario.mission.slots_m:
        yield "expect.formation_error_m is given, but mission.slots_m is missing: there is no formation to evaluate"


def reference_problems(scenario: Scenario) -> Iterator[str]:
    """Report names that are unknown or ambiguous."""
    names = roster_names(scenario)
    for index, fault in enumerate(scenario.faults):
        yield from unknown_problems(f"faults[{index}].robot is", fault.robot, names, "robot")
    for index, partition in enumerate(scenario.radio.partitions):
        yield from _group_problems(f"radio.partitions[{index}].groups", partition.groups, names)


def _group_problems(path: str, groups: Sequence[Sequence[str]], names: Sequence[str]) -> Iterator[str]:
    listed_in: dict[str, int] = {}  # group that each robot is in
    for number, labels in enumerate(groups):
        here = f"{path}[{number}]"
        if not labels:
            yield f"{here} is empty, must name at least one robot"
        for label in labels:
            yield from label_problems(here, [label], names)
            for name in members(label, names):
                if name in listed_in:
                    yield f"{here} has '{name}', which is already in {path}[{listed_in[name]}]; list each robot once"
                listed_in.setdefault(name, number)
