"""What one robot measures before it moves, as it tells it to who asks: nothing here is judged."""

from __future__ import annotations

import msgspec


class Odometer(msgspec.Struct, frozen=True):
    """Its odometry, over the last seconds."""

    rate: float  # messages a second
    age: float | None = None  # s, from stamp to arrival, in the middle; below 0: stamped ahead; None: never stamped
    jump: float = 0.0  # m, the longest way between two messages beyond what its speed explains


class Ear(msgspec.Struct, frozen=True):
    """What it heard of one other robot, over the last seconds; whether that is true is not asked here."""

    frames: int
    lost: int  # numbers that are missing between the first and the last frame
    late: float  # s, the least from the tick of a frame, by the sender's clock, to its arrival, by this one's
    oldest: float  # s, the greatest age that the newest news came to
    believed: bool  # it has taken in news of that robot


class Readiness(msgspec.Struct, frozen=True):
    """All of it."""

    robot: str
    version: str  # of this package
    text: str  # digest of its world file
    world: str  # digest of what robots must agree on to keep their distance
    set_out: bool = False  # it was ready once, or came back while the others went on: it may be anywhere
    odometer: Odometer | None = None  # None: no messages came
    blind: str = ""  # why it does not know where it is
    place: tuple[float, float, float] | None = None  # m, world frame
    heading: float = 0.0  # rad, counter-clockwise from east
    commands: str = ""  # the type of its commands
    takers: tuple[str, ...] = ()  # the types that who listens for them takes
    rivals: tuple[str, ...] = ()  # nodes that command its vehicle, too
    charge: float | None = None  # share of its battery
    driver: bool = False  # its driver tells whether the vehicle obeys
    vehicle: str = ""  # why the vehicle does not obey, by its driver
    parameters: tuple[str, ...] = ()  # of its autopilot, that are wrong
    air: dict[str, Ear] = {}  # by robot
    refused: dict[str, int] = {}  # frames since the start, by cause
    free: float = 0.0  # bytes on its disk
    store: float | None = None  # s, that storing something took; None: it can't be stored
    synchronised: bool | None = None  # its clock, as its kernel knows it; None: not known
    battery_pending: bool = False  # `battery` has a publisher, whose first message is not overdue yet


encode = msgspec.json.Encoder().encode
_decoder = msgspec.json.Decoder(Readiness)


def decode(data: str | bytes) -> Readiness | None:
    """Read what a robot told; None if it is nothing of the kind."""
    try:
        return _decoder.decode(data)
    except (msgspec.MsgspecError, ValueError, RecursionError):
        return None
