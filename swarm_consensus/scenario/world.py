"""The sections of a world file, except the vehicles and those that systems declare."""

import math
from collections.abc import Mapping
from typing import Annotated, Any, Literal

from msgspec import Meta, convert
from msgspec.structs import force_setattr, replace

from swarm_consensus.graph.schedule import Family
from swarm_consensus.scenario import declared
from swarm_consensus.scenario.basics import (
    LARGEST,
    Commits,
    Energy,
    NotNegative,
    Number,
    Point,
    Positive,
    Share,
    Strict,
)
from swarm_consensus.scenario.registry import owner_of
from swarm_consensus.scenario.vehicles import FASTEST, ErrorBound, Origin, Vehicle

_ROUNDED = 1e-9  # s
USUAL_HEIGHT = 3.0  # m, of a wall; fingerprints and packed sites omit it, as the default of releases up to 0.6.0
FaultKind = Literal[
    "low_battery", "gnss_glitch", "gnss_loss", "pilot_takeover", "driver_restart", "autopilot_restart", "camera"
]
Edges = Family | list[tuple[str, str]]
Weights = list[list[Annotated[float, Meta(ge=0.0, le=1e6)]]]
Offset = Annotated[float, Meta(ge=-1000.0, le=1000.0)]  # m
Speed = Annotated[float, Meta(ge=-FASTEST, le=FASTEST)]  # m/s


class Obstacle(Strict, frozen=True):
    """A vertical prism on the ground, or a keep-out zone."""

    polygon_m: list[Point]  # corners [x, y] in either direction; may be concave or extend beyond the geofence
    height_m: Positive | None = None  # multirotors may fly over this height; default: it reaches above every flight
    fly_over: bool = True  # false: robots never fly over it, although its height is given
    keep_out: bool = False  # true: a no-fly zone, closed to all robots at every altitude; it blocks no radio
    known: bool = True  # false: it is simulated but not on the robots' map, so only a scanner detects it
    from_s: NotNegative = 0.0  # when an unknown obstacle is put down, even if a robot is in the way
    until_s: Positive | None = None  # when an unknown obstacle is taken away; default: never
    # with `terrain`: z from which `height_m` counts; default: the highest ground below if drones may fly over it, or 0
    base_m: Number | None = None

    uncompared = "known from_s until_s"


class NamedPlace(Strict, frozen=True):
    """A named pose, for stops, docks and orders."""

    name: str  # unique name of 1 to 64 printable characters, without `,` and `:`
    at_m: Point  # where the robot's centre is; [x, y] keeps a drone's start altitude
    heading_rad: Number | None = None  # direction that the robot faces, counter-clockwise from east; default: any
    within_m: Annotated[float, Meta(ge=0.01, le=0.3)] | None = None  # tolerance of the position; default: about 0.3
    within_rad: Annotated[float, Meta(ge=0.01, le=3.2)] = 0.05  # tolerance of the heading
    approach_m: Annotated[float, Meta(ge=0.3, le=5.0)] | None = None  # a rover drives this far straight in and out
    controller: bool = False  # true: Nav2, or your program on a robot in `external.takeover`, drives the approach
    parking: bool = False  # true: an idle robot may wait here
    backwards: bool = False  # true: a rover reverses in, so its approach begins `approach_m` in front of it


class ZoneSpec(Strict, frozen=True):
    """A named area with traffic rules. An operator can close any zone."""

    name: str  # unique name of 1 to 64 printable characters, without `,` and `:`
    polygon_m: list[Point]  # corners [x, y] in either direction; may be concave, and overlap walls and other zones
    speed_m_s: Annotated[float, Meta(ge=0.05, le=FASTEST)] | None = None  # speed limit of a body that overlaps it
    speed_share: Annotated[float, Meta(ge=0.01, le=1.0)] | None = None  # the same as a share of each robot's own limit
    direction_rad: Number | None = None  # makes it a one-way lane in this direction, counter-clockwise from east
    capacity: Annotated[int, Meta(ge=1, le=256)] | None = None  # most robots in it at once; needs `agreement`
    door: bool = False  # true: a door moves in it, and a robot enters only while that is open; its capacity is 1


class TerrainGrid(Strict, frozen=True):
    """The heights of the ground, bilinear between the points of a grid that covers the geofence."""

    south_west_m: tuple[Number, Number]  # the first point of the first row
    cell_m: Annotated[float, Meta(ge=0.1, le=LARGEST)]  # distance between neighbouring points
    heights_m: list[list[Number]]  # above `origin.altitude_m`: 2 to 128 rows from the south, each from the west
    error_m: NotNegative = 0.0  # by how much the true ground may be higher
    guessed: bool = False  # true: an import has estimated the heights, so no fleet is made of this world

    uncompared = "guessed"


class ReferencePoints(Strict, frozen=True):
    """Three or more points in both frames, as in `reference_coordinates` of an Open-RMF fleet adapter."""

    rmf: list[tuple[Number, Number]]  # [x, y] in the coordinates of Open-RMF's navigation graphs, m
    robot: list[tuple[Number, Number]]  # the same points in the frame of the Nav2 map, m


class MapFile(Strict, frozen=True):
    """A map that gives the world its geofence, obstacles, zones, places, origin and floor plan."""

    file: str  # any file that `swarm import` reads, relative to the world file
    inside_m: tuple[Number, Number] | None = None  # a point in the free area to use; default: the largest area
    known: bool = True  # false: the map's walls are in the simulated world, but robots must discover them
    tolerance_m: Annotated[float, Meta(ge=0.001, le=100.0)] = 0.1  # how much simplification may thicken a wall
    keep_out: list[str] = []  # YAML files of Nav2 keep-out masks
    speed_mask: str = ""  # YAML file of a Nav2 speed mask, which becomes zones
    speed_type: Literal["percent", "absolute"] = "percent"  # its limits are in per cent (Nav2's type 1) or m/s (type 2)
    speed_base: Number | None = None  # a cell's limit is base + multiplier * value; default for per cent: 100
    speed_multiplier: Number | None = None  # change of the limit per unit of a cell's value; default for per cent: -1
    route_graph: str = ""  # GeoJSON file of a Nav2 route graph: nodes become places, and the rules of edges zones
    level: str = ""  # the level of an Open-RMF building; default: its reference level
    graph: Commits | None = None  # `graph_idx` of the building's lanes that apply; default: the level's lowest
    lane_width_m: Annotated[float, Meta(ge=0.2, le=100.0)] = 3.0  # greatest width of the zone of a lane or an edge
    building: str = ""  # Open-RMF's building.yaml, which adds its places, doors and lanes to a Nav2 map
    layer: str = ""  # the building's layer that shows the Nav2 map; default: that with its image, or the only one
    reference_points_m: ReferencePoints | None = None  # places the building on the Nav2 map, instead of a layer
    floor_m: Number = 0.0  # z of the floor in a scene, which is an SDF or URDF world or a mesh
    # a scene's shapes above this height are not mapped; default: the highest that a robot reaches, for rovers 1.8 m
    clear_height_m: Positive | None = None
    unit_m: Positive | None = None  # length of a mesh's unit, such as 0.001; default: as the file states, or else 1
    up: Literal["y", "z"] | None = None  # a mesh's upward axis; default: as its format or the file states, or else z


class IncludedMap(Strict, frozen=True):
    """The map whose geometry a world contains. Only the program writes this section."""

    file: str  # the map's path in the original world file
    digest: str  # hash of the geometry, which robots compare
    obstacles: tuple[Commits, Commits]  # index of the map's first obstacle, and of the first one after its last
    notes: list[str] = []  # what was left out of the map, or assumed
    warnings: list[str] = []  # what to repair in the map before real robots use it
    building: str = ""  # the file of `map.building`, relative to `floor_plan`; no robot reads it
    surfaces: str = ""  # the triangles of a scene, with which PyBullet collides; fleet folders omit them
    clear_height_m: Positive | None = None  # the scene has shapes above this height, which are not among the obstacles


def is_temporary(obstacle: Obstacle) -> bool:
    """Return whether an obstacle is put down or taken away during the run."""
    return obstacle.from_s > 0.0 or obstacle.until_s is not None


def is_present(obstacle: Obstacle, time: float) -> bool:
    """Return whether an obstacle is there at a time, s."""
    return obstacle.from_s <= time + _ROUNDED < (obstacle.until_s or math.inf)


def roof_of(obstacle: Obstacle) -> float:
    """Return the altitude at which an obstacle physically ends, m; without a height, the largest possible."""
    return LARGEST if obstacle.height_m is None else (obstacle.base_m or 0.0) + obstacle.height_m


def top_of(obstacle: Obstacle) -> float:
    """Return the altitude up to which robots must stay out of an obstacle, m; infinite if none may fly over it."""
    is_open = obstacle.height_m is not None and obstacle.fly_over and not obstacle.keep_out
    return roof_of(obstacle) if is_open else math.inf


class Pedestrian(Strict, frozen=True):
    """A simulated person who follows a path and reacts to nothing."""

    path_m: list[Point]  # points [x, y]; the person stands at the first before the walk, and at the last after it
    speed_m_s: Annotated[float, Meta(ge=0.01, le=20.0)] = 1.2  # walking speed
    from_s: NotNegative = 0.0  # start time of the walk
    repeat: bool = False  # true: the person walks back and forth
    times_s: list[Number] = []  # a recorded track: the time of each point; the person is absent before and after
    radius_m: Annotated[float, Meta(ge=0.01, le=10.0)] = 0.2  # radius of the cylinder that represents the person
    height_m: Positive = 1.8  # height of the cylinder


class People(Strict, frozen=True):
    """Passive safety: robots with a scanner are slow by the time that a person can reach them."""

    walking_speed_m_s: Annotated[float, Meta(gt=0.0, le=10.0)] = 1.6  # speed that no person exceeds
    contact_speed_m_s: Annotated[float, Meta(ge=0.02, le=2.0)] = 0.3  # a robot's highest speed at a contact


class SharedMap(Strict, frozen=True):
    """How robots with a scanner share what they have seen."""

    budget_bytes_s: Annotated[int, Meta(ge=100, le=20_000)] = 1000  # map traffic per robot, including relayed data


class Partition(Strict, frozen=True):
    """A network partition: frames pass only within a group. Unlisted robots form one more group."""

    from_s: NotNegative  # start time, before duration_s
    until_s: Positive  # end time
    groups: list[list[str]]  # each inner list names the robots or groups on one side


class Radio(Strict, frozen=True):
    """The radio channel between robots."""

    range_m: Positive  # largest distance at which a frame is received
    walls: Literal["pass", "block"] = "pass"  # block: obstacles block frames below their top
    loss: Share = 0.0  # probability of packet loss, independent for each receiver
    delay_s: NotNegative = 0.0  # latency, below control.max_age_s; a frame takes at least one tick
    jitter_s: NotNegative = 0.0  # largest additional latency, uniformly distributed
    duplicate: Share = 0.0  # probability that a frame is delivered twice, each time with its own delay
    reorder: Share = 0.0  # probability that a frame is delayed so that later ones overtake it
    partitions: list[Partition] = []  # periods in which the network is split
    rate_mbit_s: Annotated[float, Meta(ge=0.01, le=10_000)] | None = None  # bit rate; default: unlimited airtime
    header_bytes: Annotated[int, Meta(ge=0, le=1500)] = 178  # IP, UDP and DDS overhead; 28 with `link:=udp`
    wall_loss_db: NotNegative | None = None  # attenuation per wall; implies `walls: block`, but short links cross walls
    access_points_m: list[Point] = []  # up to 64, wired together: frames pass only through these, and no links are kept
    emulate: bool = False  # true: real robots drop and delay frames as this radio would

    uncompared = "loss delay_s jitter_s duplicate reorder partitions rate_mbit_s header_bytes access_points_m emulate"

    def __post_init__(self) -> None:
        if self.wall_loss_db is not None:
            force_setattr(self, "walls", "block")

    @property
    def attenuation(self) -> tuple[float, float] | None:
        """The range without walls, m, and the loss per wall, dB; None if walls do not attenuate."""
        return None if self.wall_loss_db is None else (self.range_m, self.wall_loss_db)


class ScanOutage(Strict, frozen=True):
    """A time in which a robot's scanners take no scans."""

    from_s: NotNegative  # start time
    until_s: Positive  # end time
    scanner: Annotated[int, Meta(ge=0, le=255)] | None = None  # index of the scanner that fails; default: all


class Sensors(Strict, frozen=True):
    """Odometry errors (white Gaussian noise, drift, jumps, latency and dropouts), and outages of scanners."""

    position_std_m: NotNegative = 0.01  # standard deviation of white position noise, per coordinate
    velocity_std_m_s: NotNegative = 0.02  # standard deviation of velocity noise
    heading_std_rad: NotNegative = 0.005  # standard deviation of heading noise
    drift_std_m: NotNegative = 0.0  # standard deviation of a slow error, as of GNSS; clipped at three times this
    drift_s: Positive = 30.0  # correlation time of the drift
    jump_m: NotNegative = 0.0  # largest localisation jump
    jump_every_s: Positive = 20.0  # mean interval between jumps
    delay_s: NotNegative = 0.0  # odometry latency, below 0.5
    gap_s: NotNegative = 0.0  # duration of an odometry dropout
    gap_every_s: Positive = 20.0  # mean interval between dropouts
    scan_outages: list[ScanOutage] = []  # periods without scans
    frame_offset_m: tuple[Number, Number] = (0.0, 0.0)  # simulates a wrong frame: added to every position
    frame_rotation_rad: Number = 0.0  # simulates a wrong frame: every pose is first rotated about the origin


class Spawn(Strict, frozen=True):
    """The start area of a group. Positions are drawn uniformly, outside docks, until the start is valid."""

    polygon_m: list[Point]  # area for the robots' centres
    spacing_m: Positive  # smallest distance within the group; at least the minimum separation is used
    altitude_m: Positive = 1.0  # start altitude of multirotors


class Robot(Strict, frozen=True):
    """One robot (name, position_m) or a group (group, count, spawn) whose robots are named group_1, group_2, etc."""

    vehicle: str  # a key of `vehicles`, or a preset
    name: str | None = None  # name and ROS namespace of a single robot
    position_m: Point | None = None  # its centre at the start: [x, y] for a rover, [x, y, z] for a multirotor
    group: str | None = None  # name of a group
    count: Annotated[int, Meta(ge=1, le=256)] | None = None  # number of robots in the group
    spawn: Spawn | None = None  # start area of the group
    heading_rad: Number = 0.0  # heading at the start
    speed_m_s: Positive | None = None  # speed limit, at most the vehicle's; default: the vehicle's
    sensors: Sensors = Sensors()  # simulated odometry errors
    joins_s: NotNegative = 0.0  # time at which the robot is switched on
    added: bool = False  # true: the others learn of this robot while they run, as after `swarm fleet add`
    connection: str | None = None  # default of its driver's launch argument, such as a Crazyflie's name


class Fault(Strict, frozen=True):
    """A robot loses power or is shut down, may be carried and may come back; or its radio fails in one direction."""

    robot: str  # the robot that fails
    crash_s: NotNegative | None = None  # time of a power failure
    restart_s: Positive | None = None  # when it restarts, with its memory cleared and its disk kept
    shutdown_s: NotNegative | None = None  # instead of crash_s: when its clean shutdown begins
    removed_s: NotNegative | None = None  # when it is carried off the site
    placed_s: NotNegative | None = None  # when it is put down on the site; default: restart_s
    position_m: Point | None = None  # [x, y] where it is put down; default: its start, if it was removed
    heading_rad: Number | None = None  # its heading there; default: as at its start
    new_computer: bool = False  # true: it restarts with a blank disk
    new_battery: bool = False  # true: it restarts with a full battery, unless it is in the air
    mute_s: NotNegative | None = None  # instead of crash_s: from this time, no robot receives its frames
    deaf_s: NotNegative | None = None  # instead of crash_s: from this time, it receives no frames
    until_s: Positive | None = None  # when its radio works again; default: never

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

    at_s: NotNegative  # time of the first transmission, before duration_s
    robot: str  # the robot that the notice is about
    word: Literal["away", "parked", "retire"]  # that robot is off the site, is in a parking area, or leaves for good
    force: bool = False  # true: the operator states that no robot runs out of range, so no quorum is needed
    heard_by: list[str] = []  # robots or groups in radio range of the operator; default: all
    until_s: Positive | None = None  # when the operator gives up; default: never


class Gust(Strict, frozen=True):
    """A gust that accelerates all multirotors with inertia, before their autopilots compensate it."""

    from_s: NotNegative  # start time
    until_s: Positive  # end time
    push_m_s2: Point  # acceleration, [x, y] or [x, y, z]


class ControlSection(Strict, frozen=True):
    """Control parameters. docs/specification/guarantees.md explains the defaults."""

    starts: Literal["file", "anywhere"] = "file"  # anywhere: starts come from localisation; robots may join and leave
    rate_hz: Annotated[int, Meta(ge=5, le=100)] = 20  # ticks per second; a divisor of 240
    max_age_s: Positive = 1.0  # a robot stops if the state of a neighbour on a maintained link is older than this
    lost_after_s: Positive = 5.0  # a robot is presumed failed after this time without a state update
    absent_after_s: Positive = 10.0  # after this time, a majority starts without robots that it has never received
    margin_m: NotNegative = 0.1  # radio range kept in reserve beyond the tracking errors; covers clock error
    redundancy: Literal[0, 1, 2] = 1  # 2: the network stays connected if any one robot fails; 0: no links are kept
    gain_1_s: Positive = 3.0  # gain of the control barrier functions, at most rate_hz; lower is gentler
    battery_reserve: Share = 0.2  # charge that a drone must have left after returning and landing
    # a drone that is cut off from the majority for this long lands where it is, unless it awaits a battery change
    land_after_s: Positive = 60.0
    drift_m_s: Positive = 5.0  # fastest drift of a drone without a position estimate: the strongest wind
    apart_s: NotNegative = 0.0  # robots may work out of radio range for this long; 0: only on their way home
    # true: drones with autopilots may be above robots; default: false. The program writes `implied` into stored worlds
    stacked_flight: bool | Literal["implied"] | None = None
    separation: Literal["radio", "scanner"] = "radio"  # scanner: rovers keep apart without a radio, and keep no links
    unheard_s: Annotated[float, Meta(ge=10, le=3600)] = 450.0  # with scanner: longest time of motion out of contact


class Battery(Strict, frozen=True):
    """The battery of every robot. A robot with an empty battery stays off."""

    capacity_j: Energy  # energy when full; 1 Wh is 3,600 J
    idle_w: NotNegative = 2.0  # power drawn while the robot is on
    motion_j_m: NotNegative = 5.0  # additional energy per metre travelled
    charge_w: Positive = 50.0  # maximum charging power
    start: dict[str, Share] = {}  # initial state of charge, by robot or group; default: 1


class Security(Strict, frozen=True):
    """Authentication of frames; see docs/specification/trust.md."""

    seal: Literal["identity", "group", "none"] = "identity"  # a signature per robot, a shared group key, or none


class PeakSpec(Strict, frozen=True):
    """A Gaussian peak of the density over the plane, added to a uniform density of 1."""

    at_m: Point  # centre [x, y]
    width_m: Positive  # standard deviation
    weight: Positive  # height of the peak


class ShapeSpec(Strict, frozen=True):
    """A later shape of a formation."""

    at_s: Positive  # time since the mission began; increasing, and before duration_s
    slots_m: list[Point]  # the new slots, as in mission.slots_m


class Plugin(Strict, frozen=True):
    """A user's system."""

    use: str  # a subclass of `System`: package.module:name, or the name of an entry point
    name: str = ""  # unique name in statuses and the verdict; default: the class name in lower case
    options: dict[str, Any] = {}  # keyword arguments of its constructor


class External(Strict, frozen=True):
    """Velocity commands, plans and goals from the user's program on each robot."""

    robots: list[str] = []  # robots or groups that run the behaviour `external` instead of the mission's
    takeover: list[str] = []  # robots or groups that follow the mission while they get no input
    timeout_s: Annotated[float, Meta(gt=0, le=5)] = 0.5  # age at which a command stops the robot
    release_s: NotNegative = 3.0  # time from the last input until the robot returns to its mission or a dock
    blocked_s: Annotated[float, Meta(ge=5, le=LARGEST)] = 30.0  # a goal is aborted after this time without progress
    unsigned_goals: bool = False  # true: accept goals without a signature although the world has operators


class FixedGraph(Strict, frozen=True):
    """One of the graphs that take turns."""

    edges: Edges | None = None  # pairs [a, b] of robots, or a standard graph
    directed: bool = False  # true: b listens to a, but a not to b
    matrix: Weights | None = None  # in place of edges: row i has the weights with which robot i listens to the others


class Graph(Strict, frozen=True):
    """Whom a motion law listens to. Give `edges`, a `matrix`, or `graphs` with `switch_s`."""

    edges: Edges | None = None  # pairs [a, b] of robots, or a standard graph on the robots in the file's order
    directed: bool = False  # true: b listens to a, but a not to b
    graphs: list[Family | FixedGraph] = []  # up to 32 graphs that take turns
    switch_s: Positive | None = None  # time for which each of them is in force; a whole number of ticks
    matrix: Weights | None = None  # row i has the weights with which robot i listens to the others; 0: no edge


class Mission(Strict, frozen=True):
    """The swarm's behaviour and its parameters."""

    behaviour: str = "rendezvous"  # a behaviour listed in the key reference, an entry point, or package.module:name
    goal_m: Point | None = None  # common goal; [x, y] keeps the start altitude
    agreed_goal: str | None = None  # rendezvous: the quantity whose estimate is the goal; seek: the map
    goals_m: dict[str, Point] = {}  # go_to, external: goal by robot or group; overrides goal_m
    routes_m: dict[str, list[Point]] = {}  # go_to, or a formation's leader: waypoints by robot or group
    stay_s: NotNegative | None = None  # time to wait at each waypoint
    repeat: bool = False  # true: a route starts again after its last waypoint
    informed: list[str] = []  # go_to, consensus: robots or groups that know their goal; default: all
    slots_m: list[Point] = []  # formation: offsets from its centre; rovers ignore z
    shapes: list[ShapeSpec] = []  # formation: later shapes, in order
    spacing_m: Positive | None = None  # flocking: desired distance between neighbours; default: automatic
    cruise_m_s: Positive | None = None  # flocking: speed of the flock; default and maximum: the lowest speed limit
    density: list[PeakSpec] = []  # coverage: where more robots are wanted
    leader: str | None = None  # follow: the robot to follow; formation: the robot at its centre
    base: str | None = None  # a robot or radio mast that stays at its start; the others stay connected to it
    points_m: list[Point] = []  # patrol: up to 350 points [x, y] that the robots visit repeatedly
    sight_m: Positive | None = None  # explore without a scanner, coverage: sensing radius; default: 2, unlimited
    agreed_speed: str | None = None  # a choice of kind `policy` that limits the speed; robots wait for agreement
    spread_s: Positive | None = None  # seek: time for which the swarm spreads out before it gathers
    options: dict[str, Any] = {}  # settings for a behaviour of your own; consensus: the gains of its terms
    relays: list[str] = []  # robots or groups that do no work, and keep the others connected to the base
    graph: Family | Graph | None = None  # whom a law listens to; default: the robots that it hears directly
    assist: bool = True  # false: no sidestepping, planning or smoothing; only the safety filter changes the command
    files: list[str] = []  # data of your own code, relative to the world file; run folders and fleet folders get copies
    dimensions: Literal[2, 3] | None = None  # of consensus and of a law's rate; default: 2, and altitudes are reported


class SortieFault(Strict, frozen=True):
    """A fault of one drone's vehicle, autopilot or driver."""

    robot: str  # a drone with a simulated autopilot
    kind: FaultKind  # what fails
    at_s: NotNegative  # start time
    until_s: Positive | None = None  # end time; default: a restart takes 2 s, and other faults are permanent
    charge: Share | None = None  # low_battery: the level to which the charge drops; default: 0.2
    failsafe: bool = False  # low_battery: the autopilot's battery failsafe triggers at once
    offset_m: tuple[Offset, Offset] | None = None  # gnss_glitch: position step, east and north; default: [5, 0]
    velocity_m_s: tuple[Speed, Speed, Speed] | None = None  # pilot_takeover: east, north and up; default: hover
    lands: bool = False  # pilot_takeover: the pilot lands at until_s (or at once) instead of returning control


class Sortie(Strict, frozen=True):
    """Conditions of a simulated flight from power-on to landing; ignored on hardware."""

    autopilot: Literal["ardupilot", "px4"] = "ardupilot"  # the simulated autopilot
    boot_s: NotNegative = 3.0  # time from power-on to a position estimate
    gnss_error_m: tuple[ErrorBound, ErrorBound] = (0.0, 0.0)  # smallest and largest horizontal position error
    gnss_accuracy_m: ErrorBound | None = None  # RMS error that the receiver reports
    wander_s: Annotated[float, Meta(ge=5.0, le=100_000.0)] = 60.0  # least time for an error to cross its range
    barometer_drift_m: ErrorBound = 0.0  # largest change of the altitude error
    placement_error_m: ErrorBound = 0.0  # each drone starts within this radius of its position_m
    wind_m_s: tuple[Speed, Speed] = (0.0, 0.0)  # wind, east and north; it carries a drone without a position estimate
    airspeed_m_s: Annotated[float, Meta(ge=1.0, le=100.0)] | None = None  # at a tilt of 30 degrees; default: no drag
    flight_time_s: Positive = 1200.0  # time of hovering in calm air on a full battery; a drone with an empty one falls
    drain_ratio: Annotated[float, Meta(ge=1.0, le=10.0)] = 1.0  # the charge falls this much faster at 0 than when full
    faults: list[SortieFault] = []  # faults of vehicles, autopilots and drivers


class Expect(Strict, frozen=True):
    """What must hold for a run to pass. An omitted key is not evaluated, unless it names a default."""

    connected: bool | None = None  # true: running robots form one radio network at every physics step
    links_kept: bool | None = None  # true: no link that both ends maintain exceeds radio range or is cut by a wall
    one_side_moves: bool | None = None  # true: robots move on at most one side of a partition
    contacts: Annotated[int, Meta(ge=0, le=1_000_000)] | None = None  # maximum number of contacts; default: 0
    pedestrian_contacts: Commits | None = None  # maximum contacts with people for which a robot is at fault; default: 0
    arrived_within_m: Positive | None = None  # maximum horizontal distance of each robot from its goal, or the centroid
    formation_error_m: Positive | None = None  # maximum distance of each robot from a slot of its own
    any_slots: bool | None = None  # true: your own law assigns the slots; default: its i-th robot must be at slot i
    by_s: Positive | None = None  # time from which arrival, formation and agreement must hold; default: the end
    covered_within_m: Positive | None = None  # at the end, maximum distance from any free point to the nearest robot
    coverage_rms_m: Positive | None = None  # maximum density-weighted RMS of those distances, capped at sight_m
    explored_share: Share | None = None  # minimum share of the free area that robots have seen
    map_known_share: Share | None = None  # at the end, minimum share of the reachable floor in the shared map
    map_wrong_share: Share | None = None  # at the end, maximum share of that map's known cells that are wrong
    min_separation_m: NotNegative | None = None  # minimum distance between the centres of two robots
    agreed_within: dict[str, Positive] = {}  # by quantity: maximum spread of honest estimates from by_s on
    apart_by: dict[str, Positive] = {}  # by quantity: minimum spread of honest estimates from by_s on
    mean_within: dict[str, Positive] = {}  # by quantity: maximum error from the true mean from by_s on
    honest_range: list[str] = []  # quantities whose honest estimates stay within their initial range
    one_log: bool | None = None  # true: all robots apply the same commands in order, and no term has two leaders
    minority_commits: Commits | None = None  # maximum entries that a robot without a quorum reports as committed
    visited_at_least: Commits | None = None  # waypoints that each robot with a route must visit in order, within 0.5 m
    barriers_at_least: Commits | None = None  # minimum global states that the squads agree on, without conflict
    commits_at_least: Commits | None = None  # minimum committed entries known to every robot at the end
    jobs_within_s: Positive | None = None  # each occurrence of a job takes effect once, within this delay
    job_effects: dict[str, Commits] = {}  # by job: exact number of effects, one per occurrence
    resumes_within_s: Positive | None = None  # time to a new commit after a start, partition, healing, crash or restart
    dismissed_obeyed_s: NotNegative | None = None  # how long after a `revoke` that operator's order may still begin
    orders_agree: bool | None = None  # true: at the end all robots follow the same orders, each applied once
    fenced_within_s: NotNegative | None = None  # time after a committed `fence` from which all robots stay inside it
    disarmed_within_s: NotNegative | None = None  # time after a committed `disarm` until all stay within 0.1 m of rest
    chosen_within: dict[str, Positive] = {}  # by choice: maximum distance from the centrally computed optimum
    chosen_after_s: Positive | None = None  # settling time after a start, crash or restart; default: check only the end
    flown_within_m_s: Positive | None = None  # maximum error of the true top speed (1 s mean) from the optimal one
    overloaded: bool | None = None  # false: the power drawn never exceeds the charger's limit
    mapped_within: dict[str, Positive] = {}  # by map: maximum RMS error from the true field at the end
    decided_alike: bool | None = None  # true: honest robots never disagree, and know each decision from by_s on
    met_within_m: Positive | None = None  # maximum distance from the decided meeting point from by_s on
    active_by_s: Positive | None = None  # time by which all robots have verified and activated the bundle
    inside_fence: bool | None = None  # false: robots may leave the geofence, or enter no-fly zones; default: true
    run_dry: Commits | None = None  # maximum number of empty batteries
    over_places: Commits | None = None  # maximum number of robots on a dock beyond its capacity
    stale_charges: Commits | None = None  # maximum ticks in which a dock charges on an outdated fencing token
    permit_back_s: Positive | None = None  # time until the log frees a crashed holder's lease, or the holder returns
    claim_back_s: Positive | None = None  # time until a dock frees a crashed holder's place, or the holder returns
    tours_done: bool | None = None  # true: each robot with a tour has charged at each of its docks
    patrol_within_s: Positive | None = None  # longest time for which a patrol point has no robot within 0.6 m
    tasks_done: Commits | None = None  # minimum number of tasks that are done, by ground truth
    makespan_s: Positive | None = None  # time by which all tasks are done
    covered_share: Share | None = None  # minimum covered share of each survey's area, outside obstacles and zones
    landed: bool | None = None  # true: at the end every multirotor is on the ground, with its autopilot disarmed
    home_within_m: Positive | None = None  # at the end, maximum horizontal distance of a drone from its start
    flights_at_least: Commits | None = None  # flights that each multirotor must end with an intended touchdown
    unordered_arming: Commits | None = None  # maximum motor starts without an order


class Scenario(Strict, frozen=True):
    """The top level of a world file."""

    file_version: Literal[1]  # version of the file format
    name: str  # name of the world and its run folders: up to 64 letters, digits, `_` and `-`
    bounds_m: list[Point]  # the geofence: south-west and north-east corners, or a polygon; required without `map`
    radio: Radio  # the radio channel
    robots: list[Robot]  # robots and groups; 1 to 256 robots in all
    duration_s: Positive  # length of a simulated run
    description: str = ""  # a short summary, which `swarm worlds` shows
    # lowest and highest altitude of a multirotor's centre; with `terrain`, both above the ground below it
    altitude_m: tuple[Number, Number] = (0.3, 3.0)
    origin: Origin | None = None  # geodetic position of the point [0, 0], for outdoor flight
    terrain: TerrainGrid | str | None = None  # ground heights: a grid, or a GeoTIFF, which needs `origin`
    map: MapFile | str | None = None  # a map file, in place of bounds_m and in addition to `obstacles`
    included_map: IncludedMap | None = None  # replaces `map` in fleet folders, run folders and flight records
    floor_plan: str = ""  # YAML file of a Nav2 map, relative to the world file: the console's background
    obstacles: list[Obstacle] = []  # walls, other obstacles and no-fly zones
    parking_m: list[list[Point]] = []  # polygons in which switched-off robots are put down; needs `starts: anywhere`
    places: list[NamedPlace] = []  # up to 1,000 named poses, such as stations and parking places
    zones: list[ZoneSpec] = []  # up to 128 areas with a speed limit, a direction, a capacity or a door
    doors: list[declared.Door] = []  # how simulated doors move; default: in 3 s, without faults
    people: People | None = None  # robots with a scanner slow down near people; default: they assume static obstacles
    pedestrians: list[Pedestrian] = []  # simulated people
    vehicles: dict[str, Vehicle] = {}  # your vehicle models by name, in addition to the presets
    shared_map: SharedMap = SharedMap()  # map sharing between robots with a scanner
    armed: bool | None = None  # whether robots start without the order `arm`; default: only in a simulation
    mission: Mission = Mission()  # what the robots do
    tasks: list[declared.Task] = []  # up to 4,096 deliveries, surveys and searches; needs the behaviour `tasks`
    external: External = External()  # inputs from your own program
    faults: list[Fault] = []  # simulated power failures, shutdowns and radio failures
    notices: list[NoticeSpec] = []  # simulated notices about absent robots; needs `starts: anywhere`
    gusts: list[Gust] = []  # simulated wind gusts
    sortie: Sortie | None = None  # simulates whole flights; default: multirotors start airborne, with no autopilot
    quantities: list[declared.Quantity] = []  # up to 3 distributed estimates
    lies: list[declared.Lie] = []  # simulated false values, at most one per robot and quantity
    choices: list[declared.Choice] = []  # up to 2 distributed optimisations
    agreement: declared.Agreement = None  # the replicated log; `{}` enables it with its defaults
    squads: declared.Squads = None  # one log per squad; default: all robots share one log
    decisions: list[declared.Decision] = []  # Byzantine agreements, at most one of each kind; needs `security`
    bundle: declared.Bundle = None  # a file to distribute; needs `agreement`
    security: Security | None = None  # frame authentication; default in a simulation: none
    operators: list[declared.Operator] = []  # people who give orders; needs `security`, and for several `agreement`
    commands: list[declared.Command] = []  # simulated orders; needs `operators`
    attackers: list[declared.Attacker] = []  # simulated hostile radios
    battery: Battery | None = None  # the battery model; default: unlimited energy
    docks: list[declared.Dock] = []  # charging docks; needs `battery`, and either `claims` or `agreement.permits`
    claims: declared.Claims = None  # leases that the docks grant themselves
    systems: list[Plugin] = []  # your own systems
    control: ControlSection = ControlSection()  # controller settings
    expect: Expect = Expect()  # conditions for a run to pass

    # Robots with different `security` cannot read each other's frames, and the node's parameter `seal` overrides it.
    uncompared = (
        "file_version name description duration_s expect pedestrians faults gusts sortie lies commands attackers "
        "mission tasks external systems shared_map bundle battery security notices floor_plan included_map doors"
    )

    def __post_init__(self) -> None:
        given = {key: getattr(self, key) for key in DECLARED}
        for key, kind in declared_types(given).items():
            force_setattr(self, key, convert(given[key], kind))
        if self.control.redundancy == 1 and (self.radio.access_points_m or self.control.separation == "scanner"):
            force_setattr(self, "control", replace(self.control, redundancy=0))

    @property
    def includes_files(self) -> bool:
        """Whether its world file may name a map, terrain or a URDF file, so that the text is no complete copy."""
        return bool(self.included_map or self.terrain) or any(each.body for each in self.vehicles.values())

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
