"""Checks that a world can take the robots with ``added: true``, of which the others learn while they run."""

from __future__ import annotations

import math
from collections.abc import Iterator

from swarm_consensus.plugins import PluginError, guarded
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.roster import names_of
from swarm_consensus.scenario.systems import systems_of

_REPAIR = "list the robot without 'added', and restart all robots with that world file"


def addition_problems(scenario: Scenario) -> Iterator[str]:
    """Report why the robots that are running could not take in each entry with ``added: true``."""
    founders = [model_of(scenario, entry.vehicle) for entry in scenario.robots if not entry.added]
    for index, entry in enumerate(scenario.robots):
        if entry.added and founders:
            model = model_of(scenario, entry.vehicle)
            reasons = [*_roles(scenario, names_of(entry)), *_vehicles(scenario, founders, model), *_systems(scenario)]
            yield from [f"robots[{index}].added is true, but {reason}; {_REPAIR}" for reason in reasons]


def _roles(scenario: Scenario, names: list[str]) -> Iterator[str]:
    for field, name in (("leader", scenario.mission.leader), ("base", scenario.mission.base)):
        if name in names:
            yield f"the robot is mission.{field}, which the others must know from their start"


def _vehicles(scenario: Scenario, founders: list[VehicleModel], model: VehicleModel) -> Iterator[str]:
    if model.scanners and not any(each.scanners for each in founders):
        yield "it has the first scanner of the swarm, and the others keep no map"
    if scenario.radio.walls != "block":
        return
    if scenario.control.redundancy and all(each.scanners and each.dims == 2 for each in founders):
        yield "rovers that keep line of sight past unmapped walls (radio.walls: block) need a fixed roster"
    elif _error(model) > (widest := max(map(_error, founders))):
        yield (
            f"its tracking and position errors are {_error(model):.2f} m, and with radio.walls: block the others keep "
            f"a margin from walls for at most {widest:.2f} m"
        )


def _error(model: VehicleModel) -> float:
    """Return how far a vehicle may be from its setpoint, m."""
    return model.reach + math.hypot(*model.localisation[: model.dims - 1])


def _systems(scenario: Scenario) -> Iterator[str]:
    try:
        systems = systems_of(scenario)
    except PluginError:  # `system_problems` reports it
        return
    for system in systems:
        try:
            yield from guarded(f"system {system.name}", system.fixed_roster)(scenario)
        except PluginError as fault:
            yield str(fault)
