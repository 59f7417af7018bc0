"""Behaviours: laws that say where a robot would like to go, registered by name.

A law is a function of a `Situation`. It knows nothing of safety: the barrier filter comes after it. One that remembers
something from tick to tick is a class, made once for each robot from a `Briefing`, and called with each `Situation`. A
world file names either as ``package.module:name``, or by the name under which ``@law("name")`` or
``@behaviour("name")`` registered it.
On an errand to a dock a robot does not ask its law; if that has a method ``meanwhile``, it calls it instead, and says
to laws of its name what that returns, if it is not None. The base asks its law as all others do, says what that says,
and stays.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from importlib import import_module
from typing import Any, TypeAlias

import msgspec
import numpy as np
from msgspec import Raw
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, Vector
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.motion.potential import repelled
from swarm_consensus.motion.safety.obstacles import Prism

Aside: TypeAlias = Callable[[Array, Array], Array]
"""From where a robot would head for and its goal, (d,) m each, to where it heads so that no wall cuts its links."""
Way: TypeAlias = Callable[[Array, Array], Array]
"""From a position to a place, (d,) m each: where to head for."""
Rise: TypeAlias = Callable[[Array, Array], float]
"""From a position to another robot, (d,) m each: how far to climb so as to be above walls with it, m."""
_NO_SLOTS = np.zeros((0, 3))


@dataclass(frozen=True, slots=True)
class Peak:
    """A place that matters: a Gaussian bump of a density over the plane."""

    at: Array  # (2,) m
    width: float  # m, standard deviation
    weight: float  # of the bump's top, beside a uniform density of 1


@dataclass(frozen=True, slots=True)
class Shape:
    """What a formation changes to."""

    at: float  # s, since the mission began
    slots: Array  # (s, 3) m, about its centre


@dataclass(frozen=True, slots=True)
class Task:
    """What the mission asks of one robot; a behaviour reads what it needs."""

    behaviour: str
    goal: Array | None = None  # (3,) m; None: the mission names no goal, or does not tell this robot
    altitude: float = 0.0  # m, at which the robot began, also before a crash; 0 on the ground
    grounded: bool = False  # whether robots that can't fly come along: it does not cross a wall that would hide them
    slots: Array = field(default_factory=lambda: _NO_SLOTS)  # (s, 3) m, of a formation, about its centre
    spacing: float | None = None  # m, wished between neighbours; None: the behaviour's own choice
    density: tuple[Peak, ...] = ()  # where robots are wanted more
    leader: int | None = None  # roster index of whom the others follow
    agreed_goal: str | None = None  # the quantity, or mapped field, whose present value, or peak, is the goal, [x, y] m
    agreed_speed: str | None = None  # the choice whose present value limits the speed, m/s, once all agreed on it
    spread: float | None = None  # s, for which a swarm that seeks spreads before it gathers
    base: int | None = None  # roster index of the robot that stays where it is, and to which the others keep a way
    points: Array = field(default_factory=lambda: _NO_SLOTS[:, :2])  # (p, 2) m, to be visited in turn
    options: Mapping[str, Any] = field(default_factory=dict)  # for a user's own law
    centre: int | None = None  # roster index of the robot about which a formation stands; None: it stands about a place
    shapes: tuple[Shape, ...] = ()  # of a formation, after its first one, in their order
    sight: float | None = None  # m, how far the robot sees; None: the behaviour's own choice
    cruise: float | None = None  # m/s, at which a flock travels; None: each at its own limit

    def above(self, place: Array, position: Array) -> Array:
        """Return a place, (d,) m, at the altitude of a robot that goes there, but not lower than it began.

        It may have fallen or landed, and low walls are in no map of who began above them.
        """
        return np.concatenate((place[:2], np.maximum(position[2:], self.altitude)))


def level(position: Array, other: Array) -> float:
    """Stay at your altitude."""
    return 0.0


class Briefing(msgspec.Struct, frozen=True):
    """What a behaviour is told before the mission; nothing in it changes afterwards."""

    task: Task
    index: int  # own place in the roster
    count: int  # robots in the swarm
    dims: int  # 2 on the ground, 3 in the air
    period: float  # s, duration of a tick
    speed: float  # m/s, own limit
    link: float  # m, longest distance at which a link to one of its own kind is kept
    clearance: float  # m, smallest distance of the own reference to obstacles and fence
    fence: Array  # (m, 2) m
    obstacles: tuple[Prism, ...]
    guidance: ShortestPaths  # shortest ways in this map
    way: Way  # to wherever others are, over walls where none leads round them
    rise: Rise = level  # to come along over walls with another robot
    speeds: tuple[float, ...] = ()  # m/s, limit of each robot of the roster


def straight(ahead: Array, goal: Array) -> Array:
    """Head for where you would, where no wall cuts links."""
    return ahead


class Situation(msgspec.Struct, frozen=True):
    """What a law sees at one tick: this robot, its goal and the others as it knows them."""

    tick: int  # of the swarm's clock
    position: Array  # (d,) m, own reference
    velocity: Array  # (d,) m/s, of the own reference in the period before
    goal: Array | None  # (d,) m; None: the mission names no goal
    waypoint: Way | None  # to the mission's goal
    others: NDArray[np.intp]  # (k,) roster indexes of the living others
    offset: Array  # (k, d) m, own reference minus the last known one of each of them
    distance: Array  # (k,) m, to each of them (in space, also for a robot that moves in the plane)
    separation: Array  # (k,) m, smallest distance allowed to each of them
    other_velocity: Array  # (k, d) m/s, of each other's reference when it was last heard itself; 0 if it never was
    linked: NDArray[np.bool_]  # (k,) those whose link this robot holds
    pushing: NDArray[np.bool_]  # (k,) those that say they are far from their goal and not let through
    speed: float  # m/s, own limit
    count: int  # robots in the swarm
    notes: tuple[tuple[int, Raw], ...] = ()  # what laws of this name said, heard since the last tick: sender and words
    dead: tuple[Prism, ...] = ()  # what keeps ways as far from those who lie dead as the filter does, where walls are
    beside: Aside = straight  # only for goals to which a way was asked for: others have no field to look into
    charge: float | None = None  # share of the battery's capacity that is left; None: no battery is sensed
    readings: tuple[float, ...] = ()  # of the robot's sensors, in the order of the world's quantities
    base: int | None = None  # roster index of the robot that stays where it is; None: all move

    @property
    def moving(self) -> NDArray[np.bool_]:
        """Tell which of the others move, (k,): all but the base."""
        return np.asarray(self.others != (-1 if self.base is None else self.base))

    @property
    def widest(self) -> float:
        """Return the largest of the smallest distances allowed, m; 0 where there are no others."""
        return max(self.separation.tolist(), default=0.0)

    def towards(self, goal: Array) -> Array:
        """Return where to head for, round the walls if the goal is the mission's, shape (d,), m."""
        return goal if self.waypoint is None else self.beside(self.waypoint(self.position, goal), goal)

    def repulsion(self, width: float, speed: float) -> Vector:
        """Return how all others together push it away (`potential.Repulsion`), m/s; the third is 0 in the plane."""
        return repelled(self.offset, self.distance, self.separation, width, speed)


class PreferredVelocity(msgspec.Struct, frozen=True):
    """What a law asks for."""

    velocity: Array  # (d,) m/s
    arrived: bool  # True: the robot is where it should be, and need not push on if others are in the way
    pushing: bool = False  # True: if the robot is blocked now, it asks those who have arrived to make way
    left: float | None = None  # m, to where it wants to: links give way to who has least left; None: it calls nobody
    guided: bool = True  # False: nothing leads it round walls, so one that they hold up steps aside on its own
    note: bytes | None = None  # words for laws of this name on robots in reach, msgpack, as few bytes as will do
    keeps_course: bool = False  # True: it does not turn aside where others block it, as there is no room for that


Wish = PreferredVelocity  # as laws know it that were written for version 0.1
Law: TypeAlias = Callable[[Situation], PreferredVelocity]
Maker: TypeAlias = Callable[[Briefing], Law]
MAKERS: dict[str, Maker] = {}  # all that are registered, by name
OURS = "swarm_consensus.motion.behaviours"


def behaviour(name: str) -> Callable[[Maker], Maker]:
    """Register under a name what makes a law from a briefing.

    Raises
    ------
    ValueError
        If the name is taken: two laws of one name would make a mission mean two things.
    """

    def register(maker: Maker) -> Maker:
        if not maker.__module__.startswith(OURS):
            import_module(OURS)  # so that nobody takes the name of one of ours before that is there
        if name in MAKERS:
            raise ValueError(f"behaviour '{name}' is registered already, by {MAKERS[name].__module__}")
        MAKERS[name] = maker
        return maker

    return register


def law(name: str) -> Callable[[Law], Law]:
    """Register under a name a law that needs no briefing and remembers nothing.

    Raises
    ------
    ValueError
        As `behaviour`.
    """

    def register(function: Law) -> Law:
        def maker(_: Briefing) -> Law:
            return function

        maker.__module__ = function.__module__
        behaviour(name)(maker)
        return function

    return register


def registered() -> dict[str, Maker]:
    """Return the behaviours registered so far, by name."""
    return dict(MAKERS)
