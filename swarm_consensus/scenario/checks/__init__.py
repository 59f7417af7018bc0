"""Semantic validation of a scenario. Each problem is a sentence with the numbers that show it.

A sentence begins with the path of its field, as in ``robots[2].speed_m_s is 9, ...``. A scenario that passes starts
inside the invariant set of docs/specification/guarantees.md, so the guarantees hold from the first tick.
"""

from collections.abc import Callable, Iterator
from functools import partial
from itertools import filterfalse, islice

from swarm_consensus.scenario import Expect, Scenario
from swarm_consensus.scenario.checks import (
    control,
    fleet,
    laws,
    missions,
    robots,
    site,
    sizes,
    starts,
    vehicles,
)
from swarm_consensus.scenario.checks.paths import in_map_terms
from swarm_consensus.scenario.data_files import name_problems
from swarm_consensus.scenario.extensions import CheckRow, row_findings
from swarm_consensus.scenario.limits import PROBLEMS
from swarm_consensus.scenario.partly import path_of, sure, without
from swarm_consensus.scenario.systems import plugin_problems, system_problems


def end_problems(scenario: Scenario) -> Iterator[str]:
    """Report expected final positions that are infeasible."""
    if scenario.expect != Expect():
        from swarm_consensus.scenario.checks import arrivals  # noqa: PLC0415 - not needed on board

        yield from arrivals.arrival_problems(scenario)
        yield from arrivals.slot_problems(scenario)


def _row(row: CheckRow) -> Callable[[Scenario], Iterator[str]]:
    """Return the check of a row that an extension fills."""
    return partial(row_findings, row)


# The checks of each stage, and whether later stages must ignore the fields that a check refuses.
_STAGES: tuple[dict[Callable[[Scenario], Iterator[str]], bool], ...] = (
    {sizes.problems: True},
    {
        vehicles.vehicle_problems: True,
        site.shape_problems: True,
        _row(CheckRow.PLACE_FORMS): True,
        _row(CheckRow.ZONE_FORMS): True,
        _row(CheckRow.TERRAIN_GRID): True,
        _row(CheckRow.ACCESS_POINTS): True,
    },
    {
        robots.robot_problems: True,
        robots.limit_problems: False,
        robots.namesake_problems: False,
        control.relation_problems: True,
        fleet.fleet_problems: True,
        fleet.addition_problems: True,
        control.reference_problems: False,
        missions.mission_problems: False,
        name_problems: False,
        laws.law_problems: True,
        missions.formation_problems: True,
        _row(CheckRow.SORTIE): False,
        site.unmapped_problems: False,
        _row(CheckRow.SCANNER_MOUNTS): False,
        _row(CheckRow.TERRAIN_SITE): True,
        site.base_problems: True,
        site.scene_problems: False,
        _row(CheckRow.ZONE_RELATIONS): True,
        plugin_problems: True,
        partial(system_problems, method=lambda system: system.check): True,
    },
    {
        vehicles.stopping_problems: False,
        _row(CheckRow.TIME_APART): False,
        _row(CheckRow.SCANNER_SEPARATION): False,
        missions.goal_problems: True,
        _row(CheckRow.PLACE_SITES): True,
        starts.start_problems: False,
        _row(CheckRow.ZONE_OCCUPANTS): False,
        _row(CheckRow.STACKED_FLIGHT): False,
        missions.chain_problems: False,
        missions.sight_problems: False,
        partial(system_problems, method=lambda system: system.check_places): True,
    },
    {end_problems: True, partial(system_problems, method=lambda system: system.check_paths): True},
)

_FORM = 3  # stages that check sizes, forms and names; the others check positions


def check(scenario: Scenario) -> list[str]:
    """Return the problems of a scenario whose fields have valid types and bounds: at most one more than `PROBLEMS`.

    For a partly read scenario, these are the problems that exist whatever the broken fields should be. Each stage
    likewise ignores the fields that an earlier one refused: positions mean nothing in an invalid fence.
    """
    return staged(scenario)[0]


def staged(scenario: Scenario, is_excused: Callable[[str], bool] | None = None) -> tuple[list[str], Scenario]:
    """Return the problems as `check` does, and the part of the scenario that is well-formed, though maybe misplaced.

    An excused problem is left out. Its field stays valid, so that it hides no problem of a later stage.
    """
    problems: list[str] = []
    sound = formed = scenario
    for number, stage in enumerate(_STAGES):
        broken: list[str] = []
        for find, invalidates in stage.items():
            counted = sure(find, sound) if is_excused is None else filterfalse(is_excused, sure(find, sound))
            found = [*islice(counted, PROBLEMS + 1 - len(problems))]
            problems += [in_map_terms(scenario, problem) for problem in found]
            if len(problems) > PROBLEMS:
                return problems, without(formed, ["obstacles"])
            broken += found if invalidates else ()
        for problem in broken:
            sound = without(sound, path_of(problem))
        formed = sound if number < _FORM else formed
    return problems, formed
