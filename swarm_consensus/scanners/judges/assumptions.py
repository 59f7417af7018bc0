"""Checks what the guarantees assume of scanners and unmapped obstacles against the ground truth: A7 to A9."""

from __future__ import annotations

import cmath
import math
from collections.abc import Iterator, Sequence

import shapely

from swarm_consensus.evaluation.assumptions import ROUND_OFF
from swarm_consensus.evaluation.breaches import Breach, BreachLog
from swarm_consensus.evaluation.extensions import AssumptionCheck
from swarm_consensus.evaluation.speeds import fastest_speed
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.safety.rules.rovers.body.shape import BodyShape
from swarm_consensus.safety.rules.rovers.body.station import free_margin
from swarm_consensus.scanners.checks.mounting import hidden_obstacles
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.robots import LIKELY
from swarm_consensus.scenario.models import scanners_of
from swarm_consensus.scenario.placement import PlacedRobot, start_gap
from swarm_consensus.scenario.world import roof_of
from swarm_consensus.simulation.record import TickRecord


class ScannerAssumptions(AssumptionCheck):
    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], log: BreachLog) -> None:
        self._scenario = scenario
        self._robots = robots
        self._log = log
        self._period = 1.0 / scenario.control.rate_hz
        for breach, other in _scripted(scenario, robots):
            log.note(breach, lasts=True, other=other)

    def look(self, record: TickRecord) -> None:
        for index, obstacle in enumerate(self._scenario.obstacles):
            if not obstacle.known and record.tick == math.ceil(obstacle.from_s / self._period - ROUND_OFF):
                self._check_clearance(record, index)

    def _check_clearance(self, record: TickRecord, index: int) -> None:
        """A9, when an unmapped obstacle appears."""
        obstacle = self._scenario.obstacles[index]
        polygon = shapely.Polygon(obstacle.polygon_m)
        for robot, (placed, (x, y, z)) in enumerate(zip(self._robots, record.truth.position.tolist(), strict=True)):
            model = placed.model
            if not model.scanners or z - model.radius >= roof_of(obstacle):
                continue
            distance, least = polygon.distance(shapely.Point(x, y)), start_gap(model)
            heading = heading_of(record.truth.orientation[robot])
            nearest = complex(*shapely.shortest_line(polygon, shapely.Point(x, y)).coords[0]) - complex(x, y)
            is_seen = any(each.faces(nearest * cmath.rect(1.0, -heading)) for each in model.scanners)
            if record.tick and model.dims == 2 and is_seen:  # its gate checks the body, from the next scan on
                shape, speed = BodyShape(model), fastest_speed(model, record.truth, robot)
                distance = polygon.distance(shape.at(complex(x, y), heading))
                unaware = max(each.timeout for each in model.scanners) + model.silence
                least = free_margin(model, shape) + speed * unaware + model.stopping(speed)
            if distance < least:
                breach = Breach(
                    record.time, "A9", placed.name, "distance to an unmapped obstacle in m", distance, least
                )
                self._log.note(breach, lasts=not record.tick, other=f"obstacle_{index}")


def _scripted(scenario: Scenario, robots: Sequence[PlacedRobot]) -> Iterator[tuple[Breach, str]]:
    """Yield the breaches that the world file scripts, each with the only other body that it concerns, or ''."""
    for robot in [each for each in robots if each.model.scanners]:
        for index, size, value, bound in hidden_obstacles(scenario, robot.model):
            time = scenario.obstacles[index].from_s
            yield (
                Breach(time, "A7", robot.name, f"{size} of obstacles[{index}] in m", value, bound),
                f"obstacle_{index}",
            )
        for scanner, model in zip(scanners_of(scenario.vehicles[robot.vehicle]), robot.model.scanners, strict=True):
            if (noise := LIKELY * scanner.noise_std_m) > model.error:
                yield Breach(0.0, "A8", robot.name, "error of a range in m", noise, model.error), ""
