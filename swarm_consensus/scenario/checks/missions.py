"""Checks of the section ``mission``: its behaviour and fields, its goals, the reach of its base, and formations."""

from __future__ import annotations

import itertools
import math
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cache

import msgspec
import shapely

from swarm_consensus.motion.behaviours import SHIPPED
from swarm_consensus.motion.behaviours.loading import maker_of
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Mission, Point, Robot, Scenario
from swarm_consensus.scenario.checks.fields import label_problems, point_problems, unknown_problems
from swarm_consensus.scenario.checks.paths import ObstacleIndex, start_of
from swarm_consensus.scenario.checks.vehicles import rounded_up
from swarm_consensus.scenario.checks.visits import visit_reach, visit_repair
from swarm_consensus.scenario.extensions import CheckRow, row_findings
from swarm_consensus.scenario.ground import band_of
from swarm_consensus.scenario.models import model_of, models_of, pace_of
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.placement import cruise_altitude, link_length, separation, start_gap
from swarm_consensus.scenario.roster import is_worker, led_by, members, names_of, robot_names, route_named, shapes_of
from swarm_consensus.scenario.world import top_of
from swarm_consensus.utilities.plugins import PluginError

NEAR = 0.5  # m; no behaviour needs a robot nearer to its target than this
READS = {  # fields that each behaviour reads; an unlisted behaviour accepts any
    "consensus": {"goal_m", "informed", "options"},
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
    "tasks": set(),
    "wait": set(),
}
_DOES = {
    "consensus": "each robot is attracted to its neighbours, and those that know the goal pull the swarm there",
    "coverage": "the robots spread over the site",
    "explore": "the robots explore the site",
    "external": "each robot moves only as your program on it commands",
    "flocking": "the robots travel as a flock",
    "follow": "the leader goes to the goal, and the others follow it",
    "formation": "the robots take their slots and keep that shape",
    "go_to": "each robot goes to its goal or along its route; a robot that has neither follows the others",
    "patrol": "the robots visit the points in turn",
    "rendezvous": "the robots gather",
    "seek": "the robots map a field and gather at its peak",
    "tasks": "the robots share out the tasks, and wait while there are none",
    "wait": "each robot stays in place until it gets an order",
}
ANY = {"agreed_speed", "assist", "base", "dimensions", "files", "graph", "relays"}  # all behaviours accept these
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
_TOLERANCE = 1e-9  # m, rounding tolerance
_CENTRE = [0.0, 0.0, 0.0]


def gathers(scenario: Scenario) -> bool:
    """Return whether several robots gather at their centroid, as they do in a world without a mission."""
    return scenario.mission == Mission() and len(robot_names(scenario)) > 1 and not scenario.decisions


def mission_summary(scenario: Scenario) -> str:
    """Say which behaviour runs, and what the robots do."""
    name = scenario.mission.behaviour
    if gathers(scenario):
        return (
            "the behaviour is rendezvous without a goal, the default: the robots gather, and follow any robot that "
            "gets an order; write 'mission: {behaviour: wait}' to keep each in place until it gets an order"
        )
    return f"the behaviour is {name}: {_DOES.get(name, 'the robots run your own code')}"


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
        if line.length <= movers * link + base_error + near + visit_reach(scenario):
            continue
        # the suggested values lie on the safe side of the bound
        x, y = line.interpolate(max(movers * link - base_error, 0.0)).coords[0]
        needed = line.length + base_error
        count = math.ceil(needed / link)
        more = f"add {count - movers} to the relays" if mission.relays else f"use {count} robots besides the base"
        yield (
            f"{path} is [{place[0]:g}, {place[1]:g}], {line.length:.2f} m from the base, {base!r}, but "
            f"{_chain(movers)} of at most {link:.2f} m reaches only {movers * link:.2f} m; move it to "
            f"[{x:.1f}, {y:.1f}], {more}, or set radio.range_m "
            f"to {rounded_up(scenario.radio.range_m + needed / movers - link):g}{visit_repair(scenario, needed)}"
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


def mission_problems(scenario: Scenario) -> Iterator[str]:
    """Report problems of the mission, other than the positions of its goals."""
    mission, names = scenario.mission, robot_names(scenario)
    try:
        maker_of(mission.behaviour)
    except PluginError as fault:
        yield f"mission.behaviour is {mission.behaviour!r}, {fault}"
        return
    yield from _field_problems(scenario)
    yield from label_problems("mission.goals_m", mission.goals_m, names)
    yield from label_problems("mission.informed", mission.informed, names)
    if mission.behaviour == "go_to" and mission.goal_m is None and not (mission.goals_m or mission.routes_m):
        yield "mission.goal_m is missing: go_to needs goal_m, or goals_m or routes_m for some robots"
    for field, name in (("leader", mission.leader), ("base", mission.base)):
        yield from unknown_problems(f"mission.{field} is", name, names, "robot")
    yield from role_problems(mission, names)
    yield from _spacing_problems(scenario)
    yield from _cruise_problems(scenario)
    for index, peak in enumerate(mission.density):
        yield from point_problems(f"mission.density[{index}].at_m", peak.at_m)


def _field_problems(scenario: Scenario) -> Iterator[str]:
    """Report missing and unused fields."""
    mission = scenario.mission
    maps = mission.behaviour == "explore" and any(model.scanners for model in models_of(scenario))
    if maps and mission.sight_m is not None:
        yield f"mission.sight_m is {mission.sight_m:g}, but robots with a scanner explore within its range_m; remove it"
    fields = {field.name: field.default for field in msgspec.structs.fields(Mission) if field.name != "behaviour"}
    given = {name for name in fields if getattr(mission, name) not in (None, [], {}, False)}
    if mission.behaviour not in SHIPPED:
        return
    for name, meaning in NEEDS.get(mission.behaviour, {}).items():
        if name not in given and not maps:
            yield f"mission.{name} is missing: {mission.behaviour} needs it ({meaning})"
    for name in sorted(given - ANY - READS.get(mission.behaviour, given)):
        readers = " or ".join(sorted(reader for reader, read in READS.items() if name in read and reader != "external"))
        if name == "options":
            readers += " or a behaviour of your own"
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
    from swarm_consensus.motion.behaviours.common.search_grid import min_sensing_range  # noqa: PLC0415 - seldom needed

    clearance = max(map(start_gap, models_of(scenario)), default=0.0)
    least = math.ceil(100.0 * min_sensing_range(fence_corners(scenario.bounds_m), clearance)) / 100.0
    if sight < least:
        yield (
            f"mission.sight_m is {sight:g}, must be at least {least:g}: robots stay {clearance:.2f} m from "
            "walls and must sense the corners from there"
        )


def goal_problems(scenario: Scenario) -> Iterator[str]:
    """Report goals outside the free space."""
    mission = scenario.mission
    goals = {f"mission.goals_m.{name}": goal for name, goal in mission.goals_m.items()}
    if mission.goal_m is not None:
        goals["mission.goal_m"] = mission.goal_m
        # with a leader, only the last shape reaches the goal
        for path, slots in shapes_of(mission)[-1 if led_by(mission) else 0 :]:
            for index, slot in enumerate(slots):
                goals[f"mission.goal_m + {path.removeprefix('mission.')}[{index}]"] = _sum(mission.goal_m, slot)
    goals |= {f"mission.points_m[{index}]": point for index, point in enumerate(mission.points_m)}
    goals |= {
        f"mission.routes_m.{name}[{index}]": place
        for name, route in mission.routes_m.items()
        for index, place in enumerate(route)
    }
    if goals:
        obstacles = ObstacleIndex(scenario)
        fence = cache(lambda: shapely.Polygon(fence_corners(scenario.bounds_m)))  # bounds_m may be invalid
        for path, goal in goals.items():
            yield from sure(_goal_problems, scenario, fence, obstacles, path, goal)


def _sum(goal: Point, slot: Point) -> Point:
    """Return a slot's position. If the goal has no altitude, the slot's is relative to the robot's start."""
    return [a + b for a, b in zip(goal, [*slot, 0.0], strict=False)]


def _goal_problems(
    scenario: Scenario, fence: Callable[[], shapely.Polygon], obstacles: ObstacleIndex, path: str, goal: Point
) -> Iterator[str]:
    if len(goal) not in (2, 3):
        yield f"{path} has {len(goal)} numbers, must be [x, y] or [x, y, z]"
        return
    point = shapely.Point(goal[:2])
    if not shapely.contains_xy(fence(), goal[0], goal[1]):
        yield f"{path} is {goal}, outside the geofence; move it inside bounds_m"
    for index, obstacle in obstacles.near(goal[0], goal[1], 0.0):
        above = len(goal) == 3 and goal[2] > top_of(obstacle)
        if obstacle.known and not above and shapely.Polygon(obstacle.polygon_m).contains(point):
            yield f"{path} is {goal}, inside obstacles[{index}]; move it into free space"
    if problem := next(row_findings(CheckRow.GOAL_HEIGHT, scenario, path, goal), ""):
        yield problem
        return
    low, high = band_of(scenario)
    grounded = len(goal) == 3 and not goal[2] and all(model.dims == 2 for model in models_of(scenario))
    if len(goal) == 3 and not (grounded or low <= goal[2] <= high):
        yield f"{path} is {goal}, outside altitude_m [{low:g}, {high:g}]; change its altitude"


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
    """Report problems of the slots, other than their positions on the site.

    There must be enough separation for every assignment of robots to slots. Multirotors may be above one another, and a
    rover ignores its slot's altitude. So the check uses the distance in space between any two robots.
    """
    mission = scenario.mission
    if mission.behaviour == "formation":
        yield from _route_problems(mission)
    yield from sure(_shape_time_problems, scenario)
    if not mission.slots_m:
        return  # reported elsewhere, like an unknown leader
    robots = {name: entry for entry in scenario.robots for name in names_of(entry)}
    leader = led_by(mission)
    if leader is not None and leader not in robots:
        return
    first = None if leader is None else robots.pop(leader)
    base = mission.base if robots.pop(str(mission.base), None) else None
    robots = {name: entry for name, entry in robots.items() if is_worker(mission, name)}
    for path, slots in shapes_of(mission):
        if not 1 <= len(slots) <= len(robots):
            named = {"leader": leader, "base": base}
            roles = [f"the {role}, {name!r}" for role, name in named.items() if name is not None]
            if mission.relays:
                roles.append("the relays")
            beside = f" besides {' and '.join(roles)}" if roles else ""
            many = f"{len(slots)} slots for {len(robots)} robots{beside}"
            yield f"{path} has {many}, must have at least one, and at most one per robot"
            continue
        wrong = next((index for index, slot in enumerate(slots) if len(slot) not in (2, 3)), None)
        if wrong is not None:
            yield f"{path}[{wrong}] has {len(slots[wrong])} numbers, must be [x, y] or [x, y, z]"
            continue
        yield from _slot_problems(scenario, path, slots, list(robots.values()), first)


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


def _shape_time_problems(scenario: Scenario) -> Iterator[str]:
    before = 0.0
    for index, shape in enumerate(scenario.mission.shapes):
        path = f"mission.shapes[{index}].at_s is {shape.at_s:g}"
        if shape.at_s <= before:
            yield f"{path}, must be after the start of the previous shape, which is {before:g}"
        elif shape.at_s >= scenario.duration_s:
            yield f"{path}, must be before duration_s, which is {scenario.duration_s:g}"
        before = max(before, shape.at_s)


def _slot_problems(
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
            subject = f"{path}[{i}] and [{j}] are"
            too_close = [*_pair_problems(subject, one, other, pairs, levels)]
            yield from too_close or _column_problems(scenario, subject, math.dist(one[:2], other[:2]), pairs)
    if leader is not None:
        for index, slot in enumerate(slots):
            led = [(kind, leader) for kind in kinds]
            subject = f"{path}[{index}] and the leader are"
            too_close = [*_pair_problems(subject, slot, _CENTRE, led, levels)]
            yield from too_close or _column_problems(scenario, subject, math.hypot(*slot[:2]), led)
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


def _column_problems(
    scenario: Scenario, subject: str, across: float, pairs: Iterable[tuple[_Kind, _Kind]]
) -> Iterator[str]:
    """Report two slots, `across` m apart in the plane, that some pair of robots can take only in stacked flight."""
    models = [(one.model, other.model) for one, other in pairs]
    return row_findings(CheckRow.STACKED_SLOTS, scenario, subject, across, models)


def _altitude_problems(
    scenario: Scenario, path: str, slots: Sequence[Point], kind: _Kind, levels: _Levels
) -> Iterator[str]:
    band = band_of(scenario)
    low, high = band[0] + kind.model.headroom, band[1] - kind.model.headroom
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
