"""The sections of a world file, except the vehicles and those that systems declare."""

import math
from collections.abc import Mapping
from typing import Annotated, Any, Literal

from msgspec import Meta, convert
from msgspec.structs import force_setattr

from swarm_consensus.scenario import declared
from swarm_consensus.scenario.basics import LARGEST, Commits, NotNegative, Number, Point, Positive, Share, Strict
from swarm_consensus.scenario.registry import owner_of
from swarm_consensus.scenario.vehicles import FASTEST, ErrorBound, Origin, Vehicle

_ROUNDED = 1e-9  # s
FaultKind = Literal["low_battery", "gnss_glitch", "gnss_loss", "pilot_takeover", "driver_restart", "autopilot_restart"]
Offset = Annotated[float, Meta(ge=-1000.0, le=1000.0)]  # m
Speed = Annotated[float, Meta(ge=-FASTEST, le=FASTEST)]  # m/s


class Obstacle(Strict, frozen=True):
    """A vertical prism on the ground, or a keep-out zone."""

    polygon_m: list[Point]  # corners, in either direction; simple, but not necessarily convex
    height_m: Positive = 3.0
    fly_over: bool = True  # false: robots stay out of the space above it too, as for a building of unknown height
    keep_out: bool = False  # true: a no-fly zone, closed at every altitude; it is not solid and blocks no radio
    known: bool = True  # false: it is in the simulated world, but not on the robots' map
    from_s: NotNegative = 0.0  # when an unknown obstacle is put down
    until_s: Positive | None = None  # when it is taken away; None: never

    uncompared = "known from_s until_s"


class MapFile(Strict, frozen=True):
    """A map that gives the world its geofence, obstacles, origin and floor plan."""

    file: str  # any file that `swarm import` reads, relative to the world file
    inside_m: tuple[Number, Number] | None = None  # a point in the free area to use; None: the largest area
    known: bool = True  # false: the map's walls are in the simulated world, but robots must discover them
    tolerance_m: Annotated[float, Meta(ge=0.001, le=100.0)] = 0.1  # by which simplification may thicken a wall
    keep_out: list[str] = []  # YAML files of Nav2 keep-out masks


class IncludedMap(Strict, frozen=True):
    """The map whose geometry a world contains. The program writes this section into its copies of a world file."""

    file: str  # as the original world file names it
    digest: str  # of the geometry; robots compare it
    obstacles: tuple[Commits, Commits]  # index of the map's first obstacle, and of the first one after its last
    notes: list[str] = []  # what was left out of the map, or assumed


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
    rate_mbit_s: Annotated[float, Meta(ge=0.01, le=10_000)] | None = None  # of a shared channel; None: free airtime
    header_bytes: Annotated[int, Meta(ge=0, le=1500)] = 178  # added to a frame by IP, UDP and DDS; 28 with link:=udp
    wall_loss_db: NotNegative | None = None  # per wall; implies walls: block, but short links may cross walls

    uncompared = "loss delay_s jitter_s duplicate reorder partitions rate_mbit_s header_bytes"

    def __post_init__(self) -> None:
        if self.wall_loss_db is not None:
            force_setattr(self, "walls", "block")

    @property
    def attenuation(self) -> tuple[float, float] | None:
        """The range without walls, m, and the loss per wall, dB; None if walls do not attenuate."""
        return None if self.wall_loss_db is None else (self.range_m, self.wall_loss_db)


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
    """Control parameters. docs/specification/guarantees.md gives the reasons for the defaults."""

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
    apart_s: NotNegative = 0.0  # robots may work out of radio range for this long, by agreement; 0: never


class Battery(Strict, frozen=True):
    """The battery of every robot. A robot with an empty battery stays off."""

    capacity_j: Positive
    idle_w: NotNegative = 2.0  # drawn while the robot is on
    motion_j_m: NotNegative = 5.0  # drawn in addition per metre travelled
    charge_w: Positive = 50.0  # maximum charging power
    start: dict[str, Share] = {}  # initial state of charge by robot or group; default 1


class Security(Strict, frozen=True):
    """Authentication of frames; see docs/specification/trust.md."""

    seal: Literal["identity", "group", "none"] = "identity"  # a signature per robot, a shared group key, or none


class PeakSpec(Strict, frozen=True):
    """A Gaussian peak of the density over the plane, added to a uniform density of 1."""

    at_m: Point  # [x, y]
    width_m: Positive  # standard deviation
    weight: Positive  # height of the peak


class ShapeSpec(Strict, frozen=True):
    """A later shape of a formation."""

    at_s: Positive
    slots_m: list[Point]  # as mission.slots_m


class Plugin(Strict, frozen=True):
    """A user's system."""

    use: str  # package.module:name, or the name of an entry point
    name: str = ""  # in statuses and the verdict; default: the class name in lower case
    options: dict[str, Any] = {}  # keyword arguments of its constructor


class External(Strict, frozen=True):
    """Velocity commands, plans and goals from the user's program on each robot."""

    robots: list[str] = []  # robots or groups that run the behaviour `external` instead of the mission's
    takeover: list[str] = []  # robots or groups that follow the mission while they get no input
    timeout_s: Annotated[float, Meta(gt=0, le=5)] = 0.5  # age at which a command stops the robot
    release_s: NotNegative = 3.0  # for which a robot stands after its last input, before it returns to its mission
    blocked_s: Annotated[float, Meta(ge=5, le=LARGEST)] = 30.0  # without progress, after which a goal is aborted
    unsigned_goals: bool = False  # accept goals although the world has operators


class Mission(Strict, frozen=True):
    """The swarm's behaviour and its parameters."""

    behaviour: str = "rendezvous"  # a shipped one, an entry point, or package.module:name
    goal_m: Point | None = None  # the common goal
    agreed_goal: str | None = None  # rendezvous: the quantity whose estimate is the goal; seek: the mapped field
    goals_m: dict[str, Point] = {}  # by robot or group; takes precedence over goal_m
    routes_m: dict[str, list[Point]] = {}  # go_to, or a formation's leader: waypoints
    stay_s: NotNegative | None = None  # wait at each waypoint
    repeat: bool = False  # whether a route starts again after its last waypoint
    informed: list[str] = []  # go_to: robots or groups that know their goal; empty: all
    slots_m: list[Point] = []  # formation: offsets from its centre, one per robot except leader and base
    shapes: list[ShapeSpec] = []  # formation: later shapes, in order
    spacing_m: Positive | None = None  # flocking: desired distance between neighbours
    cruise_m_s: Positive | None = None  # flocking: speed of the flock; None: the limit of its slowest robot
    density: list[PeakSpec] = []  # coverage: where more robots are wanted
    leader: str | None = None  # follow: the robot to follow; formation: its centre
    base: str | None = None  # a robot or radio mast that stays at its start, connected to the others
    points_m: list[Point] = []  # patrol: [x, y], visited in turn for ever
    sight_m: Positive | None = None  # explore, coverage: sensing range; None: 2 m, or unlimited for coverage
    agreed_speed: str | None = None  # the policy that limits the speed; robots wait until it has converged
    spread_s: Positive | None = None  # seek: time for which the swarm spreads before it gathers
    options: dict[str, Any] = {}  # for a behaviour of your own
    relays: list[str] = []  # robots or groups that do no work, and keep the others connected to the base


class SortieFault(Strict, frozen=True):
    """A fault of one drone's vehicle, autopilot or driver."""

    robot: str
    kind: FaultKind
    at_s: NotNegative
    until_s: Positive | None = None  # None: a restart takes 2 s, and other faults last to the end
    charge: Share | None = None  # low_battery: the level to which the charge drops; default 0.2
    failsafe: bool = False  # low_battery: the autopilot's battery failsafe triggers at once
    offset_m: tuple[Offset, Offset] | None = None  # gnss_glitch: east, north; default [5, 0]
    velocity_m_s: tuple[Speed, Speed, Speed] | None = None  # pilot_takeover: east, north, up; default: hover
    lands: bool = False  # pilot_takeover: the pilot lands at until_s (or at once) instead of returning control


class Sortie(Strict, frozen=True):
    """Conditions of a simulated flight from power-on to landing; ignored on hardware."""

    autopilot: Literal["ardupilot", "px4"] = "ardupilot"
    boot_s: NotNegative = 3.0  # from power-on to a position estimate
    gnss_error_m: tuple[ErrorBound, ErrorBound] = (0.0, 0.0)  # the horizontal error wanders between these magnitudes
    gnss_accuracy_m: ErrorBound | None = None  # RMS error that the receiver reports; None: from the error
    wander_s: Annotated[float, Meta(ge=5.0, le=100_000.0)] = 60.0  # time in which GNSS error and drift change fully
    barometer_drift_m: ErrorBound = 0.0  # largest change of the altitude error
    placement_error_m: ErrorBound = 0.0  # each drone stands within this radius of its position_m
    wind_m_s: tuple[Speed, Speed] = (0.0, 0.0)  # east, north; it carries a drone that has no position estimate
    flight_time_s: Positive = 1200.0  # with the motors on, from a full battery to an empty one
    faults: list[SortieFault] = []


class Expect(Strict, frozen=True):
    """What must hold for a run to pass. An omitted field is not evaluated."""

    connected: bool | None = None  # running robots form one radio network at every physics step
    links_kept: bool | None = None  # no link that both ends maintain exceeds radio range or is cut by a wall
    one_side_moves: bool | None = None  # robots on at most one side of a partition move
    contacts: Annotated[int, Meta(ge=0, le=1_000_000)] | None = None  # maximum number of contacts
    pedestrian_contacts: Commits | None = None  # maximum number for which a robot is at fault; None: 0
    arrived_within_m: Positive | None = None  # maximum distance of each robot from its goal, or the centroid
    formation_error_m: Positive | None = None  # maximum distance of each robot from its slot
    by_s: Positive | None = None  # time from which these hold (default: at the end)
    covered_within_m: Positive | None = None  # at the end, maximum distance of a free point from a robot
    coverage_rms_m: Positive | None = None  # at the end, density-weighted RMS of those distances
    explored_share: Share | None = None  # minimum share of the free area that robots have seen
    map_known_share: Share | None = None  # at the end, minimum share of the reachable floor in the shared map
    map_wrong_share: Share | None = None  # at the end, maximum share of its known cells that are wrong
    min_separation_m: NotNegative | None = None  # minimum distance between the centres of two robots
    agreed_within: dict[str, Positive] = {}  # by quantity: maximum spread of honest estimates from by_s on
    apart_by: dict[str, Positive] = {}  # by quantity: minimum spread of honest estimates from by_s on
    mean_within: dict[str, Positive] = {}  # by quantity: maximum error from the true mean from by_s on
    honest_range: list[str] = []  # quantities whose honest estimates stay within their initial range
    one_log: bool | None = None  # all robots apply the same commands, and each term has one leader
    minority_commits: Commits | None = None  # maximum commits by robots cut off from the majority
    visited_at_least: Commits | None = None  # minimum waypoints visited by each robot with a route
    barriers_at_least: Commits | None = None  # minimum global states that the squads agree on
    commits_at_least: Commits | None = None  # minimum commits known to every robot at the end
    jobs_within_s: Positive | None = None  # each occurrence of a job takes effect once, within this delay
    job_effects: dict[str, Commits] = {}  # by job: exact number of effects, one per occurrence
    resumes_within_s: Positive | None = None  # time to a new commit after each partition, healing or crash
    dismissed_obeyed_s: NotNegative | None = None  # how long a revoked operator may still be obeyed
    orders_agree: bool | None = None  # at the end all robots follow the same orders, each obeyed once
    fenced_within_s: NotNegative | None = None  # time until all robots are inside an ordered geofence
    disarmed_within_s: NotNegative | None = None  # time until all robots have stopped after a disarm order
    chosen_within: dict[str, Positive] = {}  # by choice: maximum distance from the central optimum
    chosen_after_s: Positive | None = None  # time allowed for that after the start, a crash or a restart
    flown_within_m_s: Positive | None = None  # maximum error of the true speed (1 s mean) from the optimum
    overloaded: bool | None = None  # false: the power drawn never exceeds the charger's limit
    mapped_within: dict[str, Positive] = {}  # by map: maximum RMS error from the true field at the end
    decided_alike: bool | None = None  # from by_s on, all honest robots know the same decisions
    met_within_m: Positive | None = None  # maximum distance from the decided meeting point from by_s on
    active_by_s: Positive | None = None  # time by which all robots have verified and activated the bundle
    inside_fence: bool | None = None  # no running robot ever leaves the fence or the altitude band
    run_dry: Commits | None = None  # maximum number of empty batteries
    over_places: Commits | None = None  # maximum number of robots on a dock beyond its capacity
    stale_charges: Commits | None = None  # how often a dock may charge on an outdated fencing token
    permit_back_s: Positive | None = None  # time until a crashed holder's lease in the log is free
    claim_back_s: Positive | None = None  # time until a dock frees a crashed holder's slot
    tours_done: bool | None = None  # each robot with a tour has charged at each of its docks
    patrol_within_s: Positive | None = None  # maximum time between visits of a patrol point
    tasks_done: Commits | None = None  # minimum number of tasks that are done, by ground truth
    makespan_s: Positive | None = None  # time by which all tasks are done
    covered_share: Share | None = None  # minimum share of each survey's area that is covered
    landed: bool | None = None  # at the end every multirotor is on the ground, with the motors of its autopilot off
    home_within_m: Positive | None = None  # at the end, maximum horizontal distance of a drone from its start
    flights_at_least: Commits | None = None  # minimum take-offs and landings of each multirotor
    unordered_arming: Commits | None = None  # maximum motor starts without an order


class Scenario(Strict, frozen=True):
    """A parsed world file."""

    file_version: Literal[1]
    name: str
    bounds_m: list[Point]  # the fence: two opposite corners, or a polygon
    radio: Radio
    robots: list[Robot]
    duration_s: Positive
    description: str = ""
    altitude_m: tuple[Number, Number] = (0.3, 3.0)  # band for the centres of multirotors
    origin: Origin | None = None  # geodetic position of the world frame
    map: MapFile | str | None = None  # a map file, in place of bounds_m and in addition to obstacles
    included_map: IncludedMap | None = None  # replaces `map` in fleet folders, run folders and flight records
    floor_plan: str = ""  # YAML file of a Nav2 map, which the console shows as its background; robots never read it
    obstacles: list[Obstacle] = []
    parking_m: list[list[Point]] = []  # polygons in which switched-off robots stand, with `control.starts: anywhere`
    people: People | None = None  # None: robots take all obstacles to stand still
    pedestrians: list[Pedestrian] = []  # simulation only
    vehicles: dict[str, Vehicle] = {}  # in addition to the presets
    shared_map: SharedMap = SharedMap()  # used if a vehicle has a scanner
    armed: bool = True  # False: no robot moves before an `arm` order
    mission: Mission = Mission()
    tasks: list[declared.Task] = []
    external: External = External()
    faults: list[Fault] = []
    notices: list[NoticeSpec] = []  # simulation only
    gusts: list[Gust] = []
    sortie: Sortie | None = None  # simulation only; None: multirotors start in the air, without an autopilot
    quantities: list[declared.Quantity] = []
    lies: list[declared.Lie] = []
    choices: list[declared.Choice] = []
    agreement: declared.Agreement = None
    squads: declared.Squads = None  # None: all robots share one log
    decisions: list[declared.Decision] = []
    bundle: declared.Bundle = None
    security: Security | None = None  # None: frames are not authenticated
    operators: list[declared.Operator] = []
    commands: list[declared.Command] = []
    attackers: list[declared.Attacker] = []
    battery: Battery | None = None
    docks: list[declared.Dock] = []
    claims: declared.Claims = None  # docks arbitrate on their own; None: agreement.permits
    systems: list[Plugin] = []  # users' systems
    control: Control = Control()
    expect: Expect = Expect()

    # Robots with different `security` cannot read each other's frames, and the node's parameter `seal` overrides it.
    uncompared = (
        "file_version name description duration_s expect pedestrians faults gusts sortie lies commands attackers "
        "mission tasks external systems shared_map bundle battery security notices floor_plan included_map"
    )

    def __post_init__(self) -> None:
        given = {key: getattr(self, key) for key in DECLARED}
        for key, kind in declared_types(given).items():
            force_setattr(self, key, convert(given[key], kind))

    @property
    def power_faults(self) -> list[Fault]:
        """The crashes and shutdowns, without the faults of radios."""
        return [fault for fault in self.faults if not fault.of_radio]


# the keys whose types systems declare, with the values that they have if they are not given
DECLARED: dict[str, object] = {
    key: None if kind is Any else [] for key, kind in Scenario.__annotations__.items() if kind in (Any, list[Any])
}


def declared_types(sections: Mapping[Any, Any]) -> dict[str, Any]:
    """Return the types of the `DECLARED` keys among these sections, except empty ones. This imports their systems."""
    return {key: owner_of(key).world_keys[key] for key, empty in DECLARED.items() if sections.get(key, empty) != empty}
