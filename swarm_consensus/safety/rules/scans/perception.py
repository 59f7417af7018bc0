"""One robot's scanners: checks their scans, and keeps the outline of the space that they have shown to be free."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

import numpy as np

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.rules.scans.memory import ScanMemory
from swarm_consensus.safety.rules.scans.near_zone import NearZone
from swarm_consensus.safety.rules.scans.outline import FreeOutline
from swarm_consensus.safety.rules.scans.overhang import Overhang
from swarm_consensus.safety.rules.scans.people import PeopleLimit
from swarm_consensus.safety.rules.scans.sectors import Sectors
from swarm_consensus.safety.rules.scans.view import ScanView
from swarm_consensus.safety.scan import Scan, ScanError, cleaned
from swarm_consensus.safety.span import RobotPlace

_LATENCY: Final = 0.1  # s, of a scan, that the horizon allows for; a later scan slows the robot


class Perception:
    """Call `receive` and then `update` in each tick.

    `lookout` is the distance beyond the clearance within which an obstacle constrains or slows the robot, m.

    Attributes
    ----------
    outline
        The space that is known to be free.
    fault
        Why the robot must stop; None while every scanner's last scan is usable and fresh.
    people
        The speed limit among people; None if the world has none.
    """

    def __init__(self, config: SafetyConfig, lookout: float) -> None:
        vehicle = config.vehicle
        self._models, count = vehicle.scanners, len(vehicle.scanners)
        self._period: float = config.period
        self._timeouts: list[float] = [model.timeout for model in self._models]
        speed: float = config.roster[config.index].speed
        self._age: float = max([0.0, *[1.0 / each.rate for each in self._models]]) + _LATENCY  # s, of a scan in use
        self._travel = speed * self._age + vehicle.radius  # m, from the scanner at that time to the tail
        self._stopping: float = vehicle.stopping(speed)
        self._lookout = lookout + self._stopping + speed * self._age
        self._memory = ScanMemory(self._models, vehicle.radius + vehicle.reach if vehicle.dims == 3 else math.inf)
        self._zones = [
            NearZone(model, speed * (model.timeout + vehicle.silence) + self._stopping, vehicle.radius)
            for model in self._models
        ]
        # A full-turn scanner with a near zone misses only what is too near, so turning the robot would not show it.
        self._is_surrounding = any(
            each.min_range > vehicle.radius and each.field_of_view >= math.tau and not each.mask
            for each in self._models
        )
        self._overhang = Overhang(config) if count and (config.anywhere or config.teammates is not None) else None
        self._sectors = Sectors()
        self._views: dict[int, ScanView] = {}  # the newest of each scanner
        self._times = [-math.inf] * count  # s, of each scanner's newest usable scan
        self._errors = [""] * count  # why its last scan was unusable
        self._now = 0.0  # s
        self._is_traced = False
        self.outline = FreeOutline()
        self.fault: Hold | None = None
        self.has_scanners = count > 0
        self.least_range = 0.0  # m, up to which views are kept in any case
        self.newest: tuple[Scan, ...] = ()  # the result of the last `receive`
        self.people = None if config.people is None or not count else PeopleLimit(config, config.people)

    @property
    def is_working(self) -> bool:
        """Whether the robot has scanners, and all of them deliver."""
        return self.has_scanners and self.fault is None

    @property
    def views(self) -> list[ScanView]:
        """The newest view of each scanner; empty unless all have one."""
        return list(self._views.values()) if len(self._views) == len(self._models) else []

    def receive(self, tick: int, scans: Sequence[Scan]) -> tuple[Scan, ...]:
        """Check the scans that have arrived, set `fault`, and return each scanner's newest usable one, `cleaned`."""
        now = self._now = tick * self._period
        usable: dict[int, Scan] = {}
        for scan in scans:
            scanner = int(scan.scanner)
            if not 0 <= scanner < len(self._models):
                continue
            try:
                clean = self._checked(scan, scanner)
            except ScanError as error:
                self._errors[scanner] = str(error)
                continue
            if clean.time > self._times[scanner]:
                usable[scanner], self._times[scanner], self._errors[scanner] = clean, clean.time, ""
        self.fault = None
        for scanner in range(len(self._models)):
            if self._errors[scanner] or not -1.0 < now - self._times[scanner] <= self._timeouts[scanner]:
                self.fault = self._describe(scanner)
                break
        self.newest = tuple(usable.values())
        return self.newest

    def _checked(self, scan: Scan, scanner: int) -> Scan:
        clean = cleaned(scan, self._models[scanner])
        age: float = self._now - clean.time
        if age > self._timeouts[scanner]:
            raise ScanError(f"it is {age:.2f} s old, must be at most timeout_s, {self._timeouts[scanner]:g} s")
        if age < -2.0 * self._period:
            raise ScanError(f"its stamp is {-age:.2f} s in the future; synchronise the scanner's clock")
        if self._times[scanner] > self._now + 2.0 * self._period:  # the clock was set back
            self._times[scanner] = -math.inf
        return clean

    def _describe(self, scanner: int) -> Hold:
        name = f"scanner {scanner + 1}" if len(self._models) > 1 else "the scanner"
        if self._errors[scanner]:
            return Hold(Reason.NO_SCAN, f"stopped: unusable scan from {name}: {self._errors[scanner]}")
        if self._times[scanner] == -math.inf:
            return Hold(Reason.NO_SCAN, f"stopped: no scan from {name} yet")
        return Hold(Reason.NO_SCAN, f"stopped: no scan from {name} for more than {self._timeouts[scanner]:g} s")

    def forget(self) -> None:
        """Discard all scans, because the odometry that placed them has jumped or the vehicle was out of control."""
        self._views = {}
        self._is_traced = False
        self._memory.clear()
        if self.people is not None:
            self.people.shared.own = None
        for zone in self._zones:
            zone.reset()

    def presume_zones(self, is_free: bool) -> None:
        """Say whether the near zones are free where the robot stands (A9)."""
        for zone in self._zones:
            zone.presume(is_free)

    @property
    def are_zones_clear(self) -> bool:
        """Whether the near zones could be presumed free after a failure of the node."""
        return all(zone.is_clear for zone in self._zones)

    @property
    def unknown_zone(self) -> float:
        """The largest radius of a near zone that could not be presumed free, m; 0 if there is none."""
        return max([0.0, *[float(zone.unknown) for zone in self._zones]])

    def stop(self, hold: Hold) -> None:
        """Set `fault` for this tick."""
        self.fault = self.fault or hold

    def update(self, scans: Sequence[Scan], own: RobotPlace, clearance: float, margin: float) -> list[Scan]:
        """Add the result of `receive`, and return it without doubtful beams, and with the `Overhang` of teammates.

        All space within the `clearance` of the robot's segment is free, and its body is within a further `margin`; m.
        """
        horizon, people = clearance + self._lookout, self.people
        seen = self._sectors if self._is_traced else None
        doubts: list[list[bool]] = [self._zones[scan.scanner].doubtful(scan, seen, clearance) for scan in scans]
        for zone in self._zones:
            horizon = max(horizon, float(zone.horizon) + self._stopping)
        radius = horizon
        if people is not None:
            radius = max(radius, clearance + margin + self._stopping + people.distance(self._age))
        radius = max(radius + self._travel, self.least_range)
        added: list[Scan] = []
        for scan, doubtful in zip(scans, doubts, strict=True):
            has_doubts = True in doubtful
            if has_doubts and np.count_nonzero(~(np.isnan(scan.ranges) | doubtful)) < 2:
                continue
            added.append(scan if self._overhang is None else self._overhang.grown(scan, radius))
            self._add(added[-1], doubtful, radius, horizon, clearance)
            if has_doubts:
                scan.ranges[doubtful] = math.nan  # in place, so that the map keeps what is near
        if scans or not self._is_traced:
            self._trace(own, clearance, horizon)
        if people is not None:
            people.update(self.views, own, self._now, clearance + margin)
        return added

    def retrace(self, own: RobotPlace, clearance: float) -> None:
        """Trace the outline again, because the last one began with a `clearance` that may not have been free, m."""
        self._trace(own, clearance, self._sectors.horizon)

    def _add(self, scan: Scan, doubtful: list[bool], radius: float, horizon: float, clearance: float) -> None:
        """Keep a scan's view up to `radius`, m: `widened` if it is blurred, or must show a later near zone free."""
        model, people = self._models[scan.scanner], self.people
        wide = scan.widened(model.error, radius) if scan.blur or self._zones[scan.scanner].horizon else scan
        if True in doubtful:
            scan.ranges[doubtful] = wide.ranges[doubtful] = math.nan
        explained = [] if people is None else people.explained(scan, radius)
        view = self._views[scan.scanner] = ScanView(wide, model, radius, explained, doubtful)
        if wide is not scan:
            view.thin = ScanView(scan, model, radius, explained, doubtful).thin
        if self._memory.make_room(view, horizon):  # later it is seen from elsewhere, where errors across beams count
            if wide is scan:
                self._memory.add(ScanView(scan.widened(model.error, radius), model, radius, [], doubtful))
            else:
                self._memory.add(view)
        self._memory.note_thin(view)
        if people is not None:
            people.shared.add(wide, view, clearance)

    def setpoint_limit(self, speed: float) -> float:
        """Lower the setpoint's speed limit, m/s, as people require."""
        return speed if self.people is None else min(speed, self.people.pace)

    def _trace(self, own: RobotPlace, clearance: float, horizon: float) -> None:
        sectors = self._sectors
        sectors.begin((own.u, own.v), (own.x, own.y), clearance, horizon)
        for view in self._views.values():
            sectors.extend(view)
        for view in self._views.values():
            for first, last in view.gaps:
                sectors.close(first, last)
        if not self._is_surrounding:
            sectors.mark_unseen()
        self._memory.apply(sectors)
        self.outline.trace(sectors)
        self._is_traced = True
