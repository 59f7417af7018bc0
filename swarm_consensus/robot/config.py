"""Everything one robot is told before the mission; nothing in it changes afterwards."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import Task
from swarm_consensus.motion.safety.obstacles import Prism
from swarm_consensus.network.frame import ROOM
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.identity import Trust
from swarm_consensus.robot.vehicle import VehicleModel


@dataclass(frozen=True, slots=True)
class Peer:
    """What every robot knows of each robot of the swarm, itself included."""

    name: str
    radius: float  # m, of the sphere that holds its body
    reach: float  # m, greatest distance from its reference to its body's centre
    speed: float  # m/s, bound on its reference's speed
    trails: bool = False  # its body has inertia, and comes after its reference
    silence: float = 0.0  # s, for which it goes on as told last when its node is dead
    home: tuple[float, float, float] | None = None  # m, where the centre of its body starts; None: anywhere
    flies: bool = False  # as long as it is off it may lie on the ground below that
    height: float = 0.0  # m, of its centre when it rests on the ground
    localisation: tuple[float, float] = (0.0, 0.0)  # m, bound on its position error: horizontal, vertical


@dataclass(frozen=True, slots=True)
class BatteryModel:
    """What a robot knows of its battery."""

    capacity: float  # J
    idle: float  # W, drains while the robot has power
    motion: float  # J/m, drains beside that, for each metre moved
    charge: float  # W, the most that it takes


@dataclass(frozen=True, slots=True)
class AgentConfig:
    """One robot's orders."""

    index: int  # own place in the roster, which is also the robot's number on the air
    roster: tuple[Peer, ...]  # the whole swarm, in the same order for all
    vehicle: VehicleModel
    rate: int  # ticks a second
    radio_range: float  # m
    margin: float  # m, kept free of a held link beside what tracking needs
    gain: float  # 1/s, share of a constraint's slack that may be used up per second
    max_age: int  # ticks, oldest news of a held neighbour that it still moves on
    lost_after: int  # ticks of silence after which a robot is presumed dead
    redundancy: int  # witnesses without whom no link is let go: 1, or 2 so that any one robot may die; 0: none is kept
    start_links: frozenset[int]  # links held from the first tick; empty for a robot that comes back after a crash
    obstacles: tuple[Prism, ...]
    fence: Array  # (m, 2) m, polygon that no robot leaves; (0, 2) for none
    altitude: tuple[float, float]  # m, band for the body's centre of a multirotor
    task: Task
    trust: Trust | None = None  # whom it trusts; None: frames are not sealed, and nobody commands
    blocking: tuple[Prism, ...] = ()  # walls that block the radio: held links are kept in sight past them
    battery: BatteryModel | None = None  # None: it does not end
    start: Array | None = None  # (3,) m, where it is switched on; None: anywhere, as for one that comes back
    heading: float | None = None  # rad, in which it faces there, counter-clockwise from east; None: not said
    systems: tuple[Equipment, ...] = ()  # that the mission switches on; some rest on those before them
    room: int = ROOM  # bytes of a frame that it says
    absent_after: int = 2**62  # ticks after which it sets out without those that were never heard of
    armed: bool = True  # False: it does not move before it is ordered to arm
    battery_reserve: float | None = None  # charge with which a drone is to land; None: a system sees to its battery
    land_after: int = 2**62  # ticks for which a drone is cut off before it lands
    drift: float = 5.0  # m/s, fastest drift of a drone without a position

    @property
    def names(self) -> tuple[str, ...]:
        """Names of all robots."""
        return tuple([peer.name for peer in self.roster])

    @property
    def readings(self) -> int:
        """Numbers that sensors put into each stimulus."""
        return sum([system.readings for system in self.systems])

    @property
    def founders(self) -> Any:
        """With whom a log begins for which the robot needs a disk; None: it needs none."""
        return next((system.founders for system in self.systems if system.founders is not None), None)

    def orders_of(self, part: Any) -> Any:
        """Return what the robot is told of a system, by the type of its part; None: the mission has no such system."""
        return next((system.orders for system in self.systems if system.part is part), None)

    @property
    def period(self) -> float:
        """Duration of a tick, s."""
        return 1.0 / self.rate
