"""World-file validation of external inputs."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.robots import label_problems
from swarm_consensus.scenario.roster import is_listed, robot_names


def problems(scenario: Scenario) -> Iterator[str]:
    external, mission, names = scenario.external, scenario.mission, robot_names(scenario)
    for field, labels in (("robots", external.robots), ("takeover", external.takeover)):
        for label in labels:
            yield from label_problems(f"external.{field}", label, names)
        if mission.base in labels:
            yield f"external.{field} has {mission.base!r}, which is mission.base and never moves; remove it"
        if labels and mission.behaviour == "external":
            yield f"external.{field} is given, but mission.behaviour is external for all robots; remove one of them"
    if not (external.robots or external.takeover or mission.behaviour == "external"):
        yield "external.robots is missing: name robots here or in external.takeover, or set mission.behaviour: external"
    for name in names:
        if is_listed(name, external.robots) and name in external.takeover:
            yield f"external.takeover has {name!r}, which is in external.robots and has no mission; remove it from one"
    if external.unsigned_goals and not scenario.operators:
        yield "external.unsigned_goals is given, but there are no operators, so goals need no signature; remove it"


def notes(scenario: Scenario) -> Iterator[str]:
    if scenario.operators:
        yield (
            "external inputs are not signed: any program in a robot's ROS graph can drive that robot while no order "
            "overrules it (docs/how-to/external.md)"
        )


PROBLEMS = (problems,)
