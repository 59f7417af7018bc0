"""Passive safety: a speed limit under which the vehicle has slowed to the contact speed before a person reaches it.

A person may be beyond any edge of the newest scans, seen or hidden, except behind a wall of the map or where a
teammate sees nobody (`shared_views`). With D the distance from the robot's segment to the nearest such edge, V the
walking speed and T + q the time for which the vehicle may keep a command, the limit is the greatest u with

    V (age + T + q + t(u)) + u (T + q) <= D - clearance,

where t(u) is the time to slow from u to the contact speed. docs/specification/unmapped-obstacles.md has the proof.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

import numpy as np
from mypy_extensions import i64

from swarm_consensus.safety.config import PeopleModel, SafetyConfig
from swarm_consensus.safety.rules.scans.mapped_walls import WallReturns
from swarm_consensus.safety.rules.scans.outline import offset_from_edge
from swarm_consensus.safety.rules.scans.shared_views import SharedViews, first_entry
from swarm_consensus.safety.rules.scans.view import SEEN, ScanView
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.vehicle import RESERVE
from swarm_consensus.utilities.arrays import Vector, dot

_CREEP: Final = 0.95  # share of the contact speed that is always allowed; the rest covers the drive's speed error
_STEPS: Final = 64


class PeopleLimit:
    """One robot's speed limit among people.

    Attributes
    ----------
    speed
        The limit of the vehicle's command in this tick, m/s.
    pace
        The limit of the setpoint, m/s. It is zero until the tail has slowed to `speed`.
    """

    def __init__(self, config: SafetyConfig, people: PeopleModel) -> None:
        vehicle, fastest = config.vehicle, config.roster[config.index].speed
        self._period: float = config.period
        self._walk: float = people.walking_speed
        self._lag: float = vehicle.lag
        self._braking: float = vehicle.braking
        # A model without inertia has its stopping distance within its tracking error bound.
        lag = config.period + (vehicle.lag if vehicle.trails else vehicle.tracking / vehicle.speed)
        creep, ahead = min(_CREEP * people.contact_speed, fastest), config.period + vehicle.silence
        speeds = np.linspace(creep, fastest, _STEPS)
        slowing = lag * np.log(speeds / creep) + (speeds - creep) / vehicle.braking
        self._speeds: list[float] = speeds.tolist()
        self._needs: list[float] = (self._walk * (ahead + slowing) + speeds * ahead).tolist()  # m, with a new scan
        self._vehicle = vehicle
        self._walls = WallReturns(config)
        # s; younger scans count as this old, so that the limit does not pulse with each scan
        self._least_age: float = 1.0 / min([model.rate for model in vehicle.scanners]) + config.period
        self._tail: Vector = (0.0, 0.0, 0.0)  # m/s
        self.shared = SharedViews(config, people.walking_speed)
        self.speed = 0.0
        self.pace = 0.0
        self.slows = True  # `speed` is below the robot's own limit

    def distance(self, age: float) -> float:
        """Return the distance beyond the clearance at which nobody slows the robot, m, for a scan of an `age`, s."""
        return self._needs[-1] + self._walk * age

    def explained(self, scan: Scan, radius: float) -> list[bool]:
        """Return for each beam whether it ends on a wall of the map within `radius`, m; empty without walls."""
        if self._walls.is_empty:
            return []
        beams: list[bool] = self._walls.among(scan, 1.5 * radius).tolist()
        return beams

    def update(self, views: Sequence[ScanView], own: RobotPlace, now: float, clearance: float) -> None:
        """Set the limits from each scanner's newest view. `now` is in s, and the `clearance` of the body in m."""
        spare = math.inf if views else 0.0
        for view in views:
            lost, nearest = clearance + self._walk * max(now - view.time, self._least_age), _nearest_entry(view, own)
            if nearest - lost < self._needs[-1]:
                nearest = max(nearest, float(self.shared.nearest_entry(view, own)))
            spare = min(spare, nearest - lost)
        step = 0
        while step + 1 < _STEPS and self._needs[step + 1] <= spare:
            step += 1
        speed = self.speed = self._speeds[step]
        self.slows = step + 1 < _STEPS
        x, y, z = own.x - own.u, own.y - own.v, own.z - own.w
        length, lag = math.sqrt(x * x + y * y + z * z), max(self._lag, self._period)
        rate = 2.0 / (lag + math.sqrt(lag * lag + 2.0 * length / self._braking))  # 1/s
        self._tail = (rate * x, rate * y, rate * z)
        excess = length - (self._lag + 0.5 * speed / self._braking) * speed
        self.pace = max(speed - max(excess, 0.0) / self._period, 0.0)

    def corner_limit(self, forward: float, yaw_rate: float) -> float:
        """Return the limit for a rectangle's corners, m/s, given its measured velocity, m/s and rad/s.

        It is zero while a turn makes them too fast, so that they brake as the tail does.
        """
        limit = self.speed if self.slows else RESERVE * self.speed
        fastest: float = self._vehicle.fastest_point(min(abs(forward), limit), yaw_rate)
        return limit if _CREEP * fastest <= limit else 0.0

    def resumed(self, before: Vector, wanted: Vector) -> Vector:
        """Return the velocity from which the setpoint accelerates, m/s: the tail's, if it has waited for that."""
        return self._tail if dot(before, before) < dot(self._tail, self._tail) < dot(wanted, wanted) else before


def _nearest_entry(view: ScanView, own: RobotPlace) -> float:
    """Return the distance from a robot's segment to the nearest edge across which a person may come, m."""
    xs, ys, kinds, nearest2 = view.xs, view.ys, view.kinds, math.inf
    first: i64 = first_entry(view)
    for edge in range(i64(len(xs))):
        if first <= kinds[edge] <= SEEN:
            x, y, _, _ = offset_from_edge(own, xs[edge - 1], ys[edge - 1], xs[edge], ys[edge])
            nearest2 = min(nearest2, x * x + y * y)
    return math.sqrt(nearest2)
