"""The world-file sections ``operators``, ``commands`` and ``attackers``."""

from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario import NotNegative, Number, Point, Positive, Strict


class Operator(Strict, frozen=True):
    """A person with a key, and optionally an initial role."""

    name: str  # a name that no robot has
    role: Literal["viewer", "operator", "commander", "administrator"] | None = None  # initial role; default: none
    expires_s: Annotated[int, Meta(ge=1, le=1_000_000)] | None = None  # time at which the key expires

    uncompared = "expires_s"


class CommandSpec(Strict, frozen=True):
    """An operator's order. The ground station repeats it until it is answered."""

    at_s: NotNegative  # time of the order, before duration_s
    operator: str  # the sender, whose role the robots check
    # what is ordered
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
        "release",
        "grant",
        "revoke",
        "task",
        "cancel",
        "redirect",
        "suspend",
        "reinstate",
        "empty",
        "close",
        "reopen",
        "free",
    ]
    heard_by: list[str]  # robots or groups in radio range of the ground station
    until_s: Positive | None = None  # when the station gives up; default: never
    goal_m: Point | None = None  # goto, redirect: the goal; without z, each multirotor keeps its altitude
    behaviour: str | None = None  # behaviour: the new behaviour
    robot: str | None = None  # behaviour: the leader of `follow` or base of `explore`; release: the territory's holder
    slots_m: list[Point] = []  # formation: offsets from the centre, one per robot except the base
    polygon_m: list[Point] = []  # fence: 3 to 16 corners [x, y]
    altitude_m: tuple[Number, Number] | None = None  # fence: the altitude band; default: the world's
    who: str | None = None  # grant, revoke: the operator whose role changes
    role: str | None = None  # grant: the role to grant
    to: list[str] = []  # addressed robots or groups, for orders that can address single robots; default: all
    points_m: list[Point] = []  # route: 1 to 16 waypoints
    z_m: Number | None = None  # altitude: the new altitude of multirotors
    task: str | None = None  # task, cancel, redirect: the name of an entry of ``tasks``
    claim: Annotated[int, Meta(ge=0, le=1_000_000)] | None = None  # release: number of the robot's claim, from 0
    place: str = ""  # goto, redirect: the name of an entry of ``places``, instead of `goal_m`
    zone: str | None = None  # close, reopen, and optionally free, which needs `to`: an entry of ``zones``


class Attacker(Strict, frozen=True):
    """A hostile radio that has none of the swarm's keys."""

    name: str  # its name, from which its key derives
    position_m: Point  # where it stands
    does: list[Literal["replay", "garbage", "alter", "forge", "done", "grant"]]  # its attacks
    packets: Annotated[int, Meta(ge=1, le=100)] = 1  # packets of each kind per tick
    from_s: NotNegative = 0.0  # start time
    until_s: Positive | None = None  # end time; default: the end of the run
    range_m: Positive | None = None  # its radio range; default: the robots'
