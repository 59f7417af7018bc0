"""World-file validation of operators, their scripted commands, and attackers."""

from __future__ import annotations

import re
from collections.abc import Iterator

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.fields import (
    label_problems,
    late_problems,
    point_problems,
    unknown_problems,
    until_problems,
)
from swarm_consensus.scenario.identities import devices_of
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.systems.operators.order_syntax import TO_SOME
from swarm_consensus.systems.operators.roles import CLOSE, DIRECT, FREE, REOPEN
from swarm_consensus.systems.operators.schema import CommandSpec
from swarm_consensus.systems.operators.scripted import size
from swarm_consensus.systems.shared_log.schema import Agreement

NEEDS_LOG = f"a fleet without a replicated log takes only {', '.join(DIRECT)}; add agreement: {{}} to its world file"
_NAME = re.compile(r"[A-Za-z][A-Za-z0-9_]{0,63}")


def problems(scenario: Scenario) -> Iterator[str]:
    yield from _command_problems(scenario)
    yield from _operator_problems(scenario)
    yield from _attacker_problems(scenario)
    yield from _device_problems(scenario)


_REQUIRED = {
    "goto": ("goal_m",),
    "route": ("points_m",),
    "altitude": ("z_m",),
    "behaviour": ("behaviour",),
    "formation": ("slots_m",),
    "fence": ("polygon_m",),
    "release": ("robot", "claim"),
    "grant": ("who", "role"),
    "revoke": ("who",),
    "task": ("task",),
    "cancel": ("task",),
    "redirect": ("task", "goal_m"),
    **dict.fromkeys((CLOSE, REOPEN), ("zone",)),
}  # required fields by order
_OPTIONAL = {"behaviour": ("robot",), "fence": ("altitude_m",), FREE: ("zone",)}  # optional fields
_ARGUMENTS = dict.fromkeys([field for fields in (*_REQUIRED.values(), *_OPTIONAL.values()) for field in fields])


def _command_problems(scenario: Scenario) -> Iterator[str]:
    operator_names = [operator.name for operator in scenario.operators]
    for field in ("dismissed_obeyed_s", "orders_agree", "fenced_within_s", "disarmed_within_s"):
        if getattr(scenario.expect, field) is not None and not scenario.operators:
            yield f"expect.{field} is given, but operators is missing: there are no orders to evaluate"
    for index, command in enumerate(scenario.commands):
        path = f"commands[{index}]"
        for field, name in (("operator", command.operator), ("who", command.who)):
            yield from unknown_problems(f"{path}.{field} is", name, operator_names, "operator")
        if scenario.agreement is None and command.order not in DIRECT:
            yield f"{path}.order is {command.order}, but {NEEDS_LOG}"
        if not command.heard_by:
            yield f"{path}.heard_by is empty, must name at least one robot"
        yield from label_problems(f"{path}.heard_by", command.heard_by, robot_names(scenario))
        yield from label_problems(f"{path}.to", command.to, robot_names(scenario))
        if command.order == FREE and not command.to:
            yield f"{path}.to is missing: free needs the robots that were taken out"
        if command.to and command.order not in (*TO_SOME, FREE) and command.behaviour != "tasks":
            yield (
                f"{path}.to is given, but {command.order} always applies to all robots; only {', '.join(TO_SOME)} "
                "can address individual robots"
            )
        yield from late_problems(f"{path}.at_s", command.at_s, scenario.duration_s)
        yield from until_problems(path, command, "at_s")
        yield from _argument_problems(path, command, scenario)


def _argument_problems(path: str, command: CommandSpec, scenario: Scenario) -> Iterator[str]:
    """Check for missing, unused and invalid arguments. An order that will be denied is valid."""
    needs, names = _REQUIRED.get(command.order, ()), robot_names(scenario)
    for field in _ARGUMENTS:
        given = getattr(command, field) not in (None, [])
        if field in needs and not given:
            yield f"{path}.{field} is missing: {command.order} needs it"
        elif given and field not in (*needs, *_OPTIONAL.get(command.order, ())):
            yield f"{path}.{field} is given, but {command.order} does not use it; remove it"
    points = [command.goal_m] if command.goal_m is not None else command.slots_m or command.points_m
    if any(len(point) not in (2, 3) for point in points):
        yield f"{path} has a point that is not [x, y] or [x, y, z]"
    if any(len(point) != 2 for point in command.polygon_m):
        yield f"{path}.polygon_m has a corner that is not [x, y]"
    yield from unknown_problems(f"{path}.robot is", command.robot, names, "robot")
    if command.zone is not None:
        yield from unknown_problems(f"{path}.zone is", command.zone, [each.name for each in scenario.zones], "zone")
    if command.task is not None:
        yield from unknown_problems(f"{path}.task is", command.task, [each.name for each in scenario.tasks], "task")
    most = (scenario.agreement or Agreement()).message_bytes
    if size(command, names) > most:
        yield f"{path} takes {size(command, names)} bytes of the log, must be at most agreement.message_bytes, {most}"


def _attacker_problems(scenario: Scenario) -> Iterator[str]:
    for index, attacker in enumerate(scenario.attackers):
        path = f"attackers[{index}]"
        yield from point_problems(f"{path}.position_m", attacker.position_m, spatial=True)
        if not attacker.does:
            yield f"{path}.does is empty, must name at least one of replay, garbage, alter, forge, done, grant"
        yield from until_problems(path, attacker)


def _device_problems(scenario: Scenario) -> Iterator[str]:
    """Check that no robot or operator has the name of a device's key."""
    devices = devices_of(scenario) if scenario.security is not None else []
    for kind, names in (("robot", robot_names(scenario)), ("operator", [each.name for each in scenario.operators])):
        for name in sorted(set(names).intersection(devices)):
            yield f"{kind}s has {name!r}, which is the name of a device's key; choose another name"


def _operator_problems(scenario: Scenario) -> Iterator[str]:
    if not scenario.operators:
        return
    if scenario.security is None:
        yield "operators is given, but security is missing: set the authentication, e.g. security: {seal: identity}"
    taken = dict.fromkeys(robot_names(scenario), "a robot")
    for index, operator in enumerate(scenario.operators):
        path = f"operators[{index}].name"
        if not _NAME.fullmatch(operator.name):
            yield f"{path} is {operator.name!r}, must be letters, digits and '_', at most 64, and begin with a letter"
        if operator.name in taken:
            yield f"{path} is {operator.name!r}, which is the name of {taken[operator.name]}"
        taken[operator.name] = f"operators[{index}]"
    if scenario.agreement is None and len(scenario.operators) > 1:
        yield (
            f"operators has {len(scenario.operators)} entries, but agreement is missing: a fleet without a replicated "
            "log has one administrator; add agreement: {}"
        )
    if all(operator.role != "administrator" or operator.expires_s is not None for operator in scenario.operators):
        yield (
            "operators has no administrator whose key never expires, so roles could become unchangeable; add one "
            "with role: administrator and no expires_s"
        )
