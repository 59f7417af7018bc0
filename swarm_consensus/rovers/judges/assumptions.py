"""Checks what the guarantees assume of bodies and zones against the ground truth: A16 to A18."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Iterator, Sequence

import shapely

from swarm_consensus.evaluation.breaches import Breach, BreachLog
from swarm_consensus.evaluation.extensions import AssumptionCheck
from swarm_consensus.evaluation.speeds import fastest_speed
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.safety.rules.rovers.body.shape import HEADING_ERROR, outline_at
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord

_SPARE_M_S = 0.1  # by which a speed may exceed its bound: the drive of a physics engine ripples
_HEADING_TICKS = 5  # over which the error of a heading is averaged; the margin for noise covers single samples


class ResponseBound:
    """The speed that a vehicle does not exceed if it slows down as its model states, m/s."""

    def __init__(self, model: VehicleModel, period: float) -> None:
        self._model = model.with_inertia()
        self._period = period
        self._commands = deque([0.0], maxlen=math.ceil((self._model.lag + model.silence) / period) + 1)
        self.speed = 0.0

    def advance(self, command: float) -> None:
        """Advance by one period in which the fastest point is commanded this speed, m/s."""
        self._commands.append(command)
        model, target = self._model, max(self._commands)
        excess = max(self.speed - target, 0.0)
        self.speed = target + excess * (1.0 - self._period / (self._period + model.lag + excess / model.braking))


class VehicleAssumptions(AssumptionCheck):
    """Checks only the robots whose guarantees rest on an assumption in this world."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], log: BreachLog) -> None:
        self._scenario = scenario
        self._robots = robots
        self._log = log
        period = 1.0 / scenario.control.rate_hz
        is_swept = scenario.control.separation == "scanner" or any(place.approach_m for place in scenario.places)
        is_limited = any(zone.speed_m_s or zone.speed_share for zone in scenario.zones)
        self._responses: dict[int, tuple[str, ResponseBound]] = {}  # with the assumption
        for index, model in enumerate([robot.model for robot in robots]):
            is_gated = model.dims == 2 and (is_swept or model.footprint is not None)
            if is_gated or (is_limited and scenario.sortie is None):  # an autopilot also flies without commands
                self._responses[index] = "A16" if is_gated else "A17", ResponseBound(model, period)
        self._headings = {
            index: deque[float](maxlen=_HEADING_TICKS) for index, robot in enumerate(robots) if robot.model.footprint
        }
        self._gated = [zone for zone in scenario.zones if zone.door or zone.capacity]
        self._frees = [each for each in scenario.commands if each.order == "free"]

    def look(self, record: TickRecord) -> None:
        found: list[tuple[str, int, str, float, float]] = []
        if self._responses:
            found += [*self._too_fast(record), *self._turned(record)]
        if self._gated and (record.carried or self._frees):
            found += self._in_zones(record)
        for assumption, robot, what, value, bound in found:
            breach = Breach(round(record.time, 6), assumption, self._robots[robot].name, what, value, bound)
            self._log.note(breach, lasts=assumption == "A18")

    def outline(self, record: TickRecord, robot: int) -> shapely.Geometry | None:
        footprint = self._robots[robot].model.footprint
        if footprint is None:
            return None
        x, y, _ = record.truth.position[robot].tolist()
        return outline_at(footprint, complex(x, y), heading_of(record.truth.orientation[robot]))

    def _too_fast(self, record: TickRecord) -> Iterator[tuple[str, int, str, float, float]]:
        commands = record.command.tolist()
        for robot, (assumption, bound) in self._responses.items():
            model, (forward, left, _, yaw_rate) = self._robots[robot].model, commands[robot]
            speed = fastest_speed(model, record.truth, robot)
            if speed > bound.speed + _SPARE_M_S and (model.dims == 2 or record.alive[robot]):
                yield assumption, robot, "speed after its commands in m/s", speed, bound.speed
            bound.advance(model.fastest_point(forward, yaw_rate, left))

    def _turned(self, record: TickRecord) -> Iterator[tuple[str, int, str, float, float]]:
        for robot, errors in self._headings.items() if record.odometry else ():
            odometry = record.odometry[robot]
            if odometry is not None and record.alive[robot]:
                error = heading_of(odometry.orientation) - heading_of(record.truth.orientation[robot])
                errors.append(math.remainder(error, math.tau))
                if (mean := abs(sum(errors)) / _HEADING_TICKS) > HEADING_ERROR:
                    yield "A16", robot, "heading error in rad", mean, HEADING_ERROR

    def _in_zones(self, record: TickRecord) -> Iterator[tuple[str, int, str, float, float]]:
        """A18: a robot is put down in a door, or a zone is freed while a switched-off robot is still in it."""
        freed = {each.zone for each in self._frees if round(each.at_s * self._scenario.control.rate_hz) == record.tick}
        freed |= {zone.name for zone in self._gated if None in freed}
        for zone in self._gated:
            robots = set(record.carried if zone.door else ())
            robots |= {robot for robot, is_on in enumerate(record.alive) if zone.name in freed and not is_on}
            for robot in sorted(robots - record.off_site):
                distance = shapely.Polygon(zone.polygon_m).distance(shapely.Point(record.truth.position[robot, :2]))
                if distance < (radius := self._robots[robot].model.radius):
                    yield "A18", robot, f"distance to the zone {zone.name} without a lease in m", distance, radius
