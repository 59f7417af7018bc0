"""Which of two rules keeps a rectangular rover from walls, and the second of them.

Usually its segment keeps the clearance of the bounding circle, as that of a round rover does. In *passage mode* it does
not. The gate then passes a command only if the rectangle stays clear of all walls until the vehicle stands, even if the
node fails. See S16 in docs/specification/guarantees.md. Points are complex numbers, m.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

import shapely

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.obstacles import decomposed
from swarm_consensus.safety.rectangle.floor import SeenFloor
from swarm_consensus.safety.rectangle.momentum import Momentum
from swarm_consensus.safety.rectangle.shape import NOISE, Rectangle
from swarm_consensus.safety.sensing.outline import SCAN, UNSEEN
from swarm_consensus.safety.sensing.scan import Scan
from swarm_consensus.safety.span import RobotPlace

_SHARES: Final = (1.0, 0.5, 0.25, 0.1)  # of a command, that are tried
_FENCE: Final = Limit("fence")
_LOOKOUT: Final = 1.0  # m beyond twice the clearance, up to which scans count


class PassageRule:
    """One rover's state. `clearance` is that of its bounding circle, m. In each tick, call `observe` and `update`.

    Attributes
    ----------
    requested
        Set it in each tick to enter passage mode, or to stay in it.
    is_active
        Whether the rover is in passage mode.
    is_fenced
        Whether that mode covers the geofence. It does not if the body was across the fence when the mode began.
    """

    def __init__(self, config: SafetyConfig, clearance: float) -> None:
        vehicle = config.vehicle
        self.shape = Rectangle(vehicle)
        self.speed = vehicle.creep_speed  # m/s, the limit in passage mode
        self.floor = SeenFloor(vehicle.scanners, 2.0 * clearance + _LOOKOUT) if vehicle.scanners else None
        self.momentum = Momentum(vehicle, config.period)
        self._clearance = clearance
        self._map = decomposed(config.obstacles, config.fence)
        self._obstacles = len(config.obstacles)
        self._inside = shapely.Polygon(config.fence)
        self._pose: tuple[complex, float] | None = None
        self._error = 0.0  # m, of the position beyond the world file's bound
        self._is_placed = True  # and nothing is known about the place yet
        self._passed = (0.0, 0.0)  # the last command that has passed in this tick
        self.requested = False
        self.is_active = True
        self.is_fenced = False

    def note_placement(self) -> None:
        """Note that the vehicle may be anywhere, and that earlier scans are void."""
        self.is_active = True
        self._is_placed = True

    def observe(self, pose: tuple[complex, float] | None, scans: Sequence[Scan], error: float) -> None:
        """Take this tick's position and heading, its usable scans, and the position error beyond the bound, m."""
        self._pose = pose
        self._error = error
        self._passed = (0.0, 0.0)
        if self.floor is not None:
            self.floor.receive(scans)

    def note_jump(self) -> None:
        """Discard the scans, because the odometry that placed them has jumped."""
        self._is_placed = self.is_active
        if self.floor is not None:
            self.floor.forget()

    def update(self, own: RobotPlace, clearance: float) -> None:
        """Choose the mode. To leave passage mode, the segment `own` needs a `clearance` from all walls, m."""
        floor, was_placed = self.floor, self._is_placed
        if not (self.is_active or self.requested):
            if floor is not None:
                floor.remember()
            return
        if self._pose is None or not (floor is None or floor.has_scans):
            if not self.is_active:  # a corridor has already lowered the clearance
                self.note_placement()
            return
        segment = shapely.MultiPoint([(own.x, own.y), (own.u, own.v)]).convex_hull
        if was_placed or not self.is_active:
            self._begin(segment, self.shape.at(*self._pose))
        if floor is not None:
            floor.extend()
        if not self.requested and self._has_room(segment, clearance):
            needed = max(clearance, self._clearance)
            self.is_active = not (floor is None or was_placed or floor.contains(segment, needed))

    def _begin(self, segment: shapely.Geometry, body: shapely.Polygon) -> None:
        """Start from what is free by S11, or by A9 after a placement."""
        self.is_fenced = bool(self._inside.contains(body))
        if self.floor is not None:
            if self._is_placed and not self._has_room(segment, self._clearance - NOISE):
                self.floor.restart(body.buffer(self.shape.margin + self.floor.error))
            else:
                self.floor.restart(segment.buffer(self._clearance))
        self.is_active = True
        self._is_placed = False

    def _has_room(self, segment: shapely.Geometry, clearance: float) -> bool:
        is_seen = self.floor is not None and self.floor.has_return_near(segment, clearance)
        return not is_seen and self._mapped(segment, clearance) is None

    def _mapped(self, shape: shapely.Geometry, margin: float) -> Limit | None:
        """Return the label of a mapped wall within a `margin` of a shape, m; or None."""
        pieces = self._map.tree.query(shape, predicate="dwithin", distance=margin).tolist()
        source = min([self._map.sources[piece] for piece in pieces], default=math.inf)
        if source < self._obstacles:
            return Limit("obstacle", name=f"obstacle {source + 1}")
        return _FENCE if pieces and self.is_fenced else None

    def blocker(self, speed: float, yaw_rate: float, spare: float = 0.0) -> Limit | None:
        """Return what forbids a command, m/s and rad/s, or is within `spare` of doing so, m; or None."""
        if not self.is_active or (not spare and (speed, yaw_rate) == self._passed):
            return None
        if self._pose is None or self._is_placed:
            return UNSEEN
        hulls, beyond = self.shape.swept(*self._pose, self.momentum.travel(speed, yaw_rate))
        floor, margin = self.floor, self.shape.margin + self._error + beyond + spare
        for hull in hulls:
            if (wall := self._mapped(hull, margin + NOISE)) is not None:
                return wall
            if floor is not None and floor.has_return_near(hull, floor.error + self.shape.sway + beyond + spare):
                return SCAN  # it may have been put on floor that was free
            if floor is not None and not floor.contains(hull, margin):
                return SCAN if floor.has_return_near(hull, margin + 2.0 * floor.error) else UNSEEN
        self._passed = (speed, yaw_rate)
        return None

    def share(self, speed: float, yaw_rate: float, spare: float = 0.0) -> float:
        """Return a share of a command that has no `blocker`; 0 if none is found."""
        return next((each for each in _SHARES if self.blocker(each * speed, each * yaw_rate, spare) is None), 0.0)
