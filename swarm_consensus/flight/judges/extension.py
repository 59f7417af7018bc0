"""What flight adds to the evaluation of a run."""

from __future__ import annotations

from collections.abc import Sequence

from swarm_consensus.evaluation.extensions import EvaluationExtension
from swarm_consensus.evaluation.judge import Judge, Tell
from swarm_consensus.flight.judges.motors import MotorJudge
from swarm_consensus.flight.judges.terrain import TerrainJudge
from swarm_consensus.flight.site.terrain import terrain_in
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot


class FlightEvaluation(EvaluationExtension):
    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> Sequence[Judge]:
        judges: list[Judge] = []
        if (terrain := terrain_in(scenario)) is not None:
            judges.append(TerrainJudge(terrain, robots))
        if scenario.sortie is not None:
            judges.append(MotorJudge(scenario, robots, tell))
        return judges


EXTENSION = FlightEvaluation()
