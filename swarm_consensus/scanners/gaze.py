"""Turns a vehicle whose scanner has a limited field of view towards the unseen space that blocks it."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.robot.tracking.pose_jumps import wrapped
from swarm_consensus.robot.tracking.yaw import YawControl
from swarm_consensus.safety.constraints import FilterResult
from swarm_consensus.safety.limits import UNSEEN
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Vector, dot, norm

_BLOCKED: Final = 0.4  # share of the requested velocity below which the robot turns to look
_FACES: Final = 0.25  # rad
_MOVES: Final = 0.1  # m/s, from which a drone faces its course
_OVERLAP: Final = 0.25  # share of the field of view by which it turns between two scans, at most


class Gaze:
    """Call `update` after the safety filter."""

    def __init__(self, model: VehicleModel, yaw: YawControl) -> None:
        scanner = model.scanners[0]
        view: float = scanner.field_of_view
        has_blind_side = sum([each.field_of_view for each in model.scanners]) < math.pi * 1.9
        self._yaw = yaw
        self._mount: float = scanner.heading
        self._rate: float = min(model.yaw_rate, _OVERLAP * view * scanner.rate)
        self._faces_course: bool = model.dims == 3 and has_blind_side
        self._inside: float = max(0.5 * view - 0.5 * math.pi, _FACES)  # rad, from its middle
        self._target: float | None = None  # rad; kept until it is faced, so that the vehicle does not dither

    def update(self, requested: Vector, result: FilterResult, heading: float) -> None:
        """Choose the yaw rate from the filter's input, m/s, and its result. `heading` is the vehicle's, rad."""
        facing = heading + self._mount
        rows = [row for row in result.rows if row.limit is UNSEEN]
        if not rows or dot(requested, (result.x, result.y, result.z)) >= _BLOCKED * dot(requested, requested):
            self._target = None
        elif self._target is None or abs(wrapped(self._target - facing)) < _FACES:
            directions = [math.atan2(row.y, row.x) for row in rows]
            self._target = max(directions, key=lambda direction: abs(wrapped(direction - facing)))
        target = self._target
        if target is None and self._faces_course and norm(result.x, result.y) > _MOVES:
            target = math.atan2(result.y, result.x)
        if target is not None:
            self._yaw.turn(wrapped(target - facing), self._rate)

    def glance(self, direction: float, heading: float) -> bool:
        """Turn a robot at rest until a direction, rad, is well inside its field of view; return whether it is."""
        off = wrapped(direction - heading - self._mount)
        self._target = None
        self._yaw.turn(off, self._rate)
        return abs(off) < self._inside
