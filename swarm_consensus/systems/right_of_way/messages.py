"""The message by which a robot announces its trajectory and its priority."""

from __future__ import annotations

import math
from functools import lru_cache
from itertools import accumulate, pairwise
from typing import Annotated, NamedTuple

import msgspec
from msgspec import Meta

from swarm_consensus.errors import try_decode
from swarm_consensus.systems.right_of_way.trajectory import Trajectory, simplified

TOPIC = "plan"  # of the note
WAYPOINTS = 24  # in one message; a longer trajectory is cut short
FIXED = -(2**60)  # rank of a robot that cannot move
PARKED = 2**60  # rank of a robot that rests at its goal
_TOLERANCE = 0.06  # m, between the announced trajectory and the planned one
_FARTHEST = 10**9  # cm
_LONGEST = 30_000  # cm, of a whole trajectory, so that a faulty message cannot take long to process
_Centimetres = Annotated[int, Meta(ge=-_FARTHEST, le=_FARTHEST)]
_Ticks = Annotated[int, Meta(ge=0, le=2**41)]


class MotionPlan(NamedTuple):
    rank: int  # priority: the lower rank goes first, and among equals the lower robot index
    trajectory: Trajectory
    stays: bool  # the robot remains at the end of the trajectory; otherwise it continues beyond it
    target: tuple[float, float]  # m, where the robot wants to go, which the trajectory may not reach
    escapes: bool = False  # it has borrowed its rank to get out of another robot's way


class _Encoded(msgspec.Struct, array_like=True):
    rank: Annotated[int, Meta(ge=FIXED, le=PARKED)]
    # tick, x and y of the first waypoint, then the differences from each to the next
    steps: Annotated[list[tuple[_Ticks, _Centimetres, _Centimetres]], Meta(min_length=1, max_length=WAYPOINTS)]
    stays: bool
    target: tuple[_Centimetres, _Centimetres]
    escapes: bool


_decoder = msgspec.msgpack.Decoder(_Encoded)


def encode(plan: MotionPlan, rate: int) -> bytes:
    """Encode a plan; `rate` is in ticks per second."""
    whole = simplified(plan.trajectory, _TOLERANCE)
    points = [(0, 0, 0), *[(round(rate * t), round(100.0 * x), round(100.0 * y)) for t, x, y in whole[:WAYPOINTS]]]
    steps = [(t - s, u - x, v - y) for (s, x, y), (t, u, v) in pairwise(points)]
    target = round(100.0 * plan.target[0]), round(100.0 * plan.target[1])
    stays = plan.stays and len(whole) <= WAYPOINTS
    return msgspec.msgpack.encode(_Encoded(plan.rank, steps, stays, target, plan.escapes))


@lru_cache(maxsize=512)  # the robots of one process receive the same messages
def decode(payload: bytes, rate: int) -> MotionPlan | None:
    """Decode a plan; return None if it is malformed."""
    read = try_decode(_decoder, payload)
    if read is None or sum([math.hypot(x, y) for _, x, y in read.steps[1:]]) > _LONGEST:
        return None
    points = zip(*map(accumulate, zip(*read.steps, strict=True)), strict=True)
    trajectory = [(tick / rate, x / 100.0, y / 100.0) for tick, x, y in points]
    return MotionPlan(read.rank, trajectory, read.stays, (read.target[0] / 100.0, read.target[1] / 100.0), read.escapes)
