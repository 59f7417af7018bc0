"""Checks of ``mission.relays``."""

from __future__ import annotations

import math
from collections.abc import Iterator

import numpy as np

from swarm_consensus.motion.planning.path_planner import GRAZE, planner_for
from swarm_consensus.safety.obstacles import blocking_walls, fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.fields import label_problems
from swarm_consensus.scenario.checks.paths import half_width, start_of
from swarm_consensus.scenario.models import model_of, models_of
from swarm_consensus.scenario.placement import blocking, cruise_altitude, link_length, prisms, separation
from swarm_consensus.scenario.roster import goal_named, is_listed, is_worker, members, names_of, robot_names
from swarm_consensus.systems.relays.placement import Placement, RadioWalls

_MORE = 20  # relays beyond those of the world file, up to which a note counts


def problems(scenario: Scenario) -> Iterator[str]:
    mission, names, external = scenario.mission, robot_names(scenario), scenario.external
    yield from label_problems("mission.relays", mission.relays, names)
    if mission.base is None:
        yield "mission.relays is given, but mission.base is missing; name the robot that the relays connect to"
    elif is_listed(mission.base, mission.relays):
        yield f"mission.relays includes {mission.base!r}, which is the stationary base; name only robots that move"
    elif not any(is_worker(mission, name) for name in names):
        yield "mission.relays includes every robot except the base; leave at least one to do the work"
    work = {f"mission.{field}": getattr(mission, field) for field in ("goals_m", "routes_m", "informed")}
    work |= {"mission.leader": [mission.leader], "external.robots": external.robots}
    for path, labels in work.items():
        for label in filter(None, labels):
            if (named := members(label, names)) and all(is_listed(name, mission.relays) for name in named):
                yield f"{path} has {label!r}, which is in mission.relays and does no work; remove it from one of them"


def notes(scenario: Scenario) -> Iterator[str]:
    """Warn if the goals together, or another place of the mission by itself, leave no relay spare."""
    mission, entries = scenario.mission, {name: entry for entry in scenario.robots for name in names_of(entry)}
    relays = [entry for name, entry in entries.items() if is_listed(name, mission.relays)]
    if (start := start_of(entries[str(mission.base)])).is_empty:
        return
    model, altitude = model_of(scenario, relays[0].vehicle), cruise_altitude(scenario, relays[0])
    link, clearance = (
        min(link_length(scenario, model, each) for each in models_of(scenario)),
        half_width(scenario, model),
    )
    walls, solid = blocking_walls(prisms(scenario), altitude, clearance), blocking(scenario, known_only=True)
    paths = planner_for([wall.polygon for wall in walls], fence_corners(scenario.bounds_m), clearance)
    placement = Placement(paths, RadioWalls(solid, GRAZE * clearance), 2.0 * separation(model, model), altitude)
    base = np.array([[start.centroid.x, start.centroid.y, cruise_altitude(scenario, entries[str(mission.base)])]])
    stops = [stop.at_m for task in scenario.tasks for stop in task.stops]
    stops += [*mission.points_m, *[place for route in mission.routes_m.values() for place in route]]
    farthest = sorted(stops, key=lambda place: math.dist(place[:2], base[0, :2]))[-1:]
    for places in (farthest, [goal for name in entries if (goal := goal_named(mission, name))]):
        ends = np.array([(place[0], place[1], altitude) for place in places])
        posts = [post for post in placement.posts(base, ends, link, len(relays) + _MORE) if post is not None]
        if len(posts) >= len(relays):
            what = f"[{places[0][0]:g}, {places[0][1]:g}]" if len(places) == 1 else "the goals"
            then = "a broken chain is not restored, since that takes a spare on the side with a quorum"
            then = then if len(posts) == len(relays) else "links may hold workers back"
            takes = f"reaching {what} takes {len(posts)} relays and there are {len(relays)}"
            yield f"mission.relays: {takes}, so {then}; use {len(posts) + 1}"
            return
