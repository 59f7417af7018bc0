"""The part of a robot's configuration that the guarantees rest on."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.safety.settings.corridor import ApproachCorridor
    from swarm_consensus.safety.settings.teammates import TeammateModel
    from swarm_consensus.safety.settings.terrain import Terrain

_LINKED_TRAVEL: Final = 6.0  # m, for which the region around a lost robot is small enough
PASSING_MARGIN: Final = 0.15  # m beyond their separation, that two robots need for their planes while they move
_GIVEN_UP: Final = 2.0 / 3.0  # of the bound beyond that of creeping; the rest allows half the speed limit


@dataclass(frozen=True, slots=True)
class Zone:
    """A zone of the world file, as it applies to one robot."""

    name: str
    corners: tuple[tuple[float, float], ...]  # m
    speed: float = math.inf  # m/s
    direction: float | None = None  # rad, counter-clockwise from east
    capacity: int = 0  # 0: unlimited
    door: bool = False


@dataclass(frozen=True, slots=True)
class Peer:
    """One entry of the roster."""

    name: str
    radius: float  # m, of a sphere that contains the body
    reach: float  # m, tracking error bound: from the setpoint to the body's centre
    speed: float  # m/s, speed limit of the setpoint
    trails: bool = False  # the body has inertia, and trails its setpoint
    silence: float = 0.0  # s, command timeout: the vehicle keeps its last command this long
    home: tuple[float, float, float] | None = None  # m, start position of the body's centre; None: anywhere
    flies: bool = False  # while it is switched off, it may be on the ground below that position
    height: float = 0.0  # m, of its centre when it rests on the ground
    localisation: tuple[float, float] = (0.0, 0.0)  # m, bound on its position error: horizontal, vertical
    sees: bool = False  # it has a scanner
    creep_reach: float = 0.0  # m, tracking error bound at creeping speed, or less

    @property
    def greatest_relief(self) -> float:
        return relief_for(self.reach, self.creep_reach)

    @property
    def lands(self) -> bool:
        """Whether it has an autopilot, which lands it where it is if its node or its radio fails."""
        return self.flies and self.trails


def start_tolerance(reach: float, error: float) -> float:
    """Return the tolerance of the start position, m, from the tracking and horizontal localisation error bounds.

    The localisation error counts twice, because the position was surveyed with a similar receiver.
    """
    return reach + 2.0 * error


def relief_for(reach: float, creep_reach: float) -> float:
    """Return the part of its tracking error bound that a rover gives up to pass closely, m (`close_passing`)."""
    return _GIVEN_UP * (reach - creep_reach)


def sight_room(roster: tuple[Peer, ...], peer: Peer) -> float:
    """Return the true distance that a robot's setpoint keeps from walls if it `senses_walls`, m.

    It exceeds the margin of every line of sight, so that a wall touches no link at an end.
    """
    widest = max([each.reach + each.localisation[0] for each in roster])
    return max(peer.radius + peer.creep_reach + 0.02, widest + 0.04)


@dataclass(frozen=True, slots=True)
class PeopleModel:
    """The assumption and the promise of passive safety."""

    walking_speed: float  # m/s, that no person exceeds
    contact_speed: float  # m/s, that the robot does not exceed when a person reaches it


class SafetyConfig:
    """What the core reads of an `AgentConfig`, which documents the fields. Durations are in ticks."""

    __slots__ = ()

    index: int
    roster: tuple[Peer, ...]
    vehicle: VehicleModel
    rate: int
    radio_range: float
    margin: float
    gain: float
    max_age: int
    lost_after: int
    redundancy: int
    start_links: frozenset[int]
    obstacles: tuple[Prism, ...]
    fence: Array
    altitude: tuple[float, float]
    blocking: tuple[Prism, ...]
    walls_block: bool
    walls_show: bool
    wall_ranges: tuple[float, ...]
    walls: tuple[Prism, ...]
    people: PeopleModel | None
    start: Array | None
    anywhere: bool
    begins: bool
    parking: tuple[Prism, ...]
    corridors: tuple[ApproachCorridor, ...]
    stacked: bool
    land_after: int
    terrain: Terrain | None
    zones: tuple[Zone, ...]
    teammates: TeammateModel | None
    computers: tuple[int, ...]
    joint: tuple[SafetyConfig, ...]
    site_revision: int
    advertised_speed: float

    def linked_travel(self, robot: int) -> int:
        """Return how far a robot travels beyond the last grant of a linked robot, in ticks at its speed limit."""
        speed = max(self.roster[robot].speed, self.advertised_speed if robot == self.index else 0.0)
        ticks = math.ceil(_LINKED_TRAVEL / (speed * self.period))
        return min(max(ticks, self.max_age), 2 * self.max_age)

    @property
    def is_computer(self) -> bool:
        """Whether this member of the roster has no body."""
        return self.index in self.computers

    @property
    def restarted(self) -> bool:
        """Whether the robot rejoins a mission that it was part of."""
        return self.start is None and not self.begins

    @property
    def names(self) -> tuple[str, ...]:
        return tuple([peer.name for peer in self.roster])

    @property
    def senses_walls(self) -> bool:
        """Whether links keep line of sight past unmapped walls, for which all robots need scanners."""
        has_links = len(self.roster) > 1 and self.redundancy > 0
        return self.walls_block and has_links and self.walls_show and all(peer.sees for peer in self.roster)

    @property
    def period(self) -> float:
        """Duration of a tick, s."""
        return 1.0 / self.rate
