"""The content of a flight record.

A *session* is one start of a node. It is stored in *segments*: block files whose first block is the `SessionHeader`,
and whose other blocks are MessagePack lists of events. Events are numbered from 0, so that any loss is detected.

The record holds no copy of the robot's storage and no private key. It holds the result of each call instead.
"""

from __future__ import annotations

import platform
from importlib import import_module
from typing import Annotated, Any, Literal, TypeAlias, get_origin

import msgspec
import numpy as np
from msgspec import Meta, Raw

from swarm_consensus import __version__, compiled
from swarm_consensus.network.keys import PublicKey
from swarm_consensus.robot.identity import Trust
from swarm_consensus.robot.life.local_orders import LocalOrder
from swarm_consensus.robot.messages import Goal, LawStep, Status, TickInput, VelocityCommand
from swarm_consensus.safety.config import Peer
from swarm_consensus.scenario.roster import MOST_ROBOTS

KIND, VERSION, SUFFIX = "flight record", 1, ".flight"
Natural: TypeAlias = Annotated[int, Meta(ge=0)]
_FLOATS = np.dtype("<f8")


class SessionHeader(msgspec.Struct, frozen=True, kw_only=True):
    """What determines an agent's configuration."""

    session: str  # random; the same in all segments
    started: float  # s, Unix time of the robot's computer
    software: dict[str, str]  # see `software`
    world: str  # the world file; unplaced robots are placed with the seed 0
    signed: bool  # the node has replaced the file's section ``security`` by the default
    index: Natural  # of the robot in `roster`
    roster: Annotated[tuple[Peer, ...], Meta(max_length=MOST_ROBOTS)]  # at the start
    rate: Annotated[int, Meta(ge=1)]  # ticks per second
    fingerprint: str  # of the world file, hexadecimal
    rejoin: bool
    room: Natural  # byte budget of a frame
    additions: tuple[bytes, ...]
    trust: Trust | None  # public keys only
    key: PublicKey | None  # the robot's own
    epoch: Natural
    group: bytes  # ID of the group key, if frames are authenticated with one
    has_storage: bool  # False: the agent keeps its log in memory, or has none
    modules: dict[str, str] = {}  # digests of the world's local modules by path
    planned_speeds: tuple[float, ...] = ()  # m/s, as in `AgentConfig`; empty unless assumed brakes limit a robot
    starts_armed: bool = True  # False: it waits for an order to arm, although the world file may not say so

    def __post_init__(self) -> None:
        if self.index >= len(self.roster):
            raise ValueError(f"index is {self.index}, must be less than {len(self.roster)}")

    @property
    def robot(self) -> str:
        return self.roster[self.index].name


class RecordedAnswer(msgspec.Struct, array_like=True, frozen=True):
    """The result of a call from the agent to its storage or its private key."""

    call: str  # such as "disk.load members"
    value: Raw
    error: tuple[str, str] | None = None  # class and message of the exception


class RecordedEvent(msgspec.Struct, array_like=True):
    """A call to the agent."""

    number: Natural
    answers: tuple[RecordedAnswer, ...]
    error: str  # the exception that the call raised; '' if none


class Booted(RecordedEvent, tag=0):
    """The construction of the agent."""


class Ticked(RecordedEvent, tag=1):
    input: TickInput
    unready: str  # the result of the preflight checks
    report: bool  # whether a status was requested
    command: VelocityCommand | None  # None if the tick raised
    frame: bytes
    packed_status: Raw  # decoded apart, so that a status which this version cannot read loses no input
    reports: dict[str, str]  # `Status.reports` as status keys
    law: LawStep | None = None  # of a user's law, in every tick; the status has it only twice per second
    status: Status | None = None  # not stored: the reader makes it from `packed_status` and `reports`

    def __post_init__(self) -> None:
        odometry = self.input.odometry
        vectors = [] if self.command is None else [self.command.linear]
        if odometry is not None:
            vectors += [odometry.position, odometry.orientation[1:], odometry.velocity, odometry.angular_velocity]
        if any(vector.shape != (3,) for vector in vectors):
            raise ValueError("a vector has the wrong length")


class Ordered(RecordedEvent, tag=2):
    order: LocalOrder | Literal["leave"]


class Switched(RecordedEvent, tag=3):
    name: str
    on: bool


class Queried(RecordedEvent, tag=4):
    question: bytes
    now: float  # s, monotonic


class GoalChecked(RecordedEvent, tag=5):
    """The node asked whether a goal is reachable, which uses the path planner."""

    goal: Goal


class MapRead(RecordedEvent, tag=7):
    """The node asked for the discovered map, which fills a cache that the robot uses too."""

    most: Natural | None  # cells; None: the default


class TextReceived(RecordedEvent, tag=8):
    """A message on a text topic of a system."""

    topic: str
    text: str


class SiteTaken(RecordedEvent, tag=9):
    """The robot has begun to work with another version of the site. It is no call, and serves only reports."""

    version: Natural
    site: bytes  # packed


class SessionEnded(RecordedEvent, tag=6):
    """The node has shut down."""

    clean: bool  # it was told to leave, and no call has raised


AnyEvent: TypeAlias = (
    Booted | Ticked | Ordered | Switched | Queried | GoalChecked | MapRead | TextReceived | SiteTaken | SessionEnded
)


def software() -> dict[str, str]:
    """Return the properties of this installation that can change the last bit of a result."""
    return {
        "swarm_consensus": __version__,
        "processor": platform.machine(),
        "Python": platform.python_version(),
        **{name: import_module(name).__version__ for name in ("numpy", "scipy", "shapely")},
        "compiled": "yes" if compiled.RUNS else "no",
    }


def _plain(value: Any) -> Any:
    if isinstance(value, np.ndarray):
        if value.ndim == 1 and value.dtype == _FLOATS:
            return value.tobytes()
        return value.dtype.str, value.shape, value.tobytes()
    if isinstance(value, np.generic):
        return value.item()
    if isinstance(value, PublicKey):
        return value.raw
    raise NotImplementedError(f"a value of type {type(value).__name__} cannot be recorded")


def _restored(kind: Any, value: Any) -> Any:
    if kind is PublicKey and isinstance(value, bytes) and len(value) == 32:
        return PublicKey(value)
    if (get_origin(kind) or kind) is not np.ndarray:
        raise TypeError(f"expected {kind}")
    if isinstance(value, bytes):
        return np.frombuffer(value, _FLOATS).copy()
    dtype, shape, data = value
    if dtype not in ("<f8", "<f4", "<i8") or not shape:
        raise TypeError("expected an array of numbers")
    return np.frombuffer(data, dtype).reshape(shape).copy()


encode = msgspec.msgpack.Encoder(enc_hook=_plain).encode


def decoder(kind: Any) -> msgspec.msgpack.Decoder[Any]:
    """Return a decoder for what `encode` made of a value of this type."""
    return msgspec.msgpack.Decoder(kind, dec_hook=_restored)
