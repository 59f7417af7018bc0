"""The input and output of one robot's tick: odometry, the driver's report, the command and the status."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum, IntEnum
from typing import Literal, NamedTuple, TypeAlias, TypeVar

import msgspec
import numpy as np

from swarm_consensus.motion.excursion import ExcursionPhase
from swarm_consensus.safety.limits import SpeedRule
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.territory import ClaimStage, Territory
from swarm_consensus.utilities.arrays import Array, Vector

MOVING = "moving"  # the one value of `Status.mode` that is a released code rather than a text
Motors: TypeAlias = Literal["armed", "disarming", "disarmed"]
"""The order to the driver: it takes off on "armed", and lands where it is and stops the motors on "disarmed"."""


class LifeState(str, Enum):
    """A state of the life cycle; the value is the status key ``state``."""

    BOOTING = "booting"  # the vehicle or its position is not known yet
    PREFLIGHT = "preflight"  # a check fails
    READY = "ready"  # all checks pass, and the robot waits for an order to arm
    ARMED = "armed"  # the motors run on the ground
    TAKING_OFF = "taking_off"
    IN_SWARM = "in_swarm"  # the vehicle follows the robot's velocity commands
    RETURNING = "returning"  # on the way to the take-off point
    LANDING = "landing"
    LANDED = "landed"  # like READY, after a flight
    PILOT = "pilot"  # a person controls the vehicle
    FAILSAFE = "failsafe"  # the autopilot or the driver controls the vehicle, or the driver has lost contact with it


NOT_ARMED = Hold(Reason.DISARMED, "not armed yet")


class Descent(IntEnum):
    """Where a robot must land. If two apply, the higher value takes precedence."""

    NONE = 0
    HOME = 1  # at its take-off point
    HERE = 2


class Fix(str, Enum):
    """The quality of a vehicle's position estimate."""

    GOOD = "good"
    GLITCH = "glitch"  # the autopilot rejects its GNSS measurements
    LOST = "lost"  # no GNSS fix or no position estimate: the vehicle may drift with the wind


class VehicleState(msgspec.Struct, frozen=True, gc=False):
    """What a driver reports of its vehicle, as values of the topic ``vehicle``.

    A driver uses these states:

    - BOOTING: it has no contact with the vehicle, and has not seen it in the air.
    - PREFLIGHT, READY: on the ground with the motors off; READY if only the order to arm is missing.
    - ARMED, TAKING_OFF, LANDING: it carries out the robot's order.
    - IN_SWARM: exactly while the vehicle follows ``cmd_vel``.
    - PILOT, FAILSAFE: as in `LifeState`.
    """

    state: LifeState
    fix: Fix = Fix.GOOD
    horizontal: float = 0.0  # m, current bound on the position error; 0: unknown
    vertical: float = 0.0  # m
    cancels: bool = False  # the vehicle has refused to arm, or needs a repair: any order to arm is void


@dataclass(slots=True)  # not frozen: construction would take three times as long
class Odometry:
    """The robot's estimate of its state, as in nav_msgs/Odometry."""

    tick: int  # tick at which it was measured
    position: Array  # (3,) m, world frame (ENU)
    orientation: Array  # (4,) quaternion x, y, z, w, body to world
    velocity: Array  # (3,) m/s, body frame (forward, left, up)
    angular_velocity: Array  # (3,) rad/s, body frame
    deviation: float = 0.0  # m, standard deviation of the position in its worst horizontal direction; 0: unknown


class VelocityCommand(msgspec.Struct, frozen=True, gc=False):
    """The vehicle's command until the next tick, as in geometry_msgs/Twist."""

    linear: Array  # (3,) m/s, forward, left, up in the robot's heading frame; a rover uses the first only
    yaw_rate: float  # rad/s, counter-clockwise seen from above


STOP = VelocityCommand(linear=np.zeros(3), yaw_rate=0.0)


@dataclass(frozen=True, slots=True)
class Value:
    """A robot's estimate of a consensus quantity."""

    name: str
    value: Array  # (d,) in the quantity's unit; NaN before the first input
    spread: float  # largest difference in any coordinate among its own value and those received in this tick


@dataclass(frozen=True, slots=True)
class Obeyed:
    """An order that a robot has begun to execute."""

    index: int  # of its entry in the log
    author: str
    action: str
    tick: int  # of the robot's clock
    to_all: bool = True  # False: it addresses some robots
    points: tuple[tuple[float, ...], ...] = ()  # m: the goal, the waypoints, or the corners of the geofence
    altitude: tuple[float, float] | None = None  # m, lowest and highest; equal for the order `altitude`
    behaviour: str = ""  # the name in the order `behaviour`


@dataclass(frozen=True, slots=True)
class OrdersStatus:
    """The state of operators' orders on one robot."""

    denied: str  # the last order denied since one was obeyed, with the reason
    obeyed: tuple[Obeyed, ...]  # the newest of each kind, in the order of the log
    lines: int  # of the journal
    armed: str = "armed"  # or "disarming" (coming to rest), or "disarmed"
    fence: str = ""  # "inside" or "outside" the ordered geofence; "" without one
    goal: tuple[float, float] | None = None  # m, the ordered goal; None: the mission's


class StatusReport:
    """A shipped system's part of a `Status`. Subclasses are in ``systems/*/status.py``, with a function `read`."""

    __slots__ = ()

    def entries(self) -> dict[str, str]:
        """Return its keys and values in the status topic."""
        raise NotImplementedError

    def recorded(self) -> dict[str, str]:
        """Return its keys and values in the recording of a run."""
        return {}

    def warnings(self) -> tuple[str, ...]:
        """Return what the user must know or repair. The node logs each text when it appears."""
        return ()


_Report = TypeVar("_Report", bound=StatusReport)


class LoggedValue(NamedTuple):
    """One value of `Control.log`."""

    shape: tuple[int, ...]
    numbers: tuple[float | None, ...]  # in C order; JSON has None for one that is not finite


class LawStep(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """What became of a motion law's command in one tick. Velocities are in the world frame, m/s."""

    velocity: Vector  # the law's own
    assisted: Vector  # the request to the shield
    filtered: Vector  # of the setpoint
    turned: float  # rad, by which sidestepping has turned it
    is_users: bool  # the law is a user's behaviour or policy
    neighbours: str  # hexadecimal bitmap of the robots that it listens to; '' for a shipped law that reads no graph
    causes: tuple[str, ...] = ()  # of each change from `velocity` to `filtered`; see docs/specification/laws.md
    yaw_rate: float | None = None  # rad/s, the law's own if it commands a unicycle
    log: dict[str, LoggedValue] = {}


@dataclass(slots=True)  # not frozen: construction would take three times as long
class Status:
    """A robot's status. Programs should use `state` and `reason`; `text` is for people."""

    mode: str  # "moving" while it follows its preferred velocity, or why not: "halted", "alone", ...
    reference: Array  # (3,) m, world frame: the setpoint at the next tick
    desired: Array  # (3,) m/s, world frame: the preferred velocity
    velocity: Array  # (3,) m/s, world frame: the filtered velocity
    held: tuple[str, ...]  # robots to which it maintains a link
    lost: tuple[str, ...]  # robots presumed failed
    active: tuple[str, ...]  # active constraints: "link rover_2", "fence", ...
    dropped: int  # frames refused since the start: garbage, replayed, wrong version, ...
    lambda2: float | None = None  # algebraic connectivity of the maintained links; None if unknown
    values: tuple[Value, ...] = ()  # estimates of the consensus quantities
    reports: tuple[StatusReport, ...] = ()  # of the log, decisions, files and docks
    orders: OrdersStatus | None = None  # None without operators
    refused: tuple[tuple[str, int], ...] = ()  # the dropped frames by cause
    charge: float | None = None  # state of charge, 0 to 1; None without a battery
    errand: str = ""  # what overrides its behaviour: "waiting for west", "charging at west", ...
    armed: str = "armed"  # or "disarming" (coming to rest), or "disarmed"
    tail: Array | None = None  # (3,) m, where its body trails the setpoint; None without inertia
    strays: float = 0.0  # m, tracking error beyond the bound; it keeps this much more distance
    faulty: bool = False  # a behaviour or a system has failed; `mode` has the error
    systems: Mapping[str, Mapping[str, float | str]] = field(default_factory=dict)  # status values of systems, by name
    state: LifeState = LifeState.IN_SWARM  # of the life cycle
    reason: Reason = Reason.NONE  # why it is not under way on its mission
    detail: str = ""  # the robot, operator, link or wall that the reason concerns
    members: tuple[tuple[str, str], ...] = ()  # robots that are not members: "joining", "left", "away" or "retired"
    vehicle: VehicleState | None = None  # the driver's last report; None without one
    reception: float | None = None  # share of a neighbour's frames received lately, for the worst link; None: no link
    altitude: float | None = None  # m, by its odometry; the setpoint differs during a take-off or landing
    speed: float | None = None  # m/s, by its odometry
    recorder_fault: str | None = None  # why its flight recorder cannot write; '' if it can, None without one
    awaited: tuple[str, ...] = ()  # with ``starts: anywhere``, the robots that it waits for
    longest_tick: float | None = None  # s, of the last 10 s; None in lockstep, where ticks have no deadline
    link_fault: str | None = None  # why its network link carries no frames; '' if it does, None without a network
    excursion: ExcursionPhase = ExcursionPhase.TOGETHER
    territories: tuple[Territory, ...] = ()  # its own and the others' that are claimed or held, as far as it knows
    claims: tuple[
        tuple[int, int, ClaimStage], ...
    ] = ()  # robot index, number and stage of each latest claim, ended or not
    overdue: tuple[tuple[str, str], ...] = ()  # robots that are not back by their deadline, and the area to search
    heading: float | None = None  # rad, counter-clockwise from east, by its odometry
    home: tuple[float, float] | None = None  # m, where the order `home` takes it; None until it knows its start
    behaviour: str = ""  # the one that it runs: the mission's, unless an order has replaced it
    internal_error: str = ""  # the exception in a shipped system that stops it, or else the latest that it has survived
    law: LawStep | None = None  # None unless the mission's motion law, or a policy, drives the robot
    taken_out: tuple[str, ...] = ()  # lost robots that an operator has declared off the floor
    speed_rule: SpeedRule = SpeedRule.NONE  # not in the status topic
    site_version: int = 1  # of the site that it works with; 0 while that is none of the fleet's

    def reports_of(self, kind: type[_Report]) -> list[_Report]:
        """Return the reports of one class, in the order of the world file."""
        return [each for each in self.reports if isinstance(each, kind)]

    def report_of(self, kind: type[_Report]) -> _Report | None:
        """Return the first report of a class; None if its system is not enabled or not running."""
        for each in self.reports:
            if isinstance(each, kind):
                return each
        return None

    @property
    def text(self) -> str:
        """`mode`, except that a robot that has arrived, waits or is blocked says so instead of "moving"."""
        if self.mode != MOVING:
            return f"{self.mode}; {self.link_fault}" if self.link_fault else self.mode
        if self.reason is Reason.WAITING:
            return f"waiting for {self.detail}"
        if self.reason is Reason.BLOCKED:
            return f"blocked by {self.detail}" if self.detail else "blocked"
        if self.reason is Reason.UNREACHABLE:
            return f"{self.detail} is unreachable"
        if self.reason is Reason.NO_INPUT:
            return self.errand
        return (self.detail or "arrived") if self.reason is Reason.ARRIVED else self.mode

    @property
    def is_stopped(self) -> bool:
        """Whether the robot cannot follow its mission. Arriving and waiting for right of way are part of it."""
        return self.mode != MOVING or self.reason in (Reason.BLOCKED, Reason.UNREACHABLE)

    @property
    def held_up_by(self) -> str:
        """What keeps the robot from its preferred velocity; '' if nothing does."""
        return ", ".join(self.active) if self.mode == MOVING else self.mode


def search_area(territory: Territory) -> str:
    """Describe where the holder of a territory is."""
    west, south, east, north = territory.shape.bounds
    bounds = f"x {west:.1f} to {east:.1f} m, y {south:.1f} to {north:.1f} m"
    return f"{territory.shape.area:.0f} m^2 within {bounds} (claim {territory.number})"


@dataclass(frozen=True, slots=True)
class Goal:
    """A goal for one robot, in the world frame."""

    x: float  # m
    y: float  # m
    altitude: float | None = None  # m; None: the present one. Ground robots ignore it.
    heading: float | None = None  # rad, counter-clockwise from east; None: any


@dataclass(frozen=True, slots=True)
class ControllerResult:
    """How a goal of an external controller has ended."""

    goal: int  # its number
    error: str = ""  # what follows "blocked by" in the status; '' for a success
    fault: Literal["", "station", "robot"] = ""  # of a failure to dock; '' if another attempt may succeed


@dataclass(frozen=True, slots=True)
class ControllerReport:
    """What an external controller has sent since the last tick; see `robot.controller`."""

    command: VelocityCommand | None = None
    result: ControllerResult | None = None
    unavailable: str = ""  # why it takes no goals, with the repair


@dataclass(slots=True)
class ExternalInput:
    """What the user's program has sent since the last tick."""

    command: VelocityCommand | None = None
    path: Array | None = None  # (k, 2) m, world frame, that the commands follow; k = 0 withdraws the last one
    goal: Goal | None = None  # replaces the last one
    cancel: bool = False  # ends the trip to the last goal
    controller: ControllerReport | None = None  # a rover that has got one lets that controller drive from then on


@dataclass(slots=True)  # not frozen: construction would take three times as long
class TickInput:
    tick: int  # tick of the swarm's clock
    odometry: Odometry | None  # None if it is missing or stale
    frames: tuple[bytes, ...]  # packets received since the last tick, in order of arrival
    readings: tuple[float, ...] = ()  # the systems' sensors, in the order of the world file; NaN: missing
    charge: float | None = None  # state of charge, 0 to 1; None without a battery
    away: str = ""  # why the vehicle does not follow commands: "takes off", "failsafe landing", ...
    fault: str = ""  # why the received odometry is unusable
    vehicle: VehicleState | None = None  # None: there is no driver, or it reports `away` alone
    external: ExternalInput | None = None  # all but `controller` is ignored unless the world file enables it
    scans: tuple[Scan, ...] = ()  # received since the last tick, in order of arrival


class TickOutput(msgspec.Struct, frozen=True):
    command: VelocityCommand
    frame: bytes  # one frame for the radio
    status: Status | None  # None if it was not requested; nodes publish it twice per second
