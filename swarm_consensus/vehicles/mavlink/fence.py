"""Downloads the polygons and circles of an autopilot's fence, and checks that they allow the world's whole area."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any

import shapely

from swarm_consensus.utilities.geodesy import GeoPlace, from_origin
from swarm_consensus.vehicles.mavlink.requests import FENCE, FenceRead, Request

INCLUSION, EXCLUSION, INCLUSION_CIRCLE, EXCLUSION_CIRCLE = 5001, 5002, 5003, 5004  # MAV_CMD_NAV_FENCE_*
RETRY_S, STALL_S = 0.25, 2.0  # without a reply, the request is repeated, and the download begins anew
REFRESH_S = 10.0  # no message announces a new fence to every link


class AutopilotFence:
    """`area` is where the vehicle's centre may be, m, in the world frame with a given origin."""

    def __init__(self, area: shapely.Geometry, origin: GeoPlace) -> None:
        self.conflict: str | None = None  # why the fence forbids a flight, or ''; None: not known
        self._area, self._origin = area, origin
        self._items: list[Any] = []
        self._count = -1  # items of the fence; -1: not known
        self._is_listed = False  # the autopilot has begun a transfer
        self._began = self._heard = self._due = -math.inf

    def take(self, message: Any, now: float) -> None:
        """Process a MISSION_COUNT or MISSION_ITEM_INT that arrived at a time, s."""
        if message.mission_type != FENCE:
            return
        if message.get_type() == "MISSION_COUNT":
            self.conflict = self.conflict if message.count == self._count else None
            self._count, self._items, self._is_listed, self._began = message.count, [], True, now
        elif self._is_listed and message.seq == len(self._items) < self._count:
            self._items.append(message)
        else:
            return
        self._heard = self._due = now

    def tick(self, now: float, ordered: float) -> list[Request]:
        """Return the request that is due at a time, s. The fence is read again after an order, given at `ordered`."""
        is_complete = self._is_listed and len(self._items) == self._count
        self._is_listed = self._is_listed and not is_complete and now - self._heard < STALL_S
        if is_complete:
            self.conflict, self._due = conflict(self._items, self._area, self._origin), now + REFRESH_S
            return [FenceRead(is_last=True)]
        if now < self._due and not (self._began < ordered and self._due > now + RETRY_S):
            return []
        self._due = now + RETRY_S
        return [FenceRead(len(self._items) if self._is_listed else None)]


def conflict(items: Sequence[Any], area: shapely.Geometry, origin: GeoPlace) -> str:
    """Return a sentence that names a point of the area that the fence's items forbid, or ''."""
    corners: list[tuple[float, float]] = []
    for item in items:
        if not INCLUSION <= item.command <= EXCLUSION_CIRCLE:  # a return point
            continue
        corners.append(from_origin(origin, item.x * 1e-7, item.y * 1e-7))
        if item.command >= INCLUSION_CIRCLE and math.isfinite(item.param1):  # param1 is the radius
            zone = shapely.Point(corners[-1]).buffer(item.param1, quad_segs=256)
        elif len(corners) == item.param1 >= 3:  # param1 is the number of corners
            zone = shapely.make_valid(shapely.Polygon(corners))
        else:
            continue
        corners = []
        forbidden = area - zone if item.command in (INCLUSION, INCLUSION_CIRCLE) else area & zone
        if not forbidden.is_empty:
            x, y = forbidden.representative_point().coords[0]
            return (
                f"the autopilot's fence forbids [{x:.1f}, {y:.1f}], where the world file lets the drone fly: "
                "widen or clear it, or make bounds_m and obstacles from it with swarm import"
            )
    return "the autopilot's fence has an incomplete zone: upload it again" if corners else ""
