"""Checks whether robots can carry out an order on their site. Ground stations and proposing robots both run them.

Unlike `OrderValidator`, these checks may change between versions and differ between robots: the log stores their
result (`commands.Objection`). The reasons are short, since they share a log entry with the order.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from difflib import get_close_matches
from functools import cached_property
from itertools import combinations
from typing import NamedTuple

import numpy as np
import shapely

from swarm_consensus.errors import nearest
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.safety.clearances import CLEARANCE
from swarm_consensus.safety.config import Peer
from swarm_consensus.safety.per_site import PerSite
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.roster import MOST_ROBOTS
from swarm_consensus.systems.operators.order_syntax import (
    Altitude,
    Behave,
    Fence,
    Form,
    Goto,
    OrderArgs,
    TerritoryRelease,
    Waypoints,
    ZoneArgs,
    args_of,
    waypoints,
)
from swarm_consensus.systems.operators.roles import Body, Order, concerns
from swarm_consensus.utilities.arrays import Array

_ROUND_OFF = 1e-6  # m


class _Size(NamedTuple):
    flies: bool
    clearance: float  # m, from the setpoint to a wall at creeping speed
    headroom: float  # m, from the setpoint to either end of the altitude band

    @classmethod
    def of(cls, peer: Peer) -> _Size:
        clearance = peer.radius + (peer.creep_reach or peer.reach) + math.hypot(*peer.localisation) + CLEARANCE
        return cls(peer.flies, clearance, peer.reach + peer.localisation[1])


def place_name(given: Order, point: Sequence[float]) -> str:
    """Name a goal or waypoint in a denial."""
    return f"the {'goal' if given.action == 'goto' else 'waypoint'} [{point[0]:g}, {point[1]:g}]"


class Feasibility:
    """Checks orders against the map and the roster of any robot's `config`. `is_retired` takes a robot index."""

    def __init__(self, config: AgentConfig, is_retired: Callable[[int], bool] = lambda _: False) -> None:
        self._config, self._is_retired = config, is_retired

    def __call__(self, given: Order, fence: Fence | None = None) -> str:
        """Return why an order is impossible, and the repair; '' if it is possible. `fence` is the geofence in force."""
        return next(self._problems(given, fence), "")

    def entrance(self, point: Sequence[float]) -> Sequence[float]:
        """Return where the approach corridor begins that ends at a point, m; the point itself if there is none."""
        corridors = [each for each in self._config.corridors if math.dist((each.x, each.y), point[:2]) < 0.01]
        return corridors[0].point(-corridors[0].length) if corridors else point

    def _problems(self, given: Order, fence: Fence | None) -> Iterator[str]:
        config, args = self._config, args_of(given)
        named = [robot for robot in range(len(config.roster)) if concerns(given, robot)]
        active = [robot for robot in named if not self._is_retired(robot)]
        if named and not active:
            yield f"it addresses only retired robots, such as {config.roster[named[0]].name}: choose others"
        leader = args.robot if isinstance(args, Behave) else None
        if leader is not None and leader < len(config.roster) and self._is_retired(leader):
            yield f"{config.roster[leader].name} is retired: choose another robot"
        if leader is not None and leader in config.computers:
            yield f"{config.roster[leader].name} is a computer, which has no position: choose a robot"
        if isinstance(args, Behave) and args.name == "patrol" and not len(config.task.points):
            yield "there is nothing to patrol: the world file needs mission.points_m"
        if isinstance(args, ZoneArgs):
            yield from self._zone(args)
        if isinstance(args, Form) and not config.stacked and len(args.slots) <= MOST_ROBOTS:  # the log denies more
            yield from self._columns(args, [config.roster[robot] for robot in active if robot not in config.task.idle])
        if active and isinstance(args, Goto | Waypoints | Altitude):
            yield from self._motion(given, args, active, fence)

    def _zone(self, args: ZoneArgs) -> Iterator[str]:
        zones, names = {zone.name: zone for zone in self._config.zones}, self._config.names
        if args.zone not in zones and (args.zone or not args.robots):
            yield unknown_zone(args.zone, list(zones))
        elif args.zone and args.robots and not zones[args.zone].capacity:
            yield f"zone {args.zone!r} has no capacity, so no robot keeps a place in it"
        yield from (f"there is no robot {each!r}{nearest(each, names)}" for each in args.robots if each not in names)

    def _columns(self, args: Form, movers: Sequence[Peer]) -> Iterator[str]:
        """Describe the slots that put a drone with an autopilot above or below another robot."""
        widths = [(peer.radius + peer.reach + peer.localisation[0], peer.lands) for peer in movers]
        least = max((one[0] + other[0] for one, other in combinations(widths, 2) if one[1] or other[1]), default=0.0)
        for (i, one), (j, other) in combinations(enumerate([*slot, 0.0][:3] for slot in args.slots), 2):
            if one[2] != other[2] and math.dist(one[:2], other[:2]) < least - _ROUND_OFF:
                yield (
                    f"slots {i + 1} and {j + 1} are above each other: "
                    f"move them {_up(least):g} m apart, or set control.stacked_flight"
                )

    def _motion(self, given: Order, args: OrderArgs, active: Sequence[int], fence: Fence | None) -> Iterator[str]:
        """Describe why the `active` robots cannot reach a goal, a waypoint or an altitude."""
        config = self._config
        movers = [config.roster[robot] for robot in reversed(active) if robot not in config.task.idle]
        sizes = {_Size.of(peer): peer.name for peer in movers}
        if not sizes:
            role = "the base, which does not move" if active[0] == config.task.base else "a relay, which places itself"
            role = "a computer, which has no body" if active[0] in config.computers else role
            yield f"{config.roster[active[0]].name} is {role}: choose another robot"
        if isinstance(args, Altitude) and not any(size.flies for size in sizes):
            yield "it addresses only ground robots, which have no altitude: choose a multirotor"
        band = config.altitude if fence is None or fence.altitude is None else fence.altitude
        corners = config.fence if fence is None else fence.corners
        for size, name in sizes.items():
            low, high = band[0] + size.headroom, band[1] - size.headroom
            heights = [args.z] if isinstance(args, Altitude) else [z for each in waypoints(args) for z in each[2:]]
            for z in heights if size.flies else ():
                if not low - _ROUND_OFF <= z <= high + _ROUND_OFF:
                    yield f"the altitude is {z:g} m, must be {_up(low):g} to {-_up(-high):g} m for {name}"
            for point in waypoints(args):
                spot, where = shapely.Point(self.entrance(point)[:2]), place_name(given, point)
                apart = shapely.LinearRing(corners).distance(spot) if len(corners) else math.inf
                if apart < size.clearance - _ROUND_OFF:
                    yield f"{where} is {apart:.2f} m from the fence, must be {_up(size.clearance):g} m for {name}"
                # without an altitude, a multirotor climbs above a wall that is under its goal
                z = 0.0 if not size.flies else point[2] if len(point) == 3 else high
                yield from (f"{where} {problem}" for problem in self._walls(spot, z, high, size, name))

    def _walls(self, spot: shapely.Point, z: float, ceiling: float, size: _Size, name: str) -> Iterator[str]:
        """Describe the obstacles that keep a robot from a point at the altitude `z`, m."""
        for number in self._obstacles.query(spot, "dwithin", size.clearance).tolist():
            wall, apart = self._config.obstacles[number], self._obstacles.geometries[number].distance(spot)
            above = wall.height + size.clearance
            if z >= above - _ROUND_OFF or apart >= size.clearance - _ROUND_OFF:
                continue
            is_solid = any(each.polygon.tolist() == wall.polygon.tolist() for each in self._config.walls)
            what = "an obstacle" if is_solid else "a keep-out zone"
            climb = f", or fly at {_up(above):g} m" if size.flies and above <= ceiling else ""
            where = f"{apart:.2f} m from" if apart else "inside"
            yield f"is {where} {what}: {name} must stay {_up(size.clearance):g} m from it{climb}"

    @property
    def _obstacles(self) -> shapely.STRtree:
        return self._tree()

    @cached_property
    def _tree(self) -> PerSite[shapely.STRtree]:
        config = self._config
        return PerSite(config, lambda: shapely.STRtree([shapely.Polygon(wall.polygon) for wall in config.obstacles]))


def unknown_zone(name: str, known: Sequence[str]) -> str:
    """Return the refusal of a name that is none of the `known` zones."""
    near = ", ".join(map(repr, get_close_matches(name[:64], known, cutoff=0.0)))
    return f"there is no zone {name[:64]!r}; " + (f"the nearest names are {near}" if near else "the world has no zones")


def free_objection(given: Order, received: Container[str]) -> str:
    """Return why a `free` is impossible, or ''. For a robot that runs, it would cover a failure in the next moment."""
    args = args_of(given)
    running = [robot for robot in args.robots if robot in received] if isinstance(args, ZoneArgs) else []
    return f"{running[0]} is being received: switch it off and take it out first" if running else ""


def release_objection(given: Body, names: Sequence[str], claims: Mapping[int, int], received: Container[int]) -> str:
    """Return why a `release` is impossible, or ''. `claims` has the number of each robot's territory, by index."""
    args = args_of(given) if isinstance(given, Order) else None
    if not isinstance(args, TerritoryRelease):
        return ""
    robot = names.index(args.robot) if args.robot in names else -1
    if (number := claims.get(robot)) is None:
        return f"{args.robot} has no territory"
    if robot in received:
        return f"{args.robot} is being received: switch it off and take it off the site first"
    return "" if number == args.claim else f"the territory of {args.robot} is claim {number}, not {args.claim}"


def _up(metres: float) -> float:
    """Round up to centimetres, so that the number in a reason is itself allowed."""
    return math.ceil(100.0 * (metres - _ROUND_OFF)) / 100.0


def goals_and_sites(scenario: Scenario) -> tuple[Array, Array]:
    """Return the mission goals, (g, 2) m, and the positions of patrol points, docks and the base, (s, 2) m."""
    mission = scenario.mission
    goals = [*([] if mission.goal_m is None else [mission.goal_m]), *mission.goals_m.values()]
    base = [each.position_m for each in scenario.robots if each.name == mission.base and each.position_m is not None]
    if scenario.control.starts == "anywhere":  # the base is not where the file says
        base = []
    sites = [*mission.points_m, *(dock.position_m for dock in scenario.docks), *base]
    return _points(goals), _points(sites)


def _points(places: Sequence[Sequence[float]]) -> Array:
    return np.array([place[:2] for place in places], dtype=float).reshape(-1, 2)
