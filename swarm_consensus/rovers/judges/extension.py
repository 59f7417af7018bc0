"""What rovers on a site add to the evaluation of a run."""

from __future__ import annotations

from collections.abc import Sequence

from swarm_consensus.evaluation.breaches import BreachLog
from swarm_consensus.evaluation.extensions import AssumptionCheck, EvaluationExtension, RadioModel, ZoneMark
from swarm_consensus.evaluation.judge import Judge, Tell
from swarm_consensus.rovers.judges.access_point_graph import AccessPointGraph
from swarm_consensus.rovers.judges.assumptions import VehicleAssumptions
from swarm_consensus.rovers.judges.station_contacts import StationJudge, contact_stations
from swarm_consensus.rovers.judges.zone_marks import zone_marks
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.access_points import access_points_of
from swarm_consensus.scenario.placement import PlacedRobot


class RoverEvaluation(EvaluationExtension):
    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> Sequence[Judge]:
        stations = contact_stations(scenario, robots)
        return [StationJudge(robots, stations, 1.0 / scenario.control.rate_hz)] if any(stations) else []

    def assumptions(self, scenario: Scenario, robots: Sequence[PlacedRobot], log: BreachLog) -> AssumptionCheck:
        return VehicleAssumptions(scenario, robots, log)

    def radio_graph(self, scenario: Scenario, count: int) -> RadioModel | None:
        access_points = access_points_of(scenario)
        return None if access_points is None else AccessPointGraph(count, access_points)

    def marks(self, scenario: Scenario) -> Sequence[ZoneMark]:
        return zone_marks(scenario)


EXTENSION = RoverEvaluation()
