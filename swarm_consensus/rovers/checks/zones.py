"""Checks of the form of the section ``zones``, and of what the zones need of the rest of the world."""

from __future__ import annotations

import math
from collections.abc import Iterator
from functools import partial

import shapely

from swarm_consensus.rovers.site.zones import capacity_of
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.rules.rovers.zones import zone_clearance
from swarm_consensus.scenario import Scenario, ZoneSpec
from swarm_consensus.scenario.checks.fields import angle_problems, unknown_problems, until_problems
from swarm_consensus.scenario.checks.paths import start_of
from swarm_consensus.scenario.checks.site import polygon_problems
from swarm_consensus.scenario.checks.site_names import name_problems
from swarm_consensus.scenario.models import model_of, models_of
from swarm_consensus.scenario.partly import each_sure, sure
from swarm_consensus.scenario.syntax.form import spell

_OPPOSED = math.radians(135.0)  # between two lanes, beyond which they contradict each other
_SHARED = 0.1  # share of the smaller of these that they may have in common, as at a junction


def _named(zone: ZoneSpec, problems: Iterator[str]) -> Iterator[str]:
    for problem in problems:
        path, _, rest = problem.partition(" ")
        yield f"{path} (zone {spell(zone.name)}) {rest}"


def form_problems(scenario: Scenario) -> Iterator[str]:
    owners: dict[str, int] = {}
    for index, zone in enumerate(scenario.zones):
        yield from sure(_name_problems, zone, index, owners)
        yield from sure(_named, zone, _field_problems(zone, f"zones[{index}]"))


def _name_problems(zone: ZoneSpec, index: int, owners: dict[str, int]) -> Iterator[str]:
    path, name = f"zones[{index}].name", zone.name
    yield from name_problems(path, name)
    if owners.setdefault(name, index) != index:
        yield f"{path} is {spell(name)}, which zones[{owners[name]}] already uses; rename one of them"


def _field_problems(zone: ZoneSpec, path: str) -> Iterator[str]:
    yield from polygon_problems(f"{path}.polygon_m", zone.polygon_m)
    if zone.direction_rad is not None:
        yield from angle_problems(f"{path}.direction_rad", zone.direction_rad)
    if zone.door and capacity_of(zone) > 1:
        yield f"{path}.capacity is {zone.capacity}, must be 1 for a door; give the room behind it a zone of its own"


def relation_problems(scenario: Scenario) -> Iterator[str]:
    yield from each_sure((_log_problems, _door_problems), scenario)
    lanes = shapely.STRtree([next(sure(_lane, zone), None) for zone in scenario.zones])
    finds = _outside_problems, _drone_problems, partial(_contradictions, lanes)
    for index, zone in enumerate(scenario.zones):
        yield from sure(_named, zone, each_sure(finds, scenario, index))


def _log_problems(scenario: Scenario) -> Iterator[str]:
    for zone in [zone for zone in scenario.zones if capacity_of(zone)][:1]:
        if scenario.agreement is None:
            yield f"agreement is missing: the log grants the leases of zone {spell(zone.name)}; add `agreement: {{}}`"
        elif scenario.squads is not None:
            yield f"squads is given, but the leases of zone {spell(zone.name)} need one log for all robots; remove it"


def _door_problems(scenario: Scenario) -> Iterator[str]:
    names = [zone.name for zone in scenario.zones if zone.door]
    owners: dict[str, int] = {}
    for index, door in enumerate(scenario.doors):
        yield from unknown_problems(f"doors[{index}].zone is", door.zone, names, "zone with `door: true`")
        if owners.setdefault(door.zone, index) != index:
            yield f"doors[{index}].zone is {spell(door.zone)}, as in doors[{owners[door.zone]}]; merge the two"
        for number, jam in enumerate(door.jams):
            yield from until_problems(f"doors[{index}].jams[{number}]", jam)


def _outside_problems(scenario: Scenario, index: int) -> Iterator[str]:
    site = shapely.Polygon(fence_corners(scenario.bounds_m))
    if not site.intersection(shapely.Polygon(scenario.zones[index].polygon_m)).area:
        yield f"zones[{index}].polygon_m lies outside the geofence; move it inside bounds_m, or remove it"


def _drone_problems(scenario: Scenario, index: int) -> Iterator[str]:
    if scenario.zones[index].door and any(model.dims == 3 for model in models_of(scenario)):
        why = "a multirotor cannot wait in a door that is not confirmed open"
        yield f"zones[{index}].door is given, but {why}; remove it, or the multirotors"


def _lane(zone: ZoneSpec) -> Iterator[shapely.Polygon]:
    if zone.direction_rad is not None:
        yield shapely.Polygon(zone.polygon_m)


def _contradictions(lanes: shapely.STRtree, scenario: Scenario, index: int) -> Iterator[str]:
    zone, one = scenario.zones[index], lanes.geometries[index]
    for near in sorted(lanes.query(one).tolist()):
        other, two = scenario.zones[near], lanes.geometries[near]
        if near >= index or zone.direction_rad is None or other.direction_rad is None:
            continue
        is_opposed = abs(math.remainder(zone.direction_rad - other.direction_rad, math.tau)) > _OPPOSED
        if is_opposed and one.intersection(two).area > _SHARED * min(one.area, two.area):
            against = f"against the {other.direction_rad:g} of zone {spell(other.name)}, which it overlaps"
            yield f"zones[{index}].direction_rad is {zone.direction_rad:g}, {against}; turn or separate them"


def occupant_problems(scenario: Scenario) -> Iterator[str]:
    """Report robots that start or park in a door, and more starts in a zone than it has room for."""
    for zone in filter(capacity_of, scenario.zones):
        polygon, room = shapely.Polygon(zone.polygon_m), 0 if zone.door else capacity_of(zone)
        what = f"zone {spell(zone.name)}, which " + ("is a door" if zone.door else f"has a capacity of {room}")
        for index, entry in enumerate(scenario.robots):
            clearance = zone_clearance(model_of(scenario, entry.vehicle))
            if polygon.dwithin(start_of(entry), clearance) and (room := room - (entry.count or 1)) < 0:
                key = "spawn" if entry.spawn else "position_m"
                yield f"robots[{index}].{key} is in {what}; move it {clearance:.2f} m or more from there"
        clearance = max(map(zone_clearance, models_of(scenario)))
        for index, place in enumerate(scenario.places):
            if place.parking and zone.door and polygon.dwithin(shapely.Point(place.at_m[:2]), clearance):
                yield f"places[{index}].parking is true in {what}; move it {clearance:.2f} m or more from there"
