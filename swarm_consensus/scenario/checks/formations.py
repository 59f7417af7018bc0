"""Checks of formations: one slot per robot, and enough separation for every assignment of robots to slots.

Multirotors may be above one another, and a rover ignores its slot's altitude. So the check uses the distance in space
between any two robots that may take two slots.
"""

from __future__ import annotations

import itertools
import math
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Mission, Point, Robot, Scenario
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.placement import cruise_altitude, separation
from swarm_consensus.scenario.roster import led_by, names_of, route_named, shapes_of

_TOLERANCE = 1e-9  # m, rounding tolerance
_CENTRE = [0.0, 0.0, 0.0]


@dataclass(frozen=True, slots=True)
class _Kind:
    """A vehicle model with its name in the world file."""

    name: str
    model: VehicleModel


@dataclass(frozen=True, slots=True)
class _Levels:
    """The range of altitudes of the formation's centre."""

    lowest: float  # m
    highest: float  # m
    common: bool  # all drones use the same altitude at any one time

    def between(self, one: _Kind, first: Point, other: _Kind, second: Point) -> float:
        """Return the smallest difference in altitude of two robots in two slots, m."""
        low, high = [*first, 0.0][2], [*second, 0.0][2]
        if one.model.dims == other.model.dims:
            spread = 0.0 if self.common else self.highest - self.lowest
            return max(abs(high - low) - spread, 0.0) if one.model.dims == 3 else 0.0
        slot, ground = (low, other.model.height) if one.model.dims == 3 else (high, one.model.height)
        return max(self.lowest + slot - ground, ground - self.highest - slot, 0.0)


def formation_problems(scenario: Scenario) -> Iterator[str]:
    """Report problems of the slots, other than their positions on the site."""
    mission = scenario.mission
    if mission.behaviour == "formation":
        yield from _route_problems(mission)
    yield from sure(_time_problems, scenario)
    if not mission.slots_m:
        return  # reported elsewhere, like an unknown leader
    robots = {name: entry for entry in scenario.robots for name in names_of(entry)}
    leader = led_by(mission)
    if leader is not None and leader not in robots:
        return
    first = None if leader is None else robots.pop(leader)
    base = mission.base if robots.pop(str(mission.base), None) else None
    for path, slots in shapes_of(mission):
        if not 1 <= len(slots) <= len(robots):
            roles = [f"the leader, {leader!r}"] * (leader is not None) + [f"the base, {base!r}"] * (base is not None)
            beside = f" besides {' and '.join(roles)}" if roles else ""
            many = f"{len(slots)} slots for {len(robots)} robots{beside}"
            yield f"{path} has {many}, must have at least one, and at most one per robot"
        wrong = next((index for index, slot in enumerate(slots) if len(slot) not in (2, 3)), None)
        if wrong is not None:
            yield f"{path}[{wrong}] has {len(slots[wrong])} numbers, must be [x, y] or [x, y, z]"
            continue
        yield from _spacing_problems(scenario, path, slots, list(robots.values()), first)


def _route_problems(mission: Mission) -> Iterator[str]:
    """In a formation only the leader may have a route."""
    for label in mission.routes_m:
        if mission.leader is None:
            yield (
                f"mission.routes_m.{label} is given, but mission.leader is missing: in a formation only the leader "
                "has a route"
            )
        elif label != mission.leader:
            yield (
                f"mission.routes_m.{label} is given, but in a formation only the leader, {mission.leader!r}, has a "
                "route; remove it"
            )


def _time_problems(scenario: Scenario) -> Iterator[str]:
    before = 0.0
    for index, shape in enumerate(scenario.mission.shapes):
        path = f"mission.shapes[{index}].at_s is {shape.at_s:g}"
        if shape.at_s <= before:
            yield f"{path}, must be after the start of the previous shape, which is {before:g}"
        elif shape.at_s >= scenario.duration_s:
            yield f"{path}, must be before duration_s, which is {scenario.duration_s:g}"
        before = max(before, shape.at_s)


def _spacing_problems(
    scenario: Scenario, path: str, slots: Sequence[Point], robots: Sequence[Robot], first: Robot | None
) -> Iterator[str]:
    """Report slots that are too close together, too high or too low for some robot that may take them."""
    leader = None if first is None else _Kind(first.vehicle, model_of(scenario, first.vehicle))
    many = Counter(entry.vehicle for entry in robots)
    kinds = [_Kind(vehicle, model_of(scenario, vehicle)) for vehicle in many]
    pairs = [(one, other) for one in kinds for other in kinds if one != other or many[one.name] > 1]
    levels = _levels(scenario, [entry for entry in robots if model_of(scenario, entry.vehicle).dims == 3], first)
    widest = max((separation(one.model, other.model) for one, other in pairs), default=0.0)
    stacked = False
    for (i, one), (j, other) in itertools.combinations(enumerate(slots), 2):
        if math.dist(one[:2], other[:2]) < widest:
            stacked = True
            yield from _pair_problems(f"{path}[{i}] and [{j}] are", one, other, pairs, levels)
    if leader is not None:
        for index, slot in enumerate(slots):
            led = [(kind, leader) for kind in kinds]
            yield from _pair_problems(f"{path}[{index}] and the leader are", slot, _CENTRE, led, levels)
    if stacked or leader is not None or scenario.mission.shapes:
        for kind in kinds:
            if kind.model.dims == 3:
                yield from _altitude_problems(scenario, path, slots, kind, levels)


def _pair_problems(
    subject: str, one: Point, other: Point, pairs: Iterable[tuple[_Kind, _Kind]], levels: _Levels
) -> Iterator[str]:
    """Report two slots that are too close for the worst pair of robots."""
    across = math.dist(one[:2], other[:2])
    found = []
    for first, second in pairs:
        above, least = levels.between(first, one, second, other), separation(first.model, second.model)
        apart = math.hypot(across, above)
        names = f"a {first.name} and {'another one' if first == second else f'a {second.name}'}"
        found.append((least - apart, apart, least, above > 0.0, names))
    deficit, apart, least, is_above, kinds = max(found, default=(0.0, 0.0, 0.0, False, ""))
    if deficit <= _TOLERANCE:
        return
    where = f"in space with {kinds}" if is_above else "in the plane"
    why = ": any robot may be assigned any slot" if "leader" not in subject else ""
    if not levels.common and one[2:] != other[2:]:
        why += "; slot altitudes are relative to each robot's start, so start all robots at the same altitude"
    yield f"{subject} {apart:.2f} m apart {where}, must be at least {least:.2f} m{why}"


def _altitude_problems(
    scenario: Scenario, path: str, slots: Sequence[Point], kind: _Kind, levels: _Levels
) -> Iterator[str]:
    low, high = scenario.altitude_m[0] + kind.model.headroom, scenario.altitude_m[1] - kind.model.headroom
    for index, slot in enumerate(slots):
        rise = [*slot, 0.0][2]
        for altitude in sorted({levels.lowest + rise, levels.highest + rise}):
            if not low - _TOLERANCE <= altitude <= high + _TOLERANCE:
                yield (
                    f"{path}[{index}] is at an altitude of {altitude:.2f} m for a {kind.name}, must be between "
                    f"{low:g} and {high:g} m (altitude_m minus the tracking error bound)"
                )
                break


def _levels(scenario: Scenario, flying: Sequence[Robot], first: Robot | None) -> _Levels:
    """Return the altitudes of the centre: those of a flying leader, else the goal's, else the robots' starts."""
    mission = scenario.mission
    if first is not None and model_of(scenario, first.vehicle).dims == 3:
        places = [*route_named(mission, str(mission.leader)), *([] if mission.goal_m is None else [mission.goal_m])]
        heights = [cruise_altitude(scenario, first), *[place[2] for place in places if len(place) == 3]]
        return _Levels(min(heights), max(heights), common=True)
    if first is None and mission.goal_m is not None and len(mission.goal_m) == 3:
        return _Levels(mission.goal_m[2], mission.goal_m[2], common=True)
    heights = [cruise_altitude(scenario, entry) for entry in flying] or [0.0]
    return _Levels(min(heights), max(heights), common=min(heights) == max(heights))
