"""Evaluator for zones, by ground truth. A robot is in a zone if the circle about its body overlaps that."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

import numpy as np
import shapely

from swarm_consensus.evaluation.judge import Expectation, SiteRulesJudge, Tell, at_most
from swarm_consensus.evaluation.speeds import fastest_speed
from swarm_consensus.rovers.site.zones import capacity_of, speed_in
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.world import ZoneSpec
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.zones.device import ShutDoor
from swarm_consensus.systems.zones.status import ZoneStatus

SPEED, CAPACITY, DOOR = "over_zone_speed", "over_zone_capacity", "door_contacts"


class ZonesJudge(SiteRulesJudge):
    """A breach counts once for each robot and visit."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._zones: list[ZoneSpec] = []
        self._since: list[int] = []  # by zone: the version of the site from which it is as it is
        self._rules: set[str] = set()  # that have applied
        self._robots = robots
        self._tell = tell
        self._radii = np.array([robot.model.radius for robot in robots])
        self._visits: dict[tuple[int, int], set[str]] = {}  # by robot and zone: the rules that it has broken
        self._breaches: Counter[str] = Counter()
        self._first: dict[str, str] = {}  # by rule
        self._entries: Counter[str] = Counter()  # by zone
        self._fastest = 0.0  # share of a limit
        self._farthest: dict[tuple[int, int], float] = {}  # m along its lane, by robot and zone
        self._wrong_way = 0.0  # m
        self._waits: dict[int, float] = {}  # by robot: since when it waits for a zone, s
        self._longest_wait = 0.0  # s
        self._warnings: dict[int, tuple[str, ...]] = {}  # by robot
        self.follow_site(scenario, 0)

    def follow_site(self, world: Scenario, version: int) -> None:
        """A new rule applies to the robots that have its version. One that is inside a new zone has not entered it."""
        known = dict(zip(map(repr, self._zones), self._since, strict=True))
        self._zones = world.zones
        self._since = [known.get(repr(zone), version) for zone in world.zones]
        self._polygons = [shapely.Polygon(zone.polygon_m) for zone in self._zones]
        self._tree = shapely.STRtree(self._polygons)
        self._visits = {}
        self._farthest = {}
        self._is_new = bool(version)
        if any(zone.speed_m_s or zone.speed_share for zone in self._zones):
            self._rules.add(SPEED)
        if any(map(capacity_of, self._zones)):
            self._rules.add(CAPACITY)
        if any(zone.door for zone in self._zones):
            self._rules.add(DOOR)

    def _applies(self, record: TickRecord, robot: int, zone: int) -> bool:
        status = record.status[robot]
        return not self._since[zone] or (status is not None and status.site_version >= self._since[zone])

    def look(self, record: TickRecord) -> None:
        pairs = self._tree.query(shapely.points(record.truth.position[:, :2]), "dwithin", self._radii).T.tolist()
        inside = [(robot, zone) for robot, zone in pairs if robot not in record.off_site]
        entered = [pair for pair in inside if pair not in self._visits and not self._is_new]
        self._is_new = False
        self._visits = {pair: self._visits.get(pair, set()) for pair in inside}
        shut = {door.zone for door in record.observed(ShutDoor)}
        for robot, zone in [pair for pair in inside if self._applies(record, *pair)]:
            spec, speed = self._zones[zone], fastest_speed(self._robots[robot].model, record.truth, robot)
            limit = speed_in(spec, self._robots[robot].speed)
            self._fastest = max(self._fastest, speed / limit)
            if speed > limit:
                self._breach(SPEED, record.time, robot, zone, f"moves at {speed:.2f} m/s in")
            if spec.name in shut:
                self._breach(DOOR, record.time, robot, zone, "touches the door of")
        for robot, zone in entered:
            self._entries[self._zones[zone].name] += 1
            count = sum(other == zone for _, other in inside)
            if (
                0 < capacity_of(self._zones[zone]) < count
                and robot not in record.carried
                and self._applies(record, robot, zone)
            ):
                self._breach(CAPACITY, record.time, robot, zone, f"is one of {count} robots in")
        self._follow_lanes(record, inside)
        self._read_statuses(record)

    def _breach(self, rule: str, time: float, robot: int, zone: int, what: str) -> None:
        if rule not in self._visits[robot, zone]:
            text = f"{self._robots[robot].name} {what} zone {self._zones[zone].name}"
            self._visits[robot, zone].add(rule)
            self._breaches[rule] += 1
            self._first.setdefault(rule, f"at {time:.1f} s, {text}")
            self._tell(time, text)

    def _follow_lanes(self, record: TickRecord, inside: list[tuple[int, int]]) -> None:
        before, self._farthest = self._farthest, {}
        for robot, zone in inside:
            angle, (x, y, _) = self._zones[zone].direction_rad, record.truth.position[robot].tolist()
            drives = self._robots[robot].model.dims == 2 and robot not in record.carried
            if angle is not None and drives and shapely.contains_xy(self._polygons[zone], x, y):
                along = x * math.cos(angle) + y * math.sin(angle)
                self._farthest[robot, zone] = max(before.get((robot, zone), along), along)
                self._wrong_way = max(self._wrong_way, self._farthest[robot, zone] - along)

    def _read_statuses(self, record: TickRecord) -> None:
        for robot, status in enumerate(record.status):
            if status is None:
                continue
            if status.reason is Reason.WAITING and status.detail.startswith("zone "):
                self._longest_wait = max(self._longest_wait, record.time - self._waits.setdefault(robot, record.time))
            else:
                self._waits.pop(robot, None)
            warnings = (status.report_of(ZoneStatus) or ZoneStatus()).warnings()
            for warning in warnings:
                if warning not in self._warnings.get(robot, ()):
                    self._tell(record.time, f"{self._robots[robot].name} reports: {warning}")
            self._warnings[robot] = warnings

    def findings(self) -> Iterator[Expectation]:
        """The rules of zones are always expected to hold."""
        for rule in [each for each in (SPEED, CAPACITY, DOOR) if each in self._rules]:
            yield from at_most(rule, 0, self._breaches[rule], self._first.get(rule, ""))

    def metrics(self) -> dict[str, Any]:
        return {
            "zones": {
                "entries": dict(self._entries),
                "speed_share": round(self._fastest, 4),
                "wrong_way_m": round(self._wrong_way, 3),
                "longest_wait_s": round(self._longest_wait, 2),
            }
        }
