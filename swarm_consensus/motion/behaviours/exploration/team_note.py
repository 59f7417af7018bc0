"""The note in which a joint plan travels. Points are complex numbers, x + iy, m."""

from __future__ import annotations

from typing import Annotated

import msgspec
import numpy as np
from msgspec import Meta

from swarm_consensus.motion.mapping.tiles import Points
from swarm_consensus.network.frame import Count, Index

MOST = 20  # robots in a plan, so that it fits into a note
SHOWN = 8  # steps of a track

_Decimetres = Annotated[int, Meta(ge=-(10**7), le=10**7)]


class PlannedTrack(msgspec.Struct, array_like=True, frozen=True):
    """Where a robot is to be after each step, and the robot for whose link it waits if that is the same place."""

    x: _Decimetres
    y: _Decimetres
    steps: Annotated[bytes, Meta(max_length=2 * SHOWN)]  # dm east and north in turn, as signed bytes
    partner: Index

    def points(self) -> Points:
        steps = np.frombuffer(self.steps[: len(self.steps) // 2 * 2], np.int8).astype(float).view(complex)
        return np.asarray(0.1 * np.append(complex(self.x, self.y), steps).cumsum())


class PlanNote(msgspec.Struct, tag="plan", array_like=True, frozen=True):
    author: Index
    alive: Count  # the last tick at which the author has sent it
    tick: Count  # at which the tracks begin
    tracks: Annotated[dict[Index, PlannedTrack], Meta(max_length=MOST)]
    is_done: bool  # no target is left; any tracks lead to the base
    unreachable: Annotated[str, Meta(max_length=60)]


def track_of(points: Points, partner: int) -> PlannedTrack:
    rounded = np.rint(10.0 * points).astype(complex)
    steps = np.trim_zeros(np.diff(rounded), "b").view(float).clip(-127, 127).astype(np.int8)
    return PlannedTrack(int(rounded[0].real), int(rounded[0].imag), steps.tobytes(), partner)
