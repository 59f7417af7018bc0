"""Checks of the mission: its behaviour exists, gets the fields that it needs, and no field that it ignores."""

from __future__ import annotations

import itertools
import math
from collections.abc import Iterator

import msgspec

from swarm_consensus.errors import nearest
from swarm_consensus.motion.behaviours.loading import maker_of
from swarm_consensus.plugins import PluginError
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Mission, Scenario
from swarm_consensus.scenario.checks.base import role_problems
from swarm_consensus.scenario.checks.references import label_problems
from swarm_consensus.scenario.models import model_of, models_of, pace_of
from swarm_consensus.scenario.placement import link_length, room, separation
from swarm_consensus.scenario.roster import robot_names

READS = {  # fields that each behaviour reads; an unlisted behaviour accepts any
    "coverage": {"density", "sight_m"},
    "explore": {"sight_m"},
    "external": {"goal_m", "goals_m"},  # for the verdict and for policies; the robots do not go there by themselves
    "flocking": {"cruise_m_s", "goal_m", "spacing_m"},
    "follow": {"goal_m", "leader"},
    "formation": {"goal_m", "leader", "repeat", "routes_m", "shapes", "slots_m", "stay_s"},
    "go_to": {"goal_m", "goals_m", "informed", "repeat", "routes_m", "stay_s"},
    "patrol": {"points_m"},
    "rendezvous": {"agreed_goal", "goal_m"},
    "seek": {"agreed_goal", "goal_m", "spread_s"},
}
ANY = {"agreed_speed", "base"}  # fields that all behaviours read
NEEDS = {  # required fields, with their meaning
    "explore": {"base": "the stationary robot that the others stay connected to"},
    "follow": {"leader": "the robot that the others follow", "goal_m": "the leader's goal"},
    "formation": {"slots_m": "one offset from the formation's centre per robot"},
    "patrol": {"points_m": "the points that are visited in turn"},
    "seek": {
        "agreed_goal": "the name of the map whose peak the swarm seeks",
        "spread_s": "how long the swarm spreads out to measure first",
    },
}


def mission_problems(scenario: Scenario) -> Iterator[str]:
    """Report problems of the mission, other than the positions of its goals."""
    mission, names = scenario.mission, robot_names(scenario)
    try:
        maker_of(mission.behaviour)
    except PluginError as fault:
        yield f"mission.behaviour is {mission.behaviour!r}, {fault}"
        return
    yield from _field_problems(scenario)
    for label in mission.goals_m:
        yield from label_problems("mission.goals_m", label, names)
    for label in mission.informed:
        yield from label_problems("mission.informed", label, names)
    if mission.behaviour == "go_to" and mission.goal_m is None and not (mission.goals_m or mission.routes_m):
        yield "mission.goal_m is missing: go_to needs goal_m, or goals_m or routes_m for some robots"
    for field, name in (("leader", mission.leader), ("base", mission.base)):
        if name is not None and name not in names:
            yield f"mission.{field} is {name!r}, there is no such robot{nearest(name, names)}"
    yield from role_problems(mission, names)
    yield from _spacing_problems(scenario)
    yield from _cruise_problems(scenario)
    for index, peak in enumerate(mission.density):
        if len(peak.at_m) != 2:
            yield f"mission.density[{index}].at_m has {len(peak.at_m)} numbers, must be [x, y]"


def _field_problems(scenario: Scenario) -> Iterator[str]:
    """Report missing and unused fields."""
    mission = scenario.mission
    maps = mission.behaviour == "explore" and any(model.scanners for model in models_of(scenario))
    if maps and mission.sight_m is not None:
        yield f"mission.sight_m is {mission.sight_m:g}, but robots with a scanner explore within its range_m; remove it"
    fields = {field.name: field.default for field in msgspec.structs.fields(Mission) if field.name != "behaviour"}
    given = {name for name in fields if getattr(mission, name) not in (None, [], {}, False)}
    for name, meaning in NEEDS.get(mission.behaviour, {}).items():
        if name not in given and not maps:
            yield f"mission.{name} is missing: {mission.behaviour} needs it ({meaning})"
    for name in sorted(given - ANY - READS.get(mission.behaviour, given)):
        readers = " or ".join(sorted(reader for reader, read in READS.items() if name in read and reader != "external"))
        yield (
            f"mission.{name} is given, but {mission.behaviour} does not use it; remove it, or set behaviour to "
            f"{readers}"
        )


def _spacing_problems(scenario: Scenario) -> Iterator[str]:
    """A flock's spacing must lie between the minimum separation and the longest link."""
    spacing = scenario.mission.spacing_m
    if spacing is None:
        return
    kinds = sorted({entry.vehicle for entry in scenario.robots})
    for first, second in itertools.combinations_with_replacement(kinds, 2):
        one, other = model_of(scenario, first), model_of(scenario, second)
        least, longest = separation(one, other), link_length(scenario, one, other)
        if not least < spacing < longest:
            yield (
                f"mission.spacing_m is {spacing:g}, must be between the minimum separation, {least:.2f} m, and "
                f"the longest link, {longest:.2f} m, of a {first} and a {second}"
            )


def _cruise_problems(scenario: Scenario) -> Iterator[str]:
    """A flock is no faster than its slowest robot."""
    cruise = scenario.mission.cruise_m_s
    limit, slowest = min(
        ((pace_of(scenario, entry), entry.name or entry.group) for entry in scenario.robots),
        key=lambda each: each[0],
        default=(math.inf, None),
    )
    if cruise is not None and cruise > limit:
        least = f"must be at most {limit:g}, the speed limit of the slowest robot, '{slowest}'"
        yield f"mission.cruise_m_s is {cruise:g}, {least}"


def sight_problems(scenario: Scenario) -> Iterator[str]:
    """A robot that explores or covers an area must see into its corners while keeping clear of the walls."""
    sight = scenario.mission.sight_m
    if sight is None:
        return
    from swarm_consensus.motion.behaviours.common.survey import min_sensing_range  # noqa: PLC0415 - seldom needed

    clearance = max(map(room, models_of(scenario)), default=0.0)
    least = math.ceil(100.0 * min_sensing_range(fence_corners(scenario.bounds_m), clearance)) / 100.0
    if sight < least:
        yield (
            f"mission.sight_m is {sight:g}, must be at least {least:g}: robots stay {clearance:.2f} m from "
            "walls and must sense the corners from there"
        )
