"""World-file sections for obstacles, radio, robots, faults and control parameters."""

import math
from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario.basics import NotNegative, Number, Point, Positive, Share, Strict

_ROUNDED = 1e-9  # s


class Obstacle(Strict, frozen=True):
    """A vertical prism on the ground, or a keep-out zone."""

    polygon_m: list[Point]  # corners, in either direction; simple, but not necessarily convex
    height_m: Positive = 3.0
    fly_over: bool = True  # false: robots stay out of the space above it too, as for a building of unknown height
    keep_out: bool = False  # true: a no-fly zone, closed at every altitude; it is not solid and blocks no radio
    known: bool = True  # false: it is in the simulated world, but not on the robots' map
    from_s: NotNegative = 0.0  # when an unknown obstacle is put down
    until_s: Positive | None = None  # when it is taken away; None: never


def is_temporary(obstacle: Obstacle) -> bool:
    """Return whether an obstacle is put down or taken away during the run."""
    return obstacle.from_s > 0.0 or obstacle.until_s is not None


def is_present(obstacle: Obstacle, time: float) -> bool:
    """Return whether an obstacle is there at a time, s."""
    return obstacle.from_s <= time + _ROUNDED < (obstacle.until_s or math.inf)


def top_of(obstacle: Obstacle) -> float:
    """Return the altitude up to which robots must stay out of an obstacle, m; infinite if none may fly over it."""
    return obstacle.height_m if obstacle.fly_over and not obstacle.keep_out else math.inf


class Pedestrian(Strict, frozen=True):
    """A simulated person who follows a path and reacts to nothing."""

    path_m: list[Point]  # points [x, y]; the person stands at the first before the walk, and at the last after it
    speed_m_s: Annotated[float, Meta(ge=0.01, le=20.0)] = 1.2
    from_s: NotNegative = 0.0  # start of the walk
    repeat: bool = False  # walk back and forth
    times_s: list[Number] = []  # a recorded track: the time of each point; the person is absent before and after
    radius_m: Annotated[float, Meta(ge=0.01, le=10.0)] = 0.2
    height_m: Positive = 1.8


class People(Strict, frozen=True):
    """Passive safety: robots with a scanner are slow by the time that a person can reach them."""

    walking_speed_m_s: Annotated[float, Meta(gt=0.0, le=10.0)] = 1.6  # that no person exceeds
    contact_speed_m_s: Annotated[float, Meta(ge=0.02, le=2.0)] = 0.3  # that a robot does not exceed at a contact


class SharedMap(Strict, frozen=True):
    """How robots with a scanner share what they have seen."""

    budget_bytes_s: Annotated[int, Meta(ge=100, le=20_000)] = 1000  # per robot, digests and relayed tiles included


class Partition(Strict, frozen=True):
    """A network partition: frames pass only within a group. Unlisted robots form one more group."""

    from_s: NotNegative
    until_s: Positive
    groups: list[list[str]]  # names of robots, or of groups of robots


class Radio(Strict, frozen=True):
    """The radio channel between robots."""

    range_m: Positive
    walls: Literal["pass", "block"] = "pass"  # block: a frame cannot pass through an obstacle
    loss: Share = 0.0  # packet loss, independent for each receiver
    delay_s: NotNegative = 0.0  # latency; in effect at least one tick
    jitter_s: NotNegative = 0.0  # further delay, uniform in [0, jitter_s]
    duplicate: Share = 0.0  # share of frames delivered twice, each with its own delay
    reorder: Share = 0.0  # share of frames held back so that later ones overtake them
    partitions: list[Partition] = []


class ScanOutage(Strict, frozen=True):
    """A time in which a robot's scanners take no scans."""

    from_s: NotNegative
    until_s: Positive
    scanner: Annotated[int, Meta(ge=0, le=255)] | None = None  # index among the vehicle's scanners; None: all


class Sensors(Strict, frozen=True):
    """Odometry errors (white Gaussian noise, drift, jumps, latency and dropouts), and outages of scanners."""

    position_std_m: NotNegative = 0.01
    velocity_std_m_s: NotNegative = 0.02
    heading_std_rad: NotNegative = 0.005
    drift_std_m: NotNegative = 0.0  # standard deviation of a slowly varying error, as of GNSS
    drift_s: Positive = 30.0  # its correlation time
    jump_m: NotNegative = 0.0  # largest jump of the localiser
    jump_every_s: Positive = 20.0  # on average
    delay_s: NotNegative = 0.0  # latency
    gap_s: NotNegative = 0.0  # length of a dropout
    gap_every_s: Positive = 20.0  # on average
    scan_outages: list[ScanOutage] = []
    frame_offset_m: tuple[Number, Number] = (0.0, 0.0)  # a wrong frame: added to every position
    frame_rotation_rad: Number = 0.0  # a wrong frame: every pose is first rotated about the origin


class Spawn(Strict, frozen=True):
    """The start area of a group. Positions are drawn from the seed."""

    polygon_m: list[Point]
    spacing_m: Positive  # smallest distance between two robots of the group
    altitude_m: Positive = 1.0  # for multirotors


class Robot(Strict, frozen=True):
    """One robot (name, position_m) or a group (group, count, spawn) whose robots are named group_1, group_2, ..."""

    vehicle: str  # one of `vehicles`, or a preset
    name: str | None = None
    position_m: Point | None = None  # [x, y] for a rover; [x, y, z] for a multirotor
    group: str | None = None
    count: Annotated[int, Meta(ge=1, le=256)] | None = None
    spawn: Spawn | None = None
    heading_rad: Number = 0.0
    speed_m_s: Positive | None = None  # speed limit; None: that of the vehicle
    sensors: Sensors = Sensors()
    joins_s: NotNegative = 0.0  # when it is switched on
    added: bool = False  # by `swarm fleet add`: the others learn of it while they run


class Fault(Strict, frozen=True):
    """A robot loses power or is shut down, may be carried and may come back; or its radio fails in one direction."""

    robot: str
    crash_s: NotNegative | None = None  # when it loses power
    restart_s: Positive | None = None
    shutdown_s: NotNegative | None = None  # instead of crash_s: when its clean shutdown begins
    removed_s: NotNegative | None = None  # when it is carried off the site
    placed_s: NotNegative | None = None  # when it is put down on the site; None: at restart_s
    position_m: Point | None = None  # [x, y] where it is put down; None: at its start if it was removed
    heading_rad: Number | None = None  # how it is put down; None: as at its start
    new_computer: bool = False  # it restarts with a blank disk
    mute_s: NotNegative | None = None  # instead of crash_s: from when nobody receives it
    deaf_s: NotNegative | None = None  # instead of crash_s: from when it receives nobody
    until_s: Positive | None = None  # when its radio works again; None: never

    @property
    def of_radio(self) -> bool:
        return self.mute_s is not None or self.deaf_s is not None


FAULT_STARTS = ("crash_s", "shutdown_s", "mute_s", "deaf_s")  # a valid fault has one of these keys


def starts_of(fault: Fault) -> dict[str, float]:
    """Return the keys of `FAULT_STARTS` that a fault has, with their times, s."""
    return {key: time for key in FAULT_STARTS if (time := getattr(fault, key)) is not None}


def stop_of(fault: Fault) -> float:
    """Return the time of a fault's crash, shutdown or radio failure, s."""
    return min(starts_of(fault).values(), default=0.0)


class NoticeSpec(Strict, frozen=True):
    """What an operator tells the fleet about one robot. It is repeated until it is answered."""

    at_s: NotNegative
    robot: str
    word: Literal["away", "parked", "retire"]  # it is off the site, is in a parking area, or leaves for good
    force: bool = False  # the operator also states that no robot is running out of range
    heard_by: list[str] = []  # robots or groups in radio range of the operator; empty: all
    until_s: Positive | None = None  # when the operator gives up; None: never


class Gust(Strict, frozen=True):
    """A gust that accelerates all multirotors, before their autopilots compensate it."""

    from_s: NotNegative
    until_s: Positive
    push_m_s2: Point  # [x, y] or [x, y, z]


class Control(Strict, frozen=True):
    """Control parameters. docs/guarantees.md gives the reasons for the defaults."""

    starts: Literal["file", "anywhere"] = "file"  # anywhere: robots start where they are, and the fleet may change
    rate_hz: Annotated[int, Meta(ge=5, le=100)] = 20  # ticks per second; a divisor of 240
    max_age_s: Positive = 1.0  # a robot stops if a linked neighbour's state is older
    lost_after_s: Positive = 5.0  # silence after which a robot is marked as lost
    absent_after_s: Positive = 10.0  # wait at the start for robots that never send a frame
    margin_m: NotNegative = 0.1  # radio range kept in reserve, beyond the tracking errors
    redundancy: Literal[0, 1, 2] = 1  # 2: stays connected if any one robot fails; 0: maintains no links
    gain_1_s: Positive = 3.0  # share of a constraint's slack that may be used per second
    battery_reserve: Share = 0.2  # charge that a drone must have left after landing
    land_after_s: Positive = 60.0  # a drone that is cut off from the majority for so long lands where it is
    drift_m_s: Positive = 5.0  # fastest drift of a drone without a position estimate: the strongest wind
