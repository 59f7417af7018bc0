"""What an order says, and what becomes of a robot's task by it. All robots read an order alike."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from types import MappingProxyType
from typing import Annotated, Any, TypeAlias, TypeVar

import msgspec
import numpy as np
from msgspec import Meta

from swarm_consensus.arrays import Array
from swarm_consensus.errors import UNREADABLE, nearest
from swarm_consensus.motion.behaviour import Task
from swarm_consensus.motion.behaviours import SHIPPED
from swarm_consensus.network.frame import pack_ids
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.safety import CLEARANCE
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.systems.operators import polygons as fences
from swarm_consensus.systems.operators.roles import Order, OrderToSome, StandingOrder, addressed

FARTHEST = 1e6  # m
NOWHERE = np.zeros((0, 2))
WITH_GOAL = ("rendezvous", "go_to", "formation", "flocking")  # behaviours that head for a goal
LED = {"follow": "leader", "explore": "base"}  # behaviours about one robot, and as what the task has it
MOST_CORNERS = 16  # of a fence
TO_SOME = ("goto", "halt", "resume", "land", "home", "arm", "disarm")  # orders that can be for some robots only
LEAST_BAND = 2.0 * VEHICLES["multirotor"].reach + 0.1  # m, height of a band in which a multirotor has altitudes left
Metres = Annotated[float, Meta(ge=-FARTHEST, le=FARTHEST)]
Place = Annotated[list[Metres], Meta(min_length=2, max_length=3)]


class Goto(msgspec.Struct, array_like=True, frozen=True):
    """A place in the world frame, [x, y] or [x, y, z], m."""

    goal: Place


class Behave(msgspec.Struct, array_like=True, frozen=True):
    """A behaviour, and the robot that it is about, if it is about one: its place in the roster."""

    name: Annotated[str, Meta(max_length=64)]
    robot: Annotated[int, Meta(ge=0, le=255)] | None = None


class Form(msgspec.Struct, array_like=True, frozen=True):
    """Places about the centre of a formation, one for each robot, m."""

    slots: list[Place]


class Fence(msgspec.Struct, array_like=True, frozen=True):
    """What no robot leaves: corners [x, y], m; and the altitudes of multirotors, lowest and highest, m, if changed."""

    corners: list[tuple[Metres, Metres]]
    altitude: tuple[Metres, Metres] | None = None


Words: TypeAlias = Goto | Behave | Form | Fence
_KINDS: dict[str, type[Any]] = {"goto": Goto, "behaviour": Behave, "formation": Form, "fence": Fence}
_encoder = msgspec.msgpack.Encoder()


def order(action: str, words: Words | None = None, robots: Iterable[int] | None = None) -> Order:
    """Return an order to all robots, or to some, by their places in the roster."""
    said = b"" if words is None else _encoder.encode(words)
    return Order(action, said) if robots is None else OrderToSome(action, said, pack_ids(robots))


def words_of(given: Order) -> Words | None:
    """Return what an order says; None if it says nothing, or nothing that can be read."""
    kind = _KINDS.get(given.action)
    if kind is None:
        return None
    try:
        words: Words = msgspec.msgpack.decode(given.data, type=kind)
    except UNREADABLE:
        return None
    return words


class OrderValidator:
    """Says why no robot can carry out an order. In plain arithmetic, so that all robots come to the same.

    Parameters
    ----------
    config
        Any robot's orders: what is read of them is the same for all.
    goals, sites
        To where the mission sends anybody, and docks and what is patrolled, (g, 2) and (s, 2) m: no fence leaves these
        out.
    """

    def __init__(self, config: AgentConfig, goals: Array = NOWHERE, sites: Array = NOWHERE) -> None:
        self._bounds = [(float(x), float(y)) for x, y in config.fence]
        self._altitude = config.altitude
        self._goals = [(float(x), float(y)) for x, y in goals]
        self._sites = [(float(x), float(y)) for x, y in sites]
        self._count, self._base = len(config.roster), config.task.base
        # not what else is installed, which may differ from robot to robot
        self._behaviours = sorted({*SHIPPED, config.task.behaviour})
        sizes = [peer.radius + peer.reach + peer.localisation[0] for peer in config.roster]
        self._clearance = max(sizes) + CLEARANCE
        self._room = sum((2.0 * size) ** 2 for size in sizes)

    def __call__(self, given: Order, standing: Mapping[str, StandingOrder] = MappingProxyType({})) -> str:
        """Return why not, or ''.

        Parameters
        ----------
        given
            The order.
        standing
            What is in force in the log, by what it is about.
        """
        fault = self._address(given) if isinstance(given, OrderToSome) else ""
        if given.action not in _KINDS and not fault:
            fault = f"'{given.action}' takes no words" if given.data else ""
        if fault or given.action not in _KINDS:
            return fault
        words = words_of(given)
        return f"what is said with '{given.action}' can't be read" if words is None else self._words(words, standing)

    def _words(self, words: Words, standing: Mapping[str, StandingOrder]) -> str:
        """Say why nobody can do as the words say, or ''."""
        if isinstance(words, Goto):
            return self._place(words.goal, _standing(standing, "fence", Fence))
        if isinstance(words, Behave):
            return self._behaviour(words)
        if isinstance(words, Form):
            found, most = len(words.slots), self._count
            least = most if self._base is None else most - 1  # the base takes none
            return "" if least <= found <= most else f"{found} places for {least} robots, must be one for each"
        gotos = [to.goal for each in standing.values() if isinstance(to := words_of(each.order), Goto)]
        goals = [(goal[0], goal[1]) for goal in gotos]  # the mission's own count while not all were sent elsewhere
        return self._fence(words, goals if "goal" in standing else [*self._goals, *goals])

    def _address(self, given: OrderToSome) -> str:
        """Say why an order can't be for the robots that it names."""
        if given.action not in TO_SOME:
            return f"'{given.action}' is for all robots; {', '.join(TO_SOME)} can be for some"
        robots = addressed(given)
        if not robots or robots >> self._count:
            return "it names no robot" if not robots else f"it names a robot beyond the {self._count} of the swarm"
        return ""

    def _place(self, goal: Sequence[float], fence: Fence | None) -> str:
        x, y = goal[:2]
        ordered = [] if fence is None else fence.corners
        for corners in filter(None, (self._bounds, ordered)):
            if not fences.inside(corners, x, y):
                return f"the goal [{x:g}, {y:g}] is outside of the fence"
        return ""

    def _behaviour(self, words: Behave) -> str:
        if words.name not in self._behaviours:
            return f"there is no behaviour '{words.name}'{nearest(words.name, self._behaviours)}"
        if words.name == "formation":
            return "a formation needs its places: order 'formation'"
        if words.name in LED and (words.robot is None or words.robot >= self._count):
            return f"'{words.name}' needs a robot of the swarm, its {LED[words.name]}"
        if words.name == "follow" and words.robot == self._base:
            return "'follow' needs a leader that moves, and this robot is the base"
        return ""

    def _fence(self, fence: Fence, goals: Sequence[fences.Corner]) -> str:
        """Say why robots could not keep to a fence, or could not do what they are to do in it."""
        corners = fence.corners
        if not 3 <= len(corners) <= MOST_CORNERS:
            return f"a fence of {len(corners)} corners, must have 3 to {MOST_CORNERS}"
        crossed = fences.crossing(corners)
        if crossed is not None:
            return f"sides {crossed[0]} and {crossed[1]} of the fence touch or cross each other"
        if self._bounds and not fences.within(corners, self._bounds):
            return "the fence leaves the bounds of the scenario"
        room = fences.room(corners, self._clearance)
        if room < self._room:
            return f"the fence has {max(room, 0.0):.2f} m^2 of room, {self._count} robots take {self._room:.2f}"
        # the scenario's own bounds lift a fence, whatever they are like
        narrow = None if set(corners) == set(self._bounds) else fences.neck(corners, self._clearance)
        if narrow is not None:
            place = f"[{narrow[0]:g}, {narrow[1]:g}]"
            return f"the fence parts the swarm at {place}: there it must be {2.0 * self._clearance:.2f} m wide"
        return self._left_out(corners, goals) or self._band(fence)

    def _left_out(self, corners: Sequence[fences.Corner], goals: Sequence[fences.Corner]) -> str:
        """Name a place that robots are sent to and that a fence leaves out, or to which it is too near."""
        places = [("goal", goal) for goal in goals] + [("place", site) for site in self._sites]
        for what, (x, y) in places:
            if not fences.inside(corners, x, y):
                return f"the fence leaves out the {what} [{x:g}, {y:g}]"
            near = fences.distance(corners, x, y)
            if near < self._clearance:
                return f"the {what} [{x:g}, {y:g}] is {near:.2f} m from the fence, must be {self._clearance:.2f}"
        return ""

    def _band(self, fence: Fence) -> str:
        if fence.altitude is None:
            return ""
        (low, high), (lowest, highest) = fence.altitude, self._altitude
        if not (lowest <= low and high <= highest):
            return f"altitudes from {low:g} to {high:g} m leave the scenario's, {lowest:g} to {highest:g}"
        if high - low < LEAST_BAND:
            return f"altitudes from {low:g} to {high:g} m are {high - low:.2f} m, must be at least {LEAST_BAND:g}"
        return ""


_Kind = TypeVar("_Kind", Goto, Fence)


def _standing(standing: Mapping[str, StandingOrder], about: str, kind: type[_Kind]) -> _Kind | None:
    """Return what an order in force says."""
    given = standing.get(about)
    words = None if given is None else words_of(given.order)
    return words if isinstance(words, kind) else None


def changed(task: Task, orders: Iterable[Order], altitude: float) -> Task:
    """Return the task after orders; the altitude, m, is for goals that name none."""
    base = task.base
    for given in orders:
        words = words_of(given)
        if isinstance(words, Goto | Form | Behave):  # whom an order to explore made the base is it for that alone
            task = replace(task, base=base)
        task = _changed(task, words, altitude)
    return task


def _changed(task: Task, words: Words | None, altitude: float) -> Task:
    if isinstance(words, Goto):
        behaviour = task.behaviour if task.behaviour in WITH_GOAL else "rendezvous"
        goal = np.array([*words.goal, altitude][:3])
        return replace(task, behaviour=behaviour, goal=goal, agreed_goal=None)
    if isinstance(words, Form):
        slots = np.array([[*slot, 0.0][:3] for slot in words.slots])
        return replace(task, behaviour="formation", slots=slots, centre=None, shapes=())
    if isinstance(words, Behave):
        about = {LED[words.name]: words.robot} if words.name in LED else {}
        return replace(task, behaviour=words.name, **about)  # type: ignore[arg-type]
    return task
