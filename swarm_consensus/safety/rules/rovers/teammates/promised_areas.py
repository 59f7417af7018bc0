"""The area that a rover promises not to leave in a dead spot, so that robots far from it need not slow down.

A promise binds its robot until it expires, or until L after a quorum has granted the robot a tick that is more than
`max_age` after its last announcement. Another robot relies on it only while a quorum reports that it has granted no
such tick (`Lease.is_located`). Two quorums share a robot, so both cannot hold at once. L is `lost_after`.
See "Promised areas" in docs/specification/dead-spots.md.
"""

from __future__ import annotations

import math
from typing import Annotated, Final, NamedTuple, TypeAlias

import msgspec
from msgspec import Meta, Raw

from swarm_consensus.errors import try_decode
from swarm_consensus.network.decoded_frame import note
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.liveness import Liveness
from swarm_consensus.safety.span import RobotPlace

TOPIC: Final = "~area"
_LIMIT: Final = Limit("teammates", name="the area in which it stays until it is in radio contact")
_ROUNDING: Final = 1e-6  # m
_CLOCKS: Final = 2  # ticks that allow for the offset of two clocks
_Number: TypeAlias = Annotated[int, Meta(ge=-(2**31), le=2**31)]
_Count: TypeAlias = Annotated[int, Meta(ge=0, le=2**31)]


class _AreaNote(msgspec.Struct, array_like=True, frozen=True):
    robot: _Count
    area: tuple[_Number, _Number, _Number, _Number]
    age: _Count  # ticks from the announcement to this frame
    lasts: _Count  # ticks from the announcement


_decoder: Final = msgspec.msgpack.Decoder(_AreaNote)


class PromisedArea(NamedTuple):
    """A rectangle along the axes of the world, in whole metres."""

    west: int
    south: int
    east: int
    north: int

    def distance(self, x: float, y: float) -> float:
        return math.hypot(max(self.west - x, x - self.east, 0.0), max(self.south - y, y - self.north, 0.0))

    def contains(self, own: RobotPlace) -> bool:
        return max(self.distance(own.x, own.y), self.distance(own.u, own.v)) <= _ROUNDING


class Promise(NamedTuple):
    area: PromisedArea | None  # None: one from before a restart, which may have been any
    announced: int  # tick of the last frame with it
    expires: int  # tick


class PromisedAreas:
    """In each tick, call `hear` for each note, then `update`, and send `notes`. A promise `lasts` at most so long, s.

    Attributes
    ----------
    requested
        The area that the robot would like to promise; None if it has no use for one. Anything may set it.
    own
        The promise that binds this robot, or None.
    """

    def __init__(self, config: SafetyConfig, lasts: float, liveness: Liveness) -> None:
        self._config = config
        self._lasts = round(lasts * config.rate)  # ticks
        self._liveness = liveness
        self._heard: dict[int, Promise] = {}  # by robot
        self._has_begun = False
        self._is_announcing = False
        self._released_at: int | None = None  # tick
        self.requested: PromisedArea | None = None
        self.own: Promise | None = None

    def hear(self, tick: int, payload: Raw) -> None:
        """Read the note in a frame with this tick."""
        said = try_decode(_decoder, payload)
        if said is None or said.robot == self._config.index or said.robot >= len(self._config.roster):
            return
        known, announced = self._heard.get(said.robot), tick - said.age
        if known is None or known.announced < announced:
            self._heard[said.robot] = Promise(
                PromisedArea(*said.area), announced, announced + min(said.lasts, self._lasts)
            )

    def update(self, here: RobotPlace, may_promise: bool) -> None:
        """End this robot's promise, or make the `requested` one if its segment is `here`, in that area."""
        liveness, requested = self._liveness, self.requested
        tick = int(liveness.tick)
        if not self._has_begun and self._lasts:
            self.own = Promise(None, int(liveness.boot) + 1, int(liveness.boot) + self._lasts)
        self._has_begun = True
        own = self.own
        if own is not None and self._has_ended(own, tick):
            own = self.own = None
            self._released_at = None
        may_promise = may_promise and self._lasts > 0 and liveness.has_lease
        if own is None and requested is not None and may_promise and requested.contains(here):
            own = Promise(requested, tick + 1, tick + self._lasts)
        self._is_announcing = own is not None and requested is not None and own.area == requested
        if own is not None and self._is_announcing:
            self.own = own._replace(announced=tick + 1)
            self._released_at = None

    def _has_ended(self, own: Promise, tick: int) -> bool:
        config = self._config
        if self._released_at is None and self._liveness.lease.is_granted(own.announced + config.max_age + 1):
            self._released_at = tick + config.lost_after
        return tick > own.expires + _CLOCKS or (self._released_at is not None and tick >= self._released_at)

    def is_broken(self, here: RobotPlace) -> bool:
        """Return whether others may take this robot to be elsewhere. It must then stand."""
        return self.own is not None and (self.own.area is None or not self.own.area.contains(here))

    def keep(self, into: Constraints, here: RobotPlace, gain: float) -> None:
        """Keep the setpoint in the promised area. The tail follows it within that convex set."""
        area = None if self.own is None else self.own.area
        if area is not None:
            into.add(1.0, 0.0, 0.0, 0.0, gain * max(area.east - here.x, 0.0), _LIMIT)
            into.add(-1.0, 0.0, 0.0, 0.0, gain * max(here.x - area.west, 0.0), _LIMIT)
            into.add(0.0, 1.0, 0.0, 0.0, gain * max(area.north - here.y, 0.0), _LIMIT)
            into.add(0.0, -1.0, 0.0, 0.0, gain * max(here.y - area.south, 0.0), _LIMIT)

    def area_of(self, robot: int) -> PromisedArea | None:
        """Return an area that contains another robot's segment in this tick, unless that robot stands; or None."""
        promise, liveness = self._heard.get(robot), self._liveness
        if promise is None:
            return None
        if liveness.tick >= promise.expires or liveness.lease.last[robot] > promise.announced + self._config.max_age:
            del self._heard[robot]
            return None
        is_binding = liveness.lease.is_located(robot, liveness.tick) and not liveness.may_be_split
        return promise.area if is_binding else None

    def notes(self) -> tuple[Raw, ...]:
        """Return this robot's announcement, or else in turn those of silent robots, for one that has missed them."""
        config, tick = self._config, int(self._liveness.tick) + 1
        robot, promise = config.index, self.own if self._is_announcing else None
        if promise is None and self._heard and (tick + robot) % config.max_age == 0:
            robot = sorted(self._heard)[tick // config.max_age % len(self._heard)]
            promise = None if self.area_of(robot) is None else self._heard[robot]
        if promise is None or promise.area is None:
            return ()
        said = _AreaNote(robot, promise.area, tick - promise.announced, promise.expires - promise.announced)
        return note(TOPIC, msgspec.msgpack.encode(said))
