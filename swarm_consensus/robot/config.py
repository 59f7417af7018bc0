"""One robot's configuration. During a mission the roster grows at its end, and the site may be replaced."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from swarm_consensus.graph.schedule import GraphSchedule
from swarm_consensus.motion.behaviour import Task
from swarm_consensus.network.frame import ROOM
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.fingerprint import Fingerprint
from swarm_consensus.robot.identity import Trust
from swarm_consensus.safety.config import Peer, PeopleModel, SafetyConfig, Zone
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.robot.destination import Destination
    from swarm_consensus.safety.settings.corridor import ApproachCorridor
    from swarm_consensus.safety.settings.teammates import TeammateModel
    from swarm_consensus.safety.settings.terrain import Terrain


@dataclass(frozen=True, slots=True)
class BatteryModel:
    capacity: float  # J
    idle: float  # W, drawn while the robot is on
    motion: float  # J/m, drawn in addition per metre travelled
    charge: float  # W, maximum charging power


@dataclass(frozen=True, slots=True)
class AgentConfig(SafetyConfig):
    index: int  # robot index: its position in the roster, and its sender number on the radio
    roster: tuple[Peer, ...]  # the whole swarm, in the same order on every robot
    vehicle: VehicleModel
    rate: int  # ticks per second
    radio_range: float  # m
    margin: float  # m, radio range kept in reserve, beyond the tracking errors
    gain: float  # 1/s, share of a constraint's slack that may be used per second
    max_age: int  # ticks; the robot stops if a linked neighbour's state is older
    lost_after: int  # ticks of silence after which a robot is marked as lost
    redundancy: int  # detours needed to drop a link: 1; 2 tolerates one failure; 0 maintains no links
    start_links: frozenset[int]  # links maintained from the first tick; empty after a restart
    obstacles: tuple[Prism, ...]
    fence: Array  # (m, 2) m, polygon that no robot leaves; (0, 2) for none
    altitude: tuple[float, float]  # m, altitude band for the centre of a multirotor, in the world frame
    task: Task
    trust: Trust | None = None  # None: no authentication and no operators
    blocking: tuple[Prism, ...] = ()  # walls that block the radio; maintained links keep line of sight past them
    battery: BatteryModel | None = None  # None: unlimited energy
    start: Array | None = None  # (3,) m, start position; None: anywhere, as after a restart
    heading: float | None = None  # rad, start heading, counter-clockwise from east; None: any
    systems: tuple[Equipment, ...] = ()  # in order: a system may depend on earlier ones
    room: int = ROOM  # byte budget of a frame
    absent_after: int = 2**62  # ticks after which it starts without robots that never sent a frame
    armed: bool = True  # False: it does not move before it is ordered to arm
    battery_reserve: float | None = None  # charge with which a drone must land; None: a system manages its battery
    land_after: int = 2**62  # ticks for which a drone is cut off before it lands
    drift: float = 5.0  # m/s, fastest drift of a drone without a position
    walls_block: bool = False  # solid obstacles block the radio, also those that are not in `blocking`
    walls_show: bool = True  # a scan shows the same walls at every altitude of the robots
    wall_ranges: tuple[float, ...] = ()  # m, radio range through 1, 2, ... walls; links keep clear of any more
    walls: tuple[Prism, ...] = ()  # the solid ones among `obstacles`
    people: PeopleModel | None = None  # None: all obstacles are taken to stand still
    anywhere: bool = False  # robots announce their start positions, and the fleet may change (`membership`)
    begins: bool = False  # with `anywhere`: this start is not a restart after a crash
    parking: tuple[Prism, ...] = ()  # where robots are that are switched off and not heard of
    additions: tuple[bytes, ...] = ()  # the notices that added the last robots of the roster
    fingerprint: Fingerprint | None = None  # of the world file; None: it is neither sent nor compared
    apart: float = 0.0  # s for which it may work out of radio range, in a territory
    stacked: bool = False  # a drone with an autopilot may be above or below another robot
    places: Mapping[str, Destination] = field(default_factory=dict)  # those of the world file, by name
    corridors: tuple[ApproachCorridor, ...] = ()  # of those places; none for a multirotor
    terrain: Terrain | None = None  # None: the ground is level, at z = 0
    zones: tuple[Zone, ...] = ()
    teammates: TeammateModel | None = None  # None: the radio alone keeps robots apart
    takeover: int = 0  # ticks for which a joystick's command is valid; 0 if it is not in ``external.takeover``
    graph: GraphSchedule | None = None  # whom a law listens to; None: the robots that it hears directly
    assist: bool = True  # False: only the shield changes the command of the mission's behaviour or of a policy
    computers: tuple[int, ...] = ()  # indices of the members that count in every quorum, but have no body or position
    joint: tuple[SafetyConfig, ...] = ()  # during an update of the site: the configurations of both versions
    site_revision: int = 0  # how often the site has been replaced since the robot's start
    advertised_speed: float = 0.0  # m/s, its speed limit in the other robots' rosters, if its own has a lower one
    planned_speeds: tuple[float, ...] = ()  # m/s, of the founders, for behaviours; empty: those of the roster
    speed_warning: str = ""  # how assumed brakes concern its speed limit, with the repair

    @property
    def dims(self) -> int:
        """Dimensions that the robot moves in."""
        return self.vehicle.dims

    @property
    def takes_updates(self) -> bool:
        """Whether the site can change while the robot runs."""
        return self.fingerprint is not None and bool(self.fingerprint.site)

    @property
    def readings(self) -> int:
        """Number of sensor values in each tick input."""
        return sum([system.readings for system in self.systems])

    @property
    def founders(self) -> Any:
        """Initial membership of the replicated log; None if the robot stores no log."""
        return next((system.founders for system in self.systems if system.founders is not None), None)

    def orders_of(self, part: Any) -> Any:
        """Return a system's settings by the type of its component; None if the world has no such system."""
        return next((system.orders for system in self.systems if system.part is part), None)
