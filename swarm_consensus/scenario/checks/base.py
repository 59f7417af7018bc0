"""Checks of the base robot: it has no goal, and the other robots can stay connected to it."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence

import shapely

from swarm_consensus.motion.behaviours import SHIPPED
from swarm_consensus.scenario import Mission, Point, Scenario
from swarm_consensus.scenario.checks.paths import start_of
from swarm_consensus.scenario.checks.vehicles import rounded_up
from swarm_consensus.scenario.models import model_of, models_of
from swarm_consensus.scenario.placement import link_length
from swarm_consensus.scenario.roster import members, names_of, robot_names

NEAR = 0.5  # m; no behaviour needs a robot nearer to its target than this


def role_problems(mission: Mission, names: Sequence[str]) -> Iterator[str]:
    """Report roles of the base that need a moving robot."""
    base = mission.base
    if base not in names:
        return
    if mission.leader == base:
        yield f"mission.leader is {base!r}, which is the stationary base; name another robot"
    for field in ("goals_m", "routes_m"):
        if base in getattr(mission, field):
            yield f"mission.{field}.{base} is given, but {base!r} is the stationary base; remove it"
    if mission.informed and all(members(label, names) == [base] for label in mission.informed):
        yield f"mission.informed names only {base!r}, which is the stationary base; name a robot that moves"


def chain_problems(scenario: Scenario) -> Iterator[str]:
    r"""Report targets that are farther from the base than a chain of all other robots reaches.

    The maintained network is connected, so :math:`k` robots reach at most :math:`k \ell` from the base, where
    :math:`\ell` is the longest link. Walls, and other robots' goals, only shorten that.
    """
    mission, names = scenario.mission, robot_names(scenario)
    base, movers = mission.base, len(names) - 1
    if base not in names or not movers or not scenario.control.redundancy or mission.behaviour not in SHIPPED:
        return
    entry = next(each for each in scenario.robots if base in names_of(each))
    start, kinds, base_error = start_of(entry), models_of(scenario), model_of(scenario, entry.vehicle).reach
    if start.is_empty:
        return
    link = max(link_length(scenario, one, other) for one in kinds for other in kinds)
    near = max(NEAR, scenario.expect.arrived_within_m or 0.0) + max(kind.reach for kind in kinds)
    for path, place in _targets(mission):
        line = shapely.shortest_line(start, shapely.Point(place[:2]))
        if line.length <= movers * link + base_error + near:
            continue
        # the suggested values lie on the safe side of the bound
        x, y = line.interpolate(max(movers * link - base_error, 0.0)).coords[0]
        needed = line.length + base_error
        yield (
            f"{path} is [{place[0]:g}, {place[1]:g}], {line.length:.2f} m from the base, {base!r}, but "
            f"{_chain(movers)} of at most {link:.2f} m reaches only {movers * link:.2f} m; move it to "
            f"[{x:.1f}, {y:.1f}], use {math.ceil(needed / link)} robots besides the base, or set radio.range_m "
            f"to {rounded_up(scenario.radio.range_m + needed / movers - link):g}"
        )


def _chain(movers: int) -> str:
    return "a link" if movers == 1 else f"a chain of {movers} links"


def _targets(mission: Mission) -> Iterator[tuple[str, Point]]:
    """Yield the mission's targets with their paths in the file. A formation's centre need not be reached."""
    if mission.goal_m is not None and not mission.slots_m:
        yield "mission.goal_m", mission.goal_m
    elif mission.goal_m is not None:
        x, y, *_ = mission.goal_m
        places = ([x + slot[0], y + slot[1]] for slot in mission.slots_m)
        yield from ((f"mission.goal_m + slots_m[{index}]", place) for index, place in enumerate(places))
    for name, goal in mission.goals_m.items():
        yield f"mission.goals_m.{name}", goal
    for name, route in mission.routes_m.items():
        yield from ((f"mission.routes_m.{name}[{index}]", place) for index, place in enumerate(route))
    yield from ((f"mission.points_m[{index}]", point) for index, point in enumerate(mission.points_m))
