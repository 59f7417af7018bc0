"""World-file validation of Byzantine decisions: fault tolerance, required fields, and expectations."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

import shapely

from swarm_consensus.agreement.quorum import max_byzantine_faults
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.fields import label_problems, name_problems, size_problems
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.systems.decisions.configuration import liars_of, members_of, named
from swarm_consensus.systems.decisions.schema import DecisionSpec

MOST = 10  # members: messages grow as n^2, and 10 tolerate three Byzantine faults


def count_problems(scenario: Scenario) -> Iterator[str]:
    """Report more members than could name `MOST` robots, each by its name and by its group."""
    for index, decision in enumerate(scenario.decisions):
        if len(set(decision.members)) > 2 * MOST:
            repair = "; other robots learn the result without voting"
            yield from size_problems(f"decisions[{index}].members", len(decision.members), MOST, "entries", repair)


def problems(scenario: Scenario) -> Iterator[str]:
    names, expect = robot_names(scenario), scenario.expect
    seen: dict[str, int] = {}
    for index, decision in enumerate(scenario.decisions):
        path = f"decisions[{index}]"
        yield from name_problems(f"{path}.name", decision.name)
        for field, value in (("name", decision.name), ("about", decision.about)):
            if seen.setdefault(f"{field} {value}", index) != index:
                yield (
                    f"{path}.{field} is {value!r}, which decisions[{seen[f'{field} {value}']}] already uses; it "
                    "must be unique"
                )
        problems = [*_label_problems(path, decision, names)]
        yield from problems or _member_problems(path, decision, names)
        yield from _field_problems(path, decision, scenario)
    if scenario.decisions and scenario.security is None:
        yield "decisions is given, but security is missing: votes are signed, so add security: {seal: identity}"
    subjects = {decision.about for decision in scenario.decisions}
    if expect.decided_alike is not None and not subjects:
        yield "expect.decided_alike is given, but decisions is missing: there is nothing to decide"
    if expect.met_within_m is not None and "meeting_point" not in subjects:
        yield "expect.met_within_m is given, but no entry of decisions is about a meeting_point"


def _label_problems(path: str, decision: DecisionSpec, names: Sequence[str]) -> Iterator[str]:
    for field in ("members", "abort", "captured"):
        yield from label_problems(f"{path}.{field}", getattr(decision, field), names)


def _member_problems(path: str, decision: DecisionSpec, names: Sequence[str]) -> Iterator[str]:
    """Check the members and n >= 3f + 1, without which honest robots may disagree."""
    members = members_of(decision, names)
    count, tolerated = len(members), max_byzantine_faults(len(members))
    if count > MOST:
        yield (
            f"{path}.members names {count} robots, must be at most {MOST}; other robots learn the result without voting"
        )
    for field in ("abort", "captured"):
        for name in named(getattr(decision, field), names):
            if name not in members:
                yield (
                    f"{path}.{field} has '{name}', which is not a member and has no vote; remove it or add it to "
                    "members"
                )
    if decision.liars is not None and decision.liars > tolerated:
        yield (
            f"{path}.liars is {decision.liars}, but {count} members tolerate f = {tolerated} Byzantine faults, "
            f"not {decision.liars} (n >= 3f + 1)"
        )
        return
    captured, configured = len(named(decision.captured, names)), liars_of(decision, names)
    if captured > configured and not decision.unsafe:
        why = f"they tolerate {tolerated} (n >= 3f + 1)" if configured == tolerated else f"liars is {configured}"
        yield (
            f"{path}.captured names {captured} of {count} members, which is too many Byzantine faults; "
            f"{why}; unsafe: true runs it anyway, without a guarantee"
        )
    if captured <= configured and decision.unsafe:
        yield (
            f"{path}.unsafe is given, but no more robots are captured than the {configured} that are tolerated; "
            "remove it"
        )


def _field_problems(path: str, decision: DecisionSpec, scenario: Scenario) -> Iterator[str]:
    """Check for missing and unused fields."""
    if decision.about == "mission":
        if decision.lures_m:
            yield (
                f"{path}.lures_m is given, but the decision is about the mission, where the values are commit "
                "and abort; remove it"
            )
        return
    if decision.abort:
        yield f"{path}.abort is given, but the decision is about a meeting_point; remove it"
    mission = scenario.mission
    if mission.behaviour != "rendezvous" or mission.goal_m is not None or mission.agreed_goal is not None:
        yield (
            f"{path}.about is meeting_point, so mission must be rendezvous without goal_m and agreed_goal: the "
            "decision sets the goal"
        )
    if not decision.captured:
        if decision.lures_m:
            yield f"{path}.lures_m is given, but captured is empty: only captured robots propose these points"
        return
    if len(decision.lures_m) != 2 or decision.lures_m[0] == decision.lures_m[1]:
        yield (
            f"{path}.lures_m has {len(decision.lures_m)} points, must have two different ones: captured robots "
            "send one to each half of the members"
        )
    corners = fence_corners(scenario.bounds_m)
    for number, point in enumerate(decision.lures_m):
        if len(point) != 2:
            yield f"{path}.lures_m[{number}] has {len(point)} numbers, must be [x, y]"
        elif not shapely.Polygon(corners).contains(shapely.Point(point)):
            yield f"{path}.lures_m[{number}] is {point}, outside the geofence: no honest robot would vote for it"


def notes(scenario: Scenario) -> Iterator[str]:
    """Yield a warning for each decision that has more compromised members than it tolerates."""
    names = robot_names(scenario)
    for decision in scenario.decisions:
        captured, members = len(named(decision.captured, names)), len(members_of(decision, names))
        tolerated = liars_of(decision, names)
        if decision.unsafe:
            yield (
                f"decision '{decision.name}' is unsafe: {captured} of {members} members are captured, {tolerated} "
                "are tolerated; agreement of the honest robots was not guaranteed"
            )
