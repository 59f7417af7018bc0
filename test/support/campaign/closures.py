"""Judges closed zones, which the verdict does not: by S18, no robot enters a zone that it knows to be closed."""

from __future__ import annotations

import math
from collections.abc import Sequence

import shapely

from campaign.findings import Finding
from swarm_consensus.safety.rules.rovers.zones import zone_clearance
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.zones.status import ZoneStatus


class ClosureJudge:
    """A robot is barred from a zone once it reports the closure from where it can still stop."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self._robots = robots
        self._period = 1.0 / scenario.control.rate_hz
        self._polygons = {zone.name: shapely.Polygon(zone.polygon_m) for zone in scenario.zones}
        self._barred: set[tuple[int, str]] = set()  # robot and zone
        self.findings: list[Finding] = []

    def look(self, record: TickRecord) -> None:
        if not self._polygons:
            return
        before, self._barred = self._barred, set()
        for index, (robot, status) in enumerate(zip(self._robots, record.status, strict=True)):
            report = status and status.report_of(ZoneStatus)
            for zone in report.closed if report else ():
                distance = self._polygons[zone].distance(shapely.Point(record.truth.position[index, :2]))
                if (index, zone) in before and distance < robot.model.radius:
                    self.findings.append(Finding("closed_zone", f"{robot.name} enters {zone} at {record.time:.1f} s"))
                elif (index, zone) in before or distance > self._room(robot, math.hypot(*record.truth.velocity[index])):
                    self._barred.add((index, zone))

    def _room(self, robot: PlacedRobot, speed: float) -> float:
        """Return the distance of a body from a zone beyond which its setpoint has not entered it, and can stop, m."""
        model = robot.model
        return zone_clearance(model) + model.reach + model.stopping(speed) + 2.0 * speed * self._period
