"""The world-file sections ``operators``, ``commands`` and ``attackers``."""

from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario import NotNegative, Number, Point, Positive, Strict


class Operator(Strict, frozen=True):
    """A person with a key, and optionally an initial role."""

    name: str
    role: Literal["viewer", "operator", "commander", "administrator"] | None = None  # None: may be granted one
    expires_s: Annotated[int, Meta(ge=1, le=1_000_000)] | None = None  # time at which the key expires

    uncompared = "expires_s"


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
        "release",
        "grant",
        "revoke",
        "task",
        "cancel",
    ]
    heard_by: list[str]  # robots or groups in radio range of the ground station
    until_s: Positive | None = None  # when the station gives up; None: never
    goal_m: Point | None = None  # goto
    behaviour: str | None = None
    robot: str | None = None  # behaviour: the leader of follow, the base of explore; release: the holder
    slots_m: list[Point] = []  # formation
    polygon_m: list[Point] = []  # fence: its corners [x, y]
    altitude_m: tuple[Number, Number] | None = None  # fence: lowest and highest altitude of multirotors
    who: str | None = None  # grant, revoke: an operator
    role: str | None = None  # grant
    to: list[str] = []  # addressed robots or groups; empty: all
    points_m: list[Point] = []  # route: its waypoints
    z_m: Number | None = None  # altitude: that of multirotors
    task: str | None = None  # task, cancel: the name of an entry of ``tasks``
    claim: Annotated[int, Meta(ge=0, le=1_000_000)] | None = None  # release: its number; a robot's first is 0


class Attacker(Strict, frozen=True):
    """A hostile radio that has none of the swarm's keys."""

    name: str
    position_m: Point
    does: list[Literal["replay", "garbage", "alter", "forge", "done", "grant"]]  # each in every tick
    packets: Annotated[int, Meta(ge=1, le=100)] = 1  # of each kind in a tick
    from_s: NotNegative = 0.0
    until_s: Positive | None = None  # None: to the end
    range_m: Positive | None = None  # None: that of the robots' radio
