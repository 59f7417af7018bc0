"""What scanners add to the evaluation of a run."""

from __future__ import annotations

from collections.abc import Sequence

from swarm_consensus.evaluation.breaches import BreachLog
from swarm_consensus.evaluation.extensions import AssumptionCheck, EvaluationExtension
from swarm_consensus.scanners.judges.assumptions import ScannerAssumptions
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot


class ScannerEvaluation(EvaluationExtension):
    def assumptions(self, scenario: Scenario, robots: Sequence[PlacedRobot], log: BreachLog) -> AssumptionCheck:
        return ScannerAssumptions(scenario, robots, log)


EXTENSION = ScannerEvaluation()
