"""Arguments of orders, their validation, and their effect on a robot's task. All three are deterministic."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from types import MappingProxyType
from typing import Annotated, Any, TypeAlias, TypeVar

import msgspec
import numpy as np
from msgspec import Meta

from swarm_consensus.agreement.renumbering import Renumbering
from swarm_consensus.errors import UNREADABLE, nearest
from swarm_consensus.motion.behaviour import Task
from swarm_consensus.motion.behaviours import SHIPPED, WITH_GOAL
from swarm_consensus.network.frame import Count, pack_ids
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.safety.clearances import CLEARANCE
from swarm_consensus.systems.operators import polygons as fences
from swarm_consensus.systems.operators.roles import (
    FREE,
    ROBOT_ORDERS,
    ZONE_ORDERS,
    Order,
    OrderToSome,
    StandingOrder,
    addressed,
)
from swarm_consensus.utilities.arrays import Array

FARTHEST = 1e6  # m
NOWHERE = np.zeros((0, 2))
LED = {"follow": "leader", "explore": "base"}  # behaviours with a robot argument, and its field in the task
MOST_CORNERS = 16  # of a geofence
MOST_WAYPOINTS = 16  # of a route, which then fits a log entry of the default size
ON_ROUTE = ("rendezvous", "go_to")  # behaviours with which a robot follows a route
_NAMED = ("goto", "halt", "resume", "land", "home", "arm", "disarm")  # in a ruling, whose text must never change
TO_SOME = (*_NAMED, "route", "altitude", *ROBOT_ORDERS)  # orders that can address a subset of the robots
LEAST_BAND = 2.0 * VEHICLES["multirotor"].reach + 0.1  # m, narrowest altitude band that a multirotor can use
Metres = Annotated[float, Meta(ge=-FARTHEST, le=FARTHEST)]
Centimetres = Annotated[int, Meta(ge=-round(100 * FARTHEST), le=round(100 * FARTHEST))]
Place = Annotated[list[Metres], Meta(min_length=2, max_length=3)]


class Goto(msgspec.Struct, array_like=True, frozen=True):
    """A goal in the world frame, [x, y] or [x, y, z], m."""

    goal: Place


class Waypoints(msgspec.Struct, array_like=True, frozen=True):
    """Waypoints in the world frame, [x, y] or [x, y, z], in whole centimetres: a third of the size of floats."""

    centimetres: list[Annotated[list[Centimetres], Meta(min_length=2, max_length=3)]]

    @classmethod
    def through(cls, points: Iterable[Sequence[float]]) -> Waypoints:
        """Return the route through waypoints in m."""
        return cls([[round(100.0 * number) for number in point] for point in points])

    @property
    def points(self) -> list[list[float]]:
        """The waypoints, m."""
        return [[number / 100.0 for number in point] for point in self.centimetres]


class Altitude(msgspec.Struct, array_like=True, frozen=True):
    """The altitude of multirotors, m."""

    z: Metres


class Behave(msgspec.Struct, array_like=True, frozen=True):
    """A behaviour, with a robot index if it takes one."""

    name: Annotated[str, Meta(max_length=64)]
    robot: Annotated[int, Meta(ge=0, le=255)] | None = None


class Form(msgspec.Struct, array_like=True, frozen=True):
    """Formation slots relative to the centre, one per robot, m."""

    slots: list[Place]


class Fence(msgspec.Struct, array_like=True, frozen=True):
    """A geofence: corners [x, y], m, and optionally the lowest and highest altitude of multirotors, m."""

    corners: list[tuple[Metres, Metres]]
    altitude: tuple[Metres, Metres] | None = None


class TerritoryRelease(msgspec.Struct, array_like=True, frozen=True):
    """A robot that is off the site, and the number of the claim that the operator has seen."""

    robot: Annotated[str, Meta(max_length=64)]
    claim: Count


class OnlyTask(msgspec.Struct, array_like=True, frozen=True):
    """Limits `empty` to one task's load, and `reinstate` to its action, so that a repetition cannot affect another."""

    name: Annotated[str, Meta(max_length=64)]


class ZoneArgs(msgspec.Struct, array_like=True, frozen=True):
    """The zone of a `close`, `reopen` or `free`. A `free` without one says that its robots are off the floor."""

    zone: Annotated[str, Meta(max_length=64)]
    robots: tuple[Annotated[str, Meta(max_length=64)], ...] = ()  # `free`: those that were taken out of it
    tick: Count | None = None  # of the robots' clocks, at which it was given; None: when it was signed
    # `free`: a robot that failed inside the zone is off the floor. An order of version 0.5.0 frees only its place.
    is_off_floor: bool = False

    def title(self, action: str) -> str:
        """Return the name of the order in its ruling."""
        title = f"{action} {self.zone}" if self.zone else action
        return f"{title} for {', '.join(self.robots)}" if self.robots else title


class FleetLimits(msgspec.Struct, array_like=True, frozen=True):
    """What the validity of an order depends on in the roster. Robots differ in when they learn of a change of it."""

    count: Annotated[int, Meta(ge=0, le=256)]  # robots in the roster
    running: int  # those that have not left
    base: int | None
    clearance: float  # m, that the largest robot keeps from a geofence
    area: float  # m^2, that the running robots need
    # The entries from here on carry the verdicts of `WorldObjections`. Those of 0.6.0 and earlier do not.
    proposers_check_world: bool = False


def fleet_of(config: AgentConfig, is_gone: Callable[[int], bool] = lambda _: False) -> FleetLimits:
    sizes = [float(peer.radius + peer.reach + peer.localisation[0]) for peer in config.roster]
    running = [size for robot, size in enumerate(sizes) if not is_gone(robot) and robot not in config.computers]
    area = sum([(2.0 * size) ** 2 for size in running], 0.0)
    return FleetLimits(len(sizes), len(running), config.task.base, max(sizes) + CLEARANCE, area)


def renumbered(given: Order, change: Renumbering) -> Order:
    """Return an order with its robot indexes in another roster. A leader or base that was removed becomes None."""
    if isinstance(given, OrderToSome):
        robots = change.bitmap(addressed(given))
        return OrderToSome(given.action, given.data, robots.to_bytes((robots.bit_length() + 7) // 8, "little"))
    args = args_of(given)
    if isinstance(args, Behave) and args.robot is not None:
        return order(given.action, Behave(args.name, change.of(args.robot)))
    return given


OrderArgs: TypeAlias = Goto | Waypoints | Altitude | Behave | Form | Fence | TerritoryRelease | OnlyTask | ZoneArgs
_KINDS: dict[str, type[Any]] = {
    "goto": Goto,
    "route": Waypoints,
    "altitude": Altitude,
    "behaviour": Behave,
    "formation": Form,
    "fence": Fence,
    "release": TerritoryRelease,
    "reinstate": OnlyTask,
    "empty": OnlyTask,
    **dict.fromkeys(ZONE_ORDERS, ZoneArgs),
}
_encoder = msgspec.msgpack.Encoder()


def order(action: str, args: OrderArgs | None = None, robots: Iterable[int] | None = None) -> Order:
    """Build an order for all robots, or for the given robot indexes."""
    encoded = b"" if args is None else _encoder.encode(args)
    return Order(action, encoded) if robots is None else OrderToSome(action, encoded, pack_ids(robots))


def args_of(given: Order) -> OrderArgs | None:
    """Decode an order's arguments; return None if it takes none or they are malformed."""
    kind = _KINDS.get(given.action)
    if kind is None:
        return None
    try:
        args: OrderArgs = msgspec.msgpack.decode(given.data, type=kind)
    except UNREADABLE:
        return None
    return args


def dated(given: Order, tick: int) -> Order:
    """Return an order about a zone with the tick at which it was given, and any other order unchanged."""
    args = args_of(given)
    return order(given.action, msgspec.structs.replace(args, tick=tick)) if isinstance(args, ZoneArgs) else given


def task_in(given: Order) -> str | None:
    """Return the task to which an order is limited; None if it concerns any."""
    return args.name if given.data and isinstance(args := args_of(given), OnlyTask) else None


def waypoints(args: OrderArgs | None) -> list[list[float]]:
    """Return the goal of a `goto` or the waypoints of a `route`, m; nothing for other orders."""
    return [args.goal] if isinstance(args, Goto) else args.points if isinstance(args, Waypoints) else []


def points_of(given: Order) -> tuple[tuple[float, ...], ...]:
    """Return an order's goal, waypoints or corners in the world frame, m."""
    args = args_of(given)
    return tuple([tuple(point) for point in (args.corners if isinstance(args, Fence) else waypoints(args))])


def band_of(given: Order) -> tuple[float, float] | None:
    """Return the lowest and highest altitude that an order sets, m, or None."""
    args = args_of(given)
    return (args.z, args.z) if isinstance(args, Altitude) else args.altitude if isinstance(args, Fence) else None


class OrderValidator:
    """Rejects infeasible orders in the log. It uses only basic arithmetic, so that all robots reach the same result.

    Stored logs must replay to the same rulings, so further rules for existing orders belong in `feasibility`. The
    rules that depend on the world file apply only unless `fleet` says that the proposers check them.

    Parameters
    ----------
    config
        Configuration of any robot; only fields common to all robots are read.
    goals, sites
        Mission goals, (g, 2) m, and docks and patrol points, (s, 2) m. A geofence must contain them.
    behaviour
        The mission's behaviour; by default the robot's own, which ``external.robots`` may have replaced.
    """

    def __init__(
        self, config: AgentConfig, goals: Array = NOWHERE, sites: Array = NOWHERE, behaviour: str = ""
    ) -> None:
        self._site_bounds = [(float(x), float(y)) for x, y in config.fence]
        self.knows_site: Callable[[], bool] = lambda: True  # False: the log has a version, so 0.6.0 used no folder's
        self._altitude = config.altitude
        self._goals = [(float(x), float(y)) for x, y in goals]
        self._site_places = [(float(x), float(y)) for x, y in sites]
        self.fleet = fleet_of(config)  # on a robot, `Commands` replaces it with the one in the log
        # plugins are excluded, since they may differ between robots
        self._behaviours = sorted({*SHIPPED, behaviour or config.task.behaviour})

    @property
    def _uses_world(self) -> bool:
        return not self.fleet.proposers_check_world

    @property
    def _bounds(self) -> list[tuple[float, float]]:
        return self._site_bounds if self._uses_world and self.knows_site() else []

    @property
    def _sites(self) -> list[tuple[float, float]]:
        return self._site_places if self._uses_world and self.knows_site() else []

    def __call__(self, given: Order, standing: Mapping[str, StandingOrder] = MappingProxyType({})) -> str:
        """Return why an order is infeasible given the orders in force, by subject, or ''."""
        fault = self._address(given) if isinstance(given, OrderToSome) else ""
        if given.action not in _KINDS and not fault:
            fault = f"'{given.action}' takes no words" if given.data else ""
        if fault or given.action not in _KINDS or (_KINDS[given.action] is OnlyTask and not given.data):
            return fault
        args = args_of(given)
        if isinstance(args, ZoneArgs) and bool(args.robots) != (given.action == FREE):
            return f"'{given.action}' is for all robots" if args.robots else "it names no robot"
        return f"what is said with '{given.action}' can't be read" if args is None else self._words(args, standing)

    def _words(self, args: OrderArgs, standing: Mapping[str, StandingOrder]) -> str:
        """Return why the arguments are infeasible, or ''."""
        if isinstance(args, Goto | Waypoints | Altitude):
            return self._places(args, _standing(standing, "fence", Fence))
        if isinstance(args, Behave):
            return self._behaviour(args)
        if isinstance(args, TerritoryRelease | OnlyTask | ZoneArgs):  # the log knows no territory, load or zone
            return ""
        if isinstance(args, Form):
            found, most = len(args.slots), self.fleet.count
            least = self.fleet.running - (self.fleet.base is not None)  # the base needs no slot
            return "" if least <= found <= most else f"{found} places for {least} robots, must be one for each"
        gotos = [goal for each in standing.values() for goal in waypoints(args_of(each.order))[-1:]]
        goals = [(goal[0], goal[1]) for goal in gotos]  # mission goals count until all robots are sent elsewhere
        return self._fence(args, goals if "goal" in standing or not self._uses_world else [*self._goals, *goals])

    def _address(self, given: OrderToSome) -> str:
        """Return why the addressees are invalid, or ''."""
        if given.action not in TO_SOME:
            return f"'{given.action}' is for all robots; {', '.join(_NAMED)} can be for some"
        robots = addressed(given)
        if not robots or robots >> self.fleet.count:
            return f"it names a robot beyond the {self.fleet.count} of the swarm" if robots else "it names no robot"
        return ""

    def _places(self, args: OrderArgs, fence: Fence | None) -> str:
        points, ordered = waypoints(args), [] if fence is None else fence.corners
        if isinstance(args, Waypoints) and not 1 <= len(points) <= MOST_WAYPOINTS:
            return f"the route has {len(points)} waypoints, must have 1 to {MOST_WAYPOINTS}"
        for x, y, *_ in points:
            if not all(fences.inside(corners, x, y) for corners in (self._bounds, ordered) if corners):
                return f"the {'goal' if isinstance(args, Goto) else 'waypoint'} [{x:g}, {y:g}] is outside of the fence"
        return ""

    def _behaviour(self, args: Behave) -> str:
        if self._uses_world and args.name not in self._behaviours:
            return f"there is no behaviour '{args.name}'{nearest(args.name, self._behaviours)}"
        if args.name == "formation":
            return "a formation needs its places: order 'formation'"
        if args.name in LED and (args.robot is None or args.robot >= self.fleet.count):
            return f"'{args.name}' needs a robot of the swarm, its {LED[args.name]}"
        if args.name == "follow" and args.robot == self.fleet.base:
            return "'follow' needs a leader that moves, and this robot is the base"
        return ""

    def _fence(self, fence: Fence, goals: Sequence[fences.Corner]) -> str:
        """Return why the robots could not stay inside a geofence or do their task in it, or ''."""
        corners = fence.corners
        if not 3 <= len(corners) <= MOST_CORNERS:
            return f"a fence of {len(corners)} corners, must have 3 to {MOST_CORNERS}"
        crossed = fences.crossing(corners)
        if crossed is not None:
            return f"sides {crossed[0]} and {crossed[1]} of the fence touch or cross each other"
        if self._bounds and not fences.within(corners, self._bounds):
            return "the fence leaves the bounds of the scenario"
        area = fences.free_area(corners, self.fleet.clearance)
        if area < self.fleet.area:
            needed = f"{self.fleet.running} robots take {self.fleet.area:.2f}"
            return f"the fence has {max(area, 0.0):.2f} m^2 of room, {needed}"
        # ordering the scenario's own bounds lifts a geofence, whatever their shape
        may_be_bounds = not self._uses_world or set(corners) == set(self._bounds)
        narrow = None if may_be_bounds else fences.neck(corners, self.fleet.clearance)
        if narrow is not None:
            place = f"[{narrow[0]:g}, {narrow[1]:g}]"
            return f"the fence parts the swarm at {place}: there it must be {2.0 * self.fleet.clearance:.2f} m wide"
        return self._left_out(corners, goals) or self._band(fence)

    def _left_out(self, corners: Sequence[fences.Corner], goals: Sequence[fences.Corner]) -> str:
        """Describe a goal or site that is outside a geofence or too close to it, or return ''."""
        places = [("goal", goal) for goal in goals] + [("place", site) for site in self._sites]
        for what, (x, y) in places:
            if not fences.inside(corners, x, y):
                return f"the fence leaves out the {what} [{x:g}, {y:g}]"
            near = fences.distance(corners, x, y)
            if near < self.fleet.clearance:
                return f"the {what} [{x:g}, {y:g}] is {near:.2f} m from the fence, must be {self.fleet.clearance:.2f}"
        return ""

    def _band(self, fence: Fence) -> str:
        if fence.altitude is None:
            return ""
        (low, high), (lowest, highest) = fence.altitude, self._altitude
        if self._uses_world and not (lowest <= low and high <= highest):
            return f"altitudes from {low:g} to {high:g} m leave the scenario's, {lowest:g} to {highest:g}"
        if high - low < LEAST_BAND:
            return f"altitudes from {low:g} to {high:g} m are {high - low:.2f} m, must be at least {LEAST_BAND:g}"
        return ""


_Kind = TypeVar("_Kind", Goto, Fence)


def _standing(standing: Mapping[str, StandingOrder], about: str, kind: type[_Kind]) -> _Kind | None:
    """Return the arguments of the order in force for a subject."""
    given = standing.get(about)
    args = None if given is None else args_of(given.order)
    return args if isinstance(args, kind) else None


def changed(task: Task, orders: Iterable[Order], altitude: float) -> Task:
    """Apply orders to a task; `altitude`, m, completes goals that have none. The goal of a route is its end."""
    base = task.base
    for given in orders:
        args = args_of(given)
        if isinstance(args, Goto | Waypoints | Form | Behave):  # a base set by `explore` applies to that order only
            task = replace(task, base=base)
        task = _changed(task, args, altitude)
    return task


def _changed(task: Task, args: OrderArgs | None, altitude: float) -> Task:
    if isinstance(args, Goto | Waypoints):
        kept = WITH_GOAL if isinstance(args, Goto) else ON_ROUTE
        behaviour = task.behaviour if task.behaviour in kept else "rendezvous"
        goal = np.array([*waypoints(args)[-1], altitude][:3])
        return replace(task, behaviour=behaviour, goal=goal, agreed_goal=None)
    if isinstance(args, Form):
        slots = np.array([[*slot, 0.0][:3] for slot in args.slots])
        return replace(task, behaviour="formation", slots=slots, centre=None, shapes=())
    if isinstance(args, Behave):
        about = {LED[args.name]: args.robot} if args.name in LED else {}
        return replace(task, behaviour=args.name, **about)  # type: ignore[arg-type]
    return task
