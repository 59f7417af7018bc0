"""Checks of the ``sortie`` section, and the warning for real drones that take off as soon as they are powered on."""

from __future__ import annotations

import math
from collections.abc import Iterator

from swarm_consensus.errors import nearest
from swarm_consensus.scenario import Scenario, SortieFault
from swarm_consensus.scenario.models import LEAST_SILENCE, has_autopilot, model_of, models_of
from swarm_consensus.scenario.roster import names_of

_HEADWAY = 1.0  # m/s, the least speed over the ground against the wind

_KIND_OF_FIELD = {
    "charge": "low_battery",
    "failsafe": "low_battery",
    "offset_m": "gnss_glitch",
    "velocity_m_s": "pilot_takeover",
    "lands": "pilot_takeover",
}


def sortie_problems(scenario: Scenario) -> Iterator[str]:
    """Yield the problems of the section, and of the expectations that concern it."""
    sortie, expect = scenario.sortie, scenario.expect
    if sortie is None and expect.unordered_arming is not None:
        yield "expect.unordered_arming is given, but no autopilot is simulated: add the section 'sortie: {}'"
    if all(model.dims == 2 for model in models_of(scenario)):
        if sortie is not None:
            yield "sortie is given, but no robot is a multirotor: remove the section"
        for field in ("landed", "home_within_m", "flights_at_least"):
            if getattr(expect, field) is not None:
                yield f"expect.{field} is given, but no robot is a multirotor: remove it"
    if sortie is None:
        return
    least, most = sortie.gnss_error_m
    if least > most:
        yield f"sortie.gnss_error_m is [{least:g}, {most:g}], the smaller magnitude must come first: swap them"
    if sortie.airspeed_m_s is not None and (wind := math.hypot(*sortie.wind_m_s)) > sortie.airspeed_m_s - _HEADWAY:
        yield (
            f"sortie.wind_m_s is {wind:.3g} m/s, must be at most {sortie.airspeed_m_s - _HEADWAY:g}, which is "
            f"{_HEADWAY:g} below sortie.airspeed_m_s: a drone could not fly home against it"
        )
    for index, fault in enumerate(sortie.faults):
        yield from _robot_problems(f"sortie.faults[{index}]", fault, scenario)
        yield from _field_problems(f"sortie.faults[{index}]", fault)


def _robot_problems(path: str, fault: SortieFault, scenario: Scenario) -> Iterator[str]:
    vehicles = {name: entry.vehicle for entry in scenario.robots for name in names_of(entry)}
    if fault.robot not in vehicles:
        yield f"{path}.robot is {fault.robot!r}, there is no such robot{nearest(fault.robot, list(vehicles))}"
    elif not has_autopilot(model_of(scenario, vehicles[fault.robot])):
        yield (
            f"{path}.robot is {fault.robot!r}, whose vehicle {vehicles[fault.robot]!r} has no simulated autopilot: "
            f"use a multirotor with lag_s and a silence_s of at least {LEAST_SILENCE:g}, such as copter_450"
        )


def _field_problems(path: str, fault: SortieFault) -> Iterator[str]:
    if fault.until_s is not None and fault.kind == "low_battery":
        yield f"{path}.until_s is {fault.until_s:g}, but a low battery does not recover: remove it"
    elif fault.until_s is not None and fault.until_s <= fault.at_s:
        yield f"{path}.until_s is {fault.until_s:g}, must be later than at_s, {fault.at_s:g}"
    for field, kind in _KIND_OF_FIELD.items():
        value = getattr(fault, field)
        if kind != fault.kind and value is not None and value is not False:
            yield f"{path}.{field} is given, but applies only to the kind {kind}, not to {fault.kind}: remove it"
