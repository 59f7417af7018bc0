"""Tells the touches that a world file asks for, as of charging contacts, from collisions."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import NamedTuple

import shapely

from swarm_consensus.evaluation.judge import TouchJudge
from swarm_consensus.evaluation.speeds import fastest_speed
from swarm_consensus.rovers.site.places import corridor_of
from swarm_consensus.safety.rules.rovers.body.shape import BodyShape
from swarm_consensus.safety.rules.rovers.corridor import SPEED
from swarm_consensus.safety.settings.corridor import ApproachCorridor
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.world import Contact
from swarm_consensus.simulation.record import TickRecord

_TOUCHING = 0.005  # m


class ContactStation(NamedTuple):
    """A place at which a docked body is within its position error of some obstacles."""

    corridor: ApproachCorridor
    obstacles: frozenset[str]  # as a `Contact` names them


def _contact_stations(scenario: Scenario, model: VehicleModel) -> list[ContactStation]:
    corridors = [*filter(None, [corridor_of(place, model) for place in scenario.places])]
    if not corridors:
        return []
    walls = shapely.STRtree([shapely.Polygon(each.polygon_m if each.known else None) for each in scenario.obstacles])
    shape, found = BodyShape(model, covers_scanners=False), []
    for corridor in corridors:
        docked = shape.at(complex(corridor.x, corridor.y), corridor.docked_heading)
        near = walls.query(docked, "dwithin", max(model.uncertainty, _TOUCHING)).tolist()
        found.append(ContactStation(corridor, frozenset(f"obstacle_{index}" for index in near)))
    return [each for each in found if each.obstacles]


def contact_stations(scenario: Scenario, robots: Sequence[PlacedRobot]) -> list[list[ContactStation]]:
    """Return them for each robot."""
    stations = {model: _contact_stations(scenario, model) for model in {robot.model for robot in robots}}
    return [stations[robot.model] for robot in robots]


class StationJudge(TouchJudge):
    """A touch is intended if the robot is in the approach of one of its `stations`, and within its speed limit."""

    def __init__(self, robots: Sequence[PlacedRobot], stations: Sequence[list[ContactStation]], period: float) -> None:
        self._robots = robots
        self.stations = stations
        self._period = period
        self._spans: dict[tuple[str, str], list[list[float]]] = {}  # by robot and obstacle: begin and end, s

    def follow_walls(self, world: Scenario) -> None:
        self.stations = contact_stations(world, self._robots)

    def look(self, record: TickRecord) -> None:
        for robot, (x, y) in enumerate(record.truth.position[:, :2].tolist()):
            placed = self._robots[robot]
            for corridor, obstacles in self.stations[robot]:
                is_in = math.dist(corridor.point(-0.5 * corridor.length), (x, y)) < 0.5 * corridor.length + SPEED
                if is_in and fastest_speed(placed.model, record.truth, robot) <= SPEED:
                    for obstacle in obstacles:
                        self._extend(self._spans.setdefault((placed.name, obstacle), []), record.time)

    def _extend(self, spans: list[list[float]], time: float) -> None:
        if not spans or spans[-1][1] < time - 0.5 * self._period:
            spans.append([time, time])
        spans[-1][1] = time + 1.001 * self._period

    def is_intended(self, contact: Contact) -> bool:
        return any(begin <= contact.time <= end for begin, end in self._spans.get((contact.first, contact.second), ()))
