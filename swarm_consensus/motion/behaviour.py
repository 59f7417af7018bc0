"""The behaviour interface: controllers that compute a robot's preferred velocity.

A behaviour maps a `Situation` to a `Control` or a `PreferredVelocity` once per tick. It need not avoid collisions or
maintain links, because the safety filter runs after it. A stateless behaviour is a function. A stateful one is a
callable class, constructed once per robot from a `Briefing`. A world file selects either as ``package.module:name``, or
by the name registered with ``@law("name")`` or ``@behaviour("name")``.

While a robot travels to a dock, its behaviour is not called. If the behaviour has a method ``meanwhile(situation)``,
that is called instead, and its result is sent like `PreferredVelocity.note` unless it is None. The base robot calls its
behaviour and sends its notes like any other robot, but does not move.

When a robot is added to the running swarm, a user's behaviour is constructed again. To keep its state, give it a method
``grow(briefing)``, which is called instead.

Positions and velocities are in the world frame. In array shapes, d is 2 for a ground robot and 3 for an aerial one.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, TypeAlias, TypeVar

import msgspec
import numpy as np
from msgspec import Raw
from msgspec.structs import force_setattr
from numpy.typing import NDArray

from swarm_consensus.motion.control import Control
from swarm_consensus.motion.excursion import Excursion
from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.motion.potential import repelled
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.utilities.arrays import Array, Vector

if TYPE_CHECKING:
    from swarm_consensus.motion.mapping.site_map import SiteMap
else:  # annotations must resolve at run time, but a swarm without scanners does not load the map's code
    SiteMap = Any

Aside: TypeAlias = Callable[[Array, Array], Array]
"""Maps a waypoint and its goal, (d,) m each, to an adjusted waypoint at which no wall cuts the robot's links."""
Way: TypeAlias = Callable[[Array, Array], Array]
"""Maps a position and a goal, (d,) m each, to the next waypoint, (d,) m."""
Rise: TypeAlias = Callable[[Array, Array], float]
"""Maps the positions of this robot and another, (d,) m each, to the climb, m, needed to cross walls together."""
_NO_SLOTS = np.zeros((0, 3))
_OMITTED: Any = np.zeros(0)


@dataclass(frozen=True, slots=True)
class Peak:
    """A Gaussian peak of the importance density over the plane."""

    at: Array  # (2,) m
    width: float  # m, standard deviation
    weight: float  # height of the peak, relative to a uniform density of 1


@dataclass(frozen=True, slots=True)
class Shape:
    """A scheduled change of formation."""

    at: float  # s, since the start of the mission
    slots: Array  # (s, 3) m, relative to the centre of the formation


@dataclass(frozen=True, slots=True)
class Task:
    """The mission parameters of one robot. Each behaviour reads only the fields that it needs.

    Attributes
    ----------
    behaviour : str
        Name of the behaviour.
    goal : Array or None
        Goal position, shape (3,), m. None if the mission has no goal or does not reveal it to this robot.
    altitude : float
        Altitude at which the robot started the mission, m; unchanged by a restart. 0 for a ground robot.
    grounded : bool
        Whether ground robots come along. If so, the robot does not fly over a wall that would hide them.
    slots : Array
        Formation slots relative to the centre of the formation, shape (s, 3), m.
    spacing : float or None
        Desired distance between neighbours, m. None lets the behaviour choose.
    density : tuple of Peak
        Regions that should be covered more densely.
    leader : int or None
        Index of the robot that the others follow.
    agreed_goal : str or None
        Name of the quantity whose current value, or of the mapped field whose peak, is the goal [x, y], m.
    agreed_speed : str or None
        Name of the choice whose current value limits the speed, m/s, once all robots have agreed on it.
    spread : float or None
        Time for which a seeking swarm spreads out before it gathers, s.
    base : int or None
        Index of the stationary robot to which the others stay connected.
    points : Array
        Points to visit in order, shape (p, 2), m.
    options : Mapping
        The world file's ``mission.options``.
    centre : int or None
        Index of the robot at the centre of a formation. None if the formation is centred on a position.
    shapes : tuple of Shape
        Formations that follow the first one, in order.
    sight : float or None
        Sensing range, m. None lets the behaviour choose.
    cruise : float or None
        Cruise speed of a flock, m/s. None means each robot's own speed limit.
    stay : float or None
        Time to spend at the goal if it is a waypoint of a route, s. None for any other goal.
    relays : tuple of int
        Indices of the robots that do no work, and keep the others connected to the base.
    informed : int
        Number of robots that know the goal. 0 if the world file does not list them, so that all know it.
    computers : tuple of int
        Indices of the voters that have no body. They count in `Briefing.count`, but are in no `Situation`.
    dimensions : int
        The world file's ``mission.dimensions``: 2 or 3.
    """

    behaviour: str
    goal: Array | None = None
    altitude: float = 0.0
    grounded: bool = False
    slots: Array = field(default_factory=lambda: _NO_SLOTS)
    spacing: float | None = None
    density: tuple[Peak, ...] = ()
    leader: int | None = None
    agreed_goal: str | None = None
    agreed_speed: str | None = None
    spread: float | None = None
    base: int | None = None
    points: Array = field(default_factory=lambda: _NO_SLOTS[:, :2])
    options: Mapping[str, Any] = field(default_factory=dict)
    centre: int | None = None
    shapes: tuple[Shape, ...] = ()
    sight: float | None = None
    cruise: float | None = None
    stay: float | None = None
    relays: tuple[int, ...] = ()
    informed: int = 0
    computers: tuple[int, ...] = ()
    dimensions: int = 2

    @property
    def idle(self) -> tuple[int | None, ...]:
        """The indices that take no part in the work: the base or None, the relays and the computers."""
        return (self.base, *self.relays, *self.computers)

    def workers(self, situation: Situation) -> NDArray[np.bool_]:
        """Return the mask of the other robots that share the work, shape (k,): neither the base nor relays."""
        return situation.moving & ~np.isin(situation.others, self.relays) if self.relays else situation.moving

    def above(self, place: Array, position: Array) -> Array:
        """Return `place`, (d,) m, at the altitude of `position`, but no lower than the starting altitude.

        The robot may have fallen or landed, and its map omits the walls that are below its starting altitude.
        """
        return np.concatenate((place[:2], np.maximum(position[2:], self.altitude)))


def level(position: Array, other: Array) -> float:
    """Return no climb: the default of `Briefing.rise`."""
    return 0.0


class Briefing(msgspec.Struct, frozen=True):
    """The configuration of a behaviour. Only `count` and `speeds` change during the mission, if a robot is added.

    Attributes
    ----------
    task : Task
        Mission parameters.
    index : int
        Index of this robot in the roster.
    count : int
        Number of robots in the swarm.
    dims : int
        d: 2 for a ground robot, 3 for an aerial one.
    period : float
        Duration of a tick, s.
    speed : float
        Speed limit of this robot, m/s.
    link : float
        Maximum length of a maintained link to a robot of the same kind, m.
    clearance : float
        Minimum distance from the setpoint to obstacles and the geofence, m.
    fence : Array
        Corners of the geofence, shape (m, 2), m.
    obstacles : tuple of Prism
        Obstacles of the map.
    guidance : PathGuide
        Path planner for the known walls and the sensed obstacles.
    way : callable
        ``way(position, goal)``, (d,) m each, returns the next waypoint, (d,) m, towards any point, such as another
        robot. The path crosses over walls if none leads around them.
    rise : callable
        ``rise(position, other)``, (d,) m each, returns the climb, m, needed to cross walls with another robot.
    speeds : tuple of float
        Speed limit of every robot, by robot index, m/s.
    map : SiteMap or None
        What the robots have seen so far. None if no robot has a scanner.
    scanners : tuple of ScannerModel
        Scanners of this robot.
    walls_block : bool
        Whether walls, known or not, block the radio.
    wall_range : float
        Radio range within which a link may still cross unmapped walls, m; 0 without ``radio.wall_loss_db``.
    excursion : Excursion
        Takes the robot out of radio range, if the world has ``control.apart_s``.
    roams : bool
        Whether robots may leave radio range freely, because their scanners keep them apart.
    """

    task: Task
    index: int
    count: int
    dims: int
    period: float
    speed: float
    link: float
    clearance: float
    fence: Array
    obstacles: tuple[Prism, ...]
    guidance: PathGuide
    way: Way
    rise: Rise = level
    speeds: tuple[float, ...] = ()
    map: SiteMap | None = None
    scanners: tuple[ScannerModel, ...] = ()
    walls_block: bool = False
    wall_range: float = 0.0
    excursion: Excursion = msgspec.field(default_factory=Excursion)
    roams: bool = False


def straight(ahead: Array, goal: Array) -> Array:
    """Return the waypoint unchanged: the default of `Situation.beside`, for worlds in which no wall cuts links."""
    return ahead


class MeasuredPose(msgspec.Struct, frozen=True):
    """The state of the vehicle by its odometry, with the noise and the lag that its setpoint lacks.

    Attributes
    ----------
    position : Array
        Position of the vehicle's centre, shape (d,), m.
    heading : float
        Heading, counter-clockwise from east, rad.
    velocity : Array
        Velocity in the world frame, shape (d,), m/s.
    """

    position: Array
    heading: float
    velocity: Array


class Situation(msgspec.Struct, frozen=True):
    """The input of a behaviour at one tick: the robot's state, its goal and the last known state of k other robots.

    Attributes
    ----------
    tick : int
        Current tick of the swarm's clock.
    position : Array
        Setpoint of this robot, shape (d,), m.
    velocity : Array
        Velocity of the setpoint during the previous tick, shape (d,), m/s.
    goal : Array or None
        Goal position, shape (d,), m. None if the mission has no goal.
    waypoint : callable or None
        ``waypoint(position, goal)``, (d,) m each, returns the next waypoint, (d,) m, to the mission's goal.
    others : ndarray of int
        Indices of the other robots that are not lost, shape (k,).
    offset : Array
        This robot's setpoint minus the last known setpoint of each other robot, shape (k, d), m.
    distance : Array
        Distance to each other robot, shape (k,), m. Measured in 3D, also for a ground robot.
    separation : Array
        Minimum allowed distance to each other robot, shape (k,), m.
    other_velocity : Array
        Setpoint velocity of each other robot as last received directly from it, shape (k, d), m/s; else 0.
    linked : ndarray of bool
        Whether this robot maintains a link to each other robot, shape (k,).
    pushing : ndarray of bool
        Whether each other robot reports that it is blocked far from its goal, shape (k,).
    speed : float
        Speed limit of this robot, m/s.
    count : int
        Number of robots in the swarm.
    notes : tuple of (int, Raw)
        Sender index and MessagePack payload of each note received from the same behaviour since the last tick.
        With ``mission.graph``, these are the neighbours' notes, relayed if necessary.
    dead : tuple of Prism
        In maps with walls, obstacles that keep paths as far from lost robots as the safety filter requires.
    beside : callable
        ``beside(waypoint, goal)``, (d,) m each, adjusts a waypoint so that no wall cuts the robot's links. Valid only
        for a goal to which a path has been requested, since it reads that goal's distance field.
    charge : float or None
        Remaining fraction of the battery capacity, 0 to 1. None without a battery sensor.
    readings : tuple of float
        Sensor readings, in the order and the units of the world file's quantities.
    base : int or None
        Index of the stationary robot. None if all robots move.
    standoff : float
        Distance beyond `separation` that a vehicle with a command timeout needs to move freely, m; else 0.
    is_neighbour : ndarray of bool
        Whether a law should listen to each other robot, shape (k,), by the world file's ``mission.graph``. Without a
        graph, these are the robots whose last directly received frame is younger than ``control.max_age_s``.
    age : Array
        Age of the state of each other robot, shape (k,), s. States from beyond radio range are relayed, and older.
    measured : MeasuredPose or None
        This robot's measured pose. None if it has no usable odometry, in which case no behaviour is called.
    index : int
        Index of this robot in the roster.
    period : float
        Duration of a tick, s.
    time : float
        Time since the mission began, s. All robots begin your law at 0, in simulation and on hardware.
    heading : float
        Measured heading of this robot, counter-clockwise from east, rad.
    other_heading : Array
        Latest heading of each other robot, shape (k,), rad; NaN if none was heard.
    weight : Array
        Weight of the graph's edge to each other robot, shape (k,); 0 for one that is no neighbour.
    shared : dict of str to Array
        Each neighbour's latest `Control.share`, shape (k, ...); NaN for a robot that is no neighbour, or from which
        nothing was heard. It has only the names that were heard.
    """

    tick: int
    position: Array
    velocity: Array
    goal: Array | None
    waypoint: Way | None
    others: NDArray[np.intp]
    offset: Array
    distance: Array
    separation: Array
    other_velocity: Array
    linked: NDArray[np.bool_]
    pushing: NDArray[np.bool_]
    speed: float
    count: int
    notes: tuple[tuple[int, Raw], ...] = ()
    dead: tuple[Prism, ...] = ()
    beside: Aside = straight
    charge: float | None = None
    readings: tuple[float, ...] = ()
    base: int | None = None
    standoff: float = 0.0
    is_neighbour: NDArray[np.bool_] = _OMITTED
    age: Array = _OMITTED
    measured: MeasuredPose | None = None
    index: int = 0
    period: float = 0.05
    time: float = 0.0
    heading: float = 0.0
    other_heading: Array = _OMITTED
    weight: Array = _OMITTED
    shared: dict[str, Array] = {}

    def __post_init__(self) -> None:
        """Complete a situation that a program has built: all other robots are neighbours, with current states."""
        if self.is_neighbour is _OMITTED:
            force_setattr(self, "is_neighbour", np.ones(len(self.others), dtype=bool))
        if self.age is _OMITTED:
            force_setattr(self, "age", np.zeros(len(self.others)))
        if self.other_heading is _OMITTED:
            force_setattr(self, "other_heading", np.full(len(self.others), np.nan))
        if self.weight is _OMITTED:
            force_setattr(self, "weight", self.is_neighbour.astype(float))

    @property
    def moving(self) -> NDArray[np.bool_]:
        """Mask of the other robots that move, shape (k,): all except the base."""
        return np.asarray(self.others != (-1 if self.base is None else self.base))

    @property
    def widest(self) -> float:
        """The largest entry of `separation`, m; 0 if there are no other robots."""
        return max(self.separation.tolist(), default=0.0)

    def towards(self, goal: Array) -> Array:
        """Return the next waypoint, shape (d,), m. It avoids walls if `goal` is the mission's goal."""
        return goal if self.waypoint is None else self.beside(self.waypoint(self.position, goal), goal)

    def repulsion(self, width: float, speed: float) -> Vector:
        """Return the total repulsion from the other robots (`potential.Repulsion`), m/s; z is 0 in the plane."""
        return repelled(self.offset, self.distance, self.separation, width, speed)


class PreferredVelocity(msgspec.Struct, frozen=True):
    """The output of a behaviour. The safety filter passes on the nearest safe velocity.

    Attributes
    ----------
    velocity : Array
        Preferred velocity of the setpoint, shape (d,), m/s.
    arrived : bool
        Whether the robot is at its goal, so that it need not get past robots that block it.
    pushing : bool
        Whether the robot, when blocked, asks robots that have arrived to move aside.
    left : float or None
        Remaining distance to the goal, m. Linked robots yield to the one with the least. None sends no yield request.
    guided : bool
        Whether the velocity follows a path around walls. If False, the robot sidesteps when a wall blocks it.
    note : bytes or None
        MessagePack payload for the same behaviour on the robots in radio range. Keep it as short as possible.
    keeps_course : bool
        If True, the robot does not sidestep when other robots block it. Use this where there is no space to.
    waits_for : int or None
        Index of the robot that this one waits for or makes way for; the status names it.
    unreachable : str
        With `arrived`: the part of its job that the robot has found no way to. The status reports this instead.
    """

    velocity: Array
    arrived: bool
    pushing: bool = False
    left: float | None = None
    guided: bool = True
    note: bytes | None = None
    keeps_course: bool = False
    waits_for: int | None = None
    unreachable: str = ""


Law: TypeAlias = Callable[[Situation], PreferredVelocity | Control]
Maker: TypeAlias = Callable[[Briefing], Law]
_Function = TypeVar("_Function", bound=Law)
MAKERS: dict[str, Maker] = {}  # registered behaviour factories, by name
_SHIPPED_PACKAGE = "swarm_consensus.motion.behaviours"


def is_built_in(maker: Maker) -> bool:
    return str(maker.__module__).startswith(_SHIPPED_PACKAGE)


def behaviour(name: str) -> Callable[[Maker], Maker]:
    """Return a decorator that registers a behaviour factory: a class or function that takes a `Briefing`.

    Raises
    ------
    ValueError
        If another of your modules has registered the name. The same module may do so again, as a notebook cell does.
        A built-in behaviour of that name is replaced.
    """

    def register(maker: Maker) -> Maker:
        other = MAKERS.get(name, maker)
        if is_built_in(other) != is_built_in(maker):  # a user's behaviour wins, whichever is imported first
            MAKERS[name] = other if is_built_in(maker) else maker
        elif other.__module__ != maker.__module__:
            raise ValueError(f"behaviour '{name}' is registered already, by {other.__module__}")
        else:
            MAKERS[name] = maker
        return maker

    return register


def law(name: str) -> Callable[[_Function], _Function]:
    """Return a decorator that registers a stateless behaviour: a function of a `Situation`.

    Raises
    ------
    ValueError
        If another of your modules has registered the name. The same module may do so again, as a notebook cell does.
        A built-in behaviour of that name is replaced.
    """

    def register(function: _Function) -> _Function:
        def maker(_: Briefing) -> Law:
            return function

        maker.__module__ = function.__module__
        behaviour(name)(maker)
        return function

    return register
