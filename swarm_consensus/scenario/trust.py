"""World-file sections for authentication, operators, attackers, file distribution and Byzantine decisions."""

from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario.basics import NotNegative, Number, Point, Positive, Strict


class DecisionSpec(Strict, frozen=True):
    """A decision on which honest robots agree despite compromised ones; see docs/trust.md."""

    name: str
    about: Literal["meeting_point", "mission"]  # a meeting point, or commit or abort
    members: list[str] = []  # robots or groups that vote; empty: all
    liars: Annotated[int, Meta(ge=0, le=3)] | None = None  # faults to tolerate; None: the most possible
    patience_s: Positive = 5.0  # view-change timeout
    abort: list[str] = []  # mission: robots or groups that propose to abort; all others propose to commit
    captured: list[str] = []  # compromised robots, which sign conflicting votes
    lures_m: list[Point] = []  # meeting_point: the two points [x, y] that they propose
    unsafe: bool = False  # allow more compromised robots than are tolerated; voids the guarantee


class Bundle(Strict, frozen=True):
    """A file, such as a map or a plan, that spreads from one robot to all in verified chunks."""

    name: str
    source: str  # the robot that has it at the start
    bytes: Annotated[int, Meta(ge=1, le=10_000_000)]
    signed_by: str | None = None  # the commander or administrator who signs it
    chunk_bytes: Annotated[int, Meta(ge=32, le=768)] = 512  # size of a chunk
    budget_bytes_s: Annotated[int, Meta(ge=500, le=1_000_000)] = 8000  # budget per robot
    corrupting: list[str] = []  # robots that corrupt every chunk that they relay


class Security(Strict, frozen=True):
    """Authentication of frames; see docs/trust.md."""

    seal: Literal["identity", "group", "none"] = "identity"  # a signature per robot, a shared group key, or none


class Operator(Strict, frozen=True):
    """A person with a key, and optionally an initial role."""

    name: str
    role: Literal["viewer", "operator", "commander", "administrator"] | None = None  # None: may be granted one
    expires_s: Annotated[int, Meta(ge=1, le=1_000_000)] | None = None  # time at which the key expires


class CommandSpec(Strict, frozen=True):
    """An operator's order. The ground station repeats it until it is answered."""

    at_s: NotNegative
    operator: str
    order: Literal[
        "goto",
        "route",
        "altitude",
        "behaviour",
        "formation",
        "halt",
        "resume",
        "land",
        "home",
        "arm",
        "disarm",
        "fence",
        "grant",
        "revoke",
    ]
    heard_by: list[str]  # robots or groups in radio range of the ground station
    until_s: Positive | None = None  # when the station gives up; None: never
    goal_m: Point | None = None  # goto
    behaviour: str | None = None
    robot: str | None = None  # behaviour: the leader of follow, the base of explore
    slots_m: list[Point] = []  # formation
    polygon_m: list[Point] = []  # fence: its corners [x, y]
    altitude_m: tuple[Number, Number] | None = None  # fence: lowest and highest altitude of multirotors
    who: str | None = None  # grant, revoke: an operator
    role: str | None = None  # grant
    to: list[str] = []  # addressed robots or groups; empty: all
    points_m: list[Point] = []  # route: its waypoints
    z_m: Number | None = None  # altitude: that of multirotors


class Attacker(Strict, frozen=True):
    """A hostile radio that has none of the swarm's keys."""

    name: str
    position_m: Point
    does: list[Literal["replay", "garbage", "alter", "forge", "done", "grant"]]  # each in every tick
    packets: Annotated[int, Meta(ge=1, le=100)] = 1  # of each kind in a tick
    from_s: NotNegative = 0.0
    until_s: Positive | None = None  # None: to the end
    range_m: Positive | None = None  # None: that of the robots' radio
