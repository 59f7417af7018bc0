"""World-file validation of ``agreement.computers``: their names, their faults, and what cannot work beside them."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.robot.admission.notices import FLEET
from swarm_consensus.scenario import Fault, Scenario
from swarm_consensus.scenario.checks.robots import namespace_problems
from swarm_consensus.scenario.identities import devices_of
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.roster import MOST_ROBOTS, group_of, is_located, robot_names
from swarm_consensus.systems.shared_log.schema import Agreement

_GIVEN = "agreement.computers is given, but"
_BASE = "describe the computer as a standing robot instead (mission.base, agreement.voters)"
_OF_A_BODY = ("removed_s", "placed_s", "position_m", "heading_rad", "new_battery")


def computer_problems(scenario: Scenario, agreement: Agreement) -> Iterator[str]:
    if agreement.computers:
        yield from _name_problems(scenario, agreement.computers)
        yield from _fault_problems(scenario, agreement.computers)
        yield from _feature_problems(scenario)


def _name_problems(scenario: Scenario, computers: list[str]) -> Iterator[str]:
    robots = robot_names(scenario)
    taken = {FLEET: "the fleet key"} | dict.fromkeys(devices_of(scenario), "a device's key")
    taken |= dict.fromkeys(filter(None, map(group_of, robots)), "a group") | dict.fromkeys(robots, "a robot")
    taken |= {operator.name: "an operator" for operator in scenario.operators}
    for index, name in enumerate(computers):
        path = f"agreement.computers[{index}]"
        yield from namespace_problems(path, name)
        if name in taken:
            yield f"{path} is {name!r}, which is the name of {taken[name]}; rename one of them"
        elif group_of(name) in filter(None, map(group_of, robots)):
            yield f"{path} is {name!r}, which would belong to the group of robots {group_of(name)!r}; rename it"
        taken[name] = "another computer"
    if len(robots) <= MOST_ROBOTS < len(robots) + len(computers):
        yield f"{_GIVEN} with {len(robots)} robots the roster exceeds {MOST_ROBOTS} members; remove some"


def _fault_problems(scenario: Scenario, computers: list[str]) -> Iterator[str]:
    for index, fault in enumerate(scenario.faults):
        for key in _OF_A_BODY if fault.robot in computers else ():
            if getattr(fault, key) is not getattr(Fault(fault.robot), key):
                yield f"faults[{index}].{key} is given, but {fault.robot!r} is a computer, which has no body; remove it"


def _feature_problems(scenario: Scenario) -> Iterator[str]:
    if not scenario.radio.access_points_m:
        yield f"{_GIVEN} radio.access_points_m is missing, and only those reach a computer; add them, or {_BASE}"
    if scenario.squads is not None:
        yield f"{_GIVEN} needs one log for all robots; remove it or squads"
    if scenario.control.apart_s:
        why = "robots plan their excursions by the positions of the quorum"
        yield f"{_GIVEN} with control.apart_s {why}; use control.separation: scanner, or {_BASE}"
    for index, entry in enumerate(scenario.robots):
        if model_of(scenario, entry.vehicle).dims == 3:
            why = "which decides when to return and land by the positions of its quorum"
            yield f"{_GIVEN} robots[{index}] is a drone, {why}; {_BASE}"
            return
        if entry.added and is_located(entry):
            why = "a simulation cannot add a robot to a fleet with computers, although 'swarm fleet add' can"
            yield f"{_GIVEN} robots[{index}] is added with a simulated start: {why}; remove one of the two"
            return
