"""The record of a territory in frames and statuses: a polygon that contains one robot's body, and no other robot."""

from __future__ import annotations

from enum import IntEnum
from functools import lru_cache
from typing import Annotated, Final, TypeAlias

import msgspec
import numpy as np
import shapely
from msgspec import Meta

from swarm_consensus.network.frame import Anchor, Bitmap, Count, Index

CORNERS: Final = 48  # of a territory, including those of its holes
Ring: TypeAlias = Annotated[tuple[Annotated[int, Meta(ge=-(10**9), le=10**9)], ...], Meta(max_length=2 * CORNERS)]
Rings: TypeAlias = Annotated[tuple[Ring, ...], Meta(max_length=8)]  # the outline, then the holes; x and y in turn, cm


class ClaimStage(IntEnum):
    """The stages of one claim, in order."""

    CLAIMED = 0  # the others stay out; the claimant still needs its motion lease
    HELD = 1  # the holder moves inside without a lease
    REVOKED = 2  # an operator has said that the holder is off the site
    RELEASED = 3  # by the holder


class Territory(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """One robot's latest claim. `place` and `tail` are its segment, mm: at `tick`, or while HELD where it left."""

    robot: Index
    number: Count  # of the claim
    stage: ClaimStage
    tick: Count  # of the last change
    place: Anchor
    tail: Anchor
    rings: Rings = ()  # empty once it is REVOKED or RELEASED
    due: Count = 0  # tick by which the holder is back at `place`; 0: it does not return
    links: Bitmap = b""  # the robots that keep their links to `place` until then
    waits: bool = False  # the holder means to stay at `place`, and so to go on voting; no guarantee rests on this

    def is_newer(self, known: Territory | None) -> bool:
        return known is None or msgspec.structs.astuple(self) > msgspec.structs.astuple(known)

    @property
    def leaves(self) -> bool:
        """Whether the robot is out of range, or about to be."""
        return bool(self.rings) and not self.waits

    @property
    def return_place(self) -> tuple[float, float, float]:
        """`place` in m."""
        return 0.001 * self.place[0], 0.001 * self.place[1], 0.001 * self.place[2]

    @property
    def shape(self) -> shapely.Polygon:
        """The polygon, m; empty if `rings` do not describe a valid one."""
        return shape_of(self.rings)


@lru_cache(maxsize=512)
def shape_of(rings: Rings) -> shapely.Polygon:
    if not 0 < sum(map(len, rings)) <= 2 * CORNERS or any(len(ring) % 2 or len(ring) < 6 for ring in rings):
        return shapely.Polygon()
    outline, *holes = [0.01 * np.array(ring, dtype=float).reshape(-1, 2) for ring in rings]
    shape = shapely.Polygon(outline, holes)
    shapely.prepare(shape)
    return shape if shape.is_valid else shapely.Polygon()


def rings_of(shape: shapely.Polygon) -> Rings:
    """Round a polygon, m, for the radio."""
    corners = [np.round(100.0 * shapely.get_coordinates(ring)[:-1]) for ring in shapely.get_rings(shape)]
    return tuple([tuple(ring.astype(int).ravel().tolist()) for ring in corners])
