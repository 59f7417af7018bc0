"""The mission section of a world file."""

from typing import Annotated, Any

from msgspec import Meta

from swarm_consensus.scenario.basics import LARGEST, NotNegative, Point, Positive, Strict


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
